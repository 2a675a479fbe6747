//! The server pods, their volumes and their HTTP endpoints.

use std::collections::BTreeMap;

use schemars::{JsonSchema, Schema, SchemaGenerator};
use serde::{Deserialize, Serialize};
use serde_json::Value;

use super::configuration::KEY_PATTERN;
use super::topology::password_key;
use crate::fields::claims::PvcFields;
use crate::fields::configuration::ConfigurationValue;
use crate::fields::monitoring::ServiceMonitor;
use crate::fields::network::HOST_OR_EMPTY_PATTERN;
use crate::fields::{
    AccessMode, ByteQuantity, NAME_OR_EMPTY_PATTERN, NAME_PATTERN, PodSettings, PvcRetention,
    Resources, StorageMode, annotations_schema,
};
use crate::redis::authentication::SECRET_KEY_PATTERN;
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
    pub pod: PodSettings,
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
    /// Percentage of the container memory limit at which a node blocks publishers (`vm_memory_high_watermark`). The result is at least 180Mi.
    #[schemars(title = "Memory high watermark", range(min = 10, max = 90))]
    #[schemars(extend("x-unit" = "%", "x-title-zh" = "内存高水位", "x-help-zh" = "节点内存达到容器内存上限的该百分比时阻塞发布者（vm_memory_high_watermark）。结果不低于 180Mi。", "x-level" = "advanced", "x-mutability" = "restart"))]
    pub memory_percent: u32,
    /// Free space on the data volume below which a node blocks publishers (`disk_free_limit`).
    #[schemars(title = "Free disk limit")]
    #[schemars(extend("x-title-zh" = "磁盘剩余空间下限", "x-help-zh" = "数据卷剩余空间低于该值时阻塞发布者（disk_free_limit）。", "x-level" = "advanced", "x-mutability" = "restart"))]
    pub disk_free_limit: ByteQuantity,
    /// Additional `rabbitmq.conf` settings, such as `consumer_timeout`. `$(NAME)` in a value expands a variable from
    /// `server.pod.env`.
    #[schemars(title = "Extra configuration", schema_with = "configuration_schema")]
    #[schemars(extend("x-title-zh" = "附加配置", "x-help-zh" = "附加的 rabbitmq.conf 配置项，如 consumer_timeout。值中的 $(NAME) 会展开为 server.pod.env 中的变量。", "x-level" = "advanced", "x-mutability" = "restart"))]
    pub configuration: BTreeMap<String, ConfigurationValue>,
    /// Content of `advanced.config`, for settings that `rabbitmq.conf` cannot express. It is not validated.
    #[schemars(title = "advanced.config")]
    #[schemars(extend("x-title-zh" = "advanced.config", "x-help-zh" = "advanced.config 的内容，用于 rabbitmq.conf 无法表达的配置。不做校验。", "x-level" = "expert", "x-mutability" = "restart"))]
    pub advanced_config: String,
    /// `rabbitmq.conf` settings whose values come from Secrets, such as an LDAP password or an OAuth 2 client secret.
    #[serde(default)]
    #[schemars(title = "Configuration from Secrets")]
    #[schemars(extend("x-title-zh" = "来自 Secret 的配置", "x-help-zh" = "取值来自 Secret 的 rabbitmq.conf 设置，如 LDAP 密码或 OAuth 2 客户端密钥。", "x-level" = "expert", "x-mutability" = "restart", "x-since" = "0.2.0"))]
    pub secret_configuration: Vec<SecretSetting>,
    /// Permit the deprecated features that RabbitMQ 4.3 denies by default. Older Celery, Spring AMQP and AMQP 1.0 clients need them.
    #[serde(default)]
    #[schemars(title = "Permit deprecated features")]
    #[schemars(extend("x-title-zh" = "允许已弃用的功能", "x-help-zh" = "允许 RabbitMQ 4.3 默认禁用的已弃用功能。较旧的 Celery、Spring AMQP 和 AMQP 1.0 客户端需要这些功能。", "x-level" = "advanced", "x-mutability" = "restart", "x-since" = "0.2.0"))]
    pub permit_deprecated_features: bool,
}

/// A `rabbitmq.conf` setting whose value is in a Secret.
#[derive(Clone, Debug, Deserialize, Eq, JsonSchema, PartialEq, Serialize)]
#[serde(deny_unknown_fields, rename_all = "camelCase")]
pub struct SecretSetting {
    /// The `rabbitmq.conf` key, such as `auth_ldap.dn_lookup_bind.password`.
    #[schemars(title = "Setting", regex(pattern = KEY_PATTERN))]
    #[schemars(extend("x-title-zh" = "配置项", "x-help-zh" = "rabbitmq.conf 的键，如 auth_ldap.dn_lookup_bind.password。"))]
    pub key: String,
    /// Existing Secret that holds the value.
    #[schemars(title = "Secret", regex(pattern = NAME_PATTERN), length(max = 253))]
    #[schemars(extend("x-title-zh" = "Secret", "x-help-zh" = "存有该值的 Secret。"))]
    pub secret_name: String,
    /// Key in the Secret.
    #[serde(default = "password_key")]
    #[schemars(title = "Secret key", regex(pattern = SECRET_KEY_PATTERN), length(max = 253))]
    #[schemars(extend("x-title-zh" = "Secret 键名", "x-help-zh" = "Secret 中的键。"))]
    pub secret_key: String,
}

