//! Starts or resumes a chain (an uninterrupted recording), and manages its log segments, base
//! backups and retention.

use std::time::{Duration, Instant};

use midships_engine::step::Problem;
use midships_engine::task::TaskHandle;

use super::pacing::{FullCopyBackoff, microseconds};
use super::queue::SegmentQueue;
use super::reporter::StatusReporter;
use crate::Result;
use crate::continuous::{FORMAT, RecordingDirectory, RecordingMetadata, WRITE_ONCE_FORMAT, now};
use crate::draft::{BackupDestination, BackupWriter};
use crate::manifest::{BackupContents, Manifest};
use crate::waiting::poll;

const TRIM_RETRY: Duration = Duration::from_mins(10);

/// Tracks when retention is applied next. The default is as soon as possible.
#[derive(Debug, Default)]
pub struct RetentionSchedule {
    is_done: bool,
    not_before: Option<Instant>,
}

/// One recorder process's handle for appending to a chain.
pub struct LogChainWriter<'a> {
    /// Receives the status and the log lines.
    pub reporter: &'a StatusReporter<'a>,
    /// The segments that are not in the store yet.
    pub queue: SegmentQueue,
    /// The time of the newest base backup that an earlier recorder process stored in this
    /// recording.
    pub newest_base: Option<i64>,
    pub(super) chain: String,
    /// The writer ID of the process whose chain this one continues.
    pub(super) predecessor: String,
}

impl<'a> LogChainWriter<'a> {
    /// Starts a new chain (an uninterrupted recording).
    ///
    /// # Errors
    /// When the local disk fails.
    pub fn begin(reporter: &'a StatusReporter, mut head: RecordingMetadata) -> Result<Self> {
        head.format = if reporter.settings().is_write_once {
            WRITE_ONCE_FORMAT
        } else {
            FORMAT
        };
        let id = RecordingDirectory::new_id();
        reporter.log(&format!("starting recording {id}"));
        Self::new(reporter, id, head, &[])
    }

    /// Continues the newest chain from its stored head, if it belongs to this installation and has
    /// not ended.
    ///
    /// `pacing` is rebuilt from the earlier chains, because a recorder that keeps restarting must
    /// back off too.
    ///
    /// # Errors
    /// When the store or the local disk fails.
    pub fn resume(
        reporter: &'a StatusReporter,
        pacing: &mut FullCopyBackoff,
    ) -> Result<Option<Self>> {
        let destination = reporter.destination()?;
        let mut timeline = RecordingDirectory::beside(&destination.store)?.timeline()?;
        reporter.timeline(&timeline);
        let is_own = |head: &RecordingMetadata| head.installation == destination.installation;
        *pacing = FullCopyBackoff::new(reporter.settings().tick);
        let own = timeline.chains.iter().filter(|chain| is_own(&chain.head));
        for base in own.filter_map(|chain| chain.bases.first()) {
            pacing.note(base.ready);
        }
        let is_open = |head: &RecordingMetadata| is_own(head) && head.ended.is_empty();
        let Some(mut chain) = timeline.chains.pop().filter(|chain| is_open(&chain.head)) else {
            return Ok(None);
        };
        if chain.head.is_write_once() != reporter.settings().is_write_once {
            "backup.continuous.writeOnce was changed".clone_into(&mut chain.head.ended);
            reporter.log(&format!(
                "recording {} has ended: {}",
                chain.id, chain.head.ended
            ));
            // Ignore a failure, because this write only records why the recording ended. It is also
            // likely to fail: users usually enable `writeOnce` because the bucket refuses
            // overwrites.
            let _ = chain.write_head(&chain.head);
            return Ok(None);
        }
        // A base backup may have been stored while the log segments that it needs were still in the
        // previous process's buffer, which is lost. Their bytes will arrive again with later times,
        // so the base's time no longer matches the log, and it must be deleted.
        let bases = chain.bases.iter().map(|base| base.ready);
        let (usable, lost): (Vec<_>, Vec<_>) =
            bases.partition(|ready| *ready <= chain.head.through);
        if !lost.is_empty()
            && let Err(problem) = chain.delete_bases_after(chain.head.through)
        {
            if !chain.head.is_write_once() {
                return Err(problem);
            }
            // An object lock may keep the outdated base backup from being deleted for days. Start a
            // new recording instead: that backup is never used as long as its own recording does
            // not grow.
            reporter.log(&format!(
                "WARNING: recording {} cannot continue, because a base that it has not reached cannot be deleted: {}",
                chain.id, problem.why
            ));
            return Ok(None);
        }
        reporter.log(&format!("continuing recording {}", chain.id));
        Self::new(reporter, chain.id, chain.head, &usable).map(Some)
    }

