//! A rendered chart, in memory.

use std::collections::BTreeMap;

/// A rendered Helm chart, held in memory.
#[derive(Clone, Debug, Eq, PartialEq)]
pub struct Chart {
    /// The chart's name in `Chart.yaml`.
    pub name: String,
    /// The chart's version in `Chart.yaml`.
    pub version: String,
    /// The content of each file by its path in the chart, such as `templates/brokers.yaml`.
    pub files: BTreeMap<String, Vec<u8>>,
}
