//! The conventional `global` values of a parent chart. Other subcharts share that mapping, so an unusable entry is ignored with a
//! warning instead of being refused.

use midships_model::description::{ChartDescription, is_empty};
use midships_model::fields::{IMAGE_REGISTRY_PATTERN, NAME_PATTERN};
use serde::Serialize;
use serde_json::{Value, json};

/// The supported keys, in order of precedence.
pub(crate) const KEYS: [&str; 4] = [
    "imageRegistry",
    "imagePullSecrets",
    "storageClass",
    "defaultStorageClass",
];

/// The `global` key of the registry that Rancher passes to every chart. `imageRegistry` takes
/// precedence over it.
pub(crate) const RANCHER_REGISTRY: &str = "cattle.systemDefaultRegistry";

/// A chart field that can take its value from Helm's `global` values.
#[derive(Debug, Serialize)]
pub(crate) struct GlobalValueTarget<'a> {
    key: &'static str,
    path: &'a str,
    default: &'a Value,
    pattern: &'static str,
}

/// Returns the fields that `global` values can set. Fields that an offering locks or constrains are
/// excluded.
pub(crate) fn targets(description: &ChartDescription) -> Vec<GlobalValueTarget<'_>> {
    let mut targets = Vec::new();
    for field in description.fields() {
        if field.is_required()
            || field.schema["enum"].is_array()
            || field.schema["maxItems"].is_number()
        {
            continue;
        }
        let (keys, pattern) = match field.path {
            "imageRegistry" => (&[KEYS[0], RANCHER_REGISTRY][..], IMAGE_REGISTRY_PATTERN),
            "imagePullSecrets" => (&KEYS[1..2], NAME_PATTERN),
            _ if field.schema["x-widget"] == "storage-class" => (&KEYS[2..], NAME_PATTERN),
            _ => continue,
        };
        let (path, default) = (field.path, field.default);
        targets.extend(keys.iter().map(|key| GlobalValueTarget {
            key,
            path,
            default,
            pattern,
        }));
    }
    targets
}

impl GlobalValueTarget<'_> {
    fn parse(&self, value: &Value) -> Option<Value> {
        let text = json!(value.as_str()?.trim_end_matches('/'));
        jsonschema::is_valid(&json!({ "pattern": self.pattern }), &text).then_some(text)
    }

    /// Applies a global value to a field. Returns `None` if the global value is malformed.
    fn apply(&self, given: &Value, field: &mut Value) -> Option<()> {
        if let Value::Array(names) = field {
            let given = given.as_array()?.iter();
            let given: Option<Vec<_>> = given
                .map(|item| self.parse(item.get("name").unwrap_or(item)))
                .collect();
            for name in given? {
                if !names.contains(&name) {
                    names.push(name);
                }
            }
        } else {
            let given = self.parse(given)?;
            if field == self.default {
                *field = given;
            }
        }
        Some(())
    }
}

/// Copies global values into the fields that still have their default, and returns the keys that were usable.
pub(crate) fn apply(description: &ChartDescription, values: &mut Value) -> Vec<&'static str> {
    let global = values["global"].clone();
    let mut usable = Vec::new();
    if is_empty(&global) || values["platform"]["legacyDefaults"] == "Enabled" {
        return usable;
    }
    for target in targets(description) {
        let given = target
            .key
            .split('.')
            .fold(&global, |value, key| &value[key]);
        let field = values.pointer_mut(&format!("/{}", target.path.replace('.', "/")));
        if !is_empty(given) && field.and_then(|field| target.apply(given, field)).is_some() {
            usable.push(target.key);
        }
    }
    usable
}
