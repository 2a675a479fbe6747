//! `backup record`: runs the recorder, and publishes its status as metrics and in a ConfigMap.

use std::path::Path;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, Mutex, PoisonError};
use std::time::{Duration, Instant};

use midships_backup::codec::Encoding;
use midships_backup::continuous::recorder::RecorderHost;
use midships_backup::continuous::{now, shown};
use midships_backup::draft::BackupDestination;
use midships_backup_brokers::messages;
use midships_backup_redis::ServerEndpoints;
use midships_backup_redis::continuous::recorder::{self, RecorderEnvironment, RecordingStatus};
use midships_client_kubernetes::Client;
use midships_engine::step::Problem;
use midships_engine::task::TaskOptions;
use midships_model::redis::cluster_standby;
use midships_model::redis::replication::Role;
use midships_questions_releases::recorder as keys;

use super::arguments::RecordArguments;
use super::messages::site::{PlaintextBrokers, ReleaseBrokers};
use crate::families::{self, redis};
use crate::input::desired::DesiredFile;
use crate::kubernetes::connection;
use crate::output::failure::Failure;
use crate::output::metrics;
use crate::tasks::job::{
    LOCAL_PATIENCE, ReleaseHandle, ReleaseSettings, mismatch, note, succeeded,
};
use crate::tasks::storage;
use crate::tasks::subject::BackupOrRestoreServers;

// The alert rules in the model's `monitoring/common.rs` read these metrics.
const RECOVERABLE: &str = "midships_recorder_recoverable_timestamp_seconds";
const GAP: &str = "midships_recorder_gap_timestamp_seconds";
const HEARTBEAT: Duration = Duration::from_secs(30);

struct Recorder<'a> {
    arguments: &'a RecordArguments,
    settings: recorder::RecorderLimits,
    installation: String,
    status: Arc<Mutex<RecordingStatus>>,
    is_stopping: AtomicBool,
}

/// Reads the mounted values again. The kubelet updates them, so a scale-out needs no recorder
/// restart, which could leave a gap.
pub(crate) fn mounted(path: &Path) -> Result<ReleaseSettings, Problem> {
    Ok(ReleaseSettings::of(
        DesiredFile::read(path).map_err(mismatch)?,
    ))
}

impl Recorder<'_> {
    fn values(&self) -> Option<ReleaseSettings> {
        mounted(self.arguments.place.desired.as_deref()?).ok()
    }
}

impl RecorderHost for &Recorder<'_> {
    fn settings(&self) -> &recorder::RecorderLimits {
        &self.settings
    }

    fn destination(&self) -> Result<BackupDestination, Problem> {
        let place = &self.arguments.place;
        let (store, encoding) = match place.desired.as_deref().map(mounted).transpose()? {
            Some(settings) => (settings.store()?, settings.encoding()?),
            None => (
                super::local_store::open(place, self.arguments.checksums)?,
                Encoding::default(),
            ),
        };
        Ok(BackupDestination {
            store,
            encoding,
            installation: self.installation.clone(),
            trigger: "continuous",
        })
    }

    fn is_stopping(&self) -> bool {
        self.is_stopping.load(Ordering::Relaxed)
    }

    fn report(&self, status: &RecordingStatus) {
        self.status
            .lock()
            .unwrap_or_else(PoisonError::into_inner)
            .clone_from(status);
    }
}

