//! The guards' view of the Helm revision that is being deployed.

use std::collections::BTreeMap;

use midships_model::change::{ChangeEffect, FieldChange, changes};
use midships_model::charts;
use midships_model::description::is_within;
use midships_model::desired::DesiredRelease;
use midships_model::fields::StorageMode;
use midships_model::fields::claims::PvcFields;
use midships_model::input::RenderTimeInput;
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
    pub(crate) fn claims(&self, desired: &DesiredRelease<Value>) -> PvcFields {
        desired
            .view()
            .storage_of(&self.section())
            .parse()
            .unwrap_or_default()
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
            old_scripts: self.rendering.old_scripts.clone(),
        }
    }

    /// Whether this revision, or the one that it replaces, sets `shards.announceHostnames`.
    fn announces_hostnames(&self) -> bool {
        let mut revisions = self.applied_desired().into_iter().chain([&self.desired]);
        revisions.any(|it| it.view().shards().announce_hostnames())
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
            workload.claims(&self.desired)
        } else {
            PvcFields::default()
        }
    }

    /// The `desired.json` of the revision that is being replaced, if it is known.
    #[must_use]
    pub fn applied_desired(&self) -> Option<&DesiredRelease<Value>> {
        self.applied.as_ref()?.desired.as_ref()
    }

    /// Returns the applied revision if this upgrade changes no value that needs a restart, apart from the hook image. A default
    /// that applies online can change with the chart.
    pub(crate) fn updated_chart(&self) -> Option<&DesiredRelease<Value>> {
        let old = self.applied_desired()?;
        let description = charts::description(&self.desired.chart)?;
        let needs_no_restart = |change: &FieldChange| {
            // Under Argo CD, the oldest releases must set `legacyDefaults` to stay as they are.
            let is_harmless = matches!(change.effect, ChangeEffect::Nothing | ChangeEffect::Online)
                || change.path == "platform.legacyDefaults";
            is_within(&change.path, "hook.image")
                || (old.chart_version != self.desired.chart_version && is_harmless)
        };
        let changes = changes(description, &old.values, &self.desired.values);
        changes.iter().all(needs_no_restart).then_some(old)
    }

    /// Returns the pod template digests from which the pre-upgrade checks predict restarts. If only
    /// the chart version changes, these are the old digests, so no restart is predicted. The
    /// post-upgrade Job compares the real templates.
    #[must_use]
    pub fn expected_templates(&self) -> &BTreeMap<String, String> {
        &self.updated_chart().unwrap_or(&self.desired).templates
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
        let values =
            |image: u8, heap: u8| json!({"hook": {"image": image}, "tuning": {"threads": heap}});
        for (heap, expected) in [(1, true), (2, false)] {
            let mut rollout = example(1, &values(2, heap));
            let applied = rollout.applied.insert(AppliedRevision::default());
            applied.desired = Some(example(1, &values(1, 1)).desired);
            assert_eq!(rollout.updated_chart().is_some(), expected);
        }
    }

    #[test]
    fn a_chart_update_may_state_the_legacy_defaults_and_link_another_manual() {
        let values = |mode| json!({"hook": {"image": 1}, "platform": {"legacyDefaults": mode}, "alerts": {"runbookUrl": mode}});
        for (version, expected) in [("0.8.0", true), ("0.1.0", false)] {
            let mut rollout = example(1, &values("Enabled"));
            rollout.desired.chart_version = version.to_owned();
            let applied = rollout.applied.insert(AppliedRevision::default());
            applied.desired = Some(example(1, &values("Auto")).desired);
            assert_eq!(rollout.updated_chart().is_some(), expected);
        }
    }
}
