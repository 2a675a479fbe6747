//! The guards' view of the Helm revision that is being deployed.

use std::collections::BTreeMap;

use midships_model::desired::DesiredRelease;
use midships_model::fields::StorageMode;
use midships_model::input::RenderTimeInput;
use midships_model::manifest::values::PvcFields;
use midships_model::view::Storage;
use serde_json::Value;

use crate::objects::ObjectMetadataAccess;
use crate::snapshot::SnapshotQuery;

/// A StatefulSet that the Helm values declare.
#[derive(Clone, Debug)]
pub struct DeclaredStatefulSet {
    /// The chart component, which is also the key of the pod template's digest in `desired.json`.
    pub(crate) component: &'static str,
    pub(crate) name: String,
    pub(crate) replicas: usize,
    /// Whether each pod has a Service named `POD-outside`.
    has_pod_services: bool,
}

impl DeclaredStatefulSet {
    /// Describes the StatefulSet `name` of a chart component, such as `server` or `broker`.
    pub fn new(component: &'static str, name: impl Into<String>, replicas: usize) -> Self {
        Self {
            component,
            name: name.into(),
            replicas,
            has_pod_services: false,
        }
    }

    /// Sets whether each pod has its own Service. Redis Cluster servers may redirect clients to the
    /// DNS names of those Services.
    #[must_use]
    pub fn with_pod_services(mut self, has_pod_services: bool) -> Self {
        self.has_pod_services = has_pod_services;
        self
    }

    /// Returns the top-level key of the values that holds this StatefulSet's `storage` settings.
    pub(crate) fn section(&self) -> String {
        match self.component {
            "server" => "persistence".to_owned(),
            component => format!("{component}s"),
        }
    }

    /// Returns this StatefulSet's PVC settings in a revision.
    pub(crate) fn claims(&self, rendering: &RenderTimeInput) -> PvcFields {
        rendering.claims(&self.section())
    }
}

/// Returns the StatefulSet and the ordinal of the pod behind a Service named `POD-outside`.
pub(crate) fn served_pod(service: &dyn ObjectMetadataAccess) -> Option<(&str, usize)> {
    let (set, ordinal) = service.name().strip_suffix("-outside")?.rsplit_once('-')?;
    Some((set, ordinal.parse().ok()?))
}

/// The revision whose manifests are in the cluster.
#[derive(Clone, Debug, Default)]
pub struct AppliedRevision {
    /// The applied revision's `desired.json`, or `None` if the file is missing.
    pub desired: Option<DesiredRelease<Value>>,
    /// The applied revision's `rendering.json`.
    pub rendering: RenderTimeInput,
}

/// The Helm revision that is being deployed, and the revision that it replaces.
#[derive(Clone, Debug)]
pub struct HelmRollout {
    /// The new revision's `desired.json`, which holds its values.
    pub desired: DesiredRelease<Value>,
    /// The new revision's `rendering.json`, which describes the rendered manifests.
    pub rendering: RenderTimeInput,
    /// The chart's default values.
    pub defaults: Value,
    /// The revision that is being replaced. `None` once the new manifests are applied.
    pub applied: Option<AppliedRevision>,
    /// Whether the new revision is older than the one that it replaces.
    pub is_rollback: bool,
    pub(crate) workloads: Vec<DeclaredStatefulSet>,
}

impl HelmRollout {
    /// Describes a revision whose manifests are already applied. In a pre-upgrade Job, set
    /// `applied` afterwards.
    #[must_use]
    pub fn new(
        desired: DesiredRelease<Value>,
        rendering: RenderTimeInput,
        workloads: Vec<DeclaredStatefulSet>,
    ) -> Self {
        Self {
            desired,
            rendering,
            defaults: Value::Null,
            applied: None,
            is_rollback: false,
            workloads,
        }
    }

    /// Returns `FULLNAME-SUFFIX`, the name of one of the release's objects.
    #[must_use]
    pub fn object(&self, suffix: &str) -> String {
        format!("{}-{suffix}", self.desired.full_name)
    }

