//! Manual pod restarts: evicts one pod, or starts a rolling restart of a release in a safe order.

use axum::Json;
use axum::extract::State;
use axum::http::StatusCode;
use jiff::Timestamp;
use k8s_openapi::api::apps::v1::{Deployment, StatefulSet};
use k8s_openapi::api::core::v1::Pod;
use k8s_openapi::apimachinery::pkg::apis::meta::v1::ObjectMeta;
use midships_actions::restart::{check_admission, rollout_patch};
use midships_client_kubernetes::caller::resources;
use midships_questions_releases::api::{ReleaseRef, labelled, path};
use midships_questions_releases::details::{CLUSTER, desired};
use midships_questions_releases::families;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use serde_json::{Map, Value, json};

use crate::caller::CallerToken;
use crate::cluster::KubernetesConnection;
use crate::problem::{ProblemDetails, Result};
use crate::releases::ReleasePath;
use crate::request::{JsonBody, Label, ObjectName, PathParameters, QueryParameters};
use crate::starting::{ManualOperation, OperationJobManager, OperationResponse};
use crate::state::SharedState;

/// The API group of StatefulSets and Deployments.
const APPS: &str = "/apis/apps/v1";

/// Selects a pod.
#[derive(Debug, Deserialize, JsonSchema)]
#[schemars(rename = "Whose")]
pub(crate) struct PodSelector {
    /// Pod namespace.
    pub namespace: Label,
    /// Pod name.
    pub pod: ObjectName,
}

impl PodSelector {
    /// Gets the pod with the caller's token.
    ///
    /// # Errors
    /// When the pod does not exist, or the caller may not read it.
    pub(crate) async fn find(
        &self,
        cluster: &KubernetesConnection,
        caller: &CallerToken,
    ) -> Result<Pod> {
        let api = cluster.asked_by(caller);
        let pods = resources(&api, Some(self.namespace.as_str()));
        Ok(pods
            .about(format!("pod {}", self.pod))
            .get(self.pod.as_str())
            .await?)
    }
}

/// Precondition that prevents evicting a replacement pod with the same name.
#[derive(Debug, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
#[schemars(rename = "Meant")]
pub(crate) struct EvictionPrecondition {
    /// The pod's `uid`.
    uid: ObjectName,
}

/// An evicted pod.
#[derive(Clone, Debug, Eq, JsonSchema, PartialEq, Serialize)]
#[schemars(rename = "Going")]
pub(crate) struct EvictedPod {
    /// Pod name.
    pub pod: String,
}

/// Evicts a pod of a release. The pod drains itself before it stops, and its controller then replaces it.
///
/// # Errors
/// When the pod belongs to no release or has already been replaced, its PodDisruptionBudget forbids the eviction, its replacement
/// would be denied, or the caller may not evict pods.
pub(crate) async fn evict(
    State(shared): State<SharedState>,
    caller: CallerToken,
    PathParameters(whose): PathParameters<PodSelector>,
    QueryParameters(meant): QueryParameters<EvictionPrecondition>,
) -> Result<Json<EvictedPod>> {
    let (name, api) = (whose.pod.as_str(), shared.cluster().asked_by(&caller));
    let object = format!("pod {name}");
    let found = whose.find(shared.cluster(), &caller).await?;
    let Some(full_name) = labelled(&found.metadata, CLUSTER) else {
        let detail =
            format!("{object} does not belong to a midships release; use kubectl to manage it");
        return Err(ProblemDetails::new(StatusCode::CONFLICT, detail));
    };
    let place = ReleaseRef {
        namespace: whose.namespace.to_string(),
        full_name: full_name.to_owned(),
    };
    check_admission(&api, &place, &|pod| pod == name).await?;
    let pods = resources::<Pod>(&api, Some(whose.namespace.as_str()));
    pods.about(object)
        .evict(name, meant.uid.as_str(), false)
        .await?;
    Ok(Json(EvictedPod {
        pod: name.to_owned(),
    }))
}

/// Selects the workloads for a rolling restart.
#[derive(Debug, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
#[schemars(rename = "Renewal")]
pub(crate) struct RestartRequest {
    /// Names of the workloads to restart. Defaults to all workloads of the release.
    #[serde(default)]
    workloads: Vec<ObjectName>,
}

