//! Changes to StatefulSets and PVCs that Helm cannot make itself.

use midships_client_kubernetes::inventory::{Change, Inventory};
use midships_client_kubernetes::pinning::{self, Policy};
use midships_engine::step::{Memory, Unanswered, Verdict};
use serde::{Deserialize, Serialize};

use crate::departure::{self, Departure};
use crate::desired::{Server, Shard};
use crate::view::View;
use crate::vocabulary::{Command, Query};

/// A change to the StatefulSets of a release.
#[derive(Clone, Debug, Eq, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Adjustment {
    /// Keep HostPath pods on the nodes of their data.
    Pin(Vec<Policy>),
    /// Delete objects so that Helm creates them from the new values.
    Recreate {
        /// StatefulSets to delete, leaving their pods running.
        orphaned: Vec<String>,
        /// StatefulSets to delete with their pods and PVCs, provided that no PVC is bound.
        unbound: Vec<String>,
    },
    /// Delete the shards that a failed revision left behind, provided that they are not members of the cluster.
    RemoveLeftovers {
        /// All shards that exist.
        standing: Vec<Shard>,
        /// The numbers of those to delete.
        leftovers: Vec<u32>,
    },
}

impl Adjustment {
    pub(crate) fn name(&self) -> &'static str {
        match self {
            Self::Pin(_) => "host_paths_pinned",
            Self::Recreate { .. } => "stateful_sets_deleted",
            Self::RemoveLeftovers { .. } => "leftovers_removed",
        }
    }

    pub(crate) fn queries(&self, cluster: &str) -> Vec<Query> {
        match self {
            Self::RemoveLeftovers { standing, .. } => departure::queries(cluster, standing),
            Self::Pin(_) | Self::Recreate { .. } => vec![Query::Inventory(cluster.to_owned())],
        }
    }

    pub(crate) fn assess(
        &self,
        cluster: &str,
        view: View<'_>,
    ) -> Result<Verdict<Command>, Unanswered> {
        let inventory = view.inventory(cluster)?;
        let verdict = match self {
            Self::Pin(policies) => policies
                .iter()
                .map(|policy| pinning::next(policy, inventory))
                .find(|verdict| !matches!(verdict, Verdict::Done))
                .unwrap_or(Verdict::Done),
            Self::Recreate { orphaned, unbound } => recreate(orphaned, unbound, inventory),
            Self::RemoveLeftovers {
                standing,
                leftovers,
            } => {
                let leaves = |shard: &Shard, _: &Server| leftovers.contains(&shard.number);
                let is_safe = Departure::of(cluster, standing, leaves, view)
                    .is_ok_and(|departure| departure.leaving.is_empty());
                let shards = standing
                    .iter()
                    .filter(|shard| is_safe && leftovers.contains(&shard.number));
                let sets = shards
                    .filter_map(|shard| inventory.workload(shard.servers.first()?.stateful_set()));
                acting(
                    sets.map(|workload| Change::DeleteSet(workload.set.clone()))
                        .collect(),
                    "deleting empty shards that a failed revision left behind",
                )
            }
        };
        Ok(match verdict {
            Verdict::Act { commands, why } => Verdict::Act {
                commands: commands
                    .into_iter()
                    .map(Box::new)
                    .map(Command::Change)
                    .collect(),
                why,
            },
            Verdict::Wait {
                why,
                progress,
                memory,
            } => Verdict::Wait {
                why,
                progress,
                memory,
            },
            Verdict::Fail(problem) => Verdict::Fail(problem),
            Verdict::Done => Verdict::Done,
        })
    }
}

/// The deletions of a StatefulSet's PVCs, or `None` if one of them may have data.
pub(crate) fn blank_claims(set: &str, inventory: &Inventory) -> Option<Vec<Change>> {
    let is_scheduled = |pod: String| {
        inventory
            .member(&pod)
            .is_some_and(|member| member.pod.node.is_some())
    };
    if inventory
        .workload(set)
        .is_some_and(|workload| workload.pods().any(is_scheduled))
    {
        return None;
    }
    let prefix = format!("data-{set}-");
    let volumes = inventory
        .volumes
        .iter()
        .filter(|volume| volume.claim.name.starts_with(&prefix));
    volumes
        .map(|volume| {
            volume
                .is_blank
                .then(|| Change::DeleteClaim(volume.claim.clone()))
        })
        .collect()
}

fn recreate(orphaned: &[String], unbound: &[String], inventory: &Inventory) -> Verdict<Change> {
    let set = |name: &String| Some(inventory.workload(name)?.set.clone());
    if let Some(set) = orphaned
        .iter()
        .chain(unbound)
        .filter_map(set)
        .find(|set| set.deleting)
    {
        return Verdict::Wait {
            why: format!("StatefulSet {} is being deleted", set.name),
            progress: None,
            memory: Memory::new(),
        };
    }
    let mut changes: Vec<Change> = orphaned
        .iter()
        .filter_map(set)
        .map(Change::OrphanPods)
        .collect();
    for name in unbound {
        if let Some(claims) = blank_claims(name, inventory) {
            // The StatefulSet goes first, or it would create its PVCs again.
            changes.extend(set(name).map_or(claims, |set| vec![Change::DeleteSet(set)]));
        }
    }
    acting(
        changes,
        "deleting StatefulSets and unbound PVCs for Helm to recreate; running pods and bound PVCs are kept",
    )
}

fn acting(commands: Vec<Change>, why: &str) -> Verdict<Change> {
    if commands.is_empty() {
        Verdict::Done
    } else {
        Verdict::Act {
            commands,
            why: why.to_owned(),
        }
    }
}
