//! Alerts and dashboard panels for RocketMQ.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use super::catalog::AlertTrigger::{FewerPods, Unless, When};
use super::catalog::Severity::{Critical, Warning};
use super::catalog::{Alert, DashboardStat, MonitoringCatalog, Panel, Unit};
use super::common::{self, CommonThresholds};
use super::values::{Alerts, FamilyThresholds};

/// The `alerts` values for RocketMQ.
pub type RocketmqAlerts = Alerts<Thresholds>;

/// Alert thresholds.
#[derive(Clone, Debug, Deserialize, Eq, JsonSchema, PartialEq, Serialize)]
#[serde(default, deny_unknown_fields, rename_all = "camelCase")]
pub struct Thresholds {
    /// The thresholds that all families have.
    #[serde(flatten)]
    pub common: CommonThresholds,
    /// Messages of one topic that a consumer group has not consumed.
    #[schemars(title = "Consumer lag", range(min = 1, max = 1_000_000_000))]
    #[schemars(extend("x-title-zh" = "消费堆积量", "x-help-zh" = "消费组在单个 Topic 上尚未消费的消息数。", "x-level" = "advanced", "x-mutability" = "online"))]
    pub consumer_lag_messages: u32,
    /// Age of the oldest message that a consumer group has not consumed.
    #[schemars(title = "Consumer delay", range(min = 1, max = 604_800))]
    #[schemars(extend("x-unit" = "s", "x-title-zh" = "消费延迟", "x-help-zh" = "消费组最早一条未消费消息的等待时间。", "x-level" = "advanced", "x-mutability" = "online"))]
    pub consumer_delay_seconds: u32,
    /// How long a consumer group is reported as offline after its last consumer left.
    #[schemars(title = "Offline group retention", range(min = 1, max = 168))]
    #[schemars(extend("x-unit" = "h", "x-title-zh" = "离线消费组保留时间", "x-help-zh" = "最后一个消费者离开后，持续报告该消费组离线的时长。", "x-level" = "advanced", "x-mutability" = "online"))]
    pub consumer_offline_hours: u32,
    /// Commit log data that is not yet flushed to disk.
    #[schemars(title = "Unflushed data", range(min = 1, max = 65_536))]
    #[schemars(extend("x-unit" = "MB", "x-title-zh" = "未刷盘数据量", "x-help-zh" = "尚未刷入磁盘的 CommitLog 数据量。", "x-level" = "advanced", "x-mutability" = "online"))]
    pub flush_behind_megabytes: u32,
}

impl Default for Thresholds {
    fn default() -> Self {
        Self {
            common: CommonThresholds::default(),
            consumer_lag_messages: 10_000,
            consumer_delay_seconds: 600,
            consumer_offline_hours: 6,
            flush_behind_megabytes: 256,
        }
    }
}

impl FamilyThresholds for Thresholds {
    const CATALOG: &'static MonitoringCatalog = &CATALOG;
}

pub(crate) const CATALOG: MonitoringCatalog = MonitoringCatalog {
    product: "RocketMQ",
    discovery_metric: "rocketmq_broker_permission",
    servers: "broker-[0-9]+-(?:master|replica-[0-9]+|[0-9]+)-0",
    other_pods: &[
        ("nameServers", "name-server-[0-9]+"),
        ("controllers", "controller-[0-9]+"),
        ("proxies", "proxy-[a-z0-9]+-?[a-z0-9]{5}"),
    ],
    alerts: ALERTS,
    common_alerts: common::ALERTS,
    overview: OVERVIEW,
    rows: &[
        ("Producers", PRODUCERS),
        ("Consumers", CONSUMERS),
        ("Brokers", BROKERS),
        ("Kubernetes", common::PANELS),
    ],
};

