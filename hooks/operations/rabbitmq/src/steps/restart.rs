//! Replaces pods that are on an outdated revision.

use midships_client_kubernetes::inventory::WorkloadChange;
use midships_client_kubernetes::{DataVolume, Pod};
use midships_engine::step::Verdict;
use midships_model::rabbitmq::Values;
use midships_operations_workloads::restart::{self, RestartStage};
use midships_operations_workloads::verdict::act;
use serde::{Deserialize, Serialize};

use super::condition::{Assessment, StepBehavior, pause, require};
use super::replicas::AddReplicasStep;
use crate::cluster::{ObservedCluster, PendingReason, Result};
use crate::names::{listed, short};
use crate::{AdditionalPodQuery, PodQuery};

pub(super) fn stage<'a>(cluster: &ObservedCluster<'a>, ordinal: u32) -> Result<RestartStage<'a>> {
    let names = cluster.names;
    Ok(restart::stage(
        &names.pod(ordinal),
        &names.stateful_set,
        cluster.pod(ordinal),
        cluster.set(),
    )?)
}

/// The desired pods on an outdated revision, highest ordinal first.
pub(crate) fn outdated<'a>(cluster: &ObservedCluster<'a>) -> Result<Vec<(u32, &'a Pod)>> {
    let mut pods = Vec::new();
    for ordinal in (0..cluster.replicas).rev() {
        if let RestartStage::Outdated(pod) = stage(cluster, ordinal)? {
            pods.push((ordinal, pod));
        }
    }
    Ok(pods)
}

/// Returns a wait whose message says why a node must not stop yet, and what the user can do about
/// it.
pub(super) fn explain_critical(
    cluster: &ObservedCluster<'_>,
    ordinal: u32,
    critical: &[String],
) -> Assessment {
    let broker = cluster.broker(ordinal)?;
    let mirrored = broker.names(PodQuery::Inspect(AdditionalPodQuery::UnsynchronizedQueues))?;
    let mut offline = broker.queues()?.iter().filter_map(|queue| {
        Some((
            queue,
            queue
                .members
                .iter()
                .find(|node| !queue.online.contains(node))?,
        ))
    });
    let why = if !mirrored.is_empty() {
        format!(
            "has mirrored queues without a synchronized mirror; run `rabbitmqctl sync_queue` for \
             each, or set `ha-sync-mode: automatic` in their policy: {}",
            listed(mirrored)
        )
    } else if let Some((queue, node)) = offline.next() {
        format!(
            "has to wait for replicas that are down on {}; if they stay down, run `rabbitmqctl \
             restart_vhost --vhost {:?}` there or delete that pod; it is quorum-critical for {}",
            short(node),
            queue.vhost,
            listed(critical)
        )
    } else {
        format!(
            "has to wait for other replicas to catch up (see `rabbitmq-queues quorum_status`); \
             it is quorum-critical for {}",
            listed(critical)
        )
    };
    Err(cluster.waiting_for(ordinal, &why))
}

/// The step that replaces the outdated pods whose server is down. Such pods count toward no quorum,
/// so they are evicted together.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub(crate) struct ReplaceDeadPodsStep {
    pub(crate) is_scheduled: bool,
}

impl StepBehavior for ReplaceDeadPodsStep {
    fn name(&self) -> String {
        "dead_pods_replaced".to_owned()
    }

    fn assess(&self, cluster: &ObservedCluster<'_>) -> Assessment {
        let is_ephemeral = cluster
            .set()
            .is_some_and(|set| set.data == DataVolume::EmptyDir);
        let mut dead = outdated(cluster)?;
        dead.retain(|(ordinal, pod)| {
            let node = cluster.names.node(*ordinal);
            let is_running = !cluster
                .matching(|report| {
                    report
                        .server
                        .as_ref()
                        .is_some_and(|server| server.sees(&node))
                })
                .is_empty();
            let is_failing = pod.phase != "Running" || pod.restarts > 0;
            let is_lossless = is_failing && !(is_ephemeral && pod.has_run);
            !pod.ready && !is_running && (is_lossless || !self.is_scheduled)
        });
        let names = listed(dead.iter().map(|(_, pod)| &pod.name));
        Ok(act(
            dead.into_iter()
                .map(|(_, pod)| WorkloadChange::Evict(pod.clone()).into()),
            format!("replacing unhealthy pods on an outdated revision: {names}"),
        ))
    }
}

/// The step that restarts one pod onto the current revision, and waits until its node has rejoined.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub(crate) struct RestartNodeStep {
    pub(crate) ordinal: u32,
    pub(crate) growth: AddReplicasStep,
}

impl StepBehavior for RestartNodeStep {
    fn name(&self) -> String {
        format!("node_restarted/{}", self.ordinal)
    }

    fn assess(&self, cluster: &ObservedCluster<'_>) -> Assessment {
        let pod = match stage(cluster, self.ordinal)? {
            RestartStage::Outdated(pod) => pod,
            RestartStage::Replacing(why) => return Err(PendingReason::Wait(why)),
            RestartStage::Ready => return Ok(Verdict::Done),
        };
        cluster.agreed()?;
        let critical = cluster.broker(self.ordinal)?.names(PodQuery::Critical)?;
        if !critical.is_empty() {
            // Add missing replicas first. A queue that was declared while the previously restarted
            // node was down may have too few.
            require!(self.growth.assess(cluster)?);
            return explain_critical(cluster, self.ordinal, critical);
        }
        require!(pause(
            cluster,
            1,
            "confirming that the node is safe to stop"
        ));
        Ok(act(
            [WorkloadChange::Evict(pod.clone()).into()],
            format!("restarting pod {}, which is not quorum-critical", pod.name),
        ))
    }

    /// The timeout allows for the queue replicas on the previously restarted node to catch up.
    fn seconds(&self, values: &Values) -> u32 {
        values.restart_seconds().saturating_mul(2)
    }
}
