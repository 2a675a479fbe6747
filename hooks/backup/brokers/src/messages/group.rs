//! Turns the scan of a broker group into the files of its store.

use std::collections::BTreeMap;
use std::hash::{DefaultHasher, Hash, Hasher};
use std::ops::Range;
use std::time::Duration;

use midships_backup::Result;
use midships_backup::continuous::now;
use midships_client_rocketmq::ProductVersion;
use midships_client_rocketmq::system::is_system_topic;
use midships_engine::step::Problem;
use midships_operations_rocketmq::copies::queue_ends::Queue;
use serde_json::{Map, Value, json};

use super::format::MasterSample;
use super::numbering::QueueRenumbering;
use super::scan::{BrokerGroupScan, damaged};
use super::survey::{BrokerStatus, hours};
use super::tables::{
    BrokerStateTables, ConsumerOffsets, DELAY_LEVELS, GROUPS, OFFSETS, RETENTION,
    SCHEDULING_SETTINGS, SETTINGS, TIMER_WHEEL, TOPICS, TimerProgress, has_simple_queues,
    offsets_file,
};
use super::timers::{self, ObsoleteTimers};
use super::topics::RestoredTopics;

/// The system topic that holds delayed messages, in one queue per delay level.
const DELAYED: &str = "SCHEDULE_TOPIC_XXXX";

/// The restored messages of a queue.
#[derive(Debug, Default)]
pub(super) struct RestoredQueue {
    pub numbering: QueueRenumbering,
    /// The lowest committed offset among the queue's consumer groups, if it has any.
    pub read_before: Option<u64>,
}

/// The restored queues, by topic name and queue ID.
type RestoredQueues = BTreeMap<String, BTreeMap<u32, RestoredQueue>>;

/// The planned contents of one broker group's store after a restore.
#[derive(Debug)]
pub struct BrokerGroupRestorePlan {
    /// The range of commit log offsets to restore.
    pub log: Range<u64>,
    /// The size of each commit log file, in bytes.
    pub file_size: u64,
    /// The RocketMQ version of the recorded master.
    pub version: ProductVersion,
    /// The next offset of each queue that has had a message.
    pub ends: BTreeMap<Queue, u64>,
    /// The offsets to fill with padding entries, so that a queue whose messages have all expired
    /// continues at its previous end offset.
    pub padded: BTreeMap<Queue, Range<u64>>,
    pub(super) since: i64,
    /// The number of recorded messages up to the restore point. `expired` counts those that had
    /// expired by then.
    pub(super) recorded: u64,
    pub(super) expired: u64,
    pub(super) queues: RestoredQueues,
    pub(super) timers: (ObsoleteTimers, TimerProgress),
    pub(super) topics: Map<String, Value>,
    pub(super) warnings: Vec<String>,
    settings: BTreeMap<String, String>,
    offsets: ConsumerOffsets,
    tables: BrokerStateTables,
}

impl BrokerGroupRestorePlan {
    pub(super) fn of(mut scan: BrokerGroupScan) -> Result<Self> {
        scan.review_base()?;
        let mut sample = std::mem::take(&mut scan.origin.sample);
        if sample.file_size == 0 {
            // The broker group's tables were not sampled before the restore point, so use the first
            // later sample. Keep only its definitions, because consumer offsets from a later time
            // would skip messages.
            sample = MasterSample {
                start: 0,
                before: 0,
                sequence: 0,
                ..scan.first_sample.take().unwrap_or_default()
            };
            sample
                .tables
                .0
                .retain(|name, _| [TOPICS, GROUPS, SETTINGS].contains(&name.as_str()));
        }
        scan.history.cut(sample.sequence);
        let start = sample.first_file(scan.origin.start);
        if sample.file_size == 0 || scan.end < start.max(scan.base_end) {
            return Err(damaged("it lacks a part of a broker group"));
        }
        let mut topics = RestoredTopics::of(&scan, &sample)?;
        let mut queues = restored_queues(&scan, start, &mut topics)?;
        let (ends, padded) = queue_ends(&scan, start, &topics, &queues);
        let mut offsets = sample.tables.offsets()?;
        scan.pops.forget_revived(&sample.names[0], &offsets);
        scan.pops.rewind(&mut offsets);
        for (key, committed) in &mut offsets {
            let topic = key.split('@').next().unwrap_or_default();
            for (id, offset) in committed {
                let queue = queues.get_mut(topic).and_then(|it| it.get_mut(id));
                if let Some((queue, own)) = queue.zip(u64::try_from(*offset).ok()) {
                    let own = queue.numbering.resume_at(own);
                    queue.read_before = Some(queue.read_before.map_or(own, |it| it.min(own)));
                    *offset = own.cast_signed();
                }
                // Limit the consumer offset to the end of its queue. A consumer that resumed beyond
                // the end would skip new messages.
                if topics.table.get(topic).is_none_or(has_simple_queues) {
                    let end = ends.get(&(topic.to_owned(), *id));
                    *offset = (*offset).min(end.map_or(0, |end| end.cast_signed()));
                }
            }
        }
        let (settings, delivered) = (sample.tables.settings()?, sample.tables.delay_progress()?);
        let is_pending = |((topic, id), end): (&Queue, &u64)| {
            topic == DELAYED && delivered.get(&id.saturating_add(1)).unwrap_or(&0) < end
        };
        if !settings.contains_key(DELAY_LEVELS) && ends.iter().any(is_pending) {
            topics.warnings.push(format!(
                "this recording lacks {DELAY_LEVELS}; delayed messages are due at the right time only if the brokers have the recorded ones' value"
            ));
        }
        Ok(Self {
            log: start..scan.end,
            file_size: sample.file_size,
            version: sample.version,
            ends,
            padded,
            since: scan.origin.since,
            recorded: scan.messages,
            expired: scan
                .messages_before
                .range(..=start)
                .next_back()
                .map_or(0, |(_, count)| *count),
            queues,
            timers: (scan.timers, sample.tables.timer_progress()?),
            topics: topics.table,
            warnings: topics.warnings,
            settings,
            offsets,
            tables: sample.tables,
        })
    }

