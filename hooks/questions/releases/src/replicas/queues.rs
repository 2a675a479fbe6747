//! Reads and compares the first and last message of each queue. A message is identified by its offset and its store time.

use std::collections::BTreeMap;

use futures::future::try_join_all;
use midships_client_rocketmq::answer::NO_TOPIC;
use midships_client_rocketmq::{CallError, Reply, Request};

use super::peer::BrokerConnection;
use super::tables::BrokerMetadata;
use crate::api::Result;

pub(super) const AT_ONCE: usize = 8;

/// The start and end offsets of a queue, with the store times of its first and last message.
#[derive(Clone, Copy, Debug, Default, Eq, PartialEq)]
pub(super) struct QueueOffsetRange {
    pub start: i64,
    pub end: i64,
    /// When the message at `start` was stored, if the broker has it.
    pub first: Option<i64>,
    /// When the last message was stored, if the broker has it.
    pub last: Option<i64>,
}

/// The queues of each topic, by ID.
pub(super) type QueuesByTopic = BTreeMap<String, Vec<QueueOffsetRange>>;

/// The queues that a broker reports for a topic, by ID.
pub(super) async fn statistics(
    peer: BrokerConnection<'_>,
    topic: &str,
) -> Result<BTreeMap<u32, QueueOffsetRange>> {
    let request = Request::TopicStatistics {
        topic: topic.to_owned(),
    };
    let reported = match peer
        .client
        .call(peer.address, &request)
        .await
        .map(|it| it.reply)
    {
        Ok(Reply::TopicStatistics(statistics)) => statistics.queues,
        Ok(_) => return Err(peer.unreadable("queues")),
        // Treat an unknown topic as empty: a replica can receive a topic's messages before it has
        // fetched the topic's configuration.
        Err(CallError::Declined { code: NO_TOPIC, .. }) => Vec::new(),
        Err(error) => return Err(peer.failure(&error)),
    };
    let queues = reported.into_iter().map(|queue| {
        let ends = QueueOffsetRange {
            start: queue.minimum_offset,
            end: queue.maximum_offset,
            first: None,
            last: Some(queue.updated).filter(|time| *time > 0),
        };
        (queue.queue, ends)
    });
    Ok(queues.collect())
}

async fn read_topic(
    peer: BrokerConnection<'_>,
    topic: &str,
    master: &BrokerMetadata,
) -> Result<Vec<QueueOffsetRange>> {
    let reported = statistics(peer, topic).await?;
    // Do not query the individual queues of a static topic, because the broker forwards such
    // requests to other brokers.
    let (is_local, mut queues) = (!master.static_topics.contains_key(topic), Vec::new());
    for queue in 0..master.queues.get(topic).copied().unwrap_or(0) {
        let mut ends = QueueOffsetRange::default();
        if let Some(it) = reported.get(&queue) {
            ends = *it;
        } else if is_local {
            (ends.start, ends.end) = (
                peer.bound(topic, queue, false).await?,
                peer.bound(topic, queue, true).await?,
            );
        }
        if is_local && ends.start < ends.end {
            ends.first = Some(peer.first_stored(topic, queue).await?).filter(|time| *time > 0);
        }
        queues.push(ends);
    }
    Ok(queues)
}

/// Reads the start and end of each queue of `topics` from `peer`. The number of queues per topic
/// comes from the `master`'s metadata.
pub(super) async fn read(
    peer: BrokerConnection<'_>,
    topics: &[String],
    master: &BrokerMetadata,
) -> Result<QueuesByTopic> {
    let mut queues = QueuesByTopic::new();
    for some in topics.chunks(AT_ONCE) {
        let readings: Vec<_> = some
            .iter()
            .map(|topic| read_topic(peer, topic, master))
            .collect();
        queues.extend(some.iter().cloned().zip(try_join_all(readings).await?));
    }
    Ok(queues)
}

/// How a replica's queue differs.
#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub(super) enum QueueDeviation {
    /// The replica's queue ends before the master's.
    Short,
    /// The replica's queue starts later than the master's, and expiry does not explain that.
    Headless,
    /// The replica has messages from before the master's queue was reset by a topic deletion or by
    /// data loss.
    Older,
    /// The replica has messages that the master's queue should have too.
    Fuller,
}

