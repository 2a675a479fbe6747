//! The queries of an observation, and their responses.

use midships_client_kubernetes::inventory::Inventory;
use midships_engine::step::Seen;
use {midships_client_kubernetes as kubernetes, midships_client_redis as redis};

/// What can be asked.
#[derive(Clone, Debug, Eq, Ord, PartialEq, PartialOrd)]
pub enum Query {
    /// Of the Kubernetes API.
    Kubernetes(kubernetes::Query),
    /// The StatefulSets, pods and PVCs of the release with this full name.
    Inventory(String),
    /// The zone of each pod of the release with this full name.
    Zones(String),
    /// Of a server.
    Redis {
        /// Its address, `host:port`.
        address: String,
        /// The request, one that reads.
        request: redis::Request,
    },
}

/// What is answered.
#[derive(Clone, Debug)]
pub enum Answer {
    /// By the Kubernetes API.
    Kubernetes(kubernetes::Answer),
    /// To [`Query::Inventory`].
    Inventory(Inventory),
    /// To [`Query::Zones`].
    Zones(kubernetes::inventory::zones::PodZones),
    /// By a server.
    Redis(redis::Answer),
}

impl Query {
    /// A question to a server.
    #[must_use]
    pub fn redis(address: &str, request: redis::Request) -> Self {
        Self::Redis {
            address: address.to_owned(),
            request,
        }
    }
}

/// What a step sees.
pub type Observation = Seen<Query, Answer>;
