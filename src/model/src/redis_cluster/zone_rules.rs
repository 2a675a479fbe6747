//! Rules for a cluster across zones.

use crate::rules::prelude::*;
use crate::zones;

pub(super) const MAJORITY_SURVIVES: Rule = Rule {
    sections: &["shards.count"],
    examples: &[
        accepted(r#"{"zones":{"enabled":true},"shards":{"count":5}}"#),
        refused(
            r#"{"zones":{"enabled":true},"shards":{"count":4}}"#,
            &["shards.count"],
        ),
    ],
    ..zones::MAJORITY_SURVIVES
};

pub(super) const SHARDS_SURVIVE: Rule = Rule {
    id: "shards-survive-zone-loss",
    allowed: "at least 1 while zones.enabled is true",
    hint: "add a replica, so that each shard has a copy in another zone",
    check: reject(int("shards.replicasPerShard"))
        .when(&[zones::ENABLED, int("shards.replicasPerShard").is_zero()])
        .because(&["zones.enabled"]),
    sections: &[""],
    examples: &[
        accepted(r#"{"zones":{"enabled":true}}"#),
        refused(
            r#"{"zones":{"enabled":true},"shards":{"replicasPerShard":0}}"#,
            &["shards.replicasPerShard"],
        ),
    ],
};
