//! `backup feed`: runs the feeder, which replays the primary's continuous backup to the servers of
//! a Redis Cluster standby. It publishes its status as metrics and in a ConfigMap.

use std::net::{TcpListener, TcpStream};
use std::path::PathBuf;
use std::sync::{Arc, Mutex};
use std::time::{Duration, Instant};

use midships_backup::codec::DecryptionKeys;
use midships_backup::continuous::now;
use midships_backup::store::Store;
use midships_backup_redis::continuous::standby::{
    self, ReplicaConnection, StandbyEnvironment, StandbyServer,
};
use midships_backup_redis::locked;
use midships_client_kubernetes::{self as kubernetes, Answer, Query};
use midships_client_redis::{Client, InfoFields};
use midships_engine::step::Problem;
use midships_engine::task::TaskOptions;
use midships_model::fields::certificates::CERTIFICATE_KEY;
use midships_model::redis::cluster_standby::{
    FEEDER_PORT, FEEDER_SERVICE, STATUS, SUFFIX, StandbyRecord, StandbyStatus,
};
use midships_model::redis_cluster::replication::ClusterReplication;
use midships_operations_redis::cluster_standby::{configuration, incompatibility};

use super::arguments::FeedArguments;
use super::record::mounted;
use crate::families::redis;
use crate::input::arguments::SecretMounts;
use crate::input::certificates::{certificates, private_key, unusable};
use crate::kubernetes::connection::{self, identity};
use crate::output::clock::Clock;
use crate::output::failure::Failure;
use crate::output::listening::any_address;
use crate::output::metrics::{self, gauge};
use crate::tasks::job::{ReleaseHandle, mismatch, note};
use crate::tasks::storage;

// The alert rules in the model's `monitoring/redis.rs` read these metrics.
const LAG: &str = "midships_standby_lag_seconds";
const DEGRADED: &str = "midships_standby_degraded";
const POLL: Duration = Duration::from_millis(500);
const HEARTBEAT: Duration = Duration::from_secs(10);

struct StandbyFeeder {
    access: SecretMounts,
    replication: ClusterReplication,
    /// The primary's `NAMESPACE/FULLNAME`.
    primary: String,
    settings: standby::StandbySettings,
    record: Mutex<Option<StandbyRecord>>,
    status: Mutex<Option<StandbyStatus>>,
}

impl StandbyFeeder {
    fn new(arguments: &FeedArguments) -> Result<(Self, ReleaseHandle), Problem> {
        let values = mounted(&arguments.source.desired)?;
        let (
            desired,
            ReleaseHandle {
                namespace,
                full_name,
            },
        ) = (
            redis::desired(&values.file).map_err(mismatch)?,
            &values.release,
        );
        let replication = values.file.desired.cluster_replication();
        let members = desired.shards.iter().flat_map(|shard| {
            shard.servers.iter().map(|it| {
                StandbyServer::new(it.pod.clone(), it.address.clone(), shard.number as usize)
            })
        });
        let service = (format!("{full_name}-{FEEDER_SERVICE}"), FEEDER_PORT);
        let mut settings = standby::StandbySettings::new(
            members.collect(),
            service,
            PathBuf::from(storage::SPOOL),
            note,
        );
        let primary = replication.release(namespace, full_name);
        let path = format!("{}/{primary}", replication.source.prefix.trim_matches('/'));
        path.trim_start_matches('/')
            .clone_into(&mut settings.source);
        settings.delay = Duration::from_mins(replication.delay_minutes.into());
        settings.configuration = configuration(&desired, &replication);
        let feeder = Self {
            access: arguments.source.access.clone(),
            replication,
            primary,
            settings,
            record: Mutex::default(),
            status: Mutex::default(),
        };
        Ok((feeder, values.release))
    }

    /// Whether the mounted values have changed this process's settings while `replication.role`
    /// stayed the same. A new role does not count, because Helm then deletes this Deployment.
    fn is_outdated(&self, arguments: &FeedArguments) -> Option<bool> {
        let file = mounted(&arguments.source.desired).ok()?.file;
        let replication = &file.desired.cluster_replication();
        let digest = configuration(&redis::desired(&file).ok()?, replication);
        Some(replication.role == self.replication.role && digest != self.settings.configuration)
    }

