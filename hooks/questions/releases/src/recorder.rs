//! The ConfigMap in which the recorder of a release publishes its status. Times are in RFC 3339 format.

/// The suffix, after the release's full name, of the recorder's ConfigMap and Deployment.
pub const SUFFIX: &str = "recorder";
/// The key for the latest time that can be restored. It is updated every 30 seconds.
pub const RECOVERABLE: &str = "recoverable";
/// The key for the recorder's current error.
pub const PROBLEM: &str = "problem";
/// The key for the start of the newest gap in the recording.
pub const GAP_FROM: &str = "gap-from";
/// The key for the end of the newest gap. It is absent while the gap lasts.
pub const GAP_TO: &str = "gap-to";
/// The key for the cause of the newest gap.
pub const GAP_CAUSE: &str = "gap-cause";
