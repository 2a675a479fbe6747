//! Writes JSON that means the same when it is read as YAML.

use std::fmt::Write;

use midships_model::rules::text::breaks_yaml;
use serde_json::Value;

/// A value as JSON, also escaping the characters that YAML forbids or treats as line breaks.
pub(super) fn json(value: &Value) -> String {
    let mut text = String::new();
    for character in value.to_string().chars() {
        if breaks_yaml(character) {
            let _infallible = write!(text, "\\u{:04x}", u32::from(character));
        } else {
            text.push(character);
        }
    }
    text
}
