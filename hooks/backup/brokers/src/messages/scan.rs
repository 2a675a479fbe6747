//! The first pass over a broker group's frames. It finds the commit log offset of the restore point
//! (the *cut*), and the state of the queues and tables at that point.

use std::collections::{BTreeMap, VecDeque};

use midships_backup::Result;
use midships_backup::continuous::ReplicationFrame;
use midships_client_rocketmq::commit_log::{CommitLogRecord, RecordSplitter};
use midships_client_rocketmq::system::is_system_topic;
use midships_engine::step::Problem;

use super::format::{BaseBackupGroupState, MasterSample};
use super::history::TopicHistory;
use super::pops::OpenPopCheckpoints;
use super::runs::TopicMessageRuns;
use super::tables::OFFSETS;
use super::timers::{self, ObsoleteTimers};

/// The maximum number of table samples that wait until the scan has read the messages that they
/// refer to. Further samples are merged, which bounds memory use.
const MAX_WAITING: usize = 32;
/// With more open pop checkpoints than this, finished ones are dropped at every sample to save
/// memory.
const MANY_POPS: usize = 10_000;

pub(super) fn damaged(why: impl std::fmt::Display) -> Problem {
    Problem::new(
        "the recording",
        why,
        "restore to an earlier time, or choose another window from `backup list`",
    )
}

/// Appends a frame's bytes to `log`, skipping those that `log` already has. Frames overlap when the
/// recorder has copied a commit log again.
pub(super) fn extend(log: &mut RecordSplitter, frame: &ReplicationFrame) -> Result<()> {
    let known = log.end().checked_sub(frame.offset).ok_or_else(|| {
        damaged(format!(
            "a commit log lacks the bytes at offset {}",
            log.end()
        ))
    })?;
    log.push(
        frame
            .bytes
            .get(known.try_into().unwrap_or(usize::MAX)..)
            .unwrap_or_default(),
    );
    Ok(())
}

/// The state of one broker group, built up frame by frame until the restore point.
#[derive(Debug, Default)]
pub(super) struct BrokerGroupScan {
    /// The broker group's state in the base backup. Its `sample` is updated with each later sample
    /// that is applied.
    pub origin: BaseBackupGroupState,
    /// The commit log offset after the last message before the restore point.
    pub end: u64,
    pub topics: BTreeMap<String, TopicMessageRuns>,
    pub timers: ObsoleteTimers,
    pub pops: OpenPopCheckpoints,
    pub history: TopicHistory,
    /// The number of messages before the restore point, excluding those of system topics.
    pub messages: u64,
    /// The value of `messages` at the start of each commit log file, by file offset.
    pub messages_before: BTreeMap<u64, u64>,
    /// The first sample of the master's tables, for a broker group that the base backup has no
    /// sample of. It is kept even if it was taken after the restore point.
    pub first_sample: Option<MasterSample>,
    pub is_cut: bool,
    /// The commit log's end offset when the base backup's tables were read.
    pub base_end: u64,
    has_reviewed_base: bool,
    log: Option<RecordSplitter>,
    waiting: VecDeque<MasterSample>,
}

impl BrokerGroupScan {
    pub(crate) fn of_base(origin: BaseBackupGroupState) -> Self {
        Self {
            end: origin.start,
            base_end: origin.sample.end,
            log: Some(RecordSplitter::new(origin.start)),
            origin,
            ..Self::default()
        }
    }

    /// Starts the scan of a broker group that was added after the time `since`.
    pub(crate) fn added(since: i64) -> Self {
        Self {
            origin: BaseBackupGroupState {
                since,
                sampled: since,
                ..BaseBackupGroupState::default()
            },
            ..Self::default()
        }
    }

