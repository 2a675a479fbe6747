//! Runs the operations of one phase and turns their outcome into the Job's result.

use midships_engine::journal::Journal;
use midships_engine::repair::{self, HealingOutcome};
use midships_engine::report::Outcome;
use midships_engine::runner;
use midships_engine::step::{PlanningOutcome, Step};
use midships_engine::world::{Interrupted, LeasePriority, RunnerIo};

use super::adapter::{Adapter, Operations, PhaseOperations};
use super::log_filter;
use super::succession::JobRank;
use super::tenure::LeaseKeeper;
use super::world::RealWorld;
use crate::input::arguments::Phase;
use crate::output::clock::Clock;
use crate::output::failure::Failure;
use crate::output::log;

/// The settings with which a hook Job executes the operations of one phase.
#[allow(clippy::struct_excessive_bools, reason = "they are independent")]
pub(crate) struct PhaseExecution<'a> {
    /// The clock of this process.
    pub clock: Clock,
    /// The phase to run.
    pub phase: Phase,
    /// The full name of the release. `None` for a chart that only runs an operation on other
    /// releases, such as a topic transfer.
    pub cluster: Option<&'a str>,
    /// This Job's rank among the Jobs that compete for the lease.
    pub succession: Option<&'a JobRank>,
    /// Keeps the release's lease for the whole run. If `None`, each operation takes and releases
    /// the lease itself.
    pub tenure: Option<&'a LeaseKeeper>,
    /// Whether only the repairs run, as on the self-healing schedule.
    pub is_scheduled: bool,
    /// Whether the journal or the lease is missing before an upgrade.
    pub lacks_store: bool,
    /// Whether to stop waiting for a server that cannot start.
    pub ends_on_stall: bool,
    /// Whether this is the first run after the servers were created.
    pub is_first_install: bool,
    /// Whether an upgrade repeats the reconciled values, and all pods are ready and up to date.
    pub is_unchanged: bool,
    /// Whether a server is evicted only if Kubernetes admission would accept its replacement pod.
    pub checks_admission: bool,
}

impl<'a> PhaseExecution<'a> {
    /// Creates an execution with all release-specific settings off.
    pub(crate) fn new(clock: Clock, phase: Phase, tenure: Option<&'a LeaseKeeper>) -> Self {
        Self {
            clock,
            phase,
            cluster: None,
            succession: None,
            tenure,
            is_scheduled: false,
            lacks_store: false,
            ends_on_stall: false,
            is_first_install: false,
            is_unchanged: false,
            checks_admission: false,
        }
    }

    /// Reconciles the release, or only repairs it in a scheduled run.
    pub(crate) fn carry_out<F, S>(
        &self,
        world: RealWorld<F>,
        work: &PhaseOperations<S>,
    ) -> Result<(), Failure>
    where
        S: Step,
        F: Adapter<Query = S::Query, Answer = S::Answer, Command = S::Command>,
    {
        self.supervise(world, |world, identity| {
            if self.is_scheduled {
                self.heal(world, &work.repairs, identity)
            } else {
                self.reconcile(world, work, identity)
            }
        })
    }

    /// Runs `operations` under this Job's identity and lease, and converts their outcome to the
    /// Job's result.
    pub(crate) fn supervise<F: Adapter>(
        &self,
        mut world: RealWorld<F>,
        operations: impl FnOnce(&mut RealWorld<F>, &str) -> Result<Outcome, Interrupted>,
    ) -> Result<(), Failure> {
        if let Some(tenure) = self.tenure {
            world.continue_tenure(tenure);
        }
        world.is_first_install = self.is_first_install;
        world.is_unchanged = self.is_unchanged;
        if let Some(cluster) = self.cluster {
            world.join(cluster, self.succession.cloned(), self.ends_on_stall);
            world.checked_cluster = self.checks_admission.then(|| cluster.to_owned());
        }
        let identity = world.identity().to_owned();
        let ended = operations(&mut world, &identity);
        if let Some(tenure) = self.tenure {
            tenure.take_back(ended.is_err());
        }
        match ended {
            Ok(Outcome::Done { .. }) => Ok(()),
            Ok(outcome) if self.phase == Phase::Delete && is_past_return(&mut world) => {
                self.log(&format!(
                    "WARNING: the operation is past the point of no return and could not be finished. \
                     The uninstall continues; finish it manually: {outcome}"
                ));
                Ok(())
            }
            Ok(outcome) => Err(Failure::Ended(outcome, world.findings().to_vec())),
            Err(Interrupted { why }) => {
                world.leave();
                if let Some(problem) = world.stalled() {
                    return Err(Failure::Ended(
                        Outcome::Stuck(problem.clone()),
                        world.findings().to_vec(),
                    ));
                }
                Err(Failure::Crash(format!(
                    "interrupted: {why}; the next run resumes from the journal"
                )))
            }
        }
    }

