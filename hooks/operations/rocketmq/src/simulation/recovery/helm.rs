//! Helm on the simulated platform: revisions, both hook Jobs, and one journal that outlives them.

use std::sync::{Arc, Mutex};

use midships_engine::report::Outcome;
use midships_engine::runner::{PlanningTime, run_all};
use midships_engine::simulation::{Fault, SharedState, SharedStateHandle, SimulatedWorld, locked};
use midships_engine::step::Operation;
use sha2::{Digest, Sha256};

use super::platform::{ResourceShortage, SimulatedKubernetes};
use crate::simulation::{BrokerState, scenario};
use crate::steps::RocketmqStep;
use crate::view::OPEN;
use crate::{DesiredRelease, Phase, release};

/// Values with the given numbers of name servers, groups and replicas, and short waits.
pub(super) fn values(name_servers: u32, groups: u32, replicas: u32) -> DesiredRelease {
    let mut desired = scenario::desired(name_servers, groups, replicas, true);
    (
        desired.route_refresh_seconds,
        desired.patience_seconds,
        desired.drain.seconds,
    ) = (1, 30, 40);
    desired
}

pub(super) fn master(group: u32) -> String {
    format!("shop-rocketmq-broker-{group}-master-0")
}

pub(super) struct SimulatedHelm {
    pub(super) ground: SharedStateHandle<SimulatedKubernetes>,
    /// The last successful revision.
    pub(super) deployed: Option<DesiredRelease>,
    /// The number of interactions with the simulated cluster, such as queries and commands, after
    /// which the post-upgrade Job is killed.
    pub(super) deadline: usize,
    revision: u64,
}

impl SimulatedHelm {
    pub(super) fn new(shortage: ResourceShortage) -> Self {
        let ground = Arc::new(Mutex::new(SharedState::new(SimulatedKubernetes::empty(
            shortage,
        ))));
        Self {
            ground,
            deployed: None,
            deadline: usize::MAX - 1,
            revision: 0,
        }
    }

    /// An installed release with a topic, a producer and a consumer.
    pub(super) fn serving(shortage: ResourceShortage, values: &DesiredRelease) -> Self {
        let mut helm = Self::new(shortage);
        helm.upgrade(values).unwrap();
        for master in values.masters() {
            let pod = &master.pod;
            helm.meanwhile(|platform| {
                platform.edit(|cluster| {
                    cluster
                        .with_topic_at(pod, "orders")
                        .with_consumer(pod, "billing", "orders", 0)
                });
            });
        }
        helm
    }

    /// Changes the platform between two Helm commands, and lets some time pass.
    pub(super) fn meanwhile<T>(&self, action: impl FnOnce(&mut SimulatedKubernetes) -> T) -> T {
        let mut ground = locked(&self.ground);
        let result = action(&mut ground.simulation);
        ground.pass(12_000);
        result
    }

    pub(super) fn platform(&self) -> SimulatedKubernetes {
        locked(&self.ground).simulation.clone()
    }

    /// `helm upgrade --install`.
    pub(super) fn upgrade(&mut self, values: &DesiredRelease) -> Result<(), String> {
        self.revision += 1;
        let mut desired = DesiredRelease {
            revision: None,
            digest: String::new(),
            ..values.clone()
        };
        desired.digest = hex::encode(Sha256::digest(format!("{desired:?}")));
        desired.revision = Some(self.revision);
        let compared_with = self
            .deployed
            .clone()
            .unwrap_or(self.platform().cluster.desired);
        self.release(desired, &compared_with)
    }

    /// `helm rollback` to the last successful revision.
    pub(super) fn rollback(&mut self) -> Result<(), String> {
        self.release(
            self.deployed.clone().unwrap(),
            &self.platform().cluster.desired,
        )
    }

    fn release(
        &mut self,
        desired: DesiredRelease,
        compared_with: &DesiredRelease,
    ) -> Result<(), String> {
        locked(&self.ground).simulation.discards = desired.drain.discard_unread;
        let hook = |phase, deadline| {
            self.job(
                &release::operations(&desired, phase),
                release::surveys(phase),
                deadline,
            )
        };
        hook(Phase::Before, usize::MAX - 1)?;
        locked(&self.ground)
            .simulation
            .apply(&desired, compared_with);
        hook(Phase::After, self.deadline)?;
        self.deployed = Some(desired);
        Ok(())
    }

    /// A scheduled self-healing run. Returns whether it changed anything.
    pub(super) fn heal(&self) -> Result<bool, String> {
        self.job(
            &release::repairs(&self.platform().cluster.desired),
            PlanningTime::InTurn,
            self.deadline,
        )
    }

    fn job(
        &self,
        operations: &[Box<dyn Operation<Step = RocketmqStep>>],
        surveys: PlanningTime,
        deadline: usize,
    ) -> Result<bool, String> {
        let name = format!("job-{}", locked(&self.ground).clock);
        let mut world =
            SimulatedWorld::new(&self.ground, &name).with_fault(deadline, Fault::CrashBefore);
        let operations: Vec<_> = operations.iter().map(AsRef::as_ref).collect();
        let outcome = run_all(&mut world, &operations, surveys, &name);
        assert_eq!(locked(&self.ground).violation, None);
        match outcome {
            Ok(Outcome::Done { changed }) => Ok(changed),
            other => Err(format!("{other:?}")),
        }
    }

    /// Asserts that exactly the deployed brokers exist, and that they are current, writable and registered.
    pub(super) fn assert_healthy(&self) {
        let (cluster, desired) = (self.platform().cluster, self.deployed.as_ref().unwrap());
        assert_eq!(
            cluster.brokers.len(),
            desired.brokers.len(),
            "{}",
            cluster.state()
        );
        for broker in &cluster.brokers {
            let is_serving = broker.state == BrokerState::Up
                && broker.permission == OPEN
                && cluster.is_listed(broker);
            assert!(
                is_serving && broker.template == desired.broker_template,
                "{}",
                cluster.state()
            );
        }
        let writes = locked(&self.ground).journal_writes;
        assert_eq!(self.heal(), Ok(false));
        assert_eq!(locked(&self.ground).journal_writes, writes);
    }
}
