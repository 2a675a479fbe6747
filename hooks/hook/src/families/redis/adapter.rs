//! Connects the engine to Kubernetes and the Redis servers.

use std::sync::atomic::Ordering;
use std::sync::{Mutex, PoisonError};
use std::time::{Duration, Instant};

use indicatif::HumanBytes;
use midships_client_kubernetes::{self as kubernetes, TIMEOUT};
use midships_client_redis as client;
use midships_client_redis::migration::{LiveProgress, MigrationProgress, SlotMigrationTask, carry};
use midships_client_redis::site_role;
use midships_engine::step::{Problem, RequestFailure};
use midships_engine::world::CommandFault;
use midships_model::redis::settings::field;
use midships_operations_redis::{Answer, Command, DesiredRelease, Query, Server};

use super::{site_state, source, stopping};
use crate::engine::adapter::{self, Adapter, PodRemoval, ServerCallError as _};
use crate::engine::log_saver::pods_removed_by;
use crate::output::log;

/// The time during which one command keeps starting slot migrations. Migrations in progress
/// continue until the command's timeout, and the next command finishes the rest.
const GO: Duration = Duration::from_secs(2);
/// The connect timeout. Together with the response timeout, it equals the timeout of a command.
const CONNECT: Duration = Duration::from_secs(1);

/// The interval between two log lines about the progress of a slot migration.
const TOLD_EVERY: Duration = Duration::from_secs(10);

/// The totals of the slot migration since this process began it, for the log.
#[derive(Debug)]
struct SlotMigrationProgress {
    begun: Instant,
    told: Instant,
    slots: u64,
    keys: u64,
    bytes: u64,
}

impl SlotMigrationProgress {
    /// Adds the result of one migration command. Returns a progress line if one is due.
    fn add(&mut self, tasks: &[SlotMigrationTask], moved: &MigrationProgress) -> Option<String> {
        self.slots += u64::from(moved.slots.len());
        self.keys += moved.keys;
        self.bytes += moved.bytes;
        if self.slots == 0 || self.told.elapsed() < TOLD_EVERY {
            return None;
        }
        self.told = Instant::now();
        let bytes = HumanBytes(self.bytes);
        let Self { slots, keys, .. } = self;
        let all: u64 = tasks.iter().map(|task| u64::from(task.slots.len())).sum();
        let left = all.saturating_sub(moved.slots.len().into());
        let seconds = self.begun.elapsed().as_secs().max(1);
        let (rate, more) = (*keys / seconds, left * seconds / *slots);
        Some(format!(
            "migrated {slots} slots with {keys} keys ({bytes}) in {seconds} s, {rate} keys/s; {left} slots left, about \
             {more} s"
        ))
    }
}

/// The engine adapter for a Redis release.
#[derive(Debug)]
pub(crate) struct RedisAdapter {
    client: client::Client,
    source: Option<TakeoverConnection>,
    /// The servers that must have their data on disk before they stop, and whether each has the
    /// only copy.
    persistent: Vec<(Server, bool)>,
    progress: Mutex<Option<SlotMigrationProgress>>,
}

/// The connection settings for the external Redis from which this release replicates in order to
/// replace it (a takeover).
#[derive(Debug)]
struct TakeoverConnection {
    /// The client for the external Redis. An error is reported only when that server is queried,
    /// because its Secret may be deleted after the cutover.
    client: Result<client::Client, Problem>,
    /// The address suffixes, after the pod name, of the release's own servers and Sentinels.
    own_suffixes: Vec<String>,
}

impl RedisAdapter {
    /// Creates an adapter whose calls end within the timeout of a command.
    pub(crate) fn new(
        credentials: Option<client::Credentials>,
        encryption: Option<client::TlsClientConfig>,
    ) -> Self {
        Self {
            client: client::Client {
                timeouts: client::Timeouts {
                    connect: CONNECT,
                    answer: TIMEOUT.saturating_sub(CONNECT),
                },
                credentials,
                encryption,
                most_bytes: None,
                database: 0,
            },
            source: None,
            persistent: Vec::new(),
            progress: Mutex::default(),
        }
    }

    /// Configures the release's own servers. During a takeover, all other addresses use the
    /// credentials of the source.
    pub(crate) fn of_release(mut self, desired: &DesiredRelease) -> Self {
        self.persistent = stopping::persistent(desired)
            .map(|server| (server.clone(), stopping::is_alone(desired, server)))
            .collect();
        let sentinels = desired
            .watch()
            .into_iter()
            .flat_map(|watch| &watch.sentinels);
        let own = desired.servers().chain(sentinels);
        let timeouts = self.client.timeouts;
        self.source = source::of_takeover(desired).map(|client| TakeoverConnection {
            client: client.map(|client| client::Client { timeouts, ..client }),
            own_suffixes: own
                .map(|server| server.address.replacen(&server.pod, "", 1))
                .collect(),
        });
        self
    }

    fn client_for(&self, address: &str) -> Result<&client::Client, RequestFailure> {
        match &self.source {
            Some(TakeoverConnection {
                client,
                own_suffixes,
            }) if !own_suffixes.iter().any(|own| address.ends_with(own)) => {
                client.as_ref().map_err(|problem| RequestFailure {
                    object: address.to_owned(),
                    why: format!("cannot be queried: {}", problem.why),
                })
            }
            _ => Ok(&self.client),
        }
    }

