//! Adds and removes the replicas of quorum queues and streams, and spreads their leaders.

use std::collections::BTreeMap;

use midships_client_rabbitmq::definitions::DefinitionId;
use midships_client_rabbitmq::{Queue, QueueType};
use midships_engine::step::{Memory, Verdict};
use midships_model::rabbitmq::Values;
use midships_operations_workloads::verdict::{act, wait};
use serde::{Deserialize, Serialize};

use super::condition::{Assessment, StepBehavior, pause, require};
use crate::cli::CliCommand;
use crate::cluster::{ObservedCluster, PendingReason, RunningServer, prefetch};
use crate::names::{listed, short};
use crate::redundancy::{can_spare, is_unplaced, keeps_quorum, leader_offset};
use crate::{AdditionalPodQuery, PodCommand, PodQuery};

/// How many queues are inspected or changed between two observations.
pub(crate) const BATCH: usize = 32;

/// How many times one run rebalances. An even spread is not always reachable.
const REBALANCES: u32 = 3;

pub(crate) fn id(queue: &Queue) -> DefinitionId {
    DefinitionId::Queue(queue.vhost.clone(), queue.name.clone())
}

fn addition(queue: &Queue, node: &str) -> PodCommand {
    let (vhost, name, node) = (queue.vhost.clone(), queue.name.clone(), node.to_owned());
    match queue.kind {
        QueueType::Stream => PodCommand::Cli(CliCommand::AddStreamReplica(vhost, name, node)),
        _ => PodCommand::AddReplica(vhost, name, node),
    }
}

pub(crate) fn removal(queue: &Queue, node: &str) -> PodCommand {
    let (vhost, name, node) = (queue.vhost.clone(), queue.name.clone(), node.to_owned());
    match queue.kind {
        QueueType::Stream => PodCommand::Cli(CliCommand::RemoveStreamReplica(vhost, name, node)),
        _ => PodCommand::RemoveReplica(vhost, name, node),
    }
}

/// Counts how often each node occurs in `nodes`. The result has only the running members that the
/// values keep.
fn tally<'a>(
    cluster: &ObservedCluster<'_>,
    entry: RunningServer<'a>,
    nodes: impl Iterator<Item = &'a String>,
) -> BTreeMap<&'a String, usize> {
    let usable = entry
        .members()
        .filter(|node| cluster.stays(node) && entry.server.sees(node));
    let mut counts: BTreeMap<_, _> = usable.map(|node| (node, 0)).collect();
    for node in nodes {
        counts.entry(node).and_modify(|count| *count += 1);
    }
    counts
}

/// The step that adds replicas until every quorum queue and stream has `target` replicas on the
/// desired nodes, as far as those nodes are running.
#[derive(Clone, Copy, Debug, Serialize, Deserialize)]
pub(crate) struct AddReplicasStep {
    target: usize,
}

impl AddReplicasStep {
    pub(crate) fn of(values: &Values) -> Self {
        let target = match values.queues.replicas {
            0 => values.replicas,
            // Use at least three replicas if there are enough nodes. With fewer, a queue loses its
            // quorum whenever one of its nodes stops.
            wanted => wanted.max(3).min(values.replicas),
        };
        Self {
            target: target as usize,
        }
    }

    /// Evaluates the step through the management API of one server.
    pub(super) fn assess_through(
        self,
        cluster: &ObservedCluster<'_>,
        entry: RunningServer<'_>,
    ) -> Assessment {
        let queues = entry.queues()?;
        let mut load = tally(
            cluster,
            entry,
            queues.iter().flat_map(|queue| &queue.members),
        );
        let desired: Vec<String> = (0..cluster.replicas)
            .map(|ordinal| cluster.names.node(ordinal))
            .collect();
        let (mut commands, mut missing) = (Vec::new(), 0);
        // Skip the queues that have no quorum, because they cannot change their members.
        for queue in queues
            .iter()
            .filter(|queue| 2 * queue.online.len() > queue.members.len())
        {
            let placed = queue
                .members
                .iter()
                .filter(|node| desired.contains(node))
                .count();
            let free = load
                .iter_mut()
                .filter(|(node, _)| !queue.members.contains(node));
            if placed < self.target
                && let Some((node, count)) = free.min_by_key(|(_, count)| **count)
            {
                *count += 1;
                missing += self.target - placed;
                commands.push(addition(queue, node).on(entry.ordinal));
            }
        }
        commands.truncate(4 * BATCH);
        Ok(act(
            commands,
            format!("adding queue and stream replicas, {missing} left"),
        ))
    }
}

impl StepBehavior for AddReplicasStep {
    fn name(&self) -> String {
        "replicas_added".to_owned()
    }

    fn assess(&self, cluster: &ObservedCluster<'_>) -> Assessment {
        self.assess_through(cluster, cluster.entry()?)
    }

    fn seconds(&self, values: &Values) -> u32 {
        values.deadline_seconds()
    }
}

/// The step that removes all quorum queue and stream replicas from a node that a scale-in removes.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub(crate) struct RemoveReplicasStep {
    pub(crate) node: String,
    pub(crate) growth: AddReplicasStep,
}

