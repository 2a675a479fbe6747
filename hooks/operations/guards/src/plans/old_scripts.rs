//! Keeps the ConfigMap from which Redis and RocketMQ pods of 0.7 and older run their scripts, for as long as one of them is left.
//!
//! With `lookup`, the chart does that itself. Without it, the chart omits the ConfigMap, and Argo CD would prune it. A kubelet that
//! restarts could then no longer mount it, and would neither probe nor restart those pods' containers.

use k8s_openapi::api::core::v1::ConfigMap;
use midships_client_kubernetes::objects::CLUSTER_LABEL;

use super::protection::{SYNC_OPTIONS, sync_options};
use crate::objects::ObjectMetadataAccess;
use crate::rollout::HelmRollout;
use crate::snapshot::ReleaseObjectSnapshot;
use crate::steps::{ObjectKind, TargetObject};

const COMPARE_OPTIONS: &str = "argocd.argoproj.io/compare-options";
/// Keeps the Application in sync although the ConfigMap is not pruned.
const IGNORE_EXTRANEOUS: &str = "IgnoreExtraneous";

/// The ConfigMap, unless it is the user's own of the same name.
fn find<'a>(rollout: &HelmRollout, live: &'a ReleaseObjectSnapshot) -> Option<&'a ConfigMap> {
    live.old_scripts.as_ref().filter(|map| {
        map.label(CLUSTER_LABEL) == rollout.desired.full_name
            && (map.data.as_ref())
                .is_some_and(|data| data.contains_key("start.sh") || data.contains_key("java.sh"))
    })
}

/// Before the apply, protects the ConfigMap from pruning if it is in use.
pub(crate) fn keep(rollout: &HelmRollout, live: &ReleaseObjectSnapshot) -> Vec<TargetObject> {
    let used =
        find(rollout, live).filter(|map| rollout.applied.is_some() && live.mounts(map.name()));
    let target = used.map(|map| {
        let others = map.annotation(COMPARE_OPTIONS).split(',');
        let others = others.filter(|option| !["", IGNORE_EXTRANEOUS].contains(&option.trim()));
        let options: Vec<_> = others.chain([IGNORE_EXTRANEOUS]).collect();
        TargetObject::new(ObjectKind::ConfigMap, map)
            .annotated(SYNC_OPTIONS, sync_options(map, true).as_deref())
            .annotated(COMPARE_OPTIONS, Some(&options.join(",")))
    });
    target.into_iter().collect()
}

/// Returns the ConfigMap for deletion. The step spares it while anything mounts it.
pub(crate) fn left_over(rollout: &HelmRollout, live: &ReleaseObjectSnapshot) -> Vec<TargetObject> {
    let target = find(rollout, live).map(|map| TargetObject::new(ObjectKind::ConfigMap, map));
    target.into_iter().collect()
}
