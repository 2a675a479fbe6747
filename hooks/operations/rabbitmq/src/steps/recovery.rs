//! Repairs queues and the metadata store after volumes were lost.

use midships_client_rabbitmq::{Queue, QueueType};
use midships_engine::step::Verdict;
use midships_model::rabbitmq::Values;
use midships_operations_workloads::verdict::act;
use serde::{Deserialize, Serialize};

use super::classic;
use super::condition::{Assessment, StepBehavior, pause, require};
use super::credentials::{grant_permissions, restore_user};
use super::replicas::{id, removal};
use crate::agent::{AgentInstruction, NodeMode};
use crate::cli::CliCommand;
use crate::cluster::{ObservedCluster, PendingReason, Result, RunningServer, refuse};
use crate::names::listed;
use crate::{Command, PodCommand};

/// Whether a queue has surviving replicas, but too few to elect a leader ever again.
pub(crate) fn lost_quorum(queue: &Queue, is_lost: impl Fn(&String) -> bool) -> bool {
    let surviving = queue.members.iter().filter(|node| !is_lost(node)).count();
    surviving > 0 && 2 * surviving <= queue.members.len()
}

/// Deletes the queues that have no surviving copy, and removes the lost replicas of the others.
///
/// The messages of those queues were lost with their volumes, so deleting them loses nothing more.
/// Their definitions are saved first, so that they can be declared again.
fn purge(entry: RunningServer<'_>, is_lost: impl Fn(&String) -> bool) -> Assessment {
    let queues = entry.queues()?.iter();
    let (gone, surviving): (Vec<_>, Vec<_>) = queues.partition(|queue| {
        if queue.is_replicated() {
            !queue.members.is_empty() && queue.members.iter().all(&is_lost)
        } else {
            is_lost(&queue.node)
        }
    });
    let why = format!(
        "these queues lost their only copy and will be recreated empty: {}",
        listed(gone.iter().copied().map(id))
    );
    if let Some(save) = classic::save(entry, gone.iter().copied())? {
        let record = classic::record_loss(entry, gone, "lost its data");
        return Ok(act(record.into_iter().chain([save]), why));
    }
    // Do not delete the classic queues of a node that is still a member. RabbitMQ deletes them when
    // that node is removed from the cluster.
    let leftovers = gone
        .into_iter()
        .filter(|queue| queue.is_replicated() || !entry.server.lists(&queue.node));
    let deletions = leftovers.map(|queue| vec![PodCommand::Delete(id(queue))]);
    // Remove all lost replicas of a queue in one command, because a stream without a leader keeps
    // listing a replica that was removed.
    let removals = surviving.into_iter().map(|queue| {
        let lost = queue.members.iter().filter(|node| is_lost(node));
        let demotion =
            (queue.kind == QueueType::Stream && lost_quorum(queue, &is_lost)).then(|| {
                PodCommand::Cli(CliCommand::DemoteStreamLeader(
                    queue.vhost.clone(),
                    queue.name.clone(),
                ))
            });
        demotion
            .into_iter()
            .chain(lost.map(|node| removal(queue, node)))
            .collect::<Vec<_>>()
    });
    let commands: Vec<_> = removals
        .chain(deletions)
        .filter(|writes| !writes.is_empty())
        .map(|writes| Command::Pod(entry.ordinal, writes))
        .collect();
    let why = format!(
        "removing lost replicas from {} queues and streams",
        commands.len()
    );
    Ok(act(commands, why))
}

/// The step that removes all queue replicas from the nodes whose volumes were lost.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub(crate) struct RemoveLostReplicasStep {
    pub(crate) ordinals: Vec<u32>,
    /// Whether queues that lost their quorum continue from one surviving replica.
    pub(crate) is_forced: bool,
}

impl StepBehavior for RemoveLostReplicasStep {
    fn name(&self) -> String {
        "lost_replicas_removed".to_owned()
    }

    fn assess(&self, cluster: &ObservedCluster<'_>) -> Assessment {
        let entry = cluster.entry()?;
        let mut lost = Vec::new();
        for &ordinal in &self.ordinals {
            if !cluster.report(ordinal)?.has_data() {
                lost.push(cluster.names.node(ordinal));
            }
        }
        let is_lost = |node: &String| lost.contains(node);
        for queue in entry
            .queues()?
            .iter()
            .filter(|queue| lost_quorum(queue, is_lost))
        {
            // Force a queue only when all its surviving replicas are online: one that is down may
            // have the newest messages, or may turn out to be lost too. Prefer the last leader,
            // which has every message.
            let surviving = || queue.members.iter().filter(|node| !is_lost(node));
            let is_complete = surviving().all(|node| queue.online.contains(node));
            let survivor = surviving()
                .min_by_key(|node| **node != queue.node)
                .and_then(|node| cluster.names.ordinal(node));
            let Some(survivor) = survivor.filter(|_| self.is_forced && is_complete) else {
                return Err(PendingReason::Wait(format!(
                    "{} has no quorum; start its nodes, or upgrade again to force a recovery",
                    id(queue)
                )));
            };
            if queue.kind == QueueType::Quorum {
                let force = PodCommand::Cli(CliCommand::ForceQueue(
                    queue.vhost.clone(),
                    queue.name.clone(),
                ));
                return Ok(act(
                    [force.on(survivor)],
                    format!("forcing {} to continue from one replica", id(queue)),
                ));
            }
        }
        purge(entry, is_lost)
    }

