//! `midships offering --previous`: what a new version of an offering does to existing releases.

use std::path::Path;

use midships_generate::{
    NarrowedField, OfferingComparison, ReleaseUpgrade, RiskKind, UpgradeOutcome,
};
use midships_model::version::numbers;
use snafu::ResultExt;

use super::change::describe;
use super::offering::{of_options, read_valid_offering};
use super::{CommandOutcome, Error, JsonSnafu, OutputSnafu, counted, read_text};
use crate::arguments::{self, Format};
use crate::printer::Printer;

/// The maximum number of an offering's locked fields that the text output lists. The JSON output
/// lists all of them.
const MAX_NAMED: usize = 10;

/// Prints what the new offering does to the releases of the previous one. Returns `CommandOutcome::Refused` unless every
/// release can upgrade with its current values.
///
/// # Errors
/// When a file cannot be read, or the previous offering is invalid.
pub(crate) fn run(
    previous: &Path,
    options: &arguments::OfferingOptions,
    printer: &mut Printer<'_>,
) -> Result<CommandOutcome, Error> {
    let Some(offering) = of_options(options, printer)? else {
        return Ok(CommandOutcome::Refused);
    };
    let previous = read_valid_offering(previous, &[], None, printer)?;
    let mut releases = Vec::new();
    for file in &options.values {
        releases.push((file.display().to_string(), read_text(file)?));
    }
    let comparison = offering.compare(&previous, &releases);
    let lines = if options.output == Format::Json {
        vec![serde_json::to_string_pretty(&comparison).context(JsonSnafu)?]
    } else {
        [
            vec![summary(&comparison, releases.is_empty())],
            lines(&comparison),
        ]
        .concat()
    };
    for line in lines {
        printer.data(line).context(OutputSnafu)?;
    }
    let version = offering.version();
    if previous.name() != offering.name() {
        printer.note(format_args!(
            "warning: the files are of different offerings, {} and {}",
            previous.name(),
            offering.name()
        ));
    } else if previous.version() == version {
        printer.note(format_args!(
            "warning: both files have version {version}; raise it before you publish a change"
        ));
    } else if numbers(previous.version()) > numbers(version) {
        printer.note(format_args!(
            "error: --previous has the higher version, {}; swap the files, or raise the version",
            previous.version()
        ));
        return Ok(CommandOutcome::Refused);
    }
    if comparison.releases.iter().any(can_lose_data) {
        if options.fail_on_data_loss {
            printer.note(
                "error: an upgrade can lose data; see DATA LOSS, or `risks` in the JSON output",
            );
            return Ok(CommandOutcome::Refused);
        }
        printer.note(
            "warning: an upgrade can lose data; pass --fail-on-data-loss to make that an error",
        );
    }
    if comparison.compatible {
        return Ok(CommandOutcome::Done);
    }
    printer.note(format_args!(
        "error: some releases of {} cannot upgrade to {version} with their current values",
        previous.version()
    ));
    Ok(CommandOutcome::Refused)
}

fn can_lose_data(release: &ReleaseUpgrade) -> bool {
    release
        .risks
        .iter()
        .any(|risk| risk.kind == RiskKind::DataLoss)
}

/// Summarizes the comparison in one line: the overall result, and the number of releases with each
/// upgrade outcome.
fn summary(comparison: &OfferingComparison, are_examples: bool) -> String {
    let releases = &comparison.releases;
    let with = |outcome| {
        releases
            .iter()
            .filter(|release| release.outcome == outcome)
            .count()
    };
    let counts = [
        (with(UpgradeOutcome::Upgrades), "can upgrade"),
        (
            with(UpgradeOutcome::NeedsNewValues),
            "can upgrade with new values",
        ),
        (with(UpgradeOutcome::Stranded), "would be STRANDED"),
        (with(UpgradeOutcome::InvalidValues), "cannot be compared"),
        (
            releases
                .iter()
                .filter(|release| can_lose_data(release))
                .count(),
            "can LOSE DATA",
        ),
    ];
    let counts = counts.iter().filter(|(count, _)| *count > 0);
    let counts: Vec<String> = counts
        .map(|(count, words)| format!("{count} {words}"))
        .collect();
    format!(
        "{}: of {}, {}; {} narrowed or locked",
        if comparison.compatible {
            "compatible"
        } else {
            "not compatible"
        },
        counted(
            releases.len(),
            if are_examples {
                "example release"
            } else {
                "release"
            }
        ),
        counts.join(", "),
        counted(comparison.fields.len(), "field"),
    )
}

fn lines(comparison: &OfferingComparison) -> Vec<String> {
    let (locked, narrowed): (Vec<_>, Vec<_>) = comparison
        .fields
        .iter()
        .partition(|field| field.text == NarrowedField::LOCKED);
    let mut lines: Vec<String> = narrowed
        .iter()
        .map(|field| format!("{} {}", field.path, field.text))
        .collect();
    let mut paths: Vec<String> = locked
        .iter()
        .take(MAX_NAMED)
        .map(|field| field.path.clone())
        .collect();
    if locked.len() > MAX_NAMED {
        paths.push(format!(
            "and {} (see --output json)",
            counted(locked.len() - MAX_NAMED, "more field")
        ));
    }
    lines.extend(
        (!paths.is_empty()).then(|| format!("{} {}", paths.join(", "), NarrowedField::LOCKED)),
    );
    for release in &comparison.releases {
        let outcome = match release.outcome {
            UpgradeOutcome::Upgrades if release.changes.is_empty() => "upgrades without changes",
            UpgradeOutcome::Upgrades => "upgrades",
            UpgradeOutcome::NeedsNewValues => "needs new values",
            UpgradeOutcome::InvalidValues => "is invalid in the previous version too",
            UpgradeOutcome::Stranded => "would be STRANDED",
        };
        lines.push(format!("{}: {outcome}", release.name));
        let refusals = release
            .refusals
            .iter()
            .map(|text| format!("refused: {text}"));
        let edits = release
            .edits
            .iter()
            .map(|text| format!("assuming that you {text}"));
        let details = refusals
            .chain(edits)
            .chain(describe(&release.changes, &release.risks));
        lines.extend(details.map(|line| format!("  {line}")));
    }
    lines
}
