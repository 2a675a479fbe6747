//! A rate-limited `SCAN` over all masters.

use std::collections::VecDeque;
use std::time::Duration;

use midships_answers::Problem;
use tokio::time::Instant;

use crate::ask::{QuerySession, QueryTransport};
use crate::bytes::Bytes;
use crate::landscape::KeyspaceServer;
use crate::query::Query;
use crate::reading::{bytes, count, list, read};

/// The number of batches per second. Each batch keeps a server busy for well under a millisecond.
const PORTIONS_PER_SECOND: u32 = 20;
/// The maximum number of keys per batch.
const MOST_AT_ONCE: u32 = 1_000;
/// The number of `SCAN` batches that are allowed beyond what a master's key count suggests. They
/// are needed because a master's hash table is sparse while it grows or shrinks.
const MORE_PORTIONS: u64 = 1_000;

/// The rate limit of a scan, in keys per second across all masters.
#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub struct ScanRateLimit(u32);

impl ScanRateLimit {
    /// Creates a rate limit of at least one key per second.
    #[must_use]
    pub fn of(keys_per_second: u32) -> Self {
        Self(keys_per_second.max(1))
    }

    /// The number of keys per batch.
    fn batch_size(self) -> u32 {
        (self.0 / PORTIONS_PER_SECOND).clamp(1, MOST_AT_ONCE)
    }

    /// How long scanning `keys` keys takes at this rate.
    fn time(self, keys: u64) -> Duration {
        Duration::from_millis(keys.saturating_mul(1_000) / u64::from(self.0))
    }
}

/// The progress of a scan.
#[derive(Clone, Copy, Debug, Default, Eq, PartialEq, serde::Serialize)]
#[serde(rename_all = "camelCase")]
pub struct ScanProgress {
    /// The approximate number of keys scanned.
    pub keys: u64,
    /// The total number of keys.
    pub of: u64,
}

/// Where a scan continues. Its text is `0` for the start, and otherwise `CURSOR-SCANNED-ADDRESS`.
#[derive(Clone, Debug, Default, Eq, PartialEq)]
pub struct ScanPosition {
    /// The master to continue with. It only selects among the discovered masters, and is never contacted.
    master: String,
    cursor: u64,
    looked: u64,
}

impl ScanPosition {
    /// Parses the text of a position.
    #[must_use]
    pub fn of(text: &str) -> Option<Self> {
        if text == "0" {
            return Some(Self::default());
        }
        let mut parts = text.splitn(3, '-');
        Some(Self {
            cursor: parts.next()?.parse().ok()?,
            looked: parts.next()?.parse().ok()?,
            master: parts.next().filter(|master| !master.is_empty())?.to_owned(),
        })
    }
}

/// A callback that receives the progress of a scan.
pub type ProgressCallback<'a> = &'a dyn Fn(ScanProgress);

/// One batch of keys from one master.
pub(crate) struct KeyBatch {
    pub(crate) place: KeyspaceServer,
    pub(crate) keys: Vec<Bytes>,
}

/// The scan state of one master.
struct MasterCursor {
    place: KeyspaceServer,
    cursor: u64,
    /// Its total number of keys.
    keys: u64,
    /// The number of keys scanned so far.
    looked: u64,
    /// The maximum number of keys to scan.
    quota: u64,
    portions_left: u64,
}

/// A scan over the keys of all masters.
pub(crate) struct KeyspaceScan<'a, S> {
    asking: &'a QuerySession<'a, S>,
    watching: ProgressCallback<'a>,
    pattern: Option<Bytes>,
    rate: ScanRateLimit,
    begun: Instant,
    /// The number of keys scanned so far, as counted for the rate limit.
    paid: u64,
    ahead: VecDeque<MasterCursor>,
    looked: ScanProgress,
    problems: Vec<Problem>,
}

impl<'a, S: QueryTransport> KeyspaceScan<'a, S> {
    /// Starts a scan by fetching each master's key count. A `quota` limits the approximate total,
    /// and is split in proportion to those counts.
    pub(crate) async fn begin(
        asking: &'a QuerySession<'a, S>,
        places: Vec<KeyspaceServer>,
        pattern: Option<Bytes>,
        rate: ScanRateLimit,
        quota: Option<u64>,
        watching: ProgressCallback<'a>,
    ) -> Self {
        let questions: Vec<_> = places
            .iter()
            .map(|place| (place.reached.clone(), vec![Query::Keys]))
            .collect();
        let mut ahead = VecDeque::new();
        let mut problems = Vec::new();
        for (place, answers) in places.into_iter().zip(asking.all(&questions).await) {
            let keys = answers
                .and_then(|mut answers| read(&place.address, answers.pop(), "a key count", count));
            match keys {
                Ok(keys) => ahead.push_back(MasterCursor {
                    place,
                    cursor: 0,
                    keys,
                    looked: 0,
                    quota: u64::MAX,
                    portions_left: keys / u64::from(rate.batch_size()) * 2 + MORE_PORTIONS,
                }),
                Err(problem) => problems.push(problem),
            }
        }
        let of: u64 = ahead.iter().map(|master| master.keys).sum();
        if let Some(quota) = quota {
            for master in &mut ahead {
                master.quota = share(quota, master.keys, of);
            }
        }
        Self {
            asking,
            watching,
            pattern,
            rate,
            begun: Instant::now(),
            paid: 0,
            ahead,
            looked: ScanProgress { keys: 0, of },
            problems,
        }
    }

