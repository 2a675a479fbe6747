//! `midships completions`: shell completion scripts, and the releases and namespaces that they offer.

use std::collections::BTreeSet;
use std::process::{self, Stdio};
use std::sync::mpsc;
use std::time::Duration;

use clap::builder::PossibleValuesParser;
use clap::{Arg, Command, CommandFactory};
use clap_complete::Shell;
use midships_generate::models;
use snafu::ResultExt;

use super::{CommandOutcome, Error, OutputSnafu};
use crate::arguments::{Arguments, CompletionsOptions};
use crate::printer::Printer;

/// The first argument with which the scripts ask for names. The second is the command line up to the cursor.
pub(crate) const NAMES_REQUEST: &str = "__complete";
/// How long completion waits for the cluster.
const TIMEOUT: Duration = Duration::from_secs(2);
/// Marks the word to complete, so that the parser tells which argument it is.
const CURSOR: char = '\0';

/// Writes the script to standard output.
///
/// # Errors
/// When standard output is closed or full.
pub(crate) fn run(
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
    program = program.subcommands(super::sibling::plugin_commands().map(Command::new));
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
    let script = with_names(options.shell, &String::from_utf8_lossy(&script));
    printer.bytes(script.as_bytes()).context(OutputSnafu)?;
    Ok(CommandOutcome::Done)
}

fn is_chart(argument: &Arg) -> bool {
    let placeholder = argument.get_value_names().and_then(<[_]>::first);
    argument.get_long() == Some("chart") || placeholder.is_some_and(|name| name.as_str() == "CHART")
}

/// Makes a generated script ask the program for names first. It falls back to its own words if that request fails.
fn with_names(shell: Shell, script: &str) -> String {
    let bash = r#"() {
    local names
    if names=$("$1" __complete "${COMP_LINE:0:COMP_POINT}" 2>/dev/null </dev/null); then
        compopt +o default +o bashdefault 2>/dev/null
        COMPREPLY=($names)
        return 0
    fi
"#;
    let zsh = r#"() {
    local names
    if names=$("$words[1]" __complete "${words[1,CURRENT-1]} $IPREFIX$PREFIX" 2>/dev/null </dev/null); then
        compset -P '-*='
        compadd -- ${(f)names}
        return
    fi
"#;
    let fish = r"function __midships_names
    set -l program (commandline -opc)[1]
    command -q $program
    and set -g __midships_names (command $program __complete (commandline -cp | string join ' ') 2>/dev/null </dev/null)
end
complete -c midships -n __midships_names -f -a '$__midships_names'
complete -c midships -n __midships_names -s n -l namespace -x -a '$__midships_names'
";
    match shell {
        // Leave files to Bash itself, which ends a directory with a slash.
        Shell::Bash => script
            .replace(r#"$(compgen -f "${cur}")"#, "")
            .replacen("() {\n", bash, 1),
        Shell::Zsh => script.replacen("() {\n", zsh, 1),
        Shell::Fish => format!("{script}{fish}"),
        _ => script.to_owned(),
    }
}

/// The names that complete a script's command line, or `None` if its last word is neither an existing release nor a namespace. The list
/// is empty after an error or the timeout.
pub(crate) fn names(program: Command, line: &str) -> Option<BTreeSet<String>> {
    let (typed, arguments) = names_query(program, line)?;
    let output = kubectl(&arguments).unwrap_or_default();
    let names = output
        .split_whitespace()
        .filter(|it| it.starts_with(&typed));
    Some(names.map(str::to_owned).collect())
}

/// The start of the wanted name, and the arguments with which kubectl lists such names.
pub(crate) fn names_query(program: Command, line: &str) -> Option<(String, Vec<String>)> {
    let line = format!("{}{CURSOR}", line.replace(['\'', '"'], ""));
    let words = line.split_whitespace();
    words
        .clone()
        .next_back()
        .filter(|it| !it.starts_with('-') || it.contains('='))?;
    let matches = program
        .ignore_errors(true)
        .try_get_matches_from(words)
        .ok()?;
    let (name, matches) = matches.subcommand()?;
    let value = |id: &str| matches.try_get_raw(id).ok()??.next_back()?.to_str();
    let typed = |id: &str| value(id)?.strip_suffix(CURSOR);
    let mut arguments = vec!["get".to_owned()];
    let typed = if let Some(typed) = typed("namespace") {
        arguments
            .extend(["namespaces", "-o=jsonpath={.items[*].metadata.name}"].map(str::to_owned));
        typed
    } else {
        let releases = r"-o=jsonpath={.items[*].metadata.labels.app\.kubernetes\.io/instance}";
        arguments.extend(["configmaps", "-l=midships/component=hook", releases].map(str::to_owned));
        arguments.extend(value("namespace").map(|it| format!("--namespace={it}")));
        typed("release").filter(|_| ["upgrade", "rollback"].contains(&name))?
    };
    arguments.extend(value("kube_context").map(|it| format!("--context={it}")));
    arguments.extend(value("kubeconfig").map(|path| {
        match (path.strip_prefix("~/"), std::env::var("HOME")) {
            (Some(rest), Ok(home)) => format!("--kubeconfig={home}/{rest}"),
            _ => format!("--kubeconfig={path}"),
        }
    }));
    Some((typed.to_owned(), arguments))
}

/// The output of kubectl, unless it takes too long.
fn kubectl(arguments: &[String]) -> Option<String> {
    let mut child = process::Command::new("kubectl")
        .args(arguments)
        .stdin(Stdio::null())
        .stdout(Stdio::piped())
        .stderr(Stdio::null())
        .spawn()
        .ok()?;
    let (stdout, (sender, receiver)) = (child.stdout.take()?, mpsc::channel());
    std::thread::spawn(move || sender.send(std::io::read_to_string(stdout)));
    let output = receiver.recv_timeout(TIMEOUT);
    let _ = child.kill().and_then(|()| child.wait());
    output.ok()?.ok()
}
