//! The simulator's responses to queries and commands. A command that a real cluster would accept but suffer from is a violation.

use midships_client_kubernetes::inventory::{
    ObservedClaim, ObservedPod, ObservedStatefulSet, ReleaseInventory, WorkloadChange,
};
use midships_client_kubernetes::{
    self as kubernetes, ConfigMap, DataVolume, Pod, Pvc, StatefulSet,
};
use midships_client_rabbitmq::definitions::DefinitionId;
use midships_client_rabbitmq::{FeatureFlag, Queue, QueueType};
use midships_engine::simulation::{BEGINNING, Simulation};
use midships_engine::step::{Moment, RequestFailure};
use midships_engine::world::CommandFault;
use midships_operations_rabbitmq::agent::MembershipState;
use midships_operations_rabbitmq::cli::CliCommand;
use midships_operations_rabbitmq::{
    AdditionalPodCommand, AdditionalPodQuery, Answer, Command, CommandActivity, PodCommand,
    PodQuery, Query, StreamReplica,
};

use crate::simulator::{CATCH_UP, CRASHING, PENDING, Process, Simulator, names, template};

fn ensure(condition: bool, why: &str) -> Result<(), RequestFailure> {
    condition.then_some(()).ok_or_else(|| RequestFailure {
        object: "simulator".to_owned(),
        why: why.to_owned(),
    })
}

fn nodes(ordinals: impl IntoIterator<Item = u32>) -> Vec<String> {
    ordinals
        .into_iter()
        .map(|ordinal| names().node(ordinal))
        .collect()
}

impl Simulator {
    fn inventory(&self) -> ReleaseInventory {
        let names = names();
        let workloads = self.set.iter().map(|values| ObservedStatefulSet {
            set: StatefulSet {
                name: names.stateful_set.clone(),
                replicas: values.replicas.into(),
                revision: Some(format!("{:?}", template(values))),
                template: Some(format!("{:?}", template(values))),
                data: DataVolume::Claim {
                    size: values.persistence.storage.size.0.clone(),
                    class: None,
                    access_modes: vec!["ReadWriteOnce".to_owned()],
                },
                ..StatefulSet::default()
            },
            ..ObservedStatefulSet::default()
        });
        let members = self.pods.iter().map(|(&ordinal, pod)| ObservedPod {
            pod: Pod {
                name: names.pod(ordinal),
                uid: pod.uid.to_string(),
                phase: if pod.template.1 == PENDING {
                    "Pending"
                } else {
                    "Running"
                }
                .to_owned(),
                ready: self.is_ready(ordinal),
                restarts: (pod.template.1 == CRASHING).into(),
                revision: Some(format!("{:?}", pod.template)),
                ..Pod::default()
            },
            created: if self.disks[&ordinal].data.is_some() {
                60_000
            } else {
                0
            },
            was_ready: self.is_ready(ordinal),
        });
        let volumes = self.disks.iter().map(|(&ordinal, disk)| ObservedClaim {
            claim: Pvc {
                name: format!("data-{}", names.pod(ordinal)),
                uid: ordinal.to_string(),
                requested: Some(disk.mebibytes << 20),
                capacity: Some(disk.mebibytes << 20),
                ..Pvc::default()
            },
            ..ObservedClaim::default()
        });
        ReleaseInventory {
            workloads: workloads.collect(),
            members: members.collect(),
            volumes: volumes.collect(),
            observed: 0,
        }
    }

    fn queue_list(&self) -> Vec<Queue> {
        let queues = self.queues.iter().map(|(name, queue)| {
            let is_readable = !self.unreadable.contains(name.as_str());
            let members = queue
                .replicas
                .keys()
                .copied()
                .filter(|_| queue.kind != QueueType::Classic && is_readable);
            Queue {
                vhost: "/".to_owned(),
                name: name.clone(),
                kind: match queue.kind {
                    QueueType::Classic if !is_readable => QueueType::Other,
                    kind => kind,
                },
                node: names().node(queue.leader),
                members: nodes(members.clone()),
                online: nodes(members.filter(|ordinal| self.is_running(*ordinal))),
                durable: true,
                messages: self.is_running(queue.leader).then_some(queue.messages),
                ..Queue::default()
            }
        });
        queues.collect()
    }

