//! The parts of a recorder that do not depend on the product: its status, its local queue and the
//! uploads.
//!
//! A [`LogChainWriter`] appends to one chain. Frames collect in the open segment of its [`SegmentQueue`]. At each
//! *tick*, the writer checks the log against the servers, and may *seal* the segment, which queues
//! it for upload. The [`StatusReporter`] passes the resulting [`RecordingStatus`] to the [`RecorderHost`] process.

mod pacing;
mod queue;
mod reporter;
mod schedule;
mod uploads;
mod writer;

pub use self::pacing::{FullCopyBackoff, microseconds};
pub use self::queue::{QueueState, SegmentQueue};
pub use self::reporter::{
    MAX_TEST_BYTES, RESTORED, RecorderHost, RecorderLimits, RecordingStatus, RoleChangeProgress,
    StatusReporter,
};
pub use self::writer::{LogChainWriter, RetentionSchedule};
