//! The stored form of RocketMQ metadata, and its mapping onto another set of broker groups.

use std::collections::BTreeMap;

use midships_backup::Result;
use midships_client_rocketmq::{
    ProductVersion, Request, SubscriptionGroup, TopicConfiguration, topic_list,
};
use midships_engine::step::Problem;
use midships_model::rocketmq::ORDER_CONFIGURATION;
use midships_operations_rocketmq::metadata;
use midships_operations_rocketmq::order::OrderedTopicQueueList;
use serde::{Deserialize, Serialize};
use serde_json::Value;

use super::accounts::Accounts;
use crate::document::invalid;

pub(super) const FORMAT: u64 = 1;

/// Name server values by namespace and key.
pub(super) type KeyValues = BTreeMap<String, BTreeMap<String, String>>;

/// The metadata backup of a release. Consumer offsets are omitted, because they point into commit
/// logs that a restored broker does not have.
#[derive(Default, Deserialize, Serialize)]
#[serde(rename_all = "camelCase")]
pub(super) struct MetadataSnapshot {
    pub format: u64,
    pub broker_groups: Vec<BrokerGroupMetadata>,
    pub key_values: KeyValues,
    pub accounts: Accounts,
}

/// The user-created topics and consumer groups of one broker group.
#[derive(Default, Deserialize, Serialize)]
#[serde(rename_all = "camelCase")]
pub(super) struct BrokerGroupMetadata {
    pub name: String,
    pub version: ProductVersion,
    pub topics: BTreeMap<String, TopicConfiguration>,
    pub consumer_groups: BTreeMap<String, SubscriptionGroup>,
}

impl MetadataSnapshot {
    pub(crate) fn read(file: Value) -> Result<Self> {
        if let Some(format) = file["format"].as_u64().filter(|format| *format > FORMAT) {
            let why = format!("the backup has the newer format {format}");
            return Err(Problem::new("restore", why, "restore with a newer chart"));
        }
        // Discard the parser's error message, because it could quote a password.
        let snapshot = serde_json::from_value::<Self>(file).ok();
        snapshot
            .filter(|snapshot| !snapshot.broker_groups.is_empty())
            .ok_or_else(|| invalid("the file is not a RocketMQ metadata backup"))
    }

    pub(crate) fn items(&self) -> usize {
        let groups = self
            .broker_groups
            .iter()
            .map(|group| group.topics.len() + group.consumer_groups.len());
        groups
            .chain(self.key_values.values().map(BTreeMap::len))
            .sum::<usize>()
            + self.accounts.count()
    }

    /// Returns the requests that create the topics and consumer groups that `targets[index]` lacks.
    /// If the backup has a different number of broker groups, the shorter list wraps around.
    pub(crate) fn missing(
        &self,
        targets: &[BrokerGroupMetadata],
        index: usize,
    ) -> Result<Vec<Request>> {
        let target = &targets[index];
        let shorter = targets.len().min(self.broker_groups.len());
        let (mut groups, mut topics) = (BTreeMap::new(), BTreeMap::new());
        for source in self
            .broker_groups
            .iter()
            .skip(index % shorter)
            .step_by(shorter)
        {
            for (name, group) in &source.consumer_groups {
                if !target.consumer_groups.contains_key(name) {
                    groups.entry(name).or_insert(group);
                }
            }
            for (name, topic) in source
                .topics
                .iter()
                .filter(|(name, _)| !target.topics.contains_key(*name))
            {
                if let Some(attribute) =
                    metadata::unknown_attribute(topic, source.version, target.version)
                {
                    return Err(Problem::new(
                        "brokers.image.tag",
                        format!(
                            "RocketMQ {} lacks the attribute {attribute} of topic {name}",
                            target.version
                        ),
                        format!("restore into RocketMQ {} or later", source.version),
                    ));
                }
                topics.entry(name).or_insert(topic);
            }
        }
        let groups = groups
            .into_values()
            .filter_map(|group| metadata::group_like(group, None, false));
        let topics = topics.into_values().filter_map(|topic| {
            metadata::topic_like(topic, topic.permission, None, target.version)
        });
        Ok(groups
            .chain(topic_list::gathered(topics.collect(), target.version))
            .collect())
    }

