//! Calculates the lag of consumer groups, per topic and queue.

use std::collections::{BTreeMap, BTreeSet};

use midships_answers::{Column, Problem, or_nothing, table, with_problems};
use midships_client_rocketmq::system::{RETRY_PREFIX, is_system_group};
use midships_client_rocketmq::{Reply, Request};
use serde::Serialize;

use crate::ask::{AddressedRequest, AdminTransport, QuerySession, mismatched_response};
use crate::holdings::{BrokerTables, fetch_tables};
use crate::landscape::Topology;
use crate::places::{OffsetRange, OffsetRanges, fetch_ranges, queues};
use crate::{QueryResult, QueryScope};

/// The result of the consumer lag query.
#[derive(Clone, Debug, Eq, PartialEq, Serialize)]
#[serde(rename_all = "camelCase")]
pub struct ConsumerLag {
    /// The total lag of all groups, in messages.
    pub lag: i64,
    /// The groups, sorted by name.
    pub groups: Vec<GroupProgress>,
    /// Whether the query was limited to one consumer group or topic, in which case the text output
    /// lists each queue.
    #[serde(skip)]
    each_queue: bool,
    /// Failed requests and inconsistencies.
    pub problems: Vec<Problem>,
}

/// The lag of one consumer group.
#[derive(Clone, Debug, Eq, PartialEq, Serialize)]
#[serde(rename_all = "camelCase")]
pub struct GroupProgress {
    /// The group's name.
    pub group: String,
    /// The number of unconsumed messages in all its topics.
    pub lag: i64,
    /// The topics in which the group has an offset on any broker, and its retry topic, sorted by name.
    pub topics: Vec<TopicProgress>,
}

/// The lag of a consumer group in one topic.
#[derive(Clone, Debug, Eq, PartialEq, Serialize)]
#[serde(rename_all = "camelCase")]
pub struct TopicProgress {
    /// The topic's name.
    pub topic: String,
    /// The number of unconsumed messages in all queues.
    pub lag: i64,
    /// The queues, sorted by broker and queue ID. Each broker has as many as the larger of its read and write queue counts.
    pub queues: Vec<QueueLag>,
}

/// The lag of a consumer group in one queue.
#[derive(Clone, Debug, Default, Eq, PartialEq, Serialize)]
#[serde(rename_all = "camelCase")]
pub struct QueueLag {
    /// The cluster's name.
    pub cluster: String,
    /// The broker's name.
    pub broker: String,
    /// The queue ID, from 0.
    pub queue: u32,
    /// The offset of the oldest stored message. `None` if the broker does not report it.
    pub minimum_offset: Option<i64>,
    /// The offset that the next message will get.
    pub broker_offset: i64,
    /// The offset of the next message to consume. `None` if the group has no offset in this queue.
    pub consumer_offset: Option<i64>,
    /// The broker offset minus the consumer offset. Without a consumer offset, all stored messages count.
    pub lag: i64,
}

/// The topology, broker tables and group lag from which the lag, group and offset queries build their results.
pub(crate) struct ConsumptionData {
    pub(crate) landscape: Topology,
    pub(crate) holdings: Vec<BrokerTables>,
    pub(crate) groups: Vec<GroupProgress>,
}

impl ConsumerLag {
    /// Reads topics, groups and offsets from one broker of each broker group, and then the offset ranges of the consumed queues.
    pub async fn ask<S: AdminTransport>(servers: &S, scope: &QueryScope) -> Self {
        let asking = QuerySession::new(servers);
        let known = ConsumptionData::ask(&asking, scope).await;
        Self {
            lag: known.groups.iter().map(|group| group.lag).sum(),
            groups: known.groups,
            each_queue: scope.group.is_some() || scope.topic.is_some(),
            problems: known.landscape.problems.into_iter().collect(),
        }
    }
}

