//! Backoff for unscheduled full copies. Each copy loads the servers, usually when they are busiest.

use std::time::Duration;

/// The first pause and the longest, in ticks. With the default tick, they are 15 seconds and 10 minutes.
const FIRST_PAUSE: u32 = 5;
const MAX_PAUSE: u32 = 200;

/// Converts a duration to microseconds, the unit of recorded times.
#[must_use]
pub fn microseconds(duration: Duration) -> i64 {
    duration.as_micros().try_into().unwrap_or(i64::MAX)
}

/// The backoff state, which is kept when one recording ends and the next starts. Times are Unix
/// microseconds.
#[derive(Debug)]
pub struct FullCopyBackoff {
    tick: Duration,
    pause: Duration,
    not_before: i64,
}

impl FullCopyBackoff {
    /// Creates a backoff that allows the first attempt immediately.
    #[must_use]
    pub fn new(tick: Duration) -> Self {
        Self {
            tick,
            pause: Duration::ZERO,
            not_before: i64::MIN,
        }
    }

    /// Records an attempt that ended at `time`, and doubles the pause. The pause resets once no
    /// attempt was needed for as long as the longest pause.
    pub fn note(&mut self, time: i64) {
        let (first, longest) = (self.tick * FIRST_PAUSE, self.tick * MAX_PAUSE);
        let was_calm = time.saturating_sub(self.not_before) > microseconds(longest);
        self.pause = if was_calm {
            first
        } else {
            longest.min(2 * self.pause)
        };
        self.not_before = time.saturating_add(microseconds(self.pause));
    }

    /// How long the next attempt has to wait, if at all.
    #[must_use]
    pub fn wait(&self, now: i64) -> Option<Duration> {
        let left = Duration::from_micros(self.not_before.saturating_sub(now).try_into().ok()?);
        // Do not wait if more than one pause is left, which means that the clock was set back.
        (left <= self.pause).then_some(left)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn constant_demand_gets_few_bases_and_calm_ends_the_backoff() {
        let mut pacing = FullCopyBackoff::new(Duration::from_secs(3));
        let mut granted = |seconds: std::ops::Range<i64>| -> Vec<_> {
            let mut take = |time| {
                pacing
                    .wait(time)
                    .is_none()
                    .then(|| pacing.note(time))
                    .is_some()
            };
            seconds.filter(|second| take(second * 1_000_000)).collect()
        };
        assert_eq!(
            granted(0..2_200),
            [0, 16, 47, 108, 229, 470, 951, 1_552, 2_153]
        );
        assert_eq!(granted(4_000..4_020), [4_000, 4_016]);
    }
}
