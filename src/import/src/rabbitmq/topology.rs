//! Maps the resources of the Messaging Topology Operator to the chart's `topology`.

use base64::prelude::{BASE64_STANDARD, Engine};

use super::entry::{FieldMappings, IN_FILE, TopologyEntry, exchange_plugin, vhosts};
use super::references::{self, KINDS};
use crate::deployment::{namespace_of, resolve};
use crate::prelude::*;

pub(super) const EXCHANGE_SHOVEL: &str = "topology has only shovels that read from a queue; keep this one in a file for topology.definitions";

const PERMISSION: FieldMappings = &[
    ("permissions.exchange", "exchange"),
    ("permissions.configure", "configure"),
    ("permissions.write", "write"),
    ("permissions.read", "read"),
];
const POLICY: FieldMappings = &[
    ("name", "name"),
    ("pattern", "pattern"),
    ("applyTo", "applyTo"),
    ("priority", "priority"),
    ("definition", "definition"),
];
const EXCHANGE: FieldMappings = &[
    ("name", "name"),
    ("type", "type"),
    ("durable", "durable"),
    ("autoDelete", "autoDelete"),
    ("arguments", "arguments"),
];
const QUEUE: FieldMappings = &[
    ("name", "name"),
    ("type arguments.x-queue-type", "type"),
    ("arguments", "arguments"),
];
const BINDING: FieldMappings = &[
    ("source", "source"),
    ("destination", "destination"),
    ("destinationType", "destinationType"),
    ("routingKey", "routingKey"),
    ("arguments", "arguments"),
];
const UPSTREAM: FieldMappings = &[
    ("name", "name"),
    ("uriSecret.name", "secretName"),
    ("exchange", "exchange"),
    ("queue", "queue"),
    ("ackMode", "ackMode"),
    ("maxHops", "maxHops"),
    ("prefetch-count", "prefetchCount"),
];
const SHOVEL: FieldMappings = &[
    ("name", "name"),
    ("uriSecret.name", "sourceSecretName"),
    ("uriSecret.name", "destinationSecretName"),
    ("srcQueue", "sourceQueue"),
    ("destQueue", "destinationQueue"),
    ("destExchange", "destinationExchange"),
    ("destExchangeKey", "destinationRoutingKey"),
];

const OPTIONS: Table = &[
    (
        "rabbitmqClusterReference",
        NotNeeded("names the source cluster"),
    ),
    (
        "deletionPolicy deleteIf*",
        Changed(
            "removing an entry keeps queues, exchanges and virtual hosts, and deletes the rest",
        ),
    ),
    (
        "tracing trustUserId *Protocol *eleteAfter *ForwardHeaders *TimestampHeader",
        Only("false amqp091 never", IN_FILE),
    ),
    (
        "reconnectDelay *refetchCount",
        Changed("RabbitMQ's default applies"),
    ),
    ("limits", Unsupported(IN_FILE)),
];

/// Adds the Topology Operator resources that belong to the imported cluster to the chart's
/// `topology` values.
pub(super) fn declare(draft: &mut ValuesDraft, context: &ImportContext<'_>) {
    let objects = references::accepted(context);
    let of = |kind: &str| {
        objects
            .iter()
            .filter(|object| object.child("kind").is(kind))
            .copied()
            .collect::<Vec<_>>()
    };
    if objects.is_empty() {
        return;
    }
    let listed = of("Vhost").into_iter().map(|object| {
        for path in ["spec.name", "spec.defaultQueueType"] {
            object.at(path).mapped("topology.vhosts");
        }
        json!({"name": object.at("spec.name").text(), "default_queue_type": object.at("spec.defaultQueueType").value()})
    });
    let used = objects
        .iter()
        .map(|object| json!({"vhost": object.at("spec.vhost").or("/").text()}));
    let types = vhosts(
        draft,
        &InputKey::implied(
            json!({"vhosts": listed.collect::<Vec<_>>(), "queues": used.collect::<Vec<_>>()}),
        ),
    );
    for object in KINDS.split(' ').flat_map(of) {
        let spec = object.child("spec");
        apply(draft, &spec, OPTIONS, "");
        match object.child("kind").text().as_str() {
            "User" => user(draft, context, object),
            "Permission" => permission(draft, context, object, "permissions"),
            "TopicPermission" => permission(draft, context, object, "topicPermissions"),
            "Policy" => TopologyEntry::new(&spec, "policies", POLICY).add(draft),
            "Exchange" => {
                exchange_plugin(draft, &spec.child("type"));
                let defaults = InputKey::implied(json!({"type": "direct", "durable": false}));
                TopologyEntry::new(&defaults.merged(&spec), "exchanges", EXCHANGE).add(draft);
            }
            "Queue" => queue(draft, &spec, types.get(&spec.child("vhost").or("/").text())),
            "SuperStream" => super_stream(draft, object),
            "Binding" => TopologyEntry::new(&spec, "bindings", BINDING).add(draft),
            "Federation" => upstream(draft, context, object),
            "Shovel" => shovel(draft, context, object),
            _ => {}
        }
        spec.unsupported(IN_FILE);
    }
    draft.step("Before you delete the topology resources, move the messages: the operator deletes their queues in the source.");
}

