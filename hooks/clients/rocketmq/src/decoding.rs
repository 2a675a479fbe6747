//! Response codes, decoding errors and the JSON helpers that all response types share.

use serde_json::Map;
use snafu::{ResultExt, Snafu};

use crate::fastjson::{self, Value};
use crate::properties;
use crate::version::ProductVersion;

/// Response code: success.
pub const DONE: i32 = 0;
/// Response code: internal server error. The request may have been partly applied.
pub const ERROR: i32 = 1;
/// Response code: unsupported request. Brokers before 4.9.1 and name servers before 5.0.0 send no
/// response instead.
pub(crate) const UNSUPPORTED: i32 = 3;
/// Response code: authentication is required, or permission is denied.
pub const NO_PERMISSION: i32 = 16;
/// Response code: no broker has the topic.
pub const NO_TOPIC: i32 = 17;
/// Response code: no message arrived in time.
pub(crate) const NO_MESSAGE: i32 = 19;
/// Response code: nothing found under this name.
pub(crate) const NOT_FOUND: i32 = 22;
/// Response code: the group has no connected client.
pub(crate) const NOT_ONLINE: i32 = 206;
/// Response code: the controller is not the leader.
pub(crate) const NOT_LEADER: i32 = 2007;
/// Response code: the server is shutting down and did not process the request. Since 5.3.
pub(crate) const GOING_AWAY: i32 = 1500;

/// Why a frame cannot be decoded as a successful response.
#[derive(Debug, Clone, Eq, PartialEq, Snafu)]
#[snafu(visibility(pub(crate)))]
pub enum DecodeError {
    /// The server rejected the request.
    #[snafu(display("the server (version {version}) rejected the request with code {code} ({}): {}", describe_code(*code), first_line(remark)))]
    Declined {
        /// The server's version.
        version: ProductVersion,
        /// The response code.
        code: i32,
        /// The server's error message.
        remark: String,
    },
    /// The server is shutting down and did not process the request.
    #[snafu(display(
        "the server (version {version}) is shutting down; retry, or use another server"
    ))]
    GoingAway {
        /// The server's version.
        version: ProductVersion,
    },
    /// The frame is a request.
    #[snafu(display("the frame is a request; expected a response (flag bit 0 set)"))]
    NotAnAnswer,
    /// The body is not valid in RocketMQ's JSON dialect.
    #[snafu(display("the body is not JSON: {source}"))]
    Json {
        /// The parse error.
        source: fastjson::Error,
    },
    /// The body is not a list of properties.
    #[snafu(display("the body is not a list of properties: {source}"))]
    Properties {
        /// The parse error.
        source: properties::Error,
    },
    /// A header field is missing or is not a number.
    #[snafu(display("the header field `{field}` is missing or not a non-negative integer"))]
    Header {
        /// The name of the field.
        field: &'static str,
    },
    /// The body is not a list of messages.
    #[snafu(display("the body is not a RocketMQ 4 or 5 message list"))]
    Messages,
    /// A field of the body is missing or has the wrong form.
    #[snafu(display("field `{field}` of the body is missing or invalid; expected {expected}"))]
    Field {
        /// The path of the field in the body.
        field: String,
        /// A description of the expected form.
        expected: &'static str,
    },
}

/// Describes a response code (`ResponseCode` in RocketMQ).
fn describe_code(code: i32) -> &'static str {
    match code {
        ERROR => "internal server error",
        2 => "busy",
        UNSUPPORTED => "request not supported by this version",
        10 => "flush to disk timed out",
        11 => "replica not available",
        12 => "flush to replica timed out",
        13 => "invalid message",
        14 => "service not available",
        15 => "version not supported",
        16 => "no permission; check the access keys and the broker's list of protected properties",
        NO_TOPIC => "no such topic",
        NO_MESSAGE => "no message arrived in time",
        21 => "offset out of range",
        NOT_FOUND => "not found",
        24 => "no such subscription",
        26 => "no such subscription group",
        NOT_ONLINE => "no consumer of the group is online",
        NOT_LEADER => "this controller is not the leader",
        2009 => "the broker is unknown to the controller, or is still alive",
        2011 => "the broker is already the master",
        2012 => "the broker is not in the in-sync set",
        _ => "unknown code",
    }
}

/// The first line of a remark, at most 300 characters: remarks may hold whole stack traces.
fn first_line(remark: &str) -> String {
    match remark.lines().next() {
        None | Some("") => "no remark".to_owned(),
        Some(line) => line.chars().take(300).collect(),
    }
}

/// Parses a body in RocketMQ's JSON dialect.
pub(crate) fn json(body: &[u8]) -> Result<Value, DecodeError> {
    fastjson::parse(body).context(JsonSnafu)
}

pub(crate) fn with_other<'a>(
    mut known: Vec<(&'a str, Value)>,
    other: &'a Map<String, serde_json::Value>,
) -> Value {
    known.extend(
        other
            .iter()
            .map(|(name, value)| (name.as_str(), Value::from(value))),
    );
    Value::object(known)
}
