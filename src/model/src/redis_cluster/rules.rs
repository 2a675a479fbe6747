//! The rule table of the chart `redis-cluster`.

use super::shards::{MOST_REPLICAS, MOST_SHARDS};
use super::{CHART, DATABASES, Values};
use crate::backup::rules as backup_rules;
use crate::fields::network::LAST_NODE_PORT;
use crate::monitoring::rules as alerts;
use crate::redis::features::HAS_HOSTNAMES;
use crate::redis::shared_rules::{self, VOLUME_PERSISTS, anti_affinity_has_nodes};
use crate::redis::{access_rules, backup, rules_of_servers};
use crate::rules::prelude::*;
use crate::rules::shared::LONGEST_STATEFUL_SET;
use crate::rules::{common, schedule};

const REPLICAS: Int = int("shards.replicasPerShard");
const ON_SCALE_IN: Text = text("persistence.storage.onScaleIn");
const HAS_LOAD_BALANCERS: Bool = is_set("outside.loadBalancers");
const HAS_NODE_PORTS: Bool = is_set("outside.nodePorts");
const HAS_PLAINTEXT: Bool = is_set("tls.enforced").not();
const HAS_TLS: Bool = is_set("tls.secretName");

/// The distance from the first server's node port to the last server's.
const SPAN: Int = int("shards.count")
    .minus(&number(1))
    .times(&number(MOST_REPLICAS as u64 + 1))
    .plus(&REPLICAS);
/// The first node port of the range being checked. `{section}` is a field name such as
/// `firstBusNodePort`.
const FIRST: Int = int("outside.{section}");
const LAST: Int = FIRST.plus(&SPAN);
const IS_BUS: Bool = SECTION.is("firstBusNodePort");
const IS_USED: Bool = any(&[
    IS_BUS,
    SECTION.is("firstNodePort").select(&HAS_PLAINTEXT, &HAS_TLS),
]);
const OVERLAPS_PLAINTEXT: Bool = FIRST.distance(&int("outside.firstNodePort")).at_most(&SPAN);
const OVERLAPS_TLS: Bool = FIRST
    .distance(&int("outside.firstTlsNodePort"))
    .at_most(&SPAN);
const REPORT_RANGE: RuleStatement = report("outside.{section}", message!("{} to {}", FIRST, LAST));

