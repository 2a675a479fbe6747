//! Atomic slot migration in Redis 8.4 and later (`CLUSTER MIGRATION`).
//!
//! Unlike in Valkey, the target starts a migration, a master takes part in only one at a time, and a failed import is retried until it
//! is canceled on the target.

use std::collections::BTreeSet;
use std::time::Duration;

use redis::{Pipeline, Value};
use tokio::time::{Instant, sleep};

use crate::connection::{CallError, Client, Connection, add};
use crate::information::InfoFields;
use crate::migration::SlotMigrationTask;
use crate::replies::pairs;
use crate::slot_migrations::{SlotMigration, SlotMigrationState, is_unknown};

/// The `CLUSTER INFO` field that counts running migrations, including failed imports that will be retried.
const ACTIVE: &str = "cluster_slot_migration_active_tasks";
const POLL: Duration = Duration::from_millis(5);
/// The errors for an import that an earlier command has already started or finished.
const REPEATED: [&str; 3] = [
    "overlapping import exists",
    "already the owner",
    "already in progress",
];

/// The migrations that a server takes part in.
#[derive(Clone, Debug, Default, Eq, PartialEq)]
pub struct SlotImports {
    /// Running and recent migrations, newest first.
    pub migrations: Vec<SlotMigration>,
    /// How often the server has retried its running import.
    pub retries: u32,
}

/// Queries a server's migrations. Returns `None` if it lacks the command.
pub(crate) async fn status(server: &Connection) -> Result<Option<SlotImports>, CallError> {
    let mut commands = Pipeline::new();
    add(&mut commands, &["CLUSTER", "MIGRATION", "STATUS", "ALL"]);
    add(&mut commands, &["CLUSTER", "INFO"]);
    add(&mut commands, &["TIME"]);
    let responses = match server.send_all(&commands).await {
        Err(CallError::Refused { refusal, .. }) if is_unknown(&refusal) => return Ok(None),
        responses => responses?,
    };
    let imports =
        parse(&responses).ok_or_else(|| server.malformed("a CLUSTER MIGRATION STATUS response"))?;
    Ok(Some(imports))
}

fn parse(responses: &[Value]) -> Option<SlotImports> {
    let [
        Value::Array(tasks),
        Value::BulkString(cluster),
        Value::Array(time),
    ] = responses
    else {
        return None;
    };
    let Value::BulkString(now) = time.first()? else {
        return None;
    };
    let now: u64 = str::from_utf8(now).ok()?.parse().ok()?;
    let active: usize = InfoFields::of(str::from_utf8(cluster).ok()?).value(ACTIVE)?;
    let mut imports = SlotImports::default();
    for (index, task) in tasks.iter().enumerate() {
        let fields = InfoFields::from_iter(pairs(task)?);
        let is_import = fields.text("operation")? == "import";
        let stage = match fields.text("state")? {
            "completed" => SlotMigrationState::Success,
            "canceled" => SlotMigrationState::Cancelled,
            // The server lists its active tasks first, so the first `active` entries are running. A
            // failed import among them will be retried.
            state if index < active && (is_import || state != "failed") => {
                SlotMigrationState::UnderWay
            }
            _ => SlotMigrationState::Failed,
        };
        if is_import && stage == SlotMigrationState::UnderWay {
            imports.retries = fields.value("retries")?;
        }
        let changed: Option<u64> = fields.value("end_time").or(fields.value("start_time"));
        imports.migrations.push(SlotMigration {
            name: fields.text("id")?.to_owned(),
            slots: fields.value("slots")?,
            from: fields.value("source"),
            to: fields.value("dest"),
            stage,
            message: fields.text("last_error")?.to_owned(),
            seconds: changed.map_or(0, |milliseconds| now.saturating_sub(milliseconds / 1_000)),
        });
    }
    Some(imports)
}

