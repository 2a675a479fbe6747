//! The runner: takes the lease, resolves any plan that an earlier run left open, creates a new plan
//! and runs its steps.
//!
//! It is synchronous and has no product-specific code. It always observes before it acts: the
//! journal records only which plan is open and how far that plan may have progressed.

mod context;
mod plans;
mod steps;
mod survey;

use self::context::{Runner, taken_over};
use self::survey::survey;
use crate::journal::{self, Journal};
use crate::lease::{self, Lease, LeaseAcquisition, StopReason};
use crate::report::ProgressMessage;
use crate::step::{Operation, PlanningOutcome, Problem, Step};
use crate::world::{Interrupted, RunnerIo, StoreFault};

pub(crate) use self::context::{read_journal, tell_end, write_journal};
pub use self::plans::PlanningTime;
pub(crate) use self::plans::{REPAIR_PHASE, is_abandonable};
pub use crate::report::Outcome;

/// The result of a dry run, which writes nothing and does not take the lease.
#[derive(Clone, Debug)]
pub struct DryRunResult<S> {
    /// A description of the journal, if it has an open plan or is unreadable. A real run would have
    /// to resolve that first.
    pub open: Option<String>,
    /// The result of planning.
    pub planning: PlanningOutcome<S>,
}

/// Plans an operation without writing anything or taking the lease.
///
/// # Errors
/// When the runner must stop, for example because the process is being terminated.
pub fn plan_only<W, S>(
    world: &mut W,
    operation: &dyn Operation<Step = S>,
) -> Result<DryRunResult<S>, Interrupted>
where
    S: Step,
    W: RunnerIo<Query = S::Query, Answer = S::Answer, Command = S::Command>,
{
    let open = describe_open_plan(world)?;
    let planning = survey(operation, None, None)
        .poll_until_decided(world)
        .map_err(interruption)?;
    Ok(DryRunResult { open, planning })
}

/// Describes the journal if a plan is open or the journal cannot be read.
///
/// # Errors
/// When the runner must stop, for example because the process is being terminated.
pub fn describe_open_plan<W: RunnerIo>(world: &mut W) -> Result<Option<String>, Interrupted> {
    match world.read_journal() {
        Ok(stored) => Ok(match Journal::verify(&stored) {
            Ok(journal) if journal.open().is_none() => None,
            Ok(_) | Err(_) => Some(journal::describe(&stored)),
        }),
        Err(StoreFault::Interrupted(interrupted)) => Err(interrupted),
        Err(fault) => Ok(Some(lease::described("reading the journal", &fault))),
    }
}

/// Plans from a single observation, without waiting, writing or taking the lease.
///
/// # Errors
/// When the runner must stop, for example because the process is being terminated.
pub fn plan_once<W, S>(
    world: &mut W,
    operation: &dyn Operation<Step = S>,
) -> Result<PlanningOutcome<S>, Interrupted>
where
    S: Step,
    W: RunnerIo<Query = S::Query, Answer = S::Answer, Command = S::Command>,
{
    survey(operation, None, None)
        .observe_once(world)
        .map_err(interruption)
}

/// Converts the reason why planning stopped into an `Interrupted` error. It is for planning without
/// a lease, where any other reason is a bug.
fn interruption(stop: StopReason) -> Interrupted {
    match stop {
        StopReason::Interrupted(interrupted) => interrupted,
        StopReason::Superseded | StopReason::Yielded => Interrupted {
            why: "lost a lease that was never taken; this is a bug".to_owned(),
        },
    }
}

/// Takes the lease before the first stage of a run that [keeps the lease](RunnerIo::keeps_lease)
/// between stages. The outcome is `Done` if the lease was taken.
///
/// # Errors
/// When the runner was killed or lost the lease.
pub fn acquire<W: RunnerIo>(world: &mut W, identity: &str) -> Result<Outcome, Interrupted> {
    let acquired = lease::take(world, identity).and_then(|taking| match taking {
        LeaseAcquisition::Missing(problem) | LeaseAcquisition::Refused(problem) => {
            Ok(Outcome::Refused(problem))
        }
        LeaseAcquisition::Held(mut lease) => {
            // If the lease was taken from another holder, write the journal once, so that a late
            // write by that holder conflicts. This must happen here, because later stages of the
            // run find the lease already in this run's name.
            if lease.is_inherited()
                && let Ok(stored) = read_journal(world, &mut lease)?
                && let Ok(journal) = Journal::verify(&stored)
            {
                let next = taken_over(&journal, world.now(), &lease);
                write_journal(world, &mut lease, next.stored())?;
            }
            Ok(Outcome::Done { changed: false })
        }
    });
    match acquired {
        Ok(outcome) => Ok(outcome),
        Err(StopReason::Superseded | StopReason::Yielded) => Ok(Outcome::Superseded),
        Err(StopReason::Interrupted(interrupted)) => Err(interrupted),
    }
}

/// Runs an operation until it has an outcome. `identity` names this process in the lease and must
/// never be used by two processes.
///
/// # Errors
/// When the runner was killed or lost the lease. A new run resumes from the journal.
pub fn run<W, S>(
    world: &mut W,
    operation: &dyn Operation<Step = S>,
    identity: &str,
) -> Result<Outcome, Interrupted>
where
    S: Step,
    W: RunnerIo<Query = S::Query, Answer = S::Answer, Command = S::Command>,
{
    run_all(world, &[operation], PlanningTime::InTurn, identity)
}

