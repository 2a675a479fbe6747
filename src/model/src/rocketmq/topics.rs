//! Topics and consumer groups declared in values. An omitted setting keeps its value on the brokers, so that an existing topic
//! can be adopted by its name alone.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::rules::prelude::*;

/// The queues per broker group of a new topic, as with `mqadmin updateTopic`.
pub const DEFAULT_QUEUES: u32 = 8;

/// The characters that RocketMQ allows in a name. A leading `%` is reserved for retry and dead-letter topics.
pub const NAME_PATTERN: &str = "^[A-Za-z0-9_|-][A-Za-z0-9_%|-]*$";

/// The kind of messages that a topic accepts.
#[derive(Clone, Copy, Debug, Deserialize, Eq, JsonSchema, PartialEq, Serialize)]
pub enum MessageType {
    /// Ordinary messages.
    #[schemars(extend("x-help-zh" = "普通消息"))]
    Normal,
    /// Ordered messages; implies `ordered`.
    #[schemars(extend("x-help-zh" = "顺序消息，同时启用 ordered"))]
    Fifo,
    /// Delayed and scheduled messages.
    #[schemars(extend("x-help-zh" = "延时与定时消息"))]
    Delay,
    /// Transactional messages.
    #[schemars(extend("x-help-zh" = "事务消息"))]
    Transaction,
}

/// The read and write permission of a topic.
#[derive(Clone, Copy, Debug, Deserialize, Eq, JsonSchema, PartialEq, Serialize)]
pub enum Permission {
    /// Send and consume.
    #[schemars(extend("x-help-zh" = "可发送、可消费"))]
    ReadWrite,
    /// Only consume.
    #[schemars(extend("x-help-zh" = "仅可消费"))]
    ReadOnly,
    /// Only send.
    #[schemars(extend("x-help-zh" = "仅可发送"))]
    WriteOnly,
}

/// A topic.
#[derive(Clone, Debug, Default, Deserialize, Eq, JsonSchema, PartialEq, Serialize)]
#[serde(deny_unknown_fields, rename_all = "camelCase")]
pub struct Topic {
    /// Topic name: letters, digits, `_`, `-`, `%` and `|`.
    #[schemars(title = "Name", regex(pattern = NAME_PATTERN), length(max = 127))]
    #[schemars(extend("x-title-zh" = "名称", "x-help-zh" = "主题名称，可包含字母、数字、_、-、% 和 |。"))]
    pub name: String,
    /// Writable queues per broker group; a new topic gets 8 if omitted. After a decrease, the other queues stay readable.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(title = "Queues per group", with = "u32", range(min = 1, max = 1024))]
    #[schemars(extend("x-title-zh" = "每组队列数", "x-help-zh" = "每个 Broker 组的可写队列数；省略时新主题为 8。减少后，其余队列仍可读。"))]
    pub queues: Option<u32>,
    /// The `message.type` attribute, which proxies enforce. Requires RocketMQ 5.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(title = "Message type", with = "MessageType")]
    #[schemars(extend("x-title-zh" = "消息类型", "x-help-zh" = "message.type 属性，由 Proxy 校验。需要 RocketMQ 5。"))]
    pub message_type: Option<MessageType>,
    /// What clients may do (`perm`); a new topic is readable and writable if omitted.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(title = "Permission", with = "Permission")]
    #[schemars(extend("x-title-zh" = "权限", "x-help-zh" = "客户端的权限（perm）；省略时新主题可读写。"))]
    pub permission: Option<Permission>,
    /// Give producers a fixed queue list, so that a key keeps its queue while a broker is down. Turning it off changes nothing.
    #[serde(default)]
    #[schemars(title = "Ordered")]
    #[schemars(extend("x-title-zh" = "顺序主题", "x-help-zh" = "向生产者提供固定的队列列表，Broker 宕机时同一键仍使用原队列。关闭此项不会改动已有主题。"))]
    pub ordered: bool,
}

impl Topic {
    /// Whether the topic is ordered, and therefore needs an entry in the name servers' configuration of ordered topics.
    #[must_use]
    pub fn is_ordered(&self) -> bool {
        self.ordered || self.message_type == Some(MessageType::Fifo)
    }
}

