//! The outcomes of a run and the runner's progress reports. Each report is one log line.

use std::fmt;

use crate::step::{Direction, Problem, Progress};

/// How a run ended.
#[derive(Clone, Debug, Eq, PartialEq)]
pub enum Outcome {
    /// The cluster is in the desired state.
    Done {
        /// Whether this run or one that it continued had to change anything.
        changed: bool,
    },
    /// The plan failed, and every started step was undone.
    Unwound(Problem),
    /// The plan can be neither finished nor undone without manual action. It stays open.
    Stuck(Problem),
    /// The operation was not started, and the servers were not changed.
    Refused(Problem),
    /// Another run took over.
    Superseded,
}

impl Outcome {
    /// The outcome's name alone: `Done`, `Unwound`, `Stuck`, `Refused` or `Superseded`.
    #[must_use]
    pub fn name(&self) -> &'static str {
        match self {
            Self::Done { .. } => "Done",
            Self::Unwound(_) => "Unwound",
            Self::Stuck(_) => "Stuck",
            Self::Refused(_) => "Refused",
            Self::Superseded => "Superseded",
        }
    }

    /// The problem that the user has to solve, if any.
    #[must_use]
    pub fn problem(&self) -> Option<&Problem> {
        match self {
            Self::Unwound(problem) | Self::Stuck(problem) | Self::Refused(problem) => Some(problem),
            Self::Done { .. } | Self::Superseded => None,
        }
    }
}

/// A step's position in its plan, for display.
#[derive(Clone, Debug, Eq, PartialEq)]
pub struct StepPosition {
    /// Whether the plan is moving forward or rolling back.
    pub direction: Direction,
    /// The step's position, counted from 1.
    pub index: usize,
    /// How many steps the plan has.
    pub total: usize,
    /// The step's name.
    pub name: String,
}

/// A progress message for the user. Reports never affect the run.
#[derive(Clone, Debug, Eq, PartialEq)]
pub enum ProgressMessage {
    /// Another runner holds the lease.
    LeaseHeld {
        /// The holder's identity.
        holder: String,
        /// The time waited so far, in seconds.
        seconds: u64,
    },
    /// The lease was taken.
    LeaseTaken {
        /// The lease's new epoch: the number of times that it has been acquired.
        epoch: u64,
    },
    /// Planning has started: the operation is observing the cluster.
    SurveyStarted {
        /// The operation's name.
        operation: String,
        /// The hook phase in which the operation runs.
        phase: String,
    },
    /// Planning is waiting for the cluster to become ready.
    SurveyWaiting {
        /// A description of the wait.
        why: String,
        /// The time waited so far, in seconds.
        seconds: u64,
        /// The timeout, in seconds.
        limit: u64,
    },
    /// The cluster is already in the desired state.
    NothingToDo {
        /// A description of the observed state.
        why: String,
    },
    /// A plan was created and written to the journal.
    PlanMade {
        /// The operation's name.
        operation: String,
        /// The names of its steps, in order.
        steps: Vec<String>,
    },
    /// An open plan is continued.
    Resumed {
        /// The operation's name.
        operation: String,
        /// The step to resume at; `None` if the plan only remains to be closed.
        place: Option<StepPosition>,
        /// The lease epoch (acquisition count) of the resuming run.
        epoch: u64,
    },
    /// An open plan for a different desired state must be closed before planning starts.
    HandedOver {
        /// The name of the open plan's operation.
        operation: String,
        /// The fingerprint of the desired state that the open plan was created for.
        fingerprint: String,
        /// `Undoing` if the open plan is rolled back; `Doing` if it continues forward because it
        /// has steps that cannot be undone.
        direction: Direction,
    },
    /// This run has started to work on a step.
    StepStarted(StepPosition),
    /// A step's commands are about to be performed.
    StepActing {
        /// The step's position and name.
        place: StepPosition,
        /// The reason for the commands.
        why: String,
        /// Which attempt this is, counted from 1.
        attempt: u32,
        /// The maximum number of attempts.
        attempts: u32,
    },
    /// A command may not have been carried out; the step is observed again.
    StepFault {
        /// The step's position and name.
        place: StepPosition,
        /// The command's error.
        why: String,
    },
    /// A step has not reached its goal yet, and has no command to run.
    StepWaiting {
        /// The step's position and name.
        place: StepPosition,
        /// A description of the wait.
        why: String,
        /// The step's progress, if it can be counted.
        progress: Option<Progress>,
        /// The time since the step started in this run, in seconds.
        seconds: u64,
        /// The step's timeout, in seconds.
        limit: u64,
    },
    /// An observation has confirmed that a step reached its goal.
    StepDone {
        /// The step's position and name.
        place: StepPosition,
        /// How many seconds the step took in this run.
        seconds: u64,
    },
    /// A step, or its undo, failed.
    StepFailed {
        /// The step's position and name.
        place: StepPosition,
        /// The reason for the failure, and how to fix it.
        problem: Problem,
    },
    /// A rollback has started. The started steps are undone in reverse order.
    UndoStarted {
        /// The number of steps to undo.
        steps: usize,
    },
    /// The run ended.
    Ended {
        /// The operation's name.
        operation: String,
        /// The result of the run.
        outcome: Outcome,
        /// The duration of the run, in seconds.
        seconds: u64,
    },
}

