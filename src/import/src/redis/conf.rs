//! `redis.conf` directives and server flags.

use midships_model::redis::settings;

use crate::directives::{self, TEMPLATED, unquoted};
use crate::kubernetes::service::FIXED_PORTS;
use crate::prelude::*;
use crate::table::apply_named;
use crate::units::{mebibytes, quantity, size};

const LIMIT: &str = "server.resources.limits.memory";
const MANAGED: &str = "the chart manages this directive";

/// Directives without a row go to the field that the model names for them, or else to `tuning.configuration`.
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
    (
        "client-output-buffer-limit",
        With(
            buffer_limit,
            "tuning.configuration/client-output-buffer-limit",
        ),
    ),
    ("requirepass", With(super::security::password, "")),
    ("user", With(super::security::user, "")),
    ("bind", With(bind, "")),
    (
        "aclfile",
        Unsupported("declare ACL users in authentication.users, with passwords from Secrets"),
    ),
    ("replicaof", Unsupported("use replication.role: Standby")),
    (
        "include",
        Unsupported("the included file is not in the input"),
    ),
    ("port", Only("6379", FIXED_PORTS)),
    (
        "aof-load-truncated aof-use-rdb-preamble",
        Only("yes", MANAGED),
    ),
    ("replica-priority", Only("100", MANAGED)),
    (
        "protected-mode dir dbfilename appendfilename appenddirname daemonize supervised pidfile logfile always-show-logo \
      masterauth primaryauth cluster-enabled cluster-config-file cluster-announce-* replica-announce-*",
        NotNeeded(MANAGED),
    ),
];

/// The directives of a server, in the order in which it reads them.
#[derive(Default)]
pub(super) struct Conf(Vec<(String, Key)>);

impl Conf {
    pub fn push(&mut self, name: &str, key: Key) {
        let name = name.to_ascii_lowercase().replace("slave", "replica");
        let name = if is_one_of(&name, "hash-* zset-* list-*") {
            name.replace("listpack", "ziplist")
        } else {
            name
        };
        self.0.push((name, key));
    }

    /// Adds configuration text, or a list of lines.
    pub fn text(&mut self, key: &Key) {
        for directive in directives::parse(key, &[' ', '\t']) {
            if directive.is_templated {
                directive.key.unsupported(TEMPLATED);
            } else {
                self.push(&directive.name, directive.key);
            }
        }
    }

    /// Adds lines that an operator applies with `CONFIG SET`, where each `save` replaces the earlier save points.
    pub fn dynamic(&mut self, key: &Key) {
        for directive in directives::parse(key, &[' ', '\t']) {
            if directive.name == "save" {
                self.take("save")
                    .iter()
                    .for_each(|key| key.not_needed("overridden by a later directive"));
            }
            self.push(&directive.name, directive.key);
        }
    }