    fn reconcile<F, S>(
        &self,
        world: &mut RealWorld<F>,
        work: &PhaseOperations<S>,
        identity: &str,
    ) -> Result<Outcome, Interrupted>
    where
        S: Step,
        F: Adapter<Query = S::Query, Answer = S::Answer, Command = S::Command>,
    {
        if self.lacks_store
            && let Some(outcome) = validate_only(world, &work.operations)?
        {
            self.log("the journal or lease ConfigMap is missing; Helm recreates it when it applies the release");
            return Ok(outcome);
        }
        let operations: Vec<_> = work.operations.iter().map(AsRef::as_ref).collect();
        let outcome = runner::run_all(world, &operations, work.surveys, identity)?;
        if log_filter::is_brief() && matches!(outcome, Outcome::Done { .. }) {
            self.log(&outcome.to_string());
        }
        Ok(outcome)
    }

    fn heal<F, S>(
        &self,
        world: &mut RealWorld<F>,
        repairs: &Operations<S>,
        identity: &str,
    ) -> Result<Outcome, Interrupted>
    where
        S: Step,
        F: Adapter<Query = S::Query, Answer = S::Answer, Command = S::Command>,
    {
        let lease = world.read_lease();
        if lease.is_ok_and(|lease| world.priority(&lease) == LeasePriority::Yield) {
            self.log(
                "self-healing skipped: an install, upgrade, rollback or action is in progress",
            );
            return Ok(Outcome::Superseded);
        }
        let repairs: Vec<_> = repairs.iter().map(AsRef::as_ref).collect();
        match repair::heal(world, &repairs, identity)? {
            HealingOutcome::Ran(outcome) => return Ok(outcome),
            HealingOutcome::Healthy => self.log("self-healing: nothing to repair"),
            HealingOutcome::Skipped(why) => self.log(&format!("self-healing skipped: {why}")),
        }
        Ok(Outcome::Done { changed: false })
    }

    fn log(&self, text: &str) {
        log::line(self.clock.now(), text);
    }
}

/// Runs only the checks of the operations, which need neither the journal nor the lease. Returns
/// `None` if an operation has steps to run, because steps need both.
fn validate_only<W, S>(
    world: &mut W,
    operations: &Operations<S>,
) -> Result<Option<Outcome>, Interrupted>
where
    S: Step,
    W: RunnerIo<Query = S::Query, Answer = S::Answer, Command = S::Command>,
{
    for operation in operations {
        match runner::plan_only(world, operation.as_ref())?.planning {
            PlanningOutcome::Refused(problem)
            | PlanningOutcome::Wait {
                otherwise: problem, ..
            } => return Ok(Some(Outcome::Refused(problem))),
            PlanningOutcome::Steps(steps) if !steps.is_empty() => return Ok(None),
            PlanningOutcome::Steps(_)
            | PlanningOutcome::Nothing { .. }
            | PlanningOutcome::Absent { .. } => {}
        }
    }
    Ok(Some(Outcome::Done { changed: false }))
}

/// Whether an open plan can no longer be rolled back. Such a plan does not block an uninstall.
fn is_past_return<F: Adapter>(world: &mut RealWorld<F>) -> bool {
    let Ok(stored) = world.read_journal() else {
        return false;
    };
    Journal::verify(&stored)
        .is_ok_and(|journal| journal.open().is_some_and(|open| !open.reversible()))
}