    fn seconds(&self, values: &Values) -> u32 {
        values.deadline_seconds()
    }
}

/// The forced recovery step that turns one surviving node into a cluster of its own, which the
/// other nodes can then join.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub(crate) struct ForceMajorityStep {
    pub(crate) survivor: u32,
    /// The pod ordinal and ID of each volume that had data when the user confirmed the forced
    /// recovery, including the volume of the node that is kept.
    #[serde(default)]
    pub(crate) volumes: Vec<(u32, String)>,
}

impl ForceMajorityStep {
    /// Refuses if the volumes with data are not the confirmed ones, for example because a lost one was restored.
    fn check_volumes(&self, cluster: &ObservedCluster<'_>) -> Result<()> {
        for (ordinal, _) in &self.volumes {
            cluster.report(*ordinal)?;
        }
        let unconfirmed = cluster.matching(|report| {
            let volume = (report.ordinal, report.record.volume.clone());
            report.has_data() && !self.volumes.contains(&volume)
        });
        if unconfirmed.is_empty() {
            return Ok(());
        }
        refuse(
            "recovery.confirmation",
            format!(
                "these pods have data that the confirmation does not cover: {}",
                listed(
                    unconfirmed
                        .into_iter()
                        .map(|ordinal| cluster.names.pod(ordinal))
                )
            ),
            "upgrade with another or an empty `recovery.confirmation`; the Job prints a new text if it still needs one",
        )
    }

    fn run(&self, commands: impl IntoIterator<Item = CliCommand>, why: &str) -> Verdict<Command> {
        act(
            [Command::Pod(
                self.survivor,
                commands.into_iter().map(PodCommand::Cli).collect(),
            )],
            why,
        )
    }

    fn enter(&self, mode: NodeMode, why: &str) -> Verdict<Command> {
        act(
            [PodCommand::Order(AgentInstruction::Enter(mode)).on(self.survivor)],
            why,
        )
    }

    /// Removes every trace of the other nodes from the one running node that the forced recovery
    /// keeps.
    fn shrink(&self, cluster: &ObservedCluster<'_>, broker: RunningServer<'_>) -> Assessment {
        let node = cluster.names.node(self.survivor);
        require!(grant_permissions(broker)?);
        let queues = broker.queues()?;
        if queues.iter().any(|queue| {
            queue.kind == QueueType::Quorum && lost_quorum(queue, |other| *other != node)
        }) {
            return Ok(self.run(
                [CliCommand::ForceLocalQueues],
                "forcing quorum queues to continue from the survivor",
            ));
        }
        require!(purge(broker, |other| *other != node)?);
        if let Some(other) = broker.members().find(|other| **other != node) {
            return Ok(self.run(
                [CliCommand::Forget(other.clone())],
                "removing a lost node from the cluster",
            ));
        }
        Ok(self.enter(
            NodeMode::Normal,
            "restarting the survivor with its regular configuration",
        ))
    }
}

impl StepBehavior for ForceMajorityStep {
    fn name(&self) -> String {
        "majority_forced".to_owned()
    }

    fn assess(&self, cluster: &ObservedCluster<'_>) -> Assessment {
        let report = cluster.report(self.survivor)?;
        if !report.has_data() {
            return Err(cluster.waiting_for(self.survivor, "has lost its data too"));
        }
        if report.record.mode != NodeMode::Recovering {
            if cluster.entry().is_ok() {
                return Ok(Verdict::Done);
            }
            if !cluster.lost_majority(&report.record.members) {
                return Err(cluster.waiting_for(self.survivor, "is restarting"));
            }
        }
        self.check_volumes(cluster)?;
        if report.record.mode != NodeMode::Recovering {
            return Ok(self.enter(
                NodeMode::Recovering,
                "restarting the survivor without its peers",
            ));
        }
        // The data of the other surviving nodes would conflict with that of the node that is kept.
        // The user's confirmation includes their volumes, so their agents move the data aside.
        let others = cluster
            .reports
            .iter()
            .filter(|(ordinal, other)| **ordinal != self.survivor && other.has_data());
        require!(act(
            others.map(
                |(ordinal, other)| PodCommand::Order(AgentInstruction::Abandon(
                    other.record.volume.clone()
                ))
                .on(*ordinal)
            ),
            "stopping the other surviving nodes, whose data will be moved aside",
        ));
        if report.record.restart {
            return Err(cluster.waiting_for(self.survivor, "is restarting"));
        }
        require!(restore_user(cluster)?);
        let Ok(broker) = cluster.broker(self.survivor) else {
            require!(pause(cluster, 15, "the survivor is starting"));
            return Ok(self.run(
                [CliCommand::ForceMetadata],
                "forcing the metadata store to continue from the survivor",
            ));
        };
        // Force the stream coordinator onto this node before each batch of commands. Its members
        // cannot be observed, and stream commands hang while it has no quorum.
        let mut verdict = self.shrink(cluster, broker)?;
        if let Verdict::Act { commands, .. } = &mut verdict
            && let Some(Command::Pod(_, writes)) = commands.first_mut()
        {
            writes.insert(0, PodCommand::Cli(CliCommand::ForceStreamCoordinator));
        }
        Ok(verdict)
    }

    fn seconds(&self, values: &Values) -> u32 {
        values.deadline_seconds()
    }
}
