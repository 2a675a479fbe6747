//! Creates and updates declared topics and consumer groups. Nothing is deleted, and no readable queue is taken away.

use std::collections::{BTreeMap, BTreeSet};

use midships_client_rocketmq::{
    ProductVersion, Request, SubscriptionGroup, TopicConfiguration, topic_list,
};
use midships_engine::step::{Limits, RequestFailure};
use midships_model::rocketmq::ORDER_CONFIGURATION;
use midships_model::rocketmq::topics::{
    ConsumerGroup, DEFAULT_QUEUES, MessageType, Permission, Topic,
};
use serde::{Deserialize, Serialize};
use serde_json::Map;

use super::condition::{Assessment, StepBehavior, limits};
use super::key_values;
use super::transfer::CLAIMS;
use super::verdicts::acting;
use crate::desired::{Broker, DeclaredMetadata, without_one_master};
use crate::metadata;
use crate::order::OrderedTopicQueueList;
use crate::query::Observation;
use crate::scene::PlanContext;
use crate::view::{ObservationReader, settings_query};
use crate::vocabulary::{Command, Query, tell};

/// Declared topics and consumer groups, and the brokers that get them.
#[derive(Clone, Debug, Eq, PartialEq, Serialize, Deserialize)]
pub struct TopicAndGroupDeclarations {
    pub(crate) scene: PlanContext,
    pub(crate) declared: DeclaredMetadata,
    /// Whether the queue list of an ordered topic may change.
    pub(crate) spread: bool,
}

/// A master and what it reported.
struct ObservedMaster<'a> {
    broker: &'a Broker,
    version: ProductVersion,
    topics: &'a BTreeMap<String, TopicConfiguration>,
    groups: &'a BTreeMap<String, SubscriptionGroup>,
}

impl StepBehavior for TopicAndGroupDeclarations {
    /// The timeout allows for thousands of topics. Failures are limited, because a broker that
    /// rejects a topic will reject it again.
    fn limits(&self) -> Limits {
        Limits {
            failures: 20,
            ..limits(900, self.undoable())
        }
    }

    fn queries(&self, _: bool, view: ObservationReader<'_>) -> Vec<Query> {
        let mut queries = self.scene.identities();
        let scene = self.scene.as_seen(view);
        for master in scene.brokers.iter().filter(|broker| broker.is_master()) {
            queries.push(settings_query(master));
            let requests = [
                Request::TopicConfigurations,
                Request::SubscriptionGroups,
                Request::ConsumerOffsets,
            ];
            queries.extend(requests.map(|request| Query::rocketmq(&master.address, request)));
        }
        let namespaces = [ORDER_CONFIGURATION, CLAIMS].map(str::to_owned);
        for server in &scene.name_servers {
            queries.extend(key_values::queries(server, &namespaces));
        }
        queries
    }

    fn assess(&self, seen: &Observation) -> Assessment {
        Ok(acting(
            self.commands(ObservationReader::new(seen))?,
            "changes to apply",
        ))
    }
}

impl TopicAndGroupDeclarations {
    /// The next commands; none once everything is as declared.
    pub(crate) fn commands(
        &self,
        view: ObservationReader<'_>,
    ) -> Result<Vec<Command>, RequestFailure> {
        let scene = self.scene.as_seen(view);
        let masters = masters(&scene, view)?;
        // Write a new ordered topic's queue list to the name servers first. It records the topic's
        // broker groups, which an interrupted run needs to resume.
        let (mut first, mut last) = (Vec::new(), Vec::new());
        for master in &masters {
            let groups = self.declared.groups.iter();
            let requests = groups.filter_map(|group| master.group_request(group));
            first.extend(requests.map(|request| tell(master.broker, request)));
        }
        let mut requests = vec![Vec::new(); masters.len()];
        for topic in &self.declared.topics {
            // Skip a topic that is being transferred. The transfer makes it read-only and deletes
            // it on the source brokers, which declaring it would undo.
            if self.longest_value(CLAIMS, topic, view)?.is_some() {
                continue;
            }
            let entry = self.longest_value(ORDER_CONFIGURATION, topic, view)?;
            let layout = self.layout(topic, entry.map(OrderedTopicQueueList::parse), &masters);
            for (master, requests) in masters.iter().zip(&mut requests) {
                if let Some(queues) = layout.queues(&master.broker.name) {
                    requests.extend(master.topic_requests(topic, queues, &masters, view)?);
                }
            }
            if entry.is_some() {
                last.extend(self.order_commands(topic, &layout, view)?);
            } else if topic.is_ordered() {
                first.extend(self.order_commands(topic, &layout, view)?);
            }
        }
        let topics = masters.iter().zip(requests).flat_map(|(master, requests)| {
            let requests = topic_list::gathered(requests, master.version);
            requests
                .into_iter()
                .map(|request| tell(master.broker, request))
        });
        let mut stages = [first, topics.collect(), last].into_iter();
        Ok(stages.find(|stage| !stage.is_empty()).unwrap_or_default())
    }

