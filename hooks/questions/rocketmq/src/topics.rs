//! Lists topics with their queues and message counts on each broker.

use std::collections::{BTreeMap, BTreeSet};

use midships_answers::{
    Column, Problem, moment, or_nothing, table, table_with_optional, with_problems,
};
use midships_client_rocketmq::system::is_system_topic;
use midships_client_rocketmq::{Reply, Request, TopicConfiguration};
use serde::Serialize;

use crate::ask::{AddressedRequest, AdminTransport, QuerySession, mismatched_response};
use crate::clusters::permission_text;
use crate::holdings::{BrokerTables, fetch_tables};
use crate::landscape::Topology;
use crate::places::{OffsetRange, fetch_ranges};
use crate::{QueryResult, QueryScope};

/// The namespace in the name servers' key-value store that lists ordered topics. RocketMQ 4.x has no other record of them.
const ORDERED_TOPICS: &str = "ORDER_TOPIC_CONFIG";

/// The result of the topic query.
#[derive(Clone, Debug, Eq, PartialEq, Serialize)]
#[serde(rename_all = "camelCase")]
pub struct Topics {
    /// The topics, sorted by name.
    pub topics: Vec<Topic>,
    /// Failed requests and inconsistencies.
    pub problems: Vec<Problem>,
}

/// A topic, combined from all brokers.
#[derive(Clone, Debug, Eq, PartialEq, Serialize)]
#[serde(rename_all = "camelCase")]
pub struct Topic {
    /// The topic's name.
    pub topic: String,
    /// The number of stored messages on all brokers.
    pub messages: i64,
    /// The topic's state on each broker that has it.
    pub brokers: Vec<TopicAtBroker>,
}

/// The configuration and contents of a topic on one broker.
#[derive(Clone, Debug, Eq, PartialEq, Serialize)]
#[serde(rename_all = "camelCase")]
pub struct TopicAtBroker {
    /// The cluster's name.
    pub cluster: String,
    /// The broker's name.
    pub broker: String,
    /// The number of read queues.
    pub read_queues: u32,
    /// The number of write queues.
    pub write_queues: u32,
    /// The topic's permission: `r` for readable, `w` for writable.
    pub permission: String,
    /// Whether this broker or a name server marks the topic as ordered.
    pub order: bool,
    /// The topic's attributes, such as `message.type`. Empty before RocketMQ 5.0.0.
    pub attributes: BTreeMap<String, String>,
    /// The number of stored messages. `None` if the broker did not report its queues.
    pub messages: Option<i64>,
    /// When the last message was stored, in UTC.
    pub updated: Option<String>,
    /// The individual queues, if the query is limited to one topic.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub queues: Option<Vec<Queue>>,
}

/// The offset range of one queue of a topic.
#[derive(Clone, Debug, Eq, PartialEq, Serialize)]
#[serde(rename_all = "camelCase")]
pub struct Queue {
    /// The queue ID, from 0.
    pub queue: u32,
    /// The offset of the oldest stored message. `None` if the broker does not report it, as for read-only queues before 5.0.0.
    pub minimum_offset: Option<i64>,
    /// The offset that the next message will get.
    pub maximum_offset: i64,
    /// The number of stored messages. `None` if the minimum offset is unknown.
    pub messages: Option<i64>,
    /// When the last message was stored, in UTC.
    pub updated: Option<String>,
}

impl Topics {
    /// Reads the topics, and the offset ranges of their queues, from one broker of each broker group.
    pub async fn ask<S: AdminTransport>(servers: &S, scope: &QueryScope) -> Self {
        let asking = QuerySession::new(servers);
        let mut landscape = Topology::ask(&asking, scope).await;
        let ordered = ordered(&asking, &mut landscape, scope).await;
        let holdings = fetch_tables(&asking, &mut landscape, [Request::TopicConfigurations]).await;
        let selected = selected(&landscape, &holdings, scope);
        let wanted: Vec<(usize, String)> = selected
            .iter()
            .flat_map(|(topic, indices)| indices.iter().map(|index| (*index, topic.clone())))
            .collect();
        let places = fetch_ranges(&asking, &mut landscape, &holdings, &wanted).await;
        if let Some(topic) = &scope.topic
            && selected.is_empty()
        {
            let problem = Problem::new(topic, "is not a topic on any reachable broker");
            landscape.problems.insert(problem);
        }
        let topics = selected
            .into_iter()
            .map(|(topic, indices)| {
                let brokers: Vec<TopicAtBroker> = indices
                    .into_iter()
                    .map(|index| {
                        at_broker(
                            &holdings[index],
                            &topic,
                            places.get(&(index, topic.clone())),
                            scope,
                        )
                    })
                    .map(|at| TopicAtBroker {
                        order: at.order || ordered.contains(&topic),
                        ..at
                    })
                    .collect();
                Topic {
                    messages: brokers.iter().filter_map(|at| at.messages).sum(),
                    topic,
                    brokers,
                }
            })
            .collect();
        Self {
            topics,
            problems: landscape.problems.into_iter().collect(),
        }
    }
}

