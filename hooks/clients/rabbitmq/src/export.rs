//! Exports and imports of all definitions.

use std::collections::{BTreeMap, BTreeSet};
use std::ops::Range;

use reqwest::Method;
use serde::Serialize;
use serde_json::value::{RawValue, to_raw_value};
use serde_json::{Map, Value, json};

use crate::client::send;
use crate::definitions::{DefinitionId, no_delivery_limit, remove_internal};
use crate::{Client, Error, passwords, portability};

/// The maximum numbers of queues and bindings per import request. Imports are batched because the
/// server limits the size of a request body, and each new quorum queue holds a leader election.
const QUEUES: usize = 250;
const BINDINGS: usize = 2_000;
const GUEST: &str = "guest";

/// A definitions file. Its bindings stay unparsed, because there can be very many.
#[derive(Clone, Debug, Serialize)]
pub struct DefinitionsExport<'a> {
    /// An object with everything except the bindings.
    #[serde(flatten)]
    pub sections: Value,
    /// The entries of the `bindings` section, as unparsed JSON.
    pub bindings: Vec<&'a RawValue>,
}

/// Parses one of [`DefinitionsExport::bindings`].
#[must_use]
pub fn fields(binding: &RawValue) -> Value {
    serde_json::from_str(binding.get()).unwrap_or_default()
}

/// Whether a user is `guest` and may have the default password. A password hash that is not SHA-256
/// cannot be checked, so it counts as the default password.
fn is_default_guest(user: &Value) -> bool {
    const SHA256_LENGTH: usize = 48;
    user["name"] == GUEST
        && match user["password_hash"].as_str() {
            None | Some("") => user["password"] == GUEST,
            Some(hash) => hash.len() != SHA256_LENGTH || passwords::matches(user, &GUEST.into()),
        }
}

impl<'a> DefinitionsExport<'a> {
    /// Parses a file.
    ///
    /// # Errors
    /// When it is not a JSON object.
    pub fn parse(json: &'a [u8]) -> Result<Self, serde_json::Error> {
        let (mut sections, mut bindings) = (Map::new(), Vec::new());
        for (name, raw) in serde_json::from_slice::<BTreeMap<String, &RawValue>>(json)? {
            if name == "bindings" {
                bindings = serde_json::from_str(raw.get())?;
            } else {
                sections.insert(name, serde_json::from_str(raw.get())?);
            }
        }
        Ok(Self {
            sections: sections.into(),
            bindings,
        })
    }

    /// The entries of a section other than the bindings.
    pub fn entries(&self, section: &str) -> &[Value] {
        self.sections[section].as_array().map_or(&[], Vec::as_slice)
    }

    /// Removes and returns the matching entries of a section other than the bindings.
    pub fn remove(&mut self, section: &str, matches: impl Fn(&Value) -> bool) -> Vec<Value> {
        match self.sections.get_mut(section) {
            Some(Value::Array(entries)) => entries.extract_if(.., |entry| matches(entry)).collect(),
            _ => Vec::new(),
        }
    }

    /// Gives a user full access to the file's virtual hosts, except where the file has permissions for that user.
    pub fn grant(&mut self, user: &str) {
        let mut permissions = self.remove("permissions", |_| true);
        for vhost in self.entries("vhosts").iter().map(|vhost| &vhost["name"]) {
            if !permissions
                .iter()
                .any(|one| one["user"] == user && one["vhost"] == *vhost)
            {
                permissions.push(json!({"user": user, "vhost": vhost, "configure": ".*", "write": ".*", "read": ".*"}));
            }
        }
        self.sections["permissions"] = permissions.into();
    }

    /// Removes `guest` if it may have the default password. RabbitMQ normally admits it only from
    /// localhost, but that does not protect a pod with a service mesh sidecar.
    fn remove_guest(&mut self) -> Option<String> {
        self.remove("users", is_default_guest).pop()?;
        for section in ["permissions", "topic_permissions"] {
            self.remove(section, |permission| permission["user"] == GUEST);
        }
        Some("the user guest, whose default password is public".to_owned())
    }

    /// The queues and exchanges that bindings refer to, but that the file does not have.
    fn external_ends(&self) -> BTreeSet<DefinitionId> {
        let mut ends: BTreeSet<DefinitionId> =
            self.bindings.iter().flat_map(|raw| ends(raw)).collect();
        for section in ["queues", "exchanges"] {
            for id in self
                .entries(section)
                .iter()
                .filter_map(|entry| DefinitionId::of(section, entry))
            {
                ends.remove(&id);
            }
        }
        // Every new virtual host has the built-in exchanges.
        ends.retain(
            |id| !matches!(id, DefinitionId::Exchange(_, name) if name.starts_with("amq.")),
        );
        ends
    }
}

