//! Checks with a dry run that Kubernetes would admit the replacement of a pod or a PVC.

use k8s_openapi::api::apps::v1::StatefulSet;
use k8s_openapi::api::core::v1::PersistentVolumeClaim;
use midships_client_kubernetes::client::NamespacedResource;
use midships_client_kubernetes::objects::CLUSTER_LABEL;
use midships_client_kubernetes::{ApplyMode, Client, Error};
use midships_engine::step::Problem;
use midships_operations_guards::ReleaseObjectSnapshot;
use midships_operations_guards::checks::admission::ReplacementObject;
use midships_operations_guards::objects::ObjectMetadataAccess;
use serde::Serialize;
use serde_json::json;

/// Reads one pod and its StatefulSet into a snapshot.
async fn read(client: &Client, cluster: &str, pod: &str) -> Result<ReleaseObjectSnapshot, Error> {
    let (selector, mut live) = (
        format!("{CLUSTER_LABEL}={cluster}"),
        ReleaseObjectSnapshot::default(),
    );
    let own = |set: StatefulSet| pod.starts_with(set.name()).then_some(set);
    live.sets = client.list_with(&selector, own).await?;
    let selector = format!("{selector},statefulset.kubernetes.io/pod-name={pod}");
    live.pods = client.list(&selector).await?;
    Ok(live)
}

async fn dry_run<K: NamespacedResource + Serialize>(
    client: &Client,
    successor: Option<ReplacementObject<K>>,
) -> Result<Option<Problem>, Error> {
    let Some(successor) = successor else {
        return Ok(None);
    };
    let object = json!(successor.object);
    match client
        .resources::<K>()
        .apply(object, ApplyMode::DryRun)
        .await
    {
        Ok(_) => Ok(None),
        Err(error) => successor.refusal(error),
    }
}

/// Returns a problem if the pod is ready and Kubernetes would deny its replacement. The pod must
/// then not be evicted.
///
/// # Errors
/// When a request fails without an admission decision.
pub async fn check_eviction(
    client: &Client,
    cluster: &str,
    pod: &str,
) -> Result<Option<Problem>, Error> {
    let live = read(client, cluster, pod).await?;
    dry_run(client, ReplacementObject::of_server(&live, pod)).await
}

/// Returns a problem if Kubernetes would deny the replacement of the pod or of its PVC. The PVC
/// must then not be deleted.
///
/// # Errors
/// When a request fails without an admission decision.
pub async fn check_rebuild(
    client: &Client,
    cluster: &str,
    pod: &str,
) -> Result<Option<Problem>, Error> {
    let mut live = read(client, cluster, pod).await?;
    let own = |claim: PersistentVolumeClaim| claim.name().ends_with(pod).then_some(claim);
    live.claims = client
        .list_with(&format!("{CLUSTER_LABEL}={cluster}"), own)
        .await?;
    match dry_run(client, ReplacementObject::of_pod(&live, pod)).await? {
        None => dry_run(client, ReplacementObject::of_claim(&live, pod)).await,
        refusal => Ok(refusal),
    }
}
