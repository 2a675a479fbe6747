//! Reads the labels of objects and the conditions of pods.

use k8s_openapi::api::core::v1::{Container, Pod, PodCondition, PodSpec};
use k8s_openapi::apimachinery::pkg::apis::meta::v1::ObjectMeta;

/// A label of an object.
#[must_use]
pub fn labelled<'a>(metadata: &'a ObjectMeta, label: &str) -> Option<&'a str> {
    metadata.labels.as_ref()?.get(label).map(String::as_str)
}

/// The component that an object belongs to, such as `broker`.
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

/// The container that runs a pod's server or hook. It is found by name, because a service mesh may
/// have injected its proxy as the first container.
#[must_use]
pub fn main_container(pod: &PodSpec) -> Option<&Container> {
    // The container names in order of preference. `proxy` comes last, because an injected sidecar
    // may have that name too.
    let names = [
        "rabbitmq",
        "broker",
        "name-server",
        "controller",
        "server",
        "sentinel",
        "haproxy",
        "console",
        "hook",
        "proxy",
    ];
    let find = |name| pod.containers.iter().find(|it| it.name == name);
    names.into_iter().find_map(find).or(pod.containers.first())
}

/// The main container of a pod, and the path at which it mounts the data volume.
#[must_use]
pub fn data_mount(pod: &Pod) -> Option<(&str, &str)> {
    let container = main_container(pod.spec.as_ref()?)?;
    let mut mounts = container.volume_mounts.iter().flatten();
    let mount = mounts.find(|mount| mount.name == "data")?;
    Some((&container.name, &mount.mount_path))
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn an_injected_first_container_does_not_hide_the_data_volume() {
        let server =
            json!({"name": "server", "volumeMounts": [{"name": "data", "mountPath": "/data"}]});
        let pod = json!({"spec": {"containers": [{"name": "proxy"}, server]}});
        assert_eq!(
            data_mount(&serde_json::from_value(pod).unwrap()),
            Some(("server", "/data"))
        );
    }
}
