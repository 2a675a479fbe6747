//! Any recorded moment restores to what the server held, whatever was written and whatever failed.

use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

use fastrand::Rng;
use jiff::Timestamp;
use midships_backup::continuous::now;
use midships_backup_redis::continuous::point::RecoveryTarget;

use super::recorder::{Recorder, replicated};
use crate::support::{Server, until};

/// `K` is a key's number and `V` a value.
const WRITES: [&str; 22] = [
    "SET text:K V",
    "SET text:K V EX 90000",
    "APPEND text:K V",
    "SETRANGE text:K 300000 V",
    "INCRBYFLOAT number:K 0.1",
    "SET brief:K 5 PX 400\nINCR brief:K\nPERSIST brief:K",
    "SET gone:K V PX 1\nDEBUG SLEEP 0.002\nGET gone:K",
    "RPUSH list:K V V\nLMOVE list:K list:0 LEFT RIGHT",
    "SADD set:K V a b\nSPOP set:K",
    "ZADD scores:K V V\nZUNIONSTORE scores:0 2 scores:K scores:1",
    "HSET hash:K V V\nEXPIRE hash:K 90000",
    "XADD stream:K MAXLEN ~ 5 * field V",
    "XGROUP CREATE stream:K workers 0 MKSTREAM\nXREADGROUP GROUP workers one STREAMS stream:K >",
    "PFADD visitors:K V\nGEOADD places:K 13.3 38.1 V",
    "MULTI\nINCR left:K\nSELECT 2\nINCR right:K\nEXEC",
    "EVAL redis.call('SET',KEYS[1],redis.call('TIME')[2]);redis.call('INCR','runs') 1 script:K",
    "DEL text:K list:K\nRENAME set:K set:0",
    "MOVE hash:K 1",
    "PUBLISH news V",
    "SWAPDB 0 1",
    "FLUSHDB",
    "BLPOP list:K 0.001",
];

fn write(server: &Server, random: &mut Rng) {
    for _ in 0..random.u8(1..30) {
        let commands = random
            .choice(WRITES)
            .unwrap()
            .replace(":K", &format!(":{}", random.u8(..4)));
        let words: Vec<_> = commands
            .split(' ')
            .map(|word| {
                word.strip_prefix('V')
                    .map_or(word.to_owned(), |rest| format!("{}{rest}", random.u16(..)))
            })
            .collect();
        server.run(&format!("SELECT {}\n{}", random.u8(..3), words.join(" ")));
    }
    let library = format!(
        "#!lua name=lib\nredis.register_function('f', function() return {} end)",
        random.u8(..)
    );
    server
        .connect()
        .unwrap()
        .call(&["FUNCTION", "LOAD", "REPLACE", &library])
        .unwrap();
}

/// Makes another server the first, and the master. An abrupt failover does not tell the old master.
fn fail_over(list: &mut [Server], random: &mut Rng) {
    let new = random.usize(1..list.len());
    if random.bool() {
        list[0].run(&format!("FAILOVER TO 127.0.0.1 {}", list[new].port));
        until(|| {
            list[new].run("ROLE").starts_with("master")
                && list[0].run("INFO").contains("no-failover")
        });
    } else {
        until(|| {
            list.iter()
                .all(|it| it.number("master_repl_offset") == list[0].number("master_repl_offset"))
        });
        list[new].run("REPLICAOF NO ONE");
    }
    list.swap(0, new);
    for replica in &list[1..] {
        replica.run(&format!("REPLICAOF 127.0.0.1 {}", list[0].port));
    }
    until(|| {
        list[1..]
            .iter()
            .all(|replica| replica.run("INFO").contains("master_link_status:up"))
    });
}

/// `MIDSHIPS_SEEDS` selects the cases, such as `40..200`.
#[test]
#[ignore = "needs redis-server"]
fn every_moment_restores_what_the_server_held() {
    let seeds = std::env::var("MIDSHIPS_SEEDS").unwrap_or_else(|_| "0..4".to_owned());
    let (first, end) = seeds.split_once("..").unwrap();
    for seed in first.parse().unwrap()..end.parse().unwrap() {
        let random = &mut Rng::with_seed(seed);
        let mut list = replicated(
            2,
            &format!(
                "repl-ping-replica-period 3600\nmin-replicas-to-write {}",
                seed % 2
            ),
        );
        until(|| list[0].run("SET first 1") == "OK");
        write(&list[0], random);
        let mut recorder = Recorder::start(&list.iter().collect::<Vec<_>>(), |settings| {
            settings.base_interval = Duration::from_secs(2);
        });
        recorder.settle();
        let mut states = Vec::new();
        for _ in 0..12 {
            write(&list[0], random);
            match random.u8(..4) {
                0 => fail_over(&mut list, random),
                1 => {
                    recorder.kill_after(|| write(&list[0], random));
                    if random.bool() {
                        fail_over(&mut list, random);
                    }
                    recorder.resume();
                }
                _ => {}
            }
            write(&list[0], random);
            states.push((recorder.settle(), list[0].state()));
        }
        recorder.stop();
        assert_eq!(
            recorder.recording().timeline().chains.len(),
            1,
            "seed {seed}"
        );
        states.push((recorder.end(), list[0].state()));
        for (moment, state) in states {
            assert_eq!(
                recorder.restored(&moment).unwrap().state(),
                state,
                "seed {seed}, {moment:?}"
            );
        }
    }
}

#[test]
#[ignore = "needs redis-server"]
fn no_moment_has_half_a_transaction() {
    let server = Server::start("repl-backlog-size 64mb");
    let recorder = Recorder::start(&[&server], |_| ());
    recorder.settle();
    // Each transaction spans several frames.
    let transaction = format!(
        "MULTI\nINCR left\nSET filler {}\nINCR right\nEXEC",
        "x".repeat(600_000)
    );
    let (is_done, mut times) = (AtomicBool::new(false), Vec::new());
    std::thread::scope(|scope| {
        scope.spawn(|| {
            (0..60).for_each(|_| drop(server.run(&transaction)));
            is_done.store(true, Ordering::Relaxed);
        });
        while !is_done.load(Ordering::Relaxed) {
            times.push(now());
            std::thread::sleep(Duration::from_micros(300));
        }
    });
    recorder.settle();
    let mut counts = std::collections::BTreeSet::new();
    for time in times.iter().step_by(times.len().div_ceil(12)) {
        let restored = recorder
            .restored(&RecoveryTarget::At(
                Timestamp::from_microsecond(*time).unwrap(),
            ))
            .unwrap();
        assert_eq!(restored.run("GET left"), restored.run("GET right"));
        counts.insert(restored.run("GET left"));
    }
    assert!(counts.len() > 3, "{counts:?}");
}
