//! The parts of a recorder that do not depend on the product: its status, its local queue and the uploads.

mod pacing;
mod queue;
mod reporter;
mod schedule;
mod uploads;
mod writer;

pub use self::pacing::{Pacing, microseconds};
pub use self::queue::{Queue, State};
pub use self::reporter::{Handover, Host, MAX_TEST_BYTES, RESTORED, Reporter, Settings, Status};
pub use self::writer::{Trimming, Writer};
