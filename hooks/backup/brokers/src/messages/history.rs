//! Follows the samples of a recording, and collects the evidence of deleted topics and lost queues.
//!
//! An idle commit log has the same end offset in many samples, so the evidence is ordered by the
//! samples' sequence numbers.

use std::collections::{BTreeMap, BTreeSet};

use midships_backup::Result;
use serde_json::Value;

use super::format::{MasterSample, QueueEnds, QueueEndsByTopic, TopicDeletionCheck};
use super::tables::{BrokerStateTables, TOPICS};
use super::topic_table::{TableVersion, TopicTable};

/// A change of the topic table that may include a deletion.
#[derive(Debug, Default)]
pub(super) struct TopicTableChange {
    /// The sequence number of the first sample that shows the change.
    pub sequence: u64,
    /// Messages before this commit log offset were stored before the change.
    pub after: u64,
    /// Messages from this commit log offset on were stored after the change.
    pub before: u64,
    /// When the change was complete, in Unix milliseconds.
    pub time: i64,
    pub epoch: Option<i64>,
    /// Whether one deletion and one creation were the only changes, so that `time` would be the
    /// exact time at which the topic was recreated.
    pub is_exact: bool,
    /// The topics that the change may have emptied, or `None` if the recorder did not check the
    /// queues.
    pub suspects: Option<BTreeSet<String>>,
}

impl TopicTableChange {
    /// Whether the recorder found the queues of `topic` intact after this topic table change.
    ///
    /// `first` is the commit log offset of a message of the topic. The recorder checked the topic
    /// only if that message preceded the change. `restart` is the commit log offset at which a
    /// queue restarted from 0. If the restart precedes the check, new messages may have refilled
    /// the queue, so the check proves nothing.
    pub(crate) fn left_topic_intact(&self, topic: &str, first: u64, restart: Option<u64>) -> bool {
        self.suspects.as_ref().is_some_and(|suspects| {
            first < self.after
                && !suspects.contains(topic)
                && restart.is_none_or(|it| it >= self.before)
        })
    }
}

/// The end offsets of a topic's queues, as a master reported them in one sample.
#[derive(Debug)]
pub(super) struct ObservedQueueEnds {
    pub sequence: u64,
    /// The end of the master's commit log before the queues were read.
    pub before: u64,
    pub epoch: Option<i64>,
    pub follows_restart: bool,
    pub ends: QueueEnds,
}

/// The disappearance of a topic from the topic table, when the recorder did not find its queues
/// empty.
#[derive(Debug)]
pub(super) struct TopicTableRemoval {
    pub change: TopicTableChange,
    /// The topic's last entry in the topic table.
    pub settings: Value,
    /// Whether a failover happened. If so, the new master may never have replicated the topic's
    /// entry.
    pub has_new_master: bool,
}

/// The extent of a topic deletion, which determines the messages that a restore omits.
#[derive(Clone, Copy, Debug, Default)]
pub(super) struct TopicDeletion {
    /// The deletion removed every run (consecutive messages of one queue) that began before this
    /// commit log offset.
    pub before: u64,
    /// Queue end offsets from samples before this sequence number belong to the deleted topic, not
    /// to a recreated one.
    pub sequence: u64,
}

impl TopicDeletion {
    pub(crate) fn include(&mut self, other: Self) {
        self.before = self.before.max(other.before);
        self.sequence = self.sequence.max(other.sequence);
    }
}

/// The evidence that the samples hold about one topic, oldest first.
#[derive(Debug, Default)]
pub(super) struct TopicDeletionEvidence {
    pub probes: Vec<ObservedQueueEnds>,
    pub removals: Vec<TopicTableRemoval>,
    /// The samples in which a new master lacked the topic, each with the topic's last table entry.
    /// For a topic without messages, this looks like a deletion.
    pub forgotten: Vec<(u64, Value)>,
    /// The deletions that the recorder observed directly.
    pub deletions: Vec<TopicDeletion>,
    /// Messages from this commit log offset on were stored after the last of `deletions`.
    pub deleted_by: Option<u64>,
}

/// The evidence of topic deletions in all samples of one broker group.
#[derive(Debug, Default)]
pub(super) struct TopicHistory {
    /// The newest topic table, even if it was sampled after the restore point.
    pub last_topics: BrokerStateTables,
    /// The topic table changes. Includes those sampled after the restore point, because a sample
    /// lags a change by a few seconds.
    pub changes: Vec<TopicTableChange>,
    pub traces: BTreeMap<String, TopicDeletionEvidence>,
    table: Option<TopicTable>,
    count: u64,
    /// The commit log's end offset in the first sample. `last_before` is the end offset just before
    /// the latest sample's tables were read.
    first_end: u64,
    last_before: u64,
}

