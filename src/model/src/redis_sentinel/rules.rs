//! The rule table of the chart `redis-sentinel`.

use super::outside::NODE_PORTS;
use super::site_rules::{MIN_REPLICAS, QUORUM, REPLICAS, SENTINELS};
use super::{CHART, Values};
use crate::backup::rules as backup_rules;
use crate::monitoring::rules as alerts;
use crate::redis::shared_rules::{
    self, HAPROXY_HAS_NODE_PORTS, HAPROXY_PORT, HAPROXY_TLS_PORT, VOLUME_PERSISTS,
    anti_affinity_has_nodes, port_differs,
};
use crate::redis::{access_rules, backup, replication, rules_of_servers};
use crate::rules::prelude::*;
use crate::rules::shared::{self, LONGEST_STATEFUL_SET};
use crate::rules::{common, schedule};

const HAPROXY_PORTS: &[&str] = &[
    "haproxy.service.nodePort",
    "haproxy.service.tlsNodePort",
    "haproxy.service.readNodePort",
    "haproxy.service.readTlsNodePort",
];
const READ_PORT: Int = int("haproxy.service.readNodePort");
const READ_TLS_PORT: Int = int("haproxy.service.readTlsNodePort");
const FIRST_POD_PORT: Int = int("outside.firstNodePort");

