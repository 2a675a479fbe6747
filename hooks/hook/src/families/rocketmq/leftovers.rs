//! The topics, consumer groups and settings that a rollback leaves. A setting that the values omit keeps its value on the brokers.

use midships_engine::step::Problem;
use midships_model::change::FieldChange;
use midships_model::rocketmq::topics::lifted_restriction;

use crate::families::leftovers::{RollbackLeftovers, entries, name};

pub(crate) fn of(changes: &[FieldChange]) -> RollbackLeftovers {
    let mut found = RollbackLeftovers::default();
    for (path, kind) in [("topics", "topic"), ("consumerGroups", "consumer group")] {
        for (old, new) in entries(changes, path) {
            let object = format!("{kind} {}", name(old));
            found.kept.extend(new.is_null().then(|| object.clone()));
            for (key, value) in old.as_object().into_iter().flatten() {
                let is_kept = match (path, key.as_str()) {
                    // A rollback undoes neither of these: added queues stay readable, and an
                    // ordered topic stays ordered.
                    ("topics", "queues") => value.as_u64() > new[key].as_u64(),
                    ("topics", "ordered") => *value == true && new[key] != true,
                    _ => new[key].is_null(),
                };
                let open = lifted_restriction(key, value, !new.is_null());
                if is_kept && (open.is_some() || !new.is_null()) {
                    found.kept.push(format!("`{key}: {value}` of {object}"));
                }
                if let Some(open) = open.filter(|_| is_kept) {
                    found.obstacle = Some(Problem::new(
                        path,
                        format!(
                            "{object} would keep `{key}: {value}` and reject its clients, because the older revision does not set that"
                        ),
                        format!(
                            "first upgrade with `{key}: {open}` in that entry. To keep the setting, upgrade with the older values instead of rolling back"
                        ),
                    ));
                }
            }
        }
    }
    found
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;
    use crate::families::leftovers::change;

    #[test]
    fn a_rollback_is_refused_only_for_a_setting_that_keeps_rejecting_clients() {
        for (path, key, value, older, kept, is_refused) in [
            (
                "consumerGroups",
                "paused",
                json!(true),
                json!([{"name": "a"}]),
                1,
                true,
            ),
            ("consumerGroups", "paused", json!(true), json!([]), 2, true),
            (
                "consumerGroups",
                "paused",
                json!(true),
                json!([{"name": "a", "paused": false}]),
                0,
                false,
            ),
            (
                "consumerGroups",
                "maxRetries",
                json!(3),
                json!([{"name": "a"}]),
                1,
                false,
            ),
            (
                "topics",
                "permission",
                json!("ReadOnly"),
                json!([{"name": "a"}]),
                1,
                true,
            ),
            (
                "topics",
                "permission",
                json!("ReadWrite"),
                json!([]),
                1,
                false,
            ),
            (
                "topics",
                "messageType",
                json!("Fifo"),
                json!([{"name": "a"}]),
                1,
                true,
            ),
            ("topics", "messageType", json!("Fifo"), json!([]), 1, false),
            (
                "topics",
                "queues",
                json!(16),
                json!([{"name": "a", "queues": 8}]),
                1,
                false,
            ),
            (
                "topics",
                "queues",
                json!(4),
                json!([{"name": "a", "queues": 8}]),
                0,
                false,
            ),
            (
                "topics",
                "ordered",
                json!(true),
                json!([{"name": "a", "ordered": false}]),
                1,
                false,
            ),
        ] {
            let found = of(&[change(path, json!([{"name": "a", key: value}]), older)]);
            assert_eq!(
                (found.kept.len(), found.obstacle.is_some()),
                (kept, is_refused),
                "{key}: {found:?}"
            );
        }
    }
}
