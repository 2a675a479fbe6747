//! Selects the PVCs to delete. For `onScaleIn: Delete`, Kubernetes' own policy would also delete those of pods that no hook has drained.

use std::collections::BTreeSet;

use k8s_openapi::api::core::v1::PersistentVolumeClaim;

use crate::objects::Object;
use crate::rollout::{Rollout, Workload};
use crate::snapshot::Snapshot;
use crate::steps::{DRAINED, Kind, Target};

/// The PVCs of the desired StatefulSets, each between its StatefulSet and its ordinal.
pub fn of_members<'a>(
    rollout: &'a Rollout,
    live: &'a Snapshot,
) -> impl Iterator<Item = (&'a Workload, &'a PersistentVolumeClaim, usize)> {
    live.claims.iter().filter_map(|claim| {
        rollout.workloads.iter().find_map(|workload| {
            Some((
                workload,
                claim,
                claim.ordinal(&format!("data-{}", workload.name))?,
            ))
        })
    })
}

/// The same PVCs, each with whether the revision removes its pod and asks to delete it.
fn own<'a>(
    rollout: &'a Rollout,
    live: &'a Snapshot,
) -> impl Iterator<Item = (&'a PersistentVolumeClaim, bool)> {
    of_members(rollout, live).map(|(workload, claim, ordinal)| {
        let is_deleted = rollout.storage(workload)["onScaleIn"] == "Delete";
        (claim, is_deleted && ordinal >= workload.replicas)
    })
}

/// Marks the PVCs of drained pods, and removes the mark from those that stay after all. A pod that was not `present` has not been
/// drained, so its PVC may hold the only copy of some data.
pub fn mark(rollout: &Rollout, live: &Snapshot, present: &BTreeSet<String>) -> Vec<Target> {
    let marks = own(rollout, live).map(|(claim, is_removed)| {
        let was_present = claim
            .name()
            .strip_prefix("data-")
            .is_some_and(|pod| present.contains(pod));
        let is_drained = is_removed && (was_present || claim.annotation(DRAINED) == "true");
        Target::new(Kind::Claim, claim).annotated(DRAINED, is_drained.then_some("true"))
    });
    marks.collect()
}

/// The PVCs that the revision asks to delete. The step deletes only marked ones.
pub fn removed(rollout: &Rollout, live: &Snapshot) -> Vec<Target> {
    own(rollout, live)
        .filter(|(_, is_removed)| *is_removed)
        .map(|(claim, _)| Target::new(Kind::Claim, claim))
        .collect()
}

/// The PVCs that a first install would reuse. The step deletes only blank ones, which may name a StorageClass that does not exist.
pub fn of_workloads(rollout: &Rollout, live: &Snapshot) -> Vec<Target> {
    own(rollout, live)
        .map(|(claim, _)| Target::new(Kind::Claim, claim))
        .collect()
}
