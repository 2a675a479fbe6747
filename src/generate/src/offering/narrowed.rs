//! Derives the description of an offering's settable fields from that of its base chart.

use midships_model::change::words;
use midships_model::condition::{ConditionTerm, FieldCondition};
use midships_model::description::{ChartDescription, is_within};
use serde_json::{Map, Value, json};

use super::file::{ExposedField, OfferingFile, bounds};
use super::states::{FieldExposure, FieldExposureTable, simplified};
use crate::forms::Language;
use midships_model::condition::put;

/// The consumer of a field description, which decides whether hidden fields are included.
#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub(super) enum SchemaPurpose {
    /// Forms, which get only the exposed fields.
    Forms,
    /// Values validation, which gets the hidden fields too.
    Values,
}

/// Returns the schema and the defaults of the fields that the offering does not set itself.
pub(super) fn narrowed(
    file: &OfferingFile,
    base: &ChartDescription,
    states: &FieldExposureTable<'_>,
    reader: SchemaPurpose,
) -> (Value, Value) {
    let mut defaults = json!({});
    let mut properties = Map::new();
    if let Some(sizes) = &file.sizes {
        let each = |text: fn(&super::file::SizePreset) -> &String| -> Value {
            sizes.choices.iter().map(|size| json!(text(size))).collect()
        };
        put(&mut defaults, &sizes.field, &json!(sizes.default));
        // Portals and the README do not show the help of individual choices, so add it to the help
        // of the size field.
        let mut help = (sizes.help.clone(), sizes.help_zh.clone());
        for size in &sizes.choices {
            let chinese = if size.help_zh.is_empty() {
                &size.help
            } else {
                &size.help_zh
            };
            help.0 = Language::English.with_entry(&help.0, &size.name, &size.help);
            help.1 = Language::Chinese.with_entry(&help.1, &size.name, chinese);
        }
        // `x-mutability` holds only the most disruptive effect of a size change, so add the others
        // to the help.
        let mutabilities = states.mutabilities_of_sizes(base);
        for mutability in mutabilities.iter().skip(1) {
            let (english, chinese) = words(mutability);
            help.0 = format!("{} {english}", help.0);
            help.1 = format!("{}{chinese}", help.1);
        }
        let schema = json!({
            "title": sizes.title,
            "description": help.0,
            "type": "string",
            "x-title-zh": sizes.title_zh,
            "x-help-zh": help.1,
            "x-summary": sizes.help,
            "x-summary-zh": sizes.help_zh,
            "x-level": "basic",
            "x-mutability": mutabilities[0],
            "enum": each(|size| &size.name),
            "x-enum-help": each(|size| &size.help),
            "x-enum-help-zh": each(|size| &size.help_zh),
            "default": sizes.default,
        });
        properties.insert(sizes.field.clone(), schema);
    }
    for field in &file.fields {
        put(&mut defaults, &field.name, &field.default_value());
        properties.insert(field.name.clone(), field.schema(base));
    }
    let whole = SchemaNarrower {
        file,
        base,
        states,
        reader,
    };
    let mut schema = base.schema().clone();
    let inner = whole.group("", &schema, &mut defaults);
    if let Some(inner) = inner
        .as_ref()
        .and_then(|inner| inner["properties"].as_object())
    {
        properties.extend(inner.clone());
    }
    number(&mut properties);
    schema["required"] = required(&schema, &properties);
    schema["properties"] = Value::Object(properties);
    (schema, defaults)
}

/// The properties that the built-in chart requires, plus those that the offering adds. The others
/// stay optional, because they may be absent after `helm upgrade --reuse-values`.
fn required(base: &Value, properties: &Map<String, Value>) -> Value {
    let is_required = |name: &&String| {
        base["properties"].get(name).is_none()
            || base["required"]
                .as_array()
                .is_some_and(|names| names.contains(&json!(name)))
    };
    properties.keys().filter(is_required).cloned().collect()
}

/// Numbers the properties of a group in their order.
fn number(properties: &mut Map<String, Value>) {
    for (order, property) in properties.values_mut().enumerate() {
        property["x-order"] = json!(order);
    }
}

struct SchemaNarrower<'a> {
    file: &'a OfferingFile,
    base: &'a ChartDescription,
    states: &'a FieldExposureTable<'a>,
    reader: SchemaPurpose,
}

