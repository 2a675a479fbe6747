//! Generates a chart's `README.md`, with its install instructions and the table of its fields.

use std::collections::BTreeSet;
use std::fmt::Write;

use crate::{schema, yaml};
use midships_model::change::words;
use midships_model::description::ChartDescription;
use serde_json::Value;

/// Returns the README: the introduction `about`, followed by the table of fields.
pub(crate) fn write(about: &str, description: &ChartDescription) -> String {
    let fields = description.fields();
    let mut text = format!(
        "{about}\
         ## Values\n\n\
         *On change* is the effect of changing a field in an upgrade. `midships change` reports the downtime and data loss of a\n\
         specific change.\n\n\
         | On change | Effect |\n| --- | --- |\n"
    );
    let kinds = fields
        .iter()
        .filter_map(|field| field.schema["x-mutability"].as_str());
    for kind in kinds.collect::<BTreeSet<_>>() {
        let _ = writeln!(text, "| {kind} | {} |", words(kind).0);
    }
    text += "\n| Field | Default | Allowed | On change | Description |\n| --- | --- | --- | --- | --- |\n";
    for field in fields {
        let unit = field.schema["x-unit"]
            .as_str()
            .map(|unit| format!(" ({unit})"));
        // Writing to a String cannot fail.
        let _ = writeln!(
            text,
            "| `{}`{} | `{}` | {} | {} | {} |",
            field.path,
            unit.unwrap_or_default(),
            yaml::scalar(field.default),
            cell(&schema::allowed(field.schema)),
            cell(&mutability(field.schema)),
            cell(field.schema["description"].as_str().unwrap_or_default()),
        );
    }
    text
}

/// Summarizes the effect of changing a field, for the README's "On change" column.
fn mutability(schema: &Value) -> String {
    let usual = schema["x-mutability"].as_str().unwrap_or_default();
    let other = &schema["x-mutability-while"];
    match (other["mutability"].as_str(), other["condition"].as_str()) {
        (Some(other), Some(condition)) => format!("{usual}; {other} while `{condition}`"),
        _ => usual.to_owned(),
    }
}

/// Formats text for a Markdown table cell: escapes `|`, and formats a regular expression as code.
fn cell(text: &str) -> String {
    let words: Vec<&str> = text.split_whitespace().collect();
    let text = words.join(" ").replace('|', "\\|");
    if text.starts_with('^') {
        format!("`{text}`")
    } else {
        text
    }
}
