//! Interprets the status and Events of a probe pod, to predict whether the real pod would start.

use k8s_openapi::api::core::v1::{Event, Pod};
use midships_client_kubernetes::diagnosis::PodStartProblem;

use super::pods::ReplacementPod;
use crate::checks::quota;
use crate::objects::{condition, is_scaling_up, spec};

/// Whether the real pod would pass one stage of its creation: admission, scheduling or startup.
#[derive(Debug, Eq, PartialEq)]
pub enum ProbeOutcome {
    /// The real pod would pass the stage.
    Yes,
    /// The probe is inconclusive, for the given reason.
    Unknown(String),
    /// The real pod would fail the stage.
    No(PodStartProblem),
}

impl ProbeOutcome {
    /// Creates the outcome for a pod that would fail, with the reason and message that Kubernetes
    /// gave.
    #[must_use]
    pub fn no(reason: &str, message: &str) -> Self {
        Self::No(PodStartProblem {
            object: String::new(),
            reason: reason.to_owned(),
            message: message.chars().take(600).collect(),
        })
    }
}

/// Whether the message comes from a built-in admission check, which rejects the pod regardless of
/// its creator.
fn is_rejected_for_everyone(message: &str) -> bool {
    [
        "is invalid",
        "violates PodSecurity",
        "no PriorityClass",
        "error looking up service account",
        "failed quota",
        " per Container is ",
        " per Pod is ",
    ]
    .iter()
    .any(|phrase| message.contains(phrase))
}

/// Interprets the admission error for the full replacement pod. Returns `None` if the error may
/// come from a policy that only rejects pods created by a Job.
///
/// Set `is_early` if the manifests are not applied yet and may still create missing objects. Set
/// `may_raise_quota` if they may also change a quota.
#[must_use]
pub fn admission(
    new: &ReplacementPod<'_>,
    message: &str,
    is_early: bool,
    may_raise_quota: bool,
) -> Option<ProbeOutcome> {
    let is_definite = if message.contains("exceeded quota") {
        // In a first install, the hook Job's pod ends before the servers are created, so count its
        // place in the pod quota as free.
        let mut freed = new.freed();
        if new.current.is_none() {
            freed.extend(quota::of_pods([&Pod::default()]));
        }
        if !quota::is_exceeded(message, &freed) {
            return Some(ProbeOutcome::Yes);
        }
        !(is_early && may_raise_quota && new.current.is_some())
    } else if is_rejected_for_everyone(message) {
        !(is_early
            && (message.contains("no PriorityClass")
                || message.contains("error looking up service account")))
    } else {
        return None;
    };
    Some(if is_definite {
        ProbeOutcome::no("FailedCreate", message)
    } else {
        ProbeOutcome::Unknown(message.to_owned())
    })
}

/// Interprets the scheduling of a probe pod. Returns `None` until the scheduler has tried. Set
/// `may_preempt` if the real pod has a `PriorityClass`.
#[must_use]
pub fn scheduling(pod: &Pod, events: &[Event], may_preempt: bool) -> Option<ProbeOutcome> {
    if spec(pod).node_name.is_some() || is_scaling_up(events) {
        return Some(ProbeOutcome::Yes);
    }
    let message = condition(pod, "PodScheduled")
        .filter(|state| state.reason.as_deref() == Some("Unschedulable"))?
        .message
        .as_deref()?;
    Some(
        if message.contains("Too many pods")
            || (may_preempt && message.contains("No preemption victims"))
        {
            ProbeOutcome::Unknown(message.to_owned())
        } else {
            ProbeOutcome::no(
                "Unschedulable",
                message.split(". ").next().unwrap_or(message),
            )
        },
    )
}

