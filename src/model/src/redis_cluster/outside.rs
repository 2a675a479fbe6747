//! Access to the servers of a Redis Cluster from outside the pod network.

use std::collections::BTreeMap;

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::fields::annotations_schema;
use crate::fields::network::{
    FIRST_NODE_PORT, KEY_OR_EMPTY_PATTERN, LAST_NODE_PORT, RANGE_PATTERN,
};
use crate::redis::tls::Tls;

/// The spacing of the default plaintext, TLS and bus node port ranges. It exceeds the range that the largest cluster needs.
const APART: u16 = 400;

/// Access to each server from outside the pod network, through a load balancer or node ports.
/// Clients inside it keep working.
#[derive(Clone, Debug, Deserialize, Eq, JsonSchema, PartialEq, Serialize)]
#[serde(deny_unknown_fields, rename_all = "camelCase")]
#[expect(
    clippy::struct_excessive_bools,
    reason = "each is an independent values key"
)]
pub struct ClusterExternalAccess {
    /// Create a `LoadBalancer` Service per server (version 7.0 or later). Redirects then use host names, which your external DNS
    /// must resolve to the load balancers.
    #[schemars(title = "Enable load balancers")]
    #[schemars(extend("x-title-zh" = "启用负载均衡器", "x-help-zh" = "每台服务器是否拥有负载均衡器的地址。此时客户端按名称被引导到服务器，集群外须由您的 DNS 将这些名称解析到这些地址。自 7.0 起。", "x-level" = "basic", "x-mutability" = "online"))]
    pub load_balancers: bool,
    /// `loadBalancerClass` of the Services; leave empty for the cluster default. Immutable while load balancers are enabled.
    #[schemars(title = "Load balancer class", regex(pattern = KEY_OR_EMPTY_PATTERN), length(max = 317))]
    #[schemars(extend("x-visible-if" = ".loadBalancers == true", "x-title-zh" = "负载均衡器类", "x-help-zh" = "留空表示集群默认。有负载均衡器期间不可更改。", "x-level" = "advanced", "x-mutability" = "online", "x-mutability-while" = { "condition": ".loadBalancers == true", "mutability": "create-only" }))]
    pub load_balancer_class: String,
    /// Client CIDRs allowed by the load balancer, such as `192.0.2.0/24` (`loadBalancerSourceRanges`). Leave empty to allow all.
    #[schemars(title = "Allowed source ranges", inner(regex(pattern = RANGE_PATTERN), length(max = 49)), length(max = 64), extend("uniqueItems" = true))]
    #[schemars(extend("x-visible-if" = ".loadBalancers == true", "x-title-zh" = "允许的来源网段", "x-help-zh" = "负载均衡器允许的客户端网段，如 192.0.2.0/24（loadBalancerSourceRanges）。留空表示不限。", "x-level" = "advanced", "x-mutability" = "online"))]
    pub source_ranges: Vec<String>,
    /// With source ranges, give the load balancer no node ports, which would bypass them (`allocateLoadBalancerNodePorts`). Disable it
    /// if your load balancer reaches the pods through node ports.
    #[schemars(title = "No NodePorts with source ranges")]
    #[schemars(extend("x-visible-if" = ".loadBalancers == true", "x-title-zh" = "限制来源时不分配 NodePort", "x-help-zh" = "设置来源网段后不为负载均衡器分配 NodePort，以免绕过该限制（allocateLoadBalancerNodePorts）。负载均衡器经 NodePort 访问 Pod 时请关闭。", "x-level" = "advanced", "x-mutability" = "online", "x-since" = "0.8.0"))]
    #[serde(default)]
    pub omit_node_ports: bool,
    /// Annotate each external Service with its advertised host name for `ExternalDNS`.
    #[schemars(title = "ExternalDNS annotations")]
    #[schemars(extend("x-visible-if" = ".loadBalancers == true", "x-title-zh" = "ExternalDNS 注解", "x-help-zh" = "这些 Service 是否通过注解把客户端使用的名称告知 ExternalDNS。", "x-level" = "advanced", "x-mutability" = "online"))]
    pub external_dns: bool,
    /// Create a `NodePort` Service per server and advertise its node's IP to clients and the cluster bus (`cluster-announce-ip`).
    /// Before version 7.0, this cannot be disabled again.
    #[schemars(title = "Enable NodePorts")]
    #[schemars(extend("x-title-zh" = "启用 NodePort", "x-help-zh" = "每台服务器是否拥有每个节点上的端口，并以所在节点的地址公布（cluster-announce-ip）。服务器之间也经由这些端口互通。7.0 之前启用后不可取消。", "x-level" = "basic", "x-mutability" = "online", "x-mutability-while" = { "condition": "version in [Redis 5.0.6, Redis 6.0, Redis 6.2]", "mutability": "restart" }))]
    pub node_ports: bool,
    /// Start of the plaintext client port range; each shard reserves five consecutive ports, one per possible server. Unused when
    /// TLS is enforced.
    #[schemars(title = "First NodePort", range(min = FIRST_NODE_PORT, max = LAST_NODE_PORT))]
    #[schemars(extend("x-visible-if" = ".nodePorts == true", "x-title-zh" = "首个节点端口", "x-help-zh" = "第一台服务器面向客户端的节点端口。无论副本数量，每个分片占五个端口，按分片和 Pod 的顺序每台服务器一个。强制 TLS 时不使用。", "x-level" = "basic", "x-mutability" = "online", "x-mutability-while" = { "condition": "version in [Redis 5.0.6, Redis 6.0, Redis 6.2] && .nodePorts == true", "mutability": "create-only" }))]
    pub first_node_port: u16,
    /// Start of the TLS client port range, five ports per shard. Used when `tls.secretName` is set.
    #[schemars(title = "First TLS NodePort", range(min = FIRST_NODE_PORT, max = LAST_NODE_PORT))]
    #[schemars(extend("x-visible-if" = ".nodePorts == true", "x-title-zh" = "首个 TLS 节点端口", "x-help-zh" = "TLS 客户端端口范围的起点，每个分片五个端口。设置 tls.secretName 后使用。", "x-level" = "advanced", "x-mutability" = "online", "x-mutability-while" = { "condition": "version in [Redis 5.0.6, Redis 6.0, Redis 6.2] && .nodePorts == true", "mutability": "create-only" }))]
    pub first_tls_node_port: u16,
    /// Start of the cluster bus port range, five ports per shard.
    #[schemars(title = "First cluster bus NodePort", range(min = FIRST_NODE_PORT, max = LAST_NODE_PORT))]
    #[schemars(extend("x-visible-if" = ".nodePorts == true", "x-title-zh" = "首个集群总线节点端口", "x-help-zh" = "集群总线端口范围的起点，每个分片五个端口。", "x-level" = "advanced", "x-mutability" = "online", "x-mutability-while" = { "condition": "version in [Redis 5.0.6, Redis 6.0, Redis 6.2] && .nodePorts == true", "mutability": "create-only" }))]
    pub first_bus_node_port: u16,
    /// Allow node ports without TLS. The cluster bus is then unauthenticated, so a firewall must block its node ports.
    #[schemars(title = "Allow a cluster bus without TLS")]
    #[schemars(extend("x-visible-if" = ".nodePorts == true", "x-title-zh" = "允许集群总线不使用 TLS", "x-help-zh" = "允许在未启用 TLS 时使用 NodePort。此时集群总线没有认证，必须用防火墙阻止对其 NodePort 的访问。", "x-level" = "basic", "x-mutability" = "online", "x-since" = "0.8.0"))]
    #[serde(default)]
    pub allow_plaintext_bus: bool,
    /// Service annotations, for example to configure a cloud load balancer.
    #[schemars(title = "Service annotations", schema_with = "annotations_schema")]
    #[schemars(extend("x-title-zh" = "Service 注解", "x-help-zh" = "Service 的注解，例如用于配置云负载均衡器。", "x-level" = "advanced", "x-mutability" = "online"))]
    pub annotations: BTreeMap<String, String>,
}

impl Default for ClusterExternalAccess {
    fn default() -> Self {
        Self {
            load_balancers: false,
            load_balancer_class: String::new(),
            source_ranges: Vec::new(),
            omit_node_ports: true,
            external_dns: false,
            node_ports: false,
            first_node_port: FIRST_NODE_PORT,
            first_tls_node_port: FIRST_NODE_PORT + APART,
            first_bus_node_port: FIRST_NODE_PORT + 2 * APART,
            allow_plaintext_bus: false,
            annotations: BTreeMap::new(),
        }
    }
}

impl ClusterExternalAccess {
    /// The first server's plaintext, TLS and bus node ports, each as the field's path, the port, and whether it is in use.
    #[must_use]
    pub(crate) const fn first_ports(&self, tls: &Tls) -> [(&'static str, u16, bool); 3] {
        [
            (
                "outside.firstNodePort",
                self.first_node_port,
                self.node_ports && !tls.enforced,
            ),
            (
                "outside.firstTlsNodePort",
                self.first_tls_node_port,
                self.node_ports && !tls.secret_name.is_empty(),
            ),
            (
                "outside.firstBusNodePort",
                self.first_bus_node_port,
                self.node_ports,
            ),
        ]
    }
}
