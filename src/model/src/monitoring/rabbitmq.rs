//! Alerts and dashboard panels for RabbitMQ.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use super::catalog::AlertTrigger::{FewerPods, Unless, When};
use super::catalog::Severity::{Critical, Warning};
use super::catalog::{Alert, DashboardStat, MonitoringCatalog, Panel, Unit};
use super::common::{self, CommonThresholds};
use super::values::{Alerts, FamilyThresholds};

/// The `alerts` values for RabbitMQ.
pub type RabbitmqAlerts = Alerts<Thresholds>;

/// Alert thresholds.
#[derive(Clone, Debug, Deserialize, Eq, JsonSchema, PartialEq, Serialize)]
#[serde(default, deny_unknown_fields, rename_all = "camelCase")]
pub struct Thresholds {
    /// The thresholds that all families have.
    #[serde(flatten)]
    pub common: CommonThresholds,
    /// Open files and sockets, as a percentage of their limit.
    #[schemars(title = "File descriptor usage", range(min = 1, max = 99))]
    #[schemars(extend("x-unit" = "%", "x-title-zh" = "文件描述符使用率", "x-help-zh" = "已打开的文件和套接字占其上限的百分比。", "x-level" = "advanced", "x-mutability" = "online"))]
    pub file_descriptors_percent: u32,
    /// Messages that wait for delivery in all queues.
    #[schemars(title = "Backlog", range(min = 1, max = 1_000_000_000))]
    #[schemars(extend("x-title-zh" = "消息堆积量", "x-help-zh" = "所有队列中等待投递的消息数。", "x-level" = "advanced", "x-mutability" = "online"))]
    pub backlog_messages: u32,
}

impl Default for Thresholds {
    fn default() -> Self {
        Self {
            common: CommonThresholds::default(),
            file_descriptors_percent: 80,
            backlog_messages: 100_000,
        }
    }
}

impl FamilyThresholds for Thresholds {
    const CATALOG: &'static MonitoringCatalog = &CATALOG;
}

pub(crate) const CATALOG: MonitoringCatalog = MonitoringCatalog {
    product: "RabbitMQ",
    discovery_metric: "rabbitmq_identity_info",
    servers: "server-[0-9]+",
    other_pods: &[],
    alerts: ALERTS,
    common_alerts: common::ALERTS,
    overview: OVERVIEW,
    rows: &[
        ("Messages", MESSAGES),
        ("Clients", CLIENTS),
        ("Nodes", NODES),
        ("Kubernetes", common::PANELS),
    ],
};