/// The chart's cross-field validation rules, which run both in Rust and in its Helm templates.
pub(crate) const RULES: &[Rule] = &[
    Rule {
        id: "servers-know-themselves",
        allowed: "StorageClass or HostPath, because nodes.conf must survive pod recreation",
        hint: "set persistence.storage.mode to StorageClass; without persistence, a small persistence.storage.size is enough",
        check: VOLUME_PERSISTS,
        sections: &["persistence"],
        examples: &[
            accepted(r#"{"persistence":{"mode":"None","storage":{"size":"64Mi"}}}"#),
            accepted(r#"{"persistence":{"storage":{"mode":"HostPath","hostPath":"/srv"}}}"#),
            refused(
                r#"{"persistence":{"mode":"None","storage":{"mode":"EmptyDir"}}}"#,
                &["persistence.storage.mode"],
            ),
        ],
    },
    Rule {
        id: "replicas-have-other-nodes",
        allowed: "Soft or None when shards have replicas and the node selector matches a single node",
        hint: "set shards.antiAffinity to Soft, or widen server.pod.nodeSelector; otherwise the replicas stay Pending",
        check: group(&[anti_affinity_has_nodes!(
            "shards.antiAffinity",
            "server.pod.nodeSelector"
        )])
        .when(&[REPLICAS.is_set()])
        .because(&["shards.replicasPerShard"]),
        sections: &[""],
        examples: &[
            accepted(
                r#"{"shards":{"antiAffinity":"Hard","replicasPerShard":0},"server":{"pod":{"nodeSelector":{"kubernetes.io/hostname":"one"}}}}"#,
            ),
            refused(
                r#"{"shards":{"antiAffinity":"Hard"},"server":{"pod":{"nodeSelector":{"kubernetes.io/hostname":"one"}}}}"#,
                &["shards.antiAffinity"],
            ),
        ],
    },
    Rule {
        id: "volumes-are-kept-alike",
        allowed: "the same as persistence.storage.onUninstall",
        hint: "set persistence.storage.onScaleIn and persistence.storage.onUninstall to the same value; scale-in deletes a shard's StatefulSet, just as uninstall does",
        check: reject(ON_SCALE_IN)
            .when(&[
                text("persistence.storage.mode").is("StorageClass"),
                ON_SCALE_IN
                    .equals(&text("persistence.storage.onUninstall"))
                    .not(),
            ])
            .because(&["persistence.storage.onUninstall"]),
        sections: &[""],
        examples: &[
            accepted(
                r#"{"persistence":{"storage":{"onScaleIn":"Delete","onUninstall":"Delete"}}}"#,
            ),
            refused(
                r#"{"persistence":{"storage":{"onScaleIn":"Delete"}}}"#,
                &["persistence.storage.onScaleIn"],
            ),
        ],
    },
    Rule {
        id: "cluster-has-one-database",
        allowed: "1",
        hint: "remove tuning.databases; Redis Cluster supports only database 0",
        check: reject(int("tuning.databases")).when(&[int("tuning.databases")
            .equals(&number(DATABASES as u64))
            .not()]),
        sections: &[""],
        examples: &[
            accepted(r#"{"tuning":{"databases":1}}"#),
            refused(r#"{"tuning":{"databases":16}}"#, &["tuning.databases"]),
        ],
    },
    rules_of_servers::MEMORY_FITS,
    rules_of_servers::VOLUME_HOLDS_DATA,
    rules_of_servers::GRACE_PERIOD_COVERS_STOP,
    rules_of_servers::status_port_is_free(&["server"]),
    rules_of_servers::deadline_covers_estimate(&[
        accepted(r#"{"hook":{"deadlineSeconds":3105}}"#),
        refused(
            r#"{"hook":{"deadlineSeconds":3104}}"#,
            &["hook.deadlineSeconds"],
        ),
        refused(
            r#"{"shards":{"count":4},"hook":{"deadlineSeconds":3105}}"#,
            &["hook.deadlineSeconds"],
        ),
    ]),
    rules_of_servers::THREADS_ARE_OF_VERSION_6,
    rules_of_servers::TLS_IS_OF_VERSION_6,
    rules_of_servers::TLS_HAS_CERTIFICATES,
    Rule {
        id: "load-balancers-need-names",
        allowed: "false on versions before 7.0, which cannot redirect clients by host name",
        hint: "use outside.nodePorts instead, or set version to Redis 7.0 or newer",
        check: reject(HAS_LOAD_BALANCERS)
            .when(&[HAS_LOAD_BALANCERS, HAS_HOSTNAMES.not()])
            .because(&["version"]),
        sections: &[""],
        examples: &[
            accepted(r#"{"outside":{"loadBalancers":true}}"#),
            accepted(r#"{"version":"Valkey 9.1","outside":{"loadBalancers":true}}"#),
            refused(
                r#"{"version":"Redis 6.2","outside":{"loadBalancers":true}}"#,
                &["outside.loadBalancers"],
            ),
        ],
    },
    Rule {
        id: "servers-are-reached-in-one-way",
        allowed: "false while outside.loadBalancers is true, because a server advertises only one endpoint",
        hint: "enable either outside.loadBalancers or outside.nodePorts",
        check: reject(HAS_NODE_PORTS)
            .when(&[HAS_LOAD_BALANCERS, HAS_NODE_PORTS])
            .because(&["outside.loadBalancers"]),
        sections: &[""],
        examples: &[
            accepted(r#"{"outside":{"nodePorts":true}}"#),
            refused(
                r#"{"outside":{"loadBalancers":true,"nodePorts":true}}"#,
                &["outside.nodePorts"],
            ),
        ],
    },
    Rule {
        id: "node-ports-reach-the-last-server",
        allowed: "a port range, five ports per shard, that ends at 32767 or lower",
        hint: "choose a lower first port, or lower shards.count",
        check: REPORT_RANGE
            .when(&[
                HAS_NODE_PORTS,
                IS_USED,
                LAST.above(&number(LAST_NODE_PORT as u64)),
            ])
            .because(&["outside.nodePorts", "shards.count"]),
        sections: &["firstNodePort", "firstTlsNodePort", "firstBusNodePort"],
        examples: &[
            accepted(r#"{"outside":{"nodePorts":true,"firstBusNodePort":32756}}"#),
            accepted(r#"{"outside":{"firstNodePort":32767}}"#),
            accepted(r#"{"outside":{"nodePorts":true,"firstTlsNodePort":32767}}"#),
            refused(
                r#"{"outside":{"nodePorts":true,"firstBusNodePort":32757}}"#,
                &["outside.firstBusNodePort"],
            ),
            refused(
                r#"{"outside":{"nodePorts":true,"firstNodePort":32697},"shards":{"count":15}}"#,
                &["outside.firstNodePort"],
            ),
            refused(
                r#"{"outside":{"nodePorts":true,"firstTlsNodePort":32757},"tls":{"secretName":"orders-tls"}}"#,
                &["outside.firstTlsNodePort"],
            ),
        ],
    },
    Rule {
        id: "node-ports-of-servers-differ",
        allowed: "client, TLS and cluster bus port ranges that do not overlap; each has five ports per shard",
        hint: "set outside.firstNodePort, outside.firstTlsNodePort and outside.firstBusNodePort further apart",
        check: REPORT_RANGE
            .when(&[
                HAS_NODE_PORTS,
                IS_USED,
                any(&[
                    all(&[HAS_PLAINTEXT, OVERLAPS_PLAINTEXT]),
                    all(&[IS_BUS, HAS_TLS, OVERLAPS_TLS]),
                ]),
            ])
            .because(&["outside.nodePorts", "outside.firstNodePort", "shards.count"]),
        sections: &["firstTlsNodePort", "firstBusNodePort"],
        examples: &[
            accepted(
                r#"{"outside":{"nodePorts":true},"shards":{"count":64,"replicasPerShard":4},"hook":{"deadlineSeconds":0}}"#,
            ),
            accepted(r#"{"outside":{"nodePorts":true,"firstBusNodePort":30012}}"#),
            accepted(r#"{"outside":{"firstBusNodePort":30000}}"#),
            accepted(
                r#"{"outside":{"nodePorts":true,"firstBusNodePort":30000},"tls":{"secretName":"orders-tls","enforced":true}}"#,
            ),
            refused(
                r#"{"outside":{"nodePorts":true,"firstBusNodePort":30011}}"#,
                &["outside.firstBusNodePort"],
            ),
            refused(
                r#"{"outside":{"nodePorts":true,"firstNodePort":30020,"firstTlsNodePort":30009,"firstBusNodePort":30019},"tls":{"secretName":"orders-tls"}}"#,
                &["outside.firstBusNodePort", "outside.firstTlsNodePort"],
            ),
        ],
    },
    rules_of_servers::CONFIGURATION_IS_NOT_OWNED,
    shared_rules::RELEASE_NAME_MAKES_SERVICES,
    Rule {
        id: "names-fit",
        allowed: "StatefulSet names of at most 52 characters",
        hint: "choose a shorter release name; the suffix -redis-cluster is omitted if the name already contains redis-cluster",
        check: common::name_fits!(
            message!("{}-shard-{}", FULL_NAME, number(MOST_SHARDS as u64 - 1)),
            LONGEST_STATEFUL_SET
        ),
        sections: &[""],
        examples: &[
            named("twenty-nine-characters-123456", "{}", &[]),
            named("thirty-characters-123456789-12", "{}", &["Release.Name"]),
            named("redis-cluster-of-forty-three-characters-123", "{}", &[]),
        ],
    },
    rules_of_servers::REQUESTS_ARE_WITHIN_LIMITS,
    rules_of_servers::LABELS_ARE_NOT_OWNED,
    Rule {
        sections: &[
            "commonAnnotations",
            "server.pod.annotations",
            "outside.annotations",
            "hook.annotations",
        ],
        examples: &[
            accepted(r#"{"commonAnnotations":{"argocd.argoproj.io/sync-wave":"1"}}"#),
            refused(
                r#"{"server":{"pod":{"annotations":{"helm.sh/hook":"pre-install"}}},"outside":{"nodePorts":true,"annotations":{"argocd.argoproj.io/hook":"x"}}}"#,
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
    crate::redis::image_rules::image_is_supported::<Values>(),
    shared_rules::TEXT_IS_PRINTABLE,
    alerts::NEED_METRICS,
    alerts::NEED_RECENT_SAMPLES,
    alerts::LABELS_ARE_FREE,
    access_rules::BUNDLED_MODULES_EXIST,
    access_rules::DISABLED_COMMANDS_ARE_OPTIONAL,
    access_rules::USERS_ARE_VALID,
    super::zone_rules::MAJORITY_SURVIVES,
    super::zone_rules::SHARDS_SURVIVE,
    schedule::RANGES_ASCEND,
    backup_rules::SCHEDULES_ASCEND,
    backup::DRILL_CAN_DECRYPT,
    backup::WRITE_PAUSE_IS_POSSIBLE,
];

const EXPOSED_BUS_HAS_TLS: Rule = Rule {
    id: "exposed-bus-has-tls",
    allowed: "NodePorts with TLS, because anyone who reaches a plaintext cluster bus can join the cluster",
    hint: "set tls.secretName, or firewall the bus NodePorts and set outside.allowPlaintextBus to true",
    check: report("outside.nodePorts", literal("true without tls.secretName")).when(&[
        HAS_NODE_PORTS,
        HAS_TLS.not(),
        is_set("outside.allowPlaintextBus").not(),
    ]),
    sections: &[""],
    examples: &[
        accepted(r#"{"outside":{"nodePorts":true},"tls":{"secretName":"tls"}}"#),
        accepted(r#"{"outside":{"nodePorts":true,"allowPlaintextBus":true}}"#),
        refused(r#"{"outside":{"nodePorts":true}}"#, &["outside.nodePorts"]),
    ],
};

shared_rules::chart_values!(
    CHART,
    &[
        RULES,
        super::definition::RULES,
        crate::redis::definition::FAMILY_RULES,
        super::standby_rules::RULES
    ],
    super::risks::assess,
    EXPOSED_BUS_HAS_TLS
);

#[cfg(test)]
mod tests {
    #[test]
    fn each_rule_names_the_paths_of_its_examples_and_no_other_rule_does() {
        crate::rules::tests::examples_hold::<super::Values>();
    }
}
