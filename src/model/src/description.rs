//! The metadata of a chart's fields: a JSON Schema derived from the values structs, with `x-` extension keys for the properties
//! that JSON Schema cannot express.
//!
//! | key | meaning |
//! | --- | --- |
//! | `x-title-zh`, `x-help-zh` | title and help in Chinese, in addition to `title` and `description` in English |
//! | `x-unit` | the unit of a number |
//! | `x-order` | the zero-based position of the field in its group |
//! | `x-group` | the top-level group that contains the field, or `general` |
//! | `x-level` | the intended audience: `basic`, `advanced` or `expert` |
//! | `x-mutability` | how a change is applied: see [`crate::change`] |
//! | `x-restarts` | which pods a change restarts: see [`crate::change::field_words`] |
//! | `x-online-keys` | for a map with mutability `restart`: the keys that can change without a restart |
//! | `x-mutability-while` | the mutability to use if a condition holds before and after the change: `{"condition", "mutability"}` |
//! | `x-visible-if` | the condition under which the field applies: see [`crate::condition`] |
//! | `x-required` | whether the field must not be empty while it applies |
//! | `x-widget` | how a form shows it: `storage-class`, `secret`, `namespace` (pickers) or `yaml` |
//! | `x-enum-help`, `x-enum-help-zh` | what each choice means |
//! | `x-recommended` | the value that install forms preselect instead of the default |
//! | `x-pinned` | the default never changes an existing release, and install forms always submit the field: see [`crate::pins`] |
//! | `x-since` | the version of the chart that introduced the field |
//! | `x-deprecated` | the version that will drop the field and the path of its replacement: `{"since", "replacement"}` |
//! | `x-privileged` | an offering locks the field unless it names it |
//! | `x-recovery` | an operator must be able to set it in a recovery, so an offering locks it only by name |
//! | `x-allowed` | the allowed values in words, where the pattern is not readable |
//! | `x-text` | a string that also accepts a number or a boolean as text |
//! | `x-hidden` | not shown in forms |

use serde_json::{Map, Value, json};
use snafu::{ResultExt, Snafu};

use crate::condition::{ConditionError, FieldCondition, at};

/// The JSON Schema draft that all supported Helm versions and form renderers understand.
const DIALECT: &str = "http://json-schema.org/draft-07/schema#";
/// The first version of every chart, and the default for `x-since`.
const FIRST_VERSION: &str = "0.1.0";
/// The form group of top-level fields that belong to no other group.
pub const GENERAL: &str = "general";
/// The top-level keys that a parent chart may set in addition to the model's fields.
pub const OF_PARENTS: [&str; 2] = ["global", "enabled"];

/// A failure to build a [`ChartDescription`]. It indicates a bug in the model.
#[derive(Debug, Snafu)]
pub enum DescriptionError {
    /// The defaults cannot be serialized as JSON.
    #[snafu(display("failed to write the defaults as JSON: {source}"))]
    Defaults {
        /// The serialization error.
        source: serde_json::Error,
    },
    /// A field has an invalid condition.
    #[snafu(display("{path}: {source}"))]
    Condition {
        /// The dotted path of the field or group.
        path: String,
        /// The error from parsing the condition.
        source: ConditionError,
    },
}

/// A leaf of the values tree, as opposed to a group of fields.
#[derive(Clone, Copy, Debug)]
pub struct FieldDescription<'a> {
    /// The dotted path, such as `brokers.groups`.
    pub path: &'a str,
    /// The field's JSON Schema, including the `x-` keys.
    pub schema: &'a Value,
    /// The value that applies if the user sets none.
    pub default: &'a Value,
    /// The condition under which the field applies and is shown in forms.
    pub visible: &'a FieldCondition,
}

impl FieldDescription<'_> {
    /// Whether the field must be non-empty while its condition holds.
    #[must_use]
    pub fn is_required(&self) -> bool {
        self.schema["x-required"] == true
    }
}

/// A chart's JSON Schema, its defaults and the visibility condition of each field.
#[derive(Clone, Debug)]
pub struct ChartDescription {
    pub(crate) chart: String,
    schema: Value,
    defaults: Value,
    /// The path and visibility condition of every group and field, in declaration order.
    places: Vec<(String, FieldCondition)>,
}

