//! The state machine of a plan.

use super::error::{Error, IllegalSnafu};
use super::state::{Event, State};

/// Returns the state after an event. `undoable` has one flag per step of the plan.
///
/// # Errors
/// When the event is illegal in this state.
pub fn fold(undoable: &[bool], state: State, event: &Event) -> Result<State, Error> {
    let reversible = state.reversible(undoable);
    let last = state.effective(undoable.len()).checked_sub(1);
    match (state, event) {
        (State::Absent, Event::Planned { .. }) if !undoable.is_empty() => Ok(State::Doing {
            step: 0,
            started: false,
        }),
        (
            State::Doing {
                step,
                started: false,
            },
            Event::Started { step: named },
        ) if step == *named => Ok(State::Doing {
            step,
            started: true,
        }),
        (
            State::Doing {
                step,
                started: true,
            },
            Event::Succeeded { step: named },
        ) if step == *named => {
            let next = step + 1;
            if next == undoable.len() {
                return Ok(State::Done);
            }
            Ok(State::Doing {
                step: next,
                started: false,
            })
        }
        (State::Doing { step, started }, Event::Failed { step: named, .. }) if step == *named => {
            Ok(State::Failed { step, started })
        }
        (State::Doing { .. } | State::Failed { .. }, Event::UndoStarted { step })
            if reversible && last == Some(*step) =>
        {
            Ok(State::Undoing {
                step: *step,
                started: true,
            })
        }
        // Undoing the last started step can fail before its `UndoStarted` event is written.
        (State::Doing { .. } | State::Failed { .. }, Event::UndoFailed { step, .. })
            if reversible && last == Some(*step) =>
        {
            Ok(State::UndoFailed {
                step: *step,
                started: false,
            })
        }
        (
            State::Undoing {
                step,
                started: false,
            },
            Event::UndoStarted { step: named },
        ) if step == *named => Ok(State::Undoing {
            step,
            started: true,
        }),
        (
            State::Undoing {
                step,
                started: true,
            },
            Event::UndoFinished { step: named },
        ) if step == *named => Ok(match step.checked_sub(1) {
            Some(step) => State::Undoing {
                step,
                started: false,
            },
            None => State::Unwound,
        }),
        (State::Undoing { step, started }, Event::UndoFailed { step: named, .. })
            if step == *named =>
        {
            Ok(State::UndoFailed { step, started })
        }
        (State::Doing { .. } | State::Undoing { .. }, Event::HandedOver { .. }) => Ok(state),
        // A new runner has taken over a failed plan. If a started step cannot be undone, retry the
        // failed step. Otherwise continue with the rollback.
        (State::Failed { step, started }, Event::HandedOver { .. }) => Ok(if reversible {
            state
        } else {
            State::Doing { step, started }
        }),
        (State::UndoFailed { step, started }, Event::HandedOver { .. }) => {
            Ok(State::Undoing { step, started })
        }
        _ => IllegalSnafu {
            state,
            event: event.title(),
        }
        .fail(),
    }
}