    fn scrape(&self) -> String {
        let status = locked(&self.status);
        let is_degraded = status.as_ref().is_none_or(|it| it.trouble.is_some());
        let delay = i64::from(self.replication.delay_minutes) * 60;
        let lag = status
            .as_ref()
            .and_then(|it| it.applied)
            .map(|time| ((now() - time) / 1_000_000 - delay).max(0));
        let lag = lag.map(|lag| gauge(LAG, "The age of the standby's data, less its delay.", lag));
        gauge(
            DEGRADED,
            "1 while the standby does not follow its primary.",
            is_degraded.into(),
        ) + &lag.unwrap_or_default()
    }
}

impl StandbyEnvironment for StandbyFeeder {
    fn settings(&self) -> &standby::StandbySettings {
        &self.settings
    }

    fn client(&self) -> Result<Client, Problem> {
        redis::credentials::client(&self.access)
    }

    fn source(&self) -> Result<(Store, DecryptionKeys), Problem> {
        let store = storage::mounted(&self.replication.source)?.child(&self.primary);
        Ok((
            store,
            storage::mounted_identities(&self.replication.identity_secret_name)?,
        ))
    }

    fn secure(&self, socket: TcpStream) -> Result<Box<dyn ReplicaConnection>, Problem> {
        let Some(directory) = &self.access.tls else {
            return Ok(Box::new(socket));
        };
        let (chain, key) = (
            certificates(directory, CERTIFICATE_KEY)?,
            private_key(directory)?,
        );
        let session = rustls::ServerConfig::builder_with_provider(Arc::new(
            rustls::crypto::ring::default_provider(),
        ))
        .with_safe_default_protocol_versions()
        .and_then(|builder| builder.with_no_client_auth().with_single_cert(chain, key))
        .and_then(|config| rustls::ServerConnection::new(Arc::new(config)))
        .map_err(|error| unusable(CERTIFICATE_KEY, error))?;
        Ok(Box::new(rustls::StreamOwned::new(session, socket)))
    }

    fn incompatibility(&self, server: &InfoFields, product: &str, version: &str) -> Option<String> {
        incompatibility(server, product, version)
    }

    fn record(&self) -> Option<StandbyRecord> {
        locked(&self.record).clone()
    }

    fn report(&self, status: &StandbyStatus) {
        *locked(&self.status) = Some(status.clone());
    }

    /// This process needs no graceful shutdown, because the standby's servers store the replication
    /// position themselves.
    fn is_stopping(&self) -> bool {
        false
    }
}

pub(crate) fn run(arguments: &FeedArguments) -> Result<(), Failure> {
    let (feeder, release) = StandbyFeeder::new(arguments)?;
    let listener = TcpListener::bind(any_address(FEEDER_PORT).as_slice())
        .map_err(|error| Failure::Crash(format!("port {FEEDER_PORT}: {error}")))?;
    let feeder = Arc::new(feeder);
    let (running, scraped) = (feeder.clone(), feeder.clone());
    std::thread::spawn(move || {
        let task = TaskOptions {
            name: "feed",
            yields: false,
            log: |_| (),
        };
        task.run_detached(&|control| {
            standby::run(control, &*running, &listener);
            Ok(String::new())
        })
    });
    connection::block_on(async {
        tokio::select! {
            served = metrics::serve(arguments.port, move || scraped.scrape()) => {
                served.map_err(|error| Failure::Crash(format!("metrics: {error}")))
            }
            ended = exchange(&feeder, &release, arguments) => ended,
        }
    })?
}

