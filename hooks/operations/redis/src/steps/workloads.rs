//! Changes to StatefulSets and PVCs that Helm cannot make itself.

use midships_client_kubernetes::inventory::WorkloadChange;
use midships_client_kubernetes::pinning::{self, NodePinningPolicy};
use midships_engine::step::{Limits, RequestFailure, Verdict};
use midships_operations_workloads::{reset, verdict};
use serde::{Deserialize, Serialize};

use super::condition::{Assessment, StepBehavior, repair_limits};
use crate::departure::{self, ScaleInServers};
use crate::desired::{Server, Shard};
use crate::query::Observation;
use crate::view::ObservationReader;
use crate::vocabulary::{Command, Query};

/// A change to the StatefulSets of a release.
#[derive(Clone, Debug, Eq, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum StatefulSetChange {
    /// Keep HostPath pods on the nodes of their data.
    Pin(Vec<NodePinningPolicy>),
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
        /// The numbers of the shards to delete.
        leftovers: Vec<u32>,
    },
}

impl StatefulSetChange {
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
        view: ObservationReader<'_>,
    ) -> Result<Verdict<Command>, RequestFailure> {
        let inventory = view.inventory(cluster)?;
        let verdict = match self {
            Self::Pin(policies) => policies
                .iter()
                .map(|policy| pinning::next(policy, inventory))
                .find(|verdict| !matches!(verdict, Verdict::Done))
                .unwrap_or(Verdict::Done),
            Self::Recreate { orphaned, unbound } => reset::assess(orphaned, unbound, inventory),
            Self::RemoveLeftovers {
                standing,
                leftovers,
            } => {
                let leaves = |shard: &Shard, _: &Server| leftovers.contains(&shard.number);
                let is_safe = ScaleInServers::of(cluster, standing, leaves, view)
                    .is_ok_and(|departure| departure.leaving.is_empty());
                let shards = standing
                    .iter()
                    .filter(|shard| is_safe && leftovers.contains(&shard.number));
                let sets = shards
                    .filter_map(|shard| inventory.workload(shard.servers.first()?.stateful_set()));
                verdict::act(
                    sets.map(|workload| WorkloadChange::DeleteSet(workload.set.clone())),
                    "deleting empty shards that a failed revision left behind",
                )
            }
        };
        Ok(verdict::map(verdict, Command::from))
    }
}

/// The step that applies a [`StatefulSetChange`] to a release's StatefulSets.
pub(crate) struct ChangeStatefulSetsStep<'a> {
    pub cluster: &'a str,
    pub adjustment: &'a StatefulSetChange,
}

impl StepBehavior for ChangeStatefulSetsStep<'_> {
    fn limits(&self) -> Limits {
        repair_limits()
    }

    fn queries(&self, _: &Observation) -> Vec<Query> {
        self.adjustment.queries(self.cluster)
    }

    fn assess(&self, seen: &Observation) -> Assessment {
        Ok(self
            .adjustment
            .assess(self.cluster, ObservationReader::new(seen))?)
    }
}
