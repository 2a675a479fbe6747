//! The chart `redis`: one server of Redis or Valkey.

use midships_model::fields::{Image, Resources};
use midships_model::model::ChartModel;
use midships_model::redis::servers::{ServerValues, SharedFieldGroups};
use midships_model::redis::tuning::BundledModules;
use midships_model::redis::version::Version;
use midships_model::redis::{
    self, Values, authentication, haproxy, metrics, server, settings, small_volume,
};
use serde_json::{Value, json};

use super::entry::ChartEntry;
use super::facts::{
    ChartKind, ChartTemplateVariables, ServerChartFacts, reference, requested, secret_of_tls,
    version,
};
use crate::totals::{Workload, count_if_enabled};

/// The UID and GID of the server in the official images.
const USER: u32 = 999;

/// Embeds the template sources that all three Redis charts share, followed by the chart's own. The
/// arguments have the syntax of `sources!`.
macro_rules! family_sources {
    ($($own:tt)+) => {
        $crate::registry::entry::sources!(
            "servers":
            "templates/applied.yaml",
            "templates/certificate-expiry.yaml",
            "templates/certificate.yaml",
            "templates/connection.yaml",
            "templates/extra-services.yaml",
            "templates/old-scripts.yaml",
            "templates/post-upgrade.yaml",
            "templates/reconcile.yaml",
            "templates/receivers.yaml",
            "templates/recorder.yaml";
            "redis":
            "macros",
            "parts/connection", "parts/install-checks", "parts/ports",
            "templates/_names.tpl",
            "versions.yaml",
            "templates/backup.yaml",
            "templates/check.yaml",
            "templates/configuration.yaml",
            "templates/hooks.yaml",
            "templates/metrics.yaml",
            "templates/monitoring.yaml",
            "templates/network-policy.yaml",
            "templates/operations.yaml",
            "templates/password.yaml",
            "templates/preflight.yaml",
            "templates/service-account.yaml";
            $($own)+
        )
    };
}
pub(super) use family_sources;

/// The facts that shared templates need about the standalone `redis` chart. The other Redis charts
/// override only the fields that differ.
pub(super) const STANDALONE: ServerChartFacts = ServerChartFacts {
    services: &["", "-server", "-outside"],
    pod_services: &["-server"],
    replaces_charts: "redis|valkey",
    is_volatile_if: r#"(eq $.Values.persistence.storage.mode "EmptyDir") (eq $.Values.persistence.mode "None")"#,
    has_deployments_if: r#"$.Values.haproxy.enabled (include "redis.hasAgent" $)"#,
    is_replicated: false,
    generates_secrets: true,
    always_generates_secrets: false,
    merges_preflight: true,
    runs_jobs_on_demand: false,
    clients_verify_names: true,
    needs_image_group: false,
    streams_backups: false,
    gates_clients: true,
    measures_volumes: true,
};

pub(super) const ENTRY: ChartEntry = ChartEntry {
    model: ChartModel::of::<Values>(),
    kind: ChartKind::Servers(STANDALONE),
    title: "Redis",
    about: "Standalone Redis or Valkey server with RDB or AOF persistence, TLS and metrics.",
    keywords: &[
        "redis",
        "valkey",
        "cache",
        "database",
        "key-value",
        "middleware",
    ],
    icon: include_str!("../templates/redis/icon.svg"),
    sources: family_sources!(
        "redis":
        "parts/service-component", "parts/service-ports",
        "about.md",
        "Chart.yaml",
        "templates/NOTES.txt",
        "templates/standby.yaml",
        "templates/haproxy.yaml",
        "templates/outside.yaml",
        "templates/server.yaml",
    ),
    read_by_the_hook: &[
        "allowUnsafeStreams",
        "persistence.storage.onScaleIn",
        "takeover.authentication.username",
    ],
    facts,
    workloads: |values| vec![(1, "server", exporter(values)), haproxy(values)],
    rule_tables: || json!({}),
    warnings: |_| Vec::new(),
};

/// The values section of the metrics sidecar, if it is enabled.
pub(super) fn exporter(values: &Value) -> Option<&'static str> {
    (values["metrics"]["enabled"] == true).then_some("metrics")
}

/// Returns the HAProxy workload, for the release's resource totals.
pub(super) fn haproxy(values: &Value) -> Workload {
    (
        count_if_enabled(values, "haproxy", "replicas"),
        "haproxy",
        None,
    )
}

/// Computes the chart's template variables from its complete values.
fn facts(values: &Value) -> Result<ChartTemplateVariables, serde_json::Error> {
    let values: Values = serde_json::from_value(values.clone())?;
    let family = RedisChartInputs {
        chart: redis::CHART,
        groups: values.groups(),
        servers: 1,
        registry: &values.image_registry,
        others: &[(values.haproxy.count(), &values.haproxy.resources)],
        who_asks: "Resource requests of the server and one hook Job",
    };
    Ok(family.facts(json!({
        "isCluster": false,
        "isSentinel": false,
    })))
}

/// The inputs for the template variables that the three Redis charts share.
pub(super) struct RedisChartInputs<'a> {
    pub chart: &'static str,
    /// The values groups that all Redis charts have.
    pub groups: SharedFieldGroups<'a>,
    /// The number of server pods.
    pub servers: u32,
    /// The `imageRegistry` value.
    pub registry: &'a str,
    /// The chart's other containers, each as a count and its resources.
    pub others: &'a [(u32, &'a Resources)],
    /// The label for the total resource requests, which names the pods that are counted.
    pub who_asks: &'static str,
}

