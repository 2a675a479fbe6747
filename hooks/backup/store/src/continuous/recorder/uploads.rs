//! Uploads the queued segments to the store, in order.

use std::thread::sleep;
use std::time::Duration;

use midships_engine::task::TaskHandle;

use super::writer::LogChainWriter;
use crate::Result;
use crate::continuous::{RecordingDirectory, RecordingMetadata, SegmentBuffer};
use crate::draft::BackupDestination;

const POLL: Duration = Duration::from_millis(20);
const RETRY: Duration = Duration::from_secs(1);

impl LogChainWriter<'_> {
    /// Uploads segments until the queue is closed and empty.
    pub fn upload(&self, control: &TaskHandle) {
        let mut destination = None;
        loop {
            let mut state = self.queue.state();
            let (next, is_closed) = (state.sealed.pop_front(), state.is_closed());
            drop(state);
            let Some((buffer, head)) = next else {
                if is_closed {
                    return;
                }
                sleep(POLL);
                continue;
            };
            let result = self.store(control, &mut destination, &buffer, &head);
            self.reporter.outcome("store", &result);
            let mut state = self.queue.state();
            state.is_store_up = result.is_ok();
            match result {
                Ok(true) => {
                    state.buffered -= buffer.bytes();
                    let recoverable = state
                        .ready
                        .filter(|ready| *ready <= head.through)
                        .map(|_| head.through);
                    drop(state);
                    let fence = recoverable.and(head.site.fence);
                    self.reporter.update(|status| {
                        status.recoverable = status.recoverable.max(recoverable);
                        status.handover.drained = fence.map(|fence| (fence, self.chain.clone()));
                    });
                }
                Ok(false) => return state.end("another recorder took over this recording"),
                Err(_) if is_closed && self.reporter.is_stopping() => return,
                Err(_) => {
                    state.sealed.push_front((buffer, head));
                    drop(state);
                    sleep(RETRY);
                }
            }
        }
    }

    /// Stores one segment. Returns `false` if another process has taken over the recording, which
    /// happens when a node is cut off from Kubernetes.
    fn store(
        &self,
        control: &TaskHandle,
        kept: &mut Option<BackupDestination>,
        buffer: &SegmentBuffer,
        head: &RecordingMetadata,
    ) -> Result<bool> {
        // A failure leaves `kept` empty, so the next attempt reopens the store with current
        // credentials.
        let destination = kept
            .take()
            .map_or_else(|| self.reporter.destination(), Ok)?;
        let (chain, number) = (
            RecordingDirectory::beside(&destination.store)?.chain(&self.chain),
            head.segments - 1,
        );
        let is_own = |stored: &RecordingMetadata| {
            stored.writer == head.writer
                || (stored.writer == self.predecessor && stored.segments == number)
        };
        let stored = chain.read_head_before(head)?;
        if !stored.as_ref().map_or(number == 0, is_own) {
            return Ok(false);
        }
        // Skip an upload that succeeded but lost its response, because the bucket may refuse a
        // second write.
        if stored.is_none_or(|stored| stored.segments < head.segments) {
            chain.append(control, &destination.encoding, buffer, head)?;
        }
        *kept = Some(destination);
        Ok(true)
    }
}
