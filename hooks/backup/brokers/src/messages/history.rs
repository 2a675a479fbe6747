//! Follows the samples of a recording, and collects the evidence of deleted topics and lost queues.
//!
//! An idle log has the same end in many samples, so their sequence numbers order the evidence.

use std::collections::{BTreeMap, BTreeSet};

use midships_backup::Result;
use serde_json::Value;

use super::format::{Coverage, Ends, QueueEnds, Sample};
use super::tables::{TOPICS, Tables};
use super::topic_table::{TopicTable, Version};

/// A change of the topic table that may include a deletion.
#[derive(Debug, Default)]
pub(super) struct Change {
    /// The first sample that shows it.
    pub sequence: u64,
    /// The messages before this commit log offset preceded it.
    pub after: u64,
    /// No message from this offset on preceded it.
    pub before: u64,
    /// When it was complete, in Unix milliseconds.
    pub time: i64,
    pub epoch: Option<i64>,
    /// Whether no other change can have followed the creation of a topic.
    pub is_exact: bool,
    /// If the recorder has checked the queues, the topics that may have been emptied.
    pub suspects: Option<BTreeSet<String>>,
}

impl Change {
    /// Whether the recorder has found a topic intact after this change. It knew the topic if that had a message at the position `first`.
    /// `restart` is that of a message with which a queue starts again, which may have refilled it by then.
    pub fn has_spared(&self, topic: &str, first: u64, restart: Option<u64>) -> bool {
        self.suspects.as_ref().is_some_and(|suspects| {
            first < self.after
                && !suspects.contains(topic)
                && restart.is_none_or(|it| it >= self.before)
        })
    }
}

/// What a master has reported about the queues of a topic.
#[derive(Debug)]
pub(super) struct Probe {
    pub sequence: u64,
    /// The end of its commit log before it was asked.
    pub before: u64,
    pub epoch: Option<i64>,
    pub follows_restart: bool,
    pub ends: QueueEnds,
}

/// A topic that has left the table, and whose queues the recorder has not found empty.
#[derive(Debug)]
pub(super) struct Removal {
    pub change: Change,
    /// Its last entry.
    pub settings: Value,
    /// Whether another master has taken over, which may never have fetched that entry.
    pub has_new_master: bool,
}

/// A deletion of a topic.
#[derive(Clone, Copy, Debug, Default)]
pub(super) struct Deletion {
    /// It has removed the runs that began before this commit log offset.
    pub before: u64,
    /// The probes of earlier samples describe the deleted topic.
    pub sequence: u64,
}

impl Deletion {
    pub fn include(&mut self, other: Self) {
        self.before = self.before.max(other.before);
        self.sequence = self.sequence.max(other.sequence);
    }
}

/// What the samples say about one topic, oldest first.
#[derive(Debug, Default)]
pub(super) struct Trace {
    pub probes: Vec<Probe>,
    pub removals: Vec<Removal>,
    /// The samples in which a new master lacked it, with its last entry. For a topic without messages, that looks like a deletion.
    pub forgotten: Vec<(u64, Value)>,
    /// Those that the recorder has seen.
    pub deletions: Vec<Deletion>,
    /// An offset from which no message belongs to the last of these.
    pub deleted_by: Option<u64>,
}

#[derive(Debug, Default)]
pub(super) struct History {
    /// The last topic table, even if it is from after the cut.
    pub last_topics: Tables,
    /// These too include the ones after the cut, because a sample follows its change by a few seconds.
    pub changes: Vec<Change>,
    pub traces: BTreeMap<String, Trace>,
    table: Option<TopicTable>,
    count: u64,
    /// The end of the log at the first sample, and its `before` at the last one.
    first_end: u64,
    last_before: u64,
}

impl History {
    /// Takes the evidence of the next sample, and numbers it.
    pub fn review(&mut self, sample: &mut Sample) -> Result<()> {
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
            trace.deletions.push(Deletion { before, sequence });
            trace.deleted_by = Some(sample.end);
        }
        let probes = std::mem::take(&mut sample.probes);
        self.note_probes(
            probes,
            sample.before,
            sample.coverage == Coverage::Restarted,
        );
        self.last_before = sample.before;
        Ok(())
    }

    /// The same for a base, which repeats the last sample with all its tables, and adds the `ends` of all queues.
    pub fn review_base(&mut self, sample: &mut Sample, ends: Ends) -> Result<()> {
        // No topic was deleted since that sample.
        (sample.coverage, self.last_before) = (Coverage::Probed, sample.end);
        self.review(sample)?;
        self.note_probes(ends, sample.before, false);
        Ok(())
    }

    fn note_probes(&mut self, probes: Ends, before: u64, follows_restart: bool) {
        let (sequence, epoch) = (
            self.count,
            self.table.as_ref().and_then(|it| it.version?.epoch),
        );
        for (name, ends) in probes {
            self.traces.entry(name).or_default().probes.push(Probe {
                sequence,
                before,
                epoch,
                follows_restart,
                ends,
            });
        }
    }

    /// Forgets what the samples after `sequence` say about topics.
    pub fn cut(&mut self, sequence: u64) {
        for trace in self.traces.values_mut() {
            trace.probes.retain(|it| it.sequence <= sequence);
            trace.removals.retain(|it| it.change.sequence <= sequence);
            trace.forgotten.retain(|(at, _)| *at <= sequence);
            trace.deletions.retain(|it| it.sequence <= sequence);
        }
    }

    fn change(&self, version: Option<Version>, sample: &Sample) -> Change {
        Change {
            sequence: self.count,
            after: self.last_before,
            before: sample.end,
            time: version.map_or(i64::MAX, |it| it.time),
            epoch: version.and_then(|it| it.epoch),
            ..Change::default()
        }
    }

    fn note_changes(&mut self, table: &TopicTable, sample: &Sample) {
        let (Some(version), earlier) = (table.version, self.table.as_ref()) else {
            return;
        };
        if earlier.is_none() {
            // It stands for all that happened before the first sample.
            self.changes.push(Change {
                sequence: 0,
                after: 0,
                before: self.first_end,
                ..self.change(Some(version), sample)
            });
        }
        if self.count > 1
            && sample.coverage != Coverage::Restarted
            && earlier.is_none_or(|it| table.may_hide_deletion(it))
        {
            self.changes.push(Change {
                is_exact: earlier.is_some_and(|it| table.fits_one_recreation(it)),
                suspects: (sample.coverage == Coverage::Probed)
                    .then(|| sample.probes.keys().cloned().collect()),
                ..self.change(Some(version), sample)
            });
        }
    }

    fn note_removals(&mut self, table: &TopicTable, sample: &Sample) -> Result<()> {
        let Some(earlier) = &self.table else {
            return Ok(());
        };
        let removed: Vec<_> = earlier.beyond(table).cloned().collect();
        if removed.is_empty() {
            return Ok(());
        }
        let has_new_master = sample.coverage == Coverage::Restarted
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
            let removal = Removal {
                change: Change {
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
