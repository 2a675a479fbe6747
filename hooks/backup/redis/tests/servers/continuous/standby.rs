//! The feeder of a Redis Cluster standby, between a real cluster and real replicas.

mod pair;

use std::path::Path;
use std::thread::sleep;
use std::time::Duration;

use midships_backup::continuous::now;
use midships_client_redis::site_role::{RoleChangeCommand, give};
use midships_client_redis::{Client, InfoFields};
use midships_model::redis::cluster_standby::{
    ANY_CHAIN, FEEDER_PORT, FIRST_FENCE, ProblemCause, SiteDataset,
};

use self::pair::Pair;
use super::recorder::Recorder;
use crate::support::{Server, until};

const HOUR: Duration = Duration::from_hours(1);

fn damage(file: &Path) -> Vec<u8> {
    let intact = std::fs::read(file).unwrap();
    let mut bytes = intact.clone();
    let middle = bytes.len() / 2;
    bytes[middle] ^= 0x55;
    std::fs::write(file, bytes).unwrap();
    intact
}

#[test]
#[ignore = "needs redis-server"]
fn every_write_is_applied_once_through_random_restarts() {
    let seed = fastrand::u64(..);
    println!("seed {seed}");
    let (mut pair, mut random) = (Pair::following(2), fastrand::Rng::with_seed(seed));
    for round in 0..8 {
        for _ in 0..60 {
            let key = random.u8(..20);
            pair.write(&match random.u8(..4) {
                0 => format!("INCR counter:{key}"),
                1 => format!("MULTI\nRPUSH {{{key}}}:list {round}\nINCR {{{key}}}:length\nEXEC"),
                2 => format!(
                    "APPEND large:{key} {}",
                    "x".repeat(random.usize(1..400_000))
                ),
                _ => format!("SET expiring:{key} {round} EX 3600"),
            });
        }
        let server = random.usize(..pair.servers.len());
        match round % 4 {
            0 => {
                pair.stop();
                pair.resume();
            }
            1 => {
                pair.servers[server].run("SAVE");
                pair.write("INCR counter:0");
                pair.recorder.settle();
                pair.servers[server].crash();
            }
            2 => drop(pair.servers[server].run("CLIENT KILL TYPE master")),
            _ => {
                pair.recorder.stop();
                pair.write("INCR counter:1");
                pair.recorder.resume();
            }
        }
    }
    pair.await_equal();
    assert_eq!(pair.status().trouble, None);
    for server in &pair.servers {
        assert!(server.run("SET a 1").starts_with("READONLY"));
    }
}

#[test]
#[ignore = "needs redis-server"]
fn a_primary_that_lost_data_replaces_the_copy_only_after_a_confirmation() {
    let mut pair = Pair::following(1);
    let good = pair.digests();
    // One shard returns empty while nothing is recorded.
    pair.recorder.stop();
    pair.nodes[1].run("FLUSHALL\nDEBUG CHANGE-REPL-ID");
    pair.recorder.resume();
    let trouble = pair.await_trouble("has lost data");
    assert_eq!(trouble.cause, ProblemCause::Declined);
    pair.site.record.lock().unwrap().accepted = Some(ANY_CHAIN.to_owned());
    pair.stop();
    pair.resume();
    assert!(pair.request_stop(false, None).refusal.is_some());
    let stopped = pair.request_stop(true, None);
    assert!(
        stopped.refusal.is_none() && stopped.chain != trouble.chain && stopped.offsets.len() == 2
    );
    assert_eq!(pair.digests(), good);

    let mut record = pair.site.record.lock().unwrap();
    (record.stop, record.accepted) = (None, Some(trouble.chain));
    drop(record);
    pair.await_equal();
}

#[test]
#[ignore = "needs redis-server"]
fn no_shard_drops_its_data_until_every_file_of_the_new_base_is_verified() {
    let mut pair = Pair::following(2);
    let good = pair.digests();
    pair.stop();
    pair.start_new_chain(8191);
    (0..20).for_each(|number| pair.write(&format!("SET new:{number} 1")));
    let base = std::fs::read_dir(pair.chain().join("bases"))
        .unwrap()
        .next()
        .unwrap()
        .unwrap()
        .path();
    let file = base.join("shard-1.rdb.zst");
    let intact = damage(&file);
    pair.resume();
    pair.await_trouble("checksum");
    sleep(Duration::from_secs(3));
    assert_eq!(pair.digests(), good);
    std::fs::write(file, intact).unwrap();
    pair.await_equal();
    assert_eq!(pair.status().layouts[&pair.status().chain][0], "0-8190");
}

