//! Conditions that decide whether a field applies, in a small language that every supported form dialect can express.
//!
//! A condition is one or more terms joined by `&&`. A term is `PATH == VALUE`, `PATH != VALUE` or `PATH in [VALUE, VALUE]`. The field at
//! `PATH` must be an enum, a boolean or an integer with a small range. A path that starts with a dot names a sibling of the field that has
//! the condition.

use std::fmt;

use serde_json::Value;
use snafu::{OptionExt, Snafu, ensure};

/// The maximum number of possible values of an integer field that a condition refers to.
const MOST_VALUES: i64 = 32;

/// An invalid condition. It indicates a bug in the model, not in the user's values.
#[derive(Debug, Snafu)]
pub enum ConditionError {
    /// A term has no operator.
    #[snafu(display(
        "`{term}` is not `PATH == VALUE`, `PATH != VALUE` or `PATH in [VALUE, VALUE]`"
    ))]
    Form {
        /// The text of the malformed term.
        term: String,
    },
    /// A term refers to a field that does not exist or has too many possible values.
    #[snafu(display("`{path}` is not a boolean, enum or small integer field"))]
    Field {
        /// The path of the field.
        path: String,
    },
    /// A term compares a field with a value that its schema does not allow.
    #[snafu(display("`{path}` cannot be `{value}`"))]
    Impossible {
        /// The path of the field.
        path: String,
        /// The value as written in the term.
        value: String,
    },
}

/// One term of a condition: a field, with its possible values split into matching and non-matching ones.
#[derive(Clone, Debug, Eq, PartialEq)]
pub struct ConditionTerm {
    /// The field's path, such as `brokers.storage.mode`.
    pub path: String,
    /// The values for which the term holds.
    pub values: Vec<Value>,
    /// The field's remaining possible values, for which the term is false.
    pub others: Vec<Value>,
}

/// A condition: all of its terms must hold. Without terms it always holds.
#[derive(Clone, Debug, Default, Eq, PartialEq)]
pub struct FieldCondition {
    /// The terms, at most one per field.
    pub terms: Vec<ConditionTerm>,
}

impl FieldCondition {
    /// Parses a condition.
    ///
    /// `beside` is the path of the group that relative paths are resolved in, and is empty for the root. `schema` is the chart's full
    /// schema, which supplies the possible values of each field.
    ///
    /// # Errors
    /// When the text is not a condition or names a field or a value that does not exist.
    pub(crate) fn read(text: &str, beside: &str, schema: &Value) -> Result<Self, ConditionError> {
        let mut condition = Self::default();
        for term in text.split("&&") {
            condition = condition.and(&Self {
                terms: vec![read_term(term.trim(), beside, schema)?],
            });
        }
        Ok(condition)
    }

    /// Returns the logical AND of both conditions, merging terms on the same field.
    #[must_use]
    pub fn and(&self, other: &Self) -> Self {
        let mut terms = self.terms.clone();
        for term in &other.terms {
            match terms.iter_mut().find(|known| known.path == term.path) {
                Some(known) => {
                    let (kept, dropped) = known
                        .values
                        .drain(..)
                        .partition(|value| term.values.contains(value));
                    known.values = kept;
                    known.others.extend::<Vec<Value>>(dropped);
                }
                None => terms.push(term.clone()),
            }
        }
        Self { terms }
    }

    /// Whether the condition has no terms, and is therefore always true.
    #[must_use]
    pub fn is_always(&self) -> bool {
        self.terms.is_empty()
    }

    /// Evaluates the condition. `values` must include the defaults.
    #[must_use]
    pub fn holds(&self, values: &Value) -> bool {
        self.terms
            .iter()
            .all(|term| at(values, &term.path).is_some_and(|found| term.values.contains(found)))
    }
}

impl fmt::Display for FieldCondition {
    /// Writes the condition as [`FieldCondition::read`] reads it.
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        for (index, term) in self.terms.iter().enumerate() {
            if index > 0 {
                formatter.write_str(" && ")?;
            }
            let values: Vec<String> = term.values.iter().map(word).collect();
            match values.as_slice() {
                [value] => write!(formatter, "{} == {value}", term.path)?,
                values => write!(formatter, "{} in [{}]", term.path, values.join(", "))?,
            }
        }
        Ok(())
    }
}

/// The value at a path such as `brokers.storage.mode`.
#[must_use]
pub fn at<'a>(values: &'a Value, path: &str) -> Option<&'a Value> {
    path.split('.')
        .try_fold(values, |value, step| value.get(step))
}

/// Sets the value at a dotted path. Any parent that is not a mapping is replaced by one.
pub fn put(values: &mut Value, path: &str, value: &Value) {
    let mut place = values;
    for step in path.split('.') {
        if !place.is_object() {
            *place = Value::Object(serde_json::Map::new());
        }
        place = &mut place[step];
    }
    *place = value.clone();
}

