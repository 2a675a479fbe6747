//! The `midships` command-line tool, which installs, generates, validates, packages and publishes the charts.
//!
//! Most commands are thin wrappers around the `midships_generate`, `midships_publish`, `midships_import` and `midships_post_render` crates.
//! `install`, `upgrade` and `rollback` also run Helm and kubectl. The commands of `kubectl midships` are passed on to that program.
//!
//! Start with `arguments::Command`, which declares the subcommands and their help, and then read the subcommand's module in `commands`. Its
//! `run` function writes through a `Printer`, and returns a `CommandOutcome` or a `commands::Error`. `main` maps those to exit codes:
//!
//! - 0: success
//! - 1: refused input, differences found, or another failure such as a failed push
//! - 2: a usage error, or values that could not be checked
//! - 3: `upgrade` has only previewed a change, which must be made elsewhere
//! - 4: a dry run with `--detailed-exitcode` has found changes
//! - 130: interrupted

mod arguments;
mod commands;
#[cfg(test)]
mod convention_tests;
mod input;
mod printer;
mod set_values;

use std::io;
use std::process::ExitCode;

use clap::{Arg, ArgAction, CommandFactory, FromArgMatches};

use crate::arguments::{Arguments, Command};
use crate::commands::{
    CommandOutcome, change, check, completions, form, generate, image, import, index, install,
    offering, package, post_render, publish, sibling, upgrade,
};
use crate::printer::Printer;

/// The command line, with `--yes` for each command that never asks. It has no effect there, but scripts can pass it to every command.
fn command_line() -> clap::Command {
    let help = midships_model::commands::help_template(|_| true);
    Arguments::command()
        .help_template(help)
        .mut_subcommands(|command| {
            if command
                .get_arguments()
                .any(|it| it.get_long() == Some("yes"))
            {
                return command;
            }
            let flag = Arg::new("yes").long("yes").short('y');
            command.arg(flag.action(ArgAction::SetTrue).hide(true))
        })
}

fn main() -> ExitCode {
    #[cfg(static_glibc)]
    midships_resolver::skip_modules();
    let mut output = io::stdout().lock();
    let mut notes = io::stderr();
    let mut printer = Printer::new(&mut output, &mut notes);
    let words: Vec<_> = std::env::args_os().skip(1).collect();
    if sibling::is_for_plugin(&words) {
        return exit_code(sibling::run_plugin(&words), ExitCode::FAILURE, &mut printer);
    }
    if let [request, line] = &words[..]
        && request == completions::NAMES_REQUEST
    {
        let names = completions::names(command_line(), &line.to_string_lossy());
        let is_listed = names.is_some_and(|all| all.iter().all(|it| printer.data(it).is_ok()));
        return ExitCode::from(u8::from(!is_listed));
    }
    // Clap exits the process itself for --help, --version and usage errors.
    let arguments = Arguments::from_arg_matches(&command_line().get_matches())
        .unwrap_or_else(|error| error.exit());
    let result = match &arguments.command {
        Command::Install(options) => install::run(options, &mut printer),
        Command::Upgrade(options) => upgrade::run(options, &mut printer),
        Command::Rollback(options) => upgrade::roll_back(options, &mut printer),
        Command::Generate(options) => generate::run(options, &mut printer),
        Command::Check(options) => check::run(options, &mut printer),
        Command::Change(options) => change::run(options, &mut printer),
        Command::Import(options) => import::run(options, &mut printer),
        Command::Offering(options) => match &options.previous {
            Some(previous) => commands::compare::run(previous, options, &mut printer),
            None => offering::run(options, &mut printer),
        },
        Command::Form(options) => form::run(options),
        Command::Package(options) => package::run(options, &mut printer),
        Command::Publish(options) => publish::run(options, &mut printer),
        Command::PostRender(options) => post_render::run(options, &mut printer),
        Command::Image(options) => image::run(options, &mut printer),
        Command::Index(options) => index::run(options, &mut printer),
        Command::Completions(options) => completions::run(options, &mut printer),
    };
    let failure = match arguments.command {
        // Scripts must be able to distinguish invalid values (1) from a check that could not run (2).
        Command::Check(_) | Command::Change(_) | Command::Import(_) | Command::Offering(_) => {
            ExitCode::from(2)
        }
        _ => ExitCode::FAILURE,
    };
    exit_code(result, failure, &mut printer)
}

fn exit_code(
    result: Result<CommandOutcome, commands::Error>,
    failure: ExitCode,
    printer: &mut Printer<'_>,
) -> ExitCode {
    match result {
        Ok(CommandOutcome::Done) => ExitCode::SUCCESS,
        Ok(CommandOutcome::Refused) => ExitCode::FAILURE,
        Ok(CommandOutcome::OnlyPreviewed) => ExitCode::from(3),
        Ok(CommandOutcome::HasChanges) => ExitCode::from(4),
        Err(error @ commands::Error::Interrupted { .. }) => {
            printer.note(error);
            ExitCode::from(130)
        }
        Err(error) => {
            printer.note(format_args!("error: {error}"));
            failure
        }
    }
}
