//! The chart `redis-cluster`: shards of Redis or Valkey, and the hook Jobs that run operations on them.

use midships_model::model::ChartModel;
use midships_model::redis::cluster_standby;
use midships_model::redis::servers::ServerValues;
use midships_model::redis_cluster::{self, Values, shards};
use serde_json::{Value, json};

use super::entry::ChartEntry;
use super::facts::{ChartKind, ChartTemplateVariables, ServerChartFacts};
use super::redis::{RedisChartInputs, STANDALONE, family_sources};
use crate::totals::{Workload, count};

pub(super) const ENTRY: ChartEntry = ChartEntry {
    model: ChartModel::of::<Values>(),
    kind: ChartKind::Servers(ServerChartFacts {
        services: &[""],
        pod_services: &["-servers"],
        has_deployments_if: "",
        is_replicated: true,
        ..STANDALONE
    }),
    title: "Redis Cluster",
    about: "Sharded Redis Cluster or Valkey cluster with online resharding and rolling upgrades, without an operator.",
    keywords: &[
        "redis",
        "valkey",
        "cluster",
        "cache",
        "database",
        "key-value",
        "middleware",
    ],
    icon: include_str!("../templates/redis/icon.svg"),
    sources: family_sources!(
        "redis-cluster":
        "about.md",
        "Chart.yaml",
        "templates/feeder.yaml",
        "templates/NOTES.txt",
        "templates/outside.yaml",
        "templates/servers.yaml";
        "redis":
        "parts/service-component", "parts/service-ports",
        "templates/nodes.yaml",
    ),
    read_by_the_hook: &["allowUnsafeStreams", "shards.allowSearchIndexes"],
    facts,
    workloads,
    rule_tables: || json!({}),
    warnings: |_| Vec::new(),
};

/// Lists the chart's long-running pods: the servers and, in a standby, the pod that replays the
/// primary site's writes.
fn workloads(values: &Value) -> Vec<Workload> {
    let servers = count(values, "shards.count") * (1 + count(values, "shards.replicasPerShard"));
    let feeders = u64::from(values["replication"]["role"] == "Standby");
    vec![
        (servers, "server", super::redis::exporter(values)),
        (feeders, "hook", None),
    ]
}

/// Computes the chart's template variables from its complete values.
fn facts(values: &Value) -> Result<ChartTemplateVariables, serde_json::Error> {
    let values: Values = serde_json::from_value(values.clone())?;
    let family = RedisChartInputs {
        chart: redis_cluster::CHART,
        groups: values.groups(),
        servers: values.shards.servers(),
        registry: &values.image_registry,
        others: &[],
        who_asks: "Resource requests of the servers and one hook Job",
    };
    Ok(family.facts(json!({
        "isCluster": true,
        "isSentinel": false,
        "feederPort": cluster_standby::FEEDER_PORT,
        "standbySavePoints": cluster_standby::SAVE_POINTS,
        "busAbove": redis_cluster::BUS_ABOVE,
        "mostShards": shards::MOST_SHARDS,
        "mostReplicas": shards::MOST_REPLICAS,
        "megabytesMovedASecond": redis_cluster::MEGABYTES_MOVED_A_SECOND,
    })))
}
