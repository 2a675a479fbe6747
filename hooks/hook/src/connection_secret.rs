//! Writes the Secret `FULLNAME-connection` from the chart's `connection.json` and the Job's mounted credentials.

use std::collections::BTreeMap;
use std::path::Path;

use base64::prelude::{BASE64_STANDARD, Engine};
use midships_client_kubernetes::Client;
use midships_client_kubernetes::dynamic::Kind;
use midships_client_kubernetes::objects::CLUSTER_LABEL;
use midships_engine::step::Problem;
use percent_encoding::{AsciiSet, NON_ALPHANUMERIC, utf8_percent_encode};
use serde::Deserialize;
use serde_json::{Value, json};

use crate::desired::File;
use crate::failure::Failure;
use crate::log;
use crate::objects::{label, reference};

/// Everything except the unreserved characters of a URI.
const RESERVED: &AsciiSet = &NON_ALPHANUMERIC
    .remove(b'-')
    .remove(b'.')
    .remove(b'_')
    .remove(b'~');

/// How far a run has come.
#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub enum Stage {
    /// Nothing has changed yet. Only checks that the name is free.
    Checking,
    /// The servers may not accept a new password yet. Creates a missing Secret, so that applications in the same release can start.
    Pending,
    /// The mounted password is the one that clients should use.
    Applied,
}

/// The content of `connection.json`.
#[derive(Debug, Default, Deserialize)]
#[serde(default)]
pub struct Connection {
    secret: String,
    labels: BTreeMap<String, String>,
    /// The keys that the chart knows.
    data: BTreeMap<String, String>,
    /// The credentials file of each other key.
    files: BTreeMap<String, String>,
    /// The parts of the URI, unless `data` has one.
    scheme: String,
    path: String,
}

impl Connection {
    /// `None` unless the values ask for the Secret.
    pub fn of(file: &File) -> Option<Self> {
        file.sibling_json("connection.json")
    }

    /// The keys of the Secret. `None` while the credentials do not exist.
    fn entries(&self, credentials: Option<&Path>) -> Option<BTreeMap<String, String>> {
        let mut data = self.data.clone();
        for (key, file) in &self.files {
            let text = std::fs::read_to_string(credentials?.join(file)).ok()?;
            data.insert(key.clone(), text.trim_end_matches('\n').to_owned());
        }
        let [host, port, username, password] =
            ["host", "port", "username", "password"].map(|key| {
                utf8_percent_encode(data.entry(key.to_owned()).or_default(), RESERVED).to_string()
            });
        let login = if password.is_empty() {
            String::new()
        } else {
            format!("{username}:{password}@")
        };
        data.entry("uri".to_owned())
            .or_insert_with(|| format!("{}://{login}{host}:{port}{}", self.scheme, self.path));
        Some(data)
    }

    /// Creates or updates the Secret as far as the stage allows.
    pub async fn reconcile(
        &self,
        client: &Client,
        cluster: &str,
        credentials: Option<&Path>,
        stage: Stage,
    ) -> Result<(), Failure> {
        let (secrets, name) = (client.objects(Kind::SECRET), &self.secret);
        let existing = secrets.get(name).await?;
        if existing
            .as_ref()
            .is_some_and(|secret| label(secret, CLUSTER_LABEL) != cluster)
        {
            return Err(Problem::new(
                "connectionSecret.enabled",
                format!("Secret {name} already exists and is not part of this release"),
                "rename or delete that Secret, or set connectionSecret.enabled to false",
            )
            .into());
        }
        if stage == Stage::Checking || (stage == Stage::Pending && existing.is_some()) {
            return Ok(());
        }
        let Some(entries) = self.entries(credentials) else {
            log::note(&format!(
                "Secret {name} is not written yet, because the credentials Secret does not exist"
            ));
            return Ok(());
        };
        let data: Value = entries
            .into_iter()
            .map(|(key, text)| (key, BASE64_STANDARD.encode(text)))
            .collect();
        let mut secret = json!({"apiVersion": "v1", "kind": "Secret", "metadata": {"name": name, "labels": self.labels}, "data": data});
        secret["metadata"]["labels"][CLUSTER_LABEL] = json!(cluster);
        // Helm creates the owner only after the pre-install Job.
        if let Some(owner) = client.objects(Kind::CONFIG_MAP).get(name).await? {
            secret["metadata"]["ownerReferences"] = json!([reference(&owner)]);
        }
        if existing.is_some() {
            // Unlike an apply, this also overwrites manual edits.
            secret["data"]["$patch"] = json!("replace");
            secrets.patch(name, secret).await?;
        } else {
            secrets.apply(&secret, false).await?;
        }
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_uri_encodes_the_credentials_and_waits_for_them() {
        let mut connection: Connection = serde_json::from_value(
            json!({"scheme": "amqp", "path": "/%2F", "data": {"host": "a-b.c", "port": "1"}}),
        )
        .unwrap();
        let anonymous = connection.entries(None).unwrap();
        assert_eq!(
            [
                &anonymous["uri"],
                &anonymous["username"],
                &anonymous["password"]
            ],
            ["amqp://a-b.c:1/%2F", "", ""]
        );

        let mount = tempfile::tempdir().unwrap();
        connection.data.insert("username".into(), "me@x".into());
        connection.files.insert("password".into(), "key".into());
        assert_eq!(connection.entries(Some(mount.path())), None);
        std::fs::write(mount.path().join("key"), "p:/ %é\n").unwrap();
        let entries = connection.entries(Some(mount.path())).unwrap();
        assert_eq!(entries["password"], "p:/ %é");
        assert_eq!(
            entries["uri"],
            "amqp://me%40x:p%3A%2F%20%25%C3%A9@a-b.c:1/%2F"
        );

        connection.data.insert("uri".into(), "a:1;b:1".into());
        assert_eq!(
            connection.entries(Some(mount.path())).unwrap()["uri"],
            "a:1;b:1"
        );
    }
}