const ALERTS: &[Alert] = &[
    // The permission is a bit mask in which 2 means writable.
    Alert {
        name: "NoWritableBroker",
        severity: Critical,
        duration: "2m",
        requires: "brokers",
        trigger: Unless(
            r#"rocketmq_broker_permission{@servers@,pod!~".+-replica-[0-9]+-@fixedReplicaOrdinal@"} % 4 >= 2"#,
        ),
        summary: "No broker accepts messages",
        description: "All masters are down or read-only, or Prometheus does not scrape this \
                      release.",
    },
    Alert {
        name: "MasterDown",
        severity: Critical,
        duration: "5m",
        requires: "brokers",
        trigger: Unless(
            r#"count(count by (node_id) (rocketmq_broker_permission{@servers@,pod!~".+-replica-[0-9]+-@fixedReplicaOrdinal@"}))
            >= @groupCount@"#,
        ),
        summary: "A broker group has no master",
        description: "At least one of @groupCount@ broker groups has no running master.",
    },
    Alert {
        name: "BrokersMissing",
        severity: Warning,
        duration: "5m",
        requires: "brokers",
        trigger: FewerPods {
            running: "rocketmq_broker_permission{@servers@}",
            desired: "@serverCount@",
        },
        summary: "Brokers are missing",
        description: "{{ $value }} of @serverCount@ brokers respond.",
    },
    Alert {
        name: "BrokerReadOnly",
        severity: Warning,
        duration: "15m",
        requires: "brokers",
        trigger: When(
            r#"max by (pod) (rocketmq_broker_permission{@servers@,pod!~".+-replica-[0-9]+-@fixedReplicaOrdinal@"} != 5) % 4 < 2"#,
        ),
        summary: "A broker is read-only",
        description: "{{ $labels.pod }} has no write permission.",
    },
    // Only a master's pod sets the permission 5.
    Alert {
        name: "ReplicaAwaited",
        severity: Warning,
        duration: "3m",
        requires: "replicas",
        trigger: When("max by (pod) (rocketmq_broker_permission{@servers@}) == 5"),
        summary: "A master takes no sends without its replica",
        description: "{{ $labels.pod }} waits for a replica. To accept a single copy until one has caught up, run \
                      /scripts/midships-pod accept-single-copy in that pod.",
    },
    Alert {
        name: "MultipleMasters",
        severity: Critical,
        duration: "3m",
        requires: "controllers",
        trigger: When(
            r#"count by (node_id) (max by (node_id, pod) (
            irate(rocketmq_messages_in_total{@servers@,is_system="false"}[5m])) > 0) > 1"#,
        ),
        summary: "A broker group has more than one master",
        description: "{{ $value }} brokers of {{ $labels.node_id }} accept messages.",
    },
    Alert {
        name: "ReplicationFailing",
        severity: Warning,
        duration: "3m",
        requires: "replicas",
        trigger: When(
            r#"max by (pod) (irate(rocketmq_rpc_latency_milliseconds_count{@servers@,request_code=~"send_.+",
            response_code=~"slave_not_available|flush_slave_timeout"}[5m])) > 0"#,
        ),
        summary: "Synchronous replication is failing",
        description: "{{ $labels.pod }} stores messages that no replica acknowledges.",
    },
    Alert {
        name: "SendsFailing",
        severity: Critical,
        duration: "3m",
        requires: "brokers",
        trigger: When(
            r#"max by (pod) (irate(rocketmq_rpc_latency_milliseconds_count{@servers@,request_code=~"send_.+",
            response_code=~"service_not_available|flush_disk_timeout|system_error|system_busy"}[5m])) > 0"#,
        ),
        summary: "A broker cannot store messages",
        description: "{{ $labels.pod }} keeps returning store errors to producers.",
    },
    Alert {
        name: "FlushBehind",
        severity: Warning,
        duration: "5m",
        requires: "brokers",
        trigger: When(
            "max by (pod) (rocketmq_storage_flush_behind_bytes{@servers@}) > @flushBehindMegabytes@ * 2^20",
        ),
        summary: "A broker flushes too slowly",
        description: "{{ $labels.pod }} has {{ $value | humanize1024 }}B of unflushed messages.",
    },
    Alert {
        name: "NameServersDown",
        severity: Critical,
        duration: "2m",
        requires: "nameServers",
        trigger: When(
            r#"max(kube_statefulset_status_replicas_ready{@scope@,statefulset="@fullName@-name-server"}) == 0
            and on () (@settled@ or max_over_time(
            kube_statefulset_status_replicas_ready{@scope@,statefulset="@fullName@-name-server"}[20m]) > 0)"#,
        ),
        summary: "All name servers are down",
        description: "No name server is ready, so clients cannot look up routes.",
    },
    Alert {
        name: "NameServersMissing",
        severity: Warning,
        duration: "5m",
        requires: "nameServers",
        trigger: When(
            r#"max(kube_statefulset_status_replicas_ready{@scope@,statefulset="@fullName@-name-server"})
            < @nameServerCount@"#,
        ),
        summary: "Name servers are missing",
        description: "{{ $value }} of @nameServerCount@ name servers are ready.",
    },
    Alert {
        name: "ControllerQuorumLost",
        severity: Critical,
        duration: "2m",
        requires: "controllers",
        trigger: Unless(
            "count(count by (pod) (up{@controllers@} == 1)) > @controllerCount@ / 2",
        ),
        summary: "The controllers have no quorum",
        description: "No majority of the @controllerCount@ controllers responds, so failover is \
                      impossible.",
    },
    Alert {
        name: "ControllersMissing",
        severity: Warning,
        duration: "5m",
        requires: "controllers",
        trigger: FewerPods {
            running: "up{@controllers@} == 1",
            desired: "@controllerCount@",
        },
        summary: "Controllers are missing",
        description: "{{ $value }} of @controllerCount@ controllers respond.",
    },
    Alert {
        name: "ProxiesDown",
        severity: Critical,
        duration: "2m",
        requires: "proxies",
        trigger: Unless(
            "up{@proxies@} == 1",
        ),
        summary: "All proxies are down",
        description: "No proxy responds, so gRPC clients cannot connect.",
    },
    Alert {
        name: "ProxiesMissing",
        severity: Warning,
        duration: "5m",
        requires: "proxies",
        trigger: FewerPods {
            running: "up{@proxies@} == 1",
            desired: "@proxyCount@",
        },
        summary: "Proxies are missing",
        description: "{{ $value }} of @proxyCount@ proxies respond.",
    },
    Alert {
        name: "ConsumerLag",
        severity: Warning,
        duration: "10m",
        requires: "brokers",
        trigger: When(
            r#"sum by (consumer_group, topic) (max by (consumer_group, topic, node_id, is_retry) (
            rocketmq_consumer_lag_messages{@servers@,is_system="false"})) > @consumerLagMessages@"#,
        ),
        summary: "A consumer group is lagging",
        description: "Group {{ $labels.consumer_group }} is {{ $value | humanize }} messages \
                      behind on {{ $labels.topic }}.",
    },
    Alert {
        name: "ConsumerDelay",
        severity: Warning,
        duration: "5m",
        requires: "brokers",
        trigger: When(
            r#"max by (consumer_group, topic) (
            rocketmq_consumer_lag_latency_milliseconds{@servers@,is_system="false"}) / 1000
            > @consumerDelaySeconds@
            and on (consumer_group, topic) rocketmq_consumer_lag_messages{@servers@,is_system="false"} > 0"#,
        ),
        summary: "Messages wait too long",
        description: "Group {{ $labels.consumer_group }} has left a message of {{ $labels.topic }} \
                      unconsumed for {{ $value | humanizeDuration }}.",
    },
    // Brokers stop reporting lag when the last consumer leaves, which resolves the lag alerts, so
    // this alert covers that case. The temporary topic of `helm test` is exempt.
    Alert {
        name: "ConsumerGroupOffline",
        severity: Warning,
        duration: "5m",
        requires: "brokers",
        trigger: When(
            r#"max by (consumer_group, topic) (last_over_time(
            rocketmq_consumer_lag_messages{@servers@,is_system="false",topic!~"midships-check-.+"}[@consumerOfflineHours@h]))
            unless on (consumer_group, topic) rocketmq_consumer_lag_messages{@servers@,is_system="false"}
            and on () rocketmq_broker_permission{@servers@}"#,
        ),
        summary: "A consumer group has no consumers",
        description: "Group {{ $labels.consumer_group }} stopped consuming {{ $labels.topic }}. \
                      Its lag is no longer reported.",
    },
    // The counter does not exist before the first dead letter, so `increase()` would miss that
    // message. The `or` clause catches a newly created counter.
    Alert {
        name: "DeadLetters",
        severity: Warning,
        duration: "0s",
        requires: "brokers",
        trigger: When(
            "max by (consumer_group) (increase(rocketmq_send_to_dlq_messages_total{@servers@}[15m]) > 0
            or (rocketmq_send_to_dlq_messages_total{@servers@} > 0
            unless last_over_time(rocketmq_send_to_dlq_messages_total{@servers@}[1h] offset 15m)))",
        ),
        summary: "Messages were dead-lettered",
        description: "Group {{ $labels.consumer_group }} exhausted the retries of a message in the \
                      last 15 minutes.",
    },
    common::RECORDING_BEHIND,
    common::RECORDING_GAP,
];