impl RedisChartInputs<'_> {
    /// Computes the shared template variables, and adds the chart's `own`.
    pub(super) fn facts(&self, own: Value) -> ChartTemplateVariables {
        let Self { chart, groups, .. } = self;
        let image = server_image(groups);
        let exporters = if groups.metrics.enabled {
            self.servers
        } else {
            0
        };
        let mut parts = vec![
            (self.servers, &groups.server.resources),
            (exporters, &groups.metrics.resources),
            (1, &groups.hook.resources),
        ];
        parts.extend(self.others);
        let (requested_cpu, requested_memory) = requested(&parts);
        let mut constants = self.constants(&image);
        if let (Some(constants), Value::Object(own)) = (constants.as_object_mut(), own) {
            constants.extend(own);
        }
        ChartTemplateVariables {
            product: "Redis",
            app_version: version(&image).to_owned(),
            what_notes_say: "client endpoints and how to get the password",
            what_test_does: Some("checks every server, then writes and reads a key on each master"),
            who_asks: self.who_asks,
            requested_cpu,
            requested_memory,
            credentials: json!({
                "secret": format!("(include \"{chart}.passwordSecret\" $)"),
                "items": [{
                    "key": format!("{{{{ include \"{chart}.passwordKey\" $ | quote }}}}"),
                    "path": authentication::PASSWORD_KEY,
                }, {
                    "key": format!("{{{{ printf \"{}%s\" (include \"{chart}.passwordKey\" $) | quote }}}}", authentication::PREVIOUS_PREFIX),
                    "path": authentication::PREVIOUS_PASSWORD_KEY,
                }],
            }),
            own: constants,
        }
    }

    /// Returns the model's constants and the image references, as template variables.
    fn constants(&self, image: &Image) -> Value {
        json!({
            "serverImage": reference(self.registry, image),
            "hookImage": reference(self.registry, &self.groups.hook.image),
            "versions": Version::SUPPORTED.iter().copied().map(version_facts).collect::<Vec<_>>(),
            "onlineConfiguration": settings::online_keys(),
            "passwordKey": authentication::PASSWORD_KEY,
            "previousPrefix": authentication::PREVIOUS_PREFIX,
            "previousPasswordKey": authentication::PREVIOUS_PASSWORD_KEY,
            "tls": secret_of_tls(),
            "user": USER,
            "port": redis::PORT,
            "tlsPort": redis::TLS_PORT,
            "metricsPort": metrics::METRICS_PORT,
            "haproxyControlPort": haproxy::CONTROL_PORT,
            "haproxyUser": haproxy::USER,
            "haproxyLast": haproxy::LAST_SECONDS,
            "haproxyStop": haproxy::STOP_SECONDS,
            "memoryPercent": server::MEMORY_PERCENT,
            "memoryPercentOfWriters": server::MEMORY_PERCENT_OF_WRITERS,
            "smallVolume": {
                "snapshotCopies": small_volume::COPIES_OF_SNAPSHOTS,
                "appendOnlyCopies": small_volume::COPIES_OF_APPEND_ONLY_FILES,
                "maxMemory": small_volume::MAX_MEMORY,
                "minVolume": small_volume::MIN_VOLUME,
            },
            "stop": redis::STOP_SECONDS,
            "megabytesASecond": redis::MEGABYTES_A_SECOND,
            "operationSeconds": redis::OPERATION_SECONDS,
            "leastDeadline": redis::LEAST_DEADLINE_SECONDS,
            "deadlineMargin": redis::DEADLINE_MARGIN_SECONDS,
        })
    }
}

/// Returns the server image: the official image of the version, unless the values override it.
fn server_image(groups: &SharedFieldGroups<'_>) -> Image {
    let set = &groups.server.image;
    let or = |set: &str, otherwise: &str| {
        let text = if set.is_empty() { otherwise } else { set };
        text.to_owned()
    };
    Image {
        repository: or(&set.repository, groups.version.repository()),
        tag: or(&set.tag, groups.version.support().exact_tag),
        pull_policy: set.pull_policy,
    }
}

/// Returns the image and capabilities of a Redis version, as template variables.
fn version_facts(version: Version) -> Value {
    json!({
        "name": version.name(),
        "repository": version.repository(),
        "tag": version.tag(),
        "exactTag": version.support().exact_tag,
        "hasUsers": version.has_users(),
        "hasFunctions": version.number() >= (7, 0),
        "hasBundledModules": version.has_bundled_modules(),
        "loadsBundledModules": BundledModules::Auto.are_loaded_by(version),
        "warning": version.end_of_life_warning().map(|one| format!("this release runs {}. To get them, {}.", one.found, one.hint)),
        "hasTls": version.has_tls(),
        "hasThreads": version.has_threads(),
        "hasLazyDeletes": version.has_lazy_deletes(),
        "hasLazyFlushes": version.has_lazy_flushes(),
        "hasHostnames": version.has_hostnames(),
        "hasSentinelNames": version.has_sentinel_names(),
        "announcesTlsPort": version.announces_tls_port(),
    })
}
