//! Alerts and dashboard panels for Redis.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use super::catalog::AlertTrigger::{FewerPods, Unless, When};
use super::catalog::Severity::{Critical, Warning};
use super::catalog::{Alert, DashboardStat, MonitoringCatalog, Panel, Unit};
use super::common::{self, CommonThresholds};
use super::values::{Alerts, FamilyThresholds};

/// The `alerts` values for Redis.
pub type RedisAlerts = Alerts<Thresholds>;

/// Alert thresholds.
#[derive(Clone, Debug, Deserialize, Eq, JsonSchema, PartialEq, Serialize)]
#[serde(default, deny_unknown_fields, rename_all = "camelCase")]
pub struct Thresholds {
    /// The thresholds that all families have.
    #[serde(flatten)]
    pub common: CommonThresholds,
    /// Connected clients, as a percentage of `maxclients`.
    #[schemars(title = "Connection usage", range(min = 1, max = 99))]
    #[schemars(extend("x-unit" = "%", "x-title-zh" = "连接使用率", "x-help-zh" = "客户端连接数占 maxclients 的百分比。", "x-level" = "advanced", "x-mutability" = "online"))]
    pub connections_percent: u32,
    /// Time since a replica last acknowledged the replication stream. Redis disconnects it after `repl-timeout`.
    #[schemars(title = "Replication lag", range(min = 1, max = 3600))]
    #[schemars(extend("x-unit" = "s", "x-title-zh" = "复制延迟", "x-help-zh" = "距副本上次确认复制流的时间。超过 repl-timeout 后 Redis 会断开该副本。", "x-level" = "advanced", "x-mutability" = "online"))]
    pub replication_lag_seconds: u32,
}

impl Default for Thresholds {
    fn default() -> Self {
        Self {
            common: CommonThresholds::default(),
            connections_percent: 80,
            replication_lag_seconds: 10,
        }
    }
}

impl FamilyThresholds for Thresholds {
    const CATALOG: &'static MonitoringCatalog = &CATALOG;
}

pub(crate) const CATALOG: MonitoringCatalog = MonitoringCatalog {
    product: "Redis",
    discovery_metric: "redis_up",
    servers: "(?:server|shard-[0-9]+)-[0-9]+",
    other_pods: &[("sentinels", "sentinel-[0-9]+")],
    alerts: ALERTS,
    common_alerts: common::ALERTS,
    overview: OVERVIEW,
    rows: &[
        ("Traffic", TRAFFIC),
        ("Data", DATA),
        ("Replication", REPLICATION),
        ("Kubernetes", common::PANELS),
    ],
};

