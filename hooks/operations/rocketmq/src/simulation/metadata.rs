//! A simulated broker's topics, subscription groups and offsets, and the requests that change them.

use std::collections::{BTreeMap, BTreeSet};

use midships_client_rocketmq::{
    ConsumerOffsets, DataVersion, ProductVersion, Reply, Request, SubscriptionGroup,
    SubscriptionGroups, TopicConfiguration, TopicConfigurations,
};
use serde_json::{Map, Value};

use crate::desired::Broker;
use crate::metadata::{DRAINED_MARK, LEAVING_MARK, MARK, is_system_group, is_system_topic};
use crate::view::BrokerSettings;

/// Empty broker settings for recognizing system topics. They suffice, because only the name of the
/// trace topic depends on the settings, and the simulation has no trace topic.
static NO_PROPERTIES: BTreeMap<String, String> = BTreeMap::new();
/// 5.5.0, which recreates a subscription group that is deleted without its offsets.
const MAKES_REMOVED_AGAIN: ProductVersion = ProductVersion(513);

/// Topics, subscription groups and offsets of one broker.
#[derive(Clone, Debug, Default)]
pub(super) struct Metadata {
    pub(super) topics: BTreeMap<String, TopicConfiguration>,
    pub(super) groups: BTreeMap<String, SubscriptionGroup>,
    pub(super) offsets: BTreeMap<String, BTreeMap<String, BTreeMap<u32, i64>>>,
}

/// A subscription group with the fields that a broker writes.
pub(super) fn group(name: &str, retries: u32) -> SubscriptionGroup {
    let mut other = Map::new();
    other.insert("retryMaxTimes".to_owned(), retries.into());
    SubscriptionGroup {
        name: name.to_owned(),
        consume_enabled: true,
        other,
    }
}

impl Metadata {
    /// The system topics and groups of a new broker.
    pub(super) fn of_new(broker: &Broker, version: ProductVersion) -> Self {
        let mut metadata = Self::default();
        let reply = format!("{}_REPLY_TOPIC", broker.cluster);
        let mut names = vec![
            "SELF_TEST_TOPIC",
            "BenchmarkTest",
            &broker.name,
            &broker.cluster,
        ];
        if version >= ProductVersion::FIRST_OF_FIVE {
            names.extend(["SCHEDULE_TOPIC_XXXX", "rmq_sys_wheel_timer", &reply]);
        }
        for name in names {
            metadata.put_topic(TopicConfiguration::plain(name, 1));
        }
        for name in ["TOOLS_CONSUMER", "CID_RMQ_SYS_TRANS"] {
            metadata.groups.insert(name.to_owned(), group(name, 16));
        }
        metadata
    }

    pub(super) fn put_topic(&mut self, topic: TopicConfiguration) {
        self.topics.insert(topic.name.clone(), topic);
    }

