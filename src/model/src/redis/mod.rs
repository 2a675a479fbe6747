//! The values of the chart `redis`: one server of Redis or Valkey. What charts of several servers need as well stands in modules of
//! its own.

pub(crate) mod access_rules;
pub mod authentication;
pub mod backup;
pub(crate) mod features;
pub mod haproxy;
pub(crate) mod image_rules;
pub mod metrics;
pub mod outside;
pub mod patterns;
pub mod persistence;
pub mod replication;
pub(crate) mod risks;
pub mod rules;
pub mod rules_of_servers;
pub mod server;
pub mod servers;
pub mod settings;
pub(crate) mod shared_rules;
pub mod tls;
pub mod tuning;
pub mod version;

use std::collections::BTreeMap;

use schemars::{JsonSchema, Schema};
use serde::{Deserialize, Serialize};
use serde_json::Value;

use self::authentication::Authentication;
use self::backup::RedisBackup;
use self::haproxy::Haproxy;
use self::image_rules::image_matches_version;
use self::metrics::Metrics;
use self::outside::Outside;
use self::persistence::{Flush, Persistence, PersistenceMode, SavePoint};
use self::server::{Eviction, Memory, Server, ServerImage, ServerPod};
use self::servers::{Groups, Servers};
use self::tls::Tls;
use self::tuning::Tuning;
use self::version::Version;
use crate::backup::Restore;
use crate::fields::hook::{Hook, OutputLogs};
use crate::fields::monitoring::ServiceMonitor;
use crate::fields::network::NetworkPolicy;
use crate::fields::restarts;
use crate::fields::self_healing::SelfHealing;
use crate::fields::{
    AccessMode, Bytes, Cpu, IMAGE_REGISTRY_PATTERN, Image, Limits, NAME_PATTERN, PullPolicy,
    Requests, Resources, Retention, Storage, StorageMode, annotations_schema, labels_schema,
    reword,
};
use crate::model::ChartValues;
use crate::monitoring::redis::RedisAlerts;
use crate::monitoring::values::GrafanaDashboard;
use crate::redis::replication::Replication;
use crate::risk::Assessment;
use crate::rules::Rule;

/// The chart's name.
pub const CHART: &str = "redis";
/// The port for clients that speak plain text.
pub const PORT: u16 = 6379;
/// The port for clients that speak TLS.
pub const TLS_PORT: u16 = 6380;
/// Seconds that a server may take to stop, beside those in which it writes its data.
pub const STOP_SECONDS: u32 = 60;
/// Memory in MB for each of which a server may take a second longer to stop: a slow disk takes as much.
pub const MEGABYTES_A_SECOND: u64 = 32;
/// Seconds that an operation takes beside a restart.
pub const OPERATION_SECONDS: u32 = 600;
/// The least time in seconds after which a hook Job is ended, unless a field says otherwise.
pub const LEAST_DEADLINE_SECONDS: u32 = 3600;
/// Seconds that a hook Job may run longer than the estimate, unless a field says otherwise.
pub const DEADLINE_MARGIN_SECONDS: u32 = 600;

/// Values of the `redis` chart.
#[derive(Clone, Debug, Deserialize, Eq, JsonSchema, PartialEq, Serialize)]
#[serde(deny_unknown_fields, rename_all = "camelCase")]
#[schemars(transform = reworded)]
#[schemars(transform = restarts::redis_standalone)]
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
    /// Additional labels for all objects except pods and PVCs.
    #[schemars(title = "Common labels", schema_with = "labels_schema")]
    #[schemars(extend("x-title-zh" = "通用标签", "x-help-zh" = "所有对象（不含 Pod 与卷）的附加标签。", "x-level" = "advanced", "x-mutability" = "online"))]
    pub common_labels: BTreeMap<String, String>,
    /// Annotations for all objects except pods and PVCs.
    #[schemars(title = "Common annotations", schema_with = "annotations_schema")]
    #[schemars(extend("x-title-zh" = "通用注解", "x-help-zh" = "所有对象（不含 Pod 与卷）的注解。", "x-level" = "advanced", "x-mutability" = "online"))]
    pub common_annotations: BTreeMap<String, String>,
    /// Image, resources and pod settings of the Redis server.
    #[schemars(title = "Server", extend("x-title-zh" = "服务器", "x-help-zh" = "Redis 服务器的镜像、资源和 Pod 设置。"))]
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
    /// Access from outside the Kubernetes cluster. In-cluster clients keep using the existing Service.
    #[schemars(title = "External access", extend("x-title-zh" = "集群外访问", "x-help-zh" = "集群外的客户端如何访问服务器；集群内的客户端继续使用原来的 Service。"))]
    pub outside: Outside,
    /// Optional proxy for clients that should not connect to Redis directly.
    #[schemars(title = "HAProxy", extend("x-title-zh" = "HAProxy", "x-help-zh" = "服务器之前的 HAProxy，供不应直接访问服务器的客户端使用。"))]
    #[schemars(transform = crate::fields::rolled_out)]
    pub haproxy: Haproxy<Outside>,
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