const ALERTS: &[Alert] = &[
    Alert {
        name: "Down",
        severity: Critical,
        duration: "1m",
        requires: "",
        trigger: Unless(
            "redis_up{@servers@} == 1",
        ),
        summary: "Redis is down",
        description: "No server responds, or Prometheus does not scrape this release.",
    },
    Alert {
        name: "ServersMissing",
        severity: Warning,
        duration: "5m",
        requires: "",
        trigger: FewerPods {
            running: "redis_up{@servers@} == 1",
            desired: "@serverCount@",
        },
        summary: "Redis servers are missing",
        description: "{{ $value }} of @serverCount@ servers respond.",
    },
    Alert {
        name: "NoMaster",
        severity: Critical,
        duration: "1m",
        requires: "failover",
        trigger: Unless(
            r#"count(redis_instance_info{@servers@,role="master"})"#,
        ),
        summary: "Redis has no master",
        description: "No server has the master role, so writes fail.",
    },
    Alert {
        name: "MultipleMasters",
        severity: Critical,
        duration: "2m",
        requires: "sentinel",
        trigger: When(
            r#"count(count by (pod) (redis_instance_info{@servers@,role="master"})) > 1"#,
        ),
        summary: "Redis has more than one master",
        description: "{{ $value }} servers have the master role. Writes to all but one will be \
                      lost.",
    },
    Alert {
        name: "ReplicationBroken",
        severity: Warning,
        duration: "5m",
        requires: "links",
        trigger: When(
            "max by (pod) (redis_master_link_up{@servers@}) == 0",
        ),
        summary: "A replica is disconnected",
        description: "{{ $labels.pod }} has no replication link to its master.",
    },
    Alert {
        name: "StandbyDisconnected",
        severity: Critical,
        duration: "2m",
        requires: "standby",
        trigger: When("max(redis_master_link_up{@servers@}) == 0"),
        summary: "The standby is not replicating",
        description: "The primary is unreachable, or has lost its data and the standby has declined \
                      to sync. The standby may hold the last copy.",
    },
    Alert {
        name: "ClusterStandbyInterrupted",
        severity: Critical,
        duration: "2m",
        requires: "feeder",
        trigger: Unless(
            r#"midships_standby_degraded{@scope@,pod=~"@fullName@-standby-.+"} == 0"#,
        ),
        summary: "The standby is not following its primary",
        description: "The recording has stopped or is unreadable, the standby has declined to sync, or the Deployment \
                      @fullName@-standby is down. The standby may hold the last copy.",
    },
    Alert {
        name: "ClusterStandbyBehind",
        severity: Warning,
        duration: "5m",
        requires: "feeder",
        trigger: When(
            r#"max(midships_standby_lag_seconds{@scope@,pod=~"@fullName@-standby-.+"}) > 60"#,
        ),
        summary: "The standby is behind",
        description: "It lacks the writes of {{ $value | humanize }} seconds, in addition to its delay.",
    },
    common::RECORDING_BEHIND,
    common::RECORDING_GAP,
    // A standby at another site announces port 1. It is not counted as a replica, because it cannot
    // take over in a failover.
    Alert {
        name: "ReplicasMissing",
        severity: Warning,
        duration: "10m",
        requires: "replicas",
        trigger: When(
            r#"(count by (pod) (count by (pod, slave_ip, slave_port) (redis_connected_slave_offset_bytes{@servers@,slave_port!~"-1|0|1"}))
            or 0 * max by (pod) (redis_connected_slaves{@servers@})) < @replicaCount@
            and on (pod) redis_instance_info{@servers@,role="master"}"#,
        ),
        summary: "A master has too few replicas",
        description: "{{ $labels.pod }} has {{ $value }} of @replicaCount@ replicas.",
    },
    // Backups connect to the master as replicas that announce port -1 or 0, so the query excludes
    // those ports.
    Alert {
        name: "ReplicationLag",
        severity: Warning,
        duration: "30s",
        requires: "",
        trigger: When(
            r#"max by (pod) (redis_connected_slave_lag_seconds{@servers@,slave_state="online",slave_port!~"-1|0"})
            > @replicationLagSeconds@"#,
        ),
        summary: "A replica is lagging",
        description: "A replica of {{ $labels.pod }} last acknowledged {{ $value | humanize }} \
                      seconds ago.",
    },
    Alert {
        name: "SentinelsMissing",
        severity: Warning,
        duration: "5m",
        requires: "sentinel",
        trigger: FewerPods {
            running: "redis_up{@sentinels@} == 1",
            desired: "@sentinelCount@",
        },
        summary: "Sentinels are missing",
        description: "{{ $value }} of @sentinelCount@ Sentinels respond.",
    },
    Alert {
        name: "SentinelQuorumLost",
        severity: Critical,
        duration: "2m",
        requires: "failover",
        trigger: Unless(
            "redis_sentinel_master_ckquorum_status{@sentinels@} == 1",
        ),
        summary: "Sentinel has no quorum",
        description: "Too few Sentinels reach each other to authorize a failover.",
    },
    Alert {
        name: "SentinelsDisagree",
        severity: Warning,
        duration: "5m",
        requires: "failover",
        trigger: When(
            "count(count by (master_address) (redis_sentinel_master_status{@sentinels@})) > 1",
        ),
        summary: "Sentinels disagree about the master",
        description: "Sentinels direct clients to {{ $value }} different addresses.",
    },
    Alert {
        name: "ClusterSlotsUnavailable",
        severity: Critical,
        duration: "1m",
        requires: "cluster",
        trigger: Unless(
            "redis_cluster_slots_ok{@servers@} == 16384 and redis_cluster_state{@servers@} == 1",
        ),
        summary: "Hash slots are unavailable",
        description: "No server reports all 16384 slots as served.",
    },
    Alert {
        name: "ClusterSplit",
        severity: Warning,
        duration: "10m",
        requires: "cluster",
        trigger: When(
            "max by (pod) (redis_cluster_known_nodes{@servers@}) < @serverCount@
            or max by (pod) (redis_cluster_state{@servers@}) == 0",
        ),
        summary: "A server does not see the whole cluster",
        description: "{{ $labels.pod }} knows fewer than @serverCount@ nodes or reports the \
                      cluster as failed.",
    },
    // Exclude servers with an `allkeys-*` eviction policy, because a cache that may evict any key is expected to be full.
    Alert {
        name: "MemoryHigh",
        severity: Warning,
        duration: "5m",
        requires: "",
        trigger: When(
            r#"100 * max by (pod) (redis_memory_used_bytes{@servers@} / (redis_memory_max_bytes{@servers@} > 0))
            > @memoryPercent@
            unless on (pod) redis_instance_info{@servers@,maxmemory_policy=~"allkeys-.+"}"#,
        ),
        summary: "Redis is running out of memory",
        description: "{{ $labels.pod }} uses {{ $value | humanize }}% of maxmemory.",
    },
    Alert {
        name: "ConnectionsHigh",
        severity: Warning,
        duration: "5m",
        requires: "",
        trigger: When(
            "100 * max by (pod) (redis_connected_clients{@servers@} / redis_config_maxclients{@servers@})
            > @connectionsPercent@",
        ),
        summary: "Redis is running out of connections",
        description: "{{ $labels.pod }} uses {{ $value | humanize }}% of maxclients.",
    },
    Alert {
        name: "PersistenceFailing",
        severity: Critical,
        duration: "1m",
        requires: "",
        trigger: When(
            "max by (pod) (redis_rdb_last_bgsave_status{@servers@} == 0
            or redis_aof_last_write_status{@servers@} == 0
            or redis_aof_last_bgrewrite_status{@servers@} == 0)",
        ),
        summary: "Redis cannot write to disk",
        description: "The last RDB snapshot, AOF write or AOF rewrite of {{ $labels.pod }} failed.",
    },
    // Use `irate`, so that the short burst of errors during a switchover does not outlast the alert's `for` duration.
    Alert {
        name: "WritesRejected",
        severity: Critical,
        duration: "3m",
        requires: "",
        trigger: When(
            r#"max by (pod) (irate(redis_errors_total{@servers@,err=~"OOM|MISCONF|NOREPLICAS"}[5m])) > 0"#,
        ),
        summary: "Redis rejects writes",
        description: "{{ $labels.pod }} keeps returning OOM, MISCONF or NOREPLICAS errors.",
    },
];

