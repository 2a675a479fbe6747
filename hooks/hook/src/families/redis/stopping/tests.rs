//! Tests the checks before a stop, most of them with a real server.

use std::io::{Read, Write};
use std::net::{TcpListener, TcpStream};
use std::process::Stdio;

use serde_json::{Value, from_value, json};
use tempfile::TempDir;
use tokio::io::copy_bidirectional;
use tokio::process::Command;

use super::*;

const TRIAL: TrialSave = TrialSave {
    has_no_running_peer: true,
    needs_proof: true,
    patience: Some(PATIENCE),
    grace_period: LONGEST_SAVE,
    limit: LONGEST_SAVE,
};

fn info(fields: &str) -> InfoFields {
    InfoFields::of(&fields.replace(' ', "\n"))
}

#[test]
fn a_snapshot_is_taken_of_an_only_copy_and_after_a_failure() {
    let changed = "aof_enabled:0 rdb_changes_since_last_save:1 role:master";
    for (fields, has_no_running_peer, expected) in [
        (format!("{changed} connected_slaves:0"), false, true),
        (format!("{changed} connected_slaves:1"), false, false),
        (format!("{changed} connected_slaves:1"), true, true),
        (format!("{changed} rdb_last_bgsave_status:err"), false, true),
        (changed.replace("enabled:0", "enabled:1"), true, false),
        (changed.replace("save:1", "save:0"), true, true),
    ] {
        let is_needed = needs_save(&info(&fields), has_no_running_peer);
        assert_eq!(is_needed, expected, "{fields}");
    }
}

/// Runs `trial` on a real server with one unsaved key, whose snapshots take about a second.
async fn with_slow_server<T>(trial: impl AsyncFnOnce(&Client, &Server, TempDir) -> T) -> T {
    let directory = tempfile::tempdir().unwrap();
    let address = TcpListener::bind("127.0.0.1:0")
        .unwrap()
        .local_addr()
        .unwrap();
    let settings = "--bind 127.0.0.1 --repl-diskless-sync yes --repl-diskless-sync-delay 0 --rdb-key-save-delay 900000 \
                    --enable-debug-command yes";
    let _process = Command::new("redis-server")
        .args(settings.split(' '))
        .args(["--port", &address.port().to_string()])
        .current_dir(&directory)
        .stdout(Stdio::null())
        .kill_on_drop(true)
        .spawn()
        .unwrap();
    let (pod, address) = ("r-0".to_owned(), address.to_string());
    let (client, server) = (Client::default(), Server { pod, address });
    let result = tokio::time::timeout(Duration::from_mins(1), async {
        until(&client, &server, "loading", "0").await;
        send(&client, &server, &["SET", "key", "value"]).await;
        trial(&client, &server, directory).await
    });
    result.await.unwrap()
}

async fn send(client: &Client, server: &Server, command: &[&str]) {
    let mut connection = client.connect(&server.address).await.unwrap();
    connection.ask(command).await.unwrap();
}

async fn until(client: &Client, server: &Server, field: &str, text: &str) {
    while !(information(client, server, "persistence").await)
        .is_ok_and(|it| it.text(field) == Some(text))
    {
        tokio::time::sleep(Duration::from_millis(20)).await;
    }
}

#[tokio::test]
async fn a_streamed_snapshot_does_not_count_as_a_save() {
    let risk = with_slow_server(async |client, server, directory| {
        directory.close().unwrap();
        let mut recorder = TcpStream::connect(&server.address).unwrap();
        recorder.write_all(b"REPLCONF capa eof\r\n").unwrap();
        recorder.read_exact(&mut [0; 5]).unwrap();
        recorder.write_all(b"SYNC\r\n").unwrap();
        until(client, server, "rdb_bgsave_in_progress", "1").await;
        let unfinished = TRIAL.run(client, server).await;
        unfinished.or(restart_risk(client, server, true).await)
    });
    let expected = StopRisk::Unsaved("rdb_last_bgsave_status");
    assert_eq!(risk.await, Some(expected));
}

#[tokio::test]
async fn a_save_that_does_not_start_or_end_in_time_is_a_risk() {
    let limit = Duration::from_millis(100);
    for earlier in ["PING", "BGSAVE", "BGREWRITEAOF"] {
        let results = with_slow_server(async |client, server, _directory| {
            send(client, server, &[earlier]).await;
            let hurried = TrialSave { limit, ..TRIAL }.run(client, server).await;
            let patient = TRIAL.run(client, server).await;
            let info = information(client, server, "persistence").await.unwrap();
            (hurried, patient, info.value("rdb_changes_since_last_save"))
        });
        let expected = (Some(StopRisk::UnfinishedSave(limit)), None, Some(0_u64));
        assert_eq!(results.await, expected, "{earlier}");
    }
}

