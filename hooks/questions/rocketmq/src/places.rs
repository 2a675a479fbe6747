//! Queries the minimum and maximum offsets of queues, for many topics on many brokers.

use std::collections::BTreeMap;

use midships_client_rocketmq::request::TOOLS_GROUP;
use midships_client_rocketmq::{Reply, Request, TopicConfiguration};

use crate::ask::{AddressedRequest, AdminTransport, QuerySession, mismatched_response};
use crate::holdings::BrokerTables;
use crate::landscape::Topology;

/// The offset range of one queue.
#[derive(Clone, Copy, Debug, Default, Eq, PartialEq)]
pub(crate) struct OffsetRange {
    /// The offset of the oldest stored message. `None` if the broker does not report it.
    pub(crate) minimum: Option<i64>,
    /// The offset that the next message will get.
    pub(crate) maximum: i64,
    /// The store time of the last message, in Unix milliseconds. 0 if the queue is empty, or the broker does not report it.
    pub(crate) updated: i64,
}

/// Offset ranges, keyed by the index of the broker's `BrokerTables` and the topic, and then by queue ID.
pub(crate) type OffsetRanges = BTreeMap<(usize, String), BTreeMap<u32, OffsetRange>>;

/// The number of a topic's queues that may hold messages. The read and write queue counts can differ, so the larger one applies.
pub(crate) fn queues(topic: &TopicConfiguration) -> u32 {
    topic.read_queues.max(topic.write_queues)
}

/// Queries the offset ranges for each pair of broker index and topic in `wanted`. A failed pair is omitted and reported as a
/// problem.
pub(crate) async fn fetch_ranges<S: AdminTransport>(
    asking: &QuerySession<'_, S>,
    landscape: &mut Topology,
    holdings: &[BrokerTables],
    wanted: &[(usize, String)],
) -> OffsetRanges {
    let mut places = OffsetRanges::new();
    let statistics = |topic: &String| Request::TopicStatistics {
        topic: topic.clone(),
    };
    add(asking, landscape, holdings, wanted, statistics, &mut places).await;
    // Before 5.0.0, topic statistics cover only write queues. If a topic has more read queues, get their maximum offsets from a
    // group's consume statistics.
    let short: Vec<(usize, String)> = wanted
        .iter()
        .filter(|(index, topic)| {
            let holding = &holdings[*index];
            let known = places.get(&(*index, topic.clone()));
            let known = known.map(|queues| u32::try_from(queues.len()).unwrap_or(u32::MAX));
            let there = holding.topics.get(topic).map(queues);
            // This also selects a topic without any reported queue, which may have been deleted. The consume statistics
            // request below then returns nothing for it.
            known.zip(there).is_some_and(|(known, there)| known < there)
        })
        .cloned()
        .collect();
    // Before 5.0.0, consume statistics omit the queues of a topic that the group's members do not
    // subscribe to. The admin tools' consumer group has no members, so nothing is omitted.
    let progress = |topic: &String| Request::ConsumeStatistics {
        group: TOOLS_GROUP.to_owned(),
        topic: Some(topic.clone()),
    };
    add(asking, landscape, holdings, &short, progress, &mut places).await;
    places
}

/// Sends `request` for each topic, and adds the reported queues to `places`. Queues that are already there are not overwritten.
async fn add<S: AdminTransport>(
    asking: &QuerySession<'_, S>,
    landscape: &mut Topology,
    holdings: &[BrokerTables],
    wanted: &[(usize, String)],
    request: impl Fn(&String) -> Request,
    places: &mut OffsetRanges,
) {
    let questions: Vec<AddressedRequest> = wanted
        .iter()
        .map(|(index, topic)| {
            AddressedRequest::new(&holdings[*index].broker.address, request(topic))
        })
        .collect();
    let answers = asking.all(&questions).await;
    for ((wanted, question), answer) in wanted.iter().zip(&questions).zip(answers) {
        let told = match answer.map(|answer| answer.reply) {
            Ok(Reply::TopicStatistics(statistics)) => statistics
                .queues
                .into_iter()
                .map(|queue| {
                    let place = OffsetRange {
                        minimum: Some(queue.minimum_offset),
                        maximum: queue.maximum_offset,
                        updated: queue.updated,
                    };
                    (queue.queue, place)
                })
                .collect(),
            Ok(Reply::ConsumeStatistics(statistics)) => statistics
                .queues
                .into_iter()
                .map(|queue| {
                    let place = OffsetRange {
                        // Consume statistics lack the minimum offset. It is known only for a queue
                        // that has never had a message, where it is 0.
                        minimum: (queue.broker_offset == 0).then_some(0),
                        maximum: queue.broker_offset,
                        updated: 0,
                    };
                    (queue.queue, place)
                })
                .collect(),
            Ok(_) => {
                landscape
                    .problems
                    .insert(mismatched_response(&question.address));
                continue;
            }
            Err(problem) => {
                landscape.problems.insert(problem);
                continue;
            }
        };
        let told: Vec<(u32, OffsetRange)> = told;
        let queues = places.entry(wanted.clone()).or_default();
        for (queue, place) in told {
            queues.entry(queue).or_insert(place);
        }
    }
}
