//! Errors in a journal or a plan.

use snafu::Snafu;

use super::limits::{CAPACITY, FORMAT};
use super::state::PlanState;

/// The reason why a journal, or a plan to be stored in it, is invalid.
#[derive(Debug, Snafu)]
#[snafu(visibility(pub(super)))]
pub enum Error {
    /// A key of the journal ConfigMap that its other keys need is absent or blank.
    #[snafu(display("the journal has the key `{witness}` but not the key `{key}`"))]
    Missing {
        /// The absent key.
        key: &'static str,
        /// The key whose presence shows that the absent key should exist.
        witness: &'static str,
    },
    /// A key contains invalid JSON.
    #[snafu(display("journal key `{key}` is invalid at line {line}: {source}"))]
    Unreadable {
        /// The key with the invalid content.
        key: &'static str,
        /// The line, counted from 1.
        line: usize,
        /// The JSON parser's error.
        source: serde_json::Error,
    },
    /// The text of a key was cut in the middle of a line.
    #[snafu(display("journal key `{key}` is truncated"))]
    Cut {
        /// The truncated key.
        key: &'static str,
    },
    /// The plan has an unsupported format number.
    #[snafu(display("the journal uses format {found}; this version supports format {FORMAT}"))]
    UnknownFormat {
        /// The format found.
        found: u64,
    },
    /// The content does not match the checksum in `seal`.
    #[snafu(display(
        "journal checksum mismatch: `plan`, `entries` or `history` was edited or truncated and no longer matches `seal`"
    ))]
    Seal,
    /// A journal entry does not continue the hash chain of the entries before it.
    #[snafu(display("journal entry {sequence} does not follow the previous entry: {why}"))]
    Chain {
        /// The entry's position, counted from 0.
        sequence: usize,
        /// The check that failed.
        why: &'static str,
    },
    /// The stored plan does not match the hash in the journal's first entry.
    #[snafu(display("journal key `plan` does not match the hash in the first entry"))]
    PlanHash,
    /// An event is not allowed in the plan's current state.
    #[snafu(display("the event {event} cannot follow the state {state}"))]
    Illegal {
        /// The plan's state before the event.
        state: PlanState,
        /// The event's name and step.
        event: String,
    },
    /// A change requires an open plan, but there is none.
    #[snafu(display("no plan is open in the journal"))]
    NoPlan,
    /// A plan cannot be opened while another is open.
    #[snafu(display("the journal already has an open plan"))]
    PlanOpen,
    /// Two steps of a plan have the same name. This error is never returned, because step names may
    /// repeat.
    #[snafu(display("the plan has two steps named {name}; step names must be unique"))]
    Twice {
        /// The repeated step name.
        name: String,
    },
    /// The plan has no steps.
    #[snafu(display("the plan has no steps"))]
    NoSteps,
    /// A step cannot be serialized.
    #[snafu(display("the step {name} cannot be written to the journal: {source}"))]
    Unwritable {
        /// The step's name.
        name: String,
        /// The serializer's error.
        source: serde_json::Error,
    },
    /// A step of the open plan that this program does not know.
    #[snafu(display(
        "step {name} of the open plan (created by midships {version}) is unknown to this version: {source}"
    ))]
    UnknownStep {
        /// The step's name.
        name: String,
        /// The midships version that created the plan.
        version: String,
        /// The deserializer's error.
        source: serde_json::Error,
    },
    /// A stored step deserializes to a step with another name or undoability.
    #[snafu(display(
        "step {name} of the open plan (created by midships {version}) is read as {found} by this version"
    ))]
    OtherStep {
        /// The step's name in the plan.
        name: String,
        /// The midships version that created the plan.
        version: String,
        /// The name of the deserialized step.
        found: String,
    },
    /// A plan that could outgrow the journal.
    #[snafu(display(
        "the journal of a plan of {steps} steps may need {needed} bytes; at most {CAPACITY} are allowed"
    ))]
    TooLarge {
        /// The number of steps in the plan.
        steps: usize,
        /// The journal's worst-case size, in bytes.
        needed: usize,
    },
}