impl ChartDescription {
    /// Describes a chart by the schema that `schemars` has derived.
    pub(crate) fn from_schema(
        chart: &str,
        mut schema: Value,
        defaults: Value,
    ) -> Result<Self, DescriptionError> {
        normalize_schema(&mut schema, Some(&defaults));
        Self::of_finished(chart, schema, defaults)
    }

    /// Describes a chart that exposes a subset of another chart's fields, possibly with narrower bounds or different help.
    ///
    /// The field schemas must come from the other chart's description. Conditions may refer only to the remaining fields.
    ///
    /// # Errors
    /// When a condition refers to a field or a value that was removed.
    pub fn of_finished(
        chart: &str,
        mut schema: Value,
        defaults: Value,
    ) -> Result<Self, DescriptionError> {
        schema["$schema"] = json!(DIALECT);
        schema["title"] = json!(format!("Values of the {chart} chart"));
        if let Some(properties) = schema.get_mut("properties").and_then(Value::as_object_mut) {
            properties.retain(|name, _| !OF_PARENTS.contains(&name.as_str()));
        }
        let mut places = Vec::new();
        let whole = schema.clone();
        resolve_conditions(
            "",
            &mut schema,
            &FieldCondition::default(),
            &whole,
            &mut places,
        )?;
        if let Some(properties) = schema.get_mut("properties").and_then(Value::as_object_mut) {
            add_those_of_parents(properties);
        }
        Ok(Self {
            chart: chart.to_owned(),
            schema,
            defaults,
            places,
        })
    }

    /// The chart's JSON Schema, including the `x-` keys that forms need.
    #[must_use]
    pub fn schema(&self) -> &Value {
        &self.schema
    }

    /// The chart's default values.
    #[must_use]
    pub fn defaults(&self) -> &Value {
        &self.defaults
    }

    /// The leaf fields in declaration order. Groups are omitted.
    #[must_use]
    pub fn fields(&self) -> Vec<FieldDescription<'_>> {
        let fields = self.places.iter().filter_map(|(path, visible)| {
            let schema = self.schema_at(path)?;
            let default = at(&self.defaults, path)?;
            let is_group = schema["properties"].is_object();
            (!is_group).then_some(FieldDescription {
                path,
                schema,
                default,
                visible,
            })
        });
        fields.collect()
    }

    /// The paths of all groups and fields.
    pub fn paths(&self) -> impl Iterator<Item = &str> {
        self.places.iter().map(|(path, _)| path.as_str())
    }

    /// The schema of the field or group at a path.
    #[must_use]
    pub fn schema_at(&self, path: &str) -> Option<&Value> {
        path.split('.')
            .try_fold(&self.schema, |schema, step| schema["properties"].get(step))
    }

    /// The field's `x-mutability-while`: a condition, and the mutability that applies if it holds both before and after a change.
    #[must_use]
    pub fn mutability_while<'a>(
        &self,
        field: &FieldDescription<'a>,
    ) -> Option<(FieldCondition, &'a str)> {
        let other = &field.schema["x-mutability-while"];
        let condition =
            FieldCondition::read(other["condition"].as_str()?, "", &self.schema).ok()?;
        Some((condition, other["mutability"].as_str()?))
    }

    /// The visibility condition of a path, which may name a field, a group or part of a field, such as `nameServers.addresses[0]`.
    #[must_use]
    pub fn condition(&self, path: &str) -> &FieldCondition {
        const ALWAYS: &FieldCondition = &FieldCondition { terms: Vec::new() };
        self.places
            .iter()
            .filter(|(place, _)| is_within(path, place))
            .max_by_key(|(place, _)| place.len())
            .map_or(ALWAYS, |(_, condition)| condition)
    }

    /// The groups and fields whose condition differs from their parent's, each with that condition.
    #[must_use]
    pub fn conditions(&self) -> Vec<(&str, &FieldCondition)> {
        let own = self.places.iter().filter(|(path, condition)| {
            let above = path.rsplit_once('.').map_or("", |(above, _)| above);
            condition != self.condition(above)
        });
        own.map(|(path, condition)| (path.as_str(), condition))
            .collect()
    }

    /// The required fields that apply to these values but are empty.
    #[must_use]
    pub fn missing(&self, values: &Value) -> Vec<FieldDescription<'_>> {
        let mut fields = self.fields();
        fields.retain(|field| {
            field.is_required()
                && field.visible.holds(values)
                && at(values, field.path).is_none_or(is_empty)
        });
        fields
    }
}

