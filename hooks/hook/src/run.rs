//! `run`: reconciles a release, or only repairs it when the self-healing schedule started the Job.

use midships_client_kubernetes::{Client, Reason, Store};
use midships_engine::journal::Journal;
use midships_engine::repair::{self, Healing};
use midships_engine::report::Outcome;
use midships_engine::runner;
use midships_engine::step::{Operation, Planning, Step};
use midships_engine::world::{Interrupted, Priority, World};

use crate::arguments::{self, Phase};
use crate::clock::Clock;
use crate::desired;
use crate::exit::Exit;
use crate::failure::Failure;
use crate::family::{Family, Work};
use crate::installation::Installation;
use crate::log;
use crate::log_filter;
use crate::operate::{self, Prepared, identity, runtime, told};
use crate::redis::RedisWork;
use crate::reporter::Reporter;
use crate::rocketmq::RocketmqWork;
use crate::succession::Trigger;
use crate::world::RealWorld;

type Operations<S> = [Box<dyn Operation<Step = S>>];

/// Runs one phase for a release.
pub fn run(arguments: &arguments::Run) -> Exit {
    let mut run = Run {
        arguments,
        clock: Clock::start(),
        installation: None,
    };
    match run.execute() {
        Ok(()) => Exit::Done,
        Err(failure) => {
            let advice = run
                .installation
                .as_ref()
                .and_then(Installation::rollback_advice);
            failure.conclude(run.clock, advice.as_deref())
        }
    }
}

struct Run<'a> {
    arguments: &'a arguments::Run,
    clock: Clock,
    /// Absent for a topic transfer, which has no cluster of its own.
    installation: Option<Installation>,
}

