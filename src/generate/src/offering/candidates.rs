//! Generates the candidate values that a comparison of two offering versions tries for a field, and
//! measures how far each is from the release's current value.

use midships_model::condition::word;
use midships_model::fields::quantity::{CPU_PATTERN, thousandths};
use serde_json::{Value, json};

use super::narrowing::Bounds;
use super::range::is_quantity;

/// The unit of [`distance`]: the distance to a value that is twice as large, or between two values
/// that cannot be ordered.
const FAR: u128 = 1 << 40;
/// How many integers above and below the current value are tried individually. A validation rule
/// can refuse every second count, such as all even ones.
const NEIGHBORS: i64 = 2;
/// A mebibyte in thousandths of a byte.
const MEBIBYTE: u128 = 1000 << 20;

/// The boundary values of a field: its maximum, its minimum and each of its choices.
pub(super) fn extremes((schema, range): Bounds<'_>) -> Vec<Value> {
    let mut values = schema["enum"].as_array().cloned().unwrap_or_default();
    values.extend(
        ["maximum", "minimum"]
            .iter()
            .filter_map(|key| schema.get(key).cloned()),
    );
    values.extend(schema["default"].as_bool().map(|default| json!(!default)));
    let quantities = range
        .into_iter()
        .flat_map(|range| range.maximum.iter().chain(&range.minimum));
    values.extend(quantities.map(|bound| json!(bound)));
    values
}

/// Returns the candidates to try in place of the current value `kept`. With `has_steps`, they
/// include larger and smaller amounts, to find a limit that a validation rule sets.
pub(super) fn around(kept: &Value, bounds: Bounds<'_>, has_steps: bool) -> Vec<Value> {
    let schema = bounds.0;
    let mut values = vec![kept.clone(), schema["default"].clone()];
    values.extend(extremes(bounds));
    if let Some(count) = kept.as_i64().filter(|_| has_steps) {
        values.extend(
            (-NEIGHBORS..=NEIGHBORS)
                .rev()
                .map(|step| json!(count.saturating_add(step))),
        );
    }
    if let Some(steps) = steps(kept, schema).filter(|_| has_steps) {
        values.extend(
            [steps * 2, steps / 2, steps * 16, steps / 16].map(|steps| of_steps(steps, schema)),
        );
    }
    let mut unique = Vec::new();
    for value in values {
        if !value.is_null() && !unique.contains(&value) {
            unique.push(value);
        }
    }
    unique
}

/// Measures how far `new` is from `old`: by their positions among the field's choices, or else by
/// their relative difference.
pub(super) fn distance(old: &Value, new: &Value, schema: Option<&Value>) -> u128 {
    let choices = schema.and_then(|schema| schema["enum"].as_array());
    let position = |value| choices?.iter().position(|choice| choice == value);
    let amount = |value| thousandths(&word(value));
    let between = match (position(old), position(new), amount(old), amount(new)) {
        _ if old == new => Some(0),
        (Some(old), Some(new), ..) => u128::try_from(old.abs_diff(new))
            .ok()
            .map(|steps| steps * FAR),
        (.., Some(old), Some(new)) => Some(old.abs_diff(new).saturating_mul(FAR) / old.max(1000)),
        _ => (old.as_i64().zip(new.as_i64())).map(|(old, new)| {
            u128::from(old.abs_diff(new)) * FAR / u128::from(old.unsigned_abs().max(1))
        }),
    };
    between.unwrap_or(FAR)
}

/// Moves the `accepted` amount as close to the `refused` amount as `is_accepted` allows, by
/// bisection. Values that are not amounts are returned unchanged.
pub(super) fn approach(
    mut accepted: Value,
    refused: &Value,
    schema: &Value,
    is_accepted: impl Fn(&Value) -> bool,
) -> Value {
    let (Some(mut good), Some(mut bad)) = (steps(&accepted, schema), steps(refused, schema)) else {
        return accepted;
    };
    // Try the adjacent amount first. The accepted amount is usually the field's minimum or maximum,
    // and this single attempt then ends the search.
    let mut next = if good > bad { good - 1 } else { good + 1 };
    while good.abs_diff(bad) > 1 {
        let value = of_steps(next, schema);
        if is_accepted(&value) {
            (good, accepted) = (next, value);
        } else {
            bad = next;
        }
        next = good.midpoint(bad);
    }
    accepted
}

/// Converts a value to a count of the smallest unit that suggestions use: millicores for CPU,
/// mebibytes for other quantities, and 1 for integers.
fn steps(value: &Value, schema: &Value) -> Option<u128> {
    if schema["pattern"] == CPU_PATTERN {
        thousandths(&word(value))
    } else if is_quantity(schema) {
        Some(thousandths(&word(value))? / MEBIBYTE)
    } else {
        value.as_u64().map(u128::from)
    }
}

fn of_steps(steps: u128, schema: &Value) -> Value {
    if schema["pattern"] == CPU_PATTERN {
        json!(format!("{steps}m"))
    } else if !is_quantity(schema) {
        json!(u64::try_from(steps).unwrap_or(u64::MAX))
    } else if steps.is_multiple_of(1024) {
        json!(format!("{}Gi", steps / 1024))
    } else {
        json!(format!("{steps}Mi"))
    }
}
