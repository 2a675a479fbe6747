//! A snapshot of a release's StatefulSets, pods and PVCs. Recovery from a failed install or upgrade
//! uses it to tell whether a pod has ever served clients, and so may hold data.
//!
//! A pod that is down cannot report whether it holds data, so timestamps decide instead: a volume
//! is unused if the first pod that mounted it still exists and has never been ready.

pub mod zones;

use std::collections::BTreeSet;

use k8s_openapi::api::apps::v1 as apps;
use k8s_openapi::api::core::v1 as core;
use k8s_openapi::apimachinery::pkg::apis::meta::v1::Time;
use k8s_openapi::jiff::Timestamp;
use kube::Resource;
use kube::api::DeleteParams;
use midships_engine::step::Moment;
use midships_engine::world::CommandFault;
use serde_json::{Value, json};

use crate::client::Client;
use crate::error::Result;
use crate::objects::{Command, DataVolume, Pod, Pvc, StatefulSet};
use crate::resources::preconditions;

/// The container variable that records which node holds each pod's HostPath data, as `pod=node` words.
pub(crate) const DATA_NODES_VARIABLE: &str = "MIDSHIPS_DATA_NODES";
/// A node label that no node has. The hook's node affinity requires the label to be absent, which
/// distinguishes that affinity from one that a user configured.
const PIN_MARKER: &str = "midships/host-path-pin";
/// The StatefulSet annotation that lets running pods count as up to date after the hook pins them
/// to their nodes. Its value is `GENERATION REVISION`: at that generation, the pod template differs
/// from that revision only in the node pinning.
const EQUIVALENT_ANNOTATION: &str = "midships/revision-before-pin";
/// The PVC annotation with the last time at which the PVC was known to be unused, in milliseconds
/// since the Unix epoch.
const UNUSED_ANNOTATION: &str = "midships/unused-at";
/// Objects whose creation times differ by at most this many milliseconds count as created together.
/// The interval is too short for a server to start, store data and be replaced.
pub const CREATED_TOGETHER: Moment = 10_000;
/// If a pod was created within this many milliseconds after its PVC was annotated as unused, it is
/// taken to come from the same Helm upgrade that wrote the annotation.
const SAME_UPGRADE: Moment = 120_000;
/// For this many milliseconds after a volume was known to be unused, its missing pod counts as
/// never created. After that, the pod may have served clients and been evicted.
const RECENT: Moment = 3_600_000;

/// The objects of one release.
#[derive(Clone, Debug, Default, Eq, PartialEq)]
pub struct ReleaseInventory {
    /// The StatefulSets that have the release's label.
    pub workloads: Vec<ObservedStatefulSet>,
    /// The pods that have the release's label.
    pub members: Vec<ObservedPod>,
    /// The PVCs that have the release's label.
    pub volumes: Vec<ObservedClaim>,
    /// When these objects were listed.
    pub observed: Moment,
}

/// A StatefulSet with its creation time, generation and node affinity.
#[derive(Clone, Debug, Default, Eq, PartialEq)]
pub struct ObservedStatefulSet {
    /// The StatefulSet's spec and status.
    pub set: StatefulSet,
    /// The StatefulSet's `resourceVersion`.
    pub version: String,
    /// The StatefulSet's `metadata.generation`.
    pub generation: i64,
    /// When the StatefulSet was created.
    pub created: Moment,
    /// The name of the first container in the StatefulSet's pod template.
    pub container: String,
    /// Whether deleting the StatefulSet also deletes its PVCs.
    pub deletes_claims: bool,
    /// The required node affinity of its pod template.
    pub affinity: Affinity,
    /// An earlier StatefulSet revision that differs from the current one only in the settings with
    /// which the hook pins pods to nodes.
    pub revision_before_pin: Option<String>,
}

/// The required node affinity of a pod template.
#[derive(Clone, Debug, Default, Eq, PartialEq)]
pub enum Affinity {
    /// The pod template has no required node affinity.
    #[default]
    None,
    /// The hook restricted the pods to these nodes.
    Pinned(BTreeSet<String>),
    /// The user has configured a node affinity, which the hook leaves unchanged.
    Custom,
}

/// A pod with its creation time, and whether it has ever been ready.
#[derive(Clone, Debug, Default, Eq, PartialEq)]
pub struct ObservedPod {
    /// The pod's spec and status.
    pub pod: Pod,
    /// When the pod was created.
    pub created: Moment,
    /// Whether the pod is ready, or may have been ready earlier.
    pub was_ready: bool,
}

