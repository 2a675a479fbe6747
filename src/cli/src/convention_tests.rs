//! The conventions that every command follows: flag names and examples.

use clap::{Command, CommandFactory, Parser};

use crate::arguments::Arguments;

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
