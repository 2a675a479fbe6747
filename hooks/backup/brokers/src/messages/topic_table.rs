//! What the versions of a master's topic table reveal about deletions.
//!
//! A topic can be deleted and created again between two samples. Both tables then list it, but the version has counted both changes.

use std::collections::BTreeMap;

use midships_backup::Result;

use super::tables::{TOPICS, Tables, queue_count};

/// Each deletion and each creation increments the counter.
const RECREATION: i64 = 2;

#[derive(Clone, Copy, Debug)]
pub(super) struct Version {
    counter: i64,
    /// The time of the last change, in Unix milliseconds.
    pub time: i64,
    /// With controllers, the epoch of the master.
    pub epoch: Option<i64>,
}

/// The topics of one table, without their settings.
#[derive(Clone, Debug, Default)]
pub(super) struct TopicTable {
    pub version: Option<Version>,
    /// The number of queues of each topic.
    pub queues: BTreeMap<String, u32>,
}

impl TopicTable {
    pub fn of(tables: &Tables) -> Result<Self> {
        let json = tables.json(TOPICS)?;
        let (version, topics) = (&json["dataVersion"], json["topicConfigTable"].as_object());
        let numbers = version["counter"]
            .as_i64()
            .zip(version["timestamp"].as_i64());
        Ok(Self {
            version: numbers.map(|(counter, time)| Version {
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

    /// The topics that `other` lacks.
    pub fn beyond<'a>(&'a self, other: &'a Self) -> impl Iterator<Item = &'a String> {
        self.queues
            .keys()
            .filter(|name| !other.queues.contains_key(*name))
    }

    /// The number of changes since an `earlier` table, if one master has made them all. A new master starts from its own, older copy.
    pub fn changes_since(&self, earlier: &Self) -> Option<i64> {
        let (own, earlier) = self.version.zip(earlier.version)?;
        let count = own.counter.checked_sub(earlier.counter)?;
        (own.epoch == earlier.epoch && own.time >= earlier.time && count >= 0).then_some(count)
    }

    /// Whether a topic of both tables may have been deleted and created again in between.
    pub fn may_hide_deletion(&self, earlier: &Self) -> bool {
        let visible = self.beyond(earlier).count() + earlier.beyond(self).count();
        let hidden = self.changes_since(earlier).zip(i64::try_from(visible).ok());
        hidden.is_none_or(|(all, visible)| !(0..RECREATION).contains(&(all - visible)))
    }

    /// Whether such a deletion and creation would be the only changes, so that the table has the time of the creation.
    pub fn fits_one_recreation(&self, earlier: &Self) -> bool {
        self.changes_since(earlier) == Some(RECREATION)
    }
}
