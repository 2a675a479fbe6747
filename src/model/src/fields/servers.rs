//! The top-level values of the charts with servers: client access, disruption budgets, stopping the release, and log files.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use serde_json::Value;

use super::ByteQuantity;
use super::quantity::BYTES_OR_ZERO_PATTERN;
use super::root::CommonValues;
use super::root::PlatformAdaptationMode;
use super::{NAME_OR_EMPTY_PATTERN, PassThroughObject, annotations_schema};

/// Top-level fields.
#[derive(Clone, Debug, Deserialize, Eq, JsonSchema, PartialEq, Serialize)]
#[serde(default, rename_all = "camelCase")]
pub struct ServerChartValues {
    /// The values that every chart has.
    #[serde(flatten)]
    pub common: CommonValues<ServiceAccount>,
    /// Before a rolling restart, use a short-lived pod to check that the new pods can be admitted, scheduled and pulled.
    #[schemars(title = "Check replacement pods")]
    #[schemars(extend("x-title-zh" = "检查替换 Pod", "x-help-zh" = "滚动重启前，用一个临时 Pod 检查新 Pod 能否通过准入、完成调度并拉取镜像。", "x-mutability" = "online", "x-since" = "0.2.0", "x-level" = "expert"))]
    pub check_replacements: bool,
    /// Stop all pods, and keep the Services, Secrets and PVCs. Backups, self-healing and alerts pause. Set to false to start again.
    #[schemars(title = "Stopped")]
    #[schemars(extend("x-title-zh" = "停止", "x-help-zh" = "停止所有 Pod，保留 Service、Secret 和 PVC。备份、自愈和告警随之暂停。设为 false 即可重新启动。", "x-level" = "advanced", "x-mutability" = "stop_or_start", "x-since" = "0.3.0"))]
    pub stopped: bool,
    /// Allow a stop that loses the data, because it is only in memory or on an `EmptyDir`.
    #[schemars(title = "Allow data loss on stop")]
    #[schemars(extend("x-visible-if" = ".stopped == true", "x-title-zh" = "允许停止时丢失数据", "x-help-zh" = "数据仅存于内存或 EmptyDir 时仍允许停止，这些数据将丢失。", "x-level" = "advanced", "x-mutability" = "online", "x-since" = "0.3.0"))]
    pub allow_data_loss_on_stop: bool,
    /// Replaces the chart name in the pod label `app.kubernetes.io/name`. Set it if another system's Service selects that label.
    #[schemars(
        title = "Name label",
        regex(pattern = r"^([a-z0-9]([a-z0-9-]*[a-z0-9])?)?$"),
        length(max = 63)
    )]
    #[schemars(extend("x-title-zh" = "名称标签", "x-help-zh" = "替换 Pod 标签 app.kubernetes.io/name 中的 Chart 名。其他系统的 Service 按该标签选择 Pod 时请设置。", "x-since" = "0.2.0", "x-level" = "expert", "x-mutability" = "restart"))]
    pub name_label: String,
    /// Additional Service names, for example to keep the address that clients used before a migration.
    #[schemars(title = "Extra Services", with = "Vec<ExtraService>")]
    #[schemars(extend("x-title-zh" = "附加 Service", "x-help-zh" = "附加的 Service 名称，例如用于保留客户端在迁移前使用的地址。", "x-privileged" = true, "x-level" = "advanced", "x-mutability" = "online", "x-since" = "0.2.0"))]
    pub extra_services: Vec<Value>,
    /// A Secret with the address and credentials, for applications to mount.
    #[schemars(title = "Connection Secret")]
    #[schemars(extend("x-title-zh" = "连接 Secret", "x-help-zh" = "包含地址和凭据的 Secret，供应用挂载。"))]
    pub connection_secret: ConnectionSecret,
    /// Limits on evictions, such as those of a node drain.
    #[schemars(title = "Pod disruption budgets")]
    #[schemars(extend("x-title-zh" = "Pod 干扰预算", "x-help-zh" = "限制排空节点等操作引起的驱逐。"))]
    pub pod_disruption_budget: DisruptionBudget,
    /// Raises the `size` of every PVC to the smallest disk that the `StorageClass` provisions, such as 20Gi on Alibaba Cloud.
    #[schemars(title = "Minimum volume size")]
    #[schemars(extend("x-title-zh" = "最小卷容量", "x-help-zh" = "将每个 PVC 的 size 提高到存储类能够创建的最小容量，例如阿里云为 20Gi。", "x-privileged" = true, "x-level" = "advanced", "x-mutability" = "online", "x-since" = "0.6.0"))]
    #[schemars(extend("pattern" = BYTES_OR_ZERO_PATTERN))]
    pub minimum_volume_size: ByteQuantity,
    /// Let Cluster Autoscaler evict pods although they have temporary `emptyDir` volumes. Pods without persistent data stay. `Auto`
    /// applies to every chart except standalone Redis.
    #[schemars(title = "Cluster Autoscaler")]
    #[schemars(extend("x-title-zh" = "Cluster Autoscaler", "x-help-zh" = "允许 Cluster Autoscaler 驱逐带有临时 emptyDir 卷的 Pod，数据未持久化的 Pod 除外。Auto 适用于单机 Redis 之外的所有 Chart。", "x-since" = "0.6.0", "x-level" = "expert", "x-mutability" = "restart"))]
    pub cluster_autoscaler: PlatformAdaptationMode,
    /// Require that copies of the same data, and voting members, are spread evenly over the usable nodes. A single node is still
    /// enough. When false, that is only preferred. It applies where anti-affinity is `Soft`.
    #[schemars(title = "Spread over nodes", with = "bool")]
    #[schemars(extend("x-title-zh" = "跨节点分布", "x-help-zh" = "要求同一份数据的各个拷贝以及参与投票的成员均匀分布在可用节点上，只有一个节点时也能安装。关闭时仅作为偏好。反亲和性为 Soft 时生效。", "x-since" = "0.8.0", "x-level" = "advanced", "x-mutability" = "restart"))]
    #[serde(skip_serializing_if = "Option::is_none")]
    pub spread_over_nodes: Option<bool>,
}

