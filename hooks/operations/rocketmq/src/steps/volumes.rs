//! Volumes grow, and StatefulSets make room for new ones that ask for as much.

use midships_client_kubernetes::growth::GrownClaim;
use midships_client_kubernetes::inventory::Inventory;
use midships_engine::step::{Unanswered, Verdict};
use midships_operations_workloads::{verdict, volumes};

use super::{Observation, wait};
use crate::health;
use crate::view::{View, ask_claims};
use crate::vocabulary::{Command, Query};

/// Judges whether every claim has grown.
pub(super) fn assess_grown(
    cluster: &str,
    grown: &[GrownClaim],
    seen: &Observation,
) -> Verdict<Command> {
    let claims = match View::new(seen).claims(cluster) {
        Ok(claims) => claims,
        Err(unanswered) => return wait(unanswered.why),
    };
    verdict::map(
        volumes::expand(grown, claims, |_| false),
        Command::GrowClaim,
    )
}

/// What has to be known of a StatefulSet that makes room, of its pods and of its claims.
pub(super) fn room_queries(cluster: &str, view: View<'_>) -> Vec<Query> {
    let mut wanted = health::queries(cluster, view);
    wanted.push(ask_claims(cluster));
    wanted
}

/// Judges whether a StatefulSet of another size is gone, its pods left running.
pub(super) fn assess_room(
    cluster: &str,
    stateful_set: &str,
    mebibytes: u64,
    seen: &Observation,
) -> Verdict<Command> {
    match made_room(cluster, stateful_set, mebibytes, seen) {
        Ok(verdict) => verdict,
        Err(unanswered) => wait(unanswered.why),
    }
}

fn made_room(
    cluster: &str,
    stateful_set: &str,
    mebibytes: u64,
    seen: &Observation,
) -> Result<Verdict<Command>, Unanswered> {
    let view = View::new(seen);
    let sets = view.stateful_sets(cluster)?;
    let Some(set) = sets.iter().find(|set| set.name == stateful_set) else {
        return Ok(Verdict::Done);
    };
    let (pods, claims) = (view.pods(cluster)?, view.claims(cluster)?);
    let needs_new_values = view
        .inventory(cluster)
        .is_ok_and(|found| only_lacks_failing_pods(found, stateful_set, mebibytes));
    Ok(volumes::orphan(
        set,
        mebibytes,
        pods,
        claims,
        needs_new_values,
    ))
}

/// Whether every bound PVC is large enough and every pod is either ready or failing. Only the new values can fix a failing pod.
fn only_lacks_failing_pods(inventory: &Inventory, set: &str, mebibytes: u64) -> bool {
    let is_fine = |pod: String| {
        let is_ready = inventory
            .member(&pod)
            .is_some_and(|found| found.pod.ready && !found.pod.terminating);
        let is_grown = inventory.volume(&pod).is_none_or(|found| {
            found.is_blank || GrownClaim::of(&pod, mebibytes).is_there(&found.claim)
        });
        is_grown && (is_ready || inventory.is_failing(&pod))
    };
    inventory
        .workload(set)
        .is_some_and(|workload| workload.pods().all(is_fine))
}