/// Starts a rolling restart of a release, one pod at a time in a safe order, without changing its values.
///
/// # Errors
/// When the release's values or a running operation prevent it, a named workload does not exist, or the caller may not patch the
/// workloads.
pub(crate) async fn restart(
    State(shared): State<SharedState>,
    caller: CallerToken,
    PathParameters(which): PathParameters<ReleasePath>,
    JsonBody(renewal): JsonBody<RestartRequest>,
) -> Result<Json<OperationResponse>> {
    let (cluster, place) = (shared.cluster(), which.place());
    let api = cluster.asked_by(&caller);
    let release = desired(&api, &place).await?;
    if let Some(why) = restart_refusal(&release.chart, &release.values) {
        return Err(ProblemDetails::new(StatusCode::CONFLICT, why));
    }
    let (sets, deployments, work) = futures::join!(
        place.objects::<StatefulSet>(&api),
        place.objects::<Deployment>(&api),
        OperationJobManager::of(cluster, &caller, place.clone(), ManualOperation::BringAbout),
    );
    let work = work?;
    work.check_idle()?;
    let (sets, deployments) = (sets?, deployments?);
    let sets = sets.into_iter().map(|set| ("statefulsets", set.metadata));
    let deployments = deployments
        .into_iter()
        .map(|one| ("deployments", one.metadata));
    let mut meant: Vec<_> = sets.chain(deployments).collect();
    let is_named =
        |metadata: &ObjectMeta, name: &ObjectName| metadata.name.as_deref() == Some(name.as_str());
    for name in &renewal.workloads {
        if !meant.iter().any(|(_, metadata)| is_named(metadata, name)) {
            return Err(ProblemDetails::absent(format!(
                "workloads: the release has no StatefulSet or Deployment named {name}"
            )));
        }
    }
    if !renewal.workloads.is_empty() {
        meant.retain(|(_, metadata)| {
            renewal
                .workloads
                .iter()
                .any(|name| is_named(metadata, name))
        });
    }
    let is_meant = |pod: &str| {
        let set = pod.rsplit_once('-').map(|(set, _)| set);
        meant.iter().any(|(_, it)| it.name.as_deref() == set)
    };
    check_admission(&api, &place, &is_meant).await?;
    let now = Timestamp::now().to_string();
    for (kind, metadata) in meant {
        let mut change = rollout_patch(&now);
        change["metadata"] = json!({"uid": metadata.uid});
        let name = metadata.name.unwrap_or_default();
        let of_kind = path(APPS, Some(&place.namespace), kind);
        cluster.patch(&caller, &of_kind, &name, &change).await?;
    }
    // Kubernetes does not restart the pods of these StatefulSets itself, so start the operation that recreates them.
    work.start(Map::new()).await.map(Json)
}

/// The reason to refuse a rolling restart, if any: the hook's restart operation would refuse it, or replacing the pods
/// would lose data.
fn restart_refusal(chart: &str, values: &Value) -> Option<String> {
    match families::of_chart(chart) {
        Some(family) => (family.restart_refusal)(chart, values).map(str::to_owned),
        None => Some(format!("chart {chart} does not support rolling restarts")),
    }
}

#[cfg(test)]
mod tests {
    use midships_model::{redis, redis_cluster, redis_sentinel, rocketmq};

    use super::*;

    #[test]
    fn no_restart_loses_data_or_is_refused_half_way() {
        let of = |mut values: Value, pointer: &str, value: Value| {
            *values.pointer_mut(pointer).unwrap() = value;
            values
        };
        let brokers = json!(rocketmq::Values::default());
        let single = json!(redis::Values::default());
        let shards = json!(redis_cluster::Values::default());
        let sentinel = json!(redis_sentinel::Values::default());
        let cache = json!("None");
        for (chart, values, is_fine) in [
            (
                rocketmq::CHART,
                of(brokers.clone(), "/brokers/allowRestart", json!(true)),
                true,
            ),
            (
                rocketmq::CHART,
                of(brokers, "/brokers/allowRestart", json!(false)),
                false,
            ),
            (redis::CHART, single.clone(), true),
            (
                redis::CHART,
                of(single, "/persistence/mode", cache.clone()),
                false,
            ),
            (
                redis_cluster::CHART,
                of(shards, "/persistence/mode", cache.clone()),
                true,
            ),
            (
                redis_sentinel::CHART,
                of(sentinel, "/persistence/mode", cache),
                true,
            ),
            ("nfs-storage", json!({}), false),
        ] {
            assert_eq!(
                restart_refusal(chart, &values).is_none(),
                is_fine,
                "{chart}"
            );
        }
    }
}
