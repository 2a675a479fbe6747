//! Queue offsets: the stored range of each queue, the progress of consumer groups, and the delivery
//! progress of delayed messages.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};
use serde_json::Map;

use crate::decoding::{DecodeError, with_other};
use crate::fastjson::{ObjectKey, Value};
use crate::node::JsonNode;

/// Separates topic and group in the keys of a broker's offset table.
const TOPIC_AND_GROUP: char = '@';
/// The response field that holds an offset table.
const TABLE: &str = "offsetTable";

/// The offset ranges of a topic's queues on one broker (`TopicStatsTable` in RocketMQ).
#[derive(Clone, Debug, Default, Eq, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub struct TopicStatistics {
    /// The offset range of each queue, sorted by broker, topic and queue ID.
    pub queues: Vec<QueueOffsetRange>,
    /// All other fields of the response, unchanged.
    pub other: Map<String, serde_json::Value>,
}

/// The range of offsets that a broker stores for one queue.
#[derive(Clone, Debug, Default, Eq, PartialEq, Ord, PartialOrd, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub struct QueueOffsetRange {
    /// The broker's name.
    pub broker: String,
    /// The topic's name.
    pub topic: String,
    /// The queue ID, starting at 0.
    pub queue: u32,
    /// The offset of the oldest retained message.
    pub minimum_offset: i64,
    /// The offset that the next stored message will get.
    pub maximum_offset: i64,
    /// When the last message was stored, in Unix milliseconds, or 0 if there is none.
    pub updated: i64,
}

/// A consumer group's progress on one broker (`ConsumeStats` in RocketMQ).
#[derive(Clone, Debug, Default, Eq, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub struct ConsumeStatistics {
    /// The progress in each read queue, sorted.
    pub queues: Vec<QueueProgress>,
    /// All other fields of the response, unchanged.
    pub other: Map<String, serde_json::Value>,
}

/// A consumer group's progress in one queue.
#[derive(Clone, Debug, Default, Eq, PartialEq, Ord, PartialOrd, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub struct QueueProgress {
    /// The broker's name.
    pub broker: String,
    /// The topic's name.
    pub topic: String,
    /// The queue ID, starting at 0.
    pub queue: u32,
    /// The offset that the next stored message will get.
    pub broker_offset: i64,
    /// The offset of the next message to consume. Also 0 if the group has no offset.
    pub consumer_offset: i64,
    /// When the last consumed message was stored, in Unix milliseconds, or 0 if it no longer
    /// exists.
    pub consumed: i64,
    /// The offset up to which consumers have pulled messages. Since 5.0.0.
    pub pull_offset: Option<i64>,
}

/// The offsets of all consumer groups on one broker (`ConsumerOffsetSerializeWrapper` in RocketMQ).
#[derive(Clone, Debug, Default, Eq, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub struct ConsumerOffsets {
    /// The offset of the next message to consume, by group, topic and queue ID.
    pub groups: BTreeMap<String, BTreeMap<String, BTreeMap<u32, i64>>>,
    /// All other fields of the response, unchanged.
    pub other: Map<String, serde_json::Value>,
}

/// A broker's delivery progress for delayed messages (`DelayOffsetSerializeWrapper` in RocketMQ).
#[derive(Clone, Debug, Default, Eq, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub struct DelayOffsets {
    /// The queue offset of the next message to deliver, by delay level. Levels start at 1.
    pub levels: BTreeMap<u32, i64>,
    /// All other fields of the response, unchanged.
    pub other: Map<String, serde_json::Value>,
}

impl TopicStatistics {
    pub(crate) fn read(root: &JsonNode) -> Result<Self, DecodeError> {
        let queues = by_queue(root, |(broker, topic, queue), value| {
            Ok(QueueOffsetRange {
                broker,
                topic,
                queue,
                minimum_offset: value.field("minOffset").integer()?,
                maximum_offset: value.field("maxOffset").integer()?,
                updated: value.field("lastUpdateTimestamp").integer()?,
            })
        })?;
        Ok(Self {
            queues,
            other: root.without(&[TABLE])?,
        })
    }

