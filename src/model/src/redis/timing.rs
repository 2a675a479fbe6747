//! The durations from which grace periods, estimates and hook Job deadlines are derived.

/// Seconds that a server may take to stop, beside those in which it writes its data.
pub const STOP_SECONDS: u32 = 60;
/// Memory in MB for each of which a server may take a second longer to stop: a slow disk takes as much.
pub const MEGABYTES_A_SECOND: u64 = 32;
/// Seconds that an operation takes beside a restart.
pub const OPERATION_SECONDS: u32 = 600;
/// The least time in seconds after which a hook Job is ended, unless a field says otherwise.
pub const LEAST_DEADLINE_SECONDS: u32 = 3600;
/// Seconds that a hook Job may run longer than the estimate, unless a field says otherwise.
pub const DEADLINE_MARGIN_SECONDS: u32 = 600;