impl RemoveReplicasStep {
    fn shrink_stream(
        &self,
        cluster: &ObservedCluster<'_>,
        entry: RunningServer<'_>,
        stream: &Queue,
    ) -> Assessment {
        let name = id(stream).to_string();
        let replicas = entry.stream_replicas(stream)?;
        let written = leader_offset(replicas).ok_or_else(|| {
            PendingReason::Wait(format!(
                "{name} has no leader; start its nodes, or run `rabbitmq-streams restart_stream`"
            ))
        })?;
        let offset = cluster.seen.memory.get(&name).copied().unwrap_or(written);
        if can_spare(stream, &self.node, replicas, offset) {
            let why = format!("removing the replica of {name} from {}", short(&self.node));
            return Ok(act([removal(stream, &self.node).on(entry.ordinal)], why));
        }
        Ok(Verdict::Wait {
            why: format!("the other replicas of {name} have not reached offset {offset}"),
            progress: None,
            memory: Memory::from([(name, offset)]),
        })
    }
}

impl StepBehavior for RemoveReplicasStep {
    fn name(&self) -> String {
        format!("replicas_removed/{}", short(&self.node))
    }

    fn assess(&self, cluster: &ObservedCluster<'_>) -> Assessment {
        // Check again, because clients may have declared queues since the plan was made.
        require!(self.growth.assess(cluster)?);
        let entry = cluster.entry()?;
        if let Some(queue) = entry
            .queues()?
            .iter()
            .find(|queue| queue.is_replicated() && is_unplaced(queue))
        {
            return Ok(wait(format!(
                "{} does not report its replicas; start its nodes, or delete it",
                id(queue)
            )));
        }
        let hosted = entry
            .queues()?
            .iter()
            .filter(|queue| queue.members.contains(&self.node));
        let (streams, mut queues): (Vec<_>, Vec<_>) =
            hosted.partition(|queue| queue.kind == QueueType::Stream);
        if queues.is_empty() {
            return streams.first().map_or(Ok(Verdict::Done), |stream| {
                self.shrink_stream(cluster, entry, stream)
            });
        }
        let left = queues.len() + streams.len();
        queues.truncate(BATCH);
        let voters = |queue: &Queue| PodQuery::Voters(queue.vhost.clone(), queue.name.clone());
        prefetch(
            cluster.seen,
            queues.iter().map(|queue| entry.query(voters(queue))),
        )?;
        let safe = queues.iter().filter(|queue| {
            entry
                .names(voters(queue))
                .is_ok_and(|voters| keeps_quorum(queue, &self.node, voters))
        });
        require!(act(
            safe.map(|queue| removal(queue, &self.node).on(entry.ordinal)),
            format!("removing replicas from {}, {left} left", short(&self.node)),
        ));
        entry.names(voters(queues[0]))?;
        Ok(wait(format!(
            "too few other replicas are running and up to date (see `rabbitmq-queues quorum_status`): {}",
            listed(queues.into_iter().map(id))
        )))
    }

    fn seconds(&self, values: &Values) -> u32 {
        values.deadline_seconds()
    }
}

/// The step that rebalances the leaders of quorum queues and streams, until no node leads more than
/// its share or `REBALANCES` attempts were made.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub(crate) struct RebalanceLeadersStep {}

impl StepBehavior for RebalanceLeadersStep {
    fn name(&self) -> String {
        "leaders_balanced".to_owned()
    }

    fn assess(&self, cluster: &ObservedCluster<'_>) -> Assessment {
        let entry = cluster.entry()?;
        let replicated = entry.queues()?.iter().filter(|queue| queue.is_replicated());
        let leaders = tally(cluster, entry, replicated.map(|queue| &queue.node));
        let share = leaders
            .values()
            .sum::<usize>()
            .div_ceil(leaders.len().max(1));
        let most = leaders.values().max().copied().unwrap_or_default();
        if most <= share || cluster.activity.rebalances >= REBALANCES {
            return Ok(Verdict::Done);
        }
        let why =
            format!("rebalancing leaders: one node leads {most} queues, and its share is {share}");
        if cluster.activity.rebalances > 0 {
            require!(pause(cluster, 10, &why));
        }
        Ok(act([PodCommand::Rebalance.on(entry.ordinal)], why))
    }
}

/// The step that waits for the stream coordinator to have a member on every running node. Until
/// then, the loss of one node can stop all streams.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub(crate) struct AwaitStreamCoordinatorStep {}

impl StepBehavior for AwaitStreamCoordinatorStep {
    fn name(&self) -> String {
        "coordinator_grown".to_owned()
    }

    fn assess(&self, cluster: &ObservedCluster<'_>) -> Assessment {
        let entry = cluster.entry()?;
        if entry
            .queues()?
            .iter()
            .all(|queue| queue.kind != QueueType::Stream)
        {
            return Ok(Verdict::Done);
        }
        match cluster.inspect(entry.ordinal, AdditionalPodQuery::UncoordinatedNodes) {
            Ok([]) => Ok(Verdict::Done),
            Err(queries @ PendingReason::Queries(_)) => Err(queries),
            // Wait only for a limited time. The stream coordinator keeps adding nodes by itself, so
            // a delay must not block Helm.
            _ => Ok(pause(
                cluster,
                75,
                "the stream coordinator is adding the new nodes",
            )),
        }
    }

    fn seconds(&self, values: &Values) -> u32 {
        values.deadline_seconds()
    }
}
