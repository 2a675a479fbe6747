//! Converts the declared topology to definitions and compares them with the cluster's.

use midships_client_rabbitmq::definitions::{DefinitionId, Definitions};
use midships_model::rabbitmq::Values;
use midships_model::rabbitmq::topology::DEFAULT_VHOST;
use serde::Serialize;
use serde::de::DeserializeOwned;
use serde_json::{Value, json};

use crate::cluster::{Result, refuse};
use crate::{PodCommand, dead_letters};

/// The field that replaces a password or URI in a definition. It is true if the cluster has the
/// value from the Secret.
pub const MATCHES_SECRET: &str = "matches_secret";

/// The global parameter that holds the digest of the imported `topology.definitions` file. Declaring it imports the file.
pub const IMPORTED: &str = "midships-definitions";

pub(crate) fn imported(values: &Values) -> Definitions {
    let entry = || {
        (
            DefinitionId::Parameter(IMPORTED.to_owned()),
            json!({MATCHES_SECRET: true}),
        )
    };
    values
        .topology
        .definitions
        .is_set()
        .then(entry)
        .into_iter()
        .collect()
}

/// The permissions to configure, write and read everything.
#[must_use]
pub fn full_access() -> Value {
    json!({"configure": ".*", "write": ".*", "read": ".*"})
}

/// The administrator and the declared users.
pub(crate) fn users(values: &Values) -> Definitions {
    let user = |name: &String, tags: Value| {
        (
            DefinitionId::User(name.clone()),
            json!({"tags": tags, MATCHES_SECRET: true}),
        )
    };
    let declared = values
        .topology
        .users
        .iter()
        .map(|one| user(&one.name, json!(one.tags)));
    declared
        .chain([user(
            &values.authentication.username,
            json!(["administrator"]),
        )])
        .collect()
}

/// Everything that the values declare.
#[must_use]
pub fn declared(values: &Values) -> Definitions {
    let topology = &values.topology;
    let mut all = users(values);
    all.extend(imported(values));
    let vhosts = topology.vhosts.iter().map(|one| {
        (
            one.name.as_str(),
            json!({"description": one.description, "default_queue_type": one.default_queue_type}),
        )
    });
    for (name, fields) in [(DEFAULT_VHOST, json!({}))].into_iter().chain(vhosts) {
        all.insert(DefinitionId::Vhost(name.to_owned()), fields);
        all.insert(
            DefinitionId::Permission(name.to_owned(), values.authentication.username.clone()),
            full_access(),
        );
    }
    for one in &topology.permissions {
        let fields = json!({"configure": one.configure, "write": one.write, "read": one.read});
        all.insert(
            DefinitionId::Permission(one.vhost.clone(), one.user.clone()),
            fields,
        );
    }
    for one in &topology.federation_upstreams {
        let mut settings = one.settings();
        // Disable the cleanup of remote resources. By default, changing or removing a federation
        // upstream deletes the messages that wait for it in the remote cluster.
        settings.insert("resource-cleanup-mode".to_owned(), "never".into());
        all.insert(
            DefinitionId::Upstream(one.vhost.clone(), one.name.clone()),
            json!({"value": settings, MATCHES_SECRET: true}),
        );
    }
    for one in &topology.topic_permissions {
        let id = DefinitionId::TopicPermission(
            one.vhost.clone(),
            one.user.clone(),
            one.exchange.clone(),
        );
        all.insert(
            id,
            json!({"exchange": one.exchange, "write": one.write, "read": one.read}),
        );
    }
    for one in &topology.shovels {
        let fields = json!({"value": one.settings(), MATCHES_SECRET: true});
        all.insert(
            DefinitionId::Shovel(one.vhost.clone(), one.name.clone()),
            fields,
        );
    }
    for one in &topology.policies {
        let fields = json!({
            "pattern": one.pattern, "apply-to": one.apply_to, "priority": one.priority, "definition": one.definition,
        });
        all.insert(
            DefinitionId::Policy(one.vhost.clone(), one.name.clone()),
            fields,
        );
    }
    for one in &topology.exchanges {
        let fields = json!({
            "type": one.kind.name(), "durable": one.durable, "auto_delete": one.auto_delete,
            "internal": one.internal, "arguments": one.arguments,
        });
        all.insert(
            DefinitionId::Exchange(one.vhost.clone(), one.name.clone()),
            fields,
        );
    }
    for one in &topology.queues {
        let fields =
            json!({"durable": true, "auto_delete": false, "arguments": one.all_arguments()});
        all.insert(
            DefinitionId::Queue(one.vhost.clone(), one.name.clone()),
            fields,
        );
        all.extend(dead_letters::queue_policy(topology, one, values.version));
    }
    for one in &topology.bindings {
        let fields = json!({
            "vhost": one.vhost, "source": one.source, "destination": one.destination,
            "destination_type": one.destination_type.name(), "routing_key": one.routing_key, "arguments": one.arguments,
        });
        all.extend(DefinitionId::of("bindings", &fields).map(|id| (id, Value::Null)));
    }
    all
}

