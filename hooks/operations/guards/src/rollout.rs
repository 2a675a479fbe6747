//! What the guards know about the revision that is being deployed.

use std::collections::BTreeMap;

use midships_model::desired::Desired;
use midships_model::input::Rendering;
use midships_model::manifest::values::Claims;
use serde_json::Value;

use crate::objects::Object;
use crate::snapshot::Scope;

/// A StatefulSet that the values ask for.
#[derive(Clone, Debug)]
pub struct Workload {
    /// The key of its pod template in `desired.json`.
    pub(crate) component: &'static str,
    pub(crate) name: String,
    pub(crate) replicas: usize,
}

impl Workload {
    /// A StatefulSet of a component.
    pub fn new(component: &'static str, name: impl Into<String>, replicas: usize) -> Self {
        Self {
            component,
            name: name.into(),
            replicas,
        }
    }

    /// The top-level section of the values that has its `storage`.
    pub(crate) fn section(&self) -> String {
        match self.component {
            "server" => "persistence".to_owned(),
            component => format!("{component}s"),
        }
    }

    /// The newer fields of its `storage` in a revision.
    pub(crate) fn claims(&self, rendering: &Rendering) -> Claims {
        Claims::of(&rendering.manifest.values, &self.section())
    }
}

/// The revision whose manifests are in the cluster.
#[derive(Clone, Debug, Default)]
#[non_exhaustive]
pub struct Applied {
    /// Its `desired.json`, unless that is missing.
    pub desired: Option<Desired<Value>>,
    /// Its `rendering.json`.
    pub rendering: Rendering,
}

/// The revision that is being deployed.
#[derive(Clone, Debug)]
#[non_exhaustive]
pub struct Rollout {
    /// Its `desired.json`.
    pub desired: Desired<Value>,
    /// Its `rendering.json`.
    pub rendering: Rendering,
    /// The chart's default values.
    pub defaults: Value,
    /// The revision that it replaces. Present only before the apply.
    pub applied: Option<Applied>,
    /// Whether it is older than the revision that it replaces.
    pub is_rollback: bool,
    pub(crate) workloads: Vec<Workload>,
}

impl Rollout {
    /// A revision that has been applied.
    #[must_use]
    pub fn new(desired: Desired<Value>, rendering: Rendering, workloads: Vec<Workload>) -> Self {
        Self {
            desired,
            rendering,
            defaults: Value::Null,
            applied: None,
            is_rollback: false,
            workloads,
        }
    }

    /// The name `FULLNAME-SUFFIX`.
    #[must_use]
    pub fn object(&self, suffix: &str) -> String {
        format!("{}-{suffix}", self.desired.full_name)
    }

    /// The objects that the guards observe.
    #[must_use]
    pub fn scope(&self) -> Scope {
        Scope {
            cluster: self.desired.full_name.clone(),
            has_services: self.desired.values.get("brokers").is_some(),
            has_revisions: self.rendering.keeps_pods,
            owners: self.rendering.owners.clone(),
            jobs: self.rendering.disabled_jobs.clone(),
        }
    }

    /// The desired StatefulSet with this object's name, unless the revision removes it.
    pub(crate) fn workload(&self, object: &dyn Object) -> Option<&Workload> {
        self.workloads
            .iter()
            .find(|workload| workload.name == object.name())
    }

    /// The `storage` values of a StatefulSet.
    pub(crate) fn storage(&self, workload: &Workload) -> &Value {
        &self.desired.values[workload.section()]["storage"]
    }

    /// The newer `storage` values of a StatefulSet, which apply only to PVCs.
    pub(crate) fn claims(&self, workload: &Workload) -> Claims {
        if self.storage(workload)["mode"] == "StorageClass" {
            workload.claims(&self.rendering)
        } else {
            Claims::default()
        }
    }

    /// The applied revision, if only the chart version differs from it: the values are the same, apart from the hook image and from
    /// what an older chart ignored.
    pub(crate) fn updated_chart(&self) -> Option<&Desired<Value>> {
        let applied = self.applied.as_ref()?;
        let (old, manifest) = (applied.desired.as_ref()?, &applied.rendering.manifest);
        let mut new = self.desired.values.clone();
        new["hook"]["image"] = old.values["hook"]["image"].clone();
        let legacy = self
            .rendering
            .legacy
            .iter()
            .filter(|_| manifest.legacy_defaults != Some(false));
        for (pointer, own) in legacy.flat_map(|legacy| &legacy.values) {
            if let Some(field) = new.pointer_mut(pointer) {
                field.clone_from(own);
            }
        }
        (is_same(&new, &old.values, &self.defaults)
            && manifest.values == self.rendering.manifest.values)
            .then_some(old)
    }

    /// The digests from which the pre-upgrade checks predict restarts. A chart update predicts none; the post-upgrade Job compares the
    /// real templates.
    #[must_use]
    pub fn expected_templates(&self) -> &BTreeMap<String, String> {
        &self.updated_chart().unwrap_or(&self.desired).templates
    }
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

#[cfg(test)]
pub(crate) mod tests {
    use serde_json::json;

    use super::*;
    use crate::objects::parse;

    /// A revision with one StatefulSet, `r-server`.
    pub(crate) fn example(replicas: usize, values: &Value) -> Rollout {
        let desired = parse(json!({
            "format": 1, "chart": "redis", "chartVersion": "0.1.0", "release": "orders", "namespace": "shop",
            "fullName": "r", "templates": {"server": "a"}, "values": values
        }));
        Rollout::new(
            desired,
            Rendering::default(),
            vec![Workload::new("server", "r-server", replicas)],
        )
    }

    #[test]
    fn a_chart_update_is_told_apart_from_new_values() {
        let old =
            json!({"hook": {"image": 1, "labels": {"a": "b"}}, "heap": 1, "imageRegistry": ""});
        let new = json!({"hook": {"image": 2, "labels": {"a": "b"}}, "heap": 1, "imageRegistry": "global", "added": false});
        let check = |values: &Value, old_manifest: Value, manifest: Value| {
            let mut rollout = example(1, values);
            rollout.defaults = json!({"hook": {"image": 0, "labels": {}}, "added": false});
            rollout.rendering.legacy = parse(json!({"values": {"/imageRegistry": ""}}));
            rollout.rendering.manifest.values = parse(manifest);
            let applied = rollout.applied.insert(Applied::default());
            applied.desired = Some(example(1, &old).desired);
            applied.rendering.manifest = parse(old_manifest);
            rollout.updated_chart().is_some()
        };
        assert!(check(&new, json!({}), json!({})));
        assert!(!check(&new, json!({"legacyDefaults": false}), json!({})));
        assert!(!check(&new, json!({}), json!({"sidecars": [1]})));
        for (pointer, value) in [
            ("/heap", json!(2)),
            ("/added", json!(true)),
            ("/hook/labels", json!({})),
        ] {
            let mut changed = new.clone();
            *changed.pointer_mut(pointer).unwrap() = value;
            assert!(!check(&changed, json!({}), json!({})), "{pointer}");
        }
    }
}
