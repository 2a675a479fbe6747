//! The orders that Jobs leave for a start.

use midships_pod_store::markers::{ABORT, CHECKPOINT, EPOCHS, FIRST_EPOCH, LOCK};

use super::disk::{Disk, interrupt};
use super::{LOG, NEXT_LOG, TOPICS};
use crate::rocketmq::store::orders::{apply, guard_recovery, load_replacement, take_hold};

const QUEUE: &str = "store/consumequeue/t/0/0";
const REPLICA: &[(&str, &str)] = &[
    (NEXT_LOG, "message of the replica"),
    (QUEUE, "own"),
    ("store/consumequeue/deleted/0/0", "own"),
    (TOPICS, "own"),
    ("store/timerwheel", "own"),
    (CHECKPOINT, "own"),
    (LOCK, "lock"),
    ("new-replica", ""),
];
const SEED: &[(&str, &str)] = &[
    ("seed/.first", "00000000000000000004\n"),
    ("seed/checkpoint", "seed"),
    ("seed/commitlog/00000000000000000000", "message of the seed"),
    ("seed/consumequeue/t/0/0", "seed"),
];
const METADATA: &[(&str, &str)] = &[
    ("seed/.state/config/topics.json", "seed"),
    ("seed/.state/timerwheel", "seed"),
    ("seed/.state/.copied", ""),
];
const PRUNE: &[(&str, &str)] = &[("prune", "deleted/0\n")];

#[test]
fn each_order_has_its_effect_among_any_others() {
    let orders = [SEED, METADATA, PRUNE, &[("index-everything", "")]];
    for chosen in 0..16 {
        let is_given = [0, 1, 2, 3].map(|bit| (chosen >> bit) & 1 == 1);
        let given = orders.iter().zip(is_given).filter(|(_, it)| *it);
        let given: Vec<_> = given.flat_map(|(files, _)| files.to_vec()).collect();
        let make = || Disk::with(&[REPLICA, &given].concat());
        let disk = interrupt(make, |volume| apply(volume, false));

        let [seeds, has_metadata, prunes, indexes] = is_given;
        let from_seed = [QUEUE, TOPICS].map(|file| disk.read(file) == "seed");
        assert_eq!(from_seed, [seeds, has_metadata], "{given:?}");
        for (file, exists) in [
            (LOG, seeds),
            (NEXT_LOG, true),
            ("store/timerwheel", has_metadata || !seeds),
            ("store/consumequeue/deleted", !seeds && !prunes),
            (ABORT, seeds || indexes),
            ("reindex", seeds || indexes),
            (CHECKPOINT, !indexes),
            ("new-replica", !seeds),
        ] {
            assert_eq!(disk.has(file), exists, "{file} after {given:?}");
        }
        assert!(given.iter().all(|(file, _)| !disk.has(file)), "{given:?}");
    }
}

#[test]
fn a_seed_is_never_merged_into_another_log_or_epoch() {
    for (file, text) in [("seed/.first", "9"), (EPOCHS, "4-0"), ("seed/.epoch", "3")] {
        let make = || {
            let older = ("seed/commitlog/00000000000000000000", "foreign");
            Disk::with(&[REPLICA, SEED, &[older, (file, text)]].concat())
        };
        let expected = make();
        expected.remove("seed").unwrap();
        let disk = interrupt(make, |volume| apply(volume, false));
        assert_eq!(disk.files(), expected.files(), "{file}");
    }
}