/// What is said otherwise in fields that charts share: there is one server here, and nothing of it runs on Java.
fn reworded(schema: &mut Schema) {
    let texts = [
        (
            "server.resources.limits.memory",
            "Maximum memory of the Redis container. `maxmemory` is derived from it and `memory.percent`.",
            "Redis 容器的内存上限。maxmemory 由它和 memory.percent 得出。",
        ),
        (
            "haproxy.service.type",
            "Type of the HAProxy Service. Its in-cluster name is the same for every type.",
            "HAProxy Service 的类型。各类型的集群内名称相同。",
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
            "是否创建网络策略。启用后只有集群内的 Pod 可以连接，服务器对外开放时除外。",
        ),
        (
            "persistence.storage.onScaleIn",
            "Whether to keep the PVC if the StatefulSet is scaled to zero (`whenScaled`).",
            "StatefulSet 缩容到零时是否保留 PVC（whenScaled）。",
        ),
    ];
    for (path, english, chinese) in texts {
        reword(schema, path, english, chinese);
    }
    // There is always a Service here that has them.
    let annotations = "/properties/haproxy/properties/service/properties/annotations";
    if let Some(Value::Object(annotations)) = schema.pointer_mut(annotations) {
        annotations.shift_remove("x-visible-if");
    }
}

/// What the hook program reads at start: the release's names and its values.
pub type Desired = crate::desired::Desired<Values>;

pub(crate) fn resources(cpu: &str, memory: &str, memory_limit: &str) -> Resources {
    Resources {
        requests: Requests {
            cpu: Cpu(cpu.to_owned()),
            memory: Bytes(memory.to_owned()),
        },
        limits: Limits {
            cpu: Cpu(String::new()),
            memory: Bytes(memory_limit.to_owned()),
        },
    }
}

pub(crate) fn image(repository: &str, tag: &str) -> Image {
    Image {
        repository: repository.to_owned(),
        tag: tag.to_owned(),
        pull_policy: PullPolicy::IfNotPresent,
    }
}

/// The program that carries out operations, as the charts have it by default.
pub(crate) fn hook() -> Hook {
    Hook {
        image: image("midships/hook", env!("CARGO_PKG_VERSION")),
        resources: resources("20m", "32Mi", "128Mi"),
        deadline_seconds: 0,
        output_logs: OutputLogs::Auto,
        labels: BTreeMap::new(),
        annotations: BTreeMap::new(),
        node_selector: BTreeMap::new(),
        tolerations: Vec::new(),
    }
}

impl Default for Server {
    fn default() -> Self {
        Self {
            image: ServerImage {
                repository: String::new(),
                tag: String::new(),
                pull_policy: PullPolicy::IfNotPresent,
            },
            resources: resources("100m", "512Mi", "1Gi"),
            pod: ServerPod::default(),
        }
    }
}

impl Default for Memory {
    fn default() -> Self {
        Self {
            percent: 0,
            policy: Eviction::Nothing,
        }
    }
}

impl Default for Persistence {
    fn default() -> Self {
        let save_points = [(3600, 1), (300, 100), (60, 10_000)];
        Self {
            mode: PersistenceMode::AppendOnly,
            save_points: save_points
                .map(|(seconds, changes)| SavePoint { seconds, changes })
                .into(),
            flush: Flush::EverySecond,
            rewrite_percent: 100,
            rewrite_least_megabytes: 64,
            storage: Storage {
                mode: StorageMode::StorageClass,
                size: Bytes("8Gi".to_owned()),
                class_name: String::new(),
                access_mode: AccessMode::ReadWriteOnce,
                host_path: String::new(),
                lost_nodes: Vec::new(),
                on_scale_in: Retention::Retain,
                on_uninstall: Retention::Retain,
            },
        }
    }
}

impl Default for Metrics {
    fn default() -> Self {
        Self {
            enabled: false,
            image: image("oliver006/redis_exporter", "v1.67.0"),
            resources: resources("10m", "32Mi", "128Mi"),
            service_monitor: ServiceMonitor {
                enabled: false,
                interval_seconds: 30,
                labels: BTreeMap::new(),
            },
        }
    }
}

impl Default for Values {
    /// The chart's defaults, with those of its groups: the only places where they stand.
    fn default() -> Self {
        Self {
            version: Version::Redis7_0,
            image_registry: String::new(),
            image_pull_secrets: Vec::new(),
            common_labels: BTreeMap::new(),
            common_annotations: BTreeMap::new(),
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

    /// The server stops and starts once.
    fn estimate_seconds(&self) -> u32 {
        OPERATION_SECONDS.saturating_add(self.restart_seconds())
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
        risks::standalone(self, new, assessment);
    }

    fn estimate(&self, _: &[String]) -> Option<u32> {
        Some(self.estimate_seconds())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn memory_for_data_is_less_where_a_second_process_writes() {
        let mut values = Values::default();
        assert_eq!(values.data_megabytes(), Some(614));
        values.persistence.mode = PersistenceMode::None;
        assert_eq!(values.data_megabytes(), Some(768));
        values.memory.percent = 50;
        assert_eq!(values.data_megabytes(), Some(512));
    }

    #[test]
    fn times_follow_from_the_memory_unless_they_are_set() {
        let mut values = Values::default();
        assert_eq!(values.stop_seconds(), 60 + 32);
        assert_eq!(values.estimate_seconds(), 600 + 92 + 300);
        assert_eq!(values.deadline_seconds(), 3600);
        values.server.resources.limits.memory = Bytes("128Gi".to_owned());
        assert_eq!(values.deadline_seconds(), 600 + 60 + 4096 + 300 + 600);
        values.hook.deadline_seconds = 7000;
        assert_eq!(values.deadline_seconds(), 7000);
    }
}
