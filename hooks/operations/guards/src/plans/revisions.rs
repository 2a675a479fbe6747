//! Labels pods as up to date if only a new chart version has changed their template. They get the
//! new template at their next restart.

use k8s_openapi::api::core::v1::{Container, PodSpec, PodTemplateSpec};

use crate::objects::{DIGEST, ObjectMetadataAccess, REVISION, is_ready, template};
use crate::rollout::HelmRollout;
use crate::snapshot::ReleaseObjectSnapshot;
use crate::steps::{ObjectKind, TargetObject};

/// The pod annotation with the digest of the template that a pod had before an upgrade spared it. A rollback to that needs no restart.
pub(crate) const SKIPPED_TEMPLATE: &str = "midships/skipped-template";
/// The pod annotation with the digest of the template for which an upgrade spares the pod.
pub(crate) const NEXT_TEMPLATE: &str = "midships/next-template";
/// The pod annotation that lets Cluster Autoscaler evict a pod with temporary volumes. It can be
/// set on a running pod, so it needs no restart.
const SCALE_DOWN: &str = "cluster-autoscaler.kubernetes.io/safe-to-evict-local-volumes";
/// The pod label that a `NetworkPolicy` selects. It can be set on a running pod too.
const CHECKS_DEFAULTS: &str = "midships/checks-defaults";
/// The subcommands with which server pods run the hook image.
const HOOK_COMMANDS: [&str; 4] = ["own", "place", "rabbitmq-agent", "service-address"];

fn containers(spec: &mut PodSpec) -> impl Iterator<Item = &mut Container> {
    spec.init_containers
        .iter_mut()
        .flatten()
        .chain(&mut spec.containers)
}

/// Whether a container runs the hook image.
pub(super) fn runs_hook_image(container: &Container) -> bool {
    let command = container.args.iter().flatten().next();
    command.is_some_and(|command| HOOK_COMMANDS.contains(&command.as_str()))
}

pub(super) fn ignore_hook_image(spec: &mut PodSpec) {
    for container in containers(spec).filter(|container| runs_hook_image(container)) {
        (container.image, container.image_pull_policy) = (None, None);
    }
}

/// Removes what is not worth the only copy of a server's data: the probes, and the spelling of the default registry.
fn ignore_probes_and_spelling(spec: &mut PodSpec) {
    for container in containers(spec) {
        (
            container.startup_probe,
            container.liveness_probe,
            container.readiness_probe,
        ) = Default::default();
        if let Some(image) = &mut container.image {
            *image = image
                .trim_start_matches("docker.io/")
                .trim_start_matches("library/")
                .to_owned();
        }
    }
}

/// Removes the [`SCALE_DOWN`] annotation from a template, and returns it.
fn take_scale_down(template: &mut PodTemplateSpec) -> Option<String> {
    let metadata = template.metadata.get_or_insert_default();
    let annotations = metadata.annotations.get_or_insert_default();
    annotations.remove(SCALE_DOWN)
}

fn is_equivalent(mut templates: [PodTemplateSpec; 2], is_volatile: bool) -> bool {
    // Two StatefulSet revisions always differ. If their pod templates parse as equal, the
    // difference is in a field that this program does not know, so they do not count as equivalent.
    let differs = templates[0] != templates[1];
    for template in &mut templates {
        take_scale_down(template);
        let metadata = template.metadata.get_or_insert_default();
        metadata
            .labels
            .get_or_insert_default()
            .remove(CHECKS_DEFAULTS);
        // A new preStop hook would not even run in the restart that brings it.
        for container in template.spec.iter_mut().flat_map(containers) {
            container.lifecycle = None;
        }
        template.spec.iter_mut().for_each(ignore_hook_image);
        if is_volatile {
            template
                .spec
                .iter_mut()
                .for_each(ignore_probes_and_spelling);
        }
    }
    differs && templates[0] == templates[1]
}

