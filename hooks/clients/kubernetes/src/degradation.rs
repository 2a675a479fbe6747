//! Records why a release is degraded although its pods are ready, and which data it has lost.

use k8s_openapi::api::core::v1::ConfigMap;
use serde_json::{Value, json};

use crate::client::Client;
use crate::error::Result;

/// The ConfigMap key that holds the reason why the release is degraded.
pub const KEY: &str = "degraded";
/// The annotation that repeats why the release is degraded. It is needed because listing releases
/// reads only object metadata.
pub const ANNOTATION: &str = "midships/degraded";

/// The prefix of the ConfigMap keys that describe the last data loss of a pod.
pub const LOSS_PREFIX: &str = "loss-";

/// A key in the ConfigMap that holds the release's lease. Its value is a hash of the last desired
/// state (`desired.json`) for which the post-upgrade Job succeeded.
pub const RECONCILED: &str = "reconciled";

impl Client {
    /// Stores the description of a pod's data loss in a ConfigMap.
    ///
    /// # Errors
    /// When the request fails.
    pub async fn record_loss(&self, config_map: &str, pod: &str, text: &str) -> Result<()> {
        let key = format!("{LOSS_PREFIX}{pod}");
        self.resources::<ConfigMap>()
            .patch(config_map, json!({"data": {key: text}}))
            .await
    }

    /// Sets or clears the reason why a release is degraded, and writes `entries` to the same
    /// ConfigMap in the same patch.
    ///
    /// # Errors
    /// When the request fails.
    pub async fn record_degradation(
        &self,
        config_map: &str,
        reason: Option<&str>,
        entries: &[(&str, Option<&str>)],
    ) -> Result<()> {
        let data: Value = entries.iter().copied().chain([(KEY, reason)]).collect();
        self.resources::<ConfigMap>()
            .patch(
                config_map,
                json!({"metadata": {"annotations": {ANNOTATION: reason}}, "data": data}),
            )
            .await
    }
}
