//! `pin_host_paths`, `recreate_stateful_sets` and `remove_leftovers`: plans the changes to StatefulSets that Helm cannot make.
//!
//! An upgrade after a failed one is computed against the last deployed revision. Helm therefore keeps the StatefulSets that only the failed
//! revision created, and Helm 3 keeps the fields that only it added, such as a wrong `nodeSelector`.

use midships_client_kubernetes::DataVolume;
use midships_client_kubernetes::inventory::Inventory;
use midships_client_kubernetes::pinning::{Policy, Relocation};
use midships_engine::step::{Limits, Operation, Planning, Unanswered, Verdict};
use midships_model::fields::{Bytes, Storage, StorageMode};

use crate::desired::Desired;
use crate::steps::{Observation, RedisStep, told};
use crate::survey::{Run, absent, nothing};
use crate::view::{View, ask_stateful_sets};
use crate::vocabulary::Query;
use crate::workloads::{Adjustment, blank_claims};

/// Which of the three operations it is.
#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub(crate) enum Task {
    Pin,
    Recreate,
    RemoveLeftovers,
}

/// The operation, for one release.
#[derive(Clone, Debug)]
pub(crate) struct AdjustWorkloads {
    desired: Desired,
    task: Task,
    run: Run,
}

impl AdjustWorkloads {
    pub(crate) fn new(desired: Desired, task: Task, run: Run) -> Self {
        Self { desired, task, run }
    }

    fn adjustment(&self, view: View<'_>) -> Result<Option<Adjustment>, Unanswered> {
        let desired = &self.desired;
        Ok(match self.task {
            Task::Pin => self.pin(),
            Task::Recreate => Some(self.recreate(view.inventory(&desired.full_name)?)),
            Task::RemoveLeftovers => {
                let sets = view.stateful_sets(&desired.full_name)?;
                let leftovers: Vec<u32> = desired
                    .leaving(sets)
                    .iter()
                    .map(|shard| shard.number)
                    .collect();
                (!leftovers.is_empty()).then(|| Adjustment::RemoveLeftovers {
                    standing: desired.standing(sets),
                    leftovers,
                })
            }
        })
    }

    fn pin(&self) -> Option<Adjustment> {
        let requirements = &self.desired.requirements;
        let storage = requirements.host_path()?;
        let policies = self.desired.shards.iter().map(|shard| Policy {
            set: self.desired.stateful_set(shard.number),
            replicas: i64::try_from(shard.servers.len()).unwrap_or(i64::MAX),
            lost_nodes: storage.lost_nodes.clone(),
            custom_affinity: requirements.has_node_affinity,
            relocation: if self.run == Run::Before {
                Relocation::Never
            } else {
                Relocation::Steer
            },
        });
        Some(Adjustment::Pin(policies.collect()))
    }

    fn recreate(&self, inventory: &Inventory) -> Adjustment {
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
        let is_failing = inventory
            .workloads
            .iter()
            .any(|workload| workload.pods().any(|pod| inventory.is_failing(&pod)));
        let (mut orphaned, mut unbound) = (Vec::new(), Vec::new());
        for (name, component, storage) in servers.chain(sentinels) {
            let Some(storage) = storage else {
                continue;
            };
            let Some(workload) = inventory.workload(&name) else {
                // An interrupted run, or a removed shard, may have left PVCs of the wrong StorageClass.
                unbound.push(name);
                continue;
            };
            let set = &workload.set;
            if !is_same_storage(&set.data, storage) {
                // With data in the volumes, the StatefulSet stays so that Kubernetes rejects the change.
                if matches!(set.data, DataVolume::Claim { .. })
                    && blank_claims(&name, inventory).is_some()
                {
                    unbound.push(name);
                }
                continue;
            }
            // For a missing pod, the StatefulSet has the only record of its HostPath node.
            let loses_pin = storage.mode == StorageMode::HostPath
                && workload.pods().any(|pod| inventory.member(&pod).is_none());
            if is_failing
                && !loses_pin
                && set.template.as_ref() != requirements.templates.get(component)
            {
                orphaned.push(name);
            }
        }
        Adjustment::Recreate { orphaned, unbound }
    }
}

fn is_same_storage(data: &DataVolume, storage: &Storage) -> bool {
    match (data, storage.mode) {
        (
            DataVolume::Claim {
                size,
                class,
                access_modes,
            },
            StorageMode::StorageClass,
        ) => {
            Bytes(size.clone()).mebibytes() == storage.size.mebibytes()
                && class.as_deref().unwrap_or_default() == storage.class_name
                && serde_json::json!(access_modes) == serde_json::json!([storage.access_mode])
        }
        (DataVolume::HostPath { path }, StorageMode::HostPath) => *path == storage.host_path,
        (DataVolume::EmptyDir, StorageMode::EmptyDir) => true,
        _ => false,
    }
}

impl Operation for AdjustWorkloads {
    type Step = RedisStep;

    fn name(&self) -> &'static str {
        match self.task {
            Task::Pin => "pin_host_paths",
            Task::Recreate => "recreate_stateful_sets",
            Task::RemoveLeftovers => "remove_leftovers",
        }
    }

    fn phase(&self) -> &'static str {
        self.run.phase().as_str()
    }

    fn fingerprint(&self) -> String {
        self.desired.digest.clone()
    }

    fn limits(&self) -> Limits {
        Limits::default()
    }

    fn observe(&self, seen: &Observation) -> Vec<Query> {
        let cluster = &self.desired.full_name;
        seen.unasked(match self.adjustment(View::new(seen)) {
            Ok(adjustment) => adjustment
                .map(|one| one.queries(cluster))
                .unwrap_or_default(),
            Err(_) if self.task == Task::Recreate => vec![Query::Inventory(cluster.clone())],
            Err(_) => vec![ask_stateful_sets(cluster)],
        })
    }

    fn plan(&self, seen: &Observation) -> Planning<RedisStep> {
        let (view, cluster) = (View::new(seen), self.desired.full_name.clone());
        let planned = self.adjustment(view).and_then(|adjustment| {
            Ok(match adjustment {
                Some(adjustment)
                    if !matches!(adjustment.assess(&cluster, view)?, Verdict::Done) =>
                {
                    Planning::Steps(vec![RedisStep::WorkloadsAdjusted {
                        cluster,
                        adjustment,
                    }])
                }
                _ => nothing("no StatefulSet needs this change"),
            })
        });
        planned.unwrap_or_else(|unanswered| absent(&told(&[unanswered])))
    }
}