#[test]
#[ignore = "needs redis-server"]
fn a_damaged_segment_stops_all_shards_until_the_next_base() {
    let mut pair = Pair::new(2, 1, Duration::ZERO, Duration::from_secs(12));
    pair.resume();
    pair.await_equal();
    pair.stop();
    let good = pair.digests();
    pair.recorder.settle();
    let count = || {
        std::fs::read_dir(pair.chain().join("log-0"))
            .unwrap()
            .count()
    };
    let number = count() + 1;
    until(|| count() > number + 2);
    (0..20).for_each(|number| pair.write(&format!("SET new:{number} 1")));
    pair.recorder.settle();
    damage(&pair.chain().join(format!("log-0/{number}")));
    pair.resume();
    pair.await_trouble(&format!("log-0/{number}"));
    let digests = pair.digests();
    // On a slow machine the next base may already be there.
    assert!(digests == good || digests == pair.expected());
    pair.await_equal();
}

#[test]
#[ignore = "needs redis-server"]
fn retention_that_overtakes_a_server_is_reported() {
    let mut pair = Pair::new(2, 1, Duration::ZERO, Duration::from_secs(4));
    pair.resume();
    pair.await_equal();
    pair.stop();
    (0..20).for_each(|number| pair.write(&format!("SET new:{number} 1")));
    let (written, bases) = (now(), || {
        pair.recorder.recording().timeline().chains[0].bases.clone()
    });
    until(|| bases().iter().filter(|base| base.ready > written).count() > 1);
    for base in bases().iter().rev().skip(1) {
        std::fs::remove_dir_all(pair.chain().join("bases").join(&base.manifest.id)).unwrap();
    }
    pair.resume();
    pair.await_trouble("retention has overtaken");
    pair.await_equal();
}

#[test]
#[ignore = "needs redis-server"]
fn a_delayed_standby_is_promoted_to_a_time_before_a_flush() {
    let mut pair = Pair::new(2, 1, HOUR, HOUR);
    pair.recorder.settle();
    pair.resume();
    until(|| pair.status().is_synced);
    let (start, early) = (pair.digests(), pair.status().applied.unwrap() - 1_000_000);
    (0..20).for_each(|number| pair.write(&format!("SET new:{number} 1")));
    pair.recorder.settle();
    let (time, wanted) = (now(), pair.expected());
    pair.nodes
        .iter()
        .for_each(|node| drop(node.run("FLUSHALL")));
    pair.recorder.settle();

    for (is_forced, time, why) in [
        (false, None, "still a primary"),
        (true, Some(early), "already at"),
        (true, Some(now() + 60_000_000), "no data"),
    ] {
        let refusal = pair.request_stop(is_forced, time).refusal.unwrap();
        assert!(refusal.why.contains(why), "{refusal:?}");
        assert_eq!(
            pair.digests(),
            start,
            "a refused promotion must keep the delay"
        );
    }
    assert_eq!(pair.request_stop(true, Some(time)).time, Some(time));
    pair.stop();
    pair.resume();
    sleep(Duration::from_secs(2));
    assert_eq!(
        (pair.digests(), pair.status().stop.unwrap().time),
        (wanted, Some(time))
    );
}

#[test]
#[ignore = "needs redis-server"]
fn a_forced_promotion_needs_no_storage_and_nothing_moves_after_it() {
    let pair = Pair::following(1);
    let good = pair.digests();
    pair.recorder.set_store("down");
    assert!(pair.request_stop(false, None).refusal.is_some());
    let stopped = pair.request_stop(true, None);
    assert!(stopped.refusal.is_none() && stopped.time.is_some());
    pair.recorder.set_store("up");
    pair.write("SET late 1");
    pair.recorder.settle();
    sleep(Duration::from_secs(1));
    assert_eq!(pair.digests(), good);
}

#[test]
#[ignore = "needs redis-server"]
fn another_shard_count_and_local_data_are_refused_before_the_first_sync() {
    for shards in [1, 3] {
        let mut pair = Pair::new(shards, 1, Duration::ZERO, HOUR);
        pair.resume();
        assert_eq!(
            pair.await_trouble("the primary has 2 shards").remedy,
            "set shards.count to 2"
        );
    }
    let mut pair = Pair::new(2, 1, Duration::ZERO, HOUR);
    pair.servers[1].run("REPLICAOF NO ONE\nSET own 1");
    pair.resume();
    pair.await_trouble("writes that the primary lacks");
    assert_eq!(
        (
            pair.servers[0].run("DBSIZE"),
            pair.servers[1].run("GET own")
        ),
        ("0".to_owned(), "1".to_owned())
    );
    pair.site.record.lock().unwrap().accepted = Some(ANY_CHAIN.to_owned());
    pair.await_equal();
}

#[test]
#[ignore = "needs redis-server"]
fn the_recorder_reports_a_fence_only_while_every_master_has_it() {
    let pair = Pair::following(1);
    let drained = || {
        pair.recorder
            .site
            .status
            .lock()
            .unwrap()
            .drained()
            .map(|(fence, _)| fence)
    };
    let fence = |node: usize, value: u64| {
        pair.nodes[node].run(&format!("CONFIG SET min-replicas-to-write {value}"))
    };
    fence(0, FIRST_FENCE);
    pair.recorder.settle();
    assert_eq!(drained(), None);
    fence(1, FIRST_FENCE);
    until(|| drained() == Some(FIRST_FENCE));
    assert!(
        pair.request_stop(false, None).refusal.is_some(),
        "a fence alone can be lifted"
    );
    fence(1, 0);
    until(|| drained().is_none());
    assert_eq!(pair.recorder.recording().timeline().chains.len(), 1);
}

