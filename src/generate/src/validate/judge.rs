//! Checks a document against a schema, and resets the rejected values to their defaults.

use jsonschema::Validator;
use jsonschema::error::ValidationErrorKind;
use midships_model::rules::Finding;
use serde_json::Value;

use super::merge::lay_over;
use super::misread;
use super::places::dotted;
use super::refusals::Refusals;
use crate::normalize::Shape;
use crate::yaml::Node;

/// What a schema says of a document.
pub(crate) struct Judged {
    /// What it refuses.
    pub findings: Vec<Finding>,
    /// The document over the defaults, with what is refused put back to them.
    pub merged: Value,
    /// The paths of what is refused.
    pub refused: Vec<String>,
}

/// Asks a schema what it refuses of a document that is laid over defaults.
pub(crate) fn judge(
    validator: &Validator,
    schema: &Value,
    defaults: &Value,
    root: &Node,
    given: &Value,
) -> Judged {
    let mut merged = defaults.clone();
    lay_over(&mut merged, given.clone());
    let mut misread = Vec::new();
    // An offering file, which has no defaults, is not Helm values.
    if !midships_model::description::is_empty(defaults) {
        let shape = Shape::of(schema);
        shape.normalize(&mut merged);
        misread = misread::findings(&shape, root, &[]);
    }
    let refusals = Refusals { root, schema };
    let mut findings = Vec::new();
    let mut repairs = Vec::new();
    let errors: Vec<_> = validator.iter_errors(&merged).collect();
    for error in &errors {
        let steps = steps(&error.instance_path().to_string());
        // Of a value of the wrong type, nothing else is worth a word.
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
    findings.extend(refusals.of_readers_that_differ());

    // What the schema refuses is put back to its default, so that the rules can say what they find in the rest.
    for steps in &repairs {
        repair(&mut merged, defaults, steps);
    }
    Judged {
        findings,
        merged,
        refused: repairs.iter().map(|steps| dotted(steps)).collect(),
    }
}

fn is_of_type(error: &jsonschema::ValidationError<'_>) -> bool {
    matches!(error.kind(), ValidationErrorKind::Type { .. })
}

/// The steps of a JSON pointer.
fn steps(pointer: &str) -> Vec<String> {
    pointer
        .split('/')
        .skip(1)
        .map(|step| step.replace("~1", "/").replace("~0", "~"))
        .collect()
}

/// Puts the value at some steps back to its default; a key that has none is taken out, and an entry that has none takes its
/// whole list with it.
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
            // A mapping with wrong members: unknown ones go, missing ones come back, good ones stay.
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
