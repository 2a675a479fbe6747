//! Sizes the batches of keys for `MIGRATE`, which blocks the source for all other clients.
//!
//! A batch is limited by bytes and not by key count, so that fast batches of small keys do not lead
//! to a batch of hundreds of large keys. The limit adapts to how long recent batches took.

use std::time::Duration;

/// The target for how long one `MIGRATE` batch blocks the source master, in addition to the
/// duration of the fastest batch so far.
const BUSY: Duration = Duration::from_millis(1);
/// The fixed cost of a key, in bytes: one more key takes about as long to send as this much data.
const KEY_BYTES: u64 = 1 << 10;
/// The bounds of the batch limit, which starts at the lower one. Smaller batches are hardly faster,
/// and each costs a round trip.
const LEAST_BYTES: u64 = 64 << 10;
const MOST_BYTES: u64 = 1 << 20;

/// A key to migrate.
#[derive(Clone, Debug)]
pub(crate) struct KeyToMigrate {
    pub(crate) name: Vec<u8>,
    /// Its memory usage on the source, or 0 if unknown.
    pub(crate) bytes: u64,
}

/// The adaptive batch limit for one source and one target.
#[derive(Debug)]
pub(crate) struct BatchLimit {
    /// The current size limit of a batch in bytes, which includes a fixed cost for each key.
    most: u64,
    /// The duration of the fastest batch. It approximates the round trip to the target, which
    /// smaller batches cannot shorten.
    quickest: Duration,
}

impl Default for BatchLimit {
    fn default() -> Self {
        Self {
            most: LEAST_BYTES,
            quickest: Duration::MAX,
        }
    }
}

impl BatchLimit {
    /// Splits `keys` into the next batch, which has at least one key, and the rest.
    pub(crate) fn split<'a>(
        &self,
        keys: &'a [KeyToMigrate],
    ) -> (&'a [KeyToMigrate], &'a [KeyToMigrate]) {
        let mut sum = 0;
        let fitting = keys.iter().take_while(|key| {
            let is_first = sum == 0;
            sum += key.bytes + KEY_BYTES;
            is_first || sum <= self.most
        });
        keys.split_at(fitting.count())
    }

    /// Whether a batch is a single key that exceeds the size limit. Such a batch blocks the source
    /// master for long, so the master should get time to serve its clients first.
    pub(crate) fn is_heavy(&self, batch: &[KeyToMigrate]) -> bool {
        weight(batch) > self.most
    }

    /// Limits the next batch to a single key.
    pub(crate) fn limit_to_one_key(&mut self) {
        self.most = 0;
    }

    /// Adjusts the limit to how long a batch blocked the source.
    pub(crate) fn adjust(&mut self, batch: &[KeyToMigrate], took: Duration) {
        self.quickest = self.quickest.min(took);
        let busy = took.saturating_sub(self.quickest);
        if busy > BUSY {
            self.most /= 2;
        // Double the limit only if the batch was fast and used more than half of the limit. A small
        // batch that was fast does not show that a larger batch would be fast too.
        } else if busy < BUSY / 2 && weight(batch) > self.most / 2 {
            self.most *= 2;
        }
        self.most = self.most.clamp(LEAST_BYTES, MOST_BYTES);
    }
}

fn weight(batch: &[KeyToMigrate]) -> u64 {
    batch.iter().map(|key| key.bytes + KEY_BYTES).sum()
}

#[cfg(test)]
mod tests {
    use super::*;

    fn keys(number: usize, bytes: u64) -> Vec<KeyToMigrate> {
        let name = Vec::new();
        vec![KeyToMigrate { name, bytes }; number]
    }

    /// The number of small keys per batch after several batches, each of which took a round trip
    /// plus a fixed time per key.
    fn settled(batches: &mut BatchLimit, way: Duration, each: Duration) -> usize {
        let keys = keys(5_000, 0);
        for _ in 0..20 {
            let (batch, _) = batches.split(&keys);
            batches.adjust(batch, way + each * u32::try_from(batch.len()).unwrap());
        }
        batches.split(&keys).0.len()
    }

    #[test]
    fn large_keys_go_by_themselves_however_quickly_small_ones_went() {
        let mut batches = BatchLimit::default();
        assert_eq!(settled(&mut batches, BUSY / 10, Duration::ZERO), 1_024);
        let mixed = [keys(3, 100), keys(100, 5 << 20)].concat();
        let (small, large) = batches.split(&mixed);
        assert_eq!((small.len(), batches.is_heavy(small)), (3, false));
        let (first, _) = batches.split(large);
        assert_eq!((first.len(), batches.is_heavy(first)), (1, true));
    }

    #[test]
    fn batches_follow_how_busy_the_source_is_and_not_how_far_the_target_is() {
        for way in [BUSY / 10, BUSY * 5] {
            let mut batches = BatchLimit::default();
            assert_eq!(settled(&mut batches, way, BUSY / 300), 256);
            assert_eq!(settled(&mut batches, way, BUSY / 10), 64);
        }
    }

    #[test]
    fn a_key_that_is_singled_out_goes_by_itself() {
        let mut batches = BatchLimit::default();
        batches.limit_to_one_key();
        assert_eq!(batches.split(&keys(9, 0)).0.len(), 1);
    }
}
