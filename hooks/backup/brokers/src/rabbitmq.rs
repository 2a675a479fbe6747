//! Backs up and restores RabbitMQ definitions, in the format of `rabbitmqctl export_definitions`.

use std::collections::BTreeSet;

use midships_backup::Result;
use midships_backup::metadata::{MetadataBackupProvider, MetadataExport, MetadataFile};
use midships_client_rabbitmq::definitions::{DefinitionId, remove_internal};
use midships_client_rabbitmq::export::{self, DefinitionsExport as File, rewrite, without_uris};
use midships_client_rabbitmq::portability::{self, default_queue_type};
use midships_client_rabbitmq::{Client, Error};
use midships_engine::journal::hash;
use midships_engine::step::Problem;
use midships_model::rabbitmq::Values;
use midships_model::rabbitmq::topology::DEFAULT_VHOST;
use serde_json::Value;

use crate::block_on;
use crate::document::{self, invalid};

/// Each section of an export except the bindings, with the fields that identify an entry.
pub(crate) const SECTIONS: [(&str, &[&str]); 9] = [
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

/// Access to the management API of a RabbitMQ release, for exporting and importing its definitions.
pub struct RabbitmqDefinitionsClient {
    /// A client that is logged in as an administrator.
    pub client: Client,
    /// The management address of each node.
    pub addresses: Vec<String>,
    /// The plugins that the values enable.
    pub plugins: Vec<String>,
}

impl RabbitmqDefinitionsClient {
    /// Backs up and restores the release that has these values.
    #[must_use]
    pub fn with_values(self, values: Values) -> impl MetadataBackupProvider {
        RabbitmqBackupProvider(self, values)
    }

    /// Exports the definitions from the first node that responds. Returns that node's address and
    /// the JSON.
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

    async fn restore(&self, documents: &[MetadataFile], values: &Values) -> Result<String> {
        let json = portability::with_vhosts(&document::single(documents)?.content);
        let mut missing = parse(&json)?;
        check_format(&missing)?;
        portability::pin_queue_types(&mut missing.sections);
        missing.grant(&values.authentication.username);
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
        let mut own = parse(existing.as_bytes())?;
        yield_default_vhost(&missing, &mut own, values);
        let version = text(&own.sections, "rabbit_version");
        let mut skipped = portability::remove_obsolete_keys(&mut missing.sections, version);
        let conflicts = conflicts(&missing, &own);
        remove_existing(&mut missing, &own);
        drop(own);
        drop(existing);
        let client = &self.client;
        skipped.extend(
            client
                .prepare_import(address, &mut missing)
                .await
                .map_err(failed)?,
        );
        let overview: Value = client
            .get(address, &["overview"], &[])
            .await
            .map_err(failed)?;
        if values.restore.links != Some(true) {
            skipped.extend(remove_links(
                &mut missing,
                "declare it in topology, or restore into a new release with restore.links=true",
            ));
        }
        check_target(&missing.sections, &overview, &self.plugins)?;
        let created = count(&missing);
        client.import(address, missing).await.map_err(failed)?;
        let summary = format!("{created} new definitions of {total}; messages are not included");
        let summary = [vec![summary], skipped].concat().join("; skipped ");
        Ok([vec![summary], conflicts].concat().join("; WARNING: "))
    }
}

struct RabbitmqBackupProvider(RabbitmqDefinitionsClient, Values);

impl MetadataBackupProvider for RabbitmqBackupProvider {
    fn export(&self) -> Result<MetadataExport> {
        let (_, json) = block_on(self.0.definitions())?;
        let edit = |file: &mut File<'_>| {
            remove_internal(&mut file.sections);
            (
                text(&file.sections, "rabbit_version").to_owned(),
                count(file) as u64,
            )
        };
        let (content, (version, items)) = rewrite(json, edit).map_err(invalid)?;
        Ok(MetadataExport {
            product: "rabbitmq".to_owned(),
            version,
            documents: vec![MetadataFile {
                name: "definitions.json".to_owned(),
                content: content.into_bytes(),
                items,
            }],
        })
    }

    fn import(&self, documents: &[MetadataFile]) -> Result<String> {
        block_on(self.0.restore(documents, &self.1))
    }
}