    fn new(
        reporter: &'a StatusReporter,
        chain: String,
        mut head: RecordingMetadata,
        bases: &[i64],
    ) -> Result<Self> {
        let settings = reporter.settings();
        let predecessor = std::mem::replace(&mut head.writer, RecordingDirectory::new_id());
        let queue = SegmentQueue::new(settings, head, bases.first().copied()).map_err(|error| {
            Problem::new(
                settings.directory.display(),
                error,
                "check the recorder's disk",
            )
        })?;
        Ok(Self {
            reporter,
            queue,
            chain,
            predecessor,
            newest_base: bases.last().copied(),
        })
    }

    /// Seals a segment at each tick at which one is due, until the chain ends or the recorder stops, and then closes the queue. `confirm`
    /// returns whether the log has every write from before its call.
    pub fn run(&self, control: &TaskHandle, confirm: &mut dyn FnMut() -> Result<bool>) {
        let Self {
            reporter, queue, ..
        } = self;
        loop {
            let (began, is_last) = (Instant::now(), reporter.is_stopping());
            let confirmed = confirm();
            if confirmed != Ok(true) {
                // If the log could not be confirmed to have every write, do not assume that the
                // servers are idle.
                let mut state = queue.state();
                state.is_late = true;
                state.schedule.note_write(now());
            }
            reporter.outcome("servers", &confirmed);
            if is_last || !queue.state().is_recording() {
                break;
            }
            queue.seal_if_due();
            let mut is_over = || {
                queue.seal_if_full();
                Ok(reporter.is_stopping() || !queue.state().is_recording())
            };
            let _ = poll(control, began + reporter.settings().tick, &mut is_over);
        }
        queue.close();
        let cause = queue.state().head.ended.clone();
        if !cause.is_empty() {
            reporter.log(&format!(
                "WARNING: recording {} has ended: {cause}; no time between now and the next window can be restored",
                self.chain
            ));
        }
    }

    /// Updates the status with the recovery windows that the store holds after the last upload.
    pub fn finish(&self) {
        if let Ok(timeline) = self.archive().and_then(|archive| archive.timeline()) {
            self.reporter.timeline(&timeline);
        }
    }

    fn archive(&self) -> Result<RecordingDirectory> {
        RecordingDirectory::beside(&self.reporter.destination()?.store)
    }

    /// Stores a base backup. `produce` must record the backup's place in the log with
    /// [`BaseBackup::mark`](crate::continuous::BaseBackup::mark).
    ///
    /// # Errors
    /// When `produce` or the store fails.
    pub fn create_base(
        &self,
        control: &TaskHandle,
        produce: &dyn Fn(&BackupWriter) -> Result<BackupContents>,
    ) -> Result<Manifest> {
        let destination = self.reporter.destination()?;
        let store = RecordingDirectory::beside(&destination.store)?
            .chain(&self.chain)
            .base_store();
        let manifest = BackupDestination {
            store,
            ..destination
        }
        .create(control, produce)?;
        // A base backup is usable only once the log has been uploaded past its time, so schedule an
        // upload.
        self.queue.state().schedule.note_write(now());
        Ok(manifest)
    }

    /// Applies retention once, as soon as the base backup that became usable at `ready` can be
    /// restored from the uploaded log.
    pub fn trim(&self, ready: Option<i64>, trimming: &mut RetentionSchedule) {
        let has_window = ready.is_some_and(|ready| self.queue.state().has_window(ready));
        if !has_window || trimming.is_done || trimming.not_before > Some(Instant::now()) {
            return;
        }
        let result = self.archive().and_then(|archive| {
            let timeline = archive.timeline()?;
            self.reporter.timeline(&timeline);
            let cutoff = now().saturating_sub(microseconds(self.reporter.settings().retention));
            archive.trim(&self.chain, cutoff)?;
            Ok(timeline.windows().any(|(chain, _)| chain.id == self.chain))
        });
        self.reporter.outcome("retention", &result);
        trimming.not_before = result.is_err().then(|| Instant::now() + TRIM_RETRY);
        trimming.is_done = result.unwrap_or(false);
    }
}
