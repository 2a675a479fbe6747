//! Counts the keys and memory that a restore will write to each master.

use std::collections::BTreeMap;

use midships_rdb::{KeyAttributes, ValueSummary, allocation};

/// Allowance for the difference between this clock and the servers'.
const CLOCK_SKEW_MILLISECONDS: i64 = 60_000;

/// The current time in Unix milliseconds.
pub(super) fn now() -> i64 {
    jiff::Timestamp::now().as_millisecond()
}

/// The bytes that a server needs in addition to names and values.
#[derive(Clone, Copy, Debug)]
pub(crate) struct MemoryOverhead {
    key: u64,
    entry: u64,
}

impl MemoryOverhead {
    pub(crate) fn of((product, version): (&str, &str)) -> Self {
        let mut numbers = version
            .split('.')
            .map(|number| number.parse().unwrap_or(0_u32));
        let line = (numbers.next().unwrap_or(0), numbers.next().unwrap_or(0));
        // Valkey 8.1 and Redis 8.2 or later need less memory per key. They embed the key name in
        // the value's object, and have denser hash tables.
        if line >= if product == "valkey" { (8, 1) } else { (8, 2) } {
            Self { key: 32, entry: 24 }
        } else {
            // Older versions need a 32-byte hash table entry and its share of the buckets. A key
            // also has an object header.
            Self { key: 58, entry: 42 }
        }
    }

    pub(crate) fn memory(self, name: &[u8], key: &KeyAttributes, value: &ValueSummary) -> u64 {
        let expiry = u64::from(key.expiry.is_some()) * self.entry.max(32);
        self.key
            + allocation(name.len() as u64)
            + value.memory
            + expiry
            + value.entries * self.entry
    }
}

#[derive(Clone, Debug, Default)]
pub(super) struct MasterKeyTotals {
    /// The estimated memory of the keys, in bytes.
    pub memory: u64,
    /// The length of the largest value that is sent in one piece.
    pub buffered: u64,
    /// Key counts by database, and by a time before which none of the keys expires.
    counts: BTreeMap<(u64, i64), u64>,
}

impl MasterKeyTotals {
    /// The number of keys that each database must have now.
    pub(crate) fn expected(&self) -> BTreeMap<u64, u64> {
        let (mut expected, horizon) = (BTreeMap::new(), now() + CLOCK_SKEW_MILLISECONDS);
        for (&(database, until), &count) in &self.counts {
            *expected.entry(database).or_default() += if until > horizon { count } else { 0 };
        }
        expected
    }
}

#[derive(Clone, Debug)]
pub(super) struct RestoreTotals {
    /// Keys that expired before this time are skipped.
    pub began: i64,
    pub live: u64,
    pub expired: u64,
    /// The totals of each master of the target.
    pub shares: Vec<MasterKeyTotals>,
}

impl RestoreTotals {
    pub(crate) fn new(masters: usize) -> Self {
        Self {
            began: now(),
            live: 0,
            expired: 0,
            shares: vec![MasterKeyTotals::default(); masters],
        }
    }

    /// Counts a key that has not expired.
    pub(crate) fn add(
        &mut self,
        master: usize,
        key: &KeyAttributes,
        value: &ValueSummary,
        memory: u64,
    ) {
        let until = match key.expiry.into_iter().chain(value.field_expiry).min() {
            // Round the TTL down to a power of two, which bounds the number of entries in `counts`.
            Some(expiry) => self.began + (1 << expiry.saturating_sub(self.began).max(1).ilog2()),
            None => i64::MAX,
        };
        let share = &mut self.shares[master];
        *share.counts.entry((key.database, until)).or_default() += 1;
        share.memory += memory;
        self.live += 1;
    }

    /// Scales the estimates by the ratio of measured to estimated memory on the server that wrote the file.
    pub(crate) fn calibrate(&mut self, measured: u64, estimated: u64) {
        for share in &mut self.shares {
            let scaled =
                u128::from(share.memory) * u128::from(measured) / u128::from(estimated.max(1));
            share.memory = scaled.try_into().unwrap_or(share.memory);
        }
    }

    pub(crate) fn merge(&mut self, other: Self) {
        self.live += other.live;
        self.expired += other.expired;
        for (share, other) in self.shares.iter_mut().zip(other.shares) {
            share.memory += other.memory;
            for (group, count) in other.counts {
                *share.counts.entry(group).or_default() += count;
            }
        }
    }
}