/// Parses exported definitions, and drops the internal ones that midships creates.
pub(crate) fn parse(json: &[u8]) -> Result<File<'_>> {
    let mut file = File::parse(json)
        .map_err(|error| invalid(format!("the file is not JSON definitions: {error}")))?;
    remove_internal(&mut file.sections);
    Ok(file)
}

pub(crate) fn entries<'a>(definitions: &'a Value, section: &str) -> &'a [Value] {
    definitions[section].as_array().map_or(&[], Vec::as_slice)
}

pub(crate) fn text<'a>(entry: &'a Value, field: &str) -> &'a str {
    entry[field].as_str().unwrap_or_default()
}

pub(crate) fn count(file: &File<'_>) -> usize {
    let sections = SECTIONS
        .iter()
        .map(|(section, _)| file.entries(section).len());
    sections.sum::<usize>() + file.bindings.len()
}

fn check_format(file: &File<'_>) -> Result<()> {
    if !file.sections["vhosts"].is_array() {
        return Err(invalid("the file has no RabbitMQ definitions"));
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

/// Removes from `file` the definitions that already exist on the target. RabbitMQ's import would
/// overwrite users and policies, and so reset passwords that the release's Secrets hold.
pub(crate) fn remove_existing(file: &mut File<'_>, existing: &File<'_>) {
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
    let identity = |fields: Value| hash(&format!("{:?}", DefinitionId::of("bindings", &fields)));
    let known: BTreeSet<_> = existing
        .bindings
        .iter()
        .map(|binding| identity(export::fields(binding)))
        .collect();
    file.bindings
        .retain(|binding| !known.contains(&identity(export::fields(binding))));
}

/// Removes and describes the shovels and federation upstreams. A copy would consume or duplicate the messages that the original handles.
pub(crate) fn remove_links(file: &mut File<'_>, advice: &str) -> Vec<String> {
    let links = file.remove("parameters", |one| {
        !matches!(text(one, "component"), "operator_policy" | "vhost-limits")
    });
    let describe = |one: &Value| {
        format!(
            "{} {} in vhost {}; {advice}",
            text(one, "component"),
            one["name"],
            one["vhost"]
        )
    };
    links.iter().map(describe).collect()
}

/// Whether `/` takes the default queue type of a source whose clients rely on theirs. The values must state none, and declare all the
/// `queues` that `/` has.
pub(crate) fn adopts_queue_type<'a>(
    values: &Values,
    mut queues: impl Iterator<Item = &'a str>,
) -> bool {
    let topology = &values.topology;
    !values
        .tuning
        .configuration
        .contains_key("default_queue_type")
        && topology.vhosts.iter().all(|it| it.name != DEFAULT_VHOST)
        && queues.all(|name| {
            topology
                .queues
                .iter()
                .any(|it| it.vhost == DEFAULT_VHOST && it.name == name)
        })
}

/// Takes `/` out of the `existing` definitions if it adopts the type of the file's queues, so that the import overwrites it.
pub(crate) fn yield_default_vhost(file: &File<'_>, existing: &mut File<'_>, values: &Values) {
    let is_default = |queue: &&Value| queue["vhost"] == DEFAULT_VHOST;
    let source = file
        .entries("vhosts")
        .iter()
        .find(|it| it["name"] == DEFAULT_VHOST);
    let own = existing.entries("queues").iter().filter(is_default);
    // Clients that state no type need the new default for the queues that the user has declared with another type.
    let is_retyped = |queue: &Value| {
        let mut originals = file.entries("queues").iter().filter(is_default);
        originals.any(|it| {
            it["name"] == queue["name"]
                && portability::queue_type(it).unwrap_or("classic")
                    != portability::queue_type(queue).unwrap_or("classic")
        })
    };
    if let Some(kind) = source.map(default_queue_type)
        && !own.clone().any(is_retyped)
        && file
            .entries("queues")
            .iter()
            .any(|queue| is_default(&queue))
        && adopts_queue_type(values, own.map(|queue| text(queue, "name")))
    {
        existing.remove("vhosts", |own| {
            own["name"] == DEFAULT_VHOST && default_queue_type(own) != kind
        });
    }
}

/// Describes the target's settings that change how imported queues behave.
pub(crate) fn conflicts(file: &File<'_>, existing: &File<'_>) -> Vec<String> {
    let mut found = Vec::new();
    for own in existing.entries("vhosts") {
        let (name, new) = (&own["name"], default_queue_type(own));
        let original = file
            .entries("vhosts")
            .iter()
            .find(|vhost| vhost["name"] == *name);
        if let Some(old) = original.map(default_queue_type).filter(|old| *old != new) {
            found.push(format!(
                "vhost {name} defaults to {new} queues here, so clients cannot declare its {old} queues without a type; \
                 set topology.vhosts[].defaultQueueType to {old}"
            ));
        }
    }
    let is_for_queues = |policy: &&Value| policy["apply-to"] != "exchanges";
    let is_users = |policy: &&Value| !text(policy, "name").starts_with("midships-");
    for own in existing
        .entries("policies")
        .iter()
        .filter(is_for_queues)
        .filter(is_users)
    {
        let imported = file.entries("policies").iter().filter(is_for_queues);
        let rivals: Vec<_> = imported
            .filter(|one| one["vhost"] == own["vhost"])
            .map(|one| text(one, "name"))
            .collect();
        if !rivals.is_empty() && !rivals.contains(&text(own, "name")) {
            found.push(format!(
                "only one policy applies to a queue, so merge policy {} in vhost {} with imported ones that match the same \
                 queues; check {:?} first",
                own["name"], own["vhost"], rivals[0]
            ));
        }
    }
    found
}

/// Refuses definitions that need a plugin which the target lacks.
pub(crate) fn check_plugins(
    definitions: &Value,
    overview: &Value,
    plugins: &[String],
) -> Result<()> {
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
    Ok(())
}

/// Refuses definitions that would make the import fail halfway, or that could drop messages that
/// the target already holds.
fn check_target(definitions: &Value, overview: &Value, plugins: &[String]) -> Result<()> {
    check_plugins(definitions, overview, plugins)?;
    let [policies, parameters] = ["policies", "parameters"].map(|name| entries(definitions, name));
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
    fn only_an_unused_and_undeclared_default_vhost_adopts_the_type_of_the_source() {
        let file = |kind: &str, queues: &[&str]| {
            let queues: Vec<_> = queues
                .iter()
                .map(|name| json!({"vhost": "/", "name": name}))
                .collect();
            json!({"vhosts": [{"name": "/", "default_queue_type": kind}], "queues": queues})
                .to_string()
        };
        for (theirs, ours, vhosts, adopts) in [
            (&["old"][..], &[][..], json!([]), true),
            (&["old"], &["declared"], json!([]), true),
            (&["old"], &["of-a-client"], json!([]), false),
            (&["old"], &[], json!([{"name": "/"}]), false),
            (&[], &[], json!([]), false),
        ] {
            let mut values = Values::default();
            values.topology.vhosts = serde_json::from_value(vhosts).unwrap();
            values.topology.queues = serde_json::from_value(json!([{"name": "declared"}])).unwrap();
            let (source, target) = (file("classic", theirs), file("quorum", ours));
            let [mut source, mut target] =
                [&source, &target].map(|it| parse(it.as_bytes()).unwrap());
            yield_default_vhost(&source, &mut target, &values);
            assert_eq!(
                conflicts(&source, &target).is_empty(),
                adopts,
                "{theirs:?} {ours:?}"
            );
            remove_existing(&mut source, &target);
            assert_eq!(source.entries("vhosts").len(), usize::from(adopts));
        }
    }

    #[test]
    fn links_are_removed_and_limits_stay() {
        let components = [
            "shovel",
            "federation-upstream",
            "operator_policy",
            "vhost-limits",
        ];
        let backup =
            json!({"parameters": components.map(|it| json!({"component": it}))}).to_string();
        let mut backup = parse(backup.as_bytes()).unwrap();
        assert_eq!(remove_links(&mut backup, "").len(), 2);
        let kept: Vec<_> = backup
            .entries("parameters")
            .iter()
            .map(|it| text(it, "component"))
            .collect();
        assert_eq!(kept, components[2..]);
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