    fn inspect(&self, ordinal: u32, inspection: &AdditionalPodQuery) -> Answer {
        let select = |keep: &dyn Fn(&DefinitionId) -> bool| {
            let kept = self.definitions.iter().filter(|(id, _)| keep(id));
            Answer::Definitions(
                kept.map(|(id, fields)| (id.clone(), fields.clone()))
                    .collect(),
            )
        };
        match inspection {
            AdditionalPodQuery::Bookkeeping => select(&|id| match id {
                DefinitionId::Permission(_, user) => user == "midships",
                _ => matches!(id, DefinitionId::Vhost(_) | DefinitionId::Parameter(_)),
            }),
            AdditionalPodQuery::Objects(ids) => select(&|id| ids.contains(id)),
            AdditionalPodQuery::Bindings(queues) => select(
                &|id| matches!(id, DefinitionId::Binding(binding) if queues.contains(&binding.target())),
            ),
            AdditionalPodQuery::BusyQueues => Answer::Queues(
                self.queue_list()
                    .into_iter()
                    .filter(|queue| self.busy.contains(&*queue.name))
                    .collect(),
            ),
            AdditionalPodQuery::UnsynchronizedQueues => Answer::Names(self.unsynchronized.clone()),
            AdditionalPodQuery::RetainedMessages => Answer::Names(Vec::from_iter(
                self.retaining.get(&ordinal).map(|_| "7".to_owned()),
            )),
            AdditionalPodQuery::UncoordinatedNodes => {
                let streams = self
                    .queues
                    .values()
                    .filter(|queue| queue.kind == QueueType::Stream);
                let late = streams
                    .flat_map(|stream| stream.replicas.values())
                    .filter(|since| **since > self.second);
                Answer::Names(late.map(u64::to_string).collect())
            }
            AdditionalPodQuery::StopObstacles => Answer::Names(self.critical(ordinal)),
            AdditionalPodQuery::AccessAttempts => {
                Answer::Names(vec![String::new(); self.access_attempts])
            }
        }
    }

    /// Whether stopping a node causes an outage that waiting could avoid.
    fn is_needed(&self, ordinal: u32) -> bool {
        let is_waiting = |member| {
            self.disks.get(member).is_none_or(|disk| {
                disk.data.is_none() || disk.record.role == MembershipState::Joining
            })
        };
        // A blank pod needs a confirmation from both of two members to join, and a locked-out member gives none.
        let blocks_join = self.members.len() == 2 && self.pods.keys().any(is_waiting);
        let blocks_repair =
            self.rejects_hook(ordinal) && (blocks_join || self.members.iter().any(is_waiting));
        self.is_running(ordinal) && !self.critical(ordinal).is_empty() && !blocks_repair
    }

    fn check_stop(&mut self, ordinal: u32, violation: &str) {
        self.outages += u32::from(self.is_running(ordinal) && !self.critical(ordinal).is_empty());
        self.forbid(self.is_needed(ordinal), violation);
    }

