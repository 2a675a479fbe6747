//! Reads and rotates the passwords of the user `default`: those that a server or Sentinel accepts,
//! and the one with which it authenticates to its peers.
//!
//! No response, error or command that this module returns contains a password.

use std::collections::BTreeSet;

use redis::Value;
use secrecy::{ExposeSecret, SecretString};
use sha2::{Digest, Sha256};

use crate::connection::{CallError, Connection, Credentials, ErrorReply};

/// The user of clients that authenticate without a user name.
const USER: &str = "default";

/// The kind of process whose passwords are read or changed.
#[derive(Clone, Debug, Eq, Ord, PartialEq, PartialOrd)]
pub enum PasswordHolder {
    /// A server, which authenticates to its master. Requires version 6.0.
    Server,
    /// A Sentinel, which authenticates to the named master, its replicas and other Sentinels.
    /// Requires version 6.2.
    Sentinel(String),
}

/// Identifies a password by comparison with the client's credentials, without revealing it.
#[derive(Clone, Copy, Debug, Eq, Ord, PartialEq, PartialOrd)]
pub enum PasswordMatch {
    /// The client's current password.
    Current,
    /// The client's previous password.
    Previous,
    /// Any other password, or no password (`nopass`).
    Other,
}

/// The state of a password rotation on one server or Sentinel.
#[derive(Clone, Debug, Eq, PartialEq)]
pub struct PasswordRotationState {
    /// The passwords that the server or Sentinel accepts.
    pub taken: BTreeSet<PasswordMatch>,
    /// Whether the server or Sentinel authenticates to its peers with the client's current
    /// password.
    pub shows: bool,
}

/// Queries the state of the password rotation.
///
/// A Sentinel does not report its `auth-pass` for servers. This module and the pod program
/// always set that before `sentinel-pass`, so a current `sentinel-pass` implies that both are set.
pub(crate) async fn rotation_state(
    server: &mut Connection,
    credentials: &Credentials,
    holder: &PasswordHolder,
) -> Result<PasswordRotationState, CallError> {
    let user = server.ask(&["ACL", "GETUSER", USER]).await?;
    let digests = digests(&user).ok_or_else(|| server.malformed("an ACL GETUSER response"))?;
    let question: &[&str] = match holder {
        PasswordHolder::Server => &["CONFIG", "GET", "masterauth"],
        PasswordHolder::Sentinel(_) => &["SENTINEL", "CONFIG", "GET", "sentinel-pass"],
    };
    let shown = server.ask(question).await?;
    let wanted = digest(&credentials.password);
    let previous = credentials.previous.as_ref().map(digest);
    let known = |digest: &Option<String>| match digest {
        Some(digest) if *digest == wanted => PasswordMatch::Current,
        Some(digest) if Some(digest) == previous.as_ref() => PasswordMatch::Previous,
        _ => PasswordMatch::Other,
    };
    Ok(PasswordRotationState {
        taken: digests.iter().map(known).collect(),
        shows: has_password(&shown, &credentials.password),
    })
}

/// Makes the server accept the client's current and previous passwords. With `only`, removes all
/// others. Existing connections stay authenticated.
pub(crate) async fn accept(
    server: &mut Connection,
    credentials: &Credentials,
    holder: &PasswordHolder,
    only: bool,
) -> Result<(), CallError> {
    let mut words = vec!["ACL".to_owned(), "SETUSER".to_owned(), USER.to_owned()];
    if only {
        words.push("resetpass".to_owned());
    }
    let passwords = [Some(&credentials.password), credentials.previous.as_ref()];
    let digests = passwords.into_iter().flatten().map(digest);
    // Send hashes, because an error reply quotes the rejected argument.
    words.extend(digests.map(|digest| format!("#{digest}")));
    let words: Vec<&str> = words.iter().map(String::as_str).collect();
    server.ask(&words).await?;
    save_configuration(server, holder).await
}

/// Makes the server authenticate to its peers with the client's current password.
pub(crate) async fn use_for_peers(
    server: &mut Connection,
    credentials: &Credentials,
    holder: &PasswordHolder,
) -> Result<(), CallError> {
    match holder {
        PasswordHolder::Server => {
            set_password(server, &["CONFIG", "SET", "masterauth"], credentials).await?;
        }
        PasswordHolder::Sentinel(master) => {
            let of_servers = ["SENTINEL", "SET", master, "auth-pass"];
            set_password(server, &of_servers, credentials).await?;
            let of_sentinels = ["SENTINEL", "CONFIG", "SET", "sentinel-pass"];
            set_password(server, &of_sentinels, credentials).await?;
        }
    }
    save_configuration(server, holder).await
}