impl ConsumptionData {
    pub(crate) async fn ask<S: AdminTransport>(
        asking: &QuerySession<'_, S>,
        scope: &QueryScope,
    ) -> Self {
        let mut landscape = Topology::ask(asking, scope).await;
        let requests = [
            Request::TopicConfigurations,
            Request::SubscriptionGroups,
            Request::ConsumerOffsets,
        ];
        let holdings = fetch_tables(asking, &mut landscape, requests).await;
        let consumed = consumed(&holdings, scope);
        if let Some(group) = &scope.group
            && consumed.is_empty()
        {
            let problem = Problem::new(group, "is not a consumer group on any reachable broker");
            landscape.problems.insert(problem);
        }
        let wanted: BTreeSet<(usize, String)> = consumed
            .values()
            .flatten()
            .flat_map(|(topic, clusters)| {
                brokers_with_topic(&holdings, topic, clusters).map(|index| (index, topic.clone()))
            })
            .collect();
        let wanted: Vec<(usize, String)> = wanted.into_iter().collect();
        let places = fetch_ranges(asking, &mut landscape, &holdings, &wanted).await;
        let groups = tabulate(&holdings, &consumed, &places);
        Self {
            landscape,
            holdings,
            groups,
        }
    }
}

impl ConsumptionData {
    /// Sends one request per consumer group to each broker in `holdings`, and returns the responses with their group's name.
    pub(crate) async fn query_each_group<S: AdminTransport, T>(
        &mut self,
        asking: &QuerySession<'_, S>,
        request: impl Fn(&str) -> Request,
        take: impl Fn(Reply) -> Option<T>,
    ) -> Vec<(String, T)> {
        let mut groups = Vec::new();
        let mut questions = Vec::new();
        for GroupProgress { group, .. } in &self.groups {
            for holding in &self.holdings {
                groups.push(group.clone());
                questions.push(AddressedRequest::new(
                    &holding.broker.address,
                    request(group),
                ));
            }
        }
        let answers = asking.all(&questions).await;
        let mut taken = Vec::new();
        for ((group, question), answer) in groups.into_iter().zip(&questions).zip(answers) {
            let answer = answer.and_then(|answer| {
                take(answer.reply).ok_or_else(|| mismatched_response(&question.address))
            });
            match answer {
                Ok(answer) => taken.push((group, answer)),
                Err(problem) => {
                    self.landscape.problems.insert(problem);
                }
            }
        }
        taken
    }
}

/// The topics that a consumer group consumes, each with the clusters in which the group consumes it. Other clusters may have
/// unrelated topics of the same name.
type ConsumedTopics = BTreeMap<String, BTreeSet<String>>;

/// The indices of the brokers that have a topic and belong to one of `clusters`.
fn brokers_with_topic<'a>(
    holdings: &'a [BrokerTables],
    topic: &'a str,
    clusters: &'a BTreeSet<String>,
) -> impl Iterator<Item = usize> + 'a {
    let with = holdings.iter().enumerate();
    with.filter(move |(_, holding)| {
        clusters.contains(&holding.broker.cluster) && holding.topics.contains_key(topic)
    })
    .map(|(index, _)| index)
}

/// The consumer groups that `scope` selects, each with the topics in which it has offsets, and its
/// retry topic.
fn consumed(holdings: &[BrokerTables], scope: &QueryScope) -> BTreeMap<String, ConsumedTopics> {
    let mut consumed: BTreeMap<String, ConsumedTopics> = BTreeMap::new();
    for holding in holdings {
        let cluster = &holding.broker.cluster;
        let configured = holding.groups.keys().map(|group| (group, None));
        let offsets = &holding.offsets.groups;
        let with_offsets = offsets.iter().map(|(group, topics)| (group, Some(topics)));
        for (group, topics) in configured.chain(with_offsets) {
            let known = consumed.entry(group.clone()).or_default();
            let retry = format!("{RETRY_PREFIX}{group}");
            for topic in topics.into_iter().flat_map(BTreeMap::keys).chain([&retry]) {
                let clusters = known.entry(topic.clone()).or_default();
                clusters.insert(cluster.clone());
            }
        }
    }
    consumed.retain(|group, _| match &scope.group {
        // A group that is requested by name is shown even if it is a system group.
        Some(wanted) => wanted == group,
        None => scope.system || !is_system_group(group),
    });
    for topics in consumed.values_mut() {
        topics.retain(|topic, clusters| {
            let wanted = scope.topic.as_ref().is_none_or(|wanted| wanted == topic);
            wanted
                && brokers_with_topic(holdings, topic, clusters)
                    .next()
                    .is_some()
        });
    }
    // If the query is limited to one topic, omit the groups that do not consume it.
    consumed.retain(|_, topics| scope.topic.is_none() || !topics.is_empty());
    consumed
}

