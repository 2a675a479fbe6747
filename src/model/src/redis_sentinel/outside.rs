//! How clients outside the pods' network reach Sentinels, and the servers that those name.

use std::collections::BTreeMap;

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::fields::annotations_schema;
use crate::fields::network::{
    FIRST_NODE_PORT, KEY_OR_EMPTY_PATTERN, LAST_NODE_PORT, RANGE_PATTERN, ServiceType,
};

/// By how much the node port of the first Sentinel is above that of the first server.
pub const SENTINELS_ABOVE: u16 = 10;
/// How many node ports are kept for a release, whatever the number of its pods is.
pub const NODE_PORTS: u16 = 2 * SENTINELS_ABOVE;
const HIGHEST_FIRST_PORT: u16 = LAST_NODE_PORT + 1 - NODE_PORTS;

const _: () = assert!(super::servers::MOST_REPLICAS < SENTINELS_ABOVE as u32);
const _: () = assert!(super::sentinels::MOST_SENTINELS <= SENTINELS_ABOVE as u32);

/// How clients outside that ask Sentinels reach each Sentinel and each server. Those inside go on, and nothing restarts.
#[derive(Clone, Debug, Deserialize, Eq, JsonSchema, PartialEq, Serialize)]
#[serde(deny_unknown_fields, rename_all = "camelCase")]
pub struct Outside {
    /// From where each pod is reached. Sentinels tell everybody the same names, before 6.2 addresses: outside, your DNS must lead these to
    /// the load balancers, or clients must map them to the node ports. For clients that can do neither there is `haproxy`.
    #[schemars(title = "Reached from")]
    #[schemars(extend("x-title-zh" = "访问范围", "x-help-zh" = "从何处可以访问每个 Pod。Sentinel 向所有客户端告知相同的名称（6.2 之前为地址）：集群外须由您的 DNS 将其解析到负载均衡器，或由客户端映射到节点端口。两者都做不到的客户端可使用 haproxy。", "x-level" = "advanced", "x-mutability" = "online"))]
    #[serde(rename = "type")]
    pub kind: ServiceType,
    /// The node port of the first server; the others follow it. Those of Sentinels begin 10 above it.
    #[schemars(title = "First node port", range(min = FIRST_NODE_PORT, max = HIGHEST_FIRST_PORT))]
    #[schemars(extend("x-visible-if" = ".type == NodePort", "x-title-zh" = "首个节点端口", "x-help-zh" = "第一台服务器的节点端口，其余依次递增。Sentinel 的端口从其加 10 开始。", "x-level" = "advanced", "x-mutability" = "online"))]
    pub first_node_port: u16,
    /// The class of the load balancers. Empty: the cluster's own. It cannot be changed as long as there are any.
    #[schemars(title = "Load balancer class", regex(pattern = KEY_OR_EMPTY_PATTERN), length(max = 317))]
    #[schemars(extend("x-visible-if" = ".type == LoadBalancer", "x-title-zh" = "负载均衡器类", "x-help-zh" = "空表示集群默认。有负载均衡器期间不可更改。", "x-level" = "advanced", "x-mutability" = "online", "x-mutability-while" = { "condition": ".type == LoadBalancer", "mutability": "create-only" }))]
    pub load_balancer_class: String,
    /// From where the load balancers let clients in, such as `192.0.2.0/24`. Empty: from everywhere.
    #[schemars(title = "Source ranges", inner(regex(pattern = RANGE_PATTERN), length(max = 49)), length(max = 64), extend("uniqueItems" = true))]
    #[schemars(extend("x-visible-if" = ".type == LoadBalancer", "x-title-zh" = "来源网段", "x-help-zh" = "负载均衡器允许的客户端网段，如 192.0.2.0/24。空表示不限。", "x-level" = "advanced", "x-mutability" = "online"))]
    pub source_ranges: Vec<String>,
    /// Whether each of these Services tells `ExternalDNS`, by its annotation, the name that Sentinels tell since 6.2.
    #[schemars(title = "External DNS")]
    #[schemars(extend("x-visible-if" = ".type == LoadBalancer", "x-title-zh" = "ExternalDNS", "x-help-zh" = "这些 Service 是否通过注解把 Sentinel 自 6.2 起告知的名称告知 ExternalDNS。", "x-level" = "advanced", "x-mutability" = "online"))]
    pub external_dns: bool,
    /// Annotations of these Services, by which load balancers are set up.
    #[schemars(title = "Annotations", schema_with = "annotations_schema")]
    #[schemars(extend("x-visible-if" = ".type in [NodePort, LoadBalancer]", "x-title-zh" = "注解", "x-help-zh" = "这些 Service 的注解，负载均衡器由此设置。", "x-level" = "advanced", "x-mutability" = "online"))]
    pub annotations: BTreeMap<String, String>,
}

impl Default for Outside {
    fn default() -> Self {
        Self {
            kind: ServiceType::ClusterIP,
            first_node_port: FIRST_NODE_PORT,
            load_balancer_class: String::new(),
            source_ranges: Vec::new(),
            external_dns: false,
            annotations: BTreeMap::new(),
        }
    }
}
