//! Rules for Sentinel across zones and sites.

use super::Values;
use crate::redis::replication::Role;
use crate::rules::shared::{accepted, because, one_if, refused};
use crate::rules::{Rule, Subject, Violation};
use crate::zones;

pub(super) const MAJORITY_SURVIVES: Rule<Values> = zones::majority_survives(
    &["sentinels.count"],
    &[
        accepted(r#"{"zones":{"enabled":true}}"#),
        refused(
            r#"{"zones":{"enabled":true,"count":2}}"#,
            &["sentinels.count"],
        ),
    ],
);

pub(super) const WRITES_SURVIVE: Rule<Values> = Rule {
    id: "writes-survive-zone-loss",
    allowed: "at most the number that remains after the loss of a zone",
    hint: "lower the value, or add replicas or Sentinels",
    check: unreachable_thresholds,
    template: r"{{- $zones := (.Values.zones).count | default 3 | int }}
{{- if and (.Values.zones).enabled (gt $zones 2) }}
{{- $sentinels := int .Values.sentinels.count }}
{{- $left := sub $sentinels (div (add $sentinels $zones -1) $zones) }}
{{- if gt (int .Values.sentinels.quorum) $left }}
sentinels.quorum|{{ int .Values.sentinels.quorum }} with {{ $left }} left
{{- end }}
{{- $replicas := int .Values.servers.replicas }}
{{- $left = sub $replicas (div (add $replicas $zones) $zones) }}
{{- if gt (int .Values.servers.minReplicas) $left }}
servers.minReplicas|{{ int .Values.servers.minReplicas }} with {{ $left }} left
{{- end }}
{{- end }}",
    sections: &[""],
    examples: &[
        accepted(r#"{"zones":{"enabled":true},"servers":{"replicas":3}}"#),
        refused(
            r#"{"zones":{"enabled":true},"servers":{"replicas":3,"minReplicas":2},"sentinels":{"count":5,"quorum":4}}"#,
            &["sentinels.quorum", "servers.minReplicas"],
        ),
    ],
};

fn unreachable_thresholds(subject: &Subject<Values>) -> Vec<Violation> {
    let Values {
        zones,
        servers,
        sentinels,
        ..
    } = subject.values;
    // Two zones already violate the majority rule.
    let (true, Ok(count @ 3..)) = (zones.enabled, u32::try_from(zones.count)) else {
        return Vec::new();
    };
    let surviving = |pods: u32| pods - pods.div_ceil(count);
    let thresholds = [
        (
            "sentinels.quorum",
            sentinels.quorum,
            surviving(sentinels.count),
        ),
        (
            "servers.minReplicas",
            servers.min_replicas,
            surviving(servers.count()).saturating_sub(1),
        ),
    ];
    let violations = thresholds.map(|(path, needed, left)| {
        one_if(needed > left, path, format!("{needed} with {left} left"))
    });
    because(violations.concat(), &["zones.count"])
}

pub(super) const SITES_NEED_HOST_NAMES: Rule<Values> = Rule {
    id: "site-role-needs-version-6-2",
    allowed: "None on versions before 6.2",
    hint: "set version to Redis 6.2 or newer",
    check: |subject| {
        let (role, version) = (subject.values.replication.role, subject.values.version);
        let wrong = role != Role::None && !version.has_sentinel_names();
        let found = format!("{role:?} with {}", version.name());
        because(one_if(wrong, "replication.role", found), &["version"])
    },
    template: r#"{{- if and (include "<< chart >>.siteRole" .) (not (include "<< chart >>.implied" . | fromYaml).hasSentinelNames) }}
replication.role|{{ .Values.replication.role }} with {{ .Values.version }}
{{- end }}"#,
    sections: &[""],
    examples: &[
        accepted(r#"{"version":"Redis 6.2","replication":{"role":"Primary"}}"#),
        refused(
            r#"{"version":"Redis 6.0","replication":{"role":"Primary"}}"#,
            &["replication.role"],
        ),
    ],
};
