//! Runs one step: observes, acts and waits within the step's limits.

use super::context::{Runner, ask, defect};
use crate::journal::{Event, PlanState, ProgressNote};
use crate::lease::{self, StopReason};
use crate::remedy::Remedy::{Rollback, Upgrade};
use crate::report::{ProgressMessage, StepPosition};
use crate::step::{Direction, Limits, Memory, Moment, Problem, Progress, Responses, Step, Verdict};
use crate::takeover;
use crate::world::{CommandFault, RunnerIo};

/// The minimum interval between progress notes in the journal.
const PROGRESS_MILLISECONDS: u64 = 5_000;

/// The minimum interval between identical log lines about a wait.
const REPORT_MILLISECONDS: u64 = 10_000;

/// The maximum number of observations during the cleanup of an abandoned step.
const LAST_LOOKS: u32 = 10;

/// Whether a step reached its goal, or the problem with which it failed.
pub(super) enum StepResult {
    Yes,
    No(Problem),
}

/// The result of one observation of a step. `Endless` means that the step still had queries to send
/// after the maximum number of query rounds.
enum ObservationResult<C> {
    Settled { verdict: Verdict<C>, relief: Vec<C> },
    Endless,
}

impl<W, S> Runner<'_, W, S>
where
    S: Step,
    W: RunnerIo<Query = S::Query, Answer = S::Answer, Command = S::Command>,
{
    /// Runs or undoes one step, and records its success or failure in the journal.
    pub(super) fn establish(
        &mut self,
        steps: &[S],
        direction: Direction,
        index: usize,
        started: bool,
    ) -> Result<StepResult, StopReason> {
        let Some(effort) = self.effort(steps, direction, index, started) else {
            return Err(lease::stopped(&format!(
                "the plan has no step {}",
                index + 1
            )));
        };
        let began = effort.began;
        self.world
            .report(&ProgressMessage::StepStarted(effort.place.clone()));
        match self.run_to_verdict(effort)? {
            (StepResult::Yes, effort) => {
                let mut events = vec![Event::success(direction, index)];
                if !effort.started {
                    events.insert(0, Event::intent(direction, index));
                }
                self.record(&events)?;
                let seconds = self.world.now().saturating_sub(began) / 1_000;
                self.world.report(&ProgressMessage::StepDone {
                    place: effort.place,
                    seconds,
                });
                Ok(StepResult::Yes)
            }
            (StepResult::No(problem), effort) => {
                self.record(&[Event::failure(direction, index, problem.clone())])?;
                let place = effort.place;
                self.world.report(&ProgressMessage::StepFailed {
                    place,
                    problem: problem.clone(),
                });
                Ok(StepResult::No(problem))
            }
        }
    }

    /// Cleans up after the current step of a plan that is being abandoned.
    ///
    /// No later run returns to this step, so poll until two consecutive observations find nothing
    /// to clean up. One is not enough, because a server may miss a single query.
    pub(super) fn clean_up_abandoned(&mut self, steps: &[S]) -> Result<(), StopReason> {
        let (PlanState::Doing {
            step: index,
            started: true,
        }
        | PlanState::Failed {
            step: index,
            started: true,
        }) = self.state()
        else {
            return Ok(());
        };
        let Some(mut effort) = self.effort(steps, Direction::Doing, index, true) else {
            return Ok(());
        };
        let mut calm = 0;
        for _ in 0..LAST_LOOKS {
            let ObservationResult::Settled { relief, .. } =
                self.observe_once(&effort, &Memory::new())?
            else {
                break;
            };
            calm = if relief.is_empty() { calm + 1 } else { 0 };
            if calm == 2 {
                break;
            }
            self.run_cleanup(&mut effort, &relief)?;
            self.pause(effort.limits.poll_milliseconds.max(1))?;
        }
        Ok(())
    }

    /// Creates the run state for a step of the open plan; `None` if there is no such step.
    fn effort<'s>(
        &mut self,
        steps: &'s [S],
        direction: Direction,
        index: usize,
        started: bool,
    ) -> Option<StepRun<'s, S>> {
        let planned = self.journal.open()?.plan.steps.get(index)?;
        let (step, limits) = (steps.get(index)?, planned.limits);
        Some(StepRun {
            step,
            direction,
            index,
            limits,
            place: place_of(steps, direction, index),
            began: self.world.now(),
            idle_since: self.world.now(),
            started,
            attempts: 0,
            failures: 0,
            fault: None,
        })
    }

    /// Observes, evaluates and acts until the step succeeds or fails.
    fn run_to_verdict<'s>(
        &mut self,
        mut effort: StepRun<'s, S>,
    ) -> Result<(StepResult, StepRun<'s, S>), StopReason> {
        let poll = effort.limits.poll_milliseconds.max(1);
        let mut memory = Memory::new();
        // Track whether the previous verdict was `Done` or `Fail`, and whether commands have run
        // since the last pause.
        let mut done_before = false;
        let mut failed_before = false;
        let mut acted = false;
        let mut told: Option<(Moment, String)> = None;
        loop {
            let (verdict, relief) = match self.observe_once(&effort, &memory)? {
                ObservationResult::Settled { verdict, relief } => (verdict, relief),
                ObservationResult::Endless => {
                    let rounds = effort.limits.rounds;
                    let why = format!(
                        "the state of the servers was still incomplete after reading it {rounds} times, so the step stopped"
                    );
                    return Ok((StepResult::No(defect(&effort.place.name, why)), effort));
                }
            };
            let late =
                self.world.now().saturating_sub(effort.began) / 1_000 >= effort.limits.seconds;
            let (done, failed) = (
                matches!(verdict, Verdict::Done),
                matches!(verdict, Verdict::Fail(_)),
            );
            if let Some(problem) = self.world.veto().filter(|_| !done) {
                self.run_cleanup(&mut effort, &relief)?;
                return Ok((StepResult::No(problem), effort));
            }
            match verdict {
                // An observation may be stale. Accept `Done` at once if the step has just run
                // commands, because the observation then shows their effect. Otherwise require the
                // same verdict twice, one pause apart.
                Verdict::Done if done_before || acted => return Ok((StepResult::Yes, effort)),
                Verdict::Fail(problem) if failed_before => {
                    self.run_cleanup(&mut effort, &relief)?;
                    return Ok((StepResult::No(problem), effort));
                }
                Verdict::Done | Verdict::Fail(_) => {}
                Verdict::Act { why, .. } | Verdict::Wait { why, .. } if late => {
                    self.run_cleanup(&mut effort, &relief)?;
                    return Ok((StepResult::No(effort.overdue(&why)), effort));
                }
                // Pause between attempts, and observe again before the next one.
                Verdict::Act { .. } if acted => {}
                Verdict::Act { why, .. } if effort.attempts >= effort.limits.attempts => {
                    self.run_cleanup(&mut effort, &relief)?;
                    return Ok((StepResult::No(effort.exhausted(&why)), effort));
                }
                Verdict::Act { why, .. } if effort.failures >= effort.limits.failures => {
                    self.run_cleanup(&mut effort, &relief)?;
                    return Ok((StepResult::No(effort.failing(&why)), effort));
                }
                Verdict::Act { commands, why } => {
                    self.act(&mut effort, &commands, &why)?;
                    // The step has acted, so discard the values that it carried between
                    // observations while it was waiting.
                    memory = Memory::new();
                    acted = true;
                    (done_before, failed_before) = (false, false);
                    continue;
                }
                Verdict::Wait {
                    why,
                    progress,
                    memory: remembered,
                } => {
                    memory = remembered;
                    self.report_wait(&effort, &why, progress, &mut told)?;
                }
            }
            if !done && !failed && takeover::should_yield(self.world, effort.needed_until()) {
                // Run the step's cleanup commands before handing the lease to the newer run,
                // because that run may fail before it deals with this plan.
                self.run_cleanup(&mut effort, &relief)?;
                return Err(StopReason::Yielded);
            }
            (done_before, failed_before) = (done, failed);
            acted = false;
            // The poll interval may be shortened only while the step has run no commands and has
            // not failed. Keep the full interval between attempts, and before confirming a failure.
            let is_idle = effort.attempts == 0 && !failed;
            self.pause(if is_idle {
                self.world.idle_poll(poll)
            } else {
                poll
            })?;
        }
    }

    /// Observes a step once and evaluates the responses.
    fn observe_once(
        &mut self,
        effort: &StepRun<'_, S>,
        memory: &Memory,
    ) -> Result<ObservationResult<S::Command>, StopReason> {
        let (step, direction) = (effort.step, effort.direction);
        let mut seen = Responses::new(self.world.now(), memory.clone());
        for _ in 0..effort.limits.rounds {
            let queries = seen.unasked(step.observe(direction, &seen));
            if queries.is_empty() {
                return Ok(judged(step, direction, &seen));
            }
            self.lease.keep(self.world)?;
            ask(self.world, queries, &mut seen)?;
        }
        if seen.unasked(step.observe(direction, &seen)).is_empty() {
            return Ok(judged(step, direction, &seen));
        }
        Ok(ObservationResult::Endless)
    }

    /// Runs a started step's cleanup commands before the step fails or is abandoned. Each is tried
    /// once: the step's result is already decided, and the next run handles any leftovers.
    fn run_cleanup(
        &mut self,
        effort: &mut StepRun<'_, S>,
        relief: &[S::Command],
    ) -> Result<(), StopReason> {
        if !effort.started {
            return Ok(());
        }
        for command in relief {
            self.command(effort, command)?;
        }
        Ok(())
    }

    /// Records the step's start in the journal if that has not happened yet, and performs commands
    /// until one is not confirmed.
    fn act(
        &mut self,
        effort: &mut StepRun<'_, S>,
        commands: &[S::Command],
        why: &str,
    ) -> Result<(), StopReason> {
        effort.attempts += 1;
        if !effort.started {
            self.record(&[Event::intent(effort.direction, effort.index)])?;
            effort.started = true;
        }
        self.world.report(&ProgressMessage::StepActing {
            place: effort.place.clone(),
            why: why.to_owned(),
            attempt: effort.attempts,
            attempts: effort.limits.attempts,
        });
        for command in commands {
            if !self.command(effort, command)? {
                effort.failures += 1;
                return Ok(());
            }
        }
        effort.failures = 0;
        effort.idle_since = self.world.now();
        Ok(())
    }

    /// Performs one command; returns whether it was confirmed.
    fn command(
        &mut self,
        effort: &mut StepRun<'_, S>,
        command: &S::Command,
    ) -> Result<bool, StopReason> {
        let permit = self.lease.permit(self.world)?;
        match self.world.perform(command, &permit) {
            Ok(()) => Ok(true),
            Err(CommandFault::Unanswered(fault) | CommandFault::Declined(fault)) => {
                let why = format!("{}: {}", fault.object, fault.why);
                self.world.report(&ProgressMessage::StepFault {
                    place: effort.place.clone(),
                    why: why.clone(),
                });
                effort.fault = Some(why);
                Ok(false)
            }
            Err(CommandFault::Interrupted(interrupted)) => {
                Err(self.lease.expired(self.world, interrupted))
            }
        }
    }

    /// Reports a waiting step. It logs on every change and at intervals, and writes a rate-limited
    /// progress note to the journal.
    fn report_wait(
        &mut self,
        effort: &StepRun<'_, S>,
        why: &str,
        progress: Option<Progress>,
        told: &mut Option<(Moment, String)>,
    ) -> Result<(), StopReason> {
        let now = self.world.now();
        // Log at once if the reason or the progress has changed. Ignore progress that only counts
        // elapsed seconds.
        let counted = progress
            .as_ref()
            .filter(|progress| progress.unit != "seconds");
        let news = format!("{why} {counted:?}");
        let due = told.as_ref().is_none_or(|(moment, known)| {
            *known != news || now.saturating_sub(*moment) >= REPORT_MILLISECONDS
        });
        if due {
            *told = Some((now, news));
            self.world.report(&ProgressMessage::StepWaiting {
                place: effort.place.clone(),
                why: why.to_owned(),
                progress: progress.clone(),
                seconds: now.saturating_sub(effort.began) / 1_000,
                limit: effort.limits.seconds,
            });
        }
        let noted = self.noted.unwrap_or(effort.began);
        if now.saturating_sub(noted) >= PROGRESS_MILLISECONDS {
            self.noted = Some(now);
            let next = self.journal.with_note(&ProgressNote {
                step: effort.place.name.clone(),
                undoing: effort.direction == Direction::Undoing,
                why: why.to_owned(),
                progress,
                moment: now,
                epoch: self.lease.epoch(),
            });
            self.commit(next)?;
        }
        Ok(())
    }
}

