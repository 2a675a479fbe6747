//! Selects the pods whose replacements are checked before a healthy server stops.
//!
//! The hook Job may not read nodes or admission policies, so it tests a replacement with a
//! short-lived probe pod. Only a definite failure refuses the upgrade.

pub mod evidence;
mod pods;
mod post_render;

use std::collections::BTreeMap;

use k8s_openapi::api::core::v1::{Pod, PodTemplateSpec};
use serde::Deserialize;
use serde_json::Value;

pub use self::pods::{ReplacementPod, complete, within_limit_range};
use crate::objects::{DIGEST, ObjectMetadataAccess, controller, is_ready, pod_of, spec, template};
use crate::rollout::HelmRollout;
use crate::snapshot::{ReleaseObjectSnapshot, next_revision};

/// Returns the pods that the revision replaces, one per component and node. With `checks_install`,
/// also returns the pods of a first install.
///
/// # Errors
/// When the values have given a pod template a field of the wrong type.
pub fn replacements<'a>(
    rollout: &HelmRollout,
    live: &'a ReleaseObjectSnapshot,
    checks_install: bool,
) -> serde_json::Result<Vec<ReplacementPod<'a>>> {
    let rendering = &rollout.rendering;
    if rendering.pods.is_none() && !rollout.desired.checks_admission() {
        return Ok(Vec::new());
    }
    let rendered = rendering.pods.iter().flatten();
    let templates = rendered.map(|(component, pod)| Ok((component.as_str(), parse_pod(pod)?)));
    let templates: BTreeMap<&str, Pod> = templates.collect::<serde_json::Result<_>>()?;
    if live.is_empty() {
        let first =
            templates
                .into_iter()
                .filter(|_| checks_install)
                .map(|(component, mut template)| {
                    template.spec.get_or_insert_default().service_account_name =
                        Some(rollout.object("before"));
                    ReplacementPod {
                        component: component.to_owned(),
                        template,
                        current: None,
                        old: None,
                        removed: Vec::new(),
                    }
                });
        return Ok(first.collect());
    }
    let (mut found, mut removed, digests) =
        (BTreeMap::new(), Vec::new(), rollout.expected_templates());
    for (set, pod) in live.members() {
        let Some(workload) = rollout
            .workload(set)
            .filter(|workload| pod.ordinal(&workload.name) < Some(workload.replicas))
        else {
            removed.push(pod);
            continue;
        };
        let changes =
            rollout
                .applied
                .as_ref()
                .is_some_and(|applied| match digests.get(workload.component) {
                    Some(digest) => digest != set.annotation(DIGEST),
                    None => applied.desired.as_ref().is_none_or(|old| {
                        old.values[workload.section()] != rollout.desired.values[workload.section()]
                    }),
                });
        if changes || next_revision(set, pod).is_some() {
            // Skip the replacement check if a pod is unhealthy, because a failed check would block
            // the upgrade that may repair the pod. Unhealthy pods are replaced first, so they test
            // the new template anyway.
            if !is_ready(pod) {
                return Ok(Vec::new());
            }
            found.insert((workload.component, &spec(pod).node_name), (set, pod));
        }
    }
    let applied = rollout.applied.as_ref();
    let chart_pods = &applied.map_or(rendering, |it| &it.rendering).chart_pods;
    let found = found
        .into_iter()
        .filter_map(|((component, _), (set, old))| {
            let chart = chart_pods
                .get(component)
                .and_then(|pod| parse_pod(pod).ok());
            let mut new = match (templates.get(component), &chart) {
                (Some(new), Some(chart)) => post_render::predict(new.clone(), chart, set, old),
                (new, _) => new.cloned().unwrap_or_else(|| template(set)),
            };
            new.metadata.owner_references = Some(vec![controller(set)]);
            let new = ReplacementPod {
                component: component.to_owned(),
                template: new,
                current: Some(template(set)),
                old: Some(old),
                removed: removed.clone(),
            };
            (rendering.pods.is_some() || new.needs_second_check(&chart?)).then_some(new)
        });
    Ok(found.collect())
}

/// Returns the pod that the live template would create when a stopped release starts again, for
/// each component with a ready pod.
#[must_use]
pub fn unchanged<'a>(
    rollout: &HelmRollout,
    live: &'a ReleaseObjectSnapshot,
) -> Vec<ReplacementPod<'a>> {
    let mut found = BTreeMap::new();
    for (set, pod) in live.members().filter(|(_, pod)| is_ready(pod)) {
        found.extend(rollout.workload(set).map(|it| (it.component, (set, pod))));
    }
    let found = found.into_iter().map(|(component, (set, old))| {
        let mut new = template(set);
        new.metadata.owner_references = Some(vec![controller(set)]);
        ReplacementPod {
            component: component.to_owned(),
            template: new,
            current: Some(template(set)),
            old: Some(old),
            removed: Vec::new(),
        }
    });
    found.collect()
}

fn parse_pod(template: &Value) -> serde_json::Result<Pod> {
    PodTemplateSpec::deserialize(template).map(pod_of)
}

