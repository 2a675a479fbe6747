//! The rule table of the `rabbitmq` chart. Each rule exists in Rust and as a Helm template, and its examples test both.

mod access;
mod cluster;
mod configuration;
mod routing;
mod topology;
mod zones;

use super::values::Values;
use crate::backup::rules as backup_rules;
use crate::monitoring::rules as alerts;
use crate::rules::shared::{self, accepted, named, refused};
use crate::rules::text::text_is_printable;
use crate::rules::{Rule, pods, schedule};

/// Variables that the chart sets, or that would override its configuration.
pub const RESERVED_VARIABLES: &[&str] = &[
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

pub(super) const RULES: &[Rule<Values>] = &[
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
    access::HOOK_CAN_LOG_IN,
    access::SECRET_SETTINGS_ARE_VALID,
    access::USERS_HAVE_ONE_LOGIN,
    access::DEFINITIONS_HAVE_ONE_SOURCE,
    access::INTER_NODE_TLS_HAS_CERTIFICATES,
    shared::tls_has_certificates(
        |subject| {
            let tls = &subject.values.tls;
            shared::enforced_without(&tls.secret_name, "tls", tls.enforced)
        },
        &[
            accepted(r#"{"tls":{"secretName":"tls","enforced":true}}"#),
            refused(r#"{"tls":{"enforced":true}}"#, &["tls.secretName"]),
        ],
    ),
    shared::release_name_makes_services(&[
        named("orders-1", "{}", &[]),
        named("shop.orders", "{}", &["Release.Name"]),
    ]),
    shared::requests_are_within_limits(
        |subject| {
            [
                shared::above_limits("server", &subject.values.server.resources),
                shared::above_limits("agent", &subject.values.agent.resources),
                shared::above_limits("hook", &subject.values.hook.resources),
            ]
            .concat()
        },
        &["server", "agent", "hook"],
        &[
            accepted(r#"{"server":{"resources":{"requests":{"memory":"1Gi"}}}}"#),
            refused(
                r#"{"server":{"resources":{"requests":{"memory":"2Gi"}}}}"#,
                &["server.resources.requests.memory"],
            ),
        ],
    ),
    shared::labels_are_not_owned(
        |subject| {
            let values = subject.values;
            shared::owned_labels(&[
                ("commonLabels", &values.common_labels),
                ("server.pod.labels", &values.server.pod.labels),
                (
                    "metrics.serviceMonitor.labels",
                    &values.metrics.service_monitor.labels,
                ),
                ("hook.labels", &values.hook.labels),
            ])
        },
        &[
            "commonLabels",
            "server.pod.labels",
            "metrics.serviceMonitor.labels",
            "hook.labels",
        ],
        &[
            accepted(r#"{"commonLabels":{"team":"orders"}}"#),
            refused(
                r#"{"commonLabels":{"midships/cluster":"a"}}"#,
                &["commonLabels.midships/cluster"],
            ),
        ],
    ),
    shared::annotations_are_not_hooks(
        |subject| {
            let values = subject.values;
            shared::hook_annotations(&[
                ("commonAnnotations", &values.common_annotations),
                ("server.pod.annotations", &values.server.pod.annotations),
                ("outside.annotations", &values.outside.annotations),
                ("ingress.annotations", &values.ingress.annotations),
                ("hook.annotations", &values.hook.annotations),
            ])
        },
        &[
            "commonAnnotations",
            "server.pod.annotations",
            "outside.annotations",
            "ingress.annotations",
            "hook.annotations",
        ],
        &[
            accepted(r#"{"commonAnnotations":{"team":"orders"}}"#),
            refused(
                r#"{"commonAnnotations":{"helm.sh/hook":"test"}}"#,
                &["commonAnnotations.helm.sh/hook"],
            ),
        ],
    ),
    shared::network_clients_select(
        |subject| shared::clients_without_labels(&subject.values.network_policy),
        &[
            accepted(r#"{"networkPolicy":{"clients":[{"pods":{"a":"b"}}]}}"#),
            refused(
                r#"{"networkPolicy":{"clients":[{}]}}"#,
                &["networkPolicy.clients[0]"],
            ),
        ],
    ),
    pods::environment_is_distinct!(
        |subject| {
            let variables = &subject.values.server.pod.env;
            pods::repeated_variables("server", variables, |name| {
                RESERVED_VARIABLES.contains(&name)
            })
        },
        "each name once, with value or valueFrom, and no variable that overrides the node \
        name, ports, directories, credentials or configuration",
        r#" (has $variable.name (include "<< chart >>.reservedVariables" $ | splitList " "))"#,
        &["server"],
        &[
            accepted(r#"{"server":{"pod":{"env":[{"name":"TZ","value":"UTC"}]}}}"#),
            refused(
                r#"{"server":{"pod":{"env":[{"name":"RABBITMQ_NODENAME","value":"a"}]}}}"#,
                &["server.pod.env[0]"],
            ),
        ]
    ),
    pods::volumes_are_distinct!(
        |subject| {
            let pod = &subject.values.server.pod;
            pods::repeated_volumes("server", &pod.volumes, RESERVED_VOLUMES)
        },
        [
            "data",
            "run",
            "tmp",
            "logs",
            "configuration",
            "agent",
            "credentials",
            "certificates"
        ],
        &["server"],
        &[
            accepted(r#"{"server":{"pod":{"volumes":[{"name":"a","emptyDir":{}}]}}}"#),
            refused(
                r#"{"server":{"pod":{"volumes":[{"name":"data","emptyDir":{}}]}}}"#,
                &["server.pod.volumes[0]"],
            ),
        ]
    ),
    pods::mounted_volumes_exist!(
        |subject| {
            let pod = &subject.values.server.pod;
            pods::mounts_of_nothing("server", &pod.volumes, &pod.volume_mounts)
        },
        &["server"],
        &[
            accepted(EXTRA_MOUNT),
            refused(
                r#"{"server":{"pod":{"volumeMounts":[{"name":"a","mountPath":"/a"}]}}}"#,
                &["server.pod.volumeMounts[0]"]
            )
        ]
    ),
    pods::mounts_are_not_owned!(
        |subject| pods::owned_mounts("server", &subject.values.server.pod.volume_mounts, RESERVED_MOUNTS),
        ["/var/lib/rabbitmq", "/var/log/rabbitmq", "/run/midships", "/tmp", "/etc/rabbitmq"; "/etc/rabbitmq-tls"],
        &["server"],
        &[
            accepted(EXTRA_MOUNT),
            refused(
                r#"{"server":{"pod":{"volumes":[{"name":"a","emptyDir":{}}],
                "volumeMounts":[{"name":"a","mountPath":"/etc/rabbitmq/"}]}}}"#,
                &["server.pod.volumeMounts[0]"],
            ),
        ],
    ),
    text_is_printable(&[
        accepted(r#"{"tuning":{"configuration":{"cluster_name":"订单"}}}"#),
        refused(
            r#"{"tuning":{"configuration":{"heartbeat":"1\u0085default_user = a"}}}"#,
            &["tuning.configuration.heartbeat"],
        ),
    ]),
    alerts::need_metrics(|subject| {
        alerts::without_metrics(&subject.values.alerts, subject.values.metrics.enabled)
    }),
    alerts::need_recent_samples(|subject| {
        let values = subject.values;
        alerts::slow_scrapes(&values.alerts, &values.metrics.service_monitor)
    }),
    alerts::labels_are_free(|subject| alerts::reserved(&subject.values.alerts)),
    backup_rules::ranges_ascend(|subject| {
        backup_rules::descending_ranges(&subject.values.backup.schedule, None)
    }),
    schedule::ranges_ascend(|subject| schedule::descending_range(&subject.values.self_healing)),
];

const EXTRA_MOUNT: &str = r#"{"server":{"pod":{"volumes":[{"name":"a","emptyDir":{}}],
    "volumeMounts":[{"name":"a","mountPath":"/a"}]}}}"#;