const ALERTS: &[Alert] = &[
    Alert {
        name: "Down",
        severity: Critical,
        duration: "2m",
        requires: "",
        trigger: Unless(
            "count(rabbitmq_identity_info{@servers@})",
        ),
        summary: "RabbitMQ is down",
        description: "No node responds, or Prometheus does not scrape this release.",
    },
    Alert {
        name: "NodesMissing",
        severity: Warning,
        duration: "5m",
        requires: "",
        trigger: FewerPods {
            running: "rabbitmq_identity_info{@servers@}",
            desired: "@serverCount@",
        },
        summary: "RabbitMQ nodes are missing",
        description: "{{ $value }} of @serverCount@ nodes respond.",
    },
    Alert {
        name: "QuorumLost",
        severity: Critical,
        duration: "2m",
        requires: "cluster",
        trigger: Unless(
            "count(count by (pod) (rabbitmq_identity_info{@servers@})) > @serverCount@ / 2",
        ),
        summary: "RabbitMQ has no majority",
        description: "No majority of the @serverCount@ nodes responds, so quorum queues and \
                      metadata changes are unavailable.",
    },
    // Nodes that are down also count as unreachable peers, so fire only if more peers are unreachable than nodes are down.
    Alert {
        name: "NetworkPartition",
        severity: Critical,
        duration: "3m",
        requires: "cluster",
        trigger: When(
            "max by (pod) (rabbitmq_unreachable_cluster_peers_count{@servers@})
            > scalar(clamp_min(@serverCount@ - count(count by (pod) (rabbitmq_identity_info{@servers@})), 0))",
        ),
        summary: "Running nodes cannot reach each other",
        description: "{{ $labels.pod }} cannot reach {{ $value }} cluster members.",
    },
    Alert {
        name: "ClusterSplit",
        severity: Critical,
        duration: "3m",
        requires: "cluster",
        trigger: When(
            "count(count by (rabbitmq_cluster_permanent_id) (rabbitmq_identity_info{@servers@})) > 1",
        ),
        summary: "The nodes form separate clusters",
        description: "The nodes belong to {{ $value }} clusters with different queues.",
    },
    Alert {
        name: "MemoryAlarm",
        severity: Critical,
        duration: "1m",
        requires: "",
        trigger: When(
            "max by (pod) (rabbitmq_alarms_memory_used_watermark{@servers@}) == 1",
        ),
        summary: "A memory alarm blocks publishers",
        description: "{{ $labels.pod }} is above its memory high watermark.",
    },
    Alert {
        name: "DiskAlarm",
        severity: Critical,
        duration: "1m",
        requires: "",
        trigger: When(
            "max by (pod) (rabbitmq_alarms_free_disk_space_watermark{@servers@}) == 1",
        ),
        summary: "A disk alarm blocks publishers",
        description: "{{ $labels.pod }} is below its free disk space limit.",
    },
    Alert {
        name: "MemoryHigh",
        severity: Warning,
        duration: "5m",
        requires: "",
        trigger: When(
            "100 * max by (pod) (rabbitmq_process_resident_memory_bytes{@servers@}
            / rabbitmq_resident_memory_limit_bytes{@servers@}) > @memoryPercent@",
        ),
        summary: "A node is close to a memory alarm",
        description: "{{ $labels.pod }} uses {{ $value | humanize }}% of its memory high \
                      watermark.",
    },
    Alert {
        name: "FileDescriptorsHigh",
        severity: Warning,
        duration: "5m",
        requires: "",
        trigger: When(
            "100 * max by (pod) (rabbitmq_process_open_fds{@servers@} / rabbitmq_process_max_fds{@servers@})
            > @fileDescriptorsPercent@",
        ),
        summary: "A node is running out of file descriptors",
        description: "{{ $labels.pod }} uses {{ $value | humanize }}% of its file descriptors.",
    },
    Alert {
        name: "ConfirmsStalled",
        severity: Critical,
        duration: "3m",
        requires: "",
        trigger: When(
            "max by (pod) (rabbitmq_channel_messages_unconfirmed{@servers@}) > 0
            unless on (pod) irate(rabbitmq_global_messages_confirmed_total{@servers@}[5m]) > 0",
        ),
        summary: "Messages are not replicated or written to disk",
        description: "{{ $labels.pod }} has {{ $value | humanize }} unconfirmed messages and \
                      confirms none.",
    },
    Alert {
        name: "Backlog",
        severity: Warning,
        duration: "10m",
        requires: "",
        trigger: When(
            "sum(max by (pod) (rabbitmq_queue_messages_ready{@servers@})) > @backlogMessages@",
        ),
        summary: "Consumers are lagging",
        description: "{{ $value | humanize }} messages wait for delivery.",
    },
    Alert {
        name: "NoConsumers",
        severity: Warning,
        duration: "15m",
        requires: "",
        trigger: When(
            "sum(max by (pod) (rabbitmq_queue_messages_ready{@servers@})) > 0
            and sum(rabbitmq_consumers{@servers@}) == 0",
        ),
        summary: "Messages wait without any consumer",
        description: "{{ $value | humanize }} messages wait for delivery, and the cluster has no \
                      consumer.",
    },
    // Require at least 100 unacknowledged messages, because a few are normal while consumers run
    // long tasks.
    Alert {
        name: "ConsumersStuck",
        severity: Warning,
        duration: "10m",
        requires: "",
        trigger: When(
            "sum(max by (pod) (rabbitmq_queue_messages_unacked{@servers@})) >= 100
            unless sum(rate(rabbitmq_global_messages_acknowledged_total{@servers@}[5m])) > 0",
        ),
        summary: "Consumers hold messages and acknowledge none",
        description: "Consumers hold {{ $value | humanize }} messages, and none was acknowledged.",
    },
    Alert {
        name: "RedeliveryLoop",
        severity: Warning,
        duration: "10m",
        requires: "",
        trigger: When(
            "sum(max by (pod, protocol, queue_type) (rate(rabbitmq_global_messages_redelivered_total{@servers@}[5m]))) >= 1
            > 2 * sum(max by (pod, protocol, queue_type) (rate(rabbitmq_global_messages_acknowledged_total{@servers@}[5m])))",
        ),
        summary: "Messages are redelivered in a loop",
        description: "{{ $value | humanize }} messages are redelivered each second, and few are \
                      acknowledged.",
    },
    Alert {
        name: "QueueFull",
        severity: Warning,
        duration: "0s",
        requires: "",
        trigger: When(
            r#"sum(increase(rabbitmq_global_messages_dead_lettered_maxlen_total{@servers@,dead_letter_strategy="disabled"}[5m])) > 0"#,
        ),
        summary: "A full queue dropped messages",
        description: "A queue without a dead-letter exchange dropped messages at its length limit \
                      in the last 5 minutes.",
    },
    Alert {
        name: "ShovelStopped",
        severity: Warning,
        duration: "5m",
        requires: "shovels",
        trigger: When(
            r#"sum(max by (pod, status) (rabbitmq_shovel_dynamic{@servers@,status!~"running|flow"})) > 0"#,
        ),
        summary: "A shovel is not running",
        description: "{{ $value }} shovels are starting or have terminated.",
    },
    Alert {
        name: "UnroutableMessages",
        severity: Warning,
        duration: "0s",
        requires: "",
        trigger: When(
            "sum(increase(rabbitmq_global_messages_unroutable_dropped_total{@servers@}[5m])) > 0",
        ),
        summary: "Unroutable messages were dropped",
        description: "Messages that matched no binding were dropped in the last 5 minutes.",
    },
    Alert {
        name: "DeliveryLimitDrops",
        severity: Warning,
        duration: "0s",
        requires: "",
        trigger: When(
            r#"sum(increase(rabbitmq_global_messages_dead_lettered_delivery_limit_total{@servers@,dead_letter_strategy="disabled"}[5m])) > 0"#,
        ),
        summary: "Messages were dropped at the delivery limit",
        description: "A quorum queue without a dead-letter exchange dropped redelivered messages \
            in the last 5 minutes.",
    },
];

