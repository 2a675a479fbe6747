//! The root of the values, with the defaults and the settings derived from them.

use std::collections::BTreeMap;

use schemars::{JsonSchema, Schema};
use serde::{Deserialize, Serialize};

use super::migration::Migration;
use super::operations::{FeatureFlags, ForcedRecovery, QueuePlacement, ScaleIn};
use super::plugins::PLUGIN_PATTERN;
use super::security::{Authentication, ErlangCookie, Tls};
use super::server::{Agent, Ingress, Management, Metrics, Persistence, Server, Tuning, Volume};
use super::small_node;
use super::topology::Topology;
use super::version::Version;
use crate::backup::{Backup, Restore};
use crate::fields::claims::PvcFields;
use crate::fields::defaults::{hook, resources};
use crate::fields::hook::HookJobSettings;
use crate::fields::monitoring::ServiceMonitor;
use crate::fields::network::NetworkPolicy;
use crate::fields::pod::Probes;
use crate::fields::self_healing::SelfHealing;
use crate::fields::servers::{LogFiles, ServerChartValues};
use crate::fields::{
    AccessMode, ByteQuantity, IMAGE_REGISTRY_PATTERN, NAME_PATTERN, PodSettings, PullPolicy,
    PvcRetention, StorageMode, annotations_schema, labels_schema, restarts, reword,
};
use crate::monitoring::rabbitmq::RabbitmqAlerts;
use crate::monitoring::values::GrafanaDashboard;
use crate::redis::outside::ExternalAccess;
use crate::redis::server::ServerImage;
use crate::redis::{DEADLINE_MARGIN_SECONDS, LEAST_DEADLINE_SECONDS, OPERATION_SECONDS};
use crate::zones::Zones;

/// The chart's name.
pub const CHART: &str = "rabbitmq";
/// The largest supported cluster.
pub const MAX_REPLICAS: u32 = 7;
/// The default termination grace period.
pub const STOP_SECONDS: u32 = 180;

