//! Saves and checks the data of Redis servers before they stop.

use std::io::ErrorKind;
use std::time::{Duration, Instant};

use k8s_openapi::api::core::v1::Pod;
use midships_actions::stop_risk::StopRisk;
use midships_client_kubernetes::fields::{has_condition, main_container};
use midships_client_redis::{CallError, Client, Information};
use midships_operations_redis::{Desired, Server};
use tokio::io::AsyncReadExt;
use tokio::net::TcpStream;
use tokio::time::timeout;

use crate::output::log;

const POLL: Duration = Duration::from_millis(250);
const REPORT_EVERY: u32 = 40;
/// How long a Job waits for a save before a stop or a restart.
const LONGEST_SAVE: Duration = Duration::from_mins(30);
/// How long a Job waits for a response of a ready server.
const PATIENCE: Duration = Duration::from_secs(30);
/// The share of a pod's grace period that a save may take. The rest allows for slower ones.
const SAVE_SHARE: f32 = 0.8;
/// How long a server with too many clients may need to close a connection.
const CLOSING: Duration = Duration::from_secs(2);

/// Reads a section of `INFO`.
pub async fn information(
    client: &Client,
    server: &Server,
    section: &str,
) -> Result<Information, CallError> {
    let mut connection = client.connect(&server.address).await?;
    Ok(Information::of(&connection.text(&["INFO", section]).await?))
}

/// The servers whose data outlasts their pods.
pub fn persistent(desired: &Desired) -> impl Iterator<Item = &Server> {
    desired
        .servers()
        .filter(|_| !desired.requirements.is_ephemeral)
}

/// Whether a pod's server runs and persists only through snapshots, so that a failed save at its
/// shutdown loses all writes since the last one. The values cannot tell, because they may be newer.
pub fn needs_proof(pod: &Pod) -> bool {
    let Some(container) = pod.spec.as_ref().and_then(main_container) else {
        return false;
    };
    let has_only_snapshots = (container.env.iter().flatten())
        .any(|it| it.name == "MIDSHIPS_KEEPS" && it.value.as_deref() == Some("snapshots"));
    let mut statuses = (pod.status.iter()).flat_map(|it| it.container_statuses.iter().flatten());
    has_only_snapshots
        && statuses.any(|it| {
            it.name == container.name && it.state.as_ref().is_some_and(|it| it.running.is_some())
        })
}

/// Whether a pod is ready and has the server's port. It lacks that port while TLS is being enabled.
fn is_serving(pod: &Pod, server: &Server) -> bool {
    let container = pod.spec.as_ref().and_then(main_container);
    let mut ports = container.iter().flat_map(|it| it.ports.iter().flatten());
    has_condition(pod, "Ready")
        && ports.any(|it| server.address.ends_with(&format!(":{}", it.container_port)))
}

fn unverified(server: &Server, error: &CallError) -> StopRisk {
    StopRisk::Unverified(error.after_address(&server.address))
}

/// Returns why stopping a server with the whole release would lose data. With `needs_proof`, a
/// server that cannot be queried is a risk too.
pub async fn risk(
    client: &Client,
    server: &Server,
    needs_proof: bool,
) -> Result<Option<StopRisk>, CallError> {
    match information(client, server, "persistence").await {
        Err(error) if needs_proof => Ok(Some(unverified(server, &error))),
        info => Ok(StopRisk::of_redis(&info?)),
    }
}

/// Whether the error comes from a running server, such as one that is busy with a script or has too
/// many clients.
async fn is_rejection(server: &Server, error: &CallError) -> bool {
    if matches!(
        error,
        CallError::Refused { .. } | CallError::NotLetIn { .. }
    ) {
        return true;
    }
    // A server with too many clients closes each new connection, often before its message is read,
    // and with TLS always. One with other TLS settings than the Job's waits for the client.
    let is_closed = async {
        let mut stream = TcpStream::connect(&server.address).await.ok()?;
        Some(stream.read(&mut [0]).await)
    };
    matches!(timeout(CLOSING, is_closed).await, Ok(Some(_)))
}

/// Returns why restarting a server would lose data. A server that is down or silent may restart. So
/// may a server that the Job cannot reach because its TLS settings change: it was checked before
/// Helm applied the manifests.
pub async fn restart_risk(client: &Client, server: &Server, needs_proof: bool) -> Option<StopRisk> {
    match information(client, server, "default").await {
        Err(error) if needs_proof && is_rejection(server, &error).await => {
            Some(unverified(server, &error))
        }
        info => StopRisk::of_redis_restart(&info.ok()?),
    }
}

