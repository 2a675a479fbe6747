//! The manifest fields of the charts that run servers: client access, disruption budgets, probes and the `ServiceAccount`.

use schemars::{JsonSchema, Schema, SchemaGenerator, json_schema};
use serde::Serialize;
use serde_json::{Value, json};

use super::fields::Adaptation;
use super::kubernetes::env_from_schema;
use super::services::ExtraService;
use super::volume_size::MinimumSize;
use crate::fields::{NAME_OR_EMPTY_PATTERN, PassThroughObject, annotations_schema};

/// Top-level fields.
#[derive(Default, JsonSchema, Serialize)]
#[serde(deny_unknown_fields, rename_all = "camelCase")]
pub(super) struct ServerRoot {
    /// Replaces the chart name in the pod label `app.kubernetes.io/name`. Set it if another system's Service selects that label.
    #[schemars(
        title = "Name label",
        regex(pattern = r"^([a-z0-9]([a-z0-9-]*[a-z0-9])?)?$"),
        length(max = 63)
    )]
    #[schemars(extend("x-title-zh" = "名称标签", "x-help-zh" = "替换 Pod 标签 app.kubernetes.io/name 中的 Chart 名。其他系统的 Service 按该标签选择 Pod 时请设置。", "x-since" = "0.2.0"))]
    name_label: String,
    /// The `ServiceAccount` of the workload.
    #[schemars(title = "ServiceAccount")]
    #[schemars(extend("x-title-zh" = "ServiceAccount", "x-help-zh" = "工作负载的 ServiceAccount。"))]
    service_account: ServiceAccount,
    /// Additional Service names, for example to keep the address that clients used before a migration.
    #[schemars(title = "Extra Services", with = "Vec<ExtraService>")]
    #[schemars(extend("x-title-zh" = "附加 Service", "x-help-zh" = "附加的 Service 名称，例如用于保留客户端在迁移前使用的地址。", "x-privileged" = true, "x-level" = "advanced", "x-mutability" = "online", "x-since" = "0.2.0"))]
    extra_services: Vec<Value>,
    /// A Secret with the address and credentials, for applications to mount.
    #[schemars(title = "Connection Secret")]
    #[schemars(extend("x-title-zh" = "连接 Secret", "x-help-zh" = "包含地址和凭据的 Secret，供应用挂载。"))]
    connection_secret: ConnectionSecret,
    /// Limits on evictions, such as those of a node drain.
    #[schemars(title = "Pod disruption budgets")]
    #[schemars(extend("x-title-zh" = "Pod 干扰预算", "x-help-zh" = "限制排空节点等操作引起的驱逐。"))]
    pod_disruption_budget: DisruptionBudget,
    /// Raises the `size` of every PVC to the smallest disk that the `StorageClass` provisions, such as 20Gi on Alibaba Cloud.
    #[schemars(title = "Minimum volume size")]
    #[schemars(extend("x-title-zh" = "最小卷容量", "x-help-zh" = "将每个 PVC 的 size 提高到存储类能够创建的最小容量，例如阿里云为 20Gi。", "x-privileged" = true, "x-level" = "advanced", "x-mutability" = "online", "x-since" = "0.6.0"))]
    minimum_volume_size: MinimumSize,
    /// Let Cluster Autoscaler evict pods although they have temporary `emptyDir` volumes. Pods without persistent data stay. `Auto`
    /// applies to releases that Helm or Flux has installed since version 0.6.0, except for standalone Redis.
    #[schemars(title = "Cluster Autoscaler")]
    #[schemars(extend("x-title-zh" = "Cluster Autoscaler", "x-help-zh" = "允许 Cluster Autoscaler 驱逐带有临时 emptyDir 卷的 Pod，数据未持久化的 Pod 除外。Auto 适用于 0.6.0 起由 Helm 或 Flux 安装的 Release，单机 Redis 除外。", "x-since" = "0.6.0"))]
    cluster_autoscaler: Adaptation,
}

#[derive(Default, JsonSchema, Serialize)]
#[serde(deny_unknown_fields, rename_all = "camelCase")]
struct ServiceAccount {
    /// Annotations of the `ServiceAccount`, for example for workload identity. An existing one is not changed.
    #[schemars(title = "Annotations", schema_with = "annotations_schema")]
    #[schemars(extend("x-title-zh" = "注解", "x-help-zh" = "ServiceAccount 的注解，例如用于工作负载身份。不会修改已有的 ServiceAccount。", "x-privileged" = true, "x-mutability" = "online"))]
    annotations: PassThroughObject,
    /// Run the servers with this `ServiceAccount`. Leave empty for the chart's own. Jobs always use their own.
    #[schemars(title = "Name", regex(pattern = NAME_OR_EMPTY_PATTERN), length(max = 253))]
    #[schemars(extend("x-title-zh" = "名称", "x-help-zh" = "服务器使用的 ServiceAccount。留空则使用 Chart 自带的。Job 始终使用各自的 ServiceAccount。", "x-privileged" = true, "x-since" = "0.2.0"))]
    name: String,
    /// Create the named `ServiceAccount` instead of using an existing one.
    #[schemars(title = "Create")]
    #[schemars(extend("x-title-zh" = "创建", "x-help-zh" = "创建指定名称的 ServiceAccount，而不是使用已有的。", "x-privileged" = true, "x-mutability" = "online", "x-since" = "0.2.0"))]
    create: bool,
}