/// Whether `path` equals `place` or is nested in it.
#[must_use]
pub fn is_within(path: &str, place: &str) -> bool {
    path.strip_prefix(place)
        .is_some_and(|rest| rest.is_empty() || rest.starts_with(['.', '[']))
}

/// Whether a value is null, or an empty string, list or map.
#[must_use]
pub fn is_empty(value: &Value) -> bool {
    match value {
        Value::Null => true,
        Value::String(text) => text.is_empty(),
        Value::Array(items) => items.is_empty(),
        Value::Object(members) => members.is_empty(),
        Value::Bool(_) | Value::Number(_) => false,
    }
}

fn add_those_of_parents(properties: &mut Map<String, Value>) {
    let description =
        "Global values of a parent chart: imageRegistry, imagePullSecrets and storageClass.";
    properties.insert(
        "global".to_owned(),
        json!({ "type": "object", "title": "Global", "description": description, "x-hidden": true }),
    );
    let description =
        "Dependency condition for a parent chart. Accepted but not used by this chart.";
    properties.insert(
        "enabled".to_owned(),
        json!({ "type": "boolean", "title": "Enabled", "description": description, "x-hidden": true }),
    );
}

/// Normalizes a derived schema for Helm and form renderers: uses `enum` for choices, drops Rust's formats, and adds defaults and order.
fn normalize_schema(schema: &mut Value, default: Option<&Value>) {
    let Some(object) = schema.as_object_mut() else {
        return;
    };
    flatten_choices(object);
    object.remove("format");
    if let Some(description) = object.get_mut("description")
        && let Some(text) = description.as_str()
    {
        *description = json!(text.replace('\n', " "));
    }
    let is_group = object.contains_key("properties");
    if is_group {
        // Remove a group's default, because each field carries its own. The group default derived
        // from `#[serde(default)]` would contradict the defaults that an offering sets.
        object.shift_remove("default");
    }
    if let Some(default) = default.filter(|_| !is_group) {
        object.insert("default".to_owned(), default.clone());
        object
            .entry("x-since")
            .or_insert_with(|| json!(FIRST_VERSION));
    }
    if let Some(properties) = object.get_mut("properties").and_then(Value::as_object_mut) {
        // A chart omits a field of a shared group by giving it no default.
        properties.retain(|name, _| default.is_none_or(|default| default.get(name).is_some()));
        for (order, (name, property)) in properties.iter_mut().enumerate() {
            let default = default.and_then(|default| default.get(name));
            if default.is_some() {
                property["x-order"] = json!(order);
            }
            normalize_schema(property, default);
        }
    }
    for key in ["items", "additionalProperties"] {
        if let Some(inner) = object.get_mut(key) {
            normalize_schema(inner, None);
        }
    }
}

/// Replaces the `oneOf` of constants that `schemars` derives for a documented enum with `enum`, which gives clearer validation errors.
fn flatten_choices(object: &mut Map<String, Value>) {
    let Some(choices) = object.get("oneOf").and_then(Value::as_array) else {
        return;
    };
    let of_each = |key: &str| -> Vec<Value> {
        let found = choices.iter().filter_map(|choice| choice.get(key).cloned());
        found.collect()
    };
    let (values, help, chinese) = (
        of_each("const"),
        of_each("description"),
        of_each("x-help-zh"),
    );
    if values.len() != choices.len() {
        return;
    }
    object.remove("oneOf");
    object.insert("type".to_owned(), json!("string"));
    object.insert("enum".to_owned(), Value::Array(values));
    object.insert("x-enum-help".to_owned(), Value::Array(help));
    object.insert("x-enum-help-zh".to_owned(), Value::Array(chinese));
}

