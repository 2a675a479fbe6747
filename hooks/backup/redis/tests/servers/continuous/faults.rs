//! What the recorder does to the servers, and what outages, damage and retention do to a recording.

use std::time::{Duration, Instant};

use jiff::Timestamp;
use midships_backup::continuous::{RecordingDirectory, shown};
use midships_backup::retention::Retention;
use midships_backup_redis::backup;
use midships_backup_redis::continuous::point::RecoveryTarget;
use midships_backup_redis::continuous::recorder::RecorderEnvironment;

use super::recorder::{Recorder, replicated};
use crate::support::{Server, in_task, servers, until};

#[test]
#[ignore = "needs redis-server"]
fn a_master_never_counts_the_recorder_as_a_replica() {
    let mut list = replicated(1, "");
    let recorder = Recorder::start(&list.iter().collect::<Vec<_>>(), |_| ());
    recorder.settle();
    assert_eq!(list[0].number("connected_slaves"), 1);
    list.pop();
    list[0].run("SET key 1");
    recorder.settle();
    assert_eq!(list[0].run("SET key 2\nWAIT 1 1200"), "0");
    list[0].run("CONFIG SET min-replicas-to-write 1");
    until(|| list[0].run("SET key 3").starts_with("NOREPLICAS"));
    std::thread::sleep(Duration::from_secs(1));
    assert_eq!(list[0].number("connected_slaves"), 0);
    drop(recorder);

    // A standby belongs to another release, so the recorder has only the master's address.
    let list = replicated(1, "");
    let recorder = Recorder::start(&[&list[0]], |_| ());
    recorder.settle();
    assert_eq!(list[0].run("SET key 1\nWAIT 2 1200"), "1");
}

#[test]
#[ignore = "needs redis-server"]
fn an_outage_is_buffered_up_to_the_bound_and_then_leaves_a_gap() {
    let server = Server::start("");
    let recorder = Recorder::start(&[&server], |settings| settings.buffer_bytes = 300_000);
    recorder.settle();
    recorder.set_store("down");
    server.run("SET buffered 1");
    until(|| {
        recorder
            .site
            .status
            .lock()
            .unwrap()
            .problems
            .contains_key("store")
    });
    recorder.set_store("up");
    let buffered = recorder.settle();
    assert_eq!(recorder.recording().timeline().gaps(), []);

    recorder.set_store("down");
    server.run(&format!("SET large {}", "x".repeat(500_000)));
    until(|| server.number("connected_slaves") == 0);
    let missed = RecoveryTarget::At(Timestamp::now());
    recorder.set_store("up");
    recorder.await_gap("buffer filled up");
    let gap = recorder.recording().timeline().gaps().remove(0);
    let remedy = recorder.replay(&missed).err().unwrap().remedy;
    assert!(
        remedy.contains(&format!(
            "{} or {}",
            shown(gap.from),
            shown(gap.to.unwrap())
        )),
        "{remedy}"
    );
    assert_eq!(
        recorder.restored(&buffered).unwrap().run("KEYS *"),
        "buffered"
    );
    assert_eq!(
        recorder.restored(&RecoveryTarget::Latest).unwrap().state(),
        server.state()
    );
}

#[test]
#[ignore = "needs redis-server"]
fn a_recorder_that_was_away_too_long_reports_a_gap() {
    let server = Server::start("repl-backlog-size 16kb");
    let mut recorder = Recorder::start(&[&server], |_| ());
    recorder.settle();
    recorder.stop();
    (0..20).for_each(|_| drop(server.run(&format!("APPEND large {}", "x".repeat(50_000)))));
    recorder.resume();
    recorder.await_gap("repl-backlog-size");
    assert_eq!(
        recorder.restored(&RecoveryTarget::Latest).unwrap().state(),
        server.state()
    );
}

#[test]
#[ignore = "needs redis-server"]
fn a_damaged_or_missing_segment_is_refused() {
    let server = Server::start("");
    let mut recorder = Recorder::start(&[&server], |_| ());
    let earlier = recorder.settle();
    server.run("SET key 1");
    recorder.settle();
    recorder.stop();
    let chain = recorder.recording().timeline().chains[0].clone();
    let segment = |number| {
        recorder
            .chains()
            .join(format!("{}/log-0/{number}", chain.id))
    };
    let last = segment(chain.head.segments - 1);
    std::fs::copy(segment(chain.head.segments - 2), &last).unwrap();
    assert!(
        recorder
            .replay(&RecoveryTarget::Latest)
            .err()
            .unwrap()
            .why
            .contains("checksum")
    );
    std::fs::remove_file(&last).unwrap();
    assert!(recorder.replay(&RecoveryTarget::Latest).is_err());
    assert!(recorder.replay(&earlier).is_ok());
}

