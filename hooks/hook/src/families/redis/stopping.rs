//! Saves and checks the data of Redis servers before they stop.

use std::io::ErrorKind;
use std::time::{Duration, Instant};

use k8s_openapi::api::core::v1::Pod;
use midships_client_kubernetes::fields::{has_condition, main_container};
use midships_client_redis::{CallError, Client, InfoFields};
use midships_model::redis::{PORT, TLS_PORT};
use midships_operations_redis::{DesiredRelease, Server};
use midships_risks::stop_risk::StopRisk;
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
/// How often a ready server is queried just before its eviction, which holds the lease.
const ATTEMPTS: u32 = 3;
/// The share of a pod's grace period that a save may take. The rest allows for slower ones.
const SAVE_SHARE: f32 = 0.8;
/// How long a server with too many clients may need to close a connection.
const CLOSING: Duration = Duration::from_secs(2);

/// Reads a section of `INFO`.
pub(crate) async fn information(
    client: &Client,
    server: &Server,
    section: &str,
) -> Result<InfoFields, CallError> {
    let mut connection = client.connect(&server.address).await?;
    Ok(InfoFields::of(&connection.text(&["INFO", section]).await?))
}

/// The servers whose data outlasts their pods.
pub(crate) fn persistent(desired: &DesiredRelease) -> impl Iterator<Item = &Server> {
    desired
        .servers()
        .filter(|_| !desired.requirements.is_ephemeral)
}

/// Whether a pod's server was started with this kind of persistence. The values cannot tell,
/// because they may be newer.
fn keeps(pod: &Pod, kind: &str) -> bool {
    let container = pod.spec.as_ref().and_then(main_container);
    let mut variables = container.iter().flat_map(|it| it.env.iter().flatten());
    variables.any(|it| it.name == "MIDSHIPS_KEEPS" && it.value.as_deref() == Some(kind))
}

/// Whether a pod's server runs and persists only through snapshots, so that a failed save at its
/// shutdown loses all writes since the last one.
fn needs_proof(pod: &Pod) -> bool {
    let container = pod.spec.as_ref().and_then(main_container);
    let mut statuses = (pod.status.iter()).flat_map(|it| it.container_statuses.iter().flatten());
    keeps(pod, "snapshots")
        && statuses.any(|it| {
            container.is_some_and(|main| main.name == it.name)
                && it.state.as_ref().is_some_and(|it| it.running.is_some())
        })
}

/// Whether such a server serves clients, so that its silence does not mean that it is down.
pub(crate) fn must_respond(pod: &Pod) -> bool {
    needs_proof(pod) && has_condition(pod, "Ready") && pod.metadata.deletion_timestamp.is_none()
}

/// Returns the client and the address that reach a pod's server. While TLS is being enabled, an
/// outdated pod has only the plaintext port.
fn as_running(client: &Client, server: &Server, pod: &Pod) -> (Client, Server) {
    let (mut client, mut server) = (client.clone(), server.clone());
    let container = pod.spec.as_ref().and_then(main_container);
    let has_port = |port: u16| {
        let mut ports = container.iter().flat_map(|it| it.ports.iter().flatten());
        ports.any(|it| it.container_port == i32::from(port))
    };
    if let Some(host) = server.address.strip_suffix(&format!(":{TLS_PORT}"))
        && !has_port(TLS_PORT)
    {
        server.address = format!("{host}:{PORT}");
        client.encryption = None;
    }
    (client, server)
}

fn unverified(server: &Server, error: &CallError) -> StopRisk {
    StopRisk::Unverified(error.after_address(&server.address))
}

