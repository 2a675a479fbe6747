//! The values of the chart `redis-sentinel`: a master of Redis or Valkey with replicas, and Sentinels that replace it. What a server has
//! is as in the chart `redis`.

pub mod haproxy;
pub mod outside;
mod risks;
pub mod rules;
pub mod sentinels;
pub mod servers;
mod site_rules;

use std::collections::BTreeMap;

use schemars::{JsonSchema, Schema};
use serde::{Deserialize, Serialize};

use self::haproxy::HaproxyService;
use self::outside::Outside;
use self::sentinels::Sentinels;
use self::servers::SentinelServers;
use crate::backup::Restore;
use crate::fields::hook::Hook;
use crate::fields::network::NetworkPolicy;
use crate::fields::restarts;
use crate::fields::self_healing::SelfHealing;
use crate::fields::{
    IMAGE_REGISTRY_PATTERN, NAME_PATTERN, annotations_schema, labels_schema, reword,
};
use crate::model::ChartValues;
use crate::monitoring::redis::RedisAlerts;
use crate::monitoring::values::GrafanaDashboard;
use crate::redis::authentication::Authentication;
use crate::redis::backup::RedisBackup;
use crate::redis::haproxy::Haproxy;
use crate::redis::image_rules::image_matches_version;
use crate::redis::metrics::Metrics;
use crate::redis::persistence::Persistence;
use crate::redis::replication::Replication;
use crate::redis::server::{Memory, Server};
use crate::redis::servers::{Groups, Servers};
use crate::redis::tls::Tls;
use crate::redis::tuning::Tuning;
use crate::redis::version::Version;
use crate::redis::{OPERATION_SECONDS, hook, settings};
use crate::risk::Assessment;
use crate::rules::Rule;
use crate::zones::Zones;

/// The chart's name.
pub const CHART: &str = "redis-sentinel";
/// The port of Sentinels.
pub const SENTINEL_PORT: u16 = 26379;
/// The port of Sentinels for TLS.
pub const SENTINEL_TLS_PORT: u16 = 26380;
/// Seconds that the restart of a Sentinel takes at most, until it serves again.
pub const SENTINEL_RESTART_SECONDS: u32 = 60;
/// What the name of a master may be.
pub const MASTER_NAME_PATTERN: &str = "^[A-Za-z0-9._-]+$";

