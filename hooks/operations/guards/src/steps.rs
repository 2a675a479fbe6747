//! The steps that edit, resize or delete a release's Kubernetes objects. Each step names its
//! objects by UID, and checks the latest observation again before it deletes one.

use std::collections::BTreeMap;
use std::sync::Arc;

use k8s_openapi::api::core::v1::{PersistentVolumeClaim, Pod};
use k8s_openapi::apimachinery::pkg::apis::meta::v1::OwnerReference;
use midships_client_kubernetes::Pvc;
use midships_client_kubernetes::inventory::ObservedClaim;
use midships_engine::step::{Direction, Limits, Responses, Step, Verdict};
use midships_operations_workloads::verdict::{act, remembering, wait};
use serde::{Deserialize, Serialize};

use crate::objects::{ObjectMetadataAccess, REVISION};
use crate::resources::{ResourcesByContainer, is_applied, is_requested};
use crate::snapshot::{ReleaseObjectSnapshot, SnapshotQuery};

/// The annotation on the PVC of a pod that the pre-upgrade Job has drained.
pub(crate) const DRAINED: &str = "midships/drained";

/// The pod annotation that names the revision for which the API server refused an in-place resize.
pub const RESIZE_REFUSED: &str = "midships/resize-refused";
/// How long a kubelet may take to resize its pods before they are left to the rolling restart, in milliseconds.
const RESIZE_MILLISECONDS: i64 = 60_000;

/// The kinds of Kubernetes object that the guards change.
#[derive(Clone, Copy, Debug, Deserialize, Eq, PartialEq, Serialize)]
pub enum ObjectKind {
    /// The StatefulSet of a shard, a broker or another component.
    StatefulSet,
    /// A server pod.
    Pod,
    /// A server's PVC.
    Claim,
    /// The Service of a single RocketMQ broker or Redis Cluster server.
    Service,
    /// A Job that the release no longer needs.
    Job,
    /// The scripts of Redis pods of 0.7 and older.
    ConfigMap,
}

/// An object that a step changes or deletes, with the metadata that it should have after a change.
#[derive(Clone, Debug, Deserialize, PartialEq, Serialize)]
pub struct TargetObject {
    /// The object's Kubernetes kind.
    pub kind: ObjectKind,
    /// The object's name in the release's namespace.
    pub name: String,
    /// The object's UID. A recreated object with the same name is not changed.
    pub uid: String,
    /// The labels to set.
    pub labels: BTreeMap<String, String>,
    /// The labels to remove.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub removed_labels: Vec<String>,
    /// The annotations to set. A `None` value removes the annotation.
    pub annotations: BTreeMap<String, Option<String>>,
    /// The complete list of owners, if it changes.
    pub owners: Option<Vec<OwnerReference>>,
    /// The new resources of a pod's containers.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub resources: ResourcesByContainer,
}

impl TargetObject {
    pub(crate) fn new(kind: ObjectKind, object: &dyn ObjectMetadataAccess) -> Self {
        let (name, uid) = (object.name().to_owned(), object.uid().to_owned());
        Self {
            kind,
            name,
            uid,
            labels: BTreeMap::new(),
            removed_labels: Vec::new(),
            annotations: BTreeMap::new(),
            owners: None,
            resources: ResourcesByContainer::new(),
        }
    }

    pub(crate) fn annotated(mut self, key: &str, value: Option<&str>) -> Self {
        self.annotations
            .insert(key.to_owned(), value.map(str::to_owned));
        self
    }

