//! The second pass over a group's frames, which writes its commit log and accounts for every message.

use std::collections::BTreeMap;
use std::ops::Range;
use std::time::Duration;

use midships_backup::Result;
use midships_backup::continuous::ReplicationFrame;
use midships_client_rocketmq::commit_log::{CommitLogRecord, RecordSplitter};
use midships_client_rocketmq::system::is_system_topic;

use super::group::BrokerGroupRestorePlan;
use super::scan::{damaged, extend};
use super::timers;

/// The minimum time for which unread messages are kept after a restore, unless the retention is
/// shorter.
const TIME_TO_READ: Duration = Duration::from_hours(24);
/// How long the file of a pending timer message is needed. A broker writes a message with a distant
/// due time to the commit log again within two days.
const TIMER_ROLL: Duration = Duration::from_hours(48);

/// The times that determine when a restored commit log file may expire.
#[derive(Clone, Copy, Debug, Default)]
struct LogFileTimes {
    /// The store time of the file's last message, in Unix milliseconds.
    written: i64,
    /// How long the file must be kept after the restore.
    needed: Duration,
}

/// Counts how many of a broker group's recorded messages were restored, deleted or expired.
/// Messages of system topics are not counted.
#[derive(Debug, Default)]
pub struct MessageCounts {
    /// The number of messages that consumers can read.
    pub restored: u64,
    /// The number of messages that were deleted with each topic.
    pub deleted: BTreeMap<String, u64>,
    /// The number of messages whose files had expired.
    pub expired: u64,
    /// The offsets of the restored messages, by topic and queue.
    pub(super) queues: BTreeMap<String, BTreeMap<u32, Range<u64>>>,
    files: BTreeMap<u64, LogFileTimes>,
    /// The time of the restore point, in Unix milliseconds.
    time: i64,
    /// The commit log retention of the recorded broker.
    retention: Option<Duration>,
}

impl MessageCounts {
    /// Returns the offset of each commit log file, and its age at the restore point. For a file
    /// that is still needed, the age is reduced so that the target's `retention` keeps the file
    /// while it is needed, and for at least as long as the source would have.
    pub fn ages(&self, retention: Duration) -> impl Iterator<Item = (u64, Duration)> {
        self.files.iter().map(move |(offset, file)| {
            let age = match (duration_between(file.written, self.time), self.retention) {
                // The source broker would normally have deleted a file this old, so its retention
                // must have been extended when the release was stopped. Treat the file as new, so
                // that the target keeps it too.
                (age, Some(recorded)) if age > recorded.saturating_add(TIME_TO_READ) => {
                    Duration::ZERO
                }
                (age, _) => age,
            };
            let left = self.retention.unwrap_or_default().saturating_sub(age);
            if file.needed.is_zero() {
                (*offset, age)
            } else {
                (
                    *offset,
                    age.min(retention.saturating_sub(file.needed.max(left))),
                )
            }
        })
    }
}

fn duration_between(from: i64, to: i64) -> Duration {
    Duration::from_millis(to.saturating_sub(from).try_into().unwrap_or(0))
}

/// Rewrites one broker group's recorded commit log for the restored store.
pub(super) struct CommitLogRewriter<'a> {
    group: &'a BrokerGroupRestorePlan,
    log: RecordSplitter,
    pending_timers: u64,
    ledger: MessageCounts,
}

impl<'a> CommitLogRewriter<'a> {
    /// `time` is the time of the restore point, in Unix milliseconds.
    pub(crate) fn new(group: &'a BrokerGroupRestorePlan, time: i64) -> Self {
        Self {
            group,
            log: RecordSplitter::new(group.log.start),
            pending_timers: 0,
            ledger: MessageCounts {
                expired: group.expired,
                time,
                retention: group.retention(),
                ..MessageCounts::default()
            },
        }
    }

