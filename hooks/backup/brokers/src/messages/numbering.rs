//! Gives the restored messages of a queue consecutive offsets.
//!
//! RocketMQ's crash recovery drops a message whose offset the queue already has, and closes a gap
//! without moving the consumer offsets. Repeats and gaps occur after a queue was lost, or a master
//! was restored. All other queues keep their offsets.

use std::ops::Range;

use super::runs::ConsecutiveMessages;

/// Maps a run of consecutive messages from its recorded queue offsets to its restored ones.
#[derive(Clone, Debug, Hash)]
struct RunOffsetMapping {
    /// The commit log offset of the run's first message.
    position: u64,
    recorded: Range<u64>,
    /// The queue offset of the run's first message after the restore.
    restored: u64,
}

impl RunOffsetMapping {
    fn moved(&self, offset: u64) -> u64 {
        self.restored
            .saturating_add(offset.saturating_sub(self.recorded.start))
    }
}

/// Maps the recorded offsets of one queue to the restored offsets.
#[derive(Clone, Debug, Default, Hash)]
pub(super) struct QueueRenumbering(Vec<RunOffsetMapping>);

impl QueueRenumbering {
    /// Assigns consecutive offsets to `runs`, which must be neither deleted nor expired. If
    /// `has_history` is false, the commit log starts at offset 0, so every queue must start at 0
    /// too.
    pub(crate) fn of<'a>(
        runs: impl Iterator<Item = &'a ConsecutiveMessages>,
        has_history: bool,
    ) -> Self {
        let mut next = (!has_history).then_some(0);
        let place = |run: &ConsecutiveMessages| {
            let placement = RunOffsetMapping {
                position: run.first.position,
                recorded: run.offsets.clone(),
                restored: next.unwrap_or(run.offsets.start),
            };
            next = Some(placement.moved(run.offsets.end));
            placement
        };
        Self(runs.map(place).collect())
    }

    /// Leaves every message at its recorded offset.
    pub(crate) fn keep_offsets(&mut self) {
        for placement in &mut self.0 {
            placement.restored = placement.recorded.start;
        }
    }

    /// Whether any message is restored at a different offset than it was recorded at.
    pub(crate) fn is_changed(&self) -> bool {
        self.0.iter().any(|it| it.restored != it.recorded.start)
    }

    /// Whether two recorded messages have the same queue offset.
    pub(crate) fn has_overlap(&self) -> bool {
        let mut pairs = self.0.iter().zip(self.0.iter().skip(1));
        pairs.any(|(one, next)| next.recorded.start < one.recorded.end)
    }

    /// Returns the queue's next offset after the restore, or `None` if it has no messages.
    pub(crate) fn end(&self) -> Option<u64> {
        self.0.last().map(|it| it.moved(it.recorded.end))
    }

    /// Returns the restored queue offset of the message at commit log offset `position`, or `None`
    /// if the message precedes all restored runs.
    pub(crate) fn offset_of(&self, position: u64, offset: u64) -> Option<u64> {
        let placement = self.0.iter().rfind(|it| it.position <= position)?;
        Some(placement.moved(offset))
    }

    /// Translates a consumer's committed offset. If the offset falls into several runs, the
    /// earliest is used, so that the consumer skips no message.
    pub(crate) fn resume_at(&self, committed: u64) -> u64 {
        match self.0.iter().find(|it| committed <= it.recorded.end) {
            Some(placement) if self.is_changed() => placement.moved(committed),
            _ if self.is_changed() => self.end().unwrap_or(committed),
            _ => committed,
        }
    }
}