/// A PVC with its creation time, and the evidence of whether it holds data.
#[derive(Clone, Debug, Default, Eq, PartialEq)]
pub struct ObservedClaim {
    /// The PVC's identity and size.
    pub claim: Pvc,
    /// When the PVC was created.
    pub created: Moment,
    /// Whether the PVC refers to no volume and no data source, so that deleting it loses nothing.
    pub is_blank: bool,
    /// When a hook Job last found that no server had used the PVC.
    pub unused_at: Option<Moment>,
}

/// A write to Kubernetes that is decided from a [`ReleaseInventory`]. Each has a precondition, so a
/// repeated or late write is harmless.
#[derive(Clone, Debug, Eq, PartialEq)]
pub enum WorkloadChange {
    /// Deletes a StatefulSet and its pods.
    DeleteSet(StatefulSet),
    /// Deletes a StatefulSet and leaves its pods running.
    OrphanPods(StatefulSet),
    /// Deletes a PVC, unless it has changed since it was observed.
    DeleteClaim(Pvc),
    /// Records when a PVC was found unused, or removes that record.
    SetUnused(Pvc, Option<Moment>),
    /// Pins pods to nodes: writes into the pod template which node holds each pod's `hostPath`
    /// data, and a matching node affinity.
    Pin {
        /// The StatefulSet as it was observed.
        workload: ObservedStatefulSet,
        /// The new value of [`DATA_NODES_VARIABLE`].
        record: String,
        /// The new node affinity. An affinity that the user configured is left as it is.
        affinity: Affinity,
    },
    /// Labels a pod with this revision of its StatefulSet.
    Relabel(Pod, String),
    /// Evicts a pod that refuses to start because its `hostPath` data is on another node.
    Evict(Pod),
}

impl ObservedStatefulSet {
    /// The names of the pods that the StatefulSet should have.
    pub fn pods(&self) -> impl Iterator<Item = String> + '_ {
        (0..self.set.replicas).map(|ordinal| format!("{}-{ordinal}", self.set.name))
    }
}

impl ReleaseInventory {
    /// The StatefulSet of this name.
    #[must_use]
    pub fn workload(&self, set: &str) -> Option<&ObservedStatefulSet> {
        self.workloads.iter().find(|found| found.set.name == set)
    }

    /// The pod of this name.
    #[must_use]
    pub fn member(&self, pod: &str) -> Option<&ObservedPod> {
        self.members.iter().find(|found| found.pod.name == pod)
    }

    /// The PVC of a pod.
    #[must_use]
    pub fn volume(&self, pod: &str) -> Option<&ObservedClaim> {
        self.volumes
            .iter()
            .find(|found| found.claim.name.strip_prefix("data-") == Some(pod))
    }

    /// Whether a pod is missing, Pending, crash-looping or has not started yet. A pod on an unreachable node is none of these.
    #[must_use]
    pub fn is_failing(&self, pod: &str) -> bool {
        self.member(pod)
            .is_none_or(|ObservedPod { pod, was_ready, .. }| {
                !pod.ready && !pod.terminating && (!was_ready || pod.restarts > 0)
            })
    }

    /// Whether no server has ever served from a pod's volume. False when in doubt.
    #[must_use]
    pub fn is_unused(&self, workload: &ObservedStatefulSet, pod: &str) -> bool {
        let member = self.member(pod);
        if member.is_some_and(|member| member.was_ready) {
            return false;
        }
        let (created, unused_at) = match (&workload.set.data, self.volume(pod)) {
            (DataVolume::None, _) => return false,
            (DataVolume::EmptyDir, _) => return true,
            (DataVolume::HostPath { .. }, _) => {
                let record = workload.set.environment.get(DATA_NODES_VARIABLE);
                if record.is_some_and(|record| record.contains(&format!("{pod}="))) {
                    return false;
                }
                (workload.created, None)
            }
            (DataVolume::Claim { .. }, Some(volume)) if volume.is_blank => return true,
            (DataVolume::Claim { .. }, Some(volume)) => (volume.created, volume.unused_at),
            // The PVC may exist without the release's label, in which case it is not listed.
            (DataVolume::Claim { .. }, None) => {
                return member.is_none_or(|member| member.pod.node.is_none());
            }
        };
        if let Some(member) = member {
            return member.created <= created + CREATED_TOGETHER
                || unused_at.is_some_and(|at| member.created <= at + SAME_UPGRADE);
        }
        // The pod does not exist, for example because a quota or an admission policy rejects it.
        // That is weaker evidence of an unused volume, so it counts only if deleting the
        // StatefulSet would keep the PVC.
        let is_new = workload.generation == 1 && workload.created <= created + CREATED_TOGETHER;
        let since = unused_at.or(is_new.then_some(created));
        since.is_some_and(|since| self.observed <= since + RECENT) && !workload.deletes_claims
    }

