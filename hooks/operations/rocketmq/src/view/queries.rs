//! Builds the queries whose responses a `View` reads.

use std::collections::BTreeSet;

use midships_client_kubernetes as kubernetes;
use midships_client_rocketmq::{self as rocketmq, ProductVersion, Request};

use crate::desired::Broker;
use crate::query::Query;

/// The query for the pods of a cluster.
#[must_use]
pub(crate) fn ask_pods(cluster: &str) -> Query {
    Query::Kubernetes(kubernetes::Query::Pods {
        cluster: cluster.to_owned(),
    })
}

/// The query for the inventory of a cluster.
#[must_use]
pub(crate) fn ask_inventory(cluster: &str) -> Query {
    Query::Inventory(cluster.to_owned())
}

/// The query for the StatefulSets of a cluster.
#[must_use]
pub(crate) fn ask_stateful_sets(cluster: &str) -> Query {
    Query::Kubernetes(kubernetes::Query::StatefulSets {
        cluster: cluster.to_owned(),
    })
}

/// The query for the PVCs of a cluster.
#[must_use]
pub(crate) fn ask_claims(cluster: &str) -> Query {
    Query::Kubernetes(kubernetes::Query::Claims {
        cluster: cluster.to_owned(),
    })
}

/// The queries for a group's record on each controller. Only the leader returns it.
pub fn ask_elections(controllers: &[String], group: &str) -> impl Iterator<Item = Query> {
    controllers
        .iter()
        .map(move |controller| ask_election(controller, group))
}

pub(super) fn ask_election(controller: &str, group: &str) -> Query {
    let groups = BTreeSet::from([group.to_owned()]);
    Query::rocketmq(controller, Request::Elections { groups })
}

/// The query for a broker's settings.
#[must_use]
pub fn settings_query(broker: &Broker) -> Query {
    Query::rocketmq(&broker.address, Request::BrokerConfiguration)
}

/// The cheapest request for a broker's commit log end. The runtime information has it in every
/// version, but since 5.0 computing that scans all 1.2 million timer wheel slots
/// (`TimerWheel.getAllNum`).
pub(super) fn log_end_request(version: ProductVersion) -> Request {
    if Request::ReplicationStatus.is_known_by(version) {
        Request::ReplicationStatus
    } else {
        Request::RuntimeInformation
    }
}

/// The query for a ConfigMap.
#[must_use]
pub(crate) fn ask_config_map(name: &str) -> Query {
    Query::Kubernetes(kubernetes::Query::ConfigMap {
        name: name.to_owned(),
    })
}

/// The queries that the view needs about a name server's brokers and topics.
#[must_use]
pub(crate) fn ask_name_server(address: &str) -> [Query; 2] {
    [
        Query::rocketmq(address, rocketmq::Request::ClusterInfo),
        Query::rocketmq(address, rocketmq::Request::TopicList),
    ]
}
