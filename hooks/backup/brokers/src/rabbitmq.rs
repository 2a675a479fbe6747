//! RabbitMQ definitions, in the format of `rabbitmqctl export_definitions`.

use std::collections::BTreeSet;

use midships_backup::Result;
use midships_backup::metadata::{Document, Export, Metadata};
use midships_client_rabbitmq::definitions::{Id, remove_internal};
use midships_client_rabbitmq::export::{self, Export as File, without_uris};
use midships_client_rabbitmq::{Client, Error};
use midships_engine::journal::hash;
use midships_engine::step::Problem;
use serde_json::Value;

use crate::block_on;
use crate::document::{self, invalid};

/// Each section of an export except the bindings, with the fields that identify an entry.
const SECTIONS: [(&str, &[&str]); 9] = [
    ("vhosts", &["name"]),
    ("users", &["name"]),
    ("permissions", &["vhost", "user"]),
    ("topic_permissions", &["vhost", "user", "exchange"]),
    ("global_parameters", &["name"]),
    ("parameters", &["vhost", "component", "name"]),
    ("policies", &["vhost", "name"]),
    ("exchanges", &["vhost", "name"]),
    ("queues", &["vhost", "name"]),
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
    /// The same release, where a restore also gives an administrator access to the restored virtual hosts.
    #[must_use]
    pub fn with_administrator(self, name: String) -> impl Metadata {
        Administered(self, name)
    }

    /// The first node that responds, and its definitions.
    async fn definitions(&self) -> Result<(&str, String)> {
        let mut errors = Vec::new();
        for address in &self.addresses {
            match self.client.export_definitions(address).await {
                Ok(definitions) => return Ok((address, definitions)),
                Err(error) => errors.push(format!("{address}: {error}")),
            }
        }
        Err(Problem::new(
            "RabbitMQ",
            errors.join("; "),
            "retry when a node is ready",
        ))
    }

    async fn restore(&self, documents: &[Document], administrator: Option<&str>) -> Result<String> {
        let mut missing = parse(&document::single(documents)?.content)?;
        check_format(&missing)?;
        if let Some(name) = administrator {
            missing.grant(name);
        }
        let total = count(&missing);
        let (address, existing) = self.definitions().await?;
        let failed = |error: Error| {
            let why = without_uris(&error.to_string());
            let remedy = if why.contains("deprecated") {
                "set tuning.permitDeprecatedFeatures=true and upgrade again"
            } else {
                "fix the cause and upgrade again to restore the remaining definitions"
            };
            Problem::new(address, why, remedy)
        };
        remove_existing(&mut missing, &parse(existing.as_bytes())?);
        drop(existing);
        let client = &self.client;
        let skipped = client
            .prepare_import(address, &mut missing)
            .await
            .map_err(failed)?;
        let overview: Value = client
            .get(address, &["overview"], &[])
            .await
            .map_err(failed)?;
        check_target(&missing.sections, &overview, &self.plugins)?;
        let created = count(&missing);
        client.import(address, missing).await.map_err(failed)?;
        let summary = format!("{created} new definitions of {total}; messages are not included");
        Ok([vec![summary], skipped].concat().join("; skipped "))
    }
}

impl Metadata for Rabbitmq {
    fn export(&self) -> Result<Export> {
        let (_, json) = block_on(self.definitions())?;
        let definitions = parse(json.as_bytes())?;
        let mut content = Vec::with_capacity(json.len());
        serde_json::to_writer(&mut content, &definitions).map_err(invalid)?;
        Ok(Export {
            product: "rabbitmq".to_owned(),
            version: text(&definitions.sections, "rabbit_version").to_owned(),
            documents: vec![Document {
                name: "definitions.json".to_owned(),
                content,
                items: count(&definitions) as u64,
            }],
        })
    }

    fn import(&self, documents: &[Document]) -> Result<String> {
        block_on(self.restore(documents, None))
    }
}

struct Administered(Rabbitmq, String);

impl Metadata for Administered {
    fn export(&self) -> Result<Export> {
        self.0.export()
    }

    fn import(&self, documents: &[Document]) -> Result<String> {
        block_on(self.0.restore(documents, Some(&self.1)))
    }
}

/// Parses definitions, without those of midships itself.
fn parse(json: &[u8]) -> Result<File<'_>> {
    let mut file = File::parse(json)
        .map_err(|error| invalid(format!("the file is not JSON definitions: {error}")))?;
    remove_internal(&mut file.sections);
    Ok(file)
}

fn entries<'a>(definitions: &'a Value, section: &str) -> &'a [Value] {
    definitions[section].as_array().map_or(&[], Vec::as_slice)
}

fn text<'a>(entry: &'a Value, field: &str) -> &'a str {
    entry[field].as_str().unwrap_or_default()
}

fn count(file: &File<'_>) -> usize {
    let sections = SECTIONS
        .iter()
        .map(|(section, _)| file.entries(section).len());
    sections.sum::<usize>() + file.bindings.len()
}

fn check_format(file: &File<'_>) -> Result<()> {
    if !file.sections["vhosts"].is_array() {
        return Err(invalid(
            "the file has no `vhosts`, so it is not a cluster-wide RabbitMQ definitions export",
        ));
    }
    let check = |section: &str, index: usize, entry: &Value, fields: &[&str]| {
        let missing = fields.iter().find(|field| !entry[**field].is_string());
        missing.map_or(Ok(()), |field| {
            Err(invalid(format!("{section}[{index}] has no `{field}`")))
        })
    };
    for (section, fields) in SECTIONS {
        for (index, entry) in file.entries(section).iter().enumerate() {
            check(section, index, entry, fields)?;
        }
    }
    for (index, binding) in file.bindings.iter().enumerate() {
        check(
            "bindings",
            index,
            &export::fields(binding),
            &["vhost", "source", "destination"],
        )?;
    }
    Ok(())
}

/// RabbitMQ's import would overwrite users and policies, and so reset passwords that the release's Secrets hold.
fn remove_existing(file: &mut File<'_>, existing: &File<'_>) {
    for (section, fields) in SECTIONS {
        let identity = |entry: &Value| -> Vec<_> {
            fields
                .iter()
                .map(|field| text(entry, field).to_owned())
                .collect()
        };
        let known: BTreeSet<_> = existing.entries(section).iter().map(identity).collect();
        file.remove(section, |entry| known.contains(&identity(entry)));
    }
    let identity = |fields: Value| hash(&format!("{:?}", Id::of("bindings", &fields)));
    let known: BTreeSet<_> = existing
        .bindings
        .iter()
        .map(|binding| identity(export::fields(binding)))
        .collect();
    file.bindings
        .retain(|binding| !known.contains(&identity(export::fields(binding))));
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
        let backup = json!({
            "users": [{"name": "admin", "password_hash": "old"}, {"name": "app"}],
            "bindings": [binding("a"), binding("b")],
        });
        let existing = json!({"users": [{"name": "admin"}], "bindings": [binding("a")]});
        let (backup, existing) = (backup.to_string(), existing.to_string());
        let mut backup = parse(backup.as_bytes()).unwrap();
        remove_existing(&mut backup, &parse(existing.as_bytes()).unwrap());
        assert_eq!(
            json!(backup),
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
            let checked = parse(file.to_string().as_bytes()).and_then(|file| check_format(&file));
            assert!(checked.is_err(), "{file}");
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
