//! The `proxy` values, and the memory sizes that are derived from them.

use std::collections::BTreeMap;

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use super::configuration::configuration_schema;
use super::constants::{PROXY_CALLS_SECONDS, PROXY_LEAVE_SECONDS, PROXY_STOP_SECONDS};
use super::heap::two_fifths_unless_set;
use super::jvm;
use crate::fields::configuration::ConfigurationValue;
use crate::fields::network::{HOST_OR_EMPTY_PATTERN, KEY_OR_EMPTY_PATTERN, ServiceType};
use crate::fields::{Image, PodSettings, Resources, annotations_schema};

/// The Service of the proxies.
#[derive(Clone, Debug, Deserialize, Eq, JsonSchema, PartialEq, Serialize)]
#[serde(deny_unknown_fields, rename_all = "camelCase")]
pub struct ProxyService {
    /// Type of the proxy Service. Its in-cluster name is the same for every type.
    #[schemars(title = "Service type")]
    #[schemars(extend("x-title-zh" = "Service 类型", "x-help-zh" = "Proxy Service 的类型。各类型的集群内名称相同。", "x-level" = "basic", "x-mutability" = "online"))]
    #[serde(rename = "type")]
    pub kind: ServiceType,
    /// gRPC `nodePort`, from 30000 to 32767, or 0 to let Kubernetes assign one.
    #[schemars(title = "gRPC NodePort", range(min = 0, max = 32767))]
    #[schemars(extend("x-visible-if" = ".type == NodePort", "x-title-zh" = "gRPC 节点端口", "x-help-zh" = "每个节点上通往 Proxy gRPC 端口的端口，30000 到 32767。0 表示由集群选择。", "x-level" = "advanced", "x-mutability" = "online"))]
    pub grpc_node_port: u16,
    /// `loadBalancerClass` of the Service; leave empty for the cluster default. Immutable while the Service type is `LoadBalancer`.
    #[schemars(title = "Load balancer class", regex(pattern = KEY_OR_EMPTY_PATTERN), length(max = 317))]
    #[schemars(extend("x-visible-if" = ".type == LoadBalancer", "x-title-zh" = "负载均衡器类", "x-help-zh" = "留空表示集群默认。Service 使用负载均衡器期间不可更改。", "x-level" = "advanced", "x-mutability" = "online", "x-mutability-while" = { "condition": ".type == LoadBalancer", "mutability": "create-only" }))]
    pub load_balancer_class: String,
    /// Service annotations, for example to configure a cloud load balancer.
    #[schemars(title = "Service annotations", schema_with = "annotations_schema")]
    #[schemars(extend("x-title-zh" = "Service 注解", "x-help-zh" = "Service 的注解，例如用于配置云负载均衡器。", "x-level" = "advanced", "x-mutability" = "online"))]
    pub annotations: BTreeMap<String, String>,
}

