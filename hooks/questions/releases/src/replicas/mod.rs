//! Compares a RocketMQ replica with its master in everything that a client can see, except the
//! bytes of the commit log.
//!
//! A replica builds its queues from the log, so it misses the deletion of a topic and the end of a
//! queue that has expired. It fetches some tables periodically, and others never. `doctor` and the
//! hook share this comparison.

mod listing;
mod losses;
mod peer;
mod queues;
mod tables;
mod totals;

use std::collections::BTreeSet;
use std::time::Duration;

use midships_client_kubernetes::Client;
use midships_client_rocketmq::system::is_system_topic;
use midships_operations_rocketmq::copies::comparison::{ReplicaComparison, ReplicaMismatchKind};
use tokio::time::sleep;

use self::listing::VolumeListing;
pub(crate) use self::losses::{LostTopicsAndQueues, losses};
pub use self::peer::BrokerConnection;
use self::queues::{QueueDeviation, QueueOffsetRange, QueuesByTopic};
pub use self::tables::BrokerMetadata;
pub use self::totals::totals;
use crate::api::{Result, UserFacingError};

const CATCH_UP_POLLS: u32 = 40;
const POLL: Duration = Duration::from_millis(250);
/// How long a broker may need to index a message.
const INDEXING: Duration = Duration::from_secs(1);
/// How long a replica may need to index a message in controller mode, where it indexes the last
/// message only after its master's next heartbeat.
const CONFIRMATION: Duration = Duration::from_secs(7);
/// How long after its start a replica may need to fetch its master's metadata for the first time,
/// in milliseconds.
const FIRST_FETCH: u64 = 90_000;

/// A queue that differs between a master and its replica, with its start and end offsets on each.
struct DifferingQueue {
    topic: String,
    id: u32,
    deviation: QueueDeviation,
    ends: [QueueOffsetRange; 2],
}

/// A replica and its master, with the master's metadata.
struct ReplicaPair<'a> {
    replica: BrokerConnection<'a>,
    master: BrokerConnection<'a>,
    tables: BrokerMetadata,
}

/// The result of reading the queues of both brokers.
#[derive(Default)]
struct QueueComparison {
    queues: QueuesByTopic,
    suspects: Vec<DifferingQueue>,
    has_caught_up: bool,
    horizons: Option<[i64; 2]>,
}

fn oldest<'a>(queues: impl IntoIterator<Item = &'a QueueOffsetRange>) -> i64 {
    queues
        .into_iter()
        .filter_map(|it| it.first)
        .min()
        .unwrap_or(i64::MAX)
}

