//! The part of a chain that is not in the store yet.

use std::collections::VecDeque;
use std::io;
use std::sync::{Mutex, MutexGuard};

use midships_backup::continuous::{Buffer, Frame, Head, now};

use super::site::Settings;
use crate::threads::locked;

/// While the store is behind, segments grow to this size, which bounds the number of open files.
const FULL_SEGMENT: u64 = 16 << 20;

pub(super) struct State {
    /// The head that the open segment will have, except that it does not count that segment yet.
    pub head: Head,
    /// Whether writes may have arrived late since `head.through`.
    pub is_late: bool,
    /// The earliest time that a base allows.
    pub ready: Option<i64>,
    /// Whether the last upload succeeded.
    pub is_store_up: bool,
    pub bytes_since_base: u64,
    /// The segments that wait, with the head that follows each.
    pub sealed: VecDeque<(Buffer, Head)>,
    /// The size of the open segment and of those that are not stored yet.
    pub buffered: u64,
    /// `None` after the last segment.
    open: Option<Buffer>,
}

impl State {
    /// Whether the taps may still append.
    pub fn is_recording(&self) -> bool {
        self.open.is_some() && self.head.ended.is_empty()
    }

    pub fn is_closed(&self) -> bool {
        self.open.is_none()
    }

    /// Ends the chain, unless it has ended already.
    pub fn end(&mut self, cause: &str) {
        if self.head.ended.is_empty() {
            cause.clone_into(&mut self.head.ended);
        }
    }

    fn replace_open(&mut self, next: Option<Buffer>) {
        if let Some(buffer) = std::mem::replace(&mut self.open, next) {
            self.head.segments += 1;
            self.sealed.push_back((buffer, self.head.clone()));
        }
    }
}

pub(super) struct Queue<'a> {
    settings: &'a Settings,
    state: Mutex<State>,
}

impl<'a> Queue<'a> {
    pub fn new(settings: &'a Settings, head: Head, ready: Option<i64>) -> io::Result<Self> {
        let state = State {
            is_late: head.segments > 0,
            head,
            ready,
            is_store_up: false,
            bytes_since_base: 0,
            sealed: VecDeque::new(),
            buffered: 0,
            open: Some(Buffer::new(&settings.directory)?),
        };
        Ok(Self {
            settings,
            state: Mutex::new(state),
        })
    }

    pub fn state(&self) -> MutexGuard<'_, State> {
        locked(&self.state)
    }

    /// Appends the next bytes of a shard's stream, or ends the chain if there is no room.
    pub fn append(&self, shard: usize, bytes: &[u8]) {
        let state = &mut *self.state();
        if state.buffered + bytes.len() as u64 > self.settings.buffer_bytes {
            state.end("the store was down or slow, and the buffer filled up");
        }
        let Some(open) = state.open.as_mut().filter(|_| state.head.ended.is_empty()) else {
            return;
        };
        let (before, head) = (open.bytes(), &mut state.head);
        let time = now().max(head.last_frame.max(head.until) + 1);
        let frame = Frame {
            shard: shard.try_into().unwrap_or(u32::MAX),
            time,
            offset: head.cursors[shard].offset,
            bytes,
        };
        if let Err(error) = open.push(frame) {
            return state.end(&format!("the recorder's disk failed: {error}"));
        }
        head.last_frame = time;
        head.cursors[shard].offset += bytes.len() as u64;
        state.buffered += open.bytes() - before;
        state.bytes_since_base += bytes.len() as u64;
    }

    /// Passes the open segment on, unless earlier ones still wait and it is small.
    pub fn seal(&self) {
        let state = &mut *self.state();
        let bytes = state.open.as_ref().map_or(0, Buffer::bytes);
        if state.is_recording() && (state.sealed.is_empty() || bytes >= FULL_SEGMENT) {
            match Buffer::new(&self.settings.directory) {
                Ok(next) => state.replace_open(Some(next)),
                Err(error) => state.end(&format!("the recorder's disk failed: {error}")),
            }
        }
    }

    /// Passes the open segment on if it is large, so that a burst is uploaded before the buffer fills up.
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

    /// Passes the last segment on.
    pub fn close(&self) {
        self.state().replace_open(None);
    }
}
