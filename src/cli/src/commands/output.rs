//! Writes or checks an output directory and reports the result, for `generate` and `offering`.

use std::ffi::OsStr;
use std::path::Path;

use midships_generate::OutputPlan;
use snafu::ResultExt;

use super::{CommandOutcome, Error, GenerateSnafu, OutputSnafu, counted};
use crate::printer::Printer;

/// Lists the files that differ from the generated ones on standard output. `command` is the command
/// line that regenerates them.
pub(super) fn check(
    plan: &OutputPlan,
    command: &str,
    printer: &mut Printer<'_>,
) -> Result<CommandOutcome, Error> {
    let differences = plan.differences();
    if differences.is_empty() {
        printer.note("Charts and schemas are up to date.");
        return Ok(CommandOutcome::Done);
    }
    for difference in &differences {
        printer.data(difference).context(OutputSnafu)?;
    }
    let outdated = differences.len() - plan.kept.len();
    if outdated > 0 {
        printer.note(format_args!(
            "error: {} out of date; run `{command}`",
            counted(outdated, "generated file")
        ));
    }
    if !plan.kept.is_empty() {
        printer.note(format_args!("error: move or delete these files, which Helm would render as part of a generated chart: {}", abbreviate_paths(&plan.kept)));
    }
    Ok(CommandOutcome::Refused)
}

/// Writes the generated files to the output directory, and prints a summary.
pub(super) fn write(
    mut plan: OutputPlan,
    root: &Path,
    force: bool,
    printer: &mut Printer<'_>,
) -> Result<(), Error> {
    if force {
        plan.allow_overwrite();
    }
    plan.apply().context(GenerateSnafu)?;
    if !plan.edited.is_empty() {
        printer.note(format_args!(
            "warning: overwrote manual edits to {}",
            abbreviate_paths(&plan.edited)
        ));
    }
    if !plan.kept.is_empty() {
        printer.note(format_args!(
            "warning: kept files that are not generated, which Helm will render with the chart: {}",
            abbreviate_paths(&plan.kept)
        ));
    }
    let charts = plan
        .paths()
        .filter(|path| path.ends_with("/Chart.yaml"))
        .count();
    let (created, updated, removed) = (plan.created.len(), plan.updated.len(), plan.removed.len());
    let changes = match created + updated + removed {
        0 => "no changes".to_owned(),
        _ => format!(
            "{} created, {updated} updated, {removed} removed",
            counted(created, "file")
        ),
    };
    printer.note(format_args!(
        "Generated {} in {} and form schemas in {} ({changes}).",
        counted(charts, "chart"),
        root.join("charts").display(),
        root.join("schemas").display()
    ));
    Ok(())
}

/// Suggests how to inspect and publish a chart. `selection` holds the `publish` flags that select it.
pub(super) fn suggest_next(chart: &Path, selection: &str, printer: &mut Printer<'_>) {
    printer.note(format_args!(
        "Next, inspect the values, or publish with the hook image so that Helm can install from your registry:\n  \
         helm show values {}\n  midships publish oci://REGISTRY/PATH{selection} --with-images",
        shell_word(chart)
    ));
}

/// Quotes a path or an argument for use in a suggested command.
pub(super) fn shell_word(word: impl AsRef<OsStr>) -> String {
    midships_model::shell::quote(&word.as_ref().to_string_lossy())
}

fn abbreviate_paths(paths: &[String]) -> String {
    match paths.split_at_checked(3) {
        Some((first, rest)) if !rest.is_empty() => {
            format!("{} and {} more", first.join(", "), rest.len())
        }
        _ => paths.join(", "),
    }
}
