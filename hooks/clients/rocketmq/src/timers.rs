//! Counts of timer messages, which a broker holds until their delivery time. Since 5.0.0.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};
use serde_json::Map;

use crate::decoding::{DecodeError, with_other};
use crate::fastjson::Value;
use crate::node::JsonNode;

/// The response field with the counts.
const COUNTS: &str = "timingCount";

/// The pending timer messages on a broker (`TimerMetricsSerializeWrapper` in RocketMQ).
#[derive(Clone, Debug, Default, Eq, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub struct TimerMetrics {
    /// The counts by destination topic.
    pub topics: BTreeMap<String, TimerMessageCount>,
    /// All other fields of the response, unchanged.
    pub other: Map<String, serde_json::Value>,
}

/// The pending timer messages of one topic.
#[derive(Clone, Copy, Debug, Default, Eq, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub struct TimerMessageCount {
    /// The number of messages that are not delivered yet.
    pub count: i64,
    /// When the count last changed, in Unix milliseconds.
    pub changed: i64,
}

impl TimerMetrics {
    pub(crate) fn read(root: &JsonNode) -> Result<Self, DecodeError> {
        let topic = |(name, node): (String, JsonNode)| {
            let messages = TimerMessageCount {
                count: node.field("count").integer()?,
                changed: node.field("timeStamp").integer()?,
            };
            Ok((name, messages))
        };
        Ok(Self {
            topics: root
                .field(COUNTS)
                .entries()?
                .into_iter()
                .map(topic)
                .collect::<Result<_, _>>()?,
            other: root.without(&[COUNTS])?,
        })
    }

    pub(crate) fn to_value(&self) -> Value {
        let topics = self.topics.iter().map(|(name, messages)| {
            let value = Value::object([
                ("count", Value::Integer(messages.count)),
                ("timeStamp", Value::Integer(messages.changed)),
            ]);
            (name.as_str(), value)
        });
        with_other(vec![(COUNTS, Value::object(topics))], &self.other)
    }
}
