//! Finds RocketMQ consumer groups whose committed offset is beyond the end of a queue.

use midships_questions_rocketmq::{ConsumerLag, QueryScope};

use super::catalog::FindingKind;
use super::finding::Diagnosis;
use super::observation::ReleaseSnapshot;
use crate::access::ReleaseConnectionInfo;
use crate::api::Result;
use crate::families::rocketmq::{cluster_name, connect};

/// Identifies a consumer offset by consumer group, topic, broker group and queue ID.
type OffsetKey = (String, String, String, u32);
/// A consumer offset that is too high: its key, the committed offset and the end of the queue.
pub(super) type OffsetOverrun = (OffsetKey, i64, i64);

fn overruns(progress: ConsumerLag) -> Vec<OffsetOverrun> {
    let mut found = Vec::new();
    for group in progress.groups {
        for topic in group.topics {
            for queue in topic.queues {
                if let Some(offset) = queue.consumer_offset.filter(|it| *it > queue.broker_offset) {
                    let place = (
                        group.group.clone(),
                        topic.topic.clone(),
                        queue.broker,
                        queue.queue,
                    );
                    found.push((place, offset, queue.broker_offset));
                }
            }
        }
    }
    found
}

pub(super) async fn query(
    seen: &ReleaseSnapshot,
    access: &ReleaseConnectionInfo,
) -> Result<Vec<OffsetOverrun>> {
    let (pods, scope) = connect(access)?;
    let scope = QueryScope {
        cluster: Some(cluster_name(&seen.desired).to_owned()),
        ..scope
    };
    let first = overruns(ConsumerLag::ask(&pods, &scope).await);
    if first.is_empty() {
        return Ok(first);
    }
    // The consumer offset and the end of the queue are read at different times, so a busy consumer
    // can seem to be ahead. Read again, and report only offsets that have not moved.
    let mut second = overruns(ConsumerLag::ask(&pods, &scope).await);
    second.retain(|(place, offset, _)| first.iter().any(|it| (&it.0, &it.1) == (place, offset)));
    Ok(second)
}

pub(super) fn examine(seen: &ReleaseSnapshot, overruns: &[OffsetOverrun], found: &mut Diagnosis) {
    for ((group, topic, broker, queue), offset, end) in overruns {
        found.add(
            FindingKind::OffsetBeyondEnd,
            format!("group {group} is at offset {offset} in queue {queue} of {topic} on {broker}, which ends at {end}"),
            seen.reconcile(
                "Move it to the start of that queue before its consumers connect. It may then receive messages twice; \
                 `rocketmq reset-offset` can choose a later time.",
            ),
        );
    }
}
