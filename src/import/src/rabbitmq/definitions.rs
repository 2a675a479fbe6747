//! Maps a RabbitMQ definitions export to the chart's `topology`.

use std::collections::BTreeMap;

use super::entry::{FieldMappings, IN_FILE, TopologyEntry, exchange_plugin, secret_key, vhosts};
use super::{nodes, topology};
use crate::prelude::*;
use crate::version::{Product, numbers};

pub(crate) const TOO_LARGE: &str = "too large for Helm values, which must fit in 1 MiB; let migration.enabled copy them from the \
    running source, or load the export with `rabbitmqctl import_definitions` after the install";

/// The JSON size limit for the bindings, queues and exchanges of an export. It is a rough bound;
/// validation applies the exact limits later.
const MOST_BYTES: usize = 1 << 20;
const LONG_LISTS: [&str; 3] = ["bindings", "queues", "exchanges"];

/// Replaces each list that is too large for Helm values with its length, which is later reported as
/// unsupported. This avoids building a key for each of the list's leaves.
pub(crate) fn replace_oversized_lists(document: &mut Value) {
    let size = |name: &str| {
        document[name].as_array().map_or(0, |items| {
            items.iter().map(|item| item.to_string().len()).sum()
        })
    };
    let sizes = LONG_LISTS.map(size);
    for (index, name) in LONG_LISTS.into_iter().enumerate() {
        if sizes[index..].iter().sum::<usize>() > MOST_BYTES && sizes[index] > 0 {
            document[name] = document[name].as_array().map_or(0, Vec::len).into();
        }
    }
}

const REST: Table = &[
    (
        "rabbit_version rabbitmq_version product_* rabbitmq_definition_format original_* explanation description metadata",
        NotNeeded("describes the export"),
    ),
    ("global_parameters.*", With(global_parameter, "")),
    ("limits", Unsupported(IN_FILE)),
    ("bindings queues exchanges", Unsupported(TOO_LARGE)),
];

const PERMISSION: FieldMappings = &[
    ("user", "user"),
    ("exchange", "exchange"),
    ("configure", "configure"),
    ("write", "write"),
    ("read", "read"),
];
const POLICY: FieldMappings = &[
    ("name", "name"),
    ("pattern", "pattern"),
    ("apply-to", "applyTo"),
    ("priority", "priority"),
    ("definition", "definition"),
];
const EXCHANGE: FieldMappings = &[
    ("name", "name"),
    ("type", "type"),
    ("durable", "durable"),
    ("auto_delete", "autoDelete"),
    ("internal", "internal"),
    ("arguments", "arguments"),
];
const QUEUE: FieldMappings = &[
    ("name", "name"),
    ("arguments.x-queue-type type", "type"),
    ("arguments", "arguments"),
];
const BINDING: FieldMappings = &[
    ("source", "source"),
    ("destination", "destination"),
    ("destination_type", "destinationType"),
    ("routing_key", "routingKey"),
    ("arguments", "arguments"),
];
const UPSTREAM: FieldMappings = &[
    ("name", "name"),
    ("value.exchange", "exchange"),
    ("value.queue", "queue"),
    ("value.ack-mode", "ackMode"),
    ("value.max-hops", "maxHops"),
    ("value.prefetch-count", "prefetchCount"),
];
const SHOVEL: FieldMappings = &[
    ("name", "name"),
    ("value.src-queue", "sourceQueue"),
    ("value.dest-queue", "destinationQueue"),
    ("value.dest-exchange", "destinationExchange"),
    ("value.dest-exchange-key", "destinationRoutingKey"),
];

const LINK_OPTIONS: Table = &[
    (
        "value.trust-user-id value.ack-mode value.*-protocol value.*delete-after value.*-headers value.*-header",
        Only("false on-confirm amqp091 never", IN_FILE),
    ),
    (
        "value.reconnect-delay value.*prefetch-count",
        Changed("RabbitMQ's default applies"),
    ),
];

pub(crate) fn is_definitions(document: &InputKey) -> bool {
    let lists = "vhosts queues exchanges bindings permissions policies parameters users";
    let (own, other): (Vec<_>, Vec<_>) = document.fields().into_iter().partition(|(name, key)| {
        is_one_of(name, lists)
            && (key.value().is_array() || name == "bindings" && key.value().is_number())
    });
    // A definitions export consists of lists, so a nested mapping suggests Helm values instead. One
    // such mapping is tolerated if there are at least two definition lists, and it is not named
    // like a RabbitMQ subchart.
    let sections: Vec<_> = other
        .iter()
        .filter(|field| field.1.value().is_object())
        .collect();
    let is_stray = |(name, _): &&(String, InputKey)| !name.to_lowercase().contains("rabbit");
    document.at("rabbit_version rabbitmq_version").is_given()
        || (sections.len() < own.len().min(2) && sections.iter().all(is_stray))
}

