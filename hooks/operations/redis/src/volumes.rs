//! Volumes grow, and StatefulSets make room for new ones that ask for as much.

use midships_client_kubernetes::growth::GrownClaim;
use midships_engine::step::{Unanswered, Verdict};
use midships_operations_workloads::{verdict, volumes};

use crate::steps::{Observation, told, waiting};
use crate::view::{View, ask_claims, ask_pods, ask_stateful_sets};
use crate::vocabulary::{Command, Query};

/// Judges whether every claim has grown.
pub(crate) fn grown(cluster: &str, claims: &[GrownClaim], seen: &Observation) -> Verdict<Command> {
    let found = match View::new(seen).claims(cluster) {
        Ok(found) => found,
        Err(unanswered) => return waiting(told(&[unanswered]), None),
    };
    let is_down = |pod: &str| {
        View::new(seen)
            .pods(cluster)
            .is_ok_and(|pods| volumes::is_down(pod, pods))
    };
    verdict::map(volumes::expand(claims, found, is_down), Command::GrowClaim)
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
    Ok(volumes::orphan(
        set,
        mebibytes,
        pods,
        claims,
        volumes::has_pod_down(set, pods),
    ))
}
