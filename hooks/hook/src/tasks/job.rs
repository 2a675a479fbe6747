//! A backup or restore Job's view of a release: its values, its journal and its lease.

use std::collections::BTreeMap;
use std::path::Path;
use std::time::Duration;

use midships_backup::codec::{Compression, Encoding};
use midships_backup::store::Store;
use midships_client_kubernetes::{self as kubernetes, Answer, Client, Pvc, Query};
use midships_engine::journal::{FORMAT, Journal, Plan, PlanOutcome, PlannedStep};
use midships_engine::report::Outcome;
use midships_engine::step::{Limits, Moment, Problem};
use midships_engine::task::{TaskHandle, TaskOptions, Work};
use midships_engine::world::{Interrupted, RunnerIo, StoredJournal};
use midships_model::redis::backup::ClusterBackup;
use midships_model::{backup as values, redis, redis_cluster, redis_sentinel};
use serde::de::DeserializeOwned;
use serde_json::Value;

use super::storage;
use crate::engine::adapter::NoOpAdapter;
use crate::engine::succession::{JobRank, JobTrigger};
use crate::engine::world::RealWorld;
use crate::input::desired::DesiredFile;
use crate::kubernetes::connection;
use crate::output::clock::Clock;
use crate::output::failure::Failure;
pub(crate) use crate::output::log::note;

/// How long a local command waits for its servers.
pub(crate) const LOCAL_PATIENCE: Duration = Duration::from_secs(4);

/// How long a Redis backup or restore may make no progress. Every wait for a server or the store is
/// shorter than this, or reports progress.
const STALL_TIMEOUT: Duration = Duration::from_mins(10);

/// Ends a task that stalls, so that it does not hold the lease until the Job's deadline.
pub(crate) fn expect_progress(control: &TaskHandle) {
    control.expect_progress(STALL_TIMEOUT, |problem| {
        let failure = Failure::Ended(Outcome::Stuck(problem.clone()), Vec::new());
        std::process::exit(failure.conclude(Clock::start(), None).code());
    });
}

/// Turns an outcome other than Done into a failure.
pub(crate) fn succeeded(outcome: Outcome) -> Result<(), Failure> {
    match outcome {
        Outcome::Done { .. } => Ok(()),
        outcome => Err(Failure::Ended(outcome, Vec::new())),
    }
}

/// Identifies a release, and gives access to its Kubernetes objects.
#[derive(Clone, Debug)]
pub(crate) struct ReleaseHandle {
    pub namespace: String,
    pub full_name: String,
}

/// The contents of `desired.json`, for a release of any family.
pub(crate) struct ReleaseSettings {
    pub file: DesiredFile,
    pub release: ReleaseHandle,
}

impl ReleaseSettings {
    pub(crate) fn read(path: &Path) -> Result<Self, Failure> {
        Ok(Self::of(DesiredFile::read(path)?))
    }

    pub(crate) fn of(file: DesiredFile) -> Self {
        let release = ReleaseHandle {
            namespace: file.desired.namespace.clone(),
            full_name: file.desired.full_name.clone(),
        };
        Self { file, release }
    }

    /// Whether the release has Redis or Valkey servers.
    pub(crate) fn is_redis(&self) -> bool {
        [redis::CHART, redis_cluster::CHART, redis_sentinel::CHART].contains(&self.file.chart())
    }

    /// A top-level section of the values.
    pub(crate) fn section<T: Default + DeserializeOwned>(&self, name: &str) -> Result<T, Problem> {
        self.file.values().get(name).map_or_else(
            || Ok(T::default()),
            |section| T::deserialize(section).map_err(mismatch),
        )
    }

    /// The `backup` section of the values. It is parsed as the type of the Redis Cluster chart,
    /// which has all the fields of the other charts' `backup` sections.
    pub(crate) fn backup(&self) -> Result<ClusterBackup, Problem> {
        self.section("backup")
    }

    /// How the release's backups are compressed and encrypted.
    pub(crate) fn encoding(&self) -> Result<Encoding, Problem> {
        let backup = self.backup()?.common;
        let compression = match backup.compression {
            values::Compression::Zstd => Compression::Zstd,
            values::Compression::Gzip => Compression::Gzip,
            values::Compression::None => Compression::None,
        };
        Encoding::new(compression, &backup.encryption.recipients)
    }

    /// The directory of the release's own backups.
    pub(crate) fn store(&self) -> Result<Store, Problem> {
        Ok(storage::mounted(&self.backup()?.common.destination)?.child(&self.release.directory()))
    }
}

pub(crate) fn mismatch(why: impl std::fmt::Display) -> Problem {
    Problem::new(
        "desired.json",
        why,
        "use charts and a hook image of the same midships version",
    )
}

impl ReleaseHandle {
    /// The release's backup directory, relative to the prefix of the store.
    pub(crate) fn directory(&self) -> String {
        format!("{}/{}", self.namespace, self.full_name)
    }

    /// Sends a request from any thread, with a few retries.
    pub(crate) fn request<T, E: ToString>(
        &self,
        send: impl AsyncFn(Client) -> Result<T, E>,
    ) -> Result<T, Problem> {
        let attempt = || {
            connection::runtime()?.block_on(async {
                let client = Client::connect(Some(&self.namespace))
                    .await
                    .map_err(|error| error.to_string())?;
                send(client).await.map_err(|error| error.to_string())
            })
        };
        let retry = |_| {
            std::thread::sleep(Duration::from_secs(2));
            attempt()
        };
        let result = (0..5).fold(attempt(), |result, _| result.or_else(retry));
        result.map_err(|why| Problem::new("Kubernetes API", why, "retry"))
    }