pub(crate) fn import(context: &ImportContext<'_>) -> Result<ValuesDraft, Error> {
    let mut draft = ValuesDraft::new("rabbitmq", context.name())?;
    let version = context.root().at("rabbitmq_version rabbit_version");
    let has_mirroring = context
        .root()
        .child("policies")
        .items()
        .iter()
        .any(|policy| policy.at("definition.ha-mode").is_given());
    let stated = Product::Rabbitmq.series(&numbers(&version.text()));
    context.set_version(
        &mut draft,
        Product::Rabbitmq,
        &version,
        stated,
        if has_mirroring {
            (3, 13)
        } else {
            nodes::ASSUMED
        },
    );
    add_from_input(&mut draft, context, &[], false);
    draft.step("Set replicas, resources and storage, or import the definitions together with the source's values or RabbitmqCluster.");
    Ok(draft)
}

/// The definitions in the input, except those in the ConfigMaps and Secrets of other namespaces.
pub(super) fn exports<'a>(context: &ImportContext<'a>) -> Vec<&'a InputKey> {
    let foreign = context.objects.iter().filter(|one| !context.is_near(one));
    let foreign: Vec<_> = foreign
        .flat_map(|one| one.at("stringData data").fields())
        .collect();
    let is_own = |file: &InputKey| !foreign.iter().any(|(_, text)| text.child("").is_same(file));
    let files = context.objects.iter();
    files
        .filter(|file| is_definitions(file) && is_own(file))
        .collect()
}

/// Adds the input's definitions files and topology resources to `topology`. Also records the report
/// status of `loaders`, the `rabbitmq.conf` settings that load such a file.
pub(super) fn add_from_input(
    draft: &mut ValuesDraft,
    context: &ImportContext<'_>,
    loaders: &[InputKey],
    mut is_loaded: bool,
) {
    if is_loaded || !loaders.is_empty() {
        draft.step("Check authentication.username. A source that loads definitions at startup creates no default user, \
            whereas the chart makes this user an administrator with the password in authentication.secretName.");
    }
    for file in exports(context) {
        declare(draft, file);
        is_loaded = true;
    }
    topology::declare(draft, context);
    for key in loaders {
        if is_loaded {
            key.not_needed("the definitions are in topology");
        }
        key.unsupported("pass the definitions as another file, or name their Secret or ConfigMap in topology.definitions");
    }
}

pub(super) fn declare(draft: &mut ValuesDraft, file: &InputKey) {
    let items = |name| file.child(name).items();
    let queue_types = vhosts(draft, file);
    for key in items("users") {
        user(draft, &key);
    }
    let administrator = draft.get("authentication.username").clone();
    for (source, list) in [
        ("permissions", "permissions"),
        ("topic_permissions", "topicPermissions"),
    ] {
        for key in items(source) {
            if key.value()["user"] == administrator {
                key.changed("the administrator has all permissions");
            } else {
                TopologyEntry::new(&key, list, PERMISSION).add(draft);
            }
        }
    }
    for key in items("parameters") {
        parameter(draft, &key);
    }
    for key in items("policies") {
        policy(draft, &key);
    }
    for key in items("exchanges") {
        if key.child("name").is_empty() || key.child("name").text().starts_with("amq.") {
            key.not_needed("a built-in exchange");
            continue;
        }
        exchange_plugin(draft, &key.child("type"));
        TopologyEntry::new(&key, "exchanges", EXCHANGE).add(draft);
    }
    for key in items("queues") {
        queue(draft, &key, &queue_types);
    }
    for key in items("bindings") {
        TopologyEntry::new(&key, "bindings", BINDING).add(draft);
    }
    apply(draft, file, REST, "");
    finish(file);
}

