//! Replaces a pod whose server runs, but whose configuration keeps the hook out of the management API.

use midships_client_kubernetes::inventory::Change;
use midships_engine::step::Verdict;
use midships_operations_workloads::restart::Stage;
use midships_operations_workloads::verdict::act;
use serde::{Deserialize, Serialize};

use super::condition::{Assessment, Condition, pause, require};
use super::credentials::restore_user;
use super::recovery::lost_majority;
use super::restart::stage;
use crate::cli::Cli;
use crate::cluster::{Cluster, Pending};
use crate::{Inspection, Write};

/// Rules out a node that is merely slow, and a readiness that is out of date.
const CONFIRMATION_SECONDS: i64 = 10;

/// One pod responds to the hook or is on the current revision.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub(crate) struct UnmanagedPodReplaced {
    pub(crate) ordinal: u32,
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
            _ if lost_majority(cluster, members) => return Ok(Verdict::Done),
            // If the new values have the same fault, the remaining pods are left alone.
            _ => return Err(Pending::Wait(cluster.explain(report))),
        };
        require!(restore_user(cluster)?);
        // A member that lost its data returns only through the management API, so waiting for a spare replica would never end.
        let has_lost_member = members.iter().any(|node| cluster.is_blank(node));
        if (pod.ready || report.is_locked_out)
            && !has_lost_member
            && let Some(obstacle) = cluster
                .inspect(self.ordinal, Inspection::StopObstacles)?
                .first()
        {
            let why = format!(
                "cannot be restarted safely; start the other nodes, or delete the pod to accept an outage: {obstacle}"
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
        // While a blank pod waits for this node, the PodDisruptionBudget lets only unready pods go.
        let command = if pod.ready && !cluster.matching(|other| !other.has_data()).is_empty() {
            Write::Cli(Cli::StopApp).on(self.ordinal)
        } else {
            Change::Evict(pod.clone()).into()
        };
        Ok(act(
            [command],
            format!("restarting pod {}, which the hook cannot manage", pod.name),
        ))
    }
}
