//! ACL users and function libraries, which slot migration does not carry from one server to another.
//!
//! Only names and digests of code leave this module. Password hashes go from server to server and never reach a log or the journal.

use std::collections::{BTreeMap, BTreeSet};

use redis::{Pipeline, Value};
use sha2::{Digest, Sha256};

use crate::connection::{CallError, Connection, ErrorReply};
use crate::replies::bytes;

/// A password hash that matches no password. The pod program adds it to every user from
/// `authentication.users`, which distinguishes those users from manually created ones.
pub const DECLARED: &str = "#0000000000000000000000000000000000000000000000000000000000000000";

/// The names of a server's ACL users except `default`: those declared in the values, and the others.
pub(crate) async fn user_names(
    server: &mut Connection,
) -> Result<[BTreeSet<String>; 2], CallError> {
    let (declared, others): (BTreeMap<_, _>, BTreeMap<_, _>) = users(server)
        .await?
        .into_iter()
        .partition(|(_, rules)| rules.iter().any(|rule| rule == DECLARED.as_bytes()));
    Ok([declared, others].map(|users| users.into_keys().collect()))
}

/// The SHA-256 of each function library's code, by library name.
pub(crate) async fn library_digests(
    server: &mut Connection,
) -> Result<BTreeMap<String, [u8; 32]>, CallError> {
    let libraries = libraries(server).await?.into_iter();
    Ok(libraries
        .map(|(name, code)| (name, Sha256::digest(code).into()))
        .collect())
}

/// Creates the named users on `target` with the rules that they have on `source`.
pub(crate) async fn copy_users(
    source: &mut Connection,
    target: &Connection,
    names: &BTreeSet<String>,
) -> Result<(), CallError> {
    let mut users = users(source).await?;
    users.retain(|name, _| names.contains(name));
    let mut commands = Pipeline::new();
    for words in users.values() {
        let command = commands.cmd("ACL").arg("SETUSER");
        for word in words {
            command.arg(word);
        }
    }
    for (name, answer) in users.keys().zip(target.send(&commands).await?) {
        // Replace the server's error message, because it quotes the rejected ACL rule, which may be
        // a password hash.
        answer.map_err(|ErrorReply { code, .. }| {
            let text = format!("ACL SETUSER failed for user {name:?}");
            target.refused(ErrorReply { code, text })
        })?;
    }
    Ok(())
}

/// Loads the named libraries of `source` into `target`.
pub(crate) async fn copy_libraries(
    source: &mut Connection,
    target: &Connection,
    names: &BTreeSet<String>,
) -> Result<(), CallError> {
    let mut commands = Pipeline::new();
    for (name, code) in libraries(source).await? {
        if names.contains(&name) {
            commands
                .cmd("FUNCTION")
                .arg("LOAD")
                .arg("REPLACE")
                .arg(code);
        }
    }
    target.send_all(&commands).await.map(drop)
}

/// The arguments of `ACL SETUSER` for each user.
async fn users(server: &mut Connection) -> Result<BTreeMap<String, Vec<Vec<u8>>>, CallError> {
    let lines = list(server, &["ACL", "LIST"]).await?;
    let users: Option<BTreeMap<_, _>> = lines.into_iter().map(user).collect();
    let mut users = users.ok_or_else(|| server.malformed("a list of ACL users"))?;
    users.remove("default");
    Ok(users)
}

/// Parses an `ACL LIST` line, `user NAME RULE...`, into the arguments of `ACL SETUSER`. Splitting a
/// parenthesized selector at its spaces is safe, because the server joins the parts again.
fn user(line: Value) -> Option<(String, Vec<Vec<u8>>)> {
    let line = bytes(line)?;
    let mut words = line
        .split(|byte| *byte == b' ')
        .filter(|word| !word.is_empty());
    let name = words.nth(1)?;
    let arguments = [name, b"reset"]
        .into_iter()
        .chain(words)
        .map(<[u8]>::to_vec);
    Some((
        String::from_utf8_lossy(name).into_owned(),
        arguments.collect(),
    ))
}

async fn libraries(server: &mut Connection) -> Result<BTreeMap<String, Vec<u8>>, CallError> {
    let entries = list(server, &["FUNCTION", "LIST", "WITHCODE"]).await?;
    let libraries: Option<_> = entries.iter().map(library).collect();
    libraries.ok_or_else(|| server.malformed("a list of function libraries"))
}

fn library(entry: &Value) -> Option<(String, Vec<u8>)> {
    let field = |wanted: &[u8]| {
        entry
            .as_sequence()?
            .chunks_exact(2)
            .find_map(|pair| match pair {
                [Value::BulkString(name), Value::BulkString(value)] if name == wanted => {
                    Some(value.clone())
                }
                _ => None,
            })
    };
    Some((
        String::from_utf8(field(b"library_name")?).ok()?,
        field(b"library_code")?,
    ))
}

/// Runs a command that returns an array. Returns an empty list if the server's version lacks the
/// command.
async fn list(server: &mut Connection, command: &[&str]) -> Result<Vec<Value>, CallError> {
    match server.ask(command).await {
        Ok(Value::Array(values)) => Ok(values),
        Ok(_) => Err(server.malformed("an array")),
        Err(CallError::Refused { refusal, .. }) if refusal.text.contains("unknown command") => {
            Ok(Vec::new())
        }
        Err(error) => Err(error),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_user_is_reset_before_its_rules_are_applied() {
        let line = Value::BulkString(b"user shop on #ab ~shop:* -@all  (~x +get)".to_vec());
        let (name, words) = user(line).unwrap();
        assert_eq!(name, "shop");
        assert_eq!(
            words.join(&b' '),
            b"shop reset on #ab ~shop:* -@all (~x +get)"
        );
    }
}
