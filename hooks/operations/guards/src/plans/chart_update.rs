//! Keeps an upgrade that changes only the chart version from restarting servers, or failing on
//! their immutable volume claim templates. Runs before the manifests are applied.

use std::collections::BTreeSet;

use k8s_openapi::api::apps::v1::StatefulSet;
use midships_client_kubernetes::fields::main_container;
use midships_model::fields::StorageMode;

use super::revisions::SKIPPED_TEMPLATE;
use crate::objects::{DIGEST, ObjectMetadataAccess, spec};
use crate::rollout::{DeclaredStatefulSet, HelmRollout};
use crate::snapshot::ReleaseObjectSnapshot;
use crate::steps::{ObjectKind, TargetObject};

impl HelmRollout {
    /// Whether a restart would lose the only copy of the data.
    fn is_volatile(&self, workload: &DeclaredStatefulSet) -> bool {
        let is_unsaved = self.storage(workload).mode().is(StorageMode::EmptyDir)
            || (workload.component == "server" && self.desired.view().persistence().is_volatile());
        is_unsaved && workload.replicas == 1 && matches!(workload.component, "server" | "broker")
    }

    /// Returns the JSON pointer to the `className` value, if the StatefulSet was created before the
    /// chart honored `global.storageClass`. The pre-upgrade checks must not treat that as a change
    /// of StorageClass. Returns `None` once the manifests are applied.
    #[must_use]
    pub fn new_class_field(&self, set: &StatefulSet) -> Option<String> {
        let pointer = format!("/{}/storage/className", self.workload(set)?.section());
        let claim = set
            .spec
            .as_ref()?
            .volume_claim_templates
            .as_ref()?
            .first()?
            .spec
            .as_ref()?;
        let is_global = self
            .rendering
            .legacy
            .as_ref()?
            .values
            .contains_key(&pointer);
        (self.applied.is_some() && is_global && claim.storage_class_name.is_none())
            .then_some(pointer)
    }
}

/// Annotates the running pods that hold the only copy of their data, so that the post-upgrade Job
/// labels them as up to date instead of restarting them.
pub(crate) fn skip_restarts(
    rollout: &HelmRollout,
    live: &ReleaseObjectSnapshot,
) -> Vec<TargetObject> {
    let is_chart_update = rollout.updated_chart().is_some();
    let marks = live.members().filter_map(|(set, pod)| {
        let workload = rollout
            .workload(set)
            .filter(|workload| is_chart_update && rollout.is_volatile(workload))?;
        let new = rollout.desired.templates.get(workload.component)?;
        (pod.status.as_ref()?.phase.as_deref()? == "Running" && new != set.annotation(DIGEST))
            .then(|| TargetObject::new(ObjectKind::Pod, pod).annotated(SKIPPED_TEMPLATE, Some(new)))
    });
    marks.collect()
}

/// Annotates pods with the digest of their current template, before an upgrade from a chart version
/// with different startup probes. That version's hook cannot detect that the pods need no restart,
/// so only this annotation keeps them running after a revert.
pub(crate) fn allow_revert(
    rollout: &HelmRollout,
    live: &ReleaseObjectSnapshot,
) -> Vec<TargetObject> {
    let old = rollout
        .applied
        .as_ref()
        .and_then(|applied| applied.desired.as_ref());
    let is_due = rollout.rendering.keeps_pods
        && old.is_some_and(|old| {
            let product = midships_model::charts::product(&old.chart);
            let mut changes = product.iter().flat_map(|product| product.probes_changed_in);
            changes
                .any(|&minor| !old.has_hook_since(minor) && rollout.desired.has_hook_since(minor))
        });
    if !is_due {
        return Vec::new();
    }
    let outdated: BTreeSet<_> = live.outdated().map(|(_, pod, _)| pod.uid()).collect();
    let marks = live.members().filter_map(|(set, pod)| {
        let workload = rollout
            .workload(set)
            .filter(|workload| !rollout.is_volatile(workload))?;
        let digest = set.annotation(DIGEST);
        let has_probe = main_container(spec(pod))?.startup_probe.is_some();
        let is_current = !outdated.contains(pod.uid());
        (has_probe && is_current && rollout.desired.templates.get(workload.component)? != digest)
            .then(|| {
                TargetObject::new(ObjectKind::Pod, pod).annotated(SKIPPED_TEMPLATE, Some(digest))
            })
    });
    marks.collect()
}

/// Selects the StatefulSets to delete while orphaning their pods, because their volume claim
/// template is immutable and gains a StorageClass. Existing PVCs keep their StorageClass.
pub(crate) fn replace_claim_templates(
    rollout: &HelmRollout,
    live: &ReleaseObjectSnapshot,
) -> Vec<TargetObject> {
    let sets = live
        .sets
        .iter()
        .filter(|set| rollout.new_class_field(set).is_some());
    sets.map(|set| TargetObject::new(ObjectKind::StatefulSet, set))
        .collect()
}
