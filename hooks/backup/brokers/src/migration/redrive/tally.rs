//! Counts the messages that shovels have taken from a queue.
//!
//! A shovel that has finished its batch leaves no more trace than one that was deleted, and it counts a message that the target
//! rejected toward its batch. Only the source queue shows what has moved.

use crate::migration::queues::Queue;

/// What the source shows of the batches so far.
#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub(super) enum Verdict {
    /// All their messages have left it.
    Complete,
    /// This many have not.
    Short(u64),
    /// This many may not have. Without a count of acknowledgements, new dead letters hide the ones that have left.
    Unconfirmed(u64),
}

/// The source before the first of several batches. Its two counts lag by different times, so it is read only once.
pub(super) struct Tally {
    messages: u64,
    acknowledged: u64,
    expected: u64,
}

impl Tally {
    pub fn starting_at(source: &Queue) -> Self {
        Self {
            messages: source.messages.unwrap_or(0),
            acknowledged: source.acknowledged.unwrap_or(0),
            expected: 0,
        }
    }

    pub fn add(&mut self, batch: u64) {
        self.expected += batch;
    }

    pub fn verdict(&self, source: &Queue) -> Verdict {
        let shrinkage = source
            .messages
            .map_or(0, |left| self.messages.saturating_sub(left));
        // The statistics start again when a node restarts.
        let acknowledged = source
            .acknowledged
            .and_then(|total| total.checked_sub(self.acknowledged));
        let moved = shrinkage.max(acknowledged.unwrap_or(0));
        match (self.expected.saturating_sub(moved), acknowledged) {
            (0, _) => Verdict::Complete,
            (missing, Some(_)) => Verdict::Short(missing),
            (missing, None) => Verdict::Unconfirmed(missing),
        }
    }
}
