//! What happened, as typed events whose fold is the state of the open plan, and the text in which they are stored.
//!
//! The document is text under four keys, and a seal over three of them:
//!
//! | key | what it holds |
//! | --- | --- |
//! | `plan` | the frozen plan, one JSON object |
//! | `entries` | its events, one JSON object a line, each with the hash of the line before |
//! | `progress` | where the runner is, overwritten; decides nothing |
//! | `history` | finished plans, one JSON object a line, the last 20 |
//! | `seal` | hash of `plan`, `entries` and `history` together, so that a cut at a line's end shows as well |
//!
//! The journal never decides what is true of the product. It says which plan is open, which of its
//! steps may have had an effect, and in which direction to go on.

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
pub use document::{Ending, Finished, Journal, Note, Open};
pub use error::Error;
pub use limits::{CAPACITY, FINISHED_KEPT, FORMAT, HANDOVERS_KEPT, worst_case};
pub use plan::{Plan, PlannedStep};
pub use record::Record;
pub use state::{Entry, Event, State};
pub use text::{hash, hexadecimal};
pub use transition::fold;
