//! The program continues from the marker files that the released charts left on a broker's volume.
//!
//! Each fixture is a volume of RocketMQ 5.4.0 in one state. Its whole commit log has two files. Never regenerate the fixtures.

use std::collections::BTreeMap;
use std::process::Command;

use midships_pod_store::Volume;
use midships_pod_store::markers::now;
use serde_json::Value;

use super::{LOCK, broker, role};
use crate::pod::{Pod, until};
use crate::{assert_has, each};

const RELEASES: &[&str] = &["3999e7f", "756c42c", "1799b987"];
/// The releases that convert a broker for controllers, and record its stops.
const SINCE_0_6: &[&str] = RELEASES.split_at(1).1;
/// The releases that keep copies of a replica's tables, and record when a broker last ran.
const SINCE_0_7: &[&str] = RELEASES.split_at(2).1;
const LONG_AGO: u64 = 1_600_000_000;
const FAR_AHEAD: u64 = 2_100_000_000;

/// Each state, the releases that have it, the role that it starts with, its markers then, and the number of its commit log files.
const STATES: [(&str, &[&str], &str, &str, usize); 20] = [
    ("running", RELEASES, "0", "", 2),
    ("restarted", SINCE_0_6, "0", "", 2),
    ("waiting", SINCE_0_7, "0", "", 2),
    ("hold", RELEASES, "0", "", 2),
    ("held", RELEASES, "0", "", 2),
    ("replacement", RELEASES, "0", "", 2),
    ("reindex", RELEASES, "0", "", 2),
    ("index-everything", SINCE_0_6, "0", "", 2),
    ("replica", SINCE_0_7, "1", "new-replica", 2),
    ("partial-table", SINCE_0_7, "1", "new-replica", 2),
    ("prune", SINCE_0_6, "1", "new-replica", 2),
    ("stale-queues", RELEASES, "1", "stale-queues", 2),
    ("new-replica", RELEASES, "1", "new-replica", 1),
    ("staged", RELEASES, "1", "new-replica restore", 1),
    ("seed", RELEASES, "1", "", 2),
    ("discard-store", RELEASES, "1", "new-replica", 0),
    ("elected", SINCE_0_6, "elected", "", 2),
    ("converted", SINCE_0_6, "elected", "", 2),
    ("elected-seed", SINCE_0_6, "elected", "stale-queues", 2),
    ("elected-empty", SINCE_0_6, "elected", "new-replica", 0),
];

fn fixtures() -> Volume {
    Volume::new(concat!(
        env!("CARGO_MANIFEST_DIR"),
        "/../../hook/tests/released"
    ))
}

/// Checks a pod on the volume of each release in one state.
fn with(releases: &[&str], state: &str, id: &str, check: impl Fn(Pod) + Sync) {
    each(releases, |release| {
        let archive = fixtures().path(&format!("{release}/broker-volumes/{state}.tar.gz"));
        let (pod, mut tar) = (broker(id), Command::new("tar"));
        tar.arg("-xzf").arg(archive).current_dir(pod.path("data"));
        assert!(tar.status().unwrap().success(), "{release} {state}");
        check(pod);
    });
}

/// The markers that a Job finds.
fn marks(pod: &Pod) -> String {
    let report = pod.store("volume");
    let words = report.lines().filter_map(|line| line.split(' ').next());
    let known = ["new-replica", "stale-queues", "restore", "seed", "held"];
    words
        .filter(|it| known.contains(it))
        .collect::<Vec<_>>()
        .join(" ")
}

/// The commit log files of these stores.
fn log_of(pod: &Pod, stores: &[&str]) -> BTreeMap<u64, Vec<u8>> {
    let volume = Volume::new(pod.path("data"));
    let files = stores.iter().flat_map(|store| volume.log_files(store));
    files
        .map(|(offset, file)| (offset, std::fs::read(volume.path(&file)).unwrap()))
        .collect()
}

#[test]
fn every_fixture_is_among_the_states() {
    let count = |release: &String| fixtures().names(&format!("{release}/broker-volumes")).len();
    let listed: usize = STATES.iter().map(|state| state.1.len()).sum();
    assert_eq!(
        listed,
        fixtures().names("").iter().map(count).sum::<usize>()
    );
}

