//! `onScaleIn: Delete` for a lower replica count. Kubernetes' own policy would also delete the PVCs when no hook has drained the pods.

use midships_client_kubernetes::dynamic::{Kind, name_of};
use midships_client_kubernetes::{Client, Error};
use serde_json::{Value, json};

use super::rollout::Rollout;
use super::snapshot::Snapshot;
use crate::log;
use crate::objects::{annotation, is_terminating, ordinal};

const DRAINED: &str = "midships/drained";

/// The pod of a PVC, if the revision removes that pod and asks to delete its PVC.
fn removed_pod<'a>(rollout: &Rollout, claim: &'a Value) -> Option<&'a str> {
    let is_removed = rollout.workloads.iter().any(|workload| {
        rollout.storage(workload)["onScaleIn"] == "Delete"
            && ordinal(claim, &format!("data-{}", workload.name)) >= Some(workload.replicas)
    });
    name_of(claim).strip_prefix("data-").filter(|_| is_removed)
}

fn is_marked(claim: &Value) -> bool {
    annotation(claim, DRAINED) == "true"
}

/// A pod that was already gone has not been drained, so its PVC may hold the only copy of some data.
fn is_drained(rollout: &Rollout, snapshot: &Snapshot, claim: &Value) -> bool {
    removed_pod(rollout, claim).is_some_and(|name| {
        is_marked(claim)
            || snapshot
                .pods
                .iter()
                .any(|pod| name_of(pod) == name && !is_terminating(pod))
    })
}

/// Marks the PVCs of drained pods, and removes the mark from those that stay after all.
pub async fn mark(client: &Client, rollout: &Rollout, snapshot: &Snapshot) -> Result<(), Error> {
    let claims = client.objects(Kind::CLAIM);
    for claim in claims.list(&rollout.selector()).await? {
        let is_own = rollout
            .workloads
            .iter()
            .any(|workload| ordinal(&claim, &format!("data-{}", workload.name)).is_some());
        let is_drained = is_drained(rollout, snapshot, &claim);
        if is_own && is_drained != is_marked(&claim) {
            claims
                .patch_metadata(
                    &claim,
                    json!({"annotations": {DRAINED: is_drained.then_some("true")}}),
                )
                .await?;
        }
    }
    Ok(())
}

/// Deletes the marked PVCs.
pub async fn delete(client: &Client, rollout: &Rollout) -> Result<(), Error> {
    if rollout
        .workloads
        .iter()
        .all(|workload| rollout.storage(workload)["onScaleIn"] != "Delete")
    {
        return Ok(());
    }
    let claims = client.objects(Kind::CLAIM);
    for claim in claims.list(&rollout.selector()).await? {
        if is_marked(&claim) && removed_pod(rollout, &claim).is_some() {
            log::note(&format!(
                "deleting PVC {}, because onScaleIn is Delete",
                name_of(&claim)
            ));
            claims.delete(&claim).await?;
        }
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_the_claim_of_a_pod_that_was_drained_is_marked() {
        let named = |name: &str| json!({"metadata": {"name": name}});
        let snapshot = Snapshot {
            pods: ["r-server-0", "r-server-1"].map(named).into(),
            ..Snapshot::default()
        };
        for (policy, expected) in [("Delete", [false, true, false]), ("Retain", [false; 3])] {
            let rollout = Rollout::example(
                1,
                &json!({"persistence": {"storage": {"onScaleIn": policy}}}),
            );
            assert_eq!(
                [0, 1, 2].map(|ordinal| is_drained(
                    &rollout,
                    &snapshot,
                    &named(&format!("data-r-server-{ordinal}"))
                )),
                expected
            );
        }
    }
}