/// Returns the outdated pods that need no restart, each with its new revision label.
pub(crate) fn relabel(rollout: &HelmRollout, live: &ReleaseObjectSnapshot) -> Vec<TargetObject> {
    let kept = live.outdated().filter(|(set, pod, next)| {
        let is_skipped = [SKIPPED_TEMPLATE, NEXT_TEMPLATE].iter().any(|key| {
            !pod.annotation(key).is_empty() && pod.annotation(key) == set.annotation(DIGEST)
        });
        // Compare the templates only for a ready pod, because an unready pod may need the new
        // template to recover.
        let templates = live
            .templates
            .get(pod.label(REVISION))
            .zip(live.templates.get(*next))
            .filter(|_| is_ready(pod));
        rollout.rendering.keeps_pods
            && rollout.workload(*set).is_some_and(|workload| {
                is_skipped
                    || templates.is_some_and(|(old, new)| {
                        is_equivalent([old.clone(), new.clone()], rollout.is_volatile(workload))
                    })
            })
    });
    let targets = kept.map(|(set, pod, next)| {
        let mut target = TargetObject::new(ObjectKind::Pod, pod);
        target.labels.insert(REVISION.to_owned(), next.to_owned());
        let wanted = template(set);
        if let value @ "true" = wanted.label(CHECKS_DEFAULTS) {
            target
                .labels
                .insert(CHECKS_DEFAULTS.to_owned(), value.to_owned());
        }
        match wanted.annotation(SCALE_DOWN) {
            value if value == pod.annotation(SCALE_DOWN) => target,
            value => target.annotated(SCALE_DOWN, Some(value).filter(|it| !it.is_empty())),
        }
    });
    targets.collect()
}

/// Returns the snapshot as it will be after the pods that need no restart are labeled as up to
/// date, so that the checks see only real restarts.
#[must_use]
pub fn assume_relabeled(
    rollout: &HelmRollout,
    mut live: ReleaseObjectSnapshot,
) -> ReleaseObjectSnapshot {
    for target in relabel(rollout, &live) {
        if let Some(pod) = live.pods.iter_mut().find(|pod| pod.uid() == target.uid) {
            pod.metadata
                .labels
                .get_or_insert_default()
                .extend(target.labels);
        }
    }
    live
}

#[cfg(test)]
mod tests {
    use serde_json::{Value, json};

    use super::*;
    use crate::objects::parse;

    fn pod(server: &str, hook: &str) -> Value {
        json!({"spec": {"containers": [{"image": server}, {"image": hook, "args": ["rabbitmq-agent"]}]}})
    }

    fn same(old: Value, new: Value) -> bool {
        is_equivalent([parse(old), parse(new)], false)
    }

    #[test]
    fn only_the_hook_image_may_differ() {
        for (image, expected) in [
            ("redis:7", true),
            ("redis:8", false),
            ("docker.io/library/redis:7", false),
        ] {
            assert_eq!(
                same(pod("redis:7", "1"), pod(image, "2")),
                expected,
                "{image}"
            );
        }
        let mut newer = pod("redis:7", "1");
        newer["spec"]["fieldOfALaterKubernetes"] = json!(true);
        assert!(!same(pod("redis:7", "1"), newer));
    }

    #[test]
    fn a_new_pod_program_restarts_nothing_but_a_new_owner_does() {
        let pod = |image: &str, policy: &str, owner: &str| {
            let container =
                |args: [&str; 2]| json!({"image": image, "imagePullPolicy": policy, "args": args});
            json!({"spec": {"initContainers": [container(["own", owner]), container(["place", "/scripts"])], "containers": []}})
        };
        let old = || pod("hook:1", "Never", "999:999");
        assert!(same(old(), pod("hook:2", "IfNotPresent", "999:999")));
        assert!(!same(old(), pod("hook:2", "Never", "1000:999")));
    }

    #[test]
    fn the_only_copy_is_not_restarted_for_probes_or_the_spelling_of_its_image() {
        let old = json!({"spec": {"containers": [{"image": "library/redis:7", "startupProbe": {"periodSeconds": 2}}]}});
        for (image, expected) in [
            ("docker.io/library/redis:7", true),
            ("docker.io/library/redis:8", false),
            ("mirror/redis:7", false),
        ] {
            let new = json!({"spec": {"containers": [{"image": image, "startupProbe": {"periodSeconds": 1}}]}});
            assert!(!same(old.clone(), new.clone()));
            assert_eq!(
                is_equivalent([parse(old.clone()), parse(new)], true),
                expected,
                "{image}"
            );
        }
    }

    #[test]
    fn only_the_autoscaler_annotation_may_differ() {
        for (key, expected) in [(SCALE_DOWN, true), ("other", false)] {
            let new = json!({"metadata": {"annotations": {key: "tmp"}}});
            assert_eq!(same(json!({}), new), expected);
        }
    }
}
