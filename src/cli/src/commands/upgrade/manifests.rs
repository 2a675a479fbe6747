//! Compares the manifests of two revisions: which pods change, and whether a post-renderer has edited one of them.

use std::collections::{BTreeMap, BTreeSet};

use midships_generate::{Masker, write_yaml};
use midships_model::input::DESIRED;
use serde::Serialize;
use serde_json::Value;
use similar::TextDiff;

use crate::commands::helm::history::differing_paths;
use crate::commands::helm::tools::text;

/// The label that names the template revision of a StatefulSet's pod.
const POD_REVISION: &str = "/metadata/labels/controller-revision-hash";

/// The pods that an upgrade affects. The pods of a Deployment have no fixed names, so they count as `deployment/NAME`.
#[derive(Debug, Default, PartialEq, Serialize)]
pub(crate) struct PodChanges {
    pub restart: Vec<String>,
    pub add: Vec<String>,
    pub remove: Vec<String>,
    /// The `midships/component` labels of the pods in `restart`.
    #[serde(skip)]
    pub restarting_components: BTreeSet<String>,
}

impl PodChanges {
    /// Compares two lists of objects. `outdated` names the pods whose restart is due already, and `kept` a component that no Job restarts.
    pub(crate) fn between(
        old: &[Value],
        new: &[Value],
        outdated: &BTreeSet<String>,
        kept: Option<&str>,
    ) -> Self {
        let (old, new) = (pods(old), pods(new));
        let only_in = |own: &BTreeMap<String, &Value>, other: &BTreeMap<String, &Value>| {
            own.keys()
                .filter(|name| !other.contains_key(*name))
                .cloned()
                .collect()
        };
        let restarts = new.iter().filter(|(name, template)| {
            let is_kept = template["metadata"]["labels"]["midships/component"]
                .as_str()
                .is_some_and(|it| Some(it) == kept);
            !is_kept
                && old
                    .get(*name)
                    .is_some_and(|old| old != *template || outdated.contains(*name))
        });
        Self {
            restarting_components: restarts
                .clone()
                .map(|(_, template)| {
                    text(template, "/metadata/labels/midships~1component").to_owned()
                })
                .collect(),
            restart: restarts.map(|(name, _)| name.clone()).collect(),
            add: only_in(&new, &old),
            remove: only_in(&old, &new),
        }
    }
}

/// The template of each long-running pod, by its name.
pub(crate) fn pods(objects: &[Value]) -> BTreeMap<String, &Value> {
    let mut pods = BTreeMap::new();
    for object in objects {
        let (name, template) = (text(object, "/metadata/name"), &object["spec"]["template"]);
        let count = object["spec"]["replicas"].as_u64().unwrap_or(1);
        match text(object, "/kind") {
            "StatefulSet" => {
                pods.extend((0..count).map(|ordinal| (format!("{name}-{ordinal}"), template)));
            }
            "Deployment" if count > 0 => pods.extend([(format!("deployment/{name}"), template)]),
            _ => {}
        }
    }
    pods
}

/// The pods of the StatefulSets whose volume claim templates change.
pub(crate) fn with_new_claims(old: &[Value], new: &[Value]) -> Vec<String> {
    let claims = |set: &Value| set["spec"]["volumeClaimTemplates"].clone();
    let name = |set: &Value| (set["kind"].clone(), set["metadata"]["name"].clone());
    let is_changed = |set: &&Value| {
        old.iter()
            .any(|old| name(old) == name(set) && claims(old) != claims(set))
    };
    let changed: Vec<Value> = new.iter().filter(is_changed).cloned().collect();
    pods(&changed).into_keys().collect()
}

/// The pods that do not run their StatefulSet's current template or are marked for a restart, given the live StatefulSets and pods.
pub(crate) fn outdated(live: &[Value]) -> BTreeSet<String> {
    let current: BTreeMap<&str, &str> = (live.iter())
        .filter_map(|set| {
            Some((
                text(set, "/metadata/uid"),
                set["status"]["updateRevision"].as_str()?,
            ))
        })
        .collect();
    let pods = live.iter().filter(|pod| {
        let wanted = current.get(text(pod, "/metadata/ownerReferences/0/uid"));
        let is_marked = pod["metadata"]["annotations"]["midships/restart-requested"].is_string();
        wanted.is_some_and(|wanted| is_marked || *wanted != text(pod, POD_REVISION))
    });
    pods.map(|pod| text(pod, "/metadata/name").to_owned())
        .collect()
}

