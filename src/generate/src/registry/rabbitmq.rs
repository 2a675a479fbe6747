//! The `rabbitmq` chart.

use midships_model::fields::Image;
use midships_model::model::ChartModel;
use midships_model::rabbitmq::version::Version;
use midships_model::rabbitmq::{self, Values, configuration, plugins, small_node};
use midships_model::redis::authentication::PASSWORD_KEY;
use midships_model::redis::{DEADLINE_MARGIN_SECONDS, LEAST_DEADLINE_SECONDS, OPERATION_SECONDS};
use serde::Deserialize;
use serde_json::{Value, json};

use super::entry::{ChartEntry, sources};
use super::facts::{
    ChartKind, ChartTemplateVariables, ServerChartFacts, reference, requested, secret_of_tls,
    version,
};
use crate::totals::count;

/// The repository of the official image.
const REPOSITORY: &str = "library/rabbitmq";
/// The UID and GID of the server in the official image.
const USER: u32 = 999;

pub(super) const ENTRY: ChartEntry = ChartEntry {
    model: ChartModel::of::<Values>(),
    kind: ChartKind::Servers(ServerChartFacts {
        services: &["", "-outside"],
        pod_services: &["-nodes"],
        replaces_charts: "rabbitmq",
        is_volatile_if: r#"(eq $.Values.persistence.storage.mode "EmptyDir")"#,
        has_deployments_if: "",
        is_replicated: true,
        generates_secrets: true,
        always_generates_secrets: true,
        merges_preflight: false,
        runs_jobs_on_demand: false,
        clients_verify_names: true,
        needs_image_group: false,
        streams_backups: false,
        gates_clients: false,
        measures_volumes: false,
    }),
    title: "RabbitMQ",
    about: "RabbitMQ cluster with safe scale-in, checked version upgrades and declared topology.",
    keywords: &["rabbitmq", "amqp", "messaging", "queue", "middleware"],
    icon: include_str!("../templates/rabbitmq/icon.svg"),
    sources: sources!(
        "servers":
        "templates/applied.yaml",
        "templates/certificate-expiry.yaml",
        "templates/certificate.yaml",
        "templates/connection.yaml",
        "templates/extra-services.yaml",
        "templates/post-upgrade.yaml",
        "templates/reconcile.yaml",
        "templates/receivers.yaml";
        "rabbitmq":
        "parts/connection", "parts/install-checks", "parts/service-component", "parts/service-ports",
        "about.md",
        "Chart.yaml",
        "scripts/drain.sh",
        "scripts/environment.sh",
        "scripts/memory.sh",
        "scripts/programs.sh",
        "scripts/start.sh",
        "scripts/volume.sh",
        "templates/NOTES.txt",
        "templates/_names.tpl",
        "templates/backup.yaml",
        "templates/check.yaml",
        "templates/configuration.yaml",
        "templates/hooks.yaml",
        "templates/ingress.yaml",
        "templates/metrics.yaml",
        "templates/migration.yaml",
        "templates/monitoring.yaml",
        "templates/network-policy.yaml",
        "templates/operations.yaml",
        "templates/secrets.yaml",
        "templates/server.yaml",
        "templates/services.yaml",
        "versions.yaml",
    ),
    read_by_the_hook: &[
        "topology.allowDefaultQueueTypeChange",
        "featureFlags.enableStable",
        "featureFlags.khepri",
        "ingress.allowPlaintext",
        "migration.allowSingleCopy",
        "migration.allowTypeChange",
        "migration.ignoreClients",
        "migration.leavePluginMessages",
        "migration.skipQueues",
        "migration.username",
        "migration.vhosts",
        "queues.rebalance",
        "recovery.confirmation",
        "topology.bindings",
        "topology.exchanges",
        "topology.policies",
        "topology.topicPermissions",
        "topology.queues",
    ],
    facts,
    workloads: |values| vec![(count(values, "replicas"), "server", Some("agent"))],
    rule_tables: || json!({ "integerArguments": rabbitmq::arguments::INTEGER_KEYS }),
    warnings: |values| {
        let version = Version::deserialize(&values["version"]).unwrap_or_default();
        version.end_of_life_warning().into_iter().collect()
    },
};

fn facts(values: &Value) -> Result<ChartTemplateVariables, serde_json::Error> {
    let values: Values = serde_json::from_value(values.clone())?;
    let image = server_image(&values);
    let (requested_cpu, requested_memory) = requested(&[
        (values.replicas, &values.server.resources),
        (values.replicas, &values.agent.resources),
        (1, &values.hook.resources),
    ]);
    let mnesia_versions: Vec<Version> = Version::ALL
        .into_iter()
        .filter(|version| version.supports_mnesia())
        .collect();
    Ok(ChartTemplateVariables {
        product: "RabbitMQ",
        app_version: version(&image).to_owned(),
        what_notes_say: "client endpoints and how to get the password",
        what_test_does: Some("checks every node, then publishes and consumes a message"),
        who_asks: "Resource requests of all nodes and one hook Job",
        requested_cpu,
        requested_memory,
        // The Jobs always have credentials, projected from several Secrets.
        credentials: json!({ "secret": "true", "projected": true }),
        own: json!({
            "serverImage": reference(&values.image_registry, &image),
            "hookImage": reference(&values.image_registry, &values.hook.image),
            "repository": REPOSITORY,
            "user": USER,
            "versions": Version::ALL.map(|it| json!({
                "name": it.name(), "exactTag": it.support().exact_tag, "warning": it.end_of_life_warning().map(|one| one.hint),
            })),
            "mnesiaVersions": mnesia_versions,
            "maxReplicas": rabbitmq::MAX_REPLICAS,
            "deprecatedFeatures": configuration::DEPRECATED_FEATURES,
            "passwordKey": PASSWORD_KEY,
            "tls": secret_of_tls(),
            "protocols": plugins::PROTOCOLS,
            "amqpPort": rabbitmq::AMQP_PORT,
            "amqpTlsPort": rabbitmq::AMQP_TLS_PORT,
            "managementPort": rabbitmq::MANAGEMENT_PORT,
            "managementTlsPort": rabbitmq::MANAGEMENT_TLS_PORT,
            "agentPort": rabbitmq::AGENT_PORT,
            "metricsPort": rabbitmq::METRICS_PORT,
            "smallNode": {
                "minLimit": small_node::MIN_LIMIT,
                "minPercent": small_node::MIN_PERCENT,
                "watermark": small_node::WATERMARK,
                "regularWatermark": small_node::REGULAR_WATERMARK,
            },
            "stopSeconds": rabbitmq::STOP_SECONDS,
            "operationSeconds": OPERATION_SECONDS,
            "leastDeadline": LEAST_DEADLINE_SECONDS,
            "deadlineMargin": DEADLINE_MARGIN_SECONDS,
        }),
    })
}

fn server_image(values: &Values) -> Image {
    let image = &values.server.image;
    let or = |set: &str, default: &str| if set.is_empty() { default } else { set }.to_owned();
    Image {
        repository: or(&image.repository, REPOSITORY),
        tag: or(&image.tag, values.version.support().exact_tag),
        pull_policy: image.pull_policy,
    }
}
