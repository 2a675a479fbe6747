//! The server pods, their volumes and their HTTP endpoints.

use std::collections::BTreeMap;

use schemars::{JsonSchema, Schema, SchemaGenerator};
use serde::{Deserialize, Serialize};
use serde_json::Value;

use super::configuration::KEY_PATTERN;
use crate::fields::configuration::ConfigurationValue;
use crate::fields::monitoring::ServiceMonitor;
use crate::fields::network::HOST_OR_EMPTY_PATTERN;
use crate::fields::{
    AccessMode, Bytes, NAME_OR_EMPTY_PATTERN, Pod, Resources, Retention, StorageMode,
    annotations_schema,
};
use crate::redis::server::ServerImage;

/// The RabbitMQ container and its pod.
#[derive(Clone, Debug, Deserialize, Eq, JsonSchema, PartialEq, Serialize)]
#[serde(deny_unknown_fields, rename_all = "camelCase")]
pub struct Server {
    /// Container image of the server.
    #[schemars(title = "Image", extend("x-title-zh" = "镜像", "x-help-zh" = "服务器的镜像。"))]
    pub image: ServerImage,
    /// CPU and memory of the server.
    #[schemars(title = "Resources", extend("x-title-zh" = "资源", "x-help-zh" = "服务器的 CPU 和内存。"))]
    pub resources: Resources,
    /// Scheduling, metadata and other pod settings.
    #[schemars(title = "Pod settings", extend("x-title-zh" = "Pod 设置", "x-help-zh" = "调度、元数据及其他 Pod 设置。"))]
    pub pod: Pod,
}

/// The sidecar that controls cluster formation.
#[derive(Clone, Debug, Deserialize, Eq, JsonSchema, PartialEq, Serialize)]
#[serde(deny_unknown_fields, rename_all = "camelCase")]
pub struct Agent {
    /// CPU and memory of the agent.
    #[schemars(title = "Resources")]
    #[schemars(extend("x-title-zh" = "资源", "x-help-zh" = "agent 的 CPU 和内存。"))]
    pub resources: Resources,
}

/// Server configuration.
#[derive(Clone, Debug, Deserialize, Eq, JsonSchema, PartialEq, Serialize)]
#[serde(deny_unknown_fields, rename_all = "camelCase")]
pub struct Tuning {
    /// Percentage of the container memory limit at which a node blocks publishers (`vm_memory_high_watermark`).
    #[schemars(title = "Memory high watermark", range(min = 10, max = 90))]
    #[schemars(extend("x-unit" = "%", "x-title-zh" = "内存高水位", "x-help-zh" = "节点内存达到容器内存上限的该百分比时阻塞发布者（vm_memory_high_watermark）。", "x-level" = "advanced", "x-mutability" = "restart"))]
    pub memory_percent: u32,
    /// Free space on the data volume below which a node blocks publishers (`disk_free_limit`).
    #[schemars(title = "Free disk limit")]
    #[schemars(extend("x-title-zh" = "磁盘剩余空间下限", "x-help-zh" = "数据卷剩余空间低于该值时阻塞发布者（disk_free_limit）。", "x-level" = "advanced", "x-mutability" = "restart"))]
    pub disk_free_limit: Bytes,
    /// Additional `rabbitmq.conf` settings, such as `consumer_timeout`. `$(NAME)` in a value expands a variable from
    /// `server.pod.env`.
    #[schemars(title = "Extra configuration", schema_with = "configuration_schema")]
    #[schemars(extend("x-title-zh" = "附加配置", "x-help-zh" = "附加的 rabbitmq.conf 配置项，如 consumer_timeout。值中的 $(NAME) 会展开为 server.pod.env 中的变量。", "x-level" = "advanced", "x-mutability" = "restart"))]
    pub configuration: BTreeMap<String, ConfigurationValue>,
    /// Content of `advanced.config`, for settings that `rabbitmq.conf` cannot express. It is not validated.
    #[schemars(title = "advanced.config")]
    #[schemars(extend("x-title-zh" = "advanced.config", "x-help-zh" = "advanced.config 的内容，用于 rabbitmq.conf 无法表达的配置。不做校验。", "x-level" = "expert", "x-mutability" = "restart"))]
    pub advanced_config: String,
}