/// Whether an admitted probe pod could preempt a server pod. A probe gets the priority of the
/// cluster's default `PriorityClass`.
#[must_use]
pub fn may_preempt(probe: &Pod, live: &ReleaseObjectSnapshot) -> bool {
    let priority = |pod| spec(pod).priority.unwrap_or(0);
    live.pods
        .iter()
        .any(|server| priority(server) < priority(probe))
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;
    use crate::objects::{REVISION, parse};
    use crate::rollout::AppliedRevision;
    use crate::rollout::tests::example;

    fn running(digest: &str, ready: [&str; 3]) -> ReleaseObjectSnapshot {
        let pod = |ordinal: usize| {
            parse(json!({
                "metadata": {"name": format!("r-server-{ordinal}"), "labels": {REVISION: "one"}},
                "spec": {"nodeName": format!("node{ordinal}"), "priority": 10},
                "status": {"conditions": [{"type": "Ready", "status": ready[ordinal]}]},
            }))
        };
        let set = parse(json!({"metadata": {"name": "r-server", "annotations": {DIGEST: digest}}}));
        ReleaseObjectSnapshot {
            sets: vec![set],
            pods: (0..3).map(pod).collect(),
            ..ReleaseObjectSnapshot::default()
        }
    }

    #[test]
    fn only_healthy_pods_that_restart_are_checked() {
        let mut rollout = example(2, &Value::Null);
        (rollout.applied, rollout.rendering.pods) = (
            Some(AppliedRevision::default()),
            parse(json!({"server": {}})),
        );
        let checked = |live: &ReleaseObjectSnapshot, checks_install| {
            let found = replacements(&rollout, live, checks_install).unwrap();
            found
                .iter()
                .map(|new| new.removed.len())
                .collect::<Vec<_>>()
        };
        assert_eq!(checked(&running("old", ["True"; 3]), false), [1, 1]);
        assert_eq!(checked(&running("a", ["True"; 3]), false), [0; 0]);
        assert_eq!(
            checked(&running("old", ["True", "False", "True"]), false),
            [0; 0]
        );
        assert_eq!(
            [false, true].map(|install| checked(&ReleaseObjectSnapshot::default(), install).len()),
            [0, 1]
        );
    }

    fn server(image: &str) -> Value {
        json!({"spec": {"containers": [{"name": "server", "image": image}]}})
    }

    /// The pod runs `image`. The StatefulSet has the template `applied`, which the pod may not have yet.
    fn post_rendered(image: &str, applied: &Value) -> ReleaseObjectSnapshot {
        let mut live = running("old", ["True"; 3]);
        let is_current = *applied == server(image);
        live.sets[0].spec =
            parse(json!({"template": applied, "updateStrategy": {"type": "OnDelete"}}));
        live.sets[0].status =
            parse(json!({"updateRevision": if is_current { "one" } else { "two" }}));
        live.pods.truncate(1);
        live.pods[0].spec = parse(server(image)["spec"].take());
        live
    }

    fn images(rollout: &HelmRollout, live: &ReleaseObjectSnapshot) -> Vec<String> {
        let found = replacements(rollout, live, false).unwrap();
        let image = |new: &ReplacementPod<'_>| spec(&new.template).containers[0].image.clone();
        found.iter().filter_map(image).collect()
    }

    #[test]
    fn an_image_that_a_post_renderer_rewrites_is_not_pulled_before_the_apply() {
        let mut rollout = example(1, &Value::Null);
        rollout.rendering.pods = parse(json!({"server": server("origin:2")}));
        let applied = rollout.applied.insert(AppliedRevision::default());
        applied.rendering.chart_pods = parse(json!({"server": server("origin:1")}));
        for (running, applied, expected) in [
            ("origin:1", "origin:1", "origin:2"),
            ("mirror:1", "mirror:1", "mirror:1"),
            // The last upgrade omitted the post-renderer, or had a wrong policy.
            ("mirror:1", "origin:1", "mirror:1"),
            ("mirror:1", "typo:1", "mirror:1"),
        ] {
            let live = post_rendered(running, &server(applied));
            assert_eq!(images(&rollout, &live), [expected], "{applied}");
        }
    }

    #[test]
    fn the_real_pod_is_checked_after_the_apply() {
        let mut rollout = example(1, &json!({"checkReplacements": true}));
        rollout.rendering.chart_pods = parse(json!({"server": server("origin:1")}));
        let with = |field: &str, value: Value| {
            let mut pod = server("mirror:1");
            pod["spec"][field] = value;
            post_rendered("mirror:1", &pod)
        };
        let moved = with("nodeSelector", json!({"disk": "fast"}));
        let larger = json!([{"name": "server", "image": "mirror:1", "resources": {"requests": {"cpu": "9"}}}]);
        assert_eq!(images(&rollout, &moved), ["mirror:1"]);
        assert_eq!(images(&rollout, &with("containers", larger)), ["mirror:1"]);
        assert_eq!(
            images(&rollout, &post_rendered("mirror:1", &server("mirror:2"))),
            ["mirror:2"]
        );
        assert!(images(&rollout, &with("hostname", json!("other"))).is_empty());
        rollout.desired.values = json!({"checkReplacements": false});
        assert!(images(&rollout, &moved).is_empty());
    }

    #[test]
    fn a_default_priority_above_that_of_a_server_is_detected() {
        let preempts = |priority: i32| {
            may_preempt(
                &parse(json!({"spec": {"priority": priority}})),
                &running("a", ["True"; 3]),
            )
        };
        assert_eq!([0, 10, 11].map(preempts), [false, false, true]);
    }
}
