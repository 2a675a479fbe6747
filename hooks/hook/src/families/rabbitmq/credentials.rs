//! Reads and validates the mounted Secrets of a release.

use std::collections::{BTreeMap, BTreeSet};
use std::path::Path;
use std::{fs, io};

use midships_client_rabbitmq::definitions::DefinitionId;
use midships_client_rabbitmq::export::DefinitionsExport;
use midships_engine::journal::hash;
use midships_engine::step::Problem;
use midships_model::rabbitmq::Desired;
use midships_model::rabbitmq::security::SecretSource;
use midships_operations_rabbitmq::topology::IMPORTED;
use secrecy::{ExposeSecret, SecretString};

use crate::input::arguments::SecretMounts;

/// Where the chart mounts one file per credential.
pub(crate) const DIRECTORY: &str = "/etc/midships-credentials";
/// Where the pre-install Job mounts whole Secrets, to distinguish a missing key from a missing Secret.
const WHOLE_SECRETS: &str = "/etc/midships-secrets";
pub(crate) const HOOK_PASSWORD: &str = "hook-password";
pub(crate) const ADMIN_PASSWORD: &str = "password";
pub(crate) const COOKIE: &str = "cookie";
const DEFINITIONS: &str = "definitions";

/// The names of the parts of a RabbitMQ definition that come from a Secret, such as a shovel's two
/// URIs. `WHOLE` is for a user or a file, which has only one such part.
pub(crate) const WHOLE: &str = "";
pub(crate) const URI: &str = "uri";
pub(crate) const SOURCE_URI: &str = "src-uri";
pub(crate) const DESTINATION_URI: &str = "dest-uri";

pub(crate) fn directory(access: &SecretMounts) -> &Path {
    access
        .credentials
        .as_deref()
        .unwrap_or(Path::new(DIRECTORY))
}

pub(crate) fn read(directory: &Path, file: &str) -> io::Result<SecretString> {
    let path = directory.join(file);
    let text = fs::read_to_string(&path)
        .map_err(|error| io::Error::new(error.kind(), format!("{}: {error}", path.display())))?;
    Ok(text.into())
}

/// Hashes an Erlang cookie without its trailing whitespace, which Erlang ignores in the cookie
/// file.
pub(crate) fn cookie_digest(cookie: &SecretString) -> String {
    hash(cookie.expose_secret().trim_end())
}