const OVERVIEW: &[DashboardStat] = &[
    DashboardStat {
        id: "servers",
        title: "Servers up",
        title_zh: "在线服务器",
        description: "Servers that respond to the exporter.",
        unit: Unit::Count,
        query: "sum(max by (pod) (redis_up{@servers@}))",
    },
    DashboardStat {
        id: "commands",
        title: "Commands",
        title_zh: "命令速率",
        description: "Commands per second on all servers.",
        unit: Unit::PerSecond,
        query: "sum(max by (pod) (rate(redis_commands_processed_total{@servers@}[@window@])))",
    },
    DashboardStat {
        id: "memory",
        title: "Memory usage",
        title_zh: "内存使用率",
        description: "Used share of maxmemory on the fullest server.",
        unit: Unit::Ratio,
        query: "max(redis_memory_used_bytes{@servers@} / (redis_memory_max_bytes{@servers@} > 0))",
    },
    DashboardStat {
        id: "clients",
        title: "Clients",
        title_zh: "客户端连接",
        description: "Client connections to all servers.",
        unit: Unit::Count,
        query: "sum(max by (pod) (redis_connected_clients{@servers@}))",
    },
];

const TRAFFIC: &[Panel] = &[
    Panel {
        title: "Commands by server",
        description: "Commands per second.",
        unit: Unit::PerSecond,
        legend: "{{pod}}",
        query: "max by (pod) (rate(redis_commands_processed_total{@servers@}[@window@]))",
    },
    Panel {
        title: "Command latency",
        description: "Mean execution time of the ten slowest commands.",
        unit: Unit::Seconds,
        legend: "{{cmd}}",
        query: "topk(10, sum by (cmd) (rate(redis_commands_duration_seconds_total{@servers@}[@window@]))
            / (sum by (cmd) (rate(redis_commands_total{@servers@}[@window@])) > 0))",
    },
    Panel {
        title: "Errors",
        description: "Error responses by prefix. Requires Redis 6.2 or later.",
        unit: Unit::PerSecond,
        legend: "{{err}}",
        query: "sum by (err) (max by (pod, err) (rate(redis_errors_total{@servers@}[@window@])))",
    },
    Panel {
        title: "Hit ratio",
        description: "Share of key lookups that found the key.",
        unit: Unit::Ratio,
        legend: "{{pod}}",
        query: "max by (pod) (rate(redis_keyspace_hits_total{@servers@}[@window@]))
            / (max by (pod) (rate(redis_keyspace_hits_total{@servers@}[@window@]))
            + max by (pod) (rate(redis_keyspace_misses_total{@servers@}[@window@])))",
    },
    Panel {
        title: "Clients by server",
        description: "Client connections.",
        unit: Unit::Count,
        legend: "{{pod}}",
        query: "max by (pod) (redis_connected_clients{@servers@})",
    },
    Panel {
        title: "Network output",
        description: "Bytes sent to clients and replicas.",
        unit: Unit::BytesPerSecond,
        legend: "{{pod}}",
        query: "max by (pod) (rate(redis_net_output_bytes_total{@servers@}[@window@]))",
    },
];

