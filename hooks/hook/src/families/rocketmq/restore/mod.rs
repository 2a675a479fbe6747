//! Runs the restore of masters that lost their volumes, before the operations that would wait for them.

mod adapter;

use std::collections::BTreeSet;

use midships_client_kubernetes::Store;
use midships_engine::journal::Journal;
use midships_engine::runner::{self, Surveys};
use midships_engine::step::{Planning, Problem};
use midships_engine::world::World;
use midships_operations_rocketmq::restore_masters::{RestoreMasters, restorable};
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

/// Restricts `brokers.discardUnreadMessages` to the pods that the user has given up, if any.
#[derive(Clone)]
pub struct Restores {
    desired: Desired,
    given_up: BTreeSet<String>,
}

impl Restores {
    pub fn new(mut desired: Desired, given_up: Option<BTreeSet<String>>) -> Self {
        desired.drain.discard_unread &= given_up.is_some();
        Self {
            desired,
            given_up: given_up.unwrap_or_default(),
        }
    }

    /// Restores the masters that can be restored now.
    pub fn now(&self, phase: Phase) -> RestoreMasters {
        RestoreMasters::now(self.desired.clone(), phase).covering(self.given_up.clone())
    }

    /// Runs `restore` until no master is left. Each plan restores the groups that it can, so only the last reports the others.
    pub fn finish(
        &self,
        restore: impl Fn(&RestoreMasters) -> Result<(), Failure>,
    ) -> Result<(), Failure> {
        restorable(&self.desired).try_for_each(|_| restore(&self.patiently()))
    }

    fn patiently(&self) -> RestoreMasters {
        RestoreMasters::patiently(self.desired.clone()).covering(self.given_up.clone())
    }
}

/// The session of a release whose masters have replicas.
pub struct Restoring {
    /// The release's other operations.
    pub session: Box<dyn Session>,
    /// Its desired state, with the user's consent.
    pub restores: Restores,
    /// Its namespace.
    pub namespace: String,
    /// The connection to its servers.
    pub servers: Rocketmq,
}

impl Restoring {
    /// The restore has its own journal, since an unfinished plan of another operation may be waiting for the master.
    fn world(&self, execution: &Execution<'_>) -> Result<RealWorld<Stores>, Failure> {
        let desired = &self.restores.desired;
        let stores = Stores::new(self.servers.clone(), desired.clone());
        let store = |client| Store::new(client, &desired.full_name).section(RESTORE_JOURNAL);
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
        let mut restores = self.restores.clone();
        // Each run plans again, since the replicas may have changed. What is staged stays usable.
        restores.desired.digest = identity(execution.clock);
        let (desired, patient) = (&restores.desired, restores.patiently());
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
            self.restore(&restores.now(phase), execution)?;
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
                        operations: release::renewal(desired, phase),
                        repairs: Vec::new(),
                        surveys: Surveys::InTurn,
                    },
                )?;
                restores.finish(|operation| {
                    if self.is_needed(operation, execution)? {
                        self.restore(operation, execution)?;
                    }
                    Ok(())
                })?;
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
