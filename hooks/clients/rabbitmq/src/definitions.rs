//! Reads, declares and deletes individual definitions: virtual hosts, users, queues and so on.

use std::collections::BTreeMap;
use std::fmt;

use reqwest::Method;
use serde::{Deserialize, Serialize};
use serde_json::{Value, json};

use crate::client::{send, send_if_present};
use crate::{Client, Error, INTERNAL_USER};

const UPSTREAM: &str = "federation-upstream";
const SHOVEL: &str = "shovel";
const OPERATOR_POLICY: &str = "operator_policy";
const DELIVERY_POLICY: &str = "midships-no-delivery-limit";

/// The priority of the policies that midships adds. It is below any that the values can declare.
pub const LOWEST_PRIORITY: i32 = -1_000_001;

/// The fields of a [`DefinitionId::DeliveryPolicy`]. RabbitMQ merges an operator policy with a queue's policy and arguments, and
/// prefers their limit to -1. An ordinary policy would be displaced by any other.
#[must_use]
pub fn no_delivery_limit() -> Value {
    json!({"value": {"pattern": "", "apply-to": "quorum_queues", "priority": LOWEST_PRIORITY, "definition": {"delivery-limit": -1}}})
}

/// The name prefix of the shovels and exchanges that midships creates to migrate messages from
/// another RabbitMQ cluster.
pub const MIGRATION_PREFIX: &str = "midships-migration-";

/// Identifies a definition. In variants with several strings, the first is the virtual host. Each
/// variant sorts after those that it depends on.
#[derive(Clone, Debug, Eq, PartialEq, Ord, PartialOrd, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum DefinitionId {
    /// A global runtime parameter.
    Parameter(String),
    /// A virtual host, by name.
    Vhost(String),
    /// The operator policy that lifts the default delivery limit in a virtual host.
    DeliveryPolicy(String),
    /// A user, by name.
    User(String),
    /// A user's permissions, by virtual host and user name.
    Permission(String, String),
    /// A federation upstream, by virtual host and name.
    Upstream(String, String),
    /// A policy, by virtual host and name.
    Policy(String, String),
    /// An exchange, by virtual host and name.
    Exchange(String, String),
    /// A queue or stream, by virtual host and name.
    Queue(String, String),
    /// A binding, by all of its properties.
    Binding(Box<Binding>),
    /// A user's permissions on a topic exchange: virtual host, user and exchange.
    TopicPermission(String, String, String),
    /// A dynamic shovel, by virtual host and name.
    Shovel(String, String),
}

/// A binding has no name: all its properties identify it.
#[derive(Clone, Debug, Eq, PartialEq, Ord, PartialOrd, Serialize, Deserialize)]
pub struct Binding {
    /// The virtual host of the source and the destination.
    pub vhost: String,
    /// The source exchange.
    pub source: String,
    /// The destination queue or exchange.
    pub destination: String,
    /// Whether the destination is a queue.
    pub to_queue: bool,
    /// The key or pattern that the source exchange matches messages against.
    pub routing_key: String,
    /// The arguments as JSON with sorted keys.
    pub arguments: String,
}

impl Binding {
    /// The queue or exchange that the binding routes to.
    #[must_use]
    pub fn target(&self) -> DefinitionId {
        let kind = if self.to_queue {
            DefinitionId::Queue
        } else {
            DefinitionId::Exchange
        };
        kind(self.vhost.clone(), self.destination.clone())
    }
}

/// Definitions with their fields, in the format of a definitions export.
pub type Definitions = BTreeMap<DefinitionId, Value>;

fn text(fields: &Value, key: &str) -> String {
    fields[key].as_str().unwrap_or_default().to_owned()
}

