//! The server details of the `redis-cluster` chart that shared code needs.

use super::replication::{self};
use crate::definition::ServerDefinition;
use crate::redis::definition::{IS_OWN_SERVICE, IS_VOLATILE, PRODUCT, restart_refusal};
use crate::rules::prelude::*;
use crate::rules::servers::{service_names_are_free, stop_keeps_data};
use crate::tls_change;
use crate::zones::QuorumMembers;

/// The rules about Services, accounts, certificates and stops.
pub(super) const RULES: &[Rule] = &[
    service_names_are_free!("Client", IS_OWN_SERVICE),
    STOP_KEEPS_DATA,
];

pub(crate) const SERVERS: ServerDefinition = ServerDefinition {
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
};

const STOP_KEEPS_DATA: Rule = stop_keeps_data!(
    IS_VOLATILE,
    &["persistence.mode", "persistence.storage.mode"],
    r#""persistence":{"mode":"None"}"#
);
