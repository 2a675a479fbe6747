//! The chart `rocketmq`: name servers, brokers, and the hook Jobs that run operations on them.

use midships_model::fields::Resources;
use midships_model::model::ChartModel;
use midships_model::rocketmq::controllers;
use midships_model::rocketmq::{
    self, NameServerSource, Proxy, Values, access_control, console, settings,
};
use serde_json::{Value, json};

use super::entry::{ChartEntry, sources};
use super::facts::{
    ChartKind, ChartTemplateVariables, ServerChartFacts, administrator_and_accounts, reference,
    requested, secret_of_tls, version,
};
use crate::totals::{Workload, count, count_if_enabled};

pub(super) const ENTRY: ChartEntry = ChartEntry {
    model: ChartModel::of::<Values>(),
    kind: ChartKind::Servers(ServerChartFacts {
        services: &["-name-server", "-proxy"],
        pod_services: &["-name-server", "-broker", "-controller"],
        replaces_charts: "rocketmq",
        is_volatile_if: r#"(eq $.Values.brokers.storage.mode "EmptyDir")"#,
        has_deployments_if: "$.Values.proxy.enabled $.Values.console.enabled",
        is_replicated: true,
        generates_secrets: false,
        always_generates_secrets: false,
        merges_preflight: false,
        runs_jobs_on_demand: true,
        clients_verify_names: false,
        needs_image_group: true,
        streams_backups: true,
        gates_clients: false,
        measures_volumes: true,
    }),
    title: "RocketMQ",
    about: "Apache RocketMQ name servers and brokers, with scaling and rolling upgrades run by Helm hooks instead of an \
     operator.",
    keywords: &[
        "rocketmq",
        "message queue",
        "messaging",
        "streaming",
        "middleware",
    ],
    icon: include_str!("../templates/rocketmq/icon.svg"),
    sources: sources!(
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
        "rocketmq":
        "parts/connection", "parts/install-checks", "parts/service-component", "parts/service-ports",
        "macros",
        "about.md",
        "Chart.yaml",
        "templates/NOTES.txt",
        "templates/_names.tpl",
        "templates/advertising.yaml",
        "templates/backup.yaml",
        "templates/brokers.yaml",
        "templates/check.yaml",
        "templates/configuration.yaml",
        "templates/console.yaml",
        "templates/controllers.yaml",
        "templates/hooks.yaml",
        "templates/keys.yaml",
        "templates/metrics.yaml",
        "templates/monitoring.yaml",
        "templates/name-servers.yaml",
        "templates/network-policy.yaml",
        "templates/operations.yaml",
        "templates/outside.yaml",
        "templates/proxy.yaml",
        "templates/service-account.yaml",
        "templates/transfer.yaml",
    ),
    read_by_the_hook: &[
        "brokers.discardGroups",
        "brokers.allowRestart",
        "brokers.discardDeadLetters",
        "brokers.keptVolumes",
        "brokers.newGroupsFrom",
        "brokers.orderedTopics",
        "nameServers.keyValueNamespaces",
    ],
    facts,
    workloads,
    rule_tables,
    warnings: |_| Vec::new(),
};

fn workloads(values: &Value) -> Vec<Workload> {
    let has_name_servers = values["nameServers"]["source"] == "Own";
    let name_servers = u64::from(has_name_servers) * count(values, "nameServers.count");
    let brokers = count_if_enabled(values, "brokers", "groups")
        * (1 + count(values, "brokers.replicasPerGroup"));
    let consoles = u64::from(values["console"]["enabled"] == true);
    vec![
        (name_servers, "nameServers", None),
        (brokers, "brokers", None),
        (
            count_if_enabled(values, "controllers", "count"),
            "controllers",
            None,
        ),
        (count_if_enabled(values, "proxy", "replicas"), "proxy", None),
        (consoles, "console", None),
    ]
}

/// The type of each configuration property, by values section.
fn rule_tables() -> Value {
    let types = |section| {
        midships_model::rocketmq::properties::of_section(section)
            .map(|(key, kind)| (key, json!(kind)))
    };
    let tables = ["brokers", "nameServers", "proxy"]
        .map(|section| (section, types(section).collect::<Value>()));
    json!({ "propertyTypes": Value::from_iter(tables) })
}