impl DefinitionId {
    /// Identifies an entry in a section of a definitions export. Returns `None` for other kinds of entries.
    #[must_use]
    pub fn of(section: &str, fields: &Value) -> Option<Self> {
        let (vhost, name) = (text(fields, "vhost"), text(fields, "name"));
        Some(match section {
            "global_parameters" => Self::Parameter(name),
            "vhosts" => Self::Vhost(name),
            "users" => Self::User(name),
            "permissions" => Self::Permission(vhost, text(fields, "user")),
            "parameters" if fields["component"] == UPSTREAM => Self::Upstream(vhost, name),
            "parameters" if fields["component"] == SHOVEL => Self::Shovel(vhost, name),
            "parameters" if name == DELIVERY_POLICY => Self::DeliveryPolicy(vhost),
            "topic_permissions" => {
                Self::TopicPermission(vhost, text(fields, "user"), text(fields, "exchange"))
            }
            "policies" => Self::Policy(vhost, name),
            "exchanges" => Self::Exchange(vhost, name),
            "queues" => Self::Queue(vhost, name),
            "bindings" => {
                let mut arguments =
                    Value::Object(fields["arguments"].as_object().cloned().unwrap_or_default());
                arguments.sort_all_objects();
                Self::Binding(Box::new(Binding {
                    vhost,
                    source: text(fields, "source"),
                    destination: text(fields, "destination"),
                    to_queue: fields["destination_type"] == "queue",
                    routing_key: text(fields, "routing_key"),
                    arguments: arguments.to_string(),
                }))
            }
            _ => return None,
        })
    }

    fn path(&self) -> Vec<&str> {
        match self {
            Self::Parameter(name) => vec!["global-parameters", name],
            Self::Vhost(name) => vec!["vhosts", name],
            Self::DeliveryPolicy(vhost) => {
                vec!["parameters", OPERATOR_POLICY, vhost, DELIVERY_POLICY]
            }
            Self::User(name) => vec!["users", name],
            Self::Permission(vhost, user) => vec!["permissions", vhost, user],
            Self::Upstream(vhost, name) => vec!["parameters", UPSTREAM, vhost, name],
            Self::Shovel(vhost, name) => vec!["parameters", SHOVEL, vhost, name],
            Self::TopicPermission(vhost, user, _) => vec!["topic-permissions", vhost, user],
            Self::Policy(vhost, name) => vec!["policies", vhost, name],
            Self::Exchange(vhost, name) => vec!["exchanges", vhost, name],
            Self::Queue(vhost, name) => vec!["queues", vhost, name],
            Self::Binding(binding) => {
                let kind = if binding.to_queue { "q" } else { "e" };
                vec![
                    "bindings",
                    &binding.vhost,
                    "e",
                    &binding.source,
                    kind,
                    &binding.destination,
                ]
            }
        }
    }
}

impl fmt::Display for DefinitionId {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        let (kind, vhost, name) = match self {
            Self::Parameter(name) => return write!(formatter, "global parameter {name:?}"),
            Self::Vhost(name) => return write!(formatter, "vhost {name:?}"),
            Self::DeliveryPolicy(vhost) => ("operator policy", vhost, &DELIVERY_POLICY.to_owned()),
            Self::User(name) => return write!(formatter, "user {name:?}"),
            Self::Permission(vhost, user) => ("permissions of user", vhost, user),
            Self::Upstream(vhost, name) => ("federation upstream", vhost, name),
            Self::Shovel(vhost, name) => ("shovel", vhost, name),
            Self::TopicPermission(vhost, user, exchange) => {
                write!(formatter, "topic permissions on {exchange:?} ")?;
                ("of user", vhost, user)
            }
            Self::Policy(vhost, name) => ("policy", vhost, name),
            Self::Exchange(vhost, name) => ("exchange", vhost, name),
            Self::Queue(vhost, name) => ("queue", vhost, name),
            Self::Binding(binding) => {
                write!(formatter, "binding from {:?} ", binding.source)?;
                ("to", &binding.vhost, &binding.destination)
            }
        };
        write!(formatter, "{kind} {name:?} in vhost {vhost:?}")
    }
}

/// Indexes the entries of a definitions export.
#[must_use]
pub(crate) fn index(mut export: Value) -> Definitions {
    let mut definitions = Definitions::new();
    for (section, entries) in export.as_object_mut().into_iter().flatten() {
        for fields in entries.as_array_mut().into_iter().flatten() {
            definitions.extend(DefinitionId::of(section, fields).map(|id| (id, fields.take())));
        }
    }
    definitions
}

