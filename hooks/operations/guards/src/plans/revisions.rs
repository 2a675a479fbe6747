//! Labels pods as up to date if only a new chart version has changed their template. They get the
//! new template at their next restart.

use k8s_openapi::api::core::v1::{Container, PodSpec, PodTemplateSpec};
use midships_model::input::LegacyDifferences;
use midships_model::view::ReleaseValues;
use serde_json::Value;

use crate::objects::{DIGEST, ObjectMetadataAccess, REVISION, is_ready, template};
use crate::rollout::HelmRollout;
use crate::snapshot::ReleaseObjectSnapshot;
use crate::steps::{ObjectKind, TargetObject};

/// The pod annotation with the digest of a pod template for which the pod must not be restarted.
pub(crate) const SKIPPED_TEMPLATE: &str = "midships/skipped-template";
/// The pod annotation that lets Cluster Autoscaler evict a pod with temporary volumes. It can be
/// set on a running pod, so it needs no restart.
const SCALE_DOWN: &str = "cluster-autoscaler.kubernetes.io/safe-to-evict-local-volumes";
/// The subcommands with which server pods run the hook image.
const HOOK_COMMANDS: [&str; 3] = ["place", "rabbitmq-agent", "service-address"];

fn containers(spec: &mut PodSpec) -> impl Iterator<Item = &mut Container> {
    spec.init_containers
        .iter_mut()
        .flatten()
        .chain(&mut spec.containers)
}

/// Normalizes startup probes so that templates of different chart versions compare equal. Each
/// probe gets a period of one second, as in charts since 0.4.0, and keeps its total time. A
/// RocketMQ broker's probe handler is cleared: since 0.5.0 a script replaces the master's TCP
/// probe, which makes no difference to a pod that has started.
pub(super) fn ignore_startup_period(spec: &mut PodSpec) {
    let broker = containers(spec).find(|container| container.name == "broker");
    if let Some(probe) = broker.and_then(|broker| broker.startup_probe.as_mut()) {
        (probe.exec, probe.tcp_socket, probe.timeout_seconds) = (None, None, None);
    }
    for probe in containers(spec).filter_map(|container| container.startup_probe.as_mut()) {
        if let (Some(period), Some(failures)) =
            (&mut probe.period_seconds, &mut probe.failure_threshold)
        {
            (*failures, *period) = (failures.saturating_mul(*period), 1);
        }
    }
}

fn ignore_chart_version(spec: &mut PodSpec) {
    ignore_startup_period(spec);
    for container in containers(spec) {
        if container
            .args
            .iter()
            .flatten()
            .next()
            .is_some_and(|command| HOOK_COMMANDS.contains(&command.as_str()))
        {
            container.image = None;
        }
    }
    // Ignore the list of keys in the TLS Secret's volume. Version 0.1.0 of the RabbitMQ chart set
    // it, and the server reads the same files without it.
    let volumes = spec
        .volumes
        .iter_mut()
        .flatten()
        .filter(|volume| volume.name == "certificates");
    for secret in volumes.filter_map(|volume| volume.secret.as_mut()) {
        secret.items = None;
    }
}

/// Removes the registry prefixes and pull Secrets that newer charts add through fully qualified
/// image names and `global` values.
fn ignore_new_defaults(spec: &mut PodSpec, legacy: &LegacyDifferences, values: &Value) {
    let registry = ReleaseValues::of(values)
        .image_registry()
        .filter(|_| legacy.values.contains_key("/imageRegistry"));
    let prefix = format!("{}/", registry.unwrap_or("docker.io"));
    for image in containers(spec).filter_map(|container| container.image.as_mut()) {
        *image = image
            .strip_prefix(&prefix)
            .unwrap_or(image)
            .trim_start_matches("library/")
            .to_owned();
    }
    if let Some(own) = legacy
        .values
        .get("/imagePullSecrets")
        .and_then(Value::as_array)
    {
        spec.image_pull_secrets
            .get_or_insert_default()
            .retain(|secret| own.iter().any(|name| *name == *secret.name));
    }
}

/// Removes the [`SCALE_DOWN`] annotation from a template, and returns it.
fn take_scale_down(template: &mut PodTemplateSpec) -> Option<String> {
    let metadata = template.metadata.get_or_insert_default();
    let annotations = metadata.annotations.get_or_insert_default();
    annotations.remove(SCALE_DOWN)
}

fn is_equivalent(mut templates: [PodTemplateSpec; 2], rollout: &HelmRollout) -> bool {
    // Two StatefulSet revisions always differ. If their pod templates parse as equal, the
    // difference is in a field that this program does not know, so they do not count as equivalent.
    let differs = templates[0] != templates[1];
    let has_user = templates.each_ref().map(|template| {
        template
            .spec
            .as_ref()?
            .security_context
            .as_ref()?
            .run_as_user
    });
    for template in &mut templates {
        take_scale_down(template);
    }
    for spec in templates
        .iter_mut()
        .filter_map(|template| template.spec.as_mut())
    {
        ignore_chart_version(spec);
        if let Some(legacy) = &rollout.rendering.legacy {
            ignore_new_defaults(spec, legacy, &rollout.desired.values);
            if legacy.omits_ids && matches!(has_user, [Some(_), None]) {
                let ids = spec.security_context.get_or_insert_default();
                (
                    ids.run_as_user,
                    ids.run_as_group,
                    ids.fs_group,
                    ids.supplemental_groups,
                ) = Default::default();
            }
        }
    }
    differs && templates[0] == templates[1]
}

