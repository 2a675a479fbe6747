//! `reset_stateful_sets`: clears away what a failed install or upgrade left, so that Helm can apply corrected values.

use midships_client_kubernetes::inventory::{ObservedStatefulSet, ReleaseInventory};
use midships_client_kubernetes::{DataVolume, StatefulSet};
use midships_engine::step::Moment;
use midships_model::fields::{ByteQuantity, StorageMode};
use midships_operations_workloads::reset;

use crate::creation::DesiredStorage;
use crate::desired::DesiredRelease;
use crate::fixed;
use crate::steps::{ObjectCleanup, RocketmqStep};
use crate::survey::{PlanningResult, steps_or};
use crate::view::{ObservationReader, ask_config_map, ask_inventory};
use crate::vocabulary::Query;

/// The age, in milliseconds, after which the annotation that records a PVC as unused is renewed.
const FRESH: Moment = 30_000;

/// The desired storage of a StatefulSet; none if the new values remove it.
fn place<'a>(desired: &'a DesiredRelease, set: &str) -> Option<&'a DesiredStorage> {
    if set == desired.name_server_set() && !desired.own_name_servers.is_empty() {
        Some(&desired.fixed.name_server_data)
    } else if set == desired.controller_set() && desired.is_elected() {
        Some(&desired.fixed.controller_data)
    } else {
        desired
            .has_broker_set(set)
            .then_some(&desired.fixed.broker_data)
    }
}

fn is_resized(set: &StatefulSet, place: &DesiredStorage) -> bool {
    matches!(&set.data, DataVolume::Claim { size, .. } if ByteQuantity(size.clone()).mebibytes() != place.mebibytes)
}

/// Whether a StatefulSet is deleted so that Helm can recreate it with other storage. This requires
/// that its pods never served. A bound PVC is never deleted, so it rules out a change of
/// StorageClass.
pub(crate) fn is_recreated(
    desired: &DesiredRelease,
    inventory: &ReleaseInventory,
    set: &StatefulSet,
) -> bool {
    let (Some(place), Some(workload)) = (place(desired, &set.name), inventory.workload(&set.name))
    else {
        return false;
    };
    let is_unbound = workload
        .pods()
        .all(|pod| inventory.volume(&pod).is_none_or(|volume| volume.is_blank));
    inventory.never_served(&set.name)
        && (fixed::changed_storage(set, place, "").is_some() || is_resized(set, place))
        && (is_unbound || place.mode != StorageMode::StorageClass)
}

/// The StatefulSets against which create-only fields are validated. One whose pods never served is
/// left out, unless its storage changes and it cannot be recreated.
pub(crate) fn binding(
    desired: &DesiredRelease,
    sets: &[StatefulSet],
    view: ObservationReader<'_>,
) -> Vec<StatefulSet> {
    let mut sets = sets.to_vec();
    let Ok(inventory) = view.inventory(&desired.full_name) else {
        return sets;
    };
    sets.retain(|set| {
        let is_moved = place(desired, &set.name)
            .is_some_and(|place| fixed::changed_storage(set, place, "").is_some());
        !inventory.never_served(&set.name) || (is_moved && !is_recreated(desired, inventory, set))
    });
    if let Some(set) = sets
        .iter_mut()
        .find(|set| set.name == desired.controller_set())
        && let Some(workload) = inventory.workload(&set.name)
    {
        let unused: Vec<bool> = workload
            .pods()
            .map(|pod| inventory.is_unused(workload, &pod))
            .collect();
        let had_quorum = 2 * unused.iter().filter(|unused| !**unused).count() > unused.len();
        let removed = unused.get(desired.controllers.len()..);
        // Allow the removal of controllers that never ran only with DLedger, which reads its member
        // list from the configuration. jRaft keeps that list in its log.
        let drops_unused = removed.is_some_and(|removed| !removed.contains(&false))
            && desired.fixed.consensus == "DLedger";
        if !had_quorum || drops_unused {
            set.replicas = i64::try_from(desired.controllers.len()).unwrap_or(set.replicas);
        }
    }
    sets
}