const OVERVIEW: &[DashboardStat] = &[
    DashboardStat {
        id: "nodes",
        title: "Nodes up",
        title_zh: "在线节点",
        description: "Nodes that serve metrics.",
        unit: Unit::Count,
        query: "count(count by (pod) (rabbitmq_identity_info{@servers@}))",
    },
    DashboardStat {
        id: "messagesIn",
        title: "Messages in",
        title_zh: "生产速率",
        description: "Messages received from publishers per second.",
        unit: Unit::PerSecond,
        query: "sum(max by (pod, protocol, queue_type) (
            rate(rabbitmq_global_messages_received_total{@servers@}[@window@])))",
    },
    DashboardStat {
        id: "messagesOut",
        title: "Messages out",
        title_zh: "消费速率",
        description: "Messages delivered per second.",
        unit: Unit::PerSecond,
        query: "sum(max by (pod, protocol, queue_type) (
            rate(rabbitmq_global_messages_delivered_total{@servers@}[@window@])))",
    },
    DashboardStat {
        id: "backlog",
        title: "Backlog",
        title_zh: "消息堆积量",
        description: "Messages that wait for delivery in all queues.",
        unit: Unit::Count,
        query: "sum(max by (pod) (rabbitmq_queue_messages_ready{@servers@}))",
    },
];

