//! Makes declared quorum queues keep a dead letter until its target has confirmed it.
//!
//! That takes a policy: as queue arguments, the settings could not reach an existing queue, and clients would have to repeat them.

use fancy_regex::Regex;
use midships_client_rabbitmq::definitions::{DefinitionId, LOWEST_PRIORITY};
use midships_model::rabbitmq::topology::{Policy, PolicyTarget, Queue, QueueType, Topology};
use midships_model::rabbitmq::version::Version;
use serde_json::{Value, json};

/// RabbitMQ's default from 4.0. It is repeated because a new cluster lifts it, and no message would then become a dead letter.
const DELIVERY_LIMIT: u32 = 20;

/// The declared policy that RabbitMQ would apply to a quorum queue.
fn declared_policy<'a>(topology: &'a Topology, queue: &Queue) -> Option<&'a Policy> {
    let policies = topology.policies.iter().filter(|policy| {
        policy.vhost == queue.vhost
            && matches!(
                policy.apply_to,
                PolicyTarget::All | PolicyTarget::Queues | PolicyTarget::QuorumQueues
            )
            && Regex::new(&policy.pattern)
                .is_ok_and(|pattern| pattern.is_match(&queue.name).unwrap_or(false))
    });
    policies.max_by_key(|policy| policy.priority)
}

/// Whether the values declare where dead letters go. Without a route, they would wait until the disk is full.
fn has_route(topology: &Topology, vhost: &str, exchange: &str, key: Option<&str>) -> bool {
    if exchange.is_empty() {
        (topology.queues.iter()).any(|it| it.vhost == vhost && Some(it.name.as_str()) == key)
    } else {
        (topology.bindings.iter()).any(|it| it.vhost == vhost && it.source == exchange)
    }
}

/// The policy for a queue with a dead-letter target. Only one policy applies to a queue, so it extends the declared one.
pub(crate) fn queue_policy(
    topology: &Topology,
    queue: &Queue,
    version: Version,
) -> Option<(DefinitionId, Value)> {
    let (arguments, declared) = (queue.all_arguments(), declared_policy(topology, queue));
    let stated = declared.map(|it| it.definition.clone()).unwrap_or_default();
    let setting = |key: &str| arguments.get(&format!("x-{key}")).or(stated.get(key));
    let exchange = setting("dead-letter-exchange")?.as_str()?;
    let key = setting("dead-letter-routing-key").and_then(Value::as_str);
    let mut wanted = Vec::new();
    if version >= Version::V4_0 {
        wanted.push(("delivery-limit", json!(DELIVERY_LIMIT)));
    }
    if has_route(topology, &queue.vhost, exchange, key) {
        wanted.push(("dead-letter-strategy", json!("at-least-once")));
        // The strategy needs `reject-publish`, which would change what a full queue does.
        if setting("max-length")
            .or(setting("max-length-bytes"))
            .is_none()
        {
            wanted.push(("overflow", json!("reject-publish")));
        }
    }
    wanted.retain(|(key, _)| setting(key).is_none());
    if queue.kind != QueueType::Quorum || wanted.is_empty() {
        return None;
    }
    let mut definition = stated.clone();
    definition.extend(
        wanted
            .into_iter()
            .map(|(key, value)| (key.to_owned(), value)),
    );
    let name = format!("midships-dead-letters-{}", queue.name);
    let pattern = format!(r"^\Q{}\E$", queue.name.replace(r"\E", r"\E\\E\Q"));
    let priority = declared.map_or(i64::from(LOWEST_PRIORITY), |it| i64::from(it.priority) + 1);
    let fields = json!({"pattern": pattern, "apply-to": PolicyTarget::QuorumQueues, "priority": priority, "definition": definition});
    Some((DefinitionId::Policy(queue.vhost.clone(), name), fields))
}

#[cfg(test)]
mod tests {
    use super::*;

    fn policy_under(policies: Value, queue: Value, version: Version) -> Value {
        let topology = Topology {
            policies: serde_json::from_value(policies).unwrap(),
            queues: serde_json::from_value(json!([{"name": "c"}])).unwrap(),
            bindings: serde_json::from_value(json!([{"source": "x", "destination": "c"}])).unwrap(),
            ..Topology::default()
        };
        let queue = serde_json::from_value(queue).unwrap();
        queue_policy(&topology, &queue, version).map_or(Value::Null, |(_, fields)| fields)
    }

    fn policy(queue: Value, version: Version) -> Value {
        policy_under(json!([]), queue, version)
    }

    #[test]
    fn a_declared_policy_is_extended_and_not_displaced() {
        let definition =
            json!({"dead-letter-exchange": "x", "message-ttl": 5, "delivery-limit": 3});
        let policies = json!([{"name": "p", "pattern": r"^(?!amq\.)", "priority": 4, "definition": definition}]);
        let found = policy_under(policies, json!({"name": "a"}), Version::V4_3);
        assert_eq!(found["priority"], 5);
        for (key, value) in definition.as_object().unwrap() {
            assert_eq!(found["definition"][key], *value);
        }
        assert_eq!(found["definition"]["dead-letter-strategy"], "at-least-once");
    }

    #[test]
    fn dead_letters_without_a_declared_route_are_not_held() {
        for queue in [
            json!({"name": "a", "deadLetterExchange": "unbound"}),
            json!({"name": "a", "deadLetterRoutingKey": "none"}),
        ] {
            assert_eq!(
                policy(queue, Version::V4_3)["definition"],
                json!({"delivery-limit": 20})
            );
        }
    }

    #[test]
    fn a_dead_letter_target_gets_confirmed_delivery_and_keeps_the_default_limit() {
        let found = policy(
            json!({"name": "a.b", "deadLetterRoutingKey": "c"}),
            Version::V4_3,
        );
        assert_eq!(found["pattern"], r"^\Qa.b\E$");
        assert_eq!(
            found["definition"],
            json!({"delivery-limit": 20, "overflow": "reject-publish", "dead-letter-strategy": "at-least-once"})
        );
    }

    #[test]
    fn what_the_user_has_set_stays_in_force() {
        let bounded = json!({"name": "a", "deadLetterExchange": "x", "deliveryLimit": 50, "arguments": {"x-max-length": 5}});
        for (queue, version, keys) in [
            (bounded, Version::V4_3, 1),
            (
                json!({"name": "a", "deadLetterExchange": "x"}),
                Version::V3_13,
                2,
            ),
            (
                json!({"name": "a", "deadLetterExchange": "x", "type": "classic"}),
                Version::V4_3,
                0,
            ),
            (json!({"name": "a"}), Version::V4_3, 0),
        ] {
            let found = policy(queue, version);
            assert_eq!(
                found["definition"]
                    .as_object()
                    .map_or(0, serde_json::Map::len),
                keys,
                "{found}"
            );
        }
    }
}
