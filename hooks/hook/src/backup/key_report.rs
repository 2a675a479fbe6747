//! `backup keys`: prints the largest keys of a Redis backup, and its memory by type and prefix.

use std::sync::OnceLock;

use indicatif::HumanBytes;
use midships_answers::Column::{Number, Text};
use midships_answers::{or_nothing, table};
use midships_backup::source::RestoreSource;
use midships_backup_redis::key_report::{KeyGroupTotals, KeyMemoryReport, LargeKey};
use serde_json::json;

use super::arguments::KeysArguments;
use super::inspect;
use crate::output::context::OutputFormat;
use crate::output::exit::Exit;
use crate::output::failure::Failure;
use crate::output::log;

pub(crate) fn run(arguments: &KeysArguments) -> Result<Exit, Failure> {
    let (output, report) = (arguments.output, OnceLock::new());
    let source = match source(arguments) {
        Err(Failure::Refused(problem)) => {
            return Ok(inspect::conclude(output, json!({}), &[&problem]));
        }
        source => source?,
    };
    let outcome = inspect::task(output).run_detached(&|control| {
        let (limit, separators) = (arguments.limit.into(), arguments.separators.as_bytes());
        let _ = report.set(KeyMemoryReport::read(
            control,
            &source,
            limit,
            separators,
            arguments.depth.into(),
        )?);
        Ok(format!("read all keys of {}", source.name()))
    });
    if let (OutputFormat::Text | OutputFormat::Wide, Some(report)) = (output, report.get()) {
        log::say(&text(report));
    }
    let document = report
        .get()
        .map_or_else(|| json!({}), |report| json!(report));
    Ok(inspect::conclude(
        output,
        document,
        outcome.problem().as_slice(),
    ))
}

fn source(
    KeysArguments {
        selection, file, ..
    }: &KeysArguments,
) -> Result<RestoreSource, Failure> {
    if file.is_empty() {
        return inspect::source(selection);
    }
    let identities = inspect::identities(&selection.place, selection.identity.as_deref())?;
    Ok(RestoreSource::files(
        &inspect::store(&selection.place, None)?,
        file,
        identities,
    )?)
}

fn text(report: &KeyMemoryReport) -> String {
    let (size, total) = (|bytes| HumanBytes(bytes).to_string(), report.total);
    let groups = |groups: &[KeyGroupTotals], title| {
        let row = |group: &KeyGroupTotals| {
            let share =
                u128::from(group.sum.memory_bytes) * 1_000 / u128::from(total.memory_bytes.max(1));
            let least = if group.uncounted_bytes > 0 { ">=" } else { "" };
            [
                group.kind.to_owned(),
                format!("{least}{}", group.sum.keys),
                format!("{least}{}", size(group.sum.memory_bytes)),
                format!("{}.{}%", share / 10, share % 10),
                match group.prefix.as_deref() {
                    Some("") => "(none)",
                    prefix => prefix.unwrap_or_default(),
                }
                .to_owned(),
            ]
        };
        let rows: Vec<_> = groups.iter().map(row).collect();
        table(
            [
                Text("TYPE"),
                Number("KEYS"),
                Number("MEMORY"),
                Number("SHARE"),
                Text(title),
            ],
            &rows,
        )
    };
    let row = |key: &LargeKey| {
        [
            key.kind.to_owned(),
            size(key.memory_bytes),
            or_nothing(key.length),
            size(key.serialized_bytes),
            if key.expires { "yes" } else { "no" }.to_owned(),
            key.database.to_string(),
            key.file.clone(),
            format!("{}{}", key.key, if key.is_key_cut { "…" } else { "" }),
        ]
    };
    let columns = [
        Text("TYPE"),
        Number("MEMORY"),
        Number("LENGTH"),
        Number("SERIALIZED"),
        Text("TTL"),
        Number("DB"),
        Text("FILE"),
        Text("KEY"),
    ];
    format!(
        "{} has {} keys with about {} of memory.\n\n{}\n{}\n{}\nMEMORY is an estimate. LENGTH is the bytes of a string, or the elements of a collection.",
        report.id,
        total.keys,
        size(total.memory_bytes),
        groups(&report.types, ""),
        groups(&report.prefixes, "PREFIX"),
        table(columns, &report.largest.iter().map(row).collect::<Vec<_>>()),
    )
}