impl ReplicaPair<'_> {
    /// Reads the replica's queues between two reads of the master's, so that concurrent writes do
    /// not show up as differences.
    async fn survey(
        &self,
        topics: &[String],
        pause: Duration,
        survey: &mut QueueComparison,
    ) -> Result<()> {
        let before = queues::read(self.master, topics, &self.tables).await?;
        let source = self.master.log().await?;
        let mut log = self.replica.log().await?;
        for _ in 0..CATCH_UP_POLLS {
            survey.has_caught_up = log.end.saturating_sub(log.unindexed) >= source.end;
            if survey.has_caught_up {
                break;
            }
            sleep(POLL).await;
            log = self.replica.log().await?;
        }
        sleep(pause).await;
        let copies = queues::read(self.replica, topics, &self.tables).await?;
        let changed: Vec<_> = topics
            .iter()
            .filter(|topic| before.get(*topic) != copies.get(*topic))
            .cloned()
            .collect();
        sleep(pause.min(INDEXING)).await;
        let after = queues::read(self.master, &changed, &self.tables).await?;
        let horizon = |is_shorter, queues: &QueuesByTopic| {
            if is_shorter {
                oldest(queues.values().flatten())
            } else {
                0
            }
        };
        let horizons = *survey.horizons.get_or_insert([
            horizon(source.start > log.start, &before),
            horizon(log.start > source.start, &copies),
        ]);
        survey.suspects.clear();
        for (topic, after) in after {
            let [own, copy] =
                [&before, &copies].map(|queues| queues.get(&topic).into_iter().flatten().copied());
            for (id, ((own, copy), after)) in (0..).zip(own.zip(copy).zip(after)) {
                survey
                    .suspects
                    .extend(queues::find_deviation([own, copy, after], horizons).map(
                        |deviation| DifferingQueue {
                            topic: topic.clone(),
                            id,
                            deviation,
                            ends: [own, copy],
                        },
                    ));
            }
        }
        survey.queues.extend(before);
        Ok(())
    }

    /// Distinguishes a queue that the master has lost from a queue of a topic that was deleted and
    /// recreated.
    fn classify(
        &self,
        suspect: &DifferingQueue,
        survey: &QueueComparison,
        has_lost: bool,
    ) -> &'static [ReplicaMismatchKind] {
        let (topic, [own, copy]) = (&suspect.topic, suspect.ends);
        let first = match (suspect.deviation, copy.first.or(copy.last)) {
            (QueueDeviation::Short, _) if !survey.has_caught_up => {
                return &[ReplicaMismatchKind::Unproven];
            }
            (QueueDeviation::Fuller, _) => return &[ReplicaMismatchKind::Surplus],
            (QueueDeviation::Older, Some(first)) => first,
            _ => return &[ReplicaMismatchKind::Stale],
        };
        // Look for signs that the master lost data, rather than that the topic was deleted. A
        // deletion resets all queues of the topic, and since RocketMQ 5.2 also removes the consumer
        // offsets.
        let has_lost = has_lost || oldest(survey.queues.get(topic).into_iter().flatten()) < first;
        let offsets = &self.tables.offsets;
        let was_read = |group: &String| offsets.offset(group, topic, suspect.id) > Some(own.end);
        let may_have_lost = self.tables.is_at_least(5, 2) && offsets.groups.keys().any(was_read);
        match own.end {
            0 if has_lost => &[ReplicaMismatchKind::Surplus],
            _ if has_lost || may_have_lost => {
                &[ReplicaMismatchKind::Surplus, ReplicaMismatchKind::Stale]
            }
            0 => &[ReplicaMismatchKind::Leftover],
            _ => &[ReplicaMismatchKind::Stale],
        }
    }

    /// Compares the consume queue files on the master's and the replica's volumes. `earlier` lists
    /// the master's files from before the queue offsets were read.
    async fn compare_volumes(
        &self,
        client: &Client,
        [earlier, copy]: [&VolumeListing; 2],
        survey: &QueueComparison,
        found: &mut ReplicaComparison,
    ) -> Result<()> {
        for (topic, id) in earlier
            .beyond(copy)
            .into_iter()
            .filter(|_| survey.has_caught_up)
        {
            found.add_latent(
                !self.tables.queues.contains_key(topic),
                ReplicaMismatchKind::Stale,
                format!("lacks the files of queue {id} of topic {topic}"),
            );
        }
        if copy.beyond(earlier).is_empty() {
            return Ok(());
        }
        sleep(INDEXING).await;
        let later =
            VolumeListing::read(client, self.master.pod, &self.tables, &BTreeSet::new()).await?;
        for (topic, id) in copy.beyond(&later) {
            let ends = survey
                .queues
                .get(topic)
                .and_then(|queues| queues.get(id as usize));
            if ends.map_or_else(|| is_system_topic(topic, |_| false), |it| it.end > 0) {
                found.add(
                    ReplicaMismatchKind::Surplus,
                    format!(
                        "has the files of queue {id} of topic {topic}, which the master has lost"
                    ),
                );
            } else if ends.is_none() {
                found.leftovers.insert(format!("{topic}/{id}"));
                found.add_latent(
                    true,
                    ReplicaMismatchKind::Leftover,
                    format!("still has queue {id} of the deleted topic {topic}"),
                );
            }
        }
        Ok(())
    }
}

async fn list(
    client: Option<&Client>,
    peer: BrokerConnection<'_>,
    tables: &BrokerMetadata,
    users: &BTreeSet<String>,
) -> Result<VolumeListing> {
    let client = client.ok_or_else(|| UserFacingError::unusable("commands cannot run in pods"))?;
    VolumeListing::read(client, peer.pod, tables, users).await
}

