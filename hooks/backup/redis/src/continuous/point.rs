//! Positions in a recorded log, and the moments that a user can request.

use std::fmt;

use jiff::Timestamp;
use midships_backup::continuous::shown;

/// A position in a log. A restore to this point applies the commands that end before it.
///
/// Its `Display` form is the ID of the event that ends there.
#[derive(Clone, Copy, Debug, Eq, Ord, PartialEq, PartialOrd)]
pub struct LogPosition {
    pub(super) time: i64,
    pub(super) offset: u64,
}

impl LogPosition {
    pub(super) fn new(time: i64, offset: u64) -> Self {
        Self { time, offset }
    }

    pub(super) fn after(time: i64) -> Self {
        Self::new(time, u64::MAX)
    }

    /// Parses the ID of an event.
    #[must_use]
    pub fn parse(id: &str) -> Option<Self> {
        let (time, offset) = id.split_once('-').filter(|(time, _)| time.len() == 16)?;
        Some(Self::new(time.parse().ok()?, offset.parse().ok()?))
    }

    /// Its time, in Unix microseconds.
    #[must_use]
    pub fn microsecond(self) -> i64 {
        self.time
    }

    /// Its time, in RFC 3339 format.
    #[must_use]
    pub fn time(self) -> String {
        shown(self.time)
    }
}

impl fmt::Display for LogPosition {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(formatter, "{}-{}", self.time, self.offset)
    }
}

/// The recovery target that a user requests.
#[derive(Clone, Debug, Eq, PartialEq)]
pub enum RecoveryTarget {
    /// The end of the newest recovery window. Refused if the release had far more data earlier.
    Latest,
    /// The end of the chain (uninterrupted recording) with this ID.
    EndOf(String),
    /// A time within a recovery window.
    At(Timestamp),
    /// Just before an event.
    Before(LogPosition),
    /// Just before the last deletion or flush of a key that matches one of these patterns.
    BeforeDeletion(Vec<String>),
}
