//! External access to a standalone server.

use std::collections::BTreeMap;

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::fields::annotations_schema;
use crate::fields::network::{KEY_OR_EMPTY_PATTERN, RANGE_PATTERN, ServiceType};

/// Access from outside the Kubernetes cluster. Clients inside it keep using the existing Service.
#[derive(Clone, Debug, Deserialize, Eq, JsonSchema, PartialEq, Serialize)]
#[serde(deny_unknown_fields, rename_all = "camelCase")]
pub struct ExternalAccess {
    /// `NodePort` and `LoadBalancer` create a separate Service for external clients.
    #[schemars(title = "Service type")]
    #[schemars(extend("x-title-zh" = "Service 类型", "x-help-zh" = "NodePort 和 LoadBalancer 会为外部客户端另建一个 Service。", "x-level" = "basic", "x-mutability" = "online"))]
    #[serde(rename = "type")]
    pub kind: ServiceType,
    /// Plaintext `nodePort`, from 30000 to 32767, or 0 to let Kubernetes assign one. Unused when TLS is enforced.
    #[schemars(title = "NodePort", range(min = 0, max = 32767))]
    #[schemars(extend("x-visible-if" = ".type == NodePort", "x-title-zh" = "节点端口", "x-help-zh" = "每个节点上通往服务器的端口，30000 到 32767。0 表示由集群选择。强制 TLS 时不使用。", "x-level" = "advanced", "x-mutability" = "online"))]
    pub node_port: u16,
    /// TLS `nodePort`, from 30000 to 32767, or 0 to let Kubernetes assign one. Used when `tls.secretName` is set.
    #[schemars(title = "TLS NodePort", range(min = 0, max = 32767))]
    #[schemars(extend("x-visible-if" = ".type == NodePort", "x-title-zh" = "TLS 节点端口", "x-help-zh" = "TLS 的节点端口，30000 到 32767，0 表示自动分配。设置 tls.secretName 后使用。", "x-level" = "advanced", "x-mutability" = "online"))]
    pub tls_node_port: u16,
    /// `loadBalancerClass` of the Service; leave empty for the cluster default. Immutable while the Service type is `LoadBalancer`.
    #[schemars(title = "Load balancer class", regex(pattern = KEY_OR_EMPTY_PATTERN), length(max = 317))]
    #[schemars(extend("x-visible-if" = ".type == LoadBalancer", "x-title-zh" = "负载均衡器类", "x-help-zh" = "留空表示集群默认。Service 使用负载均衡器期间不可更改。", "x-level" = "advanced", "x-mutability" = "online", "x-mutability-while" = { "condition": ".type == LoadBalancer", "mutability": "create-only" }))]
    pub load_balancer_class: String,
    /// Client CIDRs allowed by the load balancer, such as `192.0.2.0/24` (`loadBalancerSourceRanges`). Leave empty to allow all.
    #[schemars(title = "Allowed source ranges", inner(regex(pattern = RANGE_PATTERN), length(max = 49)), length(max = 64), extend("uniqueItems" = true))]
    #[schemars(extend("x-visible-if" = ".type == LoadBalancer", "x-title-zh" = "允许的来源网段", "x-help-zh" = "负载均衡器允许的客户端地址段，如 192.0.2.0/24（loadBalancerSourceRanges）。留空表示不限制。", "x-level" = "advanced", "x-mutability" = "online"))]
    pub source_ranges: Vec<String>,
    /// With source ranges, give the load balancer no node ports, which would bypass them (`allocateLoadBalancerNodePorts`). Disable it
    /// if your load balancer reaches the pods through node ports.
    #[schemars(title = "No NodePorts with source ranges")]
    #[schemars(extend("x-visible-if" = ".type == LoadBalancer", "x-title-zh" = "限制来源时不分配 NodePort", "x-help-zh" = "设置来源网段后不为负载均衡器分配 NodePort，以免绕过该限制（allocateLoadBalancerNodePorts）。负载均衡器经 NodePort 访问 Pod 时请关闭。", "x-level" = "advanced", "x-mutability" = "online", "x-since" = "0.8.0"))]
    #[serde(default)]
    pub omit_node_ports: bool,
    /// Service annotations, for example to configure a cloud load balancer.
    #[schemars(title = "Service annotations", schema_with = "annotations_schema")]
    #[schemars(extend("x-visible-if" = ".type in [NodePort, LoadBalancer]", "x-title-zh" = "Service 注解", "x-help-zh" = "Service 的注解，例如用于配置云负载均衡器。", "x-level" = "advanced", "x-mutability" = "online"))]
    pub annotations: BTreeMap<String, String>,
}

impl Default for ExternalAccess {
    fn default() -> Self {
        Self {
            kind: ServiceType::ClusterIP,
            node_port: 0,
            tls_node_port: 0,
            load_balancer_class: String::new(),
            source_ranges: Vec::new(),
            omit_node_ports: true,
            annotations: BTreeMap::new(),
        }
    }
}
