//! Lists the consumer offsets in each queue, with the store time of the last consumed message.

use std::collections::BTreeMap;

use midships_answers::{Column, Problem, moment, or_nothing, table_with_optional, with_problems};
use midships_client_rocketmq::{QueueProgress, Reply, Request};
use serde::Serialize;

use crate::ask::{AdminTransport, QuerySession};
use crate::progress::{ConsumptionData, QueueLag};
use crate::{QueryResult, QueryScope};

/// The result of the consumer offset query.
#[derive(Clone, Debug, Eq, PartialEq, Serialize)]
#[serde(rename_all = "camelCase")]
pub struct Offsets {
    /// The queues, sorted by group, topic, broker and queue ID.
    pub queues: Vec<QueueOffset>,
    /// Failed requests and inconsistencies.
    pub problems: Vec<Problem>,
}

/// A consumer group's position in one queue.
#[derive(Clone, Debug, Default, Eq, PartialEq, Serialize)]
#[serde(rename_all = "camelCase")]
pub struct QueueOffset {
    /// The group's name.
    pub group: String,
    /// The topic's name.
    pub topic: String,
    /// The queue, with its offsets and lag.
    #[serde(flatten)]
    pub queue: QueueLag,
    /// The offset up to which messages have been delivered. `None` before RocketMQ 5.0.0.
    pub pull_offset: Option<i64>,
    /// The store time of the last consumed message, in UTC. `None` if that message has expired, if nothing was consumed, or if the
    /// broker does not report it.
    pub consumed: Option<String>,
}

impl Offsets {
    /// Queries the offsets and last consumed times of the consumer group that `scope` names, or of
    /// all groups.
    pub async fn ask<S: AdminTransport>(servers: &S, scope: &QueryScope) -> Self {
        let asking = QuerySession::new(servers);
        let mut known = ConsumptionData::ask(&asking, scope).await;
        // Without a topic, a broker reports every topic in which the group has an offset.
        let request = |group: &str| Request::ConsumeStatistics {
            group: group.to_owned(),
            topic: scope.topic.clone(),
        };
        let take = |reply| match reply {
            Reply::ConsumeStatistics(statistics) => Some(statistics),
            _ => None,
        };
        let mut told = BTreeMap::new();
        for (group, statistics) in known.query_each_group(&asking, request, take).await {
            for queue in statistics.queues {
                let [topic, broker] = [&queue.topic, &queue.broker].map(String::clone);
                told.insert((group.clone(), topic, broker, queue.queue), queue);
            }
        }
        Self::tabulate(known, &told)
    }

    fn tabulate(
        known: ConsumptionData,
        told: &BTreeMap<(String, String, String, u32), QueueProgress>,
    ) -> Self {
        let mut queues = Vec::new();
        for group in known.groups {
            for topic in group.topics {
                for queue in topic.queues {
                    let [name, of] = [&group.group, &topic.topic].map(String::clone);
                    let key = (name, of, queue.broker.clone(), queue.queue);
                    let told = told.get(&key);
                    let (group, topic, ..) = key;
                    queues.push(QueueOffset {
                        group,
                        topic,
                        queue,
                        pull_offset: told.and_then(|told| told.pull_offset),
                        consumed: told.and_then(|told| moment(told.consumed)),
                    });
                }
            }
        }
        Self {
            queues,
            problems: known.landscape.problems.into_iter().collect(),
        }
    }
}

impl QueryResult for Offsets {
    fn text(&self) -> String {
        let columns = [
            Column::Text("GROUP"),
            Column::Text("TOPIC"),
            Column::Text("BROKER"),
            Column::Number("QUEUE"),
            Column::Number("MIN OFFSET"),
            Column::Number("BROKER OFFSET"),
            Column::Number("CONSUMER OFFSET"),
            Column::Number("PULL OFFSET"),
            Column::Number("LAG"),
            Column::Text("LAST CONSUMED"),
        ];
        let row = |row: &QueueOffset| {
            [
                row.group.clone(),
                row.topic.clone(),
                row.queue.broker.clone(),
                row.queue.queue.to_string(),
                or_nothing(row.queue.minimum_offset),
                row.queue.broker_offset.to_string(),
                or_nothing(row.queue.consumer_offset),
                or_nothing(row.pull_offset),
                row.queue.lag.to_string(),
                or_nothing(row.consumed.as_ref()),
            ]
        };
        let rows: Vec<_> = self.queues.iter().map(row).collect();
        with_problems(
            table_with_optional(
                columns,
                &rows,
                &["LAST CONSUMED", "MIN OFFSET", "PULL OFFSET"],
            ),
            &self.problems,
        )
    }

    fn problems(&self) -> &[Problem] {
        &self.problems
    }
}
