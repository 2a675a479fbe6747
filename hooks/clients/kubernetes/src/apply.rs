//! Writes ConfigMap keys that the hook owns, with server-side apply.

use std::collections::BTreeMap;

use k8s_openapi::api::core::v1::ConfigMap;
use kube::api::{Api, Patch, PatchParams};
use serde_json::json;

use crate::client::{Client, FIELD_MANAGER};
use crate::error::Result;
use crate::objects::Claim;

impl Client {
    /// Replaces the keys that an earlier call set, and leaves those of Helm alone. A missing ConfigMap is created; unlike a plain
    /// create, a Role can limit that to one name. With `owners`, it is deleted after the last of those PVCs.
    ///
    /// # Errors
    /// When the request fails.
    pub async fn apply_config_map(
        &self,
        name: &str,
        data: &BTreeMap<&str, String>,
        owners: &[Claim],
    ) -> Result<()> {
        let owner = |claim: &Claim| json!({"apiVersion": "v1", "kind": "PersistentVolumeClaim", "name": claim.name, "uid": claim.uid});
        let mut map = json!({"apiVersion": "v1", "kind": "ConfigMap", "metadata": {"name": name}, "data": data});
        if !owners.is_empty() {
            map["metadata"]["ownerReferences"] = owners.iter().map(owner).collect();
        }
        let api: Api<ConfigMap> = Api::namespaced(self.api.clone(), &self.namespace);
        let options = PatchParams::apply(FIELD_MANAGER).force();
        self.bounded(
            format!("ConfigMap {name}"),
            api.patch(name, &options, &Patch::Apply(map)),
        )
        .await
        .map(drop)
    }
}
