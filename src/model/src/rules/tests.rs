//! Helpers that check the rules of a chart against their examples, and tests that need a complete chart.

use serde_json::Value;

use super::select::select;
use super::*;
use crate::condition::at;
use crate::model::{ChartModel, ChartValues};
use crate::redis_cluster;

/// Lays values over others.
pub(crate) fn lay_over(base: &mut Value, over: Value) {
    match (base, over) {
        (Value::Object(base), Value::Object(over)) => {
            for (key, value) in over {
                lay_over(base.entry(key).or_insert(Value::Null), value);
            }
        }
        (base, over) => *base = over,
    }
}

/// Checks name fields and enum values as strings, which the compiler cannot verify.
fn operands_match_the_schema(rule: &RuleText, description: &ChartDescription) {
    for section in rule.sections {
        let template = rule.template.replace("<< section >>", section);
        let calls = |start| {
            let calls = template.split(start).skip(1);
            calls.map(|call: &str| call.split(')').next().unwrap())
        };
        for path in calls("(int $.Values.") {
            let schema = description.schema_at(path).unwrap();
            assert_eq!(schema["type"], "integer", "{}: {path}", rule.id);
        }
        for call in calls("(eq $.Values.") {
            let (path, operands) = call.split_once(' ').unwrap();
            let schema = description.schema_at(path).unwrap();
            assert_eq!(schema["type"], "string", "{}: {path}", rule.id);
            for operand in operands.split('"').skip(1).step_by(2) {
                let choices = schema["enum"].as_array();
                let exists = choices.is_none_or(|all| all.contains(&operand.into()));
                assert!(exists, "{}: {path} is never {operand}", rule.id);
            }
        }
    }
}

#[test]
fn the_rules_about_manifest_fields_match_the_schema_too() {
    for model in &crate::charts::MODELS {
        let description = model.description().unwrap();
        for rule in model.rules() {
            operands_match_the_schema(&rule, &description);
        }
    }
}

#[test]
#[should_panic(expected = "is never Emptydir")]
fn a_misspelled_enum_value_is_detected() {
    use super::prelude::*;
    const MODE: Text = text("persistence.storage.mode");
    let rule: Rule<crate::redis::Values> = rule!(RuleSpec {
        check: reject(MODE).when(&[MODE.is("Emptydir")]),
        ..common::TLS_HAS_CERTIFICATES
    });
    let description = ChartModel::of::<crate::redis::Values>()
        .description()
        .unwrap();
    operands_match_the_schema(&rule.text(), &description);
}

/// Each rule of a chart names the paths of its examples, and no other rule does.
pub(crate) fn examples_hold<V: ChartValues>() {
    let description = ChartModel::of::<V>().description().unwrap();
    for rule in V::RULES.iter().chain(V::ADVISORIES) {
        operands_match_the_schema(&rule.text(), &description);
        assert!(
            rule.examples.iter().any(|example| example.paths.is_empty()),
            "{}",
            rule.id
        );
        assert!(
            rule.examples
                .iter()
                .any(|example| !example.paths.is_empty()),
            "{}",
            rule.id
        );
        for example in rule.examples {
            let mut values = serde_json::to_value(V::default()).unwrap();
            lay_over(&mut values, serde_json::from_str(example.values).unwrap());
            let values: V = serde_json::from_value(crate::manifest::strip(&values)).unwrap();
            let release = HelmRelease {
                name: example.release.to_owned(),
                namespace: "shop".to_owned(),
            };
            let subject = RuleInput {
                values: &values,
                release: Some(&release),
            };
            let mut findings = check(V::RULES, &subject, &description).unwrap();
            if V::ADVISORIES.iter().any(|advisory| advisory.id == rule.id) {
                findings.extend(check(V::ADVISORIES, &subject, &description).unwrap());
            }
            let found: Vec<(&str, &str)> = findings
                .iter()
                .map(|finding| (finding.rule.as_str(), finding.path.as_str()))
                .collect();
            for related in findings.iter().flat_map(|finding| &finding.related) {
                let pointer = related.path.replace(['.', '['], "/").replace(']', "");
                let values = serde_json::to_value(&values).unwrap();
                let value = values.pointer(&format!("/{pointer}"));
                assert!(value.is_some(), "{} because of {}", rule.id, related.path);
            }
            let expected: Vec<(&str, &str)> =
                example.paths.iter().map(|path| (rule.id, *path)).collect();
            assert_eq!(found, expected, "{} with {}", rule.id, example.values);
        }
    }
}

#[test]
fn every_field_has_the_same_value_as_in_the_whole_document() {
    let values = redis_cluster::Values::default();
    let whole = serde_json::to_value(&values).unwrap();
    for field in ChartModel::of::<redis_cluster::Values>()
        .description()
        .unwrap()
        .fields()
    {
        let expected = at(&whole, field.path).cloned().unwrap_or_default();
        assert_eq!(select(&values, field.path), expected, "{}", field.path);
    }
}
