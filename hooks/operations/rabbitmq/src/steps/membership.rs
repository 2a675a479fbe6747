//! Removes members and waits for new ones.

use midships_engine::step::Verdict;
use midships_operations_workloads::verdict::act;
use serde::{Deserialize, Serialize};

use super::classic;
use super::condition::{Assessment, StepBehavior, pause, require};
use super::credentials::restore_user;
use super::replicas::RemoveReplicasStep;
use super::restart::explain_critical;
use crate::agent::{AgentInstruction, NodeMode};
use crate::cli::CliCommand;
use crate::cluster::{ObservedCluster, PendingReason};
use crate::names::short;
use crate::{Command, PodCommand, PodQuery};

/// The step that lets only pods below an ordinal limit join the cluster, and cancels the removal of
/// any node that the values keep.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub(crate) struct LimitJoinsStep {
    pub(crate) limit: Option<u32>,
}

impl StepBehavior for LimitJoinsStep {
    fn name(&self) -> String {
        "joins_limited".to_owned()
    }

    fn assess(&self, cluster: &ObservedCluster<'_>) -> Assessment {
        let leaving =
            cluster.matching(|report| report.has_data() && report.record.mode == NodeMode::Leaving);
        let kept = leaving
            .into_iter()
            .filter(|ordinal| *ordinal < cluster.replicas);
        require!(act(
            kept.map(
                |ordinal| PodCommand::Order(AgentInstruction::Enter(NodeMode::Normal)).on(ordinal)
            ),
            "restarting the node that an unfinished scale-in stopped",
        ));
        let outdated =
            cluster.matching(|report| report.has_data() && report.record.join_limit != self.limit);
        Ok(act(
            outdated.into_iter().map(|ordinal| {
                PodCommand::Order(AgentInstruction::LimitJoins(self.limit)).on(ordinal)
            }),
            if self.limit.is_some() {
                "keeping the removed nodes from joining again"
            } else {
                "allowing new nodes to join"
            },
        ))
    }
}

/// The scale-in step that stops a node and removes it from the cluster.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub(crate) struct RemoveNodeStep {
    pub(crate) evacuation: RemoveReplicasStep,
    pub(crate) discards_messages: bool,
}

impl StepBehavior for RemoveNodeStep {
    fn name(&self) -> String {
        format!("node_removed/{}", short(&self.evacuation.node))
    }

    fn assess(&self, cluster: &ObservedCluster<'_>) -> Assessment {
        let (entry, node) = (cluster.entry()?, &self.evacuation.node);
        if !entry.server.lists(node) {
            return Ok(Verdict::Done);
        }
        require!(self.evacuation.assess(cluster)?);
        let ordinal = cluster.names.ordinal(node);
        let is_running = entry.server.sees(node);
        let report = ordinal.and_then(|ordinal| cluster.reports.get(&ordinal));
        let was_checked =
            !is_running && report.is_some_and(|report| report.record.mode == NodeMode::Leaving);
        if !self.discards_messages && !was_checked {
            classic::check_empty(cluster, std::slice::from_ref(node))?;
        }
        let hosted = entry
            .queues()?
            .iter()
            .filter(|queue| !queue.is_replicated() && queue.node == *node);
        require!(act(
            classic::save(entry, hosted)?,
            "recording the node's classic queues"
        ));
        let record = if self.discards_messages && !was_checked {
            classic::record_discarded(entry, node)?
        } else {
            Vec::new()
        };
        let is_last = entry.server.members.len() == 2;
        if is_running && let Some(ordinal) = ordinal {
            let others = entry
                .members()
                .filter(|other| *other != node && entry.server.sees(other));
            if !is_last && 2 * others.count() <= entry.server.members.len() {
                return Err(cluster.waiting_for(
                    ordinal,
                    "is needed for a majority while other nodes are down; start their pods",
                ));
            }
            let critical = cluster.broker(ordinal)?.names(PodQuery::Critical)?;
            if !is_last && !critical.is_empty() {
                return explain_critical(cluster, ordinal, critical);
            }
            let writes = vec![
                PodCommand::Order(AgentInstruction::Enter(NodeMode::Leaving)),
                PodCommand::Cli(CliCommand::StopApp),
            ];
            return Ok(act(
                record.into_iter().chain([Command::Pod(ordinal, writes)]),
                format!("stopping {}", short(node)),
            ));
        }
        // In a cluster of two, the remaining member has no quorum to remove the stopped one.
        // Forcing the removal is safe, because it has every committed Raft entry.
        let commands = is_last
            .then_some(CliCommand::ForceStreamCoordinator)
            .into_iter()
            .chain([CliCommand::Forget(node.clone())]);
        let command = Command::Pod(entry.ordinal, commands.map(PodCommand::Cli).collect());
        Ok(act(
            record.into_iter().chain([command]),
            format!("removing {} from the cluster", short(node)),
        ))
    }
}

/// The step that removes a member that lost its data from the cluster, so that its pod can join as
/// a new node.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub(crate) struct ForgetNodeStep {
    pub(crate) ordinal: u32,
}

impl StepBehavior for ForgetNodeStep {
    fn name(&self) -> String {
        format!("node_forgotten/{}", self.ordinal)
    }

    fn assess(&self, cluster: &ObservedCluster<'_>) -> Assessment {
        let (entry, node) = (cluster.entry()?, cluster.names.node(self.ordinal));
        if !entry.server.lists(&node) || cluster.report(self.ordinal)?.has_data() {
            return Ok(Verdict::Done);
        }
        require!(pause(cluster, 1, "confirming that the node has no data"));
        let why = format!(
            "removing {}, which lost its data, from the cluster",
            short(&node)
        );
        Ok(act(
            [PodCommand::Cli(CliCommand::Forget(node)).on(entry.ordinal)],
            why,
        ))
    }
}

/// The step that waits until the listed nodes are running and verified as cluster members.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub(crate) struct AwaitNodesJoinedStep {
    pub(crate) ordinals: Vec<u32>,
}

impl StepBehavior for AwaitNodesJoinedStep {
    fn name(&self) -> String {
        "nodes_joined".to_owned()
    }

    fn assess(&self, cluster: &ObservedCluster<'_>) -> Assessment {
        require!(restore_user(cluster)?);
        for &ordinal in &self.ordinals {
            let report = cluster.report(ordinal)?;
            if report.established().is_none()
                || !cluster.entry()?.server.sees(&cluster.names.node(ordinal))
            {
                return Err(PendingReason::Wait(cluster.explain(report)));
            }
        }
        Ok(Verdict::Done)
    }
}
