//! Finds the timer messages that are still due.
//!
//! A broker rebuilds its timer wheel from their queue, and delivers every overdue message in it. A restored queue therefore has only
//! these, and all others are hidden.

use std::collections::HashMap;
use std::hash::{DefaultHasher, Hash, Hasher};

use midships_client_rocketmq::commit_log::Record;

use super::pops::REVIVE_PREFIX;
use super::tables::TimerProgress;

pub(super) const TOPIC: &str = "rmq_sys_wheel_timer";

/// The messages that a later record replaces.
#[derive(Debug, Default)]
pub(super) struct Timers {
    /// By the hash of a topic and a message ID: the offset before which its records are obsolete.
    obsolete_before: HashMap<u64, u64>,
}

fn key(record: &Record) -> Option<u64> {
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
pub(super) fn due(record: &Record) -> i64 {
    record.property("TIMER_OUT_MS").parse().unwrap_or(i64::MAX)
}

impl Timers {
    /// Notes a record of [`TOPIC`]. A distant timer is stored again every few days, and a recall cancels both itself and its message.
    pub fn note(&mut self, record: &Record) {
        let is_recall = !record.property("TIMER_DEL_UNIQKEY").is_empty();
        if is_recall || !record.property("TIMER_ROLL_TIMES").is_empty() {
            self.obsolete_before
                .extend(key(record).map(|key| (key, record.log_offset + u64::from(is_recall))));
        }
    }

    /// Whether a record of [`TOPIC`] has yet to be delivered. The timers of pop consumers are replaced by offsets.
    pub fn is_pending(&self, record: &Record, progress: TimerProgress) -> bool {
        let is_delivered = record.offset < progress.offset && due(record) < progress.time;
        let is_obsolete = || {
            key(record)
                .and_then(|key| self.obsolete_before.get(&key))
                .is_some_and(|end| record.log_offset < *end)
        };
        !(is_delivered || record.property("REAL_TOPIC").starts_with(REVIVE_PREFIX) || is_obsolete())
    }
}