/// A consumer group.
#[derive(Clone, Debug, Default, Deserialize, Eq, JsonSchema, PartialEq, Serialize)]
#[serde(deny_unknown_fields, rename_all = "camelCase")]
pub struct ConsumerGroup {
    /// Group name: letters, digits, `_`, `-`, `%` and `|`.
    // Its retry topic, `%RETRY%` and this name, must fit in 127 characters.
    #[schemars(title = "Name", regex(pattern = NAME_PATTERN), length(max = 120))]
    #[schemars(extend("x-title-zh" = "名称", "x-help-zh" = "消费组名称，可包含字母、数字、_、-、% 和 |。"))]
    pub name: String,
    /// Redeliveries before a message becomes a dead letter (`retryMaxTimes`); a new group gets 16 if omitted.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(title = "Max retries", with = "u32", range(min = 0, max = 1000))]
    #[schemars(extend("x-title-zh" = "最大重试次数", "x-help-zh" = "消息进入死信队列前的重试次数（retryMaxTimes）；省略时新消费组为 16。"))]
    pub max_retries: Option<u32>,
    /// Deliver messages to gRPC consumers in order (`consumeMessageOrderly`). RocketMQ 4 ignores it.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(title = "Ordered delivery", with = "bool")]
    #[schemars(extend("x-title-zh" = "顺序投递", "x-help-zh" = "按顺序向 gRPC 消费者投递消息（consumeMessageOrderly）。RocketMQ 4 忽略此项。"))]
    pub ordered: Option<bool>,
    /// Stop delivering messages to the group (`consumeEnable=false`).
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(title = "Paused", with = "bool")]
    #[schemars(extend("x-title-zh" = "暂停消费", "x-help-zh" = "停止向该消费组投递消息（consumeEnable=false）。"))]
    pub paused: Option<bool>,
}

pub(super) const NAMES_ARE_DISTINCT: Rule = Rule {
    id: "declared-names-are-distinct",
    allowed: "each topic and each consumer group once",
    hint: "remove or rename the duplicate entry",
    check: each_keyed(
        "{section}",
        ITEM_NAME,
        &reject(ITEM_NAME).when(&[IS_REPEATED]),
    ),
    sections: &["topics", "consumerGroups"],
    examples: &[
        accepted(r#"{"topics":[{"name":"a"},{"name":"A"}],"consumerGroups":[{"name":"a"}]}"#),
        refused(
            r#"{"topics":[{"name":"a"},{"name":"a"}]}"#,
            &["topics[1].name"],
        ),
        refused(
            r#"{"consumerGroups":[{"name":"a"},{"name":"a"}]}"#,
            &["consumerGroups[1].name"],
        ),
    ],
};

pub(super) const MESSAGE_TYPE_IS_SUPPORTED: Rule = Rule {
    id: "message-type-is-supported",
    allowed: "a message type only with RocketMQ 5",
    hint: "remove messageType; RocketMQ 4 topics accept every kind of message",
    check: each(
        "topics",
        &report(
            "{item}.messageType",
            message!("a message type with RocketMQ {}", text("brokers.image.tag")),
        )
        .when(&[is_set("{item}.messageType")]),
    )
    .when(&[text("brokers.image.tag").starts_with(&["4."])])
    .because(&["brokers.image.tag"]),
    sections: &[""],
    examples: &[
        accepted(r#"{"topics":[{"name":"a","messageType":"Fifo"}]}"#),
        refused(
            r#"{"accessControl":{"enforced":false},"brokers":{"image":{"tag":"4.9.7"}},"topics":[{"name":"a","messageType":"Fifo"}]}"#,
            &["topics[0].messageType"],
        ),
    ],
};

/// If a field of a topic or consumer group rejects clients, the value that admits them again. Omitting the field does not. A message type
/// counts only for a topic that `existed` without it.
#[must_use]
pub fn lifted_restriction(
    key: &str,
    value: &serde_json::Value,
    existed: bool,
) -> Option<&'static str> {
    match key {
        _ if value.is_null() => None,
        "paused" if *value == true => Some("false"),
        "permission" if *value != "ReadWrite" => Some("ReadWrite"),
        "messageType" if *value != "Normal" && existed => Some("Normal"),
        _ => None,
    }
}
