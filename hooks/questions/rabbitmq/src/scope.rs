//! The nodes that a query contacts.

/// The management API of one node.
#[derive(Clone, Debug, Eq, PartialEq)]
pub struct Endpoint {
    /// The name of the node in problem messages: a pod name, a node name or the address.
    pub name: String,
    /// Its `host:port`.
    pub address: String,
}

/// The nodes that a query contacts.
#[derive(Clone, Debug, Default, Eq, PartialEq)]
pub struct TargetNodes {
    /// The known nodes.
    pub endpoints: Vec<Endpoint>,
    /// Whether to also contact the cluster members that are not in `endpoints`. Their hostnames are
    /// taken from their RabbitMQ node names.
    pub discover: bool,
    /// The number of members that the cluster should have, if known.
    pub expected_members: Option<usize>,
}

impl TargetNodes {
    /// Creates a scope for the whole cluster that the nodes at these `host:port` addresses belong
    /// to.
    #[must_use]
    pub fn from_addresses(addresses: &[String]) -> Self {
        let endpoints = addresses.iter().map(|address| Endpoint {
            name: address.clone(),
            address: address.clone(),
        });
        Self {
            endpoints: endpoints.collect(),
            discover: true,
            expected_members: None,
        }
    }
}

/// A node name without the DNS suffix of a Kubernetes pod.
pub(crate) fn short_name(node: &str) -> &str {
    match node.split_once('.') {
        Some((pod, domain)) if domain.contains(".svc") => pod,
        _ => node,
    }
}

/// Joins the short names of nodes with commas.
pub(crate) fn join_short_names<'a>(nodes: impl IntoIterator<Item = &'a String>) -> String {
    let names: Vec<_> = nodes.into_iter().map(|node| short_name(node)).collect();
    names.join(", ")
}
