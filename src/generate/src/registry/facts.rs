//! The template variables that are computed from a chart's values, and helpers that compute them.

use midships_model::fields::{Image, Resources, certificates};
use midships_model::rocketmq::access_control;
use serde::Serialize;
use serde_json::{Value, json};

/// The variables that template sources read, computed from a chart's values.
#[derive(Debug, Serialize)]
#[serde(rename_all = "camelCase")]
pub(crate) struct ChartTemplateVariables {
    /// The name of the product that the chart installs.
    pub product: &'static str,
    /// The product's version, for `appVersion`.
    pub app_version: String,
    /// A summary of what the chart's `NOTES.txt` prints.
    pub what_notes_say: &'static str,
    /// A summary of what `helm test` does, or `None` if the chart has no test.
    pub what_test_does: Option<&'static str>,
    /// The label for the total resource requests, which names the pods that are counted.
    pub who_asks: &'static str,
    /// The total CPU requests of those pods.
    pub requested_cpu: String,
    /// The total memory requests of those pods.
    pub requested_memory: String,
    /// The Helm expression for the Secret with which servers and operations authenticate, and the
    /// keys to mount from it. Null if the chart has no such Secret.
    pub credentials: Value,
    /// Further variables that only this chart's own sources read.
    #[serde(flatten)]
    pub own: Value,
}

/// What a chart deploys. Shared templates read the data of the first two variants as `serverFacts`
/// and `operationFacts`, which are null for other kinds of chart.
#[derive(Debug)]
pub(crate) enum ChartKind {
    /// Servers that hook Jobs manage.
    Servers(ServerChartFacts),
    /// One Job that acts on another release.
    Operation(OperationChartFacts),
    /// This project's console.
    Console,
    /// A third-party program without hook Jobs.
    Deployment,
}

/// The facts that shared templates need about a chart that installs servers. Each field that ends
/// in `_if` is a list of Helm expressions.
#[derive(Debug, Serialize)]
#[serde(rename_all = "camelCase")]
#[allow(clippy::struct_excessive_bools, reason = "the answers are independent")]
pub(crate) struct ServerChartFacts {
    /// The name suffixes of the Services that a certificate must cover.
    pub services: &'static [&'static str],
    /// The name suffixes of the headless Services, whose pods a certificate must cover.
    pub pod_services: &'static [&'static str],
    /// A pattern for the names of other charts that users replace with this one.
    pub replaces_charts: &'static str,
    /// The Helm expressions of which any one, if true, means that a pod's data does not survive a
    /// restart.
    pub is_volatile_if: &'static str,
    /// The Helm expressions of which any one, if true, means that the release has Deployments.
    /// Empty if the post-upgrade Job waits for no Deployment.
    pub has_deployments_if: &'static str,
    /// Whether the data can have several copies, so that Cluster Autoscaler may evict a pod by default.
    pub is_replicated: bool,
    /// Whether a Job can generate the release's Secrets.
    pub generates_secrets: bool,
    /// Whether the Job generates a Secret even if the user supplies the password.
    pub always_generates_secrets: bool,
    /// Whether the preflight check can be a container of the pre-install Job.
    pub merges_preflight: bool,
    /// Whether the chart has on-demand Jobs, which read their values from a pod annotation.
    pub runs_jobs_on_demand: bool,
    /// Whether clients check a server's host name against its certificate.
    pub clients_verify_names: bool,
    /// Whether only members of the image's own group can read the server's files.
    pub needs_image_group: bool,
    /// Whether backups and restores need no local disk, so that only the continuous backup (the
    /// recorder) needs one.
    pub streams_backups: bool,
    /// Whether clients are locked out until a restore has finished.
    pub gates_clients: bool,
    /// Whether a Job measures the data in a pod before it replaces the volume.
    pub measures_volumes: bool,
}

/// The facts that shared templates need about a chart that only runs an operation, such as a
/// restore.
#[derive(Debug, Serialize)]
#[serde(rename_all = "camelCase")]
pub(crate) struct OperationChartFacts {
    /// The name suffix of the Job.
    pub job: &'static str,
    /// Whether the Job's pods carry the `midships/cluster` label of the release `target`.
    pub joins_target: bool,
    /// Whether an uninstall must first stop the running Job.
    pub stops_at_uninstall: bool,
}

impl ChartKind {
    /// The template variables `serverFacts` and `operationFacts`.
    pub(crate) fn answers(&self) -> (Option<&ServerChartFacts>, Option<&OperationChartFacts>) {
        match self {
            Self::Servers(facts) => (Some(facts), None),
            Self::Operation(facts) => (None, Some(facts)),
            Self::Console | Self::Deployment => (None, None),
        }
    }
}

/// Returns an image reference as the templates build it: `registry` is prepended unless the
/// repository already names a registry.
pub(super) fn reference(registry: &str, image: &Image) -> String {
    let Image {
        repository, tag, ..
    } = image;
    let first = repository.split_once('/').map(|(first, _)| first);
    let is_named = first.is_some_and(|first| first.contains(['.', ':']) || first == "localhost");
    if registry.is_empty() || is_named {
        format!("{repository}:{tag}")
    } else {
        format!("{registry}/{repository}:{tag}")
    }
}

/// Returns an image's tag without its digest.
pub(super) fn version(image: &Image) -> &str {
    let tag = image.tag.as_str();
    tag.split_once('@').map_or(tag, |(tag, _)| tag)
}

/// Returns the Helm expression for the Secret with the RocketMQ administrator's keys, and the keys
/// that the hook mounts.
pub(super) fn administrator() -> Value {
    json!({
        "secret": "$.Values.accessControl.secretName",
        "items": [
            { "key": access_control::ACCESS_KEY, "path": access_control::ACCESS_KEY },
            { "key": access_control::SECRET_KEY, "path": access_control::SECRET_KEY },
        ],
    })
}

/// Like [`administrator`], plus the accounts file if the brokers read one, so that the hook can
/// refuse a file that they could not read.
pub(super) fn administrator_and_accounts() -> Value {
    let mut credentials = administrator();
    if let Some(items) = credentials["items"].as_array_mut() {
        items.push(json!({
            "key": access_control::ACCOUNTS_KEY,
            "path": access_control::ACCOUNTS_KEY,
            "only": format!("or (hasPrefix \"{}\" $.Values.brokers.image.tag) (and (hasPrefix \"run,\" (toString $.args)) $.Values.accessControl.users)", access_control::READS_ACCOUNTS),
        }));
    }
    credentials
}

/// Returns the key names of a TLS Secret.
pub(super) fn secret_of_tls() -> Value {
    json!({
        "authorities": certificates::AUTHORITIES_KEY,
        "certificate": certificates::CERTIFICATE_KEY,
        "privateKey": certificates::PRIVATE_KEY,
    })
}

/// Sums the CPU and memory requests of containers, each given as a count and its resources.
pub(super) fn requested(parts: &[(u32, &Resources)]) -> (String, String) {
    let (cpu, memory) = parts
        .iter()
        .fold((0, 0), |(cpu, memory), (number, resources)| {
            let (number, requests) = (u64::from(*number), &resources.requests);
            (
                cpu + number * requests.cpu.thousandths().unwrap_or_default(),
                memory + number * requests.memory.mebibytes().unwrap_or_default(),
            )
        });
    (format!("{cpu}m"), format!("{memory}Mi"))
}
