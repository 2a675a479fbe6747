//! The recorded data that is buffered locally and has not been uploaded to the store yet.

use std::collections::VecDeque;
use std::io;
use std::sync::{Mutex, MutexGuard};
use std::time::Instant;

use super::reporter::RecorderLimits;
use super::schedule::UploadSchedule;
use crate::continuous::{RecordingMetadata, ReplicationFrame, SegmentBuffer, now};
use crate::waiting::locked;

/// While uploads lag, a segment grows to this size before it is sealed. That limits the number of
/// open files.
const FULL_SEGMENT: u64 = 16 << 20;
const MAX_LATE_PERIODS: usize = 200;

/// The state that the threads of a recorder share.
#[derive(Debug)]
pub struct QueueState {
    /// The recording's state, as it will be stored with the open segment. Its segment count does
    /// not include that segment yet.
    pub head: RecordingMetadata,
    /// Whether the recorder may have lagged, and so timestamped writes late, since the time
    /// `head.through`.
    pub is_late: bool,
    /// The earliest time that can be restored from a base backup, once there is one.
    pub ready: Option<i64>,
    /// Whether the last upload succeeded.
    pub is_store_up: bool,
    /// The bytes appended since the caller last reset this counter for a new base backup.
    pub bytes_since_base: u64,
    /// The completed segments that await upload, each with the recording's state to store with it.
    pub(super) sealed: VecDeque<(SegmentBuffer, RecordingMetadata)>,
    /// The size of the open segment and of those that are not stored yet.
    pub(super) buffered: u64,
    pub(super) schedule: UploadSchedule,
    /// The segment that receives frames, or `None` once the queue is closed.
    open: Option<SegmentBuffer>,
}

impl QueueState {
    /// Whether frames can still be appended: the queue is open, and the chain has not ended.
    #[must_use]
    pub fn is_recording(&self) -> bool {
        self.open.is_some() && self.head.ended.is_empty()
    }

    pub(super) fn is_closed(&self) -> bool {
        self.open.is_none()
    }

    /// Whether a base backup whose earliest restorable time is `ready` can be restored yet. That
    /// requires an uploaded log segment from after that time.
    #[must_use]
    pub(crate) fn has_window(&self, ready: i64) -> bool {
        ready < self.schedule.through() && self.sealed.is_empty()
    }

    /// Appends a frame, and returns its time. `None` if the chain has ended.
    pub fn push(&mut self, shard: u32, offset: u64, bytes: &[u8]) -> Option<i64> {
        let time = self.push_keepalive(shard, offset, bytes)?;
        self.schedule.note_write(time);
        Some(time)
    }

    /// Like [`Self::push`], for a frame that changes no data, and so can wait for the next upload of an idle recorder.
    pub fn push_keepalive(&mut self, shard: u32, offset: u64, bytes: &[u8]) -> Option<i64> {
        let open = self.open.as_mut().filter(|_| self.head.ended.is_empty())?;
        let before = open.bytes();
        let time = now().max(self.head.last_frame.max(self.head.until) + 1);
        if let Err(error) = open.push(ReplicationFrame {
            shard,
            time,
            offset,
            bytes,
        }) {
            self.end(&format!("the recorder's disk failed: {error}"));
            return None;
        }
        self.head.last_frame = time;
        self.buffered += open.bytes() - before;
        self.bytes_since_base += bytes.len() as u64;
        Some(time)
    }

    /// Ends the current period in which the recorder lagged and timestamped writes late, if there
    /// is one. Above the limit on periods, the oldest two are merged, which can only mark more
    /// times as inexact.
    pub fn catch_up(&mut self) {
        if !std::mem::take(&mut self.is_late) || self.head.through <= 0 {
            return;
        }
        let periods = &mut self.head.late;
        match periods.last_mut() {
            Some(last) if last.1 >= self.head.through => last.1 = now(),
            _ => periods.push((self.head.through, now())),
        }
        if periods.len() > MAX_LATE_PERIODS {
            periods[0].0 = periods.remove(0).0;
        }
    }

