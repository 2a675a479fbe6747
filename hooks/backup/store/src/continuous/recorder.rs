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

pub use self::pacing::{FullCopyBackoff, FullCopyBackoff as Pacing, microseconds};
/// The former name of [`QueueState`].
pub use self::queue::QueueState as State;
/// The former name of [`SegmentQueue`].
pub use self::queue::SegmentQueue as Queue;
pub use self::queue::{QueueState, SegmentQueue};
/// The former name of [`RecorderHost`].
pub use self::reporter::RecorderHost as Host;
/// The former name of [`RecorderLimits`].
pub use self::reporter::RecorderLimits as Settings;
/// The former name of [`RecordingStatus`].
pub use self::reporter::RecordingStatus as Status;
/// The former name of [`RoleChangeProgress`].
pub use self::reporter::RoleChangeProgress as Handover;
/// The former name of [`StatusReporter`].
pub use self::reporter::StatusReporter as Reporter;
pub use self::reporter::{
    MAX_TEST_BYTES, RESTORED, RecorderHost, RecorderLimits, RecordingStatus, RoleChangeProgress,
    StatusReporter,
};
/// The former name of [`LogChainWriter`].
pub use self::writer::LogChainWriter as Writer;
pub use self::writer::{LogChainWriter, RetentionSchedule, RetentionSchedule as Trimming};
