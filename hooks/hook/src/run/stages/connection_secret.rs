//! Writes the Secret `FULLNAME-connection` from the chart's input and the Job's mounted credentials.

use std::collections::BTreeMap;
use std::path::Path;
use std::time::Duration;

use base64::prelude::{BASE64_STANDARD, Engine};
use k8s_openapi::api::core::v1::{ConfigMap, Secret};
use k8s_openapi::apimachinery::pkg::apis::meta::v1::OwnerReference;
use midships_client_kubernetes::objects::CLUSTER_LABEL;
use midships_client_kubernetes::{ApplyMode, Error};
use midships_engine::step::Problem;
use midships_model::input::ConnectionSecretContent;
use midships_operations_guards::HelmRollout;
use midships_operations_guards::objects::{ObjectMetadataAccess, reference};
use percent_encoding::{AsciiSet, NON_ALPHANUMERIC, utf8_percent_encode};
use serde_json::{Value, json};

use crate::output::failure::Failure;
use crate::run::environment::{Environment, Kubernetes, replacing_owners};
use crate::run::job::JobRun;
use crate::run::triggers::ConnectionSecretPhase;

/// Everything except the unreserved characters of a URI.
const RESERVED: &AsciiSet = &NON_ALPHANUMERIC
    .remove(b'-')
    .remove(b'.')
    .remove(b'_')
    .remove(b'~');

/// How long a server may take to load a changed password: the kubelet's sync period, its cache, and the next probe.
const LOGIN_WAIT: Duration = Duration::from_secs(150);

/// The keys of the Secret. `None` while the credentials do not exist.
fn entries(
    connection: &ConnectionSecretContent,
    credentials: Option<&Path>,
) -> Option<BTreeMap<String, String>> {
    let mut data = connection.data.clone();
    for (key, file) in &connection.files {
        // Read the file even without a credentials directory. The files of an application's user
        // have absolute paths, and exist even if the administrator has no password.
        let text =
            std::fs::read_to_string(credentials.unwrap_or(Path::new("/")).join(file)).ok()?;
        data.insert(key.clone(), text.trim_end_matches('\n').to_owned());
    }
    let [host, port, username, password] = ["host", "port", "username", "password"].map(|key| {
        utf8_percent_encode(data.entry(key.to_owned()).or_default(), RESERVED).to_string()
    });
    let login = if password.is_empty() {
        String::new()
    } else {
        format!("{username}:{password}@")
    };
    data.entry("uri".to_owned()).or_insert_with(|| {
        format!(
            "{}://{login}{host}:{port}{}",
            connection.scheme, connection.path
        )
    });
    Some(data)
}

/// Returns the ConfigMap that owns the connection Secret, so that an uninstall deletes the Secret.
/// It is the one with the Secret's name. Until Helm has created that, it is the journal or a
/// temporary ConfigMap.
fn owner(
    env: &impl Kubernetes,
    rollout: &HelmRollout,
    connection: &ConnectionSecretContent,
) -> Result<Option<OwnerReference>, Error> {
    for name in [&connection.secret, &rollout.object("journal")] {
        if let Some(map) = env.get::<ConfigMap>(name)? {
            return Ok(Some(reference(&map)));
        }
    }
    let Some(name) = &connection.early_owner else {
        return Ok(None);
    };
    // Create a temporary owner. The chart has a post-delete hook with the same name, so Helm
    // deletes this ConfigMap on uninstall.
    let map = json!({"apiVersion": "v1", "kind": "ConfigMap", "metadata": {"name": name}});

    Ok(Some(reference(
        &env.apply::<ConfigMap>(map, ApplyMode::Normal)?,
    )))
}

/// Waits until the servers accept a changed login, because applications may restart as soon as the Secret changes.
fn await_login(run: &JobRun<'_, impl Environment>, old: &Secret, new: &BTreeMap<String, String>) {
    let text = |key: &str| new.get(key).map_or("", String::as_str);
    let is_kept = |key: &str| {
        let stored = old.data.as_ref().and_then(|data| data.get(key));
        stored.is_some_and(|stored| stored.0 == text(key).as_bytes())
    };
    if is_kept("username") && is_kept("password") {
        return;
    }
    let (user, password, start) = (text("username"), text("password"), run.env.now());
    while run.release.rejects_login(user, password, run.access) {
        if run.env.elapsed(start) > LOGIN_WAIT {
            return run.warn(&[format!(
                "a server rejects the login of user {user} in the connection Secret; check that its rules do not contain `off`"
            )]);
        }
        run.env.log(&format!(
            "waiting for the servers to load the password of user {user}"
        ));
        run.env.pause(Duration::from_secs(5));
    }
}

