//! The stages that replace volumes: for `rebuild`, and for self-healing after the loss of a node.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use jiff::{SignedDuration, Timestamp};
use k8s_openapi::api::core::v1::{PersistentVolumeClaim, Pod};
use midships_client_kubernetes::Error;
use midships_client_kubernetes::fields::condition;
use midships_client_kubernetes::nodes::{self, StrandedPod};
use midships_client_kubernetes::objects::CLUSTER_LABEL;
use midships_engine::step::{PlanningOutcome, Problem};
use midships_operations_guards::objects::ObjectMetadataAccess;
use midships_operations_members::{MemberRequest, MemberStep};

use super::checks::unfinished;
use super::members::SwitchoverAndRebuildRunner;
use super::{grown_claims, operations};
use crate::engine::execution::PhaseExecution;
use crate::families::registration::OperationScope;
use crate::output::failure::Failure;
use crate::output::log::format_problem;
use crate::run::environment::Environment;
use crate::run::installation::InstalledRelease;
use crate::run::job::JobRun;

/// How long the repairs may take to copy the data to the new volumes.
const LIMIT: Duration = Duration::from_mins(30);
/// How many times the repairs may run without the copy starting. After that, the copy is assumed to
/// be blocked by the other pods that are down.
const IDLE_ROUNDS: u32 = 12;
/// How long a node may need to register again, with the labels of its CSI driver.
const ABSENCE: SignedDuration = SignedDuration::from_mins(10);
const POLL: Duration = Duration::from_secs(5);

/// Treats a Node that no longer exists as powered off (fenced) only after a pod has waited for it
/// for [`ABSENCE`]. Until then, it may register again.
fn doubt_absences(stranded: &mut [StrandedPod], pods: &[Pod], now: Timestamp) {
    for one in stranded.iter_mut().filter(|one| one.is_absent) {
        let pod = pods.iter().find(|pod| pod.name() == one.pod);
        let since = pod.and_then(|pod| {
            condition(pod, "PodScheduled")?
                .last_transition_time
                .as_ref()
        });
        one.is_fenced = since.is_some_and(|since| now.duration_since(since.0) >= ABSENCE);
    }
}

/// The members whose volumes are on a node that is down, whether or not their pods have left it.
fn stranded(env: &impl Environment, cluster: &str) -> Result<Vec<StrandedPod>, Error> {
    let selector = format!("{CLUSTER_LABEL}={cluster},statefulset.kubernetes.io/pod-name");
    let pods: Vec<Pod> = env.list(&selector)?;
    if !pods.iter().any(nodes::is_unschedulable) {
        return Ok(Vec::new());
    }
    let claims: Vec<PersistentVolumeClaim> = env.list(&format!("{CLUSTER_LABEL}={cluster}"))?;
    let mut found = env.stranded(&pods, &claims)?;
    doubt_absences(&mut found, &pods, env.time());
    found.extend(
        pods.iter()
            .filter(|pod| nodes::is_cut_off(pod))
            .filter_map(|pod| {
                Some(StrandedPod::new(
                    pod.name(),
                    "",
                    pod.spec.as_ref()?.node_name.as_deref()?,
                    false,
                ))
            }),
    );
    Ok(found)
}

/// Returns the PVCs that self-healing may discard, by pod. They must all be on one node that is
/// known to be powered off (fenced), and other members must provably hold their data. `skip` is
/// called with the reason for each PVC that has to stay.
fn dispensable(
    stranded: &[StrandedPod],
    preview: impl Fn(&MemberRequest) -> Result<PlanningOutcome<MemberStep>, Failure>,
    skip: impl Fn(&str),
) -> Result<BTreeMap<String, String>, Failure> {
    let (nodes, mut claims): (BTreeSet<_>, _) = (
        stranded.iter().map(|one| one.node.as_str()).collect(),
        BTreeMap::new(),
    );
    if nodes.len() > 1 {
        // Discard nothing if several nodes are down. That may be the outage of a zone or a rack,
        // whose disks will return.
        skip(&format!(
            "several nodes are down: {}; use `rebuild` if they are lost",
            Vec::from_iter(nodes).join(", ")
        ));
    } else if let Some(one) = stranded.iter().find(|one| one.is_absent && !one.is_fenced) {
        skip(&format!(
            "node {} does not exist, but may still register again within {} minutes; use `rebuild` if it is lost",
            one.node,
            ABSENCE.as_mins()
        ));
    } else if let Some(one) = stranded.iter().find(|one| !one.is_fenced) {
        skip(&format!(
            "node {} is down, but may still run its pods; if it is powered off, delete the Node or add the taint node.kubernetes.io/out-of-service",
            one.node
        ));
    } else {
        for StrandedPod { pod, claim, .. } in stranded {
            match preview(&MemberRequest::Discard(pod.clone(), claim.clone()))? {
                PlanningOutcome::Refused(problem)
                | PlanningOutcome::Wait {
                    otherwise: problem, ..
                } => skip(&format_problem(&problem)),
                _ => drop(claims.insert(pod.clone(), claim.clone())),
            }
        }
    }
    Ok(claims)
}

/// Records the pods whose volumes are discarded, and the sizes that their new PVCs need.
fn note_rebuilt<E: Environment>(
    run: &JobRun<'_, E>,
    it: &InstalledRelease,
    members: &SwitchoverAndRebuildRunner<'_, E>,
    pods: Vec<String>,
) {
    grown_claims::remember(run.env, &it.live, &members.servers.groups(), &pods);
    run.rebuilt.replace(pods);
}

