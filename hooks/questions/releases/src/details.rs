//! Reads the desired and current state of a release: workloads, pods, PVCs, Jobs and operations.

use std::collections::BTreeMap;

use futures::future::BoxFuture;
use k8s_openapi::api::apps::v1::{Deployment, StatefulSet};
use k8s_openapi::api::batch::v1::Job;
use k8s_openapi::api::core::v1::{ConfigMap, PersistentVolumeClaim, Pod};
use k8s_openapi::apimachinery::pkg::apis::meta::v1::{ObjectMeta, Time};
pub use midships_client_kubernetes::fields::component_of;
pub(crate) use midships_client_kubernetes::fields::has_condition;
use midships_client_kubernetes::fields::main_container;
use midships_client_kubernetes::objects::CLUSTER_LABEL;
pub use midships_client_kubernetes::place::OF_HOOKS;
use midships_client_kubernetes::place::{WITHOUT_OPERATIONS, input_of};
use midships_model::desired::DesiredRelease;
use midships_model::{charts, input};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use serde_json::Value;

use crate::api::{Api, ReleaseRef, Result};
use crate::operations::{self, Operations};
use crate::partial::{UnreadablePart, value_or_record};

/// The label that assigns an object to a release. Its value is the release's full name, which
/// prefixes the names of all the release's objects.
pub const CLUSTER: &str = CLUSTER_LABEL;
/// The name suffix of the pre-upgrade ConfigMap, which describes the target revision of an upgrade.
const COMING: &str = "-before";
/// The suffix, after the release's full name, of the Kubernetes objects for RocketMQ topic
/// transfers that a user starts by hand.
pub const TRANSFER: &str = "-transfer";
/// The suffix that is appended to an operation Job's name for the Job that only plans the
/// operation.
pub const PLAN: &str = "-plan";

/// Pod counts.
#[derive(Clone, Copy, Debug, Default, Eq, JsonSchema, PartialEq, Serialize)]
#[schemars(rename = "Ready")]
pub struct PodCounts {
    /// Number of ready pods.
    pub ready: u64,
    /// Desired number of pods.
    pub wanted: u64,
}

/// The state of a Job.
#[derive(Clone, Copy, Debug, Eq, JsonSchema, PartialEq, Serialize)]
pub enum JobState {
    /// The Job has not finished.
    Running,
    /// The Job succeeded.
    Complete,
    /// The Job failed and will not be retried.
    Failed,
}

/// Derives the state of a Job from its status conditions.
#[must_use]
pub fn state_of(job: &Job) -> JobState {
    let conditions = job
        .status
        .iter()
        .flat_map(|status| status.conditions.iter().flatten());
    let mut held = conditions.filter(|condition| condition.status == "True");
    held.find_map(|condition| match condition.type_.as_str() {
        "Complete" => Some(JobState::Complete),
        "Failed" => Some(JobState::Failed),
        _ => None,
    })
    .unwrap_or(JobState::Running)
}

/// The desired and current state of a release. Parts that could not be read are null, and `unknown` gives the reason.
#[derive(Clone, Debug, JsonSchema, PartialEq, Serialize)]
#[serde(rename_all = "camelCase")]
pub struct Details {
    /// Release namespace.
    pub namespace: String,
    /// Helm release name.
    pub name: String,
    /// Name prefix of the release's objects.
    pub full_name: String,
    /// Chart name; for an offering, the base chart.
    pub chart: String,
    /// Chart version.
    pub chart_version: String,
    /// Helm revision.
    pub revision: Option<u64>,
    /// The offering that was installed; null for a built-in chart.
    pub offering: Option<OfferingOrigin>,
    /// Target revision of a running or failed upgrade.
    pub coming_revision: Option<u64>,
    /// All values, including defaults.
    pub values: Value,
    /// The lists of which `values` may lack items, such as the Secrets in `extraManifests`. Setting such a list deletes those items.
    pub partial_values: Vec<&'static str>,
    /// For a subchart, the keys under which the release has its values.
    pub values_path: Vec<String>,
    /// Defaults set when the chart was published, such as the hook image. Do not pin them in a values file.
    pub published: Value,
    /// The release's workloads.
    pub workloads: Option<Vec<Workload>>,
    /// The release's pods.
    pub pods: Option<Vec<PodDetails>>,
    /// The release's PVCs.
    pub volumes: Option<Vec<Volume>>,
    /// Hook Jobs that still exist.
    pub jobs: Option<Vec<JobDetails>>,
    /// Current and past operations.
    pub operations: Option<Operations>,
    /// Manually started topic transfers; null if the release does not support them.
    pub transfers: Option<Operations>,
    /// Resources that could not be read.
    pub unknown: Vec<UnreadablePart>,
}