/// The live StatefulSets in whose pod spec a field belongs to someone else than Helm or the hook.
pub(crate) fn edited_by_hand(live: &[Value]) -> Vec<Value> {
    let is_foreign = |entry: &Value| {
        let (manager, spec) = (text(entry, "/manager"), &entry["fieldsV1"]["f:spec"]);
        // Helm's name as a manager is that of its binary, but it has always set the selector.
        let is_own = manager.starts_with("helm")
            || manager.starts_with("midships")
            || spec.get("f:selector").is_some();
        !is_own && spec["f:template"].get("f:spec").is_some()
    };
    let is_edited = |set: &&Value| {
        set["metadata"]["managedFields"]
            .as_array()
            .is_some_and(|entries| entries.iter().any(is_foreign))
    };
    live.iter().filter(is_edited).cloned().collect()
}

/// The kind and name of each object that Helm deletes, except for those of the hook Jobs.
pub(crate) fn deleted(old: &[Value], new: &[Value]) -> Vec<String> {
    let new = comparable(new);
    let gone = comparable(old).into_iter().filter(|(name, object)| {
        let metadata = &object["metadata"];
        !new.contains_key(name)
            && metadata["annotations"]["helm.sh/resource-policy"] != "keep"
            && metadata["labels"]["midships/component"] != "hook"
    });
    gone.map(|(name, _)| name).collect()
}

/// The kind and name of each object that Helm creates or changes.
pub(crate) fn changed(old: &[Value], new: &[Value]) -> Vec<String> {
    let (old, mut new) = (comparable(old), comparable(new));
    new.retain(|name, object| old.get(name) != Some(object));
    new.into_keys().collect()
}

/// A unified diff of the objects, without their secrets.
pub(crate) fn diff(old: &[Value], new: &[Value]) -> String {
    let (sides, mut masker) = ([old, new].map(comparable), Masker::default());
    let names: BTreeSet<&String> = sides.iter().flat_map(BTreeMap::keys).collect();
    let changed = names
        .into_iter()
        .filter(|name| sides[0].get(*name) != sides[1].get(*name));
    let diffs = changed.map(|name| {
        // The masker knows Kubernetes objects as the entries of this field.
        let [old, new] = sides.each_ref().map(|side| {
            let object = side.get(name).map(|it| masker.value("extraManifests", it));
            let text = object.as_ref().map(write_yaml).unwrap_or_default();
            // A configuration file is one quoted string, which would differ as a whole.
            text.replace("\\n", "\\n\n")
        });
        TextDiff::from_lines(&old, &new)
            .unified_diff()
            .header(name, name)
            .to_string()
    });
    diffs.collect::<String>().trim_end().to_owned()
}

/// Describes how a revision's stored objects differ from those that its chart renders for the same values.
pub(crate) fn edits(stored: &[Value], rendered: &[Value]) -> Vec<String> {
    let (stored, rendered) = (comparable(stored), comparable(rendered));
    let names: BTreeSet<&String> = stored.keys().chain(rendered.keys()).collect();
    let edits = names
        .into_iter()
        .filter_map(|name| match (stored.get(name), rendered.get(name)) {
            (Some(stored), Some(rendered)) => {
                let paths = differing_paths(stored, rendered);
                Some(format!("{name} differs in {}", paths.first()?))
            }
            (Some(_), None) => Some(format!("{name} was added")),
            _ => Some(format!("{name} is missing")),
        });
    edits.collect()
}

