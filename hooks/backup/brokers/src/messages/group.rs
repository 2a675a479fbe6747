//! Turns the scan of a broker group into the files of its store.

use std::collections::BTreeMap;
use std::ops::Range;

use midships_backup::Result;
use midships_backup::continuous::{Frame, now};
use midships_client_rocketmq::ProductVersion;
use midships_client_rocketmq::commit_log::{Record, Splitter};
use midships_client_rocketmq::system::is_system_topic;
use midships_operations_rocketmq::copies::queue_ends::Queue;
use serde_json::{Map, Value, json};

use super::format::Sample;
use super::scan::{Scan, damaged, extend};
use super::tables::{
    GROUPS, OFFSETS, Offsets, TOPICS, Tables, TimerProgress, has_simple_queues, offsets_file,
};
use super::timers::{self, Timers};

/// The store of one broker group.
#[derive(Debug)]
#[non_exhaustive]
pub struct GroupPlan {
    /// The offsets of its commit log.
    pub log: Range<u64>,
    /// The size of its commit log files.
    pub file_size: u64,
    /// The version of its master.
    pub version: ProductVersion,
    /// The next offset of each queue that has had a message.
    pub ends: BTreeMap<Queue, u64>,
    /// The entries that make a queue whose messages have all expired continue at its end.
    pub padded: BTreeMap<Queue, Range<u64>>,
    since: i64,
    deleted_before: BTreeMap<String, u64>,
    timers: (Timers, TimerProgress),
    pub(super) topics: Map<String, Value>,
    offsets: Offsets,
    tables: Tables,
}

impl GroupPlan {
    pub(super) fn of(mut scan: Scan) -> Result<Self> {
        let mut sample = std::mem::take(&mut scan.origin.sample);
        if sample.file_size == 0 {
            // Of the tables of a later time, only the definitions can be used.
            sample = Sample {
                start: 0,
                before: 0,
                ..scan.first_sample.take().unwrap_or_default()
            };
            sample
                .tables
                .0
                .retain(|name, _| [TOPICS, GROUPS].contains(&name.as_str()));
        }
        let start = scan.origin.start.max(sample.start);
        if start.checked_rem(sample.file_size) != Some(0) || scan.end < start.max(scan.base.1) {
            return Err(damaged("it lacks a part of a broker group"));
        }
        let topics = topics(&mut scan, &sample)?;
        let (ends, padded) = queue_ends(&scan, start, &topics);
        let mut offsets = sample.tables.offsets()?;
        scan.pops.forget_revived(&sample.names[0], &offsets);
        scan.pops.rewind(&mut offsets);
        for (key, queues) in &mut offsets {
            let topic = key.split('@').next().unwrap_or_default();
            // An offset beyond the end would skip new messages.
            for (queue, offset) in queues
                .iter_mut()
                .filter(|_| topics.get(topic).is_none_or(has_simple_queues))
            {
                *offset = (*offset).min(
                    ends.get(&(topic.to_owned(), *queue))
                        .map_or(0, |end| end.cast_signed()),
                );
            }
        }
        Ok(Self {
            log: start..scan.end,
            file_size: sample.file_size,
            version: sample.version,
            ends,
            padded,
            since: scan.origin.since,
            deleted_before: scan
                .topics
                .into_iter()
                .map(|(name, topic)| (name, topic.deleted_before))
                .collect(),
            timers: (scan.timers, sample.tables.timer_progress()?),
            topics,
            offsets,
            tables: sample.tables,
        })
    }

    /// The files of the store other than the commit log, by path. The target keeps the topics and groups that the recording lacks.
    ///
    /// # Errors
    /// When a table is invalid.
    pub fn files(&self, target: &Tables) -> Result<Vec<(String, Vec<u8>)>> {
        // A new version makes name servers and replicas take the table.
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
        // Without times, recovery indexes the whole log. With controllers, it stops at the confirmed offset.
        let checkpoint = [0, 0, 0, 0, self.log.end].map(u64::to_be_bytes).concat();
        Ok(files
            .chain([("checkpoint".to_owned(), checkpoint)])
            .collect())
    }
}

