//! Network access to the servers: Service types, node ports and the NetworkPolicy.

use std::collections::BTreeMap;

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use serde_json::Value;

use super::kubernetes::egress_rules_schema;
use super::labels_schema;

/// Matches a name with an optional DNS prefix, such as `example.com/name`, or the empty string.
pub const KEY_OR_EMPTY_PATTERN: &str =
    "^(([a-z0-9]([a-z0-9.-]*[a-z0-9])?/)?[A-Za-z0-9]([A-Za-z0-9_.-]*[A-Za-z0-9])?)?$";
/// Matches a host name or an IPv4 address, or the empty string.
pub const HOST_OR_EMPTY_PATTERN: &str = "^([A-Za-z0-9]([A-Za-z0-9.-]*[A-Za-z0-9])?)?$";
/// Loosely matches an IP range in CIDR notation.
pub(crate) const RANGE_PATTERN: &str = "^[0-9a-fA-F.:]+/[0-9]{1,3}$";
/// An IPv4 or IPv6 CIDR, or nothing.
pub const CIDR_OR_EMPTY_PATTERN: &str = r"^(((25[0-5]|(2[0-4]|1[0-9]|[1-9])?[0-9])\.){3}(25[0-5]|(2[0-4]|1[0-9]|[1-9])?[0-9])/(3[0-2]|[12]?[0-9])|([0-9a-fA-F]{0,4}:){2,7}[0-9a-fA-F]{0,4}/(12[0-8]|(1[01]|[1-9])?[0-9]))?$";
/// The start of the default Kubernetes node port range. A cluster may be configured with another range.
pub(crate) const FIRST_NODE_PORT: u16 = 30000;
/// The inclusive end of the default Kubernetes node port range.
pub(crate) const LAST_NODE_PORT: u16 = 32767;

/// The `type` of a Service.
#[derive(Clone, Copy, Debug, Deserialize, Eq, JsonSchema, PartialEq, Serialize)]
pub enum ServiceType {
    /// In-cluster access only.
    #[schemars(extend("x-help-zh" = "仅集群内"))]
    ClusterIP,
    /// External access through a port on every node.
    #[schemars(extend("x-help-zh" = "集群外也可经由每个节点的端口访问"))]
    NodePort,
    /// External access through a load balancer.
    #[schemars(extend("x-help-zh" = "集群外也可经由负载均衡器的地址访问"))]
    LoadBalancer,
}

/// Pods that may connect.
#[derive(Clone, Debug, Deserialize, Eq, JsonSchema, PartialEq, Serialize)]
#[serde(deny_unknown_fields, rename_all = "camelCase")]
pub struct NetworkClient {
    /// Labels of the client namespaces (`namespaceSelector`). If empty, `pods` selects in the release namespace.
    #[serde(default)]
    #[schemars(schema_with = "labels_schema")]
    #[schemars(title = "Namespace selector", extend("x-title-zh" = "命名空间选择器", "x-help-zh" = "客户端命名空间的标签（namespaceSelector）。留空时，pods 在本 Release 的命名空间中选择。"))]
    pub namespaces: BTreeMap<String, String>,
    /// Labels of the client pods (`podSelector`). If empty, all pods in the selected namespaces match.
    #[serde(default)]
    #[schemars(schema_with = "labels_schema")]
    #[schemars(title = "Pod selector", extend("x-title-zh" = "Pod 选择器", "x-help-zh" = "客户端 Pod 的标签（podSelector）。留空则匹配所选命名空间中的所有 Pod。"))]
    pub pods: BTreeMap<String, String>,
    /// Range of client IP addresses (`ipBlock`), such as `10.0.0.0/16`, for clients that are not pods.
    #[serde(default, skip_serializing_if = "String::is_empty")]
    #[schemars(title = "CIDR", regex(pattern = CIDR_OR_EMPTY_PATTERN))]
    #[schemars(extend("default" = "", "x-title-zh" = "CIDR", "x-help-zh" = "客户端 IP 地址范围（ipBlock），如 10.0.0.0/16，用于 Pod 之外的客户端。"))]
    pub cidr: String,
}