    /// The topics other than system topics.
    pub(super) fn user_topics<'a>(
        &'a self,
        broker: &'a Broker,
    ) -> impl Iterator<Item = &'a TopicConfiguration> {
        let is_made = |topic: &&TopicConfiguration| {
            let settings = BrokerSettings {
                version: ProductVersion::default(),
                properties: &NO_PROPERTIES,
            };
            !is_system_topic(&topic.name, broker, &settings)
        };
        self.topics.values().filter(is_made)
    }

    /// Whether every user topic of this broker also exists in `other`.
    pub(super) fn is_within(&self, broker: &Broker, other: &Self) -> bool {
        self.user_topics(broker)
            .all(|topic| other.topics.contains_key(&topic.name))
    }

    /// Describes the invariant violation if this broker has a writable topic while it lacks a
    /// subscription group or an offset that `source` had.
    pub(super) fn rashness(&self, broker: &Broker, source: &Self) -> Option<String> {
        let open = self.user_topics(broker).find(|topic| topic.is_written())?;
        let pod = &broker.pod;
        let told = |what: String| Some(format!("{pod} takes {} and lacks {what}", open.name));
        let mut groups = source.groups.keys();
        let is_lacking =
            |name: &&String| !is_system_group(name) && !self.groups.contains_key(*name);
        if let Some(group) = groups.find(is_lacking) {
            return told(format!("group {group}"));
        }
        for (group, topics) in &source.offsets {
            for topic in topics.keys() {
                let Some(there) = self.topics.get(topic).filter(|topic| topic.is_written()) else {
                    continue;
                };
                let begun = self.offsets.get(group).and_then(|topics| topics.get(topic));
                let lacks = |queue: &u32| !begun.is_some_and(|queues| queues.contains_key(queue));
                if let Some(queue) = (0..there.read_queues).find(lacks) {
                    return told(format!("an offset of {group} in {topic} {queue}"));
                }
            }
        }
        None
    }

    /// Applies a batch of topics. Like RocketMQ, it applies none if any of them is already
    /// unchanged.
    fn take_topics(
        &mut self,
        topics: &[TopicConfiguration],
        version: ProductVersion,
    ) -> Option<Reply> {
        let is_there = |topic: &TopicConfiguration| {
            let found = self.topics.get(&topic.name);
            found.is_some_and(|found| {
                found
                    .clone()
                    .with_attributes(found.attributes().unwrap_or_default())
                    == *topic
            })
        };
        if !topics.iter().any(is_there) {
            for topic in topics {
                self.take_topic(topic, &BTreeSet::new(), version)?;
            }
        }
        Some(Reply::Accepted)
    }

    /// Handles a request about topics, groups or offsets. Returns `None` for other or rejected
    /// requests.
    pub(super) fn serve(&mut self, request: &Request, version: ProductVersion) -> Option<Reply> {
        match request {
            Request::TopicConfigurations => Some(Reply::TopicConfigurations(TopicConfigurations {
                topics: self.topics.clone(),
                data_version: DataVersion::default(),
                other: Map::new(),
            })),
            Request::SubscriptionGroups => Some(Reply::SubscriptionGroups(SubscriptionGroups {
                groups: self.groups.clone(),
                data_version: DataVersion::default(),
                other: Map::new(),
            })),
            Request::ConsumerOffsets => Some(Reply::ConsumerOffsets(ConsumerOffsets {
                groups: self.offsets.clone(),
                other: Map::new(),
            })),
            Request::PutTopic {
                configuration,
                without_attributes,
            } => self.take_topic(configuration, without_attributes, version),
            Request::PutTopics { configurations } if request.is_known_by(version) => {
                self.take_topics(configurations, version)
            }
            Request::PutSubscriptionGroup { group } => {
                let mut group = group.clone();
                if let Some(Value::Object(changes)) = group.other.remove("attributes") {
                    // The broker rejects an attribute name without a leading `+`.
                    let attributes: Option<Map<String, Value>> = changes
                        .into_iter()
                        .map(|(name, value)| Some((name.strip_prefix('+')?.to_owned(), value)))
                        .collect();
                    group
                        .other
                        .insert("attributes".to_owned(), attributes?.into());
                }
                self.groups.insert(group.name.clone(), group);
                Some(Reply::Accepted)
            }
            Request::DeleteSubscriptionGroup {
                group,
                with_offsets,
            } => {
                let removed = self.groups.remove(group);
                // After the deletion, RocketMQ 5.5.0 checks whether the group is a "lite" group,
                // and that lookup recreates it.
                if version >= MAKES_REMOVED_AGAIN && !with_offsets && removed.is_some() {
                    let made = SubscriptionGroup {
                        name: group.clone(),
                        consume_enabled: true,
                        other: Map::new(),
                    };
                    self.groups.insert(group.clone(), made);
                }
                Some(Reply::Accepted)
            }
            Request::PutConsumerOffset {
                group,
                topic,
                queue,
                offset,
            } => {
                if version >= ProductVersion::FIRST_OF_FIVE
                    && !(self.topics.contains_key(topic) && self.groups.contains_key(group))
                {
                    return None;
                }
                let topics = self.offsets.entry(group.clone()).or_default();
                let queues = topics.entry(topic.clone()).or_default();
                queues.insert(*queue, i64::try_from(*offset).unwrap_or(i64::MAX));
                Some(Reply::Accepted)
            }
            _ => None,
        }
    }

    fn take_topic(
        &mut self,
        configuration: &TopicConfiguration,
        without: &BTreeSet<String>,
        version: ProductVersion,
    ) -> Option<Reply> {
        const FIXED: [&str; 2] = ["queue.type", "cleanup.policy"];
        let mut topic = configuration.clone();
        let found = self.topics.get(&topic.name);
        if version < ProductVersion::FIRST_OF_FIVE {
            topic = topic.with_attributes(BTreeMap::new());
            topic.order = found.is_some_and(|found| found.order);
        } else {
            let mut attributes = found
                .and_then(TopicConfiguration::attributes)
                .unwrap_or_default();
            let changes = configuration.attributes().unwrap_or_default();
            // Some attributes can be set only when the topic is created.
            if found.is_some() && changes.keys().any(|name| FIXED.contains(&name.as_str()))
                || without.iter().any(|name| !attributes.contains_key(name))
            {
                return None;
            }
            attributes.extend(changes);
            attributes.retain(|name, _| !without.contains(name));
            topic = topic.with_attributes(attributes);
        }
        self.put_topic(topic);
        Some(Reply::Accepted)
    }

    /// Describes the user topics, groups and offsets, and the placeholder groups that mark
    /// unfinished operations.
    pub(super) fn state(&self, broker: &Broker) -> String {
        let topics: Vec<String> = self
            .user_topics(broker)
            .map(|topic| {
                let attributes = topic.attributes().unwrap_or_default();
                format!(
                    "{} {}/{} {} {} {attributes:?}",
                    topic.name,
                    topic.read_queues,
                    topic.write_queues,
                    topic.permission,
                    topic.order
                )
            })
            .collect();
        let groups: Vec<String> = self
            .groups
            .values()
            .filter(|group| !is_system_group(&group.name))
            .map(|group| format!("{} {:?}", group.name, group.other))
            .collect();
        let marks = [MARK, LEAVING_MARK, DRAINED_MARK];
        format!(
            "{} topics [{}] groups [{}] offsets {:?} marks {:?}",
            broker.pod,
            topics.join(", "),
            groups.join(", "),
            self.offsets
                .iter()
                .map(|(group, topics)| (
                    group,
                    topics
                        .iter()
                        .map(|(topic, queues)| (topic, queues.len()))
                        .collect()
                ))
                .collect::<BTreeMap<_, BTreeMap<_, _>>>(),
            marks.map(|mark| self.groups.contains_key(mark))
        )
    }
}
