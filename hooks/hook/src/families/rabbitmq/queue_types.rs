//! Refuses a new default queue type for a virtual host that has queues of the old one.
//!
//! RabbitMQ adds the default type to a declaration before it compares that with the existing queue, so the clients would be rejected.

use std::collections::BTreeMap;

use midships_client_rabbitmq::Queue;
use midships_client_rabbitmq::definitions::Id;
use midships_client_rabbitmq::portability::default_queue_type;
use midships_engine::step::Problem;
use midships_model::change::Change;
use midships_model::rabbitmq::{MANAGEMENT_PORT, Values};
use serde_json::Value;

use super::nodes::Nodes;

const SETTING: &str = "tuning.configuration.default_queue_type";
const NAMED: usize = 3;

/// The default types that the values ask for.
pub struct Wanted {
    /// By declared virtual host.
    declared: BTreeMap<String, &'static str>,
    /// The old and the new default of the other virtual hosts, if the upgrade changes it.
    setting: Option<[String; 2]>,
    /// Whether the upgrade changes a default, so that it must not go unchecked.
    pub is_changed: bool,
}

impl Wanted {
    /// `changes` are those of this upgrade.
    pub fn of(values: &Values, changes: &[Change]) -> Self {
        let change_of = |path| changes.iter().find(|it| it.path == path);
        let types = |it: &Change| {
            [&it.old, &it.new].map(|settings| default_queue_type(settings).to_owned())
        };
        let setting = change_of("tuning.configuration")
            .map(types)
            .filter(|[old, new]| old != new);
        let vhosts = values.topology.vhosts.iter();
        Self {
            declared: vhosts
                .map(|it| (it.name.clone(), it.default_queue_type.name()))
                .collect(),
            is_changed: setting.is_some() || change_of("topology.vhosts").is_some(),
            setting,
        }
    }

    /// Whether the values ask for none.
    pub fn is_empty(&self) -> bool {
        self.declared.is_empty() && self.setting.is_none()
    }

    /// The field that changes the default of a virtual host, and the new type.
    fn change(&self, name: &str, vhost: &Value) -> Option<(&'static str, &str)> {
        let old = default_queue_type(vhost);
        let (field, new) = match (self.declared.get(name), &self.setting) {
            (Some(new), _) => ("topology.vhosts", *new),
            // Older servers report no type for a virtual host that inherits it.
            (None, Some([from, new])) if from == old || old == "classic" => (SETTING, new.as_str()),
            _ => return None,
        };
        (new != old).then_some((field, new))
    }

    fn refusal(&self, name: &str, vhost: &Value, queues: &[Queue]) -> Option<Problem> {
        let ((field, new), old) = (self.change(name, vhost)?, default_queue_type(vhost));
        let is_affected = |queue: &&Queue| {
            queue.vhost == name
                && queue.durable
                && !queue.exclusive
                && format!("{:?}", queue.kind).eq_ignore_ascii_case(old)
        };
        let affected: Vec<_> = queues
            .iter()
            .filter(is_affected)
            .map(|it| &it.name)
            .collect();
        (!affected.is_empty()).then(|| {
            Problem::new(
                field,
                format!(
                    "the default queue type of virtual host {name} would change from {old} to {new}. Clients that declare one of its {} \
                     {old} queues without x-queue-type would be rejected, such as {:?}",
                    affected.len(),
                    &affected[..affected.len().min(NAMED)]
                ),
                format!(
                    "list it in topology.vhosts with `defaultQueueType: {old}`, or set `topology.allowDefaultQueueTypeChange: true` if all \
                     those clients set the type. It counts only in the upgrade that turns it on"
                ),
            )
        })
    }

    /// Asks the first node that responds. An upgrade that changes no default passes without one, since it may be the repair.
    pub async fn check(&self, nodes: &Nodes, replicas: u32) -> Result<(), Problem> {
        for ordinal in 0..replicas {
            let address = &nodes.names.address(ordinal, MANAGEMENT_PORT);
            let Ok(mut vhosts) = nodes.reader.bookkeeping(address).await else {
                continue;
            };
            vhosts.retain(
                |id, vhost| matches!(id, Id::Vhost(name) if self.change(name, vhost).is_some()),
            );
            if vhosts.is_empty() {
                return Ok(());
            }
            let Ok(queues) = nodes.reader.queue_placement(address).await else {
                continue;
            };
            let refusal = vhosts.iter().find_map(|(id, vhost)| match id {
                Id::Vhost(name) => self.refusal(name, vhost, &queues),
                _ => None,
            });
            return refusal.map_or(Ok(()), Err);
        }
        if self.is_changed {
            return Err(Problem::new(
                "default queue type",
                "no node responds, so the existing queues are unknown",
                "make this change when the release is healthy, or set `topology.allowDefaultQueueTypeChange: true`",
            ));
        }
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn a_new_default_is_refused_only_where_queues_of_the_old_one_last() {
        let queue = |fields: Value| -> Queue { serde_json::from_value(fields).unwrap() };
        let queues = [
            queue(json!({"vhost": "/", "name": "jobs", "type": "classic", "durable": true})),
            queue(
                json!({"vhost": "new", "name": "reply", "type": "classic", "durable": true, "exclusive": true}),
            ),
            queue(json!({"vhost": "new", "name": "orders", "type": "quorum", "durable": true})),
        ];
        let to_quorum = Some(["classic", "quorum"].map(str::to_owned));
        for (declared, setting, name, old, expected) in [
            (
                Some("quorum"),
                None,
                "/",
                "undefined",
                Some("topology.vhosts"),
            ),
            (Some("classic"), to_quorum.clone(), "/", "classic", None),
            (None, to_quorum.clone(), "/", "classic", Some(SETTING)),
            (None, to_quorum, "new", "classic", None),
            (
                Some("classic"),
                None,
                "new",
                "quorum",
                Some("topology.vhosts"),
            ),
        ] {
            let wanted = Wanted {
                declared: declared
                    .map(|kind| (name.to_owned(), kind))
                    .into_iter()
                    .collect(),
                setting,
                is_changed: true,
            };
            let refusal = wanted.refusal(name, &json!({"default_queue_type": old}), &queues);
            assert_eq!(
                refusal.map(|it| it.object).as_deref(),
                expected,
                "{declared:?} {name}"
            );
        }
    }
}
