//! Reads and validates the mounted Secrets of a release.

use std::collections::BTreeMap;
use std::path::Path;
use std::{fs, io};

use midships_client_rabbitmq::definitions::Id;
use midships_engine::journal::hash;
use midships_engine::step::Problem;
use midships_model::rabbitmq::Desired;
use midships_model::rabbitmq::security::SecretSource;
use secrecy::{ExposeSecret, SecretString};

use crate::arguments::Access;

/// Where the chart mounts one file per credential.
pub const DIRECTORY: &str = "/etc/midships-credentials";
/// Where the pre-install Job mounts whole Secrets, to distinguish a missing key from a missing Secret.
const WHOLE_SECRETS: &str = "/etc/midships-secrets";
pub const HOOK_PASSWORD: &str = "hook-password";
pub const ADMIN_PASSWORD: &str = "password";
pub const COOKIE: &str = "cookie";

pub fn directory(access: &Access) -> &Path {
    access
        .credentials
        .as_deref()
        .unwrap_or(Path::new(DIRECTORY))
}

pub fn read(directory: &Path, file: &str) -> io::Result<SecretString> {
    let path = directory.join(file);
    let text = fs::read_to_string(&path)
        .map_err(|error| io::Error::new(error.kind(), format!("{}: {error}", path.display())))?;
    Ok(text.into())
}

/// Erlang ignores whitespace at the end of the cookie file.
pub fn cookie_digest(cookie: &SecretString) -> String {
    hash(cookie.expose_secret().trim_end())
}

/// Whether an optional Secret volume has any key. The kubelet's own entries start with two dots.
pub fn has_keys(directory: &Path) -> bool {
    let mut entries = fs::read_dir(directory).into_iter().flatten().flatten();
    entries.any(|entry| !entry.file_name().to_string_lossy().starts_with(".."))
}

/// One key of a Secret.
struct Source {
    field: String,
    secret: String,
    key: String,
    file: String,
    /// The user or upstream that it belongs to.
    owner: Option<Id>,
}

impl Source {
    fn all(
        Desired {
            values, full_name, ..
        }: &Desired,
    ) -> Vec<Self> {
        let named = |field: &str, secret: &str, key: &str, file: &str, owner| Self {
            field: field.to_owned(),
            secret: secret.to_owned(),
            key: key.to_owned(),
            file: file.to_owned(),
            owner,
        };
        let generated = |field, suffix: &str, file, owner| {
            named(
                field,
                &format!("{full_name}-{suffix}"),
                "password",
                file,
                owner,
            )
        };
        let (admin, cookie) = (&values.authentication, &values.cookie);
        let owner = Some(Id::User(admin.username.clone()));
        let mut sources = vec![
            generated("hook", "hook", HOOK_PASSWORD, None),
            match cookie.source {
                SecretSource::Generated => generated("cookie.source", COOKIE, COOKIE, None),
                SecretSource::Secret => named(
                    "cookie.secretName",
                    &cookie.secret_name,
                    &cookie.secret_key,
                    COOKIE,
                    None,
                ),
            },
            match admin.source {
                SecretSource::Generated => generated(
                    "authentication.source",
                    ADMIN_PASSWORD,
                    ADMIN_PASSWORD,
                    owner,
                ),
                SecretSource::Secret => named(
                    "authentication.secretName",
                    &admin.secret_name,
                    &admin.secret_key,
                    ADMIN_PASSWORD,
                    owner,
                ),
            },
        ];
        for (index, user) in values.topology.users.iter().enumerate() {
            let field = format!("topology.users[{index}].secretName");
            let owner = Some(Id::User(user.name.clone()));
            sources.push(named(
                &field,
                &user.secret_name,
                &user.secret_key,
                &format!("user-{index}"),
                owner,
            ));
        }
        for (index, upstream) in values.topology.federation_upstreams.iter().enumerate() {
            let field = format!("topology.federationUpstreams[{index}].secretName");
            let owner = Some(Id::Upstream(upstream.vhost.clone(), upstream.name.clone()));
            sources.push(named(
                &field,
                &upstream.secret_name,
                &upstream.secret_key,
                &format!("upstream-{index}"),
                owner,
            ));
        }
        sources
    }

