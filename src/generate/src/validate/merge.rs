//! Merges a values file with a chart's defaults, as Helm does.

use midships_model::description::{ChartDescription, OF_PARENTS};
use serde_json::Value;

use crate::normalize::{NormalizationSchema, globals};
use crate::yaml;

/// Merges a values file over the defaults in `description`, and normalizes the result.
pub(crate) fn merged_with_defaults(description: &ChartDescription, text: &str) -> Value {
    let mut merged = description.defaults().clone();
    if let given @ Value::Object(_) = yaml::compose(text).root.value() {
        merge_into(&mut merged, given);
        NormalizationSchema::of(description.schema()).normalize(&mut merged);
        globals::apply(description, &mut merged);
    }
    if let Some(values) = merged.as_object_mut() {
        values.retain(|key, _| !OF_PARENTS.contains(&key.as_str()));
    }
    merged
}

/// Merges `over` into `base` as Helm does: mappings are merged, other values are replaced, and
/// `null` removes a key.
pub(super) fn merge_into(base: &mut Value, over: Value) {
    let Value::Object(over) = over else {
        if !over.is_null() {
            *base = over;
        }
        return;
    };
    let Value::Object(base) = base else {
        *base = Value::Object(over);
        return;
    };
    for (key, value) in over {
        if value.is_null() {
            // Helm keeps the null if the field has no default.
            if base.remove(&key).is_none() {
                base.insert(key, Value::Null);
            }
        } else if let Some(inner) = base.get_mut(&key) {
            merge_into(inner, value);
        } else {
            base.insert(key, value);
        }
    }
}
