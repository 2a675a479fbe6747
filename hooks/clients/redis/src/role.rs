//! Reads and changes the replication role of a server outside a cluster.

use std::collections::BTreeMap;

use redis::{Pipeline, Value};

use crate::connection::{CallError, Connection, Credentials, ErrorReply, add};
use crate::information::InfoFields;
use crate::replies::pairs;

/// The setting with the address that a replica reports to its master.
pub const ANNOUNCED_IP: &str = "replica-announce-ip";
/// The setting that makes a master reject writes while it has fewer replicas.
pub const MIN_REPLICAS: &str = "min-replicas-to-write";

/// The setting that disables [`MIN_REPLICAS`] when it is 0.
pub const MAX_LAG: &str = "min-replicas-max-lag";

/// A new role, with the settings that belong to it.
#[derive(Clone, Debug, Eq, Ord, PartialEq, PartialOrd)]
pub struct RoleChange {
    /// The host and port to replicate from, or `None` to become a master.
    pub master: Option<(String, u16)>,
    /// The settings to apply.
    pub settings: BTreeMap<&'static str, String>,
}

/// Reads `INFO` and the settings that show whether the server is a standby of another release, and
/// whether its writes are blocked. One connection reads them all, because a proxy may route a
/// second connection to another server.
pub(crate) async fn status(server: &mut Connection) -> Result<InfoFields, CallError> {
    let mut commands = Pipeline::new();
    for setting in [ANNOUNCED_IP, MIN_REPLICAS, MAX_LAG] {
        add(&mut commands, &["CONFIG", "GET", setting]);
    }
    // Read the settings before `INFO`. If they show that writes are blocked, the replication offset
    // in `INFO` was then read after the block took effect.
    let settings = server.send(&commands).await?;
    let info = InfoFields::of(&server.text(&["INFO"]).await?);
    // Sentinels and hosted servers have no CONFIG command.
    let settings = settings.iter().flatten().filter_map(pairs).flatten();
    let info = info
        .all()
        .map(|(name, value)| (name.to_owned(), value.to_owned()));
    Ok(info.chain(settings).collect())
}

/// Applies a role in one transaction, and saves it so that it survives a container restart.
pub(crate) async fn change(
    server: &Connection,
    role: &RoleChange,
    credentials: Option<&Credentials>,
) -> Result<(), CallError> {
    let mut commands = Pipeline::new();
    add(&mut commands, &["MULTI"]);
    crate::sync_lock::add_changes(server, false, credentials, &mut commands).await?;
    for (name, value) in &role.settings {
        add(&mut commands, &["CONFIG", "SET", name, value]);
    }
    match &role.master {
        Some((host, port)) => add(&mut commands, &["REPLICAOF", host, &port.to_string()]),
        None => add(&mut commands, &["REPLICAOF", "NO", "ONE"]),
    }
    add(&mut commands, &["CONFIG", "REWRITE"]);
    add(&mut commands, &["EXEC"]);
    let Some(Value::Array(results)) = server.send_all(&commands).await?.pop() else {
        return Err(server.malformed("the results of a transaction"));
    };
    for result in results {
        if let Value::ServerError(error) = result {
            return Err(server.refused(ErrorReply {
                code: error.code().to_owned(),
                text: error.details().unwrap_or_default().to_owned(),
            }));
        }
    }
    Ok(())
}

impl Connection {
    /// Whether the server supports `command` and propagates it to its replicas.
    ///
    /// # Errors
    /// When the server does not respond.
    pub async fn replicates(&mut self, command: &str) -> Result<bool, CallError> {
        let response = self.ask(&["COMMAND", "INFO", command]).await?;
        let flags = response
            .as_sequence()
            .and_then(|all| all.first()?.as_sequence()?.get(2)?.as_sequence());
        // A command is replicated if it has the `write` flag. `FUNCTION` is a special case, because
        // only its subcommands have flags.
        Ok(flags.is_some_and(|flags| {
            command.eq_ignore_ascii_case("FUNCTION")
                || flags.contains(&Value::SimpleString("write".to_owned()))
        }))
    }
}
