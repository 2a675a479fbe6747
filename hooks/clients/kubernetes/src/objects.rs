//! The queries and commands that operations send to Kubernetes, and the simplified objects that
//! they read.

use std::collections::BTreeMap;

use k8s_openapi::api::apps::v1 as apps;
use k8s_openapi::api::core::v1 as core;
use k8s_openapi::apimachinery::pkg::api::resource::Quantity;
use serde::{Deserialize, Serialize};

use crate::fields::has_condition;

use crate::fields::main_container;

/// The label that assigns an object to a release. Its value is the release's full name.
pub const CLUSTER_LABEL: &str = "midships/cluster";

/// The label that holds the StatefulSet revision from which a pod was created.
const REVISION_LABEL: &str = "controller-revision-hash";

/// The StatefulSet annotation in which the chart stores a digest of the pod template.
const TEMPLATE_ANNOTATION: &str = "midships/template";

/// The pod annotation that asks for a restart of this one pod. Operations then see it as outdated.
pub const RESTART_ANNOTATION: &str = "midships/restart-requested";

/// A read request in the client's namespace.
#[derive(Clone, Debug, Eq, PartialEq, Ord, PartialOrd, Hash, Serialize, Deserialize)]
pub enum Query {
    /// The pods of a release, selected by [`CLUSTER_LABEL`].
    Pods {
        /// The release's full name.
        cluster: String,
    },
    /// The StatefulSets of a release, selected by [`CLUSTER_LABEL`].
    StatefulSets {
        /// The release's full name.
        cluster: String,
    },
    /// Gets one `ConfigMap` by name. A missing one is not an error.
    ConfigMap {
        /// The object's name in the client's namespace.
        name: String,
    },
    /// The PVCs of a release, selected by [`CLUSTER_LABEL`].
    Claims {
        /// The release's full name.
        cluster: String,
    },
}

/// The response to the [`Query`] of the same name.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Answer {
    /// The pods, sorted by name.
    Pods(Vec<Pod>),
    /// The `StatefulSets`, sorted by name.
    StatefulSets(Vec<StatefulSet>),
    /// The ConfigMap, or `None` if it does not exist.
    ConfigMap(Option<ConfigMap>),
    /// The PVCs, sorted by name.
    Claims(Vec<Pvc>),
}

/// The fields of a pod that operations use.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Pod {
    /// The pod's name, which a StatefulSet reuses for the replacement pod.
    pub name: String,
    /// The pod's UID, which distinguishes it from a replacement with the same name.
    pub uid: String,
    /// The object's `metadata.labels`.
    pub labels: BTreeMap<String, String>,
    /// The pod's IP address, once assigned.
    pub ip: Option<String>,
    /// The pod's node, once it is scheduled.
    pub node: Option<String>,
    /// Its `status.phase`: `Pending`, `Running`, `Succeeded`, `Failed` or `Unknown`.
    pub phase: String,
    /// Whether its `Ready` condition is true. It becomes false if the node stops reporting.
    pub ready: bool,
    /// Whether the pod has a deletion timestamp.
    pub terminating: bool,
    /// The total restart count of its containers.
    pub restarts: i64,
    /// The StatefulSet revision from which the pod was created.
    pub revision: Option<String>,
    /// The image of its main container, as written in the spec.
    pub image: String,
    /// Whether one of the pod's containers runs or has run. A container does not count if its start
    /// script exited because the server version cannot use the data on the volume.
    pub has_run: bool,
    /// The environment variables with literal values, from all containers, because the first one
    /// may be an injected sidecar.
    pub environment: BTreeMap<String, String>,
}

/// The exit code of a start script whose server version cannot use the volume.
const INCOMPATIBLE_DATA: i32 = 65;

