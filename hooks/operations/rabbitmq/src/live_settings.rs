//! Compares the cluster's definitions with the values, and decides which changes by hand must stay.

use std::collections::{BTreeMap, BTreeSet};

use midships_client_rabbitmq::definitions::{DefinitionId, Definitions};
use midships_model::live_setting::LiveSetting;
use midships_model::rabbitmq::Values;
use midships_model::rabbitmq::topology::limits_messages;
use midships_model::risk::RiskKind;
use serde_json::Value;

use crate::topology::{self, RuntimeParameterList, difference};

/// The keys of a policy that save messages from being dropped.
const SAFEGUARDS: [&str; 3] = ["dead-letter-exchange", "delivery-limit", "overflow"];

/// The declared policies, whose reset can drop messages.
#[must_use]
pub fn guarded(values: &Values) -> BTreeMap<String, String> {
    let declared = topology::declared(values).into_iter();
    let policies = declared.filter(|(id, _)| matches!(id, DefinitionId::Policy(..)));
    policies
        .map(|(id, fields)| (id.to_string(), fields.to_string()))
        .collect()
}

/// Whether declaring a definition again can drop messages. `found` has the existing definitions with their virtual hosts, and `is_owned`
/// says that a Job has declared this one before.
#[must_use]
pub fn protects_data(
    id: &DefinitionId,
    wanted: &Value,
    found: &Definitions,
    is_owned: bool,
) -> bool {
    let DefinitionId::Policy(vhost, _) = id else {
        return false;
    };
    let keys = wanted["definition"].as_object().into_iter().flatten();
    let mut limits = keys.filter(|(key, _)| limits_messages(key)).peekable();
    let has_limits = limits.peek().is_some();
    let Some(live) = found.get(id) else {
        // A policy that went with its virtual host has left no messages behind.
        return has_limits && is_owned && found.contains_key(&DefinitionId::Vhost(vhost.clone()));
    };
    let own = &live["definition"];
    let is_looser = |(key, limit): (&String, &Value)| match own[key].as_u64().zip(limit.as_u64()) {
        Some((live, wanted)) => live > wanted,
        None => own[key] != *limit,
    };
    let has_other_queues = ["pattern", "apply-to", "priority"]
        .iter()
        .any(|key| live[key] != wanted[key]);
    let has_safeguard = |key: &&str| !own[key].is_null() && own[key] != wanted["definition"][key];
    limits.any(is_looser)
        || (has_limits && has_other_queues)
        || SAFEGUARDS.iter().any(has_safeguard)
}

/// The definitions that the hook has declared. An unreadable list counts as empty, so that nothing is deleted.
pub(crate) fn owned(bookkeeping: &Definitions) -> BTreeSet<DefinitionId> {
    let list = RuntimeParameterList::OWNED.read(bookkeeping);
    list.unwrap_or_default().into_iter().collect()
}

/// The `declared` definitions that a Job would write, or leave because they protect data.
#[must_use]
pub fn of_cluster(
    declared: &Definitions,
    found: &Definitions,
    bookkeeping: &Definitions,
) -> Vec<LiveSetting> {
    let owned = owned(bookkeeping);
    let differences = declared.iter().filter_map(|(id, wanted)| {
        let text = match (found.get(id), id) {
            (None, _) => format!("{id} is missing"),
            // These are immutable, so a difference is refused.
            (Some(_), DefinitionId::Queue(..) | DefinitionId::Exchange(..)) => return None,
            (Some(live), _) if live[topology::MATCHES_SECRET] == false => {
                format!("{id} differs from its Secret")
            }
            (Some(live), _) => format!("{id}: {}", difference(id, wanted, live)?),
        };
        let protects = protects_data(id, wanted, found, owned.contains(id));
        let (field, risk) = match id {
            DefinitionId::Policy(..) => {
                ("topology.policies", protects.then_some(RiskKind::DataLoss))
            }
            DefinitionId::User(_)
            | DefinitionId::Permission(..)
            | DefinitionId::TopicPermission(..) => {
                ("topology", found.get(id).map(|_| RiskKind::Downtime))
            }
            _ => ("topology", None),
        };
        Some(LiveSetting {
            name: id.to_string(),
            field: field.to_owned(),
            text,
            risk,
            is_kept: protects,
            ..LiveSetting::default()
        })
    });
    differences.collect()
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    fn policy(pattern: &str, definition: &Value) -> Value {
        json!({"pattern": pattern, "apply-to": "queues", "priority": 0, "definition": definition})
    }

    #[test]
    fn only_a_policy_that_keeps_more_messages_is_protected() {
        let id = DefinitionId::Policy("a".to_owned(), "p".to_owned());
        let wanted = policy("^q", &json!({"max-length": 10}));
        for (pattern, definition, expected) in [
            ("^q", json!({"max-length": 10}), false),
            ("^q", json!({"max-length": 5}), false),
            ("^q", json!({"max-length": 10, "message-ttl": 1}), false),
            ("^q", json!({"max-length": 500}), true),
            ("^q", json!({"message-ttl": 1}), true),
            (
                "^q",
                json!({"max-length": 10, "dead-letter-exchange": "d"}),
                true,
            ),
            ("^q1", json!({"max-length": 10}), true),
        ] {
            let found = [(id.clone(), policy(pattern, &definition))].into();
            assert_eq!(
                protects_data(&id, &wanted, &found, true),
                expected,
                "{pattern} {definition}"
            );
        }
        let vhost = [(DefinitionId::Vhost("a".to_owned()), Value::Null)].into();
        assert!(protects_data(&id, &wanted, &vhost, true), "deleted by hand");
        assert!(
            !protects_data(&id, &wanted, &vhost, false),
            "never declared"
        );
        assert!(
            !protects_data(&id, &wanted, &Definitions::new(), true),
            "deleted with its virtual host"
        );
    }
}