    /// The recorded settings that a broker needs to deliver these messages at the right time.
    pub fn required_settings(&self) -> impl Iterator<Item = (&str, &str)> {
        let recorded = SCHEDULING_SETTINGS
            .into_iter()
            .filter_map(|key| Some((key, self.settings.get(key)?.as_str())));
        // Without a timer wheel, there are no timer messages.
        recorded.filter(|(key, value)| *key != TIMER_WHEEL || *value == "true")
    }

    /// Checks that a target broker has the [`Self::required_settings`].
    ///
    /// # Errors
    /// When a setting differs from the recorded value.
    pub fn require_settings(&self, member: &BrokerStatus) -> Result<()> {
        let mut required = self.required_settings();
        match required.find(|(key, value)| {
            !member
                .setting(key)
                .split_whitespace()
                .eq(value.split_whitespace())
        }) {
            Some((key, value)) => Err(Problem::new(
                format!("brokers.configuration.{key}"),
                format!(
                    "it is `{}`, but the recorded brokers had `{value}`, so scheduled messages would come at another time, or never",
                    member.setting(key)
                ),
                format!(
                    "upgrade this release with `{value}`; you can change it after those messages are delivered"
                ),
            )),
            None => Ok(()),
        }
    }

    /// Returns a hash of the decisions to renumber or hide messages, which change bytes of the
    /// commit log.
    #[must_use]
    pub fn digest(&self) -> u64 {
        let mut hasher = DefaultHasher::new();
        for (topic, queues) in &self.queues {
            for (id, queue) in queues {
                (topic, id, &queue.numbering).hash(&mut hasher);
            }
        }
        hasher.finish()
    }

    /// Returns how long the recorded master kept commit log files, if the recording has that
    /// setting.
    #[must_use]
    pub fn retention(&self) -> Option<Duration> {
        hours(self.settings.get(RETENTION)?)
    }

    /// Builds the store's files other than the commit log, by path. Topics and consumer groups that
    /// exist only in `target` are kept.
    ///
    /// # Errors
    /// When a table is invalid.
    pub fn files(&self, target: &BrokerStateTables) -> Result<Vec<(String, Vec<u8>)>> {
        // A new data version makes name servers and replicas adopt the table.
        let version = json!({"counter": 1, "timestamp": now() / 1_000});
        let mut topics = target.topics()?;
        topics.extend(self.topics.clone());
        let mut groups =
            json!({"subscriptionGroupTable": {}, "forbiddenTable": {}, "dataVersion": version});
        for source in [target.json(GROUPS)?, self.tables.json(GROUPS)?] {
            for table in ["subscriptionGroupTable", "forbiddenTable"] {
                for (name, entry) in source[table].as_object().into_iter().flatten() {
                    groups[table][name] = entry.clone();
                }
            }
        }
        let tables = [
            (
                TOPICS,
                json!({"topicConfigTable": topics, "dataVersion": version}).to_string(),
            ),
            (GROUPS, groups.to_string()),
            (OFFSETS, offsets_file(&self.offsets)),
        ];
        let files = tables
            .into_iter()
            .chain(self.tables.unchanged_files())
            .map(|(name, text)| (format!("config/{name}"), text.into_bytes()));
        // Build the broker's `checkpoint` file. Its zero timestamps make RocketMQ's crash recovery
        // index the whole commit log. The last field is the confirmed offset, at which recovery
        // stops on a broker with controllers.
        let checkpoint = [0, 0, 0, 0, self.log.end].map(u64::to_be_bytes).concat();
        Ok(files
            .chain([("checkpoint".to_owned(), checkpoint)])
            .collect())
    }
}

