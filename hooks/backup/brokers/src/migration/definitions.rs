//! Creates the source's definitions that the target lacks. Existing ones never change.

use std::collections::{BTreeMap, BTreeSet};

use midships_backup::Result;
use midships_client_rabbitmq::INTERNAL_USER;
use midships_client_rabbitmq::definitions::DefinitionId;
use midships_client_rabbitmq::export::{self, DefinitionsExport};
use midships_client_rabbitmq::portability::{self, default_queue_type};
use midships_engine::step::Problem;
use midships_model::rabbitmq::Values;
use midships_model::rabbitmq::migration::Migration;
use serde_json::{Value, json};

use super::queues::{self, QueueKey, Queues, temporary};
use super::session::MigrationSession;
use crate::rabbitmq::{
    SECTIONS, check_plugins, conflicts, count, entries, parse, remove_existing, remove_links, text,
    yield_default_vhost,
};

pub(super) async fn copy(session: &mut MigrationSession<'_>) -> Result<()> {
    let (values, source, target) = (session.values, &session.source.cluster, &session.target);
    let json = source.export().await?;
    let mut file = parse(json.as_bytes())?;
    // Read the virtual hosts separately, because older exports omit their default queue type.
    file.sections["vhosts"] = source.list(&["vhosts"]).await?.iter().map(vhost).collect();
    select(&mut file, &values.migration);
    let overview = target.get(&["overview"]).await?;
    let mut skipped = remove_immovable(&mut file, values);
    skipped.extend(portability::remove_obsolete_keys(
        &mut file.sections,
        text(&overview, "rabbitmq_version"),
    ));
    portability::pin_queue_types(&mut file.sections);
    file.grant(&values.authentication.username);
    file.grant(INTERNAL_USER);

    let warnings = &mut session.report.warnings;
    warnings.extend(missing_protocols(
        &source.find(&["overview"]).await?,
        values,
    ));
    {
        let json = target.export().await?;
        let mut existing = parse(json.as_bytes())?;
        yield_default_vhost(&file, &mut existing, values);
        warnings.extend(differences(&file, &existing));
        warnings.extend(conflicts(&file, &existing));
        remove_existing(&mut file, &existing);
    }
    let permits = values.tuning.permit_deprecated_features;
    skipped.extend(
        target
            .call(async |client, address| {
                client
                    .prepare_import_with(address, &mut file, permits)
                    .await
            })
            .await?,
    );
    warnings.extend(skipped.iter().map(|what| format!("skipped {what}")));
    check_plugins(&file.sections, &overview, &values.plugins)?;
    check_policies(&file, &queues::read(target, &values.migration).await?)?;

    // Saving a checkpoint records that the target is about to change. A later failure is then
    // reported as an unfinished migration, not as one that was refused without changes.
    session.control.save(&json!({}))?;
    session.control.permit()?;
    target
        .call(async |client, address| client.import(address, file.clone()).await)
        .await?;
    session.record.created += count(&file);
    session.record.write(target).await
}

fn vhost(fields: &Value) -> Value {
    let tags = entries(fields, "tags");
    let metadata = json!({"description": text(fields, "description"), "tags": tags, "default_queue_type": default_queue_type(fields)});
    json!({"name": fields["name"], "metadata": metadata})
}

/// Removes all definitions except those of the virtual hosts in `migration.vhosts`, and their
/// users.
fn select(file: &mut DefinitionsExport<'_>, settings: &Migration) {
    if settings.vhosts.is_empty() {
        return;
    }
    let is_excluded = |vhost: &Value| vhost.as_str().is_some_and(|name| !settings.includes(name));
    file.remove("vhosts", |vhost| is_excluded(&vhost["name"]));
    for (section, _) in SECTIONS {
        file.remove(section, |entry| is_excluded(&entry["vhost"]));
    }
    file.bindings
        .retain(|binding| !is_excluded(&export::fields(binding)["vhost"]));
    let permissions = file
        .entries("permissions")
        .iter()
        .chain(file.entries("topic_permissions"));
    let users: BTreeSet<_> = permissions
        .map(|one| text(one, "user").to_owned())
        .collect();
    file.remove("users", |user| !users.contains(text(user, "name")));
}

