//! A rendered chart, in memory.

use std::collections::BTreeMap;

/// A chart: what Helm installs.
#[derive(Clone, Debug, Eq, PartialEq)]
pub struct Chart {
    /// Its name.
    pub name: String,
    /// Its version.
    pub version: String,
    /// Its files by their paths in the chart, such as `templates/brokers.yaml`.
    pub files: BTreeMap<String, Vec<u8>>,
}