/// Returns why stopping a server with the whole release would lose data. With `needs_proof`, a
/// server that cannot be queried is a risk too.
pub(crate) async fn risk(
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

/// Returns why evicting a server would lose data. `pod` is `None` if it could not be read.
pub(crate) async fn eviction_risk(
    client: &Client,
    server: &Server,
    pod: Option<&Pod>,
    is_only_copy: bool,
) -> Option<StopRisk> {
    let Some(pod) = pod else {
        return restart_risk(client, server, true).await;
    };
    let (client, server) = &as_running(client, server, pod);
    if !is_only_copy || !must_respond(pod) {
        return restart_risk(client, server, needs_proof(pod)).await;
    }
    let mut found = None;
    for _ in 0..ATTEMPTS {
        found = risk(client, server, true).await.ok().flatten();
        if !matches!(found, Some(StopRisk::Unverified(_))) {
            break;
        }
        tokio::time::sleep(POLL).await;
    }
    found
}

/// Returns why restarting a server would lose data, if the Job can tell. A server that is down,
/// silent or has other TLS settings than the Job may restart.
async fn restart_risk(client: &Client, server: &Server, needs_proof: bool) -> Option<StopRisk> {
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
fn needs_save(info: &InfoFields, has_no_running_peer: bool) -> bool {
    let is_only_copy = has_no_running_peer
        || (info.text("role") == Some("master") && info.value("connected_slaves") == Some(0));
    info.truth("aof_enabled") == Some(false) && (StopRisk::of_redis(info).is_some() || is_only_copy)
}

/// Whether the server's shard has no other server. Its number of replicas cannot tell, because that
/// includes a recorder, a standby and the target of a takeover.
pub(crate) fn is_alone(desired: &DesiredRelease, server: &Server) -> bool {
    (desired.shards.iter()).any(|shard| matches!(&shard.servers[..], [it] if it.pod == server.pod))
}

/// Saves a snapshot where that is needed, and waits for it. Returns a risk if it cannot begin or is
/// too slow. [`risk`] reports a save that has failed.
pub(crate) async fn save(
    client: &Client,
    server: &Server,
    pod: &Pod,
    has_no_running_peer: bool,
) -> Option<StopRisk> {
    // Such a server does not save at its shutdown, so a snapshot would bring back outdated values.
    if keeps(pod, "nothing") {
        return None;
    }
    // The API server always sets it.
    let seconds = (pod.spec.as_ref()).and_then(|it| it.termination_grace_period_seconds);
    let trial = TrialSave {
        has_no_running_peer,
        needs_proof: has_no_running_peer && needs_proof(pod),
        patience: (has_no_running_peer && must_respond(pod)).then_some(PATIENCE),
        grace_period: Duration::from_secs(seconds.unwrap_or_default().unsigned_abs()),
        limit: LONGEST_SAVE,
    };
    let (client, server) = as_running(client, server, pod);
    trial.run(&client, &server).await
}

/// The save that proves that a server would keep its data during a shutdown.
#[derive(Clone, Copy)]
struct TrialSave {
    /// Whether no other server keeps the data meanwhile.
    has_no_running_peer: bool,
    /// Whether a server that rejects the Job is a risk.
    needs_proof: bool,
    /// How long the server may be unreachable before that is a risk. Without it, it counts as down.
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
    async fn run(self, client: &Client, server: &Server) -> Option<StopRisk> {
        let (start, mut started) = (Instant::now(), None);
        let mut last_response = start;
        for poll in (0..).take_while(|_| start.elapsed() < self.limit) {
            match self.poll(client, server, &mut started).await {
                Ok(false) => last_response = Instant::now(),
                Err(_) if started.is_some() => {}
                Err(error) if self.needs_proof && is_rejection(server, &error).await => {
                    return Some(unverified(server, &error));
                }
                Err(error) if self.patience.is_some() => {
                    if Some(last_response.elapsed()) > self.patience {
                        return Some(unverified(server, &error));
                    }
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
        // streamed to a replica. A server that is still loading accepts writes afterwards.
        let is_on = |field| info.truth(field) == Some(true);
        if is_saving || is_on("aof_rewrite_in_progress") || is_on("loading") {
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
mod tests;
