//! The queries and commands for a topic and its order entry that several parts of a transfer share.

use midships_client_rocketmq::{Request, TopicConfiguration};
use midships_engine::step::{Unanswered, Verdict};
use midships_model::rocketmq::ORDER_CONFIGURATION;
use midships_operations_workloads::verdict::wait_with;

use super::plan::{MovedEntry, Transfer};
use crate::desired::Broker;
use crate::metadata::retry_topic;
use crate::query::Observation;
use crate::steps::key_values::{order_queries, putting};
use crate::steps::verdicts::acting;
use crate::view::View;
use crate::vocabulary::{Command, Query, tell};

/// The masters that have a topic, with what it is like there.
pub(super) fn having<'a, 'b>(
    topic: &str,
    masters: impl IntoIterator<Item = &'b Broker>,
    view: View<'a>,
) -> Result<Vec<(&'b Broker, &'a TopicConfiguration)>, Unanswered> {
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

/// Commands that nothing brings back: one look may be older than the last change, so that two have to say the same.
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

pub(super) fn deletion(master: &Broker, topic: &str) -> Command {
    tell(
        master,
        Request::DeleteTopic {
            topic: topic.to_owned(),
        },
    )
}

pub(super) fn entry_queries(transfer: &Transfer) -> Vec<Query> {
    match &transfer.entry {
        Some(_) => order_queries(&transfer.name_servers),
        None => Vec::new(),
    }
}

/// The commands that set the topic's entry of the order configuration on every name server.
pub(super) fn entry_commands(
    transfer: &Transfer,
    wanted: impl Fn(&MovedEntry) -> &String,
    view: View<'_>,
) -> Result<Vec<Command>, Unanswered> {
    let mut commands = Vec::new();
    let Some(entry) = &transfer.entry else {
        return Ok(commands);
    };
    let wanted = wanted(entry);
    for server in &transfer.name_servers {
        let held = view.key_values(server, ORDER_CONFIGURATION)?;
        if held.get(&transfer.topic) != Some(wanted) {
            commands.push(putting(
                server,
                ORDER_CONFIGURATION,
                &transfer.topic,
                wanted,
            ));
        }
    }
    Ok(commands)
}

/// The names of the topics in which a group finds messages of a topic that are tried again: those of POP belong to the topic.
pub(super) fn retried_by_pop(group: &str, topic: &str) -> [String; 2] {
    let own = retry_topic(group);
    [format!("{own}_{topic}"), format!("{own}+{topic}")]
}
