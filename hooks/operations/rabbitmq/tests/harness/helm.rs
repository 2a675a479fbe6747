//! Plays Helm: the pre-upgrade Job, the apply and the post-upgrade Job.

use std::sync::{Arc, Mutex};

use midships_client_rabbitmq::QueueType;
use midships_client_rabbitmq::definitions::DefinitionId;
use midships_engine::repair::{self, HealingOutcome};
use midships_engine::runner;
use midships_engine::simulation::{Fault, SharedState, SharedStateHandle, SimulatedWorld, locked};
use midships_engine::step::{Operation, Phase};
use midships_model::rabbitmq::version::Version;
use midships_model::rabbitmq::{self, Values};
use midships_operations_rabbitmq::DesiredRelease;
use midships_operations_rabbitmq::release::{self, RabbitmqOperation};
use midships_operations_rabbitmq::steps::RabbitmqStep;
use serde_json::json;

use crate::simulator::{Simulator, template};

/// The number of messages in each replicated queue.
pub(crate) const MESSAGES: u64 = 100;

pub(crate) struct Release {
    /// The values of the next upgrade.
    pub values: Values,
    /// Kills each Job of the next upgrade after this many interactions.
    pub kill_after: Option<usize>,
    ground: SharedStateHandle<Simulator>,
    revision: u64,
}

fn erased(operations: &[RabbitmqOperation]) -> Vec<&dyn Operation<Step = RabbitmqStep>> {
    operations.iter().map(|operation| operation as _).collect()
}

pub(crate) fn binding() -> DefinitionId {
    let fields = json!({"vhost": "/", "source": "amq.topic", "destination": "classic", "destination_type": "queue"});
    DefinitionId::of("bindings", &fields).unwrap()
}

impl Release {
    /// A release whose manifests were just applied.
    pub(crate) fn new(replicas: u32, version: Version) -> Self {
        let mut values = Values {
            version,
            replicas,
            ..Values::default()
        };
        values.server.pod.startup_seconds = 20;
        values.server.pod.termination_grace_period_seconds = 5;
        values.hook.deadline_seconds = 90;
        let ground = Arc::new(Mutex::new(SharedState::new(Simulator::default())));
        let release = Self {
            values,
            kill_after: None,
            ground,
            revision: 1,
        };
        release.apply();
        release
    }

    /// A healthy release with a quorum queue, a stream, and an empty, bound classic queue on the last node.
    pub(crate) fn running(replicas: u32, version: Version) -> Self {
        let mut release = Self::new(replicas, version);
        release.wait(20);
        release.job(Phase::After).unwrap();
        let all: Vec<u32> = (0..replicas).collect();
        release.edit(|cluster| {
            cluster.add_queue("quorum", QueueType::Quorum, &all, MESSAGES);
            cluster.add_queue("stream", QueueType::Stream, &all, MESSAGES);
            cluster.add_queue("classic", QueueType::Classic, &[replicas - 1], 0);
            cluster.definitions.insert(binding(), json!({}));
        });
        release
    }

    /// Changes the cluster and lets the agents react.
    pub(crate) fn edit<T>(&self, change: impl FnOnce(&mut Simulator) -> T) {
        self.edit_for(12, change);
    }

    pub(crate) fn edit_for<T>(&self, seconds: u64, change: impl FnOnce(&mut Simulator) -> T) {
        change(&mut locked(&self.ground).simulation);
        self.wait(seconds);
    }

    pub(crate) fn wait(&self, seconds: u64) {
        let mut ground = locked(&self.ground);
        ground.simulation.is_quiet = false;
        ground.pass(seconds * 1_000);
        assert_eq!(ground.violation, None, "\n{}", ground.simulation.describe());
    }

    pub(crate) fn cluster(&self) -> Simulator {
        locked(&self.ground).simulation.clone()
    }

    pub(crate) fn ready(&self) -> Vec<u32> {
        let cluster = self.cluster();
        (0..7)
            .filter(|ordinal| cluster.is_ready(*ordinal))
            .collect()
    }

    /// How many commands and journal writes there have been.
    pub(crate) fn writes(&self) -> usize {
        let ground = locked(&self.ground);
        ground.performed + ground.journal_writes
    }