    /// The first declared ordered topic whose message keys would map to other queues although the
    /// values do not allow that, with its current queue list.
    pub(crate) fn remapped(
        &self,
        view: ObservationReader<'_>,
    ) -> Result<Option<(&Topic, OrderedTopicQueueList)>, RequestFailure> {
        let scene = self.scene.as_seen(view);
        let masters = masters(&scene, view)?;
        for topic in &self.declared.topics {
            let entry = self.longest_value(ORDER_CONFIGURATION, topic, view)?;
            let layout = self.layout(topic, entry.map(OrderedTopicQueueList::parse), &masters);
            let mut own = masters
                .iter()
                .filter_map(|master| layout.queues(&master.broker.name));
            if topic
                .queues
                .is_some_and(|declared| own.any(|queues| queues != declared))
            {
                return Ok(Some((topic, layout)));
            }
        }
        Ok(None)
    }

    /// The longest value that any name server holds for a topic in a key-value namespace. After an
    /// interrupted update the values can differ, and the longest one names every broker group.
    fn longest_value<'a>(
        &self,
        namespace: &str,
        topic: &Topic,
        view: ObservationReader<'a>,
    ) -> Result<Option<&'a str>, RequestFailure> {
        let mut values = Vec::new();
        for server in &self.scene.name_servers {
            values.extend(view.key_values(server, namespace)?.get(&topic.name));
        }
        Ok(values
            .into_iter()
            .map(String::as_str)
            .max_by_key(|value| (value.len(), *value)))
    }

    /// The number of writable queues that the topic should have on each broker group.
    fn layout(
        &self,
        topic: &Topic,
        entry: Option<OrderedTopicQueueList>,
        masters: &[ObservedMaster<'_>],
    ) -> OrderedTopicQueueList {
        let mut is_ordered = entry.is_some() || topic.is_ordered();
        let mut current = OrderedTopicQueueList::default();
        for master in masters {
            if let Some(found) = master
                .topics
                .get(&topic.name)
                .filter(|found| found.write_queues > 0)
            {
                is_ordered |= metadata::is_ordered(found);
                current.set(&master.broker.name, found.write_queues);
            }
        }
        let mut layout = entry.unwrap_or(current);
        let largest = layout.largest();
        if !is_ordered || self.spread || largest.is_none() {
            for master in masters {
                let name = &master.broker.name;
                let queues = topic.queues.or(layout.queues(name)).or(largest);
                layout.set(name, queues.unwrap_or(DEFAULT_QUEUES));
            }
        }
        layout
    }

    fn order_commands(
        &self,
        topic: &Topic,
        layout: &OrderedTopicQueueList,
        view: ObservationReader<'_>,
    ) -> Result<Vec<Command>, RequestFailure> {
        let mut commands = Vec::new();
        for server in &self.scene.name_servers {
            let held = view
                .key_values(server, ORDER_CONFIGURATION)?
                .get(&topic.name);
            if held.is_none_or(|held| OrderedTopicQueueList::parse(held) != *layout) {
                commands.push(key_values::put_command(
                    server,
                    ORDER_CONFIGURATION,
                    &topic.name,
                    &layout.to_string(),
                ));
            }
        }
        Ok(commands)
    }
}