impl RecorderEnvironment for Recorder<'_> {
    fn settings(&self) -> &recorder::RecorderLimits {
        &self.settings
    }

    fn servers(&self) -> Result<ServerEndpoints, Problem> {
        let RecordArguments {
            place, addresses, ..
        } = self.arguments;
        let subject = match &place.desired {
            Some(path) => families::release(&mounted(path)?.file)
                .map_err(mismatch)?
                .backup_subject(&place.access)?,
            None => {
                redis::backup::servers(addresses.servers.clone(), &place.access, LOCAL_PATIENCE)?
            }
        };
        match subject {
            BackupOrRestoreServers::Redis(servers) => Ok(ServerEndpoints {
                patience: LOCAL_PATIENCE,
                ..servers
            }),
            BackupOrRestoreServers::Metadata(_) => Err(mismatch("not a Redis release")),
        }
    }

    fn destination(&self) -> Result<BackupDestination, Problem> {
        RecorderHost::destination(&self)
    }

    fn has_configured_backlog(&self) -> bool {
        let is_set = |path| {
            // If the values cannot be read, assume that the backlog is configured, so that the
            // recorder does not change it.
            mounted(path).map_or(true, |settings| {
                let configuration = settings.file.desired.view().tuning().configuration();
                configuration.get("repl-backlog-size").is_some()
            })
        };
        self.arguments.place.desired.as_deref().is_some_and(is_set)
    }

    fn origin(&self) -> String {
        let has_role =
            |it: ReleaseSettings| it.file.desired.cluster_replication().role != Role::None;
        // The standby site checks this origin before it follows the continuous backup. If the
        // origin is empty, it requires the user's confirmation first.
        let record = self
            .values()
            .is_some_and(has_role)
            .then(|| self.site_record());
        record
            .flatten()
            .and_then(|it| it.origin)
            .unwrap_or_default()
    }

    fn site_record(&self) -> Option<cluster_standby::StandbyRecord> {
        let stored = self
            .values()?
            .release
            .config_map(cluster_standby::SUFFIX)
            .ok()?;
        Some(cluster_standby::StandbyRecord::read(&stored?.data))
    }

    fn is_stopping(&self) -> bool {
        RecorderHost::is_stopping(&self)
    }

    fn report(&self, status: &RecordingStatus) {
        RecorderHost::report(&self, status);
    }
}

pub(crate) fn run(arguments: &RecordArguments) -> Result<(), Failure> {
    let values = arguments
        .place
        .desired
        .as_deref()
        .map(ReleaseSettings::read)
        .transpose()?;
    let settings = if let Some(values) = &values {
        let continuous = &values
            .file
            .desired
            .view()
            .backup()
            .continuous()
            .parse()
            .unwrap_or_default();
        recorder::RecorderLimits::of(continuous, storage::SPOOL.into(), note)
    } else {
        let mut settings = recorder::RecorderLimits::new(storage::spool_directory(), note);
        settings.is_write_once = arguments.write_once;
        settings
    };
    let brokers: Option<Box<dyn messages::BrokerDiscovery>> = match (&values, arguments.group_size)
    {
        (Some(values), _) if !values.is_redis() => Some(Box::new(ReleaseBrokers::follow(
            values,
            &arguments.place.access,
        )?)),
        (_, Some(size)) => Some(Box::new(PlaintextBrokers(
            arguments
                .addresses
                .servers
                .chunks(size.get())
                .map(<[_]>::to_vec)
                .collect(),
        ))),
        _ => None,
    };
    let release = values.map(|values| values.release);
    let installation = release
        .as_ref()
        .map_or(Ok("local".to_owned()), ReleaseHandle::installation)?;
    let recorder = Recorder {
        arguments,
        settings,
        installation,
        status: Arc::default(),
        is_stopping: AtomicBool::new(false),
    };
    let shared = recorder.status.clone();
    let status = move || {
        shared
            .lock()
            .unwrap_or_else(PoisonError::into_inner)
            .clone()
    };
    std::thread::scope(|scope| {
        let server = scope.spawn(|| {
            let (scraped, published) = (status.clone(), status.clone());
            let served = connection::block_on(async {
                tokio::select! {
                    served = metrics::serve(arguments.port, move || scrape(&scraped())) => served,
                    () = publish(release.as_ref(), published) => Ok(()),
                }
            });
            recorder.is_stopping.store(true, Ordering::Relaxed);
            served?.map_err(|error| Failure::Crash(format!("metrics: {error}")))
        });
        let task = TaskOptions {
            name: "record",
            yields: false,
            log: |_| (),
        };
        succeeded(task.run_detached(&|control| {
            match &brokers {
                Some(site) => messages::record(control, &recorder, &**site),
                None => recorder::run(control, &recorder),
            }
            Ok(String::new())
        }))?;
        server
            .join()
            .unwrap_or_else(|panic| std::panic::resume_unwind(panic))
    })
}

