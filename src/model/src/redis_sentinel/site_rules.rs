//! Rules for Sentinel across zones and sites.

use crate::redis::features::{HAS_SENTINEL_NAMES, VERSION};
use crate::redis::replication::ROLE;
use crate::rules::prelude::*;
use crate::zones;

pub(super) const SENTINELS: Int = int("sentinels.count");
pub(super) const QUORUM: Int = int("sentinels.quorum");
pub(super) const REPLICAS: Int = int("servers.replicas");
pub(super) const MIN_REPLICAS: Int = int("servers.minReplicas");
const SENTINELS_LEFT: Int = SENTINELS.minus(&SENTINELS.div_ceil(&zones::COUNT));
const REPLICAS_LEFT: Int = REPLICAS.minus(&REPLICAS.plus(&number(1)).div_ceil(&zones::COUNT));

pub(super) const MAJORITY_SURVIVES: Rule = Rule {
    sections: &["sentinels.count"],
    examples: &[
        accepted(r#"{"zones":{"enabled":true}}"#),
        refused(
            r#"{"zones":{"enabled":true,"count":2}}"#,
            &["sentinels.count"],
        ),
    ],
    ..zones::MAJORITY_SURVIVES
};

/// Requires `sentinels.quorum` and `servers.minReplicas` to remain satisfiable after the loss of a
/// zone. It applies only to three or more zones, because another rule already rejects two.
pub(super) const WRITES_SURVIVE: Rule = Rule {
    id: "writes-survive-zone-loss",
    allowed: "at most the number that remains after the loss of a zone",
    hint: "lower the value, or add replicas or Sentinels",
    check: group(&[
        report(
            "sentinels.quorum",
            message!("{} with {} left", QUORUM, SENTINELS_LEFT),
        )
        .when(&[QUORUM.above(&SENTINELS_LEFT)]),
        report(
            "servers.minReplicas",
            message!("{} with {} left", MIN_REPLICAS, REPLICAS_LEFT),
        )
        .when(&[MIN_REPLICAS.above(&REPLICAS_LEFT)]),
    ])
    .when(&[zones::ENABLED, zones::COUNT.above(&number(2))])
    .because(&["zones.count"]),
    sections: &[""],
    examples: &[
        accepted(r#"{"zones":{"enabled":true},"servers":{"replicas":3}}"#),
        refused(
            r#"{"zones":{"enabled":true},"servers":{"replicas":3,"minReplicas":2},"sentinels":{"count":5,"quorum":4}}"#,
            &["sentinels.quorum", "servers.minReplicas"],
        ),
    ],
};

pub(super) const SITES_NEED_HOST_NAMES: Rule = Rule {
    id: "site-role-needs-version-6-2",
    allowed: "None on versions before 6.2",
    hint: "set version to Redis 6.2 or newer",
    check: report("replication.role", message!("{} with {}", ROLE, VERSION))
        .when(&[ROLE.is("None").not(), HAS_SENTINEL_NAMES.not()])
        .because(&["version"]),
    sections: &[""],
    examples: &[
        accepted(r#"{"version":"Redis 6.2","replication":{"role":"Primary"}}"#),
        refused(
            r#"{"version":"Redis 6.0","replication":{"role":"Primary"}}"#,
            &["replication.role"],
        ),
    ],
};