    /// Ends the recording, unless it has ended already.
    pub fn end(&mut self, cause: &str) {
        if self.head.ended.is_empty() {
            cause.clone_into(&mut self.head.ended);
        }
    }

    fn replace_open(&mut self, next: Option<SegmentBuffer>) {
        if let Some(buffer) = std::mem::replace(&mut self.open, next) {
            self.head.segments += 1;
            self.schedule
                .note_upload(Instant::now(), &mut self.head, self.ready);
            if self.is_closed() {
                self.head.pause_milliseconds = 0;
            }
            self.sealed.push_back((buffer, self.head.clone()));
        }
    }
}

/// A bounded buffer of segments on local disk.
#[derive(Debug)]
pub struct SegmentQueue {
    settings: RecorderLimits,
    state: Mutex<QueueState>,
}

impl SegmentQueue {
    pub(super) fn new(
        settings: &RecorderLimits,
        head: RecordingMetadata,
        ready: Option<i64>,
    ) -> io::Result<Self> {
        let state = QueueState {
            is_late: head.segments > 0,
            head,
            ready,
            is_store_up: false,
            bytes_since_base: 0,
            sealed: VecDeque::new(),
            buffered: 0,
            schedule: UploadSchedule::new(settings),
            open: Some(SegmentBuffer::new(&settings.directory)?),
        };
        Ok(Self {
            settings: settings.clone(),
            state: Mutex::new(state),
        })
    }

    /// Locks the state.
    pub fn state(&self) -> MutexGuard<'_, QueueState> {
        locked(&self.state)
    }

    /// Appends the next bytes of a shard's stream. If the buffer is full, it drops them and ends
    /// the chain, because a log with a hole cannot be replayed.
    pub fn append(&self, shard: usize, bytes: &[u8]) {
        self.append_with(QueueState::push, shard, bytes);
    }

    /// Like [`Self::append`], for bytes that change no data.
    pub fn append_keepalive(&self, shard: usize, bytes: &[u8]) {
        self.append_with(QueueState::push_keepalive, shard, bytes);
    }

    fn append_with(
        &self,
        push: impl Fn(&mut QueueState, u32, u64, &[u8]) -> Option<i64>,
        shard: usize,
        bytes: &[u8],
    ) {
        let state = &mut *self.state();
        if state.buffered + bytes.len() as u64 > self.settings.buffer_bytes {
            state.end("the store was down or slow, and the buffer filled up");
        }
        let offset = state.head.cursors[shard].offset;
        if push(state, shard.try_into().unwrap_or(u32::MAX), offset, bytes).is_some() {
            state.head.cursors[shard].offset += bytes.len() as u64;
        }
    }

    /// Whether the buffer is below its limit, for a recorder that can wait for room.
    pub fn has_room(&self) -> bool {
        self.state().buffered < self.settings.buffer_bytes
    }

    /// Queues the open segment for upload, unless it is small and earlier segments are still
    /// waiting.
    pub fn seal(&self) {
        let state = &mut *self.state();
        let bytes = state.open.as_ref().map_or(0, SegmentBuffer::bytes);
        if state.is_recording() && (state.sealed.is_empty() || bytes >= FULL_SEGMENT) {
            match SegmentBuffer::new(&self.settings.directory) {
                Ok(next) => state.replace_open(Some(next)),
                Err(error) => state.end(&format!("the recorder's disk failed: {error}")),
            }
        }
    }

    /// Seals the open segment if an upload is due at this tick.
    pub(super) fn seal_if_due(&self) {
        let state = self.state();
        if state
            .schedule
            .is_due(Instant::now(), &state.head, state.ready)
        {
            drop(state);
            self.seal();
        }
    }

    /// Seals the open segment if it is large, so that a burst is uploaded before the buffer fills
    /// up.
    pub fn seal_if_full(&self) {
        if self
            .state()
            .open
            .as_ref()
            .is_some_and(|open| open.bytes() >= FULL_SEGMENT)
        {
            self.seal();
        }
    }

    /// Seals the last segment, and accepts no more frames.
    pub(super) fn close(&self) {
        self.state().replace_open(None);
    }
}
