//! Checks the constraints that an offering puts on an exposed field.

use midships_model::condition::word;
use midships_model::description::FieldDescription;
use midships_model::fields::quantity::thousandths;
use serde_json::{Value, json};

use super::file::{ExposedField, bounds};
use super::findings::FindingCollector;
use super::range::is_quantity;
use crate::schema;

/// Checks the constraints of the entry at `index` of `exposed`.
pub(super) fn check(
    index: &str,
    entry: &ExposedField,
    field: &FieldDescription<'_>,
    default: &Value,
    findings: &mut FindingCollector,
) {
    let mut add = |key: &str, found: String, allowed: String, hint: &str| {
        findings.add(
            &["exposed", index, key],
            "offering-bound",
            found,
            allowed,
            hint.to_owned(),
        );
    };
    let is_choice = field.schema["enum"].is_array();
    for key in given_bounds(entry) {
        if !can_have(field, key, entry) {
            let what = match field.schema["type"].as_str() {
                _ if is_choice => "choice",
                Some(kind) => kind,
                None => "string or number",
            };
            add(
                key,
                format!("{key} for {}", field.path),
                format!("constraints that apply to the field's type ({what})"),
                &format!("remove {key}"),
            );
            return;
        }
    }
    if let Some((key, found, allowed, hint)) = unusable_bound(entry, field) {
        add(key, found, allowed, hint);
        return;
    }
    let [minimum, maximum] = entry.integer_bounds();
    let least = minimum.map(|number| (number, field.schema["minimum"].as_i64()));
    let most = [
        ("maximum", maximum),
        (
            "maxLength",
            entry.max_length.and_then(|length| length.try_into().ok()),
        ),
        (
            "maxItems",
            entry.max_items.and_then(|length| length.try_into().ok()),
        ),
    ];
    let loosened = "an offering can only tighten the base chart's constraints";
    if let Some((number, Some(bound))) = least
        && number < bound
    {
        add(
            "minimum",
            number.to_string(),
            format!("at least {bound}, as in the base chart"),
            loosened,
        );
    }
    for (key, number) in most {
        if let (Some(number), Some(bound)) = (number, field.schema[key].as_i64())
            && number > bound
        {
            add(
                key,
                number.to_string(),
                format!("at most {bound}, as in the base chart"),
                loosened,
            );
        }
    }
    if entry.required && entry.choices.iter().any(String::is_empty) {
        add(
            "choices",
            "an empty choice for a required field".to_owned(),
            "non-empty choices".to_owned(),
            "remove the empty choice, or `required`",
        );
    }
    let own = jsonschema::validator_for(field.schema);
    for (place, choice) in entry.choices.iter().enumerate() {
        let is_good = own.as_ref().is_ok_and(|own| own.is_valid(&json!(choice)));
        if !is_good {
            let steps = ["exposed", index, "choices", &place.to_string()];
            findings.add(
                &steps,
                "offering-bound",
                json!(choice).to_string(),
                schema::allowed(field.schema),
                loosened.to_owned(),
            );
        }
    }
    check_default(index, entry, field, default, findings);
}

/// Checks that a field's default satisfies the offering's constraints.
fn check_default(
    index: &str,
    entry: &ExposedField,
    field: &FieldDescription<'_>,
    default: &Value,
    findings: &mut FindingCollector,
) {
    let mut narrowed = field.schema.clone();
    bounds(&mut narrowed, entry);
    let is_good = jsonschema::validator_for(&narrowed)
        .is_ok_and(|validator| validator.is_valid(default))
        && entry
            .range(field.schema)
            .is_none_or(|range| range.admits(default));
    if !is_good {
        findings.add(
            &["exposed", index],
            "offering-default",
            format!(
                "constraints that exclude the default of {} ({default})",
                field.path
            ),
            "a default that satisfies the constraints".to_owned(),
            format!("add {} to presets", field.path),
        );
    }
}

/// Finds a minimum or maximum that is invalid for the field or contradicts another constraint.
/// Returns its key, the value found, the allowed values and the fix.
fn unusable_bound(
    entry: &ExposedField,
    field: &FieldDescription<'_>,
) -> Option<(&'static str, String, String, &'static str)> {
    let range = entry.range(field.schema);
    let amount = |bound: &Value| match range {
        Some(_) => {
            let is_spelled = jsonschema::is_valid(
                &json!({ "pattern": field.schema["pattern"] }),
                &json!(word(bound)),
            );
            i128::try_from(thousandths(&word(bound)).filter(|_| is_spelled)?).ok()
        }
        None => bound.as_i64().map(i128::from),
    };
    for (key, bound) in [("minimum", &entry.minimum), ("maximum", &entry.maximum)] {
        if let Some(bound) = bound.as_ref().filter(|bound| amount(bound).is_none()) {
            let allowed = range.as_ref().map_or_else(
                || "an integer".to_owned(),
                |_| schema::allowed(field.schema),
            );
            return Some((
                key,
                bound.to_string(),
                allowed,
                "write the bound like a value of the field",
            ));
        }
    }
    if let (Some(least), Some(most)) = (&entry.minimum, &entry.maximum)
        && amount(least) > amount(most)
    {
        return Some((
            "maximum",
            word(most),
            format!("at least the minimum, {}", word(least)),
            "swap minimum and maximum",
        ));
    }
    let range = range.as_ref()?;
    let outside = entry
        .choices
        .iter()
        .find(|choice| !range.admits(&json!(choice)))?;
    Some((
        "choices",
        json!(outside).to_string(),
        "choices between minimum and maximum".to_owned(),
        "remove the choice, or the bounds",
    ))
}

/// Whether the constraint `key` applies to the field's type.
fn can_have(field: &FieldDescription<'_>, key: &str, entry: &ExposedField) -> bool {
    let kind = field.schema["type"].as_str().unwrap_or("string");
    let is_choice = field.schema["enum"].is_array();
    match key {
        "minimum" | "maximum" => kind == "integer" || is_quantity(field.schema),
        "maxLength" => kind == "string" && !is_choice && entry.choices.is_empty(),
        "maxItems" => kind == "array",
        "required" => !is_choice && ["string", "array", "object"].contains(&kind),
        // Choices are strings, so they would stop a field that also accepts numbers from accepting
        // them.
        _ => field.schema["type"] == "string",
    }
}

/// Returns the keys of the constraints that an `exposed` entry sets.
pub(super) fn given_bounds(entry: &ExposedField) -> Vec<&'static str> {
    let bounds = [
        ("minimum", entry.minimum.is_some()),
        ("maximum", entry.maximum.is_some()),
        ("choices", !entry.choices.is_empty()),
        ("maxLength", entry.max_length.is_some()),
        ("maxItems", entry.max_items.is_some()),
        ("required", entry.required),
    ];
    let given = bounds.iter().filter(|(_, is_given)| *is_given);
    given.map(|(key, _)| *key).collect()
}
