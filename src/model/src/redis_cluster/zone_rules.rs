//! Rules for a cluster across zones.

use super::Values;
use crate::rules::Rule;
use crate::rules::shared::{accepted, because, one_if, refused};
use crate::zones;

pub(super) const MAJORITY_SURVIVES: Rule<Values> = zones::majority_survives(
    &["shards.count"],
    &[
        accepted(r#"{"zones":{"enabled":true},"shards":{"count":5}}"#),
        refused(
            r#"{"zones":{"enabled":true},"shards":{"count":4}}"#,
            &["shards.count"],
        ),
    ],
);

pub(super) const SHARDS_SURVIVE: Rule<Values> = Rule {
    id: "shards-survive-zone-loss",
    allowed: "at least 1 while zones.enabled is true",
    hint: "add a replica, so that each shard has a copy in another zone",
    check: |subject| {
        let wrong = subject.values.zones.enabled && subject.values.shards.replicas_per_shard == 0;
        because(
            one_if(wrong, "shards.replicasPerShard", 0),
            &["zones.enabled"],
        )
    },
    template: r"{{- if and (.Values.zones).enabled (eq (int .Values.shards.replicasPerShard) 0) }}
shards.replicasPerShard|0
{{- end }}",
    sections: &[""],
    examples: &[
        accepted(r#"{"zones":{"enabled":true}}"#),
        refused(
            r#"{"zones":{"enabled":true},"shards":{"replicasPerShard":0}}"#,
            &["shards.replicasPerShard"],
        ),
    ],
};
