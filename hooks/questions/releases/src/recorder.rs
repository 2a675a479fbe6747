//! The keys of the ConfigMap in which the recorder, which runs a release's continuous backup,
//! publishes its status. Times are in RFC 3339 format.

/// The suffix, after the release's full name, of the recorder's ConfigMap and Deployment.
pub const SUFFIX: &str = "recorder";
/// The key for the latest time that can be restored. It is updated every 30 seconds.
pub const RECOVERABLE: &str = "recoverable";
/// The ConfigMap key for the current error of the continuous backup.
pub const PROBLEM: &str = "problem";
/// The ConfigMap key for the start of the newest gap in the continuous backup.
pub const GAP_FROM: &str = "gap-from";
/// The ConfigMap key for the end of the newest gap in the continuous backup. It is absent while the
/// gap lasts.
pub const GAP_TO: &str = "gap-to";
/// The ConfigMap key for the cause of the newest gap in the continuous backup.
pub const GAP_CAUSE: &str = "gap-cause";
