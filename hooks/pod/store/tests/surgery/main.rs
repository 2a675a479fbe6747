//! The commands that hook Jobs run on a broker's volume.
#![cfg(test)]

mod disk;

use std::io::{self, Write};
use std::time::Duration;

use midships_pod_store::Volume;
use midships_pod_store::markers::{CHECKPOINT, EPOCHS, FIRST_EPOCH, LOCK, now};
use midships_pod_store::surgery::{self, Pod};
use serde_json::{Value, json};

use crate::disk::{Disk, interrupt};

const LOG: &str = "store/commitlog/00000000000000000000";
const TOPICS: &str = "store/config/topics.json";
const TIMES: &str = "physicallogical_index___flushed_confirm_";

fn run(volume: &Volume, command: &str, mut input: &[u8], out: &mut dyn Write) -> io::Result<()> {
    let words: Vec<_> = command.split(' ').collect();
    let pod = Pod {
        named_id: Some(1),
        abilities: &[],
    };
    surgery::run(volume, pod, &words, &mut input, out).map(drop)
}

fn feed(volume: &Volume, command: &str, input: &[u8]) -> io::Result<Vec<u8>> {
    let mut out = Vec::new();
    run(volume, command, input, &mut out).map(|()| out)
}

fn ask(volume: &Volume, command: &str) -> io::Result<String> {
    Ok(String::from_utf8(feed(volume, command, &[])?).unwrap())
}

fn copy(source: &Volume, command: &str, target: &Volume) -> io::Result<()> {
    feed(target, "receive a restore/s", &feed(source, command, &[])?).map(drop)
}

/// Stages the parts that are missing, as a Job does.
fn stage(source: &Volume, target: &Volume, others: &str) -> io::Result<()> {
    let staged = ask(target, "staged restore/s")?;
    for part in (ask(source, "parts store")? + others).lines() {
        if !staged.lines().any(|it| it == part) {
            copy(source, &format!("send {part}"), target)?;
            ask(target, "stage a restore/s")?;
        }
    }
    Ok(())
}