#[test]
#[ignore = "needs redis-server"]
fn retention_keeps_the_window_and_other_installations() {
    let server = Server::start("");
    server.run("MSET a 1 b 2 c 3");
    let mut recorder = Recorder::start(&[&server], |settings| {
        settings.base_interval = Duration::from_millis(500);
    });
    recorder.settle();
    recorder.stop();
    let first = recorder.recording().timeline().chains[0].id.clone();
    server.run("FLUSHALL");
    "second".clone_into(&mut recorder.site.destination.lock().unwrap().installation);
    recorder.resume();
    let bases = |recorder: &Recorder| {
        recorder
            .recording()
            .timeline()
            .chains
            .get(1)
            .map_or(0, |chain| chain.bases.len())
    };
    until(|| bases(&recorder) >= 2);
    let expired = RecoveryTarget::At(
        Timestamp::from_microsecond(recorder.recording().timeline().chains[1].bases[0].ready)
            .unwrap(),
    );
    server.run("SET new 1");
    let kept = recorder.settle();
    let count = bases(&recorder);
    until(|| bases(&recorder) > count);
    recorder.settle();
    recorder.stop();

    let destination = recorder.site.destination().unwrap();
    let current = recorder.recording().timeline().chains[1].id.clone();
    let RecoveryTarget::At(time) = kept else {
        unreachable!()
    };
    RecordingDirectory::beside(&destination.store)
        .unwrap()
        .trim(&current, time.as_microsecond())
        .unwrap();
    // The retention of ordinary backups is the same in every version.
    in_task(|control| {
        let newest = backup::create(control, &servers(&[&server]), &destination, Duration::ZERO)?;
        Retention {
            keep_last: 1,
            keep_days: 0,
            pinned: Vec::new(),
        }
        .apply(control, &destination.store, &newest)
    })
    .unwrap();
    assert!(
        recorder
            .replay(&expired)
            .err()
            .unwrap()
            .why
            .contains("outside")
    );
    assert_eq!(recorder.restored(&kept).unwrap().run("KEYS *"), "new");
    assert!(
        recorder
            .replay(&RecoveryTarget::Latest)
            .err()
            .unwrap()
            .remedy
            .contains(&first)
    );
    assert_eq!(
        recorder
            .restored(&RecoveryTarget::EndOf(first))
            .unwrap()
            .run("DBSIZE"),
        "3"
    );
}

#[test]
#[ignore = "needs redis-server"]
fn an_expired_chain_stays_while_the_servers_lack_its_data() {
    let server = Server::start("");
    server.run("MSET a 1 b 2 c 3");
    let mut recorder = Recorder::start(&[&server], |_| ());
    recorder.settle();
    recorder.stop();
    server.run("FLUSHALL\nDEBUG CHANGE-REPL-ID");
    recorder.resume();
    recorder.await_gap("restarted");
    let chains_after_trim = || {
        let current = recorder.recording().timeline().chains[1].id.clone();
        RecordingDirectory::beside(&recorder.site.destination().unwrap().store)
            .unwrap()
            .trim(&current, i64::MAX)
            .unwrap();
        recorder.recording().timeline().chains.len()
    };
    assert_eq!(chains_after_trim(), 2);
    server.run("MSET a 1 b 2");
    recorder.settle();
    assert_eq!(chains_after_trim(), 1);
}

#[test]
#[ignore = "needs redis-server"]
fn chains_that_keep_ending_get_ever_fewer_bases() {
    let server = Server::start("");
    let recorder = Recorder::start(&[&server], |_| ());
    recorder.settle();
    let (forks, began) = (server.number("total_forks"), Instant::now());
    while began.elapsed() < Duration::from_secs(4) {
        server.run("DEBUG CHANGE-REPL-ID\nCLIENT KILL TYPE replica\nINCR count");
        std::thread::sleep(Duration::from_millis(600));
    }
    // The pauses are half a second, one, two and four.
    assert!((1..=3).contains(&(server.number("total_forks") - forks)));
    assert_eq!(
        recorder.restored(&recorder.settle()).unwrap().state(),
        server.state()
    );
}

#[test]
#[ignore = "needs redis-server"]
fn the_backlog_takes_only_free_memory_and_only_if_it_is_not_set() {
    let list = replicated(1, "maxmemory 200mb\nrepl-backlog-size 2mb");
    let default = Server::start("").number("repl_backlog_size");
    let (master, size) = (&list[0], |server: &Server| {
        server.number("repl_backlog_size")
    });
    master.run(&format!("CONFIG SET repl-backlog-size {default}"));
    let recorder = Recorder::start(&[master, &list[1]], |_| ());
    recorder.settle();
    assert_eq!((size(master) >> 20, size(&list[1])), (20, 2 << 20));
    master.run("CONFIG SET maxmemory 30mb\nSETRANGE large 27000000 x");
    until(|| size(master) == default);
    master.run("DEL large\nCONFIG SET maxmemory 200mb");
    until(|| size(master) >> 20 == 20);
}