    fn find<'a>(
        &self,
        snapshot: &'a ReleaseObjectSnapshot,
    ) -> Option<&'a dyn ObjectMetadataAccess> {
        fn among<'a>(
            objects: &'a [impl ObjectMetadataAccess],
            uid: &str,
        ) -> Option<&'a dyn ObjectMetadataAccess> {
            objects
                .iter()
                .find(|object| object.uid() == uid)
                .map(|object| object as _)
        }
        match self.kind {
            ObjectKind::StatefulSet => among(&snapshot.sets, &self.uid),
            ObjectKind::Pod => among(&snapshot.pods, &self.uid),
            ObjectKind::Claim => among(&snapshot.claims, &self.uid),
            ObjectKind::Service => among(&snapshot.services, &self.uid),
            ObjectKind::Job => among(&snapshot.jobs, &self.uid),
            ObjectKind::ConfigMap => among(snapshot.old_scripts.as_slice(), &self.uid),
        }
    }

    fn differs_from(&self, object: &dyn ObjectMetadataAccess) -> bool {
        let label = |key| object.meta().labels.as_ref()?.get(key);
        self.labels
            .iter()
            .any(|(key, value)| label(key) != Some(value))
            || self.removed_labels.iter().any(|key| label(key).is_some())
            || self
                .annotations
                .iter()
                .any(|(key, value)| object.annotation(key) != value.as_deref().unwrap_or_default())
            || self.owners.as_deref().is_some_and(|owners| {
                owners
                    != object
                        .meta()
                        .owner_references
                        .as_deref()
                        .unwrap_or_default()
            })
    }
}

/// A write to the Kubernetes API. Each has a precondition, so a repeated or late one is harmless.
#[derive(Clone, Debug, PartialEq)]
pub enum Command {
    /// Sets the metadata of an object.
    Edit(TargetObject),
    /// Requests new resources for a running pod, or annotates the pod if the API server refuses.
    Resize(TargetObject),
    /// Deletes a Service, a Job or a ConfigMap.
    Delete(TargetObject),
    /// Deletes a StatefulSet and leaves its pods running.
    Orphan(TargetObject),
    /// Deletes a PVC, unless it has changed since it was observed.
    DeleteClaim(Pvc),
}

/// The end state that a step reaches. Its serialized form is the step's name.
#[derive(Clone, Copy, Debug, Deserialize, Eq, PartialEq, Serialize)]
#[serde(rename_all = "snake_case")]
pub(crate) enum StepGoal {
    MembersProtected,
    PodsResized,
    PodsRelabeled,
    RestartsSkipped,
    DrainedClaimsMarked,
    ProtectionLifted,
    StatefulSetsOrphaned,
    DrainedClaimsDeleted,
    BlankClaimsDeleted,
    ServicesDeleted,
    JobsDeleted,
    ClaimsLabeled,
    ReplacedClaimsMarked,
    UnprovisionedClaimsDeleted,
    OldScriptsKept,
    OldScriptsDeleted,
}

impl StepGoal {
    fn reason(self) -> &'static str {
        match self {
            Self::MembersProtected => {
                "protecting StatefulSets from deletion by an upgrade that skips the hooks"
            }
            Self::PodsResized => "resizing pods in place, without a restart",
            Self::PodsRelabeled => {
                "these pods keep running, and get the new chart's pod template at their next restart"
            }
            Self::RestartsSkipped => {
                "these pods hold the only copy of their data, so the chart update does not restart them"
            }
            Self::DrainedClaimsMarked => "recording which PVCs belong to drained pods",
            Self::ProtectionLifted => {
                "the members to remove are drained, so their StatefulSets may now be deleted"
            }
            Self::StatefulSetsOrphaned => {
                "recreating StatefulSets around their pods, because their claim templates change"
            }
            Self::DrainedClaimsDeleted => "deleting PVCs, because onScaleIn is Delete",
            Self::BlankClaimsDeleted => {
                "deleting the PVCs of an earlier install that were never bound"
            }
            Self::ServicesDeleted => "deleting the Services of removed brokers",
            Self::JobsDeleted => "deleting Jobs that are no longer needed",
            Self::ClaimsLabeled => "setting the labels and annotations of PVCs",
            Self::ReplacedClaimsMarked => "recording which PVCs are replaced after the apply",
            Self::UnprovisionedClaimsDeleted => {
                "deleting the PVCs that the previous StorageClass never provisioned"
            }
            Self::OldScriptsKept => "keeping the scripts that pods of an older chart still run",
            Self::OldScriptsDeleted => {
                "deleting the scripts of an older chart, which no pod mounts"
            }
        }
    }
}

