//! Generates the schema, the `uischema` and the translation catalogs for JSON Forms.
//!
//! Each top-level group is a category, with separate subgroups for its advanced and expert fields.
//! A rule on the whole form data decides whether a field is shown. The `i18n` keys are field paths.

use midships_model::condition::{FieldCondition, word};
use midships_model::description::ChartDescription;
use serde_json::{Map, Value, json};

use super::fields::{LEVELS, groups, options, plain};
use super::prose::plain_text;
use super::texts::Language;
use crate::schema::{all_of, allowed, holds, nested, object, requirements};

/// Returns the data schema: all fields, and the conditions under which they must not be empty.
pub(super) fn schema(description: &ChartDescription) -> Value {
    let mut schema = plain(description.schema());
    let mut conditions = requirements(description);
    // Also mark required text fields as `required`. Clearing an input removes its key from the
    // data, which a minimum length does not catch.
    for field in description.fields() {
        if field.is_required() && *field.default == "" {
            let then = match field.path.rsplit_once('.') {
                Some((group, name)) => nested(group, json!({ "required": [name] })),
                None => json!({ "required": [field.path] }),
            };
            conditions.push(object([("if", holds(field.visible)), ("then", then)]));
        }
    }
    all_of(&mut schema, conditions);
    schema["default"] = initial_data(&schema);
    schema
}

/// The data that a new form starts with. JSON Forms does not fill in defaults itself.
fn initial_data(schema: &Value) -> Value {
    match schema["properties"].as_object() {
        Some(fields) => fields
            .iter()
            .map(|(name, field)| (name.clone(), initial_data(field)))
            .collect(),
        None => schema["default"].clone(),
    }
}

/// Returns a `uischema` that shows all fields in rows of two, with their help always visible.
pub(super) fn flat_ui(description: &ChartDescription) -> Value {
    let fields = description.fields();
    let runs = fields.chunk_by(|one, next| one.visible == next.visible);
    let rows = runs.flat_map(|run| run.chunks(2)).map(|row| {
        let controls = row.iter().map(|field| {
            let (mut control, _) = control(description, field.path);
            control["options"]["showUnfocusedDescription"] = json!(true);
            control
        });
        let layout = json!({ "type": "HorizontalLayout", "elements": controls.collect::<Value>() });
        // Wrap each row in a group, because the Material renderers otherwise leave no space between
        // rows.
        let mut group = json!({ "type": "Group", "elements": [layout] });
        if let Some(rule) = rule(std::slice::from_ref(row[0].visible)) {
            group["rule"] = rule;
        }
        group
    });
    json!({ "type": "VerticalLayout", "elements": rows.collect::<Value>() })
}

/// Returns the `uischema`, which defines the order and visibility of the fields.
pub(super) fn ui(description: &ChartDescription) -> Value {
    let groups = groups(description).into_iter();
    let categories: Vec<Value> = groups.map(|group| category(description, group)).collect();
    json!({ "type": "Categorization", "elements": categories })
}

fn category(description: &ChartDescription, group: &str) -> Value {
    let above = description.schema_at(group).map_or("", |_| group);
    let mut elements = Vec::new();
    for level in LEVELS {
        let shown = elements_of(description, group, above, level);
        if level == LEVELS[0] {
            elements.extend(shown.into_iter().map(|(element, _)| element));
        } else if !shown.is_empty() {
            elements.push(in_group(&format!("level.{level}"), shown).0);
        }
    }
    object([
        ("type", json!("Category")),
        ("i18n", json!(format!("group.{group}"))),
        ("label", json!(group)),
        ("elements", Value::Array(elements)),
    ])
}

/// Returns the UI elements for a group's fields of one level. Each comes with its visibility
/// conditions, of which at least one must hold.
fn elements_of(
    description: &ChartDescription,
    group: &str,
    above: &str,
    level: &str,
) -> Vec<(Value, Vec<FieldCondition>)> {
    let Some(properties) = (if above.is_empty() {
        description.schema()["properties"].as_object()
    } else {
        description
            .schema_at(above)
            .and_then(|schema| schema["properties"].as_object())
    }) else {
        return Vec::new();
    };
    let mut elements = Vec::new();
    for (name, schema) in properties {
        let path = if above.is_empty() {
            name.clone()
        } else {
            format!("{above}.{name}")
        };
        if schema["properties"].is_object() {
            // Top-level groups are separate categories, so they are not nested here.
            if !above.is_empty() {
                let inner = elements_of(description, group, &path, level);
                if !inner.is_empty() {
                    elements.push(in_group(&path, inner));
                }
            }
        } else if schema["x-group"] == group && schema["x-level"] == level {
            elements.push(control(description, &path));
        }
    }
    elements
}

