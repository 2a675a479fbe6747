//! Decides which topics and messages a broker group had at the restore point. A message is omitted
//! only on evidence that its topic was deleted.

use std::collections::BTreeMap;

use midships_backup::Result;
use midships_client_rocketmq::system::{is_system_topic, is_temporary};
use serde_json::{Map, Value, json};

use super::format::{MasterSample, has_messages};
use super::history::{TopicDeletion, TopicDeletionEvidence};
use super::runs::TopicMessageRuns;
use super::scan::BrokerGroupScan;

/// The bit of a topic's permission that allows sends.
const WRITE: u64 = 2;
/// The maximum number of topic names in one warning.
const NAMED: usize = 20;

/// The topics to restore in a broker group, and the deletions that exclude messages from the
/// restore.
pub(super) struct RestoredTopics {
    pub table: Map<String, Value>,
    pub deletions: BTreeMap<String, TopicDeletion>,
    pub warnings: Vec<String>,
}

impl RestoredTopics {
    pub(crate) fn of(scan: &BrokerGroupScan, sample: &MasterSample) -> Result<Self> {
        let (history, untraced) = (&scan.history, TopicDeletionEvidence::default());
        let seen = history
            .traces
            .iter()
            .filter_map(|(name, trace)| Some((name.clone(), *trace.deletions.last()?)));
        let mut own = Self {
            table: sample.tables.topics()?,
            deletions: seen.collect(),
            warnings: Vec::new(),
        };
        let mut later = history.last_topics.topics()?;
        for (name, topic) in scan
            .topics
            .iter()
            .filter(|(name, _)| !is_system_topic(name, |_| false))
        {
            let (trace, deletion) = (
                history.traces.get(name).unwrap_or(&untraced),
                own.deletions.entry(name.clone()).or_default(),
            );
            for removal in &trace.removals {
                // Under the same master, only a deletion removes a topic from the table. After a
                // failover, the topic's queues must also have been found empty.
                let next = trace
                    .probes
                    .iter()
                    .find(|it| it.sequence >= removal.change.sequence);
                let next = next.filter(|it| it.epoch == removal.change.epoch);
                let found = topic.deletion_by(&removal.change, 0, next);
                deletion.include(
                    found
                        .filter(|_| !removal.has_new_master || next.is_some())
                        .unwrap_or_default(),
                );
            }
            topic.add_hidden_deletions(name, &history.changes, &trace.probes, deletion);
            if own.table.contains_key(name) {
                continue;
            }
            if topic.runs().all(|run| run.last.position < sample.before) {
                own.evaluate_unlisted_topic(name, (topic, trace), sample);
            } else {
                // The topic has messages newer than the sampled topic table, so it was created
                // after that table was read.
                let queues = topic
                    .queues
                    .keys()
                    .max()
                    .map_or(1, |id| id.saturating_add(1));
                let plain = || json!({"topicName": name, "readQueueNums": queues, "writeQueueNums": queues, "perm": 6});
                own.table
                    .insert(name.clone(), later.remove(name).unwrap_or_else(plain));
            }
        }
        own.keep_forgotten(scan);
        // Drop the system topics named after the source's cluster and broker. The target's brokers
        // create their own.
        own.table.retain(|name, _| {
            !sample
                .names
                .iter()
                .any(|own| name.contains(own.as_str()) && is_system_topic(name, |it| it == own))
        });
        for (name, topic) in own
            .table
            .iter()
            .filter(|(name, _)| !is_system_topic(name, |_| false))
        {
            if topic["perm"].as_u64().is_some_and(|it| it & WRITE == 0) {
                own.warnings.push(format!(
                    "topic {name} was closed to sends at that time, as during a transfer or a scale-in; open it with `mqadmin updateTopicPerm` if \
                     it should take messages"
                ));
            }
        }
        Ok(own)
    }

    /// Restores the topics without recorded messages that disappeared from the topic table only
    /// because of a failover.
    fn keep_forgotten(&mut self, scan: &BrokerGroupScan) {
        let mut names = Vec::new();
        for (name, trace) in &scan.history.traces {
            let Some((since, settings)) = trace.forgotten.last() else {
                continue;
            };
            let is_deleted = trace.deletions.iter().any(|it| it.sequence > *since)
                || trace.removals.iter().any(|it| it.change.sequence > *since);
            let is_decided = scan.topics.contains_key(name) || self.table.contains_key(name);
            if !is_deleted && !is_decided && !is_temporary(name) {
                self.table.insert(name.clone(), settings.clone());
                names.push(name.as_str());
            }
        }
        if !names.is_empty() {
            self.warnings.push(format!(
                "a new master did not know {} topics without messages, but nothing shows that they were deleted, so they are restored: {}{}",
                names.len(),
                names[..names.len().min(NAMED)].join(", "),
                if names.len() > NAMED { ", ..." } else { "" }
            ));
        }
    }

    /// Decides whether a topic was deleted, when the sampled topic table lacks it and all its
    /// messages precede that sample. Its messages are omitted if it is a temporary topic, its
    /// queues were found empty, or its queues were not read and no failover explains its absence.
    fn evaluate_unlisted_topic(
        &mut self,
        name: &str,
        (topic, trace): (&TopicMessageRuns, &TopicDeletionEvidence),
        sample: &MasterSample,
    ) {
        let deletion = self.deletions.entry(name.to_owned()).or_default();
        let positions = topic.runs().map(|run| run.first.position);
        let Some(first) = positions.filter(|it| *it >= deletion.before).min() else {
            return;
        };
        let removal = trace.removals.last().filter(|it| it.change.after > first);
        let since = removal.map_or(0, |it| it.change.sequence);
        // Keep the messages if the topic's queues still have them, or if a failover explains why
        // the topic table lacks the topic. A master that was elected within a minute of the topic's
        // creation has the topic's queues, but not its table entry.
        let is_kept = match trace
            .probes
            .last()
            .filter(|it| it.before > first && it.sequence >= since)
        {
            _ if is_temporary(name) => false,
            Some(probe) => has_messages(&probe.ends),
            None => removal.is_some_and(|it| it.has_new_master),
        };
        match removal {
            _ if !is_kept => deletion.include(TopicDeletion {
                before: sample.before,
                sequence: sample.sequence,
            }),
            Some(removal) => {
                self.table.insert(name.to_owned(), removal.settings.clone());
                self.warnings.push(format!(
                    "a new master did not know topic {name}, but nothing shows that it was deleted, so it is restored"
                ));
            }
            // The queues may also belong to a deleted topic whose deletion a replica missed. Keep
            // the messages without creating the topic, so that they are invisible to clients, as on
            // the source.
            None => self.warnings.push(format!(
                "the master did not know topic {name}, but had its messages; create the topic to read them, or delete it to drop them"
            )),
        }
    }
}
