//! What a chain of a RocketMQ release holds.
//!
//! A frame whose shard is the number of a group has bytes of its commit log. With the bit [`SAMPLE`], it has a piece of a [`Sample`] in
//! JSON, and its offset is the number of bytes that follow it.

use std::collections::BTreeMap;

use midships_backup::continuous::Frame;
use midships_backup::continuous::recorder::State;
use midships_client_rocketmq::ProductVersion;
use serde::{Deserialize, Serialize};

use super::tables::{TIMERS, Tables};

pub(super) const PRODUCT: &str = "rocketmq";
/// The format of bases and samples.
pub(super) const FORMAT: u32 = 1;
pub(super) const SAMPLE: u32 = 1 << 16;
/// How far the clocks of a broker and the recorder may differ, in microseconds.
pub(super) const SKEW: i64 = 30_000_000;

/// The next offset of each queue of a topic.
pub(super) type QueueEnds = BTreeMap<u32, u64>;
/// The same, by topic.
pub(super) type Ends = BTreeMap<String, QueueEnds>;

pub(super) fn has_messages(ends: &QueueEnds) -> bool {
    ends.values().any(|end| *end > 0)
}

/// What the recorder knows about topics that were deleted and created again since its previous sample.
#[derive(Clone, Copy, Debug, Default, Deserialize, Eq, PartialEq, Serialize)]
#[serde(rename_all = "camelCase")]
pub(super) enum Coverage {
    /// The sample has a probe of each such topic, unless a message has shown its new start.
    Probed,
    /// The master was down, which explains the version of its table. A queue that is empty now was lost.
    Restarted,
    /// Nothing.
    #[default]
    #[serde(other)]
    Unknown,
}

impl Coverage {
    #[allow(
        clippy::trivially_copy_pass_by_ref,
        reason = "serde passes a reference"
    )]
    fn is_unknown(&self) -> bool {
        *self == Self::Unknown
    }
}

/// The state of a group's master at one tick.
#[derive(Clone, Debug, Default, Deserialize, Serialize)]
#[serde(default, rename_all = "camelCase")]
pub(super) struct Sample {
    /// The start of its commit log.
    pub start: u64,
    /// The end of the log before the tables were read. Its last messages may not have been indexed yet.
    pub before: u64,
    /// The end of the log afterwards. The tables refer to no later message.
    pub end: u64,
    pub file_size: u64,
    pub version: ProductVersion,
    /// The names of the cluster and the group, which some system topics have.
    pub names: [String; 2],
    /// In a frame, only those that have changed.
    pub tables: Tables,
    /// The topics that were deleted with their messages, each with an offset before which all its messages were.
    #[serde(skip_serializing_if = "BTreeMap::is_empty")]
    pub deleted: BTreeMap<String, u64>,
    /// The queue ends of the topics that may have been deleted, or have lost a queue.
    #[serde(skip_serializing_if = "BTreeMap::is_empty")]
    pub probes: Ends,
    #[serde(skip_serializing_if = "Coverage::is_unknown")]
    pub coverage: Coverage,
    /// Its number among the samples that a restore reads.
    #[serde(skip)]
    pub sequence: u64,
    /// Whether a scale-in has removed the group. Nothing else is then set.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub is_removed: bool,
}

impl Sample {
    /// Adds the changes of a later sample, whose evidence of deletions has been taken out.
    pub fn update(&mut self, mut later: Self) {
        self.tables.update(std::mem::take(&mut later.tables));
        *self = Self {
            tables: std::mem::take(&mut self.tables),
            ..later
        };
    }

    /// The first commit log file that the master has, and that a copy from `offset` on has whole. A new master may still have files that
    /// had expired on its predecessor, and of which the chain keeps only a part.
    pub fn first_file(&self, offset: u64) -> u64 {
        let start = offset.max(self.start);
        start
            .checked_next_multiple_of(self.file_size)
            .unwrap_or(start)
    }

    /// Appends it, and returns the time of its last frame.
    pub fn push(&self, state: &mut State, group: usize) -> Option<i64> {
        let bytes = serde_json::to_vec(self).ok()?;
        let (mut left, mut time) = (bytes.len(), None);
        // The timer's clock advances on an idle broker too.
        let is_idle = !self.is_removed
            && self.probes.is_empty()
            && self.deleted.is_empty()
            && self.coverage.is_unknown()
            && self.tables.0.keys().all(|name| name == TIMERS);
        let push = if is_idle {
            State::push_keepalive
        } else {
            State::push
        };
        for piece in bytes.chunks(Frame::MAX_BYTES) {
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

/// The only document of a base.
#[derive(Debug, Default, Deserialize, Serialize)]
#[serde(default, rename_all = "camelCase")]
pub(super) struct Origin {
    pub format: u32,
    /// When the groups were listed. Only later frames can add one.
    pub time: i64,
    pub groups: Vec<GroupOrigin>,
    /// A metadata document with the users, the ACLs and the name server values.
    pub accounts: Option<String>,
}

/// A group in a base.
#[derive(Debug, Default, Deserialize, Serialize)]
#[serde(default, rename_all = "camelCase")]
pub(super) struct GroupOrigin {
    /// Frames up to this time belong to another copy of the log.
    pub since: i64,
    /// The offset from which the chain has the log.
    pub start: u64,
    /// The time of the last sample that `sample` includes.
    pub sampled: i64,
    pub sample: Sample,
    /// The next offset of each queue, by topic. It is the only trace of a queue whose messages have all expired.
    pub ends: Ends,
}
