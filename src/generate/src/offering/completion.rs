//! Applies the values that an offering sets itself: locked values, and those of the chosen size.

use std::collections::BTreeMap;
use std::fmt::Write;

use midships_model::condition::put;
use midships_model::condition::{at, word};
use midships_model::description::is_empty;
use midships_model::rules::Finding;
use serde_json::{Value, json};

use super::own_fields::{OfferingDefinedField, OfferingFieldType, TargetMapKey};
use super::range::QuantityRange;

/// A field's path and its value.
pub(super) type FieldSetting = (String, Value);

/// An offering's size selector: the field whose choices set other fields.
#[derive(Clone, Debug)]
pub(super) struct SizeSelector {
    /// The selector's key in the values.
    pub field: String,
    /// Each size's name and the values that it sets, in the order of the offering file.
    pub sizes: Vec<(String, Vec<FieldSetting>)>,
}

/// A field that the offering adds, and the map keys of the base chart that it sets.
#[derive(Clone, Debug)]
pub(super) struct AddedFieldMapping {
    pub name: String,
    pub kind: OfferingFieldType,
    pub targets: Vec<TargetMapKey>,
    pub schema: Value,
}

impl AddedFieldMapping {
    /// The template lines that check the field's value and set its keys.
    fn template(&self) -> String {
        let Self { name, schema, .. } = self;
        let value = format!(".Values.{name}");
        let mut actions = Vec::new();
        if self.kind == OfferingFieldType::Integer {
            // Convert the value to an integer, because Helm reads numbers as floats and would print
            // 1000000 as `1e+06`.
            actions.push(format!("$_ := set .Values \"{name}\" (int64 {value})"));
        }
        if let Some(allowed) = schema.get("x-allowed") {
            // Check the patterns and the length again in the template, because Helm validates the
            // schema before an unquoted number or boolean is converted to text.
            let patterns = OfferingDefinedField::patterns(schema).into_iter();
            let mut tests: Vec<String> = patterns
                .map(|pattern| format!("(regexMatch {} {value})", go_string(pattern)))
                .collect();
            tests.push(format!(
                "(le (len (splitList \"\" {value})) {})",
                schema["maxLength"]
            ));
            actions.extend([
                format!("if not (and {})", tests.join(" ")),
                format!("fail (printf \"{name}: found %q; allowed: %s\" {value} {allowed})"),
                "end".to_owned(),
            ]);
        }
        for target in &self.targets {
            let set = format!("$_ := set $.Values.{} {}", target.map, json!(target.key));
            if self.kind == OfferingFieldType::Boolean && target.keeps_booleans {
                actions.push(format!("{set} {value}"));
            } else {
                actions.extend([
                    format!("with toString {value}"),
                    format!("{set} ."),
                    "end".to_owned(),
                ]);
            }
        }
        let lines = actions
            .iter()
            .map(|action| ["{{- ", action, " }}\n"].concat());
        lines.collect()
    }
}

/// Quotes text as a Go template string that contains only ASCII, because a pattern's unprintable
/// characters would disturb editors and linters.
fn go_string(text: &str) -> String {
    let quoted = json!(text).to_string();
    let characters = quoted.chars().map(|one| {
        if one.is_ascii() {
            one.to_string()
        } else {
            format!("\\U{:08x}", u32::from(one))
        }
    });
    characters.collect()
}

/// The overrides that turn an offering's values into values of its base chart.
#[derive(Clone, Debug)]
pub(crate) struct OfferingOverrides {
    /// The locked values. A path can name a group whose fields are all locked.
    pub(super) locked: Vec<FieldSetting>,
    /// The pinned fields whose locked value is the base chart's default.
    pub(super) locked_defaults: Vec<&'static str>,
    /// The size selector, with the values that each size sets.
    pub(super) choice: Option<SizeSelector>,
    /// The bounds of quantities.
    pub(super) ranges: Vec<QuantityRange>,
    /// The fields that the offering adds to those of the built-in chart.
    pub(super) own: Vec<AddedFieldMapping>,
}

impl OfferingOverrides {
    /// No overrides, as for a built-in chart.
    pub(crate) const NOTHING: Self = Self {
        locked: Vec::new(),
        locked_defaults: Vec::new(),
        choice: None,
        ranges: Vec::new(),
        own: Vec::new(),
    };

