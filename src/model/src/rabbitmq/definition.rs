//! The server details of the `rabbitmq` chart that shared code needs.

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
use crate::zones::QuorumMembers;

/// The rules about Services, accounts, certificates and stops.
pub(super) const RULES: &[Rule] = &[
    service_names_are_free!("Client", IS_OWN_SERVICE),
    ENV_FROM_HAS_ONE_SOURCE,
    SERVICE_ACCOUNT_IS_FREE,
    ISSUER_KIND_EXISTS,
    CONNECTION_USER_IS_DECLARED,
    STOP_KEEPS_DATA,
];

pub(crate) const SERVERS: ServerDefinition = ServerDefinition {
    service_roles: &[["Client", "Any ready server.", "任意就绪的服务器"]],
    catalog: &crate::monitoring::rabbitmq::CATALOG,
    quorum: Some(QuorumMembers {
        field: "replicas",
        component: Some("server"),
    }),
    assess: |old, new, assessment| tls_change::assess(old, new, false, assessment),
    restart_refusal,
    single_copy_storage: |values| (values.replicas() == Some(1)).then_some("persistence.storage"),
    product: &PRODUCT,
};

const PRODUCT: ProductFacts = ProductFacts {
    test_command: "rabbitmq-check",
    restart_pause: "the clients of each node reconnect to another one, which takes them 1 to 8 seconds. A single node is down until it \
        has started.",
    forecast: VolumeForecastWindows {
        window_hours: 1,
        horizon_hours: 24,
    },
    is_in_memory: false,
    translates_booleans: false,
    has_queue_leaders: true,
    has_transfer_journal: false,
    drops_messages_after_stop: false,
};

fn restart_refusal(values: ReleaseValues<'_>) -> Option<&'static str> {
    values.persistence().is_volatile().then_some(
        "a restart would delete all queues and messages because `persistence.storage.mode` is \
         EmptyDir; to accept the data loss, restart the pod individually",
    )
}

const IS_OWN_SERVICE: Bool = any(&[
    IS_FULL_NAME,
    is_owned!(ITEM_NAME, &["metrics", "nodes", "outside"]),
]);

const STOP_KEEPS_DATA: Rule = stop_keeps_data!(
    IS_EMPTY_DIR,
    &["persistence.storage.mode"],
    r#""replicas":1,"persistence":{"storage":{"mode":"EmptyDir"}}"#
);

const USERS: ListKeyIndex = ListKeyIndex {
    name: "users",
    list: "topology.users",
    key: is_set("{item}.secretName").select(&ITEM_NAME, &literal("")),
};

const PERMITTED_USERS: ListKeyIndex = ListKeyIndex {
    name: "permitted",
    list: "topology.permissions",
    key: text("{item}.user"),
};

const IS_USER: Bool = all(&[
    USERS.contains(&CONNECTION_USER),
    PERMITTED_USERS.contains(&CONNECTION_USER),
]);

const CONNECTION_USER_IS_DECLARED: Rule = connection_user_is_declared!(
    "a name in topology.users that has a password and an entry in topology.permissions",
    IS_USER,
    r#""topology":{"users":[{"name":"a","secretName":"a"},{"name":"b","secretName":"b"}],"permissions":[{"user":"a"}]}"#
);
