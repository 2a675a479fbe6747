//! The checks that keep a restore from losing data or reporting a false success.

use std::fs;
use std::path::Path;
use std::process::Command;
use std::time::Duration;

use midships_backup_redis::restore::OverwritePolicy::{Everything, MatchingKeys, Never};
use midships_backup_redis::{drill, gate};
use midships_engine::step::Problem;

use crate::support::{
    Server, in_task, major, plain, program, restore, restore_with, servers, until,
};
use crate::{backup_of, filled};

#[test]
#[ignore = "needs redis-server"]
fn a_file_that_lacks_the_writes_of_an_aof_is_refused() {
    let (origin, target) = (
        Server::start("appendonly yes\nappendfsync always"),
        Server::start(""),
    );
    let (data, copies) = (origin.directory.path(), target.directory.path());
    origin.run("SET early 1\nSAVE");
    std::thread::sleep(Duration::from_millis(50));
    origin.run("SET late 1");
    let snapshot = fs::read(data.join("dump.rdb")).unwrap();
    fs::write(
        copies.join("joined"),
        [&snapshot[..], b"*2\r\n$4\r\nINCR\r\n$1\r\na\r\n"].concat(),
    )
    .unwrap();
    let mut paths = vec![data.join("dump.rdb"), copies.join("joined")];
    let base = data.join("appendonlydir/appendonly.aof.1.base.rdb");
    if major() >= 7 {
        fs::copy(&base, copies.join("renamed.rdb")).unwrap();
        paths.extend([base, copies.join("renamed.rdb")]);
    }
    for path in paths {
        let problem = restore(&plain(&path), &target, Never).unwrap_err();
        assert!(problem.remedy.contains("--rdb complete.rdb"), "{problem:?}");
        assert_eq!(target.run("DBSIZE"), "0");
    }
    origin.run("SAVE\nCONFIG SET repl-diskless-sync-delay 0");
    let piped = Command::new("redis-cli")
        .args(["-p", &origin.port.to_string(), "--rdb", "-"])
        .output()
        .unwrap();
    fs::write(copies.join("piped.rdb"), piped.stdout).unwrap();
    for path in [data.join("dump.rdb"), copies.join("piped.rdb")] {
        assert_eq!(
            restore(&plain(&path), &target, Everything).unwrap().found,
            2
        );
    }
}

#[test]
#[ignore = "needs redis-server"]
fn a_high_estimate_does_not_block_data_that_fits() {
    let origin = Server::start("");
    origin.lua("for i = 1, 130000 do redis.call('INCR', 'hits:'..i) end");
    origin.run("SAVE");
    let target = Server::start(&format!(
        "maxmemory {}",
        origin.number("used_memory") * 11 / 10
    ));
    let (backup, file) = (
        backup_of(&origin),
        plain(&origin.directory.path().join("dump.rdb")),
    );
    restore(&file, &target, Never).unwrap();
    restore(&backup, &target, Everything).unwrap();
    assert!(
        restore(&backup, &target, MatchingKeys)
            .unwrap_err()
            .remedy
            .contains("skipMemoryCheck")
    );
    restore_with(&backup, &target, MatchingKeys, |options| {
        options.skip_memory_check = true;
    })
    .unwrap();
    assert_eq!(target.state(), origin.state());
}

#[test]
#[ignore = "needs redis-server"]
fn the_drill_has_the_limits_of_the_release() {
    let origin = filled("");
    origin.run("SELECT 9\nSET a b");
    let source = backup_of(&origin);
    let drill = |settings| {
        in_task(|control| {
            drill::run_for(
                control,
                &source,
                Path::new(&program()),
                Some(drill::RestoreDrillTarget::new(settings, 1)),
            )
        })
    };
    drill("dir /absent\nmaxmemory 30mb").unwrap();
    for (settings, cause) in [
        ("maxmemory 5mb", "not enough memory"),
        ("databases 2", "database 9"),
        ("proto-max-bulk-len 2mb", "large"),
    ] {
        assert!(
            drill(settings).unwrap_err().why.contains(cause),
            "{settings}"
        );
    }
}

#[test]
#[ignore = "needs redis-server"]
fn nothing_is_overwritten_unless_the_backup_before_it_succeeds() {
    let (origin, target) = (filled(""), Server::start(""));
    let source = backup_of(&origin);
    let failing = || Err(Problem::new("store", "down", "retry"));
    let run = |overwrite| {
        restore_with(&source, &target, overwrite, |options| {
            options.before_overwrite = Some(&failing);
        })
    };
    // An empty target needs no backup.
    run(Everything).unwrap();
    for overwrite in [MatchingKeys, Everything] {
        target.run("SET text newer");
        assert_eq!(run(overwrite).unwrap_err().why, "down");
        assert_eq!(target.run("GET text"), "newer");
    }
}

#[test]
#[ignore = "needs redis-server"]
fn clients_are_kept_out_until_the_restore_has_finished() {
    if major() < 6 {
        return;
    }
    // The users with which the pod program starts a server that awaits its restore.
    let target = Server::start(&format!(
        "user default on nopass +@all resetkeys\nuser midships-restore on #{} ~* +@all",
        "0".repeat(64)
    ));
    let origin = filled("");
    let is_closed = || target.run("SET heartbeat 1").starts_with("NOPERM");
    assert!(is_closed());
    restore(&backup_of(&origin), &target, Never).unwrap();
    assert!(is_closed());
    std::thread::scope(|scope| {
        let opening =
            scope.spawn(|| in_task(|control| gate::open(control, &servers(&[&target]))).unwrap());
        until(|| target.run("ACL USERS") == "default");
        // The pod admits clients once that user is gone, and the Job waits for it.
        std::thread::sleep(Duration::from_millis(300));
        assert!(is_closed() && !opening.is_finished());
        target.run("ACL SETUSER default allkeys");
    });
    assert_eq!(target.state(), origin.state());
}

#[test]
#[ignore = "needs redis-server"]
fn a_cache_that_turns_out_too_small_fails_the_restore_and_keeps_its_limit() {
    let (origin, target) = (
        Server::start(""),
        Server::start("maxmemory 10mb\nmaxmemory-policy allkeys-lru"),
    );
    for keys in [1_100, 3_000] {
        origin.run(&format!("DEBUG POPULATE {keys} key 10000"));
        let result = restore_with(&backup_of(&origin), &target, Everything, |options| {
            options.skip_memory_check = true;
        });
        assert!(
            result.unwrap_err().why.contains("not enough memory"),
            "{keys}"
        );
        assert_eq!(target.number("maxmemory"), 10 << 20, "{keys}");
    }
}
