//! Converts replies to plain values.

use redis::Value;

pub(crate) fn bytes(value: Value) -> Option<Vec<u8>> {
    match value {
        Value::BulkString(bytes) => Some(bytes),
        _ => None,
    }
}

/// Converts a flat array of alternating names and values into pairs.
#[must_use]
pub fn pairs(value: &Value) -> Option<Vec<(String, String)>> {
    let Value::Array(parts) = value else {
        return None;
    };
    let text = |bytes: &[u8]| String::from_utf8_lossy(bytes).into_owned();
    let pairs = parts.chunks_exact(2).map(|pair| match pair {
        [Value::BulkString(name), Value::BulkString(value)] => Some((text(name), text(value))),
        [Value::BulkString(name), Value::Int(value)] => Some((text(name), value.to_string())),
        _ => None,
    });
    pairs.collect()
}
