//! What a Sentinel remembers of the master's progress. It exposes a volume that is outdated, such as a restored snapshot.

use std::collections::VecDeque;

use serde::{Deserialize, Serialize};

use super::history::{Age, Position};

/// The marker file. It holds the position, and its modification time is when the master was last seen.
pub const FILE: &str = "midships-master-seen";

/// How many seconds a position must be old before it counts. A current copy can lag by the period of its record, by the writes that a
/// power loss drops, and by the ten seconds for which a master counts a dead replica.
pub const LAG: u64 = 20;

/// By how many seconds two recorded times can differ although the data is the same.
pub const TIME_SLACK: u64 = 15;

/// What a Sentinel's pod learns from the pod of a healthy master.
#[derive(Clone, Copy, Debug)]
pub enum MasterProgress {
    /// It accepts writes, and has reached this position. Each replica that is in sync has the bit of its ordinal set.
    Writable(Position, u64),
    /// It rejects writes, or did not respond.
    Unchanged,
    /// It runs chart 0.7 or older, which has no positions.
    Unknown,
}

/// The content of [`FILE`].
#[derive(Clone, Copy, Debug, Default, Deserialize, Eq, PartialEq, Serialize)]
pub struct Sighting {
    /// When the master was last seen, and [`Witness::position`].
    pub age: Age,
    /// As [`Witness::holders`].
    pub holders: u64,
}

impl Sighting {
    /// Whether a member is known to have had more than it has now, so that its volume was restored or replaced.
    #[must_use]
    pub fn exposes(&self, member: usize, copy: Age) -> bool {
        self.holders >> member & 1 == 1 && !covers(copy, self.age)
    }
}

/// The positions that a Sentinel has seen.
#[derive(Clone, Debug, Default)]
pub struct Witness {
    /// The newest position after which the master accepted writes [`LAG`] seconds later.
    pub position: Option<Position>,
    /// The replicas that were in sync by then, and so have reached that position.
    pub holders: u64,
    recent: VecDeque<(u64, Position)>,
}

impl Witness {
    /// Continues from the recorded position.
    #[must_use]
    pub fn new(Sighting { age, holders }: Sighting) -> Self {
        Self {
            position: age.position,
            holders,
            recent: VecDeque::new(),
        }
    }

    /// Takes note of the master, at `seconds` of a monotonic clock.
    pub fn see(&mut self, seconds: u64, progress: MasterProgress) {
        match progress {
            MasterProgress::Writable(position, in_sync) => {
                self.position.get_or_insert_default();
                self.recent.push_back((seconds, position));
                while let Some((_, position)) =
                    self.recent.pop_front_if(|(then, _)| *then + LAG <= seconds)
                {
                    (self.position, self.holders) = (Some(position), in_sync);
                }
            }
            // The last writes before a replica was lost never reach it, however much time passes.
            MasterProgress::Unchanged => {}
            MasterProgress::Unknown => *self = Self::default(),
        }
    }
}

/// Whether a copy has all that a Sentinel has seen.
#[must_use]
pub fn covers(copy: Age, seen: Age) -> bool {
    match (copy.position, seen.position) {
        (Some(copy), Some(seen)) => copy >= seen,
        _ => copy.time + TIME_SLACK >= seen.time,
    }
}
