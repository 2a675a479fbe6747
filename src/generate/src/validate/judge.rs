//! Checks a document against a schema, and resets the rejected values to their defaults.

use jsonschema::Validator;
use jsonschema::error::ValidationErrorKind;
use midships_model::rules::Finding;
use serde_json::Value;

use super::merge::merge_into;
use super::misread;
use super::places::dotted;
use super::refusals::SchemaErrorReporter;
use crate::normalize::NormalizationSchema;
use crate::yaml::Node;

/// The result of validating a document against a schema.
pub(crate) struct SchemaValidation {
    /// One finding for each schema violation.
    pub findings: Vec<Finding>,
    /// The document merged over the defaults, with rejected values reset to their defaults.
    pub merged: Value,
    /// The paths of the rejected values.
    pub refused: Vec<String>,
}

/// Merges a document over `defaults`, and validates the result against a schema.
pub(crate) fn validate_document(
    validator: &Validator,
    schema: &Value,
    defaults: &Value,
    root: &Node,
    given: &Value,
) -> SchemaValidation {
    let mut merged = defaults.clone();
    merge_into(&mut merged, given.clone());
    let mut misread = Vec::new();
    // Skip normalization for an offering file, which has no defaults and is not a values file.
    if !midships_model::description::is_empty(defaults) {
        let shape = NormalizationSchema::of(schema);
        shape.normalize(&mut merged);
        misread = misread::findings(&shape, root, &[]);
    }
    let refusals = SchemaErrorReporter { root, schema };
    let mut findings = Vec::new();
    let mut repairs = Vec::new();
    let errors: Vec<_> = validator.iter_errors(&merged).collect();
    for error in &errors {
        let steps = steps(&error.instance_path().to_string());
        // For a value of the wrong type, report only the type error.
        let is_mistyped = errors
            .iter()
            .any(|other| is_of_type(other) && other.instance_path() == error.instance_path());
        if is_of_type(error) || !is_mistyped {
            findings.extend(refusals.of(&steps, error));
        }
        repairs.push(steps);
    }
    drop(errors);
    findings.retain(|finding| misread.iter().all(|other| other.path != finding.path));
    findings.extend(misread);
    findings.extend(refusals.ambiguous_numbers());

    // Reset rejected values to their defaults, so that the model's rules can still check the rest.
    for steps in &repairs {
        repair(&mut merged, defaults, steps);
    }
    SchemaValidation {
        findings,
        merged,
        refused: repairs.iter().map(|steps| dotted(steps)).collect(),
    }
}

fn is_of_type(error: &jsonschema::ValidationError<'_>) -> bool {
    matches!(error.kind(), ValidationErrorKind::Type { .. })
}

/// Splits a JSON pointer into unescaped path segments.
fn steps(pointer: &str) -> Vec<String> {
    pointer
        .split('/')
        .skip(1)
        .map(|step| step.replace("~1", "/").replace("~0", "~"))
        .collect()
}

/// Resets the value at the path `steps` to its default. A key without a default is removed, and a
/// bad list item resets its whole list.
fn repair(merged: &mut Value, defaults: &Value, steps: &[String]) {
    for length in (0..=steps.len()).rev() {
        let pointer = pointer(&steps[..length]);
        let Some(place) = merged.pointer_mut(&pointer) else {
            continue;
        };
        match (place, defaults.pointer(&pointer)) {
            (Value::Object(place), Some(Value::Object(default))) if length < steps.len() => {
                place.remove(&steps[length]);
                fill(place, default);
                return;
            }
            // The mapping has wrong members: remove unknown keys, restore missing ones, and keep
            // the rest.
            (Value::Object(place), Some(Value::Object(default))) if !default.is_empty() => {
                place.retain(|key, _| default.contains_key(key));
                fill(place, default);
                return;
            }
            (place, Some(default)) => {
                *place = default.clone();
                return;
            }
            (_, None) => {}
        }
    }
}

fn fill(place: &mut serde_json::Map<String, Value>, default: &serde_json::Map<String, Value>) {
    for (key, value) in default {
        place.entry(key).or_insert_with(|| value.clone());
    }
}

fn pointer(steps: &[String]) -> String {
    steps.iter().fold(String::new(), |pointer, step| {
        pointer + "/" + &step.replace('~', "~0").replace('/', "~1")
    })
}