/// Values of the `redis-sentinel` chart.
#[derive(Clone, Debug, Deserialize, Eq, JsonSchema, PartialEq, Serialize)]
#[serde(deny_unknown_fields, rename_all = "camelCase")]
#[schemars(transform = reworded)]
#[schemars(transform = restarts::redis_replicated)]
#[schemars(transform = restarts::sentinel_alerts)]
pub struct Values {
    /// Redis or Valkey version. Changing to a version that cannot read the current RDB and AOF format is refused.
    #[schemars(title = "Version")]
    #[schemars(extend("x-title-zh" = "版本", "x-help-zh" = "Redis 或 Valkey 的版本。不能改为无法读取当前 RDB 和 AOF 格式的版本。", "x-level" = "basic", "x-mutability" = "restart"))]
    pub version: Version,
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
    /// Name that clients use to query Sentinel for the master (`sentinel monitor`).
    #[schemars(title = "Master name", regex(pattern = MASTER_NAME_PATTERN), length(min = 1, max = 63))]
    #[schemars(extend("x-title-zh" = "主节点名称", "x-help-zh" = "客户端向 Sentinel 查询主节点时使用的名称。", "x-level" = "basic", "x-mutability" = "create-only"))]
    pub master_name: String,
    /// Replica count, write safety and pod placement.
    #[schemars(title = "Replication", extend("x-title-zh" = "主从复制", "x-help-zh" = "副本数量、写入安全和 Pod 调度。"))]
    pub servers: SentinelServers,
    /// Sentinels monitor the servers and perform failover.
    #[schemars(title = "Sentinels", extend("x-title-zh" = "Sentinel", "x-help-zh" = "Sentinel 监控服务器并执行故障转移。"))]
    pub sentinels: Sentinels,
    /// Image, resources and pod settings of each Redis server.
    #[schemars(title = "Server", extend("x-title-zh" = "服务器", "x-help-zh" = "每台 Redis 服务器的镜像、资源和 Pod 设置。"))]
    pub server: Server,
    /// Memory available for data, and the eviction policy.
    #[schemars(title = "Memory", extend("x-title-zh" = "内存", "x-help-zh" = "数据可用的内存及淘汰策略。"))]
    pub memory: Memory,
    /// RDB snapshots, AOF and data volumes.
    #[schemars(title = "Persistence", extend("x-title-zh" = "持久化", "x-help-zh" = "RDB 快照、AOF 和数据卷。"))]
    pub persistence: Persistence,
    /// Common `redis.conf` settings.
    #[schemars(title = "Tuning", extend("x-title-zh" = "调优", "x-help-zh" = "常用的 redis.conf 配置项。"))]
    pub tuning: Tuning,
    /// Password authentication for clients.
    #[schemars(title = "Authentication", extend("x-title-zh" = "身份验证", "x-help-zh" = "客户端的密码认证。"))]
    pub authentication: Authentication,
    /// Encryption in transit. Requires version 6.0 or later.
    #[schemars(title = "TLS", extend("x-title-zh" = "TLS", "x-help-zh" = "传输加密。需要 6.0 或更高版本。"))]
    pub tls: Tls,
    /// Restrict which pods can connect.
    #[schemars(title = "Network policy", extend("x-title-zh" = "网络策略", "x-help-zh" = "限制可以连接的 Pod。"))]
    pub network_policy: NetworkPolicy,
    /// Access for Sentinel-aware clients outside the Kubernetes cluster.
    #[schemars(title = "External access", extend("x-title-zh" = "集群外访问", "x-help-zh" = "集群外查询 Sentinel 的客户端如何访问 Sentinel 和服务器。"))]
    pub outside: Outside,
    /// A single endpoint for clients without Sentinel support, inside or outside the cluster.
    #[schemars(title = "HAProxy", extend("x-title-zh" = "HAProxy", "x-help-zh" = "供不查询 Sentinel 的客户端使用的统一地址，也可对集群外开放。"))]
    #[schemars(transform = crate::fields::rolled_out)]
    pub haproxy: Haproxy<HaproxyService>,
    /// Prometheus metrics.
    #[schemars(title = "Metrics", extend("x-title-zh" = "指标", "x-help-zh" = "向 Prometheus 提供的服务器指标。"))]
    pub metrics: Metrics,
    /// Prometheus alert rules and their delivery.
    #[serde(default)]
    #[schemars(title = "Alerts", extend("x-title-zh" = "告警", "x-help-zh" = "Prometheus 告警规则及其发送方式。"))]
    pub alerts: RedisAlerts,
    /// Dashboard for Grafana.
    #[serde(default)]
    #[schemars(title = "Grafana dashboard", extend("x-title-zh" = "Grafana 仪表盘", "x-help-zh" = "供 Grafana 使用的仪表盘。"))]
    pub grafana_dashboard: GrafanaDashboard,
    /// Placement that survives the loss of an availability zone.
    #[serde(default)]
    #[schemars(title = "Availability zones", extend("x-title-zh" = "可用区", "x-help-zh" = "可承受单个可用区故障的部署方式。"))]
    pub zones: Zones,
    /// A standby at another site, for disaster recovery.
    #[serde(default)]
    #[schemars(title = "Cross-site replication", extend("x-title-zh" = "跨站点复制", "x-help-zh" = "用于容灾的异地备站点。"))]
    pub replication: Replication,
    /// Scheduled repairs that need no Helm command.
    #[serde(default)]
    #[schemars(title = "Self-healing", extend("x-title-zh" = "自愈", "x-help-zh" = "无需执行 Helm 命令的定时修复。"))]
    pub self_healing: SelfHealing,
    /// Backups to S3-compatible storage or a PVC.
    #[serde(default)]
    #[schemars(title = "Backup", extend("x-title-zh" = "备份", "x-help-zh" = "备份到兼容 S3 的存储或 PVC。"))]
    pub backup: RedisBackup,
    /// Fill a new, empty release from a backup or from RDB files.
    #[serde(default)]
    #[schemars(title = "Restore", extend("x-title-zh" = "恢复", "x-help-zh" = "用备份或 RDB 文件填充新的空 Release。"))]
    pub restore: Restore,
    /// Helm hook Jobs that run operations before and after an upgrade.
    #[schemars(title = "Hook Jobs", extend("x-title-zh" = "Hook Job", "x-help-zh" = "在升级前后执行操作的 Helm Hook Job。"))]
    #[schemars(transform = restarts::nothing)]
    pub hook: Hook,
}

