//! The pods to restart, as plans store them. The `guard` module checks that each is safe to evict.

use std::collections::BTreeSet;

use midships_client_rocketmq::Request;
use serde::{Deserialize, Serialize};

use crate::desired::Broker;
use crate::query::Query;

/// A name server to restart, with the context that its step needs.
#[derive(Clone, Debug, Eq, PartialEq, Serialize, Deserialize)]
pub struct NameServerRestart {
    /// The cluster: the release's full name.
    pub cluster: String,
    /// The name of the name server's pod.
    pub pod: String,
    /// The name of the StatefulSet that owns the pod.
    pub stateful_set: String,
    /// The name server's address, as `host:port`.
    pub address: String,
    /// The addresses of the other name servers.
    pub others: Vec<String>,
    /// The brokers that it must list after the restart.
    pub brokers: Vec<Broker>,
    /// The namespaces of key-value configuration that it has to hold.
    pub key_value_namespaces: Vec<String>,
    /// Whether its data is lost with its pod, and must be copied back from the other name servers.
    pub ephemeral: bool,
}

/// A pod whose server did not respond when the plan was created.
#[derive(Clone, Debug, Eq, PartialEq, Serialize, Deserialize)]
pub struct UnresponsivePod {
    /// The cluster: the release's full name.
    pub cluster: String,
    /// The pod's name.
    pub pod: String,
    /// The name of the StatefulSet that owns the pod.
    pub stateful_set: String,
    /// The address of the server in it.
    pub address: String,
    /// The kind of server in the pod.
    pub server: ServerKind,
}

/// The kind of a RocketMQ server.
#[derive(Clone, Copy, Debug, Eq, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum ServerKind {
    /// A name server, which gives clients their routes.
    NameServer,
    /// A broker, which stores messages.
    Broker,
    /// A controller, which elects the masters of broker groups.
    Controller,
}

impl UnresponsivePod {
    /// A probe query that the server responds to if it is serving.
    #[must_use]
    pub(crate) fn query(&self) -> Query {
        let request = match self.server {
            ServerKind::NameServer => Request::ClusterInfo,
            ServerKind::Broker => Request::BrokerConfiguration,
            // Followers respond too. The group name is a placeholder that no controller knows.
            ServerKind::Controller => Request::Elections {
                groups: BTreeSet::from([self.cluster.clone()]),
            },
        };
        Query::rocketmq(&self.address, request)
    }
}
