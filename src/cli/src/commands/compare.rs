//! `midships offering --previous`: what a new version of an offering does to existing releases.

use std::path::Path;

use midships_generate::{Comparison, UpgradeOutcome};
use snafu::ResultExt;

use super::change::describe;
use super::install::version_numbers;
use super::offering::{of_options, read_valid_offering};
use super::{Error, JsonSnafu, OutputSnafu, ValidateSnafu, Verdict, read_text};
use crate::arguments::{self, Format};
use crate::printer::Printer;

/// Prints the comparison. The verdict is a refusal unless every release can upgrade with its current values.
///
/// # Errors
/// When a file cannot be read, or the previous offering is invalid.
pub fn run(
    previous: &Path,
    options: &arguments::OfferingOptions,
    printer: &mut Printer<'_>,
) -> Result<Verdict, Error> {
    let Some(offering) = of_options(options, printer)? else {
        return Ok(Verdict::Refused);
    };
    let previous = read_valid_offering(previous, &[], None, printer)?;
    let mut releases = Vec::new();
    for file in &options.values {
        releases.push((file.display().to_string(), read_text(file)?));
    }
    let comparison = offering
        .compare(&previous, &releases)
        .context(ValidateSnafu)?;
    let lines = if options.output == Format::Json {
        vec![serde_json::to_string_pretty(&comparison).context(JsonSnafu)?]
    } else {
        lines(&comparison)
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
    } else if version_numbers(previous.version()) > version_numbers(version) {
        printer.note(format_args!(
            "error: --previous has the higher version, {}; swap the files, or raise the version",
            previous.version()
        ));
        return Ok(Verdict::Refused);
    }
    if comparison.compatible {
        return Ok(Verdict::Done);
    }
    printer.note(format_args!(
        "error: some releases of {} cannot upgrade to {version} with their current values",
        previous.version()
    ));
    Ok(Verdict::Refused)
}

fn lines(comparison: &Comparison) -> Vec<String> {
    let fields = comparison.fields.iter();
    let mut lines: Vec<String> = fields
        .map(|field| format!("{} {}", field.path, field.text))
        .collect();
    for release in &comparison.releases {
        let outcome = match release.outcome {
            UpgradeOutcome::Upgrades if release.changes.is_empty() => "upgrades without changes",
            UpgradeOutcome::Upgrades => "upgrades",
            UpgradeOutcome::NeedsNewValues => "needs new values",
            UpgradeOutcome::InvalidValues => "is invalid in the previous version too",
            _ => "would be STRANDED",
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
