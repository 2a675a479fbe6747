//! The interface through which a product family discovers its links to other sites.

use futures::future::LocalBoxFuture;
use midships_model::desired::Desired;
use midships_model::fields::network::ServiceType;
use midships_model::view::ReleaseValues;
use serde_json::Value;

use super::site::Site;
use crate::api::{DynApi, Place, Result};
use crate::doctor::finding::Diagnosis;
use crate::doctor::observation::Observation;

/// A Service name and port name through which a standby connects.
pub(super) type StandbyServicePort = (String, &'static str);

/// The functions that discover the links of one product family.
pub(in crate::doctor) struct LinkDiscovery {
    /// Whether the values suggest a link. Only then are the servers queried.
    pub(super) is_active: fn(ReleaseValues<'_>) -> bool,
    /// Adds the role, identity and peers that follow from the values.
    pub(super) describe: fn(&Desired<Value>, &mut Site),
    /// Returns the Services and ports through which a standby reaches the release.
    pub(super) entrances: fn(&Desired<Value>) -> Vec<StandbyServicePort>,
    /// Queries the servers, and adds the link state that they report.
    pub(super) query: for<'a> fn(LinkedRelease<'a>, &'a mut Site) -> LocalBoxFuture<'a, Result<()>>,
}

/// A running release whose values suggest a link.
pub(super) struct LinkedRelease<'a> {
    pub api: &'a dyn DynApi,
    pub place: Place,
    pub observed: Observation,
    /// The diagnosis so far, which lists the objects that could not be read.
    pub found: Diagnosis,
}

/// Whether a Service can be reached from outside the cluster.
pub(super) fn is_exposed(values: ReleaseValues<'_>) -> bool {
    let (outside, haproxy) = (values.outside(), values.haproxy());
    outside.r#type().is_other_than(ServiceType::ClusterIP)
        || (haproxy.enabled()
            && haproxy
                .service()
                .r#type()
                .is_other_than(ServiceType::ClusterIP))
        || outside.load_balancers()
        || outside.node_ports()
}
