//! Protects and recreates the queues that exist only on nodes that are removed.

use std::collections::{BTreeMap, BTreeSet};

use midships_client_rabbitmq::definitions::{DefinitionId, Definitions};
use midships_client_rabbitmq::{Queue, QueueType};
use midships_engine::step::Verdict;
use midships_model::rabbitmq::Values;
use midships_operations_workloads::verdict::act;
use serde::{Deserialize, Serialize};
use serde_json::Value;

use super::condition::{Assessment, StepBehavior, pause, require};
use super::replicas::{BATCH, id};
use crate::cluster::{ObservedCluster, Result, RunningServer, refuse};
use crate::names::{listed, short};
use crate::topology::RuntimeParameterList;
use crate::{AdditionalPodCommand, Command, PodCommand};

/// The advice to the user when a node's messages cannot be counted. If an interrupted scale-in has
/// stopped the node, an upgrade starts it again.
pub(crate) const START_TO_COUNT: &str =
    "if the node is stopped, upgrade with the previous `replicas` first to start it";

/// The non-replicated queues on some nodes, each with whether it is known to be empty and unused.
fn hosted<'a>(entry: RunningServer<'a>, nodes: &[String]) -> Result<Vec<(&'a Queue, bool)>> {
    let mut idle: BTreeSet<DefinitionId> = entry
        .depths()?
        .iter()
        .filter(|queue| queue.messages == Some(0))
        .map(id)
        .collect();
    for queue in entry.busy_queues()? {
        idle.remove(&id(queue));
    }
    let queues = entry.queues()?.iter();
    Ok(queues
        .filter(|queue| !queue.is_replicated() && nodes.contains(&queue.node))
        .map(|queue| (queue, idle.contains(&id(queue))))
        .collect())
}

/// Refuses if removing the nodes could delete a message in a classic queue.
pub(crate) fn check_empty(cluster: &ObservedCluster<'_>, nodes: &[String]) -> Result<()> {
    // Use the `depths` query. Unlike `queues`, it includes Mnesia queues whose node has been down
    // since the cluster started.
    let entry = cluster.entry()?;
    let may_be_hosted = |queue: &&Queue| {
        nodes.contains(&queue.node) || (queue.node.is_empty() && !nodes.is_empty())
    };
    let mut queues: Vec<_> = entry.depths()?.iter().filter(may_be_hosted).collect();
    queues.retain(|queue| queue.messages != Some(0) && !cluster.is_blank(&queue.node));
    if queues.iter().any(|queue| queue.kind == QueueType::Other) {
        // Ignore the exclusive queues of plugins, such as those for MQTT QoS 0. They end with their
        // connection, and may report no message count.
        let exclusive = entry.queues()?.iter().filter(|queue| queue.exclusive);
        let exclusive: BTreeSet<DefinitionId> = exclusive.map(id).collect();
        queues.retain(|queue| queue.kind != QueueType::Other || !exclusive.contains(&id(queue)));
    }
    if queues.is_empty() {
        return check_unused(cluster, nodes);
    }
    let described = queues.iter().map(|queue| {
        let count = queue.messages.map_or_else(
            || "an unknown number of".to_owned(),
            |depth| depth.to_string(),
        );
        format!("{} ({count} messages on {})", id(queue), short(&queue.node))
    });
    refuse(
        "replicas",
        format!(
            "the scale-in would delete non-replicated queues that hold messages: {}",
            listed(described)
        ),
        format!(
            "consume the messages or move them to quorum queues, \
             or set `scaleIn.discardMessages=true` to delete them; {START_TO_COUNT}"
        ),
    )
}

