//! The queries of an observation, and their responses.

use midships_client_kubernetes::inventory::Inventory;
use midships_engine::step::Seen;
use {midships_client_kubernetes as kubernetes, midships_client_rocketmq as rocketmq};

/// What can be asked.
#[derive(Clone, Debug, Eq, PartialEq, Ord, PartialOrd)]
pub enum Query {
    /// Of the Kubernetes API.
    Kubernetes(kubernetes::Query),
    /// The inventory of the release with this full name.
    Inventory(String),
    /// Of a broker or a name server.
    Rocketmq {
        /// Its address, `host:port`.
        address: String,
        /// The request, one that reads.
        request: rocketmq::Request,
    },
}

/// What is answered.
#[derive(Clone, Debug)]
pub enum Answer {
    /// By the Kubernetes API.
    Kubernetes(kubernetes::Answer),
    /// The inventory of a release.
    Inventory(Inventory),
    /// By a broker or a name server.
    Rocketmq(rocketmq::Answer),
}

impl Query {
    /// A question to a broker or a name server.
    #[must_use]
    pub fn rocketmq(address: &str, request: rocketmq::Request) -> Self {
        Self::Rocketmq {
            address: address.to_owned(),
            request,
        }
    }

    /// The object that is asked, for people.
    #[must_use]
    pub fn object(&self) -> String {
        match self {
            Self::Kubernetes(query) => format!("Kubernetes API ({query:?})"),
            Self::Inventory(cluster) => format!("Kubernetes API (objects of {cluster})"),
            Self::Rocketmq { address, .. } => address.clone(),
        }
    }
}

pub(crate) type Observation = Seen<Query, Answer>;
