//! What the guards know about the revision that is being deployed.

use std::collections::BTreeMap;

use midships_client_kubernetes::dynamic::name_of;
use midships_client_kubernetes::objects::CLUSTER_LABEL;
use midships_model::desired::Desired;
use serde::Deserialize;
use serde_json::Value;

use crate::registration::Workload;

/// `rendering.json`: what only the templates know. Charts that lack it also lack the RBAC rules of the guards.
#[derive(Debug, Default, Deserialize)]
#[serde(default, rename_all = "camelCase")]
pub struct Rendering {
    /// The full names of all midships charts in the release.
    pub siblings: Vec<String>,
    /// Present if the templates cannot tell whether the release is from an older chart.
    pub legacy: Option<Legacy>,
    /// The new pod template of each component; empty after the apply. Absent if replacements are not checked.
    pub pods: Option<BTreeMap<String, Value>>,
    /// The labels of each pod template, if the templates could not check them against existing Services.
    pub pod_labels: Vec<Value>,
    /// Whether the Role allows relabeling pods, which it does only where a chart update could restart them.
    pub keeps_pods: bool,
    /// Whether no post-delete hook removes the objects of the pre-upgrade Job.
    pub owns_hook_objects: bool,
    /// Whether an alert watches for skipped hooks.
    pub records_success: bool,
}

/// How the first released charts would have rendered the same values.
#[derive(Debug, Default, Deserialize)]
#[serde(default, rename_all = "camelCase")]
pub struct Legacy {
    /// The fields that `global` has changed, by JSON pointer, with their own values.
    pub values: BTreeMap<String, Value>,
    /// Whether user IDs are now left to `OpenShift`.
    pub omits_ids: bool,
}

/// The revision that is being deployed.
#[derive(Debug)]
pub struct Rollout {
    /// Its `desired.json`.
    pub desired: Desired<Value>,
    /// The chart's default values.
    pub defaults: Value,
    /// Its `rendering.json`.
    pub rendering: Rendering,
    /// Its StatefulSets.
    pub workloads: Vec<Workload>,
    /// Before the apply, the `desired.json` and `manifest.json` in the cluster; null where there is none.
    pub applied: Option<[Value; 2]>,
    /// Whether the apply may create objects that the values name.
    pub creates_objects: bool,
}

impl Rollout {
    /// The name `FULLNAME-SUFFIX`.
    pub fn object(&self, suffix: &str) -> String {
        format!("{}-{suffix}", self.desired.full_name)
    }

    /// The label selector of the release's objects.
    pub fn selector(&self) -> String {
        format!("{CLUSTER_LABEL}={}", self.desired.full_name)
    }

    /// The desired StatefulSet with this object's name, unless the revision removes it.
    pub fn workload(&self, object: &Value) -> Option<&Workload> {
        self.workloads
            .iter()
            .find(|workload| workload.name == name_of(object))
    }

    /// The `storage` values of a StatefulSet.
    pub fn storage(&self, workload: &Workload) -> &Value {
        &self.desired.values[workload.section()]["storage"]
    }

    /// A revision with one StatefulSet, `r-server`.
    #[cfg(test)]
    pub fn example(replicas: usize, values: &Value) -> Self {
        let mut document = crate::desired::tests::document();
        document["values"] = values.clone();
        document["fullName"] = "r".into();
        Self {
            desired: serde_json::from_value(document).unwrap(),
            defaults: Value::Null,
            rendering: Rendering::default(),
            workloads: vec![Workload::new("server", "r-server", replicas)],
            applied: None,
            creates_objects: false,
        }
    }
}
