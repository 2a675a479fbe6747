//! Findings from the nodes and queues of a RabbitMQ release.

use futures::future::join_all;
use midships_client_rabbitmq::QueueType;
use midships_model::monitoring::rabbitmq::Thresholds;
use midships_questions_rabbitmq::queues::{Filter, Queue};
use midships_questions_rabbitmq::status::Member;
use midships_questions_rabbitmq::{Queues, Status};
use serde_json::Value;

use super::catalog::{Kind, Severity};
use super::commands::quote;
use super::finding::{Diagnosis, Remedy};
use super::observation::Observation;
use crate::access::Access;
use crate::api::Result;
use crate::families::rabbitmq::{MAX_QUEUES, connect};

/// How many queues are checked for stuck consumers, longest first. Each costs a request.
const MAX_SUSPECTS: usize = 8;

pub(super) async fn query(access: &Access) -> Result<Status> {
    let (client, scope) = connect(access)?;
    Ok(Status::ask(&client, &scope).await)
}

pub(super) fn examine(seen: &Observation, status: &Status, found: &mut Diagnosis) {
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
            Some(_) if problem.why.contains("rejected the login") => {
                let remedy = seen.reconcile("Restore the internal user of the hook.");
                // The applications have users of their own.
                found
                    .add(Kind::CredentialsRejected, problem, remedy)
                    .severity = Severity::Warning;
            }
            Some(pod) => {
                found.add(
                    Kind::ServerUnresponsive,
                    problem,
                    seen.read_log("Read its log.", pod),
                );
            }
            None if found.has(Kind::OperationRunning) => {}
            None if problem.why.starts_with("is split")
                || problem.why.starts_with("is partitioned") =>
            {
                found.add(
                    Kind::Partition,
                    problem,
                    inspect("Check DNS and ports 4369 and 25672 between the pods."),
                );
            }
            None if problem.object == "cluster" => {
                found.add(
                    Kind::TopologyProblem,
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
            Kind::QuorumLost,
            format!("{running} of {} members are running", status.nodes.len()),
            remedy,
        );
    }
}

fn member(seen: &Observation, node: &Member, found: &mut Diagnosis) {
    let pod = node.name.split(['@', '.']).nth(1).unwrap_or_default();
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
            Kind::MemoryFull,
            format!("pod {pod} uses {used} of {limit} MiB; its memory alarm blocks all publishers"),
            more_memory(),
        );
    } else if limit > 0
        && used * 100
            > limit * seen.threshold("memoryPercent", Thresholds::default().common.memory_percent)
    {
        found.add(
            Kind::MemoryHigh,
            format!("pod {pod} uses {used} of {limit} MiB"),
            more_memory(),
        );
    }
    if node.alarms.contains(&"disk") {
        let evidence = format!(
            "pod {pod} has {} MiB free; its disk alarm blocks all publishers",
            mebibytes(node.free_disk_bytes)
        );
        found.add(Kind::DiskFull, evidence, seen.expand("persistence", pod));
    }
    if node.state == "maintenance"
        && !found.has(Kind::OperationRunning)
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
            Kind::Maintenance,
            format!("pod {pod} accepts no clients"),
            Remedy::fix("If the maintenance is over, revive it.", command),
        );
    }
}

/// The queues, and those whose consumers hold messages but have acknowledged none in the last minute.
pub(super) async fn query_queues(access: &Access) -> Result<(Queues, Vec<Queue>)> {
    let (client, scope) = connect(access)?;
    let queues = Queues::ask(
        &client,
        &scope,
        &Filter {
            limit: Some(MAX_QUEUES),
            ..Filter::default()
        },
    )
    .await;
    let is_suspect = |queue: &&Queue| waiting(queue) > 0 && queue.messages_unacknowledged > Some(0);
    let mut suspects: Vec<_> = queues.queues.iter().filter(is_suspect).collect();
    suspects.sort_by_key(|queue| std::cmp::Reverse(waiting(queue)));
    let checks = suspects.into_iter().take(MAX_SUSPECTS).map(async |queue| {
        let leader = scope.endpoints.iter().find(|endpoint| {
            queue.leader.split(['@', '.']).nth(1) == endpoint.name.split(':').next()
        })?;
        let query = [
            ("msg_rates_age", "60"),
            ("msg_rates_incr", "5"),
            ("columns", "message_stats"),
        ];
        let details: Value = client
            .get(
                &leader.address,
                &["queues", &queue.vhost, &queue.name],
                &query,
            )
            .await
            .ok()?;
        let rate = details["message_stats"]["ack_details"]["avg_rate"].as_f64()?;
        (rate <= 0.0).then(|| queue.clone())
    });
    let stuck = join_all(checks).await.into_iter().flatten().collect();
    Ok((queues, stuck))
}

/// The messages that wait for delivery. A stream keeps them all.
fn waiting(queue: &Queue) -> u64 {
    queue
        .messages_ready
        .filter(|_| queue.kind != QueueType::Stream)
        .unwrap_or(0)
}

pub(super) fn examine_queues(
    seen: &Observation,
    queues: &Queues,
    stuck: &[Queue],
    found: &mut Diagnosis,
) {
    let inspect = |advice| Remedy::inspect(advice, seen.cli("rabbitmq queues", ""));
    let name = |queue: &Queue| format!("queue {} in vhost {}", queue.name, queue.vhost);
    let is_explained = found.has_cause() || found.has(Kind::OperationRunning);
    for problem in queues
        .problems
        .iter()
        .filter(|problem| problem.object.starts_with("queue "))
    {
        if !problem.why.starts_with("has offline replicas") {
            found.add(
                Kind::QueueUnavailable,
                problem,
                inspect("Bring back the nodes that hold them."),
            );
        } else if !is_explained {
            found.add(
                Kind::ReplicationBroken,
                problem,
                inspect("Read the logs of the named nodes."),
            );
        }
    }
    for queue in stuck {
        let evidence = format!(
            "{} messages wait in {}, whose consumers have acknowledged none for a minute",
            waiting(queue),
            name(queue)
        );
        found.add(
            Kind::ConsumersStuck,
            evidence,
            inspect("Look for a blocked consumer, and restart it."),
        );
    }
    let limit = seen.threshold("backlogMessages", Thresholds::default().backlog_messages);
    let has_consumers = queues.queues.iter().any(|queue| queue.consumers > Some(0));
    for queue in queues.queues.iter().filter(|queue| waiting(queue) > 0) {
        let evidence = format!("{} messages wait in {}", waiting(queue), name(queue));
        if waiting(queue) > limit {
            found.add(Kind::Backlog, &evidence, inspect("Add consumers."));
        }
        if queue.consumers == Some(0) {
            // Dead-letter and delay queues have no consumers by design.
            let severity = if has_consumers {
                Severity::Notice
            } else {
                Severity::Warning
            };
            found
                .add(
                    Kind::ConsumersMissing,
                    evidence,
                    inspect("Start the consumers."),
                )
                .severity = severity;
        }
    }
}
