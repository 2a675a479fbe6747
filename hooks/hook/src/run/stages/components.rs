//! Waits for a release's Deployments, such as the proxy and HAProxy. Without `--wait`, Helm waits only for the hook Job.

use std::time::Duration;

use k8s_openapi::api::apps::v1::Deployment;
use midships_client_kubernetes::Client;
use midships_client_kubernetes::objects::CLUSTER_LABEL;
use midships_engine::remedy::Remedy::{Reapply, Upgrade};
use midships_engine::report::Outcome;
use midships_engine::step::Problem;
use tokio::time::Instant;

use crate::engine::stall::needs_a_fix;
use crate::engine::succession::Succession;
use crate::output::failure::Failure;
use crate::output::log;

const POLL: Duration = Duration::from_secs(1);
/// How long a rollout may make no progress, as in the default `progressDeadlineSeconds`.
const LIMIT: Duration = Duration::from_mins(10);
/// How long a pod may be unable to start. It allows for several container restarts or image pulls.
const STALL_LIMIT: Duration = Duration::from_secs(90);

/// The name of a Deployment and what its rollout lacks, if it is not complete.
fn pending(deployment: Deployment) -> Option<(String, String)> {
    let (spec, status) = (
        deployment.spec.unwrap_or_default(),
        deployment.status.unwrap_or_default(),
    );
    let (wanted, updated) = (
        spec.replicas.unwrap_or(1),
        status.updated_replicas.unwrap_or(0),
    );
    // Old pods keep a Deployment available while its new ones fail.
    let old = status.replicas.unwrap_or(0) - updated;
    let ready = (status.available_replicas.unwrap_or(0) - old).max(0);
    let is_complete = status.observed_generation >= deployment.metadata.generation
        && updated >= wanted
        && ready >= wanted;
    let is_exempt = spec.paused == Some(true) || deployment.metadata.deletion_timestamp.is_some();
    (!is_complete && !is_exempt).then(|| {
        (
            deployment.metadata.name.unwrap_or_default(),
            format!("{ready} of {wanted} updated pods are ready"),
        )
    })
}

/// Returns when every Deployment has rolled out, and fails with the diagnosis when one cannot.
pub async fn wait(
    client: &Client,
    cluster: &str,
    succession: Option<&Succession>,
) -> Result<(), Failure> {
    let (mut state, mut changed, mut stalled) = (None, Instant::now(), None);
    loop {
        let Some(current) = client
            .list_with(&format!("{CLUSTER_LABEL}={cluster}"), pending)
            .await?
            .into_iter()
            .next()
        else {
            return Ok(());
        };
        if let Some(succession) = succession
            && succession.has_successor(client).await
        {
            return Err(Failure::Ended(Outcome::Superseded, Vec::new()));
        }
        let (name, progress) = &current;
        if state.as_ref() != Some(&current) {
            log::note(&format!("waiting for Deployment {name}: {progress}"));
            (changed, stalled) = (Instant::now(), None);
        }
        let mut findings = client.diagnose(cluster).await;
        findings.retain(|finding| finding.object.starts_with(&format!("Pod {name}-")));
        if findings.iter().any(needs_a_fix) {
            stalled.get_or_insert_with(Instant::now);
        }
        let is_stalled = findings.iter().any(needs_a_fix)
            && stalled.is_some_and(|since| since.elapsed() >= STALL_LIMIT);
        if is_stalled || changed.elapsed() >= LIMIT {
            let remedy = format!(
                "the servers are ready. Correct or disable this component in the values and {Upgrade}, or fix the cause and {Reapply}"
            );
            return Err(Failure::Ended(
                Outcome::Stuck(Problem::new(format!("Deployment {name}"), progress, remedy)),
                findings,
            ));
        }
        state = Some(current);
        tokio::time::sleep(POLL).await;
    }
}

#[cfg(test)]
mod tests {
    use serde_json::{Value, json};

    use super::*;

    fn progress(status: &Value) -> Option<String> {
        let deployment = json!({"metadata": {"name": "r-proxy", "generation": 2}, "spec": {"replicas": 2}, "status": status});
        pending(serde_json::from_value(deployment).unwrap()).map(|(_, progress)| progress)
    }

    #[test]
    fn a_rollout_is_complete_only_when_the_updated_pods_are_ready() {
        let status = |observed, all, updated, available| json!({"observedGeneration": observed, "replicas": all, "updatedReplicas": updated, "availableReplicas": available});
        assert_eq!(progress(&status(2, 2, 2, 2)), None);
        assert_eq!(
            progress(&status(2, 2, 2, 0)).unwrap(),
            "0 of 2 updated pods are ready"
        );
        assert_eq!(
            progress(&status(2, 3, 1, 2)).unwrap(),
            "0 of 2 updated pods are ready"
        );
        assert_eq!(
            progress(&status(2, 3, 2, 2)).unwrap(),
            "1 of 2 updated pods are ready"
        );
        assert!(
            progress(&status(1, 2, 2, 2)).is_some(),
            "the status is that of the previous generation"
        );
    }
}
