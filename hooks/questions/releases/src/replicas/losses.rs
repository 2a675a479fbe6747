//! Compares a master's topic table with the consume queues on its volume.

use std::collections::BTreeSet;

use midships_client_kubernetes::Client;
use midships_client_rocketmq::system::is_system_topic;

use super::listing::VolumeListing;
use super::peer::BrokerConnection;
use super::queues;
use super::tables::BrokerMetadata;
use crate::api::Result;

/// A topic that is missing from the broker's topic table, although its consume queues have unread
/// messages.
#[derive(Debug)]
pub(crate) struct LostTopic {
    pub name: String,
    /// The number of queues that the topic needs to expose all its messages.
    pub queues: u32,
    pub unread: i64,
}

/// The inconsistencies between a broker's topic table and its volume: topics without their consume
/// queues, and consume queues without their topic.
#[derive(Debug, Default)]
pub(crate) struct LostTopicsAndQueues {
    /// The topics that have lost a consume queue. The broker serves a deleted file until it restarts.
    pub queues: Vec<String>,
    pub topics: Vec<LostTopic>,
}

/// Counts the stored messages of a queue that its slowest consumer group has not read. If no group
/// has an offset in the queue, all messages count.
async fn unread(
    broker: BrokerConnection<'_>,
    tables: &BrokerMetadata,
    topic: &str,
    id: u32,
) -> Result<i64> {
    let (start, end) = futures::try_join!(
        broker.bound(topic, id, false),
        broker.bound(topic, id, true)
    )?;
    let groups = tables.offsets.groups.keys();
    let slowest = groups
        .filter_map(|group| tables.offsets.offset(group, topic, id))
        .min();
    Ok((end - slowest.unwrap_or(start).max(start)).max(0))
}

async fn lost_topics(
    broker: BrokerConnection<'_>,
    tables: &BrokerMetadata,
    listing: &VolumeListing,
) -> Result<Vec<LostTopic>> {
    let mut lost = Vec::new();
    for (name, ids) in listing.topics() {
        if tables.queues.contains_key(name) || is_system_topic(name, |_| false) {
            continue;
        }
        let mut count = 0;
        for id in ids {
            count += unread(broker, tables, name, *id).await?;
        }
        if count > 0 {
            lost.push(LostTopic {
                name: name.clone(),
                queues: ids.iter().max().map_or(1, |id| id + 1),
                unread: count,
            });
        }
    }
    if !lost.is_empty() {
        // Read the table again, because a topic may have been created since the first read.
        let later = BrokerMetadata::read(broker).await?;
        lost.retain(|topic| !later.queues.contains_key(&topic.name));
    }
    Ok(lost)
}

pub(crate) async fn losses(
    client: &Client,
    broker: BrokerConnection<'_>,
) -> Result<LostTopicsAndQueues> {
    let tables = BrokerMetadata::read(broker).await?;
    let mut topics: Vec<_> = tables.queues.keys().cloned().collect();
    let queues = queues::read(broker, &topics, &tables).await?;
    let listing = VolumeListing::read(client, broker.pod, &tables, &BTreeSet::new()).await?;
    topics.retain(|topic| {
        let mut absent = (0..)
            .zip(queues.get(topic).into_iter().flatten())
            .filter(|(id, _)| !listing.has(topic, *id));
        !listing.is_database
            && absent.any(|(_, ends)| ends.end > 0 || listing.is_thinned(topic, &tables))
    });
    Ok(LostTopicsAndQueues {
        queues: topics,
        topics: lost_topics(broker, &tables, &listing).await?,
    })
}
