//! `rendering.json`: what only the chart's templates know.

use std::collections::BTreeMap;

use serde::Deserialize;
use serde_json::Value;
use std::collections::BTreeSet;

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
    /// Whether Argo CD or Flux manages the release.
    pub git_ops: bool,
    /// Whether applying the release's manifests may create Secrets and other objects that the
    /// values refer to.
    pub creates_secrets: bool,
    /// The [pinned](crate::pins) fields that the user has not set.
    pub defaulted: BTreeSet<String>,
    /// Whether `extraManifests` in `desired.json` is complete. It never has Secrets, and older charts do not say whether they left any out.
    pub has_all_manifests: bool,
    /// The keys under which the parent charts have this chart's values.
    pub values_path: Vec<String>,
    /// The patch release that the chart has chosen for the servers, if any.
    pub exact_tag: Option<String>,
    /// The content of the connection Secret, if the values enable it.
    pub connection: Option<ConnectionSecretContent>,
    /// The full names of all midships charts in the release.
    pub siblings: Vec<String>,
    /// The chart's name in its parent chart, or empty without a parent. Set only if Helm's `lookup`
    /// was unavailable, so that the templates could not check the StatefulSets of other charts.
    pub subchart: Option<String>,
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
    /// The ConfigMap from which Redis pods of 0.7 and older run their scripts. Set only if `lookup` was unavailable, so that the templates
    /// could not keep it for such pods.
    pub old_scripts: Option<String>,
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