/// The chart's cross-field validation rules, which run both in Rust and in its Helm templates.
pub(crate) const RULES: &[Rule] = &[
    Rule {
        id: "sentinels-are-odd",
        allowed: "an odd number",
        hint: "raise or lower sentinels.count by one; an even count tolerates no additional failure",
        check: reject(SENTINELS).when(&[SENTINELS.is_even()]),
        sections: &[""],
        examples: &[
            accepted(r#"{"sentinels":{"count":5}}"#),
            refused(r#"{"sentinels":{"count":4}}"#, &["sentinels.count"]),
        ],
    },
    Rule {
        id: "quorum-is-of-sentinels",
        allowed: "0, or at most sentinels.count",
        hint: "set sentinels.quorum to 0 to use a majority",
        check: report("sentinels.quorum", message!("{} of {}", QUORUM, SENTINELS))
            .when(&[QUORUM.above(&SENTINELS)])
            .because(&["sentinels.count"]),
        sections: &[""],
        examples: &[
            accepted(r#"{"sentinels":{"count":5,"quorum":5}}"#),
            refused(r#"{"sentinels":{"quorum":4}}"#, &["sentinels.quorum"]),
        ],
    },
    Rule {
        id: "replicas-for-a-write-exist",
        allowed: "at most servers.replicas",
        hint: "lower servers.minReplicas or raise servers.replicas; if they are equal, writes are rejected while a replica restarts",
        check: report(
            "servers.minReplicas",
            message!("{} of {}", MIN_REPLICAS, REPLICAS),
        )
        .when(&[MIN_REPLICAS.above(&REPLICAS)])
        .because(&["servers.replicas"]),
        sections: &[""],
        examples: &[
            accepted(r#"{"servers":{"replicas":1}}"#),
            refused(r#"{"servers":{"minReplicas":3}}"#, &["servers.minReplicas"]),
        ],
    },
    Rule {
        id: "strict-anti-affinity-has-nodes",
        allowed: "Soft or None when the node selector matches a single node",
        hint: "set antiAffinity to Soft, or widen the nodeSelector; otherwise all pods but one stay Pending",
        check: group(&[
            anti_affinity_has_nodes!("servers.antiAffinity", "server.pod.nodeSelector"),
            anti_affinity_has_nodes!("sentinels.pod.antiAffinity", "sentinels.pod.nodeSelector"),
        ]),
        sections: &[""],
        examples: &[
            accepted(
                r#"{"servers":{"antiAffinity":"Hard"},"server":{"pod":{"nodeSelector":{"disk":"fast"}}}}"#,
            ),
            refused(
                r#"{"servers":{"antiAffinity":"Hard"},"server":{"pod":{"nodeSelector":{"kubernetes.io/hostname":"one"}}}}"#,
                &["servers.antiAffinity"],
            ),
            refused(
                r#"{"sentinels":{"pod":{"antiAffinity":"Hard","nodeSelector":{"kubernetes.io/hostname":"one"}}}}"#,
                &["sentinels.pod.antiAffinity"],
            ),
        ],
    },
    Rule {
        id: "sentinels-remember",
        allowed: "StorageClass or HostPath, because a Sentinel's votes must survive pod recreation",
        hint: "set sentinels.storage.mode to StorageClass; the smallest volume is enough",
        check: VOLUME_PERSISTS,
        sections: &["sentinels"],
        examples: &[
            accepted(r#"{"sentinels":{"storage":{"mode":"HostPath","hostPath":"/srv"}}}"#),
            refused(
                r#"{"sentinels":{"storage":{"mode":"EmptyDir"}}}"#,
                &["sentinels.storage.mode"],
            ),
        ],
    },
    rules_of_servers::MEMORY_FITS,
    rules_of_servers::VOLUME_HOLDS_DATA,
    rules_of_servers::GRACE_PERIOD_COVERS_STOP,
    rules_of_servers::status_port_is_free(&["server", "sentinels"]),
    rules_of_servers::deadline_covers_estimate(&[
        accepted(r#"{"hook":{"deadlineSeconds":1956}}"#),
        refused(
            r#"{"hook":{"deadlineSeconds":1955}}"#,
            &["hook.deadlineSeconds"],
        ),
        refused(
            r#"{"sentinels":{"count":5},"hook":{"deadlineSeconds":1956}}"#,
            &["hook.deadlineSeconds"],
        ),
    ]),
    rules_of_servers::THREADS_ARE_OF_VERSION_6,
    rules_of_servers::TLS_IS_OF_VERSION_6,
    rules_of_servers::TLS_HAS_CERTIFICATES,
    rules_of_servers::CONFIGURATION_IS_NOT_OWNED,
    shared_rules::RELEASE_NAME_MAKES_SERVICES,
    Rule {
        id: "names-fit",
        allowed: "StatefulSet names of at most 52 characters",
        hint: "choose a shorter release name; the suffix -redis-sentinel is omitted if the name already contains redis-sentinel",
        check: common::name_fits!(message!("{}-sentinel", FULL_NAME), LONGEST_STATEFUL_SET),
        sections: &[""],
        examples: &[
            named("twenty-eight-characters-1234", "{}", &[]),
            named("twenty-nine-characters-123456", "{}", &["Release.Name"]),
            named("redis-sentinel-of-forty-three-characters-12", "{}", &[]),
        ],
    },
    Rule {
        id: "node-ports-are-ports-of-nodes",
        allowed: "0, or a port from 30000 to 32767",
        hint: "set the port to 0 to let Kubernetes assign one",
        check: reject(common::PORT)
            .when(&[HAPROXY_HAS_NODE_PORTS, common::IS_BELOW_NODE_PORTS])
            .because(&["haproxy.enabled", "haproxy.service.type"]),
        sections: HAPROXY_PORTS,
        examples: &[
            accepted(
                r#"{"haproxy":{"enabled":true,"service":{"type":"NodePort","nodePort":30000}}}"#,
            ),
            accepted(r#"{"haproxy":{"enabled":true,"service":{"nodePort":80}}}"#),
            accepted(r#"{"haproxy":{"service":{"type":"NodePort","nodePort":80}}}"#),
            refused(
                r#"{"haproxy":{"enabled":true,"service":{"type":"NodePort","nodePort":29999,"tlsNodePort":1,"readNodePort":80,"readTlsNodePort":443}}}"#,
                &[
                    "haproxy.service.nodePort",
                    "haproxy.service.readNodePort",
                    "haproxy.service.readTlsNodePort",
                    "haproxy.service.tlsNodePort",
                ],
            ),
        ],
    },
    Rule {
        id: "node-ports-differ",
        allowed: "0, or a port that no other NodePort field uses",
        hint: "choose another port, or set it to 0 to let Kubernetes assign one",
        check: group(&[
            port_differs!(HAPROXY_TLS_PORT, HAPROXY_PORT),
            port_differs!(READ_PORT, HAPROXY_PORT, HAPROXY_TLS_PORT),
            port_differs!(READ_TLS_PORT, HAPROXY_PORT, HAPROXY_TLS_PORT, READ_PORT),
        ])
        .when(&[HAPROXY_HAS_NODE_PORTS])
        .because(&["haproxy.service.type"]),
        sections: &[""],
        examples: &[
            accepted(
                r#"{"haproxy":{"enabled":true,"service":{"type":"NodePort","nodePort":30001,"readNodePort":30002}}}"#,
            ),
            accepted(r#"{"haproxy":{"enabled":true,"service":{"type":"NodePort"}}}"#),
            refused(
                r#"{"haproxy":{"enabled":true,"service":{"type":"NodePort","nodePort":30001,"tlsNodePort":30001,"readNodePort":30002,"readTlsNodePort":30002}}}"#,
                &[
                    "haproxy.service.readTlsNodePort",
                    "haproxy.service.tlsNodePort",
                ],
            ),
            refused(
                r#"{"haproxy":{"enabled":true,"service":{"type":"NodePort","nodePort":30001,"readNodePort":30001}}}"#,
                &["haproxy.service.readNodePort"],
            ),
        ],
    },
    Rule {
        id: "node-ports-are-not-those-of-pods",
        allowed: "0, or a port outside the 20 ports that start at outside.firstNodePort",
        hint: "choose another port, or change outside.firstNodePort",
        check: reject(common::PORT)
            .when(&[
                HAPROXY_HAS_NODE_PORTS,
                text("outside.type").is("NodePort"),
                common::PORT.at_least(&FIRST_POD_PORT),
                common::PORT.below(&FIRST_POD_PORT.plus(&number(NODE_PORTS as u64))),
            ])
            .because(&[
                "haproxy.enabled",
                "haproxy.service.type",
                "outside.type",
                "outside.firstNodePort",
            ]),
        sections: HAPROXY_PORTS,
        examples: &[
            accepted(
                r#"{"outside":{"type":"NodePort"},"haproxy":{"enabled":true,"service":{"type":"NodePort","nodePort":30020}}}"#,
            ),
            refused(
                r#"{"outside":{"type":"NodePort"},"haproxy":{"enabled":true,"service":{"type":"NodePort","nodePort":30000,"tlsNodePort":30001,"readNodePort":30010,"readTlsNodePort":30019}}}"#,
                &[
                    "haproxy.service.nodePort",
                    "haproxy.service.readNodePort",
                    "haproxy.service.readTlsNodePort",
                    "haproxy.service.tlsNodePort",
                ],
            ),
        ],
    },
    shared::requests_are_within_limits(
        &["server", "sentinels", "haproxy", "metrics", "hook"],
        &[
            accepted(
                r#"{"sentinels":{"resources":{"requests":{"cpu":2},"limits":{"cpu":"2000m"}}}}"#,
            ),
            refused(
                r#"{"server":{"resources":{"requests":{"cpu":3},"limits":{"cpu":"2500m"}}},"sentinels":{"resources":{"requests":{"memory":"3Gi"}}}}"#,
                &[
                    "sentinels.resources.requests.memory",
                    "server.resources.requests.cpu",
                ],
            ),
        ],
    ),
    Rule {
        sections: &[
            "commonLabels",
            "persistence.storage.labels",
            "sentinels.storage.labels",
            "server.pod.labels",
            "sentinels.pod.labels",
            "haproxy.pod.labels",
            "metrics.serviceMonitor.labels",
            "hook.labels",
        ],
        examples: &[
            accepted(
                r#"{"commonLabels":{"team":"orders"},"sentinels":{"pod":{"labels":{"a":"b"}}}}"#,
            ),
            refused(
                r#"{"commonLabels":{"midships/cluster":"x"},"sentinels":{"pod":{"labels":{"midships/component":"x"}}}}"#,
                &[
                    "commonLabels.midships/cluster",
                    "sentinels.pod.labels.midships/component",
                ],
            ),
        ],
        ..common::LABELS_ARE_NOT_OWNED
    },
    Rule {
        sections: &[
            "commonAnnotations",
            "server.pod.annotations",
            "sentinels.pod.annotations",
            "haproxy.pod.annotations",
            "haproxy.service.annotations",
            "outside.annotations",
            "hook.annotations",
        ],
        examples: &[
            accepted(r#"{"commonAnnotations":{"argocd.argoproj.io/sync-wave":"1"}}"#),
            refused(
                r#"{"sentinels":{"pod":{"annotations":{"helm.sh/hook":"pre-install"}}}}"#,
                &["sentinels.pod.annotations.helm.sh/hook"],
            ),
        ],
        ..common::ANNOTATIONS_ARE_NOT_HOOKS
    },
    rules_of_servers::ENVIRONMENT_IS_DISTINCT,
    rules_of_servers::VOLUMES_ARE_DISTINCT,
    rules_of_servers::MOUNTED_VOLUMES_EXIST,
    rules_of_servers::MOUNTS_ARE_NOT_OWNED,
    rules_of_servers::NETWORK_CLIENTS_SELECT,
    crate::redis::image_rules::image_is_supported::<Values>(),
    shared_rules::TEXT_IS_PRINTABLE,
    alerts::NEED_METRICS,
    alerts::NEED_RECENT_SAMPLES,
    alerts::LABELS_ARE_FREE,
    access_rules::BUNDLED_MODULES_EXIST,
    access_rules::DISABLED_COMMANDS_ARE_OPTIONAL,
    access_rules::USERS_ARE_VALID,
    replication::CONFIRMATIONS_MATCH_ROLE,
    crate::redis::takeover::TAKEOVER_HAS_ROLE,
    super::site_rules::MAJORITY_SURVIVES,
    super::site_rules::WRITES_SURVIVE,
    super::site_rules::SITES_NEED_HOST_NAMES,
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
    super::risks::assess
);

#[cfg(test)]
mod tests {
    #[test]
    fn each_rule_names_the_paths_of_its_examples_and_no_other_rule_does() {
        crate::rules::tests::examples_hold::<super::Values>();
    }
}