impl Pod {
    /// Describes the pod's name, node and state for messages.
    #[must_use]
    pub fn described(&self) -> String {
        let node = self.node.as_deref().unwrap_or("no node yet");
        let state = if self.terminating {
            "terminating"
        } else if self.ready {
            "ready"
        } else {
            "not ready"
        };
        format!("pod {} on {node} ({state}, {})", self.name, self.phase)
    }
}

/// The fields of a StatefulSet that operations use.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct StatefulSet {
    /// The object's name in the client's namespace.
    pub name: String,
    /// The object's UID, which changes if it is deleted and recreated.
    pub uid: String,
    /// The object's `metadata.labels`.
    pub labels: BTreeMap<String, String>,
    /// The StatefulSet's `spec.replicas`, which defaults to 1.
    pub replicas: i64,
    /// How many of its pods are ready.
    pub ready_replicas: i64,
    /// Whether the StatefulSet has a deletion timestamp.
    pub deleting: bool,
    /// Where its pods store their data.
    pub data: DataVolume,
    /// The environment variables of its main container that have literal values.
    pub environment: BTreeMap<String, String>,
    /// The image of its main container.
    pub image: String,
    /// The StatefulSet's `status.updateRevision`, or `None` until the controller has observed the
    /// latest generation.
    pub revision: Option<String>,
    /// The digest of its pod template, from the chart's annotation.
    pub template: Option<String>,
}

impl StatefulSet {
    /// Whether `pod` was created from a different revision than the current one.
    ///
    /// # Errors
    /// When either revision is not known yet.
    pub fn is_newer_than(&self, pod: &Pod) -> Result<bool, &'static str> {
        match (&self.revision, &pod.revision) {
            (Some(now), Some(made_of)) => Ok(now != made_of),
            (None, _) => Err("the StatefulSet controller has not observed the latest change yet"),
            (_, None) => Err("the pod has no controller-revision-hash label"),
        }
    }
}

/// The storage of a StatefulSet's pods: its volume or claim template named `data`.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub enum DataVolume {
    /// The pods have no volume or claim template named `data`.
    #[default]
    None,
    /// An `emptyDir` volume, which is deleted with the pod.
    EmptyDir,
    /// A `hostPath` volume.
    HostPath {
        /// The directory on the node.
        path: String,
    },
    /// A PVC from a claim template.
    Claim {
        /// The requested size, as a Kubernetes quantity.
        size: String,
        /// The StorageClass. `None` means the cluster's default, and `-` means no class, as in
        /// chart values.
        class: Option<String>,
        /// The access modes, such as `ReadWriteOnce`.
        access_modes: Vec<String>,
    },
}

/// The name of the volume or claim that holds the data.
const DATA: &str = "data";

/// The fields of a ConfigMap that operations use.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct ConfigMap {
    /// The object's name in the client's namespace.
    pub name: String,
    /// Its `resourceVersion`, for the precondition of [`Command::SetConfigMapKey`].
    pub version: String,
    /// The ConfigMap's text values by key. Binary data is left out.
    pub data: BTreeMap<String, String>,
}

/// The fields of a PVC that operations use.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Pvc {
    /// The PVC's name: the claim template's name, followed by the pod's name.
    pub name: String,
    /// The object's UID, which changes if it is deleted and recreated.
    pub uid: String,
    /// Its `resourceVersion`, for the precondition of [`Command::GrowClaim`].
    pub version: String,
    /// The requested size in bytes, or `None` if the quantity cannot be parsed.
    pub requested: Option<u64>,
    /// The capacity of the bound volume, in bytes.
    pub capacity: Option<u64>,
    /// The condition that Kubernetes reports for a running or failed expansion.
    pub growth: Option<String>,
}

