//! The definition of the `redis-sentinel` chart: the fields outside its values struct, their rules,
//! and the server details that shared code needs.

use super::CHART;
use crate::definition::{ChartDefinition, ServerDefinition, server_extensions};
use crate::fields::claims::PvcFields;
use crate::redis::definition::{
    IS_OWN_SERVICE, PRODUCT, STOP_KEEPS_DATA, family_extensions, family_rules, restart_refusal,
};
use crate::rules::prelude::*;
use crate::rules::servers::{ROLE, service_names_are_free};
use crate::tls_change;
use crate::zones::QuorumMembers;

pub(crate) const DEFINITION: ChartDefinition = ChartDefinition {
    name: CHART,
    extensions: || {
        family_extensions(
            server_extensions(),
            &["server.pod", "sentinels.pod", "haproxy.pod"],
        )
        .add::<PvcFields>(&["sentinels.storage"])
        .resources(&["sentinels", "haproxy"])
    },
    rules: || {
        family_rules(
            vec![
                service_names_are_free!("Client", IS_OWN_SERVICE),
                json_rule!(MASTER_SERVICE_HAS_HAPROXY),
            ],
            STOP_KEEPS_DATA,
        )
    },
    servers: Some(ServerDefinition {
        service_roles: &[
            [
                "Master",
                "The current master. Requires HAProxy.",
                "当前主节点，需要 HAProxy",
            ],
            [
                "Replicas",
                "The replicas with HAProxy, otherwise any server.",
                "启用 HAProxy 时为副本，否则为任意服务器",
            ],
            ["Sentinel", "The Sentinels.", "各 Sentinel"],
            [
                "Client",
                "The Sentinels, and any server on the Redis port.",
                "各 Sentinel，Redis 端口则指向任意服务器",
            ],
        ],
        catalog: &crate::monitoring::redis::CATALOG,
        quorum: Some(QuorumMembers {
            field: "sentinels.count",
            component: Some("sentinel"),
        }),
        assess: |old, new, assessment| {
            tls_change::assess(old, new, old.has_tls() != new.has_tls(), assessment);
        },
        restart_refusal: |values| restart_refusal(values, values.servers().replicas()),
        single_copy_storage: |values| {
            (values.servers().replicas() == Some(0)).then_some("persistence.storage")
        },
        product: &PRODUCT,
    }),
};

const MASTER_SERVICE_HAS_HAPROXY: RuleSpec = RuleSpec {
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