    fn read(&mut self, ordinal: u32, read: &PodQuery) -> Result<Answer, RequestFailure> {
        ensure(
            self.is_running(ordinal) || (self.has_agent(ordinal) && *read == PodQuery::Report),
            "connection refused",
        )?;
        let needs_login = !matches!(
            read,
            PodQuery::Report
                | PodQuery::Inspect(
                    AdditionalPodQuery::AccessAttempts
                        | AdditionalPodQuery::StopObstacles
                        | AdditionalPodQuery::RetainedMessages
                )
        );
        ensure(!(needs_login && self.rejects_hook(ordinal)), "HTTP 401")?;
        let flag = |name: &str| FeatureFlag {
            name: name.to_owned(),
            state: if self.disabled_flags.contains(name) {
                "disabled"
            } else {
                "enabled"
            }
            .to_owned(),
            stability: "stable".to_owned(),
        };
        Ok(match read {
            PodQuery::Report => Answer::Report(Box::new(self.report(ordinal))),
            PodQuery::Queues => Answer::Queues(self.queue_list()),
            PodQuery::Depths => {
                let queues = self.queue_list().into_iter();
                Answer::Queues(queues.filter(|queue| !queue.is_replicated()).collect())
            }
            PodQuery::Definitions => panic!("all definitions may not fit into a Job's memory"),
            PodQuery::Inspect(inspection) => self.inspect(ordinal, inspection),
            PodQuery::Flags => Answer::Flags(vec![flag("khepri_db"), flag("stable")]),
            PodQuery::Deprecated => {
                let is_mirrored = self
                    .definitions
                    .values()
                    .any(|fields| fields["definition"]["ha-mode"].is_string());
                Answer::Names(
                    is_mirrored
                        .then(|| "classic_queue_mirroring".to_owned())
                        .into_iter()
                        .chain(self.deprecated.clone())
                        .collect(),
                )
            }
            PodQuery::Critical => {
                Answer::Names([self.critical(ordinal), self.unsynchronized.clone()].concat())
            }
            PodQuery::Voters(_, name) => Answer::Names(nodes(self.voters(&self.queues[name]))),
            PodQuery::StreamReplicas(_, name) => {
                let stream = &self.queues[name];
                let voters = self.voters(stream);
                let running = stream
                    .replicas
                    .keys()
                    .filter(|ordinal| self.is_running(**ordinal));
                let replicas = running.map(|ordinal| StreamReplica {
                    node: names().node(*ordinal),
                    role: if voters.first() == Some(ordinal) {
                        "writer"
                    } else {
                        "replica"
                    }
                    .to_owned(),
                    offset: voters.contains(ordinal).into(),
                });
                Answer::StreamReplicas(replicas.collect())
            }
        })
    }

    fn delete_queue(&mut self, name: &str) {
        self.queues.remove(name);
        self.definitions.retain(|id, _| match id {
            DefinitionId::Queue(_, queue) => queue != name,
            DefinitionId::Binding(binding) => binding.destination != name,
            _ => true,
        });
    }

    fn add_replica(&mut self, name: &str, node: &str) -> Result<(), RequestFailure> {
        let ordinal = names().ordinal(node).unwrap();
        ensure(self.is_running(ordinal), "node_not_running")?;
        self.queues
            .get_mut(name)
            .unwrap()
            .replicas
            .entry(ordinal)
            .or_insert(self.second + CATCH_UP);
        Ok(())
    }

    fn remove_replica(&mut self, name: &str, node: &str) -> Result<(), RequestFailure> {
        let (ordinal, mut queue) = (names().ordinal(node).unwrap(), self.queues[name].clone());
        let has_quorum = 2 * self.voters(&queue).len() > queue.replicas.len();
        if queue.replicas.remove(&ordinal).is_some() {
            ensure(
                !queue.replicas.is_empty() && (has_quorum || self.demoted.contains(name)),
                "no quorum",
            )?;
            self.forbid(
                has_quorum && 2 * self.voters(&queue).len() <= queue.replicas.len(),
                "removing a replica cost a queue its quorum",
            );
            queue.leader = *queue.replicas.keys().next().unwrap();
            self.queues.insert(name.to_owned(), queue);
        }
        Ok(())
    }

    fn force_queues(&mut self, ordinal: u32, only: Option<&String>) {
        for (name, queue) in &mut self.queues {
            if queue.kind == QueueType::Quorum
                && queue.replicas.contains_key(&ordinal)
                && only.is_none_or(|only| only == name)
            {
                (queue.replicas, queue.leader) = ([(ordinal, 0)].into(), ordinal);
            }
        }
    }

