//! The requests that find, read and resend stored messages. They go to brokers, and all but one are the same from 4.5.0 to 5.5.0.

use std::fmt::{self, Write};

use crate::decoding::DecodeError;
use crate::frame::Frame;
use crate::message::{self, NAME_END, PROPERTY_END, StoredMessage};
use crate::request::TOOLS_GROUP;
use crate::version::ProductVersion;

/// The most messages that a broker's index returns for one key (`maxMsgsNumBatch`).
pub const MOST_BY_KEY: usize = 64;
/// The system flags that describe the body: whether and how it is compressed.
const BODY_FLAGS: u32 = 0x701;
/// The client version that requests report: the ordinal of 4.9.0. Brokers honor a request's retry
/// limit only from clients of 3.4.9 or later.
const CLIENT_VERSION: i32 = 393;

/// A request about messages.
#[derive(Clone, Debug, Eq, PartialEq)]
pub enum MessageRequest {
    /// Request code 11: the messages of a queue from an offset on. It commits nothing, and does not wait.
    Pull {
        /// The name of the topic on this broker.
        topic: String,
        /// The ID of the topic's queue on this broker, starting at 0.
        queue: u32,
        /// The queue offset of the first message to return.
        offset: u64,
        /// The maximum number of messages.
        count: u64,
    },
    /// Request code 12: looks up a key or a message ID in the index. The result also includes messages whose key
    /// has the same hash.
    Query {
        /// The name of the topic on this broker.
        topic: String,
        /// The message key or message ID to look up.
        key: String,
        /// The earliest store time, in Unix milliseconds.
        since: i64,
        /// The latest store time.
        until: i64,
        /// The maximum number of messages, newest first. Brokers allow [`MOST_BY_KEY`].
        count: usize,
    },
    /// Request code 33: the message at an offset of the commit log.
    View {
        /// The commit log offset.
        log_offset: u64,
    },
    /// Request code 29: an offset near a store time. Before 5.0.0 it is that of the nearest message, which may be earlier.
    Search {
        /// The name of the topic on this broker.
        topic: String,
        /// The ID of the topic's queue on this broker, starting at 0.
        queue: u32,
        /// The time, in Unix milliseconds.
        time: i64,
    },
    /// Request code 310: stores a copy of a message in its topic and queue, with the failure count reset to 0.
    Send(Box<StoredMessage>),
    /// Request code 307: whether a connected client consumes in order. The broker asks the client.
    IsOrdered {
        /// The consumer group.
        group: String,
        /// The client ID.
        client: String,
    },
    /// Request code 222: resets a group's offset in one queue, and clears the broker's delivery progress for the
    /// group's pop consumers.
    ///
    /// Send it only to a broker with `useServerSideResetOffset`. Others ignore the queue and the
    /// offset, and reset the whole topic.
    ResetOffset {
        /// The consumer group, which must exist on the broker.
        group: String,
        /// The name of the topic on this broker.
        topic: String,
        /// The ID of the topic's queue on this broker, starting at 0.
        queue: u32,
        /// The offset of the message that is consumed next.
        offset: u64,
    },
    /// Request codes 30 and 31: one end of a queue, or 0 if the queue has never had a message.
    Bound {
        /// The topic, which need not be configured.
        topic: String,
        /// The ID of the topic's queue on this broker, starting at 0.
        queue: u32,
        /// Whether to return the offset of the next message instead of the first.
        is_end: bool,
    },
    /// Request code 32: when the first message of a queue was stored.
    FirstStored {
        /// The topic, which need not be configured.
        topic: String,
        /// The ID of the topic's queue on this broker, starting at 0.
        queue: u32,
    },
}

/// The response to a [`MessageRequest`].
#[derive(Clone, Debug, Eq, PartialEq)]
pub enum MessageReply {
    /// The messages that a `Pull`, `Query` or `View` request found.
    Messages(Vec<StoredMessage>),
    /// The queue offset that a `Search` or `Bound` request found.
    Offset(u64),
    /// The broker has accepted a `Send` or `ResetOffset` request.
    Stored,
    /// Whether the client of an `IsOrdered` request consumes in order.
    IsOrdered(bool),
    /// The store time that a `FirstStored` request found, in Unix milliseconds, or -1 if the queue
    /// has no message.
    Time(i64),
}

impl fmt::Display for MessageRequest {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Pull { topic, .. }
            | Self::Bound { topic, .. }
            | Self::FirstStored { topic, .. } => {
                write!(formatter, "reading topic `{topic}`")
            }
            Self::Query { topic, .. } | Self::Search { topic, .. } => {
                write!(formatter, "searching topic `{topic}`")
            }
            Self::View { .. } => formatter.write_str("reading the commit log"),
            Self::Send(message) => write!(formatter, "sending to topic `{}`", message.topic),
            Self::IsOrdered { group, .. } => write!(formatter, "a consumer of group `{group}`"),
            Self::ResetOffset { group, .. } => write!(formatter, "resetting group `{group}`"),
        }
    }
}

fn request(code: i32, opaque: i32, fields: &[(&str, &dyn ToString)]) -> Frame {
    let mut frame = Frame::request(code, opaque);
    let field = |(name, value): &(&str, &dyn ToString)| ((*name).to_owned(), value.to_string());
    frame.fields.extend(fields.iter().map(field));
    frame
}

