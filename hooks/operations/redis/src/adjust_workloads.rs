//! `pin_host_paths`, `recreate_stateful_sets` and `remove_leftovers`: plans the changes to StatefulSets that Helm cannot make.
//!
//! An upgrade after a failed one is computed against the last deployed revision. Helm therefore keeps the StatefulSets that only the failed
//! revision created, and Helm 3 keeps the fields that only it added, such as a wrong `nodeSelector`.

use midships_client_kubernetes::inventory::ReleaseInventory;
use midships_client_kubernetes::pinning::{MisplacedPodPolicy, NodePinningPolicy};
use midships_engine::step::{
    Limits, Operation, OperationIdentity, PlanningOutcome, RequestFailure, Verdict,
};
use midships_operations_workloads::reset::StatefulSetResets;

use crate::desired::DesiredRelease;
use crate::query::Observation;
use crate::steps::RedisStep;
use crate::steps::workloads::StatefulSetChange;
use crate::survey::{OperationTrigger, absent, nothing};
use crate::view::{ObservationReader, ask_stateful_sets, describe_failures};
use crate::vocabulary::Query;

/// Selects the operation to plan: `pin_host_paths`, `recreate_stateful_sets` or `remove_leftovers`.
#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub(crate) enum StatefulSetChangeKind {
    Pin,
    Recreate,
    RemoveLeftovers,
}

#[derive(Clone, Debug)]
pub(crate) struct ChangeStatefulSetsOperation {
    desired: DesiredRelease,
    task: StatefulSetChangeKind,
    run: OperationTrigger,
}

impl ChangeStatefulSetsOperation {
    pub(crate) fn new(
        desired: DesiredRelease,
        task: StatefulSetChangeKind,
        run: OperationTrigger,
    ) -> Self {
        Self { desired, task, run }
    }

    fn adjustment(
        &self,
        view: ObservationReader<'_>,
    ) -> Result<Option<StatefulSetChange>, RequestFailure> {
        let desired = &self.desired;
        Ok(match self.task {
            StatefulSetChangeKind::Pin => self.pin(),
            StatefulSetChangeKind::Recreate => {
                Some(self.recreate(view.inventory(&desired.full_name)?))
            }
            StatefulSetChangeKind::RemoveLeftovers => {
                let sets = view.stateful_sets(&desired.full_name)?;
                let leftovers: Vec<u32> = desired
                    .leaving(sets)
                    .iter()
                    .map(|shard| shard.number)
                    .collect();
                (!leftovers.is_empty()).then(|| StatefulSetChange::RemoveLeftovers {
                    standing: desired.standing(sets),
                    leftovers,
                })
            }
        })
    }

    fn pin(&self) -> Option<StatefulSetChange> {
        let requirements = &self.desired.requirements;
        let storage = requirements.host_path()?;
        let policies = self.desired.shards.iter().map(|shard| NodePinningPolicy {
            set: self.desired.stateful_set(shard.number),
            replicas: i64::try_from(shard.servers.len()).unwrap_or(i64::MAX),
            lost_nodes: storage.lost_nodes.clone(),
            custom_affinity: requirements.has_node_affinity,
            relocation: if self.run == OperationTrigger::Before {
                MisplacedPodPolicy::Never
            } else {
                MisplacedPodPolicy::Steer
            },
        });
        Some(StatefulSetChange::Pin(policies.collect()))
    }

    fn recreate(&self, inventory: &ReleaseInventory) -> StatefulSetChange {
        let (desired, requirements) = (&self.desired, &self.desired.requirements);
        let servers = desired.shards.iter().map(|shard| {
            (
                desired.stateful_set(shard.number),
                "server",
                &requirements.storage,
            )
        });
        let sentinels = desired.watch().map(|watch| {
            (
                watch.stateful_set.clone(),
                "sentinel",
                &requirements.sentinel_storage,
            )
        });
        let mut reset = StatefulSetResets::default();
        for (name, component, storage) in servers.chain(sentinels) {
            if let Some(storage) = storage {
                reset.consider(
                    inventory,
                    name,
                    storage,
                    requirements.templates.get(component),
                );
            }
        }
        StatefulSetChange::Recreate {
            orphaned: reset.orphaned,
            unbound: reset.unbound,
        }
    }
}

impl Operation for ChangeStatefulSetsOperation {
    type Step = RedisStep;

    fn identity(&self) -> OperationIdentity {
        OperationIdentity {
            name: match self.task {
                StatefulSetChangeKind::Pin => "pin_host_paths",
                StatefulSetChangeKind::Recreate => "recreate_stateful_sets",
                StatefulSetChangeKind::RemoveLeftovers => "remove_leftovers",
            },
            phase: self.run.phase().as_str(),
            fingerprint: self.desired.digest.clone(),
            limits: Limits::default(),
        }
    }

    fn observe(&self, seen: &Observation) -> Vec<Query> {
        let cluster = &self.desired.full_name;
        seen.unasked(match self.adjustment(ObservationReader::new(seen)) {
            Ok(adjustment) => adjustment
                .map(|one| one.queries(cluster))
                .unwrap_or_default(),
            Err(_) if self.task == StatefulSetChangeKind::Recreate => {
                vec![Query::Inventory(cluster.clone())]
            }
            Err(_) => vec![ask_stateful_sets(cluster)],
        })
    }

    fn plan(&self, seen: &Observation) -> PlanningOutcome<RedisStep> {
        let (view, cluster) = (ObservationReader::new(seen), self.desired.full_name.clone());
        let planned = self.adjustment(view).and_then(|adjustment| {
            Ok(match adjustment {
                Some(adjustment)
                    if !matches!(adjustment.assess(&cluster, view)?, Verdict::Done) =>
                {
                    PlanningOutcome::Steps(vec![RedisStep::WorkloadsAdjusted {
                        cluster,
                        adjustment,
                    }])
                }
                _ => nothing("no StatefulSet needs this change"),
            })
        });
        planned.unwrap_or_else(|unanswered| absent(&describe_failures(&[unanswered])))
    }
}
