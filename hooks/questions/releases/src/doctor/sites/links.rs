//! The interface through which a product family discovers its links to other sites.

use futures::future::LocalBoxFuture;
use midships_model::desired::Desired;
use serde_json::Value;

use super::site::Site;
use crate::access::text;
use crate::api::{DynApi, ReleaseRef, Result};
use crate::doctor::finding::Diagnosis;
use crate::doctor::observation::Observation;

/// A Service name and port name through which a standby connects.
pub(super) type StandbyServicePort = (String, &'static str);

/// The functions that discover the links of one product family.
pub(in crate::doctor) struct LinkDiscovery {
    /// Whether the Helm values suggest a connection to another site. Only then are the servers
    /// queried.
    pub(super) is_active: fn(&Value) -> bool,
    /// Fills in the site's role, name and remote addresses from the Helm values.
    pub(super) describe: fn(&Desired<Value>, &mut Site),
    /// Returns the Services and ports through which a standby reaches the release.
    pub(super) entrances: fn(&Desired<Value>) -> Vec<StandbyServicePort>,
    /// Queries the servers, and adds the link state that they report.
    pub(super) query: for<'a> fn(LinkedRelease<'a>, &'a mut Site) -> LocalBoxFuture<'a, Result<()>>,
}

/// A running release whose Helm values suggest a connection to another site.
pub(super) struct LinkedRelease<'a> {
    pub api: &'a dyn DynApi,
    pub place: ReleaseRef,
    pub observed: Observation,
    /// The diagnosis so far, which lists the objects that could not be read.
    pub found: Diagnosis,
}

/// Whether a Service can be reached from outside the cluster.
pub(super) fn is_exposed(values: &Value) -> bool {
    let has_type = |pointer| !matches!(text(values, pointer), "" | "ClusterIP" | "None");
    has_type("/outside/type")
        || (values["haproxy"]["enabled"] == true && has_type("/haproxy/service/type"))
        || values["outside"]["loadBalancers"] == true
        || values["outside"]["nodePorts"] == true
}
