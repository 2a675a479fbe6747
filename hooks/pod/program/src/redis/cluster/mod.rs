//! The pods of a Redis Cluster. Servers know each other by IDs, which stay with their volumes, at addresses, which go with their pods.

pub(super) mod leave;
pub(super) mod meet;
pub(super) mod reclaim;
mod returning;
pub(super) mod site;
pub(super) mod start;
pub(super) mod upkeep;
