//! RabbitMQ definitions, in the format of `rabbitmqctl export_definitions`.

use std::collections::BTreeSet;

use midships_backup::Result;
use midships_backup::metadata::{Document, Export, Metadata};
use midships_client_rabbitmq::definitions::{Id, remove_internal};
use midships_client_rabbitmq::{Client, Error};
use midships_engine::step::Problem;
use serde_json::Value;

use crate::block_on;
use crate::document::{self, invalid};

/// Each section of an export, with the fields that identify an entry.
const SECTIONS: [(&str, &[&str]); 10] = [
    ("vhosts", &["name"]),
    ("users", &["name"]),
    ("permissions", &["vhost", "user"]),
    ("topic_permissions", &["vhost", "user", "exchange"]),
    ("global_parameters", &["name"]),
    ("parameters", &["vhost", "component", "name"]),
    ("policies", &["vhost", "name"]),
    ("exchanges", &["vhost", "name"]),
    ("queues", &["vhost", "name"]),
    ("bindings", &["vhost", "source", "destination"]),
];

/// A RabbitMQ release.
pub struct Rabbitmq {
    /// A client that is logged in as an administrator.
    pub client: Client,
    /// The management address of each node.
    pub addresses: Vec<String>,
    /// The plugins that the values enable.
    pub plugins: Vec<String>,
}

impl Rabbitmq {
    /// The first node that responds, and its definitions without those of midships itself.
    async fn definitions(&self) -> Result<(&str, Value)> {
        let mut errors = Vec::new();
        for address in &self.addresses {
            let exported = self.client.export_definitions(address).await;
            match exported.and_then(|text| Ok(serde_json::from_str::<Value>(&text)?)) {
                Ok(mut definitions) => {
                    remove_internal(&mut definitions);
                    return Ok((address, definitions));
                }
                Err(error) => errors.push(format!("{address}: {error}")),
            }
        }
        Err(Problem::new(
            "RabbitMQ",
            errors.join("; "),
            "retry when a node is ready",
        ))
    }
}

/// The server quotes a rejected shovel or federation URI, which can contain a password.
fn without_uris(message: &str) -> String {
    let words = message.split(' ').map(|word| {
        if word.contains("://") && word.contains('@') {
            "URI"
        } else {
            word
        }
    });
    words.collect::<Vec<_>>().join(" ")
}

impl Metadata for Rabbitmq {
    fn export(&self) -> Result<Export> {
        let (_, definitions) = block_on(self.definitions())?;
        Ok(Export {
            product: "rabbitmq".to_owned(),
            version: text(&definitions, "rabbit_version").to_owned(),
            documents: vec![Document {
                name: "definitions.json".to_owned(),
                content: definitions.to_string().into_bytes(),
                items: count(&definitions) as u64,
            }],
        })
    }

    fn import(&self, documents: &[Document]) -> Result<String> {
        let mut missing = document::parse(documents)?;
        check_format(&missing)?;
        remove_internal(&mut missing);
        let total = count(&missing);
        block_on(async {
            let (address, existing) = self.definitions().await?;
            let failed = |error: Error| {
                Problem::new(
                    address,
                    without_uris(&error.to_string()),
                    "fix the cause and upgrade again to restore the remaining definitions",
                )
            };
            remove_existing(&mut missing, &existing);
            let overview: Value = self
                .client
                .get(address, &["overview"], &[])
                .await
                .map_err(failed)?;
            check_target(&missing, &overview, &self.plugins)?;
            let created = count(&missing);
            self.client
                .import_definitions(address, missing)
                .await
                .map_err(failed)?;
            Ok(format!(
                "{created} new definitions of {total}; messages are not included"
            ))
        })
    }
}

fn entries<'a>(definitions: &'a Value, section: &str) -> &'a [Value] {
    definitions[section].as_array().map_or(&[], Vec::as_slice)
}

fn text<'a>(entry: &'a Value, field: &str) -> &'a str {
    entry[field].as_str().unwrap_or_default()
}

fn count(definitions: &Value) -> usize {
    SECTIONS
        .iter()
        .map(|(section, _)| entries(definitions, section).len())
        .sum()
}

fn check_format(definitions: &Value) -> Result<()> {
    if !definitions["vhosts"].is_array() {
        return Err(invalid(
            "the file has no `vhosts`, so it is not a cluster-wide RabbitMQ definitions export",
        ));
    }
    for (section, fields) in SECTIONS {
        for (index, entry) in entries(definitions, section).iter().enumerate() {
            if let Some(field) = fields.iter().find(|field| !entry[**field].is_string()) {
                return Err(invalid(format!("{section}[{index}] has no `{field}`")));
            }
        }
    }
    Ok(())
}