    /// Returns the query for the Kubernetes objects that the guards observe.
    #[must_use]
    pub fn scope(&self) -> SnapshotQuery {
        SnapshotQuery {
            cluster: self.desired.full_name.clone(),
            has_services: self.desired.view().has_broker_group() || self.announces_hostnames(),
            has_revisions: self.rendering.keeps_pods,
            owners: self.rendering.owners.clone(),
            jobs: self.rendering.disabled_jobs.clone(),
        }
    }

    /// Whether this revision, or the one that it replaces, sets `shards.announceHostnames`.
    fn announces_hostnames(&self) -> bool {
        let mut renderings = self
            .applied
            .iter()
            .map(|applied| &applied.rendering)
            .chain([&self.rendering]);
        renderings.any(|rendering| rendering.values.shards.announce_hostnames)
    }

    /// Whether the revision renders this StatefulSet, or this Service of a StatefulSet or of a pod.
    pub(crate) fn renders(&self, object: &dyn ObjectMetadataAccess) -> bool {
        let Some((set, ordinal)) = served_pod(object) else {
            return self.workload(object).is_some();
        };
        self.workloads.iter().any(|workload| {
            workload.has_pod_services && workload.name == set && ordinal < workload.replicas
        })
    }

    /// The desired StatefulSet with this object's name, unless the revision removes it.
    pub(crate) fn workload(
        &self,
        object: &dyn ObjectMetadataAccess,
    ) -> Option<&DeclaredStatefulSet> {
        self.workloads
            .iter()
            .find(|workload| workload.name == object.name())
    }

    /// The `storage` values of a StatefulSet.
    pub(crate) fn storage(&self, workload: &DeclaredStatefulSet) -> Storage<'_> {
        self.desired.view().storage_of(&workload.section())
    }

    /// Returns a StatefulSet's PVC settings, or the defaults if its storage mode uses no
    /// StorageClass.
    pub(crate) fn claims(&self, workload: &DeclaredStatefulSet) -> PvcFields {
        if self.storage(workload).mode().is(StorageMode::StorageClass) {
            workload.claims(&self.rendering)
        } else {
            PvcFields::default()
        }
    }

    /// Returns the applied revision if this upgrade changes only the chart version. The values must
    /// be the same, apart from the hook image and from values that the older chart ignored.
    pub(crate) fn updated_chart(&self) -> Option<&DesiredRelease<Value>> {
        let applied = self.applied.as_ref()?;
        let old = applied.desired.as_ref()?;
        let mut new = self.desired.values.clone();
        new["hook"]["image"] = old.values["hook"]["image"].clone();
        let legacy = self
            .rendering
            .legacy
            .iter()
            .filter(|_| applied.rendering.may_keep_legacy_defaults());
        for (pointer, own) in legacy.flat_map(|legacy| &legacy.values) {
            if let Some(field) = new.pointer_mut(pointer) {
                field.clone_from(own);
            }
        }
        (is_same(&new, &old.values, &self.defaults)
            && applied.rendering.has_same_values(&self.rendering))
        .then_some(old)
    }

    /// Returns the pod template digests from which the pre-upgrade checks predict restarts. If only
    /// the chart version changes, these are the old digests, so no restart is predicted. The
    /// post-upgrade Job compares the real templates.
    #[must_use]
    pub fn expected_templates(&self) -> &BTreeMap<String, String> {
        &self.updated_chart().unwrap_or(&self.desired).templates
    }
}

/// Compares new and old values. A field that the older chart lacks counts as unchanged if it has
/// its default value.
fn is_same(new: &Value, old: &Value, default: &Value) -> bool {
    match new.as_object() {
        // Compare a group field by field. An object whose default is empty is a free-form map, so
        // it is compared as a whole.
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
    pub(crate) fn example(replicas: usize, values: &Value) -> HelmRollout {
        let desired = parse(json!({
            "format": 1, "chart": "redis", "chartVersion": "0.1.0", "release": "orders", "namespace": "shop",
            "fullName": "r", "templates": {"server": "a"}, "values": values
        }));
        HelmRollout::new(
            desired,
            RenderTimeInput::default(),
            vec![DeclaredStatefulSet::new("server", "r-server", replicas)],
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
            let applied = rollout.applied.insert(AppliedRevision::default());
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