#[derive(Default, JsonSchema, Serialize)]
#[serde(deny_unknown_fields, rename_all = "camelCase")]
struct ConnectionSecret {
    /// Create the Secret `FULLNAME-connection` with the host, port, username, password and URI. It follows password rotation.
    #[schemars(title = "Create a connection Secret")]
    #[schemars(extend("x-title-zh" = "创建连接 Secret", "x-help-zh" = "创建名为 FULLNAME-connection 的 Secret，包含主机、端口、用户名、密码和 URI，并随密码轮换更新。", "x-level" = "basic", "x-mutability" = "online", "x-since" = "0.2.0"))]
    enabled: bool,
}

#[derive(JsonSchema, Serialize)]
#[serde(deny_unknown_fields, rename_all = "camelCase")]
struct DisruptionBudget {
    /// Create a `PodDisruptionBudget` for each replicated component. Without one, node drains can stop all replicas at once.
    #[schemars(title = "Enable disruption budgets")]
    #[schemars(extend("x-title-zh" = "启用干扰预算", "x-help-zh" = "为每个多副本组件创建 PodDisruptionBudget。否则排空节点时可能同时停止所有副本。", "x-privileged" = true, "x-mutability" = "online", "x-since" = "0.2.0"))]
    enabled: bool,
    /// Pods of a component that can be evicted at once. It is lowered where it would cost a quorum or the last replica.
    #[schemars(title = "Max unavailable", range(min = 1, max = 32))]
    #[schemars(extend("x-title-zh" = "最大不可用数", "x-help-zh" = "每个组件可同时驱逐的 Pod 数量。若会失去多数派或最后一个副本，则自动调低。", "x-privileged" = true, "x-mutability" = "online", "x-since" = "0.2.0"))]
    max_unavailable: u32,
}

impl Default for DisruptionBudget {
    fn default() -> Self {
        Self {
            enabled: true,
            max_unavailable: 1,
        }
    }
}

/// Fields of the `pod` groups that have `env`.
#[derive(Default, JsonSchema, Serialize)]
#[serde(deny_unknown_fields, rename_all = "camelCase")]
pub(super) struct EnvironmentSources {
    /// Sources of environment variables for the main container, in Kubernetes format (`envFrom`).
    #[schemars(title = "Environment sources", schema_with = "env_from_schema")]
    #[schemars(extend("x-title-zh" = "环境变量来源", "x-help-zh" = "主容器环境变量的来源，写法同 Kubernetes（envFrom）。", "x-widget" = "yaml", "x-privileged" = true, "x-since" = "0.2.0"))]
    env_from: Vec<Value>,
}

/// Fields of every `pod` group.
#[derive(Default, JsonSchema, Serialize)]
#[serde(deny_unknown_fields, rename_all = "camelCase")]
pub(super) struct Readiness {
    /// Overrides the timing and thresholds of the main container's readiness probe, such as `periodSeconds`.
    #[schemars(title = "Readiness probe", schema_with = "probe_schema")]
    #[schemars(extend("x-title-zh" = "就绪探针", "x-help-zh" = "覆盖主容器就绪探针的时间和阈值，如 periodSeconds。", "x-widget" = "yaml", "x-privileged" = true, "x-since" = "0.2.0"))]
    readiness_probe: PassThroughObject,
}

/// Fields of the `pod` groups that have a liveness probe.
#[derive(Default, JsonSchema, Serialize)]
#[serde(deny_unknown_fields, rename_all = "camelCase")]
pub(super) struct Liveness {
    /// Overrides the timing and thresholds of the main container's liveness probe, such as `failureThreshold`.
    #[schemars(title = "Liveness probe", schema_with = "liveness_schema")]
    #[schemars(extend("x-title-zh" = "存活探针", "x-help-zh" = "覆盖主容器存活探针的时间和阈值，如 failureThreshold。", "x-widget" = "yaml", "x-privileged" = true, "x-since" = "0.2.0"))]
    liveness_probe: PassThroughObject,
}

/// Handlers are not settable, because rolling restarts rely on what the probes check.
fn probe_schema(_: &mut SchemaGenerator) -> Schema {
    json_schema!({
        "type": "object",
        "propertyNames": { "enum": ["initialDelaySeconds", "periodSeconds", "timeoutSeconds", "failureThreshold", "successThreshold"] },
        "additionalProperties": { "type": "integer", "minimum": 0, "maximum": 86400 }
    })
}

/// Kubernetes allows only one success threshold for a liveness probe.
fn liveness_schema(generator: &mut SchemaGenerator) -> Schema {
    let mut schema = probe_schema(generator);
    let threshold = json!({ "type": ["integer", "null"], "minimum": 1, "maximum": 1 });
    schema.insert(
        "patternProperties".to_owned(),
        json!({ "^successThreshold$": threshold }),
    );
    schema
}
