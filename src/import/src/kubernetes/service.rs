//! Maps Service settings. The old deployment keeps using its Service names, node ports and
//! addresses until cutover, so those values are written as comments to enable then.

use super::pod::OWN_SCRAPING;
use crate::prelude::*;

pub(crate) const FIXED_PORTS: &str = "the chart uses the standard ports; change the clients";

const ANY: Table = &[
    ("annotations.prometheus*", Changed(OWN_SCRAPING)),
    (
        "portName* *PortName",
        NotNeeded("the chart names its ports"),
    ),
    (
        "ports.metrics metricsPort",
        Changed("metrics are served on port 15692"),
    ),
    (
        "ports.* port targetPort amqpPort managementPort epmdPort clusterPort redisPort sentinelPort tlsPort distPort managerPort",
        Only("6379 16379 26379 5672 5671 15672 25672 4369", FIXED_PORTS),
    ),
    (
        "*TrafficPolicy sessionAffinity ipFamilyPolicy allocateLoadBalancerNodePorts",
        Only("Cluster None SingleStack true", NO_EQUIVALENT),
    ),
    ("enabled", NotNeeded("the chart creates its own Services")),
    (
        "trafficDistribution",
        Changed("connections are spread over all zones"),
    ),
];

const EXTERNAL: Table = &[
    ("loadBalancerClass", To(".loadBalancerClass")),
    ("loadBalancerSourceRanges", To(".sourceRanges")),
    (
        "nodePort nodePorts.redis nodePorts.valkey nodePorts.amqp",
        With(node_port, ".nodePort"),
    ),
    (
        "tlsNodePort nodePorts.amqpTls",
        With(node_port, ".tlsNodePort"),
    ),
    (
        "annotations additionalAnnotations",
        With(external_annotations, ".annotations"),
    ),
    (
        "nodePorts.manager managerNodePort",
        Unsupported("the management UI is exposed only through ingress"),
    ),
    (
        "loadBalancerIP",
        Unsupported("request the address with your provider's annotation in outside.annotations"),
    ),
];

const INTERNAL: Table = &[(
    "loadBalancer* nodePort* *NodePort externalTrafficPolicy annotations.service*",
    NotNeeded("has no effect on a ClusterIP Service"),
)];

const REST: Table = &[
    (
        "annotations additionalAnnotations",
        Unsupported("add them to an entry of extraServices, or to commonAnnotations"),
    ),
    (
        "labels",
        Unsupported("only commonLabels applies to Services"),
    ),
    (
        "clusterIP externalIPs extraPorts* nodePorts *NodePort sessionAffinityConfig headless annotationsHeadless",
        Unsupported(NO_EQUIVALENT),
    ),
];

/// Maps a Service for clients to the chart's external access values (`outside`), or to
/// `haproxy.service`.
pub(crate) fn service(draft: &mut ValuesDraft, key: &InputKey, group: &str) {
    let kind = key.at("type serviceType");
    let is_external = is_one_of(&kind.text(), "NodePort LoadBalancer");
    if draft.chart == "redis-cluster" && is_external {
        let field = if kind.is("NodePort") {
            "outside.nodePorts"
        } else {
            "outside.loadBalancers"
        };
        draft.change(
            field,
            true,
            &kind,
            "every server gets its own external Service",
        );
    } else if is_external {
        let note = match (draft.chart, group) {
            ("rabbitmq", _) => {
                "exposes the messaging ports only; use ingress for the management UI"
            }
            ("redis-sentinel", "outside") => {
                "every server and Sentinel gets its own external Service"
            }
            _ => "",
        };
        draft.change(&format!("{group}.type"), kind.text(), &kind, note);
    } else if kind.is("ClusterIP") {
        kind.not_needed("the chart always has a ClusterIP Service");
    }
    if is_external {
        draft.step("Give external clients the new address before you delete the source's Service. Only a stated node port or an annotation keeps the old one.");
    }
    let tables = if is_external {
        [ANY, EXTERNAL, REST]
    } else {
        [INTERNAL, ANY, REST]
    };
    for table in tables {
        apply(draft, key, table, group);
    }
}

fn node_port(draft: &mut ValuesDraft, key: &InputKey, field: &str) {
    draft.defer(field, key.count(0), key);
}

fn external_annotations(draft: &mut ValuesDraft, key: &InputKey, field: &str) {
    for (name, value) in key.fields().iter().filter(|entry| entry.1.is_open()) {
        if is_one_of(
            &name.to_lowercase(),
            "external-dns* *hostname *ips *-ip *-ipv4 *-ipv6 *-addresses *-allocations *-name *balancer-id",
        ) {
            draft.defer(&format!("{field}/{name}"), value.text(), value);
        } else {
            draft.set(&format!("{field}/{name}"), value.text(), value);
        }
    }
}

/// Adds an `extraServices` entry that takes over a Service name of the old deployment. It is
/// written as a comment, to be enabled at cutover.
pub(crate) fn keep_name(draft: &mut ValuesDraft, name: &str, role: &str) {
    if role == "Master" && draft.get("haproxy.enabled") == false && draft.chart == "redis-sentinel"
    {
        draft.defer("haproxy.enabled", true, &InputKey::default());
    }
    if name.contains("RELEASE") {
        draft.step("Import again with --release and the source's release name, to get its exact Secret and Service names.");
    } else {
        draft.defer(
            "extraServices[]",
            json!({"name": name, "role": role}),
            &InputKey::default(),
        );
    }
}