    pub(crate) fn desired(&self) -> DesiredRelease {
        let file: rabbitmq::Desired = serde_json::from_value(json!({
            "format": 1, "chart": "rabbitmq", "chartVersion": "0.1.0", "release": "mq", "namespace": "shop", "fullName": "mq",
            "templates": {"server": format!("{:?}", template(&self.values))}, "values": self.values,
        }))
        .unwrap();
        DesiredRelease::new(&file, Some(self.revision), self.cluster().secret_cookie)
    }

    pub(crate) fn apply(&self) {
        let (cluster, values) = (&mut locked(&self.ground).simulation, &self.values);
        let file = json!({"values": {"replicas": values.replicas, "version": values.version, "clusterDomain": values.cluster_domain}});
        cluster.applied = [
            ("desired.json".to_owned(), file.to_string()),
            ("replicas".to_owned(), values.replicas.to_string()),
        ]
        .into();
        (cluster.set, cluster.is_quiet, cluster.rebalances) = (Some(values.clone()), false, 0);
    }

    pub(crate) fn job(&mut self, phase: Phase) -> Result<(), String> {
        self.revision += 1;
        locked(&self.ground).simulation.access_attempts = 0;
        let identity = format!("job-{}", self.revision);
        let mut world = SimulatedWorld::new(&self.ground, &identity);
        if let Some(at) = self.kill_after {
            // A command with several requests is stopped after the first, second or third.
            world = world
                .with_fault(at, Fault::CrashAfter)
                .stopping_after(1 + at % 3);
        }
        let operations = release::operations(&self.desired(), phase);
        let outcome = runner::run_all(
            &mut world,
            &erased(&operations),
            release::surveys(phase),
            &identity,
        );
        self.wait(0);
        let outcome = outcome.map_err(|interrupted| interrupted.why)?;
        outcome
            .problem()
            .map_or(Ok(()), |_| Err(outcome.to_string()))
    }

    pub(crate) fn upgrade(&mut self) -> Result<(), String> {
        self.job(Phase::Before)?;
        self.apply();
        self.wait(1);
        self.job(Phase::After)
    }

    /// Uninstalls, keeping the volumes, and installs without hooks.
    pub(crate) fn reinstall(&self) {
        self.edit(|cluster| {
            cluster.set = None;
            cluster.pods.clear();
        });
        self.apply();
        self.wait(12);
    }

    /// Runs an upgrade that must be refused before anything changes, and returns the message.
    pub(crate) fn refusal(&mut self) -> String {
        let writes = self.writes();
        let message = self.job(Phase::Before).unwrap_err();
        assert!(message.starts_with("Refused"), "{message}");
        assert_eq!(self.writes(), writes, "{message}");
        message
    }

    /// Copies the confirmation from a refusal into the values.
    pub(crate) fn confirm(&mut self, refusal: &str) {
        let (_, rest) = refusal.split_once("recovery.confirmation=").expect(refusal);
        self.values.recovery.confirmation =
            rest.chars().take_while(|letter| *letter != '`').collect();
    }

    pub(crate) fn heal(&mut self) -> HealingOutcome {
        self.revision += 1;
        let identity = format!("repair-{}", self.revision);
        let repairs = release::repairs(&self.desired());
        repair::heal(
            &mut SimulatedWorld::new(&self.ground, &identity),
            &erased(&repairs),
            &identity,
        )
        .unwrap()
    }

    /// Asserts that the cluster matches the values and has everything that [`Self::running`] created.
    pub(crate) fn assert_healthy(&self) {
        self.wait(2);
        let (cluster, all) = (
            self.cluster(),
            (0..self.values.replicas).collect::<Vec<_>>(),
        );
        assert_eq!(self.ready(), all);
        assert!(cluster.members.iter().eq(&all), "{:?}", cluster.members);
        assert!(
            cluster
                .pods
                .values()
                .all(|pod| pod.template == template(&self.values))
        );
        for name in ["quorum", "stream"] {
            let queue = &cluster.queues[name];
            assert!(
                queue.replicas.keys().eq(&all) && queue.messages == MESSAGES,
                "{queue:?}"
            );
        }
        assert!(all.contains(&cluster.queues["classic"].leader));
        assert!(cluster.definitions.contains_key(&binding()));
    }
}