/// Sets `setting` to the client's current password.
async fn set_password(
    server: &mut Connection,
    setting: &[&str],
    credentials: &Credentials,
) -> Result<(), CallError> {
    let mut words = setting.to_vec();
    words.push(credentials.password.expose_secret());
    match server.ask(&words).await {
        Ok(_) => Ok(()),
        // The Sentinels of a standby release monitor no master, so this error is expected. They get
        // the master's password when they start to monitor it.
        Err(CallError::Refused { refusal, .. }) if refusal.text.contains("No such master") => {
            Ok(())
        }
        // Replace the server's message, which may quote the password.
        Err(CallError::Refused { address, refusal }) => Err(CallError::Refused {
            address,
            refusal: ErrorReply {
                code: refusal.code,
                text: format!("`{}` was rejected", setting.join(" ")),
            },
        }),
        Err(other) => Err(other),
    }
}

/// Saves the configuration to disk, because an updated Secret may reach the pod only later.
async fn save_configuration(
    server: &mut Connection,
    holder: &PasswordHolder,
) -> Result<(), CallError> {
    let command = match holder {
        PasswordHolder::Server => ["CONFIG", "REWRITE"],
        PasswordHolder::Sentinel(_) => ["SENTINEL", "FLUSHCONFIG"],
    };
    server.ask(&command).await.map(drop)
}

/// The password hashes in an `ACL GETUSER` response. A `None` entry stands for `nopass`.
fn digests(user: &Value) -> Option<Vec<Option<String>>> {
    let Value::Array(parts) = user else {
        return None;
    };
    let part = |wanted: &str| {
        parts.chunks_exact(2).find_map(|pair| match pair {
            [name, Value::Array(values)] if text(name).as_deref() == Some(wanted) => {
                Some(values.iter().filter_map(text).collect::<Vec<_>>())
            }
            _ => None,
        })
    };
    let flags = part("flags")?.into_iter();
    let open = flags.filter(|flag| flag == "nopass").map(|_| None);
    Some(
        part("passwords")?
            .into_iter()
            .map(Some)
            .chain(open)
            .collect(),
    )
}

/// Whether the response to a `CONFIG GET` has `password` as its value.
fn has_password(setting: &Value, password: &SecretString) -> bool {
    match setting {
        Value::Array(pair) => {
            pair.get(1).and_then(text).as_deref() == Some(password.expose_secret())
        }
        _ => false,
    }
}

fn text(value: &Value) -> Option<String> {
    match value {
        Value::BulkString(bytes) => String::from_utf8(bytes.clone()).ok(),
        Value::SimpleString(text) => Some(text.clone()),
        _ => None,
    }
}

/// The SHA-256 of a password in hexadecimal, as ACLs store it.
fn digest(password: &SecretString) -> String {
    hex::encode(Sha256::digest(password.expose_secret().as_bytes()))
}

#[cfg(test)]
mod tests {
    use super::*;

    fn bulk(text: &str) -> Value {
        Value::BulkString(text.as_bytes().to_vec())
    }

    fn user(flag: &str, passwords: &[&str]) -> Value {
        let simple = |text: &str| Value::SimpleString(text.to_owned());
        Value::Array(vec![
            bulk("flags"),
            Value::Array(vec![simple("on"), simple(flag)]),
            bulk("passwords"),
            Value::Array(passwords.iter().map(|text| bulk(text)).collect()),
            bulk("commands"),
            bulk("+@all"),
        ])
    }

    #[test]
    fn passwords_are_known_by_their_digests() {
        let secret = SecretString::from("s3cret");
        let digest = digest(&secret);
        assert_eq!(
            digest,
            "1ec1c26b50d5d3c58d9583181af8076655fe00756bf7285940ba3670f99fcba0"
        );
        let of = |flag, passwords: &[&str]| digests(&user(flag, passwords)).unwrap();
        assert_eq!(of("allkeys", &[&digest]), [Some(digest.clone())]);
        assert_eq!(of("nopass", &[]), [None]);
        assert!(digests(&bulk("OK")).is_none());
        let shown = |text| Value::Array(vec![bulk("masterauth"), bulk(text)]);
        assert!(has_password(&shown("s3cret"), &secret));
        assert!(!has_password(&shown("other"), &secret));
    }
}
