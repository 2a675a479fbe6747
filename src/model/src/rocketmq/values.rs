//! The root of the chart's values, and the duration estimates that are derived from them.

use std::collections::BTreeMap;

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use super::access_control::AccessControl;
use super::brokers::Brokers;
use super::console::Console;
use super::constants::{
    DEADLINE_MARGIN_SECONDS, LEAST_DEADLINE_SECONDS, OPERATION_SECONDS, RESTART_SECONDS,
};
use super::controllers::Controllers;
use super::name_servers::NameServers;
use super::outside::ExternalAccess;
use super::proxy::Proxy;
use super::tls::Tls;
use super::topics::{ConsumerGroup, Topic};
use crate::backup::Restore;
use crate::description::{ChartDescription, DescriptionError};
use crate::fields::hook::HookJobSettings;
use crate::fields::monitoring::ServiceMonitor;
use crate::fields::network::NetworkPolicy;
use crate::fields::self_healing::SelfHealing;
use crate::fields::servers::ServerChartValues;
use crate::fields::{
    IMAGE_REGISTRY_PATTERN, NAME_PATTERN, annotations_schema, labels_schema, restarts, rolled_out,
};
use crate::monitoring::rocketmq::RocketmqAlerts;
use crate::monitoring::values::GrafanaDashboard;
use crate::zones::Zones;

/// The Prometheus metrics of brokers and proxies.
#[derive(Clone, Debug, Deserialize, Eq, JsonSchema, PartialEq, Serialize)]
#[serde(deny_unknown_fields, rename_all = "camelCase")]
pub struct Metrics {
    /// Serve Prometheus metrics from brokers and proxies on port 5557 (`metricsExporterType`). Requires RocketMQ 5.1 or later.
    #[schemars(title = "Enable metrics")]
    #[schemars(extend("x-title-zh" = "启用指标", "x-help-zh" = "Broker 和 Proxy 是否在端口 5557 以 Prometheus 格式提供指标（metricsExporterType）。自 5.1 起。", "x-level" = "advanced", "x-mutability" = "restart"))]
    pub enabled: bool,
    /// Scrape configuration for the Prometheus Operator.
    #[schemars(title = "ServiceMonitor", extend("x-visible-if" = ".enabled == true", "x-title-zh" = "ServiceMonitor", "x-help-zh" = "Prometheus Operator 的抓取配置。"))]
    pub service_monitor: ServiceMonitor,
}