impl SchemaNarrower<'_> {
    /// Returns the schema of a group with its remaining fields, or `None` if none remains. Exposed
    /// fields come first, in the order of the offering file.
    fn group(&self, path: &str, schema: &Value, defaults: &mut Value) -> Option<Value> {
        let mut left: Vec<(usize, String, Value)> = Vec::new();
        for (name, property) in schema["properties"].as_object()? {
            let place = if path.is_empty() {
                name.clone()
            } else {
                format!("{path}.{name}")
            };
            let narrowed = if property["properties"].is_object() {
                self.group(&place, property, defaults)
            } else {
                self.field(&place, property, defaults)
            };
            if let Some(mut narrowed) = narrowed {
                self.condition(&place, &mut narrowed);
                left.push((self.rank(&place), name.clone(), narrowed));
            }
        }
        if left.is_empty() {
            return None;
        }
        left.sort_by_key(|(rank, ..)| *rank);
        let mut group = schema.clone();
        let is_hidden = left
            .iter()
            .all(|(.., property)| property["x-hidden"] == true);
        let mut properties: Map<String, Value> = left
            .into_iter()
            .map(|(_, name, property)| (name, property))
            .collect();
        number(&mut properties);
        group["required"] = required(schema, &properties);
        group["properties"] = Value::Object(properties);
        if is_hidden {
            group["x-hidden"] = json!(true);
        }
        for entry in self.file.exposed.iter().filter(|entry| entry.path == path) {
            texts(&mut group, entry);
        }
        Some(group)
    }

    /// Returns the schema of a field, or `None` if the offering sets it or hides it from forms and
    /// the schema is for a form.
    fn field(&self, path: &str, schema: &Value, defaults: &mut Value) -> Option<Value> {
        let mut schema = schema.clone();
        match self.states.of(path)? {
            FieldExposure::Locked(_) | FieldExposure::Sized(_) => return None,
            FieldExposure::Hidden if self.reader == SchemaPurpose::Forms => return None,
            FieldExposure::Hidden => schema["x-hidden"] = json!(true),
            FieldExposure::Exposed(entry) => {
                if entry.path == path {
                    texts(&mut schema, entry);
                    bounds(&mut schema, entry);
                }
                schema["x-level"] = json!(entry.level.word());
            }
        }
        self.mutability(path, &mut schema);
        let default = self.states.default_of(path)?;
        schema["default"] = default.clone();
        if self.states.is_stated(path) {
            schema.as_object_mut()?.shift_remove("x-pinned");
        }
        put(defaults, path, default);
        Some(schema)
    }

    /// Resolves the effect of changing a field (its mutability) where that depends on another
    /// field, which the offering may have fixed.
    fn mutability(&self, path: &str, schema: &mut Value) {
        let fields = self.base.fields();
        let field = fields.iter().find(|field| field.path == path);
        let Some((condition, other)) = field.and_then(|field| self.base.mutability_while(field))
        else {
            return;
        };
        match self.simplified(&condition) {
            Some(condition) if !condition.is_always() => {
                schema["x-mutability-while"]["condition"] = json!(condition.to_string());
                return;
            }
            Some(_) => schema["x-mutability"] = json!(other),
            None => {}
        }
        if let Some(schema) = schema.as_object_mut() {
            schema.shift_remove("x-mutability-while");
        }
    }

    /// Reduces a visibility condition to the fields that users can still set. For forms, a hidden
    /// field is assumed to have its default. Returns `None` if the condition can never hold.
    fn simplified(&self, condition: &FieldCondition) -> Option<FieldCondition> {
        let terms = simplified(condition, self.states)?.terms.into_iter();
        let (hidden, terms): (Vec<_>, Vec<_>) = terms.partition(|term| {
            self.reader == SchemaPurpose::Forms
                && matches!(self.states.of(&term.path), Some(FieldExposure::Hidden))
        });
        let holds = |term: &ConditionTerm| {
            self.states
                .default_of(&term.path)
                .is_some_and(|default| term.values.contains(default))
        };
        hidden.iter().all(holds).then_some(FieldCondition { terms })
    }

    fn condition(&self, path: &str, schema: &mut Value) {
        let condition = self.simplified(self.base.condition(path));
        match condition {
            Some(condition) if !condition.is_always() => {
                schema["x-visible-if"] = json!(condition.to_string());
            }
            _ => {
                if let Some(schema) = schema.as_object_mut() {
                    schema.shift_remove("x-visible-if");
                }
            }
        }
    }

    /// Returns the sort key of a field or group: the index of its first entry in `exposed`.
    fn rank(&self, path: &str) -> usize {
        let entries = self.file.exposed.iter();
        let mut ranks = entries
            .enumerate()
            .filter(|(_, entry)| is_within(path, &entry.path) || is_within(&entry.path, path));
        ranks.next().map_or(usize::MAX, |(rank, _)| rank)
    }
}

/// Overrides the title and help of a field or group with those of its `exposed` entry.
fn texts(schema: &mut Value, entry: &ExposedField) {
    let texts = [
        ("title", &entry.title),
        ("x-title-zh", &entry.title_zh),
        ("description", &entry.help),
        ("x-help-zh", &entry.help_zh),
    ];
    for (key, text) in texts {
        if let Some(text) = text {
            schema[key] = json!(text);
        }
    }
}

#[cfg(test)]
mod tests {
    use super::super::findings::FindingCollector;
    use super::*;
    use crate::registry::models;
    use crate::sample;

    /// Exposes each field and group alone, with the other fields hidden and with them locked.
    #[test]
    fn any_single_field_is_accepted_or_refused_with_a_finding() {
        let (mut accepted, mut tried, mut all) = (0, 0, 0);
        for model in models() {
            let base = model.description().unwrap();
            let fields = base.fields();
            let paths = fields
                .iter()
                .map(|field| field.path)
                .chain(super::super::file::groups(&base));
            let cases: Vec<_> = paths
                .flat_map(|path| [(path, "Hidden"), (path, "Locked")])
                .collect();
            all += cases.len();
            for (path, others) in sample::one_in(7, cases) {
                tried += 1;
                let file = json!({
                    "chart": model.chart, "name": "one", "version": "1.0.0", "title": "One", "description": "One field.",
                    "others": others, "exposed": [{"path": path}],
                });
                let file: OfferingFile = serde_json::from_value(file).unwrap();
                let mut findings = FindingCollector::default();
                let states = FieldExposureTable::of_file(&file, &base, &mut findings);
                if findings.0.is_empty() {
                    // With hidden others, the description for values has the conditions of the base chart.
                    let readers = if others == "Hidden" {
                        SchemaPurpose::Forms
                    } else {
                        SchemaPurpose::Values
                    };
                    let (schema, defaults) = narrowed(&file, &base, &states, readers);
                    let described = ChartDescription::of_finished("one", schema, defaults);
                    assert!(
                        described.is_ok(),
                        "{} {path} {others}: {described:?}",
                        model.chart
                    );
                    accepted += 1;
                }
            }
        }
        assert!(
            accepted * all > 1_000 * tried,
            "{accepted} of {tried}, from {all} cases"
        );
    }
}
