//! `midships completions`: shell completion scripts.

use clap::CommandFactory;
use snafu::ResultExt;

use super::{Error, OutputSnafu, Verdict};
use crate::arguments::{Arguments, Completions};
use crate::printer::Printer;

/// Writes the script to standard output.
///
/// # Errors
/// When standard output is closed or full.
pub fn run(options: &Completions, printer: &mut Printer<'_>) -> Result<Verdict, Error> {
    // Buffered, because the generator panics on a write error.
    let mut script = Vec::new();
    clap_complete::generate(
        options.shell,
        &mut Arguments::command(),
        "midships",
        &mut script,
    );
    printer.bytes(&script).context(OutputSnafu)?;
    Ok(Verdict::Done)
}
