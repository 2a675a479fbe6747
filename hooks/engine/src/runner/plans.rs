//! The plan lifecycle: resolves an open plan, starts new plans, and runs or rolls them back.

use super::context::{Runner, broken, defect, tell_end};
use super::steps::{StepResult, place_of};
use super::survey::survey;
use crate::journal::{self, Event, OpenPlan, Plan, PlanOutcome, PlanState};
use crate::lease::{self, StopReason};
use crate::remedy::Remedy::Upgrade;
use crate::report::{Outcome, ProgressMessage, StepPosition};
use crate::step::{Direction, Moment, Operation, PlanningOutcome, Problem, Step};
use crate::world::RunnerIo;

/// The phase under which self-healing records its plans.
pub(crate) const REPAIR_PHASE: &str = "repair";

/// When the operations of a run are planned.
#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub enum PlanningTime {
    /// Plan all operations before the first acts, so that nothing has changed if one of them
    /// refuses to run.
    First,
    /// Plan each operation after the earlier ones are done, because its plan depends on them.
    InTurn,
}

/// The result of resolving the plan that an earlier run left open.
enum OpenPlanResolution {
    /// The run ends with this outcome.
    Ended(Outcome),
    /// The plan is closed, and planning may start.
    Clear {
        /// Whether resolving the plan may have changed the cluster.
        changed: bool,
    },
}

/// The result of running a plan's steps.
enum PlanResult {
    Done,
    TakenBack,
    Stuck(Problem),
}

/// Whether a plan can no longer be rolled back, and may be closed unfinished.
pub(crate) fn is_abandonable<S: Step>(open: &OpenPlan) -> bool {
    let steps = open.plan.decode::<S>();
    !open.reversible() && steps.is_ok_and(|steps| steps.iter().all(Step::severable))
}