/// Checks, creates or updates the connection Secret. An existing Secret gets new data only in the phase `Applied`, because the
/// servers may not accept a new password earlier.
pub(crate) fn reconcile(
    run: &JobRun<'_, impl Environment>,
    rollout: &HelmRollout,
    stage: ConnectionSecretPhase,
) -> Result<(), Failure> {
    let (env, credentials) = (run.env, run.access.credentials.as_deref());
    let Some(connection) = &rollout.rendering.connection else {
        return Ok(());
    };
    let (name, cluster) = (&connection.secret, &rollout.desired.full_name);
    let existing = env.get::<Secret>(name)?;
    if existing
        .as_ref()
        .is_some_and(|secret| secret.label(CLUSTER_LABEL) != cluster)
    {
        let why = format!("Secret {name} already exists and is not part of this release");
        return Err(Problem::new(
            "connectionSecret.enabled",
            why,
            "rename or delete that Secret, or set connectionSecret.enabled to false",
        )
        .into());
    }
    if stage == ConnectionSecretPhase::Checking {
        let mut files = connection.files.values().map(Path::new);
        if !rollout.rendering.creates_secrets
            && files.any(|file| file.is_absolute() && !file.exists())
        {
            return Err(Problem::new(
                "connectionSecret",
                "the Secret with the credentials of the application's user does not exist, or lacks a key",
                "create that Secret, or correct its name",
            )
            .into());
        }
        return Ok(());
    }
    let Some(entries) = entries(connection, credentials) else {
        env.log(&format!(
            "Secret {name} is not written yet, because the credentials Secret does not exist"
        ));
        return Ok(());
    };
    if let (Some(existing), ConnectionSecretPhase::Applied) = (&existing, stage) {
        await_login(run, existing, &entries);
    }
    let data: Value = entries
        .into_iter()
        .map(|(key, text)| (key, BASE64_STANDARD.encode(text)))
        .collect();
    let owners = Vec::from_iter(owner(env, rollout, connection)?);
    let mut secret = json!({"apiVersion": "v1", "kind": "Secret", "metadata": {"name": name, "labels": connection.labels, "ownerReferences": owners}});
    secret["metadata"]["labels"][CLUSTER_LABEL] = json!(cluster);
    let Some(existing) = existing else {
        secret["data"] = data;
        return Ok(env.apply::<Secret>(secret, ApplyMode::Normal).map(drop)?);
    };
    if stage == ConnectionSecretPhase::Applied {
        // Replace all of the Secret's data. Unlike a server-side apply, this also overwrites manual
        // edits.
        secret["data"] = data;
        secret["data"]["$patch"] = json!("replace");
    }
    secret["metadata"]["ownerReferences"] = replacing_owners(&owners);
    env.patch::<Secret>(name, secret)?;
    let former = existing.metadata.owner_references.unwrap_or_default();
    if let Some(early) = connection
        .early_owner
        .as_ref()
        .filter(|early| former != owners && former.iter().any(|owner| owner.name == **early))
    {
        env.patch::<ConfigMap>(early, json!({"metadata": {"ownerReferences": owners}}))?;
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_uri_encodes_the_credentials_and_waits_for_them() {
        let mut connection: ConnectionSecretContent = serde_json::from_value(
            json!({"scheme": "amqp", "path": "/%2F", "data": {"host": "a-b.c", "port": "1"}}),
        )
        .unwrap();
        let anonymous = entries(&connection, None).unwrap();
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
        assert_eq!(entries(&connection, Some(mount.path())), None);
        std::fs::write(mount.path().join("key"), "p:/ %é\n").unwrap();
        let written = entries(&connection, Some(mount.path())).unwrap();
        assert_eq!(written["password"], "p:/ %é");
        assert_eq!(
            written["uri"],
            "amqp://me%40x:p%3A%2F%20%25%C3%A9@a-b.c:1/%2F"
        );

        connection.data.insert("uri".into(), "a:1;b:1".into());
        assert_eq!(
            entries(&connection, Some(mount.path())).unwrap()["uri"],
            "a:1;b:1"
        );
    }
}