const OVERVIEW: &[DashboardStat] = &[
    DashboardStat {
        id: "brokers",
        title: "Brokers up",
        title_zh: "在线 Broker",
        description: "Brokers that serve metrics.",
        unit: Unit::Count,
        query: "count(max by (pod) (rocketmq_broker_permission{@servers@}))",
    },
    DashboardStat {
        id: "messagesIn",
        title: "Messages in",
        title_zh: "生产速率",
        description: "Messages stored per second, without system topics.",
        unit: Unit::PerSecond,
        query: r#"sum(max by (pod, topic, message_type) (
            rate(rocketmq_messages_in_total{@servers@,is_system="false"}[@window@])))"#,
    },
    DashboardStat {
        id: "messagesOut",
        title: "Messages out",
        title_zh: "消费速率",
        description: "Messages delivered per second, without system topics.",
        unit: Unit::PerSecond,
        query: r#"sum(max by (pod, topic, consumer_group, is_retry) (
            rate(rocketmq_messages_out_total{@servers@,is_system="false"}[@window@])))"#,
    },
    DashboardStat {
        id: "lag",
        title: "Consumer lag",
        title_zh: "消费堆积量",
        description: "Unconsumed messages of all groups that have a consumer.",
        unit: Unit::Count,
        query: r#"sum(sum by (consumer_group, topic) (max by (consumer_group, topic, node_id, is_retry) (
            rocketmq_consumer_lag_messages{@servers@,is_system="false"})))"#,
    },
];

