//! Rules about the manifest fields of server charts. They read complete values as JSON, because the values structs lack those fields.

use serde_json::Value;

use super::prelude::*;
use crate::backup::rules::{schedules_ascend, with_destination};
use crate::redis::backup::DRILL_CAN_DECRYPT;
use crate::redis::version::Version;
use crate::rocketmq::{recording, user_rules};

/// The caller passes the release as `RELEASE/FULLNAME`, so no chart name is needed.
const FULL_NAME: Text = full_name("");
const PREFIX: Text = message!("{}-", FULL_NAME);
const ROLE: Text = text("{item}.role");

/// Whether a name is `FULLNAME-WORD` or starts with `FULLNAME-WORD-`, for one of the given words.
macro_rules! is_owned {
    ($name:expr, $words:expr) => {{
        const REST: Text = $name.trim_prefix(&PREFIX);
        all(&[
            REST.equals(&$name).not(),
            REST.before(&literal("-")).is_in($words),
        ])
    }};
}

/// Refuses duplicate and reserved names in `extraServices`. `$role` is any role of the chart, and `$owned` the condition that `ITEM_NAME`
/// is one of the chart's own Services.
macro_rules! service_names_are_free {
    ($role:literal, $owned:expr) => {
        json_rule!(Spec {
            id: "service-names-are-free",
            allowed: "each name once, and none that the chart uses for its own Services",
            hint: "remove the entry or choose another name; to free the name in a new release, set fullnameOverride",
            check: each_keyed("extraServices", ITEM_NAME, &reject(ITEM_NAME).when(&[any(&[IS_REPEATED, $owned])])),
            sections: &[""],
            examples: &[
                accepted(concat!(r#"{"fullnameOverride":"a","extraServices":[{"name":"a-master","role":""#, $role, r#""}]}"#)),
                refused(
                    concat!(r#"{"fullnameOverride":"a","extraServices":[{"name":"a-metrics","role":""#, $role, r#""}]}"#),
                    &["extraServices[0].name"],
                ),
                refused(
                    concat!(r#"{"extraServices":[{"name":"a","role":""#, $role, r#""},{"name":"a","role":""#, $role, r#""}]}"#),
                    &["extraServices[1].name"],
                ),
            ],
        })
    };
}

const IS_FULL_NAME: Bool = ITEM_NAME.equals(&FULL_NAME);
const OF_REDIS: Bool = any(&[
    IS_FULL_NAME,
    is_owned!(
        ITEM_NAME,
        &[
            "haproxy", "metrics", "outside", "sentinel", "server", "servers", "shard"
        ]
    ),
]);
const OF_RABBITMQ: Bool = any(&[
    IS_FULL_NAME,
    is_owned!(ITEM_NAME, &["metrics", "nodes", "outside"]),
]);
const OF_ROCKETMQ: Bool = is_owned!(
    ITEM_NAME,
    &[
        "broker",
        "console",
        "controller",
        "metrics",
        "name",
        "proxy"
    ]
);

const MASTER_SERVICE_HAS_HAPROXY: Spec = Spec {
    id: "master-service-has-haproxy",
    allowed: "Master only with HAProxy, which follows failovers",
    hint: "set haproxy.enabled to true, which restarts no server",
    check: each(
        "extraServices",
        &reject(ROLE).when(&[ROLE.is("Master"), is_set("haproxy.enabled").not()]),
    )
    .because(&["haproxy.enabled"]),
    sections: &[""],
    examples: &[
        accepted(r#"{"haproxy":{"enabled":true},"extraServices":[{"name":"a","role":"Master"}]}"#),
        refused(
            r#"{"extraServices":[{"name":"a","role":"Master"}]}"#,
            &["extraServices[0].role"],
        ),
    ],
};

const SERVICE_ROLE_IS_DEPLOYED: Spec = Spec {
    id: "service-role-is-deployed",
    allowed: "Proxy while proxy.enabled is true, and NameServer while nameServers.source is Own",
    hint: "enable the component, or move the entry to the release that runs it",
    check: each(
        "extraServices",
        &first_of(&[
            reject(ROLE)
                .when(&[ROLE.is("Proxy"), is_set("proxy.enabled").not()])
                .because(&["proxy.enabled"]),
            reject(ROLE)
                .when(&[
                    ROLE.is("NameServer"),
                    text("nameServers.source").is("Own").not(),
                ])
                .because(&["nameServers.source"]),
        ]),
    ),
    sections: &[""],
    examples: &[
        accepted(r#"{"proxy":{"enabled":true},"extraServices":[{"name":"a","role":"Proxy"}]}"#),
        refused(
            r#"{"nameServers":{"source":"Addresses","addresses":["a:1"]},"extraServices":[{"name":"a","role":"Proxy"},{"name":"b","role":"NameServer"}]}"#,
            &["extraServices[0].role", "extraServices[1].role"],
        ),
    ],
};

const ACCOUNT: Text = text("serviceAccount.name");
const IS_JOB_ACCOUNT: Bool = is_owned!(
    ACCOUNT,
    &[
        "after",
        "backup",
        "before",
        "failure",
        "make",
        "pre",
        "preflight",
        "restore",
        "standby",
        "transfer"
    ]
);
const SERVICE_ACCOUNT_IS_FREE: Rule<Value> = json_rule!(Spec {
    id: "service-account-is-free",
    allowed: "a name that the chart does not use for its Jobs",
    hint: "choose another name, or leave it empty",
    check: reject(ACCOUNT).when(&[IS_JOB_ACCOUNT]),
    sections: &[""],
    examples: &[
        accepted(r#"{"serviceAccount":{"name":"backup"}}"#),
        refused(
            r#"{"fullnameOverride":"a","serviceAccount":{"name":"a-after"}}"#,
            &["serviceAccount.name"]
        ),
    ],
});

const ENV_FROM_HAS_ONE_SOURCE: Spec = Spec {
    id: "env-from-has-one-source",
    allowed: "either configMapRef or secretRef in each entry",
    hint: "write one entry for each ConfigMap or Secret",
    check: each(
        "{section}.pod.envFrom",
        &report(
            "{item}",
            is_set("{item}.secretRef").select(&literal("two sources"), &literal("no source")),
        )
        .when(&[is_set("{item}.secretRef").equals(&is_set("{item}.configMapRef"))]),
    ),
    sections: &["server"],
    examples: &[
        accepted(r#"{"server":{"pod":{"envFrom":[{"secretRef":{"name":"a"}}]}}}"#),
        refused(
            r#"{"server":{"pod":{"envFrom":[{"prefix":"A"}]}}}"#,
            &["server.pod.envFrom[0]"],
        ),
    ],
};
const SERVER_ENV_FROM: Rule<Value> = json_rule!(ENV_FROM_HAS_ONE_SOURCE);
const ROCKETMQ_ENV_FROM: Rule<Value> = json_rule!(ENV_FROM_HAS_ONE_SOURCE.with(
    &["nameServers", "brokers", "controllers", "proxy", "console"],
    &[refused(
        r#"{"brokers":{"pod":{"envFrom":[{"secretRef":{"name":"a"},"configMapRef":{"name":"a"}}]}}}"#,
        &["brokers.pod.envFrom[0]"],
    )],
));

/// Refuses a stop that would lose data. `$volatile` is the condition that a stop loses data, `$related` its fields, and `$example` values
/// that meet it.
macro_rules! stop_keeps_data {
    ($volatile:expr, $related:expr, $example:literal) => {
        json_rule!(Spec {
            id: "stop-keeps-data",
            allowed: "true only if the data is on volumes that outlive the pods",
            hint: "keep the release running, or set allowDataLossOnStop to true to start empty later",
            check: reject(is_set("stopped"))
                .when(&[is_set("stopped"), is_set("allowDataLossOnStop").not(), $volatile])
                .because($related),
            sections: &[""],
            examples: &[
                accepted(r#"{"stopped":true}"#),
                accepted(concat!(r#"{"stopped":true,"allowDataLossOnStop":true,"#, $example, "}")),
                refused(concat!(r#"{"stopped":true,"#, $example, "}"), &["stopped"]),
            ],
        })
    };
}

const IS_EMPTY_DIR: Bool = text("persistence.storage.mode").is("EmptyDir");
const IS_VOLATILE: Bool = any(&[IS_EMPTY_DIR, text("persistence.mode").is("None")]);
const REDIS_STOP: Rule<Value> = stop_keeps_data!(
    IS_VOLATILE,
    &["persistence.mode", "persistence.storage.mode"],
    r#""persistence":{"mode":"None","storage":{"mode":"EmptyDir"}}"#
);
const CLUSTER_STOP: Rule<Value> = stop_keeps_data!(
    IS_VOLATILE,
    &["persistence.mode", "persistence.storage.mode"],
    r#""persistence":{"mode":"None"}"#
);
const RABBITMQ_STOP: Rule<Value> = stop_keeps_data!(
    IS_EMPTY_DIR,
    &["persistence.storage.mode"],
    r#""replicas":1,"persistence":{"storage":{"mode":"EmptyDir"}}"#
);
const ROCKETMQ_STOP: Rule<Value> = stop_keeps_data!(
    all(&[
        is_set("brokers.enabled"),
        text("brokers.storage.mode").is("EmptyDir")
    ]),
    &["brokers.storage.mode"],
    r#""brokers":{"storage":{"mode":"EmptyDir"}}"#
);

const CONNECTION_USER: Text = text("connectionSecret.user");
const REDIS_USERS: Index = Index {
    name: "users",
    list: "authentication.users",
    key: ITEM_NAME,
};
const RABBITMQ_USERS: Index = Index {
    name: "users",
    list: "topology.users",
    key: is_set("{item}.secretName").select(&ITEM_NAME, &literal("")),
};
const PERMITTED_USERS: Index = Index {
    name: "permitted",
    list: "topology.permissions",
    key: text("{item}.user"),
};

/// Requires the connection Secret's user to be declared. `$is_usable` is the condition that the user can log in, and `$example` values that
/// declare the user `a`.
macro_rules! connection_user_is_declared {
    ($allowed:literal, $is_usable:expr, $example:literal) => {
        json_rule!(Spec {
            id: "connection-user-is-declared",
            allowed: $allowed,
            hint: "correct the name or declare the user; leave it empty for the administrator",
            check: reject(CONNECTION_USER)
                .when(&[is_set("connectionSecret.user"), $is_usable.not()]),
            sections: &[""],
            examples: &[
                accepted(concat!(
                    r#"{"connectionSecret":{"enabled":true,"user":"a"},"#,
                    $example,
                    "}"
                )),
                refused(
                    concat!(
                        r#"{"connectionSecret":{"enabled":true,"user":"b"},"#,
                        $example,
                        "}"
                    ),
                    &["connectionSecret.user"]
                ),
            ],
        })
    };
}

const IS_REDIS_USER: Bool = REDIS_USERS.contains(&CONNECTION_USER);
const IS_RABBITMQ_USER: Bool = all(&[
    RABBITMQ_USERS.contains(&CONNECTION_USER),
    PERMITTED_USERS.contains(&CONNECTION_USER),
]);
const REDIS_CONNECTION: Rule<Value> = connection_user_is_declared!(
    "a name in authentication.users",
    IS_REDIS_USER,
    r#""authentication":{"users":[{"name":"a","rules":"+get","secretName":"a"}]}"#
);
const RABBITMQ_CONNECTION: Rule<Value> = connection_user_is_declared!(
    "a name in topology.users that has a password and an entry in topology.permissions",
    IS_RABBITMQ_USER,
    r#""topology":{"users":[{"name":"a","secretName":"a"},{"name":"b","secretName":"b"}],"permissions":[{"user":"a"}]}"#
);

const ISSUER_KIND: Text = text("tls.issuerRef.kind");
const ISSUER_KIND_EXISTS: Rule<Value> = json_rule!(Spec {
    id: "issuer-kind-exists",
    allowed: "Issuer or ClusterIssuer in the group cert-manager.io",
    hint: "correct the kind, or set tls.issuerRef.group to that of the external issuer",
    check: reject(ISSUER_KIND).when(&[
        text("tls.issuerRef.group").is_in(&["", "cert-manager.io"]),
        ISSUER_KIND.is_in(&["Issuer", "ClusterIssuer"]).not(),
    ]),
    sections: &[""],
    examples: &[
        accepted(
            r#"{"tls":{"issuerRef":{"name":"a","kind":"StepIssuer","group":"certmanager.step.sm"}}}"#
        ),
        refused(
            r#"{"tls":{"issuerRef":{"name":"a","kind":"Clusterissuer"}}}"#,
            &["tls.issuerRef.kind"]
        ),
    ],
});

const RECORDING_IS_POSSIBLE: Rule<Value> = json_rule!(Spec {
    id: "recording-is-possible",
    allowed: "false, unless the version is 7.0 or later",
    hint: "upgrade the servers first, or set it to false",
    check: report("backup.continuous.enabled", literal("true"))
        .when(&[
            is_set("backup.enabled"),
            is_set("backup.continuous.enabled"),
            text("version").is_in(&[
                Version::Redis5_0.name(),
                Version::Redis6_0.name(),
                Version::Redis6_2.name()
            ]),
        ])
        .because(&["version"]),
    sections: &[""],
    examples: &[
        accepted(with_destination!(r#""continuous":{"enabled":true}"#)),
        refused(
            with_destination!(
                r#""continuous":{"enabled":true}"#,
                r#","version":"Redis 6.2""#
            ),
            &["backup.continuous.enabled"]
        ),
    ],
});

/// The rules of a chart.
pub(crate) fn of_chart(chart: &str) -> Vec<Rule<Value>> {
    let mut rules: Vec<Rule<Value>> = match chart {
        "redis" => vec![service_names_are_free!("Master", OF_REDIS), SERVER_ENV_FROM],
        "redis-sentinel" => vec![
            service_names_are_free!("Client", OF_REDIS),
            json_rule!(MASTER_SERVICE_HAS_HAPROXY),
            SERVER_ENV_FROM,
        ],
        "redis-cluster" => vec![service_names_are_free!("Client", OF_REDIS), SERVER_ENV_FROM],
        "rabbitmq" => vec![
            service_names_are_free!("Client", OF_RABBITMQ),
            SERVER_ENV_FROM,
        ],
        "rocketmq" => vec![
            service_names_are_free!("NameServer", OF_ROCKETMQ),
            json_rule!(SERVICE_ROLE_IS_DEPLOYED),
            ROCKETMQ_ENV_FROM,
            json_rule!(recording::STORE_IS_RECORDABLE),
            json_rule!(recording::DRILL_HAS_RECORDING),
            json_rule!(DRILL_CAN_DECRYPT),
            json_rule!(user_rules::USERS_HAVE_ACL),
            json_rule!(user_rules::USERS_ARE_UNIQUE),
            schedules_ascend(),
        ],
        crate::midships_console::CHART => return super::fleet::rules(),
        _ => return Vec::new(),
    };
    rules.extend([SERVICE_ACCOUNT_IS_FREE, ISSUER_KIND_EXISTS]);
    rules.extend(match chart {
        "rabbitmq" => Some(RABBITMQ_CONNECTION),
        "rocketmq" => None,
        _ => Some(REDIS_CONNECTION),
    });
    rules.push(match chart {
        "rabbitmq" => RABBITMQ_STOP,
        "rocketmq" => ROCKETMQ_STOP,
        "redis-cluster" => CLUSTER_STOP,
        _ => REDIS_STOP,
    });
    if chart.starts_with("redis") {
        rules.push(RECORDING_IS_POSSIBLE);
    }
    if chart == "redis-cluster" {
        rules.extend(super::cluster_standby::rules());
    }
    rules
}
