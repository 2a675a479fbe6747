//! Predicts how a post-renderer will change the chart's pod, from how it changed the previous
//! revision's pod.
//!
//! Helm does not pass the new manifests to a hook, so only the post-upgrade Job can check the real
//! pod.

use std::collections::BTreeMap;

use k8s_openapi::api::apps::v1::StatefulSet;
use k8s_openapi::api::core::v1::Pod;

use super::pods::{containers, node_affinity};
use crate::objects::{REVISION, spec, template};
use crate::snapshot::next_revision;

/// Overwrites a field of the `new` pod with its `live` value, if the chart's `old` and `new` pods
/// agree on that field.
fn inherit<T: Clone + PartialEq>(new: &mut T, old: &T, live: &T) {
    if new == old {
        new.clone_from(live);
    }
}

/// Applies to the chart's `new` pod the differences between the live pod and the chart's `old` pod.
pub(super) fn predict(mut new: Pod, old: &Pod, set: &StatefulSet, pod: &Pod) -> Pod {
    let mut live = template(set);
    // The pod does not run the StatefulSet's template yet, and that template may be the mistake
    // that this upgrade corrects. Use the running pod instead.
    if next_revision(set, pod).is_some() {
        live.spec.clone_from(&pod.spec);
        let labels = live
            .metadata
            .labels
            .insert(pod.metadata.labels.clone().unwrap_or_default());
        labels.retain(|key, _| key != REVISION && !key.starts_with("statefulset.kubernetes.io/"));
    }
    rewrite_containers(&mut new, old, &live);
    let (own, was, is) = (new.spec.get_or_insert_default(), spec(old), spec(&live));
    for (new, old, live) in [
        (
            &mut new.metadata.labels,
            &old.metadata.labels,
            &live.metadata.labels,
        ),
        (
            &mut new.metadata.annotations,
            &old.metadata.annotations,
            &live.metadata.annotations,
        ),
        (
            &mut own.node_selector,
            &was.node_selector,
            &is.node_selector,
        ),
    ] {
        for (key, value) in live.iter().flatten() {
            if old.as_ref().and_then(|old| old.get(key)) != Some(value) {
                new.get_or_insert_default()
                    .insert(key.clone(), value.clone());
            }
        }
    }
    append(
        &mut own.tolerations,
        was.tolerations.as_deref(),
        is.tolerations.as_deref(),
    );
    append(
        &mut own.image_pull_secrets,
        was.image_pull_secrets.as_deref(),
        is.image_pull_secrets.as_deref(),
    );
    inherit(
        &mut own.security_context,
        &was.security_context,
        &is.security_context,
    );
    inherit(
        &mut own.priority_class_name,
        &was.priority_class_name,
        &is.priority_class_name,
    );
    inherit(
        &mut own.service_account_name,
        &was.service_account_name,
        &is.service_account_name,
    );
    if node_affinity(own) == node_affinity(was) {
        own.affinity.get_or_insert_default().node_affinity = node_affinity(is).cloned();
    }
    new
}

/// Appends to `new` the items that only the live list has, which a post-renderer must have added.
fn append<T: Clone + PartialEq>(new: &mut Option<Vec<T>>, old: Option<&[T]>, live: Option<&[T]>) {
    for item in live.unwrap_or_default() {
        if !old
            .unwrap_or_default()
            .iter()
            .chain(new.iter().flatten())
            .any(|known| known == item)
        {
            new.get_or_insert_default().push(item.clone());
        }
    }
}

/// Applies the post-renderer's container changes to `new`. If it rewrites images, the rewritten
/// name of a new image is unknown, so a live image is used instead.
fn rewrite_containers(new: &mut Pod, old: &Pod, live: &Pod) {
    let pairs: BTreeMap<_, _> = containers(old)
        .filter_map(|old| {
            Some((
                &old.name,
                (old, containers(live).find(|it| it.name == old.name)?),
            ))
        })
        .collect();
    let rewritten = pairs.values().find(|(old, live)| old.image != live.image);
    let own = new.spec.get_or_insert_default();
    for container in own
        .containers
        .iter_mut()
        .chain(own.init_containers.iter_mut().flatten())
    {
        let pair = pairs.get(&container.name);
        if let Some((old, live)) = pair {
            inherit(&mut container.resources, &old.resources, &live.resources);
            inherit(
                &mut container.security_context,
                &old.security_context,
                &live.security_context,
            );
        }
        if let Some(other) = rewritten {
            container.image.clone_from(&pair.unwrap_or(other).1.image);
        }
    }
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;
    use crate::objects::parse;

    #[test]
    fn the_additions_of_a_post_renderer_join_the_changes_of_the_values() {
        let old = json!({"spec": {
            "containers": [{"name": "server", "image": "origin/redis"}],
            "nodeSelector": {"zone": "a"}, "tolerations": [{"key": "dropped"}],
        }});
        let live = json!({"metadata": {"labels": {"team": "shop"}}, "spec": {
            "containers": [{"name": "server", "image": "mirror/redis", "securityContext": {"runAsUser": 7}}],
            "nodeSelector": {"zone": "a", "disk": "fast"}, "tolerations": [{"key": "dropped"}, {"key": "disk"}],
            "imagePullSecrets": [{"name": "mirror"}],
        }});
        let resources = json!({"requests": {"cpu": "9"}});
        let new = json!({"spec": {
            "containers": [{"name": "server", "image": "origin/redis", "resources": resources}, {"name": "metrics", "image": "origin/exporter"}],
            "nodeSelector": {"zone": "b"},
        }});
        let set = parse(json!({"spec": {"template": live}}));
        let expected = json!({"metadata": {"labels": {"team": "shop"}}, "spec": {
            "containers": [
                {"name": "server", "image": "mirror/redis", "resources": resources, "securityContext": {"runAsUser": 7}},
                {"name": "metrics", "image": "mirror/redis"},
            ],
            "nodeSelector": {"zone": "b", "disk": "fast"}, "tolerations": [{"key": "disk"}],
            "imagePullSecrets": [{"name": "mirror"}], "affinity": {},
        }});
        assert_eq!(
            predict(parse(new), &parse(old), &set, &Pod::default()),
            parse::<Pod>(expected)
        );
    }
}
