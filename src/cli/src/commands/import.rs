//! `midships import`: values for a midships chart from the configuration of another chart or an operator.

use std::path::Path;

use midships_import::{Options, import};
use snafu::{ResultExt, ensure};

use super::{
    BothInputSnafu, CommandOutcome, Error, ImportSnafu, JsonSnafu, OutputSnafu, ReadSnafu,
};
use crate::arguments::{self, Format};
use crate::input;
use crate::printer::Printer;

/// Writes the values to standard output and the report to standard error.
///
/// # Errors
/// When a file cannot be read or holds nothing to import.
pub(crate) fn run(
    arguments: &arguments::ImportOptions,
    printer: &mut Printer<'_>,
) -> Result<CommandOutcome, Error> {
    let from_stdin = arguments
        .files
        .iter()
        .filter(|path| *path == Path::new("-"));
    ensure!(from_stdin.count() <= 1, BothInputSnafu);
    let mut files = Vec::new();
    for path in &arguments.files {
        files.push((
            path.display().to_string(),
            input::read(path, input::LIMIT_MIB).context(ReadSnafu { path })?,
        ));
    }
    let mut options = Options {
        from: arguments.from,
        ..Options::default()
    };
    options.source_version.clone_from(&arguments.source_version);
    options.key.clone_from(&arguments.key);
    options.release.clone_from(&arguments.release);
    options.sentinel = arguments.sentinel;

    let imported = import(&files, &options).context(ImportSnafu)?;
    printer
        .bytes(imported.values.as_bytes())
        .context(OutputSnafu)?;
    printer.note(match arguments.format {
        Format::Text => imported.report.to_string(),
        Format::Json => serde_json::to_string_pretty(&imported.report).context(JsonSnafu)?,
    });
    Ok(if imported.report.is_complete() {
        CommandOutcome::Done
    } else {
        CommandOutcome::Refused
    })
}