/// What is said otherwise in fields that charts share: there are several servers here, of which one is the master, and nothing of them
/// runs on Java.
fn reworded(schema: &mut Schema) {
    let texts = [
        (
            "server.resources.limits.memory",
            "Maximum memory of the Redis container. `maxmemory` is derived from it and `memory.percent`.",
            "Redis 容器的内存上限。maxmemory 由它和 memory.percent 得出。",
        ),
        (
            "server.pod.affinity",
            "Pod affinity, in Kubernetes format. Replaces the rules generated from `servers.antiAffinity`.",
            "写法同 Kubernetes，取代 servers.antiAffinity 生成的内容。",
        ),
        (
            "haproxy.pod.antiAffinity",
            "How strictly HAProxy pods are scheduled on different nodes (`podAntiAffinity`).",
            "HAProxy 的 Pod 分布到不同节点的严格程度。",
        ),
        (
            "haproxy.pod.topologySpread",
            "Spread HAProxy pods across zones or other topology domains (`topologySpreadConstraints`).",
            "HAProxy 的 Pod 在可用区等拓扑域之间的均匀程度。",
        ),
        (
            "networkPolicy.enabled",
            "Allow connections only from pods in the cluster, except to Services with external access.",
            "是否创建网络策略。启用后只有集群内的 Pod 可以连接服务器、Sentinel 和 HAProxy，对外开放时除外。",
        ),
        (
            "persistence.mode",
            "How data is stored on disk (`save`, `appendonly`); switching between RDB and AOF converts it at restart. With `None`, all data is lost if all servers restart at once.",
            "数据的落盘方式（save、appendonly），在 RDB 与 AOF 之间切换时数据在重启时转换。选 None 时，所有服务器同时重启会丢失全部数据。",
        ),
        (
            "sentinels.storage.mode",
            "Type of the Sentinel state volume. `EmptyDir` is rejected, because a Sentinel that loses its state can vote twice and cause a split brain.",
            "Sentinel 状态卷的类型。不允许 EmptyDir，因为丢失状态的 Sentinel 可能重复投票并导致脑裂。",
        ),
        (
            "authentication.secretKey",
            "Key of the password in the Secret; its value must be one non-empty line. On version 6.2 or later, a password under `previous-KEY` is also accepted, for rotation.",
            "Secret 中存有密码的键，内容为非空的一行。自 6.2 起，名称前加 previous- 的键中的旧密码仍可使用。",
        ),
        (
            "tls.secretName",
            "Secret with `tls.crt`, `tls.key` and `ca.crt`; enables TLS on ports 6380 (Redis) and 26380 (Sentinel) and between all pods (version 6.0 or later). Sentinel then returns the TLS port to clients.",
            "包含 tls.crt、tls.key 和 ca.crt 的 Secret，用于在端口 6380（Redis）、26380（Sentinel）及所有 Pod 之间启用 TLS（6.0 或更高版本）。此时 Sentinel 向客户端返回 TLS 端口。",
        ),
    ];
    for (path, english, chinese) in texts {
        reword(schema, path, english, chinese);
    }
    let secret = "/properties/tls/properties/secretName/x-mutability";
    if let Some(mutability) = schema.pointer_mut(secret) {
        *mutability = "create-only".into();
    }
}

/// What the hook program reads at start: the release's names and its values.
pub type Desired = crate::desired::Desired<Values>;

