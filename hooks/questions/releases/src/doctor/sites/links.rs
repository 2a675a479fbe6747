//! The interface through which a product family discovers its links to other sites.

use futures::future::LocalBoxFuture;
use midships_model::desired::DesiredRelease;
use midships_model::fields::network::ServiceType;
use midships_model::view::ReleaseValues;
use serde_json::Value;

use super::site::Site;
use crate::api::{Api, ReleaseRef, Result};
use crate::doctor::finding::Diagnosis;
use crate::doctor::observation::ReleaseSnapshot;

/// A Service name and port name through which a standby connects.
pub(super) type StandbyServicePort = (String, &'static str);

/// The functions that discover the links of one product family.
pub(in crate::doctor) struct LinkDiscovery {
    /// Whether the Helm values suggest a connection to another site. Only then are the servers
    /// queried.
    pub(super) is_active: fn(ReleaseValues<'_>) -> bool,
    /// Fills in the site's role, name and remote addresses from the Helm values.
    pub(super) describe: fn(&DesiredRelease<Value>, &mut Site),
    /// Returns the Services and ports through which a standby reaches the release.
    pub(super) entrances: fn(&DesiredRelease<Value>) -> Vec<StandbyServicePort>,
    /// Queries the servers, and adds the link state that they report.
    pub(super) query: for<'a> fn(LinkedRelease<'a>, &'a mut Site) -> LocalBoxFuture<'a, Result<()>>,
}

/// A running release whose Helm values suggest a connection to another site.
pub(super) struct LinkedRelease<'a> {
    pub api: &'a dyn Api,
    pub place: ReleaseRef,
    pub observed: ReleaseSnapshot,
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