impl TopicHistory {
    /// Assigns the next sequence number to `sample`, and moves its evidence into the history.
    pub(crate) fn review(&mut self, sample: &mut MasterSample) -> Result<()> {
        self.count += 1;
        sample.sequence = self.count;
        if self.count == 1 {
            self.first_end = sample.end;
        }
        if let Some(text) = sample.tables.0.get(TOPICS)
            && self.last_topics.0.get(TOPICS) != Some(text)
        {
            let table = TopicTable::of(&sample.tables)?;
            self.note_changes(&table, sample);
            self.note_removals(&table, sample)?;
            self.last_topics.0.insert(TOPICS.to_owned(), text.clone());
            self.table = Some(table);
        }
        for (name, before) in std::mem::take(&mut sample.deleted) {
            let (trace, sequence) = (self.traces.entry(name).or_default(), self.count);
            trace.deletions.push(TopicDeletion { before, sequence });
            trace.deleted_by = Some(sample.end);
        }
        let probes = std::mem::take(&mut sample.probes);
        self.note_probes(
            probes,
            sample.before,
            sample.coverage == TopicDeletionCheck::Restarted,
        );
        self.last_before = sample.before;
        Ok(())
    }

    /// Like [`Self::review`], for a base backup. A base backup repeats the last sample with all its
    /// tables, and adds the end offsets of all queues.
    pub(crate) fn review_base(
        &mut self,
        sample: &mut MasterSample,
        ends: QueueEndsByTopic,
    ) -> Result<()> {
        // Mark the sample as checked for deleted topics. A base backup only repeats the previous
        // sample of the master's state, so no topic can have been deleted between the two.
        (sample.coverage, self.last_before) = (TopicDeletionCheck::Probed, sample.end);
        self.review(sample)?;
        self.note_probes(ends, sample.before, false);
        Ok(())
    }

    fn note_probes(&mut self, probes: QueueEndsByTopic, before: u64, follows_restart: bool) {
        let (sequence, epoch) = (
            self.count,
            self.table.as_ref().and_then(|it| it.version?.epoch),
        );
        for (name, ends) in probes {
            self.traces
                .entry(name)
                .or_default()
                .probes
                .push(ObservedQueueEnds {
                    sequence,
                    before,
                    epoch,
                    follows_restart,
                    ends,
                });
        }
    }

    /// Discards the per-topic evidence from samples after `sequence`, so that deletions after the
    /// restore point have no effect.
    pub(crate) fn cut(&mut self, sequence: u64) {
        for trace in self.traces.values_mut() {
            trace.probes.retain(|it| it.sequence <= sequence);
            trace.removals.retain(|it| it.change.sequence <= sequence);
            trace.forgotten.retain(|(at, _)| *at <= sequence);
            trace.deletions.retain(|it| it.sequence <= sequence);
        }
    }

    fn change(&self, version: Option<TableVersion>, sample: &MasterSample) -> TopicTableChange {
        TopicTableChange {
            sequence: self.count,
            after: self.last_before,
            before: sample.end,
            time: version.map_or(i64::MAX, |it| it.time),
            epoch: version.and_then(|it| it.epoch),
            ..TopicTableChange::default()
        }
    }

    fn note_changes(&mut self, table: &TopicTable, sample: &MasterSample) {
        let (Some(version), earlier) = (table.version, self.table.as_ref()) else {
            return;
        };
        if earlier.is_none() {
            // No earlier topic table is known, so add one change that stands for all topic changes
            // before the first sample.
            self.changes.push(TopicTableChange {
                sequence: 0,
                after: 0,
                before: self.first_end,
                ..self.change(Some(version), sample)
            });
        }
        if self.count > 1
            && sample.coverage != TopicDeletionCheck::Restarted
            && earlier.is_none_or(|it| table.may_hide_deletion(it))
        {
            self.changes.push(TopicTableChange {
                is_exact: earlier.is_some_and(|it| table.fits_one_recreation(it)),
                suspects: (sample.coverage == TopicDeletionCheck::Probed)
                    .then(|| sample.probes.keys().cloned().collect()),
                ..self.change(Some(version), sample)
            });
        }
    }

    fn note_removals(&mut self, table: &TopicTable, sample: &MasterSample) -> Result<()> {
        let Some(earlier) = &self.table else {
            return Ok(());
        };
        let removed: Vec<_> = earlier.topics_missing_from(table).cloned().collect();
        if removed.is_empty() {
            return Ok(());
        }
        let has_new_master = sample.coverage == TopicDeletionCheck::Restarted
            || (table.version.and(earlier.version).is_some()
                && table.changes_since(earlier).is_none());
        let mut topics = self.last_topics.topics()?;
        for name in removed {
            let settings = topics.remove(&name).unwrap_or_default();
            if has_new_master {
                let trace = self.traces.entry(name.clone()).or_default();
                trace.forgotten.push((self.count, settings.clone()));
            }
            if sample.deleted.contains_key(&name) {
                continue;
            }
            let removal = TopicTableRemoval {
                change: TopicTableChange {
                    after: sample.before,
                    ..self.change(table.version, sample)
                },
                settings,
                has_new_master,
            };
            self.traces.entry(name).or_default().removals.push(removal);
        }
        Ok(())
    }
}
