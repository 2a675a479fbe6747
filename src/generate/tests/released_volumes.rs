//! The current scripts continue from the marker files that the released ones left on a RocketMQ broker's volume.
//!
//! Each fixture is a volume of RocketMQ 5.4.0 in one state. Its whole commit log has two files. Never regenerate the fixtures.
#![cfg(test)]

use std::fs;
use std::path::{Path, PathBuf};
use std::process::{Command, Output};

const RELEASES: [&str; 1] = ["3999e7f"];
const WHOLE_LOG: &str = "00000000000000000000\n00000000000008388608\n";
/// The calls of `broker.sh` that act on markers, in its order.
const START: &str =
    "load_replacement; await_registration; discard_marked_store; mark_new_replica; merge_seed";
/// The exit code of a script that would wait.
const WAITS: i32 = 75;

fn in_repository(path: &str) -> PathBuf {
    Path::new(env!("CARGO_MANIFEST_DIR"))
        .join("../..")
        .join(path)
}

fn printed(output: Output) -> String {
    assert!(output.status.success(), "{output:?}");
    String::from_utf8(output.stdout).unwrap()
}

/// An unpacked fixture.
struct Volume(tempfile::TempDir);

/// The volume of each release in one state.
fn volumes(state: &str) -> impl Iterator<Item = Volume> {
    RELEASES.into_iter().map(move |release| {
        let archive = format!("hooks/hook/tests/released/{release}/broker-volumes/{state}.tar.gz");
        let volume = Volume(tempfile::tempdir().unwrap());
        printed(volume.shell(
            "tar -xzf \"$1\"",
            &[in_repository(&archive).to_str().unwrap()],
        ));
        volume
    })
}

impl Volume {
    fn shell(&self, script: &str, arguments: &[&str]) -> Output {
        let stubs = format!("sleep() {{ exit {WAITS}; }}; kill() {{ exit 1; }}; sync() {{ :; }}");
        Command::new("sh")
            .args(["-euc", &format!("{stubs}\n{script}"), "sh"])
            .args(arguments)
            .env("MIDSHIPS_STORE_VOLUME", self.0.path())
            .current_dir(self.0.path())
            .output()
            .unwrap()
    }

    /// Runs commands with the functions of the chart's start scripts.
    fn chart(&self, commands: &str) -> Output {
        let scripts = ["store.sh", "empty-master.sh", "orders.sh"]
            .map(|name| {
                fs::read_to_string(in_repository("charts/rocketmq/scripts").join(name)).unwrap()
            })
            .concat()
            .replace("/data/", "./")
            .replace("/scripts/", "./");
        self.shell(&format!("{scripts}\n{commands}"), &[])
    }

    /// Runs a command of the hook's script.
    fn hook(&self, arguments: &[&str]) -> String {
        let script = in_repository("hooks/hook/src/families/rocketmq/store/store.sh");
        printed(self.shell(&fs::read_to_string(script).unwrap(), arguments))
    }

    /// The markers that the hook finds.
    fn marks(&self) -> Vec<String> {
        let is_mark = |line: &&str| {
            !["id ", "version ", "epoch ", "kibibytes "]
                .iter()
                .any(|key| line.starts_with(key))
        };
        self.hook(&["volume"])
            .lines()
            .filter(is_mark)
            .map(str::to_owned)
            .collect()
    }

    fn has(&self, path: &str) -> bool {
        self.0.path().join(path).exists()
    }

    fn log_files(&self) -> String {
        printed(self.shell("ls store/commitlog", &[]))
    }
}

#[test]
fn a_volume_without_orders_starts_with_its_messages() {
    for volume in volumes("running") {
        assert_eq!(printed(volume.chart(START)), "");
        assert!(volume.marks().is_empty());
        assert_eq!(volume.log_files(), WHOLE_LOG);
    }
}

#[test]
fn a_volume_names_its_version_and_namespace() {
    for volume in volumes("running") {
        for (commands, code) in [
            ("require_compatible_store 5.4.0", 0),
            ("require_compatible_store 5.3.2", 65),
            ("echo team-rocketmq >namespace; require_own_volume", 0),
            ("echo other >namespace; require_own_volume", 1),
        ] {
            assert_eq!(
                volume.chart(commands).status.code(),
                Some(code),
                "{commands}"
            );
        }
    }
}

#[test]
fn an_incomplete_replica_stays_marked_after_a_restart() {
    for mark in ["new-replica", "stale-queues"] {
        for volume in volumes(mark) {
            printed(volume.chart(START));
            assert_eq!(volume.marks(), [mark]);
        }
    }
}

