//! After a crash, an elected master adds the queues that have got messages since it last fetched the topics as a replica.

use std::collections::BTreeMap;
use std::time::Duration;

use midships_client_rocketmq::{MessageReply, MessageRequest, Reply, Request, TopicConfiguration};
use midships_pod_store::Volume;
use midships_pod_store::markers::rewrites_tables;

use super::entries::is_builtin_topic;
use crate::log;
use crate::outcome::Result;
use crate::rocketmq::{calls, store};

/// Holds the time, in Unix milliseconds, up to which the topic table of a replica is known to be complete.
const RECORD: &str = "tables-as-of";
/// A replica that rewrites its table dates it by the end of its fetch, which takes this long with thousands of topics.
const FETCH_MILLISECONDS: i64 = 30_000;

/// When the topic table last changed, in Unix milliseconds. Its version is at the start of the file.
fn table_time(volume: &Volume) -> Option<i64> {
    let start = volume.bytes("store/config/topics.json", 0, 512);
    let text = String::from_utf8_lossy(&start);
    text.split_once("\"timestamp\":")?
        .1
        .split(|it: char| !it.is_ascii_digit())
        .next()?
        .parse()
        .ok()
}

/// The topic and the ID of each queue.
fn stored_queues(volume: &Volume) -> Vec<(String, u32)> {
    let topics = ["store/consumequeue", "store/batchconsumequeue"]
        .into_iter()
        .flat_map(|kind| volume.children(kind));
    let parse = |queue: String| {
        let mut names = queue.split('/').skip(2);
        Some((names.next()?.to_owned(), names.next()?.parse().ok()?))
    };
    topics
        .flat_map(|topic| volume.children(&topic))
        .filter_map(parse)
        .collect()
}

/// Adds the queues that the table lacks although they have a message from after the time `since`. Older ones are left from topics that were
/// deleted, because that changes the table.
async fn restore(volume: &Volume, since: i64) -> Result {
    let (client, broker, mut needed) = (calls::client()?, calls::own(), BTreeMap::new());
    let Reply::TopicConfigurations(mut table) = calls::call(&broker, &Request::TopicConfigurations)
        .await?
        .reply
    else {
        return calls::unexpected(&broker);
    };
    for (topic, queue) in stored_queues(volume) {
        let is_listed = table
            .topics
            .get(&topic)
            .is_some_and(|it| queue < it.read_queues);
        if is_listed || is_builtin_topic(&topic) {
            continue;
        }
        let search = MessageRequest::Search {
            topic: topic.clone(),
            queue,
            time: since,
        };
        let first = client.call_for_messages(&broker, &search).await?;
        let end = client.stored_bound(&broker, (&topic, queue), true).await?;
        if matches!(first, MessageReply::Offset(first) if first < end) {
            let queues = needed.entry(topic).or_default();
            *queues = (queue + 1).max(*queues);
        }
    }
    for (name, queues) in needed {
        // A request keeps the attributes that it does not name.
        let found = table
            .topics
            .remove(&name)
            .map(|it| it.with_attributes(BTreeMap::new()));
        let mut configuration = found.unwrap_or_else(|| TopicConfiguration::plain(&name, queues));
        (configuration.read_queues, configuration.write_queues) =
            (queues, queues.max(configuration.write_queues));
        calls::call(
            &broker,
            &Request::PutTopic {
                configuration,
                without_attributes: [].into(),
            },
        )
        .await?;
        log::say(&format!(
            "WARNING: restored {queues} queues of topic {name}, which the failover had lost; check its settings"
        ));
    }
    Ok(())
}

pub(super) async fn round() -> Result {
    let volume = store::volume();
    // An election changes the table's time, so it is read before the role.
    let (changed, recorded) = (
        table_time(&volume),
        volume.read(RECORD).trim().parse::<i64>().ok(),
    );
    // The pod's readiness reports a silent broker.
    match (
        calls::settings(&calls::own())
            .await
            .ok()
            .and_then(|it| it.id()),
        recorded,
        changed,
    ) {
        (Some(0), Some(since), _) => {
            // A fetch that was under way at the election may still be rewriting the table.
            tokio::time::sleep(Duration::from_secs(2)).await;
            restore(&volume, since)
                .await
                .map_err(|error| format!("cannot restore the newest topics yet: {error}"))?;
            volume.remove(RECORD)?;
        }
        (Some(1..), _, Some(changed)) => {
            let since = changed
                - if rewrites_tables(volume.version()) {
                    FETCH_MILLISECONDS
                } else {
                    0
                };
            if recorded != Some(since) {
                volume.write(RECORD, &since.to_string())?;
            }
        }
        _ => {}
    }
    Ok(())
}
