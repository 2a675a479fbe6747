//! Checks whether a release may be restarted, and annotates its pods to request the restart.

use std::collections::BTreeSet;

use futures::future::BoxFuture;
use jiff::Timestamp;
use k8s_openapi::api::apps::v1::{Deployment, StatefulSet};
use k8s_openapi::api::core::v1::Pod;
use kube::ResourceExt;
use midships_client_kubernetes::caller::{Api, Result};
use midships_client_kubernetes::fields::{component_of, has_condition};
use midships_client_kubernetes::objects::{CLUSTER_LABEL, RESTART_ANNOTATION};
use midships_client_kubernetes::{
    Client, JournalAndLeaseStore, ReleaseRef, ResourceApi, UserFacingError,
};
use midships_engine::step::Problem;
use midships_engine::world::StoreFault;
use midships_model::desired::DesiredRelease;
use serde_json::{Value, json};

use crate::checks::{RESTARTS, conflict, doomed_pod, doomed_volume, open_plan};
use crate::successors::check_eviction;

/// Refuses a restart while a PVC is being deleted or an operation is unfinished. The Job checks
/// this too, but by then the pods are already annotated for the restart. For the same reason, the
/// restart is also refused if the state cannot be read.
pub(crate) async fn check(client: &Client, place: &ReleaseRef, pods: &[Pod]) -> Result<()> {
    let claims = client
        .list(&format!("{CLUSTER_LABEL}={}", place.full_name))
        .await?;
    if let Some(pod) = doomed_pod(pods, &claims) {
        return Err(conflict(&doomed_volume(pod)));
    }
    let journal = match JournalAndLeaseStore::new(client.clone(), &place.full_name)
        .read_journal()
        .await
    {
        Ok(journal) => journal,
        Err(StoreFault::Missing { .. }) => return Ok(()),
        Err(fault) => {
            let why = match fault {
                StoreFault::Forbidden { why } | StoreFault::Unanswered { why } => why,
                _ => "the request was interrupted".to_owned(),
            };
            return Err(UserFacingError::conflict(format!(
                "an operation may be unfinished, because the journal cannot be read: {why}; fix that, and try again"
            )));
        }
    };
    open_plan(&journal, Some(RESTARTS)).map_or(Ok(()), |problem| Err(conflict(&problem)))
}

/// Refuses a restart before it begins, if one of the ready pods that are `named` could not be created again.
///
/// The check passes if the caller may not read the release. It fails if admission denies the pod,
/// or the dry run is inconclusive.
pub fn check_admission<'a>(
    api: &'a dyn Api,
    place: &'a ReleaseRef,
    named: &'a (dyn Fn(&str) -> bool + Sync),
) -> BoxFuture<'a, Result<()>> {
    Box::pin(async move {
        match denial(api, place, named).await {
            Err(refusal) if matches!(refusal.status, 403 | 404) => Ok(()),
            denial => denial?.map_or(Ok(()), |problem| Err(conflict(&problem))),
        }
    })
}

async fn denial(
    api: &dyn Api,
    place: &ReleaseRef,
    named: &(dyn Fn(&str) -> bool + Sync),
) -> Result<Option<Problem>> {
    let is_on = place.applied(api).await?.desired.checks_admission();
    let Some(client) = api.client(&place.namespace).filter(|_| is_on) else {
        return Ok(None);
    };
    // Check one pod per StatefulSet, because all its pods are recreated from the same template.
    let mut checked = BTreeSet::new();
    for pod in place.objects::<Pod>(api).await? {
        let name = pod.name_any();
        if named(&name)
            && has_condition(&pod, "Ready")
            && checked.insert(name.rsplit_once('-').unwrap_or_default().0.to_owned())
            && let Some(problem) = check_eviction(&client, &place.full_name, &name).await?
        {
            return Ok(Some(problem));
        }
    }
    Ok(None)
}

