//! Queue arguments and policy definitions.

use schemars::{Schema, SchemaGenerator};
use serde::{Deserialize, Deserializer};
use serde_json::Value;

use crate::fields::PassThroughObject;
use crate::fields::configuration::ConfigurationValue;
use crate::redis::authentication::SECRET_KEY_PATTERN;

/// Keys whose value must be an integer. Queue arguments have the prefix `x-`.
pub const INTEGER_KEYS: &[&str] = &[
    "consumer-timeout",
    "delivery-limit",
    "expires",
    "initial-cluster-size",
    "max-length",
    "max-length-bytes",
    "max-priority",
    "message-ttl",
    "quorum-initial-group-size",
    "stream-filter-size-bytes",
    "stream-max-segment-size-bytes",
    "target-group-size",
];

pub(super) fn takes_integer(key: &str) -> bool {
    INTEGER_KEYS.contains(&key.strip_prefix("x-").unwrap_or(key))
}

pub(super) fn schema(_: &mut SchemaGenerator) -> Schema {
    ConfigurationValue::by_keys(SECRET_KEY_PATTERN)
}

/// Deserializes arguments, and converts strings to integers or booleans for the keys that need those types. Forms submit every map value as
/// a string, which RabbitMQ would reject.
pub(super) fn deserialize<'de, D: Deserializer<'de>>(
    deserializer: D,
) -> Result<PassThroughObject, D::Error> {
    let mut arguments = PassThroughObject::deserialize(deserializer)?;
    for (key, value) in &mut arguments {
        let typed = match value.as_str() {
            Some(text) if takes_integer(key) => text.parse::<i64>().ok().map(Value::from),
            Some(text) if key == "x-single-active-consumer" => text.parse().ok().map(Value::Bool),
            _ => None,
        };
        if let Some(typed) = typed {
            *value = typed;
        }
    }
    Ok(arguments)
}
