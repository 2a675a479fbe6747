//! Atomic slot migration in Valkey 9.0 and later, in which the servers transfer whole slots
//! themselves.
//!
//! The source serves clients until the final switch, and the target's copies are invisible before
//! it. The servers roll back a failed or canceled migration. Source:
//! `topics/atomic-slot-migration.md` in the Valkey documentation.

use redis::{Pipeline, Value};

use crate::connection::{CallError, Connection, ErrorReply, add};
use crate::information::InfoFields;
use crate::nodes::NodeId;
use crate::replies::pairs;
use crate::slots::Slots;

/// The state of an atomic slot migration.
#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub enum SlotMigrationState {
    /// The migration is running, or the target is still deleting the keys of an aborted one.
    UnderWay,
    /// The target owns the slots.
    Success,
    /// The migration failed, and the source still owns the slots.
    Failed,
    /// The migration was canceled, and the source still owns the slots.
    Cancelled,
}

/// An atomic slot migration, as reported by its source or its target.
#[derive(Clone, Debug, Eq, PartialEq)]
pub struct SlotMigration {
    /// The migration's ID, which is the same on both servers.
    pub name: String,
    /// The slots that are being migrated.
    pub slots: Slots,
    /// The source master, or `None` if the server knows of the migration only indirectly.
    pub from: Option<NodeId>,
    /// The target master, or `None` if the server knows of the migration only indirectly.
    pub to: Option<NodeId>,
    /// Whether the migration is running, or how it ended.
    pub stage: SlotMigrationState,
    /// The server's status or error message. May be empty.
    pub message: String,
    /// How many seconds ago its state changed, by the server's own clock.
    pub seconds: u64,
}

/// Lists a server's running and recent migrations, newest first. Returns `None` if the server lacks
/// the command.
pub(crate) async fn list(server: &mut Connection) -> Result<Option<Vec<SlotMigration>>, CallError> {
    let mut commands = Pipeline::new();
    add(&mut commands, &["CLUSTER", "GETSLOTMIGRATIONS"]);
    add(&mut commands, &["TIME"]);
    let mut answers = server.send(&commands).await?.into_iter();
    let migrations = match (answers.next(), answers.next()) {
        (Some(Err(refusal)), _) if is_unknown(&refusal) => return Ok(None),
        (Some(Err(refusal)), _) | (_, Some(Err(refusal))) => return Err(server.refused(refusal)),
        (Some(Ok(migrations)), Some(Ok(time))) => read(&migrations, &time),
        _ => None,
    };
    let migrations = migrations
        .ok_or_else(|| server.malformed("CLUSTER GETSLOTMIGRATIONS and TIME responses"))?;
    Ok(Some(migrations))
}

/// Whether an error reply means that the server lacks the subcommand.
pub(crate) fn is_unknown(refusal: &ErrorReply) -> bool {
    // Compare in lowercase and by substring, because server versions differ in the error's
    // capitalization and in the text that follows.
    refusal.text.to_lowercase().contains("unknown subcommand")
}

/// Parses the responses to `CLUSTER GETSLOTMIGRATIONS` and `TIME`.
fn read(migrations: &Value, time: &Value) -> Option<Vec<SlotMigration>> {
    let (Value::Array(migrations), Value::Array(time)) = (migrations, time) else {
        return None;
    };
    let Some(Value::BulkString(seconds)) = time.first() else {
        return None;
    };
    let now: u64 = str::from_utf8(seconds).ok()?.parse().ok()?;
    migrations
        .iter()
        .map(|one| parse_migration(one, now))
        .collect()
}