fn judged<S: Step>(
    step: &S,
    direction: Direction,
    seen: &Responses<S::Query, S::Answer>,
) -> ObservationResult<S::Command> {
    ObservationResult::Settled {
        verdict: step.assess(direction, seen),
        relief: step.relief(seen),
    }
}

pub(super) fn place_of<S: Step>(steps: &[S], direction: Direction, index: usize) -> StepPosition {
    let name = steps.get(index).map_or_else(String::new, Step::name);
    StepPosition {
        direction,
        index: index + 1,
        total: steps.len(),
        name,
    }
}

/// The state of one step during one run.
struct StepRun<'s, S> {
    step: &'s S,
    direction: Direction,
    index: usize,
    limits: Limits,
    place: StepPosition,
    began: Moment,
    /// When the step started, or when all commands of an attempt last succeeded.
    idle_since: Moment,
    /// Whether the journal records that the step has started.
    started: bool,
    attempts: u32,
    /// The number of consecutive attempts in which a command was declined or got no response.
    failures: u32,
    /// The error of the last command that was declined or got no response.
    fault: Option<String>,
}

impl<S: Step> StepRun<'_, S> {
    /// The time from which the step counts as idle, so that the runner may hand the lease to a
    /// newer run.
    fn needed_until(&self) -> Moment {
        if self.step.holds_servers(self.started) {
            self.idle_since + takeover::HOLDING_MILLISECONDS
        } else {
            self.idle_since
        }
    }

    fn overdue(&self, why: &str) -> Problem {
        self.abandoned_problem(&format!("timed out after {} s: {why}", self.limits.seconds))
    }

    fn exhausted(&self, why: &str) -> Problem {
        self.abandoned_problem(&format!("gave up after {} attempts: {why}", self.attempts))
    }

    fn failing(&self, why: &str) -> Problem {
        self.abandoned_problem(&format!(
            "gave up after {} failed attempts in a row: {why}",
            self.failures
        ))
    }

    fn abandoned_problem(&self, why: &str) -> Problem {
        let fault = self
            .fault
            .as_ref()
            .map_or_else(String::new, |fault| format!("; last error: {fault}"));
        let why = format!("{why}{fault}");
        Problem {
            object: self.place.name.clone(),
            why,
            remedy: format!(
                "if the new values caused this, {Upgrade} with corrected values or {Rollback}; otherwise check the logs \
                     and Events of the affected pods, fix the cause and retry"
            ),
        }
    }
}