/// A write request. Each is safe to repeat or to deliver late, because it carries the observed UID
/// or `resourceVersion` as a precondition.
#[derive(Clone, Debug, Eq, PartialEq, Ord, PartialOrd, Hash, Serialize, Deserialize)]
pub enum Command {
    /// Evicts a pod, subject to its PodDisruptionBudget.
    EvictPod {
        /// The pod's name.
        name: String,
        /// The UID that the pod must have.
        uid: String,
    },
    /// Sets or removes one key of a ConfigMap, unless the ConfigMap has changed.
    SetConfigMapKey {
        /// The `ConfigMap`'s name.
        name: String,
        /// The `resourceVersion` that the ConfigMap must have.
        version: String,
        /// The key to set or remove.
        key: String,
        /// The new value. `None` removes the key.
        value: Option<String>,
    },
    /// Raises the storage request of a PVC, unless the PVC has changed.
    GrowClaim {
        /// The name of the PVC.
        name: String,
        /// The UID that the PVC must have.
        uid: String,
        /// The `resourceVersion` that the PVC must have.
        version: String,
        /// The new storage request in MiB.
        mebibytes: u64,
    },
    /// Deletes a StatefulSet, orphaning its pods.
    OrphanPods {
        /// The name of the `StatefulSet`.
        name: String,
        /// The UID that the StatefulSet must have.
        uid: String,
    },
}

impl From<core::Pod> for Pod {
    fn from(pod: core::Pod) -> Self {
        let ready = has_condition(&pod, "Ready");
        let status = pod.status.unwrap_or_default();
        let restarts = status
            .container_statuses
            .iter()
            .flatten()
            .map(|container| i64::from(container.restart_count))
            .sum();
        let has_run = status.container_statuses.iter().flatten().any(|container| {
            let now_and_before = [&container.state, &container.last_state];
            now_and_before
                .into_iter()
                .flatten()
                .any(|state| state.running.is_some() || state.terminated.is_some())
        });
        let has_refused = status.container_statuses.iter().flatten().any(|container| {
            let recent = [&container.state, &container.last_state]
                .into_iter()
                .flatten();
            !container.ready
                && recent
                    .filter_map(|state| state.terminated.as_ref())
                    .any(|end| {
                        end.exit_code == INCOMPATIBLE_DATA
                            && end
                                .message
                                .as_ref()
                                .is_some_and(|text| text.contains("refusing to start"))
                    })
        });
        let has_run = has_run && !has_refused;
        let labels = pod.metadata.labels.unwrap_or_default();
        let is_requested = pod
            .metadata
            .annotations
            .is_some_and(|all| all.contains_key(RESTART_ANNOTATION));
        let spec = pod.spec.unwrap_or_default();
        Self {
            name: pod.metadata.name.unwrap_or_default(),
            uid: pod.metadata.uid.unwrap_or_default(),
            revision: labels.get(REVISION_LABEL).map(|revision| {
                if is_requested {
                    format!("{revision}, restart requested")
                } else {
                    revision.clone()
                }
            }),
            labels,
            ip: status.pod_ip.filter(|ip| !ip.is_empty()),
            image: main_image(&spec),
            environment: variables(&spec.containers),
            node: spec.node_name.filter(|node| !node.is_empty()),
            has_run,
            phase: status.phase.unwrap_or_default(),
            ready,
            terminating: pod.metadata.deletion_timestamp.is_some(),
            restarts,
        }
    }
}

impl From<apps::StatefulSet> for StatefulSet {
    fn from(set: apps::StatefulSet) -> Self {
        let spec = set.spec.unwrap_or_default();
        let data = data_volume(&spec);
        let pod = spec.template.spec.as_ref();
        let environment = pod
            .and_then(main_container)
            .map(|main| variables(std::slice::from_ref(main)))
            .unwrap_or_default();
        let image = pod.map_or_else(String::new, main_image);
        let status = set.status.unwrap_or_default();
        let looked = status.observed_generation == set.metadata.generation;
        Self {
            name: set.metadata.name.unwrap_or_default(),
            uid: set.metadata.uid.unwrap_or_default(),
            labels: set.metadata.labels.unwrap_or_default(),
            replicas: i64::from(spec.replicas.unwrap_or(1)),
            ready_replicas: status.ready_replicas.map_or(0, i64::from),
            deleting: set.metadata.deletion_timestamp.is_some(),
            data,
            environment,
            image,
            revision: status.update_revision.filter(|_| looked),
            template: set
                .metadata
                .annotations
                .and_then(|mut annotations| annotations.remove(TEMPLATE_ANNOTATION)),
        }
    }
}

