//! Unquoted scalars that the chart would accept, but only after YAML has changed them.

use midships_model::rules::{Finding, Suggestion};

use super::places::dotted;
use crate::normalize::NormalizationSchema;
use crate::yaml::{Node, NodeContent};

/// Finds the unquoted scalars in `node` that YAML changes, such as `1.10`. `steps` is the node's
/// path, and `shape` its normalization rules.
pub(super) fn findings(shape: &NormalizationSchema, node: &Node, steps: &[String]) -> Vec<Finding> {
    let descend = |key: String, node: &Node| {
        shape
            .member(&key)
            .map(|shape| findings(shape, node, &[steps, &[key]].concat()))
            .unwrap_or_default()
    };
    match &node.content {
        NodeContent::Mapping(entries) => entries
            .iter()
            .flat_map(|entry| descend(entry.key.clone(), &entry.node))
            .collect(),
        NodeContent::List(nodes) => nodes
            .iter()
            .enumerate()
            .flat_map(|(index, node)| descend(index.to_string(), node))
            .collect(),
        NodeContent::Scalar(scalar)
            if scalar.is_plain && shape.is_misread(&scalar.text, &scalar.value) =>
        {
            let quoted = format!("\"{}\"", scalar.text);
            let rule = if scalar.value.is_boolean() {
                "yaml-boolean"
            } else {
                "yaml-number"
            };
            vec![Finding {
                path: dotted(steps),
                rule: rule.to_owned(),
                found: format!(
                    "{} without quotes, which Helm reads as {}",
                    scalar.text, scalar.value
                ),
                allowed: "a value that YAML does not change".to_owned(),
                hint: format!("write it in quotes: {quoted}"),
                place: Some(node.place),
                suggestion: Some(Suggestion {
                    place: node.place,
                    text: quoted,
                }),
                ..Finding::default()
            }]
        }
        NodeContent::Scalar(_) => Vec::new(),
    }
}
