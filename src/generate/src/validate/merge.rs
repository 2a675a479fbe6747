//! Merges a values file with a chart's defaults, as Helm does.

use midships_model::description::{Description, OF_PARENTS};
use serde_json::Value;

use crate::normalize::{Shape, globals};
use crate::yaml;

/// The mark with which some editors begin a text; Helm reads over it.
pub(super) const BYTE_ORDER_MARK: char = '\u{feff}';

/// The values of a file laid over the defaults of some fields.
pub(crate) fn laid_over(description: &Description, text: &str) -> Value {
    let mut merged = description.defaults().clone();
    let text = text.strip_prefix(BYTE_ORDER_MARK).unwrap_or(text);
    if let given @ Value::Object(_) = yaml::compose(text).root.value() {
        lay_over(&mut merged, given);
        Shape::of(description.schema()).normalize(&mut merged);
        globals::apply(description, &mut merged);
    }
    if let Some(values) = merged.as_object_mut() {
        values.retain(|key, _| !OF_PARENTS.contains(&key.as_str()));
    }
    merged
}

/// Lays values over others as Helm does: mappings are merged, everything else is replaced, and `null` removes.
pub(super) fn lay_over(base: &mut Value, over: Value) {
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
            // Of a field that has no default, Helm hands the null on.
            if base.remove(&key).is_none() {
                base.insert(key, Value::Null);
            }
        } else if let Some(inner) = base.get_mut(&key) {
            lay_over(inner, value);
        } else {
            base.insert(key, value);
        }
    }
}
