//! Detects when a master's queues no longer have the recorded messages, and records their end
//! offsets. A restore uses these to tell deleted topics from lost queues.

use std::collections::{BTreeSet, HashMap};
use std::sync::{Arc, Mutex};

use midships_backup::Result;
use midships_backup::waiting::locked;
use midships_client_rocketmq::commit_log::CommitLogRecord;
use midships_client_rocketmq::system::{is_system_topic, is_temporary};

use super::format::{MasterSample, QueueEnds, QueueEndsByTopic, TopicDeletionCheck, has_messages};
use super::tables::{BrokerStateTables, TOPICS};
use super::topic_table::TopicTable;

/// For how many recorder polls the end offset of a queue that is shorter than expected is read
/// again. It may only be lagging, because a master does not index messages that a hung replica has
/// not confirmed.
const TICKS: u32 = 100;

/// The recorder's expectations and recent observations for one topic.
#[derive(Default)]
struct WatchedTopic {
    /// The expected end offset of each queue, according to the recorded messages and the last base
    /// backup.
    expected: QueueEnds,
    /// The commit log offset of each queue's last recorded message.
    positions: HashMap<u32, u64>,
    /// The number of remaining recorder polls in which the end offsets of the topic's queues are
    /// read.
    ticks: u32,
    /// The queue end offsets that were last written to the recording.
    reported: Option<QueueEnds>,
    /// Whether the topic was missing from the topic table at the last probe.
    was_unlisted: bool,
}

impl WatchedTopic {
    fn is_short(&self, ends: &QueueEnds) -> bool {
        ends.iter()
            .any(|(id, end)| self.expected.get(id).is_some_and(|it| end < it))
    }
}

/// Tracks the topics of one broker group that have had messages, to detect deletions and lost
/// queues.
#[derive(Default)]
pub(super) struct DeletionWatcher {
    topics: HashMap<String, WatchedTopic>,
    /// The last recorded topic table.
    table: Option<Arc<TopicTable>>,
    /// Whether `topics` is complete, including the topics whose messages an earlier recorder
    /// process recorded.
    has_learned: bool,
}

/// The state of a broker group between the previous sample and this one.
#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub(super) enum StateSinceLastSample {
    Ordinary,
    /// The recording has not reached the commit log offset of the previous sample.
    Behind,
    Restart,
    Failover,
}

/// The topic table and queue end offsets read in one tick. They take effect only once the tick's
/// sample is recorded.
pub(super) struct PolledTopicState {
    table: Arc<TopicTable>,
    ends: QueueEndsByTopic,
}

impl DeletionWatcher {
    /// Updates the expected end of a queue from a recorded message.
    pub(crate) fn note(&mut self, record: &CommitLogRecord) {
        if !record.is_queued() || is_system_topic(&record.topic, |_| false) {
            return;
        }
        if !self.topics.contains_key(&*record.topic) {
            self.topics
                .insert(record.topic.to_string(), WatchedTopic::default());
        }
        if let Some(topic) = self.topics.get_mut(&*record.topic) {
            let end = record.offset.saturating_add(record.count());
            topic.positions.insert(record.queue, record.log_offset);
            if topic.expected.insert(record.queue, end).is_some() && record.offset == 0 {
                topic.ticks = TICKS;
            }
        }
    }

    /// Adds the queue end offsets of a base backup, which include the messages that an earlier
    /// recorder process recorded.
    pub(crate) fn learn(&mut self, ends: &QueueEndsByTopic) {
        self.has_learned = true;
        for (name, queues) in ends
            .iter()
            .filter(|(name, _)| !is_system_topic(name, |_| false))
        {
            for (id, end) in queues.iter().filter(|(_, end)| **end > 0) {
                let topic = self.topics.entry(name.clone()).or_default();
                topic.expected.entry(*id).or_insert(*end);
            }
            // If this base backup shows an emptied queue, read the queue's end offset again at the
            // next polls. The recorded log must also show that the queue is empty, because a
            // restore may start from a different base backup.
            if let Some(topic) = self.topics.get_mut(name)
                && queues
                    .iter()
                    .any(|(id, end)| *end == 0 && topic.expected.contains_key(id))
            {
                topic.ticks = TICKS;
            }
        }
    }

    /// Whether all messages are known to be those of `helm test`.
    pub(crate) fn has_only_tests(&self) -> bool {
        self.has_learned && self.topics.keys().all(|name| is_temporary(name))
    }

    /// Selects the queues to read in order to detect emptied topics: all queues after a broker
    /// restart, and otherwise each topic's least recently written queue.
    ///
    /// One queue suffices. After a deletion, either that queue is empty, or it has been written to
    /// again. In the second case all of the topic's old queues have restarted at offset 0, which
    /// the recorded messages show.
    fn witnesses(&self, interval: StateSinceLastSample) -> QueueEndsByTopic {
        let queues = |(name, topic): (&String, &WatchedTopic)| {
            let quietest = topic
                .expected
                .keys()
                .min_by_key(|id| topic.positions.get(id));
            let all = topic
                .expected
                .keys()
                .filter(|_| interval == StateSinceLastSample::Restart);
            (
                name.clone(),
                all.chain(quietest).map(|id| (*id, 0)).collect(),
            )
        };
        self.topics.iter().map(queues).collect()
    }

