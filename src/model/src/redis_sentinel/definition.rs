//! The server details of the `redis-sentinel` chart that shared code needs.

use crate::definition::ServerDefinition;
use crate::redis::definition::{IS_OWN_SERVICE, PRODUCT, STOP_KEEPS_DATA, restart_refusal};
use crate::rules::prelude::*;
use crate::rules::servers::{ROLE, service_names_are_free};
use crate::tls_change;
use crate::zones::QuorumMembers;

/// The rules about Services, accounts, certificates and stops.
pub(super) const RULES: &[Rule] = &[
    service_names_are_free!("Client", IS_OWN_SERVICE),
    MASTER_SERVICE_HAS_HAPROXY,
    STOP_KEEPS_DATA,
];

pub(crate) const SERVERS: ServerDefinition = ServerDefinition {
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
};

const MASTER_SERVICE_HAS_HAPROXY: Rule = Rule {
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
