//! Selects the Kubernetes objects that each step of the upgrade guards changes or deletes.

pub mod chart_update;
pub mod claim_metadata;
pub mod claims;
pub mod protection;
pub mod resize;
pub mod revisions;
