//! The storage format of a RocketMQ recording.
//!
//! A frame whose shard is a broker group's number holds bytes of that group's commit log. If the
//! shard also has the [`SAMPLE`] bit, the frame holds a chunk of a JSON [`MasterSample`], and the frame's
//! offset is the number of bytes of that sample that follow.

use std::collections::BTreeMap;

use midships_backup::continuous::ReplicationFrame;
use midships_backup::continuous::recorder::QueueState;
use midships_client_rocketmq::ProductVersion;
use serde::{Deserialize, Serialize};

use super::tables::{BrokerStateTables, TIMERS};

pub(super) const PRODUCT: &str = "rocketmq";
/// The format version of base backups and of the recorded samples of broker state. A restore
/// refuses a newer version.
pub(super) const FORMAT: u32 = 1;
pub(super) const SAMPLE: u32 = 1 << 16;
/// How far the clocks of a broker and the recorder may differ, in microseconds.
pub(super) const SKEW: i64 = 30_000_000;

/// The next offset of each queue of a topic.
pub(super) type QueueEnds = BTreeMap<u32, u64>;
/// The next offset of each queue, by topic name and queue ID.
pub(super) type QueueEndsByTopic = BTreeMap<String, QueueEnds>;

pub(super) fn has_messages(ends: &QueueEnds) -> bool {
    ends.values().any(|end| *end > 0)
}

/// How reliably a sample detects topics that were deleted and recreated since the previous sample.
#[derive(Clone, Copy, Debug, Default, Deserialize, Eq, PartialEq, Serialize)]
#[serde(rename_all = "camelCase")]
pub(super) enum TopicDeletionCheck {
    /// The sample has the queue end offsets of every recreated topic, unless a recorded message
    /// already shows that its offsets restarted.
    Probed,
    /// The master restarted, which explains the new version of its topic table. A queue that is
    /// empty now was lost, not deleted.
    Restarted,
    /// This sample of the master's state has no information about recreated topics.
    #[default]
    #[serde(other)]
    Unknown,
}

impl TopicDeletionCheck {
    #[allow(
        clippy::trivially_copy_pass_by_ref,
        reason = "serde passes a reference"
    )]
    fn is_unknown(&self) -> bool {
        *self == Self::Unknown
    }
}

/// The tables and commit log offsets of a broker group's master, as read in one recorder tick.
#[derive(Clone, Debug, Default, Deserialize, Serialize)]
#[serde(default, rename_all = "camelCase")]
pub(super) struct MasterSample {
    /// The first offset of the master's commit log.
    pub start: u64,
    /// The commit log's end offset before the tables were read. The last messages before this
    /// offset may not have been indexed yet.
    pub before: u64,
    /// The commit log's end offset after the tables were read. The tables refer to no later
    /// message.
    pub end: u64,
    pub file_size: u64,
    pub version: ProductVersion,
    /// The cluster name and the broker name. Some system topics are named after them.
    pub names: [String; 2],
    /// The master's tables. A recorded frame has only those that changed since the previous sample.
    pub tables: BrokerStateTables,
    /// The topics that were deleted with their messages, each with a commit log offset that lies
    /// after all of the deleted messages.
    #[serde(skip_serializing_if = "BTreeMap::is_empty")]
    pub deleted: BTreeMap<String, u64>,
    /// The end offsets of the queues of each topic that may have been deleted or have lost a queue.
    #[serde(skip_serializing_if = "BTreeMap::is_empty")]
    pub probes: QueueEndsByTopic,
    #[serde(skip_serializing_if = "TopicDeletionCheck::is_unknown")]
    pub coverage: TopicDeletionCheck,
    /// The sample's position among the samples that a restore reads, starting at 1.
    #[serde(skip)]
    pub sequence: u64,
    /// Whether a scale-in has removed the broker group. If so, no other field is set.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub is_removed: bool,
}

impl MasterSample {
    /// Merges a later sample into this one. Its `deleted` and `probes` replace the current values,
    /// so the caller must first move that evidence out of the later sample.
    pub(crate) fn update(&mut self, mut later: Self) {
        self.tables.update(std::mem::take(&mut later.tables));
        *self = Self {
            tables: std::mem::take(&mut self.tables),
            ..later
        };
    }

    /// Returns the start offset of the first commit log file that the master still has, and that
    /// was recorded in full by a recording that starts at `offset`. Partly recorded files are
    /// skipped: a new master may still have files that had expired on its predecessor.
    pub(crate) fn first_file(&self, offset: u64) -> u64 {
        let start = offset.max(self.start);
        start
            .checked_next_multiple_of(self.file_size)
            .unwrap_or(start)
    }

    /// Appends the sample to the recording, and returns the timestamp of its last frame.
    pub(crate) fn push(&self, state: &mut QueueState, group: usize) -> Option<i64> {
        let bytes = serde_json::to_vec(self).ok()?;
        let (mut left, mut time) = (bytes.len(), None);
        // A sample in which only the progress of timer messages has changed counts as idle, because
        // that progress advances even on a broker without traffic.
        let is_idle = !self.is_removed
            && self.probes.is_empty()
            && self.deleted.is_empty()
            && self.coverage.is_unknown()
            && self.tables.0.keys().all(|name| name == TIMERS);
        let push = if is_idle {
            QueueState::push_keepalive
        } else {
            QueueState::push
        };
        for piece in bytes.chunks(ReplicationFrame::MAX_BYTES) {
            left -= piece.len();
            time = Some(push(
                state,
                SAMPLE | u32::try_from(group).ok()?,
                left as u64,
                piece,
            )?);
        }
        time
    }
}

/// The JSON document of a base backup: the state of all broker groups from which a restore starts.
#[derive(Debug, Default, Deserialize, Serialize)]
#[serde(default, rename_all = "camelCase")]
pub(super) struct BaseBackupDocument {
    pub format: u32,
    /// When the broker groups were listed for this base backup. Only data recorded after this time
    /// can add a group.
    pub time: i64,
    pub groups: Vec<BaseBackupGroupState>,
    /// A metadata document with the users, the ACLs and the name server values.
    pub accounts: Option<String>,
}

/// The state of one broker group in a base backup.
#[derive(Debug, Default, Deserialize, Serialize)]
#[serde(default, rename_all = "camelCase")]
pub(super) struct BaseBackupGroupState {
    /// When the recorder began its current copy of the commit log. Data recorded up to this time
    /// belongs to an earlier copy, and is ignored.
    pub since: i64,
    /// The first commit log offset that the recording has.
    pub start: u64,
    /// When the master's state was last read and merged into `sample`.
    pub sampled: i64,
    pub sample: MasterSample,
    /// The next offset of each queue, by topic. This is the only record of a queue whose messages
    /// have all expired.
    pub ends: QueueEndsByTopic,
}
