//! Backup and restore against real servers. Run with `-- --ignored`; `MIDSHIPS_REDIS_SERVER` selects the server program.

#![allow(clippy::unwrap_used, clippy::print_stdout, reason = "test support")]

mod continuous;
mod guards;
mod key_report;
mod large_values;
mod live;
mod property;
mod standby;
mod support;

use std::path::Path;
use std::sync::Mutex;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

use midships_backup::source::RestoreSource;
use midships_backup_redis::drill;
use midships_backup_redis::restore::OverwritePolicy::{Everything, MatchingKeys, Never};
use midships_backup_redis::restore::{Restore, RestoreCheckpoint};
use midships_engine::step::Problem;
use support::{Server, back_up, cluster, in_task, major, plain, program, restore, servers, until};

const EVERY_TYPE: &str = include_str!("../../../rdb/tests/recordings/commands.txt");
const LIBRARY: &str = "#!lua name=lib\nredis.register_function('one', function() return 1 end)";

fn filled(settings: &str) -> Server {
    let server = Server::start(settings);
    server.run(EVERY_TYPE);
    server.run("DEBUG POPULATE 3000\nSETRANGE large 9000000 x");
    let _ = server
        .connect()
        .unwrap()
        .try_call(&["FUNCTION", "LOAD", LIBRARY]);
    server
}

fn backup_of(server: &Server) -> RestoreSource {
    back_up(&[server], Duration::ZERO).unwrap()
}

#[test]
#[ignore = "needs redis-server"]
fn every_type_survives_a_trip_through_two_cluster_sizes() {
    let (first, last) = (
        filled("maxmemory-policy allkeys-lfu\nrdbcompression no"),
        Server::start(""),
    );
    let (two, three) = (cluster(2), cluster(3));
    for (from, to) in [(&first, &two[0]), (&two[1], &three[0]), (&three[2], &last)] {
        let restored = restore(&backup_of(from), to, Never).unwrap();
        assert_eq!(restored.found.to_string(), first.run("DBSIZE"));
    }
    assert_eq!(last.state(), first.state());
    for query in [
        "PEXPIRETIME expiring",
        "XPENDING stream group",
        "XINFO GROUPS stream",
        "HPEXPIRETIME fields FIELDS 2 a b",
    ] {
        assert_eq!(last.run(query), first.run(query));
    }
    assert!(three.iter().all(|node| node.state().1 == first.state().1));
    let drilled =
        in_task(|control| drill::run(control, &backup_of(&three[0]), Path::new(&program())));
    assert_eq!(drilled.unwrap().to_string(), first.run("DBSIZE"));
}

#[test]
#[ignore = "needs redis-server"]
fn a_replica_is_preferred_and_its_settings_are_kept() {
    let master = filled("repl-diskless-sync no");
    master.run("SELECT 9\nSET text other");
    let replica = Server::start(&format!(
        "replicaof 127.0.0.1 {}\nrepl-diskless-sync yes",
        master.port
    ));
    until(|| replica.run("INFO").contains("link_status:up"));
    for (list, role) in [
        (&[&master, &replica][..], "replica"),
        (&[&master], "master"),
        (&[&replica], "replica"),
    ] {
        let (source, target) = (back_up(list, Duration::ZERO).unwrap(), Server::start(""));
        assert_eq!(source.objects[0].details["role"], role);
        restore(&source, &target, Never).unwrap();
        assert_eq!(target.state(), master.state());
        assert!(
            restore(&source, &replica, Everything)
                .unwrap_err()
                .why
                .contains("standby")
        );
    }
    assert!(
        replica
            .run("CONFIG GET repl-diskless-sync-delay")
            .ends_with(" 5")
    );
}

#[test]
#[ignore = "needs redis-server"]
fn sentinel_does_not_take_a_backup_for_a_replica() {
    // Without CONFIG, the backup has to wait for the delay.
    let master = Server::start(
        "repl-diskless-sync yes\nrepl-diskless-sync-delay 3\nrename-command CONFIG \"\"",
    );
    std::thread::scope(|scope| {
        scope.spawn(|| backup_of(&master));
        until(|| master.run("INFO").contains("sync_full:1"));
        let sentinel = Server::start(&format!("sentinel monitor set 127.0.0.1 {} 1", master.port));
        until(|| !sentinel.run("SENTINEL MASTER set").contains("runid  "));
        assert_eq!(sentinel.run("SENTINEL SLAVES set"), "");
    });
}

