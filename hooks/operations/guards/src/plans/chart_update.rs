//! Keeps an upgrade that changes only the chart version from restarting a server that would lose its data. Runs before the apply.

use midships_model::fields::StorageMode;

use super::revisions::{NEXT_TEMPLATE, SKIPPED_TEMPLATE};
use crate::objects::{DIGEST, ObjectMetadataAccess};
use crate::rollout::{DeclaredStatefulSet, HelmRollout};
use crate::snapshot::ReleaseObjectSnapshot;
use crate::steps::{ObjectKind, TargetObject};

impl HelmRollout {
    /// Whether a restart would lose the only copy of the data.
    pub(super) fn is_volatile(&self, workload: &DeclaredStatefulSet) -> bool {
        let is_unsaved = self.storage(workload).mode().is(StorageMode::EmptyDir)
            || (workload.component == "server" && self.desired.view().persistence().is_volatile());
        is_unsaved && workload.replicas == 1 && matches!(workload.component, "server" | "broker")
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
        (pod.status.as_ref()?.phase.as_deref()? == "Running" && new != set.annotation(DIGEST)).then(
            || {
                TargetObject::new(ObjectKind::Pod, pod)
                    .annotated(SKIPPED_TEMPLATE, Some(set.annotation(DIGEST)))
                    .annotated(NEXT_TEMPLATE, Some(new))
            },
        )
    });
    marks.collect()
}
