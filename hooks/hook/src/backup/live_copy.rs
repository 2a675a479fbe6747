//! Decides whether a copy of running servers is complete, given the writes that they received meanwhile.

use std::time::Duration;

use midships_backup::source::RestoreSource;
use midships_backup::store::Store;
use midships_backup_redis::ServerEndpoints;
use midships_backup_redis::live::{self, WriteCounters};
use midships_engine::step::Problem;
use midships_engine::task::TaskHandle;
use midships_model::redis_restore::LiveSource;

use crate::families::redis::source;
use crate::kubernetes::admission;

/// How long the source is watched for writes before its snapshot. A source that receives writes is
/// then refused before it has to fork.
const WATCH: Duration = Duration::from_secs(3);

/// The `host:port` of a source.
pub(crate) fn address(values: &LiveSource) -> String {
    format!("{}:{}", values.host, values.port)
}

/// One attempt to copy running servers.
pub(crate) struct LiveCopyAttempt<'a> {
    control: &'a TaskHandle,
    values: &'a LiveSource,
    servers: live::LiveSource,
    /// The source's write counters before the snapshot.
    pub activity: WriteCounters,
}

impl<'a> LiveCopyAttempt<'a> {
    pub(crate) fn start(
        control: &'a TaskHandle,
        values: &'a LiveSource,
        target: &ServerEndpoints,
    ) -> Result<Self, Problem> {
        let client = source::client("liveSource", &values.authentication)?;
        admission::wait(&[address(values)]);
        let servers = live::LiveSource::discover(control, client, &address(values), target).map_err(|Problem { object, why, .. }| Problem::new(
            "liveSource", format!("{object}: {why}"),
            "check its host, port, authentication and tlsSecretName, and that the Job can reach every master"))?;
        Ok(Self {
            control,
            values,
            activity: servers.activity(control)?,
            servers,
        })
    }

    /// Takes snapshots of the source's servers. Fails if the source has already received writes
    /// that the snapshots lack.
    pub(crate) fn capture(&self, scratch: &Store) -> Result<RestoreSource, Problem> {
        self.control.pause(WATCH)?;
        self.check_writes("retry")?;
        let source = self.servers.capture(self.control, scratch)?;
        self.check_writes("retry").map(|_| source)
    }

    /// Reports whether the finished copy has all writes. Fails if not, unless `allowWrites` is set.
    pub(crate) fn conclude(&self) -> Result<String, Problem> {
        self.check_writes("retry with overwrite: Everything")
    }

    fn check_writes(&self, retry: &str) -> Result<String, Problem> {
        match self.servers.activity(self.control)?.since(&self.activity) {
            None => Ok("the source received no writes during the copy".to_owned()),
            Some(change) if self.values.allow_writes => Ok(format!(
                "WARNING: the source {change}, so the copy lacks its latest writes"
            )),
            Some(change) => Err(Problem::new(
                "liveSource",
                format!("the source {change}, so a copy lacks its latest writes"),
                format!(
                    "stop its clients, or accept that with liveSource.allowWrites: true; then {retry}"
                ),
            )),
        }
    }
}
