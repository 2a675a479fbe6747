//! Rules for a cluster across zones.

use crate::rules::prelude::*;
use crate::zones;

const REPLICAS: Int = int("queues.replicas");
const PER_ZONE: Int = int("replicas").div_ceil(&zones::COUNT);

pub(super) const MAJORITY_SURVIVES: Rule = Rule {
    sections: &["replicas"],
    examples: &[
        accepted(r#"{"zones":{"enabled":true}}"#),
        refused(r#"{"zones":{"enabled":true,"count":2}}"#, &["replicas"]),
    ],
    ..zones::MAJORITY_SURVIVES
};

pub(super) const QUEUES_SURVIVE: Rule = Rule {
    id: "queues-survive-zone-loss",
    allowed: "0, or more than twice the number of nodes in one zone",
    hint: "set queues.replicas to 0; RabbitMQ places queue replicas without regard to zones",
    check: report(
        "queues.replicas",
        message!("{} with {} nodes in one zone", REPLICAS, PER_ZONE),
    )
    .when(&[
        zones::ENABLED,
        REPLICAS.is_set(),
        PER_ZONE.times(&number(2)).at_least(&REPLICAS),
    ])
    .because(&["zones.count"]),
    sections: &[""],
    examples: &[
        accepted(r#"{"zones":{"enabled":true},"queues":{"replicas":3}}"#),
        refused(
            r#"{"zones":{"enabled":true},"replicas":5,"queues":{"replicas":3}}"#,
            &["queues.replicas"],
        ),
    ],
};
