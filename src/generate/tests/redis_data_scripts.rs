//! The start script's handling of an AOF under changed settings, with a real server on a Unix socket.
#![cfg(test)]

use std::fs;
use std::path::Path;
use std::process::{Command, Output};

/// A pod's directories, with an AOF as an older chart left it.
struct Volume(tempfile::TempDir);

impl Volume {
    fn with(commands: &[&str]) -> Self {
        let root = tempfile::tempdir().unwrap();
        let scripts = Path::new(env!("CARGO_MANIFEST_DIR")).join("src/templates/redis/scripts");
        let at = root.path().display().to_string();
        let script = [
            "server.sh",
            "../../shared/scripts/volume.sh",
            "aof.sh",
            "repair.sh",
            "data.sh",
        ]
        .map(|name| fs::read_to_string(scripts.join(name)).unwrap())
        .concat();
        let script = ["/config/server", "/run/redis"]
            .iter()
            .fold(script, |text, place| text.replace(place, &at));
        let script = script.replace("=/data/", "=").replace("-k /data", "-k .");
        fs::write(
            root.path().join("all.sh"),
            script.replace("/dev/termination-log", "termination-log"),
        )
        .unwrap();
        let encoded = commands.iter().map(|command| {
            let words: Vec<String> = command
                .split(' ')
                .map(|word| format!("${}\r\n{word}\r\n", word.len()))
                .collect();
            format!("*{}\r\n{}", words.len(), words.concat())
        });
        fs::write(
            root.path().join("appendonly.aof"),
            encoded.collect::<Vec<_>>().concat(),
        )
        .unwrap();
        Self(root)
    }

    fn run(&self, keeps: &str, settings: &str, program: &str) -> Output {
        fs::write(
            self.0.path().join("redis.conf"),
            format!("logfile log\n{settings}\n"),
        )
        .unwrap();
        Command::new("sh")
            .args(["-euc", &format!(". ./all.sh; {program}")])
            .current_dir(self.0.path())
            .env("MIDSHIPS_KEEPS", keeps)
            .output()
            .unwrap()
    }

    /// The response to a command after a start with these settings.
    fn after_start(&self, settings: &str, command: &str) -> String {
        let program = format!(
            "prepare_data >&2; start_second yes $databases; ask_second {command}; stop_second"
        );
        let output = self.run("append-only", settings, &program);
        assert!(output.status.success(), "{output:?}");
        String::from_utf8(output.stdout).unwrap().trim().to_owned()
    }
}

#[test]
#[ignore = "needs redis-server"]
fn a_server_does_not_start_without_a_database_that_has_keys() {
    let volume = Volume::with(&["SET owner zero", "SELECT 9", "SET owner nine"]);
    // First without the record of the last start, then with it.
    for _ in 0..2 {
        let output = volume.run("append-only", "databases 4", "prepare_data");
        assert!(!output.status.success());
        assert!(
            String::from_utf8_lossy(&output.stderr).contains("tuning.databases to at least 10"),
            "{output:?}"
        );
        assert_eq!(volume.after_start("databases 16", "-n 9 get owner"), "nine");
    }
}

#[test]
#[ignore = "needs redis-server"]
fn the_history_of_an_emptied_database_is_not_replayed_into_another() {
    let volume = Volume::with(&["SET owner zero", "SELECT 9", "SET owner nine", "FLUSHDB"]);
    assert_eq!(volume.after_start("databases 4", "get owner"), "zero");
}

#[test]
#[ignore = "needs redis-server"]
fn a_conversion_keeps_high_databases_despite_expired_keys_and_low_maxmemory() {
    let volume = Volume::with(&[
        "SET old 1",
        "PEXPIREAT old 5",
        "SELECT 20",
        "SET owner twenty",
    ]);
    let output = volume.run(
        "snapshots",
        "databases 32\nmaxmemory 1\nmaxmemory-policy allkeys-lru",
        "prepare_data; ! has_append_only_file",
    );
    assert!(output.status.success(), "{output:?}");
    assert_eq!(
        volume.after_start("databases 32", "-n 20 get owner"),
        "twenty"
    );
}

#[test]
#[ignore = "needs redis-server"]
fn a_command_that_is_now_disabled_is_removed_from_the_aof_once() {
    let volume = Volume::with(&["SET old 1", "FLUSHDB", "SET owner zero"]);
    let settings = "databases 16\nrename-command FLUSHDB \"\"\nrename-command SAVE \"\"";
    for converts in [true, false] {
        let output = volume.run(
            "append-only",
            settings,
            "prepare_data; ! grep -q FLUSHDB appendonly.aof",
        );
        assert!(output.status.success(), "{output:?}");
        assert_eq!(output.stdout.starts_with(b"converting"), converts);
    }
    assert_eq!(volume.after_start(settings, "keys '*'"), "owner");
}

#[test]
#[ignore = "needs redis-server"]
fn the_aof_is_kept_if_the_key_counts_differ() {
    let volume = Volume::with(&["SET owner zero"]);
    let losing =
        "stop_second() { ask_second shutdown nosave; wait; rm -f $converted; }; prepare_data";
    let output = volume.run("snapshots", "databases 16", losing);
    assert!(
        String::from_utf8_lossy(&output.stderr).contains("key counts (db0=1)"),
        "{output:?}"
    );
    assert_eq!(volume.after_start("databases 16", "get owner"), "zero");
}
