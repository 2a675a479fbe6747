//! Saves the end of a pod's logs when a command evicts or deletes it. A failure loses only the
//! saved log, and never fails the command.

use std::fs;
use std::path::Path;
use std::time::Duration;

use futures::future::join_all;
use jiff::Timestamp;
use midships_client_kubernetes::logs::ContainerLog;
use midships_client_kubernetes::{Client, Error, inventory::WorkloadChange};
use midships_questions_releases::ReleaseRef;
use midships_questions_releases::logs::Redactor;
use midships_questions_releases::logs::saved::SavedLogs;
use midships_questions_releases::logs::secrets::is_secret_key;
use tokio::time::{Instant, timeout, timeout_at};

use super::adapter::PodRemoval;
use crate::kubernetes::lookup::UserKubernetesClient;
use crate::output::log;

/// How long reading logs may delay a command, for example on a dead node. The lease always leaves
/// at least 2 s more than the command itself needs.
const READ_TIMEOUT: Duration = Duration::from_millis(1_500);
/// The timeout for storing the captured logs. The pod is shutting down meanwhile, and the lease is
/// valid for 4 s after any command.
const STORE_TIMEOUT: Duration = Duration::from_secs(3);
const LINES: u32 = 1_000;
/// The maximum number of bytes read from one log. It limits the Job's memory use if the lines are
/// very long.
const BYTES: u32 = 1 << 20;

/// The pods that a change evicts or deletes.
pub(crate) fn pods_removed_by(change: &WorkloadChange) -> PodRemoval {
    match change {
        WorkloadChange::Evict(pod) => PodRemoval::Evicted(pod.name.clone()),
        WorkloadChange::DeleteSet(set) => PodRemoval::Deleted(
            (0..set.replicas)
                .map(|ordinal| format!("{}-{ordinal}", set.name))
                .collect(),
        ),
        _ => PodRemoval::NONE,
    }
}

/// The logs of one pod: for each, the container, whether it is the previous log, and the text.
pub(crate) struct CapturedLogs {
    pod: String,
    logs: Vec<(String, bool, String)>,
}

/// Saves the logs of one release.
#[derive(Debug)]
pub(crate) struct LogSaver {
    full_name: String,
    redactor: Redactor,
}

impl LogSaver {
    /// Creates a log saver that masks the credentials mounted in the directory `credentials`. They
    /// are read from files, because a Job may not read Secrets through the API.
    pub(crate) fn new(full_name: &str, credentials: Option<&Path>) -> Self {
        let mut redactor = Redactor::default();
        let files = credentials.and_then(|directory| fs::read_dir(directory).ok());
        for file in files.into_iter().flatten().flatten() {
            if is_secret_key(&file.file_name().to_string_lossy())
                && let Ok(value) = fs::read(file.path())
            {
                redactor.add_secret(&value);
            }
        }
        Self {
            full_name: full_name.to_owned(),
            redactor,
        }
    }

    /// Reads the logs of pods that are about to be evicted or deleted.
    pub(crate) async fn capture(client: &Client, pods: &[String]) -> Vec<CapturedLogs> {
        let deadline = Instant::now() + READ_TIMEOUT;
        let read = pods.iter().map(async |pod| {
            let logs = timeout_at(deadline, read(client, pod)).await;
            let logs = logs.map_or_else(
                |_| Err("the node did not respond in time".to_owned()),
                |logs| logs.map_err(|error| error.to_string()),
            );
            let logs = logs.inspect_err(|why| warn(pod, why)).ok()?;
            (!logs.is_empty()).then(|| CapturedLogs {
                pod: pod.clone(),
                logs,
            })
        });
        join_all(read).await.into_iter().flatten().collect()
    }

    /// Stores the captured logs. Call it after the command, so that it adds no delay between a
    /// step's checks and the eviction.
    pub(crate) async fn store(&self, client: &Client, captured: Vec<CapturedLogs>) {
        if captured.is_empty() {
            return;
        }
        let pods: Vec<_> = captured.iter().map(|it| it.pod.as_str()).collect();
        let pods = pods.join(", ");
        match timeout(STORE_TIMEOUT, self.write(client, captured)).await {
            Ok(Ok(())) => {}
            Ok(Err(error)) => warn(&pods, &error.to_string()),
            Err(_) => warn(&pods, "the Kubernetes API did not respond in time"),
        }
    }

    async fn write(
        &self,
        client: &Client,
        captured: Vec<CapturedLogs>,
    ) -> Result<(), Box<dyn std::error::Error>> {
        let place = ReleaseRef {
            namespace: client.namespace().to_owned(),
            full_name: self.full_name.clone(),
        };
        let mut saved = SavedLogs::read(&UserKubernetesClient::of(client.clone()), &place).await?;
        for CapturedLogs { pod, logs } in captured {
            saved.add(&pod, Timestamp::now(), logs, &self.redactor)?;
        }
        Ok(client.replace_config_map(saved.config_map()).await?)
    }
}