    /// Adds flags. A flag and its value can be one list item or several.
    pub fn flags(&mut self, key: &Key) {
        let items = if key.value().is_string() {
            vec![key.clone()]
        } else {
            key.items()
        };
        for group in items.chunk_by(|_, next| !next.text().starts_with("--")) {
            let line = group.iter().map(Key::text).collect::<Vec<_>>().join(" ");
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

    fn take(&mut self, name: &str) -> Vec<Key> {
        self.0
            .extract_if(.., |directive| directive.0 == name)
            .map(|directive| directive.1)
            .collect()
    }

    pub fn take_last(&mut self, name: &str) -> Key {
        let mut keys = self.take(name);
        let last = keys.pop().unwrap_or_default();
        for key in keys {
            key.not_needed("overridden by a later directive");
        }
        last
    }

    /// Maps the directives. Resources and storage must be mapped first.
    pub fn apply(mut self, draft: &mut Draft) {
        self.persistence(draft);
        memory(draft, &self.take_last("maxmemory"));
        match draft.chart {
            "redis-sentinel" => draft.assume(
                "servers.minReplicas",
                0,
                "as in the source; 1 limits write loss in a network partition",
            ),
            // The server's own default. A source with another one passes it as a directive.
            "redis-cluster" => draft.assume("shards.requireFullCoverage", true, ""),
            _ => {}
        }
        for (name, key) in &self.0 {
            if apply_named(draft, name, key, DIRECTIVES) {
                continue;
            }
            let (field, text) = (settings::field(name), key.text());
            if field.starts_with("tuning.configuration.") {
                draft.set(
                    &format!("tuning.configuration/{name}"),
                    if text.len() > 2 && !text.contains(' ') {
                        unquoted(&text)
                    } else {
                        &text
                    },
                    key,
                );
            } else if draft.default_of(&field).is_string() {
                draft.set(&field, unquoted(&text), key);
            } else {
                draft.copy(&field, key);
            }
        }
    }

    fn persistence(&mut self, draft: &mut Draft) {
        let (append_only, saves) = (self.take_last("appendonly"), self.take("save"));
        let mut points: Vec<(Value, &Key)> = Vec::new();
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
                    .for_each(|point| point.1.not_needed("overridden by a later directive"));
                key.mapped("persistence.mode");
            }
            points.extend(
                numbers
                    .chunks(2)
                    .map(|pair| (json!({"seconds": pair[0], "changes": pair[1]}), key)),
            );
        }
        let has_aof = Key::implied(unquoted(&append_only.text()))
            .boolean()
            .unwrap_or_else(|| append_only.switch(!append_only.is_empty()));
        let mode = match (has_aof, has_snapshots) {
            (true, true) => "Both",
            (true, false) => "AppendOnly",
            (false, true) => "Snapshots",
            (false, false) => "None",
        };
        draft.set("persistence.mode", mode, &append_only);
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

/// The chart derives `maxmemory` from the memory limit. The result is never below the source's.
fn memory(draft: &mut Draft, key: &Key) {
    let limit = draft
        .assigned(LIMIT)
        .and_then(|limit| mebibytes(&limit.value));
    let wanted = size(unquoted(&key.text()), &["b"]);
    if wanted.is_none() {
        key.unsupported("expected a size such as 512mb");
    }
    let Some(wanted) = wanted.filter(|wanted| *wanted > 0) else {
        key.changed("the chart always sets maxmemory, from memory.percent");
        if draft.assigned("memory.percent").is_none() || limit.is_none() {
            let missing = if limit.is_some() {
                "maxmemory"
            } else {
                "maxmemory and no memory limit"
            };
            draft.step(format!("Compare used_memory_peak in the source's INFO with {LIMIT}. The source has no {missing}; \
                the chart evicts keys or rejects writes at 60% of the limit (75% without persistence), or earlier on a small volume."));
        }
        return;
    };
    let limit = limit
        .filter(|limit| wanted * 10 <= limit * 9 && wanted + 32 <= *limit)
        .unwrap_or_else(|| {
            let request = draft
                .assigned("server.resources.requests.memory")
                .and_then(|request| mebibytes(&request.value));
            let limit = (wanted * 2).max(128).max(request.unwrap_or(0));
            draft.adjust(
                LIMIT,
                quantity(limit),
                &format!(
                    "set to {}, to hold maxmemory and the overhead of a save",
                    quantity(limit)
                ),
            );
            limit
        });
    let percent = (wanted * 100).div_ceil(limit);
    let result = limit * percent / 100;
    let note = if result == wanted {
        String::new()
    } else {
        format!("rounded up to {percent}% of the memory limit, {result} MB")
    };
    draft.change("memory.percent", percent, key, &note);
}

fn bind(_: &mut Draft, key: &Key, _: &str) {
    if key.text().split(' ').any(|address| {
        is_one_of(address.trim_start_matches('-'), "0.0.0.0 ::") || address.ends_with('*')
    }) {
        key.not_needed(MANAGED);
    }
    key.changed(
        "the server listens on all addresses of its pod; limit access with networkPolicy.clients",
    );
}

fn lazy_freeing(draft: &mut Draft, key: &Key, field: &str) {
    draft.change(
        field,
        key.switch(true),
        key,
        "one field sets all lazyfree directives",
    );
}

fn megabytes(draft: &mut Draft, key: &Key, field: &str) {
    if let Some(megabytes) = size(&key.text(), &["b"]) {
        draft.set(field, megabytes, key);
    }
}

pub(super) fn rename_command(draft: &mut Draft, key: &Key, from: &str, to: &str) {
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

fn rename(draft: &mut Draft, key: &Key, _: &str) {
    if let Some((from, to)) = key.text().split_once(' ') {
        rename_command(draft, key, unquoted(from), unquoted(to.trim()));
    }
}

fn module(draft: &mut Draft, key: &Key, _: &str) {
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

/// The directive is repeated for each client class, but the chart has one entry.
fn buffer_limit(draft: &mut Draft, key: &Key, field: &str) {
    let joined = format!(
        "{} {}",
        draft.get(field).as_str().unwrap_or_default(),
        unquoted(&key.text())
    );
    draft.set(field, "", key);
    for assignment in draft
        .assignments
        .iter_mut()
        .filter(|one| one.field == field)
    {
        assignment.value = joined.trim().into();
    }
}
