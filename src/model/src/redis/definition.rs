//! The server details of the `redis` chart that shared code needs.

use super::version::Version;
use crate::backup::rules::with_destination;
use crate::definition::{ProductFacts, ServerDefinition};
use crate::monitoring::forecast::VolumeForecastWindows;
use crate::rules::prelude::*;
use crate::rules::servers::{
    CONNECTION_USER, ENV_FROM_HAS_ONE_SOURCE, IS_EMPTY_DIR, IS_FULL_NAME, ISSUER_KIND_EXISTS,
    SERVICE_ACCOUNT_IS_FREE, connection_user_is_declared, is_owned, service_names_are_free,
    stop_keeps_data,
};
use crate::tls_change;
use crate::view::ReleaseValues;

/// The rules about Services, accounts, certificates and stops.
pub(super) const RULES: &[Rule] = &[
    service_names_are_free!("Master", IS_OWN_SERVICE),
    STOP_KEEPS_DATA,
];

pub(crate) const SERVERS: ServerDefinition = ServerDefinition {
    service_roles: &[
        ["Master", "The server.", "该服务器"],
        [
            "Replicas",
            "The same server, for clients with a separate read address.",
            "同一服务器，供使用独立读地址的客户端",
        ],
    ],
    catalog: &crate::monitoring::redis::CATALOG,
    quorum: None,
    assess: |old, new, assessment| tls_change::assess(old, new, false, assessment),
    restart_refusal: |values| restart_refusal(values, None),
    single_copy_storage: |_| Some("persistence.storage"),
    product: &PRODUCT,
};

pub(crate) const PRODUCT: ProductFacts = ProductFacts {
    test_command: "redis-check",
    restart_pause: "a server without a replica is down until it has loaded its data. A master with one switches over first, which \
        pauses its writes for about a second. Some clients need 10 seconds more to reconnect.",
    forecast: VolumeForecastWindows {
        window_hours: 3,
        horizon_hours: 24,
    },
    is_in_memory: true,
    translates_booleans: true,
    has_queue_leaders: false,
    has_transfer_journal: false,
    drops_messages_after_stop: false,
};

/// Refuses a rolling restart if the data has neither files nor a replica that survive it.
pub(crate) fn restart_refusal(
    values: ReleaseValues<'_>,
    replicas: Option<u64>,
) -> Option<&'static str> {
    (values.persistence().is_volatile() && replicas.unwrap_or(0) == 0).then_some(
        "a restart would delete all keys: there are no replicas, and `persistence.mode` is None or \
         `persistence.storage.mode` is EmptyDir; to accept the data loss, restart the pods individually")
}

/// Those rules that all Redis charts share.
pub(crate) const FAMILY_RULES: &[Rule] = &[
    ENV_FROM_HAS_ONE_SOURCE,
    SERVICE_ACCOUNT_IS_FREE,
    ISSUER_KIND_EXISTS,
    CONNECTION_USER_IS_DECLARED,
    RECORDING_IS_POSSIBLE,
];

pub(crate) const IS_OWN_SERVICE: Bool = any(&[
    IS_FULL_NAME,
    is_owned!(
        ITEM_NAME,
        &[
            "haproxy", "metrics", "outside", "sentinel", "server", "servers", "shard"
        ]
    ),
]);

pub(crate) const IS_VOLATILE: Bool = any(&[IS_EMPTY_DIR, text("persistence.mode").is("None")]);

pub(crate) const STOP_KEEPS_DATA: Rule = stop_keeps_data!(
    IS_VOLATILE,
    &["persistence.mode", "persistence.storage.mode"],
    r#""persistence":{"mode":"None","storage":{"mode":"EmptyDir"}}"#
);

const USERS: ListKeyIndex = ListKeyIndex {
    name: "users",
    list: "authentication.users",
    key: ITEM_NAME,
};

const IS_USER: Bool = USERS.contains(&CONNECTION_USER);

const CONNECTION_USER_IS_DECLARED: Rule = connection_user_is_declared!(
    "a name in authentication.users",
    IS_USER,
    r#""authentication":{"users":[{"name":"a","rules":"+get","secretName":"a"}]}"#
);

const RECORDING_IS_POSSIBLE: Rule = Rule {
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
                Version::Redis6_2.name(),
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
            &["backup.continuous.enabled"],
        ),
    ],
};
