//! Rules for a cluster across zones.

use crate::rabbitmq::values::Values;
use crate::rules::Rule;
use crate::rules::shared::{accepted, because, one_if, refused};
use crate::zones::{is_critical, majority_survives};

pub(super) const MAJORITY_SURVIVES: Rule<Values> = majority_survives(
    &["replicas"],
    &[
        accepted(r#"{"zones":{"enabled":true}}"#),
        refused(r#"{"zones":{"enabled":true,"count":2}}"#, &["replicas"]),
    ],
);

pub(super) const QUEUES_SURVIVE: Rule<Values> = Rule {
    id: "queues-survive-zone-loss",
    allowed: "0, or more than twice the number of nodes in one zone",
    hint: "set queues.replicas to 0; RabbitMQ places queue replicas without regard to zones",
    check: |subject| {
        let (zones, replicas) = (subject.values.zones, subject.values.queues.replicas);
        let held = (subject.values.replicas as usize).div_ceil(zones.count.max(1));
        let wrong = zones.enabled && replicas > 0 && is_critical(held, replicas as usize);
        let found = format!("{replicas} with {held} nodes in one zone");
        because(one_if(wrong, "queues.replicas", found), &["zones.count"])
    },
    template: r"{{- $replicas := int .Values.queues.replicas }}
{{- $held := div (add .Values.replicas .Values.zones.count -1) .Values.zones.count }}
{{- if and .Values.zones.enabled $replicas (ge (mul $held 2) $replicas) }}
queues.replicas|{{ $replicas }} with {{ $held }} nodes in one zone
{{- end }}",
    sections: &[""],
    examples: &[
        accepted(r#"{"zones":{"enabled":true},"queues":{"replicas":3}}"#),
        refused(
            r#"{"zones":{"enabled":true},"replicas":5,"queues":{"replicas":3}}"#,
            &["queues.replicas"],
        ),
    ],
};
