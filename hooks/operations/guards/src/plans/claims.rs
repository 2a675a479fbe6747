//! Selects the PVCs to delete. The hook implements `onScaleIn: Delete` itself, because Kubernetes'
//! PVC retention policy would also delete the PVCs of pods that were never drained.

use std::collections::BTreeSet;

use k8s_openapi::api::core::v1::PersistentVolumeClaim;
use midships_model::fields::PvcRetention;

use crate::objects::ObjectMetadataAccess;
use crate::rollout::{DeclaredStatefulSet, HelmRollout};
use crate::snapshot::ReleaseObjectSnapshot;
use crate::steps::{DRAINED, ObjectKind, TargetObject};

/// Returns the PVCs of the desired StatefulSets, as tuples of StatefulSet, PVC and pod ordinal.
pub(crate) fn of_members<'a>(
    rollout: &'a HelmRollout,
    live: &'a ReleaseObjectSnapshot,
) -> impl Iterator<Item = (&'a DeclaredStatefulSet, &'a PersistentVolumeClaim, usize)> {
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

/// Returns the PVCs of the desired StatefulSets, each with a flag that is true if the revision
/// removes its pod and sets `onScaleIn: Delete`.
fn claims_with_removal_flag<'a>(
    rollout: &'a HelmRollout,
    live: &'a ReleaseObjectSnapshot,
) -> impl Iterator<Item = (&'a PersistentVolumeClaim, bool)> {
    of_members(rollout, live).map(|(workload, claim, ordinal)| {
        let is_deleted = rollout
            .storage(workload)
            .on_scale_in()
            .is(PvcRetention::Delete);
        (claim, is_deleted && ordinal >= workload.replicas)
    })
}

/// Annotates the PVCs of drained pods for deletion, and removes the annotation from PVCs that are
/// no longer being removed. A pod that is not in `present` has not been drained, so its PVC may
/// hold the only copy of some data and is not annotated.
pub(crate) fn mark(
    rollout: &HelmRollout,
    live: &ReleaseObjectSnapshot,
    present: &BTreeSet<String>,
) -> Vec<TargetObject> {
    let marks = claims_with_removal_flag(rollout, live).map(|(claim, is_removed)| {
        let was_present = claim
            .name()
            .strip_prefix("data-")
            .is_some_and(|pod| present.contains(pod));
        let is_drained = is_removed && (was_present || claim.annotation(DRAINED) == "true");
        TargetObject::new(ObjectKind::Claim, claim).annotated(DRAINED, is_drained.then_some("true"))
    });
    marks.collect()
}

/// Returns the PVCs of the pods that a scale-in with `onScaleIn: Delete` removes. The deletion step
/// deletes only those with the `midships/drained` annotation.
pub(crate) fn removed(rollout: &HelmRollout, live: &ReleaseObjectSnapshot) -> Vec<TargetObject> {
    claims_with_removal_flag(rollout, live)
        .filter(|(_, is_removed)| *is_removed)
        .map(|(claim, _)| TargetObject::new(ObjectKind::Claim, claim))
        .collect()
}

/// Returns the PVCs that a first install would reuse. The step deletes only those that were never
/// bound: they hold no data, and may name a StorageClass that does not exist.
pub(crate) fn of_workloads(
    rollout: &HelmRollout,
    live: &ReleaseObjectSnapshot,
) -> Vec<TargetObject> {
    claims_with_removal_flag(rollout, live)
        .map(|(claim, _)| TargetObject::new(ObjectKind::Claim, claim))
        .collect()
}