    pub(crate) fn to_value(&self) -> Value {
        let queue = |queue: &QueueOffsetRange| {
            let value = Value::object([
                ("lastUpdateTimestamp", Value::Integer(queue.updated)),
                ("maxOffset", Value::Integer(queue.maximum_offset)),
                ("minOffset", Value::Integer(queue.minimum_offset)),
            ]);
            (queue_key(&queue.broker, queue.queue, &queue.topic), value)
        };
        let table = Value::Object(self.queues.iter().map(queue).collect());
        with_other(vec![(TABLE, table)], &self.other)
    }
}

impl ConsumeStatistics {
    pub(crate) fn read(root: &JsonNode) -> Result<Self, DecodeError> {
        let queues = by_queue(root, |(broker, topic, queue), value| {
            Ok(QueueProgress {
                broker,
                topic,
                queue,
                broker_offset: value.field("brokerOffset").integer()?,
                consumer_offset: value.field("consumerOffset").integer()?,
                consumed: value.field("lastTimestamp").integer()?,
                pull_offset: value.field("pullOffset").integer_if_any()?,
            })
        })?;
        Ok(Self {
            queues,
            other: root.without(&[TABLE])?,
        })
    }

    pub(crate) fn to_value(&self) -> Value {
        let queue = |queue: &QueueProgress| {
            let mut fields = vec![
                ("brokerOffset", Value::Integer(queue.broker_offset)),
                ("consumerOffset", Value::Integer(queue.consumer_offset)),
                ("lastTimestamp", Value::Integer(queue.consumed)),
            ];
            fields.extend(
                queue
                    .pull_offset
                    .map(|offset| ("pullOffset", Value::Integer(offset))),
            );
            let key = queue_key(&queue.broker, queue.queue, &queue.topic);
            (key, Value::object(fields))
        };
        let table = Value::Object(self.queues.iter().map(queue).collect());
        with_other(vec![(TABLE, table)], &self.other)
    }
}

/// Decodes and sorts a table that is keyed by message queue. `read` gets the broker name, topic and
/// queue ID, and the value.
fn by_queue<T: Ord>(
    root: &JsonNode,
    read: impl Fn((String, String, u32), &JsonNode) -> Result<T, DecodeError>,
) -> Result<Vec<T>, DecodeError> {
    let mut queues = root.field(TABLE).keyed_by_objects(|key, value| {
        let broker = key.field("brokerName").text()?;
        let topic = key.field("topic").text()?;
        read((broker, topic, key.field("queueId").count()?), value)
    })?;
    queues.sort();
    Ok(queues)
}

/// Encodes a message queue as a key, with its fields in the order that fastjson writes.
fn queue_key(broker: &str, queue: u32, topic: &str) -> ObjectKey {
    ObjectKey::Object(vec![
        (
            ObjectKey::Text("brokerName".to_owned()),
            Value::Text(broker.to_owned()),
        ),
        (
            ObjectKey::Text("queueId".to_owned()),
            Value::Integer(queue.into()),
        ),
        (
            ObjectKey::Text("topic".to_owned()),
            Value::Text(topic.to_owned()),
        ),
    ])
}

impl ConsumerOffsets {
    /// The offset of a group in a queue.
    #[must_use]
    pub fn offset(&self, group: &str, topic: &str, queue: u32) -> Option<i64> {
        self.groups.get(group)?.get(topic)?.get(&queue).copied()
    }

    pub(crate) fn read(root: &JsonNode) -> Result<Self, DecodeError> {
        let mut groups: BTreeMap<String, BTreeMap<_, _>> = BTreeMap::new();
        for (key, queues) in root.field(TABLE).entries()? {
            // Split at the first `@`. Topic names cannot contain one, but group names are not
            // validated when only their offsets are set.
            let Some((topic, group)) = key.split_once(TOPIC_AND_GROUP) else {
                return queues.type_error("`topic@group` as the key");
            };
            let topics = groups.entry(group.to_owned()).or_default();
            topics.insert(topic.to_owned(), numbered_offsets(&queues)?);
        }
        Ok(Self {
            groups,
            other: root.without(&[TABLE])?,
        })
    }

