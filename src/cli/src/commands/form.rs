//! `midships form`: runs `midships-console form`, because that binary contains the web page.

use super::{CommandOutcome, Error, sibling};
use crate::arguments;

const CONSOLE: &str = "midships-console";

/// Runs the console next to this binary, or else the one on `PATH`.
///
/// # Errors
/// If the console cannot be started.
pub(crate) fn run(options: &arguments::FormOptions) -> Result<CommandOutcome, Error> {
    sibling::run(CONSOLE, CONSOLE, |command| {
        command.args(["form", "--port", &options.port.to_string()]);
        if let Some(chart) = options.name.as_ref().or(options.chart.as_ref()) {
            command.args(["--chart", chart]);
        }
        if let Some(offering) = &options.offering {
            command.arg("--offering").arg(offering);
        }
    })
}