fn in_group(key: &str, inner: Vec<(Value, Vec<FieldCondition>)>) -> (Value, Vec<FieldCondition>) {
    let mut conditions: Vec<FieldCondition> = Vec::new();
    let mut elements = Vec::new();
    for (element, of_element) in inner {
        elements.push(element);
        for condition in of_element {
            if !conditions.contains(&condition) {
                conditions.push(condition);
            }
        }
    }
    let mut group = object([
        ("type", json!("Group")),
        ("i18n", json!(key)),
        ("label", json!(key)),
        ("elements", Value::Array(elements)),
    ]);
    if let Some(rule) = rule(&conditions) {
        group["rule"] = rule;
    }
    (group, conditions)
}

fn control(description: &ChartDescription, path: &str) -> (Value, Vec<FieldCondition>) {
    let condition = description.condition(path).clone();
    let scope = format!("#/properties/{}", path.replace('.', "/properties/"));
    let mut control = json!({ "type": "Control", "scope": scope, "i18n": path });
    if let Some(schema) = description.schema_at(path) {
        control["options"] = Value::Object(options(schema));
    }
    let conditions = vec![condition];
    if let Some(rule) = rule(&conditions) {
        control["rule"] = rule;
    }
    (control, conditions)
}

/// Returns a rule that shows an element if any of the conditions holds, or `None` if one always
/// holds.
fn rule(conditions: &[FieldCondition]) -> Option<Value> {
    if conditions.iter().any(FieldCondition::is_always) {
        return None;
    }
    let schema = match conditions {
        [condition] => holds(condition),
        several => object([("anyOf", several.iter().map(holds).collect())]),
    };
    let condition = object([("scope", json!("#")), ("schema", schema)]);
    Some(object([
        ("effect", json!("SHOW")),
        ("condition", condition),
    ]))
}

/// Returns the translation catalog for one language, by `i18n` key.
pub(super) fn catalogue(description: &ChartDescription, language: Language) -> Value {
    let mut texts = Map::new();
    let mut put = |key: String, text: String| {
        texts.insert(key, Value::String(text));
    };
    for group in groups(description) {
        put(
            format!("group.{group}.label"),
            language.group(description, group),
        );
    }
    for level in LEVELS.iter().skip(1) {
        put(
            format!("level.{level}.label"),
            language.level(level).to_owned(),
        );
    }
    for (keyword, text) in error_messages(language) {
        put(format!("error.{keyword}"), text.to_owned());
    }
    describe("", description.schema(), language, &mut put);
    Value::Object(texts)
}

fn describe(path: &str, schema: &Value, language: Language, put: &mut impl FnMut(String, String)) {
    for (name, property) in schema["properties"].as_object().into_iter().flatten() {
        if property["x-hidden"] == true {
            continue;
        }
        let path = if path.is_empty() {
            name.clone()
        } else {
            format!("{path}.{name}")
        };
        let title = match language.title(property) {
            title if title.is_empty() => name.clone(),
            title => title,
        };
        // Mark required fields in the label, because JSON Forms marks only unconditionally required
        // ones.
        let mark = if property["x-required"] == true {
            " *"
        } else {
            ""
        };
        put(format!("{path}.label"), format!("{title}{mark}"));
        put(
            format!("{path}.description"),
            language.help_and_change(property),
        );
        let values = property["enum"].as_array().into_iter().flatten();
        for (value, text) in values.zip(language.choices(property)) {
            put(format!("{path}.{}", word(value)), text);
        }
        if language == Language::English && property["pattern"].is_string() {
            put(
                format!("{path}.error.pattern"),
                format!("allowed: {}", plain_text(&allowed(property))),
            );
        }
        if property["type"] == "array" {
            for (key, text) in list_texts(language) {
                put(format!("{path}.{key}"), text.to_owned());
            }
        }
        describe(&path, property, language, put);
        describe(&path, &property["items"], language, put);
    }
}