/// The offering that a release was installed from.
#[derive(Clone, Debug, Deserialize, JsonSchema, PartialEq, Serialize)]
#[schemars(rename = "OfOffering")]
pub struct OfferingOrigin {
    /// The name of the offering's chart.
    pub chart: String,
    /// Offering version.
    pub version: String,
    /// Values that exist only in the offering, such as its size.
    pub values: Value,
}

/// A `StatefulSet` or a Deployment.
#[derive(Clone, Debug, JsonSchema, PartialEq, Serialize)]
pub struct Workload {
    /// `StatefulSet` or `Deployment`.
    pub kind: &'static str,
    /// Workload name.
    pub name: String,
    /// Component, such as `broker`.
    pub component: Option<String>,
    /// Ready and desired pod counts.
    pub pods: PodCounts,
}

/// A pod.
#[derive(Clone, Debug, JsonSchema, PartialEq, Serialize)]
#[serde(rename_all = "camelCase")]
pub struct PodDetails {
    /// Pod name.
    pub name: String,
    /// Pod UID.
    pub uid: String,
    /// Component, such as `broker`.
    pub component: Option<String>,
    /// Node name.
    pub node: Option<String>,
    /// Pod IP address.
    pub address: Option<String>,
    /// The pod phase, a container's waiting reason, or `Terminating`.
    pub state: String,
    /// Whether the pod is ready.
    pub is_ready: bool,
    /// Total number of container restarts.
    pub restarts: i32,
    /// Start time.
    pub started: Option<String>,
    /// Container names, including init containers.
    pub containers: Vec<String>,
    /// Names of the running containers, the main container first.
    pub running_containers: Vec<String>,
}

/// A PVC.
#[derive(Clone, Debug, JsonSchema, PartialEq, Serialize)]
#[serde(rename_all = "camelCase")]
pub struct Volume {
    /// PVC name.
    pub name: String,
    /// PVC phase, such as `Bound`.
    pub phase: String,
    /// Requested size.
    pub wanted: Option<String>,
    /// Current capacity.
    pub size: Option<String>,
    /// Storage class name.
    pub storage_class: Option<String>,
}

/// A hook Job.
#[derive(Clone, Debug, JsonSchema, PartialEq, Serialize)]
pub struct JobDetails {
    /// Job name.
    pub name: String,
    /// Job state.
    pub state: JobState,
    /// Start time.
    pub started: Option<String>,
}

/// Reads the applied values of an installed release.
///
/// # Errors
/// If the release does not exist, or the caller may not read it.
pub async fn desired(api: &dyn Api, place: &ReleaseRef) -> Result<DesiredRelease<Value>> {
    Ok(place.applied(api).await?.desired)
}

/// Lists the pods of a release.
///
/// # Errors
/// If the caller may not list pods.
pub async fn pods_of(api: &dyn Api, place: &ReleaseRef) -> Result<Vec<Pod>> {
    place.objects(api).await
}

/// Reads the desired and current state of a release.
///
/// # Errors
/// If the release does not exist, or the caller may not read it.
pub async fn details(api: &dyn Api, place: &ReleaseRef) -> Result<Details> {
    read(api, place).await
}