/// Values of the `rocketmq` chart.
#[derive(Clone, Debug, Deserialize, Eq, JsonSchema, PartialEq, Serialize)]
#[serde(rename_all = "camelCase")]
#[schemars(deny_unknown_fields)]
#[schemars(transform = restarts::rocketmq)]
pub struct Values {
    /// Registry prepended to each image repository. Leave empty for Docker Hub.
    #[schemars(
        title = "Image registry",
        regex(pattern = IMAGE_REGISTRY_PATTERN),
        length(max = 255)
    )]
    #[schemars(extend("x-title-zh" = "镜像仓库地址", "x-help-zh" = "添加在每个镜像仓库名之前的 Registry 地址。留空则使用 Docker Hub。", "x-level" = "basic", "x-mutability" = "restart"))]
    pub image_registry: String,
    /// Names of the Secrets used to pull images (`imagePullSecrets`).
    #[schemars(title = "Image pull Secrets", inner(regex(pattern = NAME_PATTERN), length(max = 253)), extend("uniqueItems" = true))]
    #[schemars(extend("x-widget" = "secret", "x-title-zh" = "镜像拉取 Secret", "x-help-zh" = "拉取镜像所用 Secret 的名称（imagePullSecrets）。", "x-level" = "advanced", "x-mutability" = "restart"))]
    pub image_pull_secrets: Vec<String>,
    /// DNS domain of the Kubernetes cluster.
    #[schemars(
        title = "Cluster domain",
        regex(pattern = r"^[a-z0-9]([a-z0-9.-]*[a-z0-9])?$"),
        length(max = 60)
    )]
    #[schemars(extend("x-title-zh" = "集群域名", "x-help-zh" = "Kubernetes 集群的 DNS 域名。", "x-level" = "expert", "x-mutability" = "create-only"))]
    pub cluster_domain: String,
    /// Additional labels for all objects except pods and PVCs.
    #[schemars(title = "Common labels", schema_with = "labels_schema")]
    #[schemars(extend("x-title-zh" = "通用标签", "x-help-zh" = "所有对象（不含 Pod 与卷）的附加标签。", "x-level" = "advanced", "x-mutability" = "online"))]
    pub common_labels: BTreeMap<String, String>,
    /// Annotations for all objects except pods and PVCs.
    #[schemars(title = "Common annotations", schema_with = "annotations_schema")]
    #[schemars(extend("x-title-zh" = "通用注解", "x-help-zh" = "所有对象（不含 Pod 与卷）的注解。", "x-level" = "advanced", "x-mutability" = "online"))]
    pub common_annotations: BTreeMap<String, String>,
    /// Restrict which pods can connect.
    #[schemars(title = "Network policy", extend("x-title-zh" = "网络策略", "x-help-zh" = "限制可以连接的 Pod。"))]
    pub network_policy: NetworkPolicy,
    /// Name servers provide topic routes to clients.
    #[schemars(title = "Name servers", extend("x-title-zh" = "NameServer", "x-help-zh" = "NameServer 的设置。"))]
    pub name_servers: NameServers,
    /// Brokers store and deliver messages.
    #[schemars(title = "Brokers", extend("x-title-zh" = "Broker", "x-help-zh" = "Broker 的设置。"))]
    pub brokers: Brokers,
    /// Topics to create or update on every broker group. Removing an entry does not delete the topic.
    #[serde(default)]
    #[schemars(title = "Topics", length(max = 2000))]
    #[schemars(extend("x-visible-if" = "brokers.enabled == true", "x-title-zh" = "主题", "x-help-zh" = "在每个 Broker 组上创建或更新的主题。移除条目不会删除主题。", "x-level" = "basic", "x-mutability" = "online"))]
    pub topics: Vec<Topic>,
    /// Consumer groups to create or update on every broker group. Removing an entry does not delete the group or its offsets.
    #[serde(default)]
    #[schemars(title = "Consumer groups", length(max = 2000))]
    #[schemars(extend("x-visible-if" = "brokers.enabled == true", "x-title-zh" = "消费组", "x-help-zh" = "在每个 Broker 组上创建或更新的消费组。移除条目不会删除消费组及其位点。", "x-level" = "basic", "x-mutability" = "online"))]
    pub consumer_groups: Vec<ConsumerGroup>,
    /// Automatic master failover. Requires RocketMQ 5.2.0 or later.
    #[schemars(transform = rolled_out)]
    #[schemars(title = "Controllers", extend("x-title-zh" = "Controller", "x-help-zh" = "主节点自动故障转移。需要 RocketMQ 5.2.0 或更高版本。"))]
    pub controllers: Controllers,
    /// Stateless proxies that give clients one endpoint for all brokers. Requires RocketMQ 5.1.1 or later.
    #[schemars(transform = rolled_out)]
    #[schemars(title = "Proxy", extend("x-title-zh" = "Proxy", "x-help-zh" = "无状态的服务器，客户端经由一个地址访问所有 Broker。自 5.1.1 起。"))]
    pub proxy: Proxy,
    /// RocketMQ Dashboard, a web UI for topics, consumer groups and messages.
    #[schemars(transform = rolled_out)]
    #[schemars(title = "Dashboard", extend("x-title-zh" = "Dashboard", "x-help-zh" = "RocketMQ Dashboard，用于管理主题、消费组和消息的 Web 界面。"))]
    pub console: Console,
    /// Access from outside the Kubernetes cluster.
    #[schemars(title = "External access", extend("x-title-zh" = "集群外访问", "x-help-zh" = "集群外的客户端如何访问 NameServer 和 Broker。"))]
    pub outside: ExternalAccess,
    /// Client authentication and authorization (ACL). Requires RocketMQ 4, or 5.3.3 or later.
    #[schemars(title = "Access control", extend("x-title-zh" = "访问控制", "x-help-zh" = "客户端认证与授权（ACL）。需要 RocketMQ 4，或 5.3.3 及更高版本。"))]
    pub access_control: AccessControl,
    /// Encryption in transit between servers, clients and hook Jobs.
    #[schemars(title = "TLS", extend("x-title-zh" = "TLS", "x-help-zh" = "服务器、客户端和 Hook Job 之间的加密。"))]
    pub tls: Tls,
    /// Prometheus metrics.
    #[schemars(title = "Metrics", extend("x-title-zh" = "指标", "x-help-zh" = "Broker 和 Proxy 向 Prometheus 提供的指标。"))]
    pub metrics: Metrics,
    /// Prometheus alert rules and their delivery.
    #[serde(default)]
    #[schemars(title = "Alerts", extend("x-title-zh" = "告警", "x-help-zh" = "Prometheus 告警规则及其发送方式。"))]
    pub alerts: RocketmqAlerts,
    /// Dashboard for Grafana.
    #[serde(default)]
    #[schemars(title = "Grafana dashboard", extend("x-title-zh" = "Grafana 仪表盘", "x-help-zh" = "供 Grafana 使用的仪表盘。"))]
    pub grafana_dashboard: GrafanaDashboard,
    /// Placement that survives the loss of an availability zone.
    #[serde(default)]
    #[schemars(title = "Availability zones", extend("x-title-zh" = "可用区", "x-help-zh" = "可承受单个可用区故障的部署方式。"))]
    pub zones: Zones,
    /// Scheduled repairs that need no Helm command.
    #[serde(default)]
    #[schemars(title = "Self-healing", extend("x-title-zh" = "自愈", "x-help-zh" = "无需执行 Helm 命令的定时修复。"))]
    pub self_healing: SelfHealing,
    /// Backups of topics, consumer groups, users and ACLs. Messages are not included.
    #[serde(default)]
    #[schemars(title = "Metadata backup", extend("x-title-zh" = "元数据备份", "x-help-zh" = "备份主题、消费组、用户和 ACL，不包含消息。"))]
    pub backup: super::backup::MessageBackup,
    /// Create the objects of a metadata backup that the release lacks, once. Messages are not restored.
    #[serde(default)]
    #[schemars(title = "Metadata restore", extend("x-title-zh" = "元数据恢复", "x-help-zh" = "从元数据备份创建本 Release 缺少的对象，仅执行一次。不恢复消息。"))]
    pub restore: Restore,
    /// Helm hook Jobs that run operations before and after an upgrade.
    #[schemars(title = "Hook Jobs", extend("x-title-zh" = "Hook Job", "x-help-zh" = "在升级前后执行操作的 Helm Hook Job。"))]
    pub hook: HookJobSettings,
    /// The values that every chart with servers has.
    #[serde(flatten)]
    pub shared: ServerChartValues,
}

