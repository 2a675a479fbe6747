//! Typed requests and their responses, and the commands that implement them across versions.

use std::collections::{BTreeMap, BTreeSet};

use redis::{Pipeline, Value};

use crate::cluster::{counts, nodes, set};
use crate::connection::{CallError, Client, Connection, Credentials, ErrorReply, add};
use crate::information::InfoFields;
use crate::nodes::{ClusterNodes, NodeId};
use crate::passwords::{self, PasswordHolder, PasswordRotationState};
use crate::replies::pairs;
use crate::role::{self, RoleChange};
use crate::slot_imports;
use crate::slot_migrations::{self, SlotMigration};
use crate::slots::{Slot, Slots};
use crate::{definitions, slot_sizes};

/// How a replica becomes the master of its shard.
#[derive(Clone, Copy, Debug, Eq, Ord, PartialEq, PartialOrd)]
pub enum FailoverMode {
    /// `CLUSTER FAILOVER`: the master pauses its clients until the replica has caught up, so no
    /// writes are lost.
    Agreed,
    /// `CLUSTER FAILOVER FORCE`: the master is down, and the other masters must elect the replica.
    Forced,
    /// `CLUSTER FAILOVER TAKEOVER`: no election, because most masters are permanently lost.
    Takeover,
}

/// A query or a command for one server.
#[derive(Clone, Debug, Eq, Ord, PartialEq, PartialOrd)]
pub enum Request {
    /// List the nodes that the server knows (`CLUSTER NODES`).
    Nodes,
    /// Report the cluster's state, epochs, and node and slot counts (`CLUSTER INFO`).
    Cluster,
    /// Report one section of `INFO`, such as `replication`.
    Information(&'static str),
    /// Count all keys (`DBSIZE`).
    Keys,
    /// Count the keys in each of these slots.
    KeyCounts(Slots),
    /// List the server's atomic slot migrations.
    SlotMigrations,
    /// Read these settings (`CONFIG GET`).
    Configuration(Vec<String>),
    /// Compare the passwords that the server accepts and uses with the client's credentials.
    Passwords(PasswordHolder),
    /// Check that enough Sentinels are available to fail over the named master
    /// (`SENTINEL CKQUORUM`). The Sentinel returns an error if not.
    Quorum(String),
    /// List the replicas that a Sentinel knows for the named master.
    Replicas(String),
    /// Set the initial configuration epoch. Accepted only while the server has no epoch and knows
    /// no other node.
    SetEpoch(u64),
    /// Claim slots that are unassigned in the server's view (`CLUSTER ADDSLOTS`).
    AddSlots(Slots),
    /// Join the node at an address, and through it the rest of its cluster (`CLUSTER MEET`).
    Meet {
        /// The node's IP address. Hostnames are rejected.
        host: String,
        /// The client port.
        port: u16,
        /// The cluster bus port, which may differ from the default offset to the client port.
        bus_port: u16,
    },
    /// Replicate from a known master. A master accepts this only if it has no slots and no keys.
    Replicate(NodeId),
    /// Remove a node, and ignore gossip about it for one minute (`CLUSTER FORGET`).
    Forget(NodeId),
    /// Promote a replica to master of its shard.
    Failover(FailoverMode),
    /// Mark slots as migrating, so that clients are redirected (`ASK`) for missing keys.
    Open {
        /// The slots to mark.
        slots: Slots,
        /// The target master, which has the missing keys.
        to: NodeId,
    },
    /// Assign importing slots to their new master, when gossip from the former master no longer
    /// arrives. Slots that the server owns or is not importing are unchanged.
    Recognize {
        /// The slots to assign.
        slots: Slots,
        /// The master that now owns them.
        master: NodeId,
    },
    /// Clear the migrating or importing state of slots on this server (`CLUSTER SETSLOT STABLE`).
    Settle(Slots),
    /// Start an atomic slot migration on its source. Since Valkey 9.0.
    ///
    /// There is deliberately no request to cancel it. A source that is canceled after it has let
    /// the target take over keeps accepting writes, which are then lost.
    MigrateSlots {
        /// The slots to migrate.
        slots: Slots,
        /// The target master.
        to: NodeId,
    },
    /// Accept the client's current and previous passwords.
    TakePasswords {
        /// Whether the recipient is a server or a Sentinel.
        holder: PasswordHolder,
        /// Whether to remove all other passwords.
        only: bool,
    },
    /// Authenticate to peers with the client's current password.
    ShowPassword(PasswordHolder),
    /// Change one setting (`CONFIG SET`).
    Configure {
        /// The name of the setting.
        name: String,
        /// The new value.
        value: String,
    },
    /// Change several settings atomically. Since version 7.0.
    ConfigureTogether(BTreeMap<String, String>),
    /// Estimate the memory of each slot.
    SlotSizes(Slots),
    /// List the ACL users other than `default`.
    Users,
    /// List the function libraries.
    Libraries,
    /// Create ACL users as another server has them.
    CopyUsers {
        /// The other server, `host:port`.
        from: String,
        /// The user names.
        names: BTreeSet<String>,
    },
    /// Load function libraries as another server has them.
    CopyLibraries {
        /// The other server, `host:port`.
        from: String,
        /// The library names.
        names: BTreeSet<String>,
    },
    /// Turn a replica into an empty master that knows no other node. A master is left unchanged.
    ResetReplica,
    /// Cancel the import with this task ID on its target, which discards the imported keys. Since Redis 8.4.
    CancelImport(String),
    /// Report `INFO` together with the settings that show whether the server is a standby of
    /// another release, and whether `min-replicas-to-write` blocks its writes.
    RoleStatus,
    /// Become a master or a replica, outside a cluster.
    ChangeRole(RoleChange),
    /// Make a Sentinel stop monitoring the master of this name.
    StopMonitoring(String),
    /// List the names of the loaded modules.
    Modules,
    /// List the indexes of the search module, if it is loaded.
    SearchIndexes,
}

/// A server's response to a [`Request`].
#[derive(Clone, Debug)]
pub enum Answer {
    /// The response to [`Request::Nodes`]: the server's view of the cluster.
    Nodes(ClusterNodes),
    /// The response to [`Request::Cluster`], [`Request::Information`] and [`Request::RoleStatus`].
    Information(InfoFields),
    /// The response to [`Request::Keys`]: the number of keys.
    Keys(u64),
    /// The response to [`Request::KeyCounts`]: keys per slot, without the empty slots.
    KeyCounts(Vec<(Slot, u64)>),
    /// The response to [`Request::SlotMigrations`], newest first. `None` if the server does not support atomic
    /// slot migration.
    SlotMigrations(Option<Vec<SlotMigration>>),
    /// The response to [`Request::Configuration`]. Settings that the server does not know are omitted.
    Configuration(BTreeMap<String, String>),
    /// The response to [`Request::Passwords`]: the state of the password rotation.
    Passwords(PasswordRotationState),
    /// The response to [`Request::Replicas`]: the Sentinel's fields for each replica.
    Replicas(Vec<InfoFields>),
    /// The response to [`Request::SlotSizes`]: bytes per slot, without the empty slots.
    SlotSizes(Vec<(Slot, u64)>),
    /// The response to [`Request::Users`]: the names of the ACL users.
    Users(BTreeSet<String>),
    /// The response to [`Request::Modules`] and [`Request::SearchIndexes`].
    Names(BTreeSet<String>),
    /// The response to [`Request::Libraries`]: the SHA-256 of each library's code, by name.
    Libraries(BTreeMap<String, [u8; 32]>),
    /// The response to every request that changes the server, and to [`Request::Quorum`].
    Done,
    /// The response to [`Request::SlotMigrations`], from Redis 8.4 and later.
    SlotImports(Vec<SlotMigration>),
    /// The response to [`Request::Users`], from a server that has users from `authentication.users`.
    DeclaredUsers {
        /// The users that the chart manages.
        declared: BTreeSet<String>,
        /// The users that were created with `ACL SETUSER`.
        others: BTreeSet<String>,
    },
}

impl Client {
    /// Sends a request to the server at `address`, on a new connection.
    ///
    /// # Errors
    /// When the server is unreachable, rejects a command, or returns an unexpected response.
    pub async fn call(&self, address: &str, request: &Request) -> Result<Answer, CallError> {
        let mut server = self.connect(address).await?;
        match request {
            Request::Nodes => nodes(&mut server).await.map(Answer::Nodes),
            Request::Recognize { slots, master } => {
                let ClusterNodes { myself, .. } = nodes(&mut server).await?;
                let expected = slots.and(&myself.expected()).without(&myself.slots);
                let told = set(&expected, &["NODE", master.as_str()]);
                server.send_all(&told).await?;
                Ok(Answer::Done)
            }
            Request::Cluster => {
                let text = server.text(&["CLUSTER", "INFO"]).await?;
                Ok(Answer::Information(InfoFields::of(&text)))
            }
            Request::Information(section) => {
                let text = server.text(&["INFO", section]).await?;
                Ok(Answer::Information(InfoFields::of(&text)))
            }
            Request::Keys => match server.ask(&["DBSIZE"]).await? {
                Value::Int(keys) if keys >= 0 => Ok(Answer::Keys(keys.unsigned_abs())),
                _ => Err(server.malformed("a number of keys")),
            },
            Request::SlotMigrations => migrations(&mut server).await,
            Request::RoleStatus => role::status(&mut server).await.map(Answer::Information),
            Request::ChangeRole(role) => role::change(&server, role, self.credentials.as_ref())
                .await
                .map(|()| Answer::Done),
            Request::Forget(_) | Request::MigrateSlots { .. } | Request::StopMonitoring(_) => {
                let answers = server.send(&commands(request)).await?;
                let refusal = answers.into_iter().find_map(Result::err);
                match refusal {
                    Some(refusal) if !is_repeated(request, &refusal) => {
                        Err(server.refused(refusal))
                    }
                    _ => Ok(Answer::Done),
                }
            }
            Request::KeyCounts(slots) => {
                let mut counts = counts(&mut server, slots).await?;
                counts.retain(|(_, keys)| *keys > 0);
                counts.shrink_to_fit();
                Ok(Answer::KeyCounts(counts))
            }
            Request::Configuration(names) => configuration(&mut server, names).await,
            Request::Passwords(holder) => {
                passwords::rotation_state(&mut server, self.secret(address)?, holder)
                    .await
                    .map(Answer::Passwords)
            }
            Request::TakePasswords { holder, only } => {
                passwords::accept(&mut server, self.secret(address)?, holder, *only)
                    .await
                    .map(|()| Answer::Done)
            }
            Request::ShowPassword(holder) => {
                passwords::use_for_peers(&mut server, self.secret(address)?, holder)
                    .await
                    .map(|()| Answer::Done)
            }
            Request::Quorum(master) => {
                server.text(&["SENTINEL", "CKQUORUM", master]).await?;
                Ok(Answer::Done)
            }
            Request::Replicas(master) => {
                // Every version supports `SLAVES`, but not its newer alias `REPLICAS`.
                let value = server.ask(&["SENTINEL", "SLAVES", master]).await?;
                let replicas =
                    replicas(&value).ok_or_else(|| server.malformed("a list of replicas"))?;
                Ok(Answer::Replicas(replicas))
            }
            Request::SlotSizes(slots) => slot_sizes::measure(&mut server, slots)
                .await
                .map(Answer::SlotSizes),
            Request::Users => definitions::user_names(&mut server).await.map(users),
            Request::Libraries => definitions::library_digests(&mut server)
                .await
                .map(Answer::Libraries),
            Request::CopyUsers { from, names } => {
                definitions::copy_users(&mut self.connect(from).await?, &server, names).await?;
                Ok(Answer::Done)
            }
            Request::CopyLibraries { from, names } => {
                definitions::copy_libraries(&mut self.connect(from).await?, &server, names).await?;
                Ok(Answer::Done)
            }
            Request::Modules => modules(&mut server).await.map(Answer::Names),
            Request::SearchIndexes => search_indexes(&mut server).await.map(Answer::Names),
            Request::ResetReplica => reset_replica(&mut server).await,
            told => {
                server.send_all(&commands(told)).await?;
                Ok(Answer::Done)
            }
        }
    }
}

impl Client {
    /// The client's credentials, which password requests require.
    fn secret(&self, address: &str) -> Result<&Credentials, CallError> {
        self.credentials
            .as_ref()
            .ok_or_else(|| CallError::Malformed {
                address: address.to_owned(),
                expected: "a password to compare with",
                found: "none".to_owned(),
            })
    }
}

impl Connection {
    /// Whether the selected database has a key of this type. It scans all keys, and needs version 6.0.
    ///
    /// # Errors
    /// When the server is unreachable or rejects `SCAN`.
    pub async fn has_key_of_type(&mut self, kind: &str) -> Result<bool, CallError> {
        let mut cursor = "0".to_owned();
        loop {
            let page = self
                .ask(&["SCAN", &cursor, "COUNT", "2000", "TYPE", kind])
                .await?;
            let (next, keys): (String, Vec<Vec<u8>>) =
                redis::from_redis_value(page).map_err(|_| self.malformed("a page of keys"))?;
            if !keys.is_empty() || next == "0" {
                return Ok(!keys.is_empty());
            }
            cursor = next;
        }
    }
}

async fn migrations(server: &mut Connection) -> Result<Answer, CallError> {
    let of_valkey = slot_migrations::list(server).await?;
    if of_valkey.is_none()
        && let Some(imports) = slot_imports::status(server).await?
    {
        return Ok(Answer::SlotImports(imports));
    }
    Ok(Answer::SlotMigrations(of_valkey))
}

/// Reads `INFO`, because `MODULE` is often disabled. Redis 5.0 has no such section.
async fn modules(server: &mut Connection) -> Result<BTreeSet<String>, CallError> {
    let text = server.text(&["INFO", "modules"]).await?;
    let lines = text.lines();
    let names = lines.filter_map(|line| line.strip_prefix("module:name=")?.split(',').next());
    Ok(names.map(str::to_owned).collect())
}

async fn search_indexes(server: &mut Connection) -> Result<BTreeSet<String>, CallError> {
    match server.ask(&["FT._LIST"]).await {
        Err(CallError::Refused { refusal, .. }) if refusal.text.contains("unknown command") => {
            Ok(BTreeSet::new())
        }
        names => redis::from_redis_value(names?).map_err(|_| server.malformed("a list of indexes")),
    }
}

fn users([declared, others]: [BTreeSet<String>; 2]) -> Answer {
    if declared.is_empty() {
        Answer::Users(others)
    } else {
        Answer::DeclaredUsers { declared, others }
    }
}

async fn reset_replica(server: &mut Connection) -> Result<Answer, CallError> {
    if !nodes(server).await?.myself.is_master() {
        server.ask(&["CLUSTER", "RESET", "SOFT"]).await?;
        // `CLUSTER RESET` deletes the keys only in memory. Without `FLUSHALL`, a restart would load
        // the former master's keys from disk again.
        match server.ask(&["FLUSHALL"]).await {
            // If `FLUSHALL` is disabled through `tuning.disabledCommands`, overwrite the AOF and
            // RDB files with the empty data set instead.
            Err(CallError::Refused { refusal, .. }) if refusal.text.contains("unknown command") => {
                if server
                    .text(&["INFO", "persistence"])
                    .await?
                    .contains("aof_enabled:1")
                {
                    server.ask(&["BGREWRITEAOF"]).await?;
                }
                server.ask(&["BGSAVE", "SCHEDULE"]).await?;
            }
            response => drop(response?),
        }
    }
    Ok(Answer::Done)
}

/// Whether an error reply only means that an earlier attempt of the request already took effect.
fn is_repeated(request: &Request, refusal: &ErrorReply) -> bool {
    refusal.text.contains(match request {
        Request::Forget(_) => "Unknown node",
        Request::StopMonitoring(_) => "No such master",
        Request::MigrateSlots { .. } => "already migrating slot",
        _ => return false,
    })
}

/// Builds the commands for a request that only changes the server. Empty for other requests.
fn commands(request: &Request) -> Pipeline {
    let mut commands = Pipeline::new();
    match request {
        Request::SetEpoch(epoch) => {
            add(
                &mut commands,
                &["CLUSTER", "SET-CONFIG-EPOCH", &epoch.to_string()],
            );
        }
        Request::AddSlots(slots) => {
            let command = commands.cmd("CLUSTER").arg("ADDSLOTS");
            for slot in slots.iter() {
                command.arg(u16::from(slot));
            }
        }
        Request::Meet {
            host,
            port,
            bus_port,
        } => {
            let (port, bus_port) = (port.to_string(), bus_port.to_string());
            add(&mut commands, &["CLUSTER", "MEET", host, &port, &bus_port]);
        }
        Request::Replicate(id) => add(&mut commands, &["CLUSTER", "REPLICATE", id.as_str()]),
        Request::Forget(id) => add(&mut commands, &["CLUSTER", "FORGET", id.as_str()]),
        Request::Failover(FailoverMode::Agreed) => add(&mut commands, &["CLUSTER", "FAILOVER"]),
        Request::Failover(FailoverMode::Forced) => {
            add(&mut commands, &["CLUSTER", "FAILOVER", "FORCE"]);
        }
        Request::Failover(FailoverMode::Takeover) => {
            add(&mut commands, &["CLUSTER", "FAILOVER", "TAKEOVER"]);
        }
        Request::Open { slots, to } => commands = set(slots, &["MIGRATING", to.as_str()]),
        Request::Settle(slots) => commands = set(slots, &["STABLE"]),
        Request::MigrateSlots { slots, to } => slot_migrations::start(&mut commands, slots, to),
        Request::StopMonitoring(name) => add(&mut commands, &["SENTINEL", "REMOVE", name]),
        Request::CancelImport(id) => {
            add(&mut commands, &["CLUSTER", "MIGRATION", "CANCEL", "ID", id]);
        }
        Request::Configure { name, value } => add(&mut commands, &["CONFIG", "SET", name, value]),
        Request::ConfigureTogether(settings) => {
            let command = commands.cmd("CONFIG").arg("SET");
            for (name, value) in settings {
                command.arg(name).arg(value);
            }
        }
        Request::Nodes
        | Request::Modules
        | Request::SearchIndexes
        | Request::Recognize { .. }
        | Request::Cluster
        | Request::Information(_)
        | Request::Keys
        | Request::KeyCounts(_)
        | Request::SlotMigrations
        | Request::Configuration(_)
        | Request::Passwords(_)
        | Request::TakePasswords { .. }
        | Request::ShowPassword(_)
        | Request::Quorum(_)
        | Request::SlotSizes(_)
        | Request::Users
        | Request::Libraries
        | Request::CopyUsers { .. }
        | Request::CopyLibraries { .. }
        | Request::ResetReplica
        | Request::RoleStatus
        | Request::ChangeRole(_)
        | Request::Replicas(_) => {}
    }
    commands
}

/// Reads settings with one `CONFIG GET` each, because versions before 7.0 accept only one name.
async fn configuration(server: &mut Connection, names: &[String]) -> Result<Answer, CallError> {
    let mut commands = Pipeline::new();
    for name in names {
        add(&mut commands, &["CONFIG", "GET", name]);
    }
    let mut settings = BTreeMap::new();
    for value in server.send_all(&commands).await? {
        let pairs = pairs(&value).ok_or_else(|| server.malformed("settings"))?;
        settings.extend(pairs);
    }
    Ok(Answer::Configuration(settings))
}

/// Parses the response to `SENTINEL SLAVES`.
fn replicas(value: &Value) -> Option<Vec<InfoFields>> {
    let Value::Array(replicas) = value else {
        return None;
    };
    let known = replicas
        .iter()
        .map(|replica| pairs(replica).map(InfoFields::from_iter));
    known.collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    fn bulk(text: &str) -> Value {
        Value::BulkString(text.as_bytes().to_vec())
    }

    #[test]
    fn who_has_been_told_the_same_before_is_not_taken_to_refuse_it() {
        let answers = |text| serde_json::from_str::<serde_json::Value>(text).unwrap();
        let valkey = answers(include_str!("../recordings/valkey-9.1.json"));
        let redis = answers(include_str!("../recordings/redis-7.0.json"));
        let to: NodeId = "0".repeat(40).parse().unwrap();
        let migrate = Request::MigrateSlots {
            slots: Slots::default(),
            to: to.clone(),
        };
        for (answers, request, state, expected) in [
            (&valkey, &migrate, "slots that are migrated already", true),
            (&valkey, &migrate, "slots for who is not known", false),
            (&valkey, &migrate, "slots that the source has given", false),
            (&redis, &Request::Forget(to), "who is forgotten twice", true),
        ] {
            let refusal = ErrorReply {
                code: "ERR".to_owned(),
                text: answers[state]["answer"].as_str().unwrap().to_owned(),
            };
            assert_eq!(is_repeated(request, &refusal), expected, "{state}");
        }
    }

    #[test]
    fn what_a_sentinel_knows_of_replicas_is_read_by_name() {
        let replica = |flags| {
            let words = ["flags", flags, "slave-priority", "100"];
            Value::Array(words.map(bulk).to_vec())
        };
        let known = replicas(&Value::Array(vec![
            replica("slave"),
            replica("s_down,slave,disconnected"),
        ]));
        let known = known.unwrap_or_default();
        let flags: Vec<_> = known.iter().map(|one| one.text("flags")).collect();
        assert_eq!(flags, [Some("slave"), Some("s_down,slave,disconnected")]);
        assert_eq!(known[0].value("slave-priority"), Some(100));
        assert!(replicas(&bulk("OK")).is_none());
        assert!(replicas(&Value::Array(vec![bulk("OK")])).is_none());
    }
}
