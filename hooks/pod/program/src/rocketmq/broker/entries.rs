//! Lists what a broker has beside its messages.

use std::hash::{DefaultHasher, Hash, Hasher};

use midships_client_rocketmq::fastjson::{self, Value};
use midships_client_rocketmq::system::{is_system_group, is_system_topic, is_temporary};
use midships_client_rocketmq::{ProductVersion, Reply, Request};
use midships_pod_decisions::rocketmq::metadata::{Entries, Kind};

use crate::environment::variable;
use crate::outcome::Result;
use crate::rocketmq::calls::{body, call, unexpected};

const REQUEST_MODES: i32 = 402;

fn digest(value: Value) -> u64 {
    let mut hasher = DefaultHasher::new();
    value.sorted().to_standard().hash(&mut hasher);
    hasher.finish()
}

/// Whether each broker creates this topic itself, or needs it only for a moment.
pub(super) fn is_builtin_topic(topic: &str) -> bool {
    is_temporary(topic)
        || is_system_topic(topic, |name| {
            [variable("BROKER"), variable("CLUSTER")]
                .iter()
                .any(|it| it == name)
        })
}

/// A broker's topics and groups.
pub(super) async fn tables(address: &str) -> Result<(ProductVersion, Entries)> {
    let answer = call(address, &Request::TopicConfigurations).await?;
    let (Reply::TopicConfigurations(topics), Reply::SubscriptionGroups(groups)) = (
        answer.reply,
        call(address, &Request::SubscriptionGroups).await?.reply,
    ) else {
        return unexpected(address);
    };
    let topics = topics
        .topics
        .into_iter()
        .map(|(name, it)| ((Kind::Topic, name), digest(it.to_value())));
    let groups = groups
        .groups
        .into_iter()
        .map(|(name, it)| ((Kind::Group, name), digest(it.to_value())));
    let is_own = |(kind, name): &(Kind, String)| match kind {
        Kind::Topic => is_builtin_topic(name),
        _ => is_temporary(name) || is_system_group(name),
    };
    let mut entries: Entries = topics
        .chain(groups)
        .filter(|(entry, _)| !is_own(entry))
        .collect();
    if Request::ReplicationStatus.is_known_by(answer.version) {
        let modes = fastjson::parse(&body(address, REQUEST_MODES, "").await?)?;
        entries.insert(
            (Kind::Group, "modes for pop consumption".to_owned()),
            digest(modes),
        );
    }
    Ok((answer.version, entries))
}

/// The same, with the groups and topics that have offsets.
pub(super) async fn with_offsets(address: &str) -> Result<Entries> {
    let Reply::ConsumerOffsets(offsets) = call(address, &Request::ConsumerOffsets).await?.reply
    else {
        return unexpected(address);
    };
    let names = offsets
        .groups
        .iter()
        .flat_map(|(group, topics)| topics.keys().map(move |topic| format!("{topic}@{group}")));
    let mut entries = tables(address).await?.1;
    entries.extend(
        names
            .filter(|name| !is_temporary(name))
            .map(|name| ((Kind::Offsets, name), 0)),
    );
    Ok(entries)
}

pub(super) fn describe((kind, name): &(Kind, String)) -> String {
    let kind = match kind {
        Kind::Topic => "topic",
        Kind::Group => "group",
        Kind::Offsets => "the offsets of",
        Kind::Account => "account",
    };
    format!("{kind} {name}")
}
