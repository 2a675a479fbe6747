//! The current scripts continue from the marker files that the released ones left on a RocketMQ broker's volume.
//!
//! Each fixture is a volume of RocketMQ 5.4.0 in one state. Its whole commit log has two files. Never regenerate the fixtures.
#![cfg(test)]

use std::collections::BTreeSet;
use std::fs;
use std::path::{Path, PathBuf};
use std::process::{Command, Output};

const RELEASES: [&str; 3] = ["3999e7f", "756c42c", "1799b987"];
/// The releases that convert a broker for controllers, and record its stops.
const SINCE_0_6: &[&str] = RELEASES.split_at(1).1;
/// The releases that keep copies of a replica's tables, and record when a broker last ran.
const SINCE_0_7: &[&str] = RELEASES.split_at(2).1;
const WHOLE_LOG: &str = "00000000000000000000\n00000000000008388608\n";
/// The calls of `broker.sh` that act on markers, in its order.
const START: &str = "load_replacement; await_registration; discard_marked_store; mark_new_replica; merge_seed; \
    prune_queues; index_everything";
/// The calls of `broker.sh` that act on the copies of the tables, in its order.
const START_TABLES: &str = "mark_partial_tables; restore_tables 5.4.0";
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

/// A script of the chart, with its absolute paths in the current directory.
fn chart_script(name: &str) -> String {
    let text = fs::read_to_string(in_repository("charts/rocketmq/scripts").join(name)).unwrap();
    [
        "/data/",
        "/scripts/",
        "/config/brokers/",
        "/var/rocketmq/",
        "/dev/termination-log",
    ]
    .iter()
    .fold(text, |text, place| {
        text.replace(place, &format!("./{}", place.rsplit('/').next().unwrap()))
    })
}

fn hook_script() -> String {
    fs::read_to_string(in_repository(
        "hooks/hook/src/families/rocketmq/store/store.sh",
    ))
    .unwrap()
}

/// What a broker that is named by its role finds at its start.
#[derive(Clone, Copy)]
enum Controllers {
    Disabled,
    /// They have no record of its group.
    New,
    /// They have elected a master for its group.
    Elected,
}

/// An unpacked fixture.
struct Volume(tempfile::TempDir);

/// The volume of each release in one state.
fn volumes(state: &str) -> impl Iterator<Item = Volume> {
    volumes_of(&RELEASES, state)
}