    pub(crate) fn to_value(&self) -> Value {
        let mut table = Vec::new();
        for (group, topics) in &self.groups {
            for (topic, queues) in topics {
                let key = format!("{topic}{TOPIC_AND_GROUP}{group}");
                table.push((ObjectKey::Text(key), numbered_value(queues)));
            }
        }
        with_other(vec![(TABLE, Value::Object(table))], &self.other)
    }
}

impl DelayOffsets {
    pub(crate) fn read(root: &JsonNode) -> Result<Self, DecodeError> {
        Ok(Self {
            levels: numbered_offsets(&root.field(TABLE))?,
            other: root.without(&[TABLE])?,
        })
    }

    pub(crate) fn to_value(&self) -> Value {
        with_other(vec![(TABLE, numbered_value(&self.levels))], &self.other)
    }
}

fn numbered_offsets(node: &JsonNode) -> Result<BTreeMap<u32, i64>, DecodeError> {
    node.numbered("an integer key (a queue ID or a delay level)")?
        .into_iter()
        .map(|(number, offset)| Ok((number, offset.integer()?)))
        .collect()
}

fn numbered_value(offsets: &BTreeMap<u32, i64>) -> Value {
    let entry = |(number, offset): (&u32, &i64)| {
        (
            ObjectKey::Integer((*number).into()),
            Value::Integer(*offset),
        )
    };
    Value::Object(offsets.iter().map(entry).collect())
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::fastjson;

    #[test]
    fn offsets_are_found_by_group_topic_and_queue() {
        let body = br#"{"offsetTable":{"a@g":{0:7,1:9},"%RETRY%g@g":{0:1},"a@odd@g":{}},"pullOffsetTable":{}}"#;
        let value = fastjson::parse(body).unwrap();
        let offsets = ConsumerOffsets::read(&JsonNode::of(&value)).unwrap();
        assert_eq!(offsets.offset("g", "a", 1), Some(9));
        assert_eq!(offsets.offset("g", "%RETRY%g", 0), Some(1));
        assert_eq!(offsets.offset("g", "a", 2), None);
        assert_eq!(offsets.groups["odd@g"]["a"], BTreeMap::new());
        assert_eq!(
            offsets.to_value().to_fastjson(),
            r#"{"offsetTable":{"%RETRY%g@g":{0:1},"a@g":{0:7,1:9},"a@odd@g":{}},"pullOffsetTable":{}}"#
        );
    }

    #[test]
    fn what_is_malformed_is_refused_with_its_place() {
        for (body, path) in [
            (r#"{"offsetTable":{"a":{}}}"#, "offsetTable.a"),
            (r#"{"offsetTable":{"a@g":{x":1}}}"#, ""),
            (r#"{"offsetTable":{"a@g":{"x":1}}}"#, "offsetTable.a@g.x"),
            (r#"{"offsetTable":{"a@g":{-1:1}}}"#, "offsetTable.a@g.-1"),
            (r#"{"offsetTable":{"a@g":{0:"1"}}}"#, "offsetTable.a@g.0"),
            (r"{}", "offsetTable"),
        ] {
            let Ok(value) = fastjson::parse(body.as_bytes()) else {
                assert_eq!(path, "", "{body}");
                continue;
            };
            match ConsumerOffsets::read(&JsonNode::of(&value)) {
                Err(DecodeError::Field { field, .. }) => assert_eq!(field, path, "{body}"),
                other => panic!("{body}: {other:?}"),
            }
        }
        let value = fastjson::parse(br#"{"offsetTable":{"text":{}}}"#).unwrap();
        assert!(TopicStatistics::read(&JsonNode::of(&value)).is_err());
        assert!(ConsumeStatistics::read(&JsonNode::of(&value)).is_err());
    }
}
