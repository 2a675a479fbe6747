//! Compares `check` and `import` with the server that `MIDSHIPS_REDIS_SERVER` names, by default `redis-server`.

#![cfg(test)]

#[path = "../seeded/mod.rs"]
mod seeded;
mod server;

use std::collections::BTreeSet;
use std::path::Path;
use std::process::Command;

use fastrand::Rng;
use midships_generate::{read_yaml, rejected_directives};
use midships_import::{ImportResult, KeyImportStatus, Options, import};
use midships_model::redis::directives;
use midships_model::redis::rules_of_servers::is_owned;
use seeded::{cases, pick, random, respell};
use serde_json::json;
use server::Server;
use tempfile::TempDir;

type Files = Vec<(String, Vec<u8>)>;

/// Lines that every version accepts. `|` separates alternatives, and `N` stands for a number.
const LINES: &[&str] = &[
    "appendonly yes|appendonly no",
    "appendfsync always|appendfsync everysec|appendfsync no",
    "save 9N 1|save 3N N|save \"\"",
    "save 6N 1000",
    "maxmemory-policy allkeys-lru|maxmemory-policy volatile-lru|maxmemory-policy noeviction",
    "maxmemory 1N0mb|maxmemory 1gb",
    // A short timeout would close the connection of the test on a busy machine.
    "timeout N000|tcp-keepalive N|maxclients 1N|databases N|hz N",
    "loglevel warning|loglevel notice|rdbcompression no|rdbchecksum no|activerehashing no",
    "notify-keyspace-events Ex|notify-keyspace-events \"\"",
    "slowlog-log-slower-than N|slowlog-max-len N|latency-monitor-threshold N|lua-time-limit N",
    "hash-max-ziplist-entries N|hash-max-ziplist-value 1kb|zset-max-ziplist-entries N|list-max-ziplist-size N",
    "repl-backlog-size Nmb|auto-aof-rewrite-min-size Nmb|auto-aof-rewrite-percentage N",
    "slave-read-only no|replica-read-only yes|repl-ping-slave-period N|repl-ping-replica-period N",
    "client-output-buffer-limit replica 256mb 64mb 60|client-output-buffer-limit pubsub Nmb 1mb N|client-output-buffer-limit normal 1Nmb 0 0",
];
/// Lines that need version 7.
const NEWER_LINES: &[&str] = &[
    "busy-reply-threshold N|hash-max-listpack-entries N|list-max-listpack-size N",
    "save 7N 1 2N 5|latency-tracking-info-percentiles 50 9N",
    "client-output-buffer-limit slave 3Nmb 1mb 9 pubsub 0 0 0",
];

/// The settings that the chart fixes for its pods.
const OF_THE_CHART: [&str; 3] = ["dir", "protected-mode", "aof-load-truncated"];

fn written(files: &Files) -> TempDir {
    let directory = tempfile::tempdir().unwrap();
    for (name, bytes) in files {
        let path = directory.path().join(name);
        std::fs::create_dir_all(path.parent().unwrap()).unwrap();
        std::fs::write(path, bytes).unwrap();
    }
    directory
}

fn single(text: &str) -> Files {
    vec![("redis.conf".to_owned(), text.as_bytes().to_vec())]
}

fn imported(files: &Files) -> ImportResult {
    let options = Options {
        source_version: Some(server::version().name().to_owned()),
        ..Options::default()
    };
    import(files, &options).unwrap()
}

