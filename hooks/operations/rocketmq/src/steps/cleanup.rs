//! Deletes and annotates StatefulSets and PVCs. The reason for each deletion is verified again immediately before it.

use midships_client_kubernetes::inventory::{ReleaseInventory, WorkloadChange};
use midships_engine::remedy::Remedy::Upgrade;
use midships_engine::step::{Moment, Problem, Verdict};
use midships_operations_workloads::verdict::wait;
use serde::{Deserialize, Serialize};

use super::condition::{Assessment, StepBehavior};
use super::verdicts::acting;
use crate::desired::Broker;
use crate::query::Observation;
use crate::view::{ObservationReader, ask_inventory, settings_query};
use crate::vocabulary::{Command, Query};

/// One change to a StatefulSet or a PVC. Objects are identified by UID, so a recreated one is never affected.
#[derive(Clone, Debug, Eq, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum ObjectCleanup {
    /// Records when a PVC was found unused.
    RecordUnused {
        /// The PVC's UID.
        uid: String,
        /// The time; none removes the record.
        at: Option<Moment>,
    },
    /// Deletes a StatefulSet that never served.
    DeleteUnused {
        /// The StatefulSet's UID.
        uid: String,
    },
    /// Deletes the StatefulSet of a removed broker.
    DeleteLeftover {
        /// The StatefulSet's UID.
        uid: String,
        /// The removed broker that the StatefulSet runs.
        broker: Broker,
    },
    /// Deletes a StatefulSet and leaves its pods running.
    OrphanPods {
        /// The StatefulSet's UID.
        uid: String,
    },
    /// Deletes a PVC that was never bound.
    DeleteBlankClaim {
        /// The PVC's UID.
        uid: String,
    },
}

/// The change that a cleanup still needs. A PVC that was bound in the meantime is kept.
fn change(
    cleanup: &ObjectCleanup,
    inventory: &ReleaseInventory,
    view: ObservationReader<'_>,
) -> Result<Option<WorkloadChange>, Problem> {
    let set = |uid: &str| {
        inventory
            .workloads
            .iter()
            .map(|found| &found.set)
            .find(|set| set.uid == uid)
            .cloned()
    };
    let volume = |uid: &str| {
        inventory
            .volumes
            .iter()
            .find(|found| found.claim.uid == uid)
    };
    let (found, is_safe) = match cleanup {
        ObjectCleanup::RecordUnused { uid, at } => {
            return Ok(volume(uid)
                .filter(|found| found.unused_at != *at)
                .map(|found| WorkloadChange::SetUnused(found.claim.clone(), *at)));
        }
        ObjectCleanup::DeleteBlankClaim { uid } => {
            return Ok(volume(uid)
                .filter(|found| found.is_blank)
                .map(|found| WorkloadChange::DeleteClaim(found.claim.clone())));
        }
        ObjectCleanup::OrphanPods { uid } => return Ok(set(uid).map(WorkloadChange::OrphanPods)),
        ObjectCleanup::DeleteUnused { uid } => (
            set(uid),
            set(uid).is_some_and(|set| inventory.never_served(&set.name)),
        ),
        ObjectCleanup::DeleteLeftover { uid, broker } => (
            set(uid),
            !view
                .settings(&broker.address)
                .is_ok_and(|found| found.id() == Some(0) && found.is_open()),
        ),
    };
    match found {
        Some(set) if !is_safe => Err(Problem {
            object: format!("StatefulSet {}", set.name),
            why: "it started serving just before it would have been deleted".to_owned(),
            remedy: format!(
                "{Upgrade} with values that keep it, then remove it in a second upgrade"
            ),
        }),
        found => Ok(found.map(WorkloadChange::DeleteSet)),
    }
}

/// Performs the cleanups of a release.
pub(crate) struct CleanupStep<'a> {
    pub cluster: &'a str,
    pub cleanups: &'a [ObjectCleanup],
}

impl StepBehavior for CleanupStep<'_> {
    fn queries(&self, _: bool, _: ObservationReader<'_>) -> Vec<Query> {
        let leftovers = self.cleanups.iter().filter_map(|cleanup| match cleanup {
            ObjectCleanup::DeleteLeftover { broker, .. } => Some(settings_query(broker)),
            _ => None,
        });
        leftovers.chain([ask_inventory(self.cluster)]).collect()
    }

    fn assess(&self, seen: &Observation) -> Assessment {
        let view = ObservationReader::new(seen);
        let inventory = match view.inventory(self.cluster) {
            Ok(inventory) => inventory,
            Err(unanswered) => return Ok(wait(unanswered.why)),
        };
        let changes: Result<Vec<_>, _> = self
            .cleanups
            .iter()
            .map(|cleanup| change(cleanup, inventory, view))
            .collect();
        let mut changes: Vec<WorkloadChange> = match changes {
            Ok(changes) => changes.into_iter().flatten().collect(),
            Err(problem) => return Ok(Verdict::Fail(problem)),
        };
        // Delete PVCs only after all other changes are done, because a StatefulSet that still
        // exists would recreate the PVC of a Pending pod.
        let deletes_claim =
            |change: &WorkloadChange| matches!(change, WorkloadChange::DeleteClaim(_));
        if !changes.iter().all(deletes_claim) {
            changes.retain(|change| !deletes_claim(change));
        }
        Ok(acting(
            changes.into_iter().map(Command::from).collect(),
            "StatefulSets or PVCs left by a failed revision need cleanup",
        ))
    }
}