/// The environment variables that have literal values instead of `valueFrom`.
fn variables(containers: &[core::Container]) -> BTreeMap<String, String> {
    containers
        .iter()
        .flat_map(|container| container.env.iter().flatten())
        .filter_map(|variable| Some((variable.name.clone(), variable.value.clone()?)))
        .collect()
}

fn main_image(pod: &core::PodSpec) -> String {
    main_container(pod)
        .and_then(|container| container.image.clone())
        .unwrap_or_default()
}

fn data_volume(spec: &apps::StatefulSetSpec) -> DataVolume {
    let claim = spec
        .volume_claim_templates
        .iter()
        .flatten()
        .find(|claim| claim.metadata.name.as_deref() == Some(DATA));
    if let Some(claim) = claim {
        let claim = claim.spec.clone().unwrap_or_default();
        let size = claim
            .resources
            .and_then(|resources| resources.requests)
            .and_then(|requests| requests.get("storage").cloned())
            .map_or_else(String::new, |size| size.0);
        return DataVolume::Claim {
            size,
            class: claim.storage_class_name.map(|class| {
                if class.is_empty() {
                    "-".to_owned()
                } else {
                    class
                }
            }),
            access_modes: claim.access_modes.unwrap_or_default(),
        };
    }
    let volumes = spec
        .template
        .spec
        .iter()
        .flat_map(|pod| pod.volumes.iter().flatten());
    match volumes.into_iter().find(|volume| volume.name == DATA) {
        Some(volume) if volume.empty_dir.is_some() => DataVolume::EmptyDir,
        Some(volume) => volume
            .host_path
            .as_ref()
            .map_or(DataVolume::None, |directory| DataVolume::HostPath {
                path: directory.path.clone(),
            }),
        None => DataVolume::None,
    }
}

impl From<core::PersistentVolumeClaim> for Pvc {
    fn from(claim: core::PersistentVolumeClaim) -> Self {
        let status = claim.status.unwrap_or_default();
        let amount = |amounts: Option<BTreeMap<String, Quantity>>| {
            amounts.and_then(|amounts| bytes(&amounts.get("storage")?.0))
        };
        let growth = status
            .conditions
            .iter()
            .flatten()
            .find(|condition| condition.status == "True")
            .map(|condition| match condition.message.as_deref() {
                Some(message) if !message.is_empty() => {
                    format!("{}: {message}", condition.type_)
                }
                _ => condition.type_.clone(),
            });
        let requests = claim
            .spec
            .and_then(|spec| spec.resources)
            .and_then(|resources| resources.requests);
        Self {
            name: claim.metadata.name.unwrap_or_default(),
            uid: claim.metadata.uid.unwrap_or_default(),
            version: claim.metadata.resource_version.unwrap_or_default(),
            requested: amount(requests),
            capacity: amount(status.capacity),
            growth,
        }
    }
}

/// Parses a Kubernetes quantity, such as `2Gi`, `1500M` or `1073741824`, into bytes.
fn bytes(quantity: &str) -> Option<u64> {
    (midships_model::fields::quantity::thousandths(quantity)? / 1000)
        .try_into()
        .ok()
}

impl From<core::ConfigMap> for ConfigMap {
    fn from(map: core::ConfigMap) -> Self {
        Self {
            name: map.metadata.name.unwrap_or_default(),
            version: map.metadata.resource_version.unwrap_or_default(),
            data: map.data.unwrap_or_default(),
        }
    }
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    fn pod(value: serde_json::Value) -> Pod {
        Pod::from(serde_json::from_value::<core::Pod>(value).unwrap())
    }

