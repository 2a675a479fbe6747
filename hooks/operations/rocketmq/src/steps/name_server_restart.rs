//! Restarts one name server while the others list every broker.

use midships_client_kubernetes::DataVolume;
use midships_client_kubernetes::pinning::NodePinningPolicy;
use midships_engine::step::Verdict;
use midships_operations_workloads::restart::{self, RestartStage};
use midships_operations_workloads::verdict::{remembering, wait};

use super::condition::{Assessment, StepBehavior};
use super::key_values::{self, CopyKeyValuesStep};
use super::placement::PinPodsToNodesStep;
use super::verdicts::{evicting, since, wait_again, was_seen_outdated};
use crate::guard;
use crate::query::Observation;
use crate::restart_targets::NameServerRestart;
use crate::view::{ObservationReader, ask_inventory, ask_name_server, ask_pods, ask_stateful_sets};
use crate::vocabulary::Query;

/// How long brokers may take to register all their topics with a name server, in seconds. They
/// register at least once a minute (`registerNameServerPeriod`).
const TOPICS_TOLD_SECONDS: u64 = 70;

/// Restarts one name server.
pub(crate) struct RestartNameServerStep<'a>(pub &'a NameServerRestart);

impl StepBehavior for RestartNameServerStep<'_> {
    /// The timeout covers the stop and the start, plus 10 minutes of waiting for other name
    /// servers.
    fn seconds(&self) -> u64 {
        900
    }

    fn queries(&self, _: bool, view: ObservationReader<'_>) -> Vec<Query> {
        let renewal = self.0;
        let mut wanted = vec![
            ask_pods(&renewal.cluster),
            ask_stateful_sets(&renewal.cluster),
        ];
        wanted.extend(pinning(renewal, view).map(|_| ask_inventory(&renewal.cluster)));
        let servers = renewal.others.iter().chain([&renewal.address]);
        wanted.extend(servers.clone().flat_map(|server| ask_name_server(server)));
        if renewal.ephemeral {
            let held = servers
                .flat_map(|server| key_values::queries(server, &renewal.key_value_namespaces));
            wanted.extend(held);
        }
        wanted
    }

    fn assess(&self, seen: &Observation) -> Assessment {
        let (renewal, view) = (self.0, ObservationReader::new(seen));
        let cluster = &renewal.cluster;
        if let Some(policy) = &pinning(renewal, view) {
            match (PinPodsToNodesStep { cluster, policy }).assess(seen)? {
                Verdict::Done => {}
                unfinished => return Ok(unfinished),
            }
        }
        let pods = view.pods(cluster)?;
        let stage = restart::stage(
            &renewal.pod,
            &renewal.stateful_set,
            pods,
            view.stateful_sets(cluster)?,
        )?;
        if let RestartStage::Outdated(pod) = stage {
            let why = format!("name server {} is on an outdated revision", pod.name);
            // Before the restart, copy this name server's key-value configuration to the others,
            // which may have lost theirs in their own restarts.
            if renewal.ephemeral && pod.ready {
                let copy = CopyKeyValuesStep {
                    namespaces: &renewal.key_value_namespaces,
                    sources: std::slice::from_ref(&renewal.address),
                    targets: &[],
                    foreign_targets: &renewal.others,
                };
                match copy.assess(seen)? {
                    Verdict::Done => {}
                    unfinished => return Ok(unfinished),
                }
            }
            if !was_seen_outdated(seen) {
                return Ok(wait_again(why));
            }
            return Ok(evicting(guard::clear_name_server(renewal, pod, seen), why));
        }
        if stage != RestartStage::Ready {
            return Ok(wait(view.describe_pod(cluster, &renewal.pod)));
        }
        let info = view.cluster_info(&renewal.address)?;
        let known = view.topics(&renewal.address)?;
        for broker in &renewal.brokers {
            if !broker.is_registered(info) {
                return Ok(wait(format!(
                    "{} does not list broker {}",
                    renewal.address, broker.pod
                )));
            }
        }
        let (passed, started) = since(&seen.memory, "listed", seen.now);
        for other in &renewal.others {
            let lacking = view.topics(other)?.difference(known).count();
            // Wait until the restarted name server lists the same topics as the others, but for at
            // most one broker registration period, because the others may still list deleted
            // topics.
            if lacking > 0 && passed < TOPICS_TOLD_SECONDS {
                return Ok(remembering(
                    format!(
                        "{} is missing {lacking} topics that {other} lists",
                        renewal.address
                    ),
                    "listed",
                    started,
                ));
            }
        }
        if renewal.ephemeral && !renewal.others.is_empty() {
            let copy = CopyKeyValuesStep {
                namespaces: &renewal.key_value_namespaces,
                sources: &renewal.others,
                targets: std::slice::from_ref(&renewal.address),
                foreign_targets: &[],
            };
            return copy.assess(seen);
        }
        Ok(Verdict::Done)
    }
}

/// The policy that returns a name server's pod to the node with its HostPath data. It is needed
/// because the new pod may be scheduled on another name server's node.
fn pinning(renewal: &NameServerRestart, view: ObservationReader<'_>) -> Option<NodePinningPolicy> {
    let sets = view.stateful_sets(&renewal.cluster).ok()?;
    let set = sets.iter().find(|set| set.name == renewal.stateful_set)?;
    (set.replicas > 1 && matches!(set.data, DataVolume::HostPath { .. })).then(|| {
        NodePinningPolicy {
            set: set.name.clone(),
            replicas: set.replicas,
            ..NodePinningPolicy::default()
        }
    })
}
