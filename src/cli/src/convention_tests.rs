//! The conventions that every command follows: flag names, examples and completion.

use clap::{Command, CommandFactory, Parser};

use crate::arguments::Arguments;
use crate::command_line;
use crate::commands::completions::names_query;

fn has(command: &Command, flag: &str) -> bool {
    command.get_arguments().any(|argument| {
        let long = argument.get_long_and_visible_aliases().unwrap_or_default();
        long.contains(&flag)
            || argument
                .get_short()
                .is_some_and(|it| it.to_string() == flag)
    })
}

#[test]
fn the_same_thing_has_the_same_flag() {
    Arguments::command().debug_assert();
    for command in Arguments::command().get_subcommands() {
        for (flag, companion) in [
            ("format", "output"),
            ("output", "o"),
            ("o", "output"),
            ("namespace", "n"),
            ("kube-context", "context"),
            ("set", "set-string"),
            ("set", "set-json"),
        ] {
            assert!(
                !has(command, flag) || has(command, companion),
                "{} has {flag} without {companion}",
                command.get_name()
            );
        }
        // `upgrade` reads the chart, of an offering too, from the release.
        let names_chart = has(command, "set") && command.get_name() != "upgrade";
        assert!(
            !names_chart || has(command, "offering"),
            "{}",
            command.get_name()
        );
    }
}

#[test]
fn every_command_has_examples_that_parse() {
    for command in Arguments::command().get_subcommands() {
        let name = command.get_name();
        let help = command.get_after_help().map(ToString::to_string);
        let help = help.unwrap_or_default();
        let start = format!("midships {name} ");
        let examples: Vec<_> = help
            .lines()
            .filter_map(|line| Some(&line[line.find(&start)?..]))
            .collect();
        assert!(!examples.is_empty(), "{name} has no example");
        for example in examples {
            // A remark or the end of a process substitution may follow.
            let line = example.split(['(', ')']).next().unwrap();
            if let Err(error) = Arguments::try_parse_from(line.split_whitespace()) {
                panic!("{line}: {error}");
            }
        }
    }
}

#[test]
fn optional_arguments_need_their_alternatives() {
    for (line, is_valid) in [
        ("install cache", false),
        ("install cache redis --offering file", false),
        ("change old --chart redis", false),
        ("change old new --chart redis --format json", true),
        ("package --out site --hook-image-ref host:5000/hook", false),
        ("package --out site --hook-image-ref a/b:1@sha256:0f", false),
        ("package --out site --hook-image-ref a/b:1", true),
    ] {
        let words = ["midships"].into_iter().chain(line.split(' '));
        assert_eq!(Arguments::try_parse_from(words).is_ok(), is_valid, "{line}");
    }
}

#[test]
fn every_command_accepts_yes() {
    command_line().debug_assert();
    for command in command_line().get_subcommands() {
        assert!(
            has(command, "yes") && has(command, "y"),
            "{}",
            command.get_name()
        );
    }
    let words = "midships install cache redis --yes".split(' ');
    assert!(command_line().try_get_matches_from(words).is_ok());
}

#[test]
fn every_namespace_and_the_release_of_upgrade_are_completed() {
    let mut program = command_line();
    for command in program.get_subcommands().filter(|it| has(it, "namespace")) {
        for flag in ["-n ", "--namespace ", "--namespace="] {
            let line = format!("midships {} {flag}sh", command.get_name());
            let (typed, arguments) = names_query(command_line(), &line).expect(&line);
            assert_eq!((&*typed, &*arguments[1]), ("sh", "namespaces"), "{line}");
        }
    }
    if program.find_subcommand("upgrade").is_none() {
        let install = program.find_subcommand("install").unwrap().clone();
        program = program.subcommand(install.name("upgrade"));
    }
    let query = |line| names_query(program.clone(), line);
    let (typed, arguments) =
        query("midships upgrade -n shop --context a:b --kubeconfig f or").unwrap();
    assert_eq!((&*typed, &*arguments[1]), ("or", "configmaps"));
    assert_eq!(
        arguments[4..],
        ["--namespace=shop", "--context=a:b", "--kubeconfig=f"]
    );
    assert!(query("midships upgrade ").is_some());
    for line in [
        "midships ",
        "midships install ",
        "midships upgrade --",
        "midships upgrade r ",
    ] {
        assert_eq!(query(line), None, "{line}");
    }
}

#[test]
fn the_help_lists_the_commands_of_both_programs_once() {
    let help = command_line().render_help().to_string();
    let program = command_line();
    let own = program.get_subcommands().map(Command::get_name);
    for name in own.chain(["doctor", "cli", "backup"]) {
        assert_eq!(help.matches(&format!("\n  {name} ")).count(), 1, "{name}");
    }
}
