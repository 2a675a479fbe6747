//! The zones that pods run in. A namespaced Role cannot read nodes, but Kubernetes copies each node's zone into `EndpointSlices`.

use std::collections::BTreeMap;

use k8s_openapi::api::discovery::v1::EndpointSlice;

use crate::client::Client;
use crate::error::Error;

/// The zone of each pod that has an IP address, by pod name; `None` if its node has no zone label.
pub type PodZones = BTreeMap<String, Option<String>>;

impl Client {
    /// Lists the zones of a release's pods.
    ///
    /// # Errors
    /// When the request fails.
    pub async fn zones(&self, cluster: &str) -> Result<PodZones, Error> {
        let slices = self
            .of_cluster::<EndpointSlice, EndpointSlice>("endpointslices", cluster)
            .await?;
        let mut zones = PodZones::new();
        for endpoint in slices.into_iter().flat_map(|slice| slice.endpoints) {
            if let Some(pod) = endpoint.target_ref.and_then(|target| target.name) {
                // An `EndpointSlice` that is older than the node's zone label lacks the zone, so take
                // the zone from any slice that has it.
                let zone = zones.entry(pod).or_default();
                *zone = endpoint.zone.or(zone.take());
            }
        }
        Ok(zones)
    }
}