/// Runs operations in order under one lease, and stops at the first outcome other than `Done`.
///
/// A plan that an earlier run left open is resolved first, whichever operation created it.
///
/// # Errors
/// When the runner was killed or lost the lease. A new run resumes from the journal.
pub fn run_all<W, S>(
    world: &mut W,
    operations: &[&dyn Operation<Step = S>],
    surveys: PlanningTime,
    identity: &str,
) -> Result<Outcome, Interrupted>
where
    S: Step,
    W: RunnerIo<Query = S::Query, Answer = S::Answer, Command = S::Command>,
{
    let Some(&first) = operations.first() else {
        return Ok(Outcome::Done { changed: false });
    };
    let began = world.now();
    let names: Vec<&str> = operations
        .iter()
        .map(|operation| operation.name())
        .collect();
    let names = names.join(", ");
    let ended = |world: &mut W, outcome: Outcome| {
        tell_end(world, &names, &outcome, began);
        Ok(outcome)
    };
    let mut lease = match lease::take(world, identity) {
        Ok(LeaseAcquisition::Held(lease)) => lease,
        Ok(LeaseAcquisition::Missing(problem)) => {
            return match without_store(world, first, None, problem) {
                Ok(outcome) => ended(world, outcome),
                Err(StopReason::Superseded | StopReason::Yielded) => {
                    ended(world, Outcome::Superseded)
                }
                Err(StopReason::Interrupted(interrupted)) => Err(interrupted),
            };
        }
        Ok(LeaseAcquisition::Refused(problem)) => return ended(world, Outcome::Refused(problem)),
        Err(StopReason::Superseded | StopReason::Yielded) => {
            return ended(world, Outcome::Superseded);
        }
        Err(StopReason::Interrupted(interrupted)) => return Err(interrupted),
    };
    world.report(&ProgressMessage::LeaseTaken {
        epoch: lease.epoch(),
    });
    match with_lease(world, first, operations, surveys, identity, &mut lease) {
        Ok(outcome) => {
            lease.release(world);
            Ok(outcome)
        }
        Err(StopReason::Yielded) => {
            lease.release(world);
            ended(world, Outcome::Superseded)
        }
        Err(StopReason::Superseded) => ended(world, Outcome::Superseded),
        Err(StopReason::Interrupted(interrupted)) => Err(interrupted),
    }
}

/// Runs the operations, starting with `first`, and reports the outcome of each.
fn with_lease<'a, W, S>(
    world: &mut W,
    first: &'a dyn Operation<Step = S>,
    operations: &[&'a dyn Operation<Step = S>],
    surveys: PlanningTime,
    identity: &str,
    lease: &mut Lease,
) -> Result<Outcome, StopReason>
where
    S: Step,
    W: RunnerIo<Query = S::Query, Answer = S::Answer, Command = S::Command>,
{
    let began = world.now();
    let ended = |world: &mut W, operation: &dyn Operation<Step = S>, outcome: Outcome| {
        tell_end(world, operation.name(), &outcome, began);
        Ok(outcome)
    };
    let stored = match read_journal(world, lease)? {
        Ok(stored) => stored,
        Err(problem) => {
            let outcome = without_store(world, first, Some(lease), problem)?;
            return ended(world, first, outcome);
        }
    };
    let journal = match Journal::verify(&stored) {
        Ok(journal) => journal,
        Err(error) => return ended(world, first, Outcome::Refused(torn(&error))),
    };
    let mut runner = Runner {
        world,
        operation: first,
        identity,
        lease,
        journal,
        noted: None,
    };
    // Write the journal once, so that a late write by the lease's previous holder conflicts. With
    // an open plan that is unnecessary, because resolving the plan writes the journal anyway.
    if runner.lease.is_inherited() && runner.journal.open().is_none() {
        runner.fence()?;
    }
    let outcome = runner.reconcile(operations, surveys, began);
    if outcome == Err(StopReason::Yielded) {
        runner.abandon_for_successor()?;
    }
    outcome
}

/// Handles a missing lease or journal, without which nothing may be changed.
///
/// That is not an error if the cluster does not exist either: on the first install, the hook may
/// run before these objects are created.
fn without_store<W, S>(
    world: &mut W,
    operation: &dyn Operation<Step = S>,
    lease: Option<&mut Lease>,
    problem: Problem,
) -> Result<Outcome, StopReason>
where
    S: Step,
    W: RunnerIo<Query = S::Query, Answer = S::Answer, Command = S::Command>,
{
    if let PlanningOutcome::Absent { why } =
        survey(operation, lease, None).poll_until_decided(world)?
    {
        world.report(&ProgressMessage::NothingToDo { why });
        return Ok(Outcome::Done { changed: false });
    }
    Ok(Outcome::Refused(problem))
}

fn torn(error: &journal::Error) -> Problem {
    let remedy = match error {
        journal::Error::UnknownFormat { .. } => {
            "upgrade to the midships version that wrote the journal, or a newer one, to finish its plan"
        }
        _ => {
            "print the remaining work as \"The journal is unreadable\" in docs/failed-upgrades.md describes; if no operation is \
             unfinished, clear the data of the journal ConfigMap and retry"
        }
    };
    Problem {
        object: "journal".to_owned(),
        why: error.to_string(),
        remedy: remedy.to_owned(),
    }
}