    /// Scans the messages in a frame, up to the store time `limit` in Unix milliseconds.
    pub(crate) fn add_bytes(&mut self, frame: &ReplicationFrame, limit: i64) -> Result<()> {
        if self.is_cut || frame.time <= self.origin.since {
            return Ok(());
        }
        let mut log = self.log.take().unwrap_or_else(|| {
            (self.origin.start, self.end) = (frame.offset, frame.offset);
            RecordSplitter::new(frame.offset)
        });
        extend(&mut log, frame)?;
        while let Some((bytes, record)) = log.take(u64::MAX).map_err(damaged)? {
            let Some(record) = record else {
                self.messages_before.insert(log.position(), self.messages);
                continue;
            };
            // Always include the messages that the base backup's tables refer to, regardless of the
            // broker's clock.
            self.is_cut = record.stored > limit && record.log_offset >= self.base_end;
            if self.is_cut {
                break;
            }
            self.end = record.log_offset.saturating_add(bytes.len() as u64);
            self.note(&record);
        }
        self.log = Some(log);
        self.apply_samples()
    }

    fn note(&mut self, record: &CommitLogRecord) {
        if !record.is_queued() {
            return;
        }
        let is_system = is_system_topic(&record.topic, |_| false);
        if is_system {
            self.pops.note(record);
        } else {
            self.messages += 1;
        }
        if record.topic == timers::TOPIC {
            return self.timers.note(record);
        }
        if !self.topics.contains_key(&*record.topic) {
            self.topics
                .insert(record.topic.to_string(), TopicMessageRuns::default());
        }
        if let Some(topic) = self.topics.get_mut(&*record.topic) {
            let trace = self.history.traces.get(&*record.topic);
            topic.note(record, is_system, trace.and_then(|it| it.deleted_by));
        }
    }

    /// Adds the base backup's tables to the topic history, once, because they may not appear in any
    /// recorded frame. Call this before adding any later sample.
    pub(crate) fn review_base(&mut self) -> Result<()> {
        if std::mem::replace(&mut self.has_reviewed_base, true) {
            return Ok(());
        }
        let BaseBackupGroupState { sample, ends, .. } = &mut self.origin;
        if sample.file_size == 0 {
            return Ok(());
        }
        self.history.review_base(sample, std::mem::take(ends))
    }

    /// Adds a sample. A sample from after the restore point is not applied: it only supplies
    /// evidence about the topic changes just before that point.
    pub(crate) fn add_sample(
        &mut self,
        time: i64,
        mut sample: MasterSample,
        is_before_cut: bool,
    ) -> Result<()> {
        if time <= self.origin.since {
            return Ok(());
        }
        if time <= self.origin.sampled {
            if self.pops.count() > MANY_POPS && sample.end <= self.end {
                self.pops
                    .forget_revived(&sample.names[0], &sample.tables.offsets()?);
            }
            self.history.review(&mut sample)?;
            return Ok(());
        }
        self.review_base()?;
        self.history.review(&mut sample)?;
        if self.origin.sample.file_size == 0 && self.first_sample.is_none() {
            self.first_sample = Some(sample.clone());
        }
        if !is_before_cut {
            return Ok(());
        }
        // After a failover, the old master's last messages may never arrive. Merge its samples, so
        // that they do not block those of the new master.
        while let Some(mut earlier) = self.waiting.pop_back_if(|it| it.end > sample.end) {
            earlier.update(sample);
            sample = earlier;
        }
        let is_full = self.waiting.len() >= MAX_WAITING;
        match self.waiting.back_mut() {
            Some(last) if is_full => last.update(sample),
            _ => self.waiting.push_back(sample),
        }
        self.apply_samples()
    }

    /// Applies each waiting sample once the scan has every message that the sample may refer to.
    fn apply_samples(&mut self) -> Result<()> {
        while let Some(sample) = self.waiting.pop_front_if(|sample| sample.end <= self.end) {
            if self.pops.count() > MANY_POPS && sample.tables.0.contains_key(OFFSETS) {
                self.pops
                    .forget_revived(&sample.names[0], &sample.tables.offsets()?);
            }
            self.origin.sample.update(sample);
        }
        Ok(())
    }
}
