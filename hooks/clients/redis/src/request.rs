//! What servers are asked and told, as the commands that every version takes, and what they answer.

use std::collections::{BTreeMap, BTreeSet};

use redis::{Pipeline, Value};

use crate::cluster::{counts, nodes, set};
use crate::connection::{CallError, Client, Connection, Credentials, Refusal, add};
use crate::information::Information;
use crate::nodes::{NodeId, Nodes};
use crate::passwords::{self, Holder, Passwords};
use crate::replies::pairs;
use crate::role::{self, RoleChange};
use crate::slot_imports::{self, SlotImports};
use crate::slot_migrations::{self, SlotMigration};
use crate::slots::{Slot, Slots};
use crate::{definitions, slot_sizes};

/// How a replica becomes the master of its shard.
#[derive(Clone, Copy, Debug, Eq, Ord, PartialEq, PartialOrd)]
pub enum Failover {
    /// With the master: it pauses its clients until the replica has everything. Nothing is lost.
    Agreed,
    /// Without the master, which is away: the other masters have to elect it.
    Forced,
    /// Without an election, because most masters are gone for good.
    Takeover,
}

/// What one server is asked or told.
#[derive(Clone, Debug, Eq, Ord, PartialEq, PartialOrd)]
pub enum Request {
    /// Which nodes it knows, and what it knows of them.
    Nodes,
    /// How it sees the whole cluster: its state, its epochs, how many nodes and slots there are.
    Cluster,
    /// A section of what it tells of itself, such as `replication`.
    Information(&'static str),
    /// How many keys it has.
    Keys,
    /// How many keys it has of some slots.
    KeyCounts(Slots),
    /// Which slots it moves by itself.
    SlotMigrations,
    /// What it has of some settings.
    Configuration(Vec<String>),
    /// Which passwords it takes and shows, beside those that the caller has.
    Passwords(Holder),
    /// Whether enough Sentinels agree that one of them may replace the master of this name. Of a Sentinel; it says no where not.
    Quorum(String),
    /// What a Sentinel knows of the replicas of the master of this name.
    Replicas(String),
    /// It shall begin with this epoch. Taken only as long as it knows nobody and has none.
    SetEpoch(u64),
    /// It shall have slots that nobody has, as far as it knows.
    AddSlots(Slots),
    /// It shall meet the node at an address, and all that this one knows. A name is not taken.
    Meet {
        /// The address.
        host: String,
        /// The port for clients.
        port: u16,
        /// The port of the bus between nodes, which need not be the one that follows from the other.
        bus_port: u16,
    },
    /// It shall copy a master that it knows. Taken of a master only when it has no slots and no keys.
    Replicate(NodeId),
    /// It shall no longer know a node, and not hear of it from others for a minute.
    Forget(NodeId),
    /// It shall become the master of its shard.
    Failover(Failover),
    /// It shall send clients on to another master for keys of its slots that it does not have: they are on their way there.
    Open {
        /// The slots.
        slots: Slots,
        /// The master that has what is not here.
        to: NodeId,
    },
    /// It shall take a node for the master of slots that it expects, of whose former master it hears nothing more. Slots that it does not
    /// expect, or has, are left as they are.
    Recognize {
        /// The slots.
        slots: Slots,
        /// The master that has them now.
        master: NodeId,
    },
    /// Slots shall not be on their way any more, as far as it is concerned.
    Settle(Slots),
    /// It shall move slots by itself, with their keys. Since Valkey 9.0. There is no request that stops it: a source that is stopped when
    /// it has let the target take over goes on to take writes, which are lost then.
    MigrateSlots {
        /// The slots.
        slots: Slots,
        /// The master that gets them.
        to: NodeId,
    },
    /// It shall take the caller's passwords, and no others if only these are wanted.
    TakePasswords {
        /// What it is.
        holder: Holder,
        /// Whether only these are wanted.
        only: bool,
    },
    /// It shall show others the caller's password.
    ShowPassword(Holder),
    /// It shall take a setting.
    Configure {
        /// The setting.
        name: String,
        /// What it shall be.
        value: String,
    },
    /// It shall take several settings at once, all or none. Since version 7.0.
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
    /// Report `INFO` together with the settings that mark a standby and a write fence.
    RoleStatus,
    /// Become a master or a replica, outside a cluster.
    ChangeRole(RoleChange),
    /// Make a Sentinel stop monitoring the master of this name.
    StopMonitoring(String),
}

/// What one server answers.
#[derive(Clone, Debug)]
pub enum Answer {
    /// To [`Request::Nodes`].
    Nodes(Nodes),
    /// To [`Request::Cluster`], [`Request::Information`] and [`Request::RoleStatus`].
    Information(Information),
    /// To [`Request::Keys`].
    Keys(u64),
    /// To [`Request::KeyCounts`]: slots without keys are left out.
    KeyCounts(Vec<(Slot, u64)>),
    /// To [`Request::SlotMigrations`], the newest first. None where it cannot move slots by itself.
    SlotMigrations(Option<Vec<SlotMigration>>),
    /// To [`Request::Configuration`]: settings that it does not know are left out.
    Configuration(BTreeMap<String, String>),
    /// To [`Request::Passwords`].
    Passwords(Passwords),
    /// To [`Request::Replicas`]: what is known of each of them.
    Replicas(Vec<Information>),
    /// To [`Request::SlotSizes`]: bytes per slot, without the empty slots.
    SlotSizes(Vec<(Slot, u64)>),
    /// To [`Request::Users`].
    Users(BTreeSet<String>),
    /// To [`Request::Libraries`]: the SHA-256 of each library's code, by name.
    Libraries(BTreeMap<String, [u8; 32]>),
    /// To everything that it is told, and to [`Request::Quorum`].
    Done,
    /// To [`Request::SlotMigrations`], from Redis 8.4 and later.
    SlotImports(SlotImports),
    /// To [`Request::Users`], from a server that has users from `authentication.users`.
    DeclaredUsers {
        /// The users that the chart manages.
        declared: BTreeSet<String>,
        /// The users that were created with `ACL SETUSER`.
        others: BTreeSet<String>,
    },
}

impl Client {
    /// Asks or tells a server something, over a connection of its own.
    ///
    /// # Errors
    /// When it is not reached, says no, or answers something else.
    pub async fn call(&self, address: &str, request: &Request) -> Result<Answer, CallError> {
        let mut server = self.connect(address).await?;
        match request {
            Request::Nodes => nodes(&mut server).await.map(Answer::Nodes),
            Request::Recognize { slots, master } => {
                let Nodes { myself, .. } = nodes(&mut server).await?;
                let expected = slots.and(&myself.expected()).without(&myself.slots);
                let told = set(&expected, &["NODE", master.as_str()]);
                server.send_all(&told).await?;
                Ok(Answer::Done)
            }
            Request::Cluster => {
                let text = server.text(&["CLUSTER", "INFO"]).await?;
                Ok(Answer::Information(Information::of(&text)))
            }
            Request::Information(section) => {
                let text = server.text(&["INFO", section]).await?;
                Ok(Answer::Information(Information::of(&text)))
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
                passwords::ask(&mut server, self.secret(address)?, holder)
                    .await
                    .map(Answer::Passwords)
            }
            Request::TakePasswords { holder, only } => {
                passwords::take(&mut server, self.secret(address)?, holder, *only)
                    .await
                    .map(|()| Answer::Done)
            }
            Request::ShowPassword(holder) => {
                passwords::show(&mut server, self.secret(address)?, holder)
                    .await
                    .map(|()| Answer::Done)
            }
            Request::Quorum(master) => {
                server.text(&["SENTINEL", "CKQUORUM", master]).await?;
                Ok(Answer::Done)
            }
            Request::Replicas(master) => {
                // The older of two words for the same, which all versions know.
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
            Request::ResetReplica => reset_replica(&mut server).await,
            told => {
                server.send_all(&commands(told)).await?;
                Ok(Answer::Done)
            }
        }
    }
}

impl Client {
    /// What the caller has to show.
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

async fn migrations(server: &mut Connection) -> Result<Answer, CallError> {
    let of_valkey = slot_migrations::ask(server).await?;
    if of_valkey.is_none()
        && let Some(imports) = slot_imports::status(server).await?
    {
        return Ok(Answer::SlotImports(imports));
    }
    Ok(Answer::SlotMigrations(of_valkey))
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
        // The reset empties only memory. Without this, a restart would load the former master's keys again.
        match server.ask(&["FLUSHALL"]).await {
            // With FLUSHALL in tuning.disabledCommands, overwrite the files with the empty data set.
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

/// Whether a server says no because it has been told the same before.
fn is_repeated(request: &Request, refusal: &Refusal) -> bool {
    refusal.text.contains(match request {
        Request::Forget(_) => "Unknown node",
        Request::StopMonitoring(_) => "No such master",
        Request::MigrateSlots { .. } => "already migrating slot",
        _ => return false,
    })
}

/// The commands by which a server is told something.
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
        Request::Failover(Failover::Agreed) => add(&mut commands, &["CLUSTER", "FAILOVER"]),
        Request::Failover(Failover::Forced) => {
            add(&mut commands, &["CLUSTER", "FAILOVER", "FORCE"]);
        }
        Request::Failover(Failover::Takeover) => {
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

/// What a server has of some settings: one is asked for at a time, since versions before 7.0 take no more.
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

/// What a Sentinel knows of each of some replicas.
fn replicas(value: &Value) -> Option<Vec<Information>> {
    let Value::Array(replicas) = value else {
        return None;
    };
    let known = replicas
        .iter()
        .map(|replica| pairs(replica).map(Information::from_iter));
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
            let refusal = Refusal {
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
