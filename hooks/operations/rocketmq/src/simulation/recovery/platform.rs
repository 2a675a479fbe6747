//! Kubernetes around the simulated cluster: pods that never start, PVCs, failing nodes, and a check
//! of every deletion for data loss.

use std::collections::{BTreeMap, BTreeSet};

use midships_client_kubernetes::inventory::{ObservedClaim, ReleaseInventory, WorkloadChange};
use midships_client_kubernetes::{self as kubernetes, DataVolume};
use midships_client_rocketmq::TopicConfiguration;
use midships_engine::simulation::Simulation;
use midships_engine::step::{Moment, RequestFailure};
use midships_engine::world::CommandFault;

use crate::simulation::{
    BrokerState, Metadata, Queues, SimulatedBroker, SimulatedCluster, TICK, scenario,
};
use crate::{Answer, Command, DesiredRelease, Query};

/// The resource that the simulated Kubernetes cluster runs out of, which keeps a third broker
/// group, a second replica or a third name server from starting.
#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub(super) enum ResourceShortage {
    /// The pod is never created; its PVC is bound.
    Quota,
    /// The pod is Pending; its PVC is bound.
    Nodes,
    /// The PVC is never bound.
    Storage,
}

#[derive(Clone, Debug)]
pub(super) struct SimulatedKubernetes {
    pub(super) cluster: SimulatedCluster,
    shortage: ResourceShortage,
    /// The creation time and StorageClass of each broker StatefulSet. Only the default class exists
    /// in the simulation, so the PVCs of a named class never bind.
    sets: BTreeMap<String, (Moment, Option<String>)>,
    /// Creation time of each pod, by UID, and whether it has been ready.
    lives: BTreeMap<String, (Moment, bool)>,
    /// PVCs, by pod.
    pub(super) volumes: BTreeMap<String, ObservedClaim>,
    /// Pods whose node is unreachable.
    pub(super) unreachable: BTreeSet<String>,
    /// Brokers that have served since they were added.
    pub(super) served: BTreeSet<String>,
    /// Whether the values in effect discard unread messages.
    pub(super) discards: bool,
    /// The start delay of each pod of an install, to model a busy machine.
    pub(super) delays: Vec<Moment>,
    loss: Option<String>,
}

fn exceeds_capacity(pod: &str) -> bool {
    ["-broker-2-", "-replica-2-", "-name-server-2"]
        .iter()
        .any(|part| pod.contains(part))
}

fn is_broken(template: Option<&str>, pod: &str) -> bool {
    exceeds_capacity(pod)
        || matches!(template, Some("pending" | "crashing"))
        || (template == Some("crashing-masters") && pod.contains("-master-"))
}

impl SimulatedKubernetes {
    /// A namespace without the release.
    pub(super) fn empty(shortage: ResourceShortage) -> Self {
        Self {
            cluster: SimulatedCluster::standing(
                &scenario::desired(0, 0, 0, true),
                scenario::version("5.4.0"),
            ),
            shortage,
            sets: BTreeMap::new(),
            lives: BTreeMap::new(),
            volumes: BTreeMap::new(),
            unreachable: BTreeSet::new(),
            served: BTreeSet::new(),
            discards: false,
            delays: Vec::new(),
            loss: None,
        }
    }

    pub(super) fn edit(&mut self, edit: impl FnOnce(SimulatedCluster) -> SimulatedCluster) {
        self.cluster = edit(self.cluster.clone());
    }