impl Run<'_> {
    fn execute(&mut self) -> Result<(), Failure> {
        let arguments::Run {
            phase,
            desired,
            access,
        } = self.arguments;
        let desired = operate::read_desired(desired)?;
        runtime()
            .map_err(Failure::Crash)?
            .block_on(self.inspect())?;
        if self.installation.as_ref().is_some_and(Installation::is_new) {
            operate::check_new(&desired, access)?;
            self.log("Done: the release is not installed yet");
            return Ok(());
        }
        match Prepared::new(self.clock, desired, access, Some(*phase), true)? {
            Prepared::Rocketmq { desired, world } => {
                self.carry_out(*world, &RocketmqWork::new(&desired, *phase))
            }
            Prepared::Redis { desired, world } => {
                self.carry_out(*world, &RedisWork::new(*desired, *phase))
            }
        }
    }

    /// Reads the installation and checks its Secret.
    async fn inspect(&mut self) -> Result<(), Failure> {
        let arguments::Run {
            phase,
            desired: path,
            access,
        } = self.arguments;
        let Some(desired) = desired::read_cluster(path).filter(|_| *phase != Phase::Delete) else {
            return Ok(());
        };
        let now = self.clock.now();
        let client = Client::connect(Some(&desired.namespace)).await?;
        let installation =
            Installation::read(&client, desired, desired::revision(path), *phase, now).await?;
        let store = Store::new(client, &installation.desired.full_name);
        let checked = access
            .credentials
            .as_deref()
            .map_or(Ok(None), |mount| installation.check_secret(mount));
        self.installation = Some(installation);
        let (reason, problem) = match &checked {
            Ok(None) => return Ok(()),
            Ok(Some(warning)) => {
                self.log(&format!("WARNING: {}", told(warning)));
                (Reason::ConfigurationWarning, warning)
            }
            Err(problem) => (Reason::OperationRefused, problem),
        };
        if !self.is_scheduled() {
            Reporter::new(identity(self.clock), None)
                .event(&store, reason, &told(problem), now)
                .await;
        }
        checked.map(drop).map_err(Failure::Refused)
    }

    fn carry_out<F, S>(
        &self,
        mut world: RealWorld<F>,
        work: &impl Work<Step = S>,
    ) -> Result<(), Failure>
    where
        S: Step,
        F: Family<Query = S::Query, Answer = S::Answer, Command = S::Command>,
    {
        if let Some(installation) = &self.installation {
            world.join(
                &installation.desired.full_name,
                installation.succession.clone(),
            );
        }
        let ended = if self.is_scheduled() {
            self.heal(&mut world, &work.repairs())
        } else {
            self.reconcile(&mut world, work)
        };
        match ended {
            Ok(Outcome::Done { .. }) => Ok(()),
            // A failed Job would raise alerts, and yielding to Helm is routine for the schedule.
            Ok(Outcome::Superseded) if self.is_scheduled() => Ok(()),
            Ok(outcome) if self.arguments.phase == Phase::Delete && is_past_return(&mut world) => {
                self.log(&format!(
                    "WARNING: the operation is past the point of no return and could not be finished. \
                     The uninstall continues; finish it manually: {outcome}"
                ));
                Ok(())
            }
            Ok(outcome) => Err(Failure::Ended(outcome, world.findings().to_vec())),
            Err(Interrupted { why }) => {
                world.leave();
                Err(Failure::Crash(format!(
                    "interrupted: {why}; the next run resumes from the journal"
                )))
            }
        }
    }

    fn reconcile<F, S>(
        &self,
        world: &mut RealWorld<F>,
        work: &impl Work<Step = S>,
    ) -> Result<Outcome, Interrupted>
    where
        S: Step,
        F: Family<Query = S::Query, Answer = S::Answer, Command = S::Command>,
    {
        let operations = work.operations();
        let applied = self
            .installation
            .as_ref()
            .and_then(|it| it.applied.as_ref());
        if applied.is_some_and(|applied| !applied.has_store)
            && let Some(outcome) = validate_only(world, &operations)?
        {
            self.log("the journal or lease ConfigMap is missing; Helm recreates it when it applies the release");
            return Ok(outcome);
        }
        let operations: Vec<_> = operations.iter().map(AsRef::as_ref).collect();
        let identity = world.identity().to_owned();
        let outcome = runner::run_all(world, &operations, work.surveys(), &identity)?;
        if log_filter::is_brief() && matches!(outcome, Outcome::Done { .. }) {
            self.log(&outcome.to_string());
        }
        Ok(outcome)
    }

    fn heal<F, S>(
        &self,
        world: &mut RealWorld<F>,
        repairs: &Operations<S>,
    ) -> Result<Outcome, Interrupted>
    where
        S: Step,
        F: Family<Query = S::Query, Answer = S::Answer, Command = S::Command>,
    {
        let lease = world.read_lease();
        if lease.is_ok_and(|lease| world.priority(&lease) == Priority::Yield) {
            self.log("self-healing skipped: an install, upgrade or rollback is in progress");
            return Ok(Outcome::Superseded);
        }
        let repairs: Vec<_> = repairs.iter().map(AsRef::as_ref).collect();
        let identity = world.identity().to_owned();
        match repair::heal(world, &repairs, &identity)? {
            Healing::Ran(outcome) => return Ok(outcome),
            Healing::Healthy => self.log("self-healing: nothing to repair"),
            Healing::Skipped(why) => self.log(&format!("self-healing skipped: {why}")),
        }
        Ok(Outcome::Done { changed: false })
    }

    fn is_scheduled(&self) -> bool {
        self.installation.as_ref().and_then(Installation::trigger) == Some(Trigger::Schedule)
    }

    fn log(&self, text: &str) {
        log::line(self.clock.now(), text);
    }
}

/// Runs the checks of the operations without journal and lease. Returns `None` if one has steps to run, which needs both.
fn validate_only<W, S>(
    world: &mut W,
    operations: &Operations<S>,
) -> Result<Option<Outcome>, Interrupted>
where
    S: Step,
    W: World<Query = S::Query, Answer = S::Answer, Command = S::Command>,
{
    for operation in operations {
        match runner::plan_only(world, operation.as_ref())?.planning {
            Planning::Refused(problem)
            | Planning::Wait {
                otherwise: problem, ..
            } => return Ok(Some(Outcome::Refused(problem))),
            Planning::Steps(steps) if !steps.is_empty() => return Ok(None),
            Planning::Steps(_) | Planning::Nothing { .. } | Planning::Absent { .. } => {}
        }
    }
    Ok(Some(Outcome::Done { changed: false }))
}

/// Whether a plan is open that can only go forward. Nobody is kept from deleting a release for it.
fn is_past_return<F: Family>(world: &mut RealWorld<F>) -> bool {
    let Ok(stored) = world.read_journal() else {
        return false;
    };
    Journal::verify(&stored)
        .is_ok_and(|journal| journal.open().is_some_and(|open| !open.reversible()))
}
