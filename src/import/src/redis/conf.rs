//! `redis.conf` directives and server flags.

use midships_model::redis::directives::{self as known, amount, join, split};
use midships_model::redis::settings;
use midships_model::redis::version::Version;
use serde::Deserialize;

use super::accounts::{self, words};
use super::limits::{BUFFER_LIMIT, buffer_limits, memory};
use crate::deployment::NOT_IN_INPUT;
use crate::directives::{self, Directive, TEMPLATED, unquoted};
use crate::kubernetes::service::FIXED_PORTS;
use crate::prelude::*;
use crate::table::apply_named;
use crate::units::size;

pub(super) const MANAGED: &str = "the chart manages this directive";

const OVERRIDDEN: &str = "overridden by a later directive";
/// The directives that accumulate when repeated. For the others, the last line wins.
const REPEATABLE: &str = "include loadmodule rename-command";
/// Markers around the directives of an included file. They cannot collide with a directive name.
pub(super) const BEGIN_INCLUDE: &str = "(begin)";
pub(super) const END_INCLUDE: &str = "(end)";
/// Newer directive names, each with the original name that the chart uses.
const ALIASES: [(&str, &str); 5] = [
    ("busy-reply-threshold", "lua-time-limit"),
    (
        "commandlog-execution-slower-than",
        "slowlog-log-slower-than",
    ),
    ("commandlog-slow-execution-max-len", "slowlog-max-len"),
    ("primaryauth", "masterauth"),
    ("primaryuser", "masteruser"),
];

/// The mapping table for `redis.conf`. A directive that it does not list goes to the chart's
/// dedicated field for that directive if there is one, or else to `tuning.configuration`.
const DIRECTIVES: Table = &[
    (
        "appendfsync",
        Choice(
            "persistence.flush",
            &[
                ("always", "Always"),
                ("everysec", "EverySecond"),
                ("no", "Never"),
            ],
        ),
    ),
    (
        "auto-aof-rewrite-min-size",
        With(megabytes, "persistence.rewriteLeastMegabytes"),
    ),
    (
        "lazyfree-* replica-lazy-flush",
        With(lazy_freeing, "tuning.lazyFreeing"),
    ),
    ("databases", To("tuning.databases")),
    ("io-threads", To("tuning.threads")),
    ("rename-command", With(rename, "")),
    ("loadmodule", With(module, "")),
    ("bind", With(bind, "")),
    ("replicaof", With(replica, "")),
    ("include", With(include, "")),
    (
        "locale-collate",
        Only(
            "\"\" C POSIX C.UTF-8 C.utf8",
            "the server does not start with a locale that its image lacks",
        ),
    ),
    ("port", Only("6379", FIXED_PORTS)),
    (
        "aof-load-truncated aof-use-rdb-preamble",
        Only("yes", MANAGED),
    ),
    ("replica-priority", Only("100", MANAGED)),
    (
        "protected-mode dir dbfilename appendfilename appenddirname daemonize supervised pidfile logfile always-show-logo \
      masterauth cluster-enabled cluster-config-file cluster-announce-* replica-announce-*",
        NotNeeded(MANAGED),
    ),
];

/// The directives of a server, in the order in which it reads them.
#[derive(Default)]
pub(super) struct RedisConfig(Vec<(String, InputKey)>);

impl RedisConfig {
    /// Adds a directive, with its name and value normalized.
    pub(crate) fn push(&mut self, name: &str, key: InputKey) {
        let name = name
            .to_ascii_lowercase()
            .replace("slave", "replica")
            .replace('_', "-");
        let name = match ALIASES.iter().find(|alias| alias.0 == name) {
            Some(alias) => alias.1.to_owned(),
            None if is_one_of(&name, "hash-* zset-* list-*") => name.replace("listpack", "ziplist"),
            None => name,
        };
        let text = key.text();
        let mut spelled = split(&text).map_or_else(|| text.clone(), |words| join(&words));
        if known::has_choices(&name) {
            spelled.make_ascii_lowercase();
        }
        let key = if spelled == text {
            key
        } else {
            key.parsed(spelled.into())
        };
        self.0.push((name, key));
    }