impl<'a, W, S> Runner<'a, W, S>
where
    S: Step,
    W: RunnerIo<Query = S::Query, Answer = S::Answer, Command = S::Command>,
{
    /// Resolves the open plan, if any, then runs the operations.
    pub(super) fn reconcile(
        &mut self,
        operations: &[&'a dyn Operation<Step = S>],
        surveys: PlanningTime,
        began: Moment,
    ) -> Result<Outcome, StopReason> {
        let mut changed = false;
        if let Some(open) = self.journal.open().cloned() {
            // Find the operation that created the open plan. Prefer one with the same fingerprint,
            // because several operations can have the same name, such as one transfer for each
            // topic in a list.
            let maker = operations
                .iter()
                .filter(|operation| operation.name() == open.plan.operation)
                .min_by_key(|operation| operation.identity().fingerprint != open.plan.fingerprint);
            self.operation = maker.copied().unwrap_or(self.operation);
            match self.settle(&open)? {
                // The resumed operation is done. Continue, because the run's other operations may
                // still have work to do.
                OpenPlanResolution::Ended(Outcome::Done { changed: settled })
                    if operations.len() > 1 =>
                {
                    changed = settled;
                }
                OpenPlanResolution::Ended(outcome) => {
                    tell_end(self.world, self.operation.name(), &outcome, began);
                    return Ok(outcome);
                }
                OpenPlanResolution::Clear { changed: settled } => changed = settled,
            }
        }
        self.run_in_order(operations, surveys, changed)
    }

    /// Closes the open plan before giving up the lease to a newer run, if it is safe to abandon.
    /// After a `helm rollback`, that run may be an older program that does not know the plan's
    /// steps.
    pub(super) fn abandon_for_successor(&mut self) -> Result<(), StopReason> {
        let open = self.journal.open().filter(|open| is_abandonable::<S>(open));
        if let Some(Ok(steps)) = open.map(|open| open.plan.decode::<S>()) {
            self.abandon(&steps)?;
        }
        Ok(())
    }

    /// Resolves the plan that an earlier run left open.
    fn settle(&mut self, open: &OpenPlan) -> Result<OpenPlanResolution, StopReason> {
        let plan = &open.plan;
        let same_operation = plan.operation == self.operation.name();
        // Check whether the open plan is for this run's operation and desired state. Its hook phase
        // (before or after the upgrade) is ignored: such a plan is continued first, and this run's
        // own phase is planned afterwards.
        let same = same_operation && plan.fingerprint == self.operation.identity().fingerprint;
        if open.effective() == 0 && open.state != PlanState::Unwound && !same {
            // No step has had an effect, so the plan can be dropped whichever operation created it.
            self.close(PlanOutcome::Superseded)?;
            return Ok(OpenPlanResolution::Clear { changed: false });
        }
        // A self-healing run neither finishes nor undoes a plan that a Helm hook left open. A plan
        // that self-healing left open never blocks a Helm hook.
        let is_responsible = plan.phase == REPAIR_PHASE
            || (same_operation && self.operation.identity().phase != REPAIR_PHASE);
        if !is_responsible && !is_abandonable::<S>(open) {
            return Ok(OpenPlanResolution::Ended(Outcome::Refused(Problem {
                object: "journal".to_owned(),
                why: format!(
                    "operation {} is unfinished, and only one operation can run at a time",
                    plan.operation
                ),
                remedy: format!(
                    "{Upgrade} with the chart version and values that started {}, then retry",
                    plan.operation
                ),
            })));
        }
        let steps: Vec<S> = match plan.decode() {
            Ok(steps) => steps,
            Err(error) => {
                return Ok(OpenPlanResolution::Ended(Outcome::Refused(Problem {
                    object: "journal".to_owned(),
                    why: error.to_string(),
                    remedy: format!("upgrade to midships {} to finish the plan", plan.version),
                })));
            }
        };
        self.continue_or_abandon(open, &steps, same)
    }

    /// Finishes, undoes or abandons the open plan. `same` is true if the plan was created for this
    /// run's desired state.
    fn continue_or_abandon(
        &mut self,
        open: &OpenPlan,
        steps: &[S],
        same: bool,
    ) -> Result<OpenPlanResolution, StopReason> {
        let plan = &open.plan;
        let own = same && plan.phase == self.operation.identity().phase;
        // A plan from another phase or desired state may be abandoned if all its steps allow that.
        // Otherwise it would block new Helm values, which may be the only way to repair the
        // cluster.
        let may_abandon = !own && steps.iter().all(Step::severable);
        if may_abandon && !same && matches!(open.state, PlanState::UndoFailed { .. }) {
            return self.abandon(steps);
        }
        let backwards = match open.state {
            PlanState::Undoing { .. } | PlanState::UndoFailed { .. } | PlanState::Unwound => true,
            PlanState::Failed { .. } => open.reversible(),
            _ => !same && open.reversible() && open.state != PlanState::Done,
        };
        let direction = if backwards {
            Direction::Undoing
        } else {
            Direction::Doing
        };
        if !same {
            self.world.report(&ProgressMessage::HandedOver {
                operation: plan.operation.clone(),
                fingerprint: plan.fingerprint.clone(),
                direction,
            });
        }
        let finished = matches!(open.state, PlanState::Done | PlanState::Unwound);
        if !finished {
            self.record(&[Event::HandedOver {
                holder: self.identity.to_owned(),
            }])?;
        }
        if same {
            let place = (!finished).then(|| self.place(steps, direction));
            self.world.report(&ProgressMessage::Resumed {
                operation: plan.operation.clone(),
                place,
                epoch: self.lease.epoch(),
            });
        }
        let is_continued = same && (finished || open.reversible());
        if may_abandon && direction == Direction::Doing && !is_continued {
            return self.abandon(steps);
        }
        let carried = match direction {
            Direction::Doing => self.run_forward(steps)?,
            Direction::Undoing => self.roll_back(steps)?,
        };
        let failure = open.failure().cloned().or_else(|| self.failure());
        Ok(match self.close_with_outcome(carried, failure)? {
            Outcome::Unwound(problem) if own => {
                OpenPlanResolution::Ended(Outcome::Unwound(problem))
            }
            Outcome::Done { changed } if own => {
                OpenPlanResolution::Ended(Outcome::Done { changed })
            }
            Outcome::Stuck(_) if may_abandon && direction == Direction::Undoing => {
                self.abandon(steps)?
            }
            Outcome::Stuck(problem) => OpenPlanResolution::Ended(Outcome::Stuck(problem)),
            _ => OpenPlanResolution::Clear { changed: true },
        })
    }

    /// Cleans up after the current step and closes the plan unfinished.
    fn abandon(&mut self, steps: &[S]) -> Result<OpenPlanResolution, StopReason> {
        self.clean_up_abandoned(steps)?;
        self.close(PlanOutcome::Superseded)?;
        Ok(OpenPlanResolution::Clear { changed: true })
    }

    fn failure(&self) -> Option<Problem> {
        self.journal.open().and_then(OpenPlan::failure).cloned()
    }

    /// Closes the plan in the journal, unless it is stuck, and returns the outcome.
    fn close_with_outcome(
        &mut self,
        carried: PlanResult,
        failure: Option<Problem>,
    ) -> Result<Outcome, StopReason> {
        match (carried, failure) {
            (PlanResult::Stuck(problem), _) => Ok(Outcome::Stuck(problem)),
            (PlanResult::Done, _) => {
                self.close(PlanOutcome::Done)?;
                Ok(Outcome::Done { changed: true })
            }
            (PlanResult::TakenBack, Some(problem)) => {
                self.close(PlanOutcome::Unwound)?;
                Ok(Outcome::Unwound(problem))
            }
            (PlanResult::TakenBack, None) => {
                self.close(PlanOutcome::Superseded)?;
                Ok(Outcome::Superseded)
            }
        }
    }

    /// Observes each operation once. Having nothing to do must be confirmed by a second observation
    /// after a pause, and observing all operations first lets them share that pause. Returns, for
    /// each operation, the time since which it has had nothing to do.
    fn observe_all_once(
        &mut self,
        operations: &[&'a dyn Operation<Step = S>],
    ) -> Result<Vec<Option<Moment>>, StopReason> {
        if operations.len() < 2 {
            return Ok(vec![None; operations.len()]);
        }
        let each = operations.iter().map(|&operation| {
            let mut survey = survey(operation, Some(self.lease), None);
            survey.observe_once(self.world)?;
            Ok(survey.nothing_since)
        });
        each.collect()
    }

    /// Runs the operations in order, each after the previous one is done.
    fn run_in_order(
        &mut self,
        operations: &[&'a dyn Operation<Step = S>],
        surveys: PlanningTime,
        mut changed: bool,
    ) -> Result<Outcome, StopReason> {
        let mut nothing_since = self.observe_all_once(operations)?;
        let mut found: Vec<Option<PlanningOutcome<S>>> = Vec::new();
        if surveys == PlanningTime::First {
            for (&operation, since) in operations.iter().zip(&nothing_since) {
                let began = self.world.now();
                let planning =
                    survey(operation, Some(self.lease), *since).poll_until_decided(self.world)?;
                if let PlanningOutcome::Refused(problem) = planning {
                    let outcome = Outcome::Refused(problem);
                    tell_end(self.world, operation.name(), &outcome, began);
                    return Ok(outcome);
                }
                found.push(Some(planning));
            }
        }
        found.resize_with(operations.len(), || None);
        for (index, &operation) in operations.iter().enumerate() {
            self.operation = operation;
            let began = self.world.now();
            let planning = match found[index].take() {
                Some(planning) => planning,
                None => survey(operation, Some(self.lease), nothing_since[index])
                    .poll_until_decided(self.world)?,
            };
            let outcome = self.begin(planning)?;
            tell_end(self.world, operation.name(), &outcome, began);
            let Outcome::Done { changed: now } = outcome else {
                return Ok(outcome);
            };
            if now {
                // This operation changed the cluster, so discard the earlier observations of the
                // other operations.
                found.fill_with(|| None);
                nothing_since.truncate(index + 1);
                nothing_since.extend(self.observe_all_once(&operations[index + 1..])?);
            }
            changed |= now;
        }
        Ok(Outcome::Done { changed })
    }

    /// Acts on the result of planning.
    fn begin(&mut self, planning: PlanningOutcome<S>) -> Result<Outcome, StopReason> {
        let steps = match planning {
            PlanningOutcome::Steps(steps) if !steps.is_empty() => steps,
            PlanningOutcome::Steps(_) => {
                self.world.report(&ProgressMessage::NothingToDo {
                    why: "the plan is empty".to_owned(),
                });
                return Ok(Outcome::Done { changed: false });
            }
            PlanningOutcome::Nothing { why } | PlanningOutcome::Absent { why } => {
                self.world.report(&ProgressMessage::NothingToDo { why });
                return Ok(Outcome::Done { changed: false });
            }
            PlanningOutcome::Refused(problem)
            | PlanningOutcome::Wait {
                otherwise: problem, ..
            } => {
                return Ok(Outcome::Refused(problem));
            }
        };
        self.run_plan(&steps)
    }

    /// Records a plan in the journal and runs it. A plan that is too large for the journal is split
    /// into smaller plans, provided that it is safe to abandon at every step.
    fn run_plan(&mut self, steps: &[S]) -> Result<Outcome, StopReason> {
        let now = self.world.now();
        let plan = match Plan::freeze(self.operation, steps, self.lease.epoch(), now) {
            Ok(plan) => plan,
            Err(journal::Error::TooLarge { .. })
                if steps.len() > 1 && steps.iter().all(Step::severable) =>
            {
                let (first, second) = steps.split_at(steps.len() / 2);
                return match self.run_plan(first)? {
                    Outcome::Done { .. } => self.run_plan(second),
                    unfinished => Ok(unfinished),
                };
            }
            Err(error @ journal::Error::TooLarge { .. }) => {
                return Ok(Outcome::Refused(Problem {
                    object: self.operation.name().to_owned(),
                    why: error.to_string(),
                    remedy: "split the change into several smaller upgrades".to_owned(),
                }));
            }
            Err(error) => {
                return Ok(Outcome::Refused(defect(
                    self.operation.name(),
                    error.to_string(),
                )));
            }
        };
        let next = self
            .journal
            .with_plan(plan)
            .map_err(|error| broken(&error))?;
        self.commit(next)?;
        self.world.report(&ProgressMessage::PlanMade {
            operation: self.operation.name().to_owned(),
            steps: steps.iter().map(Step::name).collect(),
        });
        let carried = self.run_forward(steps)?;
        let failure = self.failure();
        self.close_with_outcome(carried, failure)
    }

    /// Runs the remaining steps. A failure before the point of no return starts a rollback.
    fn run_forward(&mut self, steps: &[S]) -> Result<PlanResult, StopReason> {
        loop {
            match self.state() {
                PlanState::Doing { step, started } => {
                    if let StepResult::No(problem) =
                        self.establish(steps, Direction::Doing, step, started)?
                    {
                        if self.journal.open().is_some_and(OpenPlan::reversible) {
                            return self.roll_back(steps);
                        }
                        return Ok(PlanResult::Stuck(problem));
                    }
                }
                PlanState::Done => return Ok(PlanResult::Done),
                state => return Err(lease::stopped(&format!("cannot go forward from {state}"))),
            }
        }
    }

    /// Undoes the started steps in reverse order.
    fn roll_back(&mut self, steps: &[S]) -> Result<PlanResult, StopReason> {
        if !matches!(self.state(), PlanState::Undoing { .. } | PlanState::Unwound) {
            self.world.report(&ProgressMessage::UndoStarted {
                steps: self.state().effective(steps.len()),
            });
        }
        loop {
            let (step, started) = match self.state() {
                PlanState::Unwound => return Ok(PlanResult::TakenBack),
                PlanState::Undoing { step, started } => (step, started),
                state @ (PlanState::Doing { .. } | PlanState::Failed { .. }) => {
                    match state.effective(steps.len()).checked_sub(1) {
                        Some(last) => (last, false),
                        None => return Ok(PlanResult::TakenBack),
                    }
                }
                state => return Err(lease::stopped(&format!("cannot go back from {state}"))),
            };
            if let StepResult::No(problem) =
                self.establish(steps, Direction::Undoing, step, started)?
            {
                return Ok(PlanResult::Stuck(problem));
            }
        }
    }

    fn place(&self, steps: &[S], direction: Direction) -> StepPosition {
        let index = match self.state() {
            PlanState::Doing { step, started } | PlanState::Failed { step, started }
                if direction == Direction::Undoing =>
            {
                (step + usize::from(started)).saturating_sub(1)
            }
            PlanState::Doing { step, .. }
            | PlanState::Failed { step, .. }
            | PlanState::Undoing { step, .. }
            | PlanState::UndoFailed { step, .. } => step,
            PlanState::Absent | PlanState::Done | PlanState::Unwound => 0,
        };
        place_of(steps, direction, index)
    }
}