    fn run_cli(&mut self, ordinal: u32, command: &CliCommand) -> Result<(), RequestFailure> {
        match command {
            CliCommand::StopApp => {
                self.check_stop(ordinal, "a quorum-critical node was stopped");
                self.pods.get_mut(&ordinal).unwrap().process = Process::AppStopped;
            }
            CliCommand::Forget(node) => {
                let other = names().ordinal(node).unwrap();
                ensure(
                    self.has_quorum(ordinal) || self.disabled_flags.contains("khepri_db"),
                    "timeout",
                )?;
                let members = self.members.clone();
                ensure(
                    !self.is_running(other) && self.members.remove(&other),
                    "still running, or not a member",
                )?;
                self.stale_views.insert(other, members);
                for (name, queue) in self.queues.clone() {
                    if queue.replicas.contains_key(&other) {
                        self.forbid(
                            queue.kind != QueueType::Classic,
                            "a node was forgotten before its replicas were removed",
                        );
                        self.delete_queue(&name);
                    }
                }
            }
            CliCommand::AddStreamReplica(_, name, node) => self.add_replica(name, node)?,
            CliCommand::RemoveStreamReplica(_, name, node) => self.remove_replica(name, node)?,
            CliCommand::DemoteStreamLeader(_, name) => drop(self.demoted.insert(name.clone())),
            CliCommand::RestoreAccess => {
                self.is_locked_out = false;
                self.access_attempts += 1;
            }
            CliCommand::ForceMetadata if !self.disabled_flags.contains("khepri_db") => {
                let members = std::mem::replace(&mut self.members, [ordinal].into());
                for other in &members {
                    self.stale_views.insert(*other, members.clone());
                }
            }
            CliCommand::ForceQueue(_, name) => self.force_queues(ordinal, Some(name)),
            CliCommand::ForceLocalQueues => self.force_queues(ordinal, None),
            CliCommand::ForceMetadata | CliCommand::ForceStreamCoordinator => {
                let has_peer = self
                    .members
                    .iter()
                    .any(|other| *other != ordinal && self.is_running(*other));
                self.forbid(
                    has_peer,
                    "a Raft group was forced while another member was running",
                );
            }
            CliCommand::StreamStatus(..) => unreachable!("this is a query"),
        }
        Ok(())
    }

    fn write(&mut self, ordinal: u32, write: &PodCommand) -> Result<(), RequestFailure> {
        let needs_server = !matches!(
            write,
            PodCommand::Order(_) | PodCommand::Cli(CliCommand::ForceMetadata)
        );
        ensure(
            self.has_agent(ordinal) && (!needs_server || self.is_running(ordinal)),
            "connection refused",
        )?;
        match write {
            PodCommand::Order(order) => {
                let disk = self.disks.get_mut(&ordinal).unwrap();
                disk.record.obey(order, &disk.cookie);
            }
            PodCommand::Cli(command) => self.run_cli(ordinal, command)?,
            PodCommand::Declare(id, fields) => {
                if let DefinitionId::Queue(_, name) = id
                    && !self.queues.contains_key(name)
                {
                    let kind = serde_json::from_value(fields["arguments"]["x-queue-type"].clone())
                        .unwrap();
                    self.add_queue(name, kind, &[ordinal], 0);
                }
                let stored = match id {
                    DefinitionId::Vhost(_) => serde_json::json!({ "metadata": fields }),
                    _ => fields.clone(),
                };
                self.definitions.insert(id.clone(), stored);
            }
            PodCommand::DeleteIfEmpty(_, name) => {
                ensure(
                    self.queues
                        .get(name)
                        .is_none_or(|queue| queue.messages == 0),
                    "not empty",
                )?;
                self.delete_queue(name);
            }
            PodCommand::Delete(DefinitionId::Queue(_, name)) => self.delete_queue(name),
            PodCommand::Delete(id) => drop(self.definitions.remove(id)),
            PodCommand::AddReplica(_, name, node) => self.add_replica(name, node)?,
            PodCommand::RemoveReplica(_, name, node) => self.remove_replica(name, node)?,
            PodCommand::EnableFlag(name) => self.disabled_flags.retain(|flag| flag != name),
            PodCommand::Act(AdditionalPodCommand::RecordLoss { queues, .. }) => {
                self.reported.extend(queues.clone());
            }
            PodCommand::Rebalance => {
                self.rebalances += 1;
                for (index, queue) in self
                    .queues
                    .values_mut()
                    .filter(|queue| queue.kind != QueueType::Classic)
                    .enumerate()
                {
                    queue.leader = *queue.replicas.keys().cycle().nth(index).unwrap();
                }
            }
        }
        Ok(())
    }

