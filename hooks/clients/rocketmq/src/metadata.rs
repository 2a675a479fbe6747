//! The configuration of topics and consumer groups, in requests and in responses.

use std::cmp::Ordering;
use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};
use serde_json::Map;

use crate::decoding::{DecodeError, json, with_other};
use crate::fastjson::Value;
use crate::node::JsonNode;

/// A topic's configuration on one broker.
#[derive(Clone, Debug, Default, Eq, PartialEq, Hash, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub struct TopicConfiguration {
    /// The topic's name.
    pub name: String,
    /// The number of read queues.
    pub read_queues: u32,
    /// The number of write queues.
    pub write_queues: u32,
    /// The permission bits: 4 read, 2 write, 1 inherit.
    pub permission: u32,
    /// Whether it is an ordered topic.
    pub order: bool,
    /// All other fields, unchanged, including those that this client does not know.
    pub other: Map<String, serde_json::Value>,
}

impl TopicConfiguration {
    /// The permission bit that makes a topic writable.
    pub const WRITE: u32 = 2;
    /// The field with the message filter type.
    pub(crate) const FILTER_TYPE: &str = "topicFilterType";
    /// The field with the system flag.
    pub(crate) const SYSTEM_FLAG: &str = "topicSysFlag";
    /// The field with the topic attributes. Since 5.0.0.
    pub(crate) const ATTRIBUTES: &str = "attributes";

    /// A readable and writable topic with default settings.
    #[must_use]
    pub fn plain(name: &str, queues: u32) -> Self {
        let mut other = Map::new();
        other.insert(Self::FILTER_TYPE.to_owned(), "SINGLE_TAG".into());
        other.insert(Self::SYSTEM_FLAG.to_owned(), 0.into());
        Self {
            name: name.to_owned(),
            read_queues: queues,
            write_queues: queues,
            permission: 6,
            order: false,
            other,
        }
    }

    /// The message filter type. Defaults to `SINGLE_TAG`.
    #[must_use]
    pub fn filter_type(&self) -> &str {
        let said = self.other.get(Self::FILTER_TYPE);
        said.and_then(serde_json::Value::as_str)
            .unwrap_or("SINGLE_TAG")
    }

    /// The system flag. Defaults to 0.
    #[must_use]
    pub fn system_flag(&self) -> i64 {
        let said = self.other.get(Self::SYSTEM_FLAG);
        said.and_then(serde_json::Value::as_i64).unwrap_or(0)
    }

    /// The attributes by name, or `None` if the field is absent, as it is before 5.0.0.
    #[must_use]
    pub fn attributes(&self) -> Option<BTreeMap<String, String>> {
        let said = self.other.get(Self::ATTRIBUTES)?.as_object()?;
        let attribute = |(name, value): (&String, &serde_json::Value)| {
            let value = value
                .as_str()
                .map_or_else(|| value.to_string(), str::to_owned);
            (name.clone(), value)
        };
        Some(said.iter().map(attribute).collect())
    }

    /// Replaces all attributes.
    #[must_use]
    pub fn with_attributes(mut self, attributes: BTreeMap<String, String>) -> Self {
        if attributes.is_empty() {
            self.other.remove(Self::ATTRIBUTES);
        } else {
            let attributes: Map<String, serde_json::Value> = attributes
                .into_iter()
                .map(|(name, value)| (name, value.into()))
                .collect();
            self.other
                .insert(Self::ATTRIBUTES.to_owned(), attributes.into());
        }
        self
    }

    /// Whether the topic is writable and has at least one write queue.
    #[must_use]
    pub fn is_written(&self) -> bool {
        self.permission & Self::WRITE != 0 && self.write_queues > 0
    }
}

impl TopicConfiguration {
    /// Encodes all fields under RocketMQ's names, including those in `other` that this client does
    /// not interpret.
    #[must_use]
    pub fn to_value(&self) -> Value {
        with_other(
            vec![
                ("topicName", Value::Text(self.name.clone())),
                ("readQueueNums", Value::Integer(self.read_queues.into())),
                ("writeQueueNums", Value::Integer(self.write_queues.into())),
                ("perm", Value::Integer(self.permission.into())),
                ("order", Value::Boolean(self.order)),
            ],
            &self.other,
        )
    }
}