#[test]
#[ignore = "needs redis-server"]
fn a_write_pause_gives_one_instant_and_an_open_slot_is_refused() {
    let (nodes, target, stop) = (cluster(3), Server::start(""), AtomicBool::new(false));
    let backups: Vec<_> = std::thread::scope(|scope| {
        scope.spawn(|| {
            let mut connections: Vec<_> =
                nodes.iter().map(|node| node.connect().unwrap()).collect();
            while !stop.load(Ordering::Relaxed) {
                for (connection, key) in connections.iter_mut().zip(["b", "c", "a"]) {
                    connection.call(&["INCR", key]).unwrap();
                }
            }
        });
        until(|| nodes[2].run("EXISTS a") == "1");
        let rounds = if major() > 5 { 8 } else { 1 };
        let backups = (0..rounds)
            .map(|_| back_up(&[&nodes[0]], Duration::from_secs(30)))
            .collect();
        stop.store(true, Ordering::Relaxed);
        backups
    });
    for backup in backups {
        if major() == 5 {
            assert!(backup.err().unwrap().why.contains("cannot pause writes"));
            continue;
        }
        let source = backup.unwrap();
        restore(&source, &target, Everything).unwrap();
        let counts: Vec<u64> = target
            .run("MGET a c b")
            .split(' ')
            .map(|it| it.parse().unwrap())
            .collect();
        assert!(
            counts.is_sorted() && counts[2] - counts[0] <= 1,
            "{counts:?}"
        );
        assert!(source.manifest.unwrap().contents.consistent);
    }
    nodes[0].run(&format!(
        "CLUSTER SETSLOT 0 MIGRATING {}",
        nodes[1].run("CLUSTER MYID")
    ));
    assert!(
        back_up(&[&nodes[1]], Duration::ZERO)
            .err()
            .unwrap()
            .why
            .contains("migrating")
    );
}

#[test]
#[ignore = "needs redis-server"]
fn refusals_leave_the_target_unchanged_even_when_it_may_be_flushed() {
    let origin = filled("rdbcompression no");
    origin.run("SELECT 9\nSET a b\nSAVE");
    let path = origin.directory.path().join("dump.rdb");
    let good = std::fs::read(&path).unwrap();
    let mut flipped = good.clone();
    flipped[good.len() / 2] ^= 1;
    let crafted = |body: &[u8]| [b"REDIS0009", body, b"\xff\0\0\0\0\0\0\0\0"].concat();
    for (file, settings, cause) in [
        (&flipped[..], "", "checksum"),
        (&good[..5_000], "", "truncated"),
        (b"REDIS0079\xff", "", "newer"),
        (b"*2\r\n$6\r\nSELECT", "", "not an RDB"),
        (&crafted(b"\x07\x01k\x81testtype\0"), "", "lacks the module"),
        (&crafted(b"\0\x01k\x01a\0\x01k\x01b"), "", "duplicate key"),
        (
            &crafted(b"\xf5\x0e#!lua name=a\n("),
            "",
            "rejects a library",
        ),
        (&good, "databases 4", "database 9"),
        (
            &good,
            "maxmemory 8mb\nmaxmemory-policy allkeys-lru",
            "not enough memory",
        ),
        (&good, "proto-max-bulk-len 2mb", "key \"large\""),
    ] {
        let target = Server::start(settings);
        target.run("SET precious data");
        let before = target.state();
        std::fs::write(&path, file).unwrap();
        let why = restore(&plain(&path), &target, Everything).unwrap_err().why;
        assert!(why.contains(cause), "{cause}: {why}");
        assert_eq!(target.state(), before, "{cause}");
    }
}

#[test]
#[ignore = "needs redis-server"]
fn existing_keys_are_overwritten_only_on_request() {
    let origin = filled("");
    let source = backup_of(&origin);
    for settings in ["", "rename-command FLUSHALL \"\""] {
        let target = Server::start(settings);
        target.run("MSET text mine extra mine\nSELECT 3\nDEBUG POPULATE 2500");
        assert!(
            restore(&source, &target, Never)
                .unwrap_err()
                .why
                .contains("not empty")
        );
        restore(&source, &target, MatchingKeys).unwrap();
        assert_eq!(target.run("MGET text extra"), "hello mine");
        restore(&source, &target, Everything).unwrap();
        assert_eq!(target.state(), origin.state());
    }
}