/// Removes the definitions that must not exist on both clusters at once, and returns descriptions
/// for the report.
fn remove_immovable(file: &mut DefinitionsExport<'_>, values: &Values) -> Vec<String> {
    for section in ["permissions", "topic_permissions"] {
        file.remove(section, |permission| permission["user"] == INTERNAL_USER);
    }
    file.remove("global_parameters", |one| {
        one["name"] == "imported_definition_hash_value"
    });
    file.remove("exchanges", |exchange| {
        exchange["type"] == "x-federation-upstream"
    });
    let mut skipped = remove_links(file, "delete it on the source, then declare it in topology");
    // Do not copy temporary queues. They have no client on the target, so they would collect
    // messages forever.
    let owned = file.remove("queues", |queue| temporary(queue).is_some());
    skipped.extend(owned.first().map(|first| {
        format!(
            "auto-delete and other temporary queues, such as {}",
            QueueKey::of(first)
        )
    }));
    if !values
        .plugins
        .iter()
        .any(|plugin| plugin.contains("federation"))
    {
        skipped.extend(portability::remove_policy_keys(&mut file.sections, |key| {
            key.starts_with("federation-")
        }));
    }
    let delayed = file
        .entries("exchanges")
        .iter()
        .filter(|exchange| exchange["type"] == "x-delayed-message");
    skipped.extend(delayed.map(|exchange| {
        format!(
            "the messages that exchange {} still delays",
            exchange["name"]
        )
    }));
    skipped
}

fn missing_protocols(overview: &Value, values: &Values) -> Vec<String> {
    let listeners = entries(overview, "listeners");
    ["mqtt", "stomp", "stream", "web_mqtt", "web_stomp"]
        .into_iter()
        .filter(|name| {
            listeners
                .iter()
                .any(|one| text(one, "protocol").replace('-', "_").contains(name))
        })
        .filter(|name| !values.plugins.iter().any(|plugin| plugin.contains(name)))
        .map(|name| {
            format!(
                "the source has the plugin rabbitmq_{name}; add it to plugins if clients use it"
            )
        })
        .collect()
}

/// Describes the definitions that already exist on the target and differ from the source's.
fn differences(file: &DefinitionsExport<'_>, existing: &DefinitionsExport<'_>) -> Vec<String> {
    let mut found = Vec::new();
    for (section, fields) in [
        ("users", &["password_hash"][..]),
        ("permissions", &["configure", "write", "read"]),
        ("policies", &["pattern", "definition"]),
        ("exchanges", &["type", "arguments"]),
        ("queues", &["durable", "arguments"]),
    ] {
        let own: BTreeMap<_, _> = existing
            .entries(section)
            .iter()
            .filter_map(|one| Some((DefinitionId::of(section, one)?, one)))
            .collect();
        for entry in file.entries(section) {
            if let Some((id, own)) =
                DefinitionId::of(section, entry).and_then(|id| own.get_key_value(&id))
                && let Some(field) = fields.iter().find(|field| own[**field] != entry[**field])
            {
                found.push(format!(
                    "{id} already exists here and keeps its own `{}`",
                    field.trim_end_matches("_hash")
                ));
            }
        }
    }
    found
}

/// Refuses new policies that could drop the messages that the target already holds.
fn check_policies(file: &DefinitionsExport<'_>, target: &Queues) -> Result<()> {
    for policy in file
        .entries("policies")
        .iter()
        .chain(file.entries("parameters"))
    {
        let definition = &policy.get("value").unwrap_or(policy)["definition"];
        let limits = [
            "max-length",
            "max-length-bytes",
            "max-age",
            "message-ttl",
            "expires",
        ];
        if limits.iter().any(|key| !definition[key].is_null())
            && let Some((key, _)) = target
                .iter()
                .find(|(key, queue)| policy["vhost"] == key.vhost && queue.messages > Some(0))
        {
            return Err(Problem::new(
                "topology.policies",
                format!(
                    "the source's policy {} has a limit or TTL, and {key} already holds messages here",
                    policy["name"]
                ),
                "create a policy of that name here yourself, or consume the messages first",
            ));
        }
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::super::queues::Queue;
    use super::*;

    #[test]
    fn a_new_ttl_is_refused_only_where_messages_exist() {
        let json =
            json!({"policies": [{"vhost": "a", "definition": {"message-ttl": 1}}]}).to_string();
        let file = parse(json.as_bytes()).unwrap();
        for (vhost, messages, is_accepted) in [("a", 1, false), ("a", 0, true), ("b", 1, true)] {
            let queue = Queue {
                messages: Some(messages),
                ..Queue::default()
            };
            let target = [(QueueKey::of(&json!({"vhost": vhost})), queue)].into();
            assert_eq!(check_policies(&file, &target).is_ok(), is_accepted);
        }
    }
}