    /// Selects all queues of the topics that may have been deleted: those that are missing from the
    /// topic table, and those whose offsets went back.
    fn suspects(&self, table: &TopicTable, witnesses: &QueueEndsByTopic) -> QueueEndsByTopic {
        let is_suspect = |(name, topic): &(&String, &WatchedTopic)| {
            topic.ticks > 0
                || (!topic.was_unlisted && !table.queues.contains_key(*name))
                || witnesses
                    .get(*name)
                    .is_some_and(|ends| topic.is_short(ends))
        };
        let earlier = self.table.as_deref().unwrap_or(table);
        let names: BTreeSet<_> = self
            .topics
            .iter()
            .filter(is_suspect)
            .map(|(name, _)| name)
            .chain(earlier.topics_missing_from(table))
            .collect();
        let queues = |name: &String| {
            let count = table.queues.get(name).max(earlier.queues.get(name));
            let known = self
                .topics
                .get(name)
                .into_iter()
                .flat_map(|it| it.expected.keys());
            let ids = (0..count.copied().unwrap_or(0)).chain(known.copied());
            (name.clone(), ids.map(|id| (id, 0)).collect())
        };
        names.into_iter().map(queues).collect()
    }

    /// Reads the queues that may have changed along with the master's `tables`, and adds new
    /// evidence to `sample`. `read` overwrites each entry with the end offset of its queue.
    pub(crate) async fn probe(
        watch: &Mutex<Self>,
        interval: StateSinceLastSample,
        read: impl AsyncFn(&mut QueueEndsByTopic) -> Result<()>,
        tables: &BrokerStateTables,
        sample: &mut MasterSample,
    ) -> Result<PolledTopicState> {
        let earlier = locked(watch).table.clone();
        let (table, is_changed) = match &earlier {
            Some(table) if !sample.tables.0.contains_key(TOPICS) => (table.clone(), false),
            _ => (Arc::new(TopicTable::of(tables)?), true),
        };
        let may_hide_deletion = is_changed
            && earlier
                .as_ref()
                .is_some_and(|it| table.may_hide_deletion(it));
        let mut witnesses = QueueEndsByTopic::new();
        // Do not look for emptied queues after a failover: a new master has all queues of its
        // predecessor, including deleted ones.
        if interval == StateSinceLastSample::Restart
            || (may_hide_deletion && interval != StateSinceLastSample::Failover)
        {
            witnesses = locked(watch).witnesses(interval);
            read(&mut witnesses).await?;
        }
        let mut ends = locked(watch).suspects(&table, &witnesses);
        read(&mut ends).await?;
        let own = locked(watch);
        let is_informed =
            !may_hide_deletion || (own.has_learned && interval != StateSinceLastSample::Behind);
        sample.coverage = match interval {
            StateSinceLastSample::Restart => TopicDeletionCheck::Restarted,
            _ if is_changed && is_informed && earlier.is_some() => TopicDeletionCheck::Probed,
            _ => TopicDeletionCheck::Unknown,
        };
        for (name, ends) in &ends {
            let watched = own.topics.get(name);
            let has_left = !table.queues.contains_key(name)
                && (earlier
                    .as_ref()
                    .is_some_and(|it| it.queues.contains_key(name))
                    || watched.is_some_and(|it| it.was_unlisted));
            // A new master may lack a topic's entry only because it had not replicated it yet, but
            // it then still has the queues. So only empty queues prove a deletion.
            if has_left && !has_messages(ends) {
                sample.deleted.insert(name.clone(), sample.before);
            } else if is_changed || watched.and_then(|it| it.reported.as_ref()) != Some(ends) {
                sample.probes.insert(name.clone(), ends.clone());
            }
        }
        Ok(PolledTopicState { table, ends })
    }

    /// Updates the expectations with the result of [`Self::probe`], once its sample has been
    /// recorded.
    pub(crate) fn accept(&mut self, PolledTopicState { table, ends }: PolledTopicState) {
        for (name, ends) in ends {
            let is_unlisted = !table.queues.contains_key(&name);
            if is_unlisted && !has_messages(&ends) {
                self.topics.remove(&name);
            } else if let Some(topic) = self.topics.get_mut(&name) {
                topic.ticks = match topic.ticks {
                    // A deletion removes the topic's table entry before its queues, so read the
                    // queues once more at the next poll.
                    _ if is_unlisted && !topic.was_unlisted => 1,
                    _ if !topic.is_short(&ends) => 0,
                    0 => TICKS,
                    left => left - 1,
                };
                if topic.ticks == 0 {
                    let settled = ends.iter().map(|(id, end)| (*id, *end));
                    topic.expected.extend(settled);
                    topic.expected.retain(|_, end| *end > 0);
                }
                (topic.reported, topic.was_unlisted) = (Some(ends), is_unlisted);
            }
        }
        self.table = Some(table);
    }
}
