//! Interprets what Kubernetes reports about a probe pod.

use midships_client_kubernetes::diagnosis::Finding;
use midships_model::fields::quantity::thousandths;
use serde_json::Value;

use super::pods::Amounts;
use crate::objects::{condition, is_scaling_up, items, text};

/// Whether the real pod would get past a stage.
#[derive(Debug, Eq, PartialEq)]
pub enum Evidence {
    Yes,
    /// The probe proves nothing, for this reason.
    Unknown(String),
    No(Finding),
}

impl Evidence {
    /// A failure with Kubernetes' reason and message.
    pub fn no(reason: &str, message: &str) -> Self {
        Self::No(Finding {
            object: String::new(),
            reason: reason.to_owned(),
            message: message.chars().take(600).collect(),
        })
    }
}

/// Whether a built-in admission check rejects the pod, whoever creates it.
pub fn is_rejected_for_everyone(message: &str) -> bool {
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

/// Whether the quota in an `exceeded quota` message is still exceeded when the old pods are gone.
pub fn exceeds_quota(message: &str, freed: impl Fn(&str) -> Amounts) -> bool {
    let amount = |list: &str, resource: &str| {
        let mut entries = message.split_once(list)?.1.split(' ').next()?.split(',');
        thousandths(entries.find_map(|entry| entry.strip_prefix(resource)?.strip_prefix('='))?)
    };
    let exceeds = |resource: &str| {
        let (side, name) = resource.split_once('.').unwrap_or(("requests", resource));
        let needed = amount("requested: ", resource)? + amount("used: ", resource)?;
        Some(needed > amount("limited: ", resource)? + freed(side).get(name).copied().unwrap_or(0))
    };
    [
        "cpu",
        "memory",
        "requests.cpu",
        "requests.memory",
        "limits.cpu",
        "limits.memory",
    ]
    .into_iter()
    .any(|resource| exceeds(resource) == Some(true))
}

/// `None` until the scheduler has tried. `may_preempt` says that the real pod has a `PriorityClass`.
pub fn scheduling(pod: &Value, events: &[Value], may_preempt: bool) -> Option<Evidence> {
    if pod["spec"]["nodeName"].is_string() || is_scaling_up(events) {
        return Some(Evidence::Yes);
    }
    let state = condition(pod, "PodScheduled");
    let message = state["message"]
        .as_str()
        .filter(|_| state["reason"] == "Unschedulable")?;
    Some(
        if message.contains("Too many pods")
            || (may_preempt && message.contains("No preemption victims"))
        {
            Evidence::Unknown(message.to_owned())
        } else {
            Evidence::no(
                "Unschedulable",
                message.split(". ").next().unwrap_or(message),
            )
        },
    )
}

/// `None` while the kubelet is working without errors.
pub fn starting(pod: &Value, events: &[Value]) -> Option<Evidence> {
    if condition(pod, "PodScheduled")["status"] == "False" {
        return Some(Evidence::Unknown(
            "no node has room for a probe pod".to_owned(),
        ));
    }
    let containers = items(&pod["status"]["containerStatuses"]);
    let waiting: Vec<_> = containers
        .iter()
        .filter_map(|container| container["state"].get("waiting"))
        .collect();
    let is_error =
        |reason: &str| reason.contains("Image") || reason == "CreateContainerConfigError";
    let error = waiting
        .iter()
        .copied()
        .find(|state| is_error(text(&state["reason"])));
    // The Event outlives the problem. A pod gets its address after its volumes.
    let unmounted = events.iter().find(|event| {
        event["reason"] == "FailedMount" && !waiting.is_empty() && pod["status"]["podIP"].is_null()
    });
    if let Some(error) = error.or(unmounted) {
        return Some(Evidence::no(
            text(&error["reason"]),
            text(&error["message"]),
        ));
    }
    (!containers.is_empty()
        && waiting
            .iter()
            .all(|state| text(&state["reason"]).ends_with("ContainerError")))
    .then_some(Evidence::Yes)
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn the_old_pod_does_not_count_against_the_quota() {
        let message = "exceeded quota: q, requested: limits.cpu=2,pods=1, used: limits.cpu=3500m,pods=4, limited: limits.cpu=4,pods=4";
        let freeing = |cpu| {
            exceeds_quota(message, |side| {
                [("cpu".to_owned(), if side == "limits" { cpu } else { 0 })].into()
            })
        };
        assert_eq!([freeing(1500), freeing(1499)], [false, true]);
    }

    #[test]
    fn autoscaling_and_preemption_are_not_refused() {
        let message = "0/3 nodes are available: 3 Insufficient cpu. preemption: 3 No preemption victims found for incoming pod.";
        let pod = json!({"status": {"conditions": [{"type": "PodScheduled", "reason": "Unschedulable", "message": message}]}});
        let after = |reason| scheduling(&pod, &[json!({"reason": reason})], false).unwrap();
        assert_eq!(
            [after("TriggeredScaleUp"), after("Nominated")],
            [Evidence::Yes, Evidence::Yes]
        );
        assert_eq!(
            after("NotTriggerScaleUp"),
            Evidence::no(
                "Unschedulable",
                "0/3 nodes are available: 3 Insufficient cpu"
            )
        );
        assert!(matches!(
            scheduling(&pod, &[], true),
            Some(Evidence::Unknown(_))
        ));
    }

    #[test]
    fn a_missing_command_proves_the_pull() {
        let with = |state| {
            starting(
                &json!({"status": {"containerStatuses": [{"state": state}]}}),
                &[],
            )
        };
        assert_eq!(
            with(json!({"waiting": {"reason": "ContainerCreating"}})),
            None
        );
        assert_eq!(
            with(json!({"terminated": {"reason": "StartError"}})),
            Some(Evidence::Yes)
        );
        assert_eq!(
            with(json!({"waiting": {"reason": "CreateContainerError"}})),
            Some(Evidence::Yes)
        );
        assert_eq!(
            with(json!({"waiting": {"reason": "ErrImagePull", "message": "404"}})),
            Some(Evidence::no("ErrImagePull", "404"))
        );
    }
}