/// Whether the server has to save a snapshot now, to prove that it would keep its data. If the save
/// during its shutdown failed, it would be too late to cancel the stop. That also applies without
/// unsaved changes, because a server whose shutdown has failed accepts writes until it is killed.
fn needs_save(info: &Information, has_no_running_peer: bool) -> bool {
    let is_only_copy = has_no_running_peer
        || (info.text("role") == Some("master") && info.value("connected_slaves") == Some(0));
    info.truth("aof_enabled") == Some(false)
        && info.truth("loading") != Some(true)
        && (StopRisk::of_redis(info).is_some() || is_only_copy)
}

/// Whether the server's shard has no other server. Its number of replicas cannot tell, because that
/// includes a recorder, a standby and the target of a takeover.
pub fn is_alone(desired: &Desired, server: &Server) -> bool {
    (desired.shards.iter()).any(|shard| matches!(&shard.servers[..], [it] if it.pod == server.pod))
}

/// The save that proves that a server would keep its data during a shutdown.
#[derive(Clone, Copy)]
pub struct TrialSave {
    /// Whether no other server keeps the data meanwhile.
    has_no_running_peer: bool,
    /// Whether a server that rejects the Job is a risk.
    needs_proof: bool,
    /// How long the server may stay silent before that is a risk. Without it, it counts as down.
    patience: Option<Duration>,
    /// The pod's termination grace period.
    grace_period: Duration,
    /// How long to wait, including the time until the server accepts the command.
    limit: Duration,
}

/// A save that a server has begun.
struct StartedSave {
    at: Instant,
    /// The server's `run_id`. After a restart, its status is not that of this save.
    process: Option<String>,
    /// The time of the previous save, if the command got no reply and so may not have arrived.
    unconfirmed_since: Option<u64>,
}

/// Whether the error may come from a slow command, a fork or the network.
fn is_silence(error: &CallError) -> bool {
    match error {
        CallError::Unreachable { .. } => true,
        CallError::Untrusted { source, .. } => source.kind() == ErrorKind::TimedOut,
        CallError::NoAnswer { source, .. } => source.is_timeout(),
        _ => false,
    }
}

impl TrialSave {
    /// The save for the server in a pod.
    pub fn of(pod: &Pod, server: &Server, has_no_running_peer: bool) -> Self {
        let needs_proof = has_no_running_peer && needs_proof(pod);
        // The API server always sets it.
        let seconds = (pod.spec.as_ref()).and_then(|it| it.termination_grace_period_seconds);
        Self {
            has_no_running_peer,
            needs_proof,
            patience: (needs_proof && is_serving(pod, server)).then_some(PATIENCE),
            grace_period: Duration::from_secs(seconds.unwrap_or_default().unsigned_abs()),
            limit: LONGEST_SAVE,
        }
    }

    /// Saves a snapshot where that is needed, and waits for it. Returns a risk if it cannot begin or
    /// is too slow. [`risk`] reports a save that has failed, and a server that does not respond.
    pub async fn run(self, client: &Client, server: &Server) -> Option<StopRisk> {
        let (start, mut started) = (Instant::now(), None);
        for poll in (0..).take_while(|_| start.elapsed() < self.limit) {
            match self.poll(client, server, &mut started).await {
                Ok(false) => {}
                Err(_) if started.is_some() => {}
                Err(error) if self.patience.is_some() && is_silence(&error) => {
                    if Some(start.elapsed()) > self.patience {
                        return Some(unverified(server, &error));
                    }
                }
                Err(error) if self.needs_proof && is_rejection(server, &error).await => {
                    return Some(unverified(server, &error));
                }
                Ok(true) | Err(_) => return None,
            }
            let longest = self.grace_period.mul_f32(SAVE_SHARE);
            if started.as_ref().is_some_and(|it| it.at.elapsed() > longest) {
                return Some(StopRisk::SlowSave(self.grace_period));
            }
            if poll % REPORT_EVERY == 0 {
                log::note(&format!("waiting for pod {} to save its data", server.pod));
            }
            tokio::time::sleep(POLL).await;
        }
        Some(StopRisk::UnfinishedSave(self.limit))
    }

