//! Refuses a new default queue type for a virtual host that has queues of the old one.
//!
//! RabbitMQ adds the default type to a declaration before it compares that with the existing queue, so the clients would be rejected.

use std::collections::BTreeMap;

use midships_client_rabbitmq::Queue;
use midships_client_rabbitmq::definitions::DefinitionId;
use midships_client_rabbitmq::portability::default_queue_type;
use midships_engine::step::Problem;
use midships_model::change::FieldChange;
use midships_model::rabbitmq::topology::DEFAULT_VHOST;
use midships_model::rabbitmq::{MANAGEMENT_PORT, Values};
use midships_model::view::ReleaseValues;
use serde_json::{Value, json};

use super::nodes::NodeClient;
use crate::families::leftovers::{entries, name};

const SETTING: &str = "tuning.configuration.default_queue_type";
const NAMED: usize = 3;

/// The names of a virtual host's queues of one type that outlive their clients.
fn lasting<'a>(queues: &'a [Queue], vhost: &str, kind: &str) -> Vec<&'a String> {
    let is_lasting = |queue: &&Queue| {
        queue.vhost == vhost
            && queue.durable
            && !queue.exclusive
            && format!("{:?}", queue.kind).eq_ignore_ascii_case(kind)
    };
    queues
        .iter()
        .filter(is_lasting)
        .map(|it| &it.name)
        .collect()
}

/// Reads the virtual hosts that `matters` selects from the first node that responds. If there are
/// any, it also reads all queues.
async fn survey(
    nodes: &NodeClient,
    replicas: u32,
    matters: impl Fn(&str, &Value) -> bool,
) -> Option<(Vec<(String, Value)>, Vec<Queue>)> {
    for ordinal in 0..replicas {
        let address = &nodes.names.address(ordinal, MANAGEMENT_PORT);
        let Ok(definitions) = nodes.reader.bookkeeping(address).await else {
            continue;
        };
        let vhosts = definitions.into_iter().filter_map(|(id, vhost)| match id {
            DefinitionId::Vhost(name) if matters(&name, &vhost) => Some((name, vhost)),
            _ => None,
        });
        let vhosts: Vec<_> = vhosts.collect();
        if vhosts.is_empty() {
            return Some((vhosts, Vec::new()));
        }
        if let Ok(queues) = nodes.reader.queue_placement(address).await {
            return Some((vhosts, queues));
        }
    }
    None
}

/// The default queue types that the values specify.
pub(crate) struct DesiredQueueTypes {
    /// The default queue type of each declared virtual host.
    declared: BTreeMap<String, &'static str>,
    /// The old and the new default of the other virtual hosts, if the upgrade changes it.
    setting: Option<[String; 2]>,
    /// Whether the upgrade changes a default queue type. Such an upgrade is refused if the existing
    /// queues cannot be checked.
    pub is_changed: bool,
}

