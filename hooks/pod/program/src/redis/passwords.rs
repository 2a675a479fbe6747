//! The default user's password. The Secret may change while the server runs, and hook Jobs change the server's password before that.

use ring::digest;

use super::image::Version;
use super::settings::Settings;
use crate::outcome::Result;
use crate::{files, log, status};

const SECRET: &str = "/config/password/password";
const PREVIOUS: &str = "/config/password/previous-password";
/// The password that the server was started with.
const USED: &str = "/run/redis/password";
/// A digest of the Secret at that start.
const USED_SECRET: &str = "/run/redis/secret";
const EXPORTER: &str = "/run/redis/exporter.json";
/// The setting with the password that a replica sends. Valkey saves it under the first name.
const SENT: [&str; 2] = ["primaryauth", "masterauth"];

pub(super) fn digest(bytes: &[u8]) -> String {
    hex::encode(digest::digest(&digest::SHA256, bytes))
}

/// A file's content without NUL bytes and trailing newlines.
pub(super) fn trimmed(mut bytes: Vec<u8>) -> Vec<u8> {
    bytes.retain(|byte| *byte != 0);
    while bytes.pop_if(|byte| *byte == b'\n').is_some() {}
    bytes
}

fn read(file: &str) -> Option<String> {
    let bytes = trimmed(std::fs::read(files::path(file)).ok()?);
    String::from_utf8(bytes)
        .ok()
        .filter(|password| !password.is_empty())
}

/// The password of the Secret, if the pod has one.
pub(crate) fn of_secret() -> Result<Option<String>> {
    let fix = "it in the Secret (authentication.secretName)";
    match read(SECRET) {
        _ if !files::exists(SECRET) => Ok(None),
        Some(password) if password.chars().count() > 512 => {
            Err(format!("the password is longer than 512 characters: shorten {fix}").into())
        }
        Some(password) if !password.contains('\n') => Ok(Some(password)),
        _ => Err(format!(
            "the password is empty or has several lines, or is not UTF-8: correct {fix}"
        )
        .into()),
    }
}

/// The passwords of the Secret, the previous one first.
pub(super) fn both() -> Vec<String> {
    [PREVIOUS, SECRET].into_iter().filter_map(read).collect()
}

pub(super) fn used() -> Option<String> {
    read(USED)
}

/// All that a server of the release may accept, the likeliest first.
pub(super) fn candidates() -> Vec<String> {
    let mut passwords: Vec<_> = [USED, SECRET, PREVIOUS]
        .into_iter()
        .filter_map(read)
        .collect();
    // While authentication is being turned on, this pod has no Secret yet, but a hook Job has already configured the server.
    let running = Settings::running();
    let saved = SENT.into_iter().find_map(|name| running.value(name));
    passwords.extend(saved.and_then(unescape));
    passwords.dedup();
    passwords
}

/// Reverses the escapes of `CONFIG REWRITE`, which writes each byte outside ASCII in hexadecimal.
fn unescape(saved: &str) -> Option<String> {
    let (mut source, mut bytes) = (saved.bytes(), Vec::new());
    while let Some(byte) = source.next() {
        if byte != b'\\' {
            bytes.push(byte);
            continue;
        }
        bytes.push(match source.next()? {
            b'x' => hex::decode([source.next()?, source.next()?]).ok()?.pop()?,
            b'a' => 7,
            b'b' => 8,
            b't' => b'\t',
            b'r' => b'\r',
            other => other,
        });
    }
    String::from_utf8(bytes).ok()
}

pub(super) fn quote(password: &str) -> String {
    format!(
        "\"{}\"",
        password.replace('\\', "\\\\").replace('"', "\\\"")
    )
}

/// The Secret at one start.
pub(super) struct Secret {
    pub password: Option<String>,
    digest: String,
}

impl Secret {
    pub(super) fn read() -> Result<Self> {
        let digest = digest([SECRET, PREVIOUS].map(files::read).concat().as_bytes());
        let password = of_secret()?;
        if password
            .as_ref()
            .is_some_and(|it| it.len() as u64 != files::size(SECRET))
        {
            log::say(
                "warning: the password in the Secret has a trailing newline or a NUL byte. The server ignores it, so clients must strip it too",
            );
        }
        Ok(Self { password, digest })
    }

    /// The lines by which a server accepts a second password. The last container's lines hold for as long as the Secret is the one that
    /// it began with, because a hook Job sets new passwords long before they reach the pod's files.
    pub(super) fn further_lines(&self, last: &Settings, version: &Version) -> String {
        let is_kept = |line: &&str| {
            let name = line.split(' ').next().unwrap_or_default();
            line.starts_with("user default ") || SENT.contains(&name)
        };
        let kept: String = last.0.split_inclusive('\n').filter(is_kept).collect();
        match (&self.password, read(PREVIOUS)) {
            _ if !kept.is_empty() && files::read(USED_SECRET) == self.digest => kept,
            (Some(_), Some(_)) if version.series < (6, 0) => {
                log::say(
                    "this version supports only one password; ignoring the previous password in the Secret",
                );
                String::new()
            }
            (Some(current), Some(previous)) => {
                let [current, previous] =
                    [current, &previous].map(|password| digest(password.as_bytes()));
                format!(
                    "user default on #{current} #{previous} ~*{} +@all\n",
                    version.all_channels()
                )
            }
            _ => String::new(),
        }
    }

    /// Notes that the configuration has been written with this Secret.
    pub(super) fn record_use(&self) -> Result {
        match &self.password {
            Some(password) => files::write_private(USED, password)
                .and_then(|()| files::write_private(USED_SECRET, &self.digest)),
            None => files::remove(USED),
        }
    }
}

fn exporter_text(password: &str) -> String {
    // In a file, the password belongs to one address. The exporter would send one of its environment to any server that a caller names.
    format!(
        "{}\n",
        serde_json::json!({format!("unix://{}", files::spelled(status::SOCKET)): password})
    )
}

pub(crate) fn tell_exporter(password: &str) -> Result {
    files::write_private(EXPORTER, &exporter_text(password))
}

/// The password of the Secret, if the exporter has another.
pub(super) fn news_for_exporter() -> Option<String> {
    files::exists(EXPORTER)
        .then(|| read(SECRET))?
        .filter(|password| files::read(EXPORTER) != exporter_text(password))
}