pub(crate) fn topic_configuration(node: &JsonNode) -> Result<TopicConfiguration, DecodeError> {
    let known = [
        "topicName",
        "readQueueNums",
        "writeQueueNums",
        "perm",
        "order",
    ];
    Ok(TopicConfiguration {
        name: node.field("topicName").text()?,
        read_queues: node.field("readQueueNums").count()?,
        write_queues: node.field("writeQueueNums").count()?,
        permission: node.field("perm").count()?,
        order: node.field("order").boolean()?,
        other: node.without(&known)?,
    })
}

/// A subscription group's configuration on one broker.
#[derive(Clone, Debug, Default, Eq, PartialEq, Hash, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub struct SubscriptionGroup {
    /// The group's name.
    pub name: String,
    /// Whether its members may consume.
    pub consume_enabled: bool,
    /// All other fields, unchanged, including those that this client does not know.
    pub other: Map<String, serde_json::Value>,
}

impl SubscriptionGroup {
    pub(crate) fn read(node: &JsonNode) -> Result<Self, DecodeError> {
        Ok(Self {
            name: node.field("groupName").text()?,
            consume_enabled: node.field("consumeEnable").boolean()?,
            other: node.without(&["groupName", "consumeEnable"])?,
        })
    }

    /// Encodes all fields under RocketMQ's names, including those in `other` that this client does
    /// not interpret.
    #[must_use]
    pub fn to_value(&self) -> Value {
        with_other(
            vec![
                ("groupName", Value::Text(self.name.clone())),
                ("consumeEnable", Value::Boolean(self.consume_enabled)),
            ],
            &self.other,
        )
    }
}

/// Implements comparison and ordering that ignore the order of the uninterpreted fields in `other`.
macro_rules! ordered_by_value {
    ($name:ty) => {
        impl Ord for $name {
            fn cmp(&self, other: &Self) -> Ordering {
                self.to_value().sorted().cmp(&other.to_value().sorted())
            }
        }

        impl PartialOrd for $name {
            fn partial_cmp(&self, other: &Self) -> Option<Ordering> {
                Some(self.cmp(other))
            }
        }
    };
}

ordered_by_value!(TopicConfiguration);
ordered_by_value!(SubscriptionGroup);

/// The only field of RocketMQ's `CreateTopicListRequestBody`.
const FIELD: &str = "topicConfigList";

/// Encodes the body of a request that creates several topics. The broker reads attributes as
/// changes, so each name gets a `+` prefix.
pub(crate) fn write_topics(topics: &[TopicConfiguration]) -> Vec<u8> {
    let signed = topics
        .iter()
        .map(|topic| renamed(topic.clone(), |name| format!("+{name}")).to_value());
    let body = Value::object([(FIELD, Value::Array(signed.collect()))]);
    body.to_fastjson().into_bytes()
}

/// Decodes a body that `write_topics` encoded.
pub(crate) fn read_topics(body: &[u8]) -> Result<Vec<TopicConfiguration>, DecodeError> {
    let value = json(body)?;
    let unsigned = |node| {
        let topic = topic_configuration(&node)?;
        Ok(renamed(topic, |name| {
            name.trim_start_matches('+').to_owned()
        }))
    };
    JsonNode::of(&value)
        .field(FIELD)
        .items()?
        .into_iter()
        .map(unsigned)
        .collect()
}

/// Applies `rename` to the name of each attribute.
fn renamed(topic: TopicConfiguration, rename: impl Fn(&str) -> String) -> TopicConfiguration {
    let attributes = topic.attributes().unwrap_or_default().into_iter();
    topic.with_attributes(
        attributes
            .map(|(name, value)| (rename(&name), value))
            .collect(),
    )
}