/// The Secret that a User imports its credentials from, if the input has it.
fn credentials(context: &ImportContext<'_>, user: &InputKey) -> InputKey {
    let name = user.at("spec.importCredentialsSecret.name").text();
    resolve(context.objects, "Secret", &name, &namespace_of(user))
}

/// The RabbitMQ user name of a `User` resource. It is not in the spec, so it is read from the
/// status or from the credentials Secret.
fn user_name(context: &ImportContext<'_>, object: &InputKey) -> Option<String> {
    let secret = credentials(context, object);
    let decoded = BASE64_STANDARD
        .decode(secret.at("data.username").text())
        .ok()
        .and_then(|bytes| String::from_utf8(bytes).ok());
    [
        object.at("status.username").text(),
        secret.at("stringData.username").text(),
        decoded.unwrap_or_default(),
    ]
    .into_iter()
    .find(|name| !name.is_empty())
}

const UNNAMED: &str =
    "the user's name is not in the input; pass the User as `kubectl get` prints it, or its Secret";

fn user(draft: &mut ValuesDraft, context: &ImportContext<'_>, object: &InputKey) {
    let spec = object.child("spec");
    let Some(name) = user_name(context, object) else {
        return object.at("spec metadata.name").unsupported(UNNAMED);
    };
    let mut entry = TopologyEntry::new(&spec, "users", &[("tags", "tags")]);
    entry.value["name"] = name.as_str().into();
    let (reference, secret) = (
        spec.at("importCredentialsSecret.name"),
        credentials(context, object),
    );
    // The operator ignores the password of a Secret that has a hash, and treats an empty hash as no
    // password.
    let hash = secret.at("stringData.passwordHash data.passwordHash");
    if hash.is_given() && hash.is_empty() {
        reference.changed("the Secret has an empty passwordHash, so the user has no password");
        entry.value["passwordless"] = true.into();
    } else if hash.is_given() {
        reference.changed("the Secret has a passwordHash, so its password is not used");
        entry.new_password(draft, &name);
    } else {
        entry.covers("importCredentialsSecret.name");
        entry.value["secretName"] = if reference.is_empty() {
            let generated = format!("{}-user-credentials", object.at("metadata.name").text());
            references::copy(draft, context, object, &generated).into()
        } else {
            let mut name = reference.value().clone();
            references::localize(draft, context, object, &mut name);
            name
        };
        draft.step("Check that each Secret in topology.users is in the release's namespace, and has the key password. \
            If it also has passwordHash, the source ignores that password; use another Secret.");
    }
    entry.add(draft);
}