impl DesiredQueueTypes {
    /// Collects the default queue types from the values and from this upgrade's `changes`.
    pub(crate) fn of(values: &Values, changes: &[FieldChange]) -> Self {
        let change_of = |path| changes.iter().find(|it| it.path == path);
        let types = |change: &FieldChange| {
            [&change.old, &change.new].map(|settings| default_queue_type(settings).to_owned())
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

    /// Whether the values declare no virtual host and leave the global default unchanged.
    pub(crate) fn is_empty(&self) -> bool {
        self.declared.is_empty() && self.setting.is_none()
    }

    /// The field that changes the default of a virtual host, and the new type.
    fn change(&self, name: &str, vhost: &Value) -> Option<(&'static str, &str)> {
        let old = default_queue_type(vhost);
        let (field, new) = match (self.declared.get(name), &self.setting) {
            (Some(new), _) => ("topology.vhosts", *new),
            // Accept `classic` as the old type too, because older servers report no type for a
            // virtual host that inherits the default.
            (None, Some([from, new])) if from == old || old == "classic" => (SETTING, new.as_str()),
            _ => return None,
        };
        (new != old).then_some((field, new))
    }

    fn refusal(&self, name: &str, vhost: &Value, queues: &[Queue]) -> Option<Problem> {
        let ((field, new), old) = (self.change(name, vhost)?, default_queue_type(vhost));
        let affected = lasting(queues, name, old);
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

    /// Refuses a new default queue type that would reject clients. If no node responds, an upgrade
    /// that changes no default is allowed, because that upgrade may be what repairs the cluster.
    pub(crate) async fn check(&self, nodes: &NodeClient, replicas: u32) -> Result<(), Problem> {
        let matters = |name: &str, vhost: &Value| self.change(name, vhost).is_some();
        if let Some((vhosts, queues)) = survey(nodes, replicas, matters).await {
            let refusal = vhosts
                .iter()
                .find_map(|(name, vhost)| self.refusal(name, vhost, &queues));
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

/// The virtual hosts that a rollback removes from the values, but that existed before they were
/// listed there. They keep their current default queue type.
pub(crate) struct RemovedVhosts {
    names: Vec<String>,
    /// The default queue type of a virtual host that the values do not list.
    inherited: String,
}

impl RemovedVhosts {
    /// Finds the virtual hosts that a rollback removes from the values and that may have had queues
    /// before they were listed. That is the default virtual host, or any if the applied revision
    /// allowed changing the default queue type.
    pub(crate) fn of(values: &Values, changes: &[FieldChange], applied: ReleaseValues<'_>) -> Self {
        let removed = entries(changes, "topology.vhosts")
            .into_iter()
            .filter(|(_, new)| new.is_null());
        let existed = |name: &String| {
            name == DEFAULT_VHOST || applied.topology().allow_default_queue_type_change()
        };
        Self {
            names: removed
                .map(|(old, _)| name(old).to_owned())
                .filter(existed)
                .collect(),
            inherited: default_queue_type(&json!(values.tuning.configuration)).to_owned(),
        }
    }

    fn refusal(&self, name: &str, vhost: &Value, queues: &[Queue]) -> Option<Problem> {
        let (kept, old) = (default_queue_type(vhost), &self.inherited);
        let queue = *lasting(queues, name, old).first().filter(|_| kept != old)?;
        Some(Problem::new(
            "topology.vhosts",
            format!(
                "virtual host {name} would keep the default queue type {kept}, because the older revision does not list it. Clients that \
                 declare a {old} queue such as {queue:?} without x-queue-type would still be rejected"
            ),
            format!(
                "first upgrade with `defaultQueueType: {old}` in that entry. To keep the type, upgrade with the older values instead of rolling back"
            ),
        ))
    }

    /// Returns a problem if the default queue type that a virtual host keeps would reject clients.
    /// If no node responds, the rollback is allowed, because it may be what repairs the cluster.
    pub(crate) async fn obstacle(&self, nodes: &NodeClient, replicas: u32) -> Option<Problem> {
        self.names.first()?;
        let matters = |name: &str, _: &Value| self.names.iter().any(|it| it == name);
        let (vhosts, queues) = survey(nodes, replicas, matters).await?;
        vhosts
            .iter()
            .find_map(|(name, vhost)| self.refusal(name, vhost, &queues))
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::families::leftovers::change;

    #[test]
    fn a_rollback_must_not_leave_a_default_that_rejects_older_queues() {
        let changes = [change(
            "topology.vhosts",
            json!([{"name": "/"}, {"name": "new"}]),
            json!([]),
        )];
        let mut applied = json!({});
        let removed = RemovedVhosts::of(&Values::default(), &changes, ReleaseValues::of(&applied));
        assert_eq!(removed.names, ["/"]);
        applied["topology"] = json!({"allowDefaultQueueTypeChange": true});
        assert_eq!(
            RemovedVhosts::of(&Values::default(), &changes, ReleaseValues::of(&applied)).names,
            ["/", "new"]
        );
        for (default, kind, is_refused) in [
            ("quorum", "classic", true),
            ("quorum", "quorum", false),
            ("classic", "classic", false),
        ] {
            let queue = json!({"vhost": "/", "name": "jobs", "type": kind, "durable": true});
            let queues = [serde_json::from_value(queue).unwrap()];
            let refusal = removed.refusal("/", &json!({"default_queue_type": default}), &queues);
            assert_eq!(refusal.is_some(), is_refused, "{default} {kind}");
        }
    }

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
            let wanted = DesiredQueueTypes {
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