    /// Appends the restored form of a frame's records to `output`.
    pub(crate) fn add(&mut self, frame: &ReplicationFrame, output: &mut Vec<u8>) -> Result<()> {
        let (group, ledger) = (self.group, &mut self.ledger);
        if frame.time <= group.since || self.log.position() >= group.log.end {
            return Ok(());
        }
        extend(&mut self.log, frame)?;
        while self.log.position() < group.log.end
            && let Some((bytes, record)) = self.log.take(group.log.end).map_err(damaged)?
        {
            let at = output.len();
            output.extend_from_slice(bytes);
            let Some(record) = record else { continue };
            let (bytes, mut needed) = (&mut output[at..], Duration::ZERO);
            if !record.is_queued() {
                // Crash recovery skips records that belong to no queue, so leave them unchanged.
            } else if record.topic != timers::TOPIC {
                needed = restore_message(group, ledger, &record, bytes);
            } else if group.timers.0.is_pending(&record, group.timers.1) {
                CommitLogRecord::renumber(bytes, self.pending_timers);
                self.pending_timers += 1;
                needed = TIME_TO_READ
                    + duration_between(ledger.time, timers::due(&record)).min(TIMER_ROLL);
            } else {
                CommitLogRecord::hide(bytes);
            }
            let start = record.log_offset - record.log_offset % group.file_size;
            let file = ledger.files.entry(start).or_default();
            (file.written, file.needed) = (record.stored, file.needed.max(needed));
        }
        Ok(())
    }

    /// Fails unless each recorded message is restored, deleted or expired, and each queue ends as planned.
    pub(crate) fn finish(self) -> Result<MessageCounts> {
        let (group, ledger) = (self.group, self.ledger);
        if self.log.position() < group.log.end {
            return Err(damaged("it has changed since it was verified"));
        }
        let explained = ledger.restored + ledger.expired + ledger.deleted.values().sum::<u64>();
        if explained != group.recorded {
            return Err(damaged(format!(
                "a broker group has {} messages, but {explained} are restored, deleted or expired",
                group.recorded
            )));
        }
        for (topic, queues) in &ledger.queues {
            for (id, offsets) in queues {
                if let Some(end) = group
                    .ends
                    .get(&(topic.clone(), *id))
                    .filter(|it| **it != offsets.end)
                {
                    return Err(damaged(format!(
                        "the messages of queue {id} of topic {topic} end at {} instead of {end}",
                        offsets.end
                    )));
                }
            }
        }
        Ok(ledger)
    }
}

/// Rewrites a message in `bytes`: hides it if its topic was deleted, and otherwise sets its new
/// queue offset. Returns how long the message must be kept after the restore.
fn restore_message(
    group: &BrokerGroupRestorePlan,
    ledger: &mut MessageCounts,
    record: &CommitLogRecord,
    bytes: &mut [u8],
) -> Duration {
    let (topic, is_system) = (&*record.topic, is_system_topic(&record.topic, |_| false));
    let queue = group.queues.get(topic).and_then(|it| it.get(&record.queue));
    let offset = queue.and_then(|it| it.numbering.offset_of(record.log_offset, record.offset));
    let Some((queue, offset)) = queue.zip(offset) else {
        // The message's topic was deleted. Unless it is hidden, crash recovery would queue it
        // again.
        CommitLogRecord::hide(bytes);
        if !is_system {
            *ledger.deleted.entry(topic.to_owned()).or_default() += 1;
        }
        return Duration::ZERO;
    };
    if !is_system {
        CommitLogRecord::renumber(bytes, offset);
        ledger.restored += 1;
        if !ledger.queues.contains_key(topic) {
            ledger.queues.insert(topic.to_owned(), BTreeMap::new());
        }
        if let Some(queues) = ledger.queues.get_mut(topic) {
            // Advance the queue's end by one per message instead of taking it from the message's
            // offset, so that a gap in the offsets fails the final check.
            let offsets = queues.entry(record.queue).or_insert(offset..offset);
            offsets.end = offsets.end.saturating_add(record.count());
        }
    }
    if queue.read_before.is_some_and(|end| offset < end) {
        Duration::ZERO
    } else {
        TIME_TO_READ
    }
}
