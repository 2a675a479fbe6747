//! Before the apply, recognizes a new chart version with unchanged values.

use std::time::Duration;

use midships_client_kubernetes::dynamic::{Kind, name_of};
use midships_client_kubernetes::{Client, Command, Error};
use serde_json::{Value, json};

use super::revisions::SKIPPED_TEMPLATE;
use super::rollout::Rollout;
use super::snapshot::Snapshot;
use crate::desired::File;
use crate::failure::Failure;
use crate::log;
use crate::objects::{DIGEST, annotation, text};
use crate::registration::Workload;

/// Whether the values are the applied ones, apart from the hook image and from what an older chart ignored.
fn has_same_values(rollout: &Rollout, manifest: &Value) -> bool {
    let Some([old, old_manifest]) = &rollout.applied else {
        return false;
    };
    let mut new = rollout.desired.values.clone();
    new["hook"]["image"] = old["values"]["hook"]["image"].clone();
    let legacy = rollout
        .rendering
        .legacy
        .iter()
        .filter(|_| old_manifest["legacyDefaults"] != false);
    for (pointer, own) in legacy.flat_map(|legacy| &legacy.values) {
        if let Some(field) = new.pointer_mut(pointer) {
            field.clone_from(own);
        }
    }
    old.is_object()
        && is_same(&new, &old["values"], &rollout.defaults)
        && *old_manifest.get("values").unwrap_or(&json!({})) == manifest["values"]
}

/// A field that the older chart lacks is unchanged if it has its default.
fn is_same(new: &Value, old: &Value, default: &Value) -> bool {
    match new.as_object() {
        // A field whose default is an empty object is a free-form map.
        Some(fields) if default.as_object().is_some_and(|known| !known.is_empty()) => {
            fields.iter().all(|(key, value)| {
                is_same(value, old.get(key).unwrap_or(&default[key]), &default[key])
            })
        }
        _ => new == old,
    }
}

/// Whether a restart would lose the only copy of the data.
fn is_volatile(rollout: &Rollout, workload: &Workload) -> bool {
    let is_unsaved = rollout.storage(workload)["mode"] == "EmptyDir"
        || rollout.desired.values[workload.section()]["mode"] == "None";
    is_unsaved && workload.replicas == 1 && matches!(workload.component, "server" | "broker")
}

/// The `className` field of a StatefulSet that was created before `global.storageClass` had an effect.
fn new_class_field(rollout: &Rollout, set: &Value) -> Option<String> {
    let pointer = format!("/{}/storage/className", rollout.workload(set)?.section());
    let has_class = set
        .pointer("/spec/volumeClaimTemplates/0/spec")?
        .get("storageClassName")
        .is_some();
    (!has_class
        && rollout
            .rendering
            .legacy
            .as_ref()?
            .values
            .contains_key(&pointer))
    .then_some(pointer)
}

/// Makes the pre-upgrade checks expect no restart and no new StorageClass. The post-upgrade Job compares the real templates and
/// repeats those checks, except for the pods that are marked here because they hold the only copy of their data.
pub async fn prepare(
    client: &Client,
    rollout: &mut Rollout,
    snapshot: &Snapshot,
    file: &mut File,
) -> Result<(), Error> {
    let Some([old, _]) = &rollout.applied else {
        return Ok(());
    };
    for pointer in snapshot
        .sets
        .iter()
        .filter_map(|set| new_class_field(rollout, set))
    {
        file.set(&format!("/values{pointer}"), json!(""));
    }
    if !has_same_values(
        rollout,
        &file.sibling_json("manifest.json").unwrap_or_default(),
    ) {
        return Ok(());
    }
    for (set, pod) in snapshot
        .members()
        .filter(|(_, pod)| pod["status"]["phase"] == "Running")
    {
        let volatile = rollout
            .workload(set)
            .filter(|workload| is_volatile(rollout, workload));
        if let Some(new) =
            volatile.and_then(|workload| rollout.desired.templates.get(workload.component))
            && new != annotation(set, DIGEST)
        {
            client
                .objects(Kind::POD)
                .patch_metadata(pod, json!({"annotations": {SKIPPED_TEMPLATE: new}}))
                .await?;
        }
    }
    if let Ok(templates) = serde_json::from_value(old["templates"].clone()) {
        file.set("/templates", old["templates"].clone());
        rollout.desired.templates = templates;
    }
    Ok(())
}

/// A claim template is immutable, so the StatefulSet is recreated around its running pods. Existing PVCs keep their StorageClass.
pub async fn replace_claim_templates(
    client: &Client,
    rollout: &Rollout,
    snapshot: &Snapshot,
) -> Result<(), Failure> {
    let mut sets = snapshot.sets.clone();
    for _ in 0..60 {
        sets.retain(|set| new_class_field(rollout, set).is_some());
        if sets.is_empty() {
            return Ok(());
        }
        for set in &sets {
            let (name, uid) = (
                name_of(set).to_owned(),
                text(&set["metadata"]["uid"]).to_owned(),
            );
            log::note(&format!(
                "recreating StatefulSet {name} around its pods; global.storageClass applies to new PVCs only"
            ));
            client
                .perform(&Command::OrphanPods { name, uid })
                .await
                .map_err(|fault| Failure::Crash(format!("{fault:?}")))?;
        }
        tokio::time::sleep(Duration::from_secs(2)).await;
        sets = client
            .objects(Kind::STATEFUL_SET)
            .list(&rollout.selector())
            .await?;
    }
    Err(Failure::Crash(
        "the StatefulSets are still being deleted".to_owned(),
    ))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_chart_update_is_told_apart_from_new_values() {
        let old =
            json!({"hook": {"image": 1, "labels": {"a": "b"}}, "heap": 1, "imageRegistry": ""});
        let new = json!({"hook": {"image": 2, "labels": {"a": "b"}}, "heap": 1, "imageRegistry": "global", "added": false});
        let check = |values: &Value, old_manifest: Value, manifest: Value| {
            let mut rollout = Rollout::example(1, values);
            rollout.defaults = json!({"hook": {"image": 0, "labels": {}}, "added": false});
            rollout.rendering.legacy =
                serde_json::from_value(json!({"values": {"/imageRegistry": ""}})).unwrap();
            rollout.applied = Some([json!({"values": old}), old_manifest]);
            has_same_values(&rollout, &json!({"values": manifest}))
        };
        assert!(check(&new, Value::Null, json!({})));
        assert!(!check(&new, json!({"legacyDefaults": false}), json!({})));
        assert!(!check(&new, Value::Null, json!({"sidecars": [1]})));
        for (pointer, value) in [
            ("/heap", json!(2)),
            ("/added", json!(true)),
            ("/hook/labels", json!({})),
        ] {
            let mut changed = new.clone();
            *changed.pointer_mut(pointer).unwrap() = value;
            assert!(!check(&changed, Value::Null, json!({})), "{pointer}");
        }
    }
}
