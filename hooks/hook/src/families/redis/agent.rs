//! `redis-agent`: carries out the decisions that protect a standby's data, and reports whether it replicates.

use std::time::{Duration, Instant};

use futures::future::join_all;
use midships_client_kubernetes::{self as kubernetes, JournalAndLeaseStore};
use midships_client_redis::{Answer, Client, InfoFields, Request, sync_lock};
use midships_engine::step::Problem;
use midships_operations_redis::DesiredRelease;
use midships_operations_redis::standby::agent::{
    StandbyAgentState, config_map, is_standby, primary_to_query,
};
use tokio::signal::unix::{SignalKind, signal};

use super::credentials::client;
use super::source;
use crate::input::arguments::SecretMounts;
use crate::kubernetes::connection::{block_on, identity};
use crate::output::clock::Clock;
use crate::output::exit::Exit;
use crate::output::failure::Failure;
use crate::output::log;

/// The poll interval. After a standby server has connected to its primary, the agent needs at most
/// this long to block the server's next resynchronization until the primary has been checked.
const TICK: Duration = Duration::from_millis(500);
/// How long a problem lasts before it is reported.
const GRACE: Duration = Duration::from_secs(5);

/// Runs until the pod terminates.
pub(crate) fn run(desired: &DesiredRelease, access: &SecretMounts) -> Result<Exit, Failure> {
    let addresses: Vec<_> = desired
        .servers()
        .map(|server| server.address.clone())
        .collect();
    let (name, clock) = (config_map(&desired.full_name), Clock::start());
    block_on(async {
        let mut termination =
            signal(SignalKind::terminate()).map_err(|error| Failure::Crash(error.to_string()))?;
        let api = kubernetes::Client::connect(Some(&desired.namespace)).await?;
        let query = kubernetes::Query::ConfigMap { name: name.clone() };
        let kubernetes::Answer::ConfigMap(Some(stored)) = api.ask(&query).await? else {
            return Err(Failure::Crash(format!(
                "ConfigMap {name} does not exist; upgrade the release to recreate it"
            )));
        };
        let store = JournalAndLeaseStore::new(api.clone(), &desired.full_name);
        let (mut state, mut recorded, mut healthy) =
            (StandbyAgentState::read(&stored.data), None, Instant::now());
        loop {
            // Create the clients again for each poll, because the kubelet updates the mounted
            // password and CA in place.
            let clients = RedisClients {
                own: client(access)?,
                source: source::of_takeover(desired),
            };
            let problem = guard(
                &clients,
                &addresses,
                &mut state,
                desired.requirements.replication.discard_local_data,
            )
            .await;
            if problem.is_none() {
                healthy = Instant::now();
            }
            let is_early = problem.is_some() && healthy.elapsed() < GRACE;
            let report = (state.clone(), problem);
            let is_new = recorded
                .as_ref()
                .is_none_or(|last: &(StandbyAgentState, _)| {
                    last.0 != state || (*last != report && !is_early)
                });
            if is_new {
                match publish(&store, &name, &state, report.1.as_deref(), clock).await {
                    Ok(()) => recorded = Some(report),
                    Err(error) => log::line(clock.now(), &error.to_string()),
                }
            }
            if tokio::time::timeout(TICK, termination.recv()).await.is_ok() {
                lock_all(&clients, &addresses).await;
                // Wait briefly before checking whether the agent is being removed or only
                // restarted. On removal, Helm deletes the ConfigMap and the Role just after the
                // Deployment.
                tokio::time::sleep(4 * TICK).await;
                let is_removed = matches!(
                    api.ask(&query).await,
                    Ok(kubernetes::Answer::ConfigMap(None))
                        | Err(kubernetes::Error::Refused {
                            code: 401 | 403,
                            ..
                        })
                );
                if is_removed {
                    unlock_linked(&clients, &addresses).await;
                }
                return Ok(Exit::Done);
            }
        }
    })?
}

async fn publish(
    store: &JournalAndLeaseStore,
    name: &str,
    state: &StandbyAgentState,
    problem: Option<&str>,
    clock: Clock,
) -> Result<(), kubernetes::Error> {
    store
        .client()
        .record_degradation(name, problem, &state.entries())
        .await?;
    log::line(clock.now(), problem.unwrap_or("no replication problem"));
    match problem {
        Some(problem) => {
            store
                .create_warning("StandbyDegraded", problem, &identity(clock))
                .await
        }
        None => Ok(()),
    }
}

