//! Reads the objects that a release rendered, together with the live ones.

use std::collections::{BTreeMap, BTreeSet};

use futures::future::join_all;
use k8s_openapi::api::core::v1::{ConfigMap, Service};
use kube::api::ListParams;
use midships_client_kubernetes::resources::ResourceApi;
use serde_json::{Value, json};

use crate::access::{items, text};
use crate::api::{Api, ReleaseRef, Result, UserFacingError, path};
use crate::details::CLUSTER;

/// The annotation in which a client-side apply, which is Argo CD's default, stores the manifest.
const LAST_APPLIED: &str = "kubectl.kubernetes.io/last-applied-configuration";
/// The annotation of the objects that the post-install Job removes.
const TEMPORARY: &str = "midships/temporary";
/// The object kinds that are not checked for drift, because they are deleted when they finish, are
/// cluster-scoped, or hold secrets.
const SKIPPED: [&str; 6] = [
    "Job",
    "Pod",
    "Secret",
    "ClusterRole",
    "ClusterRoleBinding",
    "PersistentVolume",
];

/// An object of the release, as rendered and as it exists in the cluster.
#[derive(Debug)]
pub(super) struct RenderedObject {
    pub kind: String,
    pub name: String,
    /// The rendered manifest, or null if only the object's name is known.
    pub wanted: Value,
    /// The live object, or null if it does not exist.
    pub live: Value,
}

/// Parses the manifest of a Helm revision, and returns the objects that belong to the release
/// `full_name`.
pub(super) fn of_manifest(manifest: &str, full_name: &str) -> Result<Vec<Value>> {
    let mut objects = Vec::new();
    // Most documents of an umbrella chart belong to other subcharts, and need not be parsed.
    for document in manifest
        .split("\n---")
        .filter(|it| it.contains(CLUSTER) && it.contains(full_name))
    {
        let object: Value = serde_yaml::from_str(&format!("{document}\n")).map_err(|_| {
            UserFacingError::unusable("Helm's manifest has a document that cannot be parsed")
        })?;
        let metadata = &object["metadata"];
        if metadata["labels"][CLUSTER] == full_name && metadata["annotations"][TEMPORARY].is_null()
        {
            objects.push(object);
        }
    }
    Ok(objects)
}

/// Returns name-only manifests from the ConfigMap in which a chart lists its objects. The chart
/// renders that list when it has no access to the cluster, as under Argo CD.
pub(super) fn of_list(list: &ConfigMap) -> Vec<Value> {
    let lines = list
        .data
        .iter()
        .flat_map(BTreeMap::values)
        .flat_map(|text| text.lines());
    let objects = lines.filter_map(|line| match line.split(' ').collect::<Vec<_>>()[..] {
        [version, kind, name] => {
            Some(json!({"apiVersion": version, "kind": kind, "metadata": {"name": name}}))
        }
        _ => None,
    });
    objects.collect()
}

/// Returns name-only manifests of the live Services, for a release whose rendered manifests are not
/// available.
pub(super) fn of_live(services: &[Service]) -> Vec<Value> {
    let named = |service: &Service| json!({"apiVersion": "v1", "kind": "Service", "metadata": {"name": service.metadata.name}});
    services.iter().map(named).collect()
}

/// Pairs manifests with the live objects, with one result for each kind.
pub(super) async fn read(
    api: &dyn Api,
    place: &ReleaseRef,
    manifests: Vec<Value>,
) -> Vec<(String, Result<Vec<RenderedObject>>)> {
    let mut kinds: BTreeMap<_, Vec<Value>> = BTreeMap::new();
    for manifest in manifests {
        let namespace = text(&manifest, "/metadata/namespace");
        let [kind, version] =
            ["/kind", "/apiVersion"].map(|field| text(&manifest, field).to_owned());
        if !SKIPPED.contains(&kind.as_str()) && ["", &place.namespace].contains(&namespace) {
            kinds.entry((kind, version)).or_default().push(manifest);
        }
    }
    let reads = kinds.into_iter().map(async |((kind, version), manifests)| {
        let objects = read_kind(api, place, (&kind, &version), manifests).await;
        (format!("{kind} objects"), objects)
    });
    join_all(reads).await
}

async fn read_kind(
    api: &dyn Api,
    place: &ReleaseRef,
    (kind, version): (&str, &str),
    manifests: Vec<Value>,
) -> Result<Vec<RenderedObject>> {
    let root = if version.contains('/') { "apis" } else { "api" };
    let path = path(
        &format!("/{root}/{version}"),
        Some(&place.namespace),
        &plural(kind),
    );
    let resources = || ResourceApi::<Value, UserFacingError>::at(api, &path, kind);
    let selector = ListParams::default().labels(&format!("{CLUSTER}={}", place.full_name));
    let named = |object: Value| Some((text(&object, "/metadata/name").to_owned(), object));
    let mut listed = BTreeMap::from_iter(resources().select(selector, named).await?);
    let (mut objects, mut done) = (Vec::new(), BTreeSet::new());
    for (name, manifest) in manifests.into_iter().filter_map(named) {
        if !done.insert(name.clone()) {
            continue;
        }
        let live = match listed.remove(&name) {
            Some(live) => live,
            // The listing by label did not return the object. Get it by name, because it may only
            // have lost its label.
            None => resources().find(&name).await?.unwrap_or_default(),
        };
        let wanted = if manifest["metadata"]["labels"].is_null() {
            let applied = live["metadata"]["annotations"][LAST_APPLIED].as_str();
            // Ignore the last-applied annotation after `kubectl replace`, which overwrites it with
            // its own input instead of the chart's manifest.
            let mut managers = items(&live["metadata"]["managedFields"]);
            let is_replaced = managers.any(|entry| entry["manager"] == "kubectl-replace");
            applied
                .filter(|_| !is_replaced)
                .and_then(|text| serde_json::from_str(text).ok())
                .unwrap_or_default()
        } else {
            manifest
        };
        objects.push(RenderedObject {
            kind: kind.to_owned(),
            name,
            wanted,
            live,
        });
    }
    Ok(objects)
}

fn plural(kind: &str) -> String {
    let kind = kind.to_lowercase();
    match kind.strip_suffix("cy") {
        Some(stem) => format!("{stem}cies"),
        None if kind.ends_with('s') => format!("{kind}es"),
        None => format!("{kind}s"),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_the_objects_of_one_cluster_are_taken_from_a_manifest() {
        let document = |name: &str| {
            format!(
                "---\nkind: ConfigMap\nmetadata:\n  labels:\n    {CLUSTER}: {name}\ndata:\n  a: |\n    ---\n"
            )
        };
        let temporary = document("r-redis").replace(
            "metadata:\n",
            "metadata:\n  annotations: {midships/temporary: \"true\"}\n",
        );
        let objects = of_manifest(
            &(document("r-redis") + &document("r-redis-2") + &temporary),
            "r-redis",
        )
        .unwrap();
        assert_eq!(objects.len(), 1);
        assert_eq!(objects[0]["data"]["a"], "---\n");
        assert_eq!(
            ["NetworkPolicy", "Ingress", "Role"].map(plural),
            ["networkpolicies", "ingresses", "roles"]
        );
    }
}