/// A step that makes one kind of change to a list of Kubernetes objects.
#[derive(Clone, Debug, Deserialize, Serialize)]
pub struct GuardStep {
    goal: StepGoal,
    scope: SnapshotQuery,
    targets: Vec<TargetObject>,
}

impl GuardStep {
    /// Creates a step for the targets that still need a change, or returns `None` if there are
    /// none.
    pub(crate) fn new(
        goal: StepGoal,
        scope: SnapshotQuery,
        targets: Vec<TargetObject>,
        snapshot: &ReleaseObjectSnapshot,
    ) -> Option<Self> {
        let mut step = Self {
            goal,
            scope,
            targets: Vec::new(),
        };
        step.targets = targets
            .into_iter()
            .filter(|target| {
                step.command(target, snapshot).is_some() || step.awaits(target, snapshot)
            })
            .collect();
        (!step.targets.is_empty()).then_some(step)
    }

    /// Returns the command that `target` still needs, if it is safe in this snapshot. A PVC is
    /// deleted only if it holds no needed data: either its pod was drained and no StatefulSet uses
    /// it, or it was never bound.
    fn command(&self, target: &TargetObject, snapshot: &ReleaseObjectSnapshot) -> Option<Command> {
        let object = target
            .find(snapshot)
            .filter(|object| !object.is_terminating())?;
        let claim = || {
            snapshot
                .claims
                .iter()
                .find(|claim| claim.uid() == target.uid)
        };
        let blank = || claim().filter(|claim| ObservedClaim::from((*claim).clone()).is_blank);
        let delete = |claim: &PersistentVolumeClaim| Command::DeleteClaim(claim.clone().into());
        match self.goal {
            StepGoal::StatefulSetsOrphaned => Some(Command::Orphan(target.clone())),
            StepGoal::DrainedClaimsDeleted => claim()
                .filter(|claim| claim.annotation(DRAINED) == "true" && !is_wanted(claim, snapshot))
                .map(delete),
            StepGoal::BlankClaimsDeleted => blank().filter(|_| snapshot.is_empty()).map(delete),
            StepGoal::UnprovisionedClaimsDeleted => blank().map(delete),
            StepGoal::ServicesDeleted => {
                let has_broker = snapshot
                    .sets
                    .iter()
                    .any(|set| set.name() == target.name && !set.is_terminating());
                (!has_broker).then(|| Command::Delete(target.clone()))
            }
            StepGoal::OldScriptsDeleted => {
                (!snapshot.mounts(&target.name)).then(|| Command::Delete(target.clone()))
            }
            StepGoal::JobsDeleted => Some(Command::Delete(target.clone())),
            StepGoal::PodsResized => match Self::unresized(target, snapshot)? {
                pod if !is_requested(pod, &target.resources) => {
                    Some(Command::Resize(target.clone()))
                }
                pod => is_applied(pod, &target.resources).then(|| Command::Edit(target.clone())),
            },
            _ => target
                .differs_from(object)
                .then(|| Command::Edit(target.clone())),
        }
    }

    /// Returns the target's pod, unless it is already labeled as up to date or its resize was
    /// refused.
    fn unresized<'a>(
        target: &TargetObject,
        snapshot: &'a ReleaseObjectSnapshot,
    ) -> Option<&'a Pod> {
        let pod = snapshot
            .pods
            .iter()
            .find(|pod| pod.uid() == target.uid && target.differs_from(*pod))?;
        (target.labels.get(REVISION).map(String::as_str) != Some(pod.annotation(RESIZE_REFUSED)))
            .then_some(pod)
    }

    /// Whether the step must wait for a resize or a deletion to finish. A deletion must finish if
    /// the new manifests create an object with the same name.
    fn awaits(&self, target: &TargetObject, snapshot: &ReleaseObjectSnapshot) -> bool {
        if self.goal == StepGoal::PodsResized {
            return Self::unresized(target, snapshot).is_some();
        }
        matches!(
            self.goal,
            StepGoal::StatefulSetsOrphaned | StepGoal::BlankClaimsDeleted
        ) && target
            .find(snapshot)
            .is_some_and(ObjectMetadataAccess::is_terminating)
    }
}

