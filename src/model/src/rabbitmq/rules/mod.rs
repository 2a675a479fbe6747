//! The rule table of the `rabbitmq` chart.

mod access;
mod cluster;
mod configuration;
mod migration;
mod routing;
mod topology;
mod zones;

use super::values::{CHART, Values};
use crate::backup::rules as backup_rules;
use crate::definition::ServerDefinition;
use crate::model::ChartValues;
use crate::monitoring::rules as alerts;
use crate::risk::UpgradeAssessment;
use crate::rules::prelude::*;
use crate::rules::text::text_is_printable;
use crate::rules::{common, pods, schedule, shared};

/// Variables that the chart sets, or that would override its configuration.
pub(crate) const RESERVED_VARIABLES: &[&str] = &[
    "HOME",
    "RABBITMQ_NODENAME",
    "RABBITMQ_NODE_PORT",
    "RABBITMQ_DIST_PORT",
    "RABBITMQ_USE_LONGNAME",
    "RABBITMQ_MNESIA_BASE",
    "RABBITMQ_MNESIA_DIR",
    "RABBITMQ_CONFIG_FILE",
    "RABBITMQ_CONFIG_FILES",
    "RABBITMQ_ERLANG_COOKIE",
    "RABBITMQ_DEFAULT_USER",
    "RABBITMQ_DEFAULT_PASS",
    "RABBITMQ_DEFAULT_VHOST",
    "RABBITMQ_ENABLED_PLUGINS",
    "RABBITMQ_ENABLED_PLUGINS_FILE",
    "RABBITMQ_FEATURE_FLAGS",
    "RABBITMQ_VM_MEMORY_HIGH_WATERMARK",
];
const RESERVED_VOLUMES: &[&str] = &[
    "data",
    "run",
    "tmp",
    "logs",
    "configuration",
    "agent",
    "credentials",
    "certificates",
];
const RESERVED_MOUNTS: &[&str] = &[
    "/var/lib/rabbitmq",
    "/var/log/rabbitmq",
    "/run/midships",
    "/tmp",
    "/etc/rabbitmq",
    "/etc/rabbitmq-tls",
];