/// Refuses if a classic queue on the nodes is in use. A queue whose consumers keep up is usually
/// empty, but recreating it would still lose messages and consumers.
fn check_unused(cluster: &ObservedCluster<'_>, nodes: &[String]) -> Result<()> {
    let busy = cluster.entry()?.busy_queues()?.iter();
    let busy: Vec<_> = busy
        .filter(|queue| nodes.contains(&queue.node) && !cluster.is_blank(&queue.node))
        .map(id)
        .collect();
    if busy.is_empty() {
        return Ok(());
    }
    refuse(
        "replicas",
        format!(
            "the scale-in would delete non-replicated queues that are in use: {}",
            listed(busy)
        ),
        "stop their publishers and consumers or move them to quorum queues, \
         or set `scaleIn.discardMessages=true` to lose the messages in flight",
    )
}

/// The commands that report which queues lose their messages, by node. Exclusive queues are left
/// out, because they end with their connection anyway.
pub(crate) fn record_loss<'a>(
    entry: RunningServer<'_>,
    queues: impl IntoIterator<Item = &'a Queue>,
    cause: &'static str,
) -> Vec<Command> {
    let mut pods: BTreeMap<String, Vec<DefinitionId>> = BTreeMap::new();
    for queue in queues.into_iter().filter(|queue| !queue.exclusive) {
        pods.entry(short(&queue.node).to_owned())
            .or_default()
            .push(id(queue));
    }
    pods.into_iter()
        .map(|(pod, queues)| {
            PodCommand::Act(AdditionalPodCommand::RecordLoss { pod, cause, queues })
                .on(entry.ordinal)
        })
        .collect()
}

/// The commands that report the queues of a removed node that are not known to be empty and unused.
pub(crate) fn record_discarded(entry: RunningServer<'_>, node: &String) -> Result<Vec<Command>> {
    let queues = hosted(entry, std::slice::from_ref(node))?.into_iter();
    let queues = queues
        .filter(|(_, is_idle)| !is_idle)
        .map(|(queue, _)| queue);
    Ok(record_loss(entry, queues, "was removed by a scale-in"))
}

/// Whether clients expect the queue to outlive its node. Server-generated names cannot be declared.
fn is_restorable(queue: &Queue) -> bool {
    queue.durable && !queue.exclusive && !queue.name.starts_with("amq.")
}

fn displaced(definitions: &Definitions) -> Result<Definitions> {
    let entries = RuntimeParameterList::DISPLACED.read::<(DefinitionId, Value)>(definitions)?;
    Ok(entries.into_iter().collect())
}

/// The definitions and bindings of those `queues` that can be declared again.
fn definitions_of<'a>(
    entry: RunningServer<'_>,
    queues: impl IntoIterator<Item = &'a Queue>,
) -> Result<Definitions> {
    let queues = queues.into_iter().filter(|queue| is_restorable(queue));
    let mut definitions = entry.objects(queues.map(id))?.clone();
    definitions.extend(
        entry
            .bindings(definitions.keys().cloned().collect())?
            .clone(),
    );
    Ok(definitions)
}

/// Records queues in the cluster before they are deleted, so that any later run can declare them again.
pub(crate) fn save<'a>(
    entry: RunningServer<'_>,
    queues: impl IntoIterator<Item = &'a Queue>,
) -> Result<Option<Command>> {
    let mut saved = displaced(entry.bookkeeping()?)?;
    let known = saved.len();
    saved.extend(definitions_of(entry, queues)?);
    Ok((saved.len() > known).then(|| {
        RuntimeParameterList::DISPLACED
            .write(saved)
            .on(entry.ordinal)
    }))
}

/// The step that recreates, on other nodes, the empty and unused durable classic queues of the
/// nodes that a scale-in removes.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub(crate) struct MoveClassicQueuesStep {
    pub(crate) nodes: Vec<String>,
}

impl StepBehavior for MoveClassicQueuesStep {
    fn name(&self) -> String {
        "classic_queues_moved".to_owned()
    }