const DATA: &[Panel] = &[
    Panel {
        title: "Memory",
        description: "Memory allocated by Redis.",
        unit: Unit::Bytes,
        legend: "{{pod}}",
        query: "max by (pod) (redis_memory_used_bytes{@servers@})",
    },
    Panel {
        title: "Keys",
        description: "Keys in all databases.",
        unit: Unit::Count,
        legend: "{{pod}}",
        query: "sum by (pod) (max by (pod, db) (redis_db_keys{@servers@}))",
    },
    Panel {
        title: "Evictions",
        description: "Keys evicted because of maxmemory.",
        unit: Unit::PerSecond,
        legend: "{{pod}}",
        query: "max by (pod) (rate(redis_evicted_keys_total{@servers@}[@window@]))",
    },
];

const REPLICATION: &[Panel] = &[
    Panel {
        title: "Connected replicas",
        description: "Replicas of each master.",
        unit: Unit::Count,
        legend: "{{pod}}",
        query: r#"max by (pod) (redis_connected_slaves{@servers@})
            and on (pod) redis_instance_info{@servers@,role="master"}"#,
    },
    Panel {
        title: "Replication lag",
        description: "Bytes that the slowest replica of each master has not acknowledged.",
        unit: Unit::Bytes,
        legend: "{{pod}}",
        query: r#"max by (pod) (redis_master_repl_offset{@servers@})
            - min by (pod) (redis_connected_slave_offset_bytes{@servers@,slave_port!~"-1|0"})"#,
    },
    Panel {
        title: "Reachable Sentinels",
        description: "Healthy Sentinels as seen by each Sentinel. Sentinel mode only.",
        unit: Unit::Count,
        legend: "{{pod}}",
        query: "max by (pod) (redis_sentinel_master_ok_sentinels{@sentinels@})",
    },
    Panel {
        title: "Served slots",
        description: "Healthy hash slots, out of 16384, as seen by each server. Cluster mode only.",
        unit: Unit::Count,
        legend: "{{pod}}",
        query: "max by (pod) (redis_cluster_slots_ok{@servers@})",
    },
];