    /// The quantities that are outside the offering's bounds.
    pub(crate) fn out_of_range(&self, values: &Value) -> Vec<Finding> {
        self.ranges
            .iter()
            .filter_map(|range| range.finding(values))
            .collect()
    }

    /// Returns the top-level fields that the offering adds to the base chart.
    pub(crate) fn of_offering(&self) -> Vec<&str> {
        let own = self.own.iter().map(|field| field.name.as_str());
        self.size_field().into_iter().chain(own).collect()
    }

    /// The name of the field that selects a size.
    pub(crate) fn size_field(&self) -> Option<&str> {
        self.choice.as_ref().map(|choice| choice.field.as_str())
    }

    /// Whether `path` is a field that the offering adds only for its extra manifests, so that it
    /// sets no value of the built-in chart.
    pub(crate) fn is_only_for_manifests(&self, path: &str) -> bool {
        let mut own = self.own.iter();
        own.any(|field| field.name == path && field.targets.is_empty())
    }

    /// The name of the offering-defined field that sets the map key at `path`, or any key of the
    /// map at `path`.
    pub(crate) fn own_field_of(&self, path: &str) -> Option<&str> {
        let sets = |TargetMapKey { map, key, .. }: &TargetMapKey| {
            path == map || path == format!("{map}.{key}")
        };
        let field = self
            .own
            .iter()
            .find(|field| field.targets.iter().any(sets))?;
        Some(&field.name)
    }

    /// The map keys in `values` that are overwritten by fields that the offering adds, each with
    /// the name of that field.
    pub(crate) fn overwritten_keys(&self, values: &Value) -> Vec<(String, &str)> {
        let own = self
            .own
            .iter()
            .filter(|field| !is_empty(&values[&field.name]));
        let keys = own.flat_map(|field| {
            let differs = move |value: &Value| word(value) != word(&values[&field.name]);
            let given = field
                .targets
                .iter()
                .filter(move |TargetMapKey { map, key, .. }| {
                    at(values, map)
                        .and_then(|map| map.get(key))
                        .is_some_and(differs)
                });
            given.map(|TargetMapKey { map, key, .. }| (format!("{map}.{key}"), field.name.as_str()))
        });
        keys.collect()
    }

    /// The names of the offering's size presets.
    pub(crate) fn sizes(&self) -> Vec<&str> {
        let choice = self.choice.iter();
        choice
            .flat_map(|choice| choice.sizes.iter().map(|(name, _)| name.as_str()))
            .collect()
    }

    /// Converts an offering's values, including defaults, into values of the base chart. An unknown
    /// size sets nothing.
    pub(crate) fn complete(&self, values: &Value) -> Value {
        let mut completed = values.clone();
        for (path, value) in &self.locked {
            put(&mut completed, path, value);
        }
        if let Some(choice) = &self.choice {
            let size = &values[&choice.field];
            for (_, settings) in choice.sizes.iter().filter(|(name, _)| size == name) {
                for (path, value) in settings {
                    put(&mut completed, path, value);
                }
            }
        }
        for field in self
            .own
            .iter()
            .filter(|field| !is_empty(&values[&field.name]))
        {
            for target in &field.targets {
                let TargetMapKey { map, key, .. } = target;
                let mut members = at(&completed, map)
                    .and_then(Value::as_object)
                    .cloned()
                    .unwrap_or_default();
                members.insert(key.clone(), target.entry(&values[&field.name]));
                put(&mut completed, map, &Value::Object(members));
            }
        }
        if let Some(values) = completed.as_object_mut() {
            for name in self.of_offering() {
                values.shift_remove(name);
            }
        }
        completed
    }

