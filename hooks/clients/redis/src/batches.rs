//! How many keys go in one `MIGRATE`, during which their source answers nobody else.
//!
//! Keys count by their sizes, so that large ones are not sent by the hundred because small ones went quickly. How much of them a batch
//! has follows from how long the source took for the last ones.

use std::time::Duration;

/// How long the source shall be busy with a batch, beyond what the quickest one took.
const BUSY: Duration = Duration::from_millis(1);
/// What a key weighs beside its bytes: it takes about as long to send one more key as so many more bytes.
const KEY_BYTES: u64 = 1 << 10;
/// What a batch may weigh at first and at least, and at most. Lighter ones are hardly quicker, and each takes the way there and back.
const LEAST_BYTES: u64 = 64 << 10;
const MOST_BYTES: u64 = 1 << 20;

/// A key that is to be sent.
#[derive(Clone, Debug)]
pub(crate) struct Key {
    pub(crate) name: Vec<u8>,
    /// What it takes of the source's memory; 0 where that does not tell.
    pub(crate) bytes: u64,
}

/// What has been learned of one source and one target.
#[derive(Debug)]
pub(crate) struct Batches {
    /// What a batch may weigh, in bytes.
    most: u64,
    /// The shortest time that one took: the way to the target and back, which fewer keys would not shorten.
    quickest: Duration,
}

impl Default for Batches {
    fn default() -> Self {
        Self {
            most: LEAST_BYTES,
            quickest: Duration::MAX,
        }
    }
}

impl Batches {
    /// The next batch of some keys, at least one of them, and the rest.
    pub(crate) fn split<'a>(&self, keys: &'a [Key]) -> (&'a [Key], &'a [Key]) {
        let mut sum = 0;
        let fitting = keys.iter().take_while(|key| {
            let is_first = sum == 0;
            sum += key.bytes + KEY_BYTES;
            is_first || sum <= self.most
        });
        keys.split_at(fitting.count())
    }

    /// Whether a batch is one key that is too heavy, so that the source shall answer others before it.
    pub(crate) fn is_heavy(&self, batch: &[Key]) -> bool {
        weight(batch) > self.most
    }

    /// Has the next key go by itself.
    pub(crate) fn single_out(&mut self) {
        self.most = 0;
    }

    /// Takes note of how long the source was busy with a batch.
    pub(crate) fn learn(&mut self, batch: &[Key], took: Duration) {
        self.quickest = self.quickest.min(took);
        let busy = took.saturating_sub(self.quickest);
        if busy > BUSY {
            self.most /= 2;
        // A light batch says nothing of heavy ones.
        } else if busy < BUSY / 2 && weight(batch) > self.most / 2 {
            self.most *= 2;
        }
        self.most = self.most.clamp(LEAST_BYTES, MOST_BYTES);
    }
}

fn weight(batch: &[Key]) -> u64 {
    batch.iter().map(|key| key.bytes + KEY_BYTES).sum()
}

#[cfg(test)]
mod tests {
    use super::*;

    fn keys(number: usize, bytes: u64) -> Vec<Key> {
        let name = Vec::new();
        vec![Key { name, bytes }; number]
    }

    /// How many small keys a batch has after some, each of which took the way and a time for each key.
    fn settled(batches: &mut Batches, way: Duration, each: Duration) -> usize {
        let keys = keys(5_000, 0);
        for _ in 0..20 {
            let (batch, _) = batches.split(&keys);
            batches.learn(batch, way + each * u32::try_from(batch.len()).unwrap());
        }
        batches.split(&keys).0.len()
    }

    #[test]
    fn large_keys_go_by_themselves_however_quickly_small_ones_went() {
        let mut batches = Batches::default();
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
            let mut batches = Batches::default();
            assert_eq!(settled(&mut batches, way, BUSY / 300), 256);
            assert_eq!(settled(&mut batches, way, BUSY / 10), 64);
        }
    }

    #[test]
    fn a_key_that_is_singled_out_goes_by_itself() {
        let mut batches = Batches::default();
        batches.single_out();
        assert_eq!(batches.split(&keys(9, 0)).0.len(), 1);
    }
}
