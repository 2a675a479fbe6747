//! The Kubernetes objects of a simulated release, and the input that its chart gives the hook.

use std::collections::BTreeMap;

use k8s_openapi::api::apps::v1::StatefulSet;
use k8s_openapi::api::core::v1 as core;
use k8s_openapi::apimachinery::pkg::apis::meta::v1::{ObjectMeta, Time};
use midships_client_kubernetes::Error;
use midships_engine::step::Problem;
use midships_operations_guards::ReleaseObjectSnapshot;
use midships_operations_guards::checks::admission::ReplacementObject;
use midships_operations_guards::objects::{ObjectMetadataAccess, REVISION};
use midships_operations_guards::steps::{Command, RESIZE_REFUSED};
use serde::de::DeserializeOwned;
use serde_json::{Value, json};

use super::servers::{PodState, SimulatedServer, SimulatedServers};
use crate::input::desired::DesiredFile;

/// The field whose change replaces every volume.
pub(crate) const CLASS: &str = "/persistence/storage/className";

pub(crate) fn parse<K: DeserializeOwned>(object: Value) -> K {
    serde_json::from_value(object).unwrap()
}

pub(crate) fn forbidden(object: &str, message: &str) -> Error {
    Error::Refused {
        object: object.to_owned(),
        code: 403,
        message: message.to_owned(),
        causes: Vec::new(),
    }
}

/// The hook's input in one Helm revision, as the chart would render it.
#[derive(Clone, Debug)]
pub(crate) struct HelmRevision {
    pub chart: &'static str,
    pub values: Value,
    pub rendering: Value,
}

impl HelmRevision {
    /// The data of the hook's ConfigMap.
    fn data(&self) -> BTreeMap<String, String> {
        let desired = json!({
            "format": 1, "chart": self.chart, "chartVersion": env!("CARGO_PKG_VERSION"), "release": "r", "namespace": "shop",
            "fullName": "r", "templates": {"server": "one"}, "values": self.values
        });
        let keys = [
            ("desired.json", desired),
            ("rendering.json", self.rendering.clone()),
            ("revision", json!(1)),
        ];
        keys.map(|(key, value)| (key.to_owned(), value.to_string()))
            .into()
    }

    pub(crate) fn file(&self) -> DesiredFile {
        DesiredFile::applied("r-after", &self.data())
            .unwrap()
            .unwrap()
    }
}

#[derive(Default)]
pub(crate) struct SimulatedObjects {
    /// The StatefulSets, their pods and PVCs, and the Jobs that the guards delete.
    pub live: ReleaseObjectSnapshot,
    /// All objects that are not in `live`, by kind and name.
    pub stored: BTreeMap<(String, String), Value>,
    /// Whether the pods and PVCs are kept in sync with the state of the simulated servers.
    pub runs_servers: bool,
    /// The kinds that admission denies, each with its message.
    pub denied: BTreeMap<&'static str, &'static str>,
    /// Admission denies an object of a kind in `denied` only if its JSON contains this text.
    pub denied_text: &'static str,
    /// The volume claim template of the revision that was applied last.
    claim: Option<core::PersistentVolumeClaimSpec>,
}

fn deletion(is_deleted: bool) -> Option<Time> {
    is_deleted.then_some(Time(jiff::Timestamp::UNIX_EPOCH))
}

fn status(server: &SimulatedServer) -> core::PodStatus {
    let conditions = [
        ("Ready", server.responds()),
        (
            "ContainersReady",
            server.responds() || server.pod == PodState::Unreachable,
        ),
        ("PodScheduled", server.pod != PodState::Stranded),
    ];
    let conditions = conditions.map(|(kind, holds)| core::PodCondition {
        type_: kind.to_owned(),
        status: if holds { "True" } else { "False" }.to_owned(),
        ..core::PodCondition::default()
    });
    core::PodStatus {
        conditions: Some(conditions.into()),
        ..core::PodStatus::default()
    }
}

/// Returns the object with this name and UID, and creates it if needed. An object with the same
/// name but another UID is removed.
fn current<'a, K: ObjectMetadataAccess>(
    all: &'a mut Vec<K>,
    (name, uid): (&str, &str),
    create: impl FnOnce() -> K,
) -> &'a mut K {
    all.retain(|it| it.name() != name || it.uid() == uid);
    let index = all
        .iter()
        .position(|it| it.name() == name)
        .unwrap_or_else(|| {
            all.push(create());
            all.len() - 1
        });
    &mut all[index]
}

impl SimulatedObjects {
    /// Adds or replaces an object. Its name is also its UID.
    pub(crate) fn store(&mut self, kind: &str, name: &str, mut object: Value) {
        (object["metadata"]["name"], object["metadata"]["uid"]) = (json!(name), json!(name));
        self.stored
            .insert((kind.to_owned(), name.to_owned()), object);
    }

    pub(crate) fn find(&self, kind: &str, name: &str) -> Option<&Value> {
        self.stored.get(&(kind.to_owned(), name.to_owned()))
    }