    /// Applies the manifests for `desired`. Like Helm, it deletes only brokers that the earlier
    /// revision `compared_with` has.
    pub(super) fn apply(&mut self, desired: &DesiredRelease, compared_with: &DesiredRelease) {
        for broker in compared_with
            .brokers
            .iter()
            .rev()
            .filter(|broker| !desired.brokers.contains(broker))
        {
            self.delete(&broker.pod);
        }
        let surplus = |broker: &mut SimulatedBroker| !desired.brokers.contains(&broker.identity);
        let forgotten: Vec<_> = self.cluster.brokers.extract_if(.., surplus).collect();
        self.sets
            .retain(|name, _| !self.cluster.removed.contains(name));
        self.edit(|cluster| cluster.applied(desired));
        self.cluster.brokers.extend(forgotten);
        let (now, class) = (self.cluster.now, &desired.fixed.broker_data.class);
        for broker in &desired.brokers {
            let set = self
                .sets
                .entry(broker.stateful_set().to_owned())
                .or_insert((now, class.clone()));
            assert_eq!(set.1, *class, "volumeClaimTemplates are immutable");
            let is_blank = class.is_some()
                || (self.shortage == ResourceShortage::Storage && exceeds_capacity(&broker.pod));
            let volume = ObservedClaim {
                created: now,
                is_blank,
                ..ObservedClaim::default()
            };
            self.volumes.entry(broker.pod.clone()).or_insert(volume);
            let size = desired.fixed.broker_data.mebibytes.unwrap();
            self.cluster
                .claims
                .entry(format!("data-{}", broker.pod))
                .or_insert((size, size, 0));
        }
        let mut delays = self.delays.iter().map(|delay| now + delay);
        for (broker, until) in self.cluster.brokers.iter_mut().zip(&mut delays) {
            broker.state = BrokerState::Coming { until };
        }
        for (server, start) in self.cluster.name_servers.values_mut().zip(delays) {
            server.serves_from = start;
        }
        self.run_pods();
    }

    fn delete(&mut self, pod: &str) {
        let Some(broker) = self
            .cluster
            .brokers
            .extract_if(.., |broker| broker.identity.pod == pod)
            .next()
        else {
            return;
        };
        let loses = if broker.identity.is_master() {
            broker.queues.is_left(&broker.metadata)
                || broker.metadata.topics.contains_key("archive")
        } else {
            let master = self
                .cluster
                .at(&format!("{}-master-0", broker.identity.name));
            master.is_some_and(|master| master.stored == 0 && broker.stored > 0)
        };
        if loses && !self.discards {
            self.loss = Some(format!(
                "{pod} was deleted with the only copy of unread messages"
            ));
        }
        self.sets.remove(broker.identity.stateful_set());
        self.served.remove(pod);
        self.unreachable.remove(pod);
        self.lives.retain(|uid, _| !uid.starts_with(pod));
        self.cluster.kept.insert(
            format!("data-{pod}"),
            (broker.metadata, broker.queues, broker.stored),
        );
    }

    /// Gives a master 50 messages that have no consumer group.
    pub(super) fn store_unread(&mut self, pod: &str) {
        let topic = TopicConfiguration {
            permission: 4,
            ..TopicConfiguration::plain("archive", 1)
        };
        self.edit(|cluster| {
            cluster
                .with_topic(pod, topic)
                .with_messages(pod, "archive", 50)
                .with_lag(pod, -50)
        });
    }

    /// Deletes a broker's PVC and pod.
    pub(super) fn lose_volume(&mut self, pod: &str) {
        let now = self.cluster.now;
        self.cluster.stop(pod, now);
        let broker = self.cluster.at(pod).unwrap();
        (broker.metadata, broker.queues, broker.stored) = (
            Metadata::of_new(&broker.identity, broker.version),
            Queues::default(),
            0,
        );
        self.volumes.insert(
            pod.to_owned(),
            ObservedClaim {
                created: now,
                ..ObservedClaim::default()
            },
        );
    }

    /// Keeps pods down that cannot run, and starts those whose node is back.
    fn run_pods(&mut self) {
        let now = self.cluster.now;
        for broker in &mut self.cluster.brokers {
            let pod = &broker.identity.pod;
            let is_unreachable = self.unreachable.contains(pod);
            let is_stuck = is_unreachable
                || is_broken(broker.template.as_deref(), pod)
                || self.volumes[pod].is_blank;
            broker.state = match broker.state {
                BrokerState::Stopping { .. } if is_unreachable => BrokerState::Stopping {
                    until: now + 2 * TICK,
                },
                state @ BrokerState::Stopping { .. } => state,
                _ if is_stuck => BrokerState::Broken,
                BrokerState::Broken => BrokerState::Starting { until: now + TICK },
                state @ BrokerState::Coming { .. } if !self.delays.is_empty() => state,
                // Quick starts keep the test short.
                BrokerState::Starting { until } | BrokerState::Coming { until } => {
                    BrokerState::Starting {
                        until: until.min(now + 4 * TICK),
                    }
                }
                BrokerState::Up => BrokerState::Up,
            };
            let life = self.lives.entry(broker.uid()).or_insert((now, false));
            if broker.state == BrokerState::Up && !life.1 {
                life.1 = true;
                self.served.insert(pod.clone());
            }
        }
        for server in self.cluster.name_servers.values_mut() {
            if server
                .pod
                .as_ref()
                .is_none_or(|pod| is_broken(server.template.as_deref(), pod))
            {
                server.serves_from = Moment::MAX;
            }
        }
    }