fn tabulate(
    holdings: &[BrokerTables],
    consumed: &BTreeMap<String, ConsumedTopics>,
    places: &OffsetRanges,
) -> Vec<GroupProgress> {
    let of_topic = |group: &str, topic: &String, clusters: &BTreeSet<String>| {
        let mut rows = Vec::new();
        for index in brokers_with_topic(holdings, topic, clusters) {
            if let Some(places) = places.get(&(index, topic.clone())) {
                rows.extend(lags(&holdings[index], group, topic, places));
            }
        }
        TopicProgress {
            topic: topic.clone(),
            lag: rows.iter().map(|row| row.lag).sum(),
            queues: rows,
        }
    };
    consumed
        .iter()
        .map(|(group, topics)| {
            let topics: Vec<TopicProgress> = topics
                .iter()
                .map(|(topic, clusters)| of_topic(group, topic, clusters))
                .collect();
            GroupProgress {
                group: group.clone(),
                lag: topics.iter().map(|topic| topic.lag).sum(),
                topics,
            }
        })
        .collect()
}

/// A group's lag in each queue of a topic on one broker. Queues beyond the configured count are omitted.
fn lags<'a>(
    holding: &'a BrokerTables,
    group: &'a str,
    topic: &'a str,
    places: &'a BTreeMap<u32, OffsetRange>,
) -> impl Iterator<Item = QueueLag> + 'a {
    let there = holding.topics.get(topic).map_or(0, queues);
    places.range(..there).map(move |(queue, place)| {
        let consumer_offset = holding.offsets.offset(group, topic, *queue);
        let from = consumer_offset.or(place.minimum).unwrap_or(0);
        QueueLag {
            cluster: holding.broker.cluster.clone(),
            broker: holding.broker.name.clone(),
            queue: *queue,
            minimum_offset: place.minimum,
            broker_offset: place.maximum,
            consumer_offset,
            // A group can be ahead of a broker that has lost messages. Its lag is then 0.
            lag: (place.maximum - from).max(0),
        }
    })
}

impl QueryResult for ConsumerLag {
    fn text(&self) -> String {
        let mut of_topics = Vec::new();
        let mut of_queues = Vec::new();
        for group in &self.groups {
            for topic in &group.topics {
                let names = [group.group.clone(), topic.topic.clone()];
                let [name, of] = names.clone();
                of_topics.push([
                    name,
                    of,
                    topic.queues.len().to_string(),
                    topic.lag.to_string(),
                ]);
                for queue in &topic.queues {
                    let [name, of] = names.clone();
                    of_queues.push([
                        name,
                        of,
                        queue.broker.clone(),
                        queue.queue.to_string(),
                        queue.broker_offset.to_string(),
                        or_nothing(queue.consumer_offset),
                        queue.lag.to_string(),
                    ]);
                }
            }
            if group.topics.is_empty() && !self.each_queue {
                let none = or_nothing::<String>(None);
                of_topics.push([group.group.clone(), none, "0".to_owned(), "0".to_owned()]);
            }
        }
        let [group, topic, lag] = [
            Column::Text("GROUP"),
            Column::Text("TOPIC"),
            Column::Number("LAG"),
        ];
        let rows = if self.each_queue {
            let broker = Column::Text("BROKER");
            let numbers = ["QUEUE", "BROKER OFFSET", "CONSUMER OFFSET"].map(Column::Number);
            let [queue, offset, consumer] = numbers;
            table(
                [group, topic, broker, queue, offset, consumer, lag],
                &of_queues,
            )
        } else {
            table([group, topic, Column::Number("QUEUES"), lag], &of_topics)
        };
        let text = format!("{rows}\ntotal lag: {}\n", self.lag);
        with_problems(text, &self.problems)
    }

    fn problems(&self) -> &[Problem] {
        &self.problems
    }
}