#[tokio::test]
async fn a_server_that_is_loading_is_saved_once_it_has_loaded() {
    let results = with_slow_server(async |client, server, directory| {
        // A server responds during a load only after each interval of this many bytes.
        for (name, value) in [
            ("rdbcompression", "no"),
            ("rdb-key-save-delay", "0"),
            ("key-load-delay", "500000"),
            ("loading-process-events-interval-bytes", "1024"),
        ] {
            send(client, server, &["CONFIG", "SET", name, value]).await;
        }
        for key in ["a", "b", "c", "d", "e", "f"] {
            send(client, server, &["SETRANGE", key, "2048", "end"]).await;
        }
        let mut reloader = TcpStream::connect(&server.address).unwrap();
        reloader.write_all(b"DEBUG RELOAD\r\n").unwrap();
        until(client, server, "loading", "1").await;
        directory.close().unwrap();
        let unfinished = TRIAL.run(client, server).await;
        unfinished.or(restart_risk(client, server, true).await)
    });
    let expected = StopRisk::Unsaved("rdb_last_bgsave_status");
    assert_eq!(results.await, Some(expected));
}

#[tokio::test]
async fn a_save_that_would_outlast_the_grace_period_is_a_risk() {
    let grace_period = Duration::from_millis(200);
    let risk = with_slow_server(async |client, server, _directory| {
        let trial = TrialSave {
            grace_period,
            ..TRIAL
        };
        trial.run(client, server).await
    });
    assert_eq!(risk.await, Some(StopRisk::SlowSave(grace_period)));
}

#[tokio::test]
async fn a_command_that_never_arrived_is_sent_again() {
    let results = with_slow_server(async |client, server, _directory| {
        let info = information(client, server, "default").await.unwrap();
        let mut started = Some(StartedSave {
            at: Instant::now(),
            process: info.text("run_id").map(str::to_owned),
            unconfirmed_since: info.value("rdb_last_save_time"),
        });
        let has_ended = TRIAL.poll(client, server, &mut started).await.unwrap();
        (has_ended, started.unwrap().unconfirmed_since)
    });
    assert_eq!(results.await, (false, None));
}

#[tokio::test]
async fn a_slow_response_does_not_cancel_the_save() {
    let results = with_slow_server(async |client, server, _directory| {
        send(client, server, &["CLIENT", "PAUSE", "5000"]).await;
        let risk = TRIAL.run(client, server).await;
        let info = information(client, server, "persistence").await.unwrap();
        (risk, info.value("rdb_changes_since_last_save"))
    });
    assert_eq!(results.await, (None, Some(0_u64)));
}

/// A ready pod whose server runs with this kind of persistence and only the plaintext port.
fn ready_pod(keeps: &str) -> Value {
    let status = json!({"name": "server", "state": {"running": {}}, "restartCount": 0, "ready": true, "image": "", "imageID": ""});
    let container = json!({"name": "server", "env": [{"name": "MIDSHIPS_KEEPS", "value": keeps}], "ports": [{"containerPort": PORT}]});
    json!({
        "spec": {"containers": [container], "terminationGracePeriodSeconds": 60},
        "status": {"containerStatuses": [status], "conditions": [{"type": "Ready", "status": "True"}]},
    })
}

#[tokio::test]
async fn an_unreachable_server_is_a_risk_only_if_it_serves_the_only_copy() {
    let listener = TcpListener::bind("127.0.0.1:0").unwrap();
    let (address, client) = (listener.local_addr().unwrap(), Client::default());
    drop(listener);
    let (pod, address) = ("r-0".to_owned(), address.to_string());
    let server = Server { pod, address };
    let [ready, mut unready, mut waiting, mut deleted] = ["snapshots"; 4].map(ready_pod);
    unready["status"]["conditions"] = json!([]);
    waiting["status"]["containerStatuses"][0]["state"] = json!({"waiting": {}});
    deleted["metadata"] = json!({"deletionTimestamp": "2030-01-01T00:00:00Z"});
    for (pod, is_only_copy, expected) in [
        (ready.clone(), true, true),
        (ready, false, false),
        (ready_pod("append-only"), true, false),
        (unready, true, false),
        (waiting, true, false),
        (deleted, true, false),
    ] {
        let pod = from_value(pod).unwrap();
        let patience = (is_only_copy && must_respond(&pod)).then_some(POLL);
        for risk in [
            TrialSave { patience, ..TRIAL }.run(&client, &server).await,
            eviction_risk(&client, &server, Some(&pod), is_only_copy).await,
        ] {
            let is_unverified = matches!(risk, Some(StopRisk::Unverified(_)));
            assert_eq!(is_unverified, expected, "{is_only_copy} {pod:?}");
        }
    }
}

