//! `midships completions`: shell completion scripts.

use clap::builder::PossibleValuesParser;
use clap::{Arg, CommandFactory};
use clap_complete::Shell;
use midships_generate::models;
use snafu::ResultExt;

use super::{CommandOutcome, Error, OutputSnafu};
use crate::arguments::{Arguments, CompletionsOptions};
use crate::printer::Printer;

/// Writes the script to standard output.
///
/// # Errors
/// When standard output is closed or full.
pub fn run(
    options: &CompletionsOptions,
    printer: &mut Printer<'_>,
) -> Result<CommandOutcome, Error> {
    let charts: Vec<&'static str> = models().map(|model| model.chart).collect();
    // Chart names are declared as possible argument values only here, for completion. The real
    // parser accepts any name, so that each command reports an unknown chart with its own error and
    // exit code.
    let mut program = Arguments::command().mut_subcommands(|command| {
        command.mut_args(|argument| {
            if is_chart(&argument) {
                let names = PossibleValuesParser::new(charts.clone());
                argument.default_value(None::<&str>).value_parser(names)
            } else {
                argument
            }
        })
    });
    // Buffered, because the generator panics on a write error.
    let mut script = Vec::new();
    clap_complete::generate(options.shell, &mut program, "midships", &mut script);
    if options.shell == Shell::Fish {
        // Add the chart names by hand, because `clap_complete` omits the values of positional
        // arguments for fish.
        let line = format!(
            "complete -c midships -n '__fish_midships_using_subcommand install form' -f -a '{}'\n",
            charts.join(" ")
        );
        script.extend(line.bytes());
    }
    printer.bytes(&script).context(OutputSnafu)?;
    Ok(CommandOutcome::Done)
}

fn is_chart(argument: &Arg) -> bool {
    let placeholder = argument.get_value_names().and_then(<[_]>::first);
    argument.get_long() == Some("chart") || placeholder.is_some_and(|name| name.as_str() == "CHART")
}