    /// Adds configuration text, or a list of lines.
    pub(crate) fn text(&mut self, key: &InputKey) {
        for directive in directives::parse(key, &[' ', '\t']) {
            self.line(directive);
        }
    }

    pub(crate) fn line(&mut self, directive: Directive) {
        if directive.is_templated {
            directive.key.unsupported(TEMPLATED);
        } else {
            self.push(&directive.name, directive.key);
        }
    }

    pub(crate) fn names(&self) -> impl Iterator<Item = &str> {
        self.0.iter().map(|directive| directive.0.as_str())
    }

    /// Adds lines that an operator applies with `CONFIG SET`, where each `save` replaces the earlier save points.
    pub(crate) fn dynamic(&mut self, key: &InputKey) {
        for directive in directives::parse(key, &[' ', '\t']) {
            if directive.name.eq_ignore_ascii_case("save") {
                self.take("save")
                    .iter()
                    .for_each(|key| key.not_needed(OVERRIDDEN));
            }
            self.push(&directive.name, directive.key);
        }
    }

    /// Adds flags. A flag and its value can be one list item or several.
    pub(crate) fn flags(&mut self, key: &InputKey) {
        let items = if key.value().is_string() {
            vec![key.clone()]
        } else {
            key.items()
        };
        for group in items.chunk_by(|_, next| !next.text().starts_with("--")) {
            let line = group
                .iter()
                .map(InputKey::text)
                .collect::<Vec<_>>()
                .join(" ");
            let Some(line) = line.strip_prefix("--") else {
                continue;
            };
            // A quoted value, such as a password, can itself contain ` --`.
            let mut is_quoted = false;
            let words: Vec<_> = line.split(" --").collect();
            let flags = words.split_inclusive(|word| {
                is_quoted ^= word.matches(['"', '\'']).count() % 2 == 1;
                !is_quoted
            });
            for flag in flags.map(|words| words.join(" --")) {
                let (name, value) = flag.split_once([' ', '=']).unwrap_or((&flag, ""));
                self.push(name, group[0].part(name, value.trim()));
            }
            for value in &group[1..] {
                value.not_needed("reported with its flag");
            }
        }
    }

    fn take(&mut self, name: &str) -> Vec<InputKey> {
        self.0
            .extract_if(.., |directive| directive.0 == name)
            .map(|directive| directive.1)
            .collect()
    }

    pub(crate) fn take_last(&mut self, name: &str) -> InputKey {
        let mut keys = self.take(name);
        let last = keys.pop().unwrap_or_default();
        // Do not report the effective line as overridden by itself. It appears twice if its file is
        // included twice.
        for key in keys.iter().filter(|key| !key.is_same(&last)) {
            key.not_needed(OVERRIDDEN);
        }
        last
    }

    /// Drops the `requirepass` lines that have been added so far, because the password setting of the imported chart
    /// overrides them.
    pub(crate) fn prefer_chart_password(&mut self) {
        for key in self.take("requirepass") {
            key.not_needed("the password of the source's chart takes precedence");
        }
    }

    /// The arguments of the most recently added directive with this name.
    pub(crate) fn last_words(&self, name: &str) -> Option<Vec<String>> {
        let last = self.0.iter().rfind(|one| one.0 == name);
        last.map(|one| words(&one.1))
    }

    /// Whether the most recently added `requirepass` directive sets this password.
    pub(crate) fn requires(&self, password: &str) -> bool {
        self.last_words("requirepass")
            .is_some_and(|words| words == [password])
    }

