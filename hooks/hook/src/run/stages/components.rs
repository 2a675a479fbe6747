//! Waits for a release's Deployments, such as the proxy and HAProxy. Without `--wait`, Helm waits only for the hook Job.

use std::time::Duration;

use k8s_openapi::api::apps::v1::Deployment;
use midships_client_kubernetes::objects::CLUSTER_LABEL;
use midships_engine::remedy::Remedy::{Reapply, Upgrade};
use midships_engine::report::Outcome;
use midships_engine::step::Problem;

use crate::engine::stall::needs_a_fix;
use crate::output::failure::Failure;
use crate::run::environment::Environment;
use crate::run::installation::InstalledRelease;

const POLL: Duration = Duration::from_secs(1);
/// How long a rollout may make no progress, as in the default `progressDeadlineSeconds`.
const LIMIT: Duration = Duration::from_mins(10);
/// How long a pod may be unable to start. It allows for several container restarts or image pulls.
const STALL_LIMIT: Duration = Duration::from_secs(90);

/// Returns the name of a Deployment and the progress of its rollout, unless the rollout is
/// complete.
fn pending(deployment: Deployment) -> Option<(String, String)> {
    let (spec, status) = (
        deployment.spec.unwrap_or_default(),
        deployment.status.unwrap_or_default(),
    );
    let (wanted, updated) = (
        spec.replicas.unwrap_or(1),
        status.updated_replicas.unwrap_or(0),
    );
    // Subtract the old pods from the available ones, because they keep a Deployment available while
    // its new pods fail.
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
pub(crate) fn wait(env: &impl Environment, it: &InstalledRelease) -> Result<(), Failure> {
    // Argo CD checks the health of Deployments itself, and may create them in a later wave.
    if !it.rollout.rendering.has_deployments || env.is_offline() {
        return Ok(());
    }
    let cluster = &it.rollout.desired.full_name;
    let (mut state, mut changed, mut stalled) = (None, env.now(), None);
    loop {
        let Some(current) = env
            .list_with(&format!("{CLUSTER_LABEL}={cluster}"), pending)?
            .into_iter()
            .next()
        else {
            return Ok(());
        };
        if let Some(succession) = &it.succession
            && env.has_successor(succession)?
        {
            return Err(Failure::Ended(Outcome::Superseded, Vec::new()));
        }
        let (name, progress) = &current;
        if state.as_ref() != Some(&current) {
            env.log(&format!("waiting for Deployment {name}: {progress}"));
            (changed, stalled) = (env.now(), None);
        }
        let mut findings = env.diagnose();
        findings.retain(|finding| finding.object.starts_with(&format!("Pod {name}-")));
        if findings.iter().any(needs_a_fix) {
            stalled.get_or_insert(env.now());
        }
        let is_stalled = findings.iter().any(needs_a_fix)
            && stalled.is_some_and(|since| env.elapsed(since) >= STALL_LIMIT);
        if is_stalled || env.elapsed(changed) >= LIMIT {
            let remedy = format!(
                "the servers are ready. Correct or disable this component in the values and {Upgrade}, or fix the cause and {Reapply}"
            );
            return Err(Failure::Ended(
                Outcome::Stuck(Problem::new(format!("Deployment {name}"), progress, remedy)),
                findings,
            ));
        }
        state = Some(current);
        env.pause(POLL);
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
