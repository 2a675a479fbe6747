//! Rules for node ports.

use super::fields::HAS_PROXY;
use crate::fields::network::{FIRST_NODE_PORT, LAST_NODE_PORT};
use crate::rocketmq::Values;
use crate::rules::common::{IS_BELOW_NODE_PORTS, PORT};
use crate::rules::prelude::*;

const FIRST_PORT: Int = int("outside.firstNodePort");
const LAST_PORT: Int = helper("lastNodePort");
const PROXY_HAS_NODE_PORT: Bool = text("proxy.service.type").is("NodePort");

pub(super) const NODE_PORT_IS_ONE: Rule = Rule {
    id: "node-port-is-one",
    allowed: "0, or a port from 30000 to 32767",
    hint: "set proxy.service.grpcNodePort to 0 to let Kubernetes assign a port",
    check: reject(PORT)
        .when(&[PROXY_HAS_NODE_PORT, IS_BELOW_NODE_PORTS])
        .because(&["proxy.service.type"]),
    sections: &["proxy.service.grpcNodePort"],
    examples: &[
        accepted(
            r#"{"proxy":{"enabled":true,"service":{"type":"NodePort","grpcNodePort":30000}}}"#,
        ),
        accepted(r#"{"proxy":{"enabled":true,"service":{"grpcNodePort":80}}}"#),
        refused(
            r#"{"proxy":{"enabled":true,"service":{"type":"NodePort","grpcNodePort":29999}}}"#,
            &["proxy.service.grpcNodePort"],
        ),
    ],
};

pub(super) const NODE_PORTS_REACH_THE_LAST_BROKER: Rule = Rule {
    id: "node-ports-reach-the-last-broker",
    allowed: "a port range that starts at 30000 or higher and whose last port is at most 32767",
    hint: "set outside.firstNodePort to 30000, or lower brokers.groups",
    check: report(
        "outside.firstNodePort",
        message!("{} to {}", FIRST_PORT, LAST_PORT),
    )
    .when(&[
        is_set("outside.nodePorts"),
        any(&[
            FIRST_PORT.below(&number(FIRST_NODE_PORT as u64)),
            LAST_PORT.above(&number(LAST_NODE_PORT as u64)),
        ]),
    ])
    .because(&["outside.nodePorts", "brokers.groups"]),
    sections: &[""],
    examples: &[
        accepted(r#"{"outside":{"nodePorts":true,"firstNodePort":30000}}"#),
        accepted(r#"{"outside":{"firstNodePort":80}}"#),
        accepted(r#"{"outside":{"nodePorts":true,"firstNodePort":32727}}"#),
        accepted(
            r#"{"outside":{"nodePorts":true,"firstNodePort":32767},"brokers":{"enabled":false}}"#,
        ),
        refused(
            r#"{"outside":{"nodePorts":true,"firstNodePort":32728}}"#,
            &["outside.firstNodePort"],
        ),
        refused(
            r#"{"outside":{"nodePorts":true,"firstNodePort":29999}}"#,
            &["outside.firstNodePort"],
        ),
    ],
};

pub(super) const NODE_PORTS_ARE_NOT_TAKEN: Rule = Rule {
    id: "node-ports-are-not-taken",
    allowed: "0, or a port outside the broker range that starts at outside.firstNodePort",
    hint: "set proxy.service.grpcNodePort to 0 to let Kubernetes assign a port",
    check: reject(PORT)
        .when(&[
            is_set("outside.nodePorts"),
            HAS_PROXY,
            PROXY_HAS_NODE_PORT,
            PORT.at_least(&FIRST_PORT),
            PORT.at_most(&LAST_PORT),
        ])
        .because(&["outside.nodePorts", "outside.firstNodePort"]),
    sections: &["proxy.service.grpcNodePort"],
    examples: &[
        accepted(
            r#"{"outside":{"nodePorts":true},"proxy":{"enabled":true,"service":{"type":"NodePort","grpcNodePort":30041}}}"#,
        ),
        accepted(
            r#"{"proxy":{"enabled":true,"service":{"type":"NodePort","grpcNodePort":30040}}}"#,
        ),
        refused(
            r#"{"outside":{"nodePorts":true},"proxy":{"enabled":true,"service":{"type":"NodePort","grpcNodePort":30040}}}"#,
            &["proxy.service.grpcNodePort"],
        ),
    ],
};

/// Computes the numbers that the rules read with `helper(NAME)`. In the chart, Helm named templates
/// compute the same numbers.
pub(super) fn helpers(values: &Values, name: &str) -> Option<u64> {
    (name == "lastNodePort").then(|| values.outside.last_node_port(&values.brokers).into())
}
