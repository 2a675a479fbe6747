//! The pods that the guard clears for a restart, as plans store them.

use std::collections::BTreeSet;

use midships_client_rocketmq::Request;
use serde::{Deserialize, Serialize};

use crate::desired::Broker;
use crate::query::Query;

/// A name server whose pod is renewed.
#[derive(Clone, Debug, Eq, PartialEq, Serialize, Deserialize)]
pub struct NameServerRenewal {
    /// The cluster: the release's full name.
    pub cluster: String,
    /// Its pod.
    pub pod: String,
    /// Its StatefulSet.
    pub stateful_set: String,
    /// Its address.
    pub address: String,
    /// The addresses of the other name servers.
    pub others: Vec<String>,
    /// The brokers that it has to list in the end.
    pub brokers: Vec<Broker>,
    /// The namespaces of key-value configuration that it has to hold.
    pub key_value_namespaces: Vec<String>,
    /// Whether what it holds goes with its pod, so that it has to get it again from the others.
    pub ephemeral: bool,
}

/// A pod whose server did not answer when the plan was made.
#[derive(Clone, Debug, Eq, PartialEq, Serialize, Deserialize)]
pub struct Silent {
    /// The cluster: the release's full name.
    pub cluster: String,
    /// The pod.
    pub pod: String,
    /// Its StatefulSet.
    pub stateful_set: String,
    /// The address of the server in it.
    pub address: String,
    /// What that is.
    pub server: Server,
}

/// What a server is.
#[derive(Clone, Copy, Debug, Eq, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Server {
    /// A name server.
    NameServer,
    /// A broker.
    Broker,
    /// A controller.
    Controller,
}

impl Silent {
    /// The question that its server would answer if it served.
    #[must_use]
    pub fn query(&self) -> Query {
        let request = match self.server {
            Server::NameServer => Request::ClusterInfo,
            Server::Broker => Request::BrokerConfiguration,
            // One that does not lead answers, too, and none knows this group.
            Server::Controller => Request::Elections {
                groups: BTreeSet::from([self.cluster.clone()]),
            },
        };
        Query::rocketmq(&self.address, request)
    }
}
