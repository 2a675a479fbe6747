//! Rules for the metadata, variables and volumes that users add.

use crate::rules::prelude::*;
use crate::rules::{common, pods};

const COMPONENTS: &[&str] = &["nameServers", "brokers", "controllers", "proxy", "console"];

/// The environment variables that the chart sets in the console's container.
const CONSOLE_VARIABLES: [&str; 2] = ["JAVA_OPTS", "SPRING_CONFIG_ADDITIONAL_LOCATION"];

/// The mount paths of the chart's own volumes.
pub(crate) const OWNED_MOUNT_PATHS: [&str; 11] = [
    "/config/brokers",
    "/config/console",
    "/config/controller",
    "/config/credentials",
    "/config/proxy",
    "/config/tls",
    "/data",
    "/midships",
    "/scripts",
    "/tmp",
    "/var/rocketmq",
];

/// The names of the chart's own volumes.
pub(crate) const OWNED_VOLUMES: [&str; 10] = [
    "certificates",
    "configuration",
    "credentials",
    "data",
    "home",
    "name-servers",
    "program",
    "scripts",
    "temporary",
    "users",
];

pub(super) const LABELS_ARE_NOT_OWNED: Rule = Rule {
    sections: &[
        "commonLabels",
        "nameServers.storage.labels",
        "brokers.storage.labels",
        "controllers.storage.labels",
        "nameServers.pod.labels",
        "brokers.pod.labels",
        "controllers.pod.labels",
        "proxy.pod.labels",
        "console.pod.labels",
        "metrics.serviceMonitor.labels",
        "hook.labels",
    ],
    examples: &[
        accepted(
            r#"{"commonLabels":{"team":"orders"},"brokers":{"pod":{"labels":{"a.b/c":"d"}}}}"#,
        ),
        refused(
            r#"{"commonLabels":{"midships/cluster":"x"},"hook":{"labels":{"app.kubernetes.io/name":"x"}}}"#,
            &[
                "commonLabels.midships/cluster",
                "hook.labels.app.kubernetes.io/name",
            ],
        ),
    ],
    ..common::LABELS_ARE_NOT_OWNED
};

pub(super) const ANNOTATIONS_ARE_NOT_HOOKS: Rule = Rule {
    sections: &[
        "commonAnnotations",
        "nameServers.pod.annotations",
        "brokers.pod.annotations",
        "controllers.pod.annotations",
        "proxy.pod.annotations",
        "console.pod.annotations",
        "proxy.service.annotations",
        "outside.annotations",
        "hook.annotations",
    ],
    examples: &[
        accepted(
            r#"{"commonAnnotations":{"argocd.argoproj.io/sync-wave":"1"},"hook":{"annotations":{"sidecar.istio.io/inject":"false"}}}"#,
        ),
        refused(
            r#"{"commonAnnotations":{"helm.sh/hook":"pre-install"},"brokers":{"pod":{"annotations":{"argocd.argoproj.io/hook-delete-policy":"x"}}}}"#,
            &[
                "brokers.pod.annotations.argocd.argoproj.io/hook-delete-policy",
                "commonAnnotations.helm.sh/hook",
            ],
        ),
    ],
    ..common::ANNOTATIONS_ARE_NOT_HOOKS
};

pub(super) const ENVIRONMENT_IS_DISTINCT: Rule = pods::environment_is_distinct!(
    "each name once, no MIDSHIPS_ prefix, no JAVA_OPTS or SPRING_CONFIG_ADDITIONAL_LOCATION on the dashboard, and only one of value and valueFrom",
    COMPONENTS,
    &[
        accepted(r#"{"brokers":{"pod":{"env":[{"name":"TZ","value":"UTC"}]}}}"#),
        refused(
            r#"{"brokers":{"pod":{"env":[{"name":"TZ","value":"UTC"},{"name":"TZ","value":"CET"},{"name":"MIDSHIPS_ROLE","value":"x"}]}}}"#,
            &["brokers.pod.env[1]", "brokers.pod.env[2]"],
        ),
        refused(
            r#"{"console":{"enabled":true,"usersSecretName":"people","pod":{"env":[{"name":"JAVA_OPTS","value":"-Xmx1g"}]}}}"#,
            &["console.pod.env[0]"],
        ),
    ],
    all(&[SECTION.is("console"), ITEM_NAME.is_in(&CONSOLE_VARIABLES)])
);

pub(super) const VOLUMES_ARE_DISTINCT: Rule = pods::volumes_are_distinct!(
    &OWNED_VOLUMES,
    COMPONENTS,
    &[
        accepted(r#"{"brokers":{"pod":{"volumes":[{"name":"extra","emptyDir":{}}]}}}"#),
        refused(
            r#"{"nameServers":{"pod":{"volumes":[{"name":"data","emptyDir":{}}]}}}"#,
            &["nameServers.pod.volumes[0]"],
        ),
    ]
);

pub(super) const MOUNTED_VOLUMES_EXIST: Rule = Rule {
    sections: COMPONENTS,
    examples: &[
        accepted(
            r#"{"brokers":{"pod":{"volumes":[{"name":"extra","emptyDir":{}}],"volumeMounts":[{"name":"extra","mountPath":"/extra"}]}}}"#,
        ),
        refused(
            r#"{"brokers":{"pod":{"volumeMounts":[{"name":"extra","mountPath":"/extra"}]}}}"#,
            &["brokers.pod.volumeMounts[0]"],
        ),
    ],
    ..pods::MOUNTED_VOLUMES_EXIST
};

pub(super) const MOUNTS_ARE_NOT_OWNED: Rule = pods::mounts_are_not_owned!(
    &OWNED_MOUNT_PATHS,
    COMPONENTS,
    &[
        accepted(
            r#"{"brokers":{"pod":{"volumes":[{"name":"extra","emptyDir":{}}],"volumeMounts":[{"name":"extra","mountPath":"/data/extra"}]}}}"#,
        ),
        refused(
            r#"{"nameServers":{"pod":{"volumes":[{"name":"extra","emptyDir":{}}],"volumeMounts":[{"name":"extra","mountPath":"/tmp/"},{"name":"extra","mountPath":"/extra"},{"name":"extra","mountPath":"/config/brokers"}]}}}"#,
            &[
                "nameServers.pod.volumeMounts[0]",
                "nameServers.pod.volumeMounts[2]",
            ],
        ),
    ]
);
