//! Decides which objects each step changes.

pub mod chart_update;
pub mod claim_metadata;
pub mod claims;
pub mod protection;
pub mod resize;
pub mod revisions;
