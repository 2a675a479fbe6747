//! Helpers that check the rules of a chart against their examples, and tests that need a complete chart.

use serde_json::Value;

use super::*;
use crate::model::{ChartModel, ChartValues};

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
fn operands_match_the_schema(rule: &Rule, description: &ChartDescription) {
    for section in rule.sections {
        let template = rule.template().replace("<< section >>", section);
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
fn all_rules_match_the_schema() {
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
    const RULE: Rule = Rule {
        check: reject(MODE).when(&[MODE.is("Emptydir")]),
        ..common::TLS_HAS_CERTIFICATES
    };
    let description = ChartModel::of::<crate::redis::Values>()
        .description()
        .unwrap();
    operands_match_the_schema(&RULE, &description);
}

/// Each rule of a chart names the paths of its examples, and no other rule does.
pub(crate) fn examples_hold<V: ChartValues>() {
    let model = ChartModel::of::<V>();
    let description = model.description().unwrap();
    for rule in model
        .rules()
        .into_iter()
        .chain(V::ADVISORIES.iter().copied())
    {
        operands_match_the_schema(&rule, &description);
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
            let values =
                serde_json::to_value(serde_json::from_value::<V>(values).unwrap()).unwrap();
            let release = HelmRelease {
                name: example.release.to_owned(),
                namespace: "shop".to_owned(),
            };
            let mut findings = model.check(&values, Some(&release), &description);
            if V::ADVISORIES.iter().any(|advisory| advisory.id == rule.id) {
                findings.extend(model.advise(&values, &description));
            }
            let found: Vec<(&str, &str)> = findings
                .iter()
                .map(|finding| (finding.rule.as_str(), finding.path.as_str()))
                .collect();
            for related in findings.iter().flat_map(|finding| &finding.related) {
                let pointer = related.path.replace(['.', '['], "/").replace(']', "");
                let value = values.pointer(&format!("/{pointer}"));
                assert!(value.is_some(), "{} because of {}", rule.id, related.path);
            }
            let expected: Vec<(&str, &str)> =
                example.paths.iter().map(|path| (rule.id, *path)).collect();
            assert_eq!(found, expected, "{} with {}", rule.id, example.values);
        }
    }
}