/// The NetworkPolicy that restricts connections to the servers.
#[derive(Clone, Debug, Deserialize, Eq, JsonSchema, PartialEq, Serialize)]
#[serde(deny_unknown_fields, rename_all = "camelCase")]
pub struct NetworkPolicy {
    /// Allow connections only from pods in the cluster, except to servers with external access. Only pods of this release can reach
    /// the replication port.
    #[schemars(title = "Enable network policies")]
    #[schemars(extend("x-title-zh" = "启用网络策略", "x-help-zh" = "是否创建网络策略。启用后只有集群内的 Pod 可以连接（对外开放的服务器除外），复制端口仅限本 Release 的 Pod。", "x-level" = "advanced", "x-mutability" = "online"))]
    pub enabled: bool,
    /// Clients that may connect, selected by namespace and pod labels or by CIDR. Leave empty to allow all pods in the cluster, or for
    /// RocketMQ, in the release's namespace.
    #[schemars(title = "Allowed clients")]
    #[schemars(extend("x-visible-if" = ".enabled == true", "x-title-zh" = "允许的客户端", "x-help-zh" = "可以连接的客户端，按命名空间标签、Pod 标签或 CIDR 选择。留空表示集群内所有 Pod。RocketMQ 留空时只允许本命名空间。", "x-level" = "advanced", "x-mutability" = "online"))]
    pub clients: Vec<NetworkClient>,
    /// Other namespaces whose pods may connect. `*` admits all; with `clients`, it admits only the pods of midships releases.
    #[schemars(title = "Other namespaces", with = "Vec<String>", inner(regex(pattern = r"^(\*|[a-z0-9]([a-z0-9-]*[a-z0-9])?)$"), length(max = 63)), extend("uniqueItems" = true))]
    #[schemars(extend("x-visible-if" = ".enabled == true", "x-title-zh" = "其他命名空间", "x-help-zh" = "允许连接的其他命名空间。* 表示全部；同时设置了 clients 时，* 只放行 midships Release 的 Pod。", "x-level" = "basic", "x-mutability" = "online", "x-since" = "0.8.0"))]
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub namespaces: Option<Vec<String>>,
    /// Egress rules, for namespaces that deny egress by default.
    #[schemars(title = "Egress")]
    #[schemars(extend("x-title-zh" = "出站规则", "x-help-zh" = "出站规则，用于默认拒绝出站流量的命名空间。"))]
    #[serde(default)]
    pub egress: Egress,
}

/// Fields of `networkPolicy`.
#[derive(Clone, Debug, Default, Deserialize, Eq, JsonSchema, PartialEq, Serialize)]
#[serde(deny_unknown_fields, rename_all = "camelCase")]
pub struct JobNetworkPolicy {
    /// Egress rules, for namespaces that deny egress by default.
    #[schemars(title = "Egress")]
    #[schemars(extend("x-title-zh" = "出站规则", "x-help-zh" = "出站规则，用于默认拒绝出站流量的命名空间。"))]
    pub egress: Egress,
}

/// Where the release's pods may connect.
#[derive(Clone, Debug, Default, Deserialize, Eq, JsonSchema, PartialEq, Serialize)]
#[serde(deny_unknown_fields, rename_all = "camelCase")]
pub struct Egress {
    /// Limit egress to DNS, the pods of midships releases and the destinations below.
    #[schemars(title = "Enable egress rules")]
    #[schemars(extend("x-title-zh" = "启用出站规则", "x-help-zh" = "仅允许访问 DNS、midships Release 的 Pod 以及下列目标。", "x-privileged" = true, "x-mutability" = "online", "x-since" = "0.2.0", "x-level" = "expert"))]
    pub enabled: bool,
    /// CIDRs of the Kubernetes API server. If empty, the pods that use the API, such as Jobs, may connect anywhere.
    #[schemars(title = "API server CIDRs", inner(regex(pattern = RANGE_PATTERN)))]
    #[schemars(extend("x-title-zh" = "API 服务器 CIDR", "x-help-zh" = "Kubernetes API 服务器的 CIDR。留空时，使用 API 的 Pod（如 Job）可访问任意地址。", "x-privileged" = true, "x-mutability" = "online", "x-since" = "0.2.0", "x-level" = "expert"))]
    pub api_server_cidrs: Vec<String>,
    /// Additional egress rules for all pods, in Kubernetes format, such as for backup storage or another site.
    #[schemars(title = "Extra rules", schema_with = "egress_rules_schema")]
    #[schemars(extend("x-title-zh" = "附加规则", "x-help-zh" = "所有 Pod 的附加出站规则，写法同 Kubernetes，例如用于备份存储或其他站点。", "x-widget" = "yaml", "x-privileged" = true, "x-mutability" = "online", "x-since" = "0.2.0", "x-level" = "expert"))]
    pub extra_rules: Vec<Value>,
}

impl Default for NetworkPolicy {
    fn default() -> Self {
        Self {
            enabled: true,
            clients: Vec::new(),
            namespaces: None,
            egress: Egress::default(),
        }
    }
}
