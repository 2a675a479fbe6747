//! Typed access to the fields of a response body, with errors that name the field's path.

use std::collections::{BTreeMap, BTreeSet};

use serde_json::Map;

use crate::decoding::DecodeError;
use crate::fastjson::{ObjectKey, Value};

/// The path that errors report for the root of a body.
pub(crate) const WHOLE_BODY: &str = "(the whole body)";

/// A possibly absent value in a body, with its path for error messages.
pub(crate) struct JsonNode<'a> {
    pub(crate) path: String,
    value: Option<&'a Value>,
}

impl<'a> JsonNode<'a> {
    pub(crate) fn of(value: &'a Value) -> Self {
        Self::new(String::new(), Some(value))
    }

    pub(crate) fn new(path: String, value: Option<&'a Value>) -> Self {
        Self { path, value }
    }

    fn child(&self, name: &str, value: Option<&'a Value>) -> Self {
        let path = if self.path.is_empty() {
            name.to_owned()
        } else {
            format!("{}.{name}", self.path)
        };
        Self::new(path, value)
    }

    pub(crate) fn field(&self, name: &str) -> Self {
        self.child(name, self.value.and_then(|value| value.get(name)))
    }

    pub(crate) fn is_absent(&self) -> bool {
        matches!(self.value, None | Some(Value::Null))
    }

    pub(crate) fn type_error<T>(&self, expected: &'static str) -> Result<T, DecodeError> {
        let field = if self.path.is_empty() {
            WHOLE_BODY
        } else {
            &self.path
        };
        Err(DecodeError::Field {
            field: field.to_owned(),
            expected,
        })
    }

    pub(crate) fn object(&self) -> Result<&'a [(ObjectKey, Value)], DecodeError> {
        match self.value {
            Some(Value::Object(entries)) => Ok(entries),
            _ => self.type_error("an object"),
        }
    }

    pub(crate) fn entries(&self) -> Result<Vec<(String, Self)>, DecodeError> {
        let entry = |(key, value): &'a (ObjectKey, Value)| {
            let name = key.to_string();
            let node = self.child(&name, Some(value));
            (name, node)
        };
        Ok(self.object()?.iter().map(entry).collect())
    }

    pub(crate) fn items(&self) -> Result<Vec<Self>, DecodeError> {
        let Some(Value::Array(values)) = self.value else {
            return self.type_error("an array");
        };
        let item = |(index, value)| Self::new(format!("{}[{index}]", self.path), Some(value));
        Ok(values.iter().enumerate().map(item).collect())
    }

    pub(crate) fn text(&self) -> Result<String, DecodeError> {
        match self.value {
            Some(Value::Text(text)) => Ok(text.clone()),
            _ => self.type_error("text"),
        }
    }

    pub(crate) fn texts(&self) -> Result<BTreeMap<String, String>, DecodeError> {
        self.entries()?
            .into_iter()
            .map(|(name, node)| Ok((name, node.text()?)))
            .collect()
    }

    pub(crate) fn integer(&self) -> Result<i64, DecodeError> {
        match self.value {
            Some(Value::Integer(number)) => Ok(*number),
            _ => self.type_error("an integer"),
        }
    }

    pub(crate) fn count(&self) -> Result<u32, DecodeError> {
        match u32::try_from(self.integer()?) {
            Ok(count) => Ok(count),
            Err(_) => self.type_error("an integer from 0 to 4294967295"),
        }
    }

    pub(crate) fn boolean(&self) -> Result<bool, DecodeError> {
        match self.value {
            Some(Value::Boolean(value)) => Ok(*value),
            _ => self.type_error("true or false"),
        }
    }

    /// Reads an optional integer, for fields that only some versions have.
    pub(crate) fn integer_if_any(&self) -> Result<Option<i64>, DecodeError> {
        if self.is_absent() {
            Ok(None)
        } else {
            self.integer().map(Some)
        }
    }

    /// Reads an optional string.
    pub(crate) fn text_if_any(&self) -> Result<Option<String>, DecodeError> {
        if self.is_absent() {
            Ok(None)
        } else {
            self.text().map(Some)
        }
    }

    /// Reads an array of strings as a set.
    pub(crate) fn set_of_texts(&self) -> Result<BTreeSet<String>, DecodeError> {
        self.items()?.iter().map(JsonNode::text).collect()
    }

    /// Reads the entries of an object with integer keys, quoted or not. `expected` describes the
    /// keys in errors.
    pub(crate) fn numbered<N: TryFrom<i64>>(
        &self,
        expected: &'static str,
    ) -> Result<Vec<(N, Self)>, DecodeError> {
        let entry = |(key, value): &'a (ObjectKey, Value)| {
            let node = self.child(&key.to_string(), Some(value));
            let number = match key {
                ObjectKey::Integer(number) => Some(*number),
                ObjectKey::Text(text) => text.parse().ok(),
                ObjectKey::Object(_) => None,
            };
            match number.and_then(|number| N::try_from(number).ok()) {
                Some(number) => Ok((number, node)),
                None => node.type_error(expected),
            }
        };
        self.object()?.iter().map(entry).collect()
    }

    /// Converts each entry of an object whose keys are objects, by calling `read` with key and
    /// value.
    pub(crate) fn keyed_by_objects<T>(
        &self,
        read: impl Fn(&JsonNode, &JsonNode) -> Result<T, DecodeError>,
    ) -> Result<Vec<T>, DecodeError> {
        let entry = |(key, value): &(ObjectKey, Value)| {
            let node = self.child(&key.to_string(), Some(value));
            let ObjectKey::Object(entries) = key else {
                return node.type_error("an object as the key");
            };
            let fields = Value::Object(entries.clone());
            read(
                &JsonNode::new(format!("{} (key)", node.path), Some(&fields)),
                &node,
            )
        };
        self.object()?.iter().map(entry).collect()
    }

    /// The fields of an object except `names`, as standard JSON.
    pub(crate) fn without(
        &self,
        names: &[&str],
    ) -> Result<Map<String, serde_json::Value>, DecodeError> {
        let mut rest = Map::new();
        for (name, node) in self.entries()? {
            if !names.contains(&name.as_str()) {
                match node.value.and_then(Value::to_json) {
                    Some(value) => rest.insert(name, value),
                    None => return node.type_error("a standard JSON value"),
                };
            }
        }
        Ok(rest)
    }
}