/// Discards the PVCs that the user has named by their UIDs. Data that no other member holds is given up only with `--accept-data-loss`.
pub(crate) fn discard_requested(
    run: &JobRun<'_, impl Environment>,
    it: &InstalledRelease,
) -> Result<(), Failure> {
    let (members, pods) = (SwitchoverAndRebuildRunner::of(run)?, &run.requested.pod);
    note_rebuilt(run, it, &members, pods.clone());
    members.run(&MemberRequest::DiscardAll {
        claims: pods
            .iter()
            .cloned()
            .zip(run.requested.claim.clone())
            .collect(),
        accepts_loss: run.requested.accept_data_loss,
    })
}

/// Discards the dispensable volumes of a lost node, if the values allow that. It is unattended, so it never accepts a loss.
pub(crate) fn discard_stranded(
    run: &JobRun<'_, impl Environment>,
    it: &InstalledRelease,
) -> Result<(), Failure> {
    let healing = run.file.desired.view().self_healing();
    if !healing.rebuild_after_node_loss() {
        return Ok(());
    }
    let members = SwitchoverAndRebuildRunner::of(run)?;
    let skip = |why: &str| run.env.log(&format!("self-healing skipped: {why}"));
    let found = stranded(run.env, &it.rollout.desired.full_name)
        .inspect_err(|error| skip(&error.to_string()))
        .unwrap_or_default();
    let claims = dispensable(&found, |request| members.preview(request), skip)?;
    let pods: Vec<_> = claims.keys().cloned().collect();
    if !pods.is_empty() {
        members.run(&MemberRequest::DiscardAll {
            claims,
            accepts_loss: false,
        })?;
        note_rebuilt(run, it, &members, pods);
    }
    Ok(())
}

/// Waits until the pods have their data again. The family refills them as after any lost volume.
///
/// The family's operations wait for every member. While other members are down, this function
/// therefore repeats only the family's repairs, which can make partial progress.
pub(crate) fn refill(run: &JobRun<'_, impl Environment>, pods: &[String]) -> Result<(), Failure> {
    if pods.is_empty() {
        return Ok(());
    }
    let (env, members) = (run.env, SwitchoverAndRebuildRunner::of(run)?);
    grown_claims::restore(env, &run.file.desired.full_name, pods)?;
    let others: Vec<_> = members
        .unready()?
        .into_iter()
        .filter(|pod| !pods.contains(pod))
        .collect();
    let has_open_plan = unfinished(env, None)?.is_some();
    if !run.is_scheduled() && (others.is_empty() || has_open_plan) {
        operations::operate(run)?;
        return pods
            .iter()
            .try_for_each(|pod| members.run(&MemberRequest::Refill(pod.clone())));
    }
    let started = env.now();
    for pod in pods {
        for round in 0.. {
            let is_refilled = matches!(
                members.preview(&MemberRequest::Refill(pod.clone()))?,
                PlanningOutcome::Nothing { .. }
            );
            // Run the repairs even if the pod is already refilled, because some of them, such as
            // adding queue replicas, are possible only once it is ready.
            run.require_lease()?;
            operations::connect(run, run.phase, OperationScope::Refill)?.run(&PhaseExecution {
                is_scheduled: true,
                ..run.execution()
            })?;
            if is_refilled {
                break;
            }
            if round >= IDLE_ROUNDS && !others.is_empty() && !members.is_replica(pod)? {
                // Fail instead of waiting, because the rebuild of the other pods needs the lease.
                return Err(Problem::new(
                    format!("pod {pod}"),
                    format!("it has a new volume, but cannot get its data while other pods are down: {}", others.join(", ")),
                    "rebuild those pods, which finishes this one too, or start them and run `reconcile`",
                )
                .into());
            }
            if env.elapsed(started) > LIMIT {
                return Err(Problem::new(
                    format!("pod {pod}"),
                    "it has a new volume, but is not in sync yet",
                    "run `doctor`; when the pod is running, `reconcile` finishes the rebuild",
                )
                .into());
            }
            let blockers = env.diagnose();
            let own = blockers
                .iter()
                .find(|blocker| blocker.object.ends_with(pod.as_str()));
            let reason = own
                .map(|blocker| format!(": {blocker} ({})", blocker.remedy()))
                .unwrap_or_default();
            env.log(&format!(
                "waiting for pod {pod} to get its data ({} s){reason}",
                env.elapsed(started).as_secs()
            ));
            env.pause(POLL);
        }
        env.log(&format!("Done: pod {pod} has its data again"));
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn self_healing_waits_for_a_missing_node_and_never_guesses_a_time() {
        let now = "2026-01-01T01:00:00Z".parse().unwrap();
        for (since, expected) in [
            (Some("2026-01-01T00:50:00Z"), 1),
            (Some("2026-01-01T00:59:00Z"), 0),
            (None, 0),
        ] {
            let unschedulable =
                json!({"type": "PodScheduled", "status": "False", "lastTransitionTime": since});
            let pod = json!({"metadata": {"name": "a"}, "status": {"conditions": [unschedulable]}});
            let mut stranded = [StrandedPod::new("a", "claim", "node", true)];
            stranded[0].is_absent = true;
            doubt_absences(&mut stranded, &[serde_json::from_value(pod).unwrap()], now);
            let claims = dispensable(
                &stranded,
                |_| Ok(PlanningOutcome::Steps(Vec::new())),
                |_| {},
            );
            assert_eq!(claims.ok().map(|it| it.len()), Some(expected), "{since:?}");
        }
    }
}