/// Returns the texts for an empty list and for a list's buttons.
fn list_texts(language: Language) -> [(&'static str, &'static str); 3] {
    match language {
        Language::English => [
            ("noDataMessage", "No entries"),
            ("addTooltip", "Add an entry"),
            ("removeTooltip", "Remove the entry"),
        ],
        Language::Chinese => [
            ("noDataMessage", "没有条目"),
            ("addTooltip", "添加一项"),
            ("removeTooltip", "删除该项"),
        ],
    }
}

/// Returns the validation error messages, by JSON Schema keyword.
fn error_messages(language: Language) -> [(&'static str, &'static str); 10] {
    match language {
        Language::English => [
            ("required", "must not be empty"),
            ("minLength", "must not be empty"),
            ("maxLength", "is too long"),
            ("minimum", "is too small"),
            ("maximum", "is too large"),
            ("minItems", "must have at least one entry"),
            ("maxItems", "has too many entries"),
            ("uniqueItems", "has duplicate entries"),
            ("pattern", "has an invalid format"),
            ("type", "has the wrong type"),
        ],
        Language::Chinese => [
            ("required", "不能为空"),
            ("minLength", "不能为空"),
            ("maxLength", "过长"),
            ("minimum", "过小"),
            ("maximum", "过大"),
            ("minItems", "至少需要一项"),
            ("maxItems", "项数过多"),
            ("uniqueItems", "存在重复项"),
            ("pattern", "格式不正确"),
            ("type", "类型不正确"),
        ],
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::registry::models;
    use midships_model::rocketmq;

    fn controls<'a>(element: &'a Value, found: &mut Vec<&'a Value>) {
        if element["type"] == "Control" {
            found.push(element);
        }
        for element in element["elements"].as_array().into_iter().flatten() {
            controls(element, found);
        }
    }

    #[test]
    fn every_field_has_one_control_and_texts_in_both_languages() {
        for model in models() {
            has_one_control_for_each_field(&model.description().unwrap());
        }
    }

    fn has_one_control_for_each_field(description: &ChartDescription) {
        let ui = ui(description);
        let mut found = Vec::new();
        controls(&ui, &mut found);
        let mut keys: Vec<&str> = found
            .iter()
            .map(|control| control["i18n"].as_str().unwrap())
            .collect();
        let mut paths: Vec<&str> = description
            .fields()
            .iter()
            .map(|field| field.path)
            .collect();
        keys.sort_unstable();
        paths.sort_unstable();
        assert_eq!(keys, paths);
        for language in [Language::English, Language::Chinese] {
            let catalogue = catalogue(description, language);
            for path in &paths {
                for key in ["label", "description"] {
                    let text = catalogue[format!("{path}.{key}")].as_str().unwrap();
                    assert!(!text.is_empty(), "{path}.{key}");
                }
            }
        }
        let english = catalogue(description, Language::English);
        let chinese = catalogue(description, Language::Chinese);
        for key in chinese.as_object().unwrap().keys() {
            assert!(english.get(key).is_some(), "{key}");
        }
    }

    #[test]
    fn a_group_is_hidden_when_all_in_it_is() {
        let description = rocketmq::description().unwrap();
        let ui = ui(&description);
        let brokers = ui["elements"]
            .as_array()
            .unwrap()
            .iter()
            .find(|category| category["label"] == "brokers")
            .unwrap();
        let storage = brokers["elements"]
            .as_array()
            .unwrap()
            .iter()
            .find(|group| group["i18n"] == "brokers.storage")
            .unwrap();
        assert_eq!(storage["rule"]["effect"], "SHOW");
        let condition = jsonschema::validator_for(&storage["rule"]["condition"]["schema"]).unwrap();
        let mut values = description.defaults().clone();
        assert!(condition.is_valid(&values));
        values["brokers"]["enabled"] = json!(false);
        assert!(!condition.is_valid(&values));
    }
}
