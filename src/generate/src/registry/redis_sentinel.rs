//! The chart `redis-sentinel`: a master of Redis or Valkey with replicas, and the Sentinels that replace it.

use midships_model::model::ChartModel;
use midships_model::redis::servers::ServerValues;
use midships_model::redis_sentinel::{self, Values, haproxy, outside, sentinels, servers};
use serde_json::{Value, json};

use super::entry::ChartEntry;
use super::facts::{ChartKind, ChartTemplateVariables, ServerChartFacts};
use super::redis::{RedisChartInputs, STANDALONE, family_sources};
use crate::totals::{Workload, count};

/// Redis's default `replica-priority`. All replicas that may be promoted have the same priority.
const REPLICA_PRIORITY: u32 = 100;

pub(super) const ENTRY: ChartEntry = ChartEntry {
    model: ChartModel::of::<Values>(),
    kind: ChartKind::Servers(ServerChartFacts {
        services: &["", "-server", "-sentinel", "-haproxy"],
        pod_services: &["-server-pods", "-sentinel-pods"],
        has_deployments_if: r#"$.Values.haproxy.enabled (include "redis-sentinel.hasAgent" $)"#,
        is_replicated: true,
        ..STANDALONE
    }),
    title: "Redis Sentinel",
    about: "Replicated Redis or Valkey with Sentinel failover and optional HAProxy, without an operator.",
    keywords: &[
        "redis",
        "valkey",
        "sentinel",
        "cache",
        "database",
        "key-value",
        "middleware",
    ],
    icon: include_str!("../templates/redis/icon.svg"),
    sources: family_sources!(
        "redis-sentinel":
        "parts/service-component", "parts/service-ports",
        "about.md",
        "Chart.yaml",
        "templates/NOTES.txt",
        "templates/outside.yaml",
        "templates/sentinels.yaml",
        "templates/servers.yaml";
        "redis":
        "templates/standby.yaml",
        "templates/haproxy.yaml",
        "templates/nodes.yaml",
    ),
    read_by_the_hook: &["allowUnsafeStreams", "takeover.authentication.username"],
    facts,
    workloads,
    rule_tables: || json!({}),
    warnings: |_| Vec::new(),
};

fn workloads(values: &Value) -> Vec<Workload> {
    let exporter = super::redis::exporter(values);
    let is_scraped = values["sentinels"]["metrics"] == true || values["alerts"]["enabled"] == true;
    vec![
        (1 + count(values, "servers.replicas"), "server", exporter),
        (
            count(values, "sentinels.count"),
            "sentinels",
            exporter.filter(|_| is_scraped),
        ),
        super::redis::haproxy(values),
    ]
}

/// Computes the chart's template variables from its complete values.
fn facts(values: &Value) -> Result<ChartTemplateVariables, serde_json::Error> {
    let values: Values = serde_json::from_value(values.clone())?;
    let scraped = values.metrics.enabled && (values.sentinels.metrics || values.alerts.enabled);
    let family = RedisChartInputs {
        chart: redis_sentinel::CHART,
        groups: values.groups(),
        servers: values.servers.count(),
        registry: &values.image_registry,
        others: &[
            (values.sentinels.count, &values.sentinels.resources),
            (
                values.sentinels.count * u32::from(scraped),
                &values.metrics.resources,
            ),
            (values.haproxy.count(), &values.haproxy.resources),
        ],
        who_asks: "Resource requests of the servers, the Sentinels and one hook Job",
    };
    Ok(family.facts(json!({
        "isCluster": false,
        "isSentinel": true,
        "sentinelPort": redis_sentinel::SENTINEL_PORT,
        "sentinelTlsPort": redis_sentinel::SENTINEL_TLS_PORT,
        "sentinelRestart": redis_sentinel::SENTINEL_RESTART_SECONDS,
        "sentinelsAbove": outside::SENTINELS_ABOVE,
        "readPort": haproxy::READ_PORT,
        "readTlsPort": haproxy::READ_TLS_PORT,
        "replicaPriority": REPLICA_PRIORITY,
        "mostReplicas": servers::MOST_REPLICAS,
        "mostSentinels": sentinels::MOST_SENTINELS,
    })))
}
