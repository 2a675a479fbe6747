//! The definition of the `redis-cluster` chart: the fields outside its values struct, their rules,
//! and the server details that shared code needs.

use serde_json::Value;

use super::replication::{self, ReplicationTopLevelField};
use super::shards::ClientRedirectFields;
use super::{CHART, standby_rules};
use crate::definition::{ChartDefinition, ServerDefinition, server_extensions};
use crate::redis::definition::{
    IS_OWN_SERVICE, IS_VOLATILE, PRODUCT, family_extensions, family_rules, restart_refusal,
};
use crate::rules::prelude::*;
use crate::rules::servers::{service_names_are_free, stop_keeps_data};
use crate::tls_change;
use crate::zones::QuorumMembers;

pub(crate) const DEFINITION: ChartDefinition = ChartDefinition {
    name: CHART,
    extensions: || {
        family_extensions(
            server_extensions().add::<ReplicationTopLevelField>(&[""]),
            &["server.pod"],
        )
        .add::<ClientRedirectFields>(&["shards"])
    },
    rules: || {
        let mut rules = family_rules(
            vec![service_names_are_free!("Client", IS_OWN_SERVICE)],
            STOP_KEEPS_DATA,
        );
        rules.extend(standby_rules::rules());
        rules
    },
    servers: Some(ServerDefinition {
        service_roles: &[["Client", "Any ready server.", "任意就绪的服务器"]],
        catalog: &crate::monitoring::redis::CATALOG,
        quorum: Some(QuorumMembers {
            field: "shards.count",
            component: None,
        }),
        assess: |old, new, assessment| {
            replication::assess(old, new, assessment);
            tls_change::assess(old, new, old.has_tls() != new.has_tls(), assessment);
        },
        restart_refusal: |values| restart_refusal(values, values.shards().replicas_per_shard()),
        single_copy_storage: |values| {
            (values.shards().replicas_per_shard() == Some(0)).then_some("persistence.storage")
        },
        product: &PRODUCT,
    }),
};

const STOP_KEEPS_DATA: Rule<Value> = stop_keeps_data!(
    IS_VOLATILE,
    &["persistence.mode", "persistence.storage.mode"],
    r#""persistence":{"mode":"None"}"#
);