    #[test]
    fn a_running_pod_is_read_whole() {
        let read = pod(json!({
            "metadata": {"name": "a-0", "uid": "u", "labels": {"midships/cluster": "a", "controller-revision-hash": "a-7"}},
            "spec": {"nodeName": "n", "containers": [{
                "name": "one", "image": "server:1",
                "env": [{"name": "MODE", "value": "quick"}, {"name": "KEY", "valueFrom": {"secretKeyRef": {"name": "s", "key": "k"}}}]
            }]},
            "status": {
                "phase": "Running", "podIP": "10.0.0.1",
                "conditions": [{"type": "Initialized", "status": "True"}, {"type": "Ready", "status": "True"}],
                "containerStatuses": [
                    {
                        "name": "one", "restartCount": 2, "image": "", "imageID": "", "ready": true,
                        "state": {"running": {}}
                    },
                    {"name": "two", "restartCount": 1, "image": "", "imageID": "", "ready": true}
                ]
            }
        }));
        let expected = Pod {
            name: "a-0".to_owned(),
            uid: "u".to_owned(),
            labels: BTreeMap::from([
                ("midships/cluster".to_owned(), "a".to_owned()),
                ("controller-revision-hash".to_owned(), "a-7".to_owned()),
            ]),
            ip: Some("10.0.0.1".to_owned()),
            node: Some("n".to_owned()),
            phase: "Running".to_owned(),
            ready: true,
            terminating: false,
            restarts: 3,
            revision: Some("a-7".to_owned()),
            image: "server:1".to_owned(),
            has_run: true,
            environment: BTreeMap::from([("MODE".to_owned(), "quick".to_owned())]),
        };
        assert_eq!(read, expected);
    }

    #[test]
    fn a_pod_that_is_unready_unknown_or_leaving_is_told_apart() {
        for status in ["False", "Unknown"] {
            let read = pod(json!({
                "metadata": {"name": "a-0", "deletionTimestamp": "2026-01-01T00:00:00Z"},
                "status": {"conditions": [{"type": "Ready", "status": status}]}
            }));
            assert!(!read.ready && read.terminating, "{status}");
        }
        let bare = pod(json!({"metadata": {"name": "a-0"}}));
        assert!(!bare.ready && !bare.terminating && bare.ip.is_none() && bare.node.is_none());
    }

    #[test]
    fn a_pod_whose_image_never_came_has_not_run() {
        let status = |state: serde_json::Value| {
            pod(json!({
                "metadata": {"name": "a-0"},
                "status": {"containerStatuses": [
                    {"name": "one", "restartCount": 0, "image": "", "imageID": "", "ready": false, "state": state}
                ]}
            }))
        };
        assert!(!status(json!({"waiting": {"reason": "ImagePullBackOff"}})).has_run);
        assert!(status(json!({"terminated": {"exitCode": 1}})).has_run);
        let refusal = json!({"exitCode": 65, "message": "refusing to start RocketMQ 5.4.0"});
        assert!(!status(json!({"terminated": refusal})).has_run);
    }

    #[test]
    fn a_sets_template_has_no_version_until_kubernetes_has_looked_at_it() {
        let set = |looked: i64| {
            StatefulSet::from(
                serde_json::from_value::<apps::StatefulSet>(json!({
                    "metadata": {"name": "a", "generation": 2, "annotations": {"midships/template": "d"}},
                    "spec": {
                        "serviceName": "a", "selector": {},
                        "template": {"spec": {"containers": [{"name": "broker", "image": "server:2"}]}}
                    },
                    "status": {"replicas": 1, "observedGeneration": looked, "updateRevision": "a-8"}
                }))
                .unwrap(),
            )
        };
        assert_eq!(set(1).revision, None);
        assert_eq!(set(2).revision.as_deref(), Some("a-8"));
        assert_eq!(set(2).template.as_deref(), Some("d"));
        assert_eq!(set(2).image, "server:2");
    }