/// Values of the `rabbitmq` chart.
#[derive(Clone, Debug, Deserialize, Eq, JsonSchema, PartialEq, Serialize)]
#[serde(rename_all = "camelCase")]
#[schemars(deny_unknown_fields)]
#[schemars(transform = reworded, transform = restarts::rabbitmq)]
pub struct Values {
    /// RabbitMQ release series. Downgrades are refused, and an upgrade beyond 4.2 must start from 4.2 or later.
    #[schemars(title = "Version")]
    #[schemars(extend("x-title-zh" = "版本", "x-help-zh" = "RabbitMQ 的版本系列。不能降级，且升级到 4.2 之后的版本须从 4.2 或更高版本开始。", "x-level" = "basic", "x-mutability" = "restart"))]
    pub version: Version,
    /// Number of RabbitMQ nodes: 1, 3, 5 or 7. The cluster is available while a majority is running.
    #[schemars(title = "Nodes", range(min = 1, max = MAX_REPLICAS))]
    #[schemars(extend("x-title-zh" = "节点数", "x-help-zh" = "RabbitMQ 节点数：1、3、5 或 7。多数节点运行时集群可用。", "x-level" = "basic", "x-mutability" = "add_nodes/remove_nodes"))]
    pub replicas: u32,
    /// Plugins in addition to `rabbitmq_management`, such as `rabbitmq_mqtt`. The ports of protocol plugins are added to the
    /// Services.
    #[schemars(title = "Plugins", inner(regex(pattern = PLUGIN_PATTERN)))]
    #[schemars(extend("uniqueItems" = true, "x-title-zh" = "插件", "x-help-zh" = "除 rabbitmq_management 外启用的插件，如 rabbitmq_mqtt。协议插件的端口会加入 Service。", "x-level" = "advanced", "x-mutability" = "restart"))]
    pub plugins: Vec<String>,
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
    /// Image, resources and pod settings of the nodes.
    #[schemars(title = "Server")]
    #[schemars(extend("x-title-zh" = "服务器", "x-help-zh" = "节点的镜像、资源和 Pod 设置。"))]
    pub server: Server,
    /// Data volumes.
    #[schemars(title = "Persistence")]
    #[schemars(extend("x-title-zh" = "持久化", "x-help-zh" = "数据卷。"))]
    pub persistence: Persistence,
    /// Resource alarms and `rabbitmq.conf` settings.
    #[schemars(title = "Tuning")]
    #[schemars(extend("x-title-zh" = "调优", "x-help-zh" = "资源告警阈值和 rabbitmq.conf 配置项。"))]
    pub tuning: Tuning,
    /// Administrator account for clients and the management UI.
    #[schemars(title = "Administrator")]
    #[schemars(extend("x-title-zh" = "管理员", "x-help-zh" = "用于客户端和管理界面的管理员账号。"))]
    pub authentication: Authentication,
    /// Shared secret with which nodes authenticate each other.
    #[schemars(title = "Erlang cookie")]
    #[schemars(extend("x-title-zh" = "Erlang Cookie", "x-help-zh" = "节点之间相互认证所用的共享密钥。"))]
    pub cookie: ErlangCookie,
    /// Encryption of client connections.
    #[schemars(title = "TLS")]
    #[schemars(extend("x-title-zh" = "TLS", "x-help-zh" = "客户端连接的加密。"))]
    pub tls: Tls,
    /// Virtual hosts, users, queues and other objects to create.
    #[schemars(title = "Topology")]
    #[schemars(extend("x-title-zh" = "拓扑", "x-help-zh" = "要创建的虚拟主机、用户、队列及其他对象。"))]
    pub topology: Topology,
    /// Placement of quorum queues and streams.
    #[schemars(title = "Queue replication")]
    #[schemars(extend("x-title-zh" = "队列复制", "x-help-zh" = "仲裁队列和流的分布。"))]
    pub queues: QueuePlacement,
    /// Feature flags for version upgrades. An enabled flag cannot be disabled.
    #[schemars(title = "Feature flags")]
    #[schemars(extend("x-title-zh" = "特性标志", "x-help-zh" = "用于版本升级的特性标志，启用后不能关闭。"))]
    pub feature_flags: FeatureFlags,
    /// Safeguards for removing nodes.
    #[schemars(title = "Scale-in")]
    #[schemars(extend("x-title-zh" = "缩容", "x-help-zh" = "移除节点时的保护措施。"))]
    pub scale_in: ScaleIn,
    /// Recovery after most nodes have lost their data.
    #[schemars(title = "Forced recovery")]
    #[schemars(extend("x-title-zh" = "强制恢复", "x-help-zh" = "多数节点丢失数据后的恢复。"))]
    pub recovery: ForcedRecovery,
    /// Restrict which pods can connect.
    #[schemars(title = "Network policy", extend("x-title-zh" = "网络策略", "x-help-zh" = "限制可以连接的 Pod。"))]
    pub network_policy: NetworkPolicy,
    /// Access from outside the Kubernetes cluster. In-cluster clients keep using the existing Service.
    #[schemars(title = "External access", extend("x-title-zh" = "集群外访问", "x-help-zh" = "集群外的客户端如何访问服务器；集群内的客户端继续使用原来的 Service。"))]
    pub outside: ExternalAccess,
    /// Settings of the management UI and HTTP API.
    #[serde(default)]
    #[schemars(title = "Management UI")]
    #[schemars(extend("x-title-zh" = "管理界面", "x-help-zh" = "管理界面和 HTTP API 的设置。"))]
    pub management: Management,
    /// External access to the management UI.
    #[schemars(title = "Management UI Ingress")]
    #[schemars(extend("x-title-zh" = "管理界面 Ingress", "x-help-zh" = "从集群外访问管理界面。"))]
    pub ingress: Ingress,
    /// Prometheus metrics.
    #[schemars(title = "Metrics", extend("x-title-zh" = "指标", "x-help-zh" = "向 Prometheus 提供的服务器指标。"))]
    pub metrics: Metrics,
    /// Prometheus alert rules and their delivery.
    #[serde(default)]
    #[schemars(title = "Alerts", extend("x-title-zh" = "告警", "x-help-zh" = "Prometheus 告警规则及其发送方式。"))]
    pub alerts: RabbitmqAlerts,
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
    /// Backups of definitions, such as users, queues and policies. Messages are not included.
    #[serde(default)]
    #[schemars(title = "Metadata backup", extend("x-title-zh" = "元数据备份", "x-help-zh" = "备份用户、队列、策略等定义，不包含消息。"))]
    pub backup: Backup,
    /// Create the objects of a metadata backup that the release lacks, once. Messages are not restored.
    #[serde(default)]
    #[schemars(title = "Metadata restore", extend("x-title-zh" = "元数据恢复", "x-help-zh" = "从元数据备份创建本 Release 缺少的对象，仅执行一次。不恢复消息。"))]
    pub restore: Restore,
    /// Copy the definitions of another RabbitMQ cluster, then move its messages.
    #[serde(default)]
    #[schemars(title = "Migration", extend("x-title-zh" = "迁移", "x-help-zh" = "复制另一个 RabbitMQ 集群的定义，然后迁移其消息。"))]
    pub migration: Migration,
    /// Sidecar that lets a node start only when it cannot split the cluster. It uses the hook image.
    #[schemars(title = "Agent")]
    #[schemars(extend("x-title-zh" = "Agent", "x-help-zh" = "仅在不会造成集群分裂时才允许节点启动的 sidecar，使用 Hook 镜像。"))]
    pub agent: Agent,
    /// Helm hook Jobs that run operations before and after an upgrade.
    #[schemars(title = "Hook Jobs", extend("x-title-zh" = "Hook Job", "x-help-zh" = "在升级前后执行操作的 Helm Hook Job。"))]
    #[schemars(transform = restart_for_image)]
    pub hook: HookJobSettings,
    /// The values that every chart with servers has.
    #[serde(flatten)]
    pub shared: ServerChartValues,
    /// A copy of the server log on the data volume, which outlives the pod.
    #[schemars(title = "Log files")]
    #[schemars(extend("x-title-zh" = "日志文件", "x-help-zh" = "在数据卷上保留一份服务器日志，Pod 删除后仍然存在。"))]
    #[serde(default)]
    pub log_files: LogFiles,
}