/// Returns the outdated pods that need no restart, each with its new revision label.
pub(crate) fn relabel(rollout: &HelmRollout, live: &ReleaseObjectSnapshot) -> Vec<TargetObject> {
    let kept = live.outdated().filter(|(set, pod, next)| {
        let is_skipped = !pod.annotation(SKIPPED_TEMPLATE).is_empty()
            && pod.annotation(SKIPPED_TEMPLATE) == set.annotation(DIGEST);
        // Compare the templates only for a ready pod, because an unready pod may need the new
        // template to recover.
        let templates = live
            .templates
            .get(pod.label(REVISION))
            .zip(live.templates.get(*next))
            .filter(|_| is_ready(pod));
        rollout.rendering.keeps_pods
            && rollout.workload(*set).is_some()
            && (is_skipped
                || templates
                    .is_some_and(|(old, new)| is_equivalent([old.clone(), new.clone()], rollout)))
    });
    let targets = kept.map(|(set, pod, next)| {
        let mut target = TargetObject::new(ObjectKind::Pod, pod);
        target.labels.insert(REVISION.to_owned(), next.to_owned());
        let wanted = template(set);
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
    use serde_json::json;

    use super::*;
    use crate::objects::parse;
    use crate::rollout::tests::example;

    fn pod(server: &str, hook: &str) -> Value {
        json!({"spec": {"containers": [{"image": server}, {"image": hook, "args": ["rabbitmq-agent"]}]}})
    }

    fn same(old: Value, new: Value, rollout: &HelmRollout) -> bool {
        is_equivalent([parse(old), parse(new)], rollout)
    }

    #[test]
    fn under_helm_only_the_hook_image_may_differ() {
        let rollout = example(1, &Value::Null);
        for (image, expected) in [
            ("redis:7", true),
            ("redis:8", false),
            ("docker.io/library/redis:7", false),
        ] {
            assert_eq!(
                same(pod("redis:7", "1"), pod(image, "2"), &rollout),
                expected,
                "{image}"
            );
        }
        let mut newer = pod("redis:7", "1");
        newer["spec"]["fieldOfALaterKubernetes"] = json!(true);
        assert!(!same(pod("redis:7", "1"), newer, &rollout));
    }

    #[test]
    fn a_new_startup_period_restarts_nothing_but_a_new_startup_time_does() {
        let rollout = example(1, &Value::Null);
        let pod = |period: u32, failures: u32| json!({"spec": {"containers": [{"startupProbe": {"periodSeconds": period, "failureThreshold": failures}}]}});
        assert!(same(pod(5, 60), pod(1, 300), &rollout));
        assert!(same(pod(1, 300), pod(5, 60), &rollout));
        assert!(!same(pod(5, 60), pod(1, 600), &rollout));
    }

    #[test]
    fn only_the_autoscaler_annotation_may_differ() {
        let rollout = example(1, &Value::Null);
        for (key, expected) in [(SCALE_DOWN, true), ("other", false)] {
            let new = json!({"metadata": {"annotations": {key: "tmp"}}});
            assert_eq!(same(json!({}), new, &rollout), expected);
        }
    }

    #[test]
    fn the_registration_probe_restarts_no_broker() {
        let rollout = example(1, &Value::Null);
        let pod = |name: &str, probe: Value| json!({"spec": {"containers": [{"name": name, "startupProbe": probe}]}});
        for (name, expected) in [("broker", true), ("sidecar", false)] {
            let old = pod(name, json!({"tcpSocket": {"port": 1}, "timeoutSeconds": 1}));
            let new = pod(
                name,
                json!({"exec": {"command": ["sh"]}, "timeoutSeconds": 60}),
            );
            assert_eq!(same(old, new, &rollout), expected);
        }
    }

    #[test]
    fn new_defaults_restart_nothing_but_new_values_do() {
        let mut rollout = example(1, &json!({"imageRegistry": "mirror"}));
        rollout.rendering.legacy = Some(LegacyDifferences::default());
        assert!(same(
            pod("redis:7", ""),
            pod("docker.io/library/redis:7", ""),
            &rollout
        ));
        assert!(!same(
            pod("redis:7", ""),
            pod("mirror/redis:7", ""),
            &rollout
        ));
        rollout.rendering.legacy = parse(
            json!({"omitsIds": true, "values": {"/imageRegistry": "", "/imagePullSecrets": []}}),
        );
        let (mut old, mut new) = (pod("redis:7", ""), pod("mirror/redis:7", ""));
        old["spec"]["securityContext"] = json!({"runAsUser": 999, "fsGroup": 999});
        new["spec"]["imagePullSecrets"] = json!([{"name": "shared"}]);
        assert!(same(old.clone(), new.clone(), &rollout));
        new["spec"]["securityContext"] = json!({"runAsUser": 5});
        assert!(!same(old, new, &rollout));
    }
}
