//! Finds RocketMQ replicas whose commit log is not a copy of their master's.

use std::time::Duration;

use futures::{StreamExt, stream};
use midships_client_kubernetes::Client;
use midships_client_rocketmq::{Reply, Request};
use midships_questions_rocketmq::clusters::BrokerState;
use midships_questions_rocketmq::{AdminTransport, Clusters};

use super::catalog::FindingKind;
use super::finding::{Diagnosis, Remedy};
use super::observation::ReleaseSnapshot;
use crate::access::ReleaseConnectionInfo;
use crate::api::Result;
use crate::commit_log::{self, CommitLog};
use crate::families::rocketmq::{RocketmqPodClient, connect};
use crate::long_stop;

const AT_ONCE: usize = 8;
/// How many bytes at the end of the commit logs are compared. Only a broker rebuild and a scale-in
/// compare the whole logs.
const WINDOW: u64 = 64 << 20;
/// How long a broker is given to index new commit log data, which normally takes milliseconds.
const INDEXING: Duration = Duration::from_secs(1);

/// How a replica differs from its master.
#[derive(Clone, Copy, Debug)]
pub(super) enum CommitLogDifference {
    /// The logs match, but the master's log ends this many bytes before the replica's.
    Ahead(u64),
    /// The replica cannot index this many bytes.
    Unindexed(u64),
    Content,
    /// The master still stores this many bytes that precede the start of the replica's commit log.
    Partial(u64),
}

/// The replica's pod name, the master's pod name, and the result of comparing their commit logs.
pub(super) type ReplicaComparison = (String, String, Result<Option<CommitLogDifference>>);

/// Compares each replica with its master. Without a `client` to run commands in pods, only the
/// offsets that the brokers report are compared.
pub(super) async fn query(
    seen: &ReleaseSnapshot,
    access: &ReleaseConnectionInfo,
    clusters: &Clusters,
    client: Option<&Client>,
) -> Result<Vec<ReplicaComparison>> {
    // With controllers, a replica truncates any data that its master lacks, so it cannot diverge.
    if seen.values().controllers().enabled() {
        return Ok(Vec::new());
    }
    let ((pods, _), places) = (connect(access)?, access.places());
    let responding = || {
        clusters
            .brokers
            .iter()
            .filter(|broker| broker.version.is_some())
    };
    let pairs = responding()
        .filter(|replica| replica.id > 0)
        .filter_map(|replica| {
            let master =
                responding().find(|master| master.id == 0 && master.broker == replica.broker)?;
            Some((
                (places.pod_of(&replica.address)?, replica),
                (places.pod_of(&master.address)?, master),
            ))
        });
    let compared = pairs.map(async |(replica, master)| {
        let difference = Box::pin(compare(
            seen,
            &pods,
            client,
            (&replica.0, replica.1),
            (&master.0, master.1),
        ))
        .await;
        (replica.0, master.0, difference)
    });
    Ok(stream::iter(compared).buffered(AT_ONCE).collect().await)
}

async fn compare(
    seen: &ReleaseSnapshot,
    pods: &RocketmqPodClient,
    client: Option<&Client>,
    replica: (&str, &BrokerState),
    master: (&str, &BrokerState),
) -> Result<Option<CommitLogDifference>> {
    let report = async |broker: &BrokerState| match pods
        .call(&broker.address, &Request::RuntimeInformation)
        .await
        .ok()?
        .reply
    {
        Reply::Runtime(table) => CommitLog::of(&table),
        _ => None,
    };
    // Skip the comparison if a broker does not respond, because other checks report that.
    let (Some(copy), Some(original)) = (report(replica.1).await, report(master.1).await) else {
        return Ok(None);
    };
    if copy.unindexed > 0 {
        tokio::time::sleep(INDEXING).await;
        if let Some(later) = report(replica.1)
            .await
            .filter(|later| later.is_stuck_since(&copy, &original))
        {
            return Ok(Some(CommitLogDifference::Unindexed(later.unindexed)));
        }
    }
    let differs = match client {
        Some(client) => {
            commit_log::differ(
                client,
                [(master.0, &original), (replica.0, &copy)],
                WINDOW,
                &|_, _| {},
            )
            .await
        }
        None => Ok(false),
    };
    let now = seen.now.as_millisecond().unsigned_abs();
    let start = copy.retained_start(long_stop::retention(&seen.desired.values), now);
    match differs {
        Ok(true) => Ok(Some(CommitLogDifference::Content)),
        _ if copy.end > original.end => {
            Ok(Some(CommitLogDifference::Ahead(copy.end - original.end)))
        }
        _ if start > original.start => {
            Ok(Some(CommitLogDifference::Partial(start - original.start)))
        }
        differs => differs.map(|_| None),
    }
}

pub(super) fn examine(
    seen: &ReleaseSnapshot,
    pairs: Vec<ReplicaComparison>,
    found: &mut Diagnosis,
) {
    for (replica, master, difference) in pairs {
        let Some(difference) = found.value_or_record("commit logs", difference).flatten() else {
            continue;
        };
        let replace = Remedy::fix(
            "It holds messages that the master lost, and lacks later ones. Copy what you need from it: this command discards them.",
            seen.cli("rebuild", &format!("{replica} --accept-data-loss")),
        );
        let (evidence, remedy) = match difference {
            CommitLogDifference::Partial(bytes) => {
                found.add(
                    FindingKind::ReplicaPartial,
                    format!("pod {replica} lacks the oldest {} MiB of messages, which only its master {master} may have", bytes >> 20),
                    seen.reconcile("Copy them to the replica, which then restarts once."),
                );
                continue;
            }
            CommitLogDifference::Ahead(bytes) => (
                format!(
                    "pod {replica} has {bytes} bytes of messages that its master {master} has lost"
                ),
                Remedy::fix(
                    "Restore the master from the replica, before it accepts more messages.",
                    seen.cli("rebuild", &master),
                ),
            ),
            CommitLogDifference::Unindexed(bytes) => (
                format!(
                    "pod {replica} cannot serve the last {bytes} bytes from its master {master}"
                ),
                replace,
            ),
            CommitLogDifference::Content => (
                format!("the commit log of pod {replica} differs from that of its master {master}"),
                replace,
            ),
        };
        found.add(FindingKind::ReplicaDiverged, evidence, remedy);
    }
}