/// The objects by kind and name, without the parts that a chart renders differently in each revision or only in an install.
fn comparable(objects: &[Value]) -> BTreeMap<String, Value> {
    let lasting = objects
        .iter()
        .filter(|object| object["metadata"]["annotations"]["midships/temporary"] != "true");
    let named = lasting.map(|object| {
        let mut object = object.clone();
        if object["data"][DESIRED].is_string() {
            object["data"].take();
        }
        // The chart says here whether it has found a previous revision.
        if let Some(scripts) = object.get_mut("data").and_then(Value::as_object_mut)
            && scripts.contains_key("pins")
        {
            scripts.remove("compared");
        }
        if object["kind"] == "Role" && object["metadata"]["labels"]["midships/component"] == "hook"
        {
            object["rules"].take();
        }
        (
            format!(
                "{} {}",
                text(&object, "/kind"),
                text(&object, "/metadata/name")
            ),
            object,
        )
    });
    named.collect()
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    fn set(name: &str, replicas: u8, image: &str) -> Value {
        let template = json!({"metadata": {"labels": {"midships/component": name}}, "spec": {"containers": [{"image": image}]}});
        json!({"kind": "StatefulSet", "metadata": {"name": name}, "spec": {"replicas": replicas, "template": template}})
    }

    #[test]
    fn only_pods_that_stay_restart() {
        let old = [
            set("a", 2, "1"),
            set("b", 2, "1"),
            set("c", 1, "1"),
            set("d", 1, "1"),
        ];
        let new = [set("a", 1, "2"), set("b", 3, "1"), set("d", 1, "2")];
        let pods = PodChanges::between(
            &old,
            &new,
            &["b-1".to_owned(), "c-0".to_owned()].into(),
            Some("d"),
        );
        assert_eq!(
            json!(pods),
            json!({"restart": ["a-0", "b-1"], "add": ["b-2"], "remove": ["a-1", "c-0"]})
        );
    }

    #[test]
    fn a_pod_is_outdated_only_against_its_own_stateful_set() {
        let pod = |name: &str, owner: &str, hash: &str| json!({"metadata": {"name": name, "ownerReferences": [{"uid": owner}], "labels": {"controller-revision-hash": hash}}});
        let set = json!({"metadata": {"uid": "s"}, "status": {"updateRevision": "new"}});
        let live = [
            set,
            pod("old", "s", "old"),
            pod("new", "s", "new"),
            pod("job", "j", ""),
        ];
        assert_eq!(outdated(&live), ["old".to_owned()].into());
    }

    #[test]
    fn only_another_manager_of_the_pod_spec_is_an_edit_by_hand() {
        for (manager, spec, count) in [
            ("kubectl-set", json!({"f:template": {"f:spec": {}}}), 1),
            (
                "kubectl-rollout",
                json!({"f:template": {"f:metadata": {}}}),
                0,
            ),
            ("helm", json!({"f:template": {"f:spec": {}}}), 0),
            (
                "terraform",
                json!({"f:selector": {}, "f:template": {"f:spec": {}}}),
                0,
            ),
        ] {
            let set = json!({"metadata": {"managedFields": [{"manager": manager, "fieldsV1": {"f:spec": spec}}]}});
            assert_eq!(edited_by_hand(&[set]).len(), count, "{manager}");
        }
    }

    #[test]
    fn a_diff_shows_that_a_secret_changes_but_not_how() {
        let objects = |word: &str| {
            let mut set = set("a", 1, word);
            set["spec"]["template"]["spec"]["containers"][0]["env"] =
                json!([{"name": "A", "value": format!("hunter2-{word}")}]);
            let secret = |key: &str| json!({"kind": "Secret", "metadata": {"name": key}, key: {"x": format!("hunter2-{word}")}});
            [
                set,
                secret("data"),
                secret("stringData"),
                json!({"kind": "Service"}),
            ]
        };
        let (old, new) = (objects("old"), objects("new"));
        assert_eq!(
            changed(&old, &new),
            ["Secret data", "Secret stringData", "StatefulSet a"]
        );
        let text = diff(&old, &new);
        assert!(
            text.contains("image: new") && text.contains("+++ Secret data"),
            "{text}"
        );
        assert!(
            !text.contains("hunter2") && !text.contains("Service"),
            "{text}"
        );
    }

    #[test]
    fn a_kept_object_is_not_deleted() {
        let claim = |name: &str, policy: &str| json!({"kind": "PersistentVolumeClaim", "metadata": {"name": name, "annotations": {"helm.sh/resource-policy": policy}}});
        let old = [claim("a", ""), claim("b", "keep"), claim("c", "")];
        assert_eq!(deleted(&old, &old[2..]), ["PersistentVolumeClaim a"]);
    }

    #[test]
    fn edited_added_and_deleted_objects_are_found() {
        let input = |revision: &str| json!({"kind": "ConfigMap", "data": {"desired.json": "{}", "revision": revision}});
        let temporary =
            json!({"kind": "Job", "metadata": {"annotations": {"midships/temporary": "true"}}});
        let stored = [
            set("a", 1, "mirror/1"),
            set("b", 1, "1"),
            input("1"),
            temporary,
        ];
        assert_eq!(
            edits(&stored, &[set("a", 1, "1"), set("c", 1, "1"), input("2")]),
            [
                "StatefulSet a differs in spec.template.spec.containers",
                "StatefulSet b was added",
                "StatefulSet c is missing"
            ]
        );
    }
}
