//! The format of an offering file, in which a platform team narrows a built-in chart.

use std::collections::{BTreeMap, BTreeSet};

use schemars::JsonSchema;
use schemars::generate::SchemaSettings;
use serde::{Deserialize, Serialize};
use serde_json::{Map, Value, json};

use midships_model::condition::word;
use midships_model::description::{ChartDescription, DescriptionError};

use super::metadata::Maintainer;
use super::own_fields::{FormLevel, OfferingDefinedField};
use super::range::{QuantityRange, is_quantity};
use crate::registry::CHARTS;

/// Part of a chart's values, as in its `values.yaml`.
pub(super) type PartialValues = Map<String, Value>;

/// How to treat fields that the offering does not list.
#[derive(Clone, Copy, Debug, Default, Deserialize, Eq, JsonSchema, PartialEq, Serialize)]
#[schemars(rename = "Others")]
pub(super) enum UnlistedFieldPolicy {
    /// Hide them in forms, but allow them in values files.
    #[default]
    Hidden,
    /// Lock them to the base chart's defaults, or to `presets`. Fields that a recovery needs stay hidden.
    Locked,
}

/// A field or a group of fields that forms show.
#[derive(Clone, Debug, Deserialize, JsonSchema, PartialEq, Serialize)]
#[serde(deny_unknown_fields, rename_all = "camelCase")]
#[schemars(rename = "Exposed")]
pub(super) struct ExposedField {
    /// The path of the field, such as `brokers.replicasPerGroup`, or of a group of fields, such as `brokers.resources`.
    #[schemars(length(min = 1, max = 200))]
    pub path: String,
    /// Overrides the title of the field or group.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(length(min = 1, max = 60))]
    pub title: Option<String>,
    /// The title in Chinese.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(length(min = 1, max = 60))]
    pub title_zh: Option<String>,
    /// Overrides the help text.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(length(min = 1, max = 1000))]
    pub help: Option<String>,
    /// The help text in Chinese.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(length(min = 1, max = 1000))]
    pub help_zh: Option<String>,
    /// The form level at which the field is shown.
    #[serde(default)]
    pub level: FormLevel,
    /// Require a non-empty value.
    #[serde(default)]
    pub required: bool,
    /// Minimum value: an integer, or a quantity such as `512Mi` or `100m`. Cannot be lower than the base chart's.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(extend("type" = ["number", "string", "null"]))]
    pub minimum: Option<Value>,
    /// Maximum value: an integer, or a quantity such as `2Gi`. Cannot be higher than the base chart's.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(extend("type" = ["number", "string", "null"]))]
    pub maximum: Option<Value>,
    /// Allowed values. Each must be valid in the base chart.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    #[schemars(length(max = 50), inner(length(max = 500)), extend("uniqueItems" = true))]
    pub choices: Vec<String>,
    /// Maximum string length. Cannot be higher than the base chart's.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(range(min = 1))]
    pub max_length: Option<u64>,
    /// Maximum number of list items. Cannot be higher than the base chart's.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(range(min = 1))]
    pub max_items: Option<u64>,
}

impl ExposedField {
    /// The minimum and the maximum, where they are integers.
    pub(super) fn integer_bounds(&self) -> [Option<i64>; 2] {
        [&self.minimum, &self.maximum].map(|bound| bound.as_ref()?.as_i64())
    }

    /// Returns the minimum and maximum that this entry sets, if the field is a Kubernetes quantity
    /// and at least one of them is set.
    pub(super) fn range(&self, schema: &Value) -> Option<QuantityRange> {
        let [minimum, maximum] =
            [&self.minimum, &self.maximum].map(|bound| bound.as_ref().map(word));
        (is_quantity(schema) && (minimum.is_some() || maximum.is_some())).then(|| QuantityRange {
            path: self.path.clone(),
            minimum,
            maximum,
        })
    }
}