/// Selects and numbers the messages to restore in each queue. Omits the messages of deleted topics
/// and those that expired before the commit log offset `start`, because the source no longer had
/// them.
fn restored_queues(
    scan: &BrokerGroupScan,
    start: u64,
    topics: &mut RestoredTopics,
) -> Result<RestoredQueues> {
    let mut restored = RestoredQueues::new();
    for (name, topic) in &scan.topics {
        let deleted_before = topics.deletions.get(name).map_or(0, |it| it.before);
        let (is_system, queues) = (
            is_system_topic(name, |_| false),
            restored.entry(name.clone()).or_default(),
        );
        for (id, runs) in &topic.queues {
            let kept = runs
                .iter()
                .filter(|it| it.first.position >= deleted_before && it.last.position >= start);
            let mut numbering = QueueRenumbering::of(kept, start > 0);
            if is_system || !topics.table.get(name).is_none_or(has_simple_queues) {
                if numbering.has_overlap() && !is_system {
                    return Err(damaged(format!(
                        "the offsets of queue {id} of topic {name} start again, but nothing shows that the topic was deleted"
                    )));
                }
                numbering.keep_offsets();
            }
            if numbering.is_changed() {
                topics.warnings.push(format!(
                    "queue {id} of topic {name} had skipped or repeated offsets, as after a lost queue or master; its messages are all restored \
                     with consecutive ones, and consumers may read some again"
                ));
            }
            queues.insert(
                *id,
                RestoredQueue {
                    numbering,
                    read_before: None,
                },
            );
        }
    }
    Ok(restored)
}

/// Returns the end offset of each queue, and the padding for queues that have no message from the
/// commit log offset `start` on.
fn queue_ends(
    scan: &BrokerGroupScan,
    start: u64,
    topics: &RestoredTopics,
    queues: &RestoredQueues,
) -> (BTreeMap<Queue, u64>, BTreeMap<Queue, Range<u64>>) {
    let deletion = |name: &str| topics.deletions.get(name).copied().unwrap_or_default();
    let mut last = BTreeMap::new();
    for (name, trace) in &scan.history.traces {
        // Ignore the queue end offsets that were read for a deleted topic. They can exist because a
        // replica that has become the master still has the queues of deleted topics.
        let is_gone = topics.deletions.contains_key(name)
            && !topics.table.contains_key(name)
            && !is_system_topic(name, |_| false);
        if let Some(probe) = trace
            .probes
            .last()
            .filter(|it| it.sequence >= deletion(name).sequence && !is_gone)
        {
            last.extend(
                probe
                    .ends
                    .iter()
                    .map(|(id, end)| ((name.clone(), *id), (*end, false))),
            );
        }
    }
    for (name, topic) in &scan.topics {
        for (id, runs) in &topic.queues {
            let restored = queues.get(name).and_then(|it| it.get(id)?.numbering.end());
            let expired = runs
                .last()
                .filter(|it| it.first.position >= deletion(name).before);
            let end = restored
                .map(|end| (end, true))
                .or(expired.map(|it| (it.offsets.end, false)));
            last.extend(end.map(|end| ((name.clone(), *id), end)));
        }
    }
    // Decide which queues without messages get padding entries, which preserve their end offsets.
    // The topic name must be valid, because it comes from the backup and becomes a file path. The
    // commit log must start after offset 0, because only then does the broker take the padding for
    // expired messages.
    let is_name = |name: &str| {
        !name.is_empty()
            && name
                .chars()
                .all(|letter| letter.is_ascii_alphanumeric() || "%|_-".contains(letter))
    };
    last.retain(|(name, _), (end, has_messages)| {
        let can_pad = start > 0 && is_name(name) && name != timers::TOPIC;
        *end > 0
            && (*has_messages || can_pad)
            && topics.table.get(name).is_none_or(has_simple_queues)
    });
    let padded = last
        .iter()
        .filter(|(_, (_, has_messages))| !has_messages)
        .map(|(queue, (end, _))| (queue.clone(), 0..*end))
        .collect();
    (
        last.into_iter()
            .map(|(queue, (end, _))| (queue, end))
            .collect(),
        padded,
    )
}
