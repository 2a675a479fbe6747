use serde_json::{Value, json};

use super::Values;
use super::topology::{FederationUpstream, Queue};
use super::version::Version;
use crate::change::ChangeEffect;
use crate::model::ChartModel;
use crate::risk::RiskKind::{DataLoss, Downtime, Precondition};
use crate::risk::UpgradeAssessment;
use crate::rules::tests::{examples_hold, lay_over};

/// Assesses an upgrade that applies `change` to a release with the values `base`.
fn assess(base: Value, change: Value) -> UpgradeAssessment {
    let model = ChartModel::of::<Values>();
    let mut old = json!(Values::default());
    lay_over(&mut old, base);
    let mut new = old.clone();
    lay_over(&mut new, change);
    model.assess(&old, &new, &model.description().unwrap())
}

#[test]
fn each_rule_reports_exactly_its_examples() {
    examples_hold::<Values>();
}

#[test]
fn downgrades_and_skipped_versions_are_refused() {
    for (old, new, effect) in [
        ("3.13", "4.2", ChangeEffect::Restart),
        ("4.2", "4.3", ChangeEffect::Restart),
        ("4.2", "4.4", ChangeEffect::Restart),
        ("4.3", "4.4", ChangeEffect::Restart),
        ("4.1", "4.4", ChangeEffect::Refused),
        ("3.13", "4.3", ChangeEffect::Refused),
        ("4.1", "4.3", ChangeEffect::Refused),
        ("4.1", "4.0", ChangeEffect::Refused),
    ] {
        let assessment = assess(json!({"version": old}), json!({"version": new}));
        assert_eq!(assessment.changes[0].effect, effect, "{old} to {new}");
    }
    assert_eq!(Version::of("4.1.3"), Some(Version::V4_1));
    assert_eq!(Version::of("4.10.0"), None);
}

#[test]
fn risks_depend_on_the_other_values() {
    let ephemeral = json!({"replicas": 1, "persistence": {"storage": {"mode": "EmptyDir"}}});
    let discards = json!({"scaleIn": {"discardMessages": true}});
    let queue = |kind| json!({"topology": {"queues": [{"name": "a", "type": kind}]}});
    for (base, change, expected) in [
        (json!({}), json!({"replicas": 5}), &[][..]),
        (json!({}), json!({"replicas": 1}), &[Precondition]),
        (
            ephemeral.clone(),
            json!({"hook": {"image": {"tag": "2"}}}),
            &[],
        ),
        (discards, json!({"replicas": 1}), &[DataLoss]),
        (
            ephemeral,
            json!({"hook": {"image": {"pullPolicy": "Always"}}}),
            &[DataLoss, Downtime],
        ),
        (
            json!({}),
            json!({"cookie": {"allowRotation": true}}),
            &[Downtime],
        ),
        (
            json!({}),
            json!({"recovery": {"confirmation": "a"}}),
            &[DataLoss],
        ),
        (queue("quorum"), queue("stream"), &[Precondition]),
        (queue("quorum"), json!({"topology": {"queues": []}}), &[]),
    ] {
        let risks = assess(base, change.clone()).risks;
        let kinds: Vec<_> = risks.iter().map(|risk| risk.kind).collect();
        assert_eq!(kinds, expected, "{change}");
    }
}

#[test]
fn only_typed_arguments_are_converted_from_strings() {
    let arguments = json!({"x-max-length": "5", "x-dead-letter-routing-key": "5"});
    let queue: Queue =
        serde_json::from_value(json!({"name": "a", "arguments": arguments})).unwrap();
    assert_eq!(queue.arguments["x-max-length"], 5);
    assert_eq!(queue.arguments["x-dead-letter-routing-key"], "5");
}

#[test]
fn upstream_settings_omit_unset_fields() {
    let mut upstream: FederationUpstream =
        serde_json::from_value(json!({"name": "a", "secretName": "a"})).unwrap();
    assert!(!upstream.settings().contains_key("exchange"));
    assert!(!upstream.settings().contains_key("expires"));
    upstream.expires_seconds = 2;
    assert_eq!(upstream.settings()["expires"], 2000);
    upstream.message_ttl_seconds = 3;
    assert_eq!(upstream.settings()["message-ttl"], 3000);
}