/// Records the effective visibility condition and the top-level group of every group and field.
fn resolve_conditions(
    path: &str,
    schema: &mut Value,
    above: &FieldCondition,
    whole: &Value,
    places: &mut Vec<(String, FieldCondition)>,
) -> Result<(), DescriptionError> {
    let Some(properties) = schema.get_mut("properties").and_then(Value::as_object_mut) else {
        return Ok(());
    };
    for (name, property) in properties {
        let place = if path.is_empty() {
            name.clone()
        } else {
            format!("{path}.{name}")
        };
        let own = match property["x-visible-if"].as_str() {
            Some(text) => {
                FieldCondition::read(text, path, whole).context(ConditionSnafu { path: &place })?
            }
            None => FieldCondition::default(),
        };
        if let Some(text) = property["x-mutability-while"]["condition"].as_str() {
            let condition =
                FieldCondition::read(text, path, whole).context(ConditionSnafu { path: &place })?;
            property["x-mutability-while"]["condition"] = json!(condition.to_string());
        }
        let condition = above.and(&own);
        let is_group = property["properties"].is_object();
        if let Some(property) = property.as_object_mut() {
            if condition.is_always() {
                property.remove("x-visible-if");
            } else {
                property.insert("x-visible-if".to_owned(), json!(condition.to_string()));
            }
            let group = match place.split_once('.') {
                Some((group, _)) => group,
                None if is_group => name,
                None => GENERAL,
            };
            property.insert("x-group".to_owned(), json!(group));
        }
        places.push((place.clone(), condition.clone()));
        resolve_conditions(&place, property, &condition, whole, places)?;
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::*;

    fn described() -> ChartDescription {
        let schema = json!({ "properties": {
            "mode": { "type": "string", "oneOf": [
                { "const": "Disk", "description": "On a disk.", "x-help-zh": "磁盘" },
                { "const": "Memory", "description": "In memory.", "x-help-zh": "内存" },
            ] },
            "disk": { "x-visible-if": "mode == Disk", "type": "object", "properties": {
                "shared": { "type": "boolean" },
                "hosts": { "type": "array", "x-visible-if": ".shared == true", "x-required": true },
            } },
        } });
        let defaults = json!({ "mode": "Disk", "disk": { "shared": false, "hosts": [] } });
        ChartDescription::from_schema("trial", schema, defaults).unwrap()
    }

    #[test]
    fn a_field_matters_only_where_its_group_does() {
        let description = described();
        let hosts = "mode == Disk && disk.shared == true";
        assert_eq!(description.condition("disk.hosts[0]").to_string(), hosts);
        assert_eq!(
            description.condition("disk.shared").to_string(),
            "mode == Disk"
        );
        assert!(description.condition("mode").is_always());
        assert!(description.condition("diskette").is_always());
        let hosts = description.schema_at("disk.hosts").unwrap();
        assert_eq!(hosts["x-visible-if"], "mode == Disk && disk.shared == true");
        assert_eq!(hosts["x-group"], "disk");
        let own: Vec<&str> = description
            .conditions()
            .iter()
            .map(|(path, _)| *path)
            .collect();
        assert_eq!(own, ["disk", "disk.hosts"]);
    }

    #[test]
    fn required_fields_are_missed_only_while_they_matter() {
        let description = described();
        for (mode, shared, hosts, missing) in [
            ("Disk", true, json!([]), vec!["disk.hosts"]),
            ("Disk", true, json!(["a"]), vec![]),
            ("Disk", false, json!([]), vec![]),
            ("Memory", true, json!([]), vec![]),
        ] {
            let values = json!({ "mode": mode, "disk": { "shared": shared, "hosts": hosts } });
            let found: Vec<&str> = description
                .missing(&values)
                .iter()
                .map(|field| field.path)
                .collect();
            assert_eq!(found, missing, "{values}");
        }
    }

    #[test]
    fn choices_carry_their_help_in_both_languages() {
        let description = described();
        let mode = description.schema_at("mode").unwrap();
        assert_eq!(mode["enum"], json!(["Disk", "Memory"]));
        assert_eq!(mode["x-enum-help"], json!(["On a disk.", "In memory."]));
        assert_eq!(mode["x-enum-help-zh"], json!(["磁盘", "内存"]));
    }

    #[test]
    fn a_condition_on_nothing_is_refused_with_the_fields_path() {
        let schema =
            json!({ "properties": { "a": { "type": "string", "x-visible-if": "b == C" } } });
        let refused =
            ChartDescription::from_schema("trial", schema, json!({ "a": "" })).unwrap_err();
        assert_eq!(
            refused.to_string(),
            "a: `b` is not a boolean, enum or small integer field"
        );
    }
}