fn user(draft: &mut ValuesDraft, key: &InputKey) {
    let (name, tags) = (key.child("name"), key.child("tags"));
    let tags = tags
        .items()
        .iter()
        .chain([&tags])
        .map(InputKey::text)
        .collect::<Vec<_>>()
        .join(",");
    let tags: Vec<_> = tags
        .split([',', ' '])
        .filter(|tag| !tag.is_empty())
        .collect();
    if name.value() == draft.get("authentication.username") {
        if draft.assigned("authentication.username").is_some() {
            return key.changed(
                "this user is the administrator, with the password in authentication.secretName",
            );
        }
        draft.assume(
            "authentication.username",
            "cluster-admin",
            "the definitions have their own user named admin",
        );
    }
    let mut entry = TopologyEntry::new(key, "users", &[("name", "name")]);
    entry.value["tags"] = json!(tags);
    entry.covers("tags");
    if key.at("password password_hash").is_empty() {
        entry.value["passwordless"] = true.into();
    } else {
        entry.new_password(draft, &name.text());
    }
    apply(
        draft,
        key,
        &[(
            "password password_hash hashing_algorithm",
            Changed("the password is read from a Secret"),
        )],
        "",
    );
    entry.add(draft);
}

fn policy(draft: &mut ValuesDraft, key: &InputKey) {
    let has_mirroring = draft.get("version") == "3.13";
    let (removed, kept): (Vec<_>, Vec<_>) = key
        .child("definition")
        .fields()
        .into_iter()
        .partition(|field| field.0.starts_with("ha-") && !has_mirroring);
    for (_, setting) in removed {
        if draft.get("replicas") == 1 {
            setting.not_needed("mirroring has no effect on a single node");
        }
        setting.unsupported("RabbitMQ 4 has no mirrored queues; use quorum queues");
    }
    if kept.is_empty() {
        return key.not_needed("the policy has no remaining keys");
    }
    let mut entry = TopologyEntry::new(key, "policies", POLICY);
    entry.value["definition"] = kept
        .into_iter()
        .map(|(name, key)| (name, key.value().clone()))
        .collect();
    if entry.value["pattern"] == "" {
        entry.value["pattern"] = ".*".into();
    }
    entry.add(draft);
}

fn queue(draft: &mut ValuesDraft, key: &InputKey, types: &BTreeMap<String, Value>) {
    if !key.child("durable").switch(true) || key.child("auto_delete").switch(false) {
        return key.unsupported(
            "topology has only durable queues without auto-delete; let the client declare this one",
        );
    }
    let mut entry = TopologyEntry::new(key, "queues", QUEUE);
    entry.covers("durable auto_delete");
    if entry.value["type"].is_null() {
        entry.value["type"] = types
            .get(&key.child("vhost").or("/").text())
            .cloned()
            .unwrap_or_default();
    }
    entry.add(draft);
}

fn parameter(draft: &mut ValuesDraft, key: &InputKey) {
    let (mut entry, plugin, uris): (_, _, FieldMappings) =
        match key.child("component").text().as_str() {
            "federation-upstream" => (
                TopologyEntry::new(key, "federationUpstreams", UPSTREAM),
                "rabbitmq_federation",
                &[("uri", "secret")],
            ),
            "shovel" if key.at("value.src-queue").is_empty() => {
                return key.unsupported(topology::EXCHANGE_SHOVEL);
            }
            "shovel" => (
                TopologyEntry::new(key, "shovels", SHOVEL),
                "rabbitmq_shovel",
                &[
                    ("src-uri", "sourceSecret"),
                    ("dest-uri", "destinationSecret"),
                ],
            ),
            _ => return key.unsupported(IN_FILE),
        };
    draft.assume("plugins[]", plugin, "a parameter needs it");
    entry.covers("component");
    entry.seconds(&[
        ("value.expires", "expiresSeconds"),
        ("value.message-ttl", "messageTtlSeconds"),
    ]);
    let secret = format!("{}-uris", draft.name);
    for (name, field) in uris {
        let label = format!(
            "{}-{}-{name}",
            key.child("vhost").text(),
            key.child("name").text()
        );
        entry.value[format!("{field}Name")] = secret.as_str().into();
        entry.value[format!("{field}Key")] = secret_key(label.trim_start_matches("/-")).into();
        key.child("value")
            .child(name)
            .changed("the URI is read from a Secret");
    }
    draft.step(format!(
        "Create the Secret {secret}, with the URIs that topology refers to. \
        Shovels and federation links start at install, and then compete with those of the source."
    ));
    apply(draft, key, LINK_OPTIONS, "");
    entry.add(draft);
}

fn global_parameter(_: &mut ValuesDraft, key: &InputKey, _: &str) {
    if is_one_of(
        &key.child("name").text(),
        "cluster_name internal_cluster_id imported_definition_hash_value",
    ) || key.child("value").is_empty()
    {
        key.not_needed("identifies the source cluster");
    }
    key.unsupported(IN_FILE);
}
