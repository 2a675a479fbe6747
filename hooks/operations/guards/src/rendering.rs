//! `rendering.json`: what a chart's templates know and its values do not say.

use std::collections::BTreeMap;

use serde::Deserialize;
use serde_json::{Map, Value};

/// The hook's input besides `desired.json`.
#[derive(Clone, Debug, Default, Deserialize)]
#[serde(default, rename_all = "camelCase")]
#[non_exhaustive]
#[allow(
    clippy::struct_excessive_bools,
    reason = "the chart sets them independently"
)]
pub struct Rendering {
    /// False for the charts of version 0.1, which lack the RBAC rules of the guards.
    #[serde(skip)]
    pub has_guards: bool,
    /// The values that only templates read.
    #[serde(skip)]
    pub(crate) manifest: Manifest,
    /// Whether the apply may create Secrets and other objects that the values name.
    pub creates_secrets: bool,
    /// Present if the values ask for the connection Secret.
    pub connection: Option<Connection>,
    /// The full names of all midships charts in the release.
    pub(crate) siblings: Vec<String>,
    /// Present if the templates cannot tell whether the release is from an older chart.
    pub(crate) legacy: Option<Legacy>,
    /// The new pod template of each component; empty after the apply. Absent if replacements are not checked.
    pub(crate) pods: Option<BTreeMap<String, Value>>,
    /// The labels of each pod template, if the templates could not check them against existing Services.
    pub pod_labels: Vec<BTreeMap<String, String>>,
    /// Whether the Role allows relabeling pods, which it does only where a chart update could restart them.
    pub(crate) keeps_pods: bool,
    /// Whether the Role allows resizing pods in place.
    pub(crate) resizes_pods: bool,
    /// The Service and the ConfigMap that own the protected members.
    pub(crate) owners: Option<(String, String)>,
    /// The Jobs of hooks that are turned off. Helm keeps one that has failed.
    pub(crate) disabled_jobs: Vec<String>,
    /// Whether Helm would leave this Job's objects behind at an uninstall.
    pub owns_hook_objects: bool,
    /// Whether the Role lets the Job create a journal and a lease of its own before a first install.
    pub has_install_store: bool,
    /// Whether the release has Deployments, which the Role of the post-upgrade Job then lets it list.
    pub has_deployments: bool,
    /// Whether an alert watches for skipped hooks.
    pub records_success: bool,
}

/// `manifest.json`, which the templates and the console read too.
#[derive(Clone, Debug, Default, Deserialize)]
#[serde(default, rename_all = "camelCase")]
pub(crate) struct Manifest {
    pub legacy_defaults: Option<bool>,
    pub values: Map<String, Value>,
}

/// How the first released charts would have rendered the same values.
#[derive(Clone, Debug, Default, Deserialize)]
#[serde(default, rename_all = "camelCase")]
pub(crate) struct Legacy {
    /// The fields that `global` has changed, by JSON pointer, with their own values.
    pub values: BTreeMap<String, Value>,
    /// Whether user IDs are now left to `OpenShift`.
    pub omits_ids: bool,
}

/// The content of the connection Secret, without the credentials.
#[derive(Clone, Debug, Default, Deserialize)]
#[serde(default)]
#[non_exhaustive]
pub struct Connection {
    /// The name of the Secret.
    pub secret: String,
    /// Its labels.
    pub labels: BTreeMap<String, String>,
    /// The keys that the chart knows.
    pub data: BTreeMap<String, String>,
    /// The credentials file of each other key.
    pub files: BTreeMap<String, String>,
    /// The scheme of the URI, unless `data` has a URI.
    pub scheme: String,
    /// The path of the URI.
    pub path: String,
    /// The ConfigMap that owns the Secret until Helm has created the final owner.
    pub early_owner: Option<String>,
}

impl Rendering {
    /// Whether the values stop the release.
    #[must_use]
    pub fn is_stopped(&self) -> bool {
        self.is_set("stopped")
    }

    /// Whether self-healing performs pending restarts.
    #[must_use]
    pub fn heals_restarts(&self) -> bool {
        self.is_set("selfHealing.restarts")
    }

    /// Whether self-healing rebuilds the members of a fenced node.
    #[must_use]
    pub fn rebuilds_after_node_loss(&self) -> bool {
        self.is_set("selfHealing.rebuildAfterNodeLoss")
    }

    /// The strings in a list that only the templates declare, such as `nameServers.extraAddresses`.
    #[must_use]
    pub fn list(&self, field: &str) -> Vec<String> {
        let items = self
            .manifest
            .values
            .get(field)
            .and_then(Value::as_array)
            .into_iter()
            .flatten();
        items.filter_map(Value::as_str).map(str::to_owned).collect()
    }

    /// A number that only the templates declare, unless it has its default.
    #[must_use]
    pub fn number(&self, field: &str) -> Option<u64> {
        self.manifest.values.get(field)?.as_u64()
    }

    /// Whether the values enable the recorder for point-in-time recovery.
    #[must_use]
    pub fn records(&self) -> bool {
        self.is_set("backup.continuous.enabled")
    }

    fn is_set(&self, field: &str) -> bool {
        self.manifest.values.get(field) == Some(&Value::Bool(true))
    }

    /// Reads the keys of a hook ConfigMap of any chart version.
    ///
    /// # Errors
    /// When a key is not valid.
    pub fn read(key: impl Fn(&str) -> Option<String>) -> serde_json::Result<Self> {
        let text = key("rendering.json");
        let mut rendering: Self = serde_json::from_str(text.as_deref().unwrap_or("{}"))?;
        rendering.has_guards = text.is_some();
        rendering.manifest = serde_json::from_str(key("manifest.json").as_deref().unwrap_or("{}"))?;
        // Charts before 0.3.0 have these two fields under keys of their own.
        rendering.creates_secrets |= key("creates-secrets").as_deref() == Some("true");
        if let (None, Some(text)) = (&rendering.connection, key("connection.json")) {
            rendering.connection = serde_json::from_str(&text)?;
        }
        Ok(rendering)
    }
}
