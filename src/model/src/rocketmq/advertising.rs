//! The address that brokers register with the name servers, and therefore give to all clients.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::rules::prelude::*;

/// Where a broker's advertised host (`brokerIP1`) comes from.
#[derive(Clone, Copy, Debug, Default, Deserialize, Eq, JsonSchema, PartialEq, Serialize)]
pub enum AdvertisedHostSource {
    /// The in-cluster DNS name of the broker's Service, which external clients must be able to resolve.
    #[default]
    #[schemars(extend("x-help-zh" = "Broker Service 的集群内域名，集群外客户端须能解析"))]
    ClusterDNS,
    /// The IP of the broker's node. Requires `outside.nodePorts`.
    #[schemars(extend("x-help-zh" = "Broker 所在节点的 IP，需要启用 NodePort"))]
    NodeIP,
    /// The IP or host name of the broker's load balancer. Requires `outside.loadBalancers`.
    #[schemars(extend("x-help-zh" = "Broker 负载均衡器的 IP 或域名，需要启用负载均衡器"))]
    LoadBalancer,
    /// The fixed address in `outside.host`. Requires `outside.nodePorts`.
    #[schemars(extend("x-help-zh" = "outside.host 中的固定地址，需要启用 NodePort"))]
    Host,
}

const MODE: Text = text("outside.advertise");
const IS_BALANCED: Bool = MODE.is("LoadBalancer");

/// Requires the address that brokers advertise to be exposed. With controllers, node ports are
/// required too: broker IDs then change, so the hook identifies a broker by its node port.
pub(super) const ADDRESS_IS_EXPOSED: Rule = Rule {
    id: "advertised-address-is-exposed",
    allowed: "NodeIP or Host with outside.nodePorts; LoadBalancer with outside.loadBalancers, and \
              with controllers also outside.nodePorts",
    hint: "enable the missing field, or set outside.advertise to ClusterDNS",
    check: first_of(&[
        report(
            "outside.advertise",
            message!("{} without outside.loadBalancers", MODE),
        )
        .when(&[IS_BALANCED, is_set("outside.loadBalancers").not()])
        .because(&["outside.loadBalancers"]),
        report(
            "outside.advertise",
            message!("{} without outside.nodePorts", MODE),
        )
        .when(&[
            MODE.is("ClusterDNS").not(),
            is_set("outside.nodePorts").not(),
            any(&[IS_BALANCED.not(), is_set("controllers.enabled")]),
        ])
        .because(&["outside.nodePorts"]),
    ]),
    sections: &[""],
    examples: &[
        accepted(r#"{"outside":{"advertise":"NodeIP","nodePorts":true}}"#),
        accepted(r#"{"outside":{"advertise":"Host","host":"192.0.2.7","nodePorts":true}}"#),
        accepted(r#"{"outside":{"advertise":"LoadBalancer","loadBalancers":true}}"#),
        refused(
            r#"{"outside":{"advertise":"NodeIP"}}"#,
            &["outside.advertise"],
        ),
        refused(
            r#"{"outside":{"advertise":"LoadBalancer"}}"#,
            &["outside.advertise"],
        ),
        refused(
            r#"{"controllers":{"enabled":true},"outside":{"advertise":"LoadBalancer","loadBalancers":true}}"#,
            &["outside.advertise"],
        ),
    ],
};