/// Describes the first declared field that an existing definition does not have.
#[must_use]
pub fn difference(id: &DefinitionId, wanted: &Value, found: &Value) -> Option<String> {
    wanted.as_object()?.iter().find_map(|(key, wanted)| {
        let mut found = match id {
            // A binding's ID includes all its fields, so an existing binding cannot differ.
            DefinitionId::Binding(_) => return None,
            DefinitionId::Vhost(_) => found["metadata"][key].clone(),
            _ => found[key].clone(),
        };
        if let (DefinitionId::Queue(..), Some(arguments)) = (id, found.as_object_mut()) {
            arguments
                .entry("x-queue-type")
                .or_insert_with(|| "classic".into());
        }
        (found != *wanted).then(|| format!("{key} is {found}, but the values declare {wanted}"))
    })
}

/// Whether a definition is deleted from the cluster when it is removed from the Helm values. Those
/// that hold messages, or receive them from publishers, are kept, and so is the policy that keeps messages.
pub(crate) fn is_pruned(id: &DefinitionId) -> bool {
    !matches!(
        id,
        DefinitionId::Vhost(_)
            | DefinitionId::Exchange(..)
            | DefinitionId::Queue(..)
            | DefinitionId::DeliveryPolicy(_)
    )
}

/// A list that the hook keeps in a global runtime parameter, where it outlives plans and releases.
#[derive(Clone, Copy)]
pub(crate) struct RuntimeParameterList(&'static str);

impl RuntimeParameterList {
    /// The definitions that the hook declared and may therefore delete.
    pub(crate) const OWNED: Self = Self("midships-topology");
    /// The queues and bindings to declare again after their node is removed.
    pub(crate) const DISPLACED: Self = Self("midships-displaced-queues");

    pub(crate) fn id(self) -> DefinitionId {
        DefinitionId::Parameter(self.0.to_owned())
    }

    /// A list that does not exist is empty. One that cannot be parsed is refused, because the caller would overwrite it.
    pub(crate) fn read<T: DeserializeOwned>(self, definitions: &Definitions) -> Result<Vec<T>> {
        let Some(fields) = definitions.get(&self.id()) else {
            return Ok(Vec::new());
        };
        serde_json::from_str(fields["value"].as_str().unwrap_or_default()).or_else(|error| {
            refuse(
                &self.id().to_string(),
                format!("the list cannot be read: {error}"),
                format!(
                    "upgrade with the chart version that wrote it, or give it up with `rabbitmqctl clear_global_parameter {}`",
                    self.0
                ),
            )
        })
    }

    /// The list is stored as a string, because the server does not preserve all JSON values.
    pub(crate) fn write(self, entries: impl IntoIterator<Item = impl Serialize>) -> PodCommand {
        let entries: Vec<_> = entries.into_iter().collect();
        let text = serde_json::to_string(&entries).unwrap_or_default();
        PodCommand::Declare(self.id(), json!({"value": text}))
    }
}