    /// Returns the name server values to restore. The entries of ordered topics contain broker
    /// names, so they are rebuilt if the target's broker names differ.
    pub(crate) fn key_values_for(&self, targets: &[BrokerGroupMetadata]) -> KeyValues {
        let mut key_values = self.key_values.clone();
        let names = self.broker_groups.iter().map(|group| &group.name);
        if names.ne(targets.iter().map(|group| &group.name)) {
            for (topic, entry) in key_values
                .get_mut(ORDER_CONFIGURATION)
                .into_iter()
                .flatten()
            {
                let queues = targets.iter().filter_map(|group| {
                    Some((group.name.clone(), group.topics.get(topic)?.write_queues))
                });
                *entry = OrderedTopicQueueList(queues.collect()).to_string();
            }
        }
        key_values
    }
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    /// One group per string, with one topic per letter.
    fn groups(prefix: &str, topics: &[&str]) -> Vec<BrokerGroupMetadata> {
        let topic = |letter: char| {
            (
                letter.to_string(),
                TopicConfiguration::plain(&letter.to_string(), 4),
            )
        };
        let group = |(index, letters): (usize, &&str)| BrokerGroupMetadata {
            name: format!("{prefix}-{index}"),
            topics: letters.chars().map(topic).collect(),
            ..BrokerGroupMetadata::default()
        };
        topics.iter().enumerate().map(group).collect()
    }

    fn snapshot() -> MetadataSnapshot {
        let order = [("a".to_owned(), "old-1:4;old-0:4".to_owned())].into();
        MetadataSnapshot {
            format: FORMAT,
            broker_groups: groups("old", &["ab", "ac"]),
            key_values: [(ORDER_CONFIGURATION.to_owned(), order)].into(),
            accounts: Accounts::default(),
        }
    }

    #[test]
    fn every_missing_topic_is_placed_whatever_the_number_of_groups() {
        let created = |existing: &[&str]| -> Vec<String> {
            let targets = groups("new", existing);
            let name = |request| match request {
                Request::PutTopic { configuration, .. } => configuration.name,
                other => panic!("{other}"),
            };
            let of = |index| {
                snapshot()
                    .missing(&targets, index)
                    .unwrap()
                    .into_iter()
                    .map(name)
                    .collect()
            };
            (0..targets.len()).map(of).collect()
        };
        assert_eq!(created(&[""]), ["abc"]);
        assert_eq!(created(&["", "", ""]), ["ab", "ac", "ab"]);
        assert_eq!(created(&["a", "ac"]), ["b", ""]);
    }

    #[test]
    fn order_entries_name_the_restored_brokers() {
        let entry = |prefix| {
            snapshot().key_values_for(&groups(prefix, &["a", "a"]))[ORDER_CONFIGURATION]["a"]
                .clone()
        };
        assert_eq!(entry("old"), "old-1:4;old-0:4");
        assert_eq!(entry("new"), "new-0:4;new-1:4");
    }

    #[test]
    fn an_older_broker_refuses_topic_attributes() {
        let mut snapshot = snapshot();
        let topic = snapshot.broker_groups[0].topics.get_mut("a").unwrap();
        topic
            .other
            .insert("attributes".to_owned(), json!({"message.type": "FIFO"}));
        assert_eq!(
            snapshot
                .missing(&groups("new", &[""]), 0)
                .unwrap_err()
                .object,
            "brokers.image.tag"
        );
    }

    #[test]
    fn other_files_and_newer_formats_are_refused() {
        assert_eq!(
            MetadataSnapshot::read(json!(snapshot())).unwrap().items(),
            5
        );
        for (file, why) in [
            (json!({"format": 2}), "newer format"),
            (json!({"vhosts": []}), "not a RocketMQ"),
            (json!(MetadataSnapshot::default()), "not a RocketMQ"),
        ] {
            assert!(
                MetadataSnapshot::read(file)
                    .err()
                    .unwrap()
                    .why
                    .contains(why)
            );
        }
    }
}
