//! Pods, volumes and a RabbitMQ cluster over time. Each pod runs the real agent's decisions.

use std::collections::{BTreeMap, BTreeSet};

use midships_client_rabbitmq::definitions::{DefinitionId, Definitions};
use midships_client_rabbitmq::{Node, QueueType};
use midships_engine::simulation::BEGINNING;
use midships_engine::step::Moment;
use midships_model::rabbitmq::Values;
use midships_model::rabbitmq::version::Version;
use midships_operations_rabbitmq::agent::{
    AgentReport, MembershipState, NodeMode, ServerView, VolumeRecord,
};
use midships_operations_rabbitmq::formation::{FormationDecision, FormationInputs};
use midships_operations_rabbitmq::{NodeNames, compatibility};
use serde_json::json;

/// An image tag whose server never starts.
pub(crate) const CRASHING: &str = "crashing";
/// An image tag that stands for a pod that is never scheduled.
pub(crate) const PENDING: &str = "pending";
/// An image tag that stands for a configuration that rejects the internal user.
pub(crate) const LOCKING: &str = "locking";
/// Seconds until a server has booted, and until a replica has caught up. The second is longer, so readiness alone is unsafe.
const BOOT: u64 = 2;
pub(crate) const CATCH_UP: u64 = 6;

pub(crate) fn names() -> NodeNames {
    NodeNames {
        stateful_set: "mq-server".to_owned(),
        domain: "mq-nodes.shop.svc.cluster.local".to_owned(),
    }
}

/// The parts of the values that restart pods.
pub(crate) type Template = (Version, String);

pub(crate) fn template(values: &Values) -> Template {
    (values.version, values.server.image.tag.clone())
}

#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub(crate) enum Process {
    Stopped,
    /// Started at this second.
    Booting(u64),
    Running,
    /// After `stop_app`.
    AppStopped,
}

#[derive(Clone, Debug, Eq, PartialEq)]
pub(crate) struct Pod {
    pub uid: u64,
    pub template: Template,
    pub process: Process,
    pub admits_clients: bool,
}

#[derive(Clone, Debug, Eq, PartialEq)]
pub(crate) struct Disk {
    pub record: VolumeRecord,
    pub cookie: String,
    /// The series that wrote the server's data, if there is any.
    pub data: Option<Version>,
    pub mebibytes: u64,
}

#[derive(Clone, Debug, Eq, PartialEq)]
pub(crate) struct Queue {
    pub kind: QueueType,
    pub leader: u32,
    /// Each replica with the second from which it is up to date.
    pub replicas: BTreeMap<u32, u64>,
    pub messages: u64,
}

#[derive(Clone, Debug, Default)]
pub(crate) struct Simulator {
    pub second: u64,
    /// The second at which the engine's clock began.
    pub epoch: u64,
    pub serial: u64,
    /// The streams that can lose replicas without a quorum, because their leader was demoted.
    pub demoted: BTreeSet<String>,
    /// The values of the StatefulSet, if it exists.
    pub set: Option<Values>,
    /// The data of the ConfigMap that Helm applied last.
    pub applied: BTreeMap<String, String>,
    pub secret_cookie: String,
    pub pods: BTreeMap<u32, Pod>,
    pub disks: BTreeMap<u32, Disk>,
    /// Ordinals whose Kubernetes node is down.
    pub unreachable: BTreeSet<u32>,
    pub members: BTreeSet<u32>,
    /// The members as each forgotten node last knew them. A node that was unreachable at the time is never told.
    pub stale_views: BTreeMap<u32, BTreeSet<u32>>,
    pub queues: BTreeMap<String, Queue>,
    pub definitions: Definitions,
    pub disabled_flags: BTreeSet<&'static str>,
    pub is_locked_out: bool,
    pub rebalances: u32,
    pub access_attempts: usize,
    /// The nodes with a memory alarm.
    pub alarms: BTreeSet<u32>,
    /// The queues that have consumers.
    pub busy: BTreeSet<&'static str>,
    /// The nodes with MQTT retained messages.
    pub retaining: BTreeSet<u32>,
    /// The mirrored queues without a synchronized mirror.
    pub unsynchronized: Vec<String>,
    /// The deprecated features that clients use.
    pub deprecated: Vec<String>,
    /// The queues that the hook has reported as emptied.
    pub reported: BTreeSet<DefinitionId>,
    /// How many quorum-critical nodes the hook has stopped, including those for which it could not have waited.
    pub outages: u32,
    /// Counts down at each point between two requests of a command. At 0, the hook has lost its connection.
    pub cut: Option<usize>,
    /// The queues that are listed without their replicas, or, if they are classic, without their type.
    pub unreadable: BTreeSet<&'static str>,
    pub violation: Option<String>,
    /// Whether nothing changes until the next command or fault, which lets time pass cheaply.
    pub is_quiet: bool,
}