fn properties(message: &StoredMessage) -> String {
    let mut text = String::new();
    for (name, value) in &message.properties {
        let _ = write!(text, "{name}{NAME_END}{value}{PROPERTY_END}");
    }
    text
}

fn send(message: &StoredMessage, opaque: i32) -> Frame {
    // The one-letter field names are those of RocketMQ's `SendMessageRequestHeaderV2`. `j` is the
    // number of failed deliveries, and `l` is the limit for that number.
    let header = request(
        310,
        opaque,
        &[
            ("a", &TOOLS_GROUP),
            ("b", &message.topic),
            ("c", &"TBW102"),
            ("d", &1),
            ("e", &message.queue),
            ("f", &(message.system_flag & BODY_FLAGS)),
            ("g", &message.born),
            ("h", &message.flag),
            ("i", &properties(message)),
            ("j", &0),
            ("k", &false),
            ("l", &1),
            ("m", &false),
        ],
    );
    Frame {
        version: CLIENT_VERSION,
        body: message.body.clone(),
        ..header
    }
}

impl MessageRequest {
    pub(crate) fn encode(&self, opaque: i32) -> Frame {
        let frame = |code, fields: &[(&str, &dyn ToString)]| request(code, opaque, fields);
        match self {
            Self::Pull {
                topic,
                queue,
                offset,
                count,
            } => frame(
                11,
                &[
                    ("consumerGroup", &TOOLS_GROUP),
                    ("topic", topic),
                    ("queueId", queue),
                    ("queueOffset", offset),
                    ("maxMsgNums", count),
                    // This flag tells the broker to use the subscription in the request.
                    ("sysFlag", &4),
                    ("commitOffset", &0),
                    ("suspendTimeoutMillis", &0),
                    ("subscription", &"*"),
                    ("subVersion", &0),
                    ("expressionType", &"TAG"),
                ],
            ),
            Self::Query {
                topic,
                key,
                since,
                until,
                count,
            } => frame(
                12,
                &[
                    ("topic", topic),
                    ("key", key),
                    ("maxNum", count),
                    ("beginTimestamp", since),
                    ("endTimestamp", until),
                ],
            ),
            Self::Bound {
                topic,
                queue,
                is_end,
            } => frame(
                if *is_end { 30 } else { 31 },
                &[("topic", topic), ("queueId", queue)],
            ),
            Self::FirstStored { topic, queue } => {
                frame(32, &[("topic", topic), ("queueId", queue)])
            }
            Self::View { log_offset } => frame(33, &[("offset", log_offset)]),
            Self::Search { topic, queue, time } => frame(
                29,
                &[("topic", topic), ("queueId", queue), ("timestamp", time)],
            ),
            Self::Send(message) => send(message, opaque),
            Self::IsOrdered { group, client } => frame(
                307,
                &[
                    ("consumerGroup", group),
                    ("clientId", client),
                    ("jstackEnable", &false),
                ],
            ),
            Self::ResetOffset {
                group,
                topic,
                queue,
                offset,
            } => frame(
                222,
                &[
                    ("group", group),
                    ("topic", topic),
                    ("queueId", queue),
                    ("offset", offset),
                    // The broker requires the next two fields, but ignores them if the request has
                    // an offset.
                    ("timestamp", &-1),
                    ("isForce", &true),
                ],
            ),
        }
    }

    /// Decodes the broker's response to this request. Returns `None` if the broker has accepted the
    /// request, but its response cannot be read.
    pub(crate) fn decode(&self, frame: &Frame) -> Result<Option<MessageReply>, DecodeError> {
        const ORDERED: &[u8] = br#""PROP_CONSUMEORDERLY":"true""#;
        Ok(match (frame.code, self) {
            (0, Self::Pull { .. } | Self::Query { .. } | Self::View { .. }) => {
                message::read_stored(&frame.body).map(MessageReply::Messages)
            }
            (0, Self::Search { .. } | Self::Bound { .. }) => {
                let offset = frame
                    .fields
                    .get("offset")
                    .and_then(|text| text.parse::<i64>().ok());
                offset.map(|offset| MessageReply::Offset(offset.try_into().unwrap_or(0)))
            }
            (0, Self::FirstStored { .. }) => frame
                .fields
                .get("timestamp")
                .and_then(|text| text.parse().ok())
                .map(MessageReply::Time),
            (0, Self::Send(_) | Self::ResetOffset { .. }) => Some(MessageReply::Stored),
            (0, Self::IsOrdered { .. }) => Some(MessageReply::IsOrdered(
                frame
                    .body
                    .windows(ORDERED.len())
                    .any(|part| part == ORDERED),
            )),
            // These codes mean an empty result: no message at the offset (19), no match (20),
            // offset out of range (21), and not in the index (22).
            (19..=21, Self::Pull { .. }) | (22, Self::Query { .. }) => {
                Some(MessageReply::Messages(Vec::new()))
            }
            (code, _) => {
                return Err(DecodeError::Declined {
                    version: ProductVersion(frame.version),
                    code,
                    remark: frame.remark.clone().unwrap_or_default(),
                });
            }
        })
    }
}
