//! Reads a broker's queue bounds and consumer offsets, and sets the ends of staged queues.

use std::collections::{BTreeMap, BTreeSet};
use std::ops::Range;

use futures::{StreamExt, TryStreamExt, stream};
use midships_client_rocketmq::{Reply, Request};
use midships_engine::step::RequestFailure;
use midships_operations_rocketmq::Broker;
use midships_operations_rocketmq::copies::queue_ends::{CommittedOffset, Queue};

use super::files::{BrokerFiles, CopyResult, fault};
use crate::families::rocketmq::adapter::RocketmqAdapter;

const AT_ONCE: usize = 8;
/// Limits the length of an exec request, whose arguments are part of its URL.
const QUEUES_PER_COMMAND: usize = 200;

/// Parses the topic and the queue ID from a `consumequeue` path.
pub(crate) fn queue_at(path: &str) -> Option<Queue> {
    let (topic, id) = path.strip_prefix("consumequeue/")?.split_once('/')?;
    Some((topic.to_owned(), id.parse().ok()?))
}

/// The first offset of each queue, or the offset of its next message.
pub(crate) async fn bounds(
    servers: &RocketmqAdapter,
    broker: &Broker,
    queues: BTreeSet<Queue>,
    is_end: bool,
) -> Result<BTreeMap<Queue, u64>, RequestFailure> {
    let ask = |(topic, queue): Queue| async move {
        let offset = servers
            .bound(&broker.address, &topic, queue, is_end)
            .await?;
        Ok(((topic, queue), offset))
    };
    stream::iter(queues)
        .map(ask)
        .buffer_unordered(AT_ONCE)
        .try_collect()
        .await
}

/// The committed offsets of the groups and topics that a broker has.
pub(crate) async fn positions(
    servers: &RocketmqAdapter,
    broker: &Broker,
) -> Result<Vec<CommittedOffset>, RequestFailure> {
    let (
        Reply::ConsumerOffsets(offsets),
        Reply::TopicConfigurations(table),
        Reply::SubscriptionGroups(known),
    ) = (
        servers.call(broker, Request::ConsumerOffsets).await?,
        servers.call(broker, Request::TopicConfigurations).await?,
        servers.call(broker, Request::SubscriptionGroups).await?,
    )
    else {
        return Err(fault(broker, "it did not report its consumer offsets"));
    };
    let mut positions = Vec::new();
    for (group, topics) in &offsets.groups {
        // Skip deleted consumer groups and topics, whose offsets the broker keeps.
        let exists = known.groups.contains_key(group)
            || midships_client_rocketmq::system::is_system_group(group);
        for (topic, queues) in topics
            .iter()
            .filter(|(topic, _)| exists && table.topics.contains_key(*topic))
        {
            positions.extend(queues.iter().filter_map(|(id, offset)| {
                Some(CommittedOffset::new(
                    group,
                    (topic.clone(), *id),
                    (*offset).try_into().ok()?,
                    0..0,
                ))
            }));
        }
    }
    let queues: BTreeSet<_> = positions.iter().map(|it| it.queue.clone()).collect();
    let starts = bounds(servers, broker, queues.clone(), false).await?;
    let ends = bounds(servers, broker, queues, true).await?;
    for position in &mut positions {
        let [start, end] = [&starts, &ends].map(|it| it.get(&position.queue).copied().unwrap_or(0));
        position.stored = start..end;
    }
    Ok(positions)
}

/// Commits an offset for the consumer group and the queue that `position` names.
pub(crate) async fn commit(
    servers: &RocketmqAdapter,
    broker: &Broker,
    position: &CommittedOffset,
    offset: u64,
) -> CopyResult {
    let (group, (topic, queue)) = (position.group.clone(), position.queue.clone());
    let request = Request::PutConsumerOffset {
        group,
        topic,
        queue,
        offset,
    };
    servers.call(broker, request).await.map(drop)
}

/// Sets the end offset of each consume queue in `directory` on the volume. A queue is truncated at
/// the start of its range in `ends`, and then padded up to the end of that range.
pub(crate) async fn set_ends(
    files: BrokerFiles<'_>,
    directory: &str,
    ends: &BTreeMap<Queue, Range<u64>>,
) -> CopyResult {
    for arguments in end_arguments(ends) {
        files.edit(&["set-ends", directory], &arguments).await?;
    }
    Ok(())
}

/// The arguments of each `set-ends` command.
pub(crate) fn end_arguments(ends: &BTreeMap<Queue, Range<u64>>) -> Vec<Vec<String>> {
    let words = |((topic, id), entries): (&Queue, &Range<u64>)| {
        [
            format!("{topic}/{id}"),
            entries.start.to_string(),
            entries.end.to_string(),
        ]
    };
    let arguments: Vec<_> = ends.iter().map(words).collect();
    arguments
        .chunks(QUEUES_PER_COMMAND)
        .map(<[_]>::concat)
        .collect()
}
