//! Keeps the defaults that are set when a chart is published, such as its images, out of forms.
//!
//! Form libraries submit every default. A checkout's placeholder image would then override the image of the published chart.

use serde_json::{Value, json};

use super::texts::Language;

/// Removes a field's default from a form schema, its conditional branches and its initial data.
pub(super) fn omit_default(schema: &mut Value, path: &str) {
    let field = format!("/properties/{}", path.replace('.', "/properties/"));
    if let Some(Value::Object(field)) = schema.pointer_mut(&field) {
        field.shift_remove("default");
    }
    if let Some((group, name)) = path.rsplit_once('.')
        && let Some(Value::Object(group)) =
            schema.pointer_mut(&format!("/default/{}", group.replace('.', "/")))
    {
        group.shift_remove(name);
    }
    if let Some(Value::Array(branches)) = schema.get_mut("allOf") {
        for branch in branches {
            omit_default(&mut branch["then"], path);
        }
    }
}

/// Adds a placeholder to a field's empty input in an RJSF `uiSchema`, and makes clearing the input
/// restore the published chart's value.
pub(super) fn add_placeholder(ui: &mut Value, path: &str, language: Language) {
    if let Some(Value::Object(field)) = ui.pointer_mut(&format!("/{}", path.replace('.', "/"))) {
        let text = language.choose("Set by the published chart", "由已发布的 Chart 设置");
        field.insert("ui:placeholder".to_owned(), json!(text));
        field.shift_remove("ui:emptyValue");
    }
}
