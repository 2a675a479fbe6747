//! The definition of the `rabbitmq` chart: the fields outside its values struct, their rules, and
//! the server details that shared code needs.

use serde_json::Value;

use super::topology::TopologyFields;
use super::values::CHART;
use crate::definition::{ChartDefinition, ProductFacts, ServerDefinition, server_extensions};
use crate::fields::claims::PvcFields;
use crate::fields::pod::{EnvironmentSources, ReadinessProbeFields};
use crate::fields::servers::{
    ConnectionSecretUserField, LogFilesTopLevelField, ServerChartTopLevelFields,
};
use crate::monitoring::forecast::VolumeForecastWindows;
use crate::rules::prelude::*;
use crate::rules::servers::{
    CONNECTION_USER, IS_EMPTY_DIR, IS_FULL_NAME, ISSUER_KIND_EXISTS, SERVER_ENV_FROM,
    SERVICE_ACCOUNT_IS_FREE, connection_user_is_declared, is_owned, service_names_are_free,
    stop_keeps_data,
};
use crate::tls_change;
use crate::view::ReleaseValues;
use crate::zones::QuorumMembers;

pub(crate) const DEFINITION: ChartDefinition = ChartDefinition {
    name: CHART,
    extensions: || {
        server_extensions()
            .add::<ServerChartTopLevelFields>(&[""])
            .add::<LogFilesTopLevelField>(&[""])
            .add::<ConnectionSecretUserField>(&["connectionSecret"])
            .add::<PvcFields>(&["persistence.storage"])
            .add::<TopologyFields>(&["topology"])
            .pods(&["server.pod"])
            .add::<EnvironmentSources>(&["server.pod"])
            // There is no liveness probe, which would kill a node that is waiting for its peers.
            .add::<ReadinessProbeFields>(&["server.pod"])
            .resources(&["server", "agent"])
    },
    rules: || {
        vec![
            service_names_are_free!("Client", IS_OWN_SERVICE),
            SERVER_ENV_FROM,
            SERVICE_ACCOUNT_IS_FREE,
            ISSUER_KIND_EXISTS,
            CONNECTION_USER_IS_DECLARED,
            STOP_KEEPS_DATA,
        ]
    },
    servers: Some(ServerDefinition {
        service_roles: &[["Client", "Any ready server.", "任意就绪的服务器"]],
        catalog: &crate::monitoring::rabbitmq::CATALOG,
        quorum: Some(QuorumMembers {
            field: "replicas",
            component: Some("server"),
        }),
        assess: |old, new, assessment| tls_change::assess(old, new, false, assessment),
        restart_refusal,
        single_copy_storage: |values| {
            (values.replicas() == Some(1)).then_some("persistence.storage")
        },
        product: &PRODUCT,
    }),
};

const PRODUCT: ProductFacts = ProductFacts {
    test_command: "rabbitmq-check",
    restart_pause: "the clients of each node reconnect to another one, which takes them 1 to 8 seconds. A single node is down until it \
        has started.",
    forecast: VolumeForecastWindows {
        window_hours: 1,
        horizon_hours: 24,
    },
    probes_changed_in: &[4],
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

const STOP_KEEPS_DATA: Rule<Value> = stop_keeps_data!(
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

const CONNECTION_USER_IS_DECLARED: Rule<Value> = connection_user_is_declared!(
    "a name in topology.users that has a password and an entry in topology.permissions",
    IS_USER,
    r#""topology":{"users":[{"name":"a","secretName":"a"},{"name":"b","secretName":"b"}],"permissions":[{"user":"a"}]}"#
);
