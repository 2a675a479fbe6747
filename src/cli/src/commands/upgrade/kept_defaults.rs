//! Reads a chart's refusal of a changed default. The chart can be newer than this program, so its own words count.

use midships_generate::read_yaml;
use midships_model::pins;
use serde::Serialize;
use serde_json::Value;

/// The values that keep a release as it is, although the defaults of its chart have changed.
#[derive(Debug, Serialize)]
pub(crate) struct KeptDefaults {
    pub values: Value,
    /// For each field, the value and the steps that adopt the default.
    pub adoption: Vec<String>,
}

impl KeptDefaults {
    /// The refusal has the values as indented YAML, and then a list of steps.
    pub(crate) fn read(refusal: &str) -> Option<Self> {
        let (code, _) = pins::REFUSAL.split_once(' ')?;
        let lines = refusal.strip_prefix(code)?.lines();
        let values: Vec<&str> = lines
            .clone()
            .filter_map(|line| line.strip_prefix("  "))
            .collect();
        let steps = lines.filter_map(|line| line.strip_prefix("- "));
        Some(Self {
            values: read_yaml(&values.join("\n")).ok()?.0.pop()?,
            adoption: steps.map(str::to_owned).collect(),
        })
    }
}
