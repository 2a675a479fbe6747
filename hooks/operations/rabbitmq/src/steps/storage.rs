//! Volume expansion and StatefulSet resets, delegated to the shared implementation.

use midships_client_kubernetes::growth::DesiredClaimSize;
use midships_engine::step::Verdict;
use midships_operations_workloads::{reset, verdict, volumes};
use serde::{Deserialize, Serialize};

use super::condition::{Assessment, StepBehavior};
use crate::Command;
use crate::cluster::ObservedCluster;

/// The step that expands the PVCs to their new size.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub(crate) struct ExpandPvcsStep {
    pub(crate) claims: Vec<DesiredClaimSize>,
}

impl StepBehavior for ExpandPvcsStep {
    fn name(&self) -> String {
        "claims_expanded".to_owned()
    }

    fn assess(&self, cluster: &ObservedCluster<'_>) -> Assessment {
        let pods = cluster.pods();
        let expansion = volumes::expand(&self.claims, &cluster.claims(), |pod| {
            volumes::is_down(pod, &pods)
        });
        Ok(verdict::map(expansion, |claim| {
            Command::Kubernetes(claim.command())
        }))
    }

    fn failures(&self) -> u32 {
        5
    }
}

/// The step that deletes the StatefulSet with the old volume size, and keeps its pods running.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub(crate) struct OrphanPodsStep {
    pub(crate) mebibytes: u64,
}

impl StepBehavior for OrphanPodsStep {
    fn name(&self) -> String {
        "pods_orphaned".to_owned()
    }

    fn assess(&self, cluster: &ObservedCluster<'_>) -> Assessment {
        let pods = cluster.pods();
        Ok(cluster.set().map_or(Verdict::Done, |set| {
            volumes::orphan(
                set,
                self.mebibytes,
                &pods,
                &cluster.claims(),
                volumes::has_pod_down(set, &pods),
            )
        }))
    }
}

/// The step that deletes the StatefulSet and the unbound PVCs that a failed revision left behind.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub(crate) struct ResetStatefulSetStep {
    pub(crate) orphaned: Vec<String>,
    pub(crate) unbound: Vec<String>,
}

impl StepBehavior for ResetStatefulSetStep {
    fn name(&self) -> String {
        "stateful_set_reset".to_owned()
    }

    fn assess(&self, cluster: &ObservedCluster<'_>) -> Assessment {
        Ok(verdict::map(
            reset::assess(&self.orphaned, &self.unbound, cluster.inventory),
            Command::from,
        ))
    }
}
