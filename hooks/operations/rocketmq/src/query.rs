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

    /// Asks for the offset of a queue's next message, even if the broker does not have the topic.
    ///
    /// The released enums cannot gain a variant, so this is encoded as a consumer offset query with
    /// an empty group name.
    pub(crate) fn queue_end(address: &str, topic: &str, queue: u32) -> Self {
        let (group, topic) = (String::new(), topic.to_owned());
        Self::rocketmq(
            address,
            rocketmq::Request::ConsumerOffset {
                group,
                topic,
                queue,
            },
        )
    }

    /// The topic and the queue, if this asks for the offset of that queue's next message. The response is a `Reply::Offset`.
    #[must_use]
    pub fn as_queue_end(&self) -> Option<(&str, u32)> {
        match self {
            Self::Rocketmq {
                request:
                    rocketmq::Request::ConsumerOffset {
                        group,
                        topic,
                        queue,
                    },
                ..
            } if group.is_empty() => Some((topic, *queue)),
            _ => None,
        }
    }

    /// The name of the queried object, for messages.
    #[must_use]
    pub fn object(&self) -> String {
        match self {
            Self::Kubernetes(query) => format!("Kubernetes API ({query:?})"),
            Self::Inventory(cluster) => format!("Kubernetes API (objects of {cluster})"),
            Self::Accounts(address) | Self::Rocketmq { address, .. } => address.clone(),
        }
    }
}

pub(crate) type Observation = Responses<Query, Answer>;
