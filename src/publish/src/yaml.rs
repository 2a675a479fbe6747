//! YAML parsing and serialization. No other module of this crate uses the YAML library directly.

use midships_yaml::scalar::quoted;
use serde::de::DeserializeOwned;
use serde_json::Value;

/// A YAML syntax or deserialization error.
pub(crate) type Error = serde_yaml::Error;

/// Describes an error without the library's advice for Rust developers.
pub(crate) fn describe(error: &Error) -> String {
    error
        .without_snippet()
        .render_with_formatter(&serde_yaml::UserMessageFormatter)
}

/// Reads one document.
///
/// # Errors
/// When the text is not YAML or does not have the expected form.
pub(crate) fn from_str<T: DeserializeOwned>(text: &str) -> Result<T, Error> {
    serde_yaml::from_str(text)
}

/// Serializes one document. All string values are quoted, so that a YAML 1.1 parser cannot mistake
/// a version for a number.
pub(crate) fn to_string(value: &Value) -> String {
    let mut text = String::new();
    write(&mut text, value, 0);
    text
}

/// Writes the value that follows a key or a dash, including its final newline.
fn write(text: &mut String, value: &Value, depth: usize) {
    match value {
        Value::Object(fields) if !fields.is_empty() => {
            for (number, (key, value)) in fields.iter().enumerate() {
                if number > 0 {
                    indent(text, depth);
                }
                text.push_str(&if is_plain(key) {
                    key.clone()
                } else {
                    quoted(key)
                });
                text.push(':');
                let has_lines = match value {
                    Value::Object(below) => !below.is_empty(),
                    Value::Array(items) => !items.is_empty(),
                    _ => false,
                };
                if has_lines {
                    text.push('\n');
                    indent(text, depth + 1);
                } else {
                    text.push(' ');
                }
                write(text, value, depth + 1);
            }
        }
        Value::Array(items) if !items.is_empty() => {
            for (number, item) in items.iter().enumerate() {
                if number > 0 {
                    indent(text, depth);
                }
                text.push_str("- ");
                write(text, item, depth + 1);
            }
        }
        Value::String(content) => {
            text.push_str(&quoted(content));
            text.push('\n');
        }
        other => {
            text.push_str(&other.to_string());
            text.push('\n');
        }
    }
}

/// Whether a key is safe to write unquoted in both YAML 1.1 and 1.2.
fn is_plain(key: &str) -> bool {
    let others = ["y", "n", "yes", "no", "on", "off", "true", "false", "null"];
    !key.is_empty()
        && key.bytes().all(|byte| byte.is_ascii_alphabetic())
        && !others.contains(&key.to_ascii_lowercase().as_str())
}

fn indent(text: &mut String, depth: usize) {
    text.push_str(&"  ".repeat(depth));
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn what_is_written_is_read_again() {
        let value = json!({
            "entries": { "a-chart": [{ "version": "1.10", "on": "yes", "urls": ["a", "b"] }, { "none": {} }] },
            "empty": [],
            "number": 1,
            "lines": "one\ntwo\t\"three\" \\ 四 \u{7f}",
            "deep": [["x"], [{ "y": null }]],
        });
        let text = to_string(&value);
        assert_eq!(from_str::<Value>(&text).unwrap(), value, "{text}");
        assert!(text.contains("version: \"1.10\"\n"), "{text}");
        assert!(text.contains("\"a-chart\":\n"), "{text}");
        assert!(text.contains("\"on\": \"yes\"\n"), "{text}");
    }
}