impl Default for Values {
    /// The chart's defaults, with those of its groups: the only places where they stand.
    fn default() -> Self {
        Self {
            version: Version::Redis7_0,
            image_registry: String::new(),
            image_pull_secrets: Vec::new(),
            cluster_domain: "cluster.local".to_owned(),
            common_labels: BTreeMap::new(),
            common_annotations: BTreeMap::new(),
            master_name: "mymaster".to_owned(),
            servers: SentinelServers::default(),
            sentinels: Sentinels::default(),
            server: Server::default(),
            memory: Memory::default(),
            persistence: Persistence::default(),
            tuning: Tuning::default(),
            authentication: Authentication::default(),
            tls: Tls::default(),
            network_policy: NetworkPolicy {
                enabled: true,
                clients: Vec::new(),
            },
            outside: Outside::default(),
            haproxy: Haproxy::default(),
            metrics: Metrics::default(),
            alerts: RedisAlerts::default(),
            grafana_dashboard: GrafanaDashboard::default(),
            zones: Zones::default(),
            replication: Replication::default(),
            self_healing: SelfHealing::default(),
            backup: RedisBackup::default(),
            restore: Restore::default(),
            hook: hook(),
        }
    }
}

impl Servers for Values {
    fn groups(&self) -> Groups<'_> {
        Groups {
            version: self.version,
            common_labels: &self.common_labels,
            server: &self.server,
            memory: &self.memory,
            persistence: &self.persistence,
            tuning: &self.tuning,
            tls: &self.tls,
            network_policy: &self.network_policy,
            metrics: &self.metrics,
            hook: &self.hook,
        }
    }

    fn online_settings(&self) -> BTreeMap<String, String> {
        let mut settings = settings::online(&self.groups(), self.data_megabytes());
        let servers = &self.servers;
        for (key, value) in [
            ("min-replicas-to-write", servers.min_replicas),
            ("min-replicas-max-lag", servers.min_replicas_lag_seconds),
        ] {
            settings.insert(key.to_owned(), value.to_string());
        }
        settings
    }

    /// All servers restart, one after the other, and all Sentinels.
    fn estimate_seconds(&self) -> u32 {
        let restarts = self.restart_seconds().saturating_mul(self.servers.count());
        let sentinels = SENTINEL_RESTART_SECONDS.saturating_mul(self.sentinels.count);
        OPERATION_SECONDS
            .saturating_add(restarts)
            .saturating_add(sentinels)
    }
}

impl ChartValues for Values {
    const CHART: &'static str = CHART;
    const RULES: &'static [Rule<Self>] = rules::RULES;
    const ADVISORIES: &'static [Rule<Self>] = &[image_matches_version()];

    fn managed_keys() -> Vec<(String, String)> {
        settings::managed_keys(Self::default().online_settings())
    }

    fn assess(&self, new: &Self, assessment: &mut Assessment) {
        risks::assess(self, new, assessment);
    }

    fn estimate(&self, _: &[String]) -> Option<u32> {
        Some(Servers::estimate_seconds(self))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn times_follow_from_the_number_of_servers_and_sentinels() {
        let mut values = Values::default();
        assert_eq!(values.estimate_seconds(), 600 + 3 * (92 + 300) + 3 * 60);
        values.servers.replicas = 4;
        values.sentinels.count = 5;
        assert_eq!(values.estimate_seconds(), 600 + 5 * (92 + 300) + 5 * 60);
    }

    #[test]
    fn most_sentinels_miss_a_master_unless_told_otherwise() {
        let mut sentinels = Sentinels::default();
        assert_eq!(sentinels.effective_quorum(), 2);
        sentinels.count = 5;
        assert_eq!(sentinels.effective_quorum(), 3);
        sentinels.quorum = 2;
        assert_eq!(sentinels.effective_quorum(), 2);
    }

    #[test]
    fn what_bounds_losses_is_told_to_a_running_server() {
        let settings = Values::default().online_settings();
        assert_eq!(settings["min-replicas-to-write"], "1");
        assert_eq!(settings["min-replicas-max-lag"], "10");
    }
}
