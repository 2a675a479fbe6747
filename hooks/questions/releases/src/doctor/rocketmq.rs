//! Findings from the brokers and consumer groups of a RocketMQ release.

use std::collections::BTreeSet;
use std::time::Duration;

use jiff::Timestamp;
use kube::ResourceExt;
use midships_answers::ProblemKind;
use midships_client_rocketmq::credentials::is_about_credentials;
use midships_model::monitoring::rocketmq::Thresholds;
use midships_model::rocketmq::SyncMode;
use midships_model::view;
use midships_questions_rocketmq::clusters::BrokerState;
use midships_questions_rocketmq::groups::Group;
use midships_questions_rocketmq::offsets::QueueOffset;
use midships_questions_rocketmq::{Clusters, Groups, Offsets, QueryScope};

use super::catalog::FindingKind;
use super::commands::quote;
use super::disks;
use super::finding::{Diagnosis, Remedy};
use super::observation::ReleaseSnapshot;
use crate::access::ReleaseConnectionInfo;
use crate::api::{Result, labelled};
use crate::families::rocketmq::{cluster_name, connect};

/// The replication lag above which a replica is reported. Master and replica are sampled at
/// different times, so a busy replica always shows a small lag.
const LAG_BYTES: i64 = 64 << 20;
/// How long to wait for a consumer's next offset commit. Consumers commit every five seconds.
const COMMIT_INTERVAL: Duration = Duration::from_secs(6);

/// Queries the release's brokers.
pub(super) async fn query(access: &ReleaseConnectionInfo) -> Result<Clusters> {
    let (pods, scope) = connect(access)?;
    Ok(Clusters::ask(&pods, &scope).await)
}

/// Replaces the brokers' addresses by pod names, and drops the brokers of other releases.
pub(super) fn name_pods(mut clusters: Clusters, access: &ReleaseConnectionInfo) -> Clusters {
    let places = access.places();
    let name = |address: &mut String| places.pod_of(address).map(|pod| *address = pod).is_some();
    clusters
        .brokers
        .retain_mut(|broker| name(&mut broker.address));
    clusters
        .problems
        .retain_mut(|problem| name(&mut problem.object));
    clusters
}

pub(super) fn examine(seen: &ReleaseSnapshot, clusters: &Clusters, found: &mut Diagnosis) {
    let is_operating = found.has(FindingKind::OperationRunning);
    for problem in clusters
        .problems
        .iter()
        .filter(|problem| seen.is_ready(&problem.object) && !is_operating)
    {
        if is_about_credentials(&problem.why) {
            found.add(
                FindingKind::CredentialsRejected,
                problem,
                seen.reconcile("Restore the keys in the Secret, then run the post-upgrade Job."),
            );
        } else {
            let kind = if problem.kind == Some(ProblemKind::BrokerUnlisted) {
                FindingKind::TopologyProblem
            } else {
                FindingKind::ServerUnresponsive
            };
            found.add(
                kind,
                problem,
                seen.read_log("Read its log.", &problem.object),
            );
        }
    }
    for broker in &clusters.brokers {
        disk(seen, broker, found);
        if let Some(bytes) = broker.behind_bytes.filter(|bytes| *bytes > LAG_BYTES) {
            let evidence = format!(
                "pod {} lacks {} MiB of its master's commit log",
                broker.address,
                bytes >> 20
            );
            found.add(
                FindingKind::ReplicationLag,
                evidence,
                seen.read_log(
                    "Check its disk, and its connection to the master.",
                    &broker.address,
                ),
            );
        }
    }
    let has_answer = clusters
        .name_servers
        .iter()
        .any(|server| server.version.is_some());
    if has_answer && !is_operating && seen.values().brokers().enabled() != Some(false) {
        for group in 0..seen.values().brokers().groups().unwrap_or(0) {
            broker_group(seen, clusters, &group.to_string(), found);
        }
    }
    let mut permissions = clusters
        .brokers
        .iter()
        .filter(|broker| broker.id == 0)
        .filter_map(|master| master.permission.as_deref())
        .peekable();
    if permissions.peek().is_some() && permissions.all(|permission| !permission.contains('w')) {
        found.add(
            FindingKind::WritesRejected,
            "no master is writable",
            seen.reconcile("Make the masters writable."),
        );
    }
}

