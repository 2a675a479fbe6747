//! The queries and commands for a topic and its order entry that several parts of a transfer share.

use std::collections::BTreeSet;

use midships_client_rocketmq::{ProductVersion, Request, TopicConfiguration};
use midships_engine::step::{RequestFailure, Verdict};
use midships_model::rocketmq::ORDER_CONFIGURATION;
use midships_operations_workloads::verdict::wait_with;

use super::plan::{OrderEntryStages, TopicTransferPlan};
use crate::desired::Broker;
use crate::metadata::retry_topic;
use crate::query::Observation;
use crate::steps::key_values::{order_queries, put_command};
use crate::steps::verdicts::acting;
use crate::view::ObservationReader;
use crate::vocabulary::{Command, Query};

/// RocketMQ 5.1.4, the first version whose replicas can delete a topic safely. Older ones reject
/// the deletion, or also delete the queues of topics whose settings have not reached them yet.
const REPLICAS_DELETE: ProductVersion = ProductVersion(441);

/// The masters that have a topic, each with its configuration there.
pub(super) fn masters_with_topic<'a, 'b>(
    topic: &str,
    masters: impl IntoIterator<Item = &'b Broker>,
    view: ObservationReader<'a>,
) -> Result<Vec<(&'b Broker, &'a TopicConfiguration)>, RequestFailure> {
    let mut found = Vec::new();
    for master in masters {
        if let Some(topic) = view.topic_configurations(&master.address)?.get(topic) {
            found.push((master, topic));
        }
    }
    Ok(found)
}

pub(super) fn ask_each<'a>(
    masters: impl IntoIterator<Item = &'a Broker>,
    request: &Request,
) -> impl Iterator<Item = Query> {
    masters
        .into_iter()
        .map(|master| Query::rocketmq(&master.address, request.clone()))
}

/// Runs irreversible commands only when two consecutive observations call for them, because a
/// single one may be stale.
pub(super) fn confirmed(
    commands: Vec<Command>,
    what: &str,
    seen: &Observation,
) -> Verdict<Command> {
    const EMPTY: &str = "empty";
    if seen.memory.contains_key(EMPTY) {
        return acting(commands, what);
    }
    let mut memory = seen.memory.clone();
    memory.insert(EMPTY.to_owned(), 1);
    let why = format!("{what}; confirming that they are drained");
    wait_with(why, memory)
}

/// The addresses of a master's replicas, as far as the name servers have listed them in this observation.
pub(crate) fn replicas<'a>(
    name_servers: &[String],
    master: &Broker,
    view: ObservationReader<'a>,
) -> BTreeSet<&'a String> {
    let servers = name_servers.iter();
    let groups = servers.filter_map(|it| view.cluster_info(it).ok()?.brokers.get(&master.name));
    let members = groups.flat_map(|group| &group.addresses);
    members
        .filter_map(|(id, address)| (*id != 0).then_some(address))
        .collect()
}

/// The queries that [`deletions`] needs.
pub(super) fn replica_queries(
    transfer: &TopicTransferPlan,
    masters: &[Broker],
    view: ObservationReader<'_>,
) -> Vec<Query> {
    let addresses = masters
        .iter()
        .flat_map(|it| replicas(&transfer.name_servers, it, view));
    addresses
        .map(|address| Query::rocketmq(address, Request::BrokerConfiguration))
        .collect()
}

/// Deletes a topic from a group's master and replicas. A replica would otherwise keep its queues,
/// and serve their messages if the topic is created again.
///
/// The master is last, so that a later attempt still finds the topic there if the deletion is
/// interrupted. A replica that does not respond, or is too old, is left to the `doctor` and
/// `reconcile` commands.
pub(super) fn deletions(
    transfer: &TopicTransferPlan,
    master: &Broker,
    topic: &str,
    view: ObservationReader<'_>,
) -> Vec<Command> {
    let accepts = |address: &&String| {
        view.settings(address).is_ok_and(|settings| {
            settings.version >= REPLICAS_DELETE
                && settings.id() != Some(0)
                && settings.properties.get("brokerName") == Some(&master.name)
        })
    };
    let replicas = replicas(&transfer.name_servers, master, view)
        .into_iter()
        .filter(accepts);
    let topic = topic.to_owned();
    let request = Request::DeleteTopic { topic };
    replicas
        .chain([&master.address])
        .map(|address| Command::rocketmq(address, request.clone()))
        .collect()
}

pub(super) fn entry_queries(transfer: &TopicTransferPlan) -> Vec<Query> {
    match &transfer.entry {
        Some(_) => order_queries(&transfer.name_servers),
        None => Vec::new(),
    }
}

/// The commands that set the topic's entry of the order configuration on every name server.
pub(super) fn entry_commands(
    transfer: &TopicTransferPlan,
    wanted: impl Fn(&OrderEntryStages) -> &String,
    view: ObservationReader<'_>,
) -> Result<Vec<Command>, RequestFailure> {
    let mut commands = Vec::new();
    let Some(entry) = &transfer.entry else {
        return Ok(commands);
    };
    let wanted = wanted(entry);
    for server in &transfer.name_servers {
        let held = view.key_values(server, ORDER_CONFIGURATION)?;
        if held.get(&transfer.topic) != Some(wanted) {
            commands.push(put_command(
                server,
                ORDER_CONFIGURATION,
                &transfer.topic,
                wanted,
            ));
        }
    }
    Ok(commands)
}

/// The two possible names of a group's POP retry topic for `topic`.
pub(super) fn retried_by_pop(group: &str, topic: &str) -> [String; 2] {
    let own = retry_topic(group);
    [format!("{own}_{topic}"), format!("{own}+{topic}")]
}
