//! `backup history`: prints the key changes and database flushes in a continuous backup.

use midships_answers::{Column, table};
use midships_backup_redis::continuous::ContinuousBackup;
use midships_backup_redis::continuous::history::{KeyChangeEvent, KeyChangeKind, SearchCriteria};
use midships_engine::step::Problem;
use serde_json::{Value, json};

use super::arguments::HistoryArguments;
use super::inspect;
use crate::output::context::OutputFormat;
use crate::output::failure::Failure;
use crate::output::log;
use crate::tasks::job::succeeded;

const COLUMNS: [Column; 7] = [
    Column::Text("TIME"),
    Column::Text("EVENT"),
    Column::Text("EFFECT"),
    Column::Text("COMMAND"),
    Column::Number("DB"),
    Column::Text("SHARDS"),
    Column::Text("KEY"),
];

pub(crate) fn run(arguments: &HistoryArguments) -> Result<(), Failure> {
    let HistoryArguments { place, output, .. } = arguments;
    let store = inspect::store(place, arguments.origin.from.as_deref())?;
    let recording = ContinuousBackup::read(
        &store,
        inspect::identities(place, arguments.identity.as_deref())?,
    )?;
    if recording.timeline().windows().next().is_none() {
        let remedy = "set backup.continuous.enabled, or name the release that had it with --from";
        return Err(Problem::new(store, "nothing has been recorded here", remedy).into());
    }
    let mut search = SearchCriteria::new(&arguments.keys, arguments.limit.into());
    (search.since, search.until) = (arguments.since, arguments.until);
    succeeded(inspect::task(*output).run_detached(&|control| {
        let events = recording
            .caught_up(control, arguments.until)?
            .history(control, &search)?;
        match output {
            OutputFormat::Json => log::say(
                &json!({"events": events.iter().map(document).collect::<Vec<_>>()}).to_string(),
            ),
            OutputFormat::Text | OutputFormat::Wide if events.is_empty() => {}
            OutputFormat::Text | OutputFormat::Wide => {
                log::say(table(COLUMNS, &events.iter().map(row).collect::<Vec<_>>()).trim_end());
            }
        }
        Ok(match (events.len(), arguments.keys.is_empty()) {
            (0, true) => {
                "no database was flushed; to see the changes of keys, add --keys".to_owned()
            }
            (0, false) => "no events".to_owned(),
            _ => "to go back to just before an event, run `backup restore` with --before EVENT"
                .to_owned(),
        })
    }))
}

fn effect(event: &KeyChangeEvent) -> &'static str {
    match event.effect {
        KeyChangeKind::Deleted => "deleted",
        KeyChangeKind::Flushed => "flushed",
        KeyChangeKind::Written => "written",
    }
}

/// Escapes control characters, and every other byte beyond ASCII if the key is not UTF-8.
fn key(event: &KeyChangeEvent) -> String {
    std::str::from_utf8(&event.key).map_or_else(
        |_| event.key.escape_ascii().to_string(),
        |text| text.escape_debug().to_string(),
    )
}

fn row(event: &KeyChangeEvent) -> [String; 7] {
    let shards: Vec<_> = event.shards.iter().map(ToString::to_string).collect();
    [
        event.point.time(),
        event.point.to_string(),
        effect(event).to_owned(),
        event.command.clone(),
        event.database.to_string(),
        shards.join(","),
        key(event),
    ]
}

fn document(event: &KeyChangeEvent) -> Value {
    json!({
        "id": event.point.to_string(),
        "time": event.point.time(),
        "effect": effect(event),
        "command": event.command,
        "database": event.database,
        "shards": event.shards,
        "key": (event.effect != KeyChangeKind::Flushed).then(|| key(event)),
    })
}
