//! The parts of a recorder that do not depend on the product: its status, its local queue and the
//! uploads.
//!
//! A [`Writer`] appends to one chain. Frames collect in the open segment of its [`Queue`]. At each
//! *tick*, the writer checks the log against the servers, and may *seal* the segment, which queues
//! it for upload. The [`Reporter`] passes the resulting [`Status`] to the [`Host`] process.

mod pacing;
mod queue;
mod reporter;
mod schedule;
mod uploads;
mod writer;

pub use self::pacing::{FullCopyBackoff, FullCopyBackoff as Pacing, microseconds};
pub use self::queue::{Queue, State};
pub use self::reporter::{Handover, Host, MAX_TEST_BYTES, RESTORED, Reporter, Settings, Status};
pub use self::writer::{RetentionSchedule, RetentionSchedule as Trimming, Writer};