fn read<'a>(api: &'a dyn Api, place: &'a ReleaseRef) -> BoxFuture<'a, Result<Details>> {
    Box::pin(async move {
        let (maps, sets, deployments, pods, claims, jobs, operations) = futures::join!(
            place.hook_objects::<ConfigMap>(api),
            place.objects::<StatefulSet>(api),
            place.objects::<Deployment>(api),
            place.objects::<Pod>(api),
            place.objects::<PersistentVolumeClaim>(api),
            place.hook_objects::<Job>(api),
            operations::read(api, place),
        );
        let maps = maps?;
        let map = place.applied_map(&maps)?;
        let applied = input_of(map)?;
        let (values, desired, own) = (
            applied.desired.values.clone(),
            applied.desired,
            applied.revision,
        );
        let has_operations =
            !name_of(&map.metadata).ends_with(WITHOUT_OPERATIONS) || operations.is_ok();
        let coming = place
            .named(&maps, &[COMING])
            .and_then(|map| map.data.as_ref());
        let coming = input::revision(&|key| coming?.get(key).cloned());
        let mut unknown = Vec::new();
        let sets = value_or_record("StatefulSets", sets, &mut unknown);
        let deployments = value_or_record("Deployments", deployments, &mut unknown);
        let workloads = sets.zip(deployments).map(|(sets, deployments)| {
            let sets = sets.iter().map(of_set);
            sets.chain(deployments.iter().map(of_deployment)).collect()
        });
        let mut transfers = None;
        if charts::product(&desired.chart).is_some_and(|product| product.has_transfer_journal) {
            let place = ReleaseRef {
                namespace: place.namespace.clone(),
                full_name: format!("{}{TRANSFER}", place.full_name),
            };
            transfers = match operations::read(api, &place).await {
                // The release has no transfer journal: it has no brokers, or uses an older chart
                // version.
                Err(refusal) if refusal.status == 404 => None,
                found => value_or_record("topic transfers", found, &mut unknown),
            };
        }
        Ok(Details {
            namespace: desired.namespace,
            name: desired.release,
            full_name: desired.full_name,
            chart: desired.chart,
            chart_version: desired.chart_version,
            revision: own,
            offering: serde_json::from_value(applied.offering).ok(),
            coming_revision: coming.filter(|coming| own.is_none_or(|own| *coming > own)),
            values,
            partial_values: Vec::from_iter(
                (!applied.rendering.has_all_manifests).then_some("extraManifests"),
            ),
            values_path: applied.rendering.values_path,
            published: applied.published,
            workloads,
            pods: value_or_record("pods", pods, &mut unknown)
                .map(|pods| pods.iter().map(of_pod).collect()),
            volumes: value_or_record("PVCs", claims, &mut unknown)
                .map(|claims| claims.iter().map(of_claim).collect()),
            jobs: value_or_record("Jobs", jobs, &mut unknown)
                .map(|jobs| jobs.iter().map(of_job).collect()),
            operations: has_operations
                .then(|| value_or_record("journal", operations, &mut unknown))
                .flatten(),
            transfers,
            unknown,
        })
    })
}

fn name_of(metadata: &ObjectMeta) -> String {
    metadata.name.clone().unwrap_or_default()
}

fn instant(time: &Time) -> String {
    time.0.to_string()
}

fn number(count: Option<i32>) -> u64 {
    count
        .and_then(|count| u64::try_from(count).ok())
        .unwrap_or(0)
}

fn of_set(set: &StatefulSet) -> Workload {
    Workload {
        kind: "StatefulSet",
        name: name_of(&set.metadata),
        component: component_of(&set.metadata),
        pods: PodCounts {
            ready: number(set.status.as_ref().and_then(|status| status.ready_replicas)),
            wanted: number(set.spec.as_ref().and_then(|spec| spec.replicas)),
        },
    }
}

fn of_deployment(deployment: &Deployment) -> Workload {
    Workload {
        kind: "Deployment",
        name: name_of(&deployment.metadata),
        component: component_of(&deployment.metadata),
        pods: PodCounts {
            ready: number(
                deployment
                    .status
                    .as_ref()
                    .and_then(|status| status.ready_replicas),
            ),
            wanted: number(deployment.spec.as_ref().and_then(|spec| spec.replicas)),
        },
    }
}

