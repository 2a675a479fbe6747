//! Settings for small development nodes, whose default memory watermark would be barely above their
//! idle usage.
//!
//! They get a higher watermark, and an Erlang VM whose size does not depend on the CPUs of the Kubernetes node.

/// The smallest memory limit in MiB. It leaves room for a CLI command in the same container.
pub const MIN_LIMIT: u64 = 256;
/// The default `tuning.memoryPercent`. If the user sets a lower percentage, the watermark of a
/// small node is not raised.
pub const MIN_PERCENT: u64 = 60;
/// The lowest watermark of a small node in MiB.
pub const WATERMARK: u64 = 180;
/// The lowest watermark of any other node in MiB.
pub const REGULAR_WATERMARK: u64 = 200;
