//! Compares versions of a master's topic table to detect topic deletions.
//!
//! A topic can be deleted and recreated between two samples. Both tables then list the topic, but
//! the version counter includes both changes.

use std::collections::BTreeMap;

use midships_backup::Result;

use super::tables::{BrokerStateTables, TOPICS, queue_count};

/// How much deleting and recreating a topic adds to the table's version counter.
const RECREATION: i64 = 2;

/// The `dataVersion` of a topic table.
#[derive(Clone, Copy, Debug)]
pub(super) struct TableVersion {
    counter: i64,
    /// The time of the last change, in Unix milliseconds.
    pub time: i64,
    /// With controllers, the epoch of the master.
    pub epoch: Option<i64>,
}

/// The version, topic names and queue counts of a master's topic table.
#[derive(Clone, Debug, Default)]
pub(super) struct TopicTable {
    pub version: Option<TableVersion>,
    /// The number of queues of each topic.
    pub queues: BTreeMap<String, u32>,
}

impl TopicTable {
    pub(crate) fn of(tables: &BrokerStateTables) -> Result<Self> {
        let json = tables.json(TOPICS)?;
        let (version, topics) = (&json["dataVersion"], json["topicConfigTable"].as_object());
        let numbers = version["counter"]
            .as_i64()
            .zip(version["timestamp"].as_i64());
        Ok(Self {
            version: numbers.map(|(counter, time)| TableVersion {
                counter,
                time,
                epoch: version["stateVersion"].as_i64(),
            }),
            queues: topics
                .into_iter()
                .flatten()
                .map(|(name, topic)| (name.clone(), queue_count(topic)))
                .collect(),
        })
    }

    /// Returns the topics that this table has and `other` lacks.
    pub(crate) fn topics_missing_from<'a>(
        &'a self,
        other: &'a Self,
    ) -> impl Iterator<Item = &'a String> {
        self.queues
            .keys()
            .filter(|name| !other.queues.contains_key(*name))
    }

    /// Returns the number of changes since an `earlier` table, or `None` unless the same master
    /// made them all. A new master counts from its own, older copy of the table.
    pub(crate) fn changes_since(&self, earlier: &Self) -> Option<i64> {
        let (own, earlier) = self.version.zip(earlier.version)?;
        let count = own.counter.checked_sub(earlier.counter)?;
        (own.epoch == earlier.epoch && own.time >= earlier.time && count >= 0).then_some(count)
    }

    /// Whether a topic that both tables list may have been deleted and recreated in between.
    pub(crate) fn may_hide_deletion(&self, earlier: &Self) -> bool {
        let visible =
            self.topics_missing_from(earlier).count() + earlier.topics_missing_from(self).count();
        let hidden = self.changes_since(earlier).zip(i64::try_from(visible).ok());
        hidden.is_none_or(|(all, visible)| !(0..RECREATION).contains(&(all - visible)))
    }

    /// Whether the version advanced by exactly one deletion and one creation. If a topic was
    /// recreated, the table's timestamp is then the time of its creation.
    pub(crate) fn fits_one_recreation(&self, earlier: &Self) -> bool {
        self.changes_since(earlier) == Some(RECREATION)
    }
}