/// Formats a value as it is written in a condition: strings have no quotes.
#[must_use]
pub fn word(value: &Value) -> String {
    match value {
        Value::String(text) => text.clone(),
        other => other.to_string(),
    }
}

fn read_term(term: &str, beside: &str, schema: &Value) -> Result<ConditionTerm, ConditionError> {
    let (path, words, is_meant) = if let Some((path, word)) = term.split_once("==") {
        (path, vec![word], true)
    } else if let Some((path, word)) = term.split_once("!=") {
        (path, vec![word], false)
    } else {
        let (path, list) = term.split_once(" in ").context(FormSnafu { term })?;
        let list = list
            .trim()
            .strip_prefix('[')
            .and_then(|list| list.strip_suffix(']'));
        (
            path,
            list.context(FormSnafu { term })?.split(',').collect(),
            true,
        )
    };
    let path = match path.trim().strip_prefix('.') {
        Some(name) if beside.is_empty() => name.to_owned(),
        Some(name) => format!("{beside}.{name}"),
        None => path.trim().to_owned(),
    };
    let words: Vec<&str> = words.into_iter().map(str::trim).collect();
    let possible = possible_values(schema, &path).context(FieldSnafu { path: &path })?;
    for value in &words {
        let is_possible = possible.iter().any(|one| word(one) == *value);
        ensure!(
            is_possible,
            ImpossibleSnafu {
                path: &path,
                value: *value
            }
        );
    }
    let (values, others) = possible
        .into_iter()
        .partition(|value| words.contains(&word(value).as_str()) == is_meant);
    Ok(ConditionTerm {
        path,
        values,
        others,
    })
}

/// Lists the possible values of a boolean, enum or small integer field. Returns `None` for any other field.
fn possible_values(schema: &Value, path: &str) -> Option<Vec<Value>> {
    let field = path
        .split('.')
        .try_fold(schema, |schema, step| schema["properties"].get(step))?;
    if let Some(choices) = field["enum"].as_array() {
        return Some(choices.clone());
    }
    match field["type"].as_str()? {
        "boolean" => Some(vec![Value::Bool(true), Value::Bool(false)]),
        "integer" => {
            let (least, most) = (field["minimum"].as_i64()?, field["maximum"].as_i64()?);
            (most - least < MOST_VALUES).then(|| (least..=most).map(Value::from).collect())
        }
        _ => None,
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use serde_json::json;

    fn schema() -> Value {
        json!({ "properties": {
            "source": { "enum": ["Own", "Release", "Addresses"] },
            "on": { "type": "boolean" },
            "store": { "properties": {
                "mode": { "enum": ["Disk", "Memory"] },
                "copies": { "type": "integer", "minimum": 0, "maximum": 2 },
                "size": { "type": "string" },
            } },
        } })
    }

    fn read(text: &str) -> Result<FieldCondition, ConditionError> {
        FieldCondition::read(text, "store", &schema())
    }

    #[test]
    fn conditions_are_written_as_they_are_read() {
        for (text, written) in [
            ("on == true", "on == true"),
            (
                ".mode == Disk && source != Own",
                "store.mode == Disk && source in [Release, Addresses]",
            ),
            ("store.copies in [1, 2]", "store.copies in [1, 2]"),
            ("source != Own && source != Release", "source == Addresses"),
        ] {
            let condition = read(text).unwrap();
            assert_eq!(condition.to_string(), written);
            assert_eq!(read(written).unwrap().to_string(), written);
        }
    }

    #[test]
    fn conditions_hold_or_not() {
        let condition = read(".mode == Disk && .copies != 0").unwrap();
        assert!(condition.holds(&json!({"store": {"mode": "Disk", "copies": 2}})));
        assert!(!condition.holds(&json!({"store": {"mode": "Disk", "copies": 0}})));
        assert!(!condition.holds(&json!({"store": {"mode": "Memory", "copies": 2}})));
        assert!(!condition.holds(&json!({})));
        assert!(FieldCondition::default().holds(&json!({})));
    }

    #[test]
    fn what_no_field_can_be_is_refused() {
        for (text, message) in [
            (
                "on",
                "`on` is not `PATH == VALUE`, `PATH != VALUE` or `PATH in [VALUE, VALUE]`",
            ),
            (
                "source in Own",
                "`source in Own` is not `PATH == VALUE`, `PATH != VALUE` or `PATH in [VALUE, VALUE]`",
            ),
            ("source == Mine", "`source` cannot be `Mine`"),
            (
                "mode == Disk",
                "`mode` is not a boolean, enum or small integer field",
            ),
            (
                ".size == 1Gi",
                "`store.size` is not a boolean, enum or small integer field",
            ),
        ] {
            assert_eq!(read(text).unwrap_err().to_string(), message);
        }
    }
}
