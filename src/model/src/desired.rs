//! The desired state of a release, which hook Jobs read from `desired.json` in the hook ConfigMaps.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};
use serde_json::Value;

use crate::description::is_empty;

/// The format of [`DesiredRelease`] that this version of the program writes and reads.
pub const FORMAT: u32 = 1;

/// The pod annotation that holds the desired state for an on-demand operation, in the format of `desired.json`.
pub const ANNOTATION: &str = "midships/desired";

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
    /// The JSON to hash for the fingerprint that decides whether an interrupted operation can
    /// resume. It omits values that no operation depends on, and newer options while they are off.
    /// An operation that an older hook started therefore keeps its fingerprint.
    ///
    /// # Errors
    /// When the values cannot be serialized: never for those of this crate.
    pub fn fingerprint_json(&self) -> Result<Vec<u8>, serde_json::Error> {
        let mut file = serde_json::to_value(self)?;
        for (group, key, affects_plans) in [
            ("/values", "selfHealing", false),
            ("/values", "backup", false),
            ("/values", "restore", false),
            ("/values", "alerts", false),
            ("/values", "grafanaDashboard", false),
            ("/values/sentinels", "metrics", false),
            ("/values", "zones", false),
            ("/values/hook", "outputLogs", false),
            ("/values", "discardUnreadMessages", true),
            ("/values/brokers", "discardUnreadMessages", true),
            ("/values/brokers/storage", "lostNodes", true),
            ("/values/controllers/storage", "lostNodes", true),
            ("/values/nameServers/storage", "lostNodes", true),
            ("/values", "topics", true),
            ("/values", "consumerGroups", true),
            ("/values/brokers", "namePrefix", true),
            ("/values/nameServers", "configuration", true),
            ("/values/brokers", "jvmOptions", true),
            ("/values/controllers", "jvmOptions", true),
            ("/values/nameServers", "jvmOptions", true),
            ("/values/proxy", "jvmOptions", true),
            // `advertise` and `host` are omitted, because the digest of the pod template already covers them.
            ("/values/outside", "advertise", false),
            ("/values/outside", "host", false),
        ] {
            if let Some(Value::Object(group)) = file.pointer_mut(group)
                && (!affects_plans
                    || group
                        .get(key)
                        .is_some_and(|value| *value == false || is_empty(value)))
            {
                group.shift_remove(key);
            }
        }
        serde_json::to_vec(&file)
    }
}

#[cfg(test)]
mod tests;