/// One key of a Secret or ConfigMap.
struct MountedKey {
    field: String,
    /// The kind and name of the object.
    object: String,
    key: String,
    file: String,
    /// The definition that this key belongs to, and the part of it that the key provides.
    owner: Option<(DefinitionId, &'static str)>,
}

impl MountedKey {
    fn all(
        Desired {
            values, full_name, ..
        }: &Desired,
    ) -> Vec<Self> {
        let mut sources = Vec::new();
        let mut add = |field: &str, name: &str, key: &str, file: &str, owner| {
            let kind = if field.ends_with("configMapName") {
                "ConfigMap"
            } else {
                "Secret"
            };
            sources.extend((!name.is_empty()).then(|| Self {
                field: field.to_owned(),
                object: format!("{kind} {name}"),
                key: key.to_owned(),
                file: file.to_owned(),
                owner,
            }));
        };
        add(
            "hook",
            &format!("{full_name}-hook"),
            "password",
            HOOK_PASSWORD,
            None,
        );
        let (admin, cookie, topology) = (&values.authentication, &values.cookie, &values.topology);
        let user = |name: &String| Some((DefinitionId::User(name.clone()), WHOLE));
        for (group, source, (name, key), file, owner) in [
            (
                "cookie",
                cookie.source,
                (&cookie.secret_name, &cookie.secret_key),
                COOKIE,
                None,
            ),
            (
                "authentication",
                admin.source,
                (&admin.secret_name, &admin.secret_key),
                ADMIN_PASSWORD,
                user(&admin.username),
            ),
        ] {
            if source == SecretSource::Generated {
                let name = format!("{full_name}-{file}");
                add(&format!("{group}.source"), &name, "password", file, owner);
            } else {
                add(&format!("{group}.secretName"), name, key, file, owner);
            }
        }
        for (index, one) in values.tuning.secret_configuration.iter().enumerate() {
            let field = format!("tuning.secretConfiguration[{index}].secretName");
            let file = format!("setting-{index}");
            add(&field, &one.secret_name, &one.secret_key, &file, None);
        }
        for (index, one) in topology.users.iter().enumerate() {
            let field = format!("topology.users[{index}].secretName");
            let (file, owner) = (format!("user-{index}"), user(&one.name));
            add(&field, &one.secret_name, &one.secret_key, &file, owner);
        }
        for (index, one) in topology.federation_upstreams.iter().enumerate() {
            let field = format!("topology.federationUpstreams[{index}].secretName");
            let file = format!("upstream-{index}");
            let owner = Some((
                DefinitionId::Upstream(one.vhost.clone(), one.name.clone()),
                URI,
            ));
            add(&field, &one.secret_name, &one.secret_key, &file, owner);
        }
        for (index, one) in topology.shovels.iter().enumerate() {
            let source = (&one.source_secret_name, &one.source_secret_key);
            let destination = (&one.destination_secret_name, &one.destination_secret_key);
            for (side, part, (name, key)) in [
                ("source", SOURCE_URI, source),
                ("destination", DESTINATION_URI, destination),
            ] {
                let field = format!("topology.shovels[{index}].{side}SecretName");
                let owner = Some((
                    DefinitionId::Shovel(one.vhost.clone(), one.name.clone()),
                    part,
                ));
                add(&field, name, key, &format!("{side}-{index}"), owner);
            }
        }
        let file = &topology.definitions;
        for (field, name) in [
            ("topology.definitions.secretName", &file.secret_name),
            ("topology.definitions.configMapName", &file.config_map_name),
        ] {
            let owner = Some((DefinitionId::Parameter(IMPORTED.to_owned()), WHOLE));
            add(field, name, &file.key, DEFINITIONS, owner);
        }
        sources
    }

    fn is_mounted(&self, directory: &Path) -> bool {
        directory.join(&self.file).exists()
    }

    fn flaw(&self, text: &str) -> Option<(&'static str, &'static str)> {
        const ONE_LINE: &str = "store one line without a trailing newline, \
            for example with `kubectl create secret generic --from-literal`";
        let trimmed = text.trim_end();
        if self.file == DEFINITIONS {
            DefinitionsExport::parse(text.as_bytes())
                .is_err()
                .then_some((
                    "is not a JSON object with definitions",
                    "store a file in the format of `rabbitmqctl export_definitions`",
                ))
        } else if trimmed.is_empty() {
            Some(("is empty", ONE_LINE))
        } else if self.file == COOKIE {
            let is_valid =
                trimmed.len() <= 255 && trimmed.bytes().all(|byte| byte.is_ascii_graphic());
            (!is_valid).then_some((
                "is not a valid Erlang cookie",
                "store at most 255 printable ASCII characters without spaces",
            ))
        } else if matches!(
            self.owner,
            Some((DefinitionId::Upstream(..) | DefinitionId::Shovel(..), _))
        ) {
            let is_valid = text
                .split_whitespace()
                .all(|uri| uri.starts_with("amqp://") || uri.starts_with("amqps://"));
            (!is_valid).then_some((
                "is not an AMQP URI",
                "store a URI such as amqps://USER:PASSWORD@HOST:5671/VHOST",
            ))
        } else {
            text.contains(char::is_control)
                .then_some(("contains a newline or another control character", ONE_LINE))
        }
    }

