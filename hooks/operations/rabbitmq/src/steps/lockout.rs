//! Replaces a pod whose server runs, but whose configuration keeps the hook out of the management API.

use midships_client_kubernetes::inventory::Change;
use midships_engine::step::Verdict;
use midships_operations_workloads::restart::Stage;
use midships_operations_workloads::verdict::act;
use serde::{Deserialize, Serialize};

use super::condition::{Assessment, Condition, pause, require};
use super::credentials::{grant_permissions, restore_user};
use super::replicas::ReplicasAdded;
use super::restart::stage;
use crate::agent::{Report, Role, Server};
use crate::cli::Cli;
use crate::cluster::{Cluster, PendingReason};
use crate::{Inspection, PodCommand};

/// How long the lockout must persist, to rule out a slow node or a stale readiness status.
const CONFIRMATION_SECONDS: i64 = 10;

/// One pod responds to the hook or is on the current revision.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub(crate) struct UnmanagedPodReplaced {
    pub(crate) ordinal: u32,
    pub(crate) growth: ReplicasAdded,
}

/// A node that is joining two running members, and that the hook may be able to manage. With replicas on it, neither member is
/// quorum-critical.
fn third_node(cluster: &Cluster<'_>, members: &[String], joining: &[u32]) -> Option<u32> {
    let running = cluster.matching(|report| {
        members.contains(&report.record.node) && (report.is_locked_out || report.server.is_some())
    });
    let is_usable = |ordinal: &u32| {
        let is_alone = |server: &Server| server.members.len() == 1;
        cluster.pod(*ordinal).is_some_and(|pod| pod.restarts == 0)
            && cluster.report(*ordinal).is_ok_and(|report| {
                !report.is_locked_out && !report.server.as_ref().is_some_and(is_alone)
            })
    };
    let third = joining.iter().copied().find(is_usable);
    third.filter(|_| members.len() == 2 && running.len() == 2)
}

impl Condition for UnmanagedPodReplaced {
    fn name(&self) -> String {
        format!("unmanaged_pod_replaced/{}", self.ordinal)
    }

    fn assess(&self, cluster: &Cluster<'_>) -> Assessment {
        let report = cluster.report(self.ordinal)?;
        let members = &report.record.members;
        let pod = match stage(cluster, self.ordinal)? {
            _ if report.server.is_some() || !report.has_data() => return Ok(Verdict::Done),
            Stage::Outdated(pod) => pod,
            _ if cluster.lost_majority(members) => return Ok(Verdict::Done),
            // If the new values have the same fault, the remaining pods are left alone.
            _ => return Err(PendingReason::Wait(cluster.explain(report))),
        };
        require!(restore_user(cluster)?);
        // Replacing a lost member and verifying a join need the management API, so waiting for a spare replica would never end.
        let joining = cluster.matching(|other| other.record.role == Role::Joining);
        let third = third_node(cluster, members, &joining);
        // A pod that has never been a member joins two members only if both confirm that they do not list it.
        let is_newcomer =
            |other: &Report| other.ordinal < cluster.replicas && other.record.role == Role::Blank;
        let blocks_repair = members.iter().any(|node| cluster.is_blank(node))
            || (members.len() == 2 && !cluster.matching(is_newcomer).is_empty())
            || (!joining.is_empty() && cluster.entry().is_err() && third.is_none());
        if (pod.ready || report.is_locked_out)
            && !blocks_repair
            && let Some(count) = cluster
                .inspect(self.ordinal, Inspection::StopObstacles)?
                .first()
        {
            // The lock-out may have interrupted a scale-out before the queues had their replicas.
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
        // While a new pod waits for this node, the PodDisruptionBudget allows only unready pods to
        // be evicted.
        let command = if pod.ready
            && !cluster
                .matching(|other| other.record.role != Role::Member)
                .is_empty()
        {
            PodCommand::Cli(Cli::StopApp).on(self.ordinal)
        } else {
            Change::Evict(pod.clone()).into()
        };
        Ok(act(
            [command],
            format!("restarting pod {}, which the hook cannot manage", pod.name),
        ))
    }
}
