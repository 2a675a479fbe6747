//! A topic's routes on the name servers: removes the brokers that no longer have it, and keeps the
//! others listed.
//!
//! The request to delete a route applies to all groups of a cluster, and before 4.9.4 to all
//! clusters. The brokers that keep the topic therefore register it again in the same batch of
//! commands.

use std::collections::{BTreeMap, BTreeSet};

use midships_client_rocketmq::{Request, TopicConfiguration};
use midships_engine::step::{RequestFailure, Verdict};
use midships_operations_workloads::verdict::wait;

use super::plan::TopicTransferPlan;
use super::topics::ask_each;
use crate::desired::Broker;
use crate::view::ObservationReader;
use crate::vocabulary::{Command, Query, tell};

/// The queries for a topic's route on every name server.
pub(super) fn route_queries(
    transfer: &TopicTransferPlan,
    topic: &str,
) -> impl Iterator<Item = Query> {
    let request = Request::TopicRoute {
        topic: topic.to_owned(),
    };
    let servers = transfer.name_servers.iter();
    servers.map(move |server| Query::rocketmq(server, request.clone()))
}

/// The queries that `unlisted` needs.
pub(super) fn queries(transfer: &TopicTransferPlan, topic: &str) -> Vec<Query> {
    let servers = transfer.name_servers.iter();
    let lists = servers.map(|server| Query::rocketmq(server, Request::ClusterInfo));
    route_queries(transfer, topic)
        .chain(lists)
        .chain(ask_each(
            transfer.all_masters(),
            &Request::TopicConfigurations,
        ))
        .collect()
}

/// The request that makes a broker register a topic again, with this permission. The topic's
/// attributes are unchanged.
pub(super) fn announcement(topic: &TopicConfiguration, permission: u32) -> Request {
    Request::PutTopic {
        configuration: TopicConfiguration {
            permission,
            ..topic.clone()
        }
        .with_attributes(BTreeMap::new()),
        without_attributes: BTreeSet::new(),
    }
}

/// Waits until every name server lists the topic as writable on these masters if `open`, or as not
/// writable otherwise.
pub(super) fn awaited(
    transfer: &TopicTransferPlan,
    masters: &[Broker],
    open: bool,
    view: ObservationReader<'_>,
) -> Result<Option<Verdict<Command>>, RequestFailure> {
    for server in &transfer.name_servers {
        let route = view.topic_route(server, &transfer.topic)?;
        for master in masters {
            let listed = route.and_then(|route| route.queues.get(&master.name));
            let is_open =
                listed.is_some_and(|range| range.permission & TopicConfiguration::WRITE != 0);
            if is_open != open {
                let state = if open { "writable" } else { "read-only" };
                return Ok(Some(wait(format!(
                    "name server {server} does not yet list {} as {state} for the topic",
                    master.name
                ))));
            }
        }
    }
    Ok(None)
}

/// The commands that remove the `leaving` masters from a topic's route on every name server, and
/// keep all other masters with the topic in it.
pub(super) fn unlisted(
    transfer: &TopicTransferPlan,
    topic: &str,
    leaving: &[&Broker],
    view: ObservationReader<'_>,
) -> Result<Vec<Command>, RequestFailure> {
    let leaves = |name: &str| leaving.iter().any(|master| master.name == name);
    let mut keepers = Vec::new();
    for master in transfer.all_masters() {
        if leaves(&master.name) {
            continue;
        }
        match view.topic_configurations(&master.address) {
            Ok(topics) => keepers.extend(topics.get(topic).map(|topic| (master, topic))),
            // An uninvolved master that is down registers its topics when it returns.
            Err(_) if transfer.others.contains(master) => {}
            Err(unanswered) => return Err(unanswered),
        }
    }
    let mut commands = Vec::new();
    let mut lacking = BTreeSet::new();
    for server in &transfer.name_servers {
        let known = view.cluster_info(server)?;
        let route = view.topic_route(server, topic)?;
        let listed = |name: &str| route.is_some_and(|route| route.queues.contains_key(name));
        let clusters: BTreeSet<&str> = leaving
            .iter()
            .filter(|master| listed(&master.name))
            .map(|master| master.cluster.as_str())
            .collect();
        let keepers = keepers.iter().filter(|(master, _)| {
            known.brokers.contains_key(&master.name)
                && (!clusters.is_empty() || !listed(&master.name))
        });
        lacking.extend(keepers.map(|(master, _)| &master.name));
        commands.extend(clusters.into_iter().map(|cluster| Command::Rocketmq {
            address: server.clone(),
            request: Request::ForgetTopic {
                topic: topic.to_owned(),
                cluster: cluster.to_owned(),
            },
        }));
    }
    let again = keepers
        .iter()
        .filter(|(master, _)| lacking.contains(&master.name));
    commands
        .extend(again.map(|(master, topic)| tell(master, announcement(topic, topic.permission))));
    Ok(commands)
}
