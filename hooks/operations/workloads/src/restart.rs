//! The Kubernetes side of a rolling restart. The code for each product decides when a pod is safe
//! to evict.

use midships_client_kubernetes::{Pod, StatefulSet};
use midships_engine::step::RequestFailure;

/// The progress of one pod's restart.
#[derive(Clone, Debug, Eq, PartialEq)]
pub enum RestartStage<'a> {
    /// The pod is on an outdated revision and has to be evicted.
    Outdated(&'a Pod),
    /// The pod is terminating, missing or starting. The text describes its state.
    Replacing(String),
    /// The pod is on the current revision and ready.
    Ready,
}

/// Whether a pod is on an outdated revision of the named StatefulSet.
///
/// # Errors
/// When the StatefulSet is missing or its controller has not caught up.
pub fn is_outdated<'a>(
    pod: &Pod,
    stateful_set: &str,
    sets: impl IntoIterator<Item = &'a StatefulSet>,
) -> Result<bool, RequestFailure> {
    let set = sets.into_iter().find(|set| set.name == stateful_set);
    set.ok_or("does not exist")
        .and_then(|set| set.is_newer_than(pod))
        .map_err(|why| RequestFailure {
            object: format!("StatefulSet {stateful_set}"),
            why: why.to_owned(),
        })
}

/// Finds the stage of the pod `name`.
///
/// # Errors
/// As [`is_outdated`].
pub fn stage<'a>(
    name: &str,
    stateful_set: &str,
    pods: impl IntoIterator<Item = &'a Pod>,
    sets: impl IntoIterator<Item = &'a StatefulSet>,
) -> Result<RestartStage<'a>, RequestFailure> {
    let Some(pod) = pods.into_iter().find(|pod| pod.name == name) else {
        return Ok(RestartStage::Replacing(format!(
            "pod {name} is being created"
        )));
    };
    Ok(
        if !pod.terminating && is_outdated(pod, stateful_set, sets)? {
            RestartStage::Outdated(pod)
        } else if pod.terminating || !pod.ready {
            RestartStage::Replacing(pod.described())
        } else {
            RestartStage::Ready
        },
    )
}