fn permission(draft: &mut ValuesDraft, context: &ImportContext<'_>, object: &InputKey, list: &str) {
    let spec = object.child("spec");
    let reference = spec.at("userReference.name").text();
    let referred = resolve(context.objects, "User", &reference, &namespace_of(object));
    let Some(name) = user_name(context, &referred)
        .or_else(|| spec.child("user").value().as_str().map(str::to_owned))
    else {
        return spec.unsupported(UNNAMED);
    };
    // Write missing permission patterns as empty ones. The operator grants nothing for a missing pattern, whereas the
    // chart's default grants everything.
    let none = if list == "permissions" {
        json!({"configure": "", "write": "", "read": ""})
    } else {
        json!({"write": "", "read": ""})
    };
    let spec = InputKey::implied(json!({"permissions": none})).merged(&spec);
    let mut entry = TopologyEntry::new(&spec, list, PERMISSION);
    entry.value["user"] = name.into();
    entry.covers("user userReference");
    entry.add(draft);
}

fn queue(draft: &mut ValuesDraft, spec: &InputKey, default: Option<&Value>) {
    if !spec.child("durable").switch(true) || spec.child("autoDelete").switch(false) {
        return spec.unsupported(
            "topology has only durable queues without auto-delete; let the client declare this one",
        );
    }
    let mut entry = TopologyEntry::new(spec, "queues", QUEUE);
    entry.covers("durable autoDelete");
    if entry.value["type"].as_str().is_none_or(str::is_empty) {
        entry.value["type"] = default.cloned().unwrap_or_default();
    }
    if entry.value["type"] == "classic" && !spec.child("durable").is_given() {
        draft.step("Check the queues without `durable`. They are imported as durable, but were transient before operator version 1.20.");
    }
    entry.add(draft);
}

/// A super stream is an exchange with one stream per partition. The operator names it after the resource.
fn super_stream(draft: &mut ValuesDraft, object: &InputKey) {
    let (spec, name) = (object.child("spec"), object.at("metadata.name").text());
    let vhost = spec.child("vhost").or("/").text();
    let mut keys: Vec<_> = spec
        .child("routingKeys")
        .items()
        .iter()
        .map(InputKey::text)
        .collect();
    if keys.is_empty() {
        keys = (0..spec.child("partitions").count(3))
            .map(|number| number.to_string())
            .collect();
    }
    draft.set(
        "topology.exchanges[]",
        json!({"name": name, "vhost": vhost, "type": "direct"}),
        &spec,
    );
    for (index, key) in keys.iter().enumerate() {
        let stream = format!("{name}-{key}");
        draft.set(
            "topology.queues[]",
            json!({"name": stream, "vhost": vhost, "type": "stream"}),
            &spec,
        );
        let arguments = json!({"x-stream-partition-order": index});
        draft.set("topology.bindings[]", json!({"source": name, "vhost": vhost, "destination": stream, "routingKey": key, "arguments": arguments}), &spec);
    }
}

const LINKS: &str = "Shovels and federation links start at install, and then compete with those of the source. Their Secrets must hold one URI per key.";

fn upstream(draft: &mut ValuesDraft, context: &ImportContext<'_>, object: &InputKey) {
    let spec = &object.child("spec");
    let mut entry = TopologyEntry::new(spec, "federationUpstreams", UPSTREAM);
    references::localize(draft, context, object, &mut entry.value["secretName"]);
    entry.seconds(&[
        ("expires", "expiresSeconds"),
        ("messageTTL", "messageTtlSeconds"),
    ]);
    draft.assume("plugins[]", "rabbitmq_federation", "a resource needs it");
    draft.step(LINKS);
    entry.add(draft);
}

fn shovel(draft: &mut ValuesDraft, context: &ImportContext<'_>, object: &InputKey) {
    let spec = &object.child("spec");
    if spec.child("srcQueue").is_empty() {
        return spec.unsupported(EXCHANGE_SHOVEL);
    }
    apply(draft, spec, &[("ackMode", Only("on-confirm", IN_FILE))], "");
    let mut entry = TopologyEntry::new(spec, "shovels", SHOVEL);
    for field in ["sourceSecretName", "destinationSecretName"] {
        references::localize(draft, context, object, &mut entry.value[field]);
    }
    entry.value["sourceSecretKey"] = "srcUri".into();
    entry.value["destinationSecretKey"] = "destUri".into();
    draft.assume("plugins[]", "rabbitmq_shovel", "a resource needs it");
    draft.step(LINKS);
    entry.add(draft);
}
