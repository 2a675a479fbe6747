//! The events of a plan, and the states that they lead to.

use std::fmt;

use serde::{Deserialize, Serialize};

use super::text::{bounded_problem, shortened};
use crate::step::{Direction, Moment, Problem};

/// An event in the life of a plan. Steps are identified by their zero-based index.
#[derive(Clone, Debug, Eq, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case", deny_unknown_fields)]
pub enum Event {
    /// The plan was written to the journal.
    Planned {
        /// The hash of the plan's stored text.
        plan: String,
    },
    /// A step has started: its commands are about to run, or its condition already holds.
    Started {
        /// The step's index in the plan.
        step: usize,
    },
    /// An observation has confirmed that a step reached its goal.
    Succeeded {
        /// The step's index in the plan.
        step: usize,
    },
    /// A step failed.
    Failed {
        /// The step's index in the plan.
        step: usize,
        /// The reason for the failure.
        problem: Problem,
    },
    /// The commands that undo a step are about to run.
    UndoStarted {
        /// The step's index in the plan.
        step: usize,
    },
    /// A step was observed to be undone.
    UndoFinished {
        /// The step's index in the plan.
        step: usize,
    },
    /// A step could not be undone.
    UndoFailed {
        /// The step's index in the plan.
        step: usize,
        /// The reason for the failure.
        problem: Problem,
    },
    /// Another runner continues the plan.
    HandedOver {
        /// The identity of the new lease holder.
        holder: String,
    },
}

impl Event {
    /// The event that begins a step in a direction.
    #[must_use]
    pub(crate) fn intent(direction: Direction, step: usize) -> Self {
        match direction {
            Direction::Doing => Self::Started { step },
            Direction::Undoing => Self::UndoStarted { step },
        }
    }

    /// The event that ends a step in a direction.
    #[must_use]
    pub(crate) fn success(direction: Direction, step: usize) -> Self {
        match direction {
            Direction::Doing => Self::Succeeded { step },
            Direction::Undoing => Self::UndoFinished { step },
        }
    }

    /// The event that records a step's failure in a direction.
    #[must_use]
    pub(crate) fn failure(direction: Direction, step: usize, problem: Problem) -> Self {
        match direction {
            Direction::Doing => Self::Failed { step, problem },
            Direction::Undoing => Self::UndoFailed { step, problem },
        }
    }

    /// The direction and index of the event's step, if it has one.
    #[must_use]
    pub(crate) fn step(&self) -> Option<(Direction, usize)> {
        match self {
            Self::Planned { .. } | Self::HandedOver { .. } => None,
            Self::Started { step } | Self::Succeeded { step } | Self::Failed { step, .. } => {
                Some((Direction::Doing, *step))
            }
            Self::UndoStarted { step }
            | Self::UndoFinished { step }
            | Self::UndoFailed { step, .. } => Some((Direction::Undoing, *step)),
        }
    }

    /// The event's name and its one-based step number, for error messages.
    #[must_use]
    pub(crate) fn title(&self) -> String {
        let name = match self {
            Self::Planned { .. } => "Planned",
            Self::Started { .. } => "Started",
            Self::Succeeded { .. } => "Succeeded",
            Self::Failed { .. } => "Failed",
            Self::UndoStarted { .. } => "UndoStarted",
            Self::UndoFinished { .. } => "UndoFinished",
            Self::UndoFailed { .. } => "UndoFailed",
            Self::HandedOver { .. } => "HandedOver",
        };
        match self.step() {
            Some((_, step)) => format!("{name} (step {})", step + 1),
            None => name.to_owned(),
        }
    }

    /// A copy with every text truncated to the journal's limit.
    pub(super) fn bounded(&self) -> Self {
        match self {
            Self::Failed { step, problem } => Self::Failed {
                step: *step,
                problem: bounded_problem(problem),
            },
            Self::UndoFailed { step, problem } => Self::UndoFailed {
                step: *step,
                problem: bounded_problem(problem),
            },
            Self::HandedOver { holder } => Self::HandedOver {
                holder: shortened(holder),
            },
            other => other.clone(),
        }
    }
}

/// An event with its position in the hash chain.
#[derive(Clone, Debug, Eq, PartialEq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Entry {
    /// The entry's zero-based position in the hash chain.
    pub sequence: usize,
    /// The lease epoch (acquisition count) of the runner that wrote the entry.
    pub epoch: u64,
    /// When the entry was written to the journal.
    pub moment: Moment,
    /// The hash of the previous line; empty for the first entry.
    pub previous: String,
    /// The recorded event.
    pub event: Event,
}

/// The state of a plan, derived from its events. Step indices are zero-based.
#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub enum PlanState {
    /// Nothing is planned.
    Absent,
    /// The plan is moving forward, and this step is the current one.
    Doing {
        /// The step's index in the plan.
        step: usize,
        /// Whether the journal has the step's `Started` event, so that its commands may have run.
        started: bool,
    },
    /// The step failed.
    Failed {
        /// The step's index in the plan.
        step: usize,
        /// Whether the journal has the step's `Started` event, so that its commands may have run.
        started: bool,
    },
    /// The plan is rolling back, and this step is the current one.
    Undoing {
        /// The step's index in the plan.
        step: usize,
        /// Whether the journal has the step's `UndoStarted` event, so that its undo commands may
        /// have run.
        started: bool,
    },
    /// The step could not be undone.
    UndoFailed {
        /// The step's index in the plan.
        step: usize,
        /// Whether the journal has the step's `UndoStarted` event, so that its undo commands may
        /// have run.
        started: bool,
    },
    /// Every step succeeded.
    Done,
    /// Every started step was undone.
    Unwound,
}

impl PlanState {
    /// The number of steps that may have had an effect, in a plan of `total` steps.
    #[must_use]
    pub(crate) fn effective(&self, total: usize) -> usize {
        match *self {
            Self::Absent | Self::Unwound => 0,
            Self::Doing { step, started } | Self::Failed { step, started } => {
                step + usize::from(started)
            }
            Self::Undoing { step, .. } | Self::UndoFailed { step, .. } => step + 1,
            Self::Done => total,
        }
    }

    /// Whether the plan can be rolled back: every step that may have had an effect can be undone.
    #[must_use]
    pub(crate) fn reversible(&self, undoable: &[bool]) -> bool {
        undoable
            .iter()
            .take(self.effective(undoable.len()))
            .all(|undoable| *undoable)
    }
}

impl fmt::Display for PlanState {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        let (name, step, started) = match self {
            Self::Absent => return formatter.write_str("Absent"),
            Self::Done => return formatter.write_str("Done"),
            Self::Unwound => return formatter.write_str("Unwound"),
            Self::Doing { step, started } => ("Doing", step, started),
            Self::Failed { step, started } => ("Failed", step, started),
            Self::Undoing { step, started } => ("Undoing", step, started),
            Self::UndoFailed { step, started } => ("UndoFailed", step, started),
        };
        let started = if *started { "started" } else { "not started" };
        write!(formatter, "{name} (step {}, {started})", step + 1)
    }
}