fn volumes_of(releases: &[&str], state: &str) -> impl Iterator<Item = Volume> {
    releases.iter().map(move |release| {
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
        let scripts = [
            "store.sh",
            "damage.sh",
            "empty-master.sh",
            "epoch.sh",
            "orders.sh",
            "continuity.sh",
            "mode.sh",
            "tables.sh",
            "outdated.sh",
        ]
        .map(chart_script)
        .concat();
        self.shell(&format!("{scripts}\n{commands}"), &[])
    }

    /// Runs a command of the hook's script.
    fn hook(&self, arguments: &[&str]) -> String {
        printed(self.shell(&hook_script(), arguments))
    }

    /// The same in the pod named master.
    fn hook_by_role(&self, command: &str) -> String {
        let script = format!("MIDSHIPS_BROKER_ID=0\n{}", hook_script());
        printed(self.shell(&script, &[command]))
    }

    /// Starts the pod named master. Returns its broker ID, or `elected` if the controllers grant it, or `None` if it waits.
    fn start_by_role(&self, controllers: Controllers) -> Option<String> {
        let (setting, response) = match controllers {
            Controllers::Disabled => ("", ""),
            Controllers::New => ("controllerAddr=controller", "replicasInfoTable"),
            Controllers::Elected => (
                "controllerAddr=controller",
                "replicasInfoTable inSyncReplicas",
            ),
        };
        let output = self.chart(&format!(
            "MIDSHIPS_BROKER_ID=0 MIDSHIPS_BROKER=group MIDSHIPS_HOST=shop-broker-0-master.team
            echo '{setting}' >broker.conf; echo \"$MIDSHIPS_HOST\" >masters
            {}
            ask() {{ echo '{response}'; }}
            {{ choose_mode; {START}; }} >&2
            if mode_settings | grep -q '^enableControllerMode=true'; then printf elected; fi
            printf %s \"$MIDSHIPS_BROKER_ID\"",
            chart_script("asking.sh")
        ));
        (output.status.code() != Some(WAITS)).then(|| printed(output))
    }

    fn has_fixed_role(&self) -> bool {
        self.hook_by_role("volume")
            .lines()
            .any(|line| line == "fixed-role")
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

    fn read(&self, path: &str) -> String {
        fs::read_to_string(self.0.path().join(path)).unwrap()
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
        let note = printed(volume.shell("cat held", &[]));
        assert!(note.starts_with("0 0 "), "{note}");
        assert_eq!(volume.marks(), [format!("held {}", note.trim())]);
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

#[test]
fn an_unconverted_volume_keeps_its_role_unless_the_group_has_an_elected_master() {
    for volume in volumes("running") {
        for (controllers, id) in [
            (Controllers::Disabled, "0"),
            (Controllers::New, "0"),
            (Controllers::Elected, "99"),
        ] {
            assert_eq!(volume.start_by_role(controllers).as_deref(), Some(id));
            assert!(volume.has_fixed_role());
        }
    }
}

#[test]
fn a_conversion_continues_from_a_hold() {
    for volume in volumes("hold").chain(volumes("held")) {
        assert_eq!(volume.start_by_role(Controllers::New), None);
        assert!(volume.has_fixed_role());
        volume.hook_by_role("register");
        assert_eq!(
            volume.start_by_role(Controllers::New).as_deref(),
            Some("elected")
        );
        assert_eq!(volume.log_files(), WHOLE_LOG);
    }
}

#[test]
fn a_hold_before_the_conversion_can_be_canceled() {
    for state in ["hold", "held"] {
        for volume in volumes(state) {
            volume.hook_by_role("cancel-hold");
            assert_eq!(volume.start_by_role(Controllers::New).as_deref(), Some("0"));
        }
        for volume in volumes(state) {
            assert_eq!(
                volume.start_by_role(Controllers::Disabled).as_deref(),
                Some("0")
            );
            assert!(volume.marks().is_empty());
        }
    }
}

/// `elected` is a master before its first start with controllers, and `converted` one that runs with them.
#[test]
fn a_converted_volume_starts_only_with_controllers() {
    for (state, has_messages) in [
        ("elected", true),
        ("converted", true),
        ("elected-empty", false),
    ] {
        for volume in volumes_of(SINCE_0_6, state) {
            assert!(!volume.has_fixed_role(), "{state}");
            assert_eq!(volume.start_by_role(Controllers::Disabled), None, "{state}");
            assert_eq!(volume.log_files(), WHOLE_LOG, "{state}");
            let id = volume.start_by_role(Controllers::Elected);
            assert_eq!(id.as_deref(), Some("elected"), "{state}");
            if has_messages {
                assert_eq!(volume.log_files(), WHOLE_LOG, "{state}");
            } else {
                assert!(!volume.has("store") && volume.has("new-replica"));
            }
        }
    }
}

#[test]
fn a_seed_from_an_elected_master_is_merged_only_in_its_epoch() {
    let fresh =
        "touch -t 202001010000 store/lock store/epochFileCheckpoint; touch seed/.state/.copied";
    for (change, marks) in [
        (fresh, &[][..]),
        (
            "touch -t 202001010000 seed/.state/.copied",
            &["stale-queues"],
        ),
        ("echo 99-0 >>store/epochFileCheckpoint", &["new-replica"]),
    ] {
        for volume in volumes_of(SINCE_0_6, "elected-seed") {
            printed(volume.chart(&format!("{change}; {START}")));
            assert_eq!(volume.marks(), marks, "{change}");
            assert_eq!(
                volume.log_files() == WHOLE_LOG,
                marks != ["new-replica"],
                "{change}"
            );
        }
    }
}

#[test]
fn only_a_fresh_order_prunes_a_queue() {
    for (change, is_pruned) in [
        ("touch -t 202001010000 store/lock; touch prune", true),
        ("touch -t 202001010000 prune", false),
    ] {
        for volume in volumes_of(SINCE_0_6, "prune") {
            printed(volume.chart(&format!("{change}; {START}")));
            assert_eq!(volume.has("store/consumequeue/orders/1"), !is_pruned);
            assert!(volume.has("store/consumequeue/orders/0") && !volume.has("prune"));
        }
    }
}

#[test]
fn an_order_to_index_everything_starts_crash_recovery() {
    for volume in volumes_of(SINCE_0_6, "index-everything") {
        printed(volume.chart(START));
        assert!(volume.has("reindex") && volume.has("store/abort"));
        assert!(!volume.has("index-everything") && !volume.has("store/checkpoint"));
        assert_eq!(volume.log_files(), WHOLE_LOG);
    }
}

#[test]
fn a_completed_start_excuses_no_lost_queue() {
    for volume in volumes_of(SINCE_0_6, "running") {
        assert!(volume.has("queues-checked"));
        assert_eq!(
            printed(volume.chart("commit_log_fault; damaged_queue_files")),
            ""
        );
        let lose = "queue=store/consumequeue/orders/1; rm $queue/*; touch -t 203701010000 $queue; damaged_queue_files";
        assert_eq!(
            printed(volume.chart(lose)),
            "./store/consumequeue/orders/1\n"
        );
    }
}

#[test]
fn the_evidence_of_an_intact_log_outlives_a_clean_restart() {
    for volume in volumes_of(SINCE_0_6, "restarted") {
        let evidence = printed(volume.chart("intact_since"));
        assert!(evidence.ends_with(" first\n"), "{evidence}");
        let stop = printed(volume.shell("cat last-stop", &[]));
        let end: u64 = stop.split(' ').next().unwrap().parse().unwrap();
        for (log_end, is_intact) in [(end - 1, false), (end, true)] {
            // The broker has shut down after the recorded stop, and locks the store at its next start.
            printed(volume.chart(&format!(
                "MIDSHIPS_BROKER_ID=0 own=; echo replica >replicas; rm -f store/abort intact-since
                touch -t 202001010000 start; touch -t 202101010000 store/lock
                sleep() {{ :; }}; log_end() {{ echo {log_end}; }}; watch_start start; wait"
            )));
            let found = fs::read_to_string(volume.0.path().join("intact-since")).ok();
            assert_eq!(found.as_ref(), is_intact.then_some(&evidence));
        }
    }
}

/// After a fetch, `TABLE.bak` is the empty table that the replica stored before it added the entries again.
#[test]
fn an_emptied_table_is_restored_only_from_a_current_copy() {
    for (table, entry) in [
        ("store/config/topics.json", r#""topicName":"orders""#),
        (
            "store/config/subscriptionGroup.json",
            r#""groupName":"billing""#,
        ),
    ] {
        // A newer lock means that a broker of an older chart has run since, without updating the copy.
        for (change, is_restored) in [(":", true), ("touch -t 203701010000 store/lock", false)] {
            for volume in volumes_of(SINCE_0_7, "replica") {
                printed(volume.shell(&format!("cp {table}.bak {table}; {change}"), &[]));
                assert!(!volume.read(table).contains(entry), "{table}");
                printed(volume.chart(START_TABLES));
                assert_eq!(
                    volume.read(table).contains(entry),
                    is_restored,
                    "{table} {change}"
                );
            }
        }
    }
}

#[test]
fn a_shortened_table_gets_the_entries_of_its_copy_and_keeps_its_own() {
    let table = "store/config/topics.json";
    for volume in volumes_of(SINCE_0_7, "replica") {
        let topics = || {
            let text = volume.read(table);
            let names = text.lines().filter(|line| line.contains("\"topicName\":"));
            names.map(|line| line.trim().to_owned()).collect()
        };
        let mut expected: BTreeSet<String> = topics();
        expected.insert(r#""topicName":"newer""#.to_owned());
        let shortened = "{\n\t\"topicConfigTable\":{\n\t\t\"newer\":{\n\t\t\t\"topicName\":\"newer\"\n\t\t}\n\t}\n}";
        fs::write(volume.0.path().join(table), shortened).unwrap();
        printed(volume.chart(START_TABLES));
        assert_eq!(topics(), expected);
        let merged: serde_json::Value = serde_json::from_str(&volume.read(table)).unwrap();
        assert_eq!(merged["topicConfigTable"]["orders"]["writeQueueNums"], 2);
    }
}

/// `partial-table` is a replica that had no copies, and was stopped during a fetch.
#[test]
fn an_incomplete_table_stays_marked_after_a_restart() {
    for (state, is_partial) in [("partial-table", true), ("replica", false)] {
        for volume in volumes_of(SINCE_0_7, state) {
            let found = volume.chart(&format!(
                "{START_TABLES}; if has_partial_table; then printf true; else printf false; fi"
            ));
            assert_eq!(printed(found), is_partial.to_string(), "{state}");
        }
    }
}

/// `waiting` is a master whose start has not reached the broker. On `running`, a broker has locked the store since the record.
#[test]
fn a_repeated_start_keeps_the_time_of_the_last_run() {
    const TOUCHED: &str = "2100000000\n";
    for (state, is_valid) in [("waiting", true), ("running", false)] {
        for volume in volumes_of(SINCE_0_7, state) {
            let recorded = volume.read("last-run");
            let found = volume.chart(&format!(
                "touch -d @{} store/checkpoint; note_last_run; echo \"$alive_at\"",
                TOUCHED.trim()
            ));
            let expected = if is_valid { &recorded } else { TOUCHED };
            assert_eq!(printed(found), expected, "{state}");
        }
    }
}
