//! Runs the restore of masters that lost their volumes, before the operations that would wait for them.

mod adapter;

use midships_client_kubernetes::Store;
use midships_engine::journal::Journal;
use midships_engine::runner::{self, Surveys};
use midships_engine::step::{Planning, Problem};
use midships_engine::world::World;
use midships_operations_rocketmq::restore_masters::RestoreMasters;
use midships_operations_rocketmq::{Desired, Phase, release};

use self::adapter::Stores;
use super::adapter::Rocketmq;
use crate::engine::adapter::Work;
use crate::engine::execution::Execution;
use crate::engine::session::Session;
use crate::engine::world::RealWorld;
use crate::input::arguments;
use crate::kubernetes::connection::identity;
use crate::kubernetes::lookup::RESTORE_JOURNAL;
use crate::output::exit::Exit;
use crate::output::failure::Failure;

/// The session of a release whose masters have replicas.
pub struct Restoring {
    /// The release's other operations.
    pub session: Box<dyn Session>,
    /// Its desired state.
    pub desired: Desired,
    /// Its namespace.
    pub namespace: String,
    /// The connection to its servers.
    pub servers: Rocketmq,
}

impl Restoring {
    /// The restore has its own journal, since an unfinished plan of another operation may be waiting for the master.
    fn world(&self, execution: &Execution<'_>) -> Result<RealWorld<Stores>, Failure> {
        let stores = Stores::new(self.servers.clone(), self.desired.clone());
        let store = |client| Store::new(client, &self.desired.full_name).section(RESTORE_JOURNAL);
        RealWorld::connect(execution.clock, &self.namespace, store, stores)
    }

    /// Whether the operation has work or is waiting for some. It takes the lease only then.
    fn is_needed(
        &self,
        operation: &RestoreMasters,
        execution: &Execution<'_>,
    ) -> Result<bool, Failure> {
        let mut world = self.world(execution)?;
        world.glance();
        let journal = world
            .read_journal()
            .ok()
            .and_then(|stored| Journal::verify(&stored).ok());
        let is_open = journal.is_some_and(|journal| journal.open().is_some());
        Ok(is_open
            || !matches!(
                runner::plan_once(&mut world, operation),
                Ok(Planning::Nothing { .. })
            ))
    }

    fn restore(
        &self,
        operation: &RestoreMasters,
        execution: &Execution<'_>,
    ) -> Result<(), Failure> {
        let boxed = || vec![Box::new(operation.clone()) as _];
        // The waiting master would count as a server that cannot start.
        let execution = Execution {
            ends_on_stall: false,
            ..*execution
        };
        execution.carry_out(
            self.world(&execution)?,
            &Work {
                operations: boxed(),
                repairs: boxed(),
                surveys: Surveys::InTurn,
            },
        )
    }
}

impl Session for Restoring {
    fn run(self: Box<Self>, execution: &Execution<'_>) -> Result<(), Failure> {
        let mut desired = self.desired.clone();
        // Each run plans again, since the replicas may have changed. What is staged stays usable.
        desired.digest = identity(execution.clock);
        let patient = RestoreMasters::patiently(desired.clone());
        // With consent, the renewal may replace a master on an EmptyDir, which then waits for its restore.
        let is_needed = || {
            Ok::<_, Failure>(desired.drain.discard_unread || self.is_needed(&patient, execution)?)
        };
        if let Some(phase) = execution
            .phase
            .around_an_upgrade()
            .filter(|_| !execution.lacks_store)
            && is_needed()?
        {
            self.restore(&RestoreMasters::now(desired.clone(), phase), execution)?;
            if phase == Phase::After && !execution.is_scheduled && is_needed()? {
                // The remaining masters may need a new pod first, for example on another node.
                let store = |client| Store::new(client, &desired.full_name);
                let world = RealWorld::connect(
                    execution.clock,
                    &self.namespace,
                    store,
                    self.servers.clone(),
                )?;
                execution.carry_out(
                    world,
                    &Work {
                        operations: release::renewal(&desired, phase),
                        repairs: Vec::new(),
                        surveys: Surveys::InTurn,
                    },
                )?;
                self.restore(&patient, execution)?;
            }
        }
        self.session.run(execution)
    }

    fn plan(self: Box<Self>, phases: &[arguments::Phase]) -> Exit {
        self.session.plan(phases)
    }

    fn refusal(self: Box<Self>, phase: arguments::Phase) -> Option<Problem> {
        self.session.refusal(phase)
    }
}
