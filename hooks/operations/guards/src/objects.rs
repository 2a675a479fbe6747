//! Accessors for the optional fields of Kubernetes objects.

use std::sync::LazyLock;

use k8s_openapi::Metadata;
use k8s_openapi::api::apps::v1::StatefulSet;
use k8s_openapi::api::core::v1::{Event, Pod, PodSpec, PodTemplateSpec};
use k8s_openapi::apimachinery::pkg::apis::meta::v1::{ObjectMeta, OwnerReference};
pub(crate) use midships_client_kubernetes::fields::condition;
use midships_client_kubernetes::fields::has_condition;

/// The pod label that names the StatefulSet revision.
pub const REVISION: &str = "controller-revision-hash";
/// The StatefulSet annotation that holds a hash of the pod template.
pub(crate) const DIGEST: &str = "midships/template";

/// Accessors for the metadata of any Kubernetes object. A missing string is returned as empty.
pub trait ObjectMetadataAccess {
    /// Returns the object's complete `metadata`.
    fn meta(&self) -> &ObjectMeta;

    /// Returns `metadata.name`, or an empty string.
    fn name(&self) -> &str {
        self.meta().name.as_deref().unwrap_or_default()
    }

    /// Returns `metadata.uid`, or an empty string.
    fn uid(&self) -> &str {
        self.meta().uid.as_deref().unwrap_or_default()
    }

    /// Returns the value of a label, or an empty string if it is not set.
    fn label(&self, key: &str) -> &str {
        self.meta()
            .labels
            .as_ref()
            .and_then(|labels| labels.get(key))
            .map_or("", String::as_str)
    }

    /// Returns the value of an annotation, or an empty string if it is not set.
    fn annotation(&self, key: &str) -> &str {
        self.meta()
            .annotations
            .as_ref()
            .and_then(|all| all.get(key))
            .map_or("", String::as_str)
    }

    /// Whether the object is being deleted.
    fn is_terminating(&self) -> bool {
        self.meta().deletion_timestamp.is_some()
    }

    /// The number in a name of the form `PREFIX-NUMBER`.
    fn ordinal(&self, prefix: &str) -> Option<usize> {
        self.name()
            .strip_prefix(prefix)?
            .strip_prefix('-')?
            .parse()
            .ok()
    }
}

impl<K: Metadata<Ty = ObjectMeta>> ObjectMetadataAccess for K {
    fn meta(&self) -> &ObjectMeta {
        self.metadata()
    }
}

/// Builds an owner reference that points to `owner`.
pub fn reference<K: Metadata<Ty = ObjectMeta>>(owner: &K) -> OwnerReference {
    OwnerReference {
        api_version: K::API_VERSION.to_owned(),
        kind: K::KIND.to_owned(),
        name: owner.name().to_owned(),
        uid: owner.uid().to_owned(),
        ..OwnerReference::default()
    }
}

/// Builds the owner reference that a StatefulSet sets on its pods. Admission policies often accept
/// only pods that have a controller.
pub(crate) fn controller(set: &StatefulSet) -> OwnerReference {
    OwnerReference {
        controller: Some(true),
        ..reference(set)
    }
}

/// The pod that a template describes.
pub(crate) fn pod_of(template: PodTemplateSpec) -> Pod {
    Pod {
        metadata: template.metadata.unwrap_or_default(),
        spec: template.spec,
        status: None,
    }
}

/// The pod that a StatefulSet creates.
pub(crate) fn template(set: &StatefulSet) -> Pod {
    pod_of(
        set.spec
            .as_ref()
            .map(|spec| spec.template.clone())
            .unwrap_or_default(),
    )
}

/// Returns the pod's spec, or an empty spec if it has none.
#[must_use]
pub fn spec(pod: &Pod) -> &PodSpec {
    static EMPTY: LazyLock<PodSpec> = LazyLock::new(PodSpec::default);
    pod.spec.as_ref().unwrap_or(&EMPTY)
}

pub(crate) fn is_ready(pod: &Pod) -> bool {
    has_condition(pod, "Ready") && !pod.is_terminating()
}

/// Whether a pod's Events show that Cluster Autoscaler or Karpenter is adding a node for it.
#[must_use]
pub fn is_scaling_up(events: &[Event]) -> bool {
    events.iter().any(|event| {
        matches!(
            event.reason.as_deref(),
            Some("TriggeredScaleUp" | "Nominated")
        )
    })
}

#[cfg(test)]
pub(crate) fn parse<K: serde::de::DeserializeOwned>(object: serde_json::Value) -> K {
    serde_json::from_value(object).unwrap()
}