/// Formats the recorder's status as Prometheus metrics. If a gap in the continuous backup has not
/// ended yet, the current time is reported as its end.
fn scrape(status: &RecordingStatus) -> String {
    let gap = status.gap.as_ref().map(|gap| gap.to.unwrap_or_else(now));
    let gauge =
        |name, help, time: Option<i64>| metrics::gauge(name, help, time.unwrap_or(0) / 1_000_000);
    gauge(
        RECOVERABLE,
        "The latest time that can be restored, or 0.",
        status.recoverable,
    ) + &gauge(GAP, "The end of the newest gap, or 0.", gap)
}

/// Keeps the ConfigMap that `doctor` reads up to date. It never returns, and a failure never disturbs the recording.
async fn publish(release: Option<&ReleaseHandle>, status: impl Fn() -> RecordingStatus) {
    let mut last: Option<(Instant, RecordingStatus)> = None;
    loop {
        tokio::time::sleep(Duration::from_millis(250)).await;
        let status = status();
        let is_known = |(time, old): &(Instant, RecordingStatus)| {
            time.elapsed() < HEARTBEAT
                && (&old.gap, &old.problems, old.recoverable.is_some())
                    == (&status.gap, &status.problems, status.recoverable.is_some())
                && (old.drained(), old.sealed(), old.announced())
                    == (status.drained(), status.sealed(), status.announced())
        };
        let Some(release) = release.filter(|_| !last.as_ref().is_some_and(is_known)) else {
            continue;
        };
        let (gap, problems) = (
            status.gap.as_ref(),
            status.problems.values().cloned().collect::<Vec<_>>(),
        );
        let values = [
            (keys::RECOVERABLE, status.recoverable.map(shown)),
            (
                keys::PROBLEM,
                Some(problems.join("; ")).filter(|text| !text.is_empty()),
            ),
            (keys::GAP_FROM, gap.map(|gap| shown(gap.from))),
            (keys::GAP_TO, gap.and_then(|gap| gap.to).map(shown)),
            (keys::GAP_CAUSE, gap.map(|gap| gap.cause.clone())),
            (
                cluster_standby::DRAINED,
                status
                    .drained()
                    .map(|(fence, chain)| format!("{fence} {chain}")),
            ),
            (cluster_standby::SEALED, status.sealed().map(str::to_owned)),
            (
                cluster_standby::ANNOUNCED,
                status.announced().map(|id| id.to_string()),
            ),
        ];
        let entries = values
            .each_ref()
            .map(|(key, value)| (*key, value.as_deref()));
        let name = format!("{}-{}", release.full_name, keys::SUFFIX);
        let written = async {
            Client::connect(Some(&release.namespace))
                .await?
                .record_degradation(&name, None, &entries)
                .await
        };
        if let Err(error) = written.await {
            note(&format!("WARNING: the status was not published: {error}"));
        }
        last = Some((Instant::now(), status));
    }
}

#[cfg(test)]
mod tests {
    use midships_model::monitoring::catalog_of;

    use super::*;

    #[test]
    fn the_alerts_read_the_metrics() {
        let status = RecordingStatus {
            recoverable: Some(7_000_001),
            ..RecordingStatus::default()
        };
        let text = scrape(&status);
        for (metric, value) in [(RECOVERABLE, 7), (GAP, 0)] {
            assert!(text.contains(&format!("\n{metric} {value}\n")), "{text}");
            assert!(
                catalog_of("redis")
                    .unwrap()
                    .alerts
                    .iter()
                    .any(|alert| alert.trigger.expression().contains(metric))
            );
        }
    }
}
