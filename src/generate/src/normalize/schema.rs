//! Widens a schema to the spellings that normalization accepts, because Helm validates values before any template runs.

use midships_model::description::OF_PARENTS;
use midships_model::fields::quantity::{
    BYTES_OR_ZERO_PATTERN, MIN_PLAIN_BYTES, RESOURCE_NAME_PATTERN,
};
use serde_json::{Value, json};

use super::scalars::{self, MAX_EXACT, VersionSpellings};
use super::shape::{NormalizationKind, is_required};

/// Widens a schema in place to accept alternative spellings. Fields keep a single type where
/// possible, because Kubeapps builds its form from this schema. A field in `values.yaml` need not
/// allow null, because Helm removes the null before it validates.
pub(crate) fn widen(schema: &mut Value) {
    let kind = NormalizationKind::of(schema);
    let is_group = matches!(
        kind,
        Some(NormalizationKind::Group | NormalizationKind::Resources)
    );
    let text =
        scalars::text_member(schema).or((kind == Some(NormalizationKind::Text)).then_some(""));
    if let Some(member) = text.and_then(|pointer| schema.pointer_mut(pointer)) {
        allow(member, "number");
        allow(member, "boolean");
        // Forbid negative numbers for labels, because a label value cannot start with a minus sign.
        // A field that an offering adds is exempt: the chart checks it after converting it to text.
        let is_label = member["pattern"].is_string() && kind != Some(NormalizationKind::Text);
        member["minimum"] = json!(if is_label { 0.0 } else { -MAX_EXACT });
        member["maximum"] = json!(MAX_EXACT);
    }
    let is_root = schema["$schema"].is_string();
    let properties = schema["properties"].as_object().into_iter().flatten();
    for name in properties.map(|(name, _)| name.clone()).collect::<Vec<_>>() {
        let null_reaches_schema = if is_group {
            (is_root && OF_PARENTS.contains(&name.as_str()))
                || schema["properties"][&name]["x-pinned"] == true
        } else {
            !is_required(schema, &name)
        };
        let property = &mut schema["properties"][&name];
        widen(property);
        if null_reaches_schema {
            allow(property, "null");
        }
    }
    if schema["items"].is_object() {
        widen(&mut schema["items"]);
    }
    if schema["additionalProperties"].is_object() {
        widen(&mut schema["additionalProperties"]);
        allow(&mut schema["additionalProperties"], "null");
    }
    if is_group && let Value::Object(group) = schema {
        group.shift_remove("required");
        group.insert("patternProperties".to_owned(), json!({ "^x-": {} }));
    }
    match kind {
        Some(NormalizationKind::Resources) => {
            let amount = schema["properties"]["other"]["additionalProperties"].clone();
            schema["patternProperties"][RESOURCE_NAME_PATTERN] = amount;
        }
        Some(NormalizationKind::Bytes) if schema["enum"].is_null() => {
            allow(schema, "integer");
            if schema["pattern"] == BYTES_OR_ZERO_PATTERN {
                schema["minimum"] = json!(0);
                schema["if"] = json!({ "minimum": 1 });
                schema["then"] = json!({ "minimum": MIN_PLAIN_BYTES });
            } else {
                schema["minimum"] = json!(MIN_PLAIN_BYTES);
            }
        }
        Some(NormalizationKind::Version) => widen_version(schema),
        Some(NormalizationKind::Secrets) => {
            let item = &mut schema["items"];
            item["properties"] = json!({ "name": item.clone() });
            item["required"] = json!(["name"]);
            item["additionalProperties"] = json!(false);
            allow(item, "object");
        }
        _ => {}
    }
}

/// Widens the schema of a version field. An ambiguous number such as 8.1 (for 8.10) is accepted
/// here, so that the template can reject it with a clearer message.
fn widen_version(schema: &mut Value) {
    let VersionSpellings { aliases, ambiguous } = VersionSpellings::of(schema);
    let choices = schema["enum"].as_array().cloned().unwrap_or_default();
    let others = aliases
        .iter()
        .chain(&ambiguous)
        .filter_map(|(spelling, choice)| {
            Some((
                choices.iter().position(|known| known == choice)?,
                serde_json::from_str(spelling).ok()?,
            ))
        });
    let mut spellings: Vec<(usize, Value)> =
        choices.iter().cloned().enumerate().chain(others).collect();
    // Put numbers before strings. Helm's validator treats 4.2 as a duplicate of an earlier "4.2",
    // but not the other way around.
    spellings.sort_by_key(|(_, spelling)| spelling.is_string());
    for key in ["x-enum-help", "x-enum-help-zh"] {
        if let Some(help) = schema.get_mut(key) {
            *help = spellings
                .iter()
                .map(|(index, _)| help[index].clone())
                .collect();
        }
    }
    schema["enum"] = spellings
        .into_iter()
        .map(|(_, spelling)| spelling)
        .collect();
    schema["type"] = json!(["string", "number"]);
}

fn allow(schema: &mut Value, kind: &str) {
    match schema.get_mut("type") {
        Some(Value::Array(kinds)) if kinds.contains(&json!(kind)) => return,
        Some(Value::Array(kinds)) => kinds.push(json!(kind)),
        Some(single) => *single = json!([single.clone(), kind]),
        None => {}
    }
    if let Some(Value::Array(choices)) = schema.get_mut("enum") {
        choices.push(Value::Null);
    }
}
