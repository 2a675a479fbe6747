//! Turns the model's Markdown help into the plain text that form libraries display.

use serde_json::Value;

/// The operation names to remove from form texts. Help texts cite them for readers of Job logs, but
/// they mean nothing on a form.
const OPERATIONS: &[&str] = &[
    "add_brokers",
    "add_nodes",
    "change_name_servers",
    "change_replicas",
    "change_role",
    "change_site_role",
    "change_sentinels",
    "drain_shards",
    "grow_volumes",
    "replace_volumes",
    "rebalance_slots",
    "remove_brokers",
    "remove_nodes",
];

/// The text without backticks and operation names.
pub(super) fn plain_text(text: &str) -> String {
    let mut plain = text.replace('`', "");
    if !text.contains('_') {
        return plain;
    }
    for name in OPERATIONS.iter().filter(|name| text.contains(**name)) {
        plain = plain
            .replace(&format!(" ({name})"), "")
            .replace(&format!("（{name}）"), "")
            .replace(&format!(", {name} "), ", the upgrade ")
            .replace(&format!("，{name} "), "，升级");
    }
    plain
}

/// Applies [`plain_text`] to every description in a schema.
pub(crate) fn plain_descriptions(schema: &mut Value) {
    for (key, value) in schema.as_object_mut().into_iter().flatten() {
        match (key.as_str(), value) {
            ("description", Value::String(text)) => *text = plain_text(text),
            ("properties", Value::Object(fields)) => {
                fields.values_mut().for_each(plain_descriptions);
            }
            ("items" | "additionalProperties", inner) => plain_descriptions(inner),
            _ => {}
        }
    }
}
