//! Finds the data that only one node has and that the list of queues does not show.

use std::time::{Duration, Instant};

use midships_client_rabbitmq::{Error, Queue, QueueType};
use midships_operations_rabbitmq::redundancy::{
    UNKNOWN_COUNT, can_spare, leader_offset, retains_messages, unreplicated,
};
use midships_operations_rabbitmq::{AdditionalPodQuery, Answer, PodQuery};

use crate::output::log;

/// How many times the replicas of a stream are read while they catch up.
const STREAM_READS: u32 = 4;
/// How long the inspection of a node stays valid. Clients can publish at any time, so an older
/// result proves nothing.
const VALIDITY: Duration = Duration::from_mins(2);

/// The result of one node's inspection.
#[derive(Clone, Debug)]
pub(crate) struct SingleCopyData {
    /// The queues and streams that need the node.
    pub queues: Vec<String>,
    /// A description of the unreplicated data that the node's plugins store.
    pub unreplicated: Option<String>,
    finished: Instant,
}

/// Formats a queue's name for the error that refuses to discard a node's volume.
pub(crate) fn describe(queue: &Queue) -> String {
    format!("{:?} in vhost {:?}", queue.name, queue.vhost)
}

/// A function that sends a query to the RabbitMQ pod with a given StatefulSet ordinal.
pub(crate) trait NodeReader: AsyncFn(u32, PodQuery) -> Result<Answer, Error> {}

impl<F: AsyncFn(u32, PodQuery) -> Result<Answer, Error>> NodeReader for F {}

async fn has_caught_up(read: &impl NodeReader, peer: u32, stream: &Queue, node: &str) -> bool {
    let mut offset = None;
    for _ in 0..STREAM_READS {
        let status = PodQuery::StreamReplicas(stream.vhost.clone(), stream.name.clone());
        if let Ok(Answer::StreamReplicas(replicas)) = read(peer, status).await {
            offset = offset.or_else(|| leader_offset(&replicas));
            if offset.is_some_and(|offset| can_spare(stream, node, &replicas, offset)) {
                return true;
            }
        }
    }
    false
}

/// Lists the queues and streams that depend on `node`. Returns `None` if `peer` does not list the
/// queues.
async fn dependent_queues(read: &impl NodeReader, peer: u32, node: &String) -> Option<Vec<String>> {
    let Answer::Queues(placed) = read(peer, PodQuery::Queues).await.ok()? else {
        return None;
    };
    let Answer::Queues(mut classic) = read(peer, PodQuery::Depths).await.ok()? else {
        return None;
    };
    // Add the node's classic queues that are missing from `placed`. With Mnesia, that list omits a
    // queue whose node has been down since the cluster started.
    classic.retain(|queue| {
        queue.node == *node && queue.kind == QueueType::Classic && queue.messages.is_none()
    });
    classic.retain(|queue| {
        !placed
            .iter()
            .any(|other| (&other.name, &other.vhost) == (&queue.name, &queue.vhost))
    });
    let mut found: Vec<_> = classic.iter().map(describe).collect();
    for stream in placed
        .iter()
        .filter(|queue| queue.kind == QueueType::Stream && queue.members.contains(node))
    {
        log::note(&format!(
            "comparing the replicas of stream {}",
            describe(stream)
        ));
        if !has_caught_up(read, peer, stream, node).await {
            found.push(format!(
                "{}, whose other replicas are behind",
                describe(stream)
            ));
        }
    }
    Some(found)
}

impl SingleCopyData {
    /// Inspects a node, given by its ordinal and name, through the first of the other `replicas` that responds.
    pub(crate) async fn of(
        read: &impl NodeReader,
        (ordinal, node): (u32, &String),
        replicas: u32,
        plugins: &[String],
    ) -> Option<Self> {
        let mut queues = None;
        for peer in (0..replicas).filter(|peer| *peer != ordinal) {
            if queues.is_none() {
                queues = dependent_queues(read, peer, node).await;
            }
        }
        // Count the retained messages last, so that the result is as fresh as possible when the PVC
        // is deleted.
        let retained = if retains_messages(plugins) {
            match read(
                ordinal,
                PodQuery::Inspect(AdditionalPodQuery::RetainedMessages),
            )
            .await
            {
                Ok(Answer::Names(mut count)) => count.pop(),
                _ => Some(UNKNOWN_COUNT.to_owned()),
            }
        } else {
            None
        };
        Some(Self {
            queues: queues?,
            unreplicated: unreplicated(plugins, retained.as_deref()),
            finished: Instant::now(),
        })
    }

    /// Whether the inspection is recent enough for a node that still serves clients.
    pub(crate) fn is_recent(&self) -> bool {
        self.finished.elapsed() < VALIDITY
    }
}

#[cfg(test)]
mod tests {
    use serde_json::{from_value, json};

    use super::*;

    /// Inspects node `a`, which leads a stream up to offset 9.
    async fn inspected(
        plugin: &str,
        retained: Option<&[&str]>,
        offset: i64,
        classic: &str,
    ) -> SingleCopyData {
        let read = async |_, read| {
            Ok(match read {
                PodQuery::Queues => Answer::Queues(from_value(
                    json!([{"name": "s", "type": "stream", "members": ["a", "b", "c"]}]),
                )?),
                PodQuery::Depths => Answer::Queues(from_value(
                    json!([{"name": "q", "type": "classic", "node": classic}]),
                )?),
                PodQuery::StreamReplicas(..) => Answer::StreamReplicas(from_value(json!([
                    {"node": "a", "role": "writer", "offset": 9},
                    {"node": "b", "role": "replica", "offset": 9},
                    {"node": "c", "role": "replica", "offset": offset},
                ]))?),
                _ => Answer::Names(from_value(json!(retained))?),
            })
        };
        SingleCopyData::of(&read, (0, &"a".to_owned()), 3, &[plugin.to_owned()])
            .await
            .unwrap()
    }

    #[tokio::test]
    async fn a_lagging_stream_and_an_unlisted_queue_need_the_node() {
        for (offset, classic, expected) in [(9, "b", 0), (8, "b", 1), (9, "a", 1)] {
            assert_eq!(
                inspected("", None, offset, classic).await.queues.len(),
                expected
            );
        }
    }

    #[tokio::test]
    async fn plugins_store_messages_unless_the_node_reports_none() {
        for (plugin, retained, expected) in [
            ("rabbitmq_shovel", None, None),
            ("rabbitmq_mqtt", Some(&[][..]), None),
            (
                "rabbitmq_mqtt",
                Some(&["7"]),
                Some("7 MQTT retained messages"),
            ),
            (
                "rabbitmq_web_mqtt",
                None,
                Some("an unknown number of MQTT retained messages"),
            ),
            (
                "rabbitmq_delayed_message_exchange",
                None,
                Some("an unknown number of delayed messages"),
            ),
        ] {
            assert_eq!(
                inspected(plugin, retained, 9, "b")
                    .await
                    .unreplicated
                    .as_deref(),
                expected
            );
        }
    }
}