/// A named size and the values it sets.
#[derive(Clone, Debug, Deserialize, JsonSchema, PartialEq, Serialize)]
#[serde(deny_unknown_fields, rename_all = "camelCase")]
#[schemars(rename = "Size")]
pub(super) struct SizePreset {
    /// The name that selects this size in values files.
    #[schemars(regex(pattern = r"^[a-z][a-z0-9-]*$"), length(max = 30))]
    pub name: String,
    /// Help text.
    #[schemars(length(min = 1, max = 300))]
    pub help: String,
    /// Help text in Chinese.
    #[serde(default)]
    #[schemars(length(max = 300))]
    pub help_zh: String,
    /// Values in `values.yaml` format. All sizes must set the same fields, and users cannot override them.
    pub values: PartialValues,
}

/// A field whose choices set several fields of the base chart.
#[derive(Clone, Debug, Deserialize, JsonSchema, PartialEq, Serialize)]
#[serde(deny_unknown_fields, rename_all = "camelCase")]
#[schemars(rename = "Sizes")]
pub(super) struct SizePresetField {
    /// The name of the field in the values of the offering.
    #[serde(default = "size")]
    #[schemars(regex(pattern = r"^[a-z][A-Za-z0-9]*$"), length(max = 30))]
    pub field: String,
    /// Form title.
    #[serde(default = "size_title")]
    #[schemars(length(min = 1, max = 60))]
    pub title: String,
    /// Form title in Chinese.
    #[serde(default = "size_title_zh")]
    #[schemars(length(min = 1, max = 60))]
    pub title_zh: String,
    /// Help text.
    #[serde(default = "size_help")]
    #[schemars(length(min = 1, max = 1000))]
    pub help: String,
    /// Help text in Chinese.
    #[serde(default = "size_help_zh")]
    #[schemars(length(min = 1, max = 1000))]
    pub help_zh: String,
    /// The name of the default size.
    pub default: String,
    /// The available sizes.
    #[schemars(length(min = 1, max = 20))]
    pub choices: Vec<SizePreset>,
}

fn size() -> String {
    "size".to_owned()
}

fn size_title() -> String {
    "Size".to_owned()
}

fn size_title_zh() -> String {
    "规格".to_owned()
}

fn size_help() -> String {
    "Cluster size.".to_owned()
}

fn size_help_zh() -> String {
    "集群的规格。".to_owned()
}

/// An offering: a standalone chart that exposes a subset of a midships chart's fields.
#[derive(Clone, Debug, Deserialize, JsonSchema, PartialEq, Serialize)]
#[serde(deny_unknown_fields, rename_all = "camelCase")]
#[schemars(title = "Offering")]
#[schemars(rename = "File")]
pub(super) struct OfferingFile {
    /// The base chart, such as `rocketmq`.
    pub chart: String,
    /// The name of the offering's chart.
    #[schemars(regex(pattern = r"^[a-z]([a-z0-9-]*[a-z0-9])?$"), length(max = 50))]
    pub name: String,
    /// The version of the offering's chart.
    #[schemars(
        regex(
            pattern = r"^(0|[1-9][0-9]*)\.(0|[1-9][0-9]*)\.(0|[1-9][0-9]*)(-(0|[1-9][0-9]*|[0-9]*[A-Za-z-][0-9A-Za-z-]*)(\.(0|[1-9][0-9]*|[0-9]*[A-Za-z-][0-9A-Za-z-]*))*)?(\+[0-9A-Za-z-]+(\.[0-9A-Za-z-]+)*)?$"
        ),
        length(max = 60)
    )]
    pub version: String,
    /// Display name.
    #[schemars(length(min = 1, max = 60))]
    pub title: String,
    /// One-sentence chart description.
    #[schemars(length(min = 1, max = 300))]
    pub description: String,
    /// An SVG or PNG file in the same directory as this file. Defaults to the base chart's icon.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(
        regex(pattern = r"^[A-Za-z0-9_-][A-Za-z0-9._-]*\.(svg|png)$"),
        length(max = 100)
    )]
    pub icon: Option<String>,
    /// Search keywords for Chart.yaml.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    #[schemars(length(max = 20), inner(length(min = 1, max = 40)))]
    pub keywords: Vec<String>,
    /// Maintainers for Chart.yaml.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    #[schemars(length(max = 20))]
    pub maintainers: Vec<Maintainer>,
    /// Annotations for Chart.yaml. They replace generated ones with the same key.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub annotations: BTreeMap<String, String>,
    /// Overrides of the base chart's defaults, in `values.yaml` format.
    #[serde(default, skip_serializing_if = "Map::is_empty")]
    pub presets: PartialValues,
    /// Values that users cannot change, in `values.yaml` format.
    #[serde(default, skip_serializing_if = "Map::is_empty")]
    pub locked: PartialValues,
    /// Paths of fields and groups that are hidden in forms but allowed in values files.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    #[schemars(length(max = 200), inner(length(min = 1, max = 200)))]
    pub hidden: Vec<String>,
    /// The fields that forms show, in this order.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    #[schemars(length(max = 200))]
    pub exposed: Vec<ExposedField>,
    /// Fields of the offering's own. Forms show them after the size and before the exposed fields.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    #[schemars(length(max = 50))]
    pub fields: Vec<OfferingDefinedField>,
    /// A size selector that sets several fields at once.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub sizes: Option<SizePresetField>,
    /// How to treat fields that this file does not list.
    #[serde(default)]
    pub others: UnlistedFieldPolicy,
}

