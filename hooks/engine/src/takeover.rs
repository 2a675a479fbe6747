//! Decides when the run that holds the lease counts as idle, so that a newer run may take over.
//!
//! Normally the holder notices its successor and releases the lease. Older versions of the program
//! do not, so the successor watches their journal and revokes the lease.

use crate::journal::Journal;
use crate::step::{Moment, Progress};
use crate::world::RunnerIo;

/// How long a run must make no change to count as idle. Longer than the interval between progress
/// notes.
const IDLE_MILLISECONDS: u64 = 6_000;

/// The extra time before a run counts as idle if its plan has stopped servers that it still has to
/// start again. The wait is limited, because the servers may be unable to start without the newer
/// run's changes.
pub(crate) const HOLDING_MILLISECONDS: u64 = 300_000;

/// Whether a lease holder that has changed nothing since `idle_since` should give up the lease now.
pub(crate) fn should_yield<W: RunnerIo>(world: &mut W, idle_since: Moment) -> bool {
    world.now().saturating_sub(idle_since) >= IDLE_MILLISECONDS && world.has_successor()
}

/// The lease holder's position in the journal. If it stays the same, the holder is idle.
#[derive(Debug, PartialEq)]
struct JournalPosition {
    /// When the last event was recorded or the last plan closed.
    last_change: Option<Moment>,
    progress: Option<Progress>,
}

impl JournalPosition {
    /// Reads the lease holder's position from the journal. Returns `None` if a plan is open and its
    /// current step has not reported that it is waiting.
    fn of(journal: &Journal) -> Option<Self> {
        let Some(open) = journal.open() else {
            return Some(Self {
                last_change: journal.history().last().map(|plan| plan.ended),
                progress: None,
            });
        };
        let last_change = open.entries.last().map(|entry| entry.moment);
        let note = journal
            .note()
            .filter(|note| Some(note.moment) >= last_change)?;
        Some(Self {
            last_change,
            progress: note.progress.filter(|progress| progress.unit != "seconds"),
        })
    }
}

/// Follows another run's progress through the journal.
#[derive(Debug, Default)]
pub(crate) struct LeaseHolderWatcher {
    last: Option<(JournalPosition, Moment)>,
}

impl LeaseHolderWatcher {
    /// Reads the journal and returns whether the lease holder has stopped making progress.
    pub(crate) fn is_idle<W: RunnerIo>(&mut self, world: &mut W) -> bool {
        let stored = world.read_journal().ok();
        let position =
            stored.and_then(|stored| JournalPosition::of(&Journal::verify(&stored).ok()?));
        let now = world.now();
        match (&self.last, position) {
            (Some((known, since)), Some(position)) if *known == position => {
                now.saturating_sub(*since) >= IDLE_MILLISECONDS
            }
            (_, position) => {
                self.last = position.map(|position| (position, now));
                false
            }
        }
    }
}