    /// Records the progress of a slot migration, and logs it periodically.
    fn log_progress(&self, begun: Instant, tasks: &[SlotMigrationTask], moved: &MigrationProgress) {
        let mut progress = self.progress.lock().unwrap_or_else(PoisonError::into_inner);
        let progress = progress.get_or_insert(SlotMigrationProgress {
            begun,
            told: begun,
            slots: 0,
            keys: 0,
            bytes: 0,
        });
        if let Some(text) = progress.add(tasks, moved) {
            log::say(&text);
        }
    }

    /// Migrates slots key by key, for the duration of one command.
    async fn migrate_slots(&self, tasks: &[SlotMigrationTask]) -> Result<(), CommandFault> {
        let (tally, begun) = (LiveProgress::default(), Instant::now());
        let carried = carry(&self.client, tasks, GO, &tally);
        // The outcome is unknown, because some slots may have been migrated before the error.
        let fault = |why| {
            CommandFault::Unanswered(RequestFailure {
                object: "slots".to_owned(),
                why,
            })
        };
        // After a timeout, requests that were sent continue on the servers. The next observation
        // shows their result.
        let carried = tokio::time::timeout(TIMEOUT, carried).await;
        let kept = tally.kept.load(Ordering::Relaxed);
        if kept > 0 {
            log::say(&format!(
                "{kept} keys had two different copies; the copy that clients were served keeps its name, and the other is \
                 saved as `*:former-copy:*`"
            ));
        }
        match carried {
            Ok(Ok(moved)) => {
                self.log_progress(begun, tasks, &moved);
                Ok(())
            }
            Ok(Err(error)) => Err(fault(error.to_string())),
            // A timeout is not a failure if the migration has made progress.
            Err(_) if tally.has_moved.load(Ordering::Relaxed) => Ok(()),
            Err(_) => Err(fault(format!(
                "no slot was migrated within {} s; the migration will be retried",
                TIMEOUT.as_secs()
            ))),
        }
    }
}

impl Adapter for RedisAdapter {
    type Query = Query;
    type Answer = Answer;
    type Command = Command;

    async fn ask(
        &self,
        kubernetes: &kubernetes::Client,
        query: &Query,
    ) -> Result<Answer, RequestFailure> {
        match query {
            Query::Kubernetes(query) => kubernetes
                .ask(query)
                .await
                .map(Answer::Kubernetes)
                .map_err(|error| error.unanswered()),
            Query::Zones(cluster) => kubernetes
                .zones(cluster)
                .await
                .map(Answer::Zones)
                .map_err(|error| error.unanswered()),
            Query::Inventory(cluster) => kubernetes
                .inventory(cluster)
                .await
                .map(Answer::Inventory)
                .map_err(|error| error.unanswered()),
            Query::Redis { address, request } => self
                .client_for(address)?
                .call(address, request)
                .await
                .map(Answer::Redis)
                .map_err(|error| error.unanswered(address)),
        }
    }

    async fn stop_refusal(
        &self,
        kubernetes: &kubernetes::Client,
        command: &Command,
    ) -> Option<Problem> {
        let PodRemoval::Evicted(pod) = Self::removed_pods(command) else {
            return None;
        };
        let (server, is_only_copy) = self.persistent.iter().find(|it| it.0.pod == pod)?;
        let live = adapter::server_pod(kubernetes, &pod).await;
        let risk = stopping::eviction_risk(&self.client, server, live.as_ref(), *is_only_copy);
        Some(risk.await?.refusal_of_restart(&pod))
    }

    fn removed_pods(command: &Command) -> PodRemoval {
        match command {
            Command::Restart(clearance) => PodRemoval::Evicted(clearance.pod().to_owned()),
            Command::Change(change) => pods_removed_by(change),
            _ => PodRemoval::NONE,
        }
    }

    async fn perform(
        &self,
        kubernetes: &kubernetes::Client,
        command: &Command,
    ) -> Result<(), CommandFault> {
        match command {
            Command::Order {
                address,
                run_id,
                order,
            } => {
                let given = async {
                    site_role::give(&mut self.client.connect(address).await?, run_id, order).await
                };
                given.await.map_err(|error| error.of_command(address))
            }
            Command::Record { cluster, entries } => site_state::write(kubernetes, cluster, entries)
                .await
                .map_err(|error| CommandFault::Unanswered(error.unanswered())),
            Command::Restart(clearance) => {
                adapter::evict(kubernetes, clearance.pod(), clearance.uid()).await
            }
            Command::GrowClaim(claim) => kubernetes.perform(&claim.command()).await,
            Command::MakeRoom(room) => kubernetes.perform(&room.command()).await,
            Command::Change(change) => kubernetes.change(change).await,
            Command::Move(tasks) => self.migrate_slots(tasks).await,
            Command::Redis { address, request } => match self
                .client_for(address)
                .map_err(CommandFault::Declined)?
                .call(address, request)
                .await
            {
                Ok(_) => Ok(()),
                Err(error) => Err(match request {
                    client::Request::Configure { name, .. } => {
                        with_field(&field(name), error.of_command(address))
                    }
                    _ => error.of_command(address),
                }),
            },
        }
    }
}

impl RedisAdapter {}

/// Prefixes the message of a fault with the values field that caused it.
fn with_field(field: &str, fault: CommandFault) -> CommandFault {
    let tell = |RequestFailure { object, why }| RequestFailure {
        object,
        why: format!("{field}: {why}"),
    };
    match fault {
        CommandFault::Unanswered(fault) => CommandFault::Unanswered(tell(fault)),
        CommandFault::Declined(fault) => CommandFault::Declined(tell(fault)),
        interrupted @ CommandFault::Interrupted(_) => interrupted,
    }
}
