//! Adapts definitions from another installation, so that they have the same effect on the importing
//! cluster.

use std::borrow::Cow;
use std::collections::{BTreeMap, BTreeSet};

use serde_json::value::RawValue;
use serde_json::{Value, json};

/// The sections whose entries belong to a virtual host.
const SCOPED: [&str; 7] = [
    "permissions",
    "topic_permissions",
    "parameters",
    "policies",
    "exchanges",
    "queues",
    "bindings",
];

fn entries<'a>(
    sections: &'a mut Value,
    name: &str,
) -> impl Iterator<Item = &'a mut Value> + use<'a> {
    let list = sections.get_mut(name).and_then(Value::as_array_mut);
    list.into_iter().flatten().filter(|entry| entry.is_object())
}

/// Adds a `vhosts` section to a definitions file that lacks one, such as the export of a single
/// virtual host. Other files are returned unchanged.
#[must_use]
pub fn with_vhosts(json: &[u8]) -> Cow<'_, [u8]> {
    let sections = serde_json::from_slice::<BTreeMap<String, &RawValue>>(json);
    if !sections.is_ok_and(|sections| !sections.contains_key("vhosts")) {
        return json.into();
    }
    let mut file: Value = serde_json::from_slice(json).unwrap_or_default();
    let default = json!(file["original_vhost_name"].as_str().unwrap_or("/"));
    let mut names = BTreeSet::new();
    for section in SCOPED {
        for entry in entries(&mut file, section) {
            if entry["vhost"].is_null() {
                entry["vhost"] = default.clone();
            }
            names.extend(entry["vhost"].as_str().map(str::to_owned));
        }
    }
    if names.is_empty() && entries(&mut file, "users").next().is_none() {
        return json.into();
    }
    file["vhosts"] = names.iter().map(|name| json!({"name": name})).collect();
    file.to_string().into_bytes().into()
}

/// A virtual host's default queue type, which applies to queues that clients declare without a
/// type.
#[must_use]
pub fn default_queue_type(vhost: &Value) -> &str {
    [vhost, &vhost["metadata"]]
        .into_iter()
        .filter_map(|fields| fields["default_queue_type"].as_str())
        .find(|kind| *kind != "undefined")
        .unwrap_or("classic")
}

/// Gives the file's entry for `/` the default queue type that it has among the cluster's `vhosts`, unless the entry states one.
pub fn keep_default_queue_type(sections: &mut Value, vhosts: &Value) {
    let own = vhosts
        .as_array()
        .into_iter()
        .flatten()
        .find(|it| it["name"] == "/");
    for (entry, own) in entries(sections, "vhosts")
        .filter(|it| it["name"] == "/")
        .zip(own)
    {
        if entry["default_queue_type"].is_null()
            && entry["metadata"]["default_queue_type"].is_null()
        {
            if !entry["metadata"].is_object() {
                entry["metadata"] = json!({});
            }
            entry["metadata"]["default_queue_type"] = default_queue_type(own).into();
        }
    }
}

/// Whether the file was exported by a server, which records its version in it.
#[must_use]
pub fn is_export(sections: &Value) -> bool {
    sections["rabbit_version"].is_string() || sections["rabbitmq_version"].is_string()
}

/// Gives every queue an explicit type. An untyped queue would get the default of the importing virtual host.
pub fn pin_queue_types(sections: &mut Value) {
    // A server's export omits the type only for classic queues. In other files, an untyped queue
    // gets the default of its virtual host in the file.
    let inherits = !is_export(sections);
    let defaults: BTreeMap<String, String> = entries(sections, "vhosts")
        .map(|vhost| {
            (
                vhost["name"].to_string(),
                default_queue_type(vhost).to_owned(),
            )
        })
        .collect();
    for queue in entries(sections, "queues") {
        let inherited = defaults
            .get(&queue["vhost"].to_string())
            .filter(|_| inherits && queue["durable"] != false && queue["auto_delete"] != true);
        let kind = json!(
            queue_type(queue)
                .or(inherited.map(String::as_str))
                .unwrap_or("classic")
        );
        if !queue["arguments"].is_object() {
            queue["arguments"] = json!({});
        }
        queue["arguments"]["x-queue-type"] = kind;
    }
}

/// The type that a queue's definition states.
#[must_use]
pub fn queue_type(queue: &Value) -> Option<&str> {
    [&queue["arguments"]["x-queue-type"], &queue["type"]]
        .into_iter()
        .filter_map(Value::as_str)
        .find(|kind| *kind != "undefined")
}

/// Whether a version permits transient queues and `queue-master-locator` by default.
pub(crate) fn permits_deprecated(version: &str) -> bool {
    ["3.", "4.0.", "4.1.", "4.2."]
        .iter()
        .any(|series| version.starts_with(series))
}

/// Removes the policy keys that this RabbitMQ version rejects, and returns a description of each
/// removal.
pub fn remove_obsolete_keys(sections: &mut Value, version: &str) -> Vec<String> {
    remove_policy_keys(sections, |key| {
        (key.starts_with("ha-") && !version.starts_with("3."))
            || (key == "queue-master-locator" && !permits_deprecated(version))
    })
}