/// Computes the chart's template variables from its complete values and the model's constants.
fn facts(values: &Value) -> Result<ChartTemplateVariables, serde_json::Error> {
    let values: Values = serde_json::from_value(values.clone())?;
    let server = if values.brokers.enabled {
        &values.brokers.image
    } else {
        &values.name_servers.image
    };
    let (requested_cpu, requested_memory) = requested(&pods(&values));
    let registry = &values.image_registry;
    Ok(ChartTemplateVariables {
        product: "RocketMQ",
        app_version: version(server).to_owned(),
        what_notes_say: "client addresses and next steps",
        what_test_does: Some("sends a message to every master and reads it back"),
        who_asks: "Total resource requests of the servers and one hook Job",
        requested_cpu,
        requested_memory,
        credentials: administrator_and_accounts(),
        own: json!({
            "rocketmqImage": reference(registry, server),
            "hookImage": reference(registry, &values.hook.image),
            "authentication": "org.apache.rocketmq.auth.authentication",
            "authorization": "org.apache.rocketmq.auth.authorization",
            "accessKey": access_control::ACCESS_KEY,
            "secretKey": access_control::SECRET_KEY,
            "readsAccounts": access_control::READS_ACCOUNTS,
            "tls": secret_of_tls(),
            "onlineConfiguration": settings::online_keys(),
            "mostNameServers": rocketmq::MOST_NAME_SERVERS,
            "nameServerPort": rocketmq::NAME_SERVER_PORT,
            "brokerPort": rocketmq::BROKER_PORT,
            "replicationPort": rocketmq::BROKER_REPLICATION_PORT,
            "fastPort": rocketmq::BROKER_FAST_PORT,
            "replicationAbove": rocketmq::BROKER_REPLICATION_PORT - rocketmq::BROKER_PORT,
            "fastBelow": rocketmq::BROKER_PORT - rocketmq::BROKER_FAST_PORT,
            "nodePortsOfBroker": rocketmq::NODE_PORTS_OF_BROKER,
            "controller": {
                "port": controllers::CONTROLLER_PORT,
                "raftPort": controllers::CONTROLLER_RAFT_PORT,
                "settle": controllers::SETTLE_SECONDS,
                "most": controllers::MOST_CONTROLLERS,
            },
            "console": {
                "port": console::CONSOLE_PORT,
                "users": console::USERS_KEY,
            },
            "proxyGrpcPort": rocketmq::PROXY_GRPC_PORT,
            "proxyRemotingPort": rocketmq::PROXY_REMOTING_PORT,
            "proxyLeave": rocketmq::PROXY_LEAVE_SECONDS,
            "proxyCalls": rocketmq::PROXY_CALLS_SECONDS,
            "proxyStop": Proxy::stop_seconds(),
            "metricsPort": rocketmq::METRICS_PORT,
            "overhead": {
                "brokers": rocketmq::BROKER_MEMORY_BESIDE_HEAP,
                "controllers": controllers::CONTROLLER_MEMORY_BESIDE_HEAP,
                "nameServers": rocketmq::NAME_SERVER_MEMORY_BESIDE_HEAP,
                "proxy": rocketmq::PROXY_MEMORY_BESIDE_HEAP,
            },
            "mostGroups": rocketmq::MOST_GROUPS,
            "mostReplicas": rocketmq::MOST_REPLICAS,
            "drainMargin": rocketmq::DRAIN_MARGIN_SECONDS,
            "drainLook": rocketmq::DRAIN_LOOK_SECONDS,
            "shutdown": rocketmq::SHUTDOWN_SECONDS,
            "restartSeconds": rocketmq::RESTART_SECONDS,
            "operationSeconds": rocketmq::OPERATION_SECONDS,
            "leastDeadline": rocketmq::LEAST_DEADLINE_SECONDS,
            "deadlineMargin": rocketmq::DEADLINE_MARGIN_SECONDS,
        }),
    })
}

/// Returns the count and resources of each server component, and of one hook Job.
fn pods(values: &Values) -> [(u32, &Resources); 6] {
    let brokers = if values.brokers.enabled {
        values.brokers.groups * (values.brokers.replicas_per_group + 1)
    } else {
        0
    };
    let name_servers = match values.name_servers.source {
        NameServerSource::Own => values.name_servers.count,
        NameServerSource::Release | NameServerSource::Addresses => 0,
    };
    let controllers = if values.controllers.enabled {
        values.controllers.count
    } else {
        0
    };
    let proxies = if values.proxy.enabled {
        values.proxy.replicas
    } else {
        0
    };
    [
        (name_servers, &values.name_servers.resources),
        (brokers, &values.brokers.resources),
        (controllers, &values.controllers.resources),
        (proxies, &values.proxy.resources),
        (values.console.enabled.into(), &values.console.resources),
        (1, &values.hook.resources),
    ]
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn what_a_chart_asks_for_is_the_sum_of_its_pods() {
        let mut values = Values::default();
        values.name_servers.count = 2;
        values.brokers.groups = 3;
        values.brokers.replicas_per_group = 1;
        for (resources, cpu, memory) in [
            (&mut values.name_servers.resources, "100m", "512Mi"),
            (&mut values.brokers.resources, "1", "1Gi"),
            (&mut values.hook.resources, "", "32Mi"),
        ] {
            cpu.clone_into(&mut resources.requests.cpu.0);
            memory.clone_into(&mut resources.requests.memory.0);
        }
        let memory = 2 * 512 + 6 * 1024 + 32;
        let expected = ("6200m".to_owned(), format!("{memory}Mi"));
        assert_eq!(requested(&pods(&values)), expected);
    }
}
