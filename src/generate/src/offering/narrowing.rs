//! Describes how a new version of an offering narrows the bounds of a field.

use serde_json::Value;

use super::range::QuantityRange;

/// The schema keys that decide which values a field accepts.
const BOUNDS: [&str; 9] = [
    "type",
    "enum",
    "minimum",
    "maximum",
    "maxLength",
    "maxItems",
    "pattern",
    "allOf",
    "x-required",
];

/// A field's schema, and its bounds if it is a quantity.
pub(super) type Bounds<'a> = (&'a Value, Option<&'a QuantityRange>);

/// Describes how a field's new bounds accept fewer values than its old ones, or returns `None` if
/// they do not.
pub(super) fn narrowing(
    (old, old_range): Bounds<'_>,
    (new, new_range): Bounds<'_>,
) -> Option<String> {
    let is_less = |low: &Value, high: &Value| low.as_i64() < high.as_i64();
    let is_tighter = |key: &&str| match (*key, &old[*key], &new[*key]) {
        (_, _, Value::Null) => false,
        (_, Value::Null, _) => true,
        ("enum", Value::Array(old), Value::Array(new)) => {
            !old.iter().all(|value| new.contains(value))
        }
        ("minimum", old, new) => is_less(old, new),
        ("maximum" | "maxLength" | "maxItems", old, new) => is_less(new, old),
        (_, old, new) => old != new,
    };
    match new_range {
        Some(range) if old_range.is_none_or(|old| !range.contains(old)) => {
            Some(format!("now allows {}", range.words().0))
        }
        _ if new["x-required"] == true && old["x-required"] != true => {
            Some("is now required".to_owned())
        }
        _ => BOUNDS
            .iter()
            .any(is_tighter)
            .then(|| format!("now allows {}", crate::schema::allowed(new))),
    }
}