/// The stateless proxies, through which clients reach all brokers at one address.
#[derive(Clone, Debug, Deserialize, Eq, JsonSchema, PartialEq, Serialize)]
#[serde(deny_unknown_fields, rename_all = "camelCase")]
pub struct Proxy {
    /// Deploy RocketMQ Proxy for gRPC and remoting clients. Clients that use the name servers directly are unaffected.
    #[schemars(title = "Enable proxy")]
    #[schemars(extend("x-title-zh" = "启用 Proxy", "x-help-zh" = "是否部署 Proxy，供 gRPC 和 remoting 协议的客户端使用；使用 NameServer 的客户端不受影响。", "x-level" = "basic", "x-mutability" = "online"))]
    pub enabled: bool,
    /// Number of proxy pods.
    #[schemars(title = "Replicas", range(min = 1, max = 32))]
    #[schemars(extend("x-visible-if" = ".enabled == true", "x-title-zh" = "副本数", "x-help-zh" = "Proxy 的数量。", "x-level" = "basic", "x-mutability" = "online"))]
    pub replicas: u32,
    /// Additional `rmq-proxy.json` properties, such as `maxMessageSize: 8388608`. Properties managed by the chart are rejected.
    #[schemars(title = "Extra configuration", schema_with = "configuration_schema")]
    #[schemars(extend("x-visible-if" = ".enabled == true", "x-title-zh" = "附加配置", "x-help-zh" = "rmq-proxy.json 的附加配置项；由 chart 设置的项会被拒绝。", "x-level" = "advanced", "x-mutability" = "restart"))]
    pub configuration: BTreeMap<String, ConfigurationValue>,
    /// Service that exposes the proxies.
    #[schemars(title = "Service", extend("x-visible-if" = ".enabled == true", "x-title-zh" = "Service", "x-help-zh" = "客户端如何访问 Proxy。"))]
    pub service: ProxyService,
    /// Host advertised to remoting clients, on port 8080 (`remotingAccessAddr`); gRPC clients are unaffected. Leave empty for the
    /// in-cluster Service name.
    #[schemars(title = "Advertised remoting host", regex(pattern = HOST_OR_EMPTY_PATTERN), length(max = 253))]
    #[schemars(extend("x-visible-if" = ".enabled == true", "x-title-zh" = "Remoting 公布地址", "x-help-zh" = "告知 remoting 客户端连接的主机（端口 8080）（remotingAccessAddr）。留空表示 Proxy Service 的名称，仅集群内可知。gRPC 客户端使用其自己请求的地址。", "x-level" = "advanced", "x-mutability" = "restart"))]
    pub remoting_host: String,
    /// Image of the proxies.
    #[schemars(title = "Image", extend("x-visible-if" = ".enabled == true", "x-title-zh" = "镜像", "x-help-zh" = "Proxy 的镜像。"))]
    pub image: Image,
    /// CPU and memory of each proxy.
    #[schemars(title = "Resources", extend("x-visible-if" = ".enabled == true", "x-title-zh" = "资源", "x-help-zh" = "每个 Proxy 的 CPU 和内存。"))]
    pub resources: Resources,
    /// JVM heap (`-Xmx`); 0 means 40% of the memory limit. Direct memory is an eighth of the limit.
    #[schemars(title = "JVM heap size", range(min = 0, max = 65536))]
    #[schemars(extend("x-visible-if" = ".enabled == true", "x-title-zh" = "JVM 堆大小", "x-help-zh" = "Java 堆大小（-Xmx）。0 表示内存上限的五分之二；上限的八分之一用作直接内存。", "x-unit" = "MB", "x-level" = "advanced", "x-mutability" = "restart"))]
    pub heap_megabytes: u32,
    /// Additional JVM options, such as `-XX:MaxGCPauseMillis=50`. Heap and direct memory sizes are rejected.
    #[serde(default)]
    #[schemars(title = "JVM options", inner(regex(pattern = jvm::OPTION_PATTERN), length(max = 1024)), length(max = 64))]
    #[schemars(extend("x-visible-if" = ".enabled == true", "x-title-zh" = "JVM 参数", "x-help-zh" = "附加的 JVM 参数，如 -XX:MaxGCPauseMillis=50。不能在此设置堆和直接内存的大小。", "x-level" = "advanced", "x-mutability" = "restart"))]
    pub jvm_options: Vec<String>,
    /// Scheduling, metadata and other pod settings.
    #[schemars(title = "Pod settings", extend("x-visible-if" = ".enabled == true", "x-title-zh" = "Pod 设置", "x-help-zh" = "调度、元数据及其他 Pod 设置。"))]
    pub pod: PodSettings,
}

impl Proxy {
    /// The heap of each proxy in MB. The default is two fifths of the memory limit.
    #[must_use]
    pub(crate) fn heap(&self) -> Option<u64> {
        two_fifths_unless_set(self.heap_megabytes, &self.resources)
    }

    /// The direct memory in MB for each of a proxy's two servers, gRPC and remoting: an eighth of the memory limit.
    #[must_use]
    pub(crate) fn direct_memory(&self) -> Option<u64> {
        Some(self.resources.limits.memory.mebibytes()? / 8)
    }

    /// Seconds that a proxy may take to stop.
    #[must_use]
    pub const fn stop_seconds() -> u32 {
        PROXY_LEAVE_SECONDS + PROXY_CALLS_SECONDS + PROXY_STOP_SECONDS
    }
}