/// Reads the container logs of a pod. Fails only if there are logs and none can be read.
async fn read(client: &Client, pod: &str) -> Result<Vec<(String, bool, String)>, Error> {
    let pod = client.listed_pod(pod).await?;
    let logs = pod.iter().flat_map(ContainerLog::of);
    let read = logs.filter(|log| !log.is_finished_init).map(async |log| {
        let text = client.log(&log, LINES, BYTES, READ_TIMEOUT * 2).await?;
        Ok((log.container, log.is_previous, text))
    });
    let mut results = join_all(read).await;
    if results.iter().any(Result::is_ok) {
        results.retain(|log| log.as_ref().is_ok_and(|(_, _, text)| !text.is_empty()));
    }
    results.into_iter().collect()
}

fn warn(pod: &str, why: &str) {
    log::note(&format!("the logs of pod {pod} were not saved: {why}"));
}

#[cfg(test)]
mod tests {
    use std::collections::HashMap;
    use std::sync::{Arc, Mutex};

    use axum::extract::{Path as Segment, Query};
    use axum::http::StatusCode;
    use axum::routing::get;
    use axum::{Json, Router};
    use k8s_openapi::api::core::v1::ConfigMap;
    use serde_json::{Value, json};

    use super::*;

    const PLANTED: &str = include_str!("../../../questions/releases/src/logs/planted.log");
    type Parameters = Query<HashMap<String, String>>;

    async fn pods(Query(query): Parameters) -> Json<Value> {
        let name = query["fieldSelector"].strip_prefix("metadata.name=");
        let status = |name, state: Value, last: Value| json!({"name": name, "state": state, "lastState": last});
        let ended = json!({"terminated": {"exitCode": 0}});
        Json(
            json!({"metadata": {}, "items": [{"metadata": {"name": name}, "status": {
                "initContainerStatuses": [status("owner", ended.clone(), json!({}))],
                "containerStatuses": [status("server", json!({"running": {}}), ended), status("metrics", json!({"waiting": {}}), json!({}))],
            }}]}),
        )
    }

    async fn log(Segment(pod): Segment<String>) -> Result<Vec<u8>, StatusCode> {
        match pod.as_str() {
            "dead-node" => std::future::pending().await,
            "forbidden" => Err(StatusCode::FORBIDDEN),
            _ => Ok([b"not UTF-8: \xff, mounted: hunter2\n", PLANTED.as_bytes()].concat()),
        }
    }

    async fn cluster() -> (Client, Arc<Mutex<ConfigMap>>) {
        let map = serde_json::from_value(json!({"metadata": {"name": "shop-logs"}})).unwrap();
        let stored = Arc::new(Mutex::new(map));
        let (read, written) = (Arc::clone(&stored), Arc::clone(&stored));
        let map = get(async move || Json(ConfigMap::clone(&read.lock().unwrap()))).put(
            async move |Json(map): Json<ConfigMap>| {
                map.clone_into(&mut written.lock().unwrap());
                Json(map)
            },
        );
        let routes = Router::new()
            .route("/api/v1/namespaces/shop/pods", get(pods))
            .route("/api/v1/namespaces/shop/pods/{pod}/log", get(log))
            .route("/api/v1/namespaces/shop/configmaps/shop-logs", map);
        let listener = tokio::net::TcpListener::bind("127.0.0.1:0").await.unwrap();
        let address = format!("http://{}", listener.local_addr().unwrap());
        tokio::spawn(async { axum::serve(listener, routes).await });
        let api = kube::Client::try_from(kube::Config::new(address.parse().unwrap())).unwrap();
        (Client::over(api, "shop"), stored)
    }

    #[tokio::test]
    async fn saved_logs_have_no_planted_secret_and_a_dead_node_costs_only_its_own() {
        let (client, stored) = cluster().await;
        let mount = tempfile::tempdir().unwrap();
        fs::write(mount.path().join("password"), "hunter2\n").unwrap();
        let started = Instant::now();
        let pods = ["dead-node", "forbidden", "shop-0"].map(str::to_owned);
        let captured = LogSaver::capture(&client, &pods).await;
        assert!(started.elapsed() < READ_TIMEOUT * 2);
        let saver = LogSaver::new("shop", Some(mount.path()));
        saver.store(&client, captured).await;
        let files = stored.lock().unwrap().binary_data.clone().unwrap();
        let keys: Vec<_> = files.keys().map(|key| (&key[..7], &key[23..])).collect();
        assert_eq!(
            keys,
            [
                ("shop-0_", "_server.gz"),
                ("shop-0_", "_server_previous.gz")
            ]
        );
        for file in files.values() {
            let text = std::io::read_to_string(flate2::read::GzDecoder::new(&file.0[..])).unwrap();
            assert!(text.contains("Ready to accept connections"));
            assert!(!text.contains("PLANTED") && !text.contains("hunter2"));
        }
    }

    #[tokio::test]
    async fn a_release_without_the_config_map_saves_nothing() {
        let (client, stored) = cluster().await;
        let captured = LogSaver::capture(&client, &["old-0".to_owned()]).await;
        let error = LogSaver::new("old", None).write(&client, captured).await;
        assert!(
            error
                .unwrap_err()
                .to_string()
                .contains("upgrade the release")
        );
        assert_eq!(stored.lock().unwrap().binary_data, None);
    }
}
