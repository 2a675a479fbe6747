//! Errors in a journal or a plan.

use snafu::Snafu;

use super::limits::{CAPACITY, FORMAT};
use super::state::State;

/// What is wrong with a journal or with a plan that would go into it.
#[derive(Debug, Snafu)]
#[snafu(visibility(pub(super)))]
pub enum Error {
    /// A key that the others need is absent or blank.
    #[snafu(display("the journal has the key `{witness}` but not the key `{key}`"))]
    Missing {
        /// The absent key.
        key: &'static str,
        /// The key that needs it.
        witness: &'static str,
    },
    /// A key does not hold the JSON that it should.
    #[snafu(display("journal key `{key}` is invalid at line {line}: {source}"))]
    Unreadable {
        /// The key.
        key: &'static str,
        /// The line, counted from 1.
        line: usize,
        /// What the reader found.
        source: serde_json::Error,
    },
    /// The text of a key was cut in the middle of a line.
    #[snafu(display("journal key `{key}` is truncated"))]
    Cut {
        /// The key.
        key: &'static str,
    },
    /// A plan of another format.
    #[snafu(display("the journal uses format {found}; this version supports format {FORMAT}"))]
    UnknownFormat {
        /// The format found.
        found: u64,
    },
    /// The text is not the one that was sealed.
    #[snafu(display(
        "journal checksum mismatch: `plan`, `entries` or `history` was edited or truncated and no longer matches `seal`"
    ))]
    Seal,
    /// An entry does not follow the one before it.
    #[snafu(display("journal entry {sequence} does not follow the previous entry: {why}"))]
    Chain {
        /// The entry's position, counted from 0.
        sequence: usize,
        /// What does not fit.
        why: &'static str,
    },
    /// The plan is not the one that the first entry names.
    #[snafu(display("journal key `plan` does not match the hash in the first entry"))]
    PlanHash,
    /// An event that cannot follow the state.
    #[snafu(display("the event {event} cannot follow the state {state}"))]
    Illegal {
        /// The state.
        state: State,
        /// The event's name and step.
        event: String,
    },
    /// A change of a plan that is not open.
    #[snafu(display("no plan is open in the journal"))]
    NoPlan,
    /// A plan where one is open.
    #[snafu(display("the journal already has an open plan"))]
    PlanOpen,
    /// No longer returned, because names may repeat in a plan.
    #[snafu(display("the plan has two steps named {name}; step names must be unique"))]
    Twice {
        /// The name.
        name: String,
    },
    /// A plan without a step.
    #[snafu(display("the plan has no steps"))]
    NoSteps,
    /// A step that cannot be written.
    #[snafu(display("the step {name} cannot be written to the journal: {source}"))]
    Unwritable {
        /// The step.
        name: String,
        /// What the writer said.
        source: serde_json::Error,
    },
    /// A step of the open plan that this program does not know.
    #[snafu(display(
        "step {name} of the open plan (created by midships {version}) is unknown to this version: {source}"
    ))]
    UnknownStep {
        /// The step.
        name: String,
        /// The version of the program that made the plan.
        version: String,
        /// What the reader found.
        source: serde_json::Error,
    },
    /// A step that this program reads as another one.
    #[snafu(display(
        "step {name} of the open plan (created by midships {version}) is read as {found} by this version"
    ))]
    OtherStep {
        /// The step as it was planned.
        name: String,
        /// The version of the program that made the plan.
        version: String,
        /// What it was read as.
        found: String,
    },
    /// A plan that could outgrow the journal.
    #[snafu(display(
        "the journal of a plan of {steps} steps may need {needed} bytes; at most {CAPACITY} are allowed"
    ))]
    TooLarge {
        /// How many steps.
        steps: usize,
        /// How many bytes in the worst case.
        needed: usize,
    },
}