    fn assess(&self, cluster: &ObservedCluster<'_>) -> Assessment {
        let entry = cluster.entry()?;
        require!(redeclare(entry)?);
        let saved = displaced(entry.bookkeeping()?)?;
        // Try to move each queue only once, because the queue leader locator can put it back on the
        // same node. Such a queue is recreated after its node is gone.
        let mut queues = hosted(entry, &self.nodes)?;
        queues.retain(|(queue, is_idle)| {
            *is_idle && is_restorable(queue) && !saved.contains_key(&id(queue))
        });
        let why = format!(
            "recreating empty classic queues on the remaining nodes, {} left",
            queues.len()
        );
        queues.truncate(BATCH);
        let definitions = definitions_of(entry, queues.iter().map(|(queue, _)| *queue))?;
        let targets = (0..cluster.replicas)
            .filter(|ordinal| entry.server.sees(&cluster.names.node(*ordinal)));
        let moves = queues
            .iter()
            .filter(|(queue, _)| definitions.contains_key(&id(queue)))
            .zip(targets.cycle())
            .map(|((queue, _), target)| {
                let mut writes = vec![PodCommand::DeleteIfEmpty(
                    queue.vhost.clone(),
                    queue.name.clone(),
                )];
                let own = definitions.iter().filter(|(other, _)| match other {
                    DefinitionId::Binding(binding) => binding.target() == id(queue),
                    _ => **other == id(queue),
                });
                writes.extend(
                    own.map(|(id, fields)| PodCommand::Declare(id.clone(), fields.clone())),
                );
                Command::Pod(target, writes)
            });
        let record = save(entry, queues.iter().map(|(queue, _)| *queue))?;
        Ok(act(record.into_iter().chain(moves), why))
    }

    fn seconds(&self, values: &Values) -> u32 {
        values.deadline_seconds()
    }
}

/// Declares the recorded definitions that are missing, unless their virtual host or exchange was deleted in the meantime.
fn redeclare(entry: RunningServer<'_>) -> Assessment {
    let bookkeeping = entry.bookkeeping()?;
    let has_vhost = |vhost: &String| bookkeeping.contains_key(&DefinitionId::Vhost(vhost.clone()));
    let mut missing = displaced(bookkeeping)?;
    let sources = missing.keys().filter_map(|id| match id {
        DefinitionId::Binding(binding) => Some(DefinitionId::Exchange(
            binding.vhost.clone(),
            binding.source.clone(),
        )),
        _ => None,
    });
    let definitions = entry.objects(missing.keys().cloned().chain(sources))?;
    missing.retain(|id, _| {
        let is_possible = match id {
            DefinitionId::Queue(vhost, _) => has_vhost(vhost),
            DefinitionId::Binding(binding) if binding.source.starts_with("amq.") => {
                has_vhost(&binding.vhost)
            }
            DefinitionId::Binding(binding) => definitions.contains_key(&DefinitionId::Exchange(
                binding.vhost.clone(),
                binding.source.clone(),
            )),
            _ => false,
        };
        is_possible && !definitions.contains_key(id)
    });
    let why = format!(
        "declaring again, without messages: {}",
        listed(missing.keys())
    );
    Ok(act(
        missing
            .into_iter()
            .map(|(id, fields)| PodCommand::Declare(id, fields).on(entry.ordinal)),
        why,
    ))
}

/// The step that declares again the queues that were deleted with their nodes.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub(crate) struct RedeclareQueuesStep {}

impl StepBehavior for RedeclareQueuesStep {
    fn name(&self) -> String {
        "queues_restored".to_owned()
    }

    fn assess(&self, cluster: &ObservedCluster<'_>) -> Assessment {
        let entry = cluster.entry()?;
        if !entry
            .bookkeeping()?
            .contains_key(&RuntimeParameterList::DISPLACED.id())
        {
            return Ok(Verdict::Done);
        }
        require!(redeclare(entry)?);
        require!(pause(
            cluster,
            1,
            "confirming that all displaced queues exist"
        ));
        Ok(act(
            [PodCommand::Delete(RuntimeParameterList::DISPLACED.id()).on(entry.ordinal)],
            "clearing the list of displaced queues",
        ))
    }
}
