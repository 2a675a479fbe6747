//! The `outside` values: external access to name servers and brokers, through load balancers or node ports.

use std::collections::BTreeMap;

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use super::advertising::AdvertisedHostSource;
use super::brokers::Brokers;
use super::constants::{BROKER_PORT, MOST_REPLICAS, NODE_PORTS_OF_BROKER};
use crate::fields::annotations_schema;
use crate::fields::network::{HOST_OR_EMPTY_PATTERN, KEY_OR_EMPTY_PATTERN, RANGE_PATTERN};
use crate::rules::prelude::*;

/// How clients outside the cluster reach name servers and brokers.
#[derive(Clone, Debug, Deserialize, Eq, JsonSchema, PartialEq, Serialize)]
#[serde(deny_unknown_fields, rename_all = "camelCase")]
#[expect(
    clippy::struct_excessive_bools,
    reason = "each is an independent values key"
)]
pub struct ExternalAccess {
    /// Create one `LoadBalancer` Service for the name servers and one per broker.
    #[schemars(title = "Enable load balancers")]
    #[schemars(extend("x-title-zh" = "启用负载均衡器", "x-help-zh" = "NameServer（共用）和每个 Broker 是否拥有负载均衡器的地址。", "x-level" = "basic", "x-mutability" = "online"))]
    pub load_balancers: bool,
    /// `loadBalancerClass` of the Services; leave empty for the cluster default. Immutable while load balancers are enabled.
    #[schemars(title = "Load balancer class", regex(pattern = KEY_OR_EMPTY_PATTERN), length(max = 317))]
    #[schemars(extend("x-visible-if" = ".loadBalancers == true", "x-title-zh" = "负载均衡器类", "x-help-zh" = "留空表示集群默认。有负载均衡器期间不可更改。", "x-level" = "advanced", "x-mutability" = "online", "x-mutability-while" = { "condition": ".loadBalancers == true", "mutability": "create-only" }))]
    pub load_balancer_class: String,
    /// Client CIDRs allowed by the load balancers, such as `192.0.2.0/24` (`loadBalancerSourceRanges`); leave empty to allow all.
    /// Node ports are not restricted.
    #[schemars(title = "Allowed source ranges", inner(regex(pattern = RANGE_PATTERN), length(max = 49)), length(max = 64), extend("uniqueItems" = true))]
    #[schemars(extend("x-visible-if" = ".loadBalancers == true", "x-title-zh" = "允许的来源网段", "x-help-zh" = "负载均衡器允许的客户端网段，如 192.0.2.0/24（loadBalancerSourceRanges）。留空表示不限。不限制节点端口。", "x-level" = "advanced", "x-mutability" = "online"))]
    pub source_ranges: Vec<String>,
    /// With source ranges, give the load balancer no node ports, which would bypass them (`allocateLoadBalancerNodePorts`). Disable it
    /// if your load balancer reaches the pods through node ports.
    #[schemars(title = "No NodePorts with source ranges")]
    #[schemars(extend("x-visible-if" = ".loadBalancers == true", "x-title-zh" = "限制来源时不分配 NodePort", "x-help-zh" = "设置来源网段后不为负载均衡器分配 NodePort，以免绕过该限制（allocateLoadBalancerNodePorts）。负载均衡器经 NodePort 访问 Pod 时请关闭。", "x-level" = "advanced", "x-mutability" = "online", "x-since" = "0.8.0"))]
    #[serde(default)]
    pub omit_node_ports: bool,
    /// Create one `NodePort` Service for the name servers and one per broker. Each broker then listens on its node port number
    /// (`listenPort`).
    #[schemars(title = "Enable NodePorts")]
    #[schemars(extend("x-title-zh" = "启用 NodePort", "x-help-zh" = "NameServer（共用）和每个 Broker 是否拥有每个节点上的端口（listenPort）。Broker 也在该端口监听，因此安装时决定。", "x-level" = "basic", "x-mutability" = "create-only"))]
    pub node_ports: bool,
    /// `nodePort` of the name servers. Brokers use every fourth port after it and the port two below that; each group reserves 20
    /// ports.
    #[schemars(title = "First NodePort", range(min = 1, max = 32767))]
    #[schemars(extend("x-visible-if" = ".nodePorts == true", "x-title-zh" = "首个节点端口", "x-help-zh" = "NameServer 的节点端口。其后每四个端口对应一个 Broker（使用该端口及其减二的端口），每组占 20 个端口。", "x-level" = "advanced", "x-mutability" = "create-only"))]
    pub first_node_port: u16,
    /// Address that brokers give to all clients, in-cluster ones included (`brokerIP1`). Change it if external clients cannot
    /// resolve cluster DNS names.
    #[serde(default)]
    #[schemars(title = "Advertised broker address")]
    #[schemars(extend("x-visible-if" = "brokers.enabled == true", "x-title-zh" = "Broker 公布地址", "x-help-zh" = "Broker 告知所有客户端（包括集群内）的地址（brokerIP1）。集群外客户端无法解析集群内域名时请更改此项。", "x-level" = "basic", "x-mutability" = "restart"))]
    pub advertise: AdvertisedHostSource,
    /// IP or host name that forwards the node ports unchanged, such as a virtual IP or a NAT address.
    #[serde(default)]
    #[schemars(title = "Advertised host", regex(pattern = HOST_OR_EMPTY_PATTERN), length(max = 253))]
    #[schemars(extend("x-visible-if" = "brokers.enabled == true && .advertise == Host", "x-required" = true, "x-title-zh" = "公布的主机", "x-help-zh" = "原样转发节点端口的 IP 或域名，如虚拟 IP 或 NAT 地址。", "x-level" = "basic", "x-mutability" = "restart"))]
    pub host: String,
    /// Annotate each external Service with its advertised host name for `ExternalDNS`.
    #[schemars(title = "ExternalDNS annotations")]
    #[schemars(extend("x-title-zh" = "ExternalDNS 注解", "x-help-zh" = "这些 Service 是否通过注解把客户端使用的名称告知 ExternalDNS。", "x-level" = "advanced", "x-mutability" = "online"))]
    pub external_dns: bool,
    /// Allow external access to brokers or proxies although ACL is not enforced and no source ranges apply. Anyone who reaches them
    /// can then read and delete every topic.
    #[schemars(title = "Allow access without ACL")]
    #[schemars(extend("x-title-zh" = "允许无 ACL 的访问", "x-help-zh" = "即使未强制 ACL 且没有来源网段限制，也允许从集群外访问 Broker 或 Proxy。任何能连接的人都可以读取和删除所有主题。", "x-level" = "expert", "x-mutability" = "online", "x-privileged" = true, "x-since" = "0.8.0"))]
    #[serde(default)]
    pub allow_unauthenticated: bool,
    /// Service annotations, for example to configure a cloud load balancer.
    #[schemars(title = "Service annotations", schema_with = "annotations_schema")]
    #[schemars(extend("x-title-zh" = "Service 注解", "x-help-zh" = "Service 的注解，例如用于配置云负载均衡器。", "x-level" = "advanced", "x-mutability" = "online"))]
    pub annotations: BTreeMap<String, String>,
}