pub(super) const PATH_PREFIX_PATTERN: &str = "^(/[A-Za-z0-9_-][A-Za-z0-9_.-]*)*/?$";

/// The management UI and HTTP API.
#[derive(Clone, Debug, Default, Deserialize, Eq, JsonSchema, PartialEq, Serialize)]
#[serde(default, deny_unknown_fields, rename_all = "camelCase")]
pub struct Management {
    /// URL path under which the management UI and HTTP API are served, such as `/rabbitmq`. It is also the path of the Ingress.
    #[schemars(title = "Path prefix", regex(pattern = PATH_PREFIX_PATTERN), length(max = 255))]
    #[schemars(extend("x-title-zh" = "路径前缀", "x-help-zh" = "管理界面和 HTTP API 的 URL 路径，如 /rabbitmq。同时也是 Ingress 的路径。", "x-level" = "advanced", "x-mutability" = "restart", "x-since" = "0.2.0"))]
    pub path_prefix: String,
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
    /// Size of each PVC; it can be expanded if the storage class allows it, and reduced with `replaceVolumes`. With `EmptyDir`, the
    /// `sizeLimit` above which the pod is evicted.
    #[schemars(title = "Volume size")]
    #[schemars(extend("x-title-zh" = "卷容量", "x-help-zh" = "每个卷的大小，存储类允许时可扩容，缩小需启用 replaceVolumes；EmptyDir 时为超出后 Pod 被驱逐的上限。", "x-level" = "basic", "x-mutability" = "grow_volumes", "x-mutability-while" = { "condition": ".mode == EmptyDir", "mutability": "restart" }))]
    pub size: ByteQuantity,
    /// `storageClassName` of the PVCs. Leave empty for the cluster default, or set `-` for volumes without a class.
    #[schemars(
        title = "Storage class",
        regex(pattern = crate::fields::STORAGE_CLASS_PATTERN),
        length(max = 253)
    )]
    #[schemars(extend("x-visible-if" = ".mode == StorageClass", "x-widget" = "storage-class", "x-title-zh" = "存储类", "x-help-zh" = "PVC 的 storageClassName。留空则使用集群的默认存储类，填 - 则使用没有存储类的卷。", "x-level" = "basic", "x-mutability" = "replace_volumes"))]
    pub class_name: String,
    /// Access mode of the PVCs (`accessModes`).
    #[schemars(title = "Access mode")]
    #[schemars(extend("x-visible-if" = ".mode == StorageClass", "x-title-zh" = "访问模式", "x-help-zh" = "PVC 的访问模式（accessModes）。", "x-level" = "expert", "x-mutability" = "create-only"))]
    pub access_mode: AccessMode,
    /// Whether to keep the PVC of a pod that scale-in removes (`whenScaled`).
    #[schemars(title = "PVC retention on scale-in")]
    #[schemars(extend("x-visible-if" = ".mode == StorageClass", "x-title-zh" = "缩容时的 PVC 保留策略", "x-help-zh" = "是否保留缩容所移除 Pod 的 PVC（whenScaled）。", "x-level" = "advanced", "x-mutability" = "online"))]
    pub on_scale_in: PvcRetention,
    /// Whether to keep the PVCs when the release is uninstalled (`whenDeleted`).
    #[schemars(title = "PVC retention on uninstall")]
    #[schemars(extend("x-visible-if" = ".mode == StorageClass", "x-title-zh" = "卸载时的 PVC 保留策略", "x-help-zh" = "卸载 Release 时是否保留 PVC（whenDeleted）。", "x-level" = "advanced", "x-mutability" = "online"))]
    pub on_uninstall: PvcRetention,
    /// The metadata of the PVCs, and their replacement.
    #[serde(flatten)]
    pub claims: PvcFields,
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
    /// Secret with the certificate for the host. It is required unless plaintext is allowed, because requests carry passwords.
    #[schemars(title = "TLS Secret", regex(pattern = NAME_OR_EMPTY_PATTERN), length(max = 253))]
    #[schemars(extend("x-visible-if" = ".enabled == true", "x-widget" = "secret", "x-title-zh" = "TLS Secret", "x-help-zh" = "保存该主机名证书的 Secret。请求中含有密码，因此除非允许明文，否则必填。", "x-level" = "basic", "x-mutability" = "online"))]
    pub tls_secret_name: String,
    /// Allow an Ingress without a certificate, for example if TLS is terminated in front of it.
    #[schemars(title = "Allow plaintext")]
    #[schemars(extend("x-visible-if" = ".enabled == true", "x-title-zh" = "允许明文", "x-help-zh" = "允许 Ingress 不配置证书，例如 TLS 已在其前端终止时。", "x-level" = "basic", "x-mutability" = "online", "x-since" = "0.8.0"))]
    #[serde(default)]
    pub allow_plaintext: bool,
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
