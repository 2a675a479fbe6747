//! Findings from the nodes and queues of a RabbitMQ release.

use std::collections::BTreeMap;

use midships_answers::ProblemKind;
use midships_client_rabbitmq::Client;
use midships_model::monitoring::rabbitmq::Thresholds;
use midships_model::view;
use midships_questions_rabbitmq::queues::Filter;
use midships_questions_rabbitmq::status::ClusterMember;
use midships_questions_rabbitmq::{Queues, Status};

use super::catalog::{FindingKind, Severity};
use super::commands::quote;
use super::finding::{Diagnosis, Remedy};
use super::observation::ReleaseSnapshot;
use crate::access::ReleaseConnectionInfo;
use crate::api::Result;
use crate::families::rabbitmq::{MAX_QUEUES, connect};

pub(super) async fn query(access: &ReleaseConnectionInfo) -> Result<Status> {
    let (client, scope) = connect(access)?;
    Ok(Status::ask(&client, &scope).await)
}

pub(super) fn examine(seen: &ReleaseSnapshot, status: &Status, found: &mut Diagnosis) {
    for node in &status.nodes {
        member(seen, node, found);
    }
    let inspect = |advice| Remedy::inspect(advice, seen.cli("rabbitmq status", ""));
    for problem in &status.problems {
        let pod = problem
            .object
            .rsplit_once(':')
            .map(|(pod, _)| pod)
            .filter(|pod| seen.is_ready(pod));
        match pod {
            Some(_) if problem.kind == Some(ProblemKind::LoginRejected) => {
                let remedy = seen.reconcile("Restore the internal user of the hook.");
                // A rejected login of the hook's internal user is only a warning, because
                // applications log in with their own users.
                found
                    .add(FindingKind::CredentialsRejected, problem, remedy)
                    .severity = Severity::Warning;
            }
            Some(pod) => {
                found.add(
                    FindingKind::ServerUnresponsive,
                    problem,
                    seen.read_log("Read its log.", pod),
                );
            }
            None if found.has(FindingKind::OperationRunning) => {}
            None if matches!(
                problem.kind,
                Some(ProblemKind::Split | ProblemKind::Partitioned)
            ) =>
            {
                found.add(
                    FindingKind::Partition,
                    problem,
                    inspect("Check DNS and ports 4369 and 25672 between the pods."),
                );
            }
            None if problem.object == "cluster" => {
                found.add(
                    FindingKind::TopologyProblem,
                    problem,
                    seen.reconcile("Let the post-upgrade Job correct the members."),
                );
            }
            None => {}
        }
    }
    let running = status
        .nodes
        .iter()
        .filter(|node| node.state != "down")
        .count();
    if !status.nodes.is_empty() && running * 2 <= status.nodes.len() {
        let remedy = inspect("Bring the missing nodes back. Do not delete their PVCs.");
        found.add(
            FindingKind::QuorumLost,
            format!("{running} of {} members are running", status.nodes.len()),
            remedy,
        );
    }
}

fn member(seen: &ReleaseSnapshot, node: &ClusterMember, found: &mut Diagnosis) {
    let pod = pod_of(&node.name);
    let mebibytes = |bytes: Option<u64>| bytes.unwrap_or(0) >> 20;
    let (used, limit) = (
        mebibytes(node.used_memory_bytes),
        mebibytes(node.memory_limit_bytes),
    );
    let more_memory = || {
        seen.double(
            "Consume long queues, or raise the memory limit.",
            "server.resources.limits.memory",
        )
    };
    if node.alarms.contains(&"memory") {
        found.add(
            FindingKind::MemoryFull,
            format!("pod {pod} uses {used} of {limit} MiB; its memory alarm blocks all publishers"),
            more_memory(),
        );
    } else if limit > 0
        && used * 100
            > limit
                * seen.threshold(
                    view::Thresholds::memory_percent,
                    Thresholds::default().common.memory_percent,
                )
    {
        found.add(
            FindingKind::MemoryHigh,
            format!("pod {pod} uses {used} of {limit} MiB"),
            more_memory(),
        );
    }
    if node.alarms.contains(&"disk") {
        let evidence = format!(
            "pod {pod} has {} MiB free; its disk alarm blocks all publishers",
            mebibytes(node.free_disk_bytes)
        );
        found.add(FindingKind::DiskFull, evidence, seen.expand(pod));
    }
    if node.state == "maintenance"
        && !found.has(FindingKind::OperationRunning)
        && seen
            .pods
            .iter()
            .all(|pod| pod.metadata.deletion_timestamp.is_none())
    {
        let command = seen.kubectl(&format!(
            "exec {} -c rabbitmq -- rabbitmq-upgrade revive",
            quote(pod)
        ));
        found.add(
            FindingKind::Maintenance,
            format!("pod {pod} accepts no clients"),
            Remedy::fix("If the maintenance is over, revive it.", command),
        );
    }
}

pub(super) async fn query_queues(access: &ReleaseConnectionInfo) -> Result<Queues> {
    let (client, scope) = connect(access)?;
    let filter = Filter {
        limit: Some(MAX_QUEUES),
        ..Filter::default()
    };
    Ok(Queues::ask(&client, &scope, &filter).await)
}

/// Returns a management API client, and the address of each ready RabbitMQ node by pod name.
pub(super) fn ready_nodes(
    seen: &ReleaseSnapshot,
    access: &ReleaseConnectionInfo,
) -> Result<(Client, BTreeMap<String, String>)> {
    let (client, scope) = connect(access)?;
    let nodes = scope.endpoints.into_iter().filter_map(|endpoint| {
        let (pod, _) = endpoint.name.split_once(':')?;
        seen.is_ready(pod)
            .then(|| (pod.to_owned(), endpoint.address.clone()))
    });
    Ok((client, nodes.collect()))
}

/// Extracts the pod name from an Erlang node name such as `rabbit@POD.SERVICE`.
pub(super) fn pod_of(node: &str) -> &str {
    node.split(['@', '.']).nth(1).unwrap_or_default()
}

pub(super) fn examine_queues(seen: &ReleaseSnapshot, queues: &Queues, found: &mut Diagnosis) {
    let inspect = |advice| Remedy::inspect(advice, seen.cli("rabbitmq queues", ""));
    let is_explained = found.has_cause() || found.has(FindingKind::OperationRunning);
    for problem in queues
        .problems
        .iter()
        .filter(|problem| problem.object.starts_with("queue "))
    {
        if problem.kind != Some(ProblemKind::OfflineReplicas) {
            found.add(
                FindingKind::QueueUnavailable,
                problem,
                inspect("Bring back the nodes that hold them."),
            );
        } else if !is_explained {
            found.add(
                FindingKind::ReplicationBroken,
                problem,
                inspect("Read the logs of the named nodes."),
            );
        }
    }
}
