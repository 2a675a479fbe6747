//! What a Sentinel remembers of the master's progress. It exposes a volume that is outdated, such as a restored snapshot.

use std::collections::VecDeque;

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
    /// It accepts writes, and has reached this position.
    Writable(Position),
    /// It rejects writes, or did not respond.
    Unchanged,
    /// It runs chart 0.7 or older, which has no positions.
    Unknown,
}

/// The positions that a Sentinel has seen.
#[derive(Clone, Debug, Default)]
pub struct Witness {
    /// The newest position that is [`LAG`] seconds old.
    pub position: Option<Position>,
    recent: VecDeque<(u64, Position)>,
}

impl Witness {
    /// Continues from the recorded position.
    #[must_use]
    pub fn new(position: Option<Position>) -> Self {
        Self { position, recent: VecDeque::new() }
    }

    /// Takes note of the master, at `seconds` of a monotonic clock.
    pub fn see(&mut self, seconds: u64, progress: MasterProgress) {
        match progress {
            MasterProgress::Writable(position) => {
                self.position.get_or_insert_default();
                self.recent.push_back((seconds, position));
            }
            MasterProgress::Unchanged => {}
            MasterProgress::Unknown => *self = Self::default(),
        }
        while let Some((_, position)) = self.recent.pop_front_if(|(then, _)| *then + LAG <= seconds) {
            self.position = Some(position);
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
