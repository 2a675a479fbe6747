//! Chooses the retry topics that a group's consumers read.
//!
//! Push consumers read `%RETRY%GROUP`. Pop and gRPC consumers read one retry topic per topic, which has two spellings:
//! `%RETRY%GROUP_TOPIC`, and `%RETRY%GROUP+TOPIC` with `enableRetryTopicV2`. Brokers accept no message from a client for the second.

use std::str::FromStr;

use midships_answers::{Problem, printable};
use midships_client_rocketmq::system::RETRY_PREFIX;
use midships_client_rocketmq::{Reply, Request};
use midships_questions_rocketmq::masters::Master;
use serde::{Deserialize, Serialize};

use super::survey::POP_SERVICE;

/// How a group's consumers receive messages, which decides the retry topic that they read.
#[derive(Clone, Copy, Debug, Deserialize, Eq, PartialEq, Serialize)]
#[serde(rename_all = "camelCase")]
pub enum ConsumerType {
    /// The push consumers of the remoting clients, which read one retry topic per group.
    Push,
    /// Pop and gRPC consumers, which read one retry topic per group and topic.
    Pop,
}

impl FromStr for ConsumerType {
    type Err = &'static str;

    fn from_str(text: &str) -> Result<Self, Self::Err> {
        match text {
            "push" => Ok(Self::Push),
            "pop" => Ok(Self::Pop),
            _ => Err("expected `push` or `pop`"),
        }
    }
}

pub(super) fn push_topic(group: &str) -> String {
    format!("{RETRY_PREFIX}{group}")
}

/// Returns the pop retry topic for a group and a topic. Brokers also interpret this name as the
/// push retry topic of a group named `GROUP_TOPIC`.
pub(super) fn pop_topic(group: &str, topic: &str) -> String {
    format!("{RETRY_PREFIX}{group}_{topic}")
}

/// Whether a broker has the retry topic `%RETRY%GROUP+TOPIC`, which proves that the group has had
/// pop consumers.
pub(super) fn has_newer_pop_topic(master: &Master<'_>, group: &str, topic: &str) -> bool {
    master
        .topics
        .contains_key(&format!("{RETRY_PREFIX}{group}+{topic}"))
}

/// Returns the pop retry topics on a broker to which a group's dead letters go when its consumer
/// type is unknown.
pub(super) async fn pop_topics(master: &Master<'_>, group: &str) -> Result<Vec<String>, Problem> {
    let groups = master.groups().await?;
    let is_popped = |topic: &&String| {
        // A resend temporarily creates a disabled consumer group of this name. If one exists, an
        // unfinished resend has left it behind, so it is not a real group.
        let is_foreign = groups
            .get(&format!("{group}_{topic}"))
            .is_some_and(|other| other.consume_enabled);
        has_newer_pop_topic(master, group, topic)
            || (master.topics.contains_key(&pop_topic(group, topic)) && !is_foreign)
    };
    let popped = master.topics.keys().filter(is_popped);
    Ok(popped.map(|topic| pop_topic(group, topic)).collect())
}

/// Whether a connected consumer subscribes to the group's own retry topic. Brokers do not see the consumers behind a proxy.
pub(super) async fn has_push_consumer(
    masters: &[Master<'_>],
    group: &str,
) -> Result<bool, Problem> {
    for master in masters {
        let group = group.to_owned();
        let topic = push_topic(&group);
        if let Reply::ConsumerConnections(Some(members)) =
            master.call(Request::ConsumerConnections { group }).await?
            && !members.clients.is_empty()
            && members.subscriptions.contains_key(&topic)
        {
            return Ok(true);
        }
    }
    Ok(false)
}

/// Returns a problem if the broker's settings keep pop consumers from reading `%RETRY%GROUP_TOPIC`,
/// the only pop retry topic to which a client can send.
pub(super) async fn pop_obstacle(master: &Master<'_>) -> Result<Option<Problem>, Problem> {
    const READS_OLDER: &str = "retrieveMessageFromPopRetryTopicV1";
    let settings = master.configuration().await?;
    let is = |name: &str, value: &str| settings.get(name).is_some_and(|given| given == value);
    let is_unread =
        is(READS_OLDER, "false") && (is("enableRetryTopicV2", "true") || is(POP_SERVICE, "true"));
    Ok(is_unread.then(|| {
        Problem::new(
            &master.name,
            format!("has {READS_OLDER}=false, so pop consumers would not receive a resent message"),
        )
    }))
}

/// The advice that is shown when a broker setting keeps pop consumers from reading resent messages.
/// See [`pop_obstacle`].
pub(super) const POP_REMEDY: &str = "set it to true in brokers.configuration, upgrade and resend again; if the group has push consumers, pass --consumer-type push";

/// Returns the preview text that explains which retry topics receive the messages.
pub(super) fn explanation(group: &str, consumers: Option<ConsumerType>) -> String {
    let (push, pop) = (
        printable(push_topic(group)),
        printable(pop_topic(group, "TOPIC")),
    );
    match consumers {
        Some(ConsumerType::Push) => format!(
            "Only push consumers read {push}. For pop or gRPC consumers, pass --consumer-type pop.\n"
        ),
        Some(ConsumerType::Pop) => format!(
            "Only pop and gRPC consumers read {pop}. For push consumers, pass --consumer-type push.\n"
        ),
        None => format!(
            "A message goes to {pop} if that is listed for its topic, and otherwise to {push}.\n\
             Only pop and gRPC consumers read the former, and only push consumers the latter. To choose, pass --consumer-type.\n"
        ),
    }
}