    /// Whether no pod of a StatefulSet has ever served. False when in doubt.
    #[must_use]
    pub fn never_served(&self, set: &str) -> bool {
        self.workload(set).is_some_and(|workload| {
            workload.set.replicas > 0 && workload.pods().all(|pod| self.is_unused(workload, &pod))
        })
    }
}

fn moment(time: Option<&Time>) -> Moment {
    time.and_then(|time| u64::try_from(time.0.as_millisecond()).ok())
        .unwrap_or_default()
}

fn annotation<'a>(object: &'a impl Resource, name: &str) -> Option<&'a String> {
    object.meta().annotations.as_ref()?.get(name)
}

/// Whether the container that owns the data passes its probe. It takes writes even if a sidecar keeps the pod unready.
fn has_ready_server(pod: &core::Pod) -> bool {
    let (Some(spec), Some(status)) = (&pod.spec, &pod.status) else {
        return false;
    };
    spec.containers.iter().any(|container| {
        let mut mounts = container.volume_mounts.iter().flatten();
        let mut reported = status.container_statuses.iter().flatten();
        container.readiness_probe.is_some()
            && mounts.any(|mount| mount.name == "data")
            && reported.any(|state| state.name == container.name && state.ready)
    })
}

impl From<core::Pod> for ObservedPod {
    fn from(pod: core::Pod) -> Self {
        // Find out whether the pod has ever been ready. The kubelet sets `Ready` to false when it
        // accepts the pod, so a later transition time means that the pod was ready in between.
        let was_ready = pod.status.as_ref().is_some_and(|status| {
            let accepted = moment(status.start_time.as_ref());
            status.conditions.iter().flatten().any(|condition| {
                condition.type_ == "Ready"
                    && (condition.status == "True"
                        || moment(condition.last_transition_time.as_ref()) > accepted + 2_000)
            })
        });
        Self {
            created: moment(pod.metadata.creation_timestamp.as_ref()),
            was_ready: was_ready || has_ready_server(&pod),
            pod: pod.into(),
        }
    }
}

impl From<core::PersistentVolumeClaim> for ObservedClaim {
    fn from(claim: core::PersistentVolumeClaim) -> Self {
        Self {
            created: moment(claim.metadata.creation_timestamp.as_ref()),
            is_blank: claim.spec.as_ref().is_some_and(|spec| {
                spec.volume_name.is_none()
                    && spec.data_source.is_none()
                    && spec.data_source_ref.is_none()
                    && spec.selector.is_none()
            }),
            unused_at: annotation(&claim, UNUSED_ANNOTATION).and_then(|text| text.parse().ok()),
            claim: claim.into(),
        }
    }
}

impl From<apps::StatefulSet> for ObservedStatefulSet {
    fn from(set: apps::StatefulSet) -> Self {
        let generation = set.metadata.generation.unwrap_or_default();
        let spec = set.spec.as_ref();
        let pod = spec.and_then(|spec| spec.template.spec.as_ref());
        let retention =
            spec.and_then(|spec| spec.persistent_volume_claim_retention_policy.as_ref());
        Self {
            version: set.metadata.resource_version.clone().unwrap_or_default(),
            generation,
            created: moment(set.metadata.creation_timestamp.as_ref()),
            container: pod
                .and_then(crate::fields::main_container)
                .map(|main| main.name.clone())
                .unwrap_or_default(),
            deletes_claims: retention
                .is_some_and(|policy| policy.when_deleted.as_deref() == Some("Delete")),
            affinity: pod.and_then(affinity_of).unwrap_or_default(),
            revision_before_pin: annotation(&set, EQUIVALENT_ANNOTATION)
                .and_then(|text| text.strip_prefix(&format!("{generation} ")))
                .map(str::to_owned),
            set: set.into(),
        }
    }
}

fn affinity_of(pod: &core::PodSpec) -> Option<Affinity> {
    let nodes = pod.affinity.as_ref()?.node_affinity.as_ref()?;
    let required = nodes
        .required_during_scheduling_ignored_during_execution
        .as_ref()?;
    let pinned = required.node_selector_terms.iter().map(|term| {
        let marker = term.match_expressions.as_ref()?.first()?;
        let node = term
            .match_fields
            .as_ref()?
            .first()?
            .values
            .as_ref()?
            .first()?;
        (marker.key == PIN_MARKER).then(|| node.clone())
    });
    Some(
        pinned
            .collect::<Option<_>>()
            .map_or(Affinity::Custom, Affinity::Pinned),
    )
}