/// Whether a StatefulSet must be deleted, orphaning its pods, so that Helm recreates it. Helm 3
/// patches from the last successful revision, so it would otherwise keep a field that only the
/// failed revision added, such as a node selector.
fn needs_clean_template(
    desired: &DesiredRelease,
    inventory: &ReleaseInventory,
    workload: &ObservedStatefulSet,
) -> bool {
    let set = &workload.set;
    if set.name == desired.controller_set() {
        !matches!(set.data, DataVolume::HostPath { .. })
            && reset::has_failing_pod(inventory, workload)
    } else {
        let wanted = if set.name == desired.name_server_set() {
            &desired.name_server_template
        } else {
            &desired.broker_template
        };
        reset::needs_clean_template(inventory, workload, wanted.as_ref())
    }
}

pub(super) fn queries(desired: &DesiredRelease) -> Vec<Query> {
    vec![
        ask_inventory(&desired.full_name),
        ask_config_map(&desired.after_config_map()),
    ]
}

pub(super) fn plan(
    desired: &DesiredRelease,
    now: Moment,
    view: ObservationReader<'_>,
) -> PlanningResult {
    let inventory = view.inventory(&desired.full_name)?;
    let applied = view.config_map(&desired.after_config_map())?;
    let applied = applied.and_then(|map| map.data.get("revision")?.parse::<u64>().ok());
    let is_helm_upgrade = applied.is_some() && desired.revision > applied;
    let mut cleanups = Vec::new();
    for workload in &inventory.workloads {
        let (set, uid) = (&workload.set, workload.set.uid.clone());
        let place = place(desired, &set.name);
        // Skip StatefulSets of components that the new values do not have, because the hook's RBAC
        // Role grants no access to their objects.
        if place.is_none()
            && (desired.brokers.is_empty()
                || desired.is_elected_set(&set.name) != Some(desired.is_numbered()))
        {
            continue;
        }
        let is_deleted = is_recreated(desired, inventory, set)
            || (place.is_none() && inventory.never_served(&set.name));
        for pod in workload.pods() {
            let Some(volume) = inventory.volume(&pod) else {
                continue;
            };
            let uid = volume.claim.uid.clone();
            if volume.is_blank {
                cleanups.extend(is_deleted.then_some(ObjectCleanup::DeleteBlankClaim { uid }));
            } else if !inventory.is_unused(workload, &pod) {
                cleanups.extend(
                    volume
                        .unused_at
                        .map(|_| ObjectCleanup::RecordUnused { uid, at: None }),
                );
            } else if volume.unused_at.is_none_or(|at| now > at + FRESH) {
                // Record on the PVC that it is unused. So far only the pod shows that, and this upgrade may replace the pod.
                cleanups.push(ObjectCleanup::RecordUnused { uid, at: Some(now) });
            }
        }
        if is_deleted {
            cleanups.push(ObjectCleanup::DeleteUnused { uid });
        } else if is_helm_upgrade
            // Skip a StatefulSet whose volume size changes, because `grow_volumes` recreates it.
            && place.is_some_and(|place| !is_resized(set, place))
            && needs_clean_template(desired, inventory, workload)
        {
            cleanups.push(ObjectCleanup::OrphanPods { uid });
        }
    }
    let added = desired.brokers.iter().filter(|broker| {
        inventory.workload(broker.stateful_set()).is_none()
            && inventory.member(&broker.pod).is_none()
    });
    for volume in added.filter_map(|broker| inventory.volume(&broker.pod)) {
        if volume.unused_at.is_some_and(|at| now > at + FRESH) {
            cleanups.push(ObjectCleanup::RecordUnused {
                uid: volume.claim.uid.clone(),
                at: Some(now),
            });
        }
    }
    Ok(steps_or(
        RocketmqStep::cleaning(desired, cleanups),
        "no StatefulSet or PVC needs to be reset",
    ))
}
