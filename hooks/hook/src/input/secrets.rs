//! Checks that clients can authenticate with a Secret's bytes exactly as they are stored.
//!
//! Server pods strip trailing newlines, but an application that gets the Secret through
//! `secretKeyRef` does not, so the server rejects it.

use std::path::Path;

use midships_engine::step::Problem;

/// The longest password that Redis accepts, in bytes.
const MAX_BYTES: usize = 512;

/// A defect in the value of a Secret's key. The variants are ordered from least to most severe.
#[derive(Clone, Copy, Debug, Eq, Ord, PartialEq, PartialOrd)]
pub(crate) enum SecretDefect {
    /// Servers run, but reject clients that send the value unchanged.
    TrailingNewline,
    /// The Secret or the key does not exist.
    Missing,
    /// Servers cannot use the value. The text gives the reason.
    Unusable(&'static str),
}

impl SecretDefect {
    fn of(bytes: &[u8]) -> Option<Self> {
        let Ok(text) = str::from_utf8(bytes) else {
            return Some(Self::Unusable("is not valid UTF-8"));
        };
        match text.trim_end_matches('\n') {
            "" => Some(Self::Unusable("is empty")),
            line if line.contains('\n') => Some(Self::Unusable("has more than one line")),
            line if line.contains('\0') => Some(Self::Unusable("contains a NUL byte")),
            line if line.len() > MAX_BYTES => Some(Self::Unusable("is longer than 512 bytes")),
            line => (line != text).then_some(Self::TrailingNewline),
        }
    }
}

/// One key of the Secret.
#[derive(Debug, Eq, PartialEq)]
struct MountedSecretKey {
    name: String,
    /// The file that it is mounted as.
    file: &'static str,
    /// Whether the key must exist. An optional key holds a former credential, which only has to be
    /// usable.
    is_required: bool,
}

/// The user's Secret with a release's credentials.
#[derive(Debug, Eq, PartialEq)]
pub(crate) struct SecretReference {
    field: &'static str,
    name: String,
    keys: Vec<MountedSecretKey>,
}

impl SecretReference {
    /// The Secret `name`, as set in the values field `field`.
    pub(crate) fn new(field: &'static str, name: &str) -> Self {
        Self {
            field,
            name: name.to_owned(),
            keys: Vec::new(),
        }
    }

    /// Adds a key that must exist, mounted as `file`.
    pub(crate) fn required(self, key: &str, file: &'static str) -> Self {
        self.with(key, file, true)
    }

    /// Adds a key that may hold a former credential, mounted as `file`.
    pub(crate) fn optional(self, key: &str, file: &'static str) -> Self {
        self.with(key, file, false)
    }

    fn with(mut self, key: &str, file: &'static str, is_required: bool) -> Self {
        self.keys.push(MountedSecretKey {
            name: key.to_owned(),
            file,
            is_required,
        });
        self
    }

    /// The most severe flaw of the Secret mounted at `directory`. The message never quotes a value.
    pub(crate) fn check(&self, directory: &Path) -> Option<(SecretDefect, Problem)> {
        let flaws = self.keys.iter().filter_map(|key| {
            let bytes = std::fs::read(directory.join(key.file)).ok();
            let flaw = bytes
                .as_deref()
                .map_or(Some(SecretDefect::Missing), SecretDefect::of)?;
            let is_set = bytes.is_some_and(|bytes| !bytes.trim_ascii().is_empty());
            (key.is_required || (is_set && flaw != SecretDefect::TrailingNewline))
                .then_some((flaw, &key.name))
        });
        let (flaw, key) = flaws.rev().max_by_key(|(flaw, _)| *flaw)?;
        let name = &self.name;
        let (why, remedy) = match flaw {
            SecretDefect::Missing => (
                format!("Secret {name} does not exist or has no key `{key}`"),
                "create it in the release's namespace, or correct the name in the values",
            ),
            SecretDefect::TrailingNewline => (
                format!(
                    "key `{key}` of Secret {name} ends with a newline, so servers reject clients that send the value as stored"
                ),
                "store the value without the newline: use `kubectl create secret generic --from-literal`, or `printf %s` instead of `echo`",
            ),
            SecretDefect::Unusable(why) => (
                format!("key `{key}` of Secret {name} {why}"),
                "store a single line of text, without a trailing newline",
            ),
        };
        Some((
            flaw,
            Problem {
                object: self.field.to_owned(),
                why,
                remedy: remedy.to_owned(),
            },
        ))
    }
}
