//! The definitions that a rollback leaves, because they hold messages or came from a file.

use midships_client_rabbitmq::portability::default_queue_type;
use midships_model::change::FieldChange;

use crate::families::leftovers::{RollbackLeftovers, entries, name};

pub(crate) fn of(changes: &[FieldChange]) -> RollbackLeftovers {
    let mut found = RollbackLeftovers::default();
    for (path, kind) in [
        (
            "topology.vhosts",
            "the default queue type and the content of virtual host",
        ),
        ("topology.exchanges", "exchange"),
        ("topology.queues", "queue"),
    ] {
        let removed = entries(changes, path)
            .into_iter()
            .filter(|(_, new)| new.is_null());
        found
            .kept
            .extend(removed.map(|(old, _)| format!("{kind} {}", name(old))));
    }
    for FieldChange { path, old, new, .. } in changes {
        if path.starts_with("topology.definitions.") && *old != "" {
            found
                .kept
                .push(format!("what was imported with `{path}: {old}`"));
        } else if path == "tuning.configuration"
            && default_queue_type(old) != default_queue_type(new)
        {
            found.kept.push(
                "the default queue type of virtual hosts that were created meanwhile".to_owned(),
            );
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
    fn only_what_no_operation_removes_is_named() {
        let queues = json!([{"name": "jobs"}, {"name": "jobs", "vhost": "shop"}]);
        let found = of(&[
            change(
                "topology.queues",
                queues,
                json!([{"name": "jobs", "vhost": "/"}]),
            ),
            change("topology.policies", json!([{"name": "ttl"}]), json!([])),
            change("topology.definitions.secretName", json!("file"), json!("")),
            change(
                "tuning.configuration",
                json!({"default_queue_type": "quorum", "heartbeat": 5}),
                json!({}),
            ),
        ]);
        let warning = found.warning().unwrap();
        assert_eq!(found.kept.len(), 3, "{warning}");
        for text in ["queue jobs", "imported", "created meanwhile"] {
            assert!(warning.contains(text), "{warning}");
        }
        assert_eq!(of(&[]).warning(), None);
    }
}
