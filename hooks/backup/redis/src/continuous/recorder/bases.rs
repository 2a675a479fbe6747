//! Takes the base backups (full snapshots) of a chain, and applies the retention policy after each.

use std::thread::sleep;
use std::time::{Duration, Instant};

use midships_backup::Result;
use midships_backup::continuous::recorder::{
    FullCopyBackoff, LogChainWriter, RetentionSchedule, microseconds,
};
use midships_backup::continuous::{BaseBackup, StreamPosition, now};
use midships_backup::manifest::{BackupContents, BackupFile};
use midships_engine::task::{TaskHandle, TaskOptions};

use super::site::RecorderStatusReporter;
use crate::connection::unavailable;
use crate::usage::detail;
use crate::{backup, threads};

const POLL: Duration = Duration::from_millis(50);
const CATCH_UP: Duration = Duration::from_secs(10);
/// How many shards are snapshotted at once. One at a time bounds the memory, and the number of
/// servers that are forked at once.
const STREAMS: usize = 1;
/// A new base backup is taken when the log exceeds this size and four times the data's size. That
/// bounds the duration of a replay.
const LONG_LOG: u64 = 1 << 30;

pub(super) struct BaseBackupTaker<'a> {
    pub reporter: &'a RecorderStatusReporter<'a>,
    pub writer: &'a LogChainWriter<'a>,
}

impl BaseBackupTaker<'_> {
    /// Takes base backups as they become due, until the chain ends or its queue is closed.
    pub(crate) fn run(&self, pacing: &mut FullCopyBackoff) {
        let settings = self.reporter.site.settings();
        let task = TaskOptions {
            name: "take_base",
            yields: false,
            log: settings.log,
        };
        let (mut newest, mut long_log) = (self.writer.newest_base, LONG_LOG);
        let mut trimming = RetentionSchedule::default();
        loop {
            sleep(POLL);
            let mut state = self.writer.queue.state();
            if !state.is_recording() {
                return;
            }
            if !state.is_store_up || state.is_late {
                continue;
            }
            let is_scheduled =
                newest.is_some_and(|time| now() - time > microseconds(settings.base_interval));
            let is_due = is_scheduled || newest.is_none() || state.bytes_since_base > long_log;
            if !is_due || pacing.wait(now()).is_some() {
                drop(state);
                self.writer.trim(newest, &mut trimming);
                continue;
            }
            state.bytes_since_base = 0;
            drop(state);
            let taken = std::sync::OnceLock::new();
            let outcome = task.run_detached(&|control| {
                let (id, ready, memory) = self.take(control)?;
                taken.get_or_init(|| (ready, memory));
                Ok(format!("created base {id}"))
            });
            self.reporter
                .outcome("base", &outcome.problem().cloned().map_or(Ok(()), Err));
            if let Some(&(ready, memory)) = taken.get() {
                self.writer.queue.state().ready.get_or_insert(ready);
                (newest, long_log) = (Some(ready), LONG_LOG.max(4 * memory));
                trimming = RetentionSchedule::default();
            }
            if !is_scheduled || taken.get().is_none() {
                pacing.note(now());
            }
        }
    }

    /// Takes a base backup. Returns its ID, the earliest time that it can restore, and the total
    /// memory that the servers use.
    fn take(&self, control: &TaskHandle) -> Result<(String, i64, u64)> {
        let servers = self.reporter.site.servers()?;
        // Read the log's segment count before the snapshots start, so that every write after them
        // is in this segment or a later one.
        let first_segment = self.writer.queue.state().head.segments;
        let shards = servers.shards(control)?;
        let ready = std::cell::Cell::new(0);
        let manifest = self.writer.create_base(control, &|draft| {
            let request = |shard: &_| backup::request(control, &servers, shard);
            let mut contents =
                backup::capture(control, &servers, &shards, draft, (Duration::ZERO, STREAMS), &request)?;
            if !threads::poll(control, Instant::now() + CATCH_UP, &mut || {
                self.has_passed(&contents)
            })? {
                return Err(unavailable(
                    "the full snapshot",
                    "a shard failed over or the recorder fell behind while it was taken, so the recorder takes another",
                ));
            }
            let last_frame = self.writer.queue.state().head.last_frame;
            ready.set(now().max(last_frame));
            BaseBackup::mark(&mut contents, ready.get(), first_segment);
            Ok(contents)
        })?;
        let memory = manifest
            .contents
            .objects
            .iter()
            .filter_map(|object| detail(object, "usedMemory"))
            .sum();
        Ok((manifest.id, ready.get(), memory))
    }

    /// Whether the log has reached the offset of every snapshot, with the same replication ID and slots.
    fn has_passed(&self, contents: &BackupContents) -> Result<bool> {
        let state = self.writer.queue.state();
        if !state.is_recording() {
            return Err(unavailable(
                "the full snapshot",
                "recording was interrupted while it was taken, so the recorder takes another",
            ));
        }
        let includes = |(cursor, object): (&StreamPosition, &BackupFile)| {
            object.details.get("slots") == cursor.slots.as_ref()
                && object.details.get("replicationId") == Some(&cursor.id)
                && detail(object, "replicationOffset") <= Some(cursor.offset)
        };
        Ok(state.head.cursors.len() == contents.objects.len()
            && state
                .head
                .cursors
                .iter()
                .zip(&contents.objects)
                .all(includes))
    }
}
