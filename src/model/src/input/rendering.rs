//! The hook's input from `rendering.json` and `manifest.json`, which supplement `desired.json`.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};
use serde_json::{Map, Value, json};

use super::manifest_values::{ManifestValues, restore};
use crate::desired::DesiredRelease;
use crate::fields::claims::PvcFields;

/// The name suffix of the Job that creates the generated Secrets during an install, and of its service account, Role and binding.
pub const INIT_PASSWORD: &str = "init-password";

/// The hook's input besides `desired.json`.
#[derive(Clone, Debug, Default, Deserialize)]
#[serde(default, rename_all = "camelCase")]
#[allow(
    clippy::struct_excessive_bools,
    reason = "the chart sets them independently"
)]
pub struct RenderTimeInput {
    /// `manifest.json` as it is stored.
    #[serde(skip)]
    pub manifest: ManifestJson,
    /// The values of `manifest.json` that the hook reads, with their defaults.
    #[serde(skip)]
    pub values: ManifestValues,
    /// Whether Argo CD or Flux manages the release.
    pub git_ops: bool,
    /// Whether applying the release's manifests may create Secrets and other objects that the
    /// values refer to.
    pub creates_secrets: bool,
    /// The content of the connection Secret, if the values enable it.
    pub connection: Option<ConnectionSecretContent>,
    /// The full names of all midships charts in the release.
    pub siblings: Vec<String>,
    /// The chart's name in its parent chart, or empty without a parent. Set only if Helm's `lookup`
    /// was unavailable, so that the templates could not check the StatefulSets of other charts.
    pub subchart: Option<String>,
    /// How the first released chart versions would render these values differently. Set only if the templates cannot tell whether one of
    /// those versions installed the release.
    pub legacy: Option<LegacyDifferences>,
    /// The new pod template of each component, for the pre-upgrade Job; empty for the post-upgrade
    /// Job. Absent unless `checkReplacements` is enabled.
    pub pods: Option<BTreeMap<String, Value>>,
    /// For the post-upgrade Job, the pod template of each component as the chart rendered it,
    /// before any post-renderer.
    pub chart_pods: BTreeMap<String, Value>,
    /// The labels of each pod template, if the templates could not check them against existing Services.
    pub pod_labels: Vec<BTreeMap<String, String>>,
    /// Whether the hook's Role allows labeling pods as up to date, which avoids a restart when only
    /// the chart has changed.
    pub keeps_pods: bool,
    /// Whether the Role allows resizing pods in place.
    pub resizes_pods: bool,
    /// The names of the Service and the ConfigMap that become owners of the server objects that the
    /// hook protects from deletion during an upgrade.
    pub owners: Option<(String, String)>,
    /// The hook Jobs that Helm would not delete: failed Jobs of hooks that are now disabled, and the Job that created the first password.
    pub disabled_jobs: Vec<String>,
    /// Whether the Job must set owner references on hook objects, which Helm would otherwise leave behind at an uninstall.
    pub owns_hook_objects: bool,
    /// Whether the hook's Role lets the Job create its own operation journal and Lease before a
    /// first install.
    pub has_install_store: bool,
    /// Whether the release has Deployments. If so, the Role of the post-upgrade Job allows listing them.
    pub has_deployments: bool,
    /// Whether the post-upgrade Job must record its success, for the alert that detects upgrades
    /// that skipped their hooks.
    pub records_success: bool,
}

/// `manifest.json`: the values that `desired.json` omits.
#[derive(Clone, Debug, Default, Deserialize, Serialize)]
#[serde(default, rename_all = "camelCase")]
pub struct ManifestJson {
    /// Whether the release keeps the defaults of an older chart.
    pub legacy_defaults: Option<bool>,
    /// The values that differ from their defaults, by dotted path.
    pub values: Map<String, Value>,
}