impl Simulator {
    pub(crate) fn forbid(&mut self, condition: bool, why: &str) {
        if condition {
            self.violation.get_or_insert_with(|| why.to_owned());
        }
    }

    /// The state in a few lines, for the history that a failed test prints.
    pub(crate) fn describe(&self) -> String {
        let queues = self.queues.iter();
        let queues: Vec<_> = queues
            .map(|(name, queue)| (name, queue.replicas.keys()))
            .collect();
        let mut lines = vec![format!(
            "  members {:?}, unreachable {:?}, locked out: {}, {queues:?}",
            self.members, self.unreachable, self.is_locked_out
        )];
        lines.extend(
            self.disks
                .iter()
                .map(|(ordinal, Disk { record, data, .. })| {
                    let known = record
                        .members
                        .iter()
                        .filter_map(|node| names().ordinal(node));
                    let pod = self.pods.get(ordinal);
                    format!(
                        "  {ordinal}: {:?} {:?} of {:?}, limit {:?}, data {data:?}, pod {:?}",
                        record.role,
                        record.mode,
                        known.collect::<Vec<_>>(),
                        record.join_limit,
                        pod.map(|pod| (&pod.template, pod.process, pod.admits_clients)),
                    )
                }),
        );
        lines.join("\n")
    }

    pub(crate) fn has_agent(&self, ordinal: u32) -> bool {
        !self.unreachable.contains(&ordinal)
            && self
                .pods
                .get(&ordinal)
                .is_some_and(|pod| pod.template.1 != PENDING)
    }

    pub(crate) fn is_running(&self, ordinal: u32) -> bool {
        self.has_agent(ordinal) && self.pods[&ordinal].process == Process::Running
    }

    pub(crate) fn is_ready(&self, ordinal: u32) -> bool {
        self.is_running(ordinal) && self.pods[&ordinal].admits_clients
    }

    pub(crate) fn rejects_hook(&self, ordinal: u32) -> bool {
        self.is_running(ordinal)
            && (self.is_locked_out || self.pods[&ordinal].template.1 == LOCKING)
    }

    fn shares_cookie(&self, one: u32, other: u32) -> bool {
        self.disks[&one].cookie == self.disks[&other].cookie
    }

    /// Whether a node reaches the Erlang VMs of most members.
    pub(crate) fn has_quorum(&self, ordinal: u32) -> bool {
        let alive = self.members.iter().filter(|&&other| {
            self.has_agent(other)
                && self.shares_cookie(ordinal, other)
                && self.pods[&other].process != Process::Stopped
                && self.pods[&other].template.1 != CRASHING
        });
        2 * alive.count() > self.members.len()
    }

    pub(crate) fn voters(&self, queue: &Queue) -> Vec<u32> {
        let current = queue
            .replicas
            .iter()
            .filter(|(ordinal, since)| self.is_running(**ordinal) && **since <= self.second);
        current.map(|(ordinal, _)| *ordinal).collect()
    }

    /// The replicated queues that have no quorum without a node.
    pub(crate) fn critical(&self, ordinal: u32) -> Vec<String> {
        let endangered = self.queues.iter().filter(|(_, queue)| {
            let others = self
                .voters(queue)
                .into_iter()
                .filter(|voter| *voter != ordinal)
                .count();
            queue.kind != QueueType::Classic
                && queue.replicas.contains_key(&ordinal)
                && 2 * others <= queue.replicas.len()
        });
        endangered
            .filter(|_| self.members.len() > 1)
            .map(|(name, _)| name.clone())
            .collect()
    }

