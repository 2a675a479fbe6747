//! Compares the CPU and memory of containers.

use std::collections::BTreeMap;

use k8s_openapi::api::core::v1::{Pod, ResourceRequirements};
use midships_model::fields::quantity::thousandths;

use crate::objects::spec;

/// Resource requirements by container name.
pub(crate) type ResourcesByContainer = BTreeMap<String, ResourceRequirements>;

/// Returns each quantity in thousandths, keyed by whether it is a limit and by resource name. Do
/// not treat a missing entry as zero: a missing limit means unlimited.
pub(crate) fn amounts(resources: &ResourceRequirements) -> BTreeMap<(bool, &str), Option<u128>> {
    let sides = [(false, &resources.requests), (true, &resources.limits)].into_iter();
    sides
        .flat_map(|(side, all)| {
            all.iter()
                .flatten()
                .map(move |(name, amount)| ((side, name.as_str()), thousandths(&amount.0)))
        })
        .collect()
}

/// Whether each container has the `wanted` quantities. Additional ones are ignored, because a
/// `LimitRange` may have added them.
fn has_amounts<'a>(
    wanted: &ResourcesByContainer,
    actual: impl Fn(&str) -> Option<&'a ResourceRequirements>,
) -> bool {
    wanted.iter().all(|(name, wanted)| {
        actual(name).map(amounts).is_some_and(|own| {
            amounts(wanted)
                .iter()
                .all(|(key, amount)| own.get(key) == Some(amount))
        })
    })
}

/// Whether the pod's spec has the `wanted` resources, which means that the resize has been
/// requested.
pub(crate) fn is_requested(pod: &Pod, wanted: &ResourcesByContainer) -> bool {
    has_amounts(wanted, |name| {
        spec(pod)
            .containers
            .iter()
            .find(|container| container.name == name)?
            .resources
            .as_ref()
    })
}

/// Whether the pod's status has the `wanted` resources, which means that the kubelet has finished
/// the resize.
pub(crate) fn is_applied(pod: &Pod, wanted: &ResourcesByContainer) -> bool {
    has_amounts(wanted, |name| {
        pod.status
            .as_ref()?
            .container_statuses
            .as_ref()?
            .iter()
            .find(|status| status.name == name)?
            .resources
            .as_ref()
    })
}
