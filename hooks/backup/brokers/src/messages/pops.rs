//! Finds the messages that pop consumers have received and not acknowledged.
//!
//! The consumer group's offset is already past these messages. Their pop checkpoints name the old
//! cluster and broker, so a restored broker would not redeliver them. The restore rewinds the
//! offset instead.

use std::collections::HashMap;

use midships_client_rocketmq::commit_log::CommitLogRecord;
use serde::Deserialize;

use super::tables::ConsumerOffsets;

pub(super) const REVIVE_PREFIX: &str = "rmq_sys_REVIVE_LOG_";
const REVIVE_GROUP: &str = "CID_RMQ_SYS_REVIVE_GROUP";

/// The JSON body of a pop checkpoint or acknowledgement message.
#[derive(Default, Deserialize)]
#[serde(default)]
struct PopMessageBody {
    #[serde(rename = "t")]
    topic: String,
    #[serde(rename = "c")]
    group: String,
    #[serde(rename = "q")]
    queue: u32,
    #[serde(rename = "so")]
    start: i64,
    #[serde(rename = "pt")]
    time: i64,
    #[serde(rename = "n")]
    count: u8,
    #[serde(rename = "d")]
    distances: Option<Vec<i64>>,
    #[serde(rename = "bm")]
    acknowledged_bits: i64,
    #[serde(rename = "ao")]
    acknowledged: Option<i64>,
    #[serde(rename = "aol")]
    all_acknowledged: Vec<i64>,
}

impl PopMessageBody {
    fn open_offsets(&self) -> Vec<i64> {
        let distance = |index: u8| {
            self.distances
                .as_ref()
                .and_then(|it| it.get(usize::from(index)).copied())
                .unwrap_or(index.into())
        };
        let open = (0..self.count.min(32)).filter(|index| self.acknowledged_bits >> index & 1 == 0);
        open.map(|index| self.start.saturating_add(distance(index)))
            .collect()
    }
}

#[derive(Debug)]
struct PopCheckpoint {
    offsets: Vec<i64>,
    /// The queue ID and offset of this pop checkpoint in RocketMQ's revive topic. Set once the
    /// invisible time (visibility timeout) of the popped messages has passed.
    expired: Option<(u32, u64)>,
}

/// The pop checkpoints with unacknowledged messages, by `TOPIC@GROUP`, queue ID, first offset and
/// pop time.
#[derive(Debug, Default)]
pub(super) struct OpenPopCheckpoints(HashMap<(String, u32, i64, i64), PopCheckpoint>);

impl OpenPopCheckpoints {
    pub(crate) fn count(&self) -> usize {
        self.0.len()
    }

    /// Updates the open checkpoints from a record of a system topic. Checkpoints and
    /// acknowledgements pass through the timer topic, and then the revive topic.
    pub(crate) fn note(&mut self, record: &CommitLogRecord) {
        let has_expired = record.topic.starts_with(REVIVE_PREFIX);
        if !has_expired && !record.property("REAL_TOPIC").starts_with(REVIVE_PREFIX) {
            return;
        }
        let Ok(body) = serde_json::from_slice::<PopMessageBody>(record.body) else {
            return;
        };
        let key = (
            format!("{}@{}", body.topic, body.group),
            body.queue,
            body.start,
            body.time,
        );
        let is_checkpoint = record.property("TAGS") == "ck";
        if is_checkpoint && record.property("TIMER_DEQUEUE_MS").is_empty() {
            self.0.insert(
                key.clone(),
                PopCheckpoint {
                    offsets: body.open_offsets(),
                    expired: None,
                },
            );
        }
        let Some(checkpoint) = self.0.get_mut(&key) else {
            return;
        };
        if is_checkpoint {
            checkpoint.expired = has_expired.then_some((record.queue, record.offset));
        }
        checkpoint.offsets.retain(|offset| {
            body.acknowledged != Some(*offset) && !body.all_acknowledged.contains(offset)
        });
        if checkpoint.offsets.is_empty() {
            self.0.remove(&key);
        }
    }

    /// Drops the checkpoints whose messages the broker has already moved to a retry topic, from
    /// which they are redelivered anyway.
    pub(crate) fn forget_revived(&mut self, cluster: &str, offsets: &ConsumerOffsets) {
        let revived = offsets.get(&format!("{REVIVE_PREFIX}{cluster}@{REVIVE_GROUP}"));
        let is_revived = |(queue, offset): (u32, u64)| {
            revived
                .and_then(|it| it.get(&queue))
                .is_some_and(|last| offset.cast_signed() <= *last)
        };
        self.0
            .retain(|_, checkpoint| !checkpoint.expired.is_some_and(is_revived));
    }

    /// Rewinds each consumer group's offsets to its first unacknowledged message.
    pub(crate) fn rewind(&self, offsets: &mut ConsumerOffsets) {
        for ((key, queue, ..), checkpoint) in &self.0 {
            let committed = offsets
                .get_mut(key)
                .and_then(|queues| queues.get_mut(queue));
            if let Some((committed, first)) = committed.zip(checkpoint.offsets.iter().min()) {
                *committed = (*first).min(*committed);
            }
        }
    }
}
