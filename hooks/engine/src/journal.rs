//! The journal: records the open plan and its events, so that another run can resume it.
//!
//! Replaying the events with [`fold`] gives the plan's state. The stored document has four text
//! keys, and a checksum over three of them:
//!
//! | key | content |
//! | --- | --- |
//! | `plan` | the frozen plan, as one JSON object |
//! | `entries` | its events, one JSON object per line, each with the hash of the previous line |
//! | `progress` | the runner's latest progress note, overwritten in place |
//! | `history` | the last 20 finished plans, one JSON object per line |
//! | `seal` | the hash of `plan`, `entries` and `history`; also detects truncation at a line end |
//!
//! The journal is never the source of truth for the state of the servers. It records only which
//! plan is open, which of its steps may have had an effect, and in which direction to continue.

mod description;
mod document;
mod error;
mod limits;
mod plan;
mod record;
mod state;
#[cfg(test)]
mod tests;
mod text;
mod transition;

pub use description::describe;
pub(crate) use document::PROGRESS;
pub use document::{FinishedPlan, Journal, OpenPlan, PlanOutcome, ProgressNote};
pub use error::Error;
pub use limits::{CAPACITY, FORMAT};
pub use plan::{Plan, PlannedStep};
pub use record::TaskRecord;
pub use state::{Entry, Event, PlanState};
pub use text::hash;

/// The prefix of the journal keys under which switchovers and rebuilds record their plans.
pub const ACTION_JOURNAL: &str = "actions.";