const MESSAGES: &[Panel] = &[
    Panel {
        title: "Published",
        description: "Messages received from publishers.",
        unit: Unit::PerSecond,
        legend: "{{pod}}",
        query: "sum by (pod) (max by (pod, protocol, queue_type) (
            rate(rabbitmq_global_messages_received_total{@servers@}[@window@])))",
    },
    Panel {
        title: "Delivered",
        description: "Messages delivered to consumers.",
        unit: Unit::PerSecond,
        legend: "{{pod}}",
        query: "sum by (pod) (max by (pod, protocol, queue_type) (
            rate(rabbitmq_global_messages_delivered_total{@servers@}[@window@])))",
    },
    Panel {
        title: "Redelivered",
        description: "Messages delivered again after a rejection or a lost consumer.",
        unit: Unit::PerSecond,
        legend: "{{pod}}",
        query: "sum by (pod) (max by (pod, protocol, queue_type) (
            rate(rabbitmq_global_messages_redelivered_total{@servers@}[@window@])))",
    },
    Panel {
        title: "Ready",
        description: "Messages that wait in the queues that each node leads.",
        unit: Unit::Count,
        legend: "{{pod}}",
        query: "max by (pod) (rabbitmq_queue_messages_ready{@servers@})",
    },
    Panel {
        title: "Unacknowledged",
        description: "Delivered messages that consumers have not acknowledged.",
        unit: Unit::Count,
        legend: "{{pod}}",
        query: "max by (pod) (rabbitmq_queue_messages_unacked{@servers@})",
    },
    Panel {
        title: "Unroutable",
        description: "Messages dropped because they matched no binding.",
        unit: Unit::PerSecond,
        legend: "{{pod}}",
        query: "sum by (pod) (max by (pod, protocol, queue_type) (
            rate(rabbitmq_global_messages_unroutable_dropped_total{@servers@}[@window@])))",
    },
];

const CLIENTS: &[Panel] = &[
    Panel {
        title: "Connections",
        description: "Open connections.",
        unit: Unit::Count,
        legend: "{{pod}}",
        query: "max by (pod) (rabbitmq_connections{@servers@})",
    },
    Panel {
        title: "Connection churn",
        description: "New connections per second.",
        unit: Unit::PerSecond,
        legend: "{{pod}}",
        query: "max by (pod) (rate(rabbitmq_connections_opened_total{@servers@}[@window@]))",
    },
    Panel {
        title: "Consumers",
        description: "Active consumers.",
        unit: Unit::Count,
        legend: "{{pod}}",
        query: "max by (pod) (rabbitmq_consumers{@servers@})",
    },
];

const NODES: &[Panel] = &[
    Panel {
        title: "Memory usage",
        description: "Used share of the high watermark. Publishers are blocked at 100%.",
        unit: Unit::Ratio,
        legend: "{{pod}}",
        query: "max by (pod) (rabbitmq_process_resident_memory_bytes{@servers@}
            / rabbitmq_resident_memory_limit_bytes{@servers@})",
    },
    Panel {
        title: "Disk headroom",
        description: "Free space above the limit at which publishers are blocked.",
        unit: Unit::Bytes,
        legend: "{{pod}}",
        query: "min by (pod) (rabbitmq_disk_space_available_bytes{@servers@}
            - rabbitmq_disk_space_available_limit_bytes{@servers@})",
    },
    Panel {
        title: "Unreachable peers",
        description: "Cluster members that each node cannot reach.",
        unit: Unit::Count,
        legend: "{{pod}}",
        query: "max by (pod) (rabbitmq_unreachable_cluster_peers_count{@servers@})",
    },
];
