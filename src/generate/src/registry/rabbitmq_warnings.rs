//! Warnings about valid RabbitMQ values. The chart's NOTES repeat them.

use midships_model::rabbitmq::topology::{Queue, QueueType, Topology};
use midships_model::rules::{Finding, Severity};
use serde::Deserialize;
use serde_json::{Value, json};

/// Whether a quorum queue sets neither a delivery limit nor a dead-letter exchange, so that it
/// drops messages at RabbitMQ's default delivery limit.
fn has_implicit_limit(topology: &Topology, queue: &Queue) -> bool {
    let arguments = queue.all_arguments();
    let is_set = |key: &str| {
        arguments.contains_key(&format!("x-{key}"))
            || topology.policies.iter().any(|policy| {
                policy.vhost == queue.vhost
                    && policy.definition.contains_key(key)
                    && jsonschema::validator_for(&json!({"pattern": policy.pattern}))
                        .is_ok_and(|pattern| pattern.is_valid(&json!(queue.name)))
            })
    };
    queue.kind == QueueType::Quorum && !is_set("delivery-limit") && !is_set("dead-letter-exchange")
}

/// Returns the RabbitMQ warnings for values that include the defaults.
pub(super) fn warnings(values: &Value) -> Vec<Finding> {
    let warning = |path: &str, rule: &str, found: &str, allowed: &str, hint: &str| Finding {
        path: path.to_owned(),
        rule: rule.to_owned(),
        found: found.to_owned(),
        allowed: allowed.to_owned(),
        hint: hint.to_owned(),
        severity: Severity::Warning,
        ..Finding::default()
    };
    if values["version"] == "3.13" {
        return vec![warning(
            "version",
            "version-is-maintained",
            "3.13, which gets no security fixes",
            "a maintained version",
            "upgrade to 4.2, then to 4.3",
        )];
    }
    let topology = Topology::deserialize(&values["topology"]).unwrap_or_default();
    let queues = topology.queues.iter().enumerate();
    queues
        .filter(|(_, queue)| has_implicit_limit(&topology, queue))
        .map(|(index, _)| {
            warning(
                &format!("topology.queues[{index}]"),
                "redelivered-messages-are-kept",
                "a quorum queue that drops a message after 20 redeliveries",
                "a dead-letter target or an explicit delivery limit",
                "set deadLetterExchange or deliveryLimit; for an existing queue, use a policy",
            )
        })
        .collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_queues_with_the_implicit_limit_get_a_warning() {
        let values = json!({"topology": {
            "queues": [
                {"name": "jobs"}, {"name": "a", "deliveryLimit": -1}, {"name": "b", "deadLetterRoutingKey": "a"},
                {"name": "c", "type": "classic"}, {"name": "d"},
            ],
            "policies": [{"name": "p", "pattern": "^d$", "definition": {"delivery-limit": 5}}],
            "vhosts": [], "users": [], "permissions": [], "exchanges": [], "bindings": [], "federationUpstreams": [],
        }});
        let paths: Vec<_> = warnings(&values)
            .into_iter()
            .map(|found| found.path)
            .collect();
        assert_eq!(paths, ["topology.queues[0]"]);
    }
}
