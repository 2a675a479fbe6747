//! The queries of an observation, and their responses.

use midships_client_kubernetes::inventory::ReleaseInventory;
use midships_engine::step::Responses;
use {midships_client_kubernetes as kubernetes, midships_client_rocketmq as rocketmq};

/// A read-only request of a step or an operation.
#[derive(Clone, Debug, Eq, PartialEq, Ord, PartialOrd)]
pub enum Query {
    /// A query to the Kubernetes API.
    Kubernetes(kubernetes::Query),
    /// The inventory of the release with this full name.
    Inventory(String),
    /// The users of the broker at this address.
    Accounts(String),
    /// The offset of a queue's next message, even if the broker does not have the topic.
    QueueEnd {
        /// The broker's address, `host:port`.
        address: String,
        /// The topic.
        topic: String,
        /// The queue's ID.
        queue: u32,
    },
    /// A query to a broker, a name server or a controller.
    Rocketmq {
        /// Its address, `host:port`.
        address: String,
        /// The request, which must not change anything.
        request: rocketmq::Request,
    },
}

/// The response to a `Query`.
#[derive(Clone, Debug)]
pub enum Answer {
    /// A response from the Kubernetes API.
    Kubernetes(kubernetes::Answer),
    /// The inventory of a release.
    Inventory(ReleaseInventory),
    /// The offset of a queue's next message.
    QueueEnd(u64),
    /// The users of a broker.
    Accounts(crate::accounts::AccountTable),
    /// A response from a broker, a name server or a controller.
    Rocketmq(rocketmq::Answer),
}

impl Query {
    /// Creates a query to the RocketMQ server at `address`.
    #[must_use]
    pub fn rocketmq(address: &str, request: rocketmq::Request) -> Self {
        Self::Rocketmq {
            address: address.to_owned(),
            request,
        }
    }

    /// The name of the queried object, for messages.
    #[must_use]
    pub fn object(&self) -> String {
        match self {
            Self::Kubernetes(query) => format!("Kubernetes API ({query:?})"),
            Self::Inventory(cluster) => format!("Kubernetes API (objects of {cluster})"),
            Self::Accounts(address)
            | Self::QueueEnd { address, .. }
            | Self::Rocketmq { address, .. } => address.clone(),
        }
    }
}

pub(crate) type Observation = Responses<Query, Answer>;
