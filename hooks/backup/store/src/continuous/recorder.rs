//! The parts of a recorder that do not depend on the product: its status, its local queue and the
//! uploads.
//!
//! A [`Writer`] appends to one chain. Frames collect in the open segment of its [`Queue`]. At each
//! *tick*, the writer checks the log against the servers, and may *seal* the segment, which queues
//! it for upload. The [`Reporter`] passes the resulting [`Status`] to the [`RecorderHost`] process.

mod pacing;
mod queue;
mod reporter;
mod schedule;
mod uploads;
mod writer;

pub use self::pacing::{FullCopyBackoff, FullCopyBackoff as Pacing, microseconds};
/// The former name of [`QueueState`].
pub use self::queue::QueueState as State;
pub use self::queue::{Queue, QueueState};
/// The former name of [`RecorderHost`].
pub use self::reporter::RecorderHost as Host;
/// The former name of [`RoleChangeProgress`].
pub use self::reporter::RoleChangeProgress as Handover;
pub use self::reporter::{
    MAX_TEST_BYTES, RESTORED, RecorderHost, Reporter, RoleChangeProgress, Settings, Status,
};
pub use self::writer::{RetentionSchedule, RetentionSchedule as Trimming, Writer};