/// The differences between this rendering and that of the first released charts, for the same values.
#[derive(Clone, Debug, Default, Deserialize)]
#[serde(default, rename_all = "camelCase")]
pub struct LegacyDifferences {
    /// The fields that `global` values have overridden, by JSON pointer, each with its value before
    /// the override.
    pub values: BTreeMap<String, Value>,
    /// Whether this rendering omits the pods' user IDs so that `OpenShift` assigns them, unlike the first released charts.
    pub omits_ids: bool,
}

/// The content of the connection Secret, without the credentials.
#[derive(Clone, Debug, Default, Deserialize)]
#[serde(default)]
pub struct ConnectionSecretContent {
    /// The name of the Secret.
    pub secret: String,
    /// The labels to set on the Secret.
    pub labels: BTreeMap<String, String>,
    /// The Secret entries whose values are known at render time.
    pub data: BTreeMap<String, String>,
    /// For each Secret key that is not in `data`, the credentials file that supplies its value.
    pub files: BTreeMap<String, String>,
    /// The scheme of the URI, unless `data` has a URI.
    pub scheme: String,
    /// The path of the URI.
    pub path: String,
    /// The name of a temporary ConfigMap that owns the Secret until Helm has created its final owner, the ConfigMap with the Secret's name.
    pub early_owner: Option<String>,
}

impl RenderTimeInput {
    /// Reads the keys of a hook ConfigMap of any chart version.
    ///
    /// # Errors
    /// When a key is not valid.
    pub fn read(key: impl Fn(&str) -> Option<String>) -> serde_json::Result<Self> {
        Self::read_keys(&key)
    }

    fn read_keys(key: &dyn Fn(&str) -> Option<String>) -> serde_json::Result<Self> {
        let text = key("rendering.json");
        let mut rendering: Self = serde_json::from_str(text.as_deref().unwrap_or("{}"))?;
        rendering.manifest = serde_json::from_str(key("manifest.json").as_deref().unwrap_or("{}"))?;
        rendering.values = ManifestValues::read(&rendering.manifest.values)?;
        // Charts before 0.3.0 store these fields under separate ConfigMap keys instead of in `rendering.json`.
        rendering.git_ops |= key("gitops").as_deref() == Some("true");
        rendering.creates_secrets |= key("creates-secrets").as_deref() == Some("true");
        if let (None, Some(text)) = (&rendering.connection, key("connection.json")) {
            rendering.connection = serde_json::from_str(&text)?;
        }
        Ok(rendering)
    }

    /// The values of the same revision's `desired.json` together with those of `manifest.json`.
    #[must_use]
    pub fn all_values(&self, desired: &DesiredRelease<Value>) -> Value {
        restore(desired.values.clone(), &json!(self.manifest))
    }

    /// The PVC settings of a top-level group, such as `persistence` or `brokers`.
    #[must_use]
    pub fn claims(&self, section: &str) -> PvcFields {
        PvcFields::of(&self.manifest.values, section)
    }

    /// Whether two revisions agree on every field that extends the chart's values struct.
    #[must_use]
    pub fn has_same_values(&self, other: &Self) -> bool {
        self.manifest.values == other.manifest.values
    }

    /// Whether the release may keep the defaults of an older chart. True unless `manifest.json` sets `legacyDefaults` to false.
    #[must_use]
    pub fn may_keep_legacy_defaults(&self) -> bool {
        self.manifest.legacy_defaults != Some(false)
    }

    /// Whether the values stop the release.
    #[must_use]
    pub fn is_stopped(&self) -> bool {
        self.values.stop.stopped
    }

    /// Whether the hook tests admission with a server-side dry run before it evicts or rebuilds a
    /// pod. With `checkReplacements: false`, its Roles do not allow that.
    #[must_use]
    pub fn checks_admission(&self) -> bool {
        self.manifest.values.get("checkReplacements") != Some(&false.into())
    }

    /// Whether self-healing performs pending restarts.
    #[must_use]
    pub fn heals_restarts(&self) -> bool {
        self.values.self_healing.restarts
    }

    /// Whether the values enable continuous backup for point-in-time recovery.
    #[must_use]
    pub fn records(&self) -> bool {
        self.values.backup.continuous.enabled
    }

