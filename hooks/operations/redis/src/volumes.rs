//! Volumes grow, and StatefulSets make room for new ones that ask for as much.

use midships_client_kubernetes::Pod;
use midships_client_kubernetes::growth::{self, GrownClaim};
use midships_client_kubernetes::inventory::Change;
use midships_engine::step::{Progress, Unanswered, Verdict};

use crate::steps::{Observation, told, waiting};
use crate::view::{View, ask_claims, ask_pods, ask_stateful_sets};
use crate::vocabulary::{Command, Query};

/// Judges whether every claim has grown.
pub(crate) fn grown(cluster: &str, claims: &[GrownClaim], seen: &Observation) -> Verdict<Command> {
    let found = match View::new(seen).claims(cluster) {
        Ok(found) => found,
        Err(unanswered) => return waiting(told(&[unanswered]), None),
    };
    // A file system is expanded only while a pod mounts it, and that pod may need the new values to start.
    let is_deferred = |wanted: &GrownClaim| {
        let pod = wanted.name.strip_prefix("data-").unwrap_or_default();
        View::new(seen)
            .pods(cluster)
            .is_ok_and(|pods| is_down(pod, pods))
            && found
                .iter()
                .any(|claim| claim.name == wanted.name && wanted.is_asked(claim))
    };
    let mut claims = claims.to_vec();
    claims.retain(|wanted| !is_deferred(wanted));
    let growth = match growth::growth(&claims, found) {
        Ok(growth) => growth,
        Err(problem) => return Verdict::Fail(problem),
    };
    let total = claims.len();
    if !growth.told.is_empty() {
        return Verdict::Act {
            why: format!("expanding {} of {total} PVCs", growth.told.len()),
            commands: growth.told.into_iter().map(Command::GrowClaim).collect(),
        };
    }
    if growth.under_way.is_empty() {
        return Verdict::Done;
    }
    let count = |number: usize| u64::try_from(number).unwrap_or(u64::MAX);
    let progress = Progress {
        done: count(total - growth.under_way.len()),
        total: count(total),
        unit: "volumes".to_owned(),
    };
    let why = format!("PVCs are expanding: {}", growth.under_way.join("; "));
    waiting(why, Some(progress))
}

/// What has to be known of a StatefulSet that makes room, of its pods and of its claims.
pub(crate) fn room_queries(cluster: &str) -> Vec<Query> {
    vec![
        ask_pods(cluster),
        ask_claims(cluster),
        ask_stateful_sets(cluster),
    ]
}

/// Judges whether a StatefulSet of another size is gone, its pods left running.
pub(crate) fn room(
    cluster: &str,
    stateful_set: &str,
    mebibytes: u64,
    seen: &Observation,
) -> Verdict<Command> {
    made_room(cluster, stateful_set, mebibytes, seen)
        .unwrap_or_else(|unanswered| waiting(told(&[unanswered]), None))
}

fn is_down(name: &str, pods: &[Pod]) -> bool {
    !pods.iter().any(|pod| pod.name == name && pod.ready)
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
    if set.deleting {
        let why = format!("StatefulSet {stateful_set} is being deleted");
        return Ok(waiting(why, None));
    }
    let (pods, claims) = (view.pods(cluster)?, view.claims(cluster)?);
    Ok(match growth::clear_room(set, mebibytes, pods, claims) {
        Ok(room) => Verdict::Act {
            commands: vec![Command::MakeRoom(room)],
            why: format!(
                "deleting StatefulSet {stateful_set}, orphaning its pods, so that Helm can apply the new volume size"
            ),
        },
        Err(why)
            if (0..set.replicas)
                .any(|ordinal| is_down(&format!("{stateful_set}-{ordinal}"), pods)) =>
        {
            Verdict::Act {
                commands: vec![Command::Change(Box::new(Change::OrphanPods(set.clone())))],
                why: format!(
                    "recreating StatefulSet {stateful_set} without waiting, because a pod may need the new values: {why}"
                ),
            }
        }
        Err(why) => waiting(why, None),
    })
}
