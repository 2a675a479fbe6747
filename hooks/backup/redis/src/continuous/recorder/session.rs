//! Records one uninterrupted log within one process, and periodically compares the recorded
//! replication offsets with those of the servers.

use std::thread;
use std::time::{Duration, Instant};

use midships_backup::Result;
use midships_backup::continuous::recorder::{FullCopyBackoff, LogChainWriter, microseconds};
use midships_backup::continuous::{RecordingMetadata, StreamPosition, now};
use midships_engine::step::Problem;
use midships_engine::task::TaskHandle;

use super::backlogs;
use super::bases::BaseBackupTaker;
use super::handover::BECAME_STANDBY;
use super::site::RecorderStatusReporter;
use super::tap::{self, PATIENCE, ShardRecorder};
use crate::connection::unavailable;
use crate::threads;
use crate::topology::{Server, Shard};

/// How long the recorder's replication connections may take to reach the offsets that the masters
/// had at the start of a check.
const CATCH_UP: Duration = Duration::from_secs(1);

/// Writes one uninterrupted recording: runs the recorder of each shard, and checks the log against
/// the servers.
pub(super) struct ReplicationSession<'a> {
    pub reporter: &'a RecorderStatusReporter<'a>,
    pub writer: LogChainWriter<'a>,
}

fn cursor(shard: &Shard) -> StreamPosition {
    StreamPosition {
        slots: shard.slots.as_ref().map(ToString::to_string),
        id: shard.head.text("master_replid").to_owned(),
        offset: shard.head.offset(),
    }
}

/// Whether a standby or another real replica is connected. The replication connections of the
/// recorder and of backups announce no valid port.
fn has_replicas(server: &Server) -> bool {
    let mut ports = server
        .info
        .all()
        .filter_map(|(_, line)| line.split_once(",port=")?.1.split(',').next());
    ports.any(|port| !matches!(port, "-1" | "0"))
}

impl<'a> ReplicationSession<'a> {
    /// Starts a new recording at the servers' current offsets.
    pub(crate) fn begin(
        reporter: &'a RecorderStatusReporter,
        installation: String,
    ) -> Result<Self> {
        let servers = reporter.site.servers()?;
        let mut shards = servers.survey(Some(PATIENCE)).1?;
        for Shard { head, .. } in &shards {
            let (product, version) = head.product();
            if version
                .split('.')
                .next()
                .and_then(|major| major.parse().ok())
                < Some(7_u32)
            {
                let why = format!(
                    "{product} {version} replicates relative TTLs and whole scripts, which cannot be replayed later"
                );
                return Err(Problem::new(
                    &head.address,
                    why,
                    "upgrade to version 7.0 or later",
                ));
            }
        }
        let lacks_backlog = |shard: &&Shard| shard.head.number("repl_backlog_active") == 0;
        if shards.iter().any(|shard| lacks_backlog(&shard)) {
            shards
                .iter()
                .filter(lacks_backlog)
                .try_for_each(|shard| tap::create_backlog(&servers, &shard.head))?;
            shards = servers.survey(Some(PATIENCE)).1?;
        }
        if let Some(shard) = shards.iter().find(lacks_backlog) {
            return Err(unavailable(
                &shard.head.address,
                "the server does not allow PSYNC",
            ));
        }
        let mut head = RecordingMetadata::default();
        (head.installation, head.cursors) = (installation, shards.iter().map(cursor).collect());
        head.site.origin = reporter.site.origin();
        let writer = LogChainWriter::begin(reporter, head)?;
        Ok(Self { reporter, writer })
    }

    /// Records until the chain ends or the recorder stops. Returns once the queued segments are
    /// uploaded.
    pub(crate) fn run(&self, control: &TaskHandle, pacing: &mut FullCopyBackoff) {
        let Self { reporter, writer } = self;
        let shards = writer.queue.state().head.cursors.len();
        let taps: Vec<_> = (0..shards)
            .map(|shard| ShardRecorder::new(reporter, &writer.queue, shard))
            .collect();
        thread::scope(|scope| {
            for tap in &taps {
                scope.spawn(|| tap.run());
            }
            scope.spawn(|| writer.upload(control));
            scope.spawn(|| BaseBackupTaker { reporter, writer }.run(pacing));
            writer.run(control, &mut || self.confirm(control, &taps));
        });
        writer.finish();
    }

    /// Returns whether the log has every write from before this call.
    fn confirm(&self, control: &TaskHandle, taps: &[ShardRecorder]) -> Result<bool> {
        let (time, before) = (now(), self.writer.queue.state().head.cursors.clone());
        let servers = self.reporter.site.servers()?;
        let (found, shards) = servers.survey(Some(PATIENCE));
        if found.iter().any(Server::is_fed) {
            self.writer.queue.state().end(BECAME_STANDBY);
            return Ok(false);
        }
        let fence = self.writer.queue.state().head.site.fence;
        if found
            .iter()
            .any(|server| server.own_slots().is_some() && server.fence() != fence)
        {
            self.writer.queue.state().head.site.fence = None;
        }
        backlogs::adjust(self.reporter, &servers, &found);
        let is_known = |slots: String| {
            before
                .iter()
                .any(|cursor| cursor.slots.as_ref() == Some(&slots))
        };
        if found.iter().any(|server| {
            server.is_migrating()
                || server
                    .own_slots()
                    .is_some_and(|slots| !is_known(slots.to_string()))
        }) {
            self.writer.queue.state().end("slots moved between shards");
        }
        if !self.writer.queue.state().is_recording() {
            return Ok(false);
        }
        self.writer.queue.state().head.until = time;
        let is_alone = servers.addresses.len() <= taps.len()
            && found.iter().all(|it| it.is_master() && !has_replicas(it));
        for tap in taps {
            tap.offer(&found, is_alone);
        }
        let shards = shards?;
        if shards.len() != taps.len() {
            self.writer
                .queue
                .state()
                .end("the number of shards changed");
            return Ok(false);
        }
        if let Some(shard) =
            (0..taps.len()).find(|&shard| !taps[shard].review(&shards[shard], &before[shard]))
        {
            self.writer.queue.state().end(&format!(
                "no server could continue the stream of shard {shard}: it restarted, lost writes in a failover, or outran its repl-backlog-size"
            ));
            return Ok(false);
        }
        let goals: Vec<_> = shards.iter().map(cursor).collect();
        let mut has_arrived = || {
            let state = self.writer.queue.state();
            Ok(state
                .head
                .cursors
                .iter()
                .zip(&goals)
                .all(|(own, goal)| own.id == goal.id && own.offset >= goal.offset))
        };
        if !threads::poll(control, Instant::now() + CATCH_UP, &mut has_arrived)? {
            return Ok(false);
        }
        let state = &mut *self.writer.queue.state();
        state.catch_up();
        let cutoff = time.saturating_sub(microseconds(self.reporter.site.settings().retention));
        let keys: Vec<_> = shards.iter().map(Shard::keys).collect();
        state.head.confirm_shards(time, &keys, cutoff);
        let fence = shards.first().and_then(|shard| shard.head.fence());
        state.head.site.fence =
            fence.filter(|_| shards.iter().all(|shard| shard.head.fence() == fence));
        Ok(true)
    }
}