pub(super) const RULES: &[Rule] = &[
    cluster::REPLICAS_ARE_ODD,
    zones::MAJORITY_SURVIVES,
    zones::QUEUES_SURVIVE,
    cluster::CLUSTER_NEEDS_PERSISTENT_VOLUMES,
    cluster::VOLUME_EXCEEDS_FREE_LIMIT,
    cluster::WATERMARK_EXCEEDS_IDLE_MEMORY,
    cluster::KHEPRI_NEEDS_VERSION_4,
    cluster::IMAGE_MATCHES_VERSION,
    cluster::CLIENT_VERIFICATION_NEEDS_TLS,
    cluster::NODE_PORTS_ARE_VALID,
    cluster::DEADLINE_COVERS_ESTIMATE,
    cluster::NAMES_FIT,
    configuration::CONFIGURATION_IS_NOT_OWNED,
    configuration::CONFIGURATION_KEYS_EXIST,
    configuration::CONFIGURATION_HAS_VALUES,
    configuration::PLUGINS_EXIST,
    topology::TOPOLOGY_ENTRIES_ARE_UNIQUE,
    topology::VHOSTS_ARE_DECLARED,
    topology::USERS_ARE_DECLARED,
    topology::BINDING_ENDS_ARE_DECLARED,
    topology::USERNAMES_ARE_NOT_RESERVED,
    topology::NAMES_ARE_NOT_RESERVED,
    topology::ARGUMENTS_ARE_INTEGERS,
    topology::QUEUE_TYPE_IS_CONSISTENT,
    topology::POLICY_KEYS_ARE_VALID,
    topology::UPSTREAMS_ARE_DECLARED,
    topology::TOPOLOGY_PLUGINS_ARE_ENABLED,
    routing::DELIVERY_LIMIT_APPLIES,
    routing::DEAD_LETTERS_HAVE_A_TARGET,
    routing::SHOVELS_HAVE_A_DESTINATION,
    migration::HAS_SHOVELS,
    migration::HAS_CA,
    migration::KEEPS_VOLUMES,
    access::HOOK_CAN_LOG_IN,
    access::SECRET_SETTINGS_ARE_VALID,
    access::USERS_HAVE_ONE_LOGIN,
    access::DEFINITIONS_HAVE_ONE_SOURCE,
    access::INTER_NODE_TLS_HAS_CERTIFICATES,
    Rule {
        examples: &[
            accepted(r#"{"tls":{"secretName":"tls","enforced":true}}"#),
            refused(r#"{"tls":{"enforced":true}}"#, &["tls.secretName"]),
        ],
        ..common::TLS_HAS_CERTIFICATES
    },
    shared::release_name_makes_services(&[
        named("orders-1", "{}", &[]),
        named("shop.orders", "{}", &["Release.Name"]),
    ]),
    shared::requests_are_within_limits(
        &["server", "agent", "hook"],
        &[
            accepted(r#"{"server":{"resources":{"requests":{"memory":"1Gi"}}}}"#),
            refused(
                r#"{"server":{"resources":{"requests":{"memory":"2Gi"}}}}"#,
                &["server.resources.requests.memory"],
            ),
        ],
    ),
    Rule {
        sections: &[
            "commonLabels",
            "persistence.storage.labels",
            "server.pod.labels",
            "metrics.serviceMonitor.labels",
            "hook.labels",
        ],
        examples: &[
            accepted(r#"{"commonLabels":{"team":"orders"}}"#),
            refused(
                r#"{"commonLabels":{"midships/cluster":"a"}}"#,
                &["commonLabels.midships/cluster"],
            ),
        ],
        ..common::LABELS_ARE_NOT_OWNED
    },
    Rule {
        sections: &[
            "commonAnnotations",
            "server.pod.annotations",
            "outside.annotations",
            "ingress.annotations",
            "hook.annotations",
        ],
        examples: &[
            accepted(r#"{"commonAnnotations":{"team":"orders"}}"#),
            refused(
                r#"{"commonAnnotations":{"helm.sh/hook":"test"}}"#,
                &["commonAnnotations.helm.sh/hook"],
            ),
        ],
        ..common::ANNOTATIONS_ARE_NOT_HOOKS
    },
    Rule {
        examples: &[
            accepted(r#"{"networkPolicy":{"clients":[{"pods":{"a":"b"}}]}}"#),
            refused(
                r#"{"networkPolicy":{"clients":[{}]}}"#,
                &["networkPolicy.clients[0]"],
            ),
        ],
        ..common::NETWORK_CLIENTS_SELECT
    },
    pods::environment_is_distinct!(
        "each name once, with value or valueFrom, and no variable that overrides the node \
        name, ports, directories, credentials or configuration",
        &["server"],
        &[
            accepted(r#"{"server":{"pod":{"env":[{"name":"TZ","value":"UTC"}]}}}"#),
            refused(
                r#"{"server":{"pod":{"env":[{"name":"RABBITMQ_NODENAME","value":"a"}]}}}"#,
                &["server.pod.env[0]"],
            ),
        ],
        ITEM_NAME.is_in(RESERVED_VARIABLES)
    ),
    pods::volumes_are_distinct!(
        RESERVED_VOLUMES,
        &["server"],
        &[
            accepted(r#"{"server":{"pod":{"volumes":[{"name":"a","emptyDir":{}}]}}}"#),
            refused(
                r#"{"server":{"pod":{"volumes":[{"name":"data","emptyDir":{}}]}}}"#,
                &["server.pod.volumes[0]"],
            ),
        ]
    ),
    Rule {
        sections: &["server"],
        examples: &[
            accepted(EXTRA_MOUNT),
            refused(
                r#"{"server":{"pod":{"volumeMounts":[{"name":"a","mountPath":"/a"}]}}}"#,
                &["server.pod.volumeMounts[0]"],
            ),
        ],
        ..pods::MOUNTED_VOLUMES_EXIST
    },
    pods::mounts_are_not_owned!(
        RESERVED_MOUNTS,
        &["server"],
        &[
            accepted(EXTRA_MOUNT),
            refused(
                r#"{"server":{"pod":{"volumes":[{"name":"a","emptyDir":{}}],
                "volumeMounts":[{"name":"a","mountPath":"/etc/rabbitmq/"}]}}}"#,
                &["server.pod.volumeMounts[0]"],
            ),
        ]
    ),
    text_is_printable(&[
        accepted(r#"{"tuning":{"configuration":{"cluster_name":"订单"}}}"#),
        refused(
            r#"{"tuning":{"configuration":{"heartbeat":"1\u0085default_user = a"}}}"#,
            &["tuning.configuration.heartbeat"],
        ),
    ]),
    alerts::NEED_METRICS,
    alerts::NEED_RECENT_SAMPLES,
    alerts::LABELS_ARE_FREE,
    backup_rules::SCHEDULES_ASCEND,
    schedule::RANGES_ASCEND,
];

const EXTRA_MOUNT: &str = r#"{"server":{"pod":{"volumes":[{"name":"a","emptyDir":{}}],
    "volumeMounts":[{"name":"a","mountPath":"/a"}]}}}"#;

impl ChartValues for Values {
    const CHART: &'static str = CHART;
    const RULES: &'static [&'static [Rule]] = &[RULES, super::definition::RULES];
    const ADVISORIES: &'static [Rule] = &[access::INGRESS_HAS_TLS];
    const SERVERS: Option<&'static ServerDefinition> = Some(&super::definition::SERVERS);

    fn helper(&self, name: &str) -> Option<u64> {
        cluster::helpers(self, name)
    }

    fn managed_keys() -> Vec<(String, String)> {
        super::configuration::REPLACEMENTS
            .iter()
            .map(|(key, field)| (format!("tuning.configuration.{key}"), (*field).to_owned()))
            .collect()
    }

    fn setting_keys() -> Vec<String> {
        let lists = [
            super::configuration::SECTIONS,
            super::configuration::RESERVED,
        ];
        let keys = lists.into_iter().flat_map(str::split_whitespace);
        keys.map(|key| format!("tuning.configuration.{key}"))
            .collect()
    }

    fn assess(&self, new: &Self, assessment: &mut UpgradeAssessment) {
        super::risks::assess(self, new, assessment);
    }

    fn estimate(&self, _: &[String]) -> Option<u32> {
        Some(self.estimate_seconds())
    }
}
