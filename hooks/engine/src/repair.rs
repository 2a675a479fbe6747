//! Self-healing: runs repairs unattended, and writes nothing unless one is needed.

use crate::journal::Journal;
use crate::lease;
use crate::remedy::Remedy::{Reapply, Rollback};
use crate::report::Outcome;
use crate::runner::{self, PlanningTime, REPAIR_PHASE, is_abandonable};
use crate::step::{Operation, OperationIdentity, PlanningOutcome, Problem, Responses, Step};
use crate::world::{Interrupted, RunnerIo, StoreFault};

/// The result of a self-healing run.
#[derive(Clone, Debug, Eq, PartialEq)]
pub enum HealingOutcome {
    /// No repair is needed. Nothing was written.
    Healthy,
    /// No repair is possible now, for this reason. Nothing was written.
    Skipped(String),
    /// Repairs ran under the lease.
    Ran(Outcome),
}

/// Plans the self-healing operations without taking the lease. If any of them has work to do, takes
/// the lease and runs them.
///
/// A repair that would wait or is refused is left for a later run and does not block the others.
///
/// # Errors
/// When the runner was killed or lost the lease.
pub fn heal<W, S>(
    world: &mut W,
    operations: &[&dyn Operation<Step = S>],
    identity: &str,
) -> Result<HealingOutcome, Interrupted>
where
    S: Step,
    W: RunnerIo<Query = S::Query, Answer = S::Answer, Command = S::Command>,
{
    let journal = match world.read_journal().map(|stored| Journal::verify(&stored)) {
        Ok(Ok(journal)) => journal,
        Ok(Err(error)) => return Ok(HealingOutcome::Skipped(error.to_string())),
        Err(StoreFault::Interrupted(interrupted)) => return Err(interrupted),
        Err(fault) => {
            return Ok(HealingOutcome::Skipped(lease::described(
                "reading the journal",
                &fault,
            )));
        }
    };
    let mut is_needed = false;
    if let Some(open) = journal.open() {
        is_needed = open.plan.phase == REPAIR_PHASE;
        if !is_needed && open.effective() > 0 && !is_abandonable::<S>(open) {
            return Ok(HealingOutcome::Skipped(format!(
                "operation {} is unfinished; to finish it, {Reapply}; to undo it, {Rollback}",
                open.plan.operation
            )));
        }
    }
    let mut obstacle = None;
    for &operation in operations {
        match runner::plan_once(world, operation)? {
            PlanningOutcome::Steps(steps) => is_needed |= !steps.is_empty(),
            planning => obstacle = obstacle.or(obstacle_of(&planning)),
        }
    }
    if !is_needed {
        return Ok(obstacle.map_or(HealingOutcome::Healthy, HealingOutcome::Skipped));
    }
    let repairs: Vec<_> = operations
        .iter()
        .map(|&operation| SelfHealingOperation {
            operation,
            identity,
        })
        .collect();
    let repairs: Vec<&dyn Operation<Step = S>> = repairs.iter().map(|repair| repair as _).collect();
    runner::run_all(world, &repairs, PlanningTime::InTurn, identity).map(HealingOutcome::Ran)
}

fn obstacle_of<S>(planning: &PlanningOutcome<S>) -> Option<String> {
    match planning {
        PlanningOutcome::Wait { why, .. } => Some(why.clone()),
        PlanningOutcome::Refused(Problem {
            object,
            why,
            remedy,
        }) => Some(format!("{object}: {why}; {remedy}")),
        PlanningOutcome::Nothing { .. }
        | PlanningOutcome::Absent { .. }
        | PlanningOutcome::Steps(_) => None,
    }
}

/// Wraps an operation for self-healing, so that it is skipped instead of waiting or being refused.
struct SelfHealingOperation<'a, S> {
    operation: &'a dyn Operation<Step = S>,
    identity: &'a str,
}

impl<S: Step> Operation for SelfHealingOperation<'_, S> {
    type Step = S;

    fn identity(&self) -> OperationIdentity {
        OperationIdentity {
            phase: REPAIR_PHASE, // Returns a value that is unique to this run, so that the next run plans again instead of
            // resuming a stuck repair forever.
            fingerprint: self.identity.to_owned(),
            ..self.operation.identity()
        }
    }

    fn observe(&self, seen: &Responses<S::Query, S::Answer>) -> Vec<S::Query> {
        self.operation.observe(seen)
    }

    fn plan(&self, seen: &Responses<S::Query, S::Answer>) -> PlanningOutcome<S> {
        let planning = self.operation.plan(seen);
        obstacle_of(&planning).map_or(planning, |why| PlanningOutcome::Nothing {
            why: format!("left for a later run: {why}"),
        })
    }
}
