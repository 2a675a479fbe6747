//! The ConfigMap in which the recorder of a release publishes its status. Times are in RFC 3339 format.

/// Follows the full name in the names of the ConfigMap and the Deployment.
pub const SUFFIX: &str = "recorder";
/// The latest time that can be restored. It is updated every 30 seconds.
pub const RECOVERABLE: &str = "recoverable";
/// What is failing now.
pub const PROBLEM: &str = "problem";
/// The start of the newest gap.
pub const GAP_FROM: &str = "gap-from";
/// Its end; absent while it lasts.
pub const GAP_TO: &str = "gap-to";
/// Its cause.
pub const GAP_CAUSE: &str = "gap-cause";