impl Default for ServerChartValues {
    fn default() -> Self {
        Self {
            common: CommonValues::default(),
            check_replacements: true,
            stopped: false,
            allow_data_loss_on_stop: false,
            name_label: String::new(),
            extra_services: Vec::new(),
            connection_secret: ConnectionSecret {
                user: Some(String::new()),
                ..ConnectionSecret::default()
            },
            pod_disruption_budget: DisruptionBudget::default(),
            minimum_volume_size: ByteQuantity("0Gi".to_owned()),
            cluster_autoscaler: PlatformAdaptationMode::Auto,
            spread_over_nodes: Some(true),
        }
    }
}

/// The `ServiceAccount` of the servers.
#[derive(Clone, Debug, Default, Deserialize, Eq, JsonSchema, PartialEq, Serialize)]
#[serde(deny_unknown_fields, rename_all = "camelCase")]
pub struct ServiceAccount {
    /// Annotations of the `ServiceAccount`, for example for workload identity. An existing one is not changed.
    #[schemars(title = "Annotations", schema_with = "annotations_schema")]
    #[schemars(extend("x-title-zh" = "注解", "x-help-zh" = "ServiceAccount 的注解，例如用于工作负载身份。不会修改已有的 ServiceAccount。", "x-privileged" = true, "x-mutability" = "online", "x-level" = "expert"))]
    pub annotations: PassThroughObject,
    /// Run the servers with this `ServiceAccount`. Leave empty for the chart's own. Jobs always use their own.
    #[schemars(title = "Name", regex(pattern = NAME_OR_EMPTY_PATTERN), length(max = 253))]
    #[schemars(extend("x-title-zh" = "名称", "x-help-zh" = "服务器使用的 ServiceAccount。留空则使用 Chart 自带的。Job 始终使用各自的 ServiceAccount。", "x-privileged" = true, "x-since" = "0.2.0", "x-level" = "expert", "x-mutability" = "restart"))]
    pub name: String,
    /// Create the named `ServiceAccount` instead of using an existing one.
    #[schemars(title = "Create")]
    #[schemars(extend("x-title-zh" = "创建", "x-help-zh" = "创建指定名称的 ServiceAccount，而不是使用已有的。", "x-privileged" = true, "x-mutability" = "online", "x-since" = "0.2.0", "x-level" = "expert"))]
    pub create: bool,
}

/// The Secret for clients.
#[derive(Clone, Debug, Default, Deserialize, Eq, JsonSchema, PartialEq, Serialize)]
#[serde(deny_unknown_fields, rename_all = "camelCase")]
pub struct ConnectionSecret {
    /// Create the Secret `FULLNAME-connection` with the host, port, username, password and URI. It follows password rotation.
    #[schemars(title = "Create a connection Secret")]
    #[schemars(extend("x-title-zh" = "创建连接 Secret", "x-help-zh" = "创建名为 FULLNAME-connection 的 Secret，包含主机、端口、用户名、密码和 URI，并随密码轮换更新。", "x-level" = "basic", "x-mutability" = "online", "x-since" = "0.2.0"))]
    pub enabled: bool,
    /// The declared user whose credentials the Secret holds. Leave empty for the administrator.
    #[schemars(title = "User", length(max = 255))]
    #[schemars(extend("x-visible-if" = ".enabled == true", "x-title-zh" = "用户", "x-help-zh" = "Secret 中保存哪个已声明用户的凭据。留空则为管理员。", "x-level" = "basic", "x-mutability" = "online", "x-since" = "0.3.0"))]
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(with = "String")]
    pub user: Option<String>,
    /// Secret with the `accessKey` and `secretKey` of an application's account. Leave empty for the generated user.
    #[schemars(title = "Account Secret", regex(pattern = NAME_OR_EMPTY_PATTERN), length(max = 253))]
    #[schemars(extend("x-widget" = "secret", "x-visible-if" = ".enabled == true", "x-title-zh" = "账号 Secret", "x-help-zh" = "包含应用账号的 accessKey 和 secretKey 的 Secret。留空则使用生成的用户。", "x-level" = "basic", "x-mutability" = "online", "x-since" = "0.3.0"))]
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(with = "String")]
    pub account_secret_name: Option<String>,
    /// Without an account Secret, generate a user that may use every topic and group. When false, and on RocketMQ 4, the Secret has the
    /// administrator's keys.
    #[schemars(title = "Generate an application user", with = "bool")]
    #[schemars(extend("x-visible-if" = ".enabled == true", "x-title-zh" = "生成应用用户", "x-help-zh" = "未指定账号 Secret 时，生成一个可使用所有主题和消费组的用户。关闭时以及在 RocketMQ 4 上，Secret 中为管理员的密钥。", "x-level" = "advanced", "x-mutability" = "online", "x-since" = "0.8.0"))]
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub generate_user: Option<bool>,
}

