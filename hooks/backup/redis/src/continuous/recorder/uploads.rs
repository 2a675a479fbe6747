//! Moves the queue into the store, in order.

use std::thread::sleep;
use std::time::Duration;

use midships_backup::Result;
use midships_backup::continuous::{Archive, Buffer, Head};
use midships_backup::draft::Destination;
use midships_engine::task::Control;

use super::queue::Queue;
use super::site::Reporter;

const POLL: Duration = Duration::from_millis(20);
const RETRY: Duration = Duration::from_secs(1);

pub(super) struct Uploads<'a> {
    pub reporter: &'a Reporter<'a>,
    pub queue: &'a Queue<'a>,
    pub chain: &'a str,
    /// The process whose chain this one continues.
    pub predecessor: &'a str,
}

impl Uploads<'_> {
    /// Returns when the queue is closed and empty.
    pub fn run(&self, control: &Control) {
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
                    let fence = recoverable.and(head.site().fence);
                    self.reporter.update(|status| {
                        status.recoverable = status.recoverable.max(recoverable);
                        status.drained = fence.map(|fence| (fence, self.chain.to_owned()));
                    });
                }
                Ok(false) => return state.end("another recorder took over this recording"),
                Err(_) if is_closed && self.reporter.site.is_stopping() => return,
                Err(_) => {
                    state.sealed.push_front((buffer, head));
                    drop(state);
                    sleep(RETRY);
                }
            }
        }
    }

    /// Returns `false` if another process writes the chain, which happens when a node is cut off from Kubernetes.
    fn store(
        &self,
        control: &Control,
        kept: &mut Option<Destination>,
        buffer: &Buffer,
        head: &Head,
    ) -> Result<bool> {
        // After a failure it is opened again, with the current credentials.
        let destination = kept
            .take()
            .map_or_else(|| self.reporter.destination(), Ok)?;
        let (chain, number) = (
            Archive::beside(&destination.store)?.chain(self.chain),
            head.segments - 1,
        );
        let is_own = |stored: Head| {
            stored.writer == head.writer
                || (stored.writer == self.predecessor && stored.segments == number)
        };
        if !chain.read_head()?.map_or(number == 0, is_own) {
            return Ok(false);
        }
        chain.write_segment(control, &destination.encoding, number, buffer)?;
        chain.write_head(head)?;
        *kept = Some(destination);
        Ok(true)
    }
}
