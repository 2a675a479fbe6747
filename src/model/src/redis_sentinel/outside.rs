//! Access from outside the pod network to the Sentinels, and to the server addresses that they return.

use std::collections::BTreeMap;

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::fields::annotations_schema;
use crate::fields::network::{
    FIRST_NODE_PORT, KEY_OR_EMPTY_PATTERN, LAST_NODE_PORT, RANGE_PATTERN, ServiceType,
};

/// The offset of the first Sentinel's node port from the first server's.
pub const SENTINELS_ABOVE: u16 = 10;
/// The number of node ports reserved for a release, regardless of its pod count.
pub(crate) const NODE_PORTS: u16 = 2 * SENTINELS_ABOVE;
const HIGHEST_FIRST_PORT: u16 = LAST_NODE_PORT + 1 - NODE_PORTS;

const _: () = assert!(super::servers::MOST_REPLICAS < SENTINELS_ABOVE as u32);
const _: () = assert!(super::sentinels::MOST_SENTINELS <= SENTINELS_ABOVE as u32);

/// Access to each Sentinel and server from outside the Kubernetes cluster. Clients inside it keep
/// working, and no pod restarts.
#[derive(Clone, Debug, Deserialize, Eq, JsonSchema, PartialEq, Serialize)]
#[serde(deny_unknown_fields, rename_all = "camelCase")]
pub struct SentinelExternalAccess {
    /// Type of the per-pod Services. Sentinel returns in-cluster host names (IPs before 6.2), so external DNS or the client must
    /// map them to these Services; otherwise use `haproxy`.
    #[schemars(title = "Service type")]
    #[schemars(extend("x-title-zh" = "Service 类型", "x-help-zh" = "从何处可以访问每个 Pod。Sentinel 向所有客户端告知相同的名称（6.2 之前为地址）：集群外须由您的 DNS 将其解析到负载均衡器，或由客户端映射到节点端口。两者都做不到的客户端可使用 haproxy。", "x-level" = "advanced", "x-mutability" = "online"))]
    #[serde(rename = "type")]
    pub kind: ServiceType,
    /// `nodePort` of the first server; the other servers use the following ports. Sentinel ports start 10 higher.
    #[schemars(title = "First NodePort", range(min = FIRST_NODE_PORT, max = HIGHEST_FIRST_PORT))]
    #[schemars(extend("x-visible-if" = ".type == NodePort", "x-title-zh" = "首个节点端口", "x-help-zh" = "第一台服务器的节点端口，其余依次递增。Sentinel 的端口从其加 10 开始。", "x-level" = "advanced", "x-mutability" = "online"))]
    pub first_node_port: u16,
    /// `loadBalancerClass` of the Services; leave empty for the cluster default. Immutable while load balancers are enabled.
    #[schemars(title = "Load balancer class", regex(pattern = KEY_OR_EMPTY_PATTERN), length(max = 317))]
    #[schemars(extend("x-visible-if" = ".type == LoadBalancer", "x-title-zh" = "负载均衡器类", "x-help-zh" = "留空表示集群默认。有负载均衡器期间不可更改。", "x-level" = "advanced", "x-mutability" = "online", "x-mutability-while" = { "condition": ".type == LoadBalancer", "mutability": "create-only" }))]
    pub load_balancer_class: String,
    /// Client CIDRs allowed by the load balancer, such as `192.0.2.0/24` (`loadBalancerSourceRanges`). Leave empty to allow all.
    #[schemars(title = "Allowed source ranges", inner(regex(pattern = RANGE_PATTERN), length(max = 49)), length(max = 64), extend("uniqueItems" = true))]
    #[schemars(extend("x-visible-if" = ".type == LoadBalancer", "x-title-zh" = "允许的来源网段", "x-help-zh" = "负载均衡器允许的客户端网段，如 192.0.2.0/24（loadBalancerSourceRanges）。留空表示不限。", "x-level" = "advanced", "x-mutability" = "online"))]
    pub source_ranges: Vec<String>,
    /// With source ranges, give the load balancer no node ports, which would bypass them (`allocateLoadBalancerNodePorts`). Disable it
    /// if your load balancer reaches the pods through node ports.
    #[schemars(title = "No NodePorts with source ranges")]
    #[schemars(extend("x-visible-if" = ".type == LoadBalancer", "x-title-zh" = "限制来源时不分配 NodePort", "x-help-zh" = "设置来源网段后不为负载均衡器分配 NodePort，以免绕过该限制（allocateLoadBalancerNodePorts）。负载均衡器经 NodePort 访问 Pod 时请关闭。", "x-level" = "advanced", "x-mutability" = "online", "x-since" = "0.8.0"))]
    #[serde(default)]
    pub omit_node_ports: bool,
    /// Annotate each external Service for `ExternalDNS` with the host name that Sentinel returns (version 6.2 or later).
    #[schemars(title = "ExternalDNS annotations")]
    #[schemars(extend("x-visible-if" = ".type == LoadBalancer", "x-title-zh" = "ExternalDNS 注解", "x-help-zh" = "为每个外部 Service 添加 ExternalDNS 注解，值为 Sentinel 返回的主机名（6.2 或更高版本）。", "x-level" = "advanced", "x-mutability" = "online"))]
    pub external_dns: bool,
    /// Service annotations, for example to configure a cloud load balancer.
    #[schemars(title = "Service annotations", schema_with = "annotations_schema")]
    #[schemars(extend("x-visible-if" = ".type in [NodePort, LoadBalancer]", "x-title-zh" = "Service 注解", "x-help-zh" = "Service 的注解，例如用于配置云负载均衡器。", "x-level" = "advanced", "x-mutability" = "online"))]
    pub annotations: BTreeMap<String, String>,
}

impl Default for SentinelExternalAccess {
    fn default() -> Self {
        Self {
            kind: ServiceType::ClusterIP,
            first_node_port: FIRST_NODE_PORT,
            load_balancer_class: String::new(),
            source_ranges: Vec::new(),
            omit_node_ports: true,
            external_dns: false,
            annotations: BTreeMap::new(),
        }
    }
}
