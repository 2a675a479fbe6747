//! What `latest` and `before-delete` select after a loss, and after a restore.

use std::time::Duration;

use midships_backup::catalog::BackupCatalog;
use midships_backup_redis::backup;
use midships_backup_redis::continuous::history::SearchCriteria;
use midships_backup_redis::continuous::point::RecoveryTarget;
use midships_backup_redis::continuous::recorder::RecorderEnvironment;
use midships_backup_redis::restore::OverwritePolicy::MatchingKeys;

use super::patterns;
use super::recorder::Recorder;
use crate::support::{Server, cluster, in_task, restore_with, servers, until, was_logged};

#[test]
#[ignore = "needs redis-server"]
fn latest_is_refused_after_the_data_was_lost() {
    let server = Server::start("");
    let recorder = Recorder::start(&[&server], |_| ());
    let refusal = || recorder.replay(&RecoveryTarget::Latest).err().unwrap();
    let fill = || {
        server.lua("for i = 1, 50 do redis.call('SET', i, i) end");
        recorder.settle();
        assert_eq!(
            recorder
                .restored(&RecoveryTarget::Latest)
                .unwrap()
                .run("DBSIZE"),
            "50"
        );
    };
    recorder.settle();
    fill();
    server.run("FLUSHALL\nSET 1 new");
    recorder.settle();
    assert!(refusal().why.contains("only 1 of the 50 keys"));
    server.run("DEBUG CHANGE-REPL-ID\nCLIENT KILL TYPE replica");
    until(|| recorder.recording().timeline().windows().count() == 2);
    assert!(refusal().why.contains("only 1 of the 50 keys"));

    fill();
    let RecoveryTarget::EndOf(good) = recorder.end() else {
        unreachable!()
    };
    // To the recorder, this is a server that has lost its volume.
    server.run("MULTI\nDEBUG CHANGE-REPL-ID\nCLIENT KILL TYPE replica\nFLUSHALL\nEXEC");
    until(|| recorder.recording().timeline().windows().count() == 3);
    assert!(refusal().remedy.contains(&format!("--to {good}")));

    // The time of a backup has whole seconds.
    std::thread::sleep(Duration::from_secs(1));
    let destination = recorder.site.destination().unwrap();
    in_task(|control| backup::create(control, &servers(&[&server]), &destination, Duration::ZERO))
        .unwrap();
    let catalog = BackupCatalog::read(&destination.store).unwrap();
    assert!(
        recorder
            .recording()
            .timeline()
            .check_latest_backup(&catalog)
            .unwrap_err()
            .why
            .contains(&good)
    );
}

#[test]
#[ignore = "needs redis-server"]
fn latest_is_refused_after_one_shard_was_lost() {
    let nodes = cluster(3);
    let recorder = Recorder::start(&nodes.iter().collect::<Vec<_>>(), |_| ());
    recorder.settle();
    for (node, tag) in nodes.iter().zip(["b", "c", "a"]) {
        let pairs: Vec<_> = (0..20).map(|key| format!("{{{tag}}}{key} 1")).collect();
        assert_eq!(node.run(&format!("MSET {}", pairs.join(" "))), "OK");
    }
    recorder.settle();
    let RecoveryTarget::EndOf(good) = recorder.end() else {
        unreachable!()
    };
    nodes[1].run("MULTI\nDEBUG CHANGE-REPL-ID\nCLIENT KILL TYPE replica\nFLUSHALL\nEXEC");
    until(|| recorder.recording().timeline().windows().count() == 2);
    let refusal = recorder.replay(&RecoveryTarget::Latest).err().unwrap();
    assert!(refusal.remedy.contains(&format!("--to {good}")));
    let restored = recorder.restored(&RecoveryTarget::EndOf(good)).unwrap();
    assert_eq!(restored.run("DBSIZE"), "60");
}

#[test]
#[ignore = "needs redis-server"]
fn latest_warns_if_the_recorder_is_down() {
    let server = Server::start("");
    let mut recorder = Recorder::start(&[&server], |_| ());
    server.run("SET key value");
    recorder.settle();
    recorder.kill_after(|| ());
    let recording = recorder.recording();
    let end = midships_backup::continuous::shown(recording.timeline().chains[0].head.until);
    std::thread::sleep(Duration::from_secs(13));
    in_task(|control| recording.resolve(control, &RecoveryTarget::Latest)).unwrap();
    assert!(was_logged(&format!(
        "nothing after {end} can be restored: the recorder has stored nothing since"
    )));
}

#[test]
#[ignore = "needs redis-server"]
fn the_same_restore_twice_gives_the_same_data() {
    let server = Server::start("");
    let recorder = Recorder::start(&[&server], |_| ());
    recorder.settle();
    server.lua("for i = 1, 2000 do redis.call('HSET', 'prices', i, ('v'):rep(1000)) end");
    let (expected, keys) = (server.state(), patterns("*"));
    server.run("DEL prices\nHSET prices lonely 1");
    for _ in 0..2 {
        // Like the command, this does not wait until the last writes are stored.
        let point = in_task(|control| {
            let recording = recorder.recording().caught_up(control, None)?;
            recording.resolve(control, &RecoveryTarget::BeforeDeletion(keys.clone()))
        });
        let replayed = recorder
            .replay(&RecoveryTarget::Before(point.unwrap()))
            .unwrap();
        restore_with(&replayed.source, &server, MatchingKeys, |options| {
            options.keys = &keys;
        })
        .unwrap();
        assert_eq!(server.state(), expected);
    }
}

#[test]
#[ignore = "needs redis-server"]
fn a_flush_is_one_event_across_a_base() {
    let nodes = cluster(2);
    let recorder = Recorder::start(&[&nodes[0]], |settings| {
        settings.base_interval = Duration::from_millis(300);
    });
    recorder.settle();
    nodes[0].run("FLUSHALL");
    let bases = || recorder.recording().timeline().chains[0].bases.len();
    let count = bases();
    until(|| bases() > count + 1);
    nodes[1].run("FLUSHALL");
    recorder.settle();
    for limit in [1, 9] {
        let events = in_task(|control| {
            recorder
                .recording()
                .history(control, &SearchCriteria::new(&[], limit))
        })
        .unwrap();
        assert_eq!(
            events
                .iter()
                .map(|event| &event.shards[..])
                .collect::<Vec<_>>(),
            [[0, 1]]
        );
    }
}