/// The `redis.conf` that the chart renders, without the paths of a pod.
fn rendered(imported: &ImportResult) -> Files {
    let directory = written(&vec![(
        "values.yaml".to_owned(),
        imported.values.clone().into_bytes(),
    )]);
    let chart = Path::new(env!("CARGO_MANIFEST_DIR"))
        .join("../../charts")
        .join(imported.report.chart);
    let output = Command::new(
        std::env::var("MIDSHIPS_HELM4").expect("set MIDSHIPS_HELM4 to a Helm program"),
    )
    .args([
        "template",
        "a",
        "--kube-version",
        "1.34.0",
        "--show-only",
        "templates/configuration.yaml",
        "--values",
    ])
    .args([directory.path().join("values.yaml"), chart])
    .output()
    .unwrap();
    assert!(
        output.status.success(),
        "{}",
        String::from_utf8_lossy(&output.stderr)
    );
    let objects = read_yaml(std::str::from_utf8(&output.stdout).unwrap())
        .unwrap()
        .0;
    let text = objects
        .iter()
        .find_map(|object| object["data"]["redis.conf"].as_str())
        .unwrap();
    let is_portable = |line: &&str| {
        !["dir ", "unixsocket", "loadmodule "]
            .iter()
            .any(|name| line.starts_with(name))
    };
    single(
        &text
            .lines()
            .filter(is_portable)
            .collect::<Vec<_>>()
            .join("\n"),
    )
}

/// A main file and the files that it includes, in any order.
fn generated(random: &mut Rng) -> Files {
    let is_new = server::version().number().0 >= 7;
    let choices = [LINES, if is_new { NEWER_LINES } else { &[] }].concat();
    let mut file = |name: &str, fixed: &[&str]| {
        let mut lines: Vec<_> = fixed.iter().map(|line| (*line).to_owned()).collect();
        for _ in 0..random.usize(3..14) {
            let alternatives: Vec<_> = pick(random, &choices).split('|').collect();
            lines.push(pick(random, &alternatives).replace('N', &random.u8(1..10).to_string()));
        }
        random.shuffle(&mut lines);
        let end = pick(random, &["\n", "\r\n", "\n\n  # it's a comment\n"]);
        let lines: Vec<_> = lines
            .iter()
            .map(|line| respell(random, line) + end)
            .collect();
        (name.to_owned(), lines.concat().into_bytes())
    };
    // Before 6.2, a file without `save` turns snapshots off, whereas an import keeps them.
    let mut files = vec![
        file(
            "redis.conf",
            &[
                "save 800 8",
                "protected-mode no",
                "include common.conf",
                if is_new {
                    "include conf.d/*.conf"
                } else {
                    "hz 9"
                },
            ],
        ),
        file("common.conf", &["include inner.conf"]),
        file("inner.conf", &[]),
    ];
    if is_new {
        files.extend([file("conf.d/b.conf", &[]), file("conf.d/a.conf", &[])]);
    }
    random.shuffle(&mut files);
    files
}

#[test]
#[ignore = "needs a Redis server and the Helm that MIDSHIPS_HELM4 names"]
fn a_server_has_the_same_settings_with_the_original_and_the_rendered_file() {
    let mut random = random();
    for _ in 0..cases(10) {
        let files = generated(&mut random);
        let imported = imported(&files);
        let texts: Vec<_> = files
            .iter()
            .map(|(name, bytes)| format!("--- {name}\n{}", String::from_utf8_lossy(bytes)))
            .collect();
        let context = format!("{}\n{}{}", texts.concat(), imported.values, imported.report);
        let [before, after] = [&files, &rendered(&imported)].map(|files| {
            Server::start(written(files).path())
                .expect(&context)
                .configuration()
        });

        let keys = imported.report.keys.iter();
        let mut excused: Vec<_> = OF_THE_CHART.into();
        for key in keys.filter(|key| key.status == KeyImportStatus::Unsupported) {
            assert!(key.note.contains("only one client class"), "{context}");
            excused.push("client-output-buffer-limit");
        }
        if before["appendonly"] == "no" {
            excused.extend([
                "appendfsync",
                "auto-aof-rewrite-min-size",
                "auto-aof-rewrite-percentage",
            ]);
        }
        let points = |text: &str| {
            text.split(' ')
                .collect::<Vec<_>>()
                .chunks(2)
                .map(|pair| pair.join(" "))
                .collect::<BTreeSet<_>>()
        };
        for (name, value) in before
            .iter()
            .filter(|entry| !excused.contains(&entry.0.as_str()))
        {
            match name.as_str() {
                "save" => assert_eq!(points(&after[name]), points(value), "{context}"),
                // The chart always sets a limit.
                "maxmemory" if value == "0" => {}
                _ => assert_eq!(&after[name], value, "{name}\n{context}"),
            }
        }
    }
}

