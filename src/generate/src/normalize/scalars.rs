//! Scalars that people write without quotes: versions, and the values of labels, annotations and environment variables.

use std::collections::BTreeMap;

use midships_model::fields::KEY_PATTERN;
use midships_model::monitoring::values::LABEL_NAME_PATTERN;
use serde::Serialize;
use serde_json::{Value, json};

/// Helm reads numbers as floats, which hold any integer of up to 15 digits exactly.
pub(super) const MAX_EXACT: f64 = 1e15;

/// The JSON pointer to the part of a schema in which a number or boolean is accepted and converted
/// to a string.
pub(super) fn text_member(schema: &Value) -> Option<&'static str> {
    match schema["propertyNames"]["pattern"].as_str() {
        Some(KEY_PATTERN | LABEL_NAME_PATTERN)
            if schema["additionalProperties"]["type"] == "string" =>
        {
            Some("/additionalProperties")
        }
        _ => schema["properties"]
            .get("valueFrom")
            .map(|_| "/properties/value"),
    }
}

/// Converts a number or boolean to a string. Returns `None` for a number so large that Helm may
/// have rounded it.
pub(super) fn as_text(value: &Value) -> Option<String> {
    let number = value.as_f64().filter(|number| number.abs() <= MAX_EXACT);
    number
        .map(|number| number.to_string())
        .or_else(|| value.as_bool().map(|truth| truth.to_string()))
}

/// The other spellings of a version field's choices. Keys are in JSON, so that `8.8` and `"8.8"` differ.
#[derive(Debug, Default, Serialize)]
pub(super) struct VersionSpellings {
    #[serde(skip_serializing_if = "BTreeMap::is_empty")]
    pub aliases: BTreeMap<String, String>,
    /// Versions that lose a trailing zero when written as a YAML number: an unquoted 8.10 is read
    /// as 8.1.
    #[serde(skip_serializing_if = "BTreeMap::is_empty")]
    pub ambiguous: BTreeMap<String, String>,
}

impl VersionSpellings {
    /// Returns the alternative spellings of a version field's choices, or none for any other field.
    pub(super) fn of(schema: &Value) -> Self {
        let mut versions = Self::default();
        for choice in schema["enum"]
            .as_array()
            .into_iter()
            .flatten()
            .filter_map(Value::as_str)
        {
            let (product, digits) = choice.split_once(' ').unwrap_or(("", choice));
            if !digits.contains('.') || digits.split('.').any(|part| part.parse::<u8>().is_err()) {
                return Self::default();
            }
            let mut spellings = vec![json!(choice.to_lowercase())];
            // A version without a product name never selects Valkey, because the charts are named
            // after Redis.
            if product != "Valkey" {
                spellings.push(json!(digits));
                if let Some(number) = crate::yaml::plain(digits).filter(Value::is_number) {
                    if digits.ends_with('0') && !digits.ends_with(".0") {
                        versions
                            .ambiguous
                            .insert(number.to_string(), choice.to_owned());
                    } else {
                        spellings.push(number);
                    }
                }
            }
            let others = spellings.iter().filter(|spelling| *spelling != choice);
            versions
                .aliases
                .extend(others.map(|spelling| (spelling.to_string(), choice.to_owned())));
        }
        // An offering can list both 8.1 and 8.10 as choices. The number 8.1 is then ambiguous, so
        // it must not be an alias.
        versions
            .aliases
            .retain(|spelling, _| !versions.ambiguous.contains_key(spelling));
        versions
    }
}
