//! Rules for the entries that move messages: dead-lettering and shovels.

use super::topology::exists;
use crate::rabbitmq::topology::{DestinationType, QueueType};
use crate::rabbitmq::values::Values;
use crate::rabbitmq::version::Version;
use crate::rules::Rule;
use crate::rules::shared::{accepted, one_if, refused};

pub(super) const DELIVERY_LIMIT_APPLIES: Rule<Values> = Rule {
    id: "delivery-limit-applies",
    allowed: "a limit on a quorum queue only, and -1 only from version 4.0",
    hint: "remove deliveryLimit; other queue types and version 3.13 have no limit by default",
    check: |subject| {
        let queues = subject.values.topology.queues.iter().enumerate();
        queues
            .flat_map(|(index, queue)| {
                let limit = queue.delivery_limit;
                let wrong = (limit != 0 && queue.kind != QueueType::Quorum)
                    || (limit < 0 && subject.values.version == Version::V3_13);
                let path = format!("topology.queues[{index}].deliveryLimit");
                one_if(wrong, &path, limit)
            })
            .collect()
    },
    template: r#"{{- range $index, $_ := .Values.topology.queues }}
{{- if and .deliveryLimit (or (ne (default "quorum" .type) "quorum") (and (lt (int .deliveryLimit) 0) (eq $.Values.version "3.13"))) }}
topology.queues[{{ $index }}].deliveryLimit|{{ int .deliveryLimit }}
{{- end }}
{{- end }}"#,
    sections: &[""],
    examples: &[
        accepted(r#"{"topology":{"queues":[{"name":"a","deliveryLimit":-1}]}}"#),
        refused(
            r#"{"topology":{"queues":[{"name":"a","type":"classic","deliveryLimit":5}]}}"#,
            &["topology.queues[0].deliveryLimit"],
        ),
    ],
};

pub(super) const DEAD_LETTERS_HAVE_A_TARGET: Rule<Values> = Rule {
    id: "dead-letters-have-a-target",
    allowed: "an exchange with a declared binding, or else another declared queue, in the same \
        virtual host; streams have no dead letters",
    hint: "correct the name, or declare the target, because unroutable dead letters are dropped",
    check: |subject| {
        let topology = &subject.values.topology;
        let mut violations = Vec::new();
        for (index, queue) in topology.queues.iter().enumerate() {
            let (exchange, key) = (&queue.dead_letter_exchange, &queue.dead_letter_routing_key);
            let (field, name, is_routed) = if exchange.is_empty() {
                let is_declared = exists(topology, DestinationType::Queue, &queue.vhost, key);
                ("RoutingKey", key, is_declared && *key != queue.name)
            } else {
                let is_bound = topology
                    .bindings
                    .iter()
                    .any(|one| one.source == *exchange && one.vhost == queue.vhost);
                ("Exchange", exchange, is_bound)
            };
            let wrong = !name.is_empty() && (!is_routed || queue.kind == QueueType::Stream);
            let path = format!("topology.queues[{index}].deadLetter{field}");
            violations.extend(one_if(wrong, &path, name));
        }
        violations
    },
    template: r#"{{- $targets := dict }}
{{- range .Values.topology.queues }}{{ $_ := set $targets (list "RoutingKey" (default "/" .vhost) .name | toJson) true }}{{ end }}
{{- range .Values.topology.bindings }}{{ $_ := set $targets (list "Exchange" (default "/" .vhost) .source | toJson) true }}{{ end }}
{{- range $index, $_ := .Values.topology.queues }}
{{- $field := empty .deadLetterExchange | ternary "RoutingKey" "Exchange" }}
{{- $name := or .deadLetterExchange .deadLetterRoutingKey "" }}
{{- $isRouted := and (hasKey $targets (list $field (default "/" .vhost) $name | toJson)) (or .deadLetterExchange (ne $name .name)) }}
{{- if and $name (or (not $isRouted) (eq (default "" .type) "stream")) }}
topology.queues[{{ $index }}].deadLetter{{ $field }}|{{ $name }}
{{- end }}
{{- end }}"#,
    sections: &[""],
    examples: &[
        accepted(
            r#"{"topology":{"queues":[{"name":"a","deadLetterRoutingKey":"b"},
            {"name":"b","deadLetterExchange":"amq.fanout"}],
            "bindings":[{"source":"amq.fanout","destination":"a"}]}}"#,
        ),
        refused(
            r#"{"topology":{"queues":[{"name":"a","deadLetterRoutingKey":"a"},
            {"name":"b","deadLetterExchange":"c"}]}}"#,
            &[
                "topology.queues[0].deadLetterRoutingKey",
                "topology.queues[1].deadLetterExchange",
            ],
        ),
    ],
};

pub(super) const SHOVELS_HAVE_A_DESTINATION: Rule<Values> = Rule {
    id: "shovels-have-a-destination",
    allowed: "a shovel with either a destination queue other than its source, or an exchange",
    hint: "set destinationQueue or destinationExchange; for another cluster, also set \
        sourceSecretName or destinationSecretName",
    check: |subject| {
        let shovels = subject.values.topology.shovels.iter().enumerate();
        shovels
            .flat_map(|(index, shovel)| {
                let queue = &shovel.destination_queue;
                let is_local = shovel.source_secret_name.is_empty()
                    && shovel.destination_secret_name.is_empty();
                let wrong = queue.is_empty() == shovel.destination_exchange.is_empty()
                    || (is_local && *queue == shovel.source_queue);
                one_if(wrong, &format!("topology.shovels[{index}]"), &shovel.name)
            })
            .collect()
    },
    template: r#"{{- range $index, $_ := .Values.topology.shovels }}
{{- $isLoop := and (not (or .sourceSecretName .destinationSecretName)) (eq (default "" .destinationQueue) .sourceQueue) }}
{{- if or $isLoop (eq (empty .destinationQueue) (empty .destinationExchange)) }}
topology.shovels[{{ $index }}]|{{ .name }}
{{- end }}
{{- end }}"#,
    sections: &[""],
    examples: &[
        accepted(
            r#"{"plugins":["rabbitmq_shovel"],"topology":{"shovels":[
            {"name":"a","sourceQueue":"a","sourceSecretName":"a","destinationQueue":"a"}]}}"#,
        ),
        refused(
            r#"{"plugins":["rabbitmq_shovel"],"topology":{"shovels":[{"name":"a","sourceQueue":"a"},
            {"name":"b","sourceQueue":"b","destinationQueue":"b"}]}}"#,
            &["topology.shovels[0]", "topology.shovels[1]"],
        ),
    ],
};
