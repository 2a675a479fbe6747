//! The top-level values that every chart has.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use serde_json::Value;

use super::kubernetes::{container_security_schema, manifests_schema, pod_security_schema};
use super::{PassThroughObject, annotations_schema};

/// Fields at the root of every chart.
#[derive(Clone, Debug, Default, Deserialize, Eq, JsonSchema, PartialEq, Serialize)]
#[serde(default, rename_all = "camelCase")]
pub struct CommonValues<Account: Default = ServiceAccount> {
    /// Replaces the chart name in object names (`RELEASE-NAME`). Required when a parent chart includes this chart twice.
    #[schemars(
        title = "Name override",
        regex(pattern = r"^([a-z0-9]([a-z0-9-]*[a-z0-9])?)?$"),
        length(max = 63)
    )]
    #[schemars(extend("x-title-zh" = "名称覆盖", "x-help-zh" = "替换对象名称中的 Chart 名（RELEASE-NAME）。父 Chart 两次引用本 Chart 时必须设置。", "x-mutability" = "create-only", "x-level" = "expert"))]
    pub name_override: String,
    /// Replaces the whole prefix of object names.
    #[schemars(
        title = "Full name override",
        regex(pattern = r"^([a-z]([a-z0-9-]*[a-z0-9])?)?$"),
        length(max = 63)
    )]
    #[schemars(extend("x-title-zh" = "完整名称覆盖", "x-help-zh" = "替换对象名称的整个前缀。", "x-mutability" = "create-only", "x-level" = "expert"))]
    pub fullname_override: String,
    /// Overrides keys of the `securityContext` of every pod, including hook Jobs. `null` removes a key.
    #[schemars(title = "Pod security context", schema_with = "pod_security_schema")]
    #[schemars(extend("x-title-zh" = "Pod 安全上下文", "x-help-zh" = "覆盖所有 Pod（包括 Hook Job）的 securityContext 中的键。null 表示移除该键。", "x-widget" = "yaml", "x-privileged" = true, "x-level" = "expert", "x-mutability" = "restart"))]
    pub pod_security_context: PassThroughObject,
    /// Overrides keys of the `securityContext` of every container. `null` removes a key.
    #[schemars(
        title = "Container security context",
        schema_with = "container_security_schema"
    )]
    #[schemars(extend("x-title-zh" = "容器安全上下文", "x-help-zh" = "覆盖所有容器的 securityContext 中的键。null 表示移除该键。", "x-widget" = "yaml", "x-privileged" = true, "x-level" = "expert", "x-mutability" = "restart"))]
    pub container_security_context: PassThroughObject,
    /// Additional Kubernetes objects. A mapping is deployed unchanged; a string is rendered as a Helm template.
    #[schemars(title = "Extra manifests", schema_with = "manifests_schema")]
    #[schemars(extend("x-title-zh" = "附加清单", "x-help-zh" = "附加的 Kubernetes 对象。映射按原样部署，字符串按 Helm 模板渲染。", "x-widget" = "yaml", "x-privileged" = true, "x-mutability" = "online", "x-level" = "expert"))]
    pub extra_manifests: Vec<Value>,
    /// The `ServiceAccount` of the workload.
    #[schemars(title = "ServiceAccount")]
    #[schemars(extend("x-title-zh" = "ServiceAccount", "x-help-zh" = "工作负载的 ServiceAccount。"))]
    pub service_account: Account,
    /// Adaptations to the cluster and the deployment tool.
    #[schemars(title = "Platform")]
    #[schemars(extend("x-title-zh" = "平台", "x-help-zh" = "针对集群和部署工具的适配。"))]
    pub platform: PlatformSettings,
}

/// Settings of the `ServiceAccount`.
#[derive(Clone, Debug, Default, Deserialize, Eq, JsonSchema, PartialEq, Serialize)]
#[serde(deny_unknown_fields, rename_all = "camelCase")]
pub struct ServiceAccount {
    /// Annotations of the `ServiceAccount`, for example for workload identity.
    #[schemars(title = "Annotations", schema_with = "annotations_schema")]
    #[schemars(extend("x-title-zh" = "注解", "x-help-zh" = "ServiceAccount 的注解，例如用于工作负载身份。", "x-privileged" = true, "x-mutability" = "online", "x-level" = "expert"))]
    pub annotations: PassThroughObject,
}

/// Whether an adaptation applies.
#[derive(Clone, Debug, Default, Deserialize, Eq, JsonSchema, PartialEq, Serialize)]
pub enum PlatformAdaptationMode {
    /// Detect when rendering.
    #[default]
    #[schemars(extend("x-help-zh" = "渲染时自动检测"))]
    Auto,
    /// Always apply.
    #[schemars(extend("x-help-zh" = "始终启用"))]
    Enabled,
    /// Never apply.
    #[schemars(extend("x-help-zh" = "始终禁用"))]
    Disabled,
}

/// Adaptations to the cluster and the deployment tool.
#[derive(Clone, Debug, Default, Deserialize, Eq, JsonSchema, PartialEq, Serialize)]
#[serde(deny_unknown_fields, rename_all = "camelCase")]
pub struct PlatformSettings {
    /// Omit the default user and group IDs so that the cluster assigns them. `Auto` detects the `security.openshift.io` API.
    #[schemars(title = "OpenShift")]
    #[schemars(extend("x-title-zh" = "OpenShift", "x-help-zh" = "省略默认的用户和组 ID，由集群分配。Auto 检测 security.openshift.io API。", "x-level" = "expert", "x-mutability" = "restart"))]
    pub open_shift: PlatformAdaptationMode,
    /// Request native sidecars for Jobs, and allow mesh tunnel ports in network policies. `Auto` detects Istio and Linkerd.
    #[schemars(title = "Service mesh")]
    #[schemars(extend("x-title-zh" = "服务网格", "x-help-zh" = "为 Job 请求原生 sidecar，并在网络策略中放行网格隧道端口。Auto 检测 Istio 和 Linkerd。", "x-mutability" = "online", "x-level" = "expert"))]
    pub service_mesh: PlatformAdaptationMode,
    /// Never render two hooks with the same kind and name, which kustomize rejects. `Auto` applies to installs, `helm template` and
    /// clusters with Flux.
    #[schemars(title = "Unique object names")]
    #[schemars(extend("x-title-zh" = "对象名称唯一", "x-help-zh" = "不渲染类型和名称相同的两个 Hook，kustomize 会拒绝它们。Auto 适用于安装、helm template 和装有 Flux 的集群。", "x-mutability" = "online", "x-level" = "expert"))]
    pub unique_objects: PlatformAdaptationMode,
    /// Keep fixed user IDs and ignore `global`, as version 0.1 did, so that its volumes stay usable. `Auto` detects such releases, except
    /// under Argo CD.
    #[schemars(title = "Legacy defaults")]
    #[schemars(extend("x-title-zh" = "旧版默认值", "x-help-zh" = "像 0.1 版那样保留固定用户 ID 并忽略 global，使其存储卷保持可用。Auto 自动检测此类 Release，但在 Argo CD 下无法检测。", "x-level" = "expert", "x-mutability" = "restart"))]
    pub legacy_defaults: PlatformAdaptationMode,
}