/// RabbitMQ's import would overwrite users and policies, and so reset passwords that the release's Secrets hold.
fn remove_existing(definitions: &mut Value, existing: &Value) {
    for (section, fields) in SECTIONS {
        let identity = |entry: &Value| {
            let names: Vec<_> = fields
                .iter()
                .map(|field| text(entry, field).to_owned())
                .collect();
            (names, Id::of(section, entry))
        };
        let known: BTreeSet<_> = entries(existing, section).iter().map(identity).collect();
        if let Some(Value::Array(listed)) = definitions.get_mut(section) {
            listed.retain(|entry| !known.contains(&identity(entry)));
        }
    }
}

/// Refuses what would stop the import halfway, or drop messages that the target already holds.
fn check_target(definitions: &Value, overview: &Value, plugins: &[String]) -> Result<()> {
    let parameters = entries(definitions, "parameters");
    for feature in ["federation", "shovel"] {
        let is_used = parameters
            .iter()
            .any(|entry| text(entry, "component").starts_with(feature));
        if is_used && !plugins.iter().any(|plugin| plugin.contains(feature)) {
            let why = format!("the backup has {feature} parameters");
            return Err(Problem::new(
                "plugins",
                why,
                format!("add rabbitmq_{feature} to plugins"),
            ));
        }
    }
    let types = entries(overview, "exchange_types");
    for exchange in entries(definitions, "exchanges") {
        if !types.iter().any(|known| known["name"] == exchange["type"]) {
            let why = format!(
                "exchange {} has the unknown type {}",
                exchange["name"], exchange["type"]
            );
            return Err(Problem::new(
                "plugins",
                why,
                "add the plugin that provides this type",
            ));
        }
    }
    let policies = entries(definitions, "policies");
    if !text(overview, "rabbitmq_version").starts_with("3.")
        && let Some(policy) = policies
            .iter()
            .find(|policy| !policy["definition"]["ha-mode"].is_null())
    {
        return Err(Problem::new(
            "version",
            format!(
                "policy {} mirrors classic queues, which needs RabbitMQ 3",
                policy["name"]
            ),
            "remove its ha-* keys and restore the edited file with restore.files",
        ));
    }
    let messages = overview["queue_totals"]["messages"].as_u64().unwrap_or(0);
    if messages > 0 && !(policies.is_empty() && parameters.is_empty()) {
        return Err(Problem::new(
            "restore.enabled",
            format!(
                "the release holds {messages} messages, which restored policies or shovels could remove"
            ),
            "restore into a new release, or drain the queues first",
        ));
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn existing_definitions_are_not_overwritten() {
        let binding =
            |key| json!({"vhost": "/", "source": "x", "destination": "q", "routing_key": key});
        let mut backup = json!({
            "users": [{"name": "admin", "password_hash": "old"}, {"name": "app"}],
            "bindings": [binding("a"), binding("b")],
        });
        let existing = json!({"users": [{"name": "admin"}], "bindings": [binding("a")]});
        remove_existing(&mut backup, &existing);
        assert_eq!(
            backup,
            json!({"users": [{"name": "app"}], "bindings": [binding("b")]})
        );
    }

    #[test]
    fn other_files_are_refused() {
        for file in [
            json!([]),
            json!({"users": []}),
            json!({"vhosts": [], "queues": [{"name": "q"}]}),
        ] {
            assert!(check_format(&file).is_err(), "{file}");
        }
    }

    #[test]
    fn an_unsuitable_target_is_refused_with_the_field_to_change() {
        let overview = json!({"rabbitmq_version": "4.2.5", "queue_totals": {"messages": 1}});
        for (backup, field) in [
            (json!({"parameters": [{"component": "shovel"}]}), "plugins"),
            (json!({"exchanges": [{"type": "x-random"}]}), "plugins"),
            (
                json!({"policies": [{"definition": {"ha-mode": "all"}}]}),
                "version",
            ),
            (
                json!({"policies": [{"definition": {"message-ttl": 1}}]}),
                "restore.enabled",
            ),
        ] {
            assert_eq!(
                check_target(&backup, &overview, &[]).unwrap_err().object,
                field
            );
        }
    }

    #[test]
    fn errors_do_not_quote_passwords() {
        assert_eq!(
            without_uris("\"amqp://a:secret@b\" is invalid"),
            "URI is invalid"
        );
    }
}
