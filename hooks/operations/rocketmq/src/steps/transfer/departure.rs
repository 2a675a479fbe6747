//! Deletes a transferred topic's subscription groups and their retry topics from masters.
//!
//! A plain deletion does not last. A consumer connects to every broker in its retry topic's route,
//! and each heartbeat makes the broker recreate the group and the topic. The broker then registers
//! the topic with the name servers again within seconds. The order is therefore:
//!
//! 1. Disable `autoCreateSubscriptionGroup` on the broker.
//! 2. Delete the group and its retry topics, and remove their routes from the name servers.
//! 3. Wait until every consumer has refreshed its routes and disconnected.
//! 4. Enable the setting again.
//!
//! A consumer group that is new to the broker has to wait during that time, for about a minute.

use std::collections::BTreeSet;

use midships_client_rocketmq::Request;
use midships_engine::step::{RequestFailure, Verdict};
use midships_model::rocketmq_topic_transfer::{DeadLetterPolicy, RetryMessagePolicy};
use midships_operations_workloads::verdict::wait;

use super::plan::{TopicTransferPlan, UnreadMessagePolicy};
use super::routes;
use super::topics::{ask_each, confirmed, deletions, retried_by_pop};
use crate::desired::Broker;
use crate::lag;
use crate::metadata::{dead_letter_topic, retry_topic};
use crate::query::Observation;
use crate::steps::condition::Assessment;
use crate::steps::verdicts::{acting, countdown, since};
use crate::view::{BrokerSettings, ObservationReader};
use crate::vocabulary::{Query, set, tell};

/// The broker setting that creates unknown subscription groups on demand. It can be changed at
/// runtime.
pub(crate) const MAKES_GROUPS_SETTING: &str = "autoCreateSubscriptionGroup";

/// A subscription group to delete from some masters.
#[derive(Debug)]
pub(super) struct GroupDeletion<'a> {
    /// The subscription group's name.
    pub(super) group: &'a str,
    /// The affected masters, all on the same side of the transfer.
    pub(super) masters: Vec<&'a Broker>,
    /// The names of the masters from which the group is deleted.
    pub(super) group_leaves: BTreeSet<&'a str>,
    /// The names of the masters from which its retry topics are deleted.
    pub(super) retry_leaves: BTreeSet<&'a str>,
    /// Whether its dead-letter topic is deleted too, which requires
    /// `messages.deadLetters: Discard`.
    pub(super) dead_letters_leave: bool,
}

impl GroupDeletion<'_> {
    /// The topics to delete with the group.
    fn topics(&self, transfer: &TopicTransferPlan) -> Vec<String> {
        let [old, new] = retried_by_pop(self.group, &transfer.topic);
        let mut topics = vec![retry_topic(self.group), old, new];
        if self.dead_letters_leave {
            topics.push(dead_letter_topic(self.group));
        }
        topics
    }
}