#[test]
fn every_volume_starts_with_all_its_messages_and_keeps_its_markers() {
    let indexed = [
        "seed",
        "elected-seed",
        "replacement",
        "reindex",
        "index-everything",
    ];
    for (state, releases, expected, markers, files) in STATES {
        with(
            releases,
            state,
            if expected == "1" { "1" } else { "0" },
            |mut pod| {
                let mut log = log_of(&pod, &["store", "seed", "replacement"]);
                log.retain(|_, _| files > 0);
                let place = if state == "replacement" {
                    state
                } else {
                    "store"
                };
                let topics = pod.read(&format!("data/{place}/config/topics.json"));
                if expected == "elected" {
                    pod.assert_start("this volume was converted for controllers");
                    assert!(!log_of(&pod, &["store"]).is_empty(), "{state}");
                    pod.controller().lead(Some(9), &[(9, "other:1", true)]);
                }
                if state == "elected-seed" {
                    pod.date("data/seed/.state/.copied", LONG_AGO);
                }
                // The container may end before its broker has run.
                for _ in 0..2 {
                    let settings = pod.start_broker().unwrap();
                    assert_eq!(
                        (role(&settings), &*marks(&pod)),
                        (expected, markers),
                        "{state}"
                    );
                    let indexes_all = settings.contains_key("commitLogRecoverMaxNum");
                    assert_eq!(indexes_all, indexed.contains(&state), "{state}");
                    assert_eq!(pod.json("facts")["isPartial"], state == "partial-table");
                }
                assert!(
                    log.len() == files && log_of(&pod, &["store"]) == log,
                    "{state}"
                );
                let is_fixed = pod.store("volume").contains("fixed-role");
                assert_eq!(is_fixed, expected != "elected", "{state}");
                let has_topics = pod.read("data/store/config/topics.json") == topics;
                assert_eq!(has_topics, files > 0, "{state}");
            },
        );
    }
}

#[test]
fn a_volume_names_its_version_and_namespace() {
    with(RELEASES, "running", "0", |mut pod| {
        pod.install_broker("5.3.2");
        pod.assert_start("written by 5.4.0");
        assert_eq!(pod.await_exit(), 65);
        pod.set("NAMESPACE", "other");
        pod.assert_start("copied from namespace team-rocketmq");
    });
}

#[test]
fn the_staged_parts_of_a_seed_are_found() {
    with(RELEASES, "staged", "1", |pod| {
        let parts = pod.store("staged restore/shop-rocketmq-broker-0-master-0-8388608");
        for part in [
            "checkpoint",
            "commitlog/00000000000000000000",
            "consumequeue/orders",
        ] {
            assert!(parts.lines().any(|line| line == part), "{part}: {parts}");
        }
    });
}

#[test]
fn a_held_broker_waits_until_it_is_registered_or_the_hold_is_canceled() {
    for state in ["hold", "held"] {
        each(
            [("register", "elected"), ("cancel-hold", "0")],
            |(command, expected)| {
                with(RELEASES, state, "0", |mut pod| {
                    pod.controller();
                    pod.assert_start("[broker-held]");
                    assert_has(&pod.store("volume"), "\nheld 0 0 ");
                    pod.store(command);
                    assert_eq!(role(&pod.await_settings()), expected);
                    assert_eq!(
                        pod.has("data/store/epochFileCheckpoint"),
                        expected == "elected"
                    );
                    assert_eq!(log_of(&pod, &["store"]).len(), 2);
                });
            },
        );
    }
}

#[test]
fn a_restored_store_is_recognized_and_indexed_once() {
    for (state, place) in [("replacement", "replacement"), ("reindex", "store")] {
        with(RELEASES, state, "0", |mut pod| {
            let stage = pod.read(&format!("data/{place}/midships-restored"));
            let offer = format!("offer {} 8388608", stage.trim());
            assert_eq!(pod.store(&offer).trim(), place);
            pod.serve();
            assert_eq!(pod.store(&offer).trim(), "store");
            assert!(pod.has("data/store/midships-version") && pod.has("data/reindex"));
            pod.spawn("agent");
            until(|| !pod.has("data/reindex"));
        });
    }
}

#[test]
fn a_fresh_seed_from_an_elected_master_is_merged_only_in_its_epoch() {
    for (later, markers, files) in [("", "", 2), ("99-0\n", "new-replica", 1)] {
        with(SINCE_0_6, "elected-seed", "1", |mut pod| {
            pod.controller();
            pod.append("data/store/epochFileCheckpoint", later);
            for file in [LOCK, "data/store/epochFileCheckpoint"] {
                pod.date(file, LONG_AGO);
            }
            pod.date("data/seed/.state/.copied", now().as_secs());
            pod.assert_start("");
            assert_eq!(
                (&*marks(&pod), log_of(&pod, &["store"]).len()),
                (markers, files)
            );
        });
    }
}