/// Marks the `hook` fields as needing no restart, except for `hook.image`: the server pods run their agent container from that image.
fn restart_for_image(schema: &mut Schema) {
    let original = schema.pointer("/properties/image").cloned();
    restarts::nothing(schema);
    if let (Some(image), Some(original)) = (schema.pointer_mut("/properties/image"), original) {
        *image = original;
    }
}

/// Adapts the help of shared fields.
fn reworded(schema: &mut Schema) {
    let texts = [
        (
            "server.image.repository",
            "Image repository; leave empty for the official `library/rabbitmq`.",
            "镜像仓库。留空表示官方镜像 library/rabbitmq。",
        ),
        (
            "server.resources.limits.memory",
            "Maximum memory of each node. The memory high watermark is derived from it.",
            "每个节点的内存上限，内存高水位由它得出。",
        ),
        (
            "server.pod.antiAffinity",
            "How strictly pods are scheduled on different Kubernetes nodes.",
            "Pod 分布到不同 Kubernetes 节点的严格程度。",
        ),
        (
            "server.pod.terminationGracePeriodSeconds",
            "Time allowed for a node to transfer its queue leaders and stop. 0 means 180.",
            "节点转移队列 Leader 并停止所允许的时间。0 表示 180。",
        ),
        (
            "server.pod.startupSeconds",
            "Time that hook Jobs allow for a node to start. No probe restarts a slow node.",
            "Hook Job 等待节点启动的时间。探针不会重启启动缓慢的节点。",
        ),
        (
            "hook.image",
            "Container image of the hook Jobs and of the agent in each server pod.",
            "Hook Job 及每个服务器 Pod 中 agent 的容器镜像。",
        ),
    ];
    for (path, english, chinese) in texts {
        reword(schema, path, english, chinese);
    }
    let startup = "/properties/server/properties/pod/properties/startupSeconds/x-mutability";
    if let Some(mutability) = schema.pointer_mut(startup) {
        *mutability = "online".into();
    }
}

