//! Gives the restored messages of a queue consecutive offsets.
//!
//! Crash recovery drops a message whose offset the queue has already, and closes a gap without moving the consumers. A log has both after
//! a lost queue, or after the restore of a master. Any other queue keeps its offsets.

use std::ops::Range;

use super::runs::Run;

/// Where a run is restored.
#[derive(Clone, Debug, Hash)]
struct Placement {
    /// The commit log offset of its first message.
    position: u64,
    recorded: Range<u64>,
    /// The new offset of its first message.
    restored: u64,
}

impl Placement {
    fn moved(&self, offset: u64) -> u64 {
        self.restored
            .saturating_add(offset.saturating_sub(self.recorded.start))
    }
}

/// The restored runs of one queue.
#[derive(Clone, Debug, Default, Hash)]
pub(super) struct Numbering(Vec<Placement>);

impl Numbering {
    /// Places the runs that are neither deleted nor expired. If `has_history` is false, the log starts at 0, and so must every queue.
    pub fn of<'a>(runs: impl Iterator<Item = &'a Run>, has_history: bool) -> Self {
        let mut next = (!has_history).then_some(0);
        let place = |run: &Run| {
            let placement = Placement {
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
    pub fn keep_offsets(&mut self) {
        for placement in &mut self.0 {
            placement.restored = placement.recorded.start;
        }
    }

    /// Whether a message gets another offset.
    pub fn is_changed(&self) -> bool {
        self.0.iter().any(|it| it.restored != it.recorded.start)
    }

    /// Whether two recorded messages compete for an offset.
    pub fn has_overlap(&self) -> bool {
        let mut pairs = self.0.iter().zip(self.0.iter().skip(1));
        pairs.any(|(one, next)| next.recorded.start < one.recorded.end)
    }

    /// The next offset, if the queue has a message.
    pub fn end(&self) -> Option<u64> {
        self.0.last().map(|it| it.moved(it.recorded.end))
    }

    /// The new offset of the message at a commit log `position`, unless it precedes all restored runs.
    pub fn offset_of(&self, position: u64, offset: u64) -> Option<u64> {
        let placement = self.0.iter().rfind(|it| it.position <= position)?;
        Some(placement.moved(offset))
    }

    /// Where a consumer continues. If its offset fits several runs, it takes the earliest, so that it skips nothing.
    pub fn resume_at(&self, committed: u64) -> u64 {
        match self.0.iter().find(|it| committed <= it.recorded.end) {
            Some(placement) if self.is_changed() => placement.moved(committed),
            _ if self.is_changed() => self.end().unwrap_or(committed),
            _ => committed,
        }
    }
}