#[test]
fn the_staged_parts_of_a_seed_are_found() {
    for volume in volumes("staged") {
        assert_eq!(volume.marks(), ["new-replica", "restore"]);
        let parts = volume.hook(&["staged", "restore/shop-rocketmq-broker-0-master-0-8388608"]);
        for part in [
            "checkpoint",
            "commitlog/00000000000000000000",
            "consumequeue/orders",
        ] {
            assert!(parts.lines().any(|line| line == part), "{part}: {parts}");
        }
    }
}

#[test]
fn a_sealed_seed_is_merged() {
    for volume in volumes("seed") {
        assert_eq!(volume.marks(), ["new-replica", "seed"]);
        assert_ne!(volume.log_files(), WHOLE_LOG);
        printed(volume.chart(START));
        assert_eq!(volume.log_files(), WHOLE_LOG);
        assert!(volume.marks().is_empty() && volume.has("reindex"));
    }
}

#[test]
fn a_held_broker_waits_until_it_is_registered() {
    for volume in volumes("hold").chain(volumes("held")) {
        assert_eq!(volume.chart(START).status.code(), Some(WAITS));
        let marks = volume.marks();
        assert!(
            matches!(&marks[..], [mark] if mark.starts_with("held 0 0 8")),
            "{marks:?}"
        );
        volume.hook(&["register"]);
        printed(volume.chart(START));
        assert!(volume.has("store/epochFileCheckpoint"));
        assert_eq!(volume.log_files(), WHOLE_LOG);
    }
}

#[test]
fn a_discarded_store_is_deleted() {
    for volume in volumes("discard-store") {
        assert_eq!(volume.log_files(), WHOLE_LOG);
        printed(volume.chart(START));
        assert!(!volume.has("store") && !volume.has("discard-store"));
    }
}

#[test]
fn a_restored_store_is_recognized_loaded_and_indexed_once() {
    for (state, place) in [("replacement", "replacement"), ("reindex", "store")] {
        for volume in volumes(state) {
            let stage = printed(volume.shell("cat \"$1\"/midships-restored", &[place]));
            let offer = || volume.hook(&["offer", stage.trim(), "8388608"]);
            assert_eq!(offer().trim(), place);
            printed(volume.chart(START));
            assert_eq!(offer().trim(), "store");
            assert_eq!(volume.log_files(), WHOLE_LOG);
            assert!(volume.has("store/midships-version") && volume.has("reindex"));
            printed(volume.chart("touch -t 202001010000 old; record_version 5.4.0 old"));
            assert!(!volume.has("reindex"));
        }
    }
}

#[test]
fn a_restore_replaces_the_messages_of_a_test_but_no_later_one() {
    for (log, note, is_replaced) in [
        ("test", "4 4", true),
        ("test", "4", true),
        ("test and client", "4 4", false),
        ("test", "", false),
    ] {
        for volume in volumes("replacement") {
            let prepare = r#"rm -rf store/commitlog; mkdir -p store/commitlog
                { printf %s "$1"; head -c 64 /dev/zero; } >store/commitlog/00000000000000000000
                [ -z "$2" ] || echo "$2" >replacement/midships-replaces"#;
            printed(volume.shell(prepare, &[log, note]));
            printed(volume.chart(START));
            assert_eq!(volume.log_files() == WHOLE_LOG, is_replaced, "{log} {note}");
        }
    }
}

#[test]
fn a_restored_file_gets_its_age_after_its_last_change() {
    for volume in volumes("replacement") {
        let stage = "mkdir restore; mv replacement restore/1; echo '00000000000000000000 7200' >restore/1/midships-ages";
        printed(volume.shell(stage, &[]));
        volume.hook(&["offer", "restore/1", "8388608"]);
        let old = volume.shell(
            "cd replacement/commitlog; find . -type f -mmin +119 -mmin -122",
            &[],
        );
        assert_eq!(printed(old), "./00000000000000000000\n");
    }
}

#[test]
fn only_the_first_start_of_4_9_on_a_restored_store_avoids_crash_recovery() {
    for (version, lock, recovers) in [
        ("4.9.7", "", false),
        ("4.9.7", "lock", true),
        ("5.4.0", "", true),
    ] {
        for volume in volumes("replacement") {
            printed(volume.chart(&format!(
                "{START}; printf %s '{lock}' >store/lock; avoid_crash_recovery {version}"
            )));
            assert_eq!(volume.has("store/abort"), recovers, "{version} {lock}");
        }
    }
}