    /// Maps the directives. Resources and storage must be mapped first.
    pub(crate) fn apply(mut self, draft: &mut ValuesDraft) {
        let version = Version::deserialize(draft.get("version")).unwrap_or(Version::DEFAULT);
        self.persistence(draft, version);
        let (password, file) = (self.take_last("requirepass"), self.take_last("aclfile"));
        accounts::import(draft, &password, &self.take("user"), &file);
        buffer_limits(draft, version, &self.take(BUFFER_LIMIT));
        memory(draft, &self.take_last("maxmemory"));
        match draft.chart {
            "redis-sentinel" => draft.assume(
                "servers.minReplicas",
                0,
                "as in the source; 1 limits write loss in a network partition",
            ),
            // Redis requires full slot coverage by default. If the input sets the directive, that
            // overrides this value.
            "redis-cluster" => draft.assume("shards.requireFullCoverage", true, ""),
            _ => {}
        }
        while let Some((name, key)) = self.0.first().cloned() {
            let key = if is_one_of(&name, REPEATABLE) {
                self.0.remove(0);
                key
            } else {
                self.take_last(&name)
            };
            if !apply_named(draft, &name, &key, DIRECTIVES) {
                setting(draft, &name, &key);
            }
        }
    }

    /// Removes all `save` lines, and returns those that take effect. `save` lines normally
    /// accumulate, but when files are included, some of them discard all earlier ones.
    ///
    /// In Redis 6.2, the first `save` of each file discards the earlier ones. From 7.0, every
    /// `save` after the end of an included file does so, and so does the first of the other `save`
    /// lines.
    fn take_saves(&mut self, version: Version) -> Vec<InputKey> {
        let is_listed = |name: &str| ["save", BEGIN_INCLUDE, END_INCLUDE].contains(&name);
        let (mut saves, mut dropped) = (Vec::new(), Vec::new());
        let (mut is_first_in_file, mut parents) = (true, Vec::new());
        let (mut is_first, mut is_after_include) = (true, false);
        for (name, key) in self.0.extract_if(.., |directive| is_listed(&directive.0)) {
            match name.as_str() {
                BEGIN_INCLUDE => {
                    parents.push(std::mem::replace(&mut is_first_in_file, true));
                    is_after_include = false;
                }
                END_INCLUDE => {
                    is_first_in_file = parents.pop().unwrap_or_default();
                    is_after_include = true;
                }
                _ => {
                    let replaces = if version.number().0 >= 7 {
                        is_after_include || std::mem::take(&mut is_first)
                    } else {
                        std::mem::take(&mut is_first_in_file) && version == Version::Redis6_2
                    };
                    if replaces {
                        dropped.append(&mut saves);
                    }
                    saves.push(key);
                }
            }
        }
        for key in dropped
            .iter()
            .filter(|key| !saves.iter().any(|kept: &InputKey| kept.is_same(key)))
        {
            key.not_needed(
                "with included files, the server lets a later save line replace this one",
            );
        }
        saves
    }

    fn persistence(&mut self, draft: &mut ValuesDraft, version: Version) {
        let (append_only, saves) = (self.take_last("appendonly"), self.take_saves(version));
        let mut points: Vec<(Value, &InputKey)> = Vec::new();
        // Without any `save` directive, Redis takes snapshots at the same intervals as the chart.
        let mut has_snapshots = true;
        for key in &saves {
            let numbers: Result<Vec<u32>, _> = unquoted(&key.text())
                .split_whitespace()
                .map(str::parse)
                .collect();
            let Some(numbers) = numbers
                .ok()
                .filter(|numbers| numbers.len().is_multiple_of(2))
            else {
                key.unsupported("expected pairs of seconds and changes");
                continue;
            };
            has_snapshots = !numbers.is_empty();
            if !has_snapshots {
                points
                    .drain(..)
                    .for_each(|point| point.1.not_needed(OVERRIDDEN));
                key.mapped("persistence.mode");
            }
            points.extend(
                numbers
                    .chunks(2)
                    .map(|pair| (json!({"seconds": pair[0], "changes": pair[1]}), key)),
            );
        }
        let has_aof = append_only.switch(!append_only.is_empty());
        let mode = match (has_aof, has_snapshots) {
            (true, true) => "Both",
            (true, false) => "AppendOnly",
            (false, true) => "Snapshots",
            (false, false) => "None",
        };
        draft.set("persistence.mode", mode, &append_only);
        if has_aof && draft.chart == "redis" && self.last_words("appendfsync").is_none() {
            draft.assume(
                "persistence.flush",
                "EverySecond",
                "as in the source; with Always, a power loss costs no acknowledged write",
            );
        }
        for (point, key) in points {
            draft.set("persistence.savePoints[]", point, key);
        }
        if mode == "None"
            && draft.chart == "redis"
            && draft.get("persistence.storage.mode") != "EmptyDir"
        {
            draft.adjust(
                "persistence.storage.mode",
                "EmptyDir",
                "the source writes neither RDB nor AOF, so no PVC is needed",
            );
        }
    }
}

