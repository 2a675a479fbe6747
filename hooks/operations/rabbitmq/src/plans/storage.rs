//! Immutable fields, volume expansion and StatefulSet resets.

use midships_client_kubernetes::growth::{DesiredClaimSize, ResizedStatefulSet};
use midships_client_kubernetes::{DataVolume, StatefulSet};
use midships_engine::step::PlanningOutcome;
use midships_model::fields::{Storage, StorageMode};
use midships_model::view::ReleaseValues;
use midships_operations_workloads::reset::StatefulSetResets;
use midships_operations_workloads::volumes::{self, ExpansionPlanner};
use serde_json::json;

use super::{NOTHING, Plan, PlanContext};
use crate::cluster::{PendingReason, refuse};
use crate::steps::StepGoal;
use crate::steps::storage::{ExpandPvcsStep, OrphanPodsStep, ResetStatefulSetStep};

pub(crate) fn check_immutable(context: &PlanContext<'_>) -> Plan {
    let (values, cluster) = (&context.desired.values, &context.cluster);
    let changed = |field: &str, old: &str| {
        refuse(
            field,
            format!("the cluster was created with {old:?}, and this field is immutable"),
            format!("set `{field}` to {old:?}, or install a new release and migrate the messages"),
        )
    };
    // After a reinstall, the last applied `clusterDomain` may differ from the one in the node names
    // on the volumes. Check whether the desired domain matches those names.
    let is_original_domain = !cluster
        .matching(|report| report.record.node == cluster.names.node(report.ordinal))
        .is_empty();
    let applied = context.applied_values()?;
    let applied = ReleaseValues::of(&applied);
    for (field, old, wanted) in [
        (
            "clusterDomain",
            applied.cluster_domain(),
            &values.cluster_domain,
        ),
        (
            "authentication.username",
            applied.authentication().username(),
            &values.authentication.username,
        ),
    ] {
        if let Some(old) = old
            && old != wanted
            && !(field == "clusterDomain" && is_original_domain)
            && context.has_served()
        {
            return changed(field, old);
        }
    }
    let (Some(set), storage) = (cluster.set(), &values.persistence.storage) else {
        return NOTHING;
    };
    match &set.data {
        DataVolume::EmptyDir if storage.mode != StorageMode::EmptyDir => {
            changed("persistence.storage.mode", "EmptyDir")
        }
        DataVolume::Claim {
            class,
            access_modes,
            ..
        } if volumes::has_bound_claim(set, &cluster.claims()) => {
            let class = class.as_deref().unwrap_or_default();
            if storage.mode != StorageMode::StorageClass {
                changed("persistence.storage.mode", "StorageClass")
            } else if class != storage.class_name {
                changed("persistence.storage.className", class)
            } else if json!(access_modes) != json!([storage.access_mode]) {
                changed("persistence.storage.accessMode", &access_modes.concat())
            } else {
                NOTHING
            }
        }
        _ => NOTHING,
    }
}

impl ExpansionPlanner for PlanContext<'_> {
    type Step = StepGoal;

    fn wanted(&self, _: &StatefulSet) -> Option<(u64, &'static str)> {
        let size = &self.desired.values.persistence.storage.size;
        Some((size.mebibytes()?, "persistence.storage.size"))
    }

    fn expand(&self, claims: Vec<DesiredClaimSize>) -> StepGoal {
        ExpandPvcsStep { claims }.into()
    }

    fn orphan(&self, resized: &ResizedStatefulSet<'_>) -> StepGoal {
        let mebibytes = resized.after;
        OrphanPodsStep { mebibytes }.into()
    }
}

pub(crate) fn grow_volumes(context: &PlanContext<'_>) -> Plan {
    let (cluster, claims) = (&context.cluster, context.cluster.claims());
    let set = cluster
        .set()
        .filter(|set| volumes::has_bound_claim(set, &claims));
    if context.resized(set).is_empty() {
        return NOTHING;
    }
    match context.grow(set, &claims, (context.desired.revision, cluster.applied()?)) {
        PlanningOutcome::Steps(steps) => Ok(steps),
        PlanningOutcome::Refused(problem) => Err(PendingReason::Refused(problem)),
        _ => NOTHING,
    }
}

pub(crate) fn reset_stateful_set(context: &PlanContext<'_>) -> Plan {
    let PlanContext {
        desired, cluster, ..
    } = context;
    let volume = desired.values.persistence.storage.clone();
    let storage = Storage {
        mode: volume.mode,
        size: volume.size,
        class_name: volume.class_name,
        access_mode: volume.access_mode,
        on_scale_in: volume.on_scale_in,
        on_uninstall: volume.on_uninstall,
        host_path: String::new(),
        lost_nodes: Vec::new(),
        claims: volume.claims,
    };
    let mut reset = StatefulSetResets::default();
    reset.consider(
        cluster.inventory,
        desired.names.stateful_set.clone(),
        &storage,
        desired.template.as_ref(),
    );
    context.ensure(ResetStatefulSetStep {
        orphaned: reset.orphaned,
        unbound: reset.unbound,
    })
}