/// The masters in the order in which producers sort them, so that creating a topic's first queue
/// list maps no message key to another queue.
fn masters<'a>(
    scene: &'a PlanContext,
    view: ObservationReader<'a>,
) -> Result<Vec<ObservedMaster<'a>>, RequestFailure> {
    if let Some(group) = without_one_master(&scene.brokers.iter()) {
        return Err(RequestFailure {
            object: format!("group {group}"),
            why: "it has no master, or more than one".to_owned(),
        });
    }
    let mut masters = Vec::new();
    for broker in scene.brokers.iter().filter(|broker| broker.is_master()) {
        masters.push(ObservedMaster {
            broker,
            version: view.settings(&broker.address)?.version,
            topics: view.topic_configurations(&broker.address)?,
            groups: view.subscription_groups(&broker.address)?,
        });
    }
    masters.sort_by_key(|master| &master.broker.name);
    Ok(masters)
}

impl ObservedMaster<'_> {
    fn group_request(&self, declared: &ConsumerGroup) -> Option<Request> {
        let found = self.groups.get(&declared.name);
        let mut group = found.cloned().unwrap_or_else(|| SubscriptionGroup {
            name: declared.name.clone(),
            consume_enabled: true,
            other: Map::new(),
        });
        if let Some(paused) = declared.paused {
            group.consume_enabled = !paused;
        }
        if let Some(retries) = declared.max_retries {
            group
                .other
                .insert("retryMaxTimes".to_owned(), retries.into());
        }
        if let Some(ordered) = declared
            .ordered
            .filter(|_| self.version >= ProductVersion::FIRST_OF_FIVE)
        {
            group
                .other
                .insert("consumeMessageOrderly".to_owned(), ordered.into());
        }
        metadata::group_like(&group, found, false)
    }

    /// A consumer group without an offset may start at the end of a queue. So a new queue first becomes readable, then gets an
    /// offset for each group that consumes the topic, and only then becomes writable.
    fn topic_requests(
        &self,
        declared: &Topic,
        queues: u32,
        masters: &[ObservedMaster<'_>],
        view: ObservationReader<'_>,
    ) -> Result<Vec<Request>, RequestFailure> {
        let name = &declared.name;
        let found = self.topics.get(name);
        let base = found.or_else(|| masters.iter().find_map(|master| master.topics.get(name)));
        let mut wanted = configuration(declared, queues, base);
        let (readable, writable) =
            found.map_or((0, 0), |found| (found.read_queues, found.write_queues));
        wanted.read_queues = readable.max(writable).max(queues);
        let mut consumers = BTreeSet::new();
        for master in masters.iter().filter(|_| writable < queues) {
            let groups = view.consumer_offsets(&master.broker.address)?.groups.iter();
            consumers.extend(groups.filter_map(|(group, topics)| {
                (topics.contains_key(name) && self.groups.contains_key(group)).then_some(group)
            }));
        }
        let known = view.consumer_offsets(&self.broker.address)?;
        let mut offsets = Vec::new();
        for group in consumers {
            let missing =
                (writable..queues).filter(|queue| known.offset(group, name, *queue).is_none());
            offsets.extend(missing.map(|queue| Request::PutConsumerOffset {
                group: group.clone(),
                topic: name.clone(),
                queue,
                offset: 0,
            }));
        }
        if !offsets.is_empty() {
            if readable >= queues {
                return Ok(offsets);
            }
            wanted.write_queues = writable;
        }
        Ok(Vec::from_iter(metadata::topic_like(
            &wanted,
            wanted.permission,
            found,
            self.version,
        )))
    }
}

/// Builds a topic's configuration by applying the declared settings to `base`, its existing
/// configuration, if there is one.
fn configuration(
    declared: &Topic,
    queues: u32,
    base: Option<&TopicConfiguration>,
) -> TopicConfiguration {
    let mut topic = base
        .cloned()
        .unwrap_or_else(|| TopicConfiguration::plain(&declared.name, queues));
    topic.write_queues = queues;
    topic.order |= declared.is_ordered();
    topic.permission = match declared.permission {
        None => topic.permission,
        Some(Permission::ReadWrite) => 6,
        Some(Permission::ReadOnly) => 4,
        Some(Permission::WriteOnly) => 2,
    };
    let message_type = match declared.message_type {
        None => return topic,
        Some(MessageType::Normal) => "NORMAL",
        Some(MessageType::Fifo) => "FIFO",
        Some(MessageType::Delay) => "DELAY",
        Some(MessageType::Transaction) => "TRANSACTION",
    };
    let mut attributes = topic.attributes().unwrap_or_default();
    attributes.insert("message.type".to_owned(), message_type.to_owned());
    topic.with_attributes(attributes)
}
