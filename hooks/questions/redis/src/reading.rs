//! Converts Redis responses to strings, numbers, lists and maps.

use std::collections::BTreeMap;

use midships_answers::Problem;
use midships_client_redis::connection::Answer;
use redis::Value;

use crate::bytes::Bytes;

/// The bytes of a string response.
pub(crate) fn bytes(value: &Value) -> Option<Bytes> {
    match value {
        Value::BulkString(bytes) => Some(Bytes(bytes.clone())),
        Value::SimpleString(text) => Some(text.as_str().into()),
        Value::Okay => Some("OK".into()),
        _ => None,
    }
}

/// A string response. Invalid UTF-8, which a client name may contain, is replaced.
pub(crate) fn text(value: &Value) -> Option<String> {
    Some(String::from_utf8_lossy(&bytes(value)?.0).into_owned())
}

/// An integer, or a string that contains one.
pub(crate) fn number(value: &Value) -> Option<i64> {
    match value {
        Value::Int(number) => Some(*number),
        value => text(value)?.parse().ok(),
    }
}

/// A non-negative integer.
pub(crate) fn count(value: &Value) -> Option<u64> {
    number(value)?.try_into().ok()
}

/// The elements of a list.
pub(crate) fn list(value: &Value) -> Option<&[Value]> {
    match value {
        Value::Array(elements) => Some(elements),
        _ => None,
    }
}

/// A map from an array of alternating names and values.
pub(crate) fn names(value: &Value) -> Option<BTreeMap<String, String>> {
    let pairs = list(value)?.chunks_exact(2);
    pairs
        .map(|pair| Some((text(&pair[0])?, text(&pair[1])?)))
        .collect()
}

/// The value of a response. An error reply or a missing response becomes a problem.
pub(crate) fn value_or_problem(address: &str, answer: Option<Answer>) -> Result<Value, Problem> {
    match answer {
        Some(Ok(value)) => Ok(value),
        Some(Err(refusal)) => Err(Problem::new(
            address,
            format!("returned an error: {refusal}"),
        )),
        None => Err(unreadable(address, "one response per command")),
    }
}

/// Like `value_or_problem`, and then parses the value with `read`.
pub(crate) fn read<T>(
    address: &str,
    answer: Option<Answer>,
    expected: &str,
    read: impl FnOnce(&Value) -> Option<T>,
) -> Result<T, Problem> {
    let value = value_or_problem(address, answer)?;
    read(&value).ok_or_else(|| unreadable(address, expected))
}

/// The problem for a response in a format that no known version uses.
pub(crate) fn unreadable(address: &str, expected: &str) -> Problem {
    Problem::new(
        address,
        format!("returned an invalid response; expected {expected}"),
    )
}
