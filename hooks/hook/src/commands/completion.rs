//! Shell completion: scripts for `midships-hook`, and responses to kubectl for the plugin.

use clap::{Arg, Command, Id, ValueHint};
use clap_complete::Shell;

use super::names::WantedNames;

/// The name under which kubectl runs a program to complete `kubectl midships`.
pub(super) const KUBECTL_COMPLETER: &str = "kubectl_complete-midships";

/// The first argument with which the scripts ask for names. The second is the command line up to the cursor.
pub(super) const NAMES_REQUEST: &str = "__complete";

/// The last line of a response, which tells kubectl whether the shell may offer file names.
const FILES: &str = ":0";
const NO_FILES: &str = ":4";

/// Copies a command without its hidden subcommands and flags, which the script generators would
/// otherwise offer.
pub(super) fn visible(command: &Command) -> Command {
    let arguments = command.get_arguments().filter(|it| !it.is_hide_set());
    let subcommands = command.get_subcommands().filter(|it| !it.is_hide_set());
    let is_visible = |id: &Id| {
        let mut arguments = command.get_arguments();
        !arguments.any(|it| it.get_id() == id && it.is_hide_set())
    };
    // Omit the argument groups that contain a hidden flag, because Clap rejects a group that names
    // an absent flag.
    let groups = command
        .get_groups()
        .filter(|it| it.get_args().all(is_visible));
    let copy = Command::new(command.get_name().to_owned())
        .about(command.get_about().cloned().unwrap_or_default())
        .args(arguments.cloned())
        .groups(groups.cloned())
        .subcommands(subcommands.map(visible));
    match command.get_version() {
        Some(version) => copy.version(version.to_owned()),
        None => copy,
    }
}

/// The completion script of a shell.
pub(super) fn script(shell: Shell, mut program: Command) -> String {
    // Buffered, because the generator panics on a closed pipe.
    let mut script = Vec::new();
    clap_complete::generate(shell, &mut program, "midships-hook", &mut script);
    // Unify the two ways in which the Bash generator spells the hyphen in the program's name.
    // Otherwise the script's `case` labels would never match.
    let script =
        String::from_utf8_lossy(&script).replace("midships__subcmd__hook", "midships__hook");
    with_names(shell, &script)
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
    let fish = r"function __midships_hook_names
    set -l program (commandline -opc)[1]
    command -q $program
    and set -g __midships_hook_names (command $program __complete (commandline -cp | string join ' ') 2>/dev/null </dev/null)
end
complete -c midships-hook -n __midships_hook_names -f -a '$__midships_hook_names'
complete -c midships-hook -n __midships_hook_names -s n -l namespace -x -a '$__midships_hook_names'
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

/// The names that complete a script's command line, or `None` if its last word is neither a release nor a namespace.
pub(super) fn for_script(program: Command, line: &str) -> Option<Vec<String>> {
    let mut words: Vec<_> = line.split_whitespace().skip(1).map(str::to_owned).collect();
    if line.ends_with(' ') {
        words.push(String::new());
    }
    Some(WantedNames::of(program, &words)?.list())
}

/// The response to kubectl, which passes the words after `kubectl midships`. The last word is the one to complete.
pub(super) fn for_kubectl(program: &Command, words: &[String]) -> String {
    if let Some(wanted) = WantedNames::of(program.clone(), words) {
        let mut lines = wanted.list();
        lines.push(NO_FILES.to_owned());
        return lines.join("\n");
    }
    let mut program = visible(program);
    program.build();
    let (mut typed, earlier) = match words.split_last() {
        Some((last, earlier)) => (last.as_str(), earlier),
        None => ("", words),
    };
    let (mut command, mut awaits_value) = (&program, None);
    for word in earlier {
        if awaits_value.take().is_none() {
            awaits_value = flag_with_value(command, word);
            command = command.find_subcommand(word).unwrap_or(command);
        }
    }
    if awaits_value.is_none()
        && let Some((flag, value)) = typed.split_once('=')
    {
        (awaits_value, typed) = (flag_with_value(command, flag), value);
    }
    let mut lines: Vec<String> = match awaits_value {
        Some(flag) => values(flag).collect(),
        None if typed.starts_with('-') => command.get_arguments().flat_map(spellings).collect(),
        None => {
            let names = command.get_subcommands().map(|it| it.get_name().to_owned());
            names
                .chain(command.get_positionals().flat_map(values))
                .collect()
        }
    };
    lines.retain(|line| line.starts_with(typed));
    let is_path = awaits_value.is_some_and(|flag| flag.get_value_hint() == ValueHint::AnyPath);
    lines.push(if is_path { FILES } else { NO_FILES }.to_owned());
    lines.join("\n")
}

fn flag_with_value<'a>(command: &'a Command, word: &str) -> Option<&'a Arg> {
    command
        .get_opts()
        .find(|flag| spellings(flag).iter().any(|name| name == word))
}

/// Each way to write a flag, with its dashes.
pub(super) fn spellings(flag: &Arg) -> Vec<String> {
    let long = flag.get_long_and_visible_aliases().into_iter().flatten();
    let short = flag.get_short().map(|letter| format!("-{letter}"));
    long.map(|name| format!("--{name}")).chain(short).collect()
}

fn values(argument: &Arg) -> impl Iterator<Item = String> {
    let values = argument.get_possible_values().into_iter();
    values
        .filter(|value| !value.is_hide_set())
        .map(|value| value.get_name().to_owned())
}