    pub(crate) fn report(&mut self, ordinal: u32) -> AgentReport {
        let (names, pod) = (names(), &self.pods[&ordinal]);
        let node = |&other: &u32| Node {
            name: names.node(other),
            running: self.is_running(other) && self.shares_cookie(ordinal, other),
            mem_alarm: self.alarms.contains(&other),
            ..Node::default()
        };
        let is_locked_out = self.rejects_hook(ordinal);
        let stale = self.stale_views.get(&ordinal);
        let view = stale.filter(|_| !self.members.contains(&ordinal));
        let server = (self.is_running(ordinal) && !is_locked_out).then(|| ServerView {
            version: format!("{}.1", pod.template.0.name()),
            members: view.unwrap_or(&self.members).iter().map(node).collect(),
        });
        let disk = self.disks.get_mut(&ordinal).unwrap();
        if let Some(server) = &server {
            disk.record.remember(server);
        } else if is_locked_out {
            disk.record.remember_series(pod.template.0);
        }
        AgentReport {
            ordinal,
            record: disk.record.clone(),
            server,
            is_locked_out,
            is_started: pod.process != Process::Stopped,
            cookie: disk.cookie.clone(),
            secret_cookie: self.secret_cookie.clone(),
            status: String::new(),
        }
    }

    pub(crate) fn add_queue(&mut self, name: &str, kind: QueueType, nodes: &[u32], messages: u64) {
        let replicas = nodes.iter().map(|ordinal| (*ordinal, 0)).collect();
        self.queues.insert(
            name.to_owned(),
            Queue {
                kind,
                leader: nodes[0],
                replicas,
                messages,
            },
        );
        let fields =
            json!({"durable": true, "auto_delete": false, "arguments": {"x-queue-type": kind}});
        self.definitions
            .insert(DefinitionId::Queue("/".to_owned(), name.to_owned()), fields);
    }

    pub(crate) fn lose_disk(&mut self, ordinal: u32) {
        self.pods.remove(&ordinal);
        self.disks.remove(&ordinal);
    }

    /// Deletes the server's data and leaves the agent's record, to which the agent reacts by giving the data up.
    pub(crate) fn wipe_data(&mut self, ordinal: u32) {
        self.pods.remove(&ordinal);
        let disk = self.disks.get_mut(&ordinal).unwrap();
        (disk.data, disk.record.role) = (None, MembershipState::Removed);
    }

    pub(crate) fn pass(&mut self, until: Moment) {
        while self.second < self.epoch + until.saturating_sub(BEGINNING) / 1_000 {
            self.second += 1;
            if !self.is_quiet {
                let before = (self.pods.clone(), self.disks.clone());
                self.tick();
                let is_booting = self.pods.values().any(|pod| matches!(pod.process, Process::Booting(since) if self.second <= since + BOOT));
                self.is_quiet = !is_booting && before.0 == self.pods && before.1 == self.disks;
            }
        }
    }

    fn tick(&mut self) {
        self.reconcile_stateful_set();
        let agents: Vec<u32> = self
            .pods
            .keys()
            .copied()
            .filter(|ordinal| self.has_agent(*ordinal))
            .collect();
        // All agents decide from the same snapshot, as if they polled each other at the same moment.
        let mut reports: BTreeMap<_, _> = agents
            .iter()
            .map(|&ordinal| (ordinal, self.report(ordinal)))
            .collect();
        let replicas = self.applied["replicas"].parse().unwrap();
        for &ordinal in &agents {
            let own = reports.remove(&ordinal).unwrap();
            let decision = FormationInputs {
                names: &names(),
                ordinal,
                replicas,
                own: &own,
                peers: &reports,
            }
            .decide();
            let flags = if self.disabled_flags.contains("khepri_db") {
                "[]."
            } else {
                "[khepri_db]."
            };
            let decision =
                compatibility::guard(decision, &own, self.pods[&ordinal].template.0, Some(flags));
            reports.insert(ordinal, own);
            self.apply(ordinal, decision);
        }
        for ordinal in agents {
            self.boot(ordinal);
            self.forbid(
                self.is_ready(ordinal) && !self.members.contains(&ordinal),
                "a node outside the cluster receives clients",
            );
        }
    }

