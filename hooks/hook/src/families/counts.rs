//! Counts of stored data that must not shrink while a release is stopped.
//!
//! Clients still run between the count and the stop, and again before the comparison, so each count
//! also tracks how much they remove.

use std::time::Duration;

/// How many seconds clients may keep removing data between the last count and the stop.
const UNTIL_STOP: u64 = 120;
/// The assumed maximum number of items that one removal request deletes.
const USUAL_REACH: u64 = 10;

/// One count of stored items, such as keys or queues, read from a running server.
#[derive(Clone, Debug, Default)]
pub(crate) struct DataCount {
    /// The plural name of the counted items, with their location. It is the key under which a stop
    /// stores the count, so if it is reworded, the next start skips the comparison.
    pub name: String,
    pub value: u64,
    /// How many requests since the server's start may have lowered the value.
    pub removals: u64,
    /// An upper bound on the number of items that those requests have removed.
    pub most_removed: u64,
    pub uptime_seconds: u64,
}

impl DataCount {
    /// A count of items that only an administrator removes, so it needs no allowance for removals
    /// by clients.
    pub(crate) fn exact(name: String, value: u64) -> Self {
        Self {
            name,
            value,
            ..Self::default()
        }
    }

    /// A lower bound on the value at the stop, if clients keep removing items at their rate since
    /// the `earlier` reading or since the server's start.
    pub(crate) fn floor(&self, earlier: &Self, interval: Duration) -> u64 {
        let until_stop = |amount: u64, seconds: u64| amount * UNTIL_STOP / seconds.max(1);
        let recent = self.removals.saturating_sub(earlier.removals) * USUAL_REACH
            + earlier.value.saturating_sub(self.value);
        let margin = until_stop(recent, interval.as_secs())
            .max(until_stop(self.removals * USUAL_REACH, self.uptime_seconds));
        self.value.saturating_sub(margin)
    }

    /// Whether the server must have started with fewer than `floor` items, even allowing for all
    /// that clients may have removed since.
    pub(crate) fn is_below(&self, floor: u64) -> bool {
        self.value.saturating_add(self.most_removed) < floor
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_margin_follows_what_clients_remove() {
        let count = |value, removals, uptime_seconds| DataCount {
            value,
            removals,
            uptime_seconds,
            ..DataCount::default()
        };
        for (earlier, later, floor) in [
            ((1000, 0), (1000, 0, 60), 1000),
            ((900, 0), (1000, 0, 60), 1000),
            ((1000, 5), (1000, 5, 86_400), 1000),
            ((1000, 5), (1000, 5, 60), 900),
            ((1000, 5), (1000, 6, 86_400), 400),
            ((9000, 0), (8000, 1, 86_400), 0),
        ] {
            let (earlier, later) = (
                count(earlier.0, earlier.1, 0),
                count(later.0, later.1, later.2),
            );
            assert_eq!(later.floor(&earlier, Duration::from_secs(2)), floor);
        }
    }
}
