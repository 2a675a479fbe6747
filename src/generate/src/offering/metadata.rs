//! The maintainers and annotations of an offering's Chart.yaml.

use std::collections::BTreeMap;

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use serde_json::json;

use crate::schema::EMAIL_PATTERN;
use crate::yaml::write_yaml;

/// A maintainer of the chart.
#[derive(Clone, Debug, Deserialize, JsonSchema, PartialEq, Serialize)]
#[serde(deny_unknown_fields)]
pub(super) struct Maintainer {
    /// Name of a person or team.
    #[schemars(length(min = 1, max = 100))]
    name: String,
    /// Email address.
    #[serde(default, skip_serializing_if = "String::is_empty")]
    #[schemars(length(max = 200), regex(pattern = EMAIL_PATTERN))]
    email: String,
    /// Web page.
    #[serde(default, skip_serializing_if = "String::is_empty")]
    #[schemars(length(max = 500))]
    url: String,
}

/// Extends a generated Chart.yaml, which ends in its annotations. An annotation replaces a generated one with the same key.
pub(super) fn extend(
    file: &str,
    maintainers: &[Maintainer],
    annotations: &BTreeMap<String, String>,
) -> String {
    let mut text = String::new();
    let mut is_replaced = false;
    for line in file.split_inclusive('\n') {
        if !line.starts_with("   ") {
            let key = line
                .strip_prefix("  ")
                .and_then(|entry| entry.split_once(':'));
            is_replaced = key.is_some_and(|(key, _)| annotations.contains_key(key));
        }
        if !is_replaced {
            text.push_str(line);
        }
    }
    if !annotations.is_empty() {
        let entries = write_yaml(&json!(annotations));
        text.extend(entries.split_inclusive('\n').flat_map(|line| ["  ", line]));
    }
    if !maintainers.is_empty() {
        text.push_str(&write_yaml(&json!({ "maintainers": maintainers })));
    }
    text
}
