//! An AOF under changed settings.

use crate::pod::{AOF, NONE, Pod, RDB, encoded, installed};
use crate::{assert_has, assert_lacks};

/// A volume as an older chart left it.
fn with_aof(commands: &[&str]) -> Pod {
    let pod = Pod::new("standalone", AOF);
    pod.put("data/appendonly.aof", encoded(commands));
    pod
}

fn after_start(pod: &mut Pod, settings: &str, commands: &str) -> String {
    pod.declare(&format!("{AOF}\n{settings}"));
    pod.start();
    let reply = pod.ask(commands);
    pod.stop();
    reply
}

#[test]
#[ignore = "needs redis-server"]
fn a_server_does_not_start_without_a_database_that_has_keys() {
    let mut pod = with_aof(&["SET owner zero", "SELECT 9", "SET owner nine"]);
    // First without the record of the last start, then with it.
    for _ in 0..2 {
        pod.declare(&format!("{AOF}\ndatabases 4"));
        assert_has(
            &pod.prepare().unwrap_err(),
            "tuning.databases to at least 10",
        );
        assert_eq!(after_start(&mut pod, "", "SELECT 9\nGET owner"), "nine");
    }
}

#[test]
#[ignore = "needs redis-server"]
fn the_history_of_an_emptied_database_is_not_replayed_into_another() {
    let mut pod = with_aof(&["SET owner zero", "SELECT 9", "SET owner nine", "FLUSHDB"]);
    assert_eq!(after_start(&mut pod, "databases 4", "GET owner"), "zero");
}

#[test]
#[ignore = "needs redis-server"]
fn a_conversion_keeps_high_databases_despite_expired_keys_and_low_maxmemory() {
    let mut pod = with_aof(&[
        "SET old 1",
        "PEXPIREAT old 5",
        "SELECT 20",
        "SET owner twenty",
    ]);
    pod.declare(&format!(
        "{RDB}\ndatabases 32\nmaxmemory 1\nmaxmemory-policy allkeys-lru"
    ));
    pod.prepare().unwrap();
    assert!(
        !pod.has("data/appendonly.aof") && !pod.has("data/appendonlydir/appendonly.aof.manifest")
    );
    assert_eq!(
        after_start(&mut pod, "databases 32", "SELECT 20\nGET owner"),
        "twenty"
    );
}

#[test]
#[ignore = "needs redis-server"]
fn a_command_that_is_now_disabled_is_removed_from_the_aof_once() {
    let mut pod = with_aof(&["SET old 1", "FLUSHDB", "SET owner zero"]);
    let settings = "rename-command FLUSHDB \"\"\nrename-command SAVE \"\"";
    for converts in [true, false] {
        assert_eq!(after_start(&mut pod, settings, "KEYS *"), "owner");
        assert_eq!(pod.log().contains("converting"), converts);
    }
}

#[test]
#[ignore = "needs redis-server"]
fn the_aof_is_kept_if_the_key_counts_differ() {
    let mut pod = with_aof(&["SET owner zero"]);
    let server = installed("server").display().to_string();
    pod.install(
        "redis-server",
        &format!("/bin/rm -f midships-converted.rdb; exec {server} \"$@\""),
    );
    pod.declare(RDB);
    assert_has(&pod.prepare().unwrap_err(), "key counts (db0=1)");
    assert_eq!(after_start(&mut pod, "", "GET owner"), "zero");
}

#[test]
#[ignore = "needs redis-server"]
fn a_file_in_a_newer_format_is_refused_unchanged() {
    let content = b"REDIS0999\xfa\x09redis-ver\x0699.0.1\xff\0\0\0\0\0\0\0\0";
    for (mode, file) in [
        (RDB, "data/dump.rdb"),
        (AOF, "data/dump.rdb"),
        (RDB, "data/appendonly.aof"),
    ] {
        let mut pod = Pod::new("standalone", mode);
        pod.put(file, content);
        assert_has(
            &pod.prepare().unwrap_err(),
            "written by redis 99.0.1 in the format REDIS0999",
        );
        assert_eq!(std::fs::read(pod.path(file)).unwrap(), content);
        assert_lacks(&pod.log(), "converting");
    }
}

#[test]
fn a_server_before_7_does_not_ignore_the_directory_of_an_aof() {
    let mut pod = Pod::of_version("standalone", "6.2.14", AOF);
    pod.put(
        "data/appendonlydir/appendonly.aof.manifest",
        "file a.incr.aof seq 1 type i\n",
    );
    pod.put("data/appendonlydir/a.incr.aof", encoded(&["SET a 1"]));
    assert_has(
        &pod.prepare().unwrap_err(),
        "written by version 7.0 or later",
    );
}

#[test]
fn a_cache_sets_the_files_of_an_earlier_mode_aside() {
    let mut pod = Pod::of_version("standalone", "7.0.15", NONE);
    pod.put("data/dump.rdb", "keys");
    pod.put("data/midships-has-rdb", "");
    pod.prepare().unwrap();
    let log = pod.log();
    let (_, kept) = log.split_once("kept /data/dump.rdb as /").unwrap();
    assert_eq!(pod.read(kept.lines().next().unwrap()), "keys");
    assert!(!pod.has("data/dump.rdb"));
}