const IS_OPEN: Bool = any(&[
    is_set("accessControl.enforced"),
    is_set("outside.allowUnauthenticated"),
])
.not();

pub(super) const EXTERNAL_ACCESS_IS_RESTRICTED: Rule = Rule {
    id: "external-access-is-restricted",
    allowed: "external access only with enforced ACL, or through load balancers with source ranges and no NodePorts",
    hint: "enforce ACL, set outside.sourceRanges and outside.omitNodePorts, or accept that anyone can read and delete topics with outside.allowUnauthenticated",
    check: group(&[
        report("outside.nodePorts", literal("true without ACL")).when(&[
            IS_OPEN,
            is_set("brokers.enabled"),
            is_set("outside.nodePorts"),
        ]),
        report("outside.loadBalancers", literal("true without ACL")).when(&[
            IS_OPEN,
            is_set("brokers.enabled"),
            is_set("outside.loadBalancers"),
            any(&[
                is_set("outside.sourceRanges").not(),
                is_set("outside.omitNodePorts").not(),
            ]),
        ]),
        report(
            "proxy.service.type",
            literal("an external type without ACL"),
        )
        .when(&[
            IS_OPEN,
            is_set("proxy.enabled"),
            text("proxy.service.type").is("ClusterIP").not(),
        ]),
    ]),
    sections: &[""],
    examples: &[
        accepted(r#"{"outside":{"nodePorts":true}}"#),
        accepted(
            r#"{"accessControl":{"enforced":false},"outside":{"loadBalancers":true,"sourceRanges":["192.0.2.0/24"]}}"#,
        ),
        accepted(
            r#"{"accessControl":{"enforced":false},"outside":{"nodePorts":true,"allowUnauthenticated":true}}"#,
        ),
        refused(
            r#"{"accessControl":{"enforced":false},"outside":{"nodePorts":true}}"#,
            &["outside.nodePorts"],
        ),
        refused(
            r#"{"accessControl":{"enforced":false},"proxy":{"enabled":true,"service":{"type":"NodePort"}}}"#,
            &["proxy.service.type"],
        ),
    ],
};

impl ExternalAccess {
    /// The highest node port reserved for name servers and brokers. It assumes the maximum number of replicas per group.
    #[must_use]
    pub(crate) fn last_node_port(&self, brokers: &Brokers) -> u32 {
        if brokers.enabled {
            self.broker_port(brokers.groups - 1, MOST_REPLICAS)
        } else {
            self.first_node_port.into()
        }
    }

    /// The port at which a broker listens, and which it registers.
    #[must_use]
    pub fn broker_port(&self, group: u32, id: u32) -> u32 {
        if self.node_ports {
            let before = group * (MOST_REPLICAS + 1) + id;
            u32::from(self.first_node_port) + u32::from(NODE_PORTS_OF_BROKER) * (before + 1)
        } else {
            BROKER_PORT.into()
        }
    }
}