async fn status(client: &Client, address: &str) -> Result<InfoFields, String> {
    match client.call(address, &Request::RoleStatus).await {
        Ok(Answer::Information(status)) => Ok(status),
        Ok(_) => Err("returned an unexpected response".to_owned()),
        Err(error) => Err(error.after_address(address)),
    }
}

/// The Redis clients for the standby's own servers, and for the external Redis that the release is
/// replacing, if any.
struct RedisClients {
    own: Client,
    source: Option<Result<Client, Problem>>,
}

impl RedisClients {
    async fn primary_status(&self, address: &str) -> Result<InfoFields, String> {
        match &self.source {
            None => status(&self.own, address).await,
            Some(Ok(source)) => status(source, address).await,
            Some(Err(problem)) => Err(format!("cannot be queried: {}", problem.why)),
        }
    }

    async fn set_lock(
        &self,
        address: &str,
        server: &InfoFields,
        is_locked: bool,
    ) -> Result<(), midships_client_redis::CallError> {
        let (connection, own) = (
            self.own.connect(address).await?,
            self.own.credentials.as_ref(),
        );
        match self.source.as_ref().filter(|_| is_standby(server)) {
            Some(source) => {
                let source = source.as_ref().ok().and_then(|it| it.credentials.as_ref());
                sync_lock::set_foreign(&connection, is_locked, own, source).await
            }
            None => sync_lock::set(&connection, is_locked, own).await,
        }
    }
}

/// Polls the standby's servers once, and blocks (locks) or allows (unlocks) each one's next sync
/// from the primary. Returns the problem to report, if any.
async fn guard(
    clients: &RedisClients,
    addresses: &[String],
    state: &mut StandbyAgentState,
    discards: bool,
) -> Option<String> {
    let responses = join_all(
        addresses
            .iter()
            .map(|address| status(&clients.own, address)),
    )
    .await;
    let (responding, servers): (Vec<_>, Vec<_>) = addresses
        .iter()
        .zip(responses)
        .filter_map(|(address, status)| Some((address, status.ok()?)))
        .unzip();
    let primary = match primary_to_query(&servers) {
        Some(address) => clients.primary_status(&address).await,
        None => Err(String::new()),
    };
    let decision = state.decide(
        &servers,
        addresses.len(),
        primary.as_ref().map_err(String::as_str),
        discards,
    );
    let changes = responding
        .into_iter()
        .zip(&servers)
        .map(|(address, server)| clients.set_lock(address, server, decision.locks(server)));
    let failure = join_all(changes).await.into_iter().find_map(Result::err);
    decision.problem.or(failure.map(|error| error.to_string()))
}

/// Locks every standby server before the agent exits. An unlocked server that has not connected yet
/// could otherwise sync from an unchecked primary.
async fn lock_all(clients: &RedisClients, addresses: &[String]) {
    let lock = async |address: &String| {
        let server = status(&clients.own, address)
            .await
            .ok()
            .filter(is_standby)?;
        clients.set_lock(address, &server, true).await.err()
    };
    for error in join_all(addresses.iter().map(lock))
        .await
        .into_iter()
        .flatten()
    {
        log::complain(&error.to_string());
    }
}

/// Unlocks the servers when the agent is removed. After a promotion, or a rollback to a chart
/// without an agent, they have to reconnect by themselves. Disconnected standbys stay locked.
async fn unlock_linked(clients: &RedisClients, addresses: &[String]) {
    for address in addresses {
        let Ok(server) = status(&clients.own, address).await else {
            continue;
        };
        // Keep a server locked while it still replicates from the external Redis that it is to
        // replace. That migration can still fail, and the promotion at its end unlocks the servers.
        let is_locked = clients.source.is_some() && is_standby(&server);
        if (is_locked || primary_to_query(std::slice::from_ref(&server)).is_none())
            && let Err(error) = clients.set_lock(address, &server, is_locked).await
        {
            log::complain(&error.to_string());
        }
    }
}