/// Keeps reading the hook Jobs' requests from the standby's ConfigMap, and writing this process's
/// status to it. Returns when the mounted values have changed, so that the container restarts with
/// them.
async fn exchange(
    feeder: &StandbyFeeder,
    release: &ReleaseHandle,
    arguments: &FeedArguments,
) -> Result<(), Failure> {
    let client = kubernetes::Client::connect(Some(&release.namespace)).await?;
    let name = format!("{}-{SUFFIX}", release.full_name);
    let (query, mut is_failing) = (Query::ConfigMap { name: name.clone() }, false);
    let mut last: Option<(Instant, StandbyStatus)> = None;
    loop {
        if let Ok(Answer::ConfigMap(Some(map))) = client.ask(&query).await {
            *locked(&feeder.record) = Some(StandbyRecord::read(&map.data));
        }
        let status = locked(&feeder.status).clone();
        if let Some(status) = status.filter(|new| {
            last.as_ref()
                .is_none_or(|(time, old)| time.elapsed() > HEARTBEAT || differs(old, new))
        }) {
            if feeder.is_outdated(arguments) == Some(true) {
                note("the values have changed, so the feeder restarts");
                return Ok(());
            }
            // To detect a change of status, compare only the start of the error message, because
            // repeated storage errors differ in their details.
            let gist = |status: &StandbyStatus| {
                status
                    .trouble
                    .as_ref()
                    .map(|it| it.why.split(':').next().map(str::to_owned))
            };
            let is_new = last
                .as_ref()
                .is_none_or(|(_, old)| gist(old) != gist(&status));
            match publish(&client, release, &status, is_new).await {
                Ok(()) => (last, is_failing) = (Some((Instant::now(), status)), false),
                Err(_) if std::mem::replace(&mut is_failing, true) => {}
                Err(error) => note(&format!("WARNING: the status was not published: {error}")),
            }
        }
        let is_stopping = locked(&feeder.record)
            .as_ref()
            .is_some_and(|it| it.stop.is_some() && it.promotion.is_none());
        tokio::time::sleep(if is_stopping { POLL / 5 } else { POLL }).await;
    }
}

/// Whether two statuses differ in anything but their timestamps.
fn differs(old: &StandbyStatus, new: &StandbyStatus) -> bool {
    let mut old = old.clone();
    (old.updated, old.applied, old.recorded) =
        (new.updated, old.applied.and(new.applied), new.recorded);
    old != *new
}

async fn publish(
    client: &kubernetes::Client,
    release: &ReleaseHandle,
    status: &StandbyStatus,
    is_new: bool,
) -> Result<(), kubernetes::Error> {
    let reason = status
        .trouble
        .as_ref()
        .map(|it| format!("{}: {}. {}", it.object, it.why, it.remedy));
    let (name, text) = (
        format!("{}-{SUFFIX}", release.full_name),
        serde_json::to_string(status).ok(),
    );
    client
        .record_degradation(&name, reason.as_deref(), &[(STATUS, text.as_deref())])
        .await?;
    match reason.filter(|_| is_new) {
        Some(reason) => {
            let store = kubernetes::JournalAndLeaseStore::new(client.clone(), &release.full_name);
            store
                .create_warning("StandbyDegraded", &reason, &identity(Clock::start()))
                .await
        }
        None => Ok(()),
    }
}

#[cfg(test)]
mod tests {
    use midships_model::monitoring::catalog_of;

    use super::*;

    #[test]
    fn the_alerts_read_the_metrics_and_the_lag_excludes_the_delay() {
        let replication = ClusterReplication {
            delay_minutes: 2,
            ..ClusterReplication::default()
        };
        let status = StandbyStatus {
            applied: Some(now() - 150_000_000),
            ..StandbyStatus::default()
        };
        let feeder = StandbyFeeder {
            access: SecretMounts {
                credentials: None,
                tls: None,
            },
            replication,
            primary: String::new(),
            settings: standby::StandbySettings::new(
                Vec::new(),
                (String::new(), 0),
                PathBuf::new(),
                note,
            ),
            record: Mutex::default(),
            status: Mutex::new(Some(status)),
        };
        let (text, alerts) = (feeder.scrape(), catalog_of("redis").unwrap().alerts);
        for (metric, value) in [(LAG, "3"), (DEGRADED, "0\n")] {
            assert!(text.contains(&format!("\n{metric} {value}")), "{text}");
            assert!(
                alerts
                    .iter()
                    .any(|alert| alert.trigger.expression().contains(metric))
            );
        }
    }
}