#[test]
#[ignore = "needs a Redis server"]
fn check_refuses_a_directive_exactly_if_the_server_does() {
    // The table has no grammar for these values, or they depend on the machine or on each other.
    const FREE_FORM: [&str; 9] = [
        "array-sparse-kmax",
        "array-sparse-kmin",
        "repl-mptcp",
        "latency-tracking-info-percentiles",
        "locale-collate",
        "oom-score-adj-values",
        "mptcp",
        "proc-title-template",
        "socket-mark-id",
    ];
    const VALUES: [&str; 14] = [
        "yes",
        "NO",
        "0",
        "1",
        "-1",
        "50",
        "007",
        "2mb",
        "3%",
        "\"2\"",
        "\"2",
        "1 2",
        "notice",
        "pubsub 1mb 1mb 9",
    ];
    let mut random = random();
    let version = server::version();
    let names = directives::names().chain(["maxheap", "vm-enabled", "max-memory"]);
    let names: Vec<_> = names
        .filter(|name| !is_owned(name) && !FREE_FORM.contains(name))
        .collect();
    let mut started = 0;
    for _ in 0..cases(60) {
        let (name, value) = (pick(&mut random, &names), pick(&mut random, &VALUES));
        let values = json!({"version": version.name(), "tuning": {"configuration": {name: value}}});
        let findings = rejected_directives("redis", &values.to_string()).unwrap();
        let starts = Server::start(written(&single(&format!("{name} {value}\n"))).path()).is_some();
        started += usize::from(starts);
        // Version 5 does not name the ranges of its numbers, so the table lacks them.
        if starts || version.number().0 > 5 || !directives::is_known(version, name) {
            assert_eq!(findings.is_empty(), starts, "{name} {value}: {findings:?}");
        }
    }
    assert!(started > 0);
}

#[test]
#[ignore = "needs a Redis server"]
fn the_values_admit_no_client_that_the_server_rejects() {
    let mut random = random();
    let rules = [
        "on",
        "on",
        "off",
        ">second",
        "nopass",
        "resetpass",
        "reset",
        "-@all",
    ];
    for _ in 0..cases(15) {
        let mut lines = vec!["protected-mode no".to_owned()];
        if random.bool() {
            lines.push("requirepass first".to_owned());
        }
        if server::version().has_users() {
            let own: Vec<_> = (0..random.usize(1..4))
                .map(|_| pick(&mut random, &rules))
                .collect();
            let line = format!("user default on ~* +@all {}", own.join(" "));
            lines.push(
                pick(
                    &mut random,
                    &[line.as_str(), &line, &line, "aclfile users.acl", "hz 8"],
                )
                .to_owned(),
            );
        }
        random.shuffle(&mut lines);
        let text: String = lines
            .iter()
            .map(|line| respell(&mut random, line) + "\n")
            .collect();
        let imported = imported(&single(&text));
        let mut files = single(&text);
        files.push((
            "users.acl".to_owned(),
            b"user default on >third ~* +@all\n".to_vec(),
        ));
        let directory = written(&files);
        let mut server = Server::start(directory.path()).expect(&text);
        let context = format!("{text}{}", imported.report);
        if imported.values.contains("source: None") {
            assert_eq!(server.ask("SET a b"), "+OK", "{context}");
        }
        for (step, password) in [
            ("the value of requirepass", "first"),
            ("the default user's password", "second"),
        ] {
            if imported.report.steps.iter().any(|one| one.contains(step)) {
                let user = if server::version().has_users() {
                    "default"
                } else {
                    ""
                };
                assert_eq!(
                    server.ask(&format!("AUTH {user} {password}")),
                    "+OK",
                    "{context}"
                );
            }
        }
    }
}
