//! A broker's commit log: its extent, and its records.

use std::collections::BTreeMap;
use std::io;
use std::time::Duration;

pub use crate::message::CommitLogRecord;

/// The magic number that marks the unused end of a commit log file.
const BLANK: [u8; 4] = 0xcbd4_3194_u32.to_be_bytes();
/// The maximum size of a record: twice that of the largest request. It bounds the memory that a
/// corrupt length field can claim.
const MAX_RECORD: usize = 32 << 20;

/// The state of a broker's commit log, as the broker reports it.
#[derive(Clone, Debug, Default, Eq, PartialEq)]
pub struct CommitLog {
    /// The offset of its first byte.
    pub start: u64,
    /// The offset after its last byte.
    pub end: u64,
    /// The number of bytes at the end of the log that the broker has not indexed, and therefore
    /// cannot serve.
    pub unindexed: u64,
    /// When the broker started, in Unix milliseconds.
    pub boot: u64,
    /// When its oldest message was stored, in Unix milliseconds.
    pub earliest: u64,
    /// How many bytes were downloaded from the broker to determine the log's `start` offset.
    pub transferred: u64,
}

impl CommitLog {
    /// Reads a broker's runtime information.
    #[must_use]
    pub fn of(runtime: &BTreeMap<String, String>) -> Option<Self> {
        // An empty store reports -1.
        let number = |key: &str| Some(runtime.get(key)?.parse::<i64>().ok()?.max(0).unsigned_abs());
        Some(Self {
            start: number("commitLogMinOffset").unwrap_or(0),
            end: number("commitLogMaxOffset")?,
            unindexed: number("dispatchBehindBytes").unwrap_or(0),
            boot: number("bootTimestamp").unwrap_or(0),
            earliest: number("earliestMessageTimeStamp").unwrap_or(0),
            transferred: 0,
        })
    }

    /// The log's start offset, or 0 if its oldest message is already older than `retention`. In
    /// that case only expired messages are missing. Brokers delete expired files independently, so
    /// their start offsets can differ without any data loss.
    #[must_use]
    pub fn retained_start(&self, retention: Duration, now_milliseconds: u64) -> u64 {
        let age = Duration::from_millis(now_milliseconds.saturating_sub(self.earliest));
        if self.earliest > 0 && age > retention {
            0
        } else {
            self.start
        }
    }

    /// Whether a replica has stopped indexing its commit log: it has indexed nothing since the
    /// `earlier` report, although it has received the next message from `master` completely.
    #[must_use]
    pub fn is_stuck_since(&self, earlier: &Self, master: &Self) -> bool {
        let indexed = |log: &Self| log.end.saturating_sub(log.unindexed);
        earlier.unindexed > 0
            && indexed(self) == indexed(earlier)
            && earlier.end <= master.end
            && self.end >= master.end
    }
}

/// Splits the byte stream of a commit log into records.
#[derive(Debug)]
pub struct RecordSplitter {
    buffer: Vec<u8>,
    taken: usize,
    position: u64,
}

impl RecordSplitter {
    /// Creates a splitter whose first byte is at `position`, which must be the offset of a record.
    #[must_use]
    pub fn new(position: u64) -> Self {
        Self {
            buffer: Vec::new(),
            taken: 0,
            position,
        }
    }

    /// The offset of the next record.
    #[must_use]
    pub fn position(&self) -> u64 {
        self.position
    }

    /// The offset after the last byte that was pushed.
    #[must_use]
    pub fn end(&self) -> u64 {
        self.position
            .saturating_add((self.buffer.len() - self.taken) as u64)
    }

    /// Appends the next bytes of the log.
    pub fn push(&mut self, bytes: &[u8]) {
        self.buffer.drain(..std::mem::take(&mut self.taken));
        self.buffer.extend_from_slice(bytes);
    }

    /// Takes the next record if it is complete and ends by `limit`. The padding at the end of a
    /// file is returned without a record.
    ///
    /// # Errors
    /// When the bytes are not a valid record for the current offset.
    pub fn take(&mut self, limit: u64) -> io::Result<Option<(&[u8], Option<CommitLogRecord<'_>>)>> {
        let (rest, position) = (&self.buffer[self.taken..], self.position);
        let invalid = || {
            io::Error::new(
                io::ErrorKind::InvalidData,
                format!("no message starts at offset {position}"),
            )
        };
        let Some(length) = rest
            .first_chunk()
            .map(|length| u32::from_be_bytes(*length) as usize)
        else {
            return Ok(None);
        };
        if !(8..=MAX_RECORD).contains(&length) {
            return Err(invalid());
        }
        let end = position.saturating_add(length as u64);
        let Some(bytes) = rest.get(..length).filter(|_| end <= limit) else {
            return Ok(None);
        };
        let record = CommitLogRecord::parse(bytes).filter(|record| record.log_offset == position);
        if record.is_none() && bytes[4..8] != BLANK {
            return Err(invalid());
        }
        (self.taken, self.position) = (self.taken + length, end);
        Ok(Some((bytes, record)))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_replica_is_stuck_only_if_it_has_received_what_it_cannot_index() {
        let log = |end, unindexed| CommitLog {
            end,
            unindexed,
            ..CommitLog::default()
        };
        assert!(log(900, 400).is_stuck_since(&log(900, 400), &log(900, 0)));
        assert!(log(950, 450).is_stuck_since(&log(900, 400), &log(920, 0)));
        assert!(!log(900, 0).is_stuck_since(&log(900, 400), &log(900, 0)));
        assert!(
            !log(900, 400).is_stuck_since(&log(900, 400), &log(2000, 0)),
            "the rest of a large message is still being transferred"
        );
    }

    #[test]
    fn a_log_that_starts_before_the_retention_period_lacks_nothing() {
        let log = CommitLog {
            start: 64,
            earliest: 1_000,
            ..CommitLog::default()
        };
        assert_eq!(log.retained_start(Duration::from_secs(10), 10_000), 64);
        assert_eq!(log.retained_start(Duration::from_secs(10), 12_000), 0);
    }
}