fn configuration_schema(_: &mut SchemaGenerator) -> Schema {
    ConfigurationValue::by_keys(KEY_PATTERN)
}

/// Persistent storage.
#[derive(Clone, Debug, Deserialize, Eq, JsonSchema, PartialEq, Serialize)]
#[serde(deny_unknown_fields, rename_all = "camelCase")]
pub struct Persistence {
    /// Data volume of each node.
    #[schemars(title = "Storage")]
    #[schemars(extend("x-title-zh" = "存储", "x-help-zh" = "每个节点的数据卷。"))]
    pub storage: Volume,
}

/// The data volume: [`crate::fields::Storage`] without `HostPath`.
#[derive(Clone, Debug, Deserialize, Eq, JsonSchema, PartialEq, Serialize)]
#[serde(deny_unknown_fields, rename_all = "camelCase")]
pub struct Volume {
    /// Type of the data volume. `EmptyDir` is allowed only with a single node.
    #[schemars(title = "Storage type", transform = without_host_path)]
    #[schemars(extend("x-title-zh" = "存储类型", "x-help-zh" = "数据卷的类型。EmptyDir 仅可用于单节点。", "x-level" = "basic", "x-mutability" = "create-only"))]
    pub mode: StorageMode,
    /// Size of each PVC; it can be expanded if the storage class allows it, but never reduced. With `EmptyDir`, the `sizeLimit`
    /// above which the pod is evicted.
    #[schemars(title = "Volume size")]
    #[schemars(extend("x-title-zh" = "卷容量", "x-help-zh" = "每个卷的大小，存储类允许时可扩容，不能缩小；EmptyDir 时为超出后 Pod 被驱逐的上限。", "x-level" = "basic", "x-mutability" = "grow_volumes", "x-mutability-while" = { "condition": ".mode == EmptyDir", "mutability": "restart" }))]
    pub size: Bytes,
    /// `storageClassName` of the PVCs. Leave empty for the cluster default.
    #[schemars(
        title = "Storage class",
        regex(pattern = NAME_OR_EMPTY_PATTERN),
        length(max = 253)
    )]
    #[schemars(extend("x-visible-if" = ".mode == StorageClass", "x-widget" = "storage-class", "x-title-zh" = "存储类", "x-help-zh" = "PVC 的 storageClassName。留空则使用集群的默认存储类。", "x-level" = "basic", "x-mutability" = "create-only"))]
    pub class_name: String,
    /// Access mode of the PVCs (`accessModes`).
    #[schemars(title = "Access mode")]
    #[schemars(extend("x-visible-if" = ".mode == StorageClass", "x-title-zh" = "访问模式", "x-help-zh" = "PVC 的访问模式（accessModes）。", "x-level" = "expert", "x-mutability" = "create-only"))]
    pub access_mode: AccessMode,
    /// Whether to keep the PVC of a pod that scale-in removes (`whenScaled`).
    #[schemars(title = "PVC retention on scale-in")]
    #[schemars(extend("x-visible-if" = ".mode == StorageClass", "x-title-zh" = "缩容时的 PVC 保留策略", "x-help-zh" = "是否保留缩容所移除 Pod 的 PVC（whenScaled）。", "x-level" = "advanced", "x-mutability" = "online"))]
    pub on_scale_in: Retention,
    /// Whether to keep the PVCs when the release is uninstalled (`whenDeleted`).
    #[schemars(title = "PVC retention on uninstall")]
    #[schemars(extend("x-visible-if" = ".mode == StorageClass", "x-title-zh" = "卸载时的 PVC 保留策略", "x-help-zh" = "卸载 Release 时是否保留 PVC（whenDeleted）。", "x-level" = "advanced", "x-mutability" = "online"))]
    pub on_uninstall: Retention,
}

