//! Rules for a release that must survive the loss of a zone.

use crate::rules::prelude::*;
use crate::zones;

const REPLICAS: Int = int("brokers.replicasPerGroup");
const NAME_SERVERS: Int = int("nameServers.count");

pub(super) const MAJORITY_SURVIVES: Rule = Rule {
    sections: &["controllers.count"],
    examples: &[
        accepted(r#"{"zones":{"enabled":true,"count":2}}"#),
        refused(
            r#"{"zones":{"enabled":true,"count":2},"controllers":{"enabled":true}}"#,
            &["controllers.count"],
        ),
    ],
    ..zones::MAJORITY_SURVIVES
};

pub(super) const COPIES_SURVIVE: Rule = Rule {
    id: "copies-survive-zone-loss",
    allowed: "at least 2 name servers, and 1 replica per broker group, with zones.enabled",
    hint: "raise the count, or set zones.enabled to false",
    check: group(&[
        reject(REPLICAS).when(&[is_set("brokers.enabled"), REPLICAS.is_zero()]),
        reject(NAME_SERVERS).when(&[
            text("nameServers.source").is("Own"),
            NAME_SERVERS.equals(&number(1)),
        ]),
    ])
    .when(&[zones::ENABLED])
    .because(&["zones.enabled"]),
    sections: &[""],
    examples: &[
        accepted(r#"{"zones":{"enabled":true}}"#),
        refused(
            r#"{"zones":{"enabled":true},"nameServers":{"count":1},"brokers":{"replicasPerGroup":0}}"#,
            &["brokers.replicasPerGroup", "nameServers.count"],
        ),
    ],
};
