//! What a family provides to find its links to other sites.

use futures::future::LocalBoxFuture;
use midships_model::desired::Desired;
use serde_json::Value;

use super::site::Site;
use crate::access::text;
use crate::api::{DynApi, Place, Result};
use crate::doctor::finding::Diagnosis;
use crate::doctor::observation::Observation;

/// The name of a Service, and that of a port.
pub(super) type Entrance = (String, &'static str);

/// The links of one family.
pub(in crate::doctor) struct Links {
    /// Whether the values suggest a link. Only then are the servers queried.
    pub(super) is_active: fn(&Value) -> bool,
    /// Adds what the values say.
    pub(super) describe: fn(&Desired<Value>, &mut Site),
    /// Where a standby reaches the release.
    pub(super) entrances: fn(&Desired<Value>) -> Vec<Entrance>,
    /// Adds what the servers report.
    pub(super) query: for<'a> fn(Linked<'a>, &'a mut Site) -> LocalBoxFuture<'a, Result<()>>,
}

/// A running release whose values suggest a link.
pub(super) struct Linked<'a> {
    pub api: &'a dyn DynApi,
    pub place: Place,
    pub observed: Observation,
    /// What could not be read so far.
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