    /// Returns the Helm named template that is equivalent to [`Self::complete`]. Each template of
    /// the chart includes it first, because Helm guarantees no rendering order. It is idempotent.
    pub(crate) fn template(&self, chart: &str) -> String {
        let mut text = format!(
            "{{{{/* What the offering sets itself, whatever the values say: each template includes it first. */}}}}\n\
             {{{{- define \"{chart}.complete\" -}}}}\n"
        );
        set_all(&mut text, &self.locked);
        for path in &self.locked_defaults {
            let _ = writeln!(
                text,
                "{{{{- $_ := set .midships.defaulted \"{path}\" \"locked\" }}}}"
            );
        }
        if let Some(choice) = &self.choice {
            let mut keyword = "if";
            for (name, settings) in &choice.sizes {
                let name = json!(name);
                // Writing to a String cannot fail.
                let _ = writeln!(
                    text,
                    "{{{{- {keyword} eq (toString .Values.{}) {name} }}}}",
                    choice.field
                );
                set_all(&mut text, settings);
                keyword = "else if";
            }
            let names: Vec<&str> = choice.sizes.iter().map(|(name, _)| name.as_str()).collect();
            let refusal = json!(format!(
                "{}: found %v; allowed: {}",
                choice.field,
                names.join(", ")
            ));
            let _ = writeln!(
                text,
                "{{{{- else }}}}\n{{{{- fail (printf {refusal} .Values.{}) }}}}\n{{{{- end }}}}",
                choice.field
            );
        }
        text.extend(self.own.iter().map(AddedFieldMapping::template));
        text.extend(self.ranges.iter().map(|range| range.template(chart)));
        text.push_str("{{- end }}\n");
        text
    }
}

/// Appends the template lines that set fields, creating any parent group that the values lack.
fn set_all(text: &mut String, settings: &[FieldSetting]) {
    let mut groups: BTreeMap<&str, Vec<&FieldSetting>> = BTreeMap::new();
    for setting in settings {
        let group = setting.0.rsplit_once('.').map_or("", |(group, _)| group);
        groups.entry(group).or_default().push(setting);
    }
    let mut made: Vec<&str> = Vec::new();
    for (group, settings) in groups {
        let ends = group.match_indices('.').map(|(end, _)| end);
        for end in ends.chain((!group.is_empty()).then_some(group.len())) {
            let above = &group[..end];
            if made.contains(&above) {
                continue;
            }
            made.push(above);
            let (outer, name) = above.rsplit_once('.').unwrap_or(("", above));
            let _ = writeln!(
                text,
                "{{{{- if not (kindIs \"map\" .Values.{above}) }}}}{{{{ $_ := set {} {} dict }}}}{{{{ end }}}}",
                values_expression(outer),
                json!(name)
            );
        }
        for (path, value) in settings {
            let name = path
                .rsplit_once('.')
                .map_or(path.as_str(), |(_, name)| name);
            let _ = writeln!(
                text,
                "{{{{- $_ := set {} {} {} }}}}",
                values_expression(group),
                json!(name),
                literal(value)
            );
        }
    }
}

/// Returns the Helm expression for the values group at a path. The empty path is the root.
fn values_expression(group: &str) -> String {
    if group.is_empty() {
        ".Values".to_owned()
    } else {
        format!(".Values.{group}")
    }
}

/// Returns a value as a Helm template expression. A JSON string is also a valid template string.
fn literal(value: &Value) -> String {
    match value {
        Value::Object(object) if object.is_empty() => "dict".to_owned(),
        Value::Array(items) if items.is_empty() => "list".to_owned(),
        Value::Object(_) => format!("(fromJson {})", json!(value.to_string())),
        Value::Array(_) => format!("(fromJsonArray {})", json!(value.to_string())),
        Value::Null => "nil".to_owned(),
        other => other.to_string(),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn completion() -> OfferingOverrides {
        let size = |name: &str, groups: u32| {
            let settings = vec![("brokers.groups".to_owned(), json!(groups))];
            (name.to_owned(), settings)
        };
        OfferingOverrides {
            locked_defaults: Vec::new(),
            locked: vec![
                ("brokers.enabled".to_owned(), json!(true)),
                (
                    "brokers.pod".to_owned(),
                    json!({ "labels": { "a": "\"b\"" } }),
                ),
                ("imagePullSecrets".to_owned(), json!([])),
            ],
            choice: Some(SizeSelector {
                field: "size".to_owned(),
                sizes: vec![size("small", 1), size("large", 4)],
            }),
            ranges: Vec::new(),
            own: Vec::new(),
        }
    }

    #[test]
    fn what_is_locked_and_what_the_size_says_is_laid_over_the_values() {
        let given =
            json!({ "size": "large", "brokers": { "enabled": false, "groups": 9, "heap": 1 } });
        let completed = completion().complete(&given);
        let expected = json!({
            "brokers": { "enabled": true, "groups": 4, "heap": 1, "pod": { "labels": { "a": "\"b\"" } } },
            "imagePullSecrets": [],
        });
        assert_eq!(completed, expected);
    }

    #[test]
    fn the_template_sets_the_same() {
        insta::assert_snapshot!(completion().template("queue"));
    }
}