    /// Starts the save unless it has `started`. Returns whether nothing is left to wait for.
    async fn poll(
        self,
        client: &Client,
        server: &Server,
        started: &mut Option<StartedSave>,
    ) -> Result<bool, CallError> {
        let info = information(client, server, "default").await?;
        let process = info.text("run_id").map(str::to_owned);
        let is_saving = info.truth("rdb_bgsave_in_progress") == Some(true);
        let last_save = info.value("rdb_last_save_time").unwrap_or(0);
        started.take_if(|it| {
            it.process != process || (!is_saving && it.unconfirmed_since == Some(last_save))
        });
        if started.is_some() {
            return Ok(!is_saving);
        }
        if !needs_save(&info, self.has_no_running_peer) {
            return Ok(true);
        }
        // A save that is running already proves nothing, because it may be a snapshot that is
        // streamed to a replica.
        if is_saving || info.truth("aof_rewrite_in_progress") == Some(true) {
            return Ok(false);
        }
        let at = Instant::now();
        match client
            .connect(&server.address)
            .await?
            .ask(&["BGSAVE"])
            .await
        {
            // A server that cannot fork records the failure.
            Err(CallError::Refused { .. }) => return Ok(StopRisk::of_redis(&info).is_some()),
            Err(error) if !is_silence(&error) => return Err(error),
            reply => {
                let unconfirmed_since = reply.is_err().then_some(last_save);
                *started = Some(StartedSave {
                    at,
                    process,
                    unconfirmed_since,
                });
            }
        }
        Ok(false)
    }
}

#[cfg(test)]
mod tests {
    use std::io::{Read, Write};
    use std::net::{TcpListener, TcpStream};
    use std::process::Stdio;

    use serde_json::{from_value, json};
    use tempfile::TempDir;
    use tokio::process::Command;

    use super::*;

    const TRIAL: TrialSave = TrialSave {
        has_no_running_peer: true,
        needs_proof: true,
        patience: Some(PATIENCE),
        grace_period: LONGEST_SAVE,
        limit: LONGEST_SAVE,
    };

    fn info(fields: &str) -> Information {
        Information::of(&fields.replace(' ', "\n"))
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
            (format!("{changed} loading:1"), true, false),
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
        let settings = "--bind 127.0.0.1 --repl-diskless-sync yes --repl-diskless-sync-delay 0 --rdb-key-save-delay 900000";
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

    #[tokio::test]
    async fn an_unreachable_server_is_a_risk_only_if_its_pod_serves_that_port() {
        let listener = TcpListener::bind("127.0.0.1:0").unwrap();
        let (address, client) = (listener.local_addr().unwrap(), Client::default());
        drop(listener);
        let server = Server {
            pod: "r-0".to_owned(),
            address: address.to_string(),
        };
        for (ready, port, expected) in [
            ("True", address.port(), true),
            ("True", 1, false),
            ("False", address.port(), false),
        ] {
            let container = json!({"name": "server", "ports": [{"containerPort": port}]});
            let status = json!({"conditions": [{"type": "Ready", "status": ready}]});
            let pod =
                from_value(json!({"spec": {"containers": [container]}, "status": status})).unwrap();
            let patience = is_serving(&pod, &server).then_some(POLL);
            let risk = TrialSave { patience, ..TRIAL }.run(&client, &server).await;
            assert_eq!(
                matches!(risk, Some(StopRisk::Unverified(_))),
                expected,
                "{ready} {port}"
            );
        }
    }

    #[test]
    fn the_pod_tells_whether_its_server_needs_proof() {
        for (mode, state, expected) in [
            ("snapshots", "running", true),
            ("snapshots", "waiting", false),
            ("append-only", "running", false),
        ] {
            let status = json!({"name": "server", "state": {state: {}}, "restartCount": 0, "ready": false, "image": "", "imageID": ""});
            let container =
                json!({"name": "server", "env": [{"name": "MIDSHIPS_KEEPS", "value": mode}]});
            let pod = json!({"spec": {"containers": [container]}, "status": {"containerStatuses": [status]}});
            assert_eq!(
                needs_proof(&from_value(pod).unwrap()),
                expected,
                "{mode} {state}"
            );
        }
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
    async fn a_server_that_is_down_or_has_other_tls_settings_may_restart() {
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
}