/// Removes keys from policies and operator policies, and describes them. Each queue keeps its other settings.
pub fn remove_policy_keys(sections: &mut Value, matches: impl Fn(&str) -> bool) -> Vec<String> {
    let mut skipped = Vec::new();
    for (section, body) in [("policies", ""), ("parameters", "/value")] {
        let Some(list) = sections.get_mut(section).and_then(Value::as_array_mut) else {
            continue;
        };
        let rank = |entry: &Value| {
            let policy = entry.pointer(body)?;
            let has_effect = !policy["definition"]
                .as_object()?
                .keys()
                .all(|key| matches(key));
            has_effect.then(|| {
                (
                    entry["vhost"].clone(),
                    policy["priority"].as_i64().unwrap_or(0),
                )
            })
        };
        let ranks: Vec<_> = list.iter().filter_map(rank).collect();
        list.retain_mut(|entry| {
            let (vhost, name) = (entry["vhost"].clone(), entry["name"].clone());
            let Some(policy) = entry.pointer_mut(body) else {
                return true;
            };
            let removed = remove_keys(policy, &matches);
            if removed.is_empty() {
                return true;
            }
            let effect = if removed.contains("ha-mode") {
                ", so its classic queues are not replicated"
            } else {
                ""
            };
            skipped.push(format!(
                "{removed} of policy {name} in vhost {vhost}{effect}"
            ));
            if policy["definition"] != json!({}) {
                return true;
            }
            // The policy's definition is now empty. Only one policy applies to a queue, so deleting
            // it could expose its queues to the TTL of a lower-priority policy. If a lower-priority
            // policy exists, keep this policy with a harmless key.
            policy["definition"] = if body.is_empty() {
                json!({"queue-leader-locator": "client-local"})
            } else {
                json!({"queue-version": 2})
            };
            let priority = policy["priority"].as_i64().unwrap_or(0);
            ranks
                .iter()
                .any(|other| other.0 == vhost && other.1 < priority)
        });
    }
    skipped
}

/// Removes keys from one policy, and lists them.
fn remove_keys(policy: &mut Value, matches: impl Fn(&str) -> bool) -> String {
    let Some(definition) = policy.get_mut("definition").and_then(Value::as_object_mut) else {
        return String::new();
    };
    let removed: Vec<String> = definition
        .keys()
        .filter(|key| matches(key))
        .cloned()
        .collect();
    definition.retain(|key, _| !matches(key));
    // RabbitMQ applied a policy with mirroring or `queue-master-locator` keys only to classic
    // queues. Restrict `apply-to`, so that removing those keys does not extend the policy to other
    // queue types.
    let was_classic = removed
        .iter()
        .any(|key| key.starts_with("ha-") || key == "queue-master-locator");
    let affects_exchanges = definition
        .keys()
        .any(|key| key == "alternate-exchange" || key.starts_with("federation-"));
    let target = policy["apply-to"].as_str().unwrap_or("all");
    if was_classic && (target == "queues" || (target == "all" && !affects_exchanges)) {
        policy["apply-to"] = "classic_queues".into();
    }
    removed.join(", ")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn missing_virtual_hosts_are_inferred() {
        let file =
            json!({"original_vhost_name": "shop", "queues": [{"vhost": "a"}], "bindings": [{}]});
        let file: Value =
            serde_json::from_slice(&with_vhosts(file.to_string().as_bytes())).unwrap();
        assert_eq!(file["vhosts"], json!([{"name": "a"}, {"name": "shop"}]));
        assert_eq!(file["bindings"], json!([{"vhost": "shop"}]));
        for other in ["[]", "{", r#"{"topics": [{}]}"#, r#"{"queues": [1]}"#] {
            assert_eq!(with_vhosts(other.as_bytes()), other.as_bytes());
        }
    }

    #[test]
    fn untyped_queues_keep_the_type_that_they_had() {
        for (version, inherited) in [(json!("3.12.0"), "classic"), (Value::Null, "quorum")] {
            let mut file = json!({
                "rabbit_version": version,
                "vhosts": [{"name": "a", "metadata": {"default_queue_type": "quorum"}}],
                "queues": [{"vhost": "a"}, {"vhost": "b", "arguments": []}, {"type": "stream"}, {"vhost": "a", "auto_delete": true}],
            });
            pin_queue_types(&mut file);
            let types: Vec<_> = entries(&mut file, "queues")
                .map(|queue| queue["arguments"]["x-queue-type"].take())
                .collect();
            assert_eq!(types, [inherited, "classic", "stream", "classic"]);
        }
    }

    #[test]
    fn a_file_that_only_names_the_default_vhost_keeps_its_queue_type() {
        let own = json!([{"name": "a"}, {"name": "/", "default_queue_type": "quorum"}]);
        for (entry, expected) in [
            (json!({"name": "/"}), "quorum"),
            (json!({"name": "/", "metadata": []}), "quorum"),
            (
                json!({"name": "/", "default_queue_type": "classic"}),
                "classic",
            ),
            (json!({"name": "b"}), "classic"),
        ] {
            let mut file = json!({"vhosts": [entry]});
            keep_default_queue_type(&mut file, &own);
            assert_eq!(default_queue_type(&file["vhosts"][0]), expected);
        }
    }

    #[test]
    fn removing_mirroring_exposes_no_queue_to_a_ttl() {
        let mut file = json!({"policies": [
            {"vhost": "a", "priority": 1, "definition": {"ha-mode": "all"}},
            {"vhost": "a", "definition": {"ha-mode": "all", "message-ttl": 5}},
            {"vhost": "b", "definition": {"ha-mode": "all", "queue-master-locator": "random"}},
        ], "parameters": [{"value": {"definition": {"ha-mode": "all"}}}, {"value": 1}]});
        assert!(remove_obsolete_keys(&mut file, "3.13.7").is_empty());
        assert_eq!(remove_obsolete_keys(&mut file, "4.3.0").len(), 4);
        let expected = json!({"policies": [
            {"vhost": "a", "apply-to": "classic_queues", "priority": 1, "definition": {"queue-leader-locator": "client-local"}},
            {"vhost": "a", "apply-to": "classic_queues", "definition": {"message-ttl": 5}},
        ], "parameters": [{"value": 1}]});
        assert_eq!(file, expected);
    }
}
