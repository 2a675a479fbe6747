//! Reads the live Kubernetes objects of a release. A [`SnapshotQuery`] selects the objects, and a
//! [`ReleaseObjectSnapshot`] holds them.

use std::collections::BTreeMap;

use k8s_openapi::api::apps::v1::StatefulSet;
use k8s_openapi::api::batch::v1::Job;
use k8s_openapi::api::core::v1::{ConfigMap, PersistentVolumeClaim, Pod, PodTemplateSpec, Service};
use k8s_openapi::apimachinery::pkg::apis::meta::v1::OwnerReference;
use serde::{Deserialize, Serialize};

use crate::objects::{ObjectMetadataAccess, REVISION, spec, template};

/// Selects the Kubernetes objects to read into a [`ReleaseObjectSnapshot`]. The Job's Role allows exactly these.
#[derive(Clone, Debug, Deserialize, Eq, Ord, PartialEq, PartialOrd, Serialize)]
pub struct SnapshotQuery {
    /// The full name of the release.
    pub cluster: String,
    /// Whether to read the Services of individual RocketMQ brokers and Redis Cluster servers.
    pub has_services: bool,
    /// Whether to also read the current and next pod templates of pods that are on an outdated
    /// StatefulSet revision.
    pub has_revisions: bool,
    /// The names of the Service and the ConfigMap that own the StatefulSets and Services that are
    /// protected from deletion.
    pub owners: Option<(String, String)>,
    /// The names of the Jobs to read. The guards delete those that exist.
    pub jobs: Vec<String>,
    /// The name of the ConfigMap from which Redis pods of 0.7 and older run their scripts.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub old_scripts: Option<String>,
}

/// The Kubernetes objects of a release at one point in time.
#[derive(Clone, Debug, Default)]
pub struct ReleaseObjectSnapshot {
    /// The release's StatefulSets.
    pub sets: Vec<StatefulSet>,
    /// The pods of StatefulSets, including orphaned ones.
    pub pods: Vec<Pod>,
    /// The release's PVCs.
    pub claims: Vec<PersistentVolumeClaim>,
    /// The Services whose addresses RocketMQ brokers register. Each has the name of its StatefulSet.
    pub services: Vec<Service>,
    /// The pod templates of the current and the next revision of outdated pods, by revision name.
    pub templates: BTreeMap<String, PodTemplateSpec>,
    /// References to both objects in [`SnapshotQuery::owners`], or empty if either is missing.
    pub owners: Vec<OwnerReference>,
    /// The Jobs in [`SnapshotQuery::jobs`] that exist.
    pub jobs: Vec<Job>,
    /// The ConfigMap [`SnapshotQuery::old_scripts`], if it exists.
    pub old_scripts: Option<ConfigMap>,
    /// The release's pods that belong to no StatefulSet, such as HAProxy's. Read only while that ConfigMap exists.
    pub other_pods: Vec<Pod>,
}

impl ReleaseObjectSnapshot {
    /// Whether the release has neither StatefulSets nor server pods.
    #[must_use]
    pub fn is_empty(&self) -> bool {
        self.sets.is_empty() && self.pods.is_empty()
    }

    /// Whether the StatefulSet controller has computed the latest revisions.
    #[must_use]
    pub fn is_observed(&self) -> bool {
        self.sets.iter().all(|set| update_revision(set).is_some())
    }

    /// Returns each pod together with its StatefulSet, skipping orphaned pods.
    pub(crate) fn members(&self) -> impl Iterator<Item = (&StatefulSet, &Pod)> {
        self.pods.iter().filter_map(|pod| {
            Some((
                self.sets
                    .iter()
                    .find(|set| pod.ordinal(set.name()).is_some())?,
                pod,
            ))
        })
    }

    /// Returns the pods that are waiting for the hook to restart them, each with its StatefulSet
    /// and next revision.
    pub fn outdated(&self) -> impl Iterator<Item = (&StatefulSet, &Pod, &str)> {
        self.members()
            .filter_map(|(set, pod)| Some((set, pod, next_revision(set, pod)?)))
    }

    /// Whether a pod mounts a ConfigMap, or a StatefulSet would create one that does.
    pub(crate) fn mounts(&self, config_map: &str) -> bool {
        let mounts = |pod: &Pod| {
            let volumes = spec(pod).volumes.iter().flatten();
            let mut maps = volumes.filter_map(|volume| volume.config_map.as_ref());
            maps.any(|map| map.name == config_map)
        };
        self.pods.iter().chain(&self.other_pods).any(mounts)
            || self.sets.iter().any(|set| mounts(&template(set)))
    }

    /// Whether the new template of an outdated pod mounts a Secret that the pod does not.
    #[must_use]
    pub fn mounts_new_secret(&self) -> bool {
        self.outdated().any(|(set, pod, _)| {
            secrets(&template(set)).any(|new| secrets(pod).all(|old| old != new))
        })
    }
}

fn update_revision(set: &StatefulSet) -> Option<&str> {
    let status = set
        .status
        .as_ref()
        .filter(|status| status.observed_generation == set.metadata.generation)?;
    Some(status.update_revision.as_deref().unwrap_or_default())
}

/// Returns the StatefulSet's update revision if the pod does not run it yet, and the `OnDelete`
/// strategy leaves the restart to the hook.
pub(crate) fn next_revision<'a>(set: &'a StatefulSet, pod: &Pod) -> Option<&'a str> {
    let strategy = set
        .spec
        .as_ref()?
        .update_strategy
        .as_ref()?
        .type_
        .as_deref()?;
    update_revision(set)
        .filter(|revision| strategy == "OnDelete" && *revision != pod.label(REVISION))
}

fn secrets(pod: &Pod) -> impl Iterator<Item = &String> {
    spec(pod).volumes.iter().flatten().flat_map(|volume| {
        let sources = volume
            .projected
            .iter()
            .flat_map(|projected| projected.sources.iter().flatten());
        let plain = volume
            .secret
            .as_ref()
            .and_then(|secret| secret.secret_name.as_ref());
        sources
            .filter_map(|source| Some(&source.secret.as_ref()?.name))
            .chain(plain)
    })
}