/// The strategic merge patch of [`WorkloadChange::Pin`]. It touches only fields that the chart does not render, so Helm preserves them.
fn pin_patch(workload: &ObservedStatefulSet, record: &str, affinity: &Affinity) -> Value {
    let mut pod = json!({"containers": [{"name": workload.container, "env": [
        {"name": DATA_NODES_VARIABLE, "value": record},
        {"name": "MIDSHIPS_NODE", "valueFrom": {"fieldRef": {"fieldPath": "spec.nodeName"}}},
    ]}]});
    if *affinity != workload.affinity {
        let term = |node| {
            json!({
                "matchExpressions": [{"key": PIN_MARKER, "operator": "DoesNotExist"}],
                "matchFields": [{"key": "metadata.name", "operator": "In", "values": [node]}],
            })
        };
        let required = match affinity {
            Affinity::Pinned(nodes) => {
                json!({"nodeSelectorTerms": nodes.iter().map(term).collect::<Vec<_>>()})
            }
            Affinity::None | Affinity::Custom => Value::Null,
        };
        pod["affinity"] =
            json!({"nodeAffinity": {"requiredDuringSchedulingIgnoredDuringExecution": required}});
    }
    let revision = workload.set.revision.as_deref().unwrap_or_default();
    let equivalent = format!("{} {revision}", workload.generation + 1);
    json!({
        "metadata": {"resourceVersion": workload.version, "annotations": {EQUIVALENT_ANNOTATION: equivalent}},
        "spec": {"template": {"spec": pod}},
    })
}

impl Client {
    /// Lists the StatefulSets, pods and PVCs of a release.
    ///
    /// # Errors
    /// When one of the three requests fails.
    pub async fn inventory(&self, cluster: &str) -> Result<ReleaseInventory> {
        let (workloads, members, volumes) = tokio::try_join!(
            self.of_cluster::<apps::StatefulSet, _>("statefulsets", cluster),
            self.of_cluster::<core::Pod, _>("pods", cluster),
            self.of_cluster::<core::PersistentVolumeClaim, _>("persistentvolumeclaims", cluster),
        )?;
        Ok(ReleaseInventory {
            workloads,
            members,
            volumes,
            observed: moment(Some(&Time(Timestamp::now()))),
        })
    }

