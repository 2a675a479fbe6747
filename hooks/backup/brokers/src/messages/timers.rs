//! Finds the timer messages that have not been delivered yet.
//!
//! A broker rebuilds its timer wheel from the timer queue, and delivers every overdue message in
//! it. To avoid duplicates, the restored queue has only the undelivered messages, and all others
//! are hidden.

use std::collections::HashMap;
use std::hash::{DefaultHasher, Hash, Hasher};

use midships_client_rocketmq::commit_log::CommitLogRecord;

use super::pops::REVIVE_PREFIX;
use super::tables::TimerProgress;

pub(super) const TOPIC: &str = "rmq_sys_wheel_timer";

/// Tracks the timer messages that a later record has replaced or cancelled.
#[derive(Debug, Default)]
pub(super) struct ObsoleteTimers {
    /// Maps the hash of a topic and a message ID to the commit log offset before which that
    /// message's records are obsolete.
    obsolete_before: HashMap<u64, u64>,
}

fn key(record: &CommitLogRecord) -> Option<u64> {
    let (topic, recalled) = (
        record.property("REAL_TOPIC"),
        record.property("TIMER_DEL_UNIQKEY"),
    );
    let id = match recalled
        .strip_prefix(topic)
        .and_then(|rest| rest.strip_prefix('+'))
        .unwrap_or(recalled)
    {
        "" => record.property("UNIQ_KEY"),
        recalled => recalled,
    };
    let mut hasher = DefaultHasher::new();
    (topic, id).hash(&mut hasher);
    (!id.is_empty()).then(|| hasher.finish())
}

/// When a record of [`TOPIC`] is due, in Unix milliseconds.
pub(super) fn due(record: &CommitLogRecord) -> i64 {
    record.property("TIMER_OUT_MS").parse().unwrap_or(i64::MAX)
}

impl ObsoleteTimers {
    /// Processes a record of the timer topic. A broker rewrites a distant timer every few days,
    /// which makes the earlier record obsolete. A recall makes both itself and the recalled message
    /// obsolete.
    pub(crate) fn note(&mut self, record: &CommitLogRecord) {
        let is_recall = !record.property("TIMER_DEL_UNIQKEY").is_empty();
        if is_recall || !record.property("TIMER_ROLL_TIMES").is_empty() {
            self.obsolete_before
                .extend(key(record).map(|key| (key, record.log_offset + u64::from(is_recall))));
        }
    }

    /// Whether a record of the timer topic has yet to be delivered. Pop consumers' timers never
    /// count, because the restore rewinds their offsets instead.
    pub(crate) fn is_pending(&self, record: &CommitLogRecord, progress: TimerProgress) -> bool {
        let is_delivered = record.offset < progress.offset && due(record) < progress.time;
        let is_obsolete = || {
            key(record)
                .and_then(|key| self.obsolete_before.get(&key))
                .is_some_and(|end| record.log_offset < *end)
        };
        !(is_delivered || record.property("REAL_TOPIC").starts_with(REVIVE_PREFIX) || is_obsolete())
    }
}