/// The topic table at the cut. It also completes the deletions in `scan`.
fn topics(scan: &mut Scan, sample: &Sample) -> Result<Map<String, Value>> {
    let (mut topics, mut later) = (sample.tables.topics()?, scan.last_topics.topics()?);
    for (name, before) in &sample.deleted {
        let topic = scan.topics.entry(name.clone()).or_default();
        topic.deleted_before = topic.deleted_before.max(*before);
    }
    for (name, topic) in &mut scan.topics {
        if topics.contains_key(name) || is_system_topic(name, |_| false) {
            continue;
        }
        if topic
            .queues
            .values()
            .all(|last| last.position < sample.before)
        {
            topic.deleted_before = topic.deleted_before.max(sample.before);
        } else {
            // It was created after the sample.
            let queues = topic
                .queues
                .keys()
                .max()
                .map_or(1, |id| id.saturating_add(1));
            let plain = || json!({"topicName": name, "readQueueNums": queues, "writeQueueNums": queues, "perm": 6});
            topics.insert(name.clone(), later.remove(name).unwrap_or_else(plain));
        }
    }
    // The target's brokers create these for their own names.
    topics.retain(|name, _| {
        !sample
            .names
            .iter()
            .any(|own| name.contains(own.as_str()) && is_system_topic(name, |it| it == own))
    });
    Ok(topics)
}

/// The end of each queue, and the padding of those that have no message from `start` on.
fn queue_ends(
    scan: &Scan,
    start: u64,
    topics: &Map<String, Value>,
) -> (BTreeMap<Queue, u64>, BTreeMap<Queue, Range<u64>>) {
    let mut last = BTreeMap::new();
    for (name, queues) in &scan.origin.ends {
        if scan
            .topics
            .get(name)
            .is_none_or(|topic| topic.deleted_before < scan.base.0)
        {
            last.extend(
                queues
                    .iter()
                    .map(|(id, end)| ((name.clone(), *id), (*end, false))),
            );
        }
    }
    for (name, topic) in &scan.topics {
        let kept = topic
            .queues
            .iter()
            .filter(|(_, it)| it.position >= topic.deleted_before);
        last.extend(kept.map(|(id, it)| {
            (
                (name.clone(), *id),
                (it.offset.saturating_add(1), it.position >= start),
            )
        }));
    }
    // Names come from the store, and become paths. Padding looks expired only if the log starts after offset 0.
    let is_name = |name: &str| {
        !name.is_empty()
            && name
                .chars()
                .all(|letter| letter.is_ascii_alphanumeric() || "%|_-".contains(letter))
    };
    last.retain(|(name, _), (end, has_messages)| {
        let can_pad = start > 0 && is_name(name) && name != timers::TOPIC;
        *end > 0 && (*has_messages || can_pad) && topics.get(name).is_none_or(has_simple_queues)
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

/// The second pass over a group's frames.
pub(super) struct LogCopy<'a> {
    group: &'a GroupPlan,
    log: Splitter,
    pending_timers: u64,
    pub messages: u64,
}

impl<'a> LogCopy<'a> {
    pub fn new(group: &'a GroupPlan) -> Self {
        Self {
            group,
            log: Splitter::new(group.log.start),
            pending_timers: 0,
            messages: 0,
        }
    }

    pub fn is_complete(&self) -> bool {
        self.log.position() >= self.group.log.end
    }

    /// Appends the restored form of a frame's records to `output`.
    pub fn add(&mut self, frame: &Frame, output: &mut Vec<u8>) -> Result<()> {
        let group = self.group;
        if frame.time <= group.since || self.is_complete() {
            return Ok(());
        }
        extend(&mut self.log, frame)?;
        while !self.is_complete()
            && let Some((bytes, record)) = self.log.take(group.log.end).map_err(damaged)?
        {
            let at = output.len();
            output.extend_from_slice(bytes);
            let Some(record) = record.filter(Record::is_queued) else {
                continue;
            };
            if record.topic == timers::TOPIC {
                if group.timers.0.is_pending(&record, group.timers.1) {
                    Record::renumber(&mut output[at..], self.pending_timers);
                    self.pending_timers += 1;
                } else {
                    Record::hide(&mut output[at..]);
                }
            } else if group
                .deleted_before
                .get(&*record.topic)
                .is_some_and(|end| record.log_offset < *end)
            {
                Record::hide(&mut output[at..]);
            } else {
                self.messages += u64::from(!is_system_topic(&record.topic, |_| false));
            }
        }
        Ok(())
    }
}
