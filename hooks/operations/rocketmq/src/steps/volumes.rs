//! Expands PVCs, and deletes StatefulSets so that Helm can recreate them with the new size.

use midships_client_kubernetes::growth::DesiredClaimSize;
use midships_client_kubernetes::inventory::ReleaseInventory;
use midships_engine::step::Verdict;
use midships_operations_workloads::verdict::{self, wait};
use midships_operations_workloads::volumes;

use super::condition::{Assessment, StepBehavior};
use crate::health;
use crate::query::Observation;
use crate::view::{ObservationReader, ask_claims};
use crate::vocabulary::{Command, Query};

/// Raises the storage requests of PVCs, and waits until the volumes have grown.
pub(crate) struct ExpandPvcsStep<'a> {
    pub cluster: &'a str,
    pub claims: &'a [DesiredClaimSize],
}

impl StepBehavior for ExpandPvcsStep<'_> {
    /// The timeout allows for a cloud volume, which takes minutes to grow, whereas a file system
    /// takes seconds.
    fn seconds(&self) -> u64 {
        900
    }

    fn queries(&self, _: bool, _: ObservationReader<'_>) -> Vec<Query> {
        vec![ask_claims(self.cluster)]
    }

    fn assess(&self, seen: &Observation) -> Assessment {
        let expansion = match ObservationReader::new(seen).claims(self.cluster) {
            Ok(found) => volumes::expand(self.claims, found, |_| false),
            Err(unanswered) => wait(unanswered.why),
        };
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
    fn queries(&self, _: bool, view: ObservationReader<'_>) -> Vec<Query> {
        let mut wanted = health::queries(self.cluster, view);
        wanted.push(ask_claims(self.cluster));
        wanted
    }

    fn assess(&self, seen: &Observation) -> Assessment {
        assess_orphaning(self.cluster, self.stateful_set, self.mebibytes, seen)
            .or_else(|unanswered| Ok(wait(unanswered.why)))
    }
}

fn assess_orphaning(
    cluster: &str,
    stateful_set: &str,
    mebibytes: u64,
    seen: &Observation,
) -> Assessment {
    let view = ObservationReader::new(seen);
    let sets = view.stateful_sets(cluster)?;
    let Some(set) = sets.iter().find(|set| set.name == stateful_set) else {
        return Ok(Verdict::Done);
    };
    let (pods, claims) = (view.pods(cluster)?, view.claims(cluster)?);
    let needs_new_values = view
        .inventory(cluster)
        .is_ok_and(|found| only_lacks_failing_pods(found, stateful_set, mebibytes));
    Ok(volumes::orphan(
        set,
        mebibytes,
        pods,
        claims,
        needs_new_values,
    ))
}

/// Whether every bound PVC is large enough and every pod is either ready or failing. Only the new values can fix a failing pod.
fn only_lacks_failing_pods(inventory: &ReleaseInventory, set: &str, mebibytes: u64) -> bool {
    let is_fine = |pod: String| {
        let is_ready = inventory
            .member(&pod)
            .is_some_and(|found| found.pod.ready && !found.pod.terminating);
        let is_grown = inventory.volume(&pod).is_none_or(|found| {
            found.is_blank || DesiredClaimSize::of(&pod, mebibytes).is_there(&found.claim)
        });
        is_grown && (is_ready || inventory.is_failing(&pod))
    };
    inventory
        .workload(set)
        .is_some_and(|workload| workload.pods().all(is_fine))
}