/// Whether a live StatefulSet has a pod that uses this PVC. A removed pod can return through a
/// rollback that skipped the hooks, and its PVC must then be kept.
fn is_wanted(claim: &PersistentVolumeClaim, snapshot: &ReleaseObjectSnapshot) -> bool {
    snapshot.sets.iter().any(|set| {
        let replicas = set
            .spec
            .as_ref()
            .and_then(|spec| usize::try_from(spec.replicas?).ok());
        claim
            .ordinal(&format!("data-{}", set.name()))
            .is_some_and(|ordinal| ordinal < replicas.unwrap_or(1))
    })
}

/// Returns the Kubernetes objects that were read for the query `scope`, or the reason why they
/// could not be read.
pub(crate) fn observed<'a>(
    scope: &SnapshotQuery,
    seen: &'a Responses<SnapshotQuery, Arc<ReleaseObjectSnapshot>>,
) -> Result<&'a ReleaseObjectSnapshot, String> {
    match seen.answer(scope) {
        Some(Ok(snapshot)) => Ok(snapshot),
        Some(Err(fault)) => Err(format!("{}: {}", fault.object, fault.why)),
        None => Err("the current state has not been read yet".to_owned()),
    }
}

impl Step for GuardStep {
    type Query = SnapshotQuery;
    type Answer = Arc<ReleaseObjectSnapshot>;
    type Command = Command;

    fn name(&self) -> String {
        serde_json::json!(self.goal)
            .as_str()
            .unwrap_or_default()
            .to_owned()
    }

    fn observe(
        &self,
        _: Direction,
        _: &Responses<SnapshotQuery, Arc<ReleaseObjectSnapshot>>,
    ) -> Vec<SnapshotQuery> {
        vec![self.scope.clone()]
    }

    fn assess(
        &self,
        _: Direction,
        seen: &Responses<SnapshotQuery, Arc<ReleaseObjectSnapshot>>,
    ) -> Verdict<Command> {
        let snapshot = match observed(&self.scope, seen) {
            Ok(snapshot) => snapshot,
            Err(why) => return wait(why),
        };
        let (names, commands): (Vec<_>, Vec<_>) = self
            .targets
            .iter()
            .filter_map(|target| Some((target.name.as_str(), self.command(target, snapshot)?)))
            .unzip();
        match self
            .targets
            .iter()
            .find(|target| self.awaits(target, snapshot))
        {
            Some(target) if commands.is_empty() && self.goal == StepGoal::PodsResized => {
                let now = i64::try_from(seen.now).unwrap_or_default();
                match seen.memory.get("since").copied().unwrap_or(now) {
                    since if now - since > RESIZE_MILLISECONDS => Verdict::Done,
                    since => remembering(
                        format!(
                            "the kubelet has not resized pod {} yet; it is restarted if that fails",
                            target.name
                        ),
                        "since",
                        since,
                    ),
                }
            }
            Some(target) if commands.is_empty() => {
                wait(format!("{} is being deleted", target.name))
            }
            _ => act(
                commands,
                format!("{}: {}", self.goal.reason(), names.join(", ")),
            ),
        }
    }

    fn limits(&self) -> Limits {
        // Allow one more attempt and one more minute per resized pod, because kubelets finish at
        // different times, and each result is recorded as it arrives.
        let more = if self.goal == StepGoal::PodsResized {
            u32::try_from(self.targets.len()).unwrap_or_default()
        } else {
            0
        };
        Limits {
            attempts: Limits::default().attempts + more,
            seconds: Limits::default().seconds + u64::from(more) * 60,
            ..Limits::default()
        }
    }

    fn undoable(&self) -> bool {
        false
    }

    // Stopping after any command leaves the data protected, so the step is safe to abandon. The
    // next run plans again from the live objects.
    fn severable(&self) -> bool {
        true
    }
}