#[test]
#[ignore = "needs redis-server"]
fn a_resumed_restore_keeps_later_writes_and_replaces_lost_keys() {
    let (origin, target, saved) = (filled(""), Server::start(""), Mutex::new(Vec::new()));
    let source = &backup_of(&origin);
    let save = &|position: &RestoreCheckpoint| -> Result<(), Problem> {
        saved.lock().unwrap().push(position.clone());
        Ok(())
    };
    let run = |target, overwrite, from: Option<&RestoreCheckpoint>| {
        in_task(|control| {
            Restore {
                control,
                servers: &servers(&[target]),
                source,
                overwrite,
                save,
            }
            .run(from.cloned())
        })
        .unwrap()
    };
    run(&target, Everything, None);
    let positions = saved.lock().unwrap().clone();
    target.run("SET text later");
    run(&target, Everything, positions.last());
    assert_eq!(target.run("GET text"), "later");
    run(&target, Never, positions.first());
    assert_eq!(target.run("GETSET text hello"), "later");
    let restarted = Server::start("");
    for (server, position) in [
        (&target, positions.first()),
        (&target, positions.last()),
        (&restarted, positions.last()),
    ] {
        server.run("DEL list");
        run(server, Never, position);
        assert_eq!(server.state(), origin.state());
    }
}

#[test]
#[ignore = "needs redis-server"]
fn expired_keys_and_fields_are_left_out() {
    let (origin, target) = (Server::start(""), Server::start(""));
    origin.run("SET kept 1\nHSET partly a 1 b 2\nHSET wholly a 1\nSET gone 1 PX 900");
    origin.run("HPEXPIRE partly 900 FIELDS 1 a\nHPEXPIRE wholly 900 FIELDS 1 a\nSAVE");
    until(|| origin.run("EXISTS gone") == "0");
    std::thread::sleep(Duration::from_millis(200));
    let restored = restore(
        &plain(&origin.directory.path().join("dump.rdb")),
        &target,
        Never,
    )
    .unwrap();
    assert_eq!(restored.keys + restored.expired, 4);
    until(|| target.state() == origin.state());
}

#[test]
#[ignore = "needs redis-server"]
fn the_memory_estimate_is_near_the_real_use() {
    for command in [
        "'SET','k'..i,('v'):rep(100)",
        "'SETEX','k'..i,9999,'v'",
        "'ZADD','z',i,'m'..i",
        "'HSET','h'..i%9,'f'..i,'value'",
    ] {
        let origin = Server::start("");
        origin
            .connect()
            .unwrap()
            .call(&[
                "EVAL",
                &format!("for i=1,100000 do redis.call({command}) end"),
                "0",
            ])
            .unwrap();
        let used: u64 = origin
            .run("INFO")
            .lines()
            .find_map(|line| line.strip_prefix("used_memory:")?.parse().ok())
            .unwrap();
        let source = backup_of(&origin);
        let target = |percent| Server::start(&format!("maxmemory {}", used * percent / 100));
        let why = restore(&source, &target(90), Never).unwrap_err().why;
        println!("{command}: {used} bytes; {why}");
        assert!(why.contains("are needed"), "{why}");
        restore(&source, &target(150), Never).unwrap();
    }
}

/// `MIDSHIPS_RDB_SAMPLES` names another directory of files, such as `test/dumps` of redis/librdb.
#[test]
#[ignore = "needs redis-server"]
fn each_file_restores_to_what_the_server_loads_from_it() {
    let directory = std::env::var("MIDSHIPS_RDB_SAMPLES")
        .unwrap_or_else(|_| "../rdb/tests/recordings".to_owned());
    let paths = std::fs::read_dir(directory)
        .unwrap()
        .map(|entry| entry.unwrap().path());
    let mut different = Vec::new();
    for path in paths.filter(|path| path.extension().is_some_and(|it| it == "rdb")) {
        let target = Server::start("");
        let empty = target.state();
        let loaded = Server::load("", Some(&path)).map(|server| server.state());
        let result = restore(&plain(&path), &target, Never);
        println!(
            "{}: loaded {}, {result:?}",
            path.display(),
            loaded.is_some()
        );
        // A server rejects any file of another version, but a restore converts what it can.
        let is_foreign = || {
            let format = |path: &Path| {
                midships_rdb::Reader::new(&mut std::fs::File::open(path).unwrap())
                    .unwrap()
                    .format()
            };
            target.run("SAVE");
            !format(&target.directory.path().join("dump.rdb")).reads(format(&path))
        };
        let is_right = match (result, loaded) {
            (Ok(_), Some(state)) => target.state() == state,
            (Ok(restored), None) => is_foreign() && restored.found == restored.keys,
            (Err(_), loaded) => loaded.is_none() && target.state() == empty,
        };
        if !is_right {
            different.push(path);
        }
    }
    assert!(different.is_empty(), "{different:?}");
}

#[test]
#[ignore = "needs redis-server"]
fn a_target_without_an_aof_saves_the_restored_keys() {
    let (origin, target, copy) = (filled(""), Server::start("save 3600 1"), Server::start(""));
    restore(&backup_of(&origin), &target, Never).unwrap();
    restore(
        &plain(&target.directory.path().join("dump.rdb")),
        &copy,
        Never,
    )
    .unwrap();
    assert_eq!(copy.state(), origin.state());
}