/// Maps a `redis.conf` directive to the chart's dedicated field for it.
fn setting(draft: &mut ValuesDraft, name: &str, key: &InputKey) {
    let (field, text) = (settings::field(name), key.text());
    let default = draft.default_of(&field);
    if field.starts_with("tuning.configuration.") {
        draft.set(&format!("tuning.configuration/{name}"), text, key);
    } else if default.is_string() {
        draft.set(&field, unquoted(&text), key);
    } else if let Some(number) = amount(&text).and_then(|number| i64::try_from(number).ok())
        && default.is_number()
    {
        draft.set(&field, number, key);
    } else {
        draft.copy(&field, key);
    }
}

pub(super) fn replica(_: &mut ValuesDraft, key: &InputKey, _: &str) {
    if key.text().eq_ignore_ascii_case("no one") {
        key.not_needed("the source is a master");
    }
    key.unsupported("the values describe a writable master; to keep following the source's master, use replication.role: Standby");
}

fn include(_: &mut ValuesDraft, key: &InputKey, _: &str) {
    key.unsupported(&format!("the included file is {NOT_IN_INPUT}"));
}

fn bind(_: &mut ValuesDraft, key: &InputKey, _: &str) {
    if key.text().split(' ').any(|address| {
        is_one_of(address.trim_start_matches('-'), "0.0.0.0 ::") || address.ends_with('*')
    }) {
        key.not_needed(MANAGED);
    }
    key.changed(
        "the server listens on all addresses of its pod; limit access with networkPolicy.clients",
    );
}

fn lazy_freeing(draft: &mut ValuesDraft, key: &InputKey, field: &str) {
    draft.change(
        field,
        key.switch(true),
        key,
        "one field sets all lazyfree directives",
    );
}

fn megabytes(draft: &mut ValuesDraft, key: &InputKey, field: &str) {
    if let Some(megabytes) = size(&key.text(), &["b"]) {
        let is_exact = amount(&key.text()) == Some(i128::from(megabytes) << 20);
        draft.change(
            field,
            megabytes,
            key,
            if is_exact {
                ""
            } else {
                "rounded up to whole megabytes"
            },
        );
    }
}

pub(super) fn rename_command(draft: &mut ValuesDraft, key: &InputKey, from: &str, to: &str) {
    if to.is_empty() {
        draft.set(
            "tuning.disabledCommands[]",
            from.trim().to_ascii_uppercase(),
            key,
        );
    }
    key.unsupported(
        "commands can be disabled but not renamed; restrict them with authentication.users",
    );
}

fn rename(draft: &mut ValuesDraft, key: &InputKey, _: &str) {
    if let [from, to] = &words(key)[..] {
        rename_command(draft, key, from, to);
    }
}

fn module(draft: &mut ValuesDraft, key: &InputKey, _: &str) {
    if is_one_of(
        &key.text(),
        "*/redisbloom.so */redisearch.so */rejson.so */redistimeseries.so",
    ) {
        draft.change(
            "tuning.bundledModules",
            "Enabled",
            key,
            "loads all modules of the official image",
        );
    } else if draft.assigned("server.image.repository").is_some() {
        draft.set("tuning.modules[]", key.text(), key);
    }
    key.unsupported("the official image lacks this module; set server.image and tuning.modules");
}
