//! Reads the labels of objects and the conditions of pods.

use k8s_openapi::api::core::v1::{Pod, PodCondition};
use k8s_openapi::apimachinery::pkg::apis::meta::v1::ObjectMeta;

/// A label of an object.
#[must_use]
pub fn labelled<'a>(metadata: &'a ObjectMeta, label: &str) -> Option<&'a str> {
    metadata.labels.as_ref()?.get(label).map(String::as_str)
}

/// What an object is a part of, such as `broker`.
#[must_use]
pub fn component_of(metadata: &ObjectMeta) -> Option<String> {
    labelled(metadata, "midships/component").map(str::to_owned)
}

/// Whether a condition of a pod is true.
#[must_use]
pub fn has_condition(pod: &Pod, kind: &str) -> bool {
    condition(pod, kind).is_some_and(|condition| condition.status == "True")
}

/// A condition of a pod.
#[must_use]
pub fn condition<'a>(pod: &'a Pod, kind: &str) -> Option<&'a PodCondition> {
    let conditions = pod.status.as_ref()?.conditions.as_ref()?;
    conditions.iter().find(|condition| condition.type_ == kind)
}

/// The main container of a pod, and the path at which it mounts the data volume.
#[must_use]
pub fn data_mount(pod: &Pod) -> Option<(&str, &str)> {
    let container = pod.spec.as_ref()?.containers.first()?;
    let mut mounts = container.volume_mounts.iter().flatten();
    let mount = mounts.find(|mount| mount.name == "data")?;
    Some((&container.name, &mount.mount_path))
}