#[test]
fn metadata_is_loaded_and_queues_are_dropped_only_at_the_restart_that_they_are_meant_for() {
    // The ages of the orders, of the last start, and of the last election.
    for ages in [
        [700, 900, 900],
        [60, 30, 900],
        [60, 900, 30],
        [60, 900, 900],
    ] {
        let make = || {
            let epoch: &[_] = &[(EPOCHS, "3-0\n"), ("seed/.epoch", "3\n")];
            let disk = Disk::with(&[REPLICA, METADATA, PRUNE, epoch].concat());
            for (file, age) in [
                ("prune", 0),
                ("seed/.state/.copied", 0),
                (LOCK, 1),
                (EPOCHS, 2),
            ] {
                disk.age(file, ages[age]);
            }
            disk
        };
        let disk = interrupt(make, |volume| apply(volume, false));
        let found = [
            disk.read(TOPICS) == "seed",
            !disk.has("store/consumequeue/deleted"),
        ];
        assert_eq!(found, [ages == [60, 900, 900]; 2], "{ages:?}");
        assert_eq!(disk.read(QUEUE), "own");
    }
}

#[test]
fn a_discarded_store_leaves_a_new_replica_even_with_a_seed() {
    for seed in [Vec::new(), [&SEED[..2], METADATA].concat()] {
        let store: &[_] = &[(NEXT_LOG, "given up"), (LOCK, ""), ("discard-store", "")];
        let make = || Disk::with(&[store, &seed].concat());
        let disk = interrupt(make, |volume| apply(volume, false));
        assert_eq!(disk.names(""), ["new-replica"]);
    }
}

#[test]
fn a_restore_replaces_the_messages_of_a_test_but_no_later_one() {
    for (log, note, is_replaced) in [
        ("", "", true),
        ("test", "4 4", true),
        ("test", "4", true),
        ("message of a client", "4 4", false),
        ("message of a client", "", false),
    ] {
        let make = || {
            Disk::with(&[
                (LOG, &format!("{log}{}", "\0".repeat(16))),
                ("store/brokerIdentity", "c#g#1"),
                ("store/config/users/CURRENT", "accounts"),
                ("replacement/commitlog/00000000000000000000", "restored"),
                ("replacement/config/", ""),
                ("replacement/midships-replaces", note),
            ])
        };
        for is_elected in [false, true] {
            let disk = interrupt(make, |volume| load_replacement(volume, is_elected));
            let found = [disk.read(LOG) == "restored", disk.has("reindex")];
            assert_eq!(found, [is_replaced; 2], "{log} {note}");
            assert_eq!(disk.read(EPOCHS) == FIRST_EPOCH, is_replaced && is_elected);
            assert_eq!(disk.controller_id(), Some(1));
            assert!(disk.has("store/config/users/CURRENT") && !disk.has("replacement"));
        }
    }
}

#[test]
fn a_hold_ends_when_a_broker_has_run_since() {
    for mark in ["hold", "held"] {
        for (older, is_held) in [(LOCK, true), (mark, false)] {
            let make = || {
                let disk = Disk::with(&[(mark, "0 0 9"), (LOCK, ""), (LOG, "message")]);
                disk.age(older, 900);
                disk
            };
            let disk = interrupt(make, |volume| {
                take_hold(volume).map(|it| assert_eq!(it, is_held))
            });
            assert_eq!(disk.has("held"), is_held);
        }
    }
}

#[test]
fn crash_recovery_keeps_the_key_index_and_spares_only_the_first_start_of_4_9_on_a_restored_store() {
    let times = "physicallogical_index___confirm_";
    for (version, mark, lock, recovers) in [
        ([4, 9, 7], "store/midships-restored", "", false),
        ([4, 9, 7], "store/midships-restored", "lock", true),
        ([4, 9, 7], "other", "", true),
        ([5, 4, 0], "store/midships-restored", "", true),
    ] {
        let disk = Disk::with(&[(CHECKPOINT, times), (ABORT, ""), (LOCK, lock), (mark, "")]);
        let written = disk.modified(CHECKPOINT);
        guard_recovery(&disk, Some(version)).unwrap();
        assert_eq!(disk.has(ABORT), recovers, "{version:?} {mark} {lock}");
        let expected = times.replace("index", if recovers { "\x7fndex" } else { "index" });
        assert_eq!(
            (disk.read(CHECKPOINT), disk.modified(CHECKPOINT)),
            (expected, written)
        );
    }
}