    fn change(&mut self, change: &WorkloadChange) {
        match change {
            WorkloadChange::Evict(evicted) => {
                if let Some((&ordinal, _)) = self
                    .pods
                    .iter()
                    .find(|(_, pod)| pod.uid.to_string() == evicted.uid)
                {
                    self.check_stop(ordinal, "a quorum-critical node was evicted");
                    self.pods.remove(&ordinal);
                }
            }
            WorkloadChange::OrphanPods(_) => self.set = None,
            other => panic!("unexpected change: {other:?}"),
        }
    }
}

impl Simulation for Simulator {
    type Query = Query;
    type Answer = Answer;
    type Command = Command;

    fn ask(&mut self, _: Moment, query: &Query) -> Result<Answer, RequestFailure> {
        Ok(match query {
            Query::Inventory => Answer::Inventory(self.inventory()),
            Query::Applied => Answer::Applied(Some(ConfigMap {
                data: self.applied.clone(),
                ..ConfigMap::default()
            })),
            Query::Activity => Answer::Activity(CommandActivity {
                is_busy: false,
                rebalances: self.rebalances,
            }),
            Query::Pod(ordinal, read) => self.read(*ordinal, read)?,
        })
    }

    fn perform(&mut self, _: Moment, command: &Command) -> Result<(), CommandFault> {
        self.is_quiet = false;
        match command {
            Command::Pod(ordinal, writes) => writes
                .iter()
                .enumerate()
                .try_for_each(|(index, write)| {
                    self.cut = self.cut.map(|left| left.saturating_sub(index.min(1)));
                    ensure(self.cut != Some(0), "connection reset")?;
                    self.write(*ordinal, write)
                })
                .map_err(CommandFault::Unanswered)?,
            Command::Change(change) => self.change(change),
            Command::Kubernetes(kubernetes::Command::GrowClaim { uid, mebibytes, .. }) => {
                self.disks.get_mut(&uid.parse().unwrap()).unwrap().mebibytes = *mebibytes;
            }
            Command::Kubernetes(kubernetes::Command::OrphanPods { .. }) => self.set = None,
            Command::Kubernetes(other) => panic!("unexpected command: {other:?}"),
        }
        Ok(())
    }

    fn requests(&self, command: &Command) -> usize {
        match command {
            Command::Pod(_, writes) => writes.len(),
            Command::Change(_) | Command::Kubernetes(_) => 1,
        }
    }

    fn perform_partly(&mut self, now: Moment, command: &Command, requests: usize) {
        if let Command::Pod(ordinal, writes) = command {
            // The response is lost.
            let _ = self.perform(now, &Command::Pod(*ordinal, writes[..requests].to_vec()));
        }
    }

    fn advance(&mut self, to: Moment) {
        self.pass(to);
    }

    /// Describes the state in which the agents come to rest, and what a later restart of all servers makes of it.
    fn fingerprint(&self) -> String {
        let mut rested = self.clone();
        rested.pass(BEGINNING + (self.second - self.epoch + 30) * 1_000);
        let mut restarted = rested.clone();
        restarted.pods.clear();
        restarted.is_quiet = false;
        restarted.pass(BEGINNING + (self.second - self.epoch + 60) * 1_000);
        let ready = restarted
            .pods
            .keys()
            .filter(|pod| restarted.is_ready(**pod));
        let later = (ready.collect::<Vec<_>>(), &restarted.violation);
        let Self {
            members,
            definitions,
            disabled_flags,
            is_locked_out,
            reported,
            ..
        } = &rested;
        let queues = rested
            .queues
            .iter()
            .map(|(name, queue)| (name, queue.replicas.len(), queue.messages));
        let disks = rested
            .disks
            .values()
            .map(|disk| (&disk.cookie, disk.mebibytes, disk.record.join_limit));
        format!(
            "{members:?} {definitions:?} {disabled_flags:?} {reported:?} {later:?} {:?} {:?} {:?} {:?}",
            (is_locked_out, rested.set.is_some(), rested.rebalances > 0),
            queues.collect::<Vec<_>>(),
            disks.collect::<Vec<_>>(),
            rested
                .pods
                .values()
                .map(|pod| &pod.template)
                .collect::<Vec<_>>(),
        )
    }

    fn appearance(&self) -> String {
        format!("{:?} {:?}", self.pods, self.members)
    }

    fn invariant(&self) -> Result<(), String> {
        self.violation.clone().map_or(Ok(()), Err)
    }
}