impl fmt::Display for StepPosition {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Self {
            direction,
            index,
            total,
            name,
        } = self;
        match direction {
            Direction::Doing => write!(formatter, "step {index} of {total} {name}"),
            Direction::Undoing => write!(formatter, "undo of step {index} of {total} {name}"),
        }
    }
}

impl fmt::Display for Outcome {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Done { changed: true } => formatter.write_str("Done"),
            Self::Done { changed: false } => formatter.write_str("Done: no changes needed"),
            Self::Superseded => formatter.write_str("Superseded: another run took over"),
            Self::Unwound(problem) | Self::Stuck(problem) | Self::Refused(problem) => {
                let Problem {
                    object,
                    why,
                    remedy,
                } = problem;
                write!(formatter, "{}: {object}: {why}; {remedy}", self.name())
            }
        }
    }
}

impl fmt::Display for ProgressMessage {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        // Keep each report on one line, even if it quotes a multi-line server response.
        let line = self.line();
        if line.contains(['\n', '\r']) {
            return formatter.write_str(&line.replace(['\n', '\r'], " "));
        }
        formatter.write_str(&line)
    }
}

/// Numbers an attempt. A limit in the thousands only guards a step that works in batches, and would alarm the reader.
fn attempt_of(attempt: u32, attempts: u32) -> String {
    match attempts {
        ..1_000 => format!("attempt {attempt} of {attempts}"),
        _ => format!("attempt {attempt}"),
    }
}

impl ProgressMessage {
    fn line(&self) -> String {
        match self {
            Self::LeaseHeld { holder, seconds } => {
                format!("waiting for the lease held by {holder} ({seconds} s)")
            }
            Self::LeaseTaken { epoch } => format!("lease taken, epoch {epoch}"),
            Self::SurveyStarted { operation, phase } => {
                format!("{operation} ({phase}): planning")
            }
            Self::SurveyWaiting {
                why,
                seconds,
                limit,
            } => {
                format!("waiting before planning: {why} ({seconds} s, timeout {limit} s)")
            }
            Self::NothingToDo { why } => format!("nothing to do: {why}"),
            Self::PlanMade { operation, steps } => {
                format!(
                    "{operation}: plan of {} steps: {}",
                    steps.len(),
                    steps.join(", ")
                )
            }
            Self::Resumed {
                operation,
                place: Some(place),
                ..
            } => {
                format!("{operation}: resumed at {place}, where an earlier Job stopped")
            }
            Self::Resumed {
                operation,
                place: None,
                ..
            } => {
                format!("{operation}: an earlier Job completed every step; recording the result")
            }
            Self::HandedOver {
                operation,
                fingerprint,
                direction,
            } => {
                let what = match direction {
                    Direction::Doing => "is past its point of no return; closing it first",
                    Direction::Undoing => "will be rolled back first",
                };
                format!("{operation}: the unfinished plan of an earlier run ({fingerprint}) {what}")
            }
            Self::StepStarted(place) => format!("{place}: started"),
            Self::StepActing {
                place,
                why,
                attempts: u32::MAX,
                ..
            } => format!("{place}: {why}"),
            Self::StepActing {
                place,
                why,
                attempt,
                attempts,
            } => format!("{place}: {}: {why}", attempt_of(*attempt, *attempts)),
            Self::StepFault { place, why } => {
                format!("{place}: command failed, retrying: {why}")
            }
            Self::StepWaiting {
                place,
                why,
                progress,
                seconds,
                limit,
            } => {
                let counted = progress.as_ref().map_or_else(String::new, |progress| {
                    format!(
                        ", {} of {} {}",
                        progress.done, progress.total, progress.unit
                    )
                });
                format!("{place}: waiting: {why}{counted} ({seconds} s, timeout {limit} s)")
            }
            Self::StepDone { place, seconds } => format!("{place}: done in {seconds} s"),
            Self::StepFailed { place, problem } => {
                let Problem {
                    object,
                    why,
                    remedy,
                } = problem;
                format!("{place}: failed: {object}: {why}; {remedy}")
            }
            Self::UndoStarted { steps } => format!("rolling back {steps} steps in reverse order"),
            Self::Ended {
                operation,
                outcome,
                seconds,
            } => {
                format!("{operation}: {outcome} ({seconds} s)")
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn lines_carry_counts_and_time() {
        let place = StepPosition {
            direction: Direction::Doing,
            index: 2,
            total: 5,
            name: "list_pushed".to_owned(),
        };
        let waiting = ProgressMessage::StepWaiting {
            place: place.clone(),
            why: "brokers register".to_owned(),
            progress: Some(Progress {
                done: 3,
                total: 4,
                unit: "brokers".to_owned(),
            }),
            seconds: 7,
            limit: 60,
        };
        assert_eq!(
            waiting.to_string(),
            "step 2 of 5 list_pushed: waiting: brokers register, 3 of 4 brokers (7 s, timeout 60 s)"
        );
        let undo = ProgressMessage::StepStarted(StepPosition {
            direction: Direction::Undoing,
            ..place
        });
        assert_eq!(undo.to_string(), "undo of step 2 of 5 list_pushed: started");
    }

    #[test]
    fn a_report_is_one_line() {
        let report = ProgressMessage::NothingToDo {
            why: "first\nsecond\r\nthird".to_owned(),
        };
        assert_eq!(report.to_string().lines().count(), 1);
    }
}