/// Annotates pods to request their restart. The annotation disappears with the pod, so a retried
/// Job restarts no pod twice.
pub(crate) async fn request(
    client: &Client,
    release: &DesiredRelease<Value>,
    pods: &[Pod],
) -> Result<()> {
    if let Some(why) = midships_model::charts::restart_refusal(&release.chart, &release.values) {
        return Err(UserFacingError::conflict(why));
    }
    let now = Timestamp::now().to_string();
    let mut rolled = BTreeSet::new();
    for pod in pods {
        let name = pod.name_any();
        let set = name.rsplit_once('-').unwrap_or_default().0;
        // Kubernetes itself restarts the pods of Deployments and the RocketMQ controllers, one at a time.
        let (workloads, workload) = match pod.labels().get("pod-template-hash") {
            Some(hash) => (
                client.resources::<Deployment>().cast::<Value>(),
                set.trim_end_matches(hash.as_str()).trim_end_matches('-'),
            ),
            None if component_of(&pod.metadata).as_deref() == Some("controller") => {
                (client.resources::<StatefulSet>().cast(), set)
            }
            // An earlier request keeps its time, so that it is not withdrawn with this one.
            None if pod.annotations().contains_key(RESTART_ANNOTATION) => continue,
            None => {
                mark(|| client.resources(), pod, &now).await?;
                continue;
            }
        };
        if pods.len() == 1 {
            return Err(UserFacingError::conflict(format!(
                "pod {name} needs no ordering; restart it with `kubectl delete pod`"
            )));
        }
        if rolled.insert(workload.to_owned()) {
            workloads
                .patch_existing(workload, rollout_patch(&now))
                .await?;
        }
    }
    Ok(())
}

/// Removes the requests that were made since a time, after the restart was refused. Otherwise the next Job would restart the pods.
///
/// # Errors
/// When the pods cannot be listed or patched.
pub async fn withdraw(client: &Client, place: &ReleaseRef, since: Timestamp) -> Result<()> {
    let selector = format!("{CLUSTER_LABEL}={}", place.full_name);
    for pod in client.resources::<Pod>().list(&selector).await? {
        let time = pod.annotations().get(RESTART_ANNOTATION);
        if time.and_then(|time| time.parse::<Timestamp>().ok()) >= Some(since) {
            let patch = json!({"metadata": {"annotations": {RESTART_ANNOTATION: null}}});
            client
                .resources::<Pod>()
                .patch_existing(&pod.name_any(), patch)
                .await?;
        }
    }
    Ok(())
}

/// Annotates one pod for a restart. Succeeds without a change if the pod was deleted or replaced
/// since it was listed, because it has then restarted already.
async fn mark<'a>(pods: impl Fn() -> ResourceApi<'a, Pod>, pod: &Pod, now: &str) -> Result<()> {
    let name = pod.name_any();
    let patch = json!({"metadata": {"uid": pod.uid(), "annotations": {RESTART_ANNOTATION: now}}});
    let Err(error) = pods().patch_existing(&name, patch).await else {
        return Ok(());
    };
    // The API server rejects a mismatched UID with the same status as any invalid input, so read
    // the pod to find the cause.
    match pods().get(&name).await {
        Ok(current) if current.uid() != pod.uid() => Ok(()),
        _ => Err(error.into()),
    }
}

/// The patch with which `kubectl rollout restart` makes a workload's pods outdated. An upgrade keeps it.
#[must_use]
pub fn rollout_patch(time: &str) -> Value {
    json!({"spec": {"template": {"metadata": {"annotations": {"kubectl.kubernetes.io/restartedAt": time}}}}})
}

#[cfg(test)]
mod tests {
    use http::{Method, Request};
    use midships_client_kubernetes::Error;
    use midships_client_kubernetes::resources::Transport;

    use super::*;

    fn pod(uid: &str) -> Value {
        json!({"metadata": {"name": "server-0", "uid": uid}})
    }

    /// An API server that has a pod with this UID, and rejects every patch.
    struct Rejecting(&'static str);

    impl Transport for Rejecting {
        fn send<'a>(
            &'a self,
            object: &'a str,
            request: Request<Vec<u8>>,
        ) -> BoxFuture<'a, Result<Vec<u8>, Error>> {
            Box::pin(async move {
                if request.method() == Method::GET {
                    return Ok(pod(self.0).to_string().into_bytes());
                }
                Err(Error::Refused {
                    object: object.to_owned(),
                    code: 422,
                    message: "invalid".to_owned(),
                    causes: Vec::new(),
                })
            })
        }
    }

    #[tokio::test]
    async fn a_rejected_mark_fails_unless_the_pod_has_been_replaced() {
        let listed: Pod = serde_json::from_value(pod("old")).unwrap();
        for (uid, expected) in [("new", Ok(())), ("old", Err(422))] {
            let api = Rejecting(uid);
            let marked = mark(|| ResourceApi::of(&api, Some("shop")), &listed, "now").await;
            assert_eq!(marked.map_err(|refusal| refusal.status), expected);
        }
    }
}