/// Compares a replica's queue with the master's, which was read `before` and `after` the replica's.
/// `horizons` holds two store times: messages up to the first may have expired only on the master,
/// and messages up to the second only on the replica.
pub(super) fn find_deviation(
    [before, replica, after]: [QueueOffsetRange; 3],
    horizons: [i64; 2],
) -> Option<QueueDeviation> {
    let firsts = before.first.zip(replica.first);
    let has_same_head =
        firsts.is_some() && (before.start, before.first) == (replica.start, replica.first);
    let has_other_last = before.end == replica.end
        && before
            .last
            .zip(replica.last)
            .is_some_and(|(own, copy)| own != copy);
    // Whether `one` lacks the first message of `other`, and expiry does not explain that. A broker
    // advances a queue's start offset a few seconds after an expiry; until then, only the last
    // message can be read.
    let lacks_first = |one: QueueOffsetRange, other: QueueOffsetRange, horizon| {
        other.first.is_some_and(|time| time > horizon)
            && (other.start < one.start
                || (one.first.or(one.last).is_none() && other.start < one.end))
    };
    match firsts {
        Some((own, copy)) if before.start == replica.start && own < copy => {
            Some(QueueDeviation::Fuller)
        }
        Some((own, copy)) if before.start == replica.start && own > copy => {
            Some(QueueDeviation::Older)
        }
        _ if replica.end > after.end && has_same_head => Some(QueueDeviation::Fuller),
        // The master's queue lacks the replica's first message. The topic was recreated, and the
        // master appended its first new message after the expired ones.
        _ if lacks_first(before, replica, horizons[0]) => Some(QueueDeviation::Fuller),
        _ if replica.end > after.end || has_other_last => Some(QueueDeviation::Older),
        _ if replica.end < before.end => Some(QueueDeviation::Short),
        _ if lacks_first(replica, before, horizons[1]) => Some(QueueDeviation::Headless),
        _ => None,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// The ends of a queue with these store times, of which those up to `expired` are gone.
    fn ends(times: &[i64], expired: i64) -> QueueOffsetRange {
        let retained: Vec<_> = times
            .iter()
            .copied()
            .filter(|time| *time > expired)
            .collect();
        let end = i64::try_from(times.len()).unwrap();
        QueueOffsetRange {
            start: end - i64::try_from(retained.len()).unwrap(),
            end,
            first: retained.first().copied(),
            last: retained.last().copied(),
        }
    }

    #[test]
    fn writes_and_independent_expiry_are_no_difference() {
        let times = [1, 2, 3, 4, 5, 6];
        for (length, growth) in (0..4).flat_map(|length| (0..3).map(move |growth| (length, growth)))
        {
            let limit = i64::try_from(length).unwrap();
            for (own, copy) in (0..=limit).flat_map(|own| (0..=limit).map(move |copy| (own, copy)))
            {
                let readings = [
                    ends(&times[..length], own),
                    ends(&times[..length + growth], copy),
                    ends(&times[..length + 2], own),
                ];
                assert_eq!(find_deviation(readings, [own, copy]), None, "{readings:?}");
            }
        }
    }

    #[test]
    fn a_missed_deletion_is_found_exactly_while_a_client_could_see_it() {
        for (deleted, real) in (1..5).flat_map(|deleted| (0..8).map(move |real| (deleted, real))) {
            let right: Vec<i64> = (10..10 + real).collect();
            // RocketMQ always appends offset 0, and skips any other offset that the queue has already.
            let mut wrong: Vec<i64> = (1..=deleted).chain(right.first().copied()).collect();
            wrong.extend(right.get(wrong.len()..).unwrap_or_default());
            for expired in 0..20 {
                let (right, wrong) = (ends(&right, expired), ends(&wrong, expired));
                let found = find_deviation([right, wrong, right], [0, 0]);
                assert_eq!(found.is_some(), right != wrong, "{right:?} {wrong:?}");
                assert_ne!(found, Some(QueueDeviation::Fuller), "{right:?} {wrong:?}");
                // After a failover, the wrong queue must not replace real messages.
                if right != wrong && right.first.is_some() {
                    assert_eq!(
                        find_deviation([wrong, right, wrong], [0, 0]),
                        Some(QueueDeviation::Fuller),
                        "{right:?} {wrong:?}"
                    );
                }
            }
        }
    }
}
