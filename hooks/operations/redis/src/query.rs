//! The queries of an observation, and their responses.

use midships_client_kubernetes::inventory::ReleaseInventory;
use midships_engine::step::Responses;
use {midships_client_kubernetes as kubernetes, midships_client_redis as redis};

/// A read-only request to Kubernetes or to a server.
#[derive(Clone, Debug, Eq, Ord, PartialEq, PartialOrd)]
pub enum Query {
    /// A request to the Kubernetes API.
    Kubernetes(kubernetes::Query),
    /// The StatefulSets, pods and PVCs of the release with this full name.
    Inventory(String),
    /// The zone of each pod of the release with this full name.
    Zones(String),
    /// A request to a Redis server or a Sentinel.
    Redis {
        /// Its address, `host:port`.
        address: String,
        /// The request, which must not change the server.
        request: redis::Request,
    },
}

/// The response to a [`Query`].
#[derive(Clone, Debug)]
pub enum Answer {
    /// A response from the Kubernetes API.
    Kubernetes(kubernetes::Answer),
    /// The response to [`Query::Inventory`].
    Inventory(ReleaseInventory),
    /// The response to [`Query::Zones`].
    Zones(kubernetes::inventory::zones::PodZones),
    /// A response from a Redis server or a Sentinel.
    Redis(redis::Answer),
}

impl Query {
    /// Creates a query for the server at `address`.
    #[must_use]
    pub fn redis(address: &str, request: redis::Request) -> Self {
        Self::Redis {
            address: address.to_owned(),
            request,
        }
    }
}

/// One poll of the release, from which a step decides what to do: the query responses, the current
/// time, and the values that the step remembered from earlier polls.
pub type Observation = Responses<Query, Answer>;
