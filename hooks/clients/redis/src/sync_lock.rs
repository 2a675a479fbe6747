//! Keeps a replica from opening a new link to its master, without breaking the link that it has.
//!
//! Redis cannot decline a full sync, but it gives up a handshake whose `AUTH` fails. A locked replica therefore has credentials that no
//! master accepts: a wrong `masteruser`, or a wrong `masterauth` on servers that have no users or no password.

use redis::Pipeline;
use secrecy::ExposeSecret;

use crate::connection::{CallError, Connection, Credentials, add};
use crate::replies::pairs;

/// The invalid user or password that keeps a replica from reconnecting to its master. The
/// pod program writes the same text at a start.
pub const LOCKED: &str = "midships-sync-locked";
const USER: &str = "masteruser";
const PASSWORD: &str = "masterauth";

/// Locks a replica, so that it cannot open a new link to its master and start a full sync, or
/// unlocks it.
///
/// # Errors
/// When the server does not respond or rejects a setting.
pub async fn set(
    server: &Connection,
    is_locked: bool,
    credentials: Option<&Credentials>,
) -> Result<(), CallError> {
    let mut commands = Pipeline::new();
    add_changes(server, is_locked, credentials, &mut commands).await?;
    send(server, &commands).await
}

/// Like [`set`], for a replica whose master has other credentials than this release. The replica
/// has the master's credentials only while it is unlocked, that is, allowed to reconnect. While it
/// is locked, it has this release's own password, because password rotation and promotion to master
/// expect that password.
///
/// # Errors
/// When the server does not respond or rejects a setting.
pub async fn set_foreign(
    server: &Connection,
    is_locked: bool,
    own: Option<&Credentials>,
    master: Option<&Credentials>,
) -> Result<(), CallError> {
    let current = login(server).await?;
    let (user, password) = match (is_locked, own.filter(|_| current.has_users), master) {
        // The replica may already be locked by its readiness probe, which sets an invalid
        // `masteruser` but leaves the password unchanged.
        (true, Some(_), master)
            if current.user == LOCKED
                && master
                    .is_none_or(|master| master.password.expose_secret() != current.password) =>
        {
            return Ok(());
        }
        (true, Some(own), _) => (LOCKED, own.password.expose_secret()),
        (true, None, _) => (LOCKED, LOCKED),
        (false, _, Some(master)) => (
            master.user.as_deref().unwrap_or_default(),
            master.password.expose_secret(),
        ),
        (false, _, None) => ("", ""),
    };
    let mut commands = Pipeline::new();
    if current.has_users && current.user != user {
        add(&mut commands, &["CONFIG", "SET", USER, user]);
    }
    if current.password != password {
        add(&mut commands, &["CONFIG", "SET", PASSWORD, password]);
    }
    send(server, &commands).await
}

async fn send(server: &Connection, commands: &Pipeline) -> Result<(), CallError> {
    // Do not pass on the server's error message, because it could quote the password.
    if server.send(commands).await?.iter().any(Result::is_err) {
        return Err(server.malformed("OK for CONFIG SET"));
    }
    Ok(())
}

/// The `masteruser` and `masterauth` settings of a replica.
struct ReplicationCredentials {
    has_users: bool,
    user: String,
    password: String,
}

async fn login(server: &Connection) -> Result<ReplicationCredentials, CallError> {
    let mut queries = Pipeline::new();
    for name in [USER, PASSWORD] {
        add(&mut queries, &["CONFIG", "GET", name]);
    }
    let responses = server.send_all(&queries).await?;
    // The server supports ACL users if it returns an entry for `masteruser`. Check only that the
    // entry exists, because before version 7 the value of an unset setting is nil.
    let has_users = responses
        .first()
        .and_then(redis::Value::as_sequence)
        .is_some_and(|pair| !pair.is_empty());
    let value = |name: &str| {
        responses
            .iter()
            .filter_map(pairs)
            .flatten()
            .find_map(|(key, value)| (key == name).then_some(value))
            .unwrap_or_default()
    };
    Ok(ReplicationCredentials {
        has_users,
        user: value(USER),
        password: value(PASSWORD),
    })
}

/// Appends the `CONFIG SET` commands that block or allow a replica's new connections to its master.
/// Appends nothing if the replica is already in that state.
pub(crate) async fn add_changes(
    server: &Connection,
    is_locked: bool,
    credentials: Option<&Credentials>,
    commands: &mut Pipeline,
) -> Result<(), CallError> {
    let ReplicationCredentials {
        has_users,
        user,
        password,
    } = login(server).await?;
    let wanted = if is_locked { LOCKED } else { "" };
    if has_users && user != wanted {
        add(commands, &["CONFIG", "SET", USER, wanted]);
    }
    let wanted = match credentials {
        Some(own) if !is_locked => own.password.expose_secret(),
        _ => wanted,
    };
    // Change `masterauth` only if it is empty, holds the invalid password that locks the replica,
    // or is the only way to lock it. Otherwise the password rotation manages that setting.
    if password != wanted
        && (password.is_empty() || password == LOCKED || (is_locked && !has_users))
    {
        add(commands, &["CONFIG", "SET", PASSWORD, wanted]);
    }
    Ok(())
}
