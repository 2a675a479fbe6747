//! Expands PVCs, and deletes their StatefulSets so that Helm can recreate them with the new size.

use midships_client_kubernetes::growth::DesiredClaimSize;
use midships_engine::step::{Limits, Verdict};
use midships_operations_workloads::{verdict, volumes};

use super::condition::{Assessment, KUBELET_SECONDS, StepBehavior, limits};
use crate::query::Observation;
use crate::view::{ObservationReader, ask_claims, ask_pods, ask_stateful_sets};
use crate::vocabulary::{Command, Query};

/// Raises the storage requests of PVCs, and waits until the volumes have grown.
pub(crate) struct ExpandPvcsStep<'a> {
    pub cluster: &'a str,
    pub claims: &'a [DesiredClaimSize],
}

impl StepBehavior for ExpandPvcsStep<'_> {
    fn limits(&self) -> Limits {
        limits(KUBELET_SECONDS)
    }

    fn queries(&self, _: &Observation) -> Vec<Query> {
        vec![ask_claims(self.cluster), ask_pods(self.cluster)]
    }

    fn assess(&self, seen: &Observation) -> Assessment {
        let view = ObservationReader::new(seen);
        let pods = view.pods(self.cluster).ok();
        let is_down = |pod: &str| pods.is_some_and(|pods| volumes::is_down(pod, pods));
        let expansion = volumes::expand(self.claims, view.claims(self.cluster)?, is_down);
        Ok(verdict::map(expansion, Command::GrowClaim))
    }
}

/// Deletes a StatefulSet with another volume size, orphaning its pods.
pub(crate) struct OrphanPodsStep<'a> {
    pub cluster: &'a str,
    pub stateful_set: &'a str,
    pub mebibytes: u64,
}

impl StepBehavior for OrphanPodsStep<'_> {
    fn queries(&self, _: &Observation) -> Vec<Query> {
        Vec::from([ask_pods, ask_claims, ask_stateful_sets].map(|ask| ask(self.cluster)))
    }

    fn assess(&self, seen: &Observation) -> Assessment {
        let view = ObservationReader::new(seen);
        let sets = view.stateful_sets(self.cluster)?;
        let Some(set) = sets.iter().find(|set| set.name == self.stateful_set) else {
            return Ok(Verdict::Done);
        };
        let (pods, claims) = (view.pods(self.cluster)?, view.claims(self.cluster)?);
        let is_down = volumes::has_pod_down(set, pods);
        Ok(volumes::orphan(set, self.mebibytes, pods, claims, is_down))
    }
}
