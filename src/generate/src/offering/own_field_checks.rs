//! Validates the fields that an offering adds to those of the built-in chart.

use midships_model::description::{ChartDescription, OF_PARENTS, is_empty};
use serde_json::json;

use super::file::OfferingFile;
use super::findings::FindingCollector;
use super::own_fields::{OfferingDefinedField, TargetMapKey, maps};
use super::pattern::translate;
use super::states::{FieldExposure, FieldExposureTable, WORDS_OF_YAML, simplified};
use crate::validate::nearest;

const RULE: &str = "offering-field";

/// Finds the mistakes in an offering's own fields.
pub(super) fn check(
    file: &OfferingFile,
    base: &ChartDescription,
    states: &FieldExposureTable<'_>,
    findings: &mut FindingCollector,
) {
    let mut taken: Vec<&str> = OF_PARENTS.into_iter().chain(WORDS_OF_YAML).collect();
    taken.extend(file.sizes.iter().map(|sizes| sizes.field.as_str()));
    let mut keys = Vec::new();
    for (index, field) in file.fields.iter().enumerate() {
        let index = index.to_string();
        let mut refuse = |steps: &[&str], found: String, allowed: &str, hint: &str| {
            let steps = [&["fields", index.as_str()], steps].concat();
            findings.add(&steps, RULE, found, allowed.to_owned(), hint.to_owned());
        };
        if taken.contains(&field.name.as_str()) || base.schema_at(&field.name).is_some() {
            let allowed = "a name that the base chart, the sizes, other fields and YAML do not use";
            refuse(
                &["name"],
                json!(field.name).to_string(),
                allowed,
                "choose another name",
            );
        }
        taken.push(&field.name);
        for key in field.misplaced_keys() {
            let allowed = "minimum and maximum on an integer; required, and either choices or pattern and maxLength, on a string";
            let found = format!("{key}, which does not apply to this field");
            refuse(&[key], found, allowed, "remove it, or change the type");
        }
        if let Some(Err(hint)) = field.pattern.as_deref().map(translate) {
            let allowed = "a regular expression without lookarounds or backreferences";
            refuse(
                &["pattern"],
                json!(field.pattern).to_string(),
                allowed,
                &hint,
            );
            continue;
        }
        let default = field.default_value();
        let schema = field.schema(base);
        if !jsonschema::is_valid(&schema, &default) {
            let hint = "set a default that the field's type and bounds allow";
            refuse(
                &["default"],
                default.to_string(),
                &crate::schema::allowed(&schema),
                hint,
            );
        }
        for (place, path) in field.sets.iter().enumerate() {
            let target = TargetMapKey::of(path, base);
            let problem = match &target {
                None => Some(unknown_map(path, base)),
                Some(target) if keys.contains(target) => Some((
                    "a key that only one field sets".to_owned(),
                    "remove one of them".to_owned(),
                )),
                Some(target) => target_problem(field, target, base, states),
            };
            if let Some((allowed, hint)) = problem {
                refuse(
                    &["sets", &place.to_string()],
                    json!(path).to_string(),
                    &allowed,
                    &hint,
                );
            }
            keys.extend(target);
        }
    }
}

/// Returns the allowed values and the fix for a `sets` path that is not a key of a map field.
fn unknown_map(path: &str, base: &ChartDescription) -> (String, String) {
    let maps = maps(base);
    let mut starts = path.match_indices('.').map(|(end, _)| &path[..end]);
    let hint = match starts.find_map(|start| nearest(start, &maps)) {
        Some(near) => format!("did you mean a key of `{near}`?"),
        None => "write the map's path, a dot and the key; use exposed for other fields".to_owned(),
    };
    (format!("a key of {}", maps.join(", ")), hint)
}

/// Returns the allowed values and the fix if the field cannot set this map key.
fn target_problem(
    field: &OfferingDefinedField,
    target: &TargetMapKey,
    base: &ChartDescription,
    states: &FieldExposureTable<'_>,
) -> Option<(String, String)> {
    let TargetMapKey { map, key, .. } = target;
    let schema = base.schema_at(map)?;
    if simplified(base.condition(map), states).is_none() {
        let allowed = format!("a key of {map} only when {}", base.condition(map));
        return Some((
            allowed,
            "remove the key, or change the locked values".to_owned(),
        ));
    }
    let is_fixed = match states.of(map)? {
        FieldExposure::Locked(value) => value.get(key).is_some(),
        FieldExposure::Sized(values) => values.iter().any(|value| value.get(key).is_some()),
        FieldExposure::Exposed(_) | FieldExposure::Hidden => {
            states.default_of(map)?.get(key).is_some()
        }
    };
    if is_fixed {
        let allowed = "a key that locked, presets and sizes do not set".to_owned();
        return Some((allowed, "move that value to the field's default".to_owned()));
    }
    let keys = schema.get("propertyNames");
    if keys.is_some_and(|keys| !jsonschema::is_valid(keys, &json!(key))) || key.is_empty() {
        return Some((
            format!("a valid key of {map}"),
            "correct the key".to_owned(),
        ));
    }
    let mut entries = field
        .known_values()
        .into_iter()
        .map(|value| target.entry(&value));
    let wrong = entries
        .find(|entry| !is_empty(entry) && !jsonschema::is_valid(target.member(base), entry))?;
    Some((
        format!("a map that accepts the value {wrong}"),
        "change the field's type, default, choices or bounds".to_owned(),
    ))
}