fn of_pod(pod: &Pod) -> PodDetails {
    let spec = pod.spec.as_ref();
    let status = pod.status.as_ref();
    let containers = || {
        status
            .into_iter()
            .flat_map(|status| status.container_statuses.iter().flatten())
    };
    let waits = containers()
        .find_map(|container| container.state.as_ref()?.waiting.as_ref()?.reason.clone());
    let phase = status.and_then(|status| status.phase.clone());
    let state = if pod.metadata.deletion_timestamp.is_some() {
        "Terminating".to_owned()
    } else {
        waits.or(phase).unwrap_or_else(|| "Unknown".to_owned())
    };
    PodDetails {
        name: name_of(&pod.metadata),
        uid: pod.metadata.uid.clone().unwrap_or_default(),
        component: component_of(&pod.metadata),
        node: spec.and_then(|spec| spec.node_name.clone()),
        address: status.and_then(|status| status.pod_ip.clone()),
        state,
        is_ready: has_condition(pod, "Ready"),
        restarts: containers().map(|container| container.restart_count).sum(),
        started: status
            .and_then(|status| status.start_time.as_ref())
            .map(instant),
        running_containers: running_containers(pod),
        containers: spec
            .into_iter()
            .flat_map(|spec| {
                spec.init_containers
                    .iter()
                    .flatten()
                    .chain(&spec.containers)
            })
            .map(|container| container.name.clone())
            .collect(),
    }
}

/// The names of a pod's running containers, with the main one first and init containers last.
#[must_use]
pub fn running_containers(pod: &Pod) -> Vec<String> {
    let is_running = |name: &String| {
        pod.status
            .iter()
            .flat_map(|status| [&status.container_statuses, &status.init_container_statuses])
            .flatten()
            .flatten()
            .any(|status| {
                status.name == *name && status.state.iter().any(|state| state.running.is_some())
            })
    };
    pod.spec
        .iter()
        .flat_map(|spec| {
            let mut all: Vec<_> = spec.containers.iter().collect();
            let main = main_container(spec).map(|it| &it.name);
            all.sort_by_key(|it| Some(&it.name) != main);
            all.into_iter().chain(spec.init_containers.iter().flatten())
        })
        .map(|container| container.name.clone())
        .filter(is_running)
        .collect()
}

fn of_claim(claim: &PersistentVolumeClaim) -> Volume {
    let spec = claim.spec.as_ref();
    let status = claim.status.as_ref();
    let storage = |amounts: &BTreeMap<
        String,
        k8s_openapi::apimachinery::pkg::api::resource::Quantity,
    >| { amounts.get("storage").map(|amount| amount.0.clone()) };
    Volume {
        name: name_of(&claim.metadata),
        phase: status
            .and_then(|status| status.phase.clone())
            .unwrap_or_else(|| "Unknown".to_owned()),
        wanted: spec
            .and_then(|spec| spec.resources.as_ref()?.requests.as_ref())
            .and_then(storage),
        size: status
            .and_then(|status| status.capacity.as_ref())
            .and_then(storage),
        storage_class: spec.and_then(|spec| spec.storage_class_name.clone()),
    }
}

fn of_job(job: &Job) -> JobDetails {
    JobDetails {
        name: name_of(&job.metadata),
        state: state_of(job),
        started: job
            .status
            .as_ref()
            .and_then(|status| status.start_time.as_ref())
            .map(instant),
    }
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn a_pod_is_told_by_why_it_is_not_ready() {
        let pod = |status: Value, going: Option<&str>| -> PodDetails {
            let pod = json!({
                "metadata": {"name": "a", "deletionTimestamp": going},
                "spec": {"containers": [{"name": "server"}], "initContainers": [{"name": "owner"}], "nodeName": "n"},
                "status": status
            });
            of_pod(&serde_json::from_value(pod).unwrap())
        };
        let waiting = json!({"phase": "Running", "containerStatuses": [{
            "name": "server", "image": "", "imageID": "", "ready": false, "restartCount": 4,
            "state": {"waiting": {"reason": "CrashLoopBackOff"}}}]});
        let told = pod(waiting, None);
        assert_eq!(
            (told.state.as_str(), told.restarts, told.is_ready),
            ("CrashLoopBackOff", 4, false)
        );
        assert_eq!(told.containers, ["owner", "server"]);
        let ready =
            json!({"phase": "Running", "conditions": [{"type": "Ready", "status": "True"}]});
        assert!(pod(ready.clone(), None).is_ready);
        assert_eq!(
            pod(ready, Some("2026-01-01T00:00:00Z")).state,
            "Terminating"
        );
    }
}
