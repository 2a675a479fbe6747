//! Resizes running pods in place, without a restart, if more CPU or memory is the only change.
//!
//! A resized pod is labeled as up to date. Only then does it get new settings, so `maxmemory` never exceeds the real limit.

use k8s_openapi::api::core::v1::PodTemplateSpec;

use super::revisions::{NEXT_TEMPLATE, SKIPPED_TEMPLATE, ignore_hook_image, runs_hook_image};
use crate::objects::{ObjectMetadataAccess, REVISION, is_ready};
use crate::resources::{ResourcesByContainer, amounts};
use crate::rollout::HelmRollout;
use crate::snapshot::ReleaseObjectSnapshot;
use crate::steps::{ObjectKind, TargetObject};

/// Returns the new resources of each container, or `None` unless the templates differ only by more
/// CPU or memory.
fn growth(old: &PodTemplateSpec, new: &PodTemplateSpec) -> Option<ResourcesByContainer> {
    let (mut grown, mut new, mut changed) = (old.clone(), new.clone(), ResourcesByContainer::new());
    let (own, wanted) = (grown.spec.as_mut()?, new.spec.as_mut()?);
    // Ignore the grace period, which the chart derives from the memory limit. It cannot change in
    // place, and applies from the next restart.
    own.termination_grace_period_seconds = wanted.termination_grace_period_seconds;
    for spec in [&mut *own, &mut *wanted] {
        ignore_hook_image(spec);
        // The chart's init containers have the resources of the server, and have ended.
        let init = spec.init_containers.iter_mut().flatten();
        for container in init.filter(|container| runs_hook_image(container)) {
            container.resources = None;
        }
    }
    for (container, wanted) in own
        .containers
        .iter_mut()
        .zip(&wanted.containers)
        .filter(|(old, new)| old.resources != new.resources)
    {
        let (before, after) = (
            amounts(container.resources.as_ref()?),
            amounts(wanted.resources.as_ref()?),
        );
        let is_allowed = |(key, amount): (&(bool, &str), _)| {
            amount == &before[key] || (amount > &before[key] && ["cpu", "memory"].contains(&key.1))
        };
        (before.keys().eq(after.keys()) && after.iter().all(is_allowed)).then_some(())?;
        container.resources.clone_from(&wanted.resources);
        changed.insert(container.name.clone(), wanted.resources.clone()?);
    }
    (grown == new && !changed.is_empty()).then_some(changed)
}

/// Returns the ready pods that only need more CPU or memory, each with the revision label that it
/// gets after the resize.
pub(crate) fn targets(rollout: &HelmRollout, live: &ReleaseObjectSnapshot) -> Vec<TargetObject> {
    let due = live.outdated().filter(|(set, pod, _)| {
        rollout.rendering.resizes_pods && rollout.workload(*set).is_some() && is_ready(pod)
    });
    let targets = due.filter_map(|(_, pod, next)| {
        let resources = growth(
            live.templates.get(pod.label(REVISION))?,
            live.templates.get(next)?,
        )?;
        Some(TargetObject {
            labels: [(REVISION.to_owned(), next.to_owned())].into(),
            resources,
            // Remove the skipped-template annotation, because the resized pod no longer matches
            // that template.
            ..TargetObject::new(ObjectKind::Pod, pod)
                .annotated(SKIPPED_TEMPLATE, None)
                .annotated(NEXT_TEMPLATE, None)
        })
    });
    targets.collect()
}

#[cfg(test)]
mod tests {
    use serde_json::{Value, json};

    use super::*;
    use crate::objects::parse;

    #[test]
    fn only_the_charts_own_init_containers_need_not_grow() {
        let pod = |command: &str, hook: &str, memory: &str| {
            let resources = json!({"limits": {"memory": memory}});
            let init = json!({"name": "program", "image": hook, "args": [command], "resources": resources});
            parse(
                json!({"spec": {"initContainers": [init], "containers": [{"name": "server", "resources": resources}]}}),
            )
        };
        for (command, hook, expected) in [
            ("place", "1", true),
            ("own", "2", true),
            ("other", "1", false),
        ] {
            let grown = growth(&pod(command, "1", "1Gi"), &pod(command, hook, "2Gi"));
            let names = grown.map(|it| it.into_keys().collect::<Vec<_>>());
            assert_eq!(
                names,
                expected.then(|| vec!["server".to_owned()]),
                "{command}"
            );
        }
    }

    #[test]
    fn only_more_cpu_or_memory_is_a_growth() {
        let pod = |image: &str, limits: Value| {
            parse(
                json!({"spec": {"containers": [{"name": "server", "image": image, "resources": {"limits": limits}}]}}),
            )
        };
        let old = pod("a", json!({"memory": "1Gi", "ephemeral-storage": "1Gi"}));
        for (image, limits, expected) in [
            (
                "a",
                json!({"memory": "1500Mi", "ephemeral-storage": "1Gi"}),
                true,
            ),
            (
                "b",
                json!({"memory": "2Gi", "ephemeral-storage": "1Gi"}),
                false,
            ),
            (
                "a",
                json!({"memory": "512Mi", "ephemeral-storage": "1Gi"}),
                false,
            ),
            (
                "a",
                json!({"memory": "2Gi", "ephemeral-storage": "2Gi"}),
                false,
            ),
            (
                "a",
                json!({"memory": "2Gi", "ephemeral-storage": "1Gi", "cpu": "1"}),
                false,
            ),
            (
                "a",
                json!({"memory": "1Gi", "ephemeral-storage": "1Gi"}),
                false,
            ),
        ] {
            assert_eq!(
                growth(&old, &pod(image, limits.clone())).is_some(),
                expected,
                "{image} {limits}"
            );
        }
    }
}
