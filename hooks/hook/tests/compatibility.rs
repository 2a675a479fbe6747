//! Journals, `desired.json` files and backups written by the released versions open without losing anything.
//!
//! The fixtures in `released/` were recorded at commit b7b359a, and those in its subdirectories at the commits that name them. Never regenerate them.
#![cfg(test)]

use std::collections::BTreeMap;
use std::fs;
use std::path::{Path, PathBuf};
use std::process::Command;

use midships_backup::manifest::Manifest;
use midships_engine::journal::Journal;
use midships_engine::step::Step;
use midships_engine::world::Stored;
use midships_model::desired::Desired;
use midships_model::{
    midships_console, nfs_storage, rabbitmq, redis, redis_cluster, redis_restore, redis_sentinel,
    rocketmq, rocketmq_topic_transfer,
};
use midships_operations_guards::rendering::Rendering;
use midships_operations_rabbitmq::steps::RabbitmqStep;
use midships_operations_redis::steps::RedisStep;
use midships_operations_rocketmq::steps::RocketmqStep;
use serde::Serialize;
use serde::de::DeserializeOwned;
use serde_json::Value;

fn fixtures(directory: &str) -> Vec<PathBuf> {
    let root = Path::new(env!("CARGO_MANIFEST_DIR")).join("tests/released");
    let entries = ["", "2b5d7e4", "27d6c48", "0820afa"]
        .iter()
        .flat_map(|release| fs::read_dir(root.join(release).join(directory)))
        .flatten();
    let paths: Vec<_> = entries.map(|entry| entry.unwrap().path()).collect();
    assert!(!paths.is_empty(), "no fixtures in {directory}");
    paths
}

fn read<T: DeserializeOwned>(path: &Path) -> T {
    serde_json::from_slice(&fs::read(path).unwrap())
        .unwrap_or_else(|error| panic!("{}: {error}", path.display()))
}

/// Later versions may add fields, but every stored field keeps its value.
fn assert_preserved(stored: &Value, opened: &Value, path: &str) {
    match (stored, opened) {
        (Value::Object(fields), Value::Object(_)) => {
            for (key, value) in fields {
                assert_preserved(value, &opened[key], &format!("{path}/{key}"));
            }
        }
        (Value::Array(old), Value::Array(new)) if old.len() == new.len() => {
            for (old, new) in old.iter().zip(new) {
                assert_preserved(old, new, path);
            }
        }
        _ => assert_eq!(stored, opened, "{path}"),
    }
}

fn assert_journals_open<S: Step>(directory: &str) {
    for path in fixtures(directory) {
        let name = path.display().to_string();
        let stored = Stored {
            version: "1".to_owned(),
            data: read(&path),
        };
        let journal = Journal::verify(&stored).expect(&name);
        let open = journal.open().expect(&name);
        assert_eq!(
            open.entries.len(),
            stored.data["entries"].lines().count(),
            "{name}"
        );
        assert_eq!(
            !journal.history().is_empty(),
            stored.data.contains_key("history"),
            "{name}"
        );
        let steps: Vec<S> = open.plan.decode().expect(&name);
        for (planned, step) in open.plan.steps.iter().zip(steps) {
            let opened = serde_json::to_value(step).unwrap();
            assert_preserved(&planned.step, &opened, &name);
            for (field, index) in &planned.shared {
                assert_preserved(&open.plan.shared[*index], &opened[field], &name);
            }
        }
    }
}

#[test]
fn released_redis_journals_open() {
    assert_journals_open::<RedisStep>("journals/redis");
}

#[test]
fn released_rocketmq_journals_open() {
    assert_journals_open::<RocketmqStep>("journals/rocketmq");
}

#[test]
fn released_rabbitmq_journals_open() {
    assert_journals_open::<RabbitmqStep>("journals/rabbitmq");
}

#[test]
fn released_task_checkpoints_survive() {
    let data = read(Path::new("tests/released/2b5d7e4/journals/tasks.json"));
    let stored = Stored {
        version: "1".to_owned(),
        data,
    };
    assert_eq!(Journal::verify(&stored).unwrap().stored().data, stored.data);
}

/// `verify` decrypts and decompresses each file, and parses it if it is an RDB.
#[test]
fn released_backups_are_verified() {
    for store in fixtures("backups").iter().filter(|path| path.is_dir()) {
        let mut command = Command::new(env!("CARGO_BIN_EXE_midships-hook"));
        command.args(["backup", "verify", "--store"]).arg(store);
        let output = command
            .arg("--identity")
            .arg(store.with_file_name("test-identity.txt"))
            .output()
            .unwrap();
        assert!(output.status.success(), "{}: {output:?}", store.display());
        let path = fs::read_dir(store)
            .unwrap()
            .next()
            .unwrap()
            .unwrap()
            .path()
            .join("manifest.json");
        let manifest = Manifest::parse(&fs::read(&path).unwrap(), "manifest").unwrap();
        assert_preserved(
            &read(&path),
            &serde_json::json!(manifest),
            &path.display().to_string(),
        );
    }
}

fn opened_values<V: Serialize>(path: &Path) -> Value
where
    Desired<V>: DeserializeOwned,
{
    serde_json::to_value(read::<Desired<V>>(path).values).unwrap()
}

#[test]
fn released_desired_states_open() {
    for release in fixtures("releases") {
        let path = release.join("desired.json");
        let stored: Value = read(&path);
        let opened = match stored["chart"].as_str().unwrap() {
            "midships-console" => opened_values::<midships_console::Values>(&path),
            "nfs-storage" => opened_values::<nfs_storage::Values>(&path),
            "rabbitmq" => opened_values::<rabbitmq::Values>(&path),
            "redis-restore" => opened_values::<redis_restore::Values>(&path),
            "redis" => opened_values::<redis::Values>(&path),
            "redis-cluster" => opened_values::<redis_cluster::Values>(&path),
            "redis-sentinel" => opened_values::<redis_sentinel::Values>(&path),
            "rocketmq" => opened_values::<rocketmq::Values>(&path),
            "rocketmq-topic-transfer" => opened_values::<rocketmq_topic_transfer::Values>(&path),
            other => panic!("unknown chart {other}"),
        };
        assert_preserved(&stored["values"], &opened, &path.display().to_string());
    }
}

#[test]
fn released_hook_inputs_open() {
    let inputs = fixtures("releases")
        .into_iter()
        .map(|release| release.join("input.json"));
    let inputs: Vec<BTreeMap<String, String>> = inputs
        .filter(|path| path.exists())
        .map(|path| read(&path))
        .collect();
    assert!(
        inputs
            .iter()
            .any(|keys| keys.contains_key("connection.json"))
    );
    for keys in inputs {
        let rendering = Rendering::read(|key| keys.get(key).cloned()).unwrap();
        assert_eq!(rendering.has_guards, keys.contains_key("rendering.json"));
        let parsed = |key: &str| {
            keys.get(key)
                .map_or(Value::Null, |text| serde_json::from_str(text).unwrap())
        };
        // From 0.3.0, these two are fields of rendering.json instead of keys of their own.
        let stored = |key: &str, field: &str| match parsed(key) {
            Value::Null => parsed("rendering.json")[field].take(),
            own => own,
        };
        assert_eq!(
            rendering.creates_secrets,
            stored("creates-secrets", "createsSecrets") == true
        );
        assert_eq!(
            serde_json::json!(rendering.connection.map(|connection| connection.data)),
            stored("connection.json", "connection")["data"]
        );
    }
}
