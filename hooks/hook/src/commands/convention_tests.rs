//! The conventions that every command follows: flag names, confirmation and examples.

use clap::Command;

use super::command_line;
use super::completion::{spellings, visible};

/// Each command that users run, with its path.
fn commands() -> Vec<(String, Command)> {
    fn walk(parent: &Command, path: &str, found: &mut Vec<(String, Command)>) {
        for command in parent.get_subcommands().filter(|it| !it.is_hide_set()) {
            let path = format!("{path} {}", command.get_name());
            if command.has_subcommands() {
                walk(command, &path, found);
            } else {
                found.push((path.trim().to_owned(), command.clone()));
            }
        }
    }
    let mut found = Vec::new();
    walk(&command_line(), "", &mut found);
    found
}

fn has(command: &Command, flag: &str) -> bool {
    let mut names = command.get_arguments().flat_map(spellings);
    names.any(|name| name == flag)
}

/// Splits a line as a shell does, given only spaces and single quotes.
fn words(line: &str) -> Vec<&str> {
    let parts = line.split('\'').enumerate();
    parts
        .flat_map(|(index, part)| match index % 2 {
            0 => part.split_whitespace().collect(),
            _ => vec![part],
        })
        .collect()
}

#[test]
fn every_command_has_examples_that_parse() {
    for (path, mut command) in commands() {
        let help = command.get_after_help().map(ToString::to_string);
        let help = help.unwrap_or_default();
        let start = format!("  midships-hook {path} ");
        let examples: Vec<_> = help.lines().filter(|it| it.starts_with(&start)).collect();
        assert!(!examples.is_empty(), "{path} has no example");
        for line in examples {
            if let Err(error) = command_line().try_get_matches_from(words(line)) {
                panic!("{line}: {error}");
            }
        }
        assert!(command.render_long_help().to_string().contains("Examples:"));
    }
}

#[test]
fn the_same_thing_has_the_same_flag() {
    assert!(has(&visible(&command_line()), "--kube-context"));
    for (path, command) in commands() {
        for (flag, companion) in [
            ("--output", "-o"),
            ("-o", "--output"),
            ("--namespace", "-n"),
            ("--prefix-separator", "--separators"),
            ("--write", "--yes"),
            ("--dry-run", "--yes"),
            ("--accept-data-loss", "--yes"),
            ("--overwrite", "--yes"),
            ("--yes", "-y"),
        ] {
            assert!(
                !has(&command, flag) || has(&command, companion),
                "{path} has {flag} without {companion}"
            );
        }
        for flag in command.get_opts().filter(|it| it.get_long() == Some("to")) {
            let common = match flag.get_value_names().unwrap()[0].as_str() {
                "TIME" | "WHERE" => "--at",
                "FILE" | "DIRECTORY" => "--out",
                _ => continue,
            };
            assert!(spellings(flag).contains(&common.to_owned()), "{path}");
        }
    }
}

#[test]
fn yes_confirms_but_does_not_accept_data_loss() {
    let matches = |line| command_line().try_get_matches_from(words(line)).unwrap();
    for line in [
        "x redis delete r key --write",
        "x redis delete r key --yes",
        "x redis expire r key --seconds 1 -y",
    ] {
        let matches = matches(line);
        let (_, command) = matches.subcommand().unwrap().1.subcommand().unwrap();
        assert!(command.get_flag("write"), "{line}");
    }
    for line in ["x restart r --yes", "x switchover r -y"] {
        assert!(matches(line).subcommand().is_some());
    }
    for line in ["x rebuild r pod --yes", "x recover-controllers r --yes"] {
        let matches = matches(line);
        assert!(!matches.subcommand().unwrap().1.get_flag("accept_data_loss"));
    }
}

#[test]
fn big_keys_refuses_a_set_of_separators() {
    let parse = |line| command_line().try_get_matches_from(words(line));
    assert!(parse("x redis big-keys r --prefix-separator ::").is_ok());
    assert!(parse("x redis big-keys r --separators :.").is_err());
}

#[test]
fn only_text_is_fitted_to_a_terminal() {
    for (path, command) in commands() {
        let output = command
            .get_opts()
            .find(|it| it.get_long() == Some("output"));
        if let Some(output) = output {
            assert_eq!(output.get_id(), "output", "{path}");
            let formats = output.get_possible_values();
            assert!(formats.iter().any(|it| it.get_name() == "wide"), "{path}");
        }
    }
    for (line, is_fitted) in [
        ("x topology r", true),
        ("x topology r -o wide", false),
        ("x redis clients r", true),
        ("x redis clients r -o json", false),
        ("x backup list r --output=wide", false),
        ("x logs r --files", true),
        ("x logs r --files -o wide", false),
        ("x status r", true),
        ("x report r", false),
    ] {
        let matches = command_line().try_get_matches_from(words(line)).unwrap();
        assert_eq!(super::prints_text(&matches), is_fitted, "{line}");
    }
}

#[test]
fn every_command_accepts_yes() {
    for (path, command) in commands() {
        assert!(has(&command, "--yes") && has(&command, "-y"), "{path}");
    }
    for line in [
        "x rebalance r --yes",
        "x unlock r -y",
        "x backup create r --yes",
    ] {
        assert!(
            command_line().try_get_matches_from(words(line)).is_ok(),
            "{line}"
        );
    }
}
