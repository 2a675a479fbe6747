//! Lets a new release start without the pods that cannot run, if they provably have no data.
//!
//! A pod cannot distinguish a first install from a reinstall in which the only kept volume attaches
//! late. Only Kubernetes knows that a volume is new.

use std::time::Duration;

use jiff::{SignedDuration, Timestamp};
use k8s_openapi::api::core::v1::{PersistentVolumeClaim, Pod};
use k8s_openapi::apimachinery::pkg::apis::meta::v1::ObjectMeta;
use midships_client_kubernetes::nodes::data_claim;
use midships_client_kubernetes::objects::CLUSTER_LABEL;

use crate::run::environment::Environment;
use crate::run::job::JobRun;

const POLL: Duration = Duration::from_millis(500);
/// The pod age up to which this stage waits for a pod. For older pods, the later operations report
/// why they do not start.
const YOUNG: SignedDuration = SignedDuration::from_secs(60);
/// A `StatefulSet` creates a pod right after its PVC. If the two were created within this time, no
/// earlier pod can have stored data on the volume.
const TOGETHER: SignedDuration = SignedDuration::from_secs(3);

fn created(metadata: &ObjectMeta) -> Option<Timestamp> {
    metadata.creation_timestamp.as_ref().map(|time| time.0)
}

fn name(pod: &Pod) -> String {
    pod.metadata.name.clone().unwrap_or_default()
}

fn is_pending(pod: &Pod) -> bool {
    let status = pod.status.clone().unwrap_or_default();
    let mut containers = status.container_statuses.iter().flatten();
    status.phase.as_deref() == Some("Pending")
        && containers.all(|it| it.restart_count == 0 && it.container_id.is_none())
}

/// Whether the pod's server has never run, on a volume that was empty before.
fn is_blank(pod: &Pod, claims: &[PersistentVolumeClaim]) -> bool {
    let mut volumes = pod.spec.iter().flat_map(|it| it.volumes.iter().flatten());
    let is_ephemeral = volumes.any(|it| it.name == "data" && it.empty_dir.is_some());
    let is_new = |claim: &PersistentVolumeClaim| {
        let spec = claim.spec.clone().unwrap_or_default();
        let has_source =
            spec.data_source.is_some() || spec.data_source_ref.is_some() || spec.selector.is_some();
        let ages = created(&pod.metadata).zip(created(&claim.metadata));
        // A volume is unused if it was provisioned for this PVC, and the pod was created together
        // with the PVC. A provisioner puts the PVC's UID at the end of the volume's name.
        let is_unused = |volume: &String| {
            (claim.metadata.uid.as_ref()).is_some_and(|uid| volume.ends_with(uid))
                && ages.is_some_and(|(pod, claim)| pod.duration_since(claim) <= TOGETHER)
        };
        !has_source && spec.volume_name.as_ref().is_none_or(is_unused)
    };
    is_pending(pod) && (is_ephemeral || data_claim(&name(pod), claims).is_some_and(is_new))
}

/// Reports the servers without data to a running server. This only ends the servers' wait for them,
/// so an API error skips the stage and does not fail it.
pub(crate) fn report(run: &JobRun<'_, impl Environment>, cluster: &str) {
    let (env, labels) = (run.env, format!("{CLUSTER_LABEL}={cluster}"));
    while run.release.awaits_all_servers() {
        let servers = format!("{labels},midships/component=server");
        let (Ok(pods), Ok(claims)) = (env.list::<Pod>(&servers), env.list(&labels)) else {
            return;
        };
        let names = |is_wanted: &dyn Fn(&Pod) -> bool| -> Vec<String> {
            let wanted = pods.iter().filter(|pod| is_wanted(pod));
            wanted.map(name).collect()
        };
        let blank = names(&|pod| is_blank(pod, &claims));
        if blank.is_empty() {
            return;
        }
        if run
            .release
            .report_blank_servers(run.access, &blank, &names(&|pod| !is_pending(pod)))
        {
            env.log(&format!(
                "the servers need not wait for the new volumes of {}",
                blank.join(", ")
            ));
            return;
        }
        let oldest = pods.iter().filter_map(|pod| created(&pod.metadata)).min();
        if oldest.is_none_or(|it| env.time().duration_since(it).abs() >= YOUNG) {
            return;
        }
        env.pause(POLL);
    }
}

#[cfg(test)]
mod tests {
    use serde_json::{Value, from_value, json};

    use super::*;

    #[test]
    fn only_a_volume_that_nothing_has_filled_is_blank() {
        let pending = json!({"phase": "Pending"});
        let restarted = json!({"phase": "Pending", "containerStatuses": [{"name": "server", "restartCount": 1}]});
        let snapshot = json!({"dataSource": {"kind": "VolumeSnapshot", "name": "old"}});
        let provisioned = json!({"volumeName": "pvc-123"});
        for (status, minute, claim, expected) in [
            (&pending, 0, json!({}), true),
            (&pending, 9, json!({}), true),
            (&pending, 0, provisioned.clone(), true),
            (&pending, 9, provisioned.clone(), false),
            (&pending, 0, json!({"volumeName": "retained"}), false),
            (&pending, 0, snapshot, false),
            (&pending, 0, Value::Null, false),
            (&restarted, 0, provisioned.clone(), false),
            (&json!({"phase": "Running"}), 0, provisioned, false),
        ] {
            let time = |minute| format!("2030-01-01T00:0{minute}:00Z");
            let pod = json!({"metadata": {"name": "a-0", "creationTimestamp": time(minute)}, "status": status});
            let metadata = json!({"name": "data-a-0", "uid": "123", "creationTimestamp": time(0)});
            let claims = Vec::from_iter(
                (!claim.is_null())
                    .then(|| from_value(json!({"metadata": metadata, "spec": claim})).unwrap()),
            );
            assert_eq!(
                is_blank(&from_value(pod).unwrap(), &claims),
                expected,
                "{status} {minute} {claim}"
            );
        }
    }
}