    fn flaw(&self, text: &str) -> Option<(&'static str, &'static str)> {
        const ONE_LINE: &str = "store one line without a trailing newline, \
            for example with `kubectl create secret generic --from-literal`";
        let trimmed = text.trim_end();
        if trimmed.is_empty() {
            Some(("is empty", ONE_LINE))
        } else if self.file == COOKIE {
            let is_valid =
                trimmed.len() <= 255 && trimmed.bytes().all(|byte| byte.is_ascii_graphic());
            (!is_valid).then_some((
                "is not a valid Erlang cookie",
                "store at most 255 printable ASCII characters without spaces",
            ))
        } else if matches!(self.owner, Some(Id::Upstream(..))) {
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
            field, secret, key, ..
        } = self;
        let problem = |why: String, remedy: &str| Problem {
            object: field.clone(),
            why,
            remedy: remedy.to_owned(),
        };
        let value = read(directory, &self.file).map_err(|error| match error.kind() {
            io::ErrorKind::NotFound => problem(
                format!("Secret {secret} does not exist or has no key `{key}`"),
                "create it in the release's namespace, or correct the name and key in the values",
            ),
            _ => problem(
                format!("cannot read key `{key}` of Secret {secret}: {error}"),
                "store one line of UTF-8 text",
            ),
        })?;
        match self.flaw(value.expose_secret()) {
            Some((why, remedy)) => Err(problem(
                format!("key `{key}` of Secret {secret} {why}"),
                remedy,
            )),
            None => Ok(value),
        }
    }
}

/// Validates the Secrets that exist before a first install. A parent chart may still create the others.
pub fn check_new(file: &Desired, directory: &Path) -> Result<(), Problem> {
    let exists = |source: &Source| {
        directory.join(&source.file).exists()
            || has_keys(&Path::new(WHOLE_SECRETS).join(&source.file))
    };
    Source::all(file)
        .into_iter()
        .filter(exists)
        .try_for_each(|source| source.load(directory).map(drop))
}

/// The validated credentials of a release.
#[derive(Debug, Default)]
pub struct Credentials {
    pub hook_password: SecretString,
    pub cookie_digest: String,
    /// The passwords of users and the URIs of federation upstreams.
    pub declared: BTreeMap<Id, SecretString>,
}

impl Credentials {
    pub fn read(file: &Desired, directory: &Path) -> Result<Self, Problem> {
        let mut credentials = Self::default();
        for source in Source::all(file) {
            let value = source.load(directory)?;
            match source.owner {
                Some(id) => drop(credentials.declared.insert(id, value)),
                None if source.file == COOKIE => credentials.cookie_digest = cookie_digest(&value),
                None => credentials.hook_password = value,
            }
        }
        Ok(credentials)
    }
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn a_bad_secret_is_refused_by_field_without_quoting_it() {
        let mut document = crate::desired::tests::document();
        document["values"] = json!(midships_model::rabbitmq::Values::default());
        document["values"]["topology"]["users"] = json!([{"name": "app", "secretName": "mine"}]);
        let file: Desired = serde_json::from_value(document).unwrap();
        let mount = tempfile::tempdir().unwrap();
        let write = |name: &str, text: &str| fs::write(mount.path().join(name), text).unwrap();
        write(HOOK_PASSWORD, "a");
        write(ADMIN_PASSWORD, "b");
        write(COOKIE, "c\n");
        let missing = Credentials::read(&file, mount.path()).unwrap_err();
        assert_eq!(missing.object, "topology.users[0].secretName");
        assert_eq!(check_new(&file, mount.path()), Ok(()));

        write("user-0", "hunter2\n");
        let why = check_new(&file, mount.path()).unwrap_err().why;
        assert!(why.contains("newline") && !why.contains("hunter2"), "{why}");

        write("user-0", "hunter2");
        let credentials = Credentials::read(&file, mount.path()).unwrap();
        assert_eq!(credentials.cookie_digest, cookie_digest(&"c".into()));
    }
}