#[test]
fn a_pod_without_the_tls_port_is_reached_on_the_plaintext_port() {
    let (pod, address) = ("r-0".to_owned(), format!("r-0.r:{TLS_PORT}"));
    let (client, server) = (Client::default(), Server { pod, address });
    for port in [PORT, TLS_PORT] {
        let mut pod = ready_pod("snapshots");
        pod["spec"]["containers"][0]["ports"][0]["containerPort"] = json!(port);
        let (_, reached) = as_running(&client, &server, &from_value(pod).unwrap());
        assert_eq!(reached.address, format!("r-0.r:{port}"));
    }
}

#[tokio::test]
async fn a_server_without_persistence_writes_no_snapshot() {
    for (keeps, expected) in [("nothing", false), ("snapshots", true)] {
        let pod = from_value(ready_pod(keeps)).unwrap();
        let result = with_slow_server(async |client, server, directory| {
            let risk = save(client, server, &pod, true).await;
            (risk, directory.path().join("dump.rdb").exists())
        });
        assert_eq!(result.await, (None, expected), "{keeps}");
    }
}

#[tokio::test]
async fn a_broken_connection_does_not_cancel_the_save() {
    let result = with_slow_server(async |client, server, directory| {
        let proxy = tokio::net::TcpListener::bind("127.0.0.1:0").await.unwrap();
        let (address, target) = (proxy.local_addr().unwrap(), server.address.clone());
        tokio::spawn(async move {
            drop(proxy.accept().await);
            while let Ok((mut stream, _)) = proxy.accept().await {
                let mut onward = tokio::net::TcpStream::connect(&target).await.unwrap();
                tokio::spawn(async move { copy_bidirectional(&mut stream, &mut onward).await });
            }
        });
        let (pod, address) = (server.pod.clone(), address.to_string());
        let risk = TRIAL.run(client, &Server { pod, address }).await;
        (risk, directory.path().join("dump.rdb").exists())
    });
    assert_eq!(result.await, (None, true));
}

#[tokio::test]
async fn a_broken_volume_is_found_without_unsaved_changes() {
    let risk = with_slow_server(async |client, server, directory| {
        send(client, server, &["SAVE"]).await;
        directory.close().unwrap();
        let unfinished = TRIAL.run(client, server).await;
        unfinished.or(restart_risk(client, server, true).await)
    });
    let expected = StopRisk::Unsaved("rdb_last_bgsave_status");
    assert_eq!(risk.await, Some(expected));
}

#[tokio::test]
async fn a_server_with_peers_that_is_down_or_has_other_tls_settings_may_restart() {
    let listener = tokio::net::TcpListener::bind("127.0.0.1:0").await.unwrap();
    let address = listener.local_addr().unwrap().to_string();
    let (client, pod) = (Client::default(), "r-0".to_owned());
    let server = Server { pod, address };
    // Like a server with TLS, it closes a connection when it receives plain text.
    let serve = async {
        while let Ok((mut stream, _)) = listener.accept().await {
            let _ = stream.read(&mut [0]).await;
        }
    };
    tokio::select! {
        () = serve => panic!("the listener failed"),
        risk = restart_risk(&client, &server, true) => assert_eq!(risk, None),
    }
    drop(listener);
    assert_eq!(restart_risk(&client, &server, true).await, None);
}

#[tokio::test]
async fn a_running_server_that_rejects_the_job_is_a_risk() {
    for commands in [
        "CONFIG SET maxclients 1\r\n",
        "CONFIG SET requirepass other\r\n",
        "CONFIG SET lua-time-limit 1\r\nEVAL 'while true do end' 0\r\n",
    ] {
        with_slow_server(async |client, server, _directory| {
            let mut application = TcpStream::connect(&server.address).unwrap();
            application.write_all(commands.as_bytes()).unwrap();
            while information(client, server, "default").await.is_ok() {}
            for _ in 0..100 {
                let before_eviction = restart_risk(client, server, true).await;
                for risk in [TRIAL.run(client, server).await, before_eviction] {
                    let is_unverified = matches!(risk, Some(StopRisk::Unverified(_)));
                    assert!(is_unverified, "{commands}: {risk:?}");
                }
            }
            assert_eq!(restart_risk(client, server, false).await, None);
        })
        .await;
    }
}