/// Interprets the image pulls and volume mounts of a probe pod. Returns `None` while the kubelet is
/// still working without errors.
#[must_use]
pub fn starting(pod: &Pod, events: &[Event]) -> Option<ProbeOutcome> {
    if condition(pod, "PodScheduled").is_some_and(|state| state.status == "False") {
        return Some(ProbeOutcome::Unknown(
            "no node has room for a probe pod".to_owned(),
        ));
    }
    let status = pod.status.as_ref()?;
    let containers = status
        .container_statuses
        .as_ref()
        .filter(|containers| !containers.is_empty())?;
    let waiting = containers
        .iter()
        .filter_map(|container| container.state.as_ref()?.waiting.as_ref());
    let waiting: Vec<_> = waiting
        .map(|state| (state.reason.as_deref().unwrap_or_default(), &state.message))
        .collect();
    let error = waiting
        .iter()
        .copied()
        .find(|(reason, _)| reason.contains("Image") || *reason == "CreateContainerConfigError");
    // A `FailedMount` Event remains after the mount succeeds. A pod gets its IP only after its
    // volumes are mounted, so ignore the Event once the pod has an IP.
    let unmounted = events.iter().find(|event| {
        event.reason.as_deref() == Some("FailedMount")
            && !waiting.is_empty()
            && status.pod_ip.is_none()
    });
    match error.or(unmounted.map(|event| ("FailedMount", &event.message))) {
        Some((reason, message)) => Some(ProbeOutcome::no(
            reason,
            message.as_deref().unwrap_or_default(),
        )),
        None => waiting
            .iter()
            .all(|(reason, _)| reason.ends_with("ContainerError"))
            .then_some(ProbeOutcome::Yes),
    }
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;
    use crate::objects::parse;

    #[test]
    fn the_old_pod_does_not_count_against_the_quota() {
        let message = "exceeded quota: q, requested: limits.cpu=2,pods=1, used: limits.cpu=3500m,pods=4, limited: limits.cpu=4,pods=4";
        let freeing = |cpu| {
            let freed = [("limits.cpu".to_owned(), cpu), ("pods".to_owned(), 1000)];
            quota::is_exceeded(message, &freed.into())
        };
        assert_eq!([freeing(1500), freeing(1499)], [false, true]);
    }

    #[test]
    fn a_rejection_counts_unless_the_apply_or_the_job_may_explain_it() {
        let new = ReplacementPod {
            component: String::new(),
            template: Pod::default(),
            current: None,
            old: None,
            removed: Vec::new(),
        };
        let is_definite = |message, is_early| {
            admission(&new, message, is_early, false)
                .map(|found| matches!(found, ProbeOutcome::No(_)))
        };
        assert_eq!(is_definite("violates PodSecurity", true), Some(true));
        assert_eq!(
            [false, true].map(|early| is_definite("no PriorityClass with name", early)),
            [Some(true), Some(false)]
        );
        assert_eq!(is_definite("denied by a webhook", false), None);
    }

    #[test]
    fn autoscaling_and_preemption_are_not_refused() {
        let message = "0/3 nodes are available: 3 Insufficient cpu. preemption: 3 No preemption victims found for incoming pod.";
        let pod = parse(
            json!({"status": {"conditions": [{"type": "PodScheduled", "reason": "Unschedulable", "message": message}]}}),
        );
        let after = |reason| scheduling(&pod, &[parse(json!({"reason": reason}))], false).unwrap();
        assert_eq!(
            [after("TriggeredScaleUp"), after("Nominated")],
            [ProbeOutcome::Yes, ProbeOutcome::Yes]
        );
        assert_eq!(
            after("NotTriggerScaleUp"),
            ProbeOutcome::no(
                "Unschedulable",
                "0/3 nodes are available: 3 Insufficient cpu"
            )
        );
        assert!(matches!(
            scheduling(&pod, &[], true),
            Some(ProbeOutcome::Unknown(_))
        ));
    }

    #[test]
    fn a_missing_command_proves_the_pull() {
        let with = |state| {
            starting(
                &parse(json!({"status": {"containerStatuses": [{"state": state}]}})),
                &[],
            )
        };
        assert_eq!(
            with(json!({"waiting": {"reason": "ContainerCreating"}})),
            None
        );
        assert_eq!(
            with(json!({"terminated": {"reason": "StartError"}})),
            Some(ProbeOutcome::Yes)
        );
        assert_eq!(
            with(json!({"waiting": {"reason": "CreateContainerError"}})),
            Some(ProbeOutcome::Yes)
        );
        assert_eq!(
            with(json!({"waiting": {"reason": "ErrImagePull", "message": "404"}})),
            Some(ProbeOutcome::no("ErrImagePull", "404"))
        );
    }
}
