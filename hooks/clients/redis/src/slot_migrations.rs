//! Slots that servers move by themselves, all at once with their keys, as Valkey does since version 9.0 (atomic slot migration).
//!
//! Clients are served by the source until the last moment, and the target's copies are seen by nobody before. What fails or is cancelled
//! is taken back by the servers. Source: `topics/atomic-slot-migration.md` of Valkey's documentation.

use redis::{Pipeline, Value};

use crate::connection::{CallError, Connection, Refusal, add};
use crate::information::Information;
use crate::nodes::NodeId;
use crate::replies::pairs;
use crate::slots::Slots;

/// How far a slot migration is.
#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub enum Stage {
    /// It goes on, or the target still removes what it got.
    UnderWay,
    /// The target has the slots.
    Success,
    /// The source has kept the slots.
    Failed,
    /// The same, because somebody wanted it.
    Cancelled,
}

/// What a master tells of slots that it gives or gets.
#[derive(Clone, Debug, Eq, PartialEq)]
pub struct SlotMigration {
    /// Its name, the same at both ends.
    pub name: String,
    /// The slots.
    pub slots: Slots,
    /// Who gives them. None where a server has only heard of it.
    pub from: Option<NodeId>,
    /// Who gets them, in the same way.
    pub to: Option<NodeId>,
    /// How far it is.
    pub stage: Stage,
    /// What the server says of it. Empty if nothing.
    pub message: String,
    /// How many seconds ago its state changed, by the server's own clock.
    pub seconds: u64,
}

/// Asks a server for those that go on and the last ones that have ended, the newest first. None where it cannot move slots by itself.
pub(crate) async fn ask(server: &mut Connection) -> Result<Option<Vec<SlotMigration>>, CallError> {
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

/// Whether a server does not know what it is asked.
pub(crate) fn is_unknown(refusal: &Refusal) -> bool {
    // Versions differ in the first letter, and in what follows.
    refusal.text.to_lowercase().contains("unknown subcommand")
}

/// Reads the answers to `CLUSTER GETSLOTMIGRATIONS` and `TIME`.
fn read(migrations: &Value, time: &Value) -> Option<Vec<SlotMigration>> {
    let (Value::Array(migrations), Value::Array(time)) = (migrations, time) else {
        return None;
    };
    let Some(Value::BulkString(seconds)) = time.first() else {
        return None;
    };
    let now: u64 = str::from_utf8(seconds).ok()?.parse().ok()?;
    migrations.iter().map(|one| of(one, now)).collect()
}

fn of(migration: &Value, now: u64) -> Option<SlotMigration> {
    let fields = Information::from_iter(pairs(migration)?);
    let since: u64 = fields.value("last_update_time")?;
    Some(SlotMigration {
        name: fields.text("name")?.to_owned(),
        slots: fields.value("slot_ranges")?,
        from: fields.value("source_node"),
        to: fields.value("target_node"),
        stage: match fields.text("state")? {
            "success" => Stage::Success,
            "failed" => Stage::Failed,
            "cancelled" => Stage::Cancelled,
            _ => Stage::UnderWay,
        },
        message: fields.text("message")?.trim().to_owned(),
        seconds: now.saturating_sub(since),
    })
}

/// The command by which a master gives slots to another one.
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

    /// What a server answered, by the state in which it did.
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
            ("slot migrations that go on", Stage::UnderWay, ""),
            (
                "slot migrations after one was cancelled",
                Stage::Cancelled,
                "",
            ),
            (
                "slot migrations after one has failed",
                Stage::Failed,
                "Received error during handshake to target: -ERR Slots are being manually imported",
            ),
            (
                "slot migrations after one has succeeded",
                Stage::Success,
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
            let refusal = Refusal {
                code: code.to_owned(),
                text: text.to_owned(),
            };
            assert!(is_unknown(&refusal), "{refusal}");
        }
    }
}