    /// The ConfigMap `FULLNAME-SUFFIX`.
    pub(crate) fn config_map(&self, suffix: &str) -> Result<Option<StoredJournal>, Problem> {
        let query = Query::ConfigMap {
            name: format!("{}-{suffix}", self.full_name),
        };
        Ok(
            match self.request(async |client| client.ask(&query).await)? {
                Answer::ConfigMap(Some(map)) => Some(StoredJournal {
                    version: map.version,
                    data: map.data,
                }),
                _ => None,
            },
        )
    }

    /// Replaces the hook's keys in the ConfigMap `FULLNAME-SUFFIX`.
    pub(crate) fn apply(
        &self,
        suffix: &str,
        data: &BTreeMap<&str, String>,
        owners: &[Pvc],
    ) -> Result<(), Problem> {
        let name = format!("{}-{suffix}", self.full_name);
        self.request(async |client| client.apply_config_map(&name, data, owners).await)
    }

    /// The PVCs of the servers.
    pub(crate) fn claims(&self) -> Result<Vec<Pvc>, Problem> {
        let query = Query::Claims {
            cluster: self.full_name.clone(),
        };
        match self.request(async |client| client.ask(&query).await)? {
            Answer::Claims(claims) => Ok(claims),
            _ => Ok(Vec::new()),
        }
    }

    /// Why a Job was killed for lack of memory, if it was.
    pub(crate) fn out_of_memory(&self, job: &str) -> Option<String> {
        self.request(async |client| client.job_out_of_memory(job).await)
            .ok()?
    }

    /// The journal; empty if there is none.
    pub(crate) fn journal(&self) -> Result<StoredJournal, Problem> {
        Ok(self.config_map("journal")?.unwrap_or_default())
    }

    /// The fingerprints (hashes of the inputs) of the finished tasks in the release's journal,
    /// oldest first.
    pub(crate) fn finished(&self) -> Result<Vec<String>, Problem> {
        let journal = Journal::verify(&self.journal()?)
            .map_err(|error| Problem::new("journal", error, "reinstall this release"))?;
        Ok(journal
            .history()
            .iter()
            .map(|it| it.fingerprint.clone())
            .collect())
    }

    /// Adds a finished task to the history in the release's journal. This does not take the lease,
    /// so it is safe only for a release that runs a single Job.
    pub(crate) fn add_finished(
        &self,
        task: &str,
        fingerprint: &str,
        began: Moment,
    ) -> Result<(), Problem> {
        let step = PlannedStep {
            name: task.to_owned(),
            undoable: false,
            limits: Limits::default(),
            step: Value::Null,
            shared: BTreeMap::new(),
        };
        let plan = Plan {
            format: FORMAT,
            operation: task.to_owned(),
            phase: "after".to_owned(),
            fingerprint: fingerprint.to_owned(),
            version: env!("CARGO_PKG_VERSION").to_owned(),
            epoch: 0,
            made: began,
            steps: vec![step],
            shared: Vec::new(),
        };
        self.request(async |client| {
            let mut store = kubernetes::JournalAndLeaseStore::new(client, &self.full_name);
            let stored = store
                .read_journal()
                .await
                .map_err(|fault| format!("{fault:?}"))?;
            let next = Journal::verify(&stored)
                .and_then(|journal| journal.with_plan(plan.clone()))
                .and_then(|journal| journal.closed(0, Clock::start().now(), PlanOutcome::Done))
                .map_err(|error| error.to_string())?;
            store
                .write_journal(next.stored())
                .await
                .map(drop)
                .map_err(|fault| format!("{fault:?}"))
        })
    }

    /// Identifies this installation: the journal's UID changes only when the release is installed again.
    pub(crate) fn installation(&self) -> Result<String, Problem> {
        let name = format!("{}-journal", self.full_name);
        let uid = self.request(async |client| client.config_map_uid(&name).await)?;
        Ok(uid.unwrap_or_default())
    }

    /// Reads the values that Helm applied last, which may differ from those that this Job started
    /// with.
    pub(crate) fn applied(&self) -> Result<Option<ReleaseSettings>, Problem> {
        let data = self
            .config_map("after")?
            .map(|map| map.data)
            .unwrap_or_default();
        let file = DesiredFile::applied(&self.full_name, &data).map_err(mismatch)?;
        Ok(file.map(ReleaseSettings::of))
    }

    /// Runs a task while it holds the release's lease. If the task gives up the lease to an
    /// upgrade, it starts again after that upgrade.
    pub(crate) fn run(&self, task: &TaskOptions, work: Work) -> Result<(), Failure> {
        let clock = Clock::start();
        let mut world = RealWorld::connect(
            clock,
            &self.namespace,
            |client| kubernetes::JournalAndLeaseStore::new(client, &self.full_name),
            NoOpAdapter,
        )?;
        let identity = world.identity().to_owned();
        let trigger = if task.yields {
            JobTrigger::Schedule
        } else {
            JobTrigger::Manual
        };
        let mut is_waiting = false;
        let Interrupted { why } = loop {
            world.rank(JobRank::new(trigger, &self.full_name, clock.now()));
            match task.run(&mut world, &identity, work) {
                Ok(Outcome::Superseded) if task.yields => {}
                Ok(Outcome::Superseded) => {
                    return Err(Failure::Crash(
                        "another Job took the lease; retrying".to_owned(),
                    ));
                }
                Ok(outcome) => return succeeded(outcome),
                Err(interrupted) => break interrupted,
            }
            if !std::mem::replace(&mut is_waiting, true) {
                note("waiting for an install, upgrade or rollback to finish");
            }
            if let Err(interrupted) = world.pause(5_000) {
                break interrupted;
            }
        };
        world.leave();
        Err(Failure::Crash(format!("interrupted: {why}")))
    }
}
