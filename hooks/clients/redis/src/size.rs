//! Measures how much data a server has, and detects whether another copy of that data, such as a
//! backup, has lost part of it.

use crate::information::InfoFields;

const MEBIBYTE: u64 = 1 << 20;

/// The amount of data in one copy of a Redis data set.
#[derive(Clone, Copy, Debug, Default, Eq, PartialEq)]
pub struct DataSetSize {
    /// The number of keys.
    pub keys: u64,
    /// The number of keys without an expiry, if known.
    pub permanent: Option<u64>,
    /// The memory of the data, in bytes.
    pub bytes: Option<u64>,
}

impl DataSetSize {
    /// Creates a size from key counts and memory usage.
    #[must_use]
    pub fn new(keys: u64, permanent: Option<u64>, bytes: Option<u64>) -> Self {
        Self {
            keys,
            permanent,
            bytes,
        }
    }

    /// The size that `INFO` reports.
    #[must_use]
    pub fn of(info: &InfoFields) -> Self {
        let sum = |field: &str| -> u64 {
            let databases = info
                .all()
                .filter(|(name, line)| name.starts_with("db") && line.starts_with("keys="));
            let pairs = databases.flat_map(|(_, line)| line.split(','));
            pairs
                .filter_map(|pair| pair.strip_prefix(field)?.parse::<u64>().ok())
                .sum()
        };
        let keys = sum("keys=");
        Self::new(
            keys,
            Some(keys.saturating_sub(sum("expires="))),
            info.value("used_memory_dataset"),
        )
    }

    /// Compares a standby's size (`self`) with that of another copy of the data. Returns a
    /// description if `other` is so much smaller that it has probably lost data.
    #[must_use]
    pub fn loss_in(self, other: Self) -> Option<String> {
        if 2 * other.keys < self.keys {
            return Some(format!(
                "it had {} keys, and this standby {}",
                other.keys, self.keys
            ));
        }
        if let Some((mine, theirs)) = self.permanent.zip(other.permanent)
            && mine.saturating_sub(theirs) > (mine / 10).max(10)
        {
            return Some(format!(
                "it had {theirs} keys without an expiry, and this standby {mine}"
            ));
        }
        // The memory usage includes some overhead, so small differences are not evidence of a loss.
        let (mine, theirs) = (self.bytes? / MEBIBYTE, other.bytes? / MEBIBYTE);
        (2 * theirs + 8 < mine)
            .then(|| format!("it had {theirs} MiB of data, and this standby {mine}"))
    }
}

impl std::iter::Sum for DataSetSize {
    fn sum<I: Iterator<Item = Self>>(sizes: I) -> Self {
        let add = |one: Option<u64>, other: Option<u64>| one?.checked_add(other?);
        sizes.fold(Self::new(0, Some(0), Some(0)), |sum, size| {
            Self::new(
                sum.keys.saturating_add(size.keys),
                add(sum.permanent, size.permanent),
                add(sum.bytes, size.bytes),
            )
        })
    }
}
