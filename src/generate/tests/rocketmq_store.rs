//! The checks that RocketMQ's start scripts make on a volume, run with this machine's shell.
#![cfg(test)]

use std::collections::BTreeMap;
use std::fs::{self, File};
use std::path::Path;
use std::process::{Command, Output};

const SMALL: u64 = 16 << 20;
const DEFAULT: u64 = 1 << 30;

/// Runs commands after `store.sh`, with these files on the volume and 16 MiB commit log files in the configuration.
fn run(files: &[(&str, u64)], commands: &str) -> Output {
    let directory = tempfile::tempdir().unwrap();
    let root = directory.path();
    let generated =
        Path::new(env!("CARGO_MANIFEST_DIR")).join("../../charts/rocketmq/scripts/store.sh");
    let script = fs::read_to_string(generated)
        .unwrap()
        .replace("/data/store/", "./")
        .replace("/config/brokers/", "./");
    let configuration =
        format!("mappedFileSizeCommitLog={SMALL}\nmappedFileSizeConsumeQueue=2000\n");
    fs::write(root.join("broker.conf"), configuration).unwrap();
    for (folder, bytes) in files {
        let folder = root.join(folder);
        fs::create_dir_all(&folder).unwrap();
        File::create(folder.join("00000000000000000000"))
            .unwrap()
            .set_len(*bytes)
            .unwrap();
    }
    Command::new("sh")
        .args(["-euc", &format!("{script}\n{commands}")])
        .current_dir(root)
        .output()
        .unwrap()
}

/// The commit log and consume queue file sizes, which must be equal under both spellings.
fn sizes(files: &[(&str, u64)], setup: &str) -> [u64; 2] {
    let output = run(files, &format!("{setup}\nfile_size_settings"));
    assert!(output.status.success(), "{output:?}");
    let text = String::from_utf8(output.stdout).unwrap();
    let settings: BTreeMap<_, _> = text
        .lines()
        .map(|line| line.split_once('=').unwrap())
        .collect();
    ["CommitLog", "ConsumeQueue"].map(|kind| {
        let size = settings[&*format!("mappedFileSize{kind}")];
        assert_eq!(settings[&*format!("mapedFileSize{kind}")], size);
        size.parse().unwrap()
    })
}

#[test]
fn an_empty_store_gets_the_configured_sizes() {
    assert_eq!(sizes(&[("commitlog", 0)], ""), [SMALL, 2_000]);
}

#[test]
fn old_commitlog_size_is_kept() {
    let files = [("commitlog", DEFAULT), ("consumequeue/orders/0", 6_000_000)];
    assert_eq!(sizes(&files, ""), [DEFAULT, 6_000_000]);
}

#[test]
fn an_empty_broker_follows_its_peer() {
    let ask =
        format!("ask() {{ [ \"$1\" = r-0-master.ns ] && echo mapedFileSizeCommitLog={DEFAULT}; }}");
    for (id, role, size) in [(2, "replica-2", DEFAULT), (0, "master", SMALL)] {
        let setup = format!("{ask}; MIDSHIPS_BROKER_ID={id} MIDSHIPS_HOST=r-0-{role}.ns");
        assert_eq!(sizes(&[], &setup)[0], size);
    }
}

#[test]
fn hostpath_restart_on_another_node_is_refused() {
    for (pod, node, starts) in [("s-0", "a", true), ("s-1", "a", false), ("s-2", "c", true)] {
        let setup = format!(
            "MIDSHIPS_DATA_NODES='s-0=a s-1=b' MIDSHIPS_POD_NAME={pod} MIDSHIPS_NODE={node}"
        );
        let output = run(&[], &format!("{setup}; require_data_node brokers"));
        assert_eq!(output.status.success(), starts, "{output:?}");
        assert_eq!(
            String::from_utf8_lossy(&output.stderr).contains("brokers.storage.lostNodes"),
            !starts
        );
    }
    assert!(run(&[], "require_data_node brokers").status.success());
}

#[test]
fn a_broker_starts_only_on_data_that_its_version_supports() {
    for (volume, version, starts) in [
        (":", "4.5.0", true),
        (": >timerwheel", "4.9.7", false),
        (": >timerwheel", "5.1.4", true),
        ("written_by 5.4.0", "5.3.2", false),
        ("written_by 5.4.0", "5.4.0", true),
        ("written_by 4.5.0", "5.4.0", false),
        ("written_by 4.9.7", "5.4.0", true),
    ] {
        let setup = "written_by() { : >lock; touch -d 2020-01-01 old; record_version $1 old; }";
        let output = run(
            &[],
            &format!("{setup}; {volume}; require_compatible_store {version}"),
        );
        let is_explained = String::from_utf8_lossy(&output.stderr).contains("brokers.image.tag");
        assert_eq!(
            (output.status.success(), is_explained),
            (starts, !starts),
            "{volume}, {version}"
        );
    }
}

#[test]
fn a_long_stop_does_not_count_toward_retention() {
    let age = |file_hours: u32, stop_hours: u32| {
        let log = "commitlog/00000000000000000000";
        let commands = format!(
            "ago() {{ touch -d \"@$(($(date +%s) - $1 * 3600))\" \"$2\"; }}; mkdir config
             ago {file_hours} {log}; ago {stop_hours} config/consumerFilter.json; ago 500 config/consumerOffset.json
             pause_retention >&2; pause_retention >&2; echo $((($(date +%s) - $(date -r {log} +%s) + 60) / 3600))"
        );
        String::from_utf8(run(&[("commitlog", SMALL)], &commands).stdout).unwrap()
    };
    assert_eq!(age(130, 120), "10\n");
    assert_eq!(age(100, 120), "0\n");
    assert_eq!(age(80, 0), "80\n");
}