fn without_host_path(schema: &mut Schema) {
    if let Some(Value::Array(choices)) = schema.get_mut("oneOf") {
        choices.retain(|choice| choice["const"] != "HostPath");
    }
}

/// An Ingress for the management UI.
#[derive(Clone, Debug, Default, Deserialize, Eq, JsonSchema, PartialEq, Serialize)]
#[serde(deny_unknown_fields, rename_all = "camelCase")]
pub struct Ingress {
    /// Create an Ingress for the management UI and HTTP API.
    #[schemars(title = "Enable Ingress")]
    #[schemars(extend("x-title-zh" = "启用 Ingress", "x-help-zh" = "为管理界面和 HTTP API 创建 Ingress。", "x-level" = "basic", "x-mutability" = "online"))]
    pub enabled: bool,
    /// `ingressClassName` of the Ingress. Leave empty for the cluster default.
    #[schemars(title = "Ingress class", regex(pattern = NAME_OR_EMPTY_PATTERN), length(max = 253))]
    #[schemars(extend("x-visible-if" = ".enabled == true", "x-title-zh" = "Ingress 类", "x-help-zh" = "Ingress 类。留空表示集群默认。", "x-level" = "advanced", "x-mutability" = "online"))]
    pub class_name: String,
    /// Host name of the management UI.
    #[schemars(title = "Host", regex(pattern = HOST_OR_EMPTY_PATTERN), length(max = 253))]
    #[schemars(extend("x-visible-if" = ".enabled == true", "x-required" = true, "x-title-zh" = "主机名", "x-help-zh" = "管理界面的主机名。", "x-level" = "basic", "x-mutability" = "online"))]
    pub host: String,
    /// Secret with the certificate for the host. Leave empty only if TLS is terminated elsewhere, because requests carry
    /// passwords.
    #[schemars(title = "TLS Secret", regex(pattern = NAME_OR_EMPTY_PATTERN), length(max = 253))]
    #[schemars(extend("x-visible-if" = ".enabled == true", "x-widget" = "secret", "x-title-zh" = "TLS Secret", "x-help-zh" = "保存该主机名证书的 Secret。请求中含有密码，仅当 TLS 在别处终止时才可留空。", "x-level" = "basic", "x-mutability" = "online"))]
    pub tls_secret_name: String,
    /// Ingress annotations, used to configure the ingress controller.
    #[schemars(title = "Annotations", schema_with = "annotations_schema")]
    #[schemars(extend("x-visible-if" = ".enabled == true", "x-title-zh" = "注解", "x-help-zh" = "Ingress 的注解，用于配置其控制器。", "x-level" = "advanced", "x-mutability" = "online"))]
    pub annotations: BTreeMap<String, String>,
}

/// Prometheus metrics.
#[derive(Clone, Debug, Deserialize, Eq, JsonSchema, PartialEq, Serialize)]
#[serde(deny_unknown_fields, rename_all = "camelCase")]
pub struct Metrics {
    /// Serve Prometheus metrics on port 15692 (`rabbitmq_prometheus`).
    #[schemars(title = "Enable metrics")]
    #[schemars(extend("x-title-zh" = "启用指标", "x-help-zh" = "在端口 15692 提供 Prometheus 指标（rabbitmq_prometheus）。", "x-level" = "advanced", "x-mutability" = "restart"))]
    pub enabled: bool,
    /// Scrape configuration for the Prometheus Operator.
    #[schemars(title = "ServiceMonitor", extend("x-visible-if" = ".enabled == true", "x-title-zh" = "ServiceMonitor", "x-help-zh" = "Prometheus Operator 的抓取配置。"))]
    pub service_monitor: ServiceMonitor,
}
