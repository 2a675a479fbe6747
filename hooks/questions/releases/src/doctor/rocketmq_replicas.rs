//! Finds RocketMQ masters that have lost a consume queue, and replicas that would respond differently from their master.

use futures::future::try_join_all;
use midships_client_kubernetes::Client;
use midships_operations_rocketmq::Broker;
use midships_operations_rocketmq::copies::comparison::{ReplicaComparison, ReplicaMismatchKind};

use super::catalog::FindingKind;
use super::finding::{Diagnosis, Remedy};
use super::observation::ReleaseSnapshot;
use super::rocketmq_survey::ClusterSnapshot;
use crate::access::ReleaseConnectionInfo;
use crate::api::Result;
use crate::families::rocketmq::connect;
use crate::replicas::{self, BrokerConnection, LostTopicsAndQueues};

pub(super) const SUBJECT: &str = "queues and replicas";

/// The result of comparing the master of one broker group with its volume and its replicas.
pub(super) struct BrokerGroupComparison {
    master: String,
    address: String,
    lost: Result<LostTopicsAndQueues>,
    replicas: Vec<(String, ReplicaComparison)>,
}

pub(super) async fn query(
    access: &ReleaseConnectionInfo,
    client: Option<&Client>,
    survey: &ClusterSnapshot,
    master: &Broker,
) -> Result<BrokerGroupComparison> {
    let (pods, _) = connect(access)?;
    let (servers, route) = pods.route(&master.address)?;
    let original = BrokerConnection::new(servers, &route, &master.pod);
    // Skip the comparison if a broker does not respond or has no role, because other checks
    // report that.
    let comparable = survey.desired.brokers.iter().filter(|broker| {
        let settings = survey.view().settings(&broker.address);
        broker.name == master.name && settings.is_ok_and(|it| it.id() > Some(0))
    });
    let compared: Result<Vec<_>> = try_join_all(comparable.map(async |replica| {
        let (_, route) = pods.route(&replica.address)?;
        let copy = BrokerConnection::new(servers, &route, &replica.pod);
        Ok((
            replica.pod.clone(),
            replicas::compare(client, copy, original).await?,
        ))
    }))
    .await;
    let compared = compared?;
    let lost = match client {
        Some(client) => replicas::losses(client, original).await,
        None => Ok(LostTopicsAndQueues::default()),
    };
    Ok(BrokerGroupComparison {
        master: master.pod.clone(),
        address: master.address.clone(),
        lost,
        replicas: compared,
    })
}

fn lost_topics(
    seen: &ReleaseSnapshot,
    (master, address): (&str, &str),
    lost: &LostTopicsAndQueues,
    found: &mut Diagnosis,
) {
    for topic in &lost.topics {
        let (name, queues) = (&topic.name, topic.queues.to_string());
        let words = [
            "updateTopic",
            "-b",
            address,
            "-t",
            name,
            "-r",
            &queues,
            "-w",
            &queues,
        ];
        found.add_fix(
            FindingKind::TopicLost,
            format!("master {master} has {} unread messages of topic {name}, which it does not list", topic.unread),
            Remedy::fix(
                "Create the topic again before the messages expire, then restore its settings, such as its message type. Repeat `doctor` for \
                 further topics. A failover or a restart can also bring back the queues of a topic that was deleted on purpose. In that case, \
                 create it and delete it again.",
                seen.client(master, "broker", &words),
            ),
        );
    }
}

/// Reports lost queues and inconsistent replicas. The replicas in `explained` are skipped: their
/// commit logs differ, which has its own finding and repair.
pub(super) fn examine(
    seen: &ReleaseSnapshot,
    BrokerGroupComparison {
        master,
        address,
        lost,
        replicas,
    }: BrokerGroupComparison,
    explained: &[String],
    found: &mut Diagnosis,
) {
    let mut has_intact_copy = false;
    for (replica, comparison) in replicas
        .into_iter()
        .filter(|(pod, _)| !explained.contains(pod))
    {
        let (kind, text, remedy) = match (
            comparison.describe(ReplicaMismatchKind::Surplus),
            comparison.repairable(false),
        ) {
            // The replica may be a former master, and have the only copy of these users.
            (Some(_), _) if !comparison.extra_users.is_empty() => (
                FindingKind::ReplicaInconsistent,
                format!(
                    "has users that the master lacks, so their clients are rejected: {}",
                    Vec::from_iter(comparison.extra_users).join(", ")
                ),
                seen.reconcile(
                    "Give every broker the declared users. Copy any other user from the replica with `mqadmin copyUser` and `copyAcl`, or \
                     delete it there if it was revoked.",
                ),
            ),
            (Some(text), None) => {
                has_intact_copy = true;
                let advice =
                    "Restore the master from the replica, before that queue gets new messages.";
                (
                    FindingKind::QueueLost,
                    text,
                    Remedy::fix(advice, seen.cli("rebuild", &master)),
                )
            }
            (Some(text), Some(_)) => {
                let advice = "Each has something that the other lacks. Copy what you need from the replica: this command discards it. To keep the \
                              replica's version, rebuild the master instead.";
                (
                    FindingKind::ReplicaInconsistent,
                    text,
                    Remedy::fix(
                        advice,
                        seen.cli("rebuild", &format!("{replica} --accept-data-loss")),
                    ),
                )
            }
            (None, Some(text)) => (
                FindingKind::ReplicaInconsistent,
                text,
                seen.reconcile(
                    "Copy the master's queues and metadata to the replica, which then restarts. If the master lacks messages of a topic that nobody has \
                     deleted, it has lost the topic's directory: run `sh /scripts/salvage.sh reindex` in its pod instead.",
                ),
            ),
            (None, None) => continue,
        };
        found.add(
            kind,
            format!("pod {replica}, a replica of {master}, {text}"),
            remedy,
        );
    }
    let lost = found.value_or_record(SUBJECT, lost).unwrap_or_default();
    lost_topics(seen, (&master, &address), &lost, found);
    for topic in lost.queues.iter().filter(|_| !has_intact_copy) {
        found.add(
            FindingKind::QueueLost,
            format!("a queue of topic {topic} was removed from the volume of pod {master}"),
            Remedy::fix(
                "Restart the broker to index its commit log again, before that queue gets new messages. Messages of deleted topics can \
                 return. After `mqadmin cleanExpiredCQ`, no repair is needed, and this finding ends with the queue's next message.",
                seen.pod_command(&master, "broker", "salvage", &["reindex"]),
            ),
        );
    }
}