fn parse_migration(migration: &Value, now: u64) -> Option<SlotMigration> {
    let fields = InfoFields::from_iter(pairs(migration)?);
    let since: u64 = fields.value("last_update_time")?;
    Some(SlotMigration {
        name: fields.text("name")?.to_owned(),
        slots: fields.value("slot_ranges")?,
        from: fields.value("source_node"),
        to: fields.value("target_node"),
        stage: match fields.text("state")? {
            "success" => SlotMigrationState::Success,
            "failed" => SlotMigrationState::Failed,
            "cancelled" => SlotMigrationState::Cancelled,
            _ => SlotMigrationState::UnderWay,
        },
        message: fields.text("message")?.trim().to_owned(),
        seconds: now.saturating_sub(since),
    })
}

/// Appends the `CLUSTER MIGRATESLOTS` command, which is sent to the source.
pub(crate) fn start(commands: &mut Pipeline, slots: &Slots, to: &NodeId) {
    let command = commands
        .cmd("CLUSTER")
        .arg("MIGRATESLOTS")
        .arg("SLOTSRANGE");
    for range in slots.ranges() {
        command
            .arg(u16::from(*range.start()))
            .arg(u16::from(*range.end()));
    }
    command.arg("NODE").arg(to.as_str());
}

#[cfg(test)]
pub(crate) mod tests {
    use std::collections::BTreeMap;

    use serde_json::Value as Json;

    use super::*;

    /// The recorded response of a server in the given state.
    pub(crate) fn answers(text: &str) -> BTreeMap<String, Json> {
        let recorded: BTreeMap<String, Json> = serde_json::from_str(text).unwrap();
        let answer = |(state, mut recorded): (String, Json)| (state, recorded["answer"].take());
        recorded.into_iter().map(answer).collect()
    }

    pub(crate) fn of_wire(answer: &Json) -> Value {
        match answer {
            Json::Array(values) => Value::Array(values.iter().map(of_wire).collect()),
            Json::Number(number) => Value::Int(number.as_i64().unwrap()),
            other => Value::BulkString(other.as_str().unwrap().as_bytes().to_vec()),
        }
    }

    #[test]
    fn what_servers_that_move_slots_tell_of_it_is_read() {
        let answers = answers(include_str!("../recordings/valkey-9.1.json"));
        let time = of_wire(&serde_json::json!(["4000000000", "0"]));
        let newest = |state: &str| {
            let migrations = read(&of_wire(&answers[state]), &time).unwrap();
            migrations.into_iter().next()
        };
        assert_eq!(
            newest("slot migrations of a server that has had none"),
            None
        );
        for (state, stage, message) in [
            (
                "slot migrations that go on",
                SlotMigrationState::UnderWay,
                "",
            ),
            (
                "slot migrations after one was cancelled",
                SlotMigrationState::Cancelled,
                "",
            ),
            (
                "slot migrations after one has failed",
                SlotMigrationState::Failed,
                "Received error during handshake to target: -ERR Slots are being manually imported",
            ),
            (
                "slot migrations after one has succeeded",
                SlotMigrationState::Success,
                "",
            ),
        ] {
            let newest = newest(state).unwrap();
            assert_eq!((newest.stage, newest.message.as_str()), (stage, message));
            assert_eq!(newest.slots.to_string(), "0-9,20-29", "{state}");
            assert!(newest.from.is_some() && newest.from != newest.to, "{state}");
            assert!(newest.seconds > 1_000_000, "{state}");
        }
        assert_eq!(read(&time, &Value::Nil), None);
    }

    #[test]
    fn who_cannot_move_slots_says_so_in_every_version() {
        for text in [
            include_str!("../recordings/redis-5.0.6.json"),
            include_str!("../recordings/redis-6.0.json"),
            include_str!("../recordings/redis-6.2.json"),
            include_str!("../recordings/redis-7.0.json"),
            include_str!("../recordings/redis-8.0.json"),
            include_str!("../recordings/valkey-8.1.json"),
        ] {
            let answer = &answers(text)["slot migrations of a server that has had none"];
            let (code, text) = answer.as_str().unwrap().split_once(' ').unwrap();
            let refusal = ErrorReply {
                code: code.to_owned(),
                text: text.to_owned(),
            };
            assert!(is_unknown(&refusal), "{refusal}");
        }
    }
}
