//! Builds the entries of the chart's `topology` values, from a RabbitMQ definitions export or from
//! Topology Operator resources.

use std::collections::BTreeMap;

use crate::prelude::*;

pub(super) const IN_FILE: &str =
    "topology cannot declare this; keep it in a file for topology.definitions";

/// Pairs of a path in the imported object and the field of the chart's `topology` entry that it
/// maps to.
pub(super) type FieldMappings = &'static [(&'static str, &'static str)];

const VHOST: FieldMappings = &[
    ("name", "name"),
    ("description metadata.description", "description"),
    (
        "default_queue_type metadata.default_queue_type",
        "defaultQueueType",
    ),
];

const EXCHANGE_PLUGINS: [(&str, &str); 5] = [
    ("x-consistent-hash", "rabbitmq_consistent_hash_exchange"),
    ("x-random", "rabbitmq_random_exchange"),
    ("x-recent-history", "rabbitmq_recent_history_exchange"),
    ("x-jms-topic", "rabbitmq_jms_topic_exchange"),
    ("x-modulus-hash", "rabbitmq_sharding"),
];

/// An entry of a `topology` list under construction.
pub(super) struct TopologyEntry<'a> {
    key: &'a InputKey,
    field: String,
    pub value: Value,
}

impl<'a> TopologyEntry<'a> {
    pub(crate) fn new(key: &'a InputKey, list: &str, fields: FieldMappings) -> Self {
        let mut entry = Self {
            key,
            field: format!("topology.{list}"),
            value: json!({}),
        };
        for (paths, name) in fields.iter().chain(&[("vhost", "vhost")]) {
            let source = key.at(paths);
            // Parse these fields from text, because hand-written files often quote numbers and
            // Booleans.
            let typed = is_one_of(
                name,
                "priority maxHops prefetchCount durable autoDelete internal",
            )
            .then(|| serde_json::from_str(&source.text()).ok());
            let value: Value = typed.flatten().unwrap_or_else(|| source.value().clone());
            if !value.is_null()
                && value != json!({})
                && (value != "undefined" || *name != "defaultQueueType")
            {
                entry.value[name] = value;
            }
            entry.covers(paths);
        }
        entry
    }

    pub(crate) fn covers(&self, paths: &str) {
        for path in paths.split(' ') {
            self.key.at(path).mapped(&self.field);
        }
    }

    /// Copies durations, converted from milliseconds to seconds and rounded up.
    pub(crate) fn seconds(&mut self, fields: FieldMappings) {
        for (path, field) in fields {
            if let Some(milliseconds) = self.key.at(path).value().as_u64() {
                self.value[field] = milliseconds.div_ceil(1000).into();
                self.covers(path);
            }
        }
    }

    /// Points the user entry at a Secret that has to be created, because the source has only a
    /// hash, or a password that must not be copied into the values.
    pub(crate) fn new_password(&mut self, draft: &mut ValuesDraft, user: &str) {
        let secret = format!("{}-users", draft.name);
        draft.step(format!("Create the Secret {secret}, with each user's password under the key that topology.users names. \
            If you have only the hashes, load users and permissions with topology.definitions instead."));
        self.value["secretName"] = secret.into();
        self.value["secretKey"] = secret_key(user).into();
    }

    pub(crate) fn add(self, draft: &mut ValuesDraft) {
        self.key.unsupported(IN_FILE);
        draft.set(&format!("{}[]", self.field), self.value, self.key);
    }
}

/// Declares `/` with the default type `classic` if it has such queues. A new cluster would reject the clients that declare them
/// without a type.
pub(crate) fn keep_classic_default(draft: &mut ValuesDraft) {
    let entries = |list: &'static str| {
        draft
            .assignments
            .iter()
            .filter(move |it| it.field == list)
            .map(|it| &it.value)
    };
    let is_classic = |queue: &Value| {
        queue["type"] == "classic" && queue["vhost"].as_str().is_none_or(|it| it == "/")
    };
    if entries("topology.queues[]").any(is_classic)
        && entries("topology.vhosts[]").all(|it| it["name"] != "/")
        && draft
            .get("tuning.configuration/default_queue_type")
            .is_null()
    {
        let vhost = json!({"name": "/", "defaultQueueType": "classic"});
        draft.assume(
            "topology.vhosts[]",
            vhost,
            "clients may declare its classic queues without a type",
        );
    }
}

/// Encodes a name as a valid Secret key. Different names give different keys.
pub(super) fn secret_key(name: &str) -> String {
    name.chars()
        .map(|c| {
            if c.is_ascii_alphanumeric() || "-_".contains(c) {
                c.to_string()
            } else {
                format!(".{:x}.", u32::from(c))
            }
        })
        .collect()
}

/// Adds virtual hosts to `topology`: those that the definitions file lists, and those that its other objects merely
/// refer to. Returns the default queue type of each.
pub(super) fn vhosts(draft: &mut ValuesDraft, file: &InputKey) -> BTreeMap<String, Value> {
    let default = draft
        .get("tuning.configuration/default_queue_type")
        .as_str()
        .unwrap_or("classic")
        .to_owned();
    let objects = file.fields().into_iter().flat_map(|list| list.1.items());
    let implied = objects
        .map(|object| InputKey::implied(json!({"name": object.child("vhost").or("/").text()})));
    let mut types = BTreeMap::new();
    for key in file.child("vhosts").items().into_iter().chain(implied) {
        let name = key.child("name").text();
        if types.contains_key(&name) {
            key.not_needed("a duplicate");
            continue;
        }
        let is_declared = name != "/" || is_one_of(&key.at(VHOST[2].0).text(), "quorum stream");
        if !is_declared {
            key.child("limits").unsupported(IN_FILE);
            key.not_needed("this virtual host always exists");
        }
        let mut entry = TopologyEntry::new(&key, "vhosts", VHOST);
        if entry.value["defaultQueueType"].is_null() {
            entry.value["defaultQueueType"] = default.as_str().into();
        }
        types.insert(name, entry.value["defaultQueueType"].clone());
        if is_declared {
            draft.assignments.retain(|one| {
                one.field != "topology.vhosts[]" || one.value["name"] != entry.value["name"]
            });
            entry.add(draft);
        }
    }
    if file
        .child("queues")
        .items()
        .iter()
        .any(|queue| queue.child("vhost").is_empty())
    {
        draft.step("The export names no virtual host, so its objects are declared in /. Export the whole cluster to keep the name.");
    }
    types
}

/// Enables the plugin of an exchange type.
pub(super) fn exchange_plugin(draft: &mut ValuesDraft, kind: &InputKey) {
    if let Some((_, plugin)) = EXCHANGE_PLUGINS.iter().find(|row| kind.is(row.0)) {
        draft.assume("plugins[]", *plugin, "an exchange needs it");
    }
}
