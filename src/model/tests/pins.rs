//! The table of pinned defaults fits the charts.
#![cfg(test)]

use std::collections::BTreeSet;

use midships_model::charts;
use midships_model::pins::{of, refusal};
use serde_json::json;

#[test]
fn every_pin_names_a_field_and_a_value_of_its_type() {
    for chart in [
        "rabbitmq",
        "redis",
        "redis-cluster",
        "redis-sentinel",
        "rocketmq",
    ] {
        for pin in of(chart) {
            let description = charts::description(chart).unwrap();
            let schema = description.schema_at(pin.path).unwrap();
            assert_eq!(schema["x-pinned"], true, "{chart} {}", pin.path);
            assert_eq!(
                std::mem::discriminant(&pin.before()),
                std::mem::discriminant(&schema["default"]),
                "{chart} {}",
                pin.path
            );
        }
    }
}

#[test]
fn only_a_default_that_changes_an_applicable_field_is_refused() {
    let description = charts::description("redis").unwrap();
    let new = description.defaults();
    let all: BTreeSet<String> = of("redis").map(|pin| pin.path.to_owned()).collect();
    let mut old = new.clone();
    assert_eq!(refusal(description, [&old, new], &all), None);

    old["persistence"]["flush"] = json!("EverySecond");
    let message = refusal(description, [&old, new], &all).unwrap();
    assert!(
        message.contains(r#"{"persistence":{"flush":"EverySecond"}}"#),
        "{message}"
    );
    assert!(
        message.contains(r#"persistence.flush="Always""#),
        "{message}"
    );
    assert_eq!(refusal(description, [&old, new], &BTreeSet::new()), None);

    let mut old = new.clone();
    old["metrics"]["image"]["tag"] = json!("v1.67.0");
    assert_eq!(refusal(description, [&old, new], &all), None);
    old["metrics"]["enabled"] = json!(true);
    assert!(refusal(description, [&old, new], &all).is_some());
}
