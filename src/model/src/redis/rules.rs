//! The rule table of the chart `redis`.

use super::{CHART, Values};
use crate::backup::rules as backup_rules;
use crate::monitoring::rules as alerts;
use crate::redis::shared_rules::{
    self, HAPROXY_HAS_NODE_PORTS, HAPROXY_PORT, HAPROXY_TLS_PORT, port_differs,
};
use crate::redis::{access_rules, backup, replication, rules_of_servers};
use crate::rules::prelude::*;
use crate::rules::shared::{self, LONGEST_STATEFUL_SET};
use crate::rules::{common, schedule};

const STORAGE_MODE: Text = text("persistence.storage.mode");
const HAS_NODE_PORTS: Bool = text("outside.type").is("NodePort");
const IS_HAPROXY: Bool = SECTION.starts_with(&["haproxy."]);
/// The node ports of the external Service; 0 if it has none.
const PORT: Int = HAS_NODE_PORTS.select(&int("outside.nodePort"), &number(0));
const TLS_PORT: Int = HAS_NODE_PORTS.select(&int("outside.tlsNodePort"), &number(0));

/// The chart's cross-field validation rules, which run both in Rust and in its Helm templates.
pub(crate) const RULES: &[Rule] = &[
    rules_of_servers::MEMORY_FITS,
    Rule {
        id: "nothing-kept-needs-no-volume",
        allowed: "EmptyDir while persistence.mode is None",
        hint: "set persistence.storage.mode to EmptyDir, or set persistence.mode to Snapshots, AppendOnly or Both",
        check: reject(STORAGE_MODE)
            .when(&[
                text("persistence.mode").is("None"),
                STORAGE_MODE.is("EmptyDir").not(),
            ])
            .because(&["persistence.mode"]),
        sections: &[""],
        examples: &[
            accepted(
                r#"{"persistence":{"mode":"None","storage":{"mode":"EmptyDir","size":"1Mi"}}}"#,
            ),
            accepted(r#"{"persistence":{"mode":"Both","storage":{"mode":"EmptyDir"}}}"#),
            refused(
                r#"{"persistence":{"mode":"None"}}"#,
                &["persistence.storage.mode"],
            ),
        ],
    },
    rules_of_servers::VOLUME_HOLDS_DATA,
    rules_of_servers::GRACE_PERIOD_COVERS_STOP,
    rules_of_servers::status_port_is_free(&["server"]),
    rules_of_servers::deadline_covers_estimate(&[
        accepted(r#"{"hook":{"deadlineSeconds":992}}"#),
        refused(
            r#"{"hook":{"deadlineSeconds":991}}"#,
            &["hook.deadlineSeconds"],
        ),
    ]),
    rules_of_servers::THREADS_ARE_OF_VERSION_6,
    rules_of_servers::TLS_IS_OF_VERSION_6,
    rules_of_servers::TLS_HAS_CERTIFICATES,
    Rule {
        id: "node-ports-are-ports-of-nodes",
        allowed: "0, or a port from 30000 to 32767",
        hint: "set the port to 0 to let Kubernetes assign one",
        check: group(&[
            reject(common::PORT)
                .when(&[IS_HAPROXY.not(), HAS_NODE_PORTS])
                .because(&["outside.type"]),
            reject(common::PORT)
                .when(&[IS_HAPROXY, HAPROXY_HAS_NODE_PORTS])
                .because(&["haproxy.service.type"]),
        ])
        .when(&[common::IS_BELOW_NODE_PORTS]),
        sections: &[
            "outside.nodePort",
            "outside.tlsNodePort",
            "haproxy.service.nodePort",
            "haproxy.service.tlsNodePort",
        ],
        examples: &[
            accepted(r#"{"outside":{"type":"NodePort","nodePort":30000}}"#),
            accepted(r#"{"outside":{"nodePort":80}}"#),
            accepted(r#"{"haproxy":{"service":{"type":"NodePort","nodePort":80}}}"#),
            refused(
                r#"{"outside":{"type":"NodePort","nodePort":29999,"tlsNodePort":443}}"#,
                &["outside.nodePort", "outside.tlsNodePort"],
            ),
            refused(
                r#"{"haproxy":{"enabled":true,"service":{"type":"NodePort","nodePort":80}}}"#,
                &["haproxy.service.nodePort"],
            ),
        ],
    },
    Rule {
        id: "node-ports-differ",
        allowed: "0, or a port that no other NodePort field uses",
        hint: "choose another port, or set it to 0 to let Kubernetes assign one",
        check: group(&[
            port_differs!(int("outside.tlsNodePort"), PORT).because(&["outside.type"]),
            group(&[
                port_differs!(HAPROXY_PORT, PORT, TLS_PORT),
                port_differs!(HAPROXY_TLS_PORT, PORT, TLS_PORT, HAPROXY_PORT),
            ])
            .when(&[HAPROXY_HAS_NODE_PORTS])
            .because(&["haproxy.service.type"]),
        ]),
        sections: &[""],
        examples: &[
            accepted(r#"{"outside":{"type":"NodePort","nodePort":30001,"tlsNodePort":30002}}"#),
            accepted(r#"{"outside":{"type":"NodePort"}}"#),
            accepted(
                r#"{"outside":{"nodePort":30001},"haproxy":{"enabled":true,"service":{"type":"NodePort","nodePort":30001}}}"#,
            ),
            refused(
                r#"{"outside":{"type":"NodePort","nodePort":30001,"tlsNodePort":30001}}"#,
                &["outside.tlsNodePort"],
            ),
            refused(
                r#"{"outside":{"type":"NodePort","nodePort":30001},"haproxy":{"enabled":true,"service":{"type":"NodePort","nodePort":30002,"tlsNodePort":30001}}}"#,
                &["haproxy.service.tlsNodePort"],
            ),
        ],
    },
    rules_of_servers::CONFIGURATION_IS_NOT_OWNED,
    shared_rules::RELEASE_NAME_MAKES_SERVICES,
    Rule {
        id: "names-fit",
        allowed: "StatefulSet names of at most 52 characters",
        hint: "choose a shorter release name; the suffix -redis is omitted if the name already contains redis",
        check: common::name_fits!(message!("{}-server", FULL_NAME), LONGEST_STATEFUL_SET),
        sections: &[""],
        examples: &[
            named("thirty-nine-characters-123456789-123456", "{}", &[]),
            named(
                "forty-characters-23456789-123456789-1234",
                "{}",
                &["Release.Name"],
            ),
            named("redis-of-forty-five-characters-3456789-123456", "{}", &[]),
        ],
    },
    shared::requests_are_within_limits(
        &["server", "haproxy", "metrics", "hook"],
        &[
            accepted(r#"{"server":{"resources":{"requests":{"cpu":2},"limits":{"cpu":"2000m"}}}}"#),
            refused(
                r#"{"server":{"resources":{"requests":{"cpu":3},"limits":{"cpu":"2500m"}}},"haproxy":{"enabled":true,"resources":{"requests":{"memory":"3Gi"}}}}"#,
                &[
                    "haproxy.resources.requests.memory",
                    "server.resources.requests.cpu",
                ],
            ),
        ],
    ),
    Rule {
        sections: &[
            "commonLabels",
            "persistence.storage.labels",
            "server.pod.labels",
            "haproxy.pod.labels",
            "metrics.serviceMonitor.labels",
            "hook.labels",
        ],
        examples: &[
            accepted(
                r#"{"commonLabels":{"team":"orders"},"haproxy":{"pod":{"labels":{"a":"b"}}}}"#,
            ),
            refused(
                r#"{"commonLabels":{"midships/cluster":"x"},"server":{"pod":{"labels":{"app.kubernetes.io/name":"x"}}}}"#,
                &[
                    "commonLabels.midships/cluster",
                    "server.pod.labels.app.kubernetes.io/name",
                ],
            ),
        ],
        ..common::LABELS_ARE_NOT_OWNED
    },
    Rule {
        sections: &[
            "commonAnnotations",
            "server.pod.annotations",
            "outside.annotations",
            "haproxy.pod.annotations",
            "haproxy.service.annotations",
            "hook.annotations",
        ],
        examples: &[
            accepted(r#"{"commonAnnotations":{"argocd.argoproj.io/sync-wave":"1"}}"#),
            refused(
                r#"{"server":{"pod":{"annotations":{"helm.sh/hook":"pre-install"}}},"outside":{"type":"NodePort","annotations":{"argocd.argoproj.io/hook":"x"}}}"#,
                &[
                    "outside.annotations.argocd.argoproj.io/hook",
                    "server.pod.annotations.helm.sh/hook",
                ],
            ),
        ],
        ..common::ANNOTATIONS_ARE_NOT_HOOKS
    },
    rules_of_servers::ENVIRONMENT_IS_DISTINCT,
    rules_of_servers::VOLUMES_ARE_DISTINCT,
    rules_of_servers::MOUNTED_VOLUMES_EXIST,
    rules_of_servers::MOUNTS_ARE_NOT_OWNED,
    rules_of_servers::NETWORK_CLIENTS_SELECT,
    super::image_rules::image_is_supported::<Values>(),
    shared_rules::TEXT_IS_PRINTABLE,
    alerts::NEED_METRICS,
    alerts::NEED_RECENT_SAMPLES,
    alerts::LABELS_ARE_FREE,
    access_rules::BUNDLED_MODULES_EXIST,
    access_rules::DISABLED_COMMANDS_ARE_OPTIONAL,
    access_rules::USERS_ARE_VALID,
    replication::CONFIRMATIONS_MATCH_ROLE,
    crate::redis::takeover::TAKEOVER_HAS_ROLE,
    schedule::RANGES_ASCEND,
    backup_rules::SCHEDULES_ASCEND,
    backup::DRILL_CAN_DECRYPT,
];

shared_rules::chart_values!(
    CHART,
    &[
        RULES,
        super::definition::RULES,
        crate::redis::definition::FAMILY_RULES
    ],
    super::risks::standalone
);

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn each_rule_names_the_paths_of_its_examples_and_no_other_rule_does() {
        crate::rules::tests::examples_hold::<Values>();
    }
}