    fn reconcile_stateful_set(&mut self) {
        let Some(values) = &self.set else {
            return;
        };
        self.pods.retain(|ordinal, _| *ordinal < values.replicas);
        for ordinal in 0..values.replicas {
            self.serial += 1;
            self.disks.entry(ordinal).or_insert_with(|| Disk {
                record: VolumeRecord {
                    volume: self.serial.to_string(),
                    ..VolumeRecord::default()
                },
                cookie: String::new(),
                data: None,
                mebibytes: values.persistence.storage.size.mebibytes().unwrap(),
            });
            self.pods.entry(ordinal).or_insert_with(|| Pod {
                uid: self.serial,
                template: template(values),
                process: Process::Stopped,
                admits_clients: false,
            });
        }
    }

    fn apply(&mut self, ordinal: u32, decision: FormationDecision) {
        let is_erased = matches!(decision, FormationDecision::Initialize(_))
            && self.disks[&ordinal].data.is_some();
        self.forbid(
            is_erased && self.members.contains(&ordinal),
            "a member's data was set aside",
        );
        let (pod, disk) = (
            self.pods.get_mut(&ordinal).unwrap(),
            self.disks.get_mut(&ordinal).unwrap(),
        );
        pod.admits_clients = decision == FormationDecision::Serve;
        match decision {
            FormationDecision::Serve | FormationDecision::Run(_)
                if pod.process != Process::Stopped => {}
            FormationDecision::Serve | FormationDecision::Run(_) => {
                pod.process = Process::Booting(self.second);
            }
            FormationDecision::Hold(_) => pod.process = Process::Stopped,
            FormationDecision::Become(role) => disk.record.role = role,
            FormationDecision::Initialize(record) => {
                (disk.record, disk.data) = (record, None);
                disk.cookie.clone_from(&self.secret_cookie);
                pod.process = Process::Booting(self.second);
            }
            FormationDecision::Restart => {
                (pod.process, disk.record.restart) = (Process::Stopped, false);
                if let Some(cookie) = disk.record.next_cookie.take() {
                    disk.cookie = cookie;
                }
            }
        }
    }

    fn boot(&mut self, ordinal: u32) {
        let Pod {
            process: Process::Booting(since),
            template: (version, tag),
            ..
        } = self.pods[&ordinal].clone()
        else {
            return;
        };
        if self.second < since + BOOT || tag == CRASHING {
            return;
        }
        let Disk { record, data, .. } = self.disks[&ordinal].clone();
        if let Some(written) = data {
            let is_forced =
                record.mode == NodeMode::Recovering && self.disabled_flags.contains("khepri_db");
            if !self.members.contains(&ordinal) || !(is_forced || self.has_quorum(ordinal)) {
                return;
            }
            self.forbid(
                !written.upgrades_to(version),
                "a node started on data of an incompatible version",
            );
            let lacks_flag = self
                .disabled_flags
                .iter()
                .any(|flag| *flag != "khepri_db" || !version.supports_mnesia());
            self.forbid(
                written != version && lacks_flag,
                "a node was upgraded without a required feature flag",
            );
        } else if record.role == MembershipState::Founding {
            let has_survivor = self.members.iter().any(|other| {
                self.disks
                    .get(other)
                    .is_some_and(|disk| disk.data.is_some())
            });
            self.forbid(has_survivor, "a second cluster was created");
            self.members = [ordinal].into();
            self.definitions = [(DefinitionId::Vhost("/".to_owned()), json!({}))].into();
            if version < Version::V4_2 {
                self.disabled_flags = ["khepri_db", "stable"].into();
            }
        } else {
            self.forbid(
                self.members.contains(&ordinal),
                "a blank node started before it was forgotten",
            );
            if !self.has_quorum(ordinal) {
                return;
            }
            let has_vote = self
                .queues
                .values()
                .any(|queue| queue.replicas.contains_key(&ordinal));
            self.forbid(
                has_vote,
                "a blank node joined with the vote of a lost replica",
            );
            self.members.insert(ordinal);
        }
        self.disks.get_mut(&ordinal).unwrap().data = Some(version);
        self.pods.get_mut(&ordinal).unwrap().process = Process::Running;
        for since in self
            .queues
            .values_mut()
            .filter_map(|queue| queue.replicas.get_mut(&ordinal))
        {
            *since = self.second + CATCH_UP;
        }
    }
}
