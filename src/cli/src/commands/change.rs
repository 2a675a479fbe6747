//! `midships change`: previews the effect of upgrading a release from one set of values to another.

use std::collections::HashMap;
use std::path::Path;

use midships_generate::{
    ChangeEffect, ChangePreview, FieldChange, RiskKind, UpgradeChanges, UpgradeRisk, UpgradeSide,
    ValuesFiles, render, shown, write_yaml,
};
use serde_json::Value;
use snafu::{ResultExt, ensure};

use super::offering::TargetChart;
use super::{
    BothInputSnafu, CommandOutcome, Error, JsonSnafu, OutputSnafu, counted, is_coloured, read_text,
    set_flags,
};
use crate::arguments::{self, Format};
use crate::printer::Printer;

/// The longest value that is printed whole.
const MAX_WIDTH: usize = 160;
/// The maximum number of removed lines, and of added lines, that are printed for a value longer
/// than `MAX_WIDTH`.
const MAX_LINES: usize = 10;

/// Prints each changed field with its effect, and the operations that the upgrade runs.
///
/// # Errors
/// When a file cannot be read or the chart is unknown.
pub(crate) fn run(
    options: &arguments::ChangeOptions,
    printer: &mut Printer<'_>,
) -> Result<CommandOutcome, Error> {
    ensure!(
        options.new.as_ref() != Some(&options.old) || options.old != Path::new("-"),
        BothInputSnafu
    );
    let old = read_text(&options.old)?;
    let (new_name, new) = new_values(options, &old)?;
    let target = TargetChart::of(&options.target, printer)?;
    match target.change(&old, &new)? {
        ChangePreview::Refused(side, findings) => {
            let (file, text) = match side {
                UpgradeSide::Old => (options.old.display().to_string(), &old),
                UpgradeSide::New => (new_name, &new),
            };
            let shown = render(&findings, text, &file, is_coloured());
            printer
                .data(format_args!("{shown}\n"))
                .context(OutputSnafu)?;
            let chart = target.chart();
            printer.note(format_args!(
                "error: {file}: invalid values for chart {chart}"
            ));
            Ok(CommandOutcome::Refused)
        }
        ChangePreview::Changes(changes) => {
            if options.json || options.format == Format::Json {
                let text = serde_json::to_string_pretty(&changes).context(JsonSnafu)?;
                printer.data(text).context(OutputSnafu)?;
            } else {
                print_changes(&changes, printer)?;
            }
            match changes.refused() {
                0 => Ok(CommandOutcome::Done),
                refused => {
                    let all = changes.changes.len();
                    printer.note(format_args!(
                        "error: {refused} of {all} changes would be refused"
                    ));
                    Ok(CommandOutcome::Refused)
                }
            }
        }
    }
}

/// Returns the name to use in error messages, and the new values with the `--set` flags applied.
fn new_values(options: &arguments::ChangeOptions, old: &str) -> Result<(String, String), Error> {
    let (path, text) = match &options.new {
        Some(path) => (path, read_text(path)?),
        None => (&options.old, old.to_owned()),
    };
    let name = path.display().to_string();
    let settings = set_flags::settings(&options.flags)?;
    // Return invalid YAML unchanged, because the comparison of old and new values reports it later.
    if settings.is_empty() || ValuesFiles::merge(&[text.as_str()]).is_err() {
        return Ok((name, text));
    }
    let layer = set_flags::file(&settings, &[text.as_str()]);
    let merged = ValuesFiles::merge(&[text.as_str(), layer.as_str()]).map_err(|_| Error::Set {
        flag: "--set",
        problem: "the flags do not form valid values; run `midships check` with them for details"
            .to_owned(),
    })?;
    Ok((format!("{name} with --set"), merged.text().to_owned()))
}

/// The lines that describe changes and their risks.
pub(super) fn describe(changes: &[FieldChange], risks: &[UpgradeRisk]) -> Vec<String> {
    let mut lines = Vec::new();
    for change in changes {
        let refused = match change.effect {
            ChangeEffect::Refused => "refused: ",
            _ => "",
        };
        let (old, new) = (shown(&change.old), shown(&change.new));
        if old.len().max(new.len()) <= MAX_WIDTH {
            lines.push(format!("{}: {old} -> {new}", change.path));
        } else {
            lines.push(format!("{}:", change.path));
            let (old, new) = (lines_of(&change.old), lines_of(&change.new));
            lines.extend(only_in('-', &old, &new));
            lines.extend(only_in('+', &new, &old));
        }
        lines.push(format!("    {refused}{}", change.text));
    }
    for risk in risks {
        let label = match risk.kind {
            RiskKind::DataLoss => "DATA LOSS",
            RiskKind::Downtime => "DOWNTIME",
            RiskKind::Irreversible => "POINT OF NO RETURN",
            RiskKind::Precondition => "PRECONDITION",
        };
        lines.push(format!(
            "{label} ({}): {}",
            risk.paths.join(", "),
            risk.text
        ));
    }
    lines
}

/// Splits a value into lines for a diff: one line for each entry of a collection, or for each line
/// of a text such as a manifest.
fn lines_of(value: &Value) -> Vec<String> {
    match value {
        Value::String(text) => text.lines().map(str::to_owned).collect(),
        // Each line of an item names it, so that a line that moves to another item counts as changed.
        Value::Array(items) => (items.iter().enumerate())
            .flat_map(|(index, item)| {
                let label = match (item.is_object(), item["name"].as_str()) {
                    (false, _) => String::new(),
                    (true, Some(name)) => format!("[{name}] "),
                    (true, None) => format!("[{index}] "),
                };
                lines_of(item)
                    .into_iter()
                    .map(move |line| format!("{label}{line}"))
            })
            .collect(),
        Value::Object(members) if !members.is_empty() => {
            write_yaml(value).lines().map(str::to_owned).collect()
        }
        other => vec![shown(other)],
    }
}

/// One half of a diff: the lines in `own` that `other` lacks, each prefixed with `sign`.
fn only_in(sign: char, own: &[String], other: &[String]) -> Vec<String> {
    let mut counts: HashMap<&String, isize> = HashMap::new();
    for line in other {
        *counts.entry(line).or_default() += 1;
    }
    let mut differing = own.iter().filter(|line| {
        let count = counts.entry(*line).or_default();
        *count -= 1;
        *count < 0
    });
    let shortened = |line: &String| match line.char_indices().nth(MAX_WIDTH) {
        Some((end, _)) => format!("  {sign} {}…", &line[..end]),
        None => format!("  {sign} {line}"),
    };
    let mut lines: Vec<String> = differing.by_ref().take(MAX_LINES).map(shortened).collect();
    let rest = differing.count();
    lines.extend((rest > 0).then(|| format!("  {sign} and {}", counted(rest, "more line"))));
    lines
}

fn print_changes(changes: &UpgradeChanges, printer: &mut Printer<'_>) -> Result<(), Error> {
    for line in describe(&changes.changes, &changes.risks) {
        printer.data(line).context(OutputSnafu)?;
    }
    if changes.changes.is_empty() {
        printer.note("no changes");
    }
    if let Some(seconds) = changes.timeout_seconds {
        let operations = changes.operations.join(", ");
        let minutes = seconds.div_ceil(60);
        printer
            .data(format_args!(
                "the upgrade runs {operations}; pass --timeout {minutes}m to Helm"
            ))
            .context(OutputSnafu)?;
    }
    Ok(())
}