/// Removes the entries of a definitions export that must not reach another cluster: those that
/// would lock the hook's own user out of it, or give it the identity of the exporting cluster.
pub fn remove_internal(export: &mut Value) {
    for (section, entries) in export.as_object_mut().into_iter().flatten() {
        let Some(entries) = entries.as_array_mut() else {
            continue;
        };
        entries.retain(|fields| match DefinitionId::of(section, fields) {
            Some(DefinitionId::User(name)) => name != INTERNAL_USER,
            // Drop the shovels and exchanges of a running migration. Otherwise a backup would
            // contain the source cluster's password, and restoring it would drain that cluster's
            // queues.
            Some(DefinitionId::Shovel(_, name) | DefinitionId::Exchange(_, name)) => {
                !name.starts_with(MIGRATION_PREFIX)
            }
            Some(DefinitionId::DeliveryPolicy(_)) => false,
            Some(DefinitionId::Parameter(name)) => {
                !name.starts_with("midships-")
                    && name != "internal_cluster_id"
                    && name != "cluster_name"
            }
            _ => true,
        });
    }
}

impl Client {
    /// Reads all definitions.
    ///
    /// # Errors
    /// When the request fails.
    pub async fn definitions(&self, address: &str) -> Result<Definitions, Error> {
        let mut export: serde_json::Map<String, Value> =
            self.get(address, &["definitions"], &[]).await?;
        // List the exchanges separately, because newer servers export them without their `internal`
        // property.
        let query = [("disable_stats", "true")];
        let exchanges: Value = self.get(address, &["exchanges"], &query).await?;
        export.insert("exchanges".to_owned(), exchanges);
        Ok(index(Value::Object(export)))
    }

    /// Whether the cluster was created without a default delivery limit.
    ///
    /// # Errors
    /// When the request fails.
    pub async fn lifts_delivery_limit(&self, address: &str) -> Result<bool, Error> {
        let id = DefinitionId::DeliveryPolicy("/".to_owned());
        match self.get::<Value>(address, &id.path(), &[]).await {
            Err(error) if error.status() == Some(404) => Ok(false),
            found => found.map(|_| true),
        }
    }

    /// Creates or updates a definition. The fields of a binding may be null.
    ///
    /// # Errors
    /// When the request fails, for example because a queue exists with other arguments.
    pub async fn declare(
        &self,
        address: &str,
        id: &DefinitionId,
        fields: &Value,
    ) -> Result<(), Error> {
        let request = |method| self.request(method, address, &id.path());
        let request = match id {
            DefinitionId::Binding(binding) if fields.is_null() => {
                let arguments: Value = serde_json::from_str(&binding.arguments)?;
                request(Method::POST)?
                    .json(&json!({"routing_key": binding.routing_key, "arguments": arguments}))
            }
            DefinitionId::Binding(_) => request(Method::POST)?.json(fields),
            _ => request(Method::PUT)?.json(fields),
        };
        send(request).await.map(drop)
    }

    /// Deletes a definition if it exists. Deleting a queue or a virtual host deletes its messages.
    ///
    /// # Errors
    /// When the request fails.
    pub async fn delete(&self, address: &str, id: &DefinitionId) -> Result<(), Error> {
        let key;
        let mut path = id.path();
        if let DefinitionId::TopicPermission(.., exchange) = id {
            path.push(exchange);
        }
        if matches!(id, DefinitionId::Binding(_)) {
            // Look up the binding on the server, because its URL ends in a hash that only the
            // server can compute.
            let bindings: Vec<Value> = self.get(address, &path, &[]).await?;
            let Some(binding) = bindings
                .iter()
                .find(|fields| DefinitionId::of("bindings", fields).as_ref() == Some(id))
            else {
                return Ok(());
            };
            key = text(binding, "properties_key");
            path.push(&key);
        }
        send_if_present(self.request(Method::DELETE, address, &path)?).await
    }
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn argument_order_does_not_distinguish_bindings() {
        let id = |arguments| {
            DefinitionId::of("bindings", &json!({"source": "x", "arguments": arguments}))
        };
        assert_eq!(id(json!({"a": 1, "b": 2})), id(json!({"b": 2, "a": 1})));
        assert_ne!(id(json!({"a": 1})), id(json!({"a": 2})));
    }

    #[test]
    fn an_import_keeps_the_identity_of_the_target_cluster() {
        let mut export = json!({
            "users": [{"name": "midships"}, {"name": "app"}],
            "parameters": [{"component": "shovel", "name": "midships-migration-1"}],
            "global_parameters": [{"name": "internal_cluster_id"}, {"name": "midships-topology"}],
        });
        remove_internal(&mut export);
        assert_eq!(
            index(export).into_keys().collect::<Vec<_>>(),
            [DefinitionId::User("app".into())]
        );
    }
}
