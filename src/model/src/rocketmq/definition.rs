//! The server details of the `rocketmq` chart that shared code needs.

use super::{conversion, recording, user_rules};
use crate::backup::rules::SCHEDULES_ASCEND;
use crate::definition::{ProductFacts, ServerDefinition};
use crate::fields::StorageMode;
use crate::monitoring::forecast::VolumeForecastWindows;
use crate::redis::backup::DRILL_CAN_DECRYPT;
use crate::risk::{RiskKind, UpgradeAssessment};
use crate::rules::prelude::*;
use crate::rules::servers::{
    ENV_FROM_HAS_ONE_SOURCE, ISSUER_KIND_EXISTS, ROLE, SERVICE_ACCOUNT_IS_FREE, is_owned,
    service_names_are_free, stop_keeps_data,
};
use crate::tls_change;
use crate::view::ReleaseValues;
use crate::zones::QuorumMembers;

const COMPONENTS: &[&str] = &["nameServers", "brokers", "controllers", "proxy", "console"];

/// The rules about Services, accounts, certificates and stops.
pub(super) const RULES: &[Rule] = &[
    service_names_are_free!("NameServer", IS_OWN_SERVICE),
    SERVICE_ROLE_IS_DEPLOYED,
    ENV_FROM,
    recording::STORE_IS_RECORDABLE,
    recording::DRILL_HAS_RECORDING,
    DRILL_CAN_DECRYPT,
    user_rules::USERS_HAVE_ACL,
    user_rules::USERS_ARE_UNIQUE,
    SCHEDULES_ASCEND,
    SERVICE_ACCOUNT_IS_FREE,
    ISSUER_KIND_EXISTS,
    STOP_KEEPS_DATA,
];

pub(crate) const SERVERS: ServerDefinition = ServerDefinition {
    service_roles: &[
        [
            "NameServer",
            "The release's own name servers.",
            "本 Release 的 NameServer",
        ],
        ["Proxy", "The proxies.", "各 Proxy"],
    ],
    catalog: &crate::monitoring::rocketmq::CATALOG,
    quorum: Some(QuorumMembers {
        field: "controllers.count",
        component: Some("controller"),
    }),
    assess,
    restart_refusal,
    single_copy_storage: |values| {
        (values.brokers().replicas_per_group() == Some(0)).then_some("brokers.storage")
    },
    product: &PRODUCT,
};

const PRODUCT: ProductFacts = ProductFacts {
    test_command: "check",
    restart_pause: "producers send to the other broker groups within a second. Ordered messages, and a release with one group, wait \
        until that group has a master again.",
    forecast: VolumeForecastWindows {
        window_hours: 25,
        horizon_hours: 96,
    },
    is_in_memory: false,
    translates_booleans: false,
    has_queue_leaders: false,
    has_transfer_journal: true,
    drops_messages_after_stop: true,
};

fn restart_refusal(values: ReleaseValues<'_>) -> Option<&'static str> {
    if values.brokers().allow_restart() == Some(false) {
        return Some(
            "`brokers.allowRestart` is false; set it to true with `helm upgrade` before restarting",
        );
    }
    values.brokers().storage().mode().is(StorageMode::EmptyDir).then_some(
        "a restart would delete all messages because `brokers.storage.mode` is EmptyDir; to accept \
         the data loss, restart the pods individually",
    )
}

fn assess(old: ReleaseValues<'_>, new: ReleaseValues<'_>, assessment: &mut UpgradeAssessment) {
    conversion::assess(old, new, assessment);
    let splits_servers = old.has_tls() && !new.has_tls() && old.controllers().enabled();
    tls_change::assess(old, new, splits_servers, assessment);
    if (old.stopped() || new.stopped()) && tls_change::obstacle_between(old, new).is_none() {
        assessment.warn(
            RiskKind::Precondition,
            &["tls.secretName", "tls.enforced"],
            (
                "Brokers of other releases that use these name servers need matching TLS settings.",
                "使用这些 NameServer 的其他 Release 的 Broker 需要匹配的 TLS 设置。",
            ),
        );
    }
}

const IS_OWN_SERVICE: Bool = is_owned!(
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

const SERVICE_ROLE_IS_DEPLOYED: Rule = Rule {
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

const ENV_FROM: Rule = ENV_FROM_HAS_ONE_SOURCE.with(
    COMPONENTS,
    &[accepted(r#"{"brokers":{"pod":{"envFrom":[{"secretRef":{"name":"a"}}]}}}"#), refused(
        r#"{"brokers":{"pod":{"envFrom":[{"secretRef":{"name":"a"},"configMapRef":{"name":"a"}}]}}}"#,
        &["brokers.pod.envFrom[0]"],
    )],
);

const STOP_KEEPS_DATA: Rule = stop_keeps_data!(
    all(&[
        is_set("brokers.enabled"),
        text("brokers.storage.mode").is("EmptyDir")
    ]),
    &["brokers.storage.mode"],
    r#""brokers":{"storage":{"mode":"EmptyDir"}}"#
);
