//! The stages that replace volumes: for `rebuild`, and for self-healing after the loss of a node.

use std::collections::{BTreeMap, BTreeSet};
use std::time::{Duration, Instant};

use jiff::{SignedDuration, Timestamp};
use k8s_openapi::api::core::v1::{PersistentVolumeClaim, Pod};
use midships_client_kubernetes::fields::condition;
use midships_client_kubernetes::nodes::{self, Stranded};
use midships_client_kubernetes::objects::CLUSTER_LABEL;
use midships_client_kubernetes::{Client, Error};
use midships_engine::step::{Planning, Problem};
use midships_operations_guards::objects::Object;
use midships_operations_members::{MemberStep, Request};

use super::actions::{Actions, unfinished};
use crate::kubernetes::connection::with_client;
use crate::output::failure::Failure;
use crate::output::log::{self, told};

/// How long the repairs may take to refill the members.
const LIMIT: Duration = Duration::from_mins(30);
/// How many times the repairs may run before the copy has begun. After that it depends on the other pods that are down.
const IDLE_ROUNDS: u32 = 12;
/// How long a node may need to register again, with the labels of its CSI driver.
const ABSENCE: SignedDuration = SignedDuration::from_mins(10);
const POLL: Duration = Duration::from_secs(5);

/// A missing Node counts as fenced only when a pod has waited for it for [`ABSENCE`].
fn doubt_absences(stranded: &mut [Stranded], pods: &[Pod], now: Timestamp) {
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
async fn stranded(client: &Client, cluster: &str) -> Result<Vec<Stranded>, Error> {
    let selector = format!("{CLUSTER_LABEL}={cluster},statefulset.kubernetes.io/pod-name");
    let pods: Vec<Pod> = client.list(&selector).await?;
    if !pods.iter().any(nodes::is_unschedulable) {
        return Ok(Vec::new());
    }
    let claims: Vec<PersistentVolumeClaim> =
        client.list(&format!("{CLUSTER_LABEL}={cluster}")).await?;
    let mut found = client.stranded(&pods, &claims).await?;
    doubt_absences(&mut found, &pods, Timestamp::now());
    found.extend(
        pods.iter()
            .filter(|pod| nodes::is_cut_off(pod))
            .filter_map(|pod| {
                Some(Stranded::new(
                    pod.name(),
                    "",
                    pod.spec.as_ref()?.node_name.as_deref()?,
                    false,
                ))
            }),
    );
    Ok(found)
}

/// The PVCs that self-healing may discard, by pod: those on one fenced node whose data other members provably hold. `skip` gets the
/// reason for each that it may not.
pub fn dispensable(
    stranded: &[Stranded],
    preview: impl Fn(&Request) -> Result<Planning<MemberStep>, Failure>,
    skip: impl Fn(&str),
) -> Result<BTreeMap<String, String>, Failure> {
    let (nodes, mut claims): (BTreeSet<_>, _) = (
        stranded.iter().map(|one| one.node.as_str()).collect(),
        BTreeMap::new(),
    );
    if nodes.len() > 1 {
        // An outage of a zone or a rack looks the same, and its disks return.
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
        for Stranded { pod, claim, .. } in stranded {
            match preview(&Request::Discard(pod.clone(), claim.clone()))? {
                Planning::Refused(problem)
                | Planning::Wait {
                    otherwise: problem, ..
                } => skip(&told(&problem)),
                _ => drop(claims.insert(pod.clone(), claim.clone())),
            }
        }
    }
    Ok(claims)
}

/// Discards the dispensable volumes of a lost node, and returns their pods.
pub fn discard_stranded(actions: &Actions<'_>) -> Result<Vec<String>, Failure> {
    let (desired, skip) = (actions.desired, |why: &str| {
        log::note(&format!("self-healing skipped: {why}"));
    });
    let found = with_client(&desired.namespace, async |client| {
        Ok(stranded(client, &desired.full_name).await)
    })?;
    let found = found
        .inspect_err(|error| skip(&error.to_string()))
        .unwrap_or_default();
    let claims = dispensable(&found, |request| actions.preview(request), skip)?;
    let pods: Vec<_> = claims.keys().cloned().collect();
    if !pods.is_empty() {
        actions.run(&Request::DiscardAll {
            claims,
            accepts_loss: false,
        })?;
    }
    Ok(pods)
}

/// Waits until the pods have their data again. The family refills them as after any lost volume.
///
/// Its `operate` waits for every member. While others are down, `repair` is repeated instead, which does what it can.
pub fn refill(
    actions: &Actions<'_>,
    pods: &[String],
    operate: impl Fn() -> Result<(), Failure>,
    repair: impl Fn() -> Result<(), Failure>,
) -> Result<(), Failure> {
    let desired = actions.desired;
    let others: Vec<_> = actions
        .unready()?
        .into_iter()
        .filter(|pod| !pods.contains(pod))
        .collect();
    let has_open_plan = with_client(&desired.namespace, async |client| {
        unfinished(client, &desired.full_name, None).await
    })?
    .is_some();
    if !actions.execution.is_scheduled && (others.is_empty() || has_open_plan) {
        operate()?;
        return pods
            .iter()
            .try_for_each(|pod| actions.run(&Request::Refill(pod.clone())));
    }
    let started = Instant::now();
    for pod in pods {
        for round in 0.. {
            let is_refilled = matches!(
                actions.preview(&Request::Refill(pod.clone()))?,
                Planning::Nothing { .. }
            );
            // Some repairs, such as new queue replicas, are possible only once the pod is ready.
            repair()?;
            if is_refilled {
                break;
            }
            if round >= IDLE_ROUNDS && !others.is_empty() && !actions.is_replica(pod)? {
                // The lease must be free for their rebuild.
                return Err(Problem::new(
                    format!("pod {pod}"),
                    format!("it has a new volume, but cannot get its data while other pods are down: {}", others.join(", ")),
                    "rebuild those pods, which finishes this one too, or start them and run `reconcile`",
                )
                .into());
            }
            if started.elapsed() > LIMIT {
                return Err(Problem::new(
                    format!("pod {pod}"),
                    "it has a new volume, but is not in sync yet",
                    "run `doctor`; when the pod is running, `reconcile` finishes the rebuild",
                )
                .into());
            }
            let blockers = with_client(&desired.namespace, async |client| {
                Ok(client.diagnose(&desired.full_name).await)
            })?;
            let own = blockers
                .iter()
                .find(|blocker| blocker.object.ends_with(pod.as_str()));
            let reason = own
                .map(|blocker| format!(": {blocker} ({})", blocker.remedy()))
                .unwrap_or_default();
            log::note(&format!(
                "waiting for pod {pod} to get its data ({} s){reason}",
                started.elapsed().as_secs()
            ));
            std::thread::sleep(POLL);
        }
        log::note(&format!("Done: pod {pod} has its data again"));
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
            let mut stranded = [Stranded::new("a", "claim", "node", true)];
            stranded[0].is_absent = true;
            doubt_absences(&mut stranded, &[serde_json::from_value(pod).unwrap()], now);
            let claims = dispensable(&stranded, |_| Ok(Planning::Steps(Vec::new())), |_| {});
            assert_eq!(claims.ok().map(|it| it.len()), Some(expected), "{since:?}");
        }
    }
}