    fn inventory(&self) -> ReleaseInventory {
        let mut found = self.cluster.inventory();
        found
            .workloads
            .retain(|workload| !self.cluster.removed.contains(&workload.set.name));
        for workload in &mut found.workloads {
            workload.generation = 1;
            if let (Some(set), DataVolume::Claim { class, .. }) =
                (self.sets.get(&workload.set.name), &mut workload.set.data)
            {
                (workload.created, *class) = set.clone();
            }
            workload.set.uid = format!("{}/{}", workload.set.name, workload.created);
        }
        found.members.retain(|member| {
            self.shortage != ResourceShortage::Quota || !exceeds_capacity(&member.pod.name)
        });
        for member in &mut found.members {
            (member.created, member.was_ready) = self
                .lives
                .get(&member.pod.uid)
                .copied()
                .unwrap_or((0, member.pod.ready));
            member.pod.has_run = member.was_ready
                || member
                    .pod
                    .revision
                    .as_ref()
                    .is_some_and(|name| name.starts_with("crashing"));
        }
        for volume in &mut found.volumes {
            *volume = ObservedClaim {
                claim: volume.claim.clone(),
                ..self.volumes[&volume.claim.name["data-".len()..]]
            };
            volume.claim.capacity.take_if(|_| volume.is_blank);
        }
        found
    }
}

impl Simulation for SimulatedKubernetes {
    type Query = Query;
    type Answer = Answer;
    type Command = Command;

    fn ask(&mut self, now: Moment, query: &Query) -> Result<Answer, RequestFailure> {
        self.advance(now);
        Ok(Answer::Kubernetes(match query {
            Query::Inventory(_) => return Ok(Answer::Inventory(self.inventory())),
            Query::Kubernetes(kubernetes::Query::Pods { .. }) => kubernetes::Answer::Pods(
                self.inventory()
                    .members
                    .into_iter()
                    .map(|found| found.pod)
                    .collect(),
            ),
            Query::Kubernetes(kubernetes::Query::StatefulSets { .. }) => {
                kubernetes::Answer::StatefulSets(
                    self.inventory()
                        .workloads
                        .into_iter()
                        .map(|found| found.set)
                        .collect(),
                )
            }
            Query::Kubernetes(kubernetes::Query::Claims { .. }) => kubernetes::Answer::Claims(
                self.inventory()
                    .volumes
                    .into_iter()
                    .map(|found| found.claim)
                    .collect(),
            ),
            _ => return self.cluster.ask(now, query),
        }))
    }

    fn perform(&mut self, now: Moment, command: &Command) -> Result<(), CommandFault> {
        self.advance(now);
        match command {
            Command::Restart(clearance) if clearance.pod().contains("-name-server-") => {
                self.cluster
                    .renew_name_server(&self.cluster.desired.own_address(clearance.pod()));
            }
            Command::Change(change) => match &**change {
                WorkloadChange::DeleteSet(set) => self.delete(&format!("{}-0", set.name)),
                WorkloadChange::SetUnused(claim, at) => {
                    self.volumes
                        .get_mut(&claim.name["data-".len()..])
                        .unwrap()
                        .unused_at = *at;
                }
                WorkloadChange::DeleteClaim(claim) => {
                    assert!(
                        self.volumes
                            .remove(&claim.name["data-".len()..])
                            .unwrap()
                            .is_blank,
                        "{claim:?} is bound"
                    );
                    self.cluster.claims.remove(&claim.name);
                }
                other => self.cluster.change(other),
            },
            _ => return self.cluster.perform(now, command),
        }
        Ok(())
    }

    fn advance(&mut self, to: Moment) {
        while self.cluster.now + TICK <= to {
            self.cluster.advance(self.cluster.now + TICK);
            self.run_pods();
        }
    }

    fn fingerprint(&self) -> String {
        self.cluster.state()
    }

    /// Only data loss counts: the injected faults themselves break the cluster's availability invariants.
    fn invariant(&self) -> Result<(), String> {
        self.loss.clone().map_or(Ok(()), Err)
    }
}
