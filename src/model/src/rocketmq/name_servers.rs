//! The `nameServers` values: the release's own name servers, or existing ones.

use std::collections::BTreeMap;

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use super::address::NameServerAddress;
use super::configuration::configuration_schema;
use super::jvm;
use crate::fields::configuration::ConfigurationValue;
use crate::fields::{Image, PodSettings, Resources, Storage};

/// The source of the name servers that the brokers register with.
#[derive(Clone, Copy, Debug, Deserialize, Eq, JsonSchema, PartialEq, Serialize)]
pub enum NameServerSource {
    /// Deploy name servers in this release.
    #[schemars(extend("x-help-zh" = "在本 Release 中部署"))]
    Own,
    /// Use the name servers of another release of this chart.
    #[schemars(extend("x-help-zh" = "使用本 chart 另一个 Release 的 NameServer"))]
    Release,
    /// Use existing name servers by address.
    #[schemars(extend("x-help-zh" = "按地址使用已有的 NameServer"))]
    Addresses,
}

/// Another release of this chart whose name servers are used.
#[derive(Clone, Debug, Deserialize, Eq, JsonSchema, PartialEq, Serialize)]
#[serde(deny_unknown_fields, rename_all = "camelCase")]
pub struct NameServerReleaseRef {
    /// Name of the release that runs the name servers, as `RELEASE/FULLNAME` if its names are overridden.
    #[schemars(
        title = "Release name",
        regex(pattern = crate::fields::RELEASE_PATTERN),
        length(max = 117)
    )]
    #[schemars(extend("x-required" = true, "x-title-zh" = "Release 名称", "x-help-zh" = "运行 NameServer 的 Release 的名称；名称被覆盖时写作 RELEASE/FULLNAME。", "x-level" = "advanced", "x-mutability" = "change_name_servers"))]
    pub name: String,
    /// Namespace of that release. Leave empty for the current namespace.
    #[schemars(
        title = "Namespace",
        regex(pattern = r"^([a-z0-9]([a-z0-9-]*[a-z0-9])?)?$"),
        length(max = 63)
    )]
    #[schemars(extend("x-widget" = "namespace", "x-title-zh" = "命名空间", "x-help-zh" = "另一个 Release 所在的命名空间，留空表示相同。", "x-level" = "advanced", "x-mutability" = "change_name_servers"))]
    pub namespace: String,
    /// Number of name servers in that release.
    #[schemars(title = "Name server count", range(min = 1, max = 9))]
    #[schemars(extend("x-title-zh" = "NameServer 数量", "x-help-zh" = "另一个 Release 的 NameServer 数量。", "x-level" = "advanced", "x-mutability" = "change_name_servers"))]
    pub count: u32,
}

