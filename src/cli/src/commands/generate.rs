//! `midships generate`: writes the charts and form schemas to a directory.

use std::path::{Path, PathBuf};
use std::{env, fs};

use midships_generate::OutputPlan;
use snafu::ResultExt;

use super::{CommandOutcome, DirectorySnafu, Error, GenerateSnafu, output};
use crate::arguments;
use crate::printer::Printer;

/// Updates the output directory, or with `--check` lists its out-of-date files on standard output.
///
/// # Errors
/// When the chart is unknown, a user's file would be overwritten, or a file cannot be read or written.
pub(crate) fn run(
    options: &arguments::GenerateOptions,
    printer: &mut Printer<'_>,
) -> Result<CommandOutcome, Error> {
    let root = if let Some(out) = &options.out {
        out.clone()
    } else {
        let current = env::current_dir().context(DirectorySnafu)?;
        workspace_root(&current)
            .filter(|root| *root != current)
            .unwrap_or_else(|| ".".into())
    };
    let chart = options.chart.as_deref();
    let selection = chart
        .map(|chart| format!(" --chart {chart}"))
        .unwrap_or_default()
        + &options.portal.arguments();
    let plan =
        OutputPlan::for_portal(&root, chart, options.portal.form()).context(GenerateSnafu)?;
    if options.check {
        let command = format!(
            "midships generate --out {}{selection}",
            output::shell_word(&root)
        );
        return output::check(&plan, &command, printer);
    }
    output::write(plan, &root, options.force, printer)?;
    output::suggest_next(
        &root.join("charts").join(chart.unwrap_or("redis")),
        &selection,
        printer,
    );
    Ok(CommandOutcome::Done)
}

/// The nearest directory at or above `start` whose Cargo.toml is that of a workspace.
fn workspace_root(start: &Path) -> Option<PathBuf> {
    start
        .ancestors()
        .find(|directory| {
            fs::read_to_string(directory.join("Cargo.toml"))
                .is_ok_and(|text| text.lines().any(|line| line == "[workspace]"))
        })
        .map(Path::to_path_buf)
}