const PRODUCERS: &[Panel] = &[
    Panel {
        title: "Messages in by topic",
        description: "The 20 busiest topics.",
        unit: Unit::PerSecond,
        legend: "{{topic}}",
        query: r#"topk(20, sum by (topic) (max by (pod, topic, message_type) (
            rate(rocketmq_messages_in_total{@servers@,is_system="false"}[@window@]))))"#,
    },
    Panel {
        title: "Send latency",
        description: "99th percentile of the time to process a send request.",
        unit: Unit::Seconds,
        legend: "{{pod}}",
        query: r#"histogram_quantile(0.99, sum by (pod, le) (rate(
            rocketmq_rpc_latency_milliseconds_bucket{@servers@,request_code=~"send_.+"}[@window@]))) / 1000"#,
    },
    Panel {
        title: "Send results",
        description: "Send requests by response code.",
        unit: Unit::PerSecond,
        legend: "{{response_code}}",
        query: r#"sum by (response_code) (max by (pod, request_code, response_code, result) (rate(
            rocketmq_rpc_latency_milliseconds_count{@servers@,request_code=~"send_.+"}[@window@])))"#,
    },
];

const CONSUMERS: &[Panel] = &[
    Panel {
        title: "Messages out by group",
        description: "The 20 busiest consumer groups.",
        unit: Unit::PerSecond,
        legend: "{{consumer_group}}",
        query: r#"topk(20, sum by (consumer_group) (max by (pod, topic, consumer_group, is_retry) (
            rate(rocketmq_messages_out_total{@servers@,is_system="false"}[@window@]))))"#,
    },
    Panel {
        title: "Lag by group",
        description: "Unconsumed messages. A group without consumers is not reported.",
        unit: Unit::Count,
        legend: "{{consumer_group}} {{topic}}",
        query: r#"topk(20, sum by (consumer_group, topic) (max by (consumer_group, topic, node_id, is_retry) (
            rocketmq_consumer_lag_messages{@servers@,is_system="false"})))"#,
    },
    Panel {
        title: "Delay by group",
        description: "Age of the oldest unconsumed message.",
        unit: Unit::Seconds,
        legend: "{{consumer_group}} {{topic}}",
        query: r#"topk(20, max by (consumer_group, topic) (
            rocketmq_consumer_lag_latency_milliseconds{@servers@,is_system="false"}) / 1000)"#,
    },
    Panel {
        title: "Dead letters",
        description: "Messages that exhausted their retries.",
        unit: Unit::PerSecond,
        legend: "{{consumer_group}}",
        query: "sum by (consumer_group) (max by (pod, consumer_group, topic) (
            rate(rocketmq_send_to_dlq_messages_total{@servers@}[@window@])))",
    },
];

const BROKERS: &[Panel] = &[
    Panel {
        title: "Disk usage",
        description: "Used space on the file system of the message store.",
        unit: Unit::Bytes,
        legend: "{{pod}}",
        query: "max by (pod) (rocketmq_storage_size_bytes{@servers@})",
    },
    Panel {
        title: "Unflushed data",
        description: "Commit log data that is not yet on disk.",
        unit: Unit::Bytes,
        legend: "{{pod}}",
        query: "max by (pod) (rocketmq_storage_flush_behind_bytes{@servers@})",
    },
    Panel {
        title: "Queued requests",
        description: "Requests that wait for a thread, on the busiest broker.",
        unit: Unit::Count,
        legend: "{{processor}}",
        query: "max by (processor) (rocketmq_processor_watermark{@servers@})",
    },
    Panel {
        title: "Permission",
        description: "6 is readable and writable; 4 is read-only.",
        unit: Unit::Count,
        legend: "{{pod}}",
        query: "max by (pod) (rocketmq_broker_permission{@servers@})",
    },
];