fn donor() -> Disk {
    Disk::with(&[
        (LOG, "message 1"),
        ("store/consumequeue/%RETRY%a|b/0/0", "queue"),
        ("store/index/1", "keys"),
        (TOPICS, r#"{"topicConfigTable":{"a":{}}}"#),
        ("store/config/timercheck", TIMES),
        ("store/timerwheel", "wheel"),
        (CHECKPOINT, TIMES),
        ("store/abort", ""),
        (LOCK, "lock"),
    ])
}

#[test]
fn a_restore_gives_an_empty_master_the_whole_store_or_none() {
    let replica = donor();
    let make = || Disk::with(&[("restore/s/commitlog/0", "expired")]);
    let master = interrupt(make, |master| {
        if ask(master, "is-empty")?.is_empty() {
            return ask(master, "settle").map(drop);
        }
        stage(&replica, master, "")?;
        copy(&replica, "send-metadata", master)?;
        ask(master, "set-timer a 5858")?;
        assert!(master.is_empty());
        ask(master, r#"activate a restore/s "late":{} commitlog/0"#).map(drop)
    });
    replica.put(CHECKPOINT, TIMES.replace("index", "\x7fndex"));
    replica.put("store/config/timercheck", TIMES.replace("ph", "XX"));
    replica.put(TOPICS, r#"{"topicConfigTable":{"late":{},"a":{}}}"#);
    for name in [LOCK, "store/abort"] {
        replica.remove(name).unwrap();
    }
    assert_eq!(master.files(), replica.files());
}

#[test]
fn added_topics_get_a_new_version_but_never_hide_a_table_that_was_being_written() {
    let whole = r#"{"dataVersion":{"timestamp":1},"topicConfigTable":{"a":{}}}"#;
    for (table, is_whole) in [(whole, true), (&whole[..40], false)] {
        let (replica, master) = (donor(), Disk::with(&[]));
        replica.put(TOPICS, table);
        copy(&replica, "send-metadata", &master).unwrap();
        let outcome = ask(&master, r#"activate a restore/s "late":{}"#);
        assert_eq!([outcome.is_ok(), master.has("store")], [is_whole; 2]);
        if is_whole {
            let table: Value = serde_json::from_str(&master.read(TOPICS)).unwrap();
            assert_eq!(table["topicConfigTable"], json!({"a": {}, "late": {}}));
            assert!(table["dataVersion"]["timestamp"].as_u64() > Some(1));
        }
    }
}

#[test]
fn a_restore_replaces_no_store() {
    let master = Disk::with(&[(LOCK, "new")]);
    copy(&donor(), "send-metadata", &master).unwrap();
    ask(&master, "activate a restore/s ").unwrap_err();
    assert_eq!(master.children("store"), [LOCK]);
    assert_eq!(master.read(LOCK), "new");
}

#[test]
fn an_archive_that_is_cut_off_anywhere_stages_nothing() {
    let replica = donor();
    replica.put(LOG, "x".repeat(1500));
    let archive = feed(&replica, "send commitlog index", &[]).unwrap();
    let lock = archive.windows(4).rposition(|it| it == b"lock").unwrap();
    for length in (0..=lock).step_by(128) {
        let master = Disk::with(&[]);
        if feed(&master, "receive a restore/s", &archive[..length]).is_ok() {
            ask(&master, "stage a restore/s").unwrap_err();
        } else {
            // The next command would wait for this file, and then fail.
            assert!(!master.has("restore/incoming-a/received"), "{length}");
        }
        assert_eq!(ask(&master, "staged restore/s").unwrap(), "", "{length}");
    }
}

#[test]
fn a_command_waits_for_a_receiver_that_has_not_unpacked_everything() {
    let master = Disk::with(&[("restore/s/index/", ""), ("restore/incoming-a/index/1", "")]);
    let root = master.path("");
    let command = std::thread::spawn(|| ask(&Volume::new(root), "stage a restore/s"));
    std::thread::sleep(Duration::from_millis(100));
    for mark in ["lock", "received"] {
        master.put(&format!("restore/incoming-a/{mark}"), "");
    }
    command.join().unwrap().unwrap();
    assert!(master.has("restore/s/index/1"));
}

#[test]
#[cfg(target_os = "linux")]
fn the_holes_of_a_file_are_not_sent_and_its_age_is_kept() {
    let (replica, master) = (donor(), Disk::with(&[]));
    replica.resize(LOG, 16 << 20).unwrap();
    replica.age(LOG, 7200);
    assert!(feed(&replica, "send commitlog", &[]).unwrap().len() < 4 << 20);
    stage(&replica, &master, "").unwrap();
    let describe = |disk: &Disk, file: &str| {
        let time = disk.modified(file).unwrap().as_secs();
        (disk.bytes(file, 0, 99), disk.size(file), time)
    };
    let staged = LOG.replacen("store", "restore/s", 1);
    assert_eq!(describe(&master, &staged), describe(&replica, LOG));
}

/// Compacts a database while its archive is being written.
struct Compaction<'a>(&'a Volume, Vec<u8>);

impl Write for Compaction<'_> {
    fn write(&mut self, bytes: &[u8]) -> io::Result<usize> {
        self.0.remove("store/consumequeue/1.sst")?;
        self.1.write(bytes)
    }

    fn flush(&mut self) -> io::Result<()> {
        Ok(())
    }
}

#[test]
fn a_database_is_copied_whole_and_only_if_it_did_not_change() {
    for command in ["send-metadata", "send-state", "send-other-queues"] {
        let replica = Disk::with(&[
            ("store/commitlog/1", "message"),
            ("store/consumequeue/CURRENT", "MANIFEST-1"),
            ("store/consumequeue/1.sst", &"x".repeat(1 << 20)),
            (LOCK, ""),
        ]);
        assert_eq!(ask(&replica, "parts store").unwrap(), "commitlog/1\n");
        let master = Disk::with(&[]);
        copy(&replica, command, &master).unwrap();
        ask(&master, "activate a restore/s ").unwrap();
        assert_eq!(master.size("store/consumequeue/1.sst"), 1 << 20);

        let mut out = Compaction(&replica, Vec::new());
        let error = run(&replica, command, &[], &mut out).unwrap_err();
        assert!(error.to_string().contains("changed while"), "{error}");
        feed(&master, "receive a restore/s", &out.1).unwrap();
        ask(&master, "stage a restore/s").unwrap_err();
    }
}

#[test]
fn a_seed_is_sealed_beside_the_store_for_the_epoch_of_its_donor() {
    for (epochs, first) in [("", "seed/.first"), (FIRST_EPOCH, "seed/.elected-first")] {
        let master = donor();
        let make = || Disk::with(&[("store/commitlog/2", "message 2"), (EPOCHS, epochs)]);
        let replica = interrupt(make, |replica| {
            stage(&master, replica, "checkpoint")?;
            copy(&master, "send-state", replica)?;
            ask(replica, "seal a restore/s 2 7").map(drop)
        });
        assert_eq!(replica.names(""), ["seed", "store"]);
        assert_eq!(
            ask(&replica, "parts seed").unwrap(),
            ask(&master, "parts store").unwrap()
        );
        assert_eq!(replica.read(first), "2\n");
        assert_eq!(replica.read("seed/.epoch") == "7\n", !epochs.is_empty());
        assert_eq!(replica.names("seed/.state"), ["config", "timerwheel"]);
        let timer = replica.read("seed/.state/config/timercheck");
        assert_eq!(timer, TIMES.replace("flushed", "\x7flushed"));
    }
}

#[test]
fn a_stage_is_resumed_only_with_the_same_digest_and_takes_only_whole_blocks() {
    let file = "restore/s/commitlog/0";
    for (digest, kept) in [("same", "0 3\n"), ("other", "")] {
        let make = || Disk::with(&[(file, "old"), ("restore/s/midships-digest", "same\n")]);
        let open = format!("open-stage restore/s {digest}");
        assert_eq!(ask(&make(), &open).unwrap(), kept);
        let disk = interrupt(make, |volume| {
            ask(volume, &open)?;
            feed(volume, &format!("write {file} 0 2"), b"ab")?;
            feed(volume, &format!("write {file} 1 2"), b"cd").map(drop)
        });
        assert_eq!(disk.read(file), format!("ab{}cd", "\0".repeat(65534)));
        feed(&disk, &format!("write {file} 2 3"), b"ef").unwrap_err();
    }
}

#[test]
fn an_offered_store_has_whole_files_with_their_ages() {
    let make = || {
        Disk::with(&[
            ("restore/s/commitlog/0", "message 0"),
            ("restore/s/commitlog/1", "message 1"),
            ("restore/s/checkpoint", TIMES),
            ("restore/s/midships-ages", "0 7200\n"),
            ("restore/s/midships-digest", "digest\n"),
        ])
    };
    let disk = interrupt(make, |volume| {
        ask(volume, "offer restore/s 16").map(|place| assert_eq!(place, "replacement\n"))
    });
    assert_eq!(disk.names(""), ["replacement"]);
    let found = ["0", "1"].map(|name| {
        let file = format!("replacement/commitlog/{name}");
        let age = now().saturating_sub(disk.modified(&file).unwrap());
        (disk.size(&file), age.as_secs() / 3600)
    });
    assert_eq!(found, [(16, 2), (16, 0)]);
    assert!(disk.has("replacement/abort"));
}

#[test]
fn a_staged_queue_is_cut_and_padded_at_any_offset_of_any_file() {
    const PER_FILE: u8 = 3;
    let name = |first: u8| format!("restore/s/consumequeue/t/0/{:020}", u32::from(first) * 20);
    let make = || {
        let disk = Disk::with(&[("restore/s/consumequeue/u/0/0", &"x".repeat(60))]);
        for first in [0, 3, 6] {
            let entries = (first..first + PER_FILE).flat_map(|offset| [b'a' + offset; 20]);
            disk.put(&name(first), entries.collect::<Vec<_>>());
        }
        disk
    };
    for (from, to) in (0..=6).flat_map(|from| (from..=10).map(move |to| (from, to))) {
        let command = format!("set-ends restore/s t/0 {from} {to}");
        let disk = interrupt(make, |volume| ask(volume, &command).map(drop));
        let entry = |offset: u8| match from {
            _ if offset >= to => [0; 20],
            0 => std::array::from_fn(|byte| u8::from(byte == 7 || byte == 11)),
            _ => [b'a' + offset.min(from - 1); 20],
        };
        for first in [0, 3, 6, 9] {
            // A queue without messages needs only its last file.
            let exists = first < to && (from > 0 || to <= first + PER_FILE);
            let offsets = (first..first + PER_FILE).filter(|_| exists);
            let expected: Vec<_> = offsets.flat_map(entry).collect();
            assert_eq!(
                disk.bytes(&name(first), 0, 99),
                expected,
                "{command}: {first}"
            );
        }
    }
}

fn held() -> Disk {
    Disk::with(&[
        (LOG, "message"),
        (CHECKPOINT, TIMES),
        (LOCK, "lock"),
        (EPOCHS, "1\n0\n4-0\n"),
        ("store/brokerIdentity", "c#g#1"),
        ("held", "0 0 9\n"),
        ("new-replica", ""),
        ("restore/s/commitlog/0", "staged"),
        ("seed/checkpoint", "sealed"),
    ])
}

#[test]
fn each_order_changes_only_its_markers() {
    for (command, added, removed) in [
        ("hold 1", "hold", ""),
        ("cancel-hold", "", "held"),
        ("register", "elected", "held"),
        ("register-empty", "discard-store elected", "held"),
        ("clear", "discard-store", ""),
        ("settle", "", "new-replica restore"),
        ("mark-stale", "stale-queues", "restore seed"),
        ("release", "", "restore"),
        ("prune 4", "prune", ""),
        ("load-seed", "", ""),
    ] {
        let disk = interrupt(held, |volume| feed(volume, command, b"t/1\n").map(drop));
        let lacking = |one: &Disk, other: &Disk| {
            let mut names = one.names("");
            names.retain(|name| !other.has(name));
            names.join(" ")
        };
        let found = [lacking(&disk, &held()), lacking(&held(), &disk)];
        assert_eq!(found, [added, removed], "{command}");
    }
}

#[test]
fn a_broker_is_registered_again_only_while_it_is_held() {
    let disk = held();
    let written = disk.modified(CHECKPOINT);
    ask(&disk, "register").unwrap();
    assert_eq!((disk.controller_id(), disk.epoch()), (None, Some(0)));
    assert_eq!(
        disk.read(CHECKPOINT),
        TIMES.replace("confirm", "\x7fonfirm")
    );
    assert_eq!(disk.modified(CHECKPOINT), written);

    for command in ["register", "register-empty"] {
        let disk = held();
        disk.age("held", 3600);
        ask(&disk, command).unwrap();
        assert_eq!(disk.files(), held().files(), "{command}");
    }
}
