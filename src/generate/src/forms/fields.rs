//! Helpers that the generators for all form libraries share: field levels, groups, UI options and
//! simplified schemas.

use midships_model::description::ChartDescription;
use serde_json::{Map, Value};

use super::prose;

/// The field levels in the order that forms show them, from common to specialized.
pub(super) const LEVELS: [&str; 3] = ["basic", "advanced", "expert"];

/// Returns the top-level groups, in the order in which their fields appear.
pub(super) fn groups(description: &ChartDescription) -> Vec<&str> {
    let mut groups: Vec<&str> = Vec::new();
    for field in description.fields() {
        let group = field.schema["x-group"].as_str().unwrap_or_default();
        if !groups.contains(&group) {
            groups.push(group);
        }
    }
    groups
}

/// Returns a field's UI options: its level, mutability, picker widget and unit.
pub(super) fn options(schema: &Value) -> Map<String, Value> {
    let keys = [
        ("x-level", "level"),
        ("x-mutability", "mutability"),
        ("x-widget", "picker"),
        ("x-unit", "unit"),
    ];
    let known = keys
        .iter()
        .filter_map(|(key, option)| Some(((*option).to_owned(), schema.get(key)?.clone())));
    known.collect()
}

/// Returns the schema of a group or field for form libraries, without `x-` keys, `required` and
/// `additionalProperties`. An omitted field then takes its default, and a hidden field may keep its
/// value. Helm still refuses unknown fields.
pub(super) fn plain(schema: &Value) -> Value {
    let Some(object) = schema.as_object() else {
        return schema.clone();
    };
    // List items keep `required`, because no defaults are merged into them.
    let is_completed = object.contains_key("$schema")
        || object.contains_key("properties") && object.contains_key("x-group");
    let is_left_out = |key: &str| {
        key.starts_with("x-") || is_completed && ["required", "additionalProperties"].contains(&key)
    };
    let kept = object.iter().filter(|(key, _)| !is_left_out(key));
    let kept = kept.map(|(key, value)| {
        let value = match (key.as_str(), value) {
            ("properties", Value::Object(properties)) => {
                let shown = properties
                    .iter()
                    .filter(|(_, property)| property["x-hidden"] != true);
                let shown = shown.map(|(name, property)| (name.clone(), plain(property)));
                Value::Object(shown.collect())
            }
            ("items" | "additionalProperties", inner) => plain(inner),
            ("description", Value::String(text)) => prose::plain_text(text).into(),
            ("default", _) => object.get("x-recommended").unwrap_or(value).clone(),
            _ => value.clone(),
        };
        (key.clone(), value)
    });
    Value::Object(kept.collect())
}
