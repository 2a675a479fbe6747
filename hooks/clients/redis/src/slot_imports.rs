//! Reads the atomic slot migrations of Redis 8.4 and later (`CLUSTER MIGRATION`).
//!
//! Unlike in Valkey, the target starts a migration, a master takes part in only one at a time, and a failed import is retried until it
//! is canceled on the target.

use redis::{Pipeline, Value};

use crate::connection::{CallError, Connection, add};
use crate::information::InfoFields;
use crate::replies::pairs;
use crate::slot_migrations::{SlotMigration, SlotMigrationState, is_unknown};

/// The `CLUSTER INFO` field that counts running migrations, including failed imports that will be retried.
const ACTIVE: &str = "cluster_slot_migration_active_tasks";

/// Queries a server's running and recent migrations, newest first. Returns `None` if it lacks the command.
pub(crate) async fn status(server: &Connection) -> Result<Option<Vec<SlotMigration>>, CallError> {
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

fn parse(responses: &[Value]) -> Option<Vec<SlotMigration>> {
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
    let mut imports = Vec::new();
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
        let changed: Option<u64> = fields.value("end_time").or(fields.value("start_time"));
        imports.push(SlotMigration {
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

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;
    use crate::slot_migrations::tests::{answers, of_wire};

    const RECORDING: &str = include_str!("../recordings/redis-8.8-imports.json");

    #[test]
    fn a_failed_import_is_running_until_it_is_canceled() {
        let answers = answers(RECORDING);
        for (state, active, stage, slots) in [
            ("running import", 1, SlotMigrationState::UnderWay, 20),
            ("retrying import", 1, SlotMigrationState::UnderWay, 101),
            (
                "canceled after failures",
                0,
                SlotMigrationState::Cancelled,
                101,
            ),
            ("export after cancel", 1, SlotMigrationState::Failed, 20),
            ("completed import", 0, SlotMigrationState::Success, 4_001),
        ] {
            let responses = [
                &answers[state],
                &json!(format!("{ACTIVE}:{active}")),
                &json!(["1", "0"]),
            ];
            let imports = parse(&responses.map(of_wire)).unwrap();
            let newest = &imports[0];
            assert_eq!(
                (newest.stage, newest.slots.len()),
                (stage, slots),
                "{state}"
            );
            assert!(newest.from.is_some() && newest.from != newest.to, "{state}");
        }
    }
}