/// Starts each task as soon as both of its masters are free, until all have finished or `time` is over. Imports that are still running
/// then continue on the servers; the caller observes them and passes the remaining tasks again.
///
/// # Errors
/// When a server is unreachable or rejects an import.
pub async fn run(
    client: &Client,
    tasks: &[SlotMigrationTask],
    time: Duration,
) -> Result<(), CallError> {
    let end = Instant::now() + time;
    let mut pending: Vec<&SlotMigrationTask> = tasks.iter().collect();
    let mut running: Vec<[Connection; 2]> = Vec::new();
    while Instant::now() < end && !(pending.is_empty() && running.is_empty()) {
        let busy: BTreeSet<&str> = running.iter().flatten().map(Connection::address).collect();
        let is_free = |task: &&SlotMigrationTask| {
            !busy.contains(task.from.address.as_str()) && !busy.contains(task.to.address.as_str())
        };
        if let Some(index) = pending.iter().position(is_free) {
            running.push(start(client, pending.remove(index)).await?);
            continue;
        }
        sleep(POLL).await;
        for [mut source, mut target] in std::mem::take(&mut running) {
            // Check the source as well as the target. The source finishes last, when it learns the
            // slots' new owner through gossip.
            if is_active(&mut target).await? || is_active(&mut source).await? {
                running.push([source, target]);
            }
        }
    }
    Ok(())
}

async fn start(client: &Client, task: &SlotMigrationTask) -> Result<[Connection; 2], CallError> {
    let source = client.connect(&task.from.address).await?;
    let target = client.connect(&task.to.address).await?;
    let mut commands = Pipeline::new();
    let command = commands.cmd("CLUSTER").arg("MIGRATION").arg("IMPORT");
    for range in task.slots.ranges() {
        command
            .arg(u16::from(*range.start()))
            .arg(u16::from(*range.end()));
    }
    match target.send_all(&commands).await {
        Err(CallError::Refused { refusal, .. }) if is_repeated(&refusal.text) => {}
        response => drop(response?),
    }
    Ok([source, target])
}

fn is_repeated(error: &str) -> bool {
    REPEATED.iter().any(|text| error.contains(text))
}

async fn is_active(server: &mut Connection) -> Result<bool, CallError> {
    let cluster = InfoFields::of(&server.text(&["CLUSTER", "INFO"]).await?);
    Ok(cluster.text(ACTIVE) != Some("0"))
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;
    use crate::slot_migrations::tests::{answers, of_wire};

    const RECORDING: &str = include_str!("../recordings/redis-8.8-imports.json");

    #[test]
    fn a_failed_import_is_running_until_it_is_canceled() {
        let answers = answers(RECORDING);
        for (state, active, stage, retries, slots) in [
            ("running import", 1, SlotMigrationState::UnderWay, 0, 20),
            ("retrying import", 1, SlotMigrationState::UnderWay, 3, 101),
            (
                "canceled after failures",
                0,
                SlotMigrationState::Cancelled,
                0,
                101,
            ),
            ("export after cancel", 1, SlotMigrationState::Failed, 0, 20),
            ("completed import", 0, SlotMigrationState::Success, 0, 4_001),
        ] {
            let responses = [
                &answers[state],
                &json!(format!("{ACTIVE}:{active}")),
                &json!(["1", "0"]),
            ];
            let imports = parse(&responses.map(of_wire)).unwrap();
            let newest = &imports.migrations[0];
            assert_eq!(
                (newest.stage, imports.retries, newest.slots.len()),
                (stage, retries, slots),
                "{state}"
            );
            assert!(newest.from.is_some() && newest.from != newest.to, "{state}");
        }
    }

    #[test]
    fn a_repeated_import_is_not_an_error() {
        let answers = answers(RECORDING);
        for state in ["repeated import", "second import", "import of owned slots"] {
            assert!(is_repeated(answers[state].as_str().unwrap()), "{state}");
        }
        assert!(!is_repeated(answers["Valkey command"].as_str().unwrap()));
    }
}
