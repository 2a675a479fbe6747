//! The top-level help, which groups the commands by task.

use std::fmt::Write;

use clap::Command;

/// Each heading of the help page with its commands. The heading with an empty list gets all
/// remaining commands, which are the product subcommands such as `redis`.
const GROUPS: [(&str, &[&str]); 5] = [
    (
        "Diagnose",
        &[
            "doctor",
            "releases",
            "topology",
            "logs",
            "status",
            "operations",
            "watch",
            "report",
        ],
    ),
    (
        "Operate",
        &[
            "restart",
            "switchover",
            "rebalance",
            "rebuild",
            "recover-controllers",
            "reconcile",
            "unlock",
        ],
    ),
    ("Back up and restore", &["backup"]),
    ("Work with keys, queues, messages and clients", &[]),
    ("Other", &["plan", "completions"]),
];

/// Replaces the flat list of subcommands, because clap has only one heading for them.
pub(crate) fn grouped(program: Command) -> Command {
    let styles = program.get_styles();
    let (header, literal) = (styles.get_header(), styles.get_literal());
    let visible = || program.get_subcommands().filter(|it| !it.is_hide_set());
    let width = visible().map(|it| it.get_name().len()).max().unwrap_or(0);
    let is_listed = |name: &str| GROUPS.iter().any(|(_, names)| names.contains(&name));
    let mut template = "{about-with-newline}\n{usage-heading} {usage}\n".to_owned();
    for (heading, names) in GROUPS {
        let named = names
            .iter()
            .filter_map(|name| program.find_subcommand(name));
        let others = visible().filter(|it| names.is_empty() && !is_listed(it.get_name()));
        // Writing to a String cannot fail.
        let _ = writeln!(template, "\n{header}{heading}:{header:#}");
        for command in named.chain(others) {
            let (name, about) = (command.get_name(), command.get_about());
            let about = about.map(ToString::to_string).unwrap_or_default();
            let _ = writeln!(template, "  {literal}{name:width$}{literal:#}  {about}");
        }
    }
    let _ = write!(
        template,
        "\n{header}Options:{header:#}\n{{options}}{{after-help}}"
    );
    program.help_template(template)
}
