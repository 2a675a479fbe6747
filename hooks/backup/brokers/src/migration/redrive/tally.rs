//! Counts the messages that shovels have taken from a queue.
//!
//! A shovel that has finished its batch is indistinguishable from one that was deleted, and it
//! counts messages that the target rejected toward its batch. Only the source queue's counts show
//! how many messages have moved.

use crate::migration::queues::Queue;

/// Whether the source queue's counts confirm that the batches so far have moved.
#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub(super) enum BatchOutcome {
    /// All messages of the batches have left the source queue.
    Complete,
    /// This many messages have not left the source queue.
    Short(u64),
    /// This many messages may not have left the source queue. Without acknowledgement statistics,
    /// new dead letters mask the messages that left.
    Unconfirmed(u64),
}

/// The source queue's counts before the first batch, and the number of messages expected to have
/// moved since. The counts are read only once, because the queue length and the acknowledgement
/// total lag by different amounts.
pub(super) struct MovedMessageCounter {
    messages: u64,
    acknowledged: u64,
    expected: u64,
}

impl MovedMessageCounter {
    pub(crate) fn starting_at(source: &Queue) -> Self {
        Self {
            messages: source.messages.unwrap_or(0),
            acknowledged: source.acknowledged.unwrap_or(0),
            expected: 0,
        }
    }

    pub(crate) fn add(&mut self, batch: u64) {
        self.expected += batch;
    }

    pub(crate) fn verdict(&self, source: &Queue) -> BatchOutcome {
        let shrinkage = source
            .messages
            .map_or(0, |left| self.messages.saturating_sub(left));
        // Count the acknowledgements since the first batch. The count is unknown if the total has
        // decreased, which happens when a node restart resets the statistics.
        let acknowledged = source
            .acknowledged
            .and_then(|total| total.checked_sub(self.acknowledged));
        let moved = shrinkage.max(acknowledged.unwrap_or(0));
        match (self.expected.saturating_sub(moved), acknowledged) {
            (0, _) => BatchOutcome::Complete,
            (missing, Some(_)) => BatchOutcome::Short(missing),
            (missing, None) => BatchOutcome::Unconfirmed(missing),
        }
    }
}
