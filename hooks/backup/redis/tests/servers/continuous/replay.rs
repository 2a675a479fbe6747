//! Replays with failed commands, large commands, expired keys and full servers.

use std::path::Path;
use std::time::Duration;

use midships_backup_redis::continuous::replay::ReplayOptions;
use midships_backup_redis::restore::OverwritePolicy::{Everything, Never};
use midships_backup_redis::sandbox;

use super::patterns;
use super::recorder::Recorder;
use crate::support::{Server, program, restore, restore_with};

#[test]
#[ignore = "needs redis-server"]
fn a_failed_command_fails_the_replay_and_names_its_keys() {
    let server = Server::start("");
    let recorder = Recorder::start(&[&server], |_| ());
    recorder.settle();
    server.run("RPUSH list a\nMULTI\nSET good 1\nLPOP list\nEXEC\nSET list text");
    server.run(&format!("SET filler {}", "x".repeat(300_000)));
    server.run("SELECT 2\nSET other 1\nRPUSH queue a b\nLPOP queue\nDEL other\nRPUSH other a\nRPUSH late a\nLPOP late\nINCR late");
    let (moment, lacking) = (recorder.settle(), Some("rename-command LPOP other"));

    let refusal = recorder
        .replay_with(&moment, lacking, ReplayOptions::default())
        .err()
        .unwrap();
    let keys = r#"4 recorded commands failed in the replay (INCR, LPOP), so these keys may be wrong: "late" in database 2, "list", "queue" in database 2"#;
    assert_eq!(refusal.why, keys);
    assert!(refusal.remedy.contains("--skip-failed-commands"));

    let (mut choices, target) = (ReplayOptions::default(), Server::start(""));
    choices.skip_failed_commands = true;
    let replayed = recorder.replay_with(&moment, lacking, choices).unwrap();
    assert_eq!(replayed.skipped().unwrap(), keys);
    restore(&replayed.source, &target, Never).unwrap();
    assert_eq!(target.run("MGET good list"), "1 text");
    assert_eq!(recorder.replay(&moment).unwrap().skipped(), None);
}

#[test]
#[ignore = "needs redis-server"]
fn large_commands_are_replayed_in_pieces_in_a_sandbox() {
    let server = Server::start("repl-backlog-size 64mb");
    let recorder = Recorder::start(&[&server], |_| ());
    recorder.settle();
    let items: Vec<_> = (0..1_400).map(|number| format!("{number:0>400}")).collect();
    let (all, most) = (items.join(" "), items[400..].join(" "));
    for command in [
        "LPUSH list",
        "RPUSH list",
        "LPUSHX list",
        "RPUSHX list",
        "SADD set",
        "HSET a",
        "HMSET b",
        "MSET",
        "PFADD count",
    ] {
        assert!(!server.run(&format!("{command} {all}")).starts_with("ERR"));
    }
    server.run(&format!(
        "ZADD scores GT CH {}",
        items
            .iter()
            .map(|item| format!("7 {item}"))
            .collect::<Vec<_>>()
            .join(" ")
    ));
    for command in ["SREM set", "HDEL a", "ZREM scores", "UNLINK"] {
        assert!(
            server
                .run(&format!("{command} {most}"))
                .parse::<u32>()
                .unwrap()
                > 0
        );
    }
    let (moment, socket) = (recorder.settle(), server.directory.path().join("socket"));
    let path = socket.clone();
    std::thread::spawn(move || sandbox::serve(&path, Path::new(&program())));
    let choices = ReplayOptions {
        sandbox: Some(&socket),
        ..ReplayOptions::default()
    };
    // The second server starts after the first has ended.
    for _ in 0..2 {
        let (replayed, target) = (
            recorder.replay_with(&moment, None, choices).unwrap(),
            Server::start(""),
        );
        restore(&replayed.source, &target, Never).unwrap();
        assert_eq!(target.state(), server.state());
    }
}

#[test]
#[ignore = "needs redis-server"]
fn keys_that_have_expired_since_are_counted() {
    let (server, target) = (Server::start(""), Server::start(""));
    let recorder = Recorder::start(&[&server], |_| ());
    recorder.settle();
    server.run("DEBUG SET-ACTIVE-EXPIRE 0\nSET kept 1\nSET session 1 PX 200\nHSET fields a 1\nPEXPIRE fields 200");
    server.run(
        "HSET partly a 1 b 2\nHPEXPIRE partly 200 FIELDS 1 a\nHSET wholly a 1\nPEXPIRE wholly 200",
    );
    if server.run("HPEXPIRE wholly 200 FIELDS 1 a") == "1" {
        server.run("PERSIST wholly");
    }
    let moment = recorder.settle();
    std::thread::sleep(Duration::from_millis(200));
    let (replayed, keys) = (
        recorder.replay(&moment).unwrap(),
        patterns("session wholly"),
    );
    let refusal = restore_with(&replayed.source, &target, Never, |options| {
        options.keys = &keys;
    })
    .unwrap_err();
    assert_eq!(refusal.why, "all 2 matching keys have expired");
    let restored = restore(&replayed.source, &target, Never).unwrap();
    assert_eq!((restored.keys, restored.expired, restored.found), (2, 3, 2));
}

#[test]
#[ignore = "needs redis-server"]
fn a_full_cache_is_restored_to_a_time_and_keeps_its_limit() {
    let server = Server::start("maxmemory 24mb\nmaxmemory-policy allkeys-lru");
    let recorder = Recorder::start(&[&server], |_| ());
    recorder.settle();
    for batch in 0..60 {
        server.lua(&format!(
            "for i = 1, 50 do redis.call('SET', '{batch}:'..i, ('v'):rep(10000)) end"
        ));
        std::thread::sleep(Duration::from_millis(10));
    }
    assert!(server.number("evicted_keys") > 0);
    let replayed = recorder.replay(&recorder.settle()).unwrap();
    let restored = restore(&replayed.source, &server, Everything).unwrap();
    assert_eq!(
        (restored.found, server.number("maxmemory")),
        (restored.keys, 24 << 20)
    );
}
