//! `midships form`: runs `midships-console form`, because that binary contains the web page.

use std::process::Command;
use std::{env, io};

use snafu::ResultExt;

use super::{CommandOutcome, ConsoleSnafu, Error};
use crate::arguments;

const CONSOLE: &str = "midships-console";

/// Runs the console next to this binary, or else the one on `PATH`.
///
/// # Errors
/// If the console cannot be started.
pub(crate) fn run(options: &arguments::FormOptions) -> Result<CommandOutcome, Error> {
    let sibling = env::current_exe().map(|path| path.with_file_name(CONSOLE));
    let program = sibling.ok().filter(|path| path.is_file());
    let mut command = Command::new(program.unwrap_or_else(|| CONSOLE.into()));
    command.args(["form", "--port", &options.port.to_string()]);
    if let Some(chart) = options.name.as_ref().or(options.chart.as_ref()) {
        command.args(["--chart", chart]);
    }
    if let Some(offering) = &options.offering {
        command.arg("--offering").arg(offering);
    }
    start(&mut command).context(ConsoleSnafu)
}

/// Replaces this process with the console (`exec`), so that a signal sent to this process stops the
/// form server.
#[cfg(unix)]
fn start(command: &mut Command) -> io::Result<CommandOutcome> {
    Err(std::os::unix::process::CommandExt::exec(command))
}

#[cfg(not(unix))]
fn start(command: &mut Command) -> io::Result<CommandOutcome> {
    let succeeded = command.status()?.success();
    Ok(if succeeded {
        CommandOutcome::Done
    } else {
        CommandOutcome::Refused
    })
}
