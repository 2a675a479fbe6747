//! The events of a plan, and the states that they lead to.

use std::fmt;

use serde::{Deserialize, Serialize};

use super::text::{bounded_problem, shortened};
use crate::step::{Direction, Moment, Problem};

/// Something that happened to a plan. Steps are named by their position, counted from 0.
#[derive(Clone, Debug, Eq, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case", deny_unknown_fields)]
pub enum Event {
    /// The plan was frozen.
    Planned {
        /// The hash of its text.
        plan: String,
    },
    /// A step's commands are about to be performed, or its condition was observed to hold.
    Started {
        /// The step.
        step: usize,
    },
    /// A step's condition was observed.
    Succeeded {
        /// The step.
        step: usize,
    },
    /// A step cannot be brought about.
    Failed {
        /// The step.
        step: usize,
        /// Why.
        problem: Problem,
    },
    /// A step's commands of taking back are about to be performed.
    UndoStarted {
        /// The step.
        step: usize,
    },
    /// A step was observed to be taken back.
    UndoFinished {
        /// The step.
        step: usize,
    },
    /// A step cannot be taken back.
    UndoFailed {
        /// The step.
        step: usize,
        /// Why.
        problem: Problem,
    },
    /// Another runner goes on with the plan.
    HandedOver {
        /// Who.
        holder: String,
    },
}

impl Event {
    /// The event that begins a step in a direction.
    #[must_use]
    pub fn intent(direction: Direction, step: usize) -> Self {
        match direction {
            Direction::Doing => Self::Started { step },
            Direction::Undoing => Self::UndoStarted { step },
        }
    }

    /// The event that ends a step in a direction.
    #[must_use]
    pub fn success(direction: Direction, step: usize) -> Self {
        match direction {
            Direction::Doing => Self::Succeeded { step },
            Direction::Undoing => Self::UndoFinished { step },
        }
    }

    /// The event that says that a step cannot be brought about in a direction.
    #[must_use]
    pub fn failure(direction: Direction, step: usize, problem: Problem) -> Self {
        match direction {
            Direction::Doing => Self::Failed { step, problem },
            Direction::Undoing => Self::UndoFailed { step, problem },
        }
    }

    /// The step that it is about, if any, and in which direction.
    #[must_use]
    pub fn step(&self) -> Option<(Direction, usize)> {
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

    /// Its name, and its step counted from 1.
    #[must_use]
    pub fn title(&self) -> String {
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

    /// With every text short enough for the journal.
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

/// An event with its place in the chain.
#[derive(Clone, Debug, Eq, PartialEq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Entry {
    /// Its position, counted from 0.
    pub sequence: usize,
    /// The epoch of the runner that wrote it.
    pub epoch: u64,
    /// When it was written.
    pub moment: Moment,
    /// The hash of the line before; empty for the first.
    pub previous: String,
    /// What happened.
    pub event: Event,
}

/// Where a plan stands: the fold of its events. Steps are counted from 0.
#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub enum State {
    /// Nothing is planned.
    Absent,
    /// The step is the next to bring about.
    Doing {
        /// The step.
        step: usize,
        /// Whether its intent is written.
        started: bool,
    },
    /// The step could not be brought about.
    Failed {
        /// The step.
        step: usize,
        /// Whether its intent is written.
        started: bool,
    },
    /// The step is the next to take back.
    Undoing {
        /// The step.
        step: usize,
        /// Whether the intent of taking it back is written.
        started: bool,
    },
    /// The step could not be taken back.
    UndoFailed {
        /// The step.
        step: usize,
        /// Whether the intent of taking it back is written.
        started: bool,
    },
    /// Every step holds.
    Done,
    /// Every step that was started is taken back.
    Unwound,
}

impl State {
    /// How many steps may have had an effect, of a plan of `total`.
    #[must_use]
    pub fn effective(&self, total: usize) -> usize {
        match *self {
            Self::Absent | Self::Unwound => 0,
            Self::Doing { step, started } | Self::Failed { step, started } => {
                step + usize::from(started)
            }
            Self::Undoing { step, .. } | Self::UndoFailed { step, .. } => step + 1,
            Self::Done => total,
        }
    }

    /// Whether everything that may have had an effect can be undone.
    #[must_use]
    pub fn reversible(&self, undoable: &[bool]) -> bool {
        undoable
            .iter()
            .take(self.effective(undoable.len()))
            .all(|undoable| *undoable)
    }
}

impl fmt::Display for State {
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
