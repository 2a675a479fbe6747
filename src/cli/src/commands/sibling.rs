//! Runs the other programs of midships: the kubectl plugin for its commands, and the console for `form`.

use std::ffi::OsString;
use std::process::Command;
use std::{env, io};

use clap::Subcommand;
use snafu::ResultExt;

use super::{CommandOutcome, Error, SiblingSnafu};
use crate::arguments;

const HOOK: &str = "midships-hook";

/// The commands that only the plugin has.
pub(crate) fn plugin_commands() -> impl Iterator<Item = &'static str> {
    midships_model::commands::names().filter(|name| !arguments::Command::has_subcommand(name))
}

/// Whether the first command on a command line is the plugin's. Flags, `help` or a request for completion may precede it.
pub(crate) fn is_for_plugin(words: &[OsString]) -> bool {
    let line = words.join(" ".as_ref());
    let line = line.to_string_lossy();
    let mut words = line.split_whitespace();
    let command = words.find(|word| midships_model::commands::names().any(|name| name == *word));
    command.is_some_and(|name| !arguments::Command::has_subcommand(name))
}

/// Passes a command line on to the plugin.
pub(crate) fn run_plugin(words: &[OsString]) -> Result<CommandOutcome, Error> {
    run(HOOK, "kubectl-midships", |command| {
        // The plugin's help and advice use the name under which it was started.
        #[cfg(unix)]
        std::os::unix::process::CommandExt::arg0(command, "midships");
        command.args(words);
    })
}

/// Runs the `program` next to this one, or else the one that is named `on_path`.
pub(super) fn run(
    program: &'static str,
    on_path: &str,
    prepare: impl FnOnce(&mut Command),
) -> Result<CommandOutcome, Error> {
    let sibling = env::current_exe()
        .and_then(std::fs::canonicalize)
        .map(|path| path.with_file_name(program));
    let path = sibling.ok().filter(|path| path.is_file());
    let mut command = Command::new(path.unwrap_or_else(|| on_path.into()));
    prepare(&mut command);
    start(&mut command).context(SiblingSnafu { program })
}

/// Replaces this process (`exec`), so that signals reach the other program, and its exit code is this one's.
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

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_first_command_decides_which_program_runs() {
        for (line, expected) in [
            ("doctor orders", true),
            ("-n shop redis keys install", true),
            ("help backup", true),
            ("__complete midships logs or", true),
            ("install cache redis", false),
            ("upgrade logs", false),
            ("completions bash", false),
            ("--help", false),
        ] {
            let words: Vec<_> = line.split(' ').map(OsString::from).collect();
            assert_eq!(is_for_plugin(&words), expected, "{line}");
        }
    }
}