#[test]
#[ignore = "needs redis-server"]
fn a_write_once_recording_is_followed_across_chains() {
    let mut pair = Pair::recorded_with(2, 1, Duration::ZERO, |it| it.is_write_once = true);
    pair.resume();
    // Moving these slots keeps the order of the shards.
    for slot in [8191, 8190] {
        pair.write("INCR counter");
        pair.await_equal();
        pair.start_new_chain(slot);
    }
    pair.await_equal();
}

#[test]
#[ignore = "needs redis-server"]
fn a_demotion_is_marked_in_both_formats() {
    for is_write_once in [false, true] {
        let server = Server::start("");
        let recorder = Recorder::start(&[&server], |it| it.is_write_once = is_write_once);
        server.run("SET key value");
        recorder.settle();
        server.run(&format!("REPLICAOF ..-feeder {FEEDER_PORT}"));
        until(|| {
            recorder.recording().timeline().chains[0]
                .head
                .site
                .is_standby
        });
        let restored = recorder.restored(&recorder.end()).unwrap();
        assert_eq!(restored.run("GET key"), "value");
        let stored = ["presence.json", "presence"].map(|it| recorder.chains().join(it).exists());
        assert_eq!(stored, [!is_write_once, is_write_once]);
    }
}

/// The pair's standby plays a demoted site. A second standby, with a recorder, is the other site.
#[test]
#[ignore = "needs redis-server"]
fn a_demotion_is_canceled_only_while_the_other_site_reports_that_it_is_a_standby() {
    let mut pair = Pair::new(2, 1, Duration::ZERO, HOUR);
    pair.recorder.stop();
    drop(std::fs::remove_dir_all(pair.recorder.chains()));
    pair.site.record.lock().unwrap().handover = Some(SiteDataset::default());
    pair.resume();
    assert_eq!(
        pair.await_trouble("cannot follow the other one").cause,
        ProblemCause::Misconfigured
    );
    let refusal = || {
        pair.request_stop(false, None)
            .refusal
            .map(|it| it.why)
            .unwrap_or_default()
    };
    assert!(refusal().contains("nothing proves"));

    // The name ends like a feeder's Service. It is invalid, so the server sends no DNS query.
    let server = Server::start(&format!("replicaof ..-feeder {FEEDER_PORT}"));
    let other = Recorder::start(&[&server], |_| ());
    let destination = pair.recorder.site.destination.lock().unwrap().clone();
    *other.site.destination.lock().unwrap() = destination;
    for (intent, expected) in [(Some(7), "being promoted"), (None, "")] {
        other.site.record.lock().unwrap().intent = intent;
        until(|| other.site.status.lock().unwrap().announced() == intent);
        let why = refusal();
        assert!(
            why.contains(expected) && why.is_empty() == expected.is_empty(),
            "{why}"
        );
    }

    // The other site is the standby of another cluster.
    other
        .site
        .record
        .lock()
        .unwrap()
        .status
        .get_or_insert_default()
        .chain = "unrelated".to_owned();
    until(|| refusal().contains("does not follow this site"));
    {
        let mut record = pair.site.record.lock().unwrap();
        record.stop = None;
        record.handover.get_or_insert_default().chain = "own".to_owned();
    }
    assert_eq!(
        pair.await_trouble("another cluster's standby").cause,
        ProblemCause::Misconfigured
    );
}

#[test]
#[ignore = "needs redis-server"]
fn a_server_that_cannot_shut_down_withdraws_its_order() {
    let server = Server::start("replica-announce-ip own");
    let (directory, info) = (server.directory.path(), server.run("INFO server"));
    let run_id = InfoFields::of(&info).text("run_id").unwrap().to_owned();
    let runtime = tokio::runtime::Builder::new_current_thread()
        .enable_all()
        .build()
        .unwrap();
    let demote = || {
        runtime.block_on(async {
            let mut connection = Client::default().connect(&server.address()).await.unwrap();
            give(&mut connection, &run_id, &RoleChangeCommand::Demote).await
        })
    };
    let stored = || std::fs::read_to_string(directory.join("conf")).unwrap();
    // The saved file cannot replace a directory.
    std::fs::create_dir(directory.join("dump.rdb")).unwrap();
    assert!(demote().is_err());
    assert!(
        stored().contains("replica-announce-ip \"own\""),
        "{}",
        stored()
    );
    std::fs::remove_dir(directory.join("dump.rdb")).unwrap();
    demote().unwrap();
    assert!(server.connect().is_err() && stored().contains("midships-order-demote"));
}