fn disk(seen: &ReleaseSnapshot, broker: &BrokerState, found: &mut Diagnosis) {
    let Some(percent) = broker.disk_used.map(|ratio| 100.0 * ratio) else {
        return;
    };
    let full = f64::from(disks::broker_limit(seen));
    let filling = u32::try_from(seen.threshold(
        view::Thresholds::volume_percent,
        Thresholds::default().common.volume_percent,
    ))
    .unwrap_or(100);
    let (pod, remedy) = (&broker.address, seen.expand(&broker.address));
    if percent > full + 0.5 {
        found.add(FindingKind::DiskFull, format!("the disk of pod {pod} is {percent:.0}% full, and it rejects messages above {full:.0}%"), remedy);
    } else if percent > f64::from(filling) {
        found.add(
            FindingKind::DiskFilling,
            format!("the disk of pod {pod} is {percent:.0}% full"),
            remedy,
        );
    }
}

/// Adds evidence that a broker group has no master.
pub(super) fn no_master(seen: &ReleaseSnapshot, evidence: &str, found: &mut Diagnosis) {
    let remedy = seen.list_pods("Get its brokers running with their volumes.");
    found.add(FindingKind::NoMaster, evidence, remedy);
}

fn broker_group(seen: &ReleaseSnapshot, clusters: &Clusters, group: &str, found: &mut Diagnosis) {
    let pods = seen
        .pods_of("broker")
        .filter(|pod| labelled(&pod.metadata, "midships/group") == Some(group));
    let pods: Vec<_> = pods.map(ResourceExt::name_any).collect();
    let brokers: Vec<_> = clusters
        .brokers
        .iter()
        .filter(|broker| pods.contains(&broker.address))
        .collect();
    for pod in pods
        .iter()
        .filter(|pod| seen.is_ready(pod) && brokers.iter().all(|broker| broker.address != **pod))
    {
        found.add(
            FindingKind::ServerUnresponsive,
            format!("no name server lists pod {pod}"),
            seen.read_log("Read its log.", pod),
        );
    }
    let Some(master) = brokers.iter().find(|broker| {
        broker.id == 0 && (broker.version.is_some() || seen.is_ready(&broker.address))
    }) else {
        no_master(seen, &format!("broker group {group} has no master"), found);
        return;
    };
    let pod = &master.address;
    let values = seen.values();
    let lacks_replica = (brokers.len() == 1 || master.replicas_in_sync == Some(0))
        && values.brokers().replication().is(SyncMode::Synchronous)
        && values.brokers().replicas_per_group() != Some(0)
        && !values.controllers().enabled();
    let is_read_only = master
        .permission
        .as_ref()
        .is_some_and(|permission| !permission.contains('w'));
    if master.awaits_replica {
        found.add(
            FindingKind::WritesRejected,
            format!("synchronous master {pod} takes no sends until a replica has caught up"),
            Remedy::inspect(
                "Restore a replica. To take sends until then, of which only this master has a copy, run this command.",
                seen.pod_command(pod, "broker", "accept-single-copy", &[]),
            ),
        );
        return;
    }
    if is_read_only {
        found.add(
            FindingKind::BrokerReadOnly,
            format!("master {pod} rejects messages because of its brokerPermission"),
            seen.reconcile("Make it writable again."),
        );
    }
    if lacks_replica {
        // An operator has accepted a single copy.
        let (kind, effect) = if master.role.as_deref() == Some("ASYNC_MASTER") {
            (
                FindingKind::ReplicationLag,
                "and acknowledges single copies until it restarts",
            )
        } else {
            (FindingKind::WritesRejected, "so no send is confirmed")
        };
        found.add(
            kind,
            format!("synchronous master {pod} has no replica in sync, {effect}"),
            seen.list_pods("Restore a replica."),
        );
    }
}