    /// Skips what an earlier scan over the same masters has covered.
    pub(crate) fn resume(&mut self, from: &ScanPosition) {
        if from.master.is_empty() {
            return;
        }
        while let Some(master) = self.ahead.front_mut() {
            if master.place.address == from.master {
                (master.cursor, master.looked) = (from.cursor, from.looked.min(master.keys));
                self.looked.keys += master.looked;
                return;
            }
            self.looked.keys += master.keys;
            self.ahead.pop_front();
        }
        // A cursor is valid only on the server that returned it.
        let why = "is no longer an available master; start the search again";
        self.problems.push(Problem::new(&from.master, why));
    }

    /// The text of the [`ScanPosition`] of the next batch, or `None` if the scan is over.
    pub(crate) fn position(&self) -> Option<String> {
        let MasterCursor {
            place,
            cursor,
            looked,
            ..
        } = self.ahead.front()?;
        Some(format!("{cursor}-{looked}-{}", place.address))
    }

    /// The next batch of matching keys, which may be empty. Returns `None` when the scan is over.
    pub(crate) async fn next(&mut self) -> Option<KeyBatch> {
        loop {
            let master = self.ahead.front_mut()?;
            if master.looked >= master.quota || master.portions_left == 0 {
                if master.portions_left == 0 {
                    let why = "keeps returning more keys; the scan was stopped and is incomplete";
                    self.problems.push(Problem::new(&master.place.address, why));
                }
                self.ahead.pop_front();
                continue;
            }
            tokio::time::sleep_until(self.begun + self.rate.time(self.paid)).await;
            let left = u32::try_from(master.quota - master.looked).unwrap_or(u32::MAX);
            let count = self.rate.batch_size().min(left);
            let (place, before) = (master.place.clone(), master.looked);
            match scan(self.asking, master, self.pattern.clone(), count).await {
                Ok(keys) => {
                    self.paid += u64::from(count);
                    self.looked.keys += master.looked - before;
                    (self.watching)(self.looked);
                    if master.cursor == 0 {
                        self.ahead.pop_front();
                    }
                    return Some(KeyBatch { place, keys });
                }
                Err(problem) => {
                    self.problems.push(problem);
                    self.ahead.pop_front();
                }
            }
        }
    }

    /// The final progress, and the problems that occurred.
    pub(crate) fn end(self) -> (ScanProgress, Vec<Problem>) {
        (self.looked, self.problems)
    }
}

/// The number of keys to scan on one master: its share of `quota`, in proportion to its `keys` out
/// of all `of` keys, and at least 1.
fn share(quota: u64, keys: u64, of: u64) -> u64 {
    let share = u128::from(quota) * u128::from(keys) / u128::from(of.max(1));
    u64::try_from(share).unwrap_or(u64::MAX).max(1)
}

async fn scan<S: QueryTransport>(
    asking: &QuerySession<'_, S>,
    master: &mut MasterCursor,
    pattern: Option<Bytes>,
    portion: u32,
) -> Result<Vec<Bytes>, Problem> {
    let query = Query::Scan {
        cursor: master.cursor,
        pattern,
        count: portion,
    };
    let mut answers = asking.one(&master.place.reached, &[query]).await?;
    let (cursor, keys) = read(
        &master.place.address,
        answers.pop(),
        "SCAN output",
        |value| {
            let [cursor, keys] = list(value)? else {
                return None;
            };
            let keys: Option<Vec<Bytes>> = list(keys)?.iter().map(bytes).collect();
            // Parse the cursor as a `u64`, because Redis returns it as a string and uses all 64
            // bits.
            let cursor = String::from_utf8(bytes(cursor)?.0).ok()?.parse().ok()?;
            Some((cursor, keys?))
        },
    )?;
    master.cursor = cursor;
    master.portions_left -= 1;
    let looked = master.looked.saturating_add(portion.into());
    // Cursor 0 means that the scan of this master is complete, so count all its keys as scanned,
    // whatever the running estimate says.
    master.looked = if cursor == 0 {
        master.keys
    } else {
        looked.min(master.keys)
    };
    Ok(keys)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_rate_is_kept_in_portions() {
        assert_eq!(ScanRateLimit::of(10_000).batch_size(), 500);
        assert_eq!(
            ScanRateLimit::of(10_000).time(500),
            Duration::from_millis(50)
        );
        assert_eq!(ScanRateLimit::of(1_000_000).batch_size(), 1_000);
        assert_eq!(
            ScanRateLimit::of(1_000_000).time(1_000),
            Duration::from_millis(1)
        );
        assert_eq!(ScanRateLimit::of(0).batch_size(), 1);
        assert_eq!(ScanRateLimit::of(0).time(3), Duration::from_secs(3));
    }

    #[test]
    fn each_master_has_its_part_of_a_sample() {
        assert_eq!(share(100, 900, 1_000), 90);
        assert_eq!(share(100, 1, 1_000), 1);
        assert_eq!(share(u64::MAX, u64::MAX, u64::MAX), u64::MAX);
        assert_eq!(share(100, 0, 0), 1);
    }
}