    /// Simulates admission control for a new object of this kind.
    pub(crate) fn admit(&self, kind: &str) -> Result<(), Error> {
        self.denied
            .get(kind)
            .map_or(Ok(()), |message| Err(forbidden(kind, message)))
    }

    /// Simulates the dry run of a replacement pod or PVC, and returns the problem if admission
    /// denies it.
    pub(crate) fn refusal<K: k8s_openapi::Resource>(
        &self,
        successor: Option<ReplacementObject<K>>,
    ) -> Option<Problem> {
        successor?.refusal(self.admit(K::KIND).err()?).unwrap()
    }

    /// Applies only the hook's ConfigMap.
    pub(crate) fn store_input(&mut self, revision: &HelmRevision) {
        self.store("ConfigMap", "r-after", json!({"data": revision.data()}));
    }

    pub(crate) fn remove_servers(&mut self) {
        (self.live, self.runs_servers) = (ReleaseObjectSnapshot::default(), false);
    }

    /// Applies a revision, with one StatefulSet for each group.
    pub(crate) fn apply(&mut self, revision: &HelmRevision, groups: usize, size: usize) {
        self.store_input(revision);
        for name in ["r-journal", "r-operations"] {
            self.store("ConfigMap", name, json!({}));
        }
        let claim = json!({"storageClassName": revision.values.pointer(CLASS), "resources": {"requests": {"storage": "1Gi"}}});
        let server =
            json!({"name": "server", "volumeMounts": [{"name": "data", "mountPath": "/data"}]});
        for name in (0..groups).map(|group| format!("g{group}")) {
            let new: StatefulSet = parse(json!({
                "metadata": {"name": name, "uid": name, "annotations": {"midships/template": "one"}},
                "spec": {
                    "replicas": size, "updateStrategy": {"type": "OnDelete"}, "volumeClaimTemplates": [{"spec": claim}],
                    "template": {"spec": {"containers": [server]}}
                },
                "status": {"updateRevision": "one"}
            }));
            let set = current(&mut self.live.sets, (&name, &name), || new.clone());
            assert_eq!(set.spec, new.spec, "a claim template is immutable");
        }
        self.claim = parse(claim);
    }

    /// Updates the pods and PVCs from the simulated servers, as the Kubernetes controllers and the
    /// kubelet would.
    pub(crate) fn follow(&mut self, servers: &SimulatedServers) {
        for server in servers.all.iter().filter(|_| self.runs_servers) {
            let (name, uid) = (&server.name, server.pod_uid());
            let pod = current(&mut self.live.pods, (name, &uid), || {
                let labels = json!({REVISION: "one", "midships/cluster": "r", "midships/component": "server", "statefulset.kubernetes.io/pod-name": name});
                let server = json!({"name": "server", "volumeMounts": [{"name": "data", "mountPath": "/data"}]});
                parse(
                    json!({"metadata": {"name": name, "uid": uid, "labels": labels}, "spec": {"nodeName": "node", "containers": [server]}}),
                )
            });
            pod.metadata.deletion_timestamp = deletion(server.pod == PodState::Evicted);
            pod.status = Some(status(server));
            let (name, uid) = (format!("data-{name}"), server.claim());
            let claim = current(&mut self.live.claims, (&name, &uid), || {
                let mut spec = json!(self.claim);
                spec["volumeName"] = json!(uid);
                parse(
                    json!({"metadata": {"name": name, "uid": uid, "labels": {"midships/cluster": "r"}}, "spec": spec}),
                )
            });
            claim.metadata.deletion_timestamp = deletion(server.is_claim_deleted);
        }
    }

    fn metadata(&mut self, uid: &str) -> Option<&mut ObjectMeta> {
        let live = &mut self.live;
        let sets = live.sets.iter_mut().map(|it| &mut it.metadata);
        sets.chain(live.pods.iter_mut().map(|it| &mut it.metadata))
            .chain(live.claims.iter_mut().map(|it| &mut it.metadata))
            .find(|it| it.uid.as_deref() == Some(uid))
    }

    /// Performs a command of a guard operation. Slow deletions and accepted in-place resizes are
    /// not simulated, because the guards' own test harness covers them.
    pub(crate) fn perform(&mut self, command: &Command) {
        match command {
            Command::Delete(job) => self.live.jobs.retain(|it| it.uid() != job.uid),
            Command::Orphan(set) => self.live.sets.retain(|it| it.uid() != set.uid),
            Command::DeleteClaim(claim) => {
                assert!(!self.runs_servers, "a guard deletes {}", claim.name);
                self.live.claims.retain(|it| it.uid() != claim.uid);
            }
            Command::Resize(pod) => {
                self.metadata(&pod.uid).unwrap().annotations =
                    parse(json!({RESIZE_REFUSED: pod.labels[REVISION]}));
            }
            Command::Edit(target) => {
                let Some(metadata) = self.metadata(&target.uid) else {
                    return;
                };
                metadata
                    .labels
                    .get_or_insert_default()
                    .extend(target.labels.clone());
                let annotations = metadata.annotations.get_or_insert_default();
                for (key, value) in target.annotations.clone() {
                    annotations.remove(&key);
                    annotations.extend(value.map(|value| (key, value)));
                }
            }
        }
    }
}