/// The consumer groups, and the queues whose connected consumers do not advance.
pub(super) async fn query_consumers(
    seen: &ReleaseSnapshot,
    access: &ReleaseConnectionInfo,
) -> Result<(Vec<Group>, Vec<QueueOffset>)> {
    let (pods, scope) = connect(access)?;
    let scope = QueryScope {
        cluster: Some(cluster_name(&seen.desired).to_owned()),
        ..scope
    };
    let mut groups = Groups::ask(&pods, &scope).await.groups;
    // Skip groups without lag, and broadcasting groups, whose consumers store their offsets locally
    // instead of on the broker.
    groups.retain(|group| group.lag > 0 && group.model.as_deref() != Some("broadcasting"));
    let connected: BTreeSet<_> = groups
        .iter()
        .filter(|group| !group.members.is_empty())
        .map(|group| &group.group)
        .collect();
    let delay = seen.threshold(
        view::Thresholds::consumer_delay_seconds,
        Thresholds::default().consumer_delay_seconds,
    );
    let is_old = |time: &String| {
        time.parse().is_ok_and(|time: Timestamp| {
            seen.now.duration_since(time).as_secs().unsigned_abs() > delay
        })
    };
    let suspects = async || {
        let mut queues = Offsets::ask(&pods, &scope).await.queues;
        queues.retain(|progress| {
            progress.queue.lag > 0
                && connected.contains(&progress.group)
                && progress.consumed.as_ref().is_none_or(is_old)
        });
        queues
    };
    let first = if connected.is_empty() {
        Vec::new()
    } else {
        suspects().await
    };
    let mut stuck = Vec::new();
    // On a quiet topic, a healthy consumer also looks stuck until it commits the newest message.
    // Wait one commit interval and check again.
    if !first.is_empty() {
        tokio::time::sleep(COMMIT_INTERVAL).await;
        let position = |progress: &QueueOffset| {
            (
                progress.group.clone(),
                progress.topic.clone(),
                progress.queue.broker.clone(),
                progress.queue.queue,
                progress.queue.consumer_offset,
            )
        };
        let first: BTreeSet<_> = first.iter().map(position).collect();
        stuck = suspects().await;
        stuck.retain(|it| first.contains(&position(it)));
    }
    Ok((groups, stuck))
}

pub(super) fn examine_consumers(
    seen: &ReleaseSnapshot,
    groups: &[Group],
    stuck: &[QueueOffset],
    found: &mut Diagnosis,
) {
    let inspect = |advice, group: &str| {
        Remedy::inspect(
            advice,
            seen.cli("rocketmq progress", &format!("--group={}", quote(group))),
        )
    };
    for QueueOffset {
        group,
        topic,
        queue,
        ..
    } in stuck
    {
        let evidence = format!(
            "group {group} is connected but does not advance in queue {} of {topic} on {}, where {} messages wait",
            queue.queue, queue.broker, queue.lag
        );
        found.add(
            FindingKind::ConsumersStuck,
            evidence,
            inspect(
                "Look for a blocked consumer or a failing ordered message.",
                group,
            ),
        );
    }
    let limit = seen.threshold(
        view::Thresholds::consumer_lag_messages,
        Thresholds::default().consumer_lag_messages,
    );
    for Group {
        group,
        members,
        lag,
        ..
    } in groups
    {
        if members.is_empty() {
            let remedy = inspect(
                "Start the consumers, or delete the group if it is retired.",
                group,
            );
            found.add(
                FindingKind::ConsumersMissing,
                format!("{lag} messages wait for group {group}, which has no consumer"),
                remedy,
            );
        } else if lag.unsigned_abs() > limit {
            found.add(
                FindingKind::Backlog,
                format!("{lag} messages wait for group {group}"),
                inspect("Add consumers, up to the number of queues.", group),
            );
        }
    }
}
