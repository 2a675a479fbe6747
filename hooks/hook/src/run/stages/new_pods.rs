//! Waits until new pods have DNS records.
//!
//! The cluster's DNS caches a failed lookup, for 30 seconds with kubeadm's defaults. Looking up a new server too early therefore hides it
//! for longer than it takes to start.

use std::time::Duration;

use jiff::{SignedDuration, Timestamp};
use k8s_openapi::api::core::v1::Pod;
use midships_client_kubernetes::objects::CLUSTER_LABEL;

use crate::run::environment::Environment;

const POLL: Duration = Duration::from_millis(250);
/// The pod age up to which this stage waits for a pod's IP. For slower pods, the later operations
/// report why they do not start.
const YOUNG: SignedDuration = SignedDuration::from_secs(20);

/// Whether a pod is likely to get its IP in a moment.
fn is_starting(pod: &Pod, now: Timestamp) -> bool {
    let status = pod.status.clone().unwrap_or_default();
    let mut conditions = status.conditions.iter().flatten();
    let created = pod.metadata.creation_timestamp.as_ref();
    status.pod_ip.is_none()
        && !conditions.any(|it| it.reason.as_deref() == Some("Unschedulable"))
        && created.is_some_and(|created| now.duration_since(created.0) < YOUNG)
}

/// Waits until no server pod is about to get its IP. This is only an optimization, so an API error
/// ends the wait too.
pub(crate) fn wait(env: &impl Environment, cluster: &str) {
    let labels = format!("{CLUSTER_LABEL}={cluster},statefulset.kubernetes.io/pod-name");
    let (deadline, mut has_waited) = (env.time() + YOUNG, false);
    while env.time() < deadline {
        let starting = env.list_with(&labels, |pod| is_starting(&pod, env.time()).then_some(()));
        let is_done = starting.unwrap_or_default().is_empty();
        if !is_done && !has_waited {
            env.log("waiting for the new pods to get their IPs");
            has_waited = true;
        }
        // Pause even after the last pod has its IP, so that its DNS record can reach the DNS
        // servers.
        if has_waited {
            env.pause(POLL);
        }
        if is_done {
            return;
        }
    }
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn only_a_young_pod_that_can_be_scheduled_is_awaited() {
        let unschedulable = json!({"conditions": [{"type": "PodScheduled", "status": "False", "reason": "Unschedulable"}]});
        for (second, status, expected) in [
            (55, json!({"phase": "Pending"}), true),
            (55, json!({"podIP": "192.0.2.1"}), false),
            (55, unschedulable, false),
            (10, json!({"phase": "Pending"}), false),
        ] {
            let pod = json!({"metadata": {"creationTimestamp": format!("2030-01-01T00:00:{second}Z")}, "status": status});
            let now = "2030-01-01T00:01:00Z".parse().unwrap();
            assert_eq!(
                is_starting(&serde_json::from_value(pod).unwrap(), now),
                expected,
                "{second} {status}"
            );
        }
    }
}
