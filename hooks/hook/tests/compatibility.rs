//! Journals and `desired.json` files written by the released version open without losing anything.
//!
//! The fixtures in `released/` were recorded at commit b7b359a. Never regenerate them.
#![cfg(test)]

use std::fs;
use std::path::{Path, PathBuf};

use midships_engine::journal::Journal;
use midships_engine::step::Step;
use midships_engine::world::Stored;
use midships_model::desired::Desired;
use midships_model::{
    midships_console, nfs_storage, redis, redis_cluster, redis_sentinel, rocketmq,
    rocketmq_topic_transfer,
};
use midships_operations_redis::steps::RedisStep;
use midships_operations_rocketmq::steps::RocketmqStep;
use serde::Serialize;
use serde::de::DeserializeOwned;
use serde_json::Value;

fn fixtures(directory: &str) -> Vec<PathBuf> {
    let root = Path::new(env!("CARGO_MANIFEST_DIR")).join("tests/released");
    let entries = fs::read_dir(root.join(directory)).unwrap();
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
