//! The address that brokers register with the name servers, and therefore give to all clients.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use super::Values;
use crate::rules::Rule;
use crate::rules::shared::{accepted, because, one_if, refused};

/// Where a broker's advertised host (`brokerIP1`) comes from.
#[derive(Clone, Copy, Debug, Default, Deserialize, Eq, JsonSchema, PartialEq, Serialize)]
pub enum Advertise {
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

/// With controllers, broker IDs change, so the hook identifies an externally advertised broker by its node port.
pub(super) const ADDRESS_IS_EXPOSED: Rule<Values> = Rule {
    id: "advertised-address-is-exposed",
    allowed: "NodeIP or Host with outside.nodePorts; LoadBalancer with outside.loadBalancers, and \
              with controllers also outside.nodePorts",
    hint: "enable the missing field, or set outside.advertise to ClusterDNS",
    check: |subject| {
        let outside = &subject.values.outside;
        let (field, is_enabled) = match outside.advertise {
            Advertise::ClusterDNS => return Vec::new(),
            Advertise::LoadBalancer
                if !outside.load_balancers || !subject.values.controllers.enabled =>
            {
                ("outside.loadBalancers", outside.load_balancers)
            }
            _ => ("outside.nodePorts", outside.node_ports),
        };
        let found = format!("{:?} without {field}", outside.advertise);
        because(one_if(!is_enabled, "outside.advertise", found), &[field])
    },
    template: r#"{{- $mode := .Values.outside.advertise | default "ClusterDNS" }}
{{- $balanced := eq $mode "LoadBalancer" }}
{{- if and $balanced (not .Values.outside.loadBalancers) }}
outside.advertise|{{ $mode }} without outside.loadBalancers
{{- else if and (ne $mode "ClusterDNS") (not .Values.outside.nodePorts) (or (not $balanced) .Values.controllers.enabled) }}
outside.advertise|{{ $mode }} without outside.nodePorts
{{- end }}"#,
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