    /// Sends one change to the API server, without retrying.
    ///
    /// # Errors
    /// As [`Client::perform`].
    pub async fn change(&self, change: &WorkloadChange) -> Result<(), CommandFault> {
        let sets = self.resources::<apps::StatefulSet>();
        let claims = self.resources::<core::PersistentVolumeClaim>();
        let result = match change {
            WorkloadChange::OrphanPods(set) => {
                let (name, uid) = (set.name.clone(), set.uid.clone());
                return self.perform(&Command::OrphanPods { name, uid }).await;
            }
            WorkloadChange::Evict(pod) => {
                let (name, uid) = (pod.name.clone(), pod.uid.clone());
                return self.perform(&Command::EvictPod { name, uid }).await;
            }
            WorkloadChange::DeleteSet(set) => sets.delete_by_uid(&set.name, Some(&set.uid)).await,
            WorkloadChange::DeleteClaim(claim) => {
                let unchanged = preconditions(Some(&claim.uid), Some(&claim.version));
                let options = DeleteParams::background().preconditions(unchanged);
                claims.delete(&claim.name, &options).await.map(drop)
            }
            WorkloadChange::SetUnused(claim, at) => {
                let annotations = json!({UNUSED_ANNOTATION: at.map(|at| at.to_string())});
                let patch = json!({"metadata": {"uid": claim.uid, "annotations": annotations}});
                claims.patch(&claim.name, patch).await
            }
            WorkloadChange::Pin {
                workload,
                record,
                affinity,
            } => {
                let patch = pin_patch(workload, record, affinity);
                sets.patch(&workload.set.name, patch).await
            }
            WorkloadChange::Relabel(pod, revision) => {
                let labels = json!({"controller-revision-hash": revision});
                let patch = json!({"metadata": {"uid": pod.uid, "labels": labels}});
                self.resources::<core::Pod>().patch(&pod.name, patch).await
            }
        };
        result.map_err(|error| error.command_fault())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// One StatefulSet and its bound PVC, both created at time 0, and a pod created later that has never been ready.
    fn down(pod_created: Moment) -> ReleaseInventory {
        let mut workload = ObservedStatefulSet {
            generation: 1,
            ..ObservedStatefulSet::default()
        };
        workload.set.name = "s".to_owned();
        workload.set.replicas = 1;
        workload.set.data = DataVolume::Claim {
            size: "1Gi".to_owned(),
            class: None,
            access_modes: Vec::new(),
        };
        let mut member = ObservedPod {
            created: pod_created,
            ..ObservedPod::default()
        };
        member.pod.name = "s-0".to_owned();
        let mut volume = ObservedClaim::default();
        volume.claim.name = "data-s-0".to_owned();
        ReleaseInventory {
            workloads: vec![workload],
            members: vec![member],
            volumes: vec![volume],
            observed: pod_created,
        }
    }

    #[test]
    fn only_the_first_pod_of_a_volume_proves_it_unused() {
        let mut first = down(1_000);
        assert!(first.never_served("s"));
        first.members[0].was_ready = true;
        assert!(!first.never_served("s"));
        let mut later = down(900_000);
        assert!(!later.never_served("s"));
        later.volumes[0].unused_at = Some(100_000);
        assert!(!later.never_served("s"));
        later.volumes[0].unused_at = Some(890_000);
        assert!(later.never_served("s"));
    }

    #[test]
    fn a_missing_pod_counts_only_for_a_new_set_with_retained_volumes() {
        let mut rejected = down(0);
        rejected.members.clear();
        assert!(rejected.never_served("s"));
        let doubts: [fn(&mut ObservedStatefulSet); 3] = [
            |set| set.deletes_claims = true,
            |set| set.generation = 2,
            |set| set.set.replicas = 0,
        ];
        for doubt in doubts {
            let mut inventory = rejected.clone();
            doubt(&mut inventory.workloads[0]);
            assert!(!inventory.never_served("s"), "{inventory:?}");
        }
    }

    #[test]
    fn a_pod_that_goes_missing_much_later_may_have_served() {
        for unused_at in [None, Some(1_000)] {
            let mut evicted = down(2 * RECENT);
            evicted.members.clear();
            evicted.volumes[0].unused_at = unused_at;
            assert!(!evicted.never_served("s"));
        }
    }

    #[test]
    fn a_ready_server_has_served_even_if_its_sidecar_is_not_ready() {
        for ready in [false, true] {
            let pod = json!({
                "spec": {"containers": [
                    {"name": "sidecar", "readinessProbe": {}},
                    {"name": "broker", "readinessProbe": {}, "volumeMounts": [{"name": "data", "mountPath": "/data"}]},
                ]},
                "status": {"containerStatuses": [{"name": "sidecar", "ready": !ready}, {"name": "broker", "ready": ready}]},
            });
            let pod: core::Pod = serde_json::from_value(pod).unwrap();
            assert_eq!(ObservedPod::from(pod).was_ready, ready);
        }
    }

    #[test]
    fn a_late_ready_transition_means_that_the_pod_served() {
        for (transition, was_ready) in [
            ("2026-01-01T00:00:00Z", false),
            ("2026-01-01T00:01:00Z", true),
        ] {
            let condition =
                json!({"type": "Ready", "status": "False", "lastTransitionTime": transition});
            let status = json!({"startTime": "2026-01-01T00:00:00Z", "conditions": [condition]});
            let pod: core::Pod = serde_json::from_value(json!({"status": status})).unwrap();
            assert_eq!(ObservedPod::from(pod).was_ready, was_ready);
        }
    }

    #[test]
    fn a_pin_is_read_back_as_it_was_written() {
        let mut before = down(0).workloads.remove(0);
        before.set.revision = Some("r1".to_owned());
        let affinity = Affinity::Pinned(["a".to_owned(), "b".to_owned()].into());
        let mut set: apps::StatefulSet =
            serde_json::from_value(pin_patch(&before, "s-0=a", &affinity)).unwrap();
        set.metadata.generation = Some(2);
        let after = ObservedStatefulSet::from(set.clone());
        assert_eq!(after.affinity, affinity);
        assert_eq!(after.set.environment[DATA_NODES_VARIABLE], "s-0=a");
        assert_eq!(after.revision_before_pin.as_deref(), Some("r1"));
        set.metadata.generation = Some(3);
        assert_eq!(ObservedStatefulSet::from(set).revision_before_pin, None);
    }
}
