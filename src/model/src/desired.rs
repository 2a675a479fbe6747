//! The desired state of a release, which hook Jobs read from `desired.json` in the hook ConfigMaps.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};

/// The format of [`DesiredRelease`] that this version of the program writes and reads.
pub const FORMAT: u32 = 1;

/// The pod annotation that holds the desired state for an on-demand operation, in the format of `desired.json`.
pub const ANNOTATION: &str = "midships/desired";

/// The top-level values that no plan depends on.
const OUTSIDE_PLANS: &str = "alerts allowDataLossOnStop backup checkReplacements connectionSecret extraManifests extraServices \
    grafanaDashboard networkPolicy podDisruptionBudget restore selfHealing stopped zones";

/// A release's names and all its values after Helm's merge.
#[derive(Clone, Debug, Deserialize, Eq, PartialEq, Serialize)]
#[serde(deny_unknown_fields, rename_all = "camelCase")]
pub struct DesiredRelease<V> {
    /// The version of the file format; see [`FORMAT`].
    pub format: u32,
    /// The chart's name.
    pub chart: String,
    /// The chart's version.
    pub chart_version: String,
    /// The release's name.
    pub release: String,
    /// The namespace of the release.
    pub namespace: String,
    /// The prefix of all object names of the release.
    pub full_name: String,
    /// A digest of each component's pod template, such as `broker`. It lets the hook detect a template change before Helm applies it.
    pub templates: BTreeMap<String, String>,
    /// All values of the release.
    pub values: V,
}

impl<V: Serialize> DesiredRelease<V> {
    /// The JSON to hash for the fingerprint that decides whether an interrupted operation can resume. It omits values that no
    /// operation depends on.
    ///
    /// # Errors
    /// When the values cannot be serialized: never for those of this crate.
    pub fn fingerprint_json(&self) -> Result<Vec<u8>, serde_json::Error> {
        let mut file = serde_json::to_value(self)?;
        if let Some(values) = file["values"].as_object_mut() {
            values.retain(|key, _| !OUTSIDE_PLANS.split(' ').any(|it| it == key));
        }
        serde_json::to_vec(&file)
    }
}
