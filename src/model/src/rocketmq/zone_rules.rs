//! Rules for a release that must survive the loss of a zone.

use super::{NameServerSource, Values};
use crate::rules::Rule;
use crate::rules::shared::{accepted, because, one_if, refused};
use crate::zones;

pub(super) const MAJORITY_SURVIVES: Rule<Values> = zones::majority_survives(
    &["controllers.count"],
    &[
        accepted(r#"{"zones":{"enabled":true,"count":2}}"#),
        refused(
            r#"{"zones":{"enabled":true,"count":2},"controllers":{"enabled":true}}"#,
            &["controllers.count"],
        ),
    ],
);

pub(super) const COPIES_SURVIVE: Rule<Values> = Rule {
    id: "copies-survive-zone-loss",
    allowed: "at least 2 name servers, and 1 replica per broker group, with zones.enabled",
    hint: "raise the count, or set zones.enabled to false",
    check: |subject| {
        let Values {
            zones,
            name_servers,
            brokers,
            ..
        } = subject.values;
        let has_one_name_server =
            name_servers.source == NameServerSource::Own && name_servers.count == 1;
        let has_no_replica = brokers.enabled && brokers.replicas_per_group == 0;
        let violations = [
            one_if(
                zones.enabled && has_no_replica,
                "brokers.replicasPerGroup",
                "0",
            ),
            one_if(
                zones.enabled && has_one_name_server,
                "nameServers.count",
                "1",
            ),
        ];
        because(violations.concat(), &["zones.enabled"])
    },
    template: r#"{{- if (.Values.zones).enabled }}
{{- if and (eq .Values.nameServers.source "Own") (eq (int .Values.nameServers.count) 1) }}
nameServers.count|1
{{- end }}
{{- if and .Values.brokers.enabled (eq (int .Values.brokers.replicasPerGroup) 0) }}
brokers.replicasPerGroup|0
{{- end }}
{{- end }}"#,
    sections: &[""],
    examples: &[
        accepted(r#"{"zones":{"enabled":true}}"#),
        refused(
            r#"{"zones":{"enabled":true},"nameServers":{"count":1},"brokers":{"replicasPerGroup":0}}"#,
            &["brokers.replicasPerGroup", "nameServers.count"],
        ),
    ],
};
