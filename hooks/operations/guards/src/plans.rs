//! Selects the Kubernetes objects that each step of the upgrade guards changes or deletes.

pub(crate) mod chart_update;
pub(crate) mod claim_metadata;
pub(crate) mod claims;
pub(crate) mod old_scripts;
pub(crate) mod protection;
pub(crate) mod resize;
pub(crate) mod revisions;