impl Default for Values {
    fn default() -> Self {
        Self {
            version: Version::default(),
            replicas: 3,
            plugins: Vec::new(),
            image_registry: String::new(),
            image_pull_secrets: Vec::new(),
            cluster_domain: "cluster.local".to_owned(),
            common_labels: BTreeMap::new(),
            common_annotations: BTreeMap::new(),
            server: Server {
                image: ServerImage {
                    repository: String::new(),
                    tag: String::new(),
                    exact_tag: true,
                    pull_policy: PullPolicy::IfNotPresent,
                },
                resources: resources("250m", "512Mi", "1Gi"),
                // A liveness probe would kill a node that is waiting for its peers.
                pod: PodSettings {
                    probes: Probes {
                        liveness_probe: None,
                        ..Probes::default()
                    },
                    ..PodSettings::default()
                },
            },
            persistence: Persistence {
                storage: Volume {
                    mode: StorageMode::StorageClass,
                    size: ByteQuantity("8Gi".to_owned()),
                    class_name: String::new(),
                    access_mode: AccessMode::ReadWriteOnce,
                    on_scale_in: PvcRetention::Retain,
                    on_uninstall: PvcRetention::Retain,
                    claims: PvcFields::default(),
                },
            },
            tuning: Tuning {
                memory_percent: 60,
                disk_free_limit: ByteQuantity("512Mi".to_owned()),
                configuration: BTreeMap::new(),
                advanced_config: String::new(),
                secret_configuration: Vec::new(),
                permit_deprecated_features: false,
            },
            authentication: Authentication::default(),
            cookie: ErlangCookie::default(),
            tls: Tls::default(),
            topology: Topology::default(),
            queues: QueuePlacement {
                replicas: 0,
                rebalance: true,
            },
            feature_flags: FeatureFlags {
                enable_stable: true,
                khepri: false,
            },
            scale_in: ScaleIn::default(),
            recovery: ForcedRecovery::default(),
            network_policy: NetworkPolicy::default(),
            outside: ExternalAccess::default(),
            management: Management::default(),
            ingress: Ingress::default(),
            metrics: Metrics {
                enabled: false,
                service_monitor: ServiceMonitor {
                    enabled: false,
                    interval_seconds: 30,
                    labels: BTreeMap::new(),
                },
            },
            alerts: RabbitmqAlerts::default(),
            grafana_dashboard: GrafanaDashboard::default(),
            zones: Zones::default(),
            self_healing: SelfHealing::default(),
            backup: Backup::default(),
            restore: Restore {
                links: Some(false),
                ..Restore::default()
            },
            migration: Migration::default(),
            agent: Agent {
                resources: resources("10m", "16Mi", "64Mi"),
            },
            hook: hook(),
            shared: ServerChartValues::default(),
            log_files: LogFiles::default(),
        }
    }
}

impl Values {
    /// The memory high watermark in MiB, or `None` if the memory limit is malformed.
    #[must_use]
    pub(crate) fn watermark_mebibytes(&self) -> Option<u64> {
        let limit = self.server.resources.limits.memory.mebibytes()?;
        let percent = u64::from(self.tuning.memory_percent);
        let share = limit.saturating_mul(percent) / 100;
        let has_floor = limit >= small_node::MIN_LIMIT && percent >= small_node::MIN_PERCENT;
        Some(if has_floor {
            share.max(small_node::WATERMARK)
        } else {
            share
        })
    }

    /// The time allowed for one node to stop and start.
    #[must_use]
    pub fn restart_seconds(&self) -> u32 {
        let stop = match self.server.pod.termination_grace_period_seconds {
            0 => STOP_SECONDS,
            seconds => seconds,
        };
        stop.saturating_add(self.server.pod.startup_seconds)
    }

    /// The estimated duration of the longest operation, a rolling restart.
    #[must_use]
    pub(crate) fn estimate_seconds(&self) -> u32 {
        OPERATION_SECONDS.saturating_add(self.replicas.saturating_mul(self.restart_seconds()))
    }

    /// The time limit of a hook Job.
    #[must_use]
    pub fn deadline_seconds(&self) -> u32 {
        match self.hook.deadline_seconds {
            0 => self
                .estimate_seconds()
                .saturating_add(DEADLINE_MARGIN_SECONDS)
                .max(LEAST_DEADLINE_SECONDS),
            seconds => seconds,
        }
    }
}
