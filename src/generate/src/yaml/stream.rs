//! Whole YAML files as plain values, for callers that need no positions.

use midships_model::rules::Finding;
use serde_json::Value;

use super::{compose, scalar};

/// Reads the non-empty documents of a text as Helm would. Also returns the duplicate keys, of which the last counts.
///
/// # Errors
/// The first syntax error. It may quote the text.
pub fn read_yaml(text: &str) -> Result<(Vec<Value>, Vec<Finding>), Box<Finding>> {
    let composed = compose(text);
    let (duplicates, errors): (Vec<_>, Vec<_>) = composed
        .findings
        .into_iter()
        .filter(|finding| finding.rule != "yaml-documents")
        .partition(|finding| finding.rule == "yaml-duplicate-key");
    if let Some(error) = errors.into_iter().next() {
        return Err(Box::new(error));
    }
    let nodes = std::iter::once(composed.root).chain(composed.others);
    let documents = nodes
        .map(|node| node.value())
        .filter(|value| !value.is_null());
    Ok((documents.collect(), duplicates))
}

/// Writes a value in block style, quoted so that YAML 1.1 and 1.2 read it alike.
#[must_use]
pub fn write_yaml(value: &Value) -> String {
    block(value)
        .unwrap_or_else(|| vec![scalar(value)])
        .join("\n")
        + "\n"
}

/// Formats a mapping or list as lines of block-style YAML. Returns `None` for a scalar or an empty
/// collection.
fn block(value: &Value) -> Option<Vec<String>> {
    let mut lines = Vec::new();
    for (key, value) in value.as_object().into_iter().flatten() {
        let key = scalar(&key.as_str().into());
        if let Some(nested) = block(value) {
            lines.push(format!("{key}:"));
            lines.extend(nested.iter().map(|line| format!("  {line}")));
        } else {
            lines.push(format!("{key}: {}", scalar(value)));
        }
    }
    for item in value.as_array().into_iter().flatten() {
        let nested = block(item).unwrap_or_else(|| vec![scalar(item)]);
        for (index, line) in nested.iter().enumerate() {
            lines.push(format!("{} {line}", if index == 0 { '-' } else { ' ' }));
        }
    }
    (!lines.is_empty()).then_some(lines)
}