/// The `PodDisruptionBudget` of each component.
#[derive(Clone, Debug, Deserialize, Eq, JsonSchema, PartialEq, Serialize)]
#[serde(deny_unknown_fields, rename_all = "camelCase")]
pub struct DisruptionBudget {
    /// Create a `PodDisruptionBudget` for each replicated component. Without one, node drains can stop all replicas at once.
    #[schemars(title = "Enable disruption budgets")]
    #[schemars(extend("x-title-zh" = "启用干扰预算", "x-help-zh" = "为每个多副本组件创建 PodDisruptionBudget。否则排空节点时可能同时停止所有副本。", "x-privileged" = true, "x-mutability" = "online", "x-since" = "0.2.0", "x-level" = "expert"))]
    pub enabled: bool,
    /// Pods of a component that can be evicted at once. It is lowered where it would cost a quorum or the last replica.
    #[schemars(title = "Max unavailable", range(min = 1, max = 32))]
    #[schemars(extend("x-title-zh" = "最大不可用数", "x-help-zh" = "每个组件可同时驱逐的 Pod 数量。若会失去多数派或最后一个副本，则自动调低。", "x-privileged" = true, "x-mutability" = "online", "x-since" = "0.2.0", "x-level" = "expert"))]
    pub max_unavailable: u32,
}

impl Default for DisruptionBudget {
    fn default() -> Self {
        Self {
            enabled: true,
            max_unavailable: 1,
        }
    }
}

/// The log files of the servers.
#[derive(Clone, Debug, Deserialize, Eq, JsonSchema, PartialEq, Serialize)]
#[serde(deny_unknown_fields, rename_all = "camelCase")]
pub struct LogFiles {
    /// Also write the server log to rotated files on the data volume. `kubectl logs` keeps working.
    #[schemars(title = "Write log files")]
    #[schemars(extend("x-title-zh" = "写入日志文件", "x-help-zh" = "同时将服务器日志写入数据卷上的轮转文件。kubectl logs 仍然可用。", "x-level" = "advanced", "x-since" = "0.3.0", "x-mutability" = "restart"))]
    pub enabled: bool,
    /// Space that each server's log files can take on its data volume. The oldest quarter is deleted when it is used up.
    #[schemars(title = "Total size", range(min = 4, max = 256))]
    #[schemars(extend("x-title-zh" = "总大小", "x-help-zh" = "每个服务器的日志文件在其数据卷上最多占用的空间。用满后删除最旧的四分之一。", "x-level" = "advanced", "x-unit" = "MB", "x-visible-if" = ".enabled == true", "x-since" = "0.3.0", "x-mutability" = "restart"))]
    pub size_megabytes: u32,
}

impl Default for LogFiles {
    fn default() -> Self {
        Self {
            enabled: false,
            size_megabytes: 32,
        }
    }
}

/// An additional `ClusterIP` Service.
#[derive(JsonSchema, Serialize)]
#[serde(deny_unknown_fields, rename_all = "camelCase")]
struct ExtraService {
    /// Complete name of the Service. With TLS, add it to the certificate.
    #[schemars(regex(pattern = r"^[a-z]([a-z0-9-]*[a-z0-9])?$"), length(max = 63))]
    #[schemars(title = "Name", extend("x-title-zh" = "名称", "x-help-zh" = "Service 的完整名称。启用 TLS 时，请将其加入证书。"))]
    name: String,
    /// The servers that the Service routes to.
    #[schemars(title = "Role", extend("x-title-zh" = "角色", "x-help-zh" = "Service 转发到的服务器。"))]
    role: String,
    /// Annotations of the Service.
    #[serde(default, skip_serializing_if = "PassThroughObject::is_empty")]
    #[schemars(schema_with = "annotations_schema")]
    #[schemars(title = "Annotations", extend("x-title-zh" = "注解", "x-help-zh" = "Service 的注解。"))]
    annotations: PassThroughObject,
}