impl OfferingFile {
    /// The file with its values in canonical spelling.
    pub(super) fn normalized(mut self, base: &ChartDescription) -> Self {
        let shape = crate::normalize::NormalizationSchema::of(base.schema());
        let sizes = self.sizes.iter_mut().flat_map(|sizes| &mut sizes.choices);
        for excerpt in sizes
            .map(|size| &mut size.values)
            .chain([&mut self.locked, &mut self.presets])
        {
            shape.normalize_partial(excerpt);
        }
        self
    }

    /// Returns the names of the top-level fields that the offering adds to the base chart.
    pub(super) fn own_names(&self) -> impl Iterator<Item = &str> {
        let size = self.sizes.iter().map(|sizes| sizes.field.as_str());
        size.chain(self.fields.iter().map(|field| field.name.as_str()))
    }

    /// Returns each section that holds base chart values, with its path segments in the offering
    /// file.
    pub(super) fn excerpts(&self) -> Vec<(Vec<String>, &PartialValues)> {
        let mut excerpts = vec![
            (vec!["locked".to_owned()], &self.locked),
            (vec!["presets".to_owned()], &self.presets),
        ];
        let sizes = self.sizes.iter().flat_map(|sizes| sizes.choices.iter());
        excerpts.extend(sizes.enumerate().map(|(index, size)| {
            let steps = ["sizes", "choices", &index.to_string(), "values"].map(str::to_owned);
            (steps.to_vec(), &size.values)
        }));
        excerpts
    }
}

/// Returns the schema that offering files are validated against.
pub(super) fn plain_schema() -> Value {
    let settings = SchemaSettings::draft07().with(|settings| settings.inline_subschemas = true);
    let schema = settings
        .into_generator()
        .into_root_schema_for::<OfferingFile>();
    let mut schema = schema.to_value();
    without_formats(&mut schema);
    schema
}

/// Returns the JSON Schema of an offering file, for editors.
///
/// # Errors
/// If the fields of a base chart cannot be described, which is a bug.
pub fn offering_schema() -> Result<Value, DescriptionError> {
    let mut bases = Vec::new();
    for entry in CHARTS {
        bases.push((entry.model.chart, entry.description(&[])?));
    }
    Ok(schema(&bases))
}

/// Builds the schema for editors, which also describes the fields of each base chart.
fn schema(bases: &[(&str, ChartDescription)]) -> Value {
    let mut schema = plain_schema();
    let names: Vec<&str> = bases.iter().map(|(name, _)| *name).collect();
    schema["properties"]["chart"]["enum"] = json!(names);
    let branches = bases.iter().map(|(name, base)| {
        let mut values = base.schema().clone();
        crate::normalize::schema::widen(&mut values);
        let excerpt = excerpt(&values);
        let mut paths: Vec<&str> = groups(base).into_iter().collect();
        paths.extend(base.fields().iter().map(|field| field.path));
        let paths = json!({ "enum": paths });
        json!({
            "if": { "properties": { "chart": { "const": name } } },
            "then": { "properties": {
                "presets": excerpt,
                "locked": excerpt,
                "hidden": { "items": paths },
                "exposed": { "items": { "properties": { "path": paths } } },
                "sizes": { "properties": { "choices": { "items": { "properties": { "values": excerpt } } } } },
            } },
        })
    });
    schema["allOf"] = branches.collect();
    schema
}