#[test]
fn only_a_fresh_order_prunes_a_queue() {
    for (time, is_pruned) in [(now().as_secs(), true), (LONG_AGO, false)] {
        with(SINCE_0_6, "prune", "1", |mut pod| {
            pod.date(LOCK, LONG_AGO);
            pod.date("data/prune", time);
            pod.assert_start("");
            let queues = [0, 1].map(|id| pod.has(&format!("data/store/consumequeue/orders/{id}")));
            assert_eq!((queues, pod.has("data/prune")), ([true, !is_pruned], false));
        });
    }
}

#[test]
fn a_completed_start_excuses_no_lost_queue() {
    with(SINCE_0_6, "running", "0", |mut pod| {
        pod.remove("data/store/consumequeue/orders/1/00000000000000000000");
        pod.date("data/store/consumequeue/orders/1", FAR_AHEAD);
        pod.assert_start("consumequeue/orders/1 is a damaged consume queue");
    });
}

#[test]
fn the_evidence_of_an_intact_log_outlives_a_clean_restart_that_keeps_the_whole_log() {
    for lost in [0, 1] {
        with(SINCE_0_6, "restarted", "0", |mut pod| {
            let (evidence, stop) = (pod.store("intact-since"), pod.read("data/last-stop"));
            assert!(evidence.ends_with(" first\n"), "{evidence}");
            let end: u64 = stop.split(' ').next().unwrap().parse().unwrap();
            // The broker has shut down after the recorded stop.
            pod.remove("data/store/abort");
            pod.remove("data/intact-since");
            pod.date(LOCK, LONG_AGO);
            let [replica] = pod.peers("replicas");
            replica.end_log_at(0);
            pod.serve().end_log_at(end - lost);
            pod.spawn("agent");
            until(|| pod.json("start.json")["is_recorded"] == true);
            assert_eq!(pod.store("intact-since") == evidence, lost == 0);
        });
    }
}

/// After a fetch, `TABLE.bak` is the empty table that the replica stored before it added the entries again.
#[test]
fn a_shortened_table_gets_the_entries_of_a_current_copy_and_keeps_its_own() {
    let tables = [
        (
            "data/store/config/topics.json",
            "topicConfigTable",
            "topicName",
        ),
        (
            "data/store/config/subscriptionGroup.json",
            "subscriptionGroupTable",
            "groupName",
        ),
    ];
    let entries =
        |pod: &Pod, file, key| serde_json::from_str::<Value>(&pod.read(file)).unwrap()[key].take();
    each(
        [(false, true), (true, true), (true, false)],
        |(has_newer, is_current)| {
            with(SINCE_0_7, "replica", "1", |mut pod| {
                let expected = tables.map(|(file, key, name)| {
                let mut whole = entries(&pod, file, key);
                let newer = format!("{{\n\t\"{key}\":{{\n\t\t\"newer\":{{\n\t\t\t\"{name}\":\"newer\"\n\t\t}}\n\t}}\n}}");
                pod.put(file, if has_newer { newer } else { pod.read(&format!("{file}.bak")) });
                let left = entries(&pod, file, key);
                assert_ne!(left, whole);
                whole.as_object_mut().unwrap().extend(left.as_object().unwrap().clone());
                if is_current { whole } else { left }
            });
                if !is_current {
                    // A broker of an older chart has run since, without updating the copy.
                    pod.date(LOCK, FAR_AHEAD);
                }
                pod.assert_start("");
                assert_eq!(
                    tables.map(|(file, key, _)| entries(&pod, file, key)),
                    expected
                );
            });
        },
    );
}

/// `waiting` is a master whose start has not reached the broker. On `running`, a broker has locked the store since the record.
#[test]
fn a_repeated_start_keeps_the_time_of_the_last_run() {
    for (state, is_valid) in [("waiting", true), ("running", false)] {
        with(SINCE_0_7, state, "0", |mut pod| {
            let recorded = pod.read("data/last-run").trim().parse().unwrap();
            pod.date("data/store/checkpoint", FAR_AHEAD);
            pod.assert_start("");
            assert_eq!(
                pod.json("facts")["lastRun"],
                if is_valid { recorded } else { FAR_AHEAD }
            );
        });
    }
}
