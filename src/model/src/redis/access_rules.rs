//! Rules for ACL users, disabled commands and modules, shared by the Redis charts.

use super::authentication::Authentication;
use super::servers::Servers;
use super::tuning::BundledModules;
use super::version::Version;
use crate::rules::shared::{accepted, because, one_if, refused};
use crate::rules::{Rule, Subject, Violation};

/// The commands that are safe to remove. Redis replicates many commands as others, such as `SPOP` as `SREM`, and a replica that lacks
/// the command would silently diverge. So this lists what is allowed rather than what is not.
macro_rules! optional_commands {
    () => {
        "DEBUG, EVAL, EVALSHA, FCALL, FLUSHALL, FLUSHDB, HKEYS, HVALS, KEYS, LOLWUT, MONITOR, MOVE, PFDEBUG, PFSELFTEST, RANDOMKEY, SAVE, SHUTDOWN, SORT, SWAPDB"
    };
}

pub(crate) const fn disabled_commands_are_optional<V: Servers>() -> Rule<V> {
    Rule {
        id: "disabled-commands-are-optional",
        allowed: optional_commands!(),
        hint: "replication or the hook Jobs may need other commands; deny them to applications in the rules of authentication.users",
        check: needed_commands,
        template: concat!(
            r#"{{- range $index, $command := .Values.tuning.disabledCommands }}
{{- if not (has (upper $command) (splitList ", " ""#,
            optional_commands!(),
            r#"")) }}
tuning.disabledCommands[{{ $index }}]|{{ $command }}
{{- end }}
{{- end }}"#
        ),
        sections: &[""],
        examples: const {
            &[
                accepted(r#"{"tuning":{"disabledCommands":["FLUSHALL","keys"]}}"#),
                refused(
                    r#"{"tuning":{"disabledCommands":["CONFIG","KEYS","FLUSHAL"]}}"#,
                    &["tuning.disabledCommands[0]", "tuning.disabledCommands[2]"],
                ),
            ]
        },
    }
}

fn needed_commands<V: Servers>(subject: &Subject<V>) -> Vec<Violation> {
    let is_optional = |command: &str| {
        optional_commands!()
            .split(", ")
            .any(|one| one.eq_ignore_ascii_case(command))
    };
    let commands = subject
        .values
        .groups()
        .tuning
        .disabled_commands
        .iter()
        .enumerate();
    commands
        .filter(|(_, command)| !is_optional(command))
        .map(|(index, command)| {
            Violation::new(format!("tuning.disabledCommands[{index}]"), command)
        })
        .collect()
}

pub(crate) const fn bundled_modules_exist<V: Servers>() -> Rule<V> {
    Rule {
        id: "bundled-modules-exist",
        allowed: "Enabled only on Redis 8.0 or newer",
        hint: "set tuning.bundledModules to Auto, and list the modules of a custom image in tuning.modules",
        check: |subject| {
            let groups = subject.values.groups();
            let wrong = groups.tuning.bundled_modules == BundledModules::Enabled
                && !groups.version.has_bundled_modules();
            let found = format!("Enabled with {}", groups.version.name());
            because(one_if(wrong, "tuning.bundledModules", found), &["version"])
        },
        template: r#"{{- if and (eq (toString .Values.tuning.bundledModules) "Enabled") (not (include "<< chart >>.implied" . | fromYaml).hasBundledModules) }}
tuning.bundledModules|Enabled with {{ .Values.version }}
{{- end }}"#,
        sections: &[""],
        examples: const {
            &[
                accepted(r#"{"version":"Redis 8.0","tuning":{"bundledModules":"Enabled"}}"#),
                refused(
                    r#"{"version":"Valkey 9.1","tuning":{"bundledModules":"Enabled"}}"#,
                    &["tuning.bundledModules"],
                ),
            ]
        },
    }
}

/// The chart passes a check that calls [`invalid_users`].
pub(crate) const fn users_are_valid<V>(check: fn(&Subject<V>) -> Vec<Violation>) -> Rule<V> {
    Rule {
        id: "acl-users-are-valid",
        allowed: "unique names other than default, rules without passwords, and version 6.0 or newer",
        hint: "keep passwords in the Secret, and configure the default user with authentication.source",
        check,
        template: r#"{{- $names := list "default" }}
{{- range $index, $user := .Values.authentication.users }}
{{- if not (include "<< chart >>.implied" $ | fromYaml).hasUsers }}
authentication.users[{{ $index }}]|a user with {{ $.Values.version }}
{{- else if has $user.name $names }}
authentication.users[{{ $index }}].name|{{ $user.name }}
{{- else if regexMatch "(^| )([#!<>]|(nopass|resetpass|reset)( |$))" (lower $user.rules) }}
authentication.users[{{ $index }}].rules|a rule that changes passwords
{{- end }}
{{- $names = append $names $user.name }}
{{- end }}"#,
        sections: &[""],
        examples: const {
            &[
                accepted(
                    r#"{"authentication":{"users":[{"name":"shop","rules":"~a#* resetchannels +get","secretName":"shop"}]}}"#,
                ),
                refused(
                    r#"{"authentication":{"users":[{"name":"a","rules":"on >secret","secretName":"s"},{"name":"a","rules":"+get","secretName":"s"},{"name":"default","rules":"+get","secretName":"s"}]}}"#,
                    &[
                        "authentication.users[0].rules",
                        "authentication.users[1].name",
                        "authentication.users[2].name",
                    ],
                ),
                refused(
                    r#"{"version":"Redis 5.0.6","authentication":{"users":[{"name":"a","rules":"+get","secretName":"s"}]}}"#,
                    &["authentication.users[0]"],
                ),
            ]
        },
    }
}

pub(crate) fn invalid_users(authentication: &Authentication, version: Version) -> Vec<Violation> {
    let changes_passwords = |rule: &str| {
        rule.starts_with(['>', '<', '#', '!']) || ["nopass", "resetpass", "reset"].contains(&rule)
    };
    let (mut names, mut violations) = (vec!["default"], Vec::new());
    for (index, user) in authentication.users.iter().enumerate() {
        let path = format!("authentication.users[{index}]");
        if !version.has_users() {
            violations.push(
                Violation::new(path, format!("a user with {}", version.name())).because("version"),
            );
        } else if names.contains(&user.name.as_str()) {
            violations.push(Violation::new(format!("{path}.name"), &user.name));
        } else if user.rules.to_lowercase().split(' ').any(changes_passwords) {
            violations.push(Violation::new(
                format!("{path}.rules"),
                "a rule that changes passwords",
            ));
        }
        names.push(&user.name);
    }
    violations
}