/// Compares the tables, and the first and last message of each queue. Without `pods/exec`, it compares only the brokers' responses.
///
/// # Errors
/// When a broker does not respond.
pub async fn compare(
    client: Option<&Client>,
    replica: BrokerConnection<'_>,
    master: BrokerConnection<'_>,
) -> Result<ReplicaComparison> {
    let (copy, tables) = (
        BrokerMetadata::read(replica).await?,
        BrokerMetadata::read(master).await?,
    );
    let (mut found, users) = (tables.compare(&copy), tables.extra_users(&copy));
    drop(copy);
    let is_elected = tables.has("enableControllerMode", "true");
    let earlier = list(client, master, &tables, &BTreeSet::new()).await;
    let mut topics: Vec<_> = tables.queues.keys().cloned().collect();
    let (pair, mut survey) = (
        ReplicaPair {
            replica,
            master,
            tables,
        },
        QueueComparison::default(),
    );
    // A difference counts only if a second, slower reading confirms it.
    for pause in [
        Duration::ZERO,
        if is_elected { CONFIRMATION } else { INDEXING },
    ] {
        if !topics.is_empty() {
            pair.survey(&topics, pause, &mut survey).await?;
        }
        topics = survey.suspects.iter().map(|it| it.topic.clone()).collect();
        topics.dedup();
    }
    let (earlier, listed) = match (earlier, list(client, replica, &pair.tables, &users).await) {
        (Ok(earlier), Ok(listed)) => (earlier, listed),
        (Err(refusal), _) | (_, Err(refusal)) => {
            found.is_listing_denied = refusal.status == http::StatusCode::FORBIDDEN;
            found.unlisted = Some(refusal.to_string());
            <_>::default()
        }
    };
    let (log, source) = (replica.log().await?, master.log().await?);
    for suspect in &survey.suspects {
        let DifferingQueue {
            topic,
            id,
            ends: [own, copy],
            ..
        } = suspect;
        let has_lost = log.end > source.end
            || is_system_topic(topic, |_| false)
            || earlier.is_thinned(topic, &pair.tables)
            || (own.end == 0 && pair.tables.rules_out_deletion(copy.last));
        for &(mut kind) in pair.classify(suspect, &survey, has_lost) {
            if kind == ReplicaMismatchKind::Leftover && listed.has(topic, *id) {
                found.leftovers.insert(format!("{topic}/{id}"));
            } else if kind == ReplicaMismatchKind::Leftover {
                kind = ReplicaMismatchKind::Stale;
            }
            let what = if kind == ReplicaMismatchKind::Surplus {
                "messages that the master does not serve"
            } else {
                "other content"
            };
            let text = format!(
                "has {what} in queue {id} of topic {topic}: offsets {} to {}, against {} to {}",
                copy.start, copy.end, own.start, own.end
            );
            found.add(kind, text);
        }
    }
    // Skip the volume comparison if the replica's commit log is ahead, because the replica may then
    // have topics that the master has lost.
    if let Some(client) = client.filter(|_| log.end <= source.end) {
        pair.compare_volumes(client, [&earlier, &listed], &survey, &mut found)
            .await?;
    }
    if earlier
        .retained_start
        .is_some_and(|start| start < log.start)
    {
        // With controllers, this is expected after a broker rebuild. Commit log files expire by
        // file time, so the rebuilt broker's newer files outlive those of the other brokers.
        found.add_latent(
            is_elected,
            ReplicaMismatchKind::Stale,
            "lacks commit log files that have not expired on the master".to_owned(),
        );
    }
    for user in users.difference(&listed.imported) {
        let text = format!(
            "has user {user} or its ACL, unlike the master; create or delete that on all brokers"
        );
        // In controller mode, also report the user as data that only the replica has. The replica
        // may be a former master, and the only broker on which the user was created.
        if is_elected {
            found.add(ReplicaMismatchKind::Surplus, text.clone());
        }
        found.add(ReplicaMismatchKind::Stale, text);
        found.extra_users.insert(user.clone());
    }
    let now = jiff::Timestamp::now().as_millisecond().unsigned_abs();
    found.is_fetching =
        found.describe(ReplicaMismatchKind::Lagging).is_some() && now < log.boot + FIRST_FETCH;
    Ok(found)
}
