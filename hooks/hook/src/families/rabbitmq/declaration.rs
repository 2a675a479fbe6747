//! Adds secrets to the definitions that are sent to a node, and removes them from those that are read.

use midships_client_rabbitmq::definitions::{DefinitionId, Definitions};
use midships_client_rabbitmq::export::{DefinitionsExport, without_uris};
use midships_client_rabbitmq::{Client, Error, INTERNAL_USER, passwords, portability};
use midships_engine::journal::hash;
use midships_operations_rabbitmq::topology::MATCHES_SECRET;
use percent_encoding::{NON_ALPHANUMERIC, utf8_percent_encode};
use secrecy::ExposeSecret;
use serde_json::{Value, json};

use super::credentials::{Credentials, DESTINATION_URI, SOURCE_URI, URI, WHOLE};
use crate::output::clock::Clock;
use crate::output::log;

/// The URIs of a shovel or federation upstream, by key. If a shovel's source or destination has no
/// Secret, its URI points to the shovel's own virtual host.
fn uris(credentials: &Credentials, id: &DefinitionId) -> Vec<(&'static str, Value)> {
    let (vhost, keys) = match id {
        DefinitionId::Upstream(vhost, _) => (vhost, &[URI][..]),
        DefinitionId::Shovel(vhost, _) => (vhost, &[SOURCE_URI, DESTINATION_URI][..]),
        _ => return Vec::new(),
    };
    let local = format!("amqp:///{}", utf8_percent_encode(vhost, NON_ALPHANUMERIC));
    let uri = |key| {
        let text = credentials
            .get(id, key)
            .map_or(&*local, ExposeSecret::expose_secret);
        match text.split_whitespace().collect::<Vec<_>>().as_slice() {
            [single] => json!(single),
            several => json!(several),
        }
    };
    keys.iter().map(|&key| (key, uri(key))).collect()
}

/// Replaces password hashes, URIs and digests with whether they match their Secrets.
pub(crate) fn without_secrets(
    credentials: &Credentials,
    mut definitions: Definitions,
) -> Definitions {
    for (id, fields) in &mut definitions {
        match (id, credentials.get(id, WHOLE)) {
            (DefinitionId::User(_), password) => {
                let matches = password.map_or(fields["password_hash"] == "", |password| {
                    passwords::matches(fields, password)
                });
                *fields = json!({"tags": fields["tags"], MATCHES_SECRET: matches});
            }
            (DefinitionId::Parameter(_), Some(file)) => {
                *fields = json!({MATCHES_SECRET: fields["value"] == hash(file.expose_secret())});
            }
            (DefinitionId::Upstream(..) | DefinitionId::Shovel(..), _) => {
                let mut matches = true;
                for (key, uri) in uris(credentials, id) {
                    matches &= fields["value"]
                        .as_object_mut()
                        .and_then(|settings| settings.remove(key))
                        == Some(uri);
                }
                fields[MATCHES_SECRET] = matches.into();
            }
            _ => {}
        }
    }
    definitions
}

/// Creates or updates a definition.
pub(crate) async fn declare(
    client: &Client,
    credentials: &Credentials,
    address: &str,
    id: &DefinitionId,
    mut fields: Value,
) -> Result<(), Error> {
    match (id, credentials.get(id, WHOLE)) {
        (DefinitionId::User(_), Some(password)) => passwords::set(&mut fields, password),
        (DefinitionId::User(name), None) if credentials.passwordless.contains(name) => {
            fields["password_hash"] = "".into();
        }
        (DefinitionId::Parameter(_), Some(file)) => {
            let imported = import(client, credentials, address, file.expose_secret()).await;
            imported.map_err(|error| Error::Invalid {
                why: format!("topology.definitions: {}", without_uris(&error.to_string())),
            })?;
            fields["value"] = hash(file.expose_secret()).into();
        }
        _ => {}
    }
    for (key, uri) in uris(credentials, id) {
        fields["value"][key] = uri;
    }
    if let Some(fields) = fields.as_object_mut() {
        fields.remove(MATCHES_SECRET);
    }
    client
        .declare(address, id, &fields)
        .await
        .map_err(|error| Error::Invalid {
            why: match (id, error.status()) {
                // Report only the HTTP status, because the server's message can quote the URI with
                // its password.
                (DefinitionId::Upstream(..) | DefinitionId::Shovel(..), Some(status)) => {
                    format!("{id}: HTTP {status}; check its settings and the URI in its Secret")
                }
                _ => format!("{id}: {error}"),
            },
        })
}

async fn import(
    client: &Client,
    credentials: &Credentials,
    address: &str,
    file: &str,
) -> Result<(), Error> {
    let json = portability::with_vhosts(file.as_bytes());
    let mut export = DefinitionsExport::parse(&json)?;
    export.remove("users", |user| {
        DefinitionId::of("users", user).is_some_and(|id| credentials.get(&id, WHOLE).is_some())
    });
    export.grant(&credentials.administrator);
    export.grant(INTERNAL_USER);
    if *json != *file.as_bytes() {
        // Leave the virtual hosts that already exist out of the import. Importing one that was only
        // inferred from the file would reset its settings.
        let existing = client.bookkeeping(address).await?;
        export.remove("vhosts", |vhost| {
            DefinitionId::of("vhosts", vhost).is_some_and(|id| existing.contains_key(&id))
        });
    }
    if !portability::is_export(&export.sections) {
        // An import resets the type of a virtual host for which the file states none. In an export, that means classic.
        let own: Value = client.get(address, &["vhosts"], &[]).await?;
        portability::keep_default_queue_type(&mut export.sections, &own);
    }
    for skipped in client.prepare_import(address, &mut export).await? {
        log::line(
            Clock::start().now(),
            &format!("WARNING: topology.definitions: skipped {skipped}"),
        );
    }
    client.import(address, export).await
}
