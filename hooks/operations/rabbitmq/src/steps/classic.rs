//! Protects and recreates the queues that exist only on nodes that are removed.

use std::collections::BTreeSet;

use midships_client_rabbitmq::definitions::{Definitions, Id};
use midships_client_rabbitmq::{Queue, QueueType};
use midships_engine::step::Verdict;
use midships_model::rabbitmq::Values;
use midships_operations_workloads::verdict::act;
use serde::{Deserialize, Serialize};
use serde_json::Value;

use super::condition::{Assessment, Condition, pause, require};
use super::replicas::{BATCH, id};
use crate::cluster::{Broker, Cluster, Result, refuse};
use crate::names::{listed, short};
use crate::topology::Ledger;
use crate::{Command, Write};

/// The non-replicated queues on some nodes, each with its message count if the queue responds.
fn hosted<'a>(entry: Broker<'a>, nodes: &[String]) -> Result<Vec<(&'a Queue, Option<u64>)>> {
    let queues = entry
        .queues()?
        .iter()
        .filter(|queue| !queue.is_replicated() && nodes.contains(&queue.node));
    queues
        .map(|queue| {
            let depth = entry
                .depths()?
                .iter()
                .find(|other| other.name == queue.name && other.vhost == queue.vhost);
            Ok((queue, depth.and_then(|depth| depth.messages)))
        })
        .collect()
}

/// Refuses if removing the nodes could delete a message in a classic queue.
pub(crate) fn check_empty(cluster: &Cluster<'_>, nodes: &[String]) -> Result<()> {
    // Unlike the placement, this list includes Mnesia queues whose node has been down since the cluster started.
    let mut queues: Vec<_> = cluster
        .entry()?
        .depths()?
        .iter()
        .filter(|queue| nodes.contains(&queue.node))
        .collect();
    queues.retain(|queue| {
        queue.kind == QueueType::Classic
            && queue.messages != Some(0)
            && !cluster.is_blank(&queue.node)
    });
    if queues.is_empty() {
        return Ok(());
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
        "consume the messages or move them to quorum queues, \
         or set `scaleIn.discardMessages=true` to delete them",
    )
}

/// Whether clients expect the queue to outlive its node. Server-generated names cannot be declared.
fn is_restorable(queue: &Queue) -> bool {
    queue.durable && !queue.exclusive && !queue.name.starts_with("amq.")
}

fn displaced(definitions: &Definitions) -> Definitions {
    Ledger::DISPLACED
        .read::<(Id, Value)>(definitions)
        .into_iter()
        .collect()
}

/// The definitions of the restorable ones among some queues, with their bindings.
fn definitions_of<'a>(
    definitions: &Definitions,
    queues: impl IntoIterator<Item = &'a Queue>,
) -> Definitions {
    let queues: BTreeSet<Id> = queues
        .into_iter()
        .filter(|queue| is_restorable(queue))
        .map(id)
        .collect();
    let selected = definitions.iter().filter(|(id, _)| match id {
        Id::Binding(binding) => {
            binding.to_queue
                && queues.contains(&Id::Queue(
                    binding.vhost.clone(),
                    binding.destination.clone(),
                ))
        }
        _ => queues.contains(id),
    });
    selected
        .map(|(id, fields)| (id.clone(), fields.clone()))
        .collect()
}

/// Records queues in the cluster before they are deleted, so that any later run can declare them again.
pub(crate) fn save<'a>(
    entry: Broker<'_>,
    queues: impl IntoIterator<Item = &'a Queue>,
) -> Result<Option<Command>> {
    let definitions = entry.definitions()?;
    let mut saved = displaced(definitions);
    let known = saved.len();
    saved.extend(definitions_of(definitions, queues));
    Ok((saved.len() > known).then(|| Ledger::DISPLACED.write(saved).on(entry.ordinal)))
}

/// The empty durable classic queues of the nodes that a scale-in removes are recreated on other nodes.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub(crate) struct ClassicQueuesMoved {
    pub(crate) nodes: Vec<String>,
}

impl Condition for ClassicQueuesMoved {
    fn name(&self) -> String {
        "classic_queues_moved".to_owned()
    }

    fn assess(&self, cluster: &Cluster<'_>) -> Assessment {
        let entry = cluster.entry()?;
        require!(redeclare(entry)?);
        let definitions = entry.definitions()?;
        let saved = displaced(definitions);
        // Each queue is tried once, because a leader locator can put it back. It is then recreated after its node is gone.
        let mut queues = hosted(entry, &self.nodes)?;
        queues.retain(|(queue, depth)| {
            *depth == Some(0)
                && is_restorable(queue)
                && definitions.contains_key(&id(queue))
                && !saved.contains_key(&id(queue))
        });
        let why = format!(
            "recreating empty classic queues on the remaining nodes, {} left",
            queues.len()
        );
        queues.truncate(BATCH);
        let targets = (0..cluster.replicas)
            .filter(|ordinal| entry.server.sees(&cluster.names.node(*ordinal)));
        let moves = queues
            .iter()
            .zip(targets.cycle())
            .map(|((queue, _), target)| {
                let mut writes = vec![Write::DeleteIfEmpty(
                    queue.vhost.clone(),
                    queue.name.clone(),
                )];
                writes.extend(
                    definitions_of(definitions, [*queue])
                        .into_iter()
                        .map(|(id, fields)| Write::Declare(id, fields)),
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
fn redeclare(entry: Broker<'_>) -> Assessment {
    let definitions = entry.definitions()?;
    let has_vhost = |vhost: &String| definitions.contains_key(&Id::Vhost(vhost.clone()));
    let mut missing = displaced(definitions);
    missing.retain(|id, _| {
        let is_possible = match id {
            Id::Queue(vhost, _) => has_vhost(vhost),
            Id::Binding(binding) if binding.source.starts_with("amq.") => has_vhost(&binding.vhost),
            Id::Binding(binding) => definitions
                .contains_key(&Id::Exchange(binding.vhost.clone(), binding.source.clone())),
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
            .map(|(id, fields)| Write::Declare(id, fields).on(entry.ordinal)),
        why,
    ))
}

/// The queues that were deleted with their nodes exist again.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub(crate) struct QueuesRestored {}

impl Condition for QueuesRestored {
    fn name(&self) -> String {
        "queues_restored".to_owned()
    }

    fn assess(&self, cluster: &Cluster<'_>) -> Assessment {
        let entry = cluster.entry()?;
        if !entry.definitions()?.contains_key(&Ledger::DISPLACED.id()) {
            return Ok(Verdict::Done);
        }
        require!(redeclare(entry)?);
        require!(pause(
            cluster,
            1,
            "confirming that all displaced queues exist"
        ));
        Ok(act(
            [Write::Delete(Ledger::DISPLACED.id()).on(entry.ordinal)],
            "clearing the list of displaced queues",
        ))
    }
}