/// Returns the schema for partial values: no field is required, and only the keywords that editors
/// show are kept.
fn excerpt(schema: &Value) -> Value {
    let Some(object) = schema.as_object() else {
        return schema.clone();
    };
    let kept = object.iter().filter(|(key, value)| {
        !key.starts_with("x-")
            && !["$schema", "default"].contains(&key.as_str())
            && (*key != "required" || object.get("properties").is_none() || value.is_boolean())
    });
    let kept = kept.map(|(key, value)| {
        let value = match (key.as_str(), value) {
            ("properties", Value::Object(properties)) => {
                let fields = properties
                    .iter()
                    .filter(|(_, property)| property["x-hidden"] != true);
                let fields = fields.map(|(name, property)| (name.clone(), excerpt(property)));
                Value::Object(fields.collect())
            }
            _ => value.clone(),
        };
        (key.clone(), value)
    });
    Value::Object(kept.collect())
}

/// Removes the `format` keywords that `schemars` adds for Rust's number types.
fn without_formats(schema: &mut Value) {
    match schema {
        Value::Object(object) => {
            if object.get("format").is_some_and(Value::is_string) {
                object.shift_remove("format");
            }
            object.values_mut().for_each(without_formats);
        }
        Value::Array(items) => items.iter_mut().for_each(without_formats),
        _ => {}
    }
}

/// The paths of all groups of fields.
pub(super) fn groups(base: &ChartDescription) -> BTreeSet<&str> {
    let mut groups = BTreeSet::new();
    for field in base.fields() {
        groups.extend(
            field
                .path
                .match_indices('.')
                .map(|(end, _)| &field.path[..end]),
        );
    }
    groups
}

/// Whether a value satisfies the choices and integer bounds of an exposed field.
pub(super) fn satisfies_bounds(entry: &ExposedField, value: &Value) -> bool {
    let number = value.as_i64();
    let is_in = |bound: Option<i64>, is_wrong: fn(i64, i64) -> bool| !matches!((number, bound), (Some(number), Some(bound)) if is_wrong(number, bound));
    let is_choice = value.as_str().is_none_or(|text| {
        entry.choices.is_empty() || entry.choices.iter().any(|choice| choice == text)
    });
    let [minimum, maximum] = entry.integer_bounds();
    is_choice
        && is_in(minimum, |number, bound| number < bound)
        && is_in(maximum, |number, bound| number > bound)
}

/// Tightens a field's schema with the constraints of its `exposed` entry.
pub(super) fn bounds(schema: &mut Value, entry: &ExposedField) {
    if let Some(range) = entry.range(schema) {
        range.describe(schema);
    } else {
        for (key, number) in ["minimum", "maximum"]
            .into_iter()
            .zip(entry.integer_bounds())
        {
            if let Some(number) = number {
                schema[key] = json!(number);
            }
        }
    }
    let lengths = [
        ("maxLength", entry.max_length),
        ("maxItems", entry.max_items),
    ];
    for (key, length) in lengths {
        if let Some(length) = length {
            schema[key] = json!(length);
        }
    }
    if entry.required {
        schema["x-required"] = json!(true);
    }
    if !entry.choices.is_empty() {
        let known = schema["enum"].as_array().cloned().unwrap_or_default();
        for key in ["x-enum-help", "x-enum-help-zh"] {
            let help = entry.choices.iter().map(|choice| {
                let place = known.iter().position(|value| value == choice);
                place.map_or_else(|| json!(""), |place| schema[key][place].clone())
            });
            let help: Value = help.collect();
            schema[key] = help;
        }
        schema["enum"] = json!(entry.choices);
        schema["type"] = json!("string");
        if let Some(schema) = schema.as_object_mut() {
            // Remove the picker widget, which would also offer values outside the choices.
            schema.shift_remove("x-widget");
        }
    }
}