    fn load(&self, directory: &Path) -> Result<SecretString, Problem> {
        let Self {
            field, object, key, ..
        } = self;
        let problem = |why: String, remedy: &str| Problem {
            object: field.clone(),
            why,
            remedy: remedy.to_owned(),
        };
        let value = read(directory, &self.file).map_err(|error| match error.kind() {
            io::ErrorKind::NotFound => problem(
                format!("{object} does not exist or has no key `{key}`"),
                "create it in the release's namespace, or correct the name and key in the values",
            ),
            _ => problem(
                format!("cannot read key `{key}` of {object}: {error}"),
                "store one line of UTF-8 text",
            ),
        })?;
        match self.flaw(value.expose_secret()) {
            Some((why, remedy)) => Err(problem(format!("key `{key}` of {object} {why}"), remedy)),
            None => Ok(value),
        }
    }
}

/// Validates the Secrets that exist before a first install. A parent chart may still create the others.
pub(crate) fn check_new(file: &Desired, directory: &Path) -> Result<(), Problem> {
    let exists = |source: &MountedKey| {
        let whole = Path::new(WHOLE_SECRETS).join(&source.file);
        source.is_mounted(directory)
            || (whole.exists() && !crate::input::late_secrets::is_empty(&whole))
    };
    MountedKey::all(file)
        .into_iter()
        .filter(exists)
        .try_for_each(|source| source.load(directory).map(drop))
}

/// Describes the first Secret or ConfigMap key that the values name and the kubelet has not
/// mounted.
pub(crate) fn unmounted(file: &Desired, directory: &Path) -> Option<String> {
    let source = MountedKey::all(file)
        .into_iter()
        .find(|source| !source.is_mounted(directory))?;
    Some(format!(
        "key `{}` of {} ({})",
        source.key, source.object, source.field
    ))
}

/// The validated credentials of a release.
#[derive(Debug, Default)]
pub(crate) struct Credentials {
    pub hook_password: SecretString,
    pub cookie_digest: String,
    pub administrator: String,
    pub passwordless: BTreeSet<String>,
    declared: BTreeMap<(DefinitionId, &'static str), SecretString>,
}

impl Credentials {
    /// Reads and validates the mounted credentials. With `is_early`, the objects that are needed
    /// only after the apply may be missing.
    pub(crate) fn read(file: &Desired, directory: &Path, is_early: bool) -> Result<Self, Problem> {
        let users = file.values.topology.users.iter();
        let mut credentials = Self {
            administrator: file.values.authentication.username.clone(),
            passwordless: users
                .filter(|user| user.passwordless)
                .map(|user| user.name.clone())
                .collect(),
            ..Self::default()
        };
        for source in MountedKey::all(file) {
            let value = source.load(directory);
            match source.file.as_str() {
                HOOK_PASSWORD => credentials.hook_password = value?,
                COOKIE => credentials.cookie_digest = cookie_digest(&value?),
                _ if is_early && !source.is_mounted(directory) => {}
                _ => credentials.declared.extend(source.owner.zip(Some(value?))),
            }
        }
        Ok(credentials)
    }

    /// The secret part of a declared definition.
    pub(crate) fn get(&self, id: &DefinitionId, part: &'static str) -> Option<&SecretString> {
        self.declared.get(&(id.clone(), part))
    }
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn a_bad_secret_is_refused_by_field_without_quoting_it() {
        let mut document = crate::input::desired::tests::document();
        document["values"] = json!(midships_model::rabbitmq::Values::default());
        document["values"]["topology"]["users"] = json!([{"name": "app", "secretName": "mine"}]);
        let file: Desired = serde_json::from_value(document).unwrap();
        let mount = tempfile::tempdir().unwrap();
        let write = |name: &str, text: &str| fs::write(mount.path().join(name), text).unwrap();
        write(HOOK_PASSWORD, "a");
        write(ADMIN_PASSWORD, "b");
        write(COOKIE, "c\n");
        let missing = Credentials::read(&file, mount.path(), false).unwrap_err();
        assert_eq!(missing.object, "topology.users[0].secretName");
        assert_eq!(check_new(&file, mount.path()), Ok(()));
        assert!(Credentials::read(&file, mount.path(), true).is_ok());

        write("user-0", "hunter2\n");
        let why = check_new(&file, mount.path()).unwrap_err().why;
        assert!(why.contains("newline") && !why.contains("hunter2"), "{why}");

        write("user-0", "hunter2");
        let credentials = Credentials::read(&file, mount.path(), false).unwrap();
        assert_eq!(credentials.cookie_digest, cookie_digest(&"c".into()));
    }
}