    #[test]
    fn a_claim_tells_what_it_asks_for_what_it_has_and_what_becomes_of_its_growth() {
        let claim: core::PersistentVolumeClaim = serde_json::from_value(json!({
            "metadata": {"name": "data-a-0", "uid": "u", "resourceVersion": "7"},
            "spec": {"resources": {"requests": {"storage": "2Gi"}}},
            "status": {
                "capacity": {"storage": "1073741824"},
                "conditions": [{"type": "FileSystemResizePending", "status": "True", "message": "waits for a pod"}]
            }
        }))
        .unwrap();
        let expected = Pvc {
            name: "data-a-0".to_owned(),
            uid: "u".to_owned(),
            version: "7".to_owned(),
            requested: Some(2 << 30),
            capacity: Some(1 << 30),
            growth: Some("FileSystemResizePending: waits for a pod".to_owned()),
        };
        assert_eq!(Pvc::from(claim), expected);
    }

    #[test]
    fn amounts_are_read_in_every_unit_or_not_at_all() {
        for (text, read) in [
            ("1Ki", Some(1_024)),
            ("20Gi", Some(20 << 30)),
            ("1500M", Some(1_500_000_000)),
            ("5", Some(5)),
            ("1.5Gi", Some(3 << 29)),
            ("", None),
            // Kubernetes caps a quantity too.
            ("99999999P", Some(1 << 63)),
        ] {
            assert_eq!(bytes(text), read, "{text}");
        }
    }

    #[test]
    fn where_data_lie_is_told_by_the_volume_or_claim_of_that_name() {
        let set = |volumes: serde_json::Value, claims: serde_json::Value| {
            let variable = json!({"name": "MIDSHIPS_CLUSTER", "value": "shop"});
            let other =
                json!({"name": "NODE", "valueFrom": {"fieldRef": {"fieldPath": "spec.nodeName"}}});
            let container = json!({"name": "broker", "env": [variable, other]});
            let value = json!({
                "metadata": {"name": "a"},
                "spec": {
                    "serviceName": "a", "selector": {}, "volumeClaimTemplates": claims,
                    "template": {"spec": {"containers": [container], "volumes": volumes}}
                },
                "status": {"replicas": 3, "readyReplicas": 2}
            });
            StatefulSet::from(serde_json::from_value::<apps::StatefulSet>(value).unwrap())
        };
        let empty = json!({"name": "data", "emptyDir": {}});
        let scratch = json!({"name": "scratch", "emptyDir": {}});
        let host = json!({"name": "data", "hostPath": {"path": "/srv"}});
        let claim = json!({
            "metadata": {"name": "data"},
            "spec": {"accessModes": ["ReadWriteOnce"], "resources": {"requests": {"storage": "1Gi"}}}
        });
        let none = json!([]);
        assert_eq!(
            set(json!([empty, scratch]), none.clone()).data,
            DataVolume::EmptyDir
        );
        let path = "/srv".to_owned();
        assert_eq!(
            set(json!([scratch, host]), none.clone()).data,
            DataVolume::HostPath { path }
        );
        assert_eq!(set(json!([scratch]), none.clone()).data, DataVolume::None);
        let claimed = DataVolume::Claim {
            size: "1Gi".to_owned(),
            class: None,
            access_modes: vec!["ReadWriteOnce".to_owned()],
        };
        assert_eq!(set(json!([scratch]), json!([claim])).data, claimed);
        let read = set(json!([]), none);
        let variables = BTreeMap::from([("MIDSHIPS_CLUSTER".to_owned(), "shop".to_owned())]);
        assert_eq!(read.environment, variables);
        assert_eq!(
            (read.replicas, read.ready_replicas, read.deleting),
            (1, 2, false)
        );
    }
}