fn ends(binding: &RawValue) -> Vec<DefinitionId> {
    match DefinitionId::of("bindings", &fields(binding)) {
        Some(DefinitionId::Binding(binding)) => vec![
            binding.target(),
            DefinitionId::Exchange(binding.vhost, binding.source),
        ],
        _ => Vec::new(),
    }
}

/// The byte range of a value in the text that it was parsed from.
fn span(text: &str, value: &RawValue) -> Range<usize> {
    let start = value.get().as_ptr().addr() - text.as_ptr().addr();
    start..start + value.get().len()
}

/// Applies `edit` to the JSON text of a definitions export. The bindings make up most of the text,
/// so they are left in place instead of being copied, and cannot be edited.
///
/// # Errors
/// When the text is not an export.
pub fn rewrite<T>(
    mut json: String,
    edit: impl FnOnce(&mut DefinitionsExport<'_>) -> T,
) -> Result<(String, T), serde_json::Error> {
    let mut export = DefinitionsExport::parse(json.as_bytes())?;
    let ends = export.bindings.first().zip(export.bindings.last());
    let bindings = ends.map_or(0..0, |(first, last)| {
        span(&json, first).start..span(&json, last).end
    });
    let result = edit(&mut export);
    export.bindings = Vec::new();
    let empty = serde_json::to_string(&export)?;
    drop(export);
    // The bindings are serialized last, so the text ends with their empty list.
    let (head, tail) = empty.split_at(empty.len() - "]}".len());
    json.truncate(bindings.end);
    json.replace_range(..bindings.start, head);
    json.push_str(tail);
    Ok((json, result))
}

impl Client {
    /// Exports the cluster's definitions as JSON. They include password hashes and federation URIs, but no messages.
    ///
    /// # Errors
    /// When the request fails.
    pub async fn export_definitions(&self, address: &str) -> Result<String, Error> {
        let mut response = send(self.request(Method::GET, address, &["definitions"])?).await?;
        let mut body = Vec::new();
        while let Some(chunk) = response.chunk().await? {
            body.extend_from_slice(&chunk);
        }
        // List the exchanges separately. The export of RabbitMQ 4.3 omits internal exchanges but
        // keeps their bindings, which then cannot be imported.
        let columns = "vhost,name,type,durable,auto_delete,internal,arguments";
        let query = [("disable_stats", "true"), ("columns", columns)];
        let mut exchanges: Vec<Value> = self.get(address, &["exchanges"], &query).await?;
        exchanges.retain(|exchange| exchange["name"] != "" && !has_reserved_name(exchange));
        let exchanges = to_raw_value(&exchanges)?;
        // Edit the text in place, because the export can take half of a Job's memory.
        let mut body = String::from_utf8(body)
            .unwrap_or_else(|error| String::from_utf8_lossy(error.as_bytes()).into_owned());
        let sections: BTreeMap<String, &RawValue> = serde_json::from_str(&body)?;
        if let Some(own) = sections.get("exchanges").map(|own| span(&body, own)) {
            body.replace_range(own, exchanges.get());
        }
        Ok(body)
    }

    /// Removes the definitions that would expose the cluster, lock the hook out or fail the import.
    /// Returns descriptions of the removals that the user should know about.
    ///
    /// # Errors
    /// When a request fails.
    pub async fn prepare_import(
        &self,
        address: &str,
        export: &mut DefinitionsExport<'_>,
    ) -> Result<Vec<String>, Error> {
        self.prepare_import_with(address, export, false).await
    }

    /// Like [`Self::prepare_import`], but keeps transient queues if the cluster is configured to permit them.
    ///
    /// # Errors
    /// When a request fails.
    pub async fn prepare_import_with(
        &self,
        address: &str,
        export: &mut DefinitionsExport<'_>,
        permits_transient: bool,
    ) -> Result<Vec<String>, Error> {
        remove_internal(&mut export.sections);
        let mut skipped = Vec::from_iter(export.remove_guest());
        let version = self.overview(address).await?.rabbitmq_version;
        skipped.extend(portability::remove_obsolete_keys(
            &mut export.sections,
            &version,
        ));
        if portability::is_export(&export.sections) {
            portability::pin_queue_types(&mut export.sections);
        }
        let has_transient = permits_transient || portability::permits_deprecated(&version);
        let temporary = export.remove("queues", |queue| {
            has_reserved_name(queue) || (queue["durable"] == false && !has_transient)
        });
        if let Some(first) = temporary.first() {
            skipped.push(format!(
                "{} temporary queues, such as {}",
                temporary.len(),
                first["name"]
            ));
        }
        // Drop the bindings whose queue or exchange is neither in the file nor in the cluster. An
        // export omits exclusive queues, but some RabbitMQ versions still export their bindings.
        let mut absent = export.external_ends();
        let existing = self.objects(address, &absent).await?;
        absent.retain(|id| !existing.contains_key(id));
        if let Some(first) = absent.first() {
            let total = export.bindings.len();
            export
                .bindings
                .retain(|binding| !ends(binding).iter().any(|end| absent.contains(end)));
            let count = total - export.bindings.len();
            skipped.push(format!(
                "{count} bindings of missing objects, such as {first}"
            ));
        }
        Ok(skipped)
    }

    /// Merges prepared definitions into the cluster, in batches.
    ///
    /// # Errors
    /// When a request fails. The import is not atomic.
    pub async fn import(
        &self,
        address: &str,
        mut export: DefinitionsExport<'_>,
    ) -> Result<(), Error> {
        let queues = export.remove("queues", |_| true);
        // Import shovels last. A shovel starts at once, and would drop messages that have no
        // binding yet.
        let shovels = export.remove("parameters", |entry| entry["component"] == "shovel");
        let path = &["definitions"];
        self.post(address, path, &export.sections).await?;
        if self.lifts_delivery_limit(address).await? {
            for name in export
                .entries("vhosts")
                .iter()
                .filter_map(|it| it["name"].as_str())
            {
                let id = DefinitionId::DeliveryPolicy(name.to_owned());
                self.declare(address, &id, &no_delivery_limit()).await?;
            }
        }
        for batch in queues.chunks(QUEUES) {
            self.post(address, path, &json!({"queues": batch})).await?;
        }
        for batch in export.bindings.chunks(BINDINGS) {
            self.post(address, path, &json!({"bindings": batch}))
                .await?;
        }
        self.post(address, path, &json!({"parameters": shovels}))
            .await
            .map(drop)
    }
}

fn has_reserved_name(entry: &Value) -> bool {
    entry["name"]
        .as_str()
        .is_some_and(|name| name.starts_with("amq."))
}

/// Hides the shovel and federation URIs that the server quotes in an error, because they can contain a password.
#[must_use]
pub fn without_uris(message: &str) -> String {
    let words = message.split(' ').map(|word| {
        if word.contains("://") && word.contains('@') {
            "URI"
        } else {
            word
        }
    });
    words.collect::<Vec<_>>().join(" ")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_rewrite_keeps_the_bindings_wherever_they_are() {
        for bindings in [
            json!([]),
            json!([{"source": "é"}, {"source": "b", "arguments": {"x": "]}"}}]),
        ] {
            let json =
                format!(r#"{{"a": 1, "bindings": {bindings:#}, "users": [{{"name": "x"}}]}}"#);
            let (text, removed) =
                rewrite(json, |export| export.remove("users", |_| true).len()).unwrap();
            assert_eq!(
                (serde_json::from_str::<Value>(&text).unwrap(), removed),
                (json!({"a": 1, "bindings": bindings, "users": []}), 1)
            );
        }
    }

    #[test]
    fn guest_is_imported_only_with_another_password() {
        let hashed = |password: &str| {
            let mut user = json!({"name": GUEST});
            passwords::set(&mut user, &password.into());
            user
        };
        for (user, kept) in [
            (hashed("guest"), 0),
            (json!({"name": GUEST, "password": "guest"}), 0),
            (json!({"name": GUEST, "password_hash": "bWQ1"}), 0),
            (hashed("changed"), 1),
        ] {
            let text = json!({"users": [user], "permissions": [{"user": GUEST}]}).to_string();
            let mut export = DefinitionsExport::parse(text.as_bytes()).unwrap();
            export.remove_guest();
            assert_eq!(
                ["users", "permissions"].map(|name| export.entries(name).len()),
                [kept; 2],
                "{text}"
            );
        }
    }

    #[test]
    fn a_binding_to_an_exclusive_queue_has_an_external_end() {
        let binding = |queue| json!({"vhost": "/", "source": "amq.topic", "destination": queue, "destination_type": "queue"});
        let file = json!({"queues": [{"vhost": "/", "name": "work"}], "bindings": [binding("work"), binding("reply")]});
        let text = file.to_string();
        let export = DefinitionsExport::parse(text.as_bytes()).unwrap();
        assert_eq!(
            export.external_ends(),
            [DefinitionId::Queue("/".into(), "reply".into())].into()
        );
        assert_eq!(
            serde_json::from_slice::<Value>(&serde_json::to_vec(&export).unwrap()).unwrap(),
            file
        );
    }
}
