//! Deletes what a failed revision left behind, so that Helm can apply corrected values.
//!
//! Helm 3 patches from the last successful revision, so it keeps a field that only a failed one added, such as a wrong `nodeSelector`.
//! A wrong StorageClass cannot be patched at all.

use midships_client_kubernetes::DataVolume;
use midships_client_kubernetes::inventory::{
    ObservedStatefulSet, ReleaseInventory, WorkloadChange,
};
use midships_engine::step::Verdict;
use midships_model::fields::{ByteQuantity, Storage, StorageMode};
use serde_json::json;

use crate::verdict::{act, wait};

/// The StatefulSets to delete before Helm applies a revision.
#[derive(Clone, Debug, Default, Eq, PartialEq)]
pub struct StatefulSetResets {
    /// The StatefulSets to delete while their pods keep running.
    pub orphaned: Vec<String>,
    /// The StatefulSets to delete with their pods and PVCs. This requires that no PVC is bound, so
    /// no data is lost.
    pub unbound: Vec<String>,
}

impl StatefulSetResets {
    /// Adds the StatefulSet `name` if Helm cannot patch it to the desired storage and template digest.
    pub fn consider(
        &mut self,
        inventory: &ReleaseInventory,
        name: String,
        storage: &Storage,
        template: Option<&String>,
    ) {
        let Some(workload) = inventory.workload(&name) else {
            // Even without a StatefulSet, delete its unbound PVCs. An interrupted run or a scale-in
            // may have left PVCs of the wrong StorageClass.
            self.unbound.push(name);
            return;
        };
        let data = &workload.set.data;
        if changed_storage_field(data, storage).is_none() {
            if needs_clean_template(inventory, workload, template) {
                self.orphaned.push(name);
            }
        } else if matches!(data, DataVolume::Claim { .. })
            && blank_claims(&name, inventory).is_some()
        {
            // Delete the StatefulSet only if none of its PVCs can have data. Otherwise it stays, so
            // that Kubernetes rejects the storage change.
            self.unbound.push(name);
        }
    }
}

/// Whether a pod of the StatefulSet is missing, Pending or crash-looping.
#[must_use]
pub fn has_failing_pod(inventory: &ReleaseInventory, workload: &ObservedStatefulSet) -> bool {
    workload.pods().any(|pod| inventory.is_failing(&pod))
}

/// Whether a StatefulSet must be deleted, orphaning its pods, so that Helm recreates it with the
/// pod template whose digest is `template`.
#[must_use]
pub fn needs_clean_template(
    inventory: &ReleaseInventory,
    workload: &ObservedStatefulSet,
    template: Option<&String>,
) -> bool {
    // Keep a HostPath StatefulSet that has a missing pod, because it holds the only record of the
    // node with that pod's data.
    let loses_pin = matches!(workload.set.data, DataVolume::HostPath { .. })
        && workload.pods().any(|pod| inventory.member(&pod).is_none());
    // Look for a failing pod in every component, not only this one. One failing pod stops the
    // upgrade before the pods of other components are restarted with their new templates.
    let has_failed = inventory
        .workloads
        .iter()
        .any(|other| has_failing_pod(inventory, other));
    has_failed && !loses_pin && workload.set.template.as_ref() != template
}

/// Evaluates the deletion of the StatefulSets in a [`StatefulSetResets`].
#[must_use]
pub fn assess(
    orphaned: &[String],
    unbound: &[String],
    inventory: &ReleaseInventory,
) -> Verdict<WorkloadChange> {
    let set = |name: &String| Some(inventory.workload(name)?.set.clone());
    if let Some(set) = orphaned
        .iter()
        .chain(unbound)
        .filter_map(set)
        .find(|set| set.deleting)
    {
        return wait(format!("StatefulSet {} is being deleted", set.name));
    }
    let mut changes: Vec<WorkloadChange> = orphaned
        .iter()
        .filter_map(set)
        .map(WorkloadChange::OrphanPods)
        .collect();
    for name in unbound {
        if let Some(claims) = blank_claims(name, inventory) {
            // Delete the StatefulSet first, and its PVCs once it is gone. Otherwise it would
            // recreate them.
            changes.extend(set(name).map_or(claims, |set| vec![WorkloadChange::DeleteSet(set)]));
        }
    }
    act(
        changes,
        "deleting StatefulSets and unbound PVCs for Helm to recreate; running pods and bound PVCs are kept",
    )
}

/// The deletions of a StatefulSet's PVCs, or `None` if one of them may have data.
fn blank_claims(set: &str, inventory: &ReleaseInventory) -> Option<Vec<WorkloadChange>> {
    let is_scheduled = |pod: String| {
        inventory
            .member(&pod)
            .is_some_and(|member| member.pod.node.is_some())
    };
    if inventory
        .workload(set)
        .is_some_and(|workload| workload.pods().any(is_scheduled))
    {
        return None;
    }
    let prefix = format!("data-{set}-");
    let volumes = inventory
        .volumes
        .iter()
        .filter(|volume| volume.claim.name.starts_with(&prefix));
    volumes
        .map(|volume| {
            volume
                .is_blank
                .then(|| WorkloadChange::DeleteClaim(volume.claim.clone()))
        })
        .collect()
}

/// Returns the first field of `storage` that differs from a StatefulSet's data volume: `mode`,
/// `hostPath`, `className`, `size` or `accessMode`, in that order.
#[must_use]
pub fn changed_storage_field(data: &DataVolume, storage: &Storage) -> Option<&'static str> {
    match (data, storage.mode) {
        (
            DataVolume::Claim {
                size,
                class,
                access_modes,
            },
            StorageMode::StorageClass,
        ) => {
            if class.as_deref().unwrap_or_default() != storage.class_name {
                Some("className")
            } else if ByteQuantity(size.clone()).mebibytes() != storage.size.mebibytes() {
                Some("size")
            } else {
                (json!(access_modes) != json!([storage.access_mode])).then_some("accessMode")
            }
        }
        (DataVolume::HostPath { path }, StorageMode::HostPath) => {
            (*path != storage.host_path).then_some("hostPath")
        }
        (DataVolume::EmptyDir, StorageMode::EmptyDir) => None,
        _ => Some("mode"),
    }
}