/// The ordered topics from all name servers. Each name server keeps its own list.
async fn ordered<S: AdminTransport>(
    asking: &QuerySession<'_, S>,
    landscape: &mut Topology,
    scope: &QueryScope,
) -> BTreeSet<String> {
    let questions: Vec<AddressedRequest> = scope
        .name_servers
        .iter()
        .map(|address| {
            let namespace = ORDERED_TOPICS.to_owned();
            AddressedRequest::new(address, Request::KeyValues { namespace })
        })
        .collect();
    let mut ordered = BTreeSet::new();
    for (question, answer) in questions.iter().zip(asking.all(&questions).await) {
        match answer.map(|answer| answer.reply) {
            Ok(Reply::KeyValues(keys)) => ordered.extend(keys.into_keys()),
            Ok(_) => {
                landscape
                    .problems
                    .insert(mismatched_response(&question.address));
            }
            Err(problem) => {
                landscape.problems.insert(problem);
            }
        }
    }
    ordered
}

/// The topics that `scope` selects, each with the indices in `holdings` of the brokers that have
/// it.
fn selected(
    landscape: &Topology,
    holdings: &[BrokerTables],
    scope: &QueryScope,
) -> BTreeMap<String, Vec<usize>> {
    let mut selected: BTreeMap<String, Vec<usize>> = BTreeMap::new();
    for (index, holding) in holdings.iter().enumerate() {
        for topic in holding.topics.keys() {
            // A topic that is requested by name is shown even if it is a system topic.
            let wanted = match &scope.topic {
                Some(wanted) => wanted == topic,
                None => {
                    scope.system || !is_system_topic(topic, |name| landscape.names.contains(name))
                }
            };
            if wanted {
                selected.entry(topic.clone()).or_default().push(index);
            }
        }
    }
    selected
}

fn at_broker(
    holding: &BrokerTables,
    topic: &str,
    places: Option<&BTreeMap<u32, OffsetRange>>,
    scope: &QueryScope,
) -> TopicAtBroker {
    let configuration = holding.topics.get(topic).cloned().unwrap_or_default();
    let TopicConfiguration {
        read_queues,
        write_queues,
        permission,
        order,
        ..
    } = configuration;
    let updated = places.and_then(|places| places.values().map(|place| place.updated).max());
    TopicAtBroker {
        cluster: holding.broker.cluster.clone(),
        broker: holding.broker.name.clone(),
        read_queues,
        write_queues,
        permission: permission_text(permission),
        order,
        attributes: configuration.attributes().unwrap_or_default(),
        messages: places.map(|places| places.values().filter_map(messages).sum()),
        updated: updated.and_then(moment),
        queues: scope.topic.as_ref().and(places).map(|places| {
            places
                .iter()
                .map(|(queue, place)| Queue {
                    queue: *queue,
                    minimum_offset: place.minimum,
                    maximum_offset: place.maximum,
                    messages: messages(place),
                    updated: moment(place.updated),
                })
                .collect()
        }),
    }
}

/// How many messages are in a queue.
fn messages(place: &OffsetRange) -> Option<i64> {
    place
        .minimum
        .map(|minimum| (place.maximum - minimum).max(0))
}

impl QueryResult for Topics {
    fn text(&self) -> String {
        let columns = [
            Column::Text("TOPIC"),
            Column::Text("BROKER"),
            Column::Number("READ"),
            Column::Number("WRITE"),
            Column::Text("PERM"),
            Column::Text("ORDERED"),
            Column::Number("MESSAGES"),
            Column::Text("UPDATED"),
            Column::Text("ATTRIBUTES"),
        ];
        let mut rows = Vec::new();
        let mut of_queues = Vec::new();
        for topic in &self.topics {
            for at in &topic.brokers {
                let attributes: Vec<String> = at
                    .attributes
                    .iter()
                    .map(|(name, value)| format!("{name}={value}"))
                    .collect();
                rows.push([
                    topic.topic.clone(),
                    at.broker.clone(),
                    at.read_queues.to_string(),
                    at.write_queues.to_string(),
                    at.permission.clone(),
                    if at.order { "yes" } else { "no" }.to_owned(),
                    or_nothing(at.messages),
                    or_nothing(at.updated.as_ref()),
                    attributes.join(","),
                ]);
                for queue in at.queues.iter().flatten() {
                    of_queues.push([
                        at.broker.clone(),
                        queue.queue.to_string(),
                        or_nothing(queue.minimum_offset),
                        queue.maximum_offset.to_string(),
                        or_nothing(queue.messages),
                        or_nothing(queue.updated.as_ref()),
                    ]);
                }
            }
        }
        let mut text = table_with_optional(columns, &rows, &["UPDATED", "ORDERED"]);
        if !of_queues.is_empty() {
            let columns = [
                Column::Text("BROKER"),
                Column::Number("QUEUE"),
                Column::Number("MIN OFFSET"),
                Column::Number("MAX OFFSET"),
                Column::Number("MESSAGES"),
                Column::Text("UPDATED"),
            ];
            text.push('\n');
            text.push_str(&table(columns, &of_queues));
        }
        with_problems(text, &self.problems)
    }

    fn problems(&self) -> &[Problem] {
        &self.problems
    }
}