/// The choice of name servers, and the settings of those that this release runs.
#[derive(Clone, Debug, Deserialize, Eq, JsonSchema, PartialEq, Serialize)]
#[serde(deny_unknown_fields, rename_all = "camelCase")]
pub struct NameServers {
    /// Deploy name servers, or use existing ones (`namesrvAddr`).
    #[schemars(title = "Name server source")]
    #[schemars(extend("x-title-zh" = "NameServer 来源", "x-help-zh" = "部署 NameServer，或使用已有的 NameServer（namesrvAddr）。", "x-level" = "basic", "x-mutability" = "create-only"))]
    pub source: NameServerSource,
    /// Number of name servers. Every broker receives the new list before the upgrade finishes.
    #[schemars(title = "Replicas", range(min = 1, max = 9))]
    #[schemars(extend("x-visible-if" = ".source == Own", "x-title-zh" = "副本数", "x-help-zh" = "NameServer 的数量。升级结束前每个 Broker 都会获得新列表。", "x-level" = "basic", "x-mutability" = "change_name_servers"))]
    pub count: u32,
    /// Release that provides the name servers when `source` is `Release`.
    #[schemars(title = "Name server release", extend("x-visible-if" = ".source == Release", "x-title-zh" = "NameServer 所在 Release", "x-help-zh" = "来源为 Release 时使用。"))]
    pub release: NameServerReleaseRef,
    /// Name server addresses as `host:port` (`namesrvAddr`).
    #[schemars(title = "Addresses", length(max = 32), extend("uniqueItems" = true))]
    #[schemars(extend("x-visible-if" = ".source == Addresses", "x-required" = true, "x-title-zh" = "地址", "x-help-zh" = "来源为 Addresses 时的 host:port 列表（namesrvAddr）。", "x-level" = "advanced", "x-mutability" = "change_name_servers"))]
    pub addresses: Vec<NameServerAddress>,
    /// KV config namespaces to copy to new name servers, in addition to `ORDER_TOPIC_CONFIG`. RocketMQ has no API to discover them.
    #[schemars(title = "KV config namespaces", inner(regex(pattern = r"^[%a-zA-Z0-9_-]+$"), length(max = 127)), length(max = 32), extend("uniqueItems" = true))]
    #[schemars(extend("x-title-zh" = "KV 配置命名空间", "x-help-zh" = "除主题顺序配置外，还要复制到新 NameServer 的 KV 配置命名空间；协议无法列出它们。", "x-level" = "advanced", "x-mutability" = "online"))]
    pub key_value_namespaces: Vec<String>,
    /// Additional name server properties, such as `serverWorkerThreads: 16`. `orderMessageEnable` defaults to true.
    #[serde(default)]
    #[schemars(title = "Extra configuration", schema_with = "configuration_schema")]
    #[schemars(extend("x-visible-if" = ".source == Own", "x-title-zh" = "附加配置", "x-help-zh" = "NameServer 的附加配置项。orderMessageEnable 默认为 true。", "x-level" = "advanced", "x-mutability" = "restart"))]
    pub configuration: BTreeMap<String, ConfigurationValue>,
    /// Image of the name servers.
    #[schemars(title = "Image", extend("x-visible-if" = ".source == Own", "x-title-zh" = "镜像", "x-help-zh" = "NameServer 的镜像。"))]
    pub image: Image,
    /// CPU and memory of each name server.
    #[schemars(title = "Resources", extend("x-visible-if" = ".source == Own", "x-title-zh" = "资源", "x-help-zh" = "每个 NameServer 的 CPU 和内存。"))]
    pub resources: Resources,
    /// JVM heap (`-Xmx`); 0 means half the memory limit. Direct memory is a quarter of the remainder.
    #[schemars(title = "JVM heap size", range(min = 0, max = 65536))]
    #[schemars(extend("x-visible-if" = ".source == Own", "x-title-zh" = "JVM 堆大小", "x-help-zh" = "Java 堆大小（-Xmx）。0 表示内存上限的一半。堆以外内存的四分之一用作直接内存。", "x-unit" = "MB", "x-level" = "advanced", "x-mutability" = "restart"))]
    pub heap_megabytes: u32,
    /// Additional JVM options, such as `-XX:MaxGCPauseMillis=50`. Heap and direct memory sizes are rejected.
    #[serde(default)]
    #[schemars(title = "JVM options", inner(regex(pattern = jvm::OPTION_PATTERN), length(max = 1024)), length(max = 64))]
    #[schemars(extend("x-visible-if" = ".source == Own", "x-title-zh" = "JVM 参数", "x-help-zh" = "附加的 JVM 参数，如 -XX:MaxGCPauseMillis=50。不能在此设置堆和直接内存的大小。", "x-level" = "advanced", "x-mutability" = "restart"))]
    pub jvm_options: Vec<String>,
    /// Volume for each name server's KV config, including ordered topic settings.
    #[schemars(title = "Storage", extend("x-visible-if" = ".source == Own", "x-title-zh" = "存储", "x-help-zh" = "NameServer 保存主题顺序配置的位置。"))]
    pub storage: Storage,
    /// Scheduling, metadata and other pod settings.
    #[schemars(title = "Pod settings", extend("x-visible-if" = ".source == Own", "x-title-zh" = "Pod 设置", "x-help-zh" = "调度、元数据及其他 Pod 设置。"))]
    pub pod: PodSettings,
    /// Other name servers, as `host:port`, with which the brokers also register, such as those of a cluster that you are moving from.
    #[schemars(title = "Extra addresses", length(max = 32), extend("uniqueItems" = true))]
    #[schemars(extend("x-visible-if" = ".source == Own", "x-title-zh" = "附加地址", "x-help-zh" = "Broker 同时注册到的其他 NameServer（host:port），例如迁移源集群的 NameServer。", "x-level" = "advanced", "x-mutability" = "change_name_servers", "x-since" = "0.3.0"))]
    #[serde(default)]
    pub extra_addresses: Vec<NameServerAddress>,
}