    /// The strings of a list in `manifest.json`, by its dotted path. Prefer the typed [`Self::values`].
    #[must_use]
    pub fn list(&self, field: &str) -> Vec<String> {
        let items = self.manifest.values.get(field).and_then(Value::as_array);
        let items = items.into_iter().flatten();
        items.filter_map(Value::as_str).map(str::to_owned).collect()
    }

    /// The number at a dotted path in `manifest.json`; `None` if the field has its default. Prefer the typed [`Self::values`].
    #[must_use]
    pub fn number(&self, field: &str) -> Option<u64> {
        self.manifest.values.get(field)?.as_u64()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn leaves(path: &str, value: &Value, found: &mut Vec<(String, Value)>) {
        match value.as_object() {
            Some(group) => {
                for (key, value) in group {
                    leaves(
                        format!("{path}.{key}").trim_start_matches('.'),
                        value,
                        found,
                    );
                }
            }
            None => found.push((path.to_owned(), value.clone())),
        }
    }

    fn fields(values: &ManifestValues) -> Vec<(String, Value)> {
        let mut found = Vec::new();
        leaves("", &json!(values), &mut found);
        found
    }

    fn read(changed: &Map<String, Value>) -> Vec<(String, Value)> {
        let stored = json!({"values": changed}).to_string();
        let rendering =
            RenderTimeInput::read(|key| (key == "manifest.json").then(|| stored.clone()));
        fields(&rendering.unwrap().values)
    }

    #[test]
    fn each_field_has_the_path_and_default_that_the_templates_store() {
        let charts = concat!(env!("CARGO_MANIFEST_DIR"), "/../../charts");
        let mut stored = Vec::new();
        for chart in [
            "rabbitmq",
            "redis",
            "redis-cluster",
            "rocketmq",
            "rocketmq-topic-transfer",
        ] {
            let text = std::fs::read_to_string(format!("{charts}/{chart}/fields.json")).unwrap();
            let file: Value = serde_json::from_str(&text).unwrap();
            for field in file["manifest"].as_array().unwrap() {
                stored.push((
                    field["path"].as_str().unwrap().to_owned(),
                    field["default"].clone(),
                ));
            }
        }
        for field in fields(&ManifestValues::default()) {
            assert!(stored.contains(&field), "{field:?}");
        }
    }

    #[test]
    fn a_stored_value_changes_its_field_and_no_other() {
        let defaults = fields(&ManifestValues::default());
        for (index, (path, default)) in defaults.iter().enumerate() {
            let value =
                match default {
                    Value::Bool(is_set) => json!(!is_set),
                    Value::Array(_) if path == "brokers.discardGroups" => json!([1]),
                    Value::Array(_) if path == "accessControl.users" => {
                        let user = json!({"name": "shop", "secretName": "keys"});
                        json!([serde_json::from_value::<
                            crate::rocketmq::access_control::DeclaredUser,
                        >(user)
                        .unwrap()])
                    }
                    Value::String(_) if path == "brokers.naming" => json!("Roles"),
                    Value::Array(_) => json!(["host:9876"]),
                    Value::String(text) => match text.as_str() {
                        "None" => json!("Primary"),
                        "S3" => json!("PVC"),
                        "Path" => json!("VirtualHost"),
                        "Secret" => json!("WebIdentity"),
                        "Auto" => json!("SHA256"),
                        free => json!(format!("{free}x")),
                    },
                    number => json!(number.as_u64().unwrap() + 1),
                };
            let mut expected = defaults.clone();
            expected[index].1 = value.clone();
            assert_eq!(read(&Map::from_iter([(path.clone(), value)])), expected);
        }
    }

    #[test]
    fn unknown_paths_and_wrong_types_leave_the_defaults() {
        let changed =
            json!({"backup.continuous.newer": 1, "nameServers.pod.sidecars": [], "stopped": "yes"});
        assert_eq!(
            read(changed.as_object().unwrap()),
            fields(&ManifestValues::default())
        );
    }
}