/// Builds the schema, defaults and field conditions of the `rocketmq` chart.
///
/// # Errors
/// When a field's condition is invalid, which indicates a bug in this crate.
pub fn description() -> Result<ChartDescription, DescriptionError> {
    crate::model::ChartModel::of::<Values>().description()
}

/// The content of `desired.json`, which the hook reads at startup: the release's names and values.
pub type Desired = crate::desired::DesiredRelease<Values>;

impl Values {
    /// The estimated maximum duration of an operation in seconds, assuming a rolling restart of all brokers.
    #[must_use]
    pub(crate) fn estimate_seconds(&self) -> u32 {
        let brokers = if self.brokers.enabled {
            self.brokers.groups * (self.brokers.replicas_per_group + 1)
        } else {
            0
        };
        let restart = self.brokers.client_route_refresh_seconds * 3 + RESTART_SECONDS;
        OPERATION_SECONDS + brokers * restart.next_multiple_of(60)
    }

    /// The estimated maximum duration of a scale-in in seconds. It adds the time that consumers get to drain the removed groups.
    #[must_use]
    pub(crate) fn removal_seconds(&self) -> u32 {
        let drain = if self.brokers.enabled {
            self.brokers.drain_minutes * 60
        } else {
            0
        };
        self.estimate_seconds() + drain
    }

    /// The hook Job deadline in seconds: the configured value, or else the scale-in estimate plus a margin, and at least an hour.
    #[must_use]
    pub fn deadline_seconds(&self) -> u32 {
        match self.hook.deadline_seconds {
            0 => LEAST_DEADLINE_SECONDS.max(self.removal_seconds() + DEADLINE_MARGIN_SECONDS),
            set => set,
        }
    }
}
