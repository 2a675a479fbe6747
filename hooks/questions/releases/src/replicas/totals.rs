//! Counts the topics, consumer groups and messages that users have stored on one broker.

use futures::future::try_join_all;
use midships_client_rocketmq::system::RETRY_PREFIX;

use super::peer::BrokerConnection;
use super::queues::{AT_ONCE, statistics};
use super::tables::BrokerMetadata;
use crate::api::Result;

/// Counts the topics, the consumer groups, and all messages that the queues have ever received. Expiry does not lower any of them.
///
/// # Errors
/// When a request fails.
pub async fn totals(broker: BrokerConnection<'_>) -> Result<[(&'static str, u64); 3]> {
    let (tables, mut ends) = (BrokerMetadata::read(broker).await?, 0);
    // Do not count retry topics, because brokers remove unused ones by themselves.
    let topics = tables.topics.keys();
    let topics: Vec<_> = topics.filter(|it| !it.starts_with(RETRY_PREFIX)).collect();
    for some in topics.chunks(AT_ONCE) {
        let readings: Vec<_> = some.iter().map(|it| statistics(broker, it)).collect();
        let queues = try_join_all(readings).await?.into_iter().flatten();
        ends += queues.map(|(_, queue)| queue.end).sum::<i64>();
    }
    Ok([
        ("topics", topics.len() as u64),
        ("consumer groups", tables.user_groups() as u64),
        ("messages up to the queue ends", ends.unsigned_abs()),
    ])
}
