//! Replaces a pod whose server runs, but whose configuration keeps the hook out of the management API.

use midships_client_kubernetes::inventory::WorkloadChange;
use midships_engine::step::Verdict;
use midships_operations_workloads::restart::RestartStage;
use midships_operations_workloads::verdict::act;
use serde::{Deserialize, Serialize};

use super::condition::{Assessment, StepBehavior, pause, require};
use super::credentials::{grant_permissions, restore_user};
use super::replicas::AddReplicasStep;
use super::restart::stage;
use crate::agent::{AgentReport, MembershipState, ServerView};
use crate::cli::CliCommand;
use crate::cluster::{ObservedCluster, PendingReason};
use crate::{AdditionalPodQuery, PodCommand};

/// How long a server must keep rejecting the hook before its pod is replaced, to rule out a slow
/// node or a stale readiness status.
const CONFIRMATION_SECONDS: i64 = 10;

/// The step that replaces a pod whose management API the hook cannot use. It is done once the API
/// responds to the hook or the pod is on the current revision.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub(crate) struct ReplaceUnmanagedPodStep {
    pub(crate) ordinal: u32,
    pub(crate) growth: AddReplicasStep,
}

/// Finds a node that is joining a cluster of two running members, and whose management API the hook
/// may be able to use. Once it has queue replicas, either member can restart without a loss of
/// quorum.
fn third_node(cluster: &ObservedCluster<'_>, members: &[String], joining: &[u32]) -> Option<u32> {
    let running = cluster.matching(|report| {
        members.contains(&report.record.node) && (report.is_locked_out || report.server.is_some())
    });
    let is_usable = |ordinal: &u32| {
        let is_alone = |server: &ServerView| server.members.len() == 1;
        cluster.pod(*ordinal).is_some_and(|pod| pod.restarts == 0)
            && cluster.report(*ordinal).is_ok_and(|report| {
                !report.is_locked_out && !report.server.as_ref().is_some_and(is_alone)
            })
    };
    let third = joining.iter().copied().find(is_usable);
    third.filter(|_| members.len() == 2 && running.len() == 2)
}

impl StepBehavior for ReplaceUnmanagedPodStep {
    fn name(&self) -> String {
        format!("unmanaged_pod_replaced/{}", self.ordinal)
    }

    fn assess(&self, cluster: &ObservedCluster<'_>) -> Assessment {
        let report = cluster.report(self.ordinal)?;
        let members = &report.record.members;
        let pod = match stage(cluster, self.ordinal)? {
            _ if report.server.is_some() || !report.has_data() => return Ok(Verdict::Done),
            RestartStage::Outdated(pod) => pod,
            _ if cluster.lost_majority(members) => return Ok(Verdict::Done),
            // The pod was replaced, but its management API is still unusable. Keep waiting, so that
            // the remaining pods are left alone if the new values cause the same fault.
            _ => return Err(PendingReason::Wait(cluster.explain(report))),
        };
        require!(restore_user(cluster)?);
        // Do not wait for queues to gain another replica if that needs a lost member replaced or a
        // join verified. Both need the management API, so the wait would never end.
        let joining = cluster.matching(|other| other.record.role == MembershipState::Joining);
        let third = third_node(cluster, members, &joining);
        // Detect a new pod that is waiting to join. It can join a cluster of two only once both
        // members confirm that they do not list it.
        let is_newcomer = |other: &AgentReport| {
            other.ordinal < cluster.replicas && other.record.role == MembershipState::Blank
        };
        let blocks_repair = members.iter().any(|node| cluster.is_blank(node))
            || (members.len() == 2 && !cluster.matching(is_newcomer).is_empty())
            || (!joining.is_empty() && cluster.entry().is_err() && third.is_none());
        if (pod.ready || report.is_locked_out)
            && !blocks_repair
            && let Some(count) = cluster
                .inspect(self.ordinal, AdditionalPodQuery::StopObstacles)?
                .first()
        {
            // Add missing queue replicas first. The loss of management API access may have
            // interrupted a scale-out before the queues got their new replicas.
            if cluster.entry().is_ok() {
                require!(self.growth.assess(cluster)?);
            } else if let Some(third) = third {
                let broker = cluster.broker(third)?;
                require!(grant_permissions(broker)?);
                require!(self.growth.assess_through(cluster, broker)?);
            }
            let why = format!(
                "is quorum-critical for {count} queues or Raft groups; start the other nodes, or delete the pod to accept an outage"
            );
            return Err(cluster.waiting_for(self.ordinal, &why));
        }
        if pod.ready {
            require!(pause(
                cluster,
                CONFIRMATION_SECONDS,
                &cluster.explain(report)
            ));
        }
        // Stop RabbitMQ first, which makes the pod unready. While a new pod waits for this node,
        // the PodDisruptionBudget allows only unready pods to be evicted.
        let command = if pod.ready
            && !cluster
                .matching(|other| other.record.role != MembershipState::Member)
                .is_empty()
        {
            PodCommand::Cli(CliCommand::StopApp).on(self.ordinal)
        } else {
            WorkloadChange::Evict(pod.clone()).into()
        };
        Ok(act(
            [command],
            format!("restarting pod {}, which the hook cannot manage", pod.name),
        ))
    }
}