/// The queries that `departed` needs.
pub(super) fn queries(
    transfer: &TopicTransferPlan,
    departures: &[GroupDeletion<'_>],
    view: ObservationReader<'_>,
) -> Vec<Query> {
    let mut wanted = Vec::new();
    for departure in departures {
        let masters = || departure.masters.iter().copied();
        for request in [
            Request::BrokerConfiguration,
            Request::SubscriptionGroups,
            Request::TopicConfigurations,
            Request::ConsumerOffsets,
        ] {
            wanted.extend(ask_each(masters(), &request));
        }
        wanted.extend(ask_each(
            masters(),
            &Request::ConsumerConnections {
                group: departure.group.to_owned(),
            },
        ));
        for topic in departure.topics(transfer) {
            wanted.extend(routes::queries(transfer, &topic));
            let there = masters().filter(|master| {
                view.topic_configurations(&master.address)
                    .is_ok_and(|topics| topics.contains_key(&topic))
            });
            wanted.extend(ask_each(
                there,
                &Request::TopicStatistics {
                    topic: topic.clone(),
                },
            ));
        }
    }
    wanted
}

/// Whether a master has another topic that a group consumes.
pub(super) fn is_used_elsewhere(
    transfer: &TopicTransferPlan,
    group: &str,
    master: &Broker,
    view: ObservationReader<'_>,
) -> Result<bool, RequestFailure> {
    let topics = view.topic_configurations(&master.address)?;
    let mut own = vec![
        transfer.topic.clone(),
        retry_topic(group),
        dead_letter_topic(group),
    ];
    own.extend(retried_by_pop(group, &transfer.topic));
    let is_other = |topic: &String| !own.contains(topic) && topics.contains_key(topic);
    let offsets = view.consumer_offsets(&master.address)?;
    if let Some(consumed) = offsets.groups.get(group)
        && consumed.keys().any(is_other)
    {
        return Ok(true);
    }
    let connections = view.consumer_connections(&master.address, group)?;
    Ok(connections.is_some_and(|found| found.subscriptions.keys().any(is_other)))
}

/// Deletes the groups that no other topic uses, once their retry messages are consumed.
pub(super) fn departed(
    transfer: &TopicTransferPlan,
    departures: &[GroupDeletion<'_>],
    seen: &Observation,
) -> Assessment {
    let view = ObservationReader::new(seen);
    let mut removed = Vec::new();
    let mut listed = Vec::new();
    let mut left: Vec<&Broker> = Vec::new();
    for departure in departures {
        let mut used = false;
        for master in &departure.masters {
            used |= is_used_elsewhere(transfer, departure.group, master, view)?;
        }
        if used {
            continue;
        }
        left.extend(&departure.masters);
        for topic in departure.topics(transfer) {
            let leaves = |master: &&&Broker| departure.retry_leaves.contains(&*master.name);
            let masters: Vec<&Broker> = departure.masters.iter().filter(leaves).copied().collect();
            if let Some(why) = undelivered(transfer, departure, &topic, &masters, view)? {
                return Ok(wait(why));
            }
            for master in &masters {
                let topics = view.topic_configurations(&master.address)?;
                if topics.contains_key(&topic) {
                    removed.extend(deletions(transfer, master, &topic, view));
                }
            }
            listed.extend(routes::unlisted(transfer, &topic, &masters, view)?);
        }
        for master in &departure.masters {
            let groups = view.subscription_groups(&master.address)?;
            if departure.group_leaves.contains(&*master.name)
                && groups.contains_key(departure.group)
            {
                let request = Request::DeleteSubscriptionGroup {
                    group: departure.group.to_owned(),
                    with_offsets: true,
                };
                removed.push(tell(master, request));
            }
        }
    }
    let mut making = Vec::new();
    let mut held = Vec::new();
    left.sort_by(|one, other| one.name.cmp(&other.name));
    left.dedup();
    for master in left {
        if transfer.makes_groups.contains(&master.name) {
            let makes = makes_groups(&view.settings(&master.address)?);
            let (brokers, value) = if makes {
                (&mut making, "false")
            } else {
                (&mut held, "true")
            };
            brokers.push(set(&master.address, MAKES_GROUPS_SETTING, value));
        }
    }
    if !removed.is_empty() {
        if !making.is_empty() {
            return Ok(acting(
                making,
                "brokers need `autoCreateSubscriptionGroup` disabled while groups are deleted",
            ));
        }
        return Ok(confirmed(
            removed,
            "subscription groups and their retry topics need to be deleted",
            seen,
        ));
    }
    if !listed.is_empty() {
        return Ok(acting(
            listed,
            "commands remove the routes of deleted retry topics",
        ));
    }
    if held.is_empty() {
        return Ok(Verdict::Done);
    }
    let (passed, begun) = since(&seen.memory, "gone", seen.now);
    let needed = transfer.leave_seconds();
    if passed >= needed {
        return Ok(acting(
            held,
            "brokers need `autoCreateSubscriptionGroup` enabled again",
        ));
    }
    Ok(countdown(
        "consumers are disconnecting from brokers that no longer have the topic",
        (passed, needed),
        "gone",
        begun,
    ))
}

/// Whether a broker creates unknown subscription groups on demand.
pub(crate) fn makes_groups(settings: &BrokerSettings<'_>) -> bool {
    let found = settings.properties.get(MAKES_GROUPS_SETTING);
    found.is_some_and(|value| value == "true")
}

/// Describes the unread messages that block the deletion of a retry topic. Messages that the user
/// has chosen to discard do not block it.
fn undelivered(
    transfer: &TopicTransferPlan,
    departure: &GroupDeletion<'_>,
    topic: &str,
    masters: &[&Broker],
    view: ObservationReader<'_>,
) -> Result<Option<String>, RequestFailure> {
    if transfer.messages.retry == RetryMessagePolicy::Discard
        || topic == dead_letter_topic(departure.group)
    {
        return Ok(None);
    }
    for master in masters {
        let Some(found) = view.topic_configurations(&master.address)?.get(topic) else {
            continue;
        };
        if transfer.unread == UnreadMessagePolicy::Discard
            && view
                .consumer_connections(&master.address, departure.group)?
                .is_none()
        {
            continue;
        }
        let version = view.settings(&master.address)?.version;
        let behind = lag::behind(master, found, departure.group, version, view)?;
        let count: i64 = behind.iter().map(|(_, count)| count).sum();
        if count > 0 {
            return Ok(Some(format!(
                "{count} retry messages of group {} are unread on {}",
                departure.group, master.name
            )));
        }
    }
    Ok(None)
}

pub(super) fn departures_from_source(transfer: &TopicTransferPlan) -> Vec<GroupDeletion<'_>> {
    let groups = transfer.groups.iter();
    groups
        .map(|group| GroupDeletion {
            group: group.name(),
            masters: transfer.source.iter().collect(),
            group_leaves: transfer
                .source
                .iter()
                .map(|master| master.name.as_str())
                .collect(),
            retry_leaves: transfer
                .source
                .iter()
                .map(|master| master.name.as_str())
                .collect(),
            dead_letters_leave: transfer.messages.dead_letters == DeadLetterPolicy::Discard,
        })
        .collect()
}

pub(super) fn departures_from_target(transfer: &TopicTransferPlan) -> Vec<GroupDeletion<'_>> {
    let groups = transfer.groups.iter();
    groups
        .map(|group| GroupDeletion {
            group: group.name(),
            masters: transfer
                .target
                .iter()
                .filter(|master| {
                    group.new_at.contains(&master.name) || group.retry_new_at.contains(&master.name)
                })
                .collect(),
            group_leaves: group.new_at.iter().map(String::as_str).collect(),
            retry_leaves: group.retry_new_at.iter().map(String::as_str).collect(),
            dead_letters_leave: false,
        })
        .collect()
}
