//! Warnings for ordinary Helm values that are accepted but do not do what they do in other charts.

use midships_model::condition::at;
use midships_model::description::{ChartDescription, is_empty};
use midships_model::rules::{Finding, Severity};
use serde_json::Value;

use super::nearest::nearest;
use super::places::with_positions;
use crate::normalize::globals;
use crate::yaml::Node;

/// The ID of the rule that warns about values without effect.
pub(super) const NO_EFFECT: &str = "no-effect";

/// Returns the warnings about ineffective values in a values file, given its values merged with the
/// defaults.
pub(super) fn warnings(
    description: &ChartDescription,
    root: &Node,
    values: &Value,
) -> Vec<Finding> {
    let mut findings = Vec::new();
    let mut warn = |path: String, allowed: &str, hint: String| {
        let finding = Finding {
            path,
            rule: NO_EFFECT.to_owned(),
            found: "a value that has no effect".to_owned(),
            allowed: allowed.to_owned(),
            hint,
            severity: Severity::Warning,
            ..Finding::default()
        };
        findings.push(with_positions(finding, root, description.defaults()));
    };
    let given = root.value();
    let mut values = values.clone();
    values["global"] = given["global"].clone();
    let usable = globals::apply(description, &mut values);
    let entries = given["global"]
        .as_object()
        .into_iter()
        .flatten()
        .map(|(key, value)| (key.as_str(), value));
    let of_rancher = at(&given["global"], globals::RANCHER_REGISTRY)
        .map(|value| (globals::RANCHER_REGISTRY, value));
    for (key, value) in entries.chain(of_rancher) {
        if is_empty(value) || usable.contains(&key) {
            continue;
        }
        let path = format!("global.{key}");
        if globals::KEYS.contains(&key) || key == globals::RANCHER_REGISTRY {
            let allowed = "a valid value for an unrestricted field of this chart, without platform.legacyDefaults";
            warn(
                path,
                allowed,
                "correct the value, or set the chart's own field".to_owned(),
            );
        } else if let Some(known) = nearest(key, &globals::KEYS) {
            warn(
                path,
                &globals::KEYS.join(", "),
                format!("did you mean `{known}`?"),
            );
        }
    }
    for field in description.fields() {
        let is_null = || {
            root.at_path(field.path)
                .is_some_and(|found| found.node.value().is_null())
        };
        if field.path.ends_with(".limits.memory") && is_null() {
            let hint = format!(
                "the limit cannot be removed, so it stays at {}",
                field.default
            );
            warn(field.path.to_owned(), "a memory limit", hint);
        }
    }
    findings
}
