//! The state machine of a plan.

use super::error::{Error, IllegalSnafu};
use super::state::{Event, PlanState};

/// Returns the state after an event. `undoable` has one flag per step of the plan.
///
/// # Errors
/// When the event is illegal in this state.
pub(crate) fn fold(undoable: &[bool], state: PlanState, event: &Event) -> Result<PlanState, Error> {
    let reversible = state.reversible(undoable);
    let last = state.effective(undoable.len()).checked_sub(1);
    let before = |step| PlanState::Doing {
        step,
        started: false,
    };
    match (state, event) {
        (PlanState::Absent, Event::Planned { .. }) if !undoable.is_empty() => Ok(before(0)),
        (
            PlanState::Doing {
                step,
                started: false,
            },
            Event::Started { step: named },
        ) if step == *named => Ok(PlanState::Doing {
            step,
            started: true,
        }),
        (
            PlanState::Doing {
                step,
                started: true,
            },
            Event::Succeeded { step: named },
        ) if step == *named => {
            let next = step + 1;
            if next == undoable.len() {
                return Ok(PlanState::Done);
            }
            Ok(before(next))
        }
        (PlanState::Doing { step, started }, Event::Failed { step: named, .. })
            if step == *named =>
        {
            Ok(PlanState::Failed { step, started })
        }
        (PlanState::Doing { .. } | PlanState::Failed { .. }, Event::UndoStarted { step })
            if reversible && last == Some(*step) =>
        {
            Ok(PlanState::Undoing {
                step: *step,
                started: true,
            })
        }
        // Undoing the last started step can fail before its `UndoStarted` event is written.
        (PlanState::Doing { .. } | PlanState::Failed { .. }, Event::UndoFailed { step, .. })
            if reversible && last == Some(*step) =>
        {
            Ok(PlanState::UndoFailed {
                step: *step,
                started: false,
            })
        }
        (
            PlanState::Undoing {
                step,
                started: false,
            },
            Event::UndoStarted { step: named },
        ) if step == *named => Ok(PlanState::Undoing {
            step,
            started: true,
        }),
        (
            PlanState::Undoing {
                step,
                started: true,
            },
            Event::UndoFinished { step: named },
        ) if step == *named => Ok(match step.checked_sub(1) {
            Some(step) => PlanState::Undoing {
                step,
                started: false,
            },
            None => PlanState::Unwound,
        }),
        (PlanState::Undoing { step, started }, Event::UndoFailed { step: named, .. })
            if step == *named =>
        {
            Ok(PlanState::UndoFailed { step, started })
        }
        (PlanState::Doing { .. } | PlanState::Undoing { .. }, Event::HandedOver { .. }) => {
            Ok(state)
        }
        // A new runner has taken over a failed plan. If a started step cannot be undone, retry the
        // failed step. Otherwise continue with the rollback.
        (PlanState::Failed { step, started }, Event::HandedOver { .. }) => Ok(if reversible {
            state
        } else {
            PlanState::Doing { step, started }
        }),
        (PlanState::UndoFailed { step, started }, Event::HandedOver { .. }) => {
            Ok(PlanState::Undoing { step, started })
        }
        _ => IllegalSnafu {
            state,
            event: event.title(),
        }
        .fail(),
    }
}
