//! Compares the memory limit of a running pod with the values. An admission webhook may have lowered it.

use k8s_openapi::api::core::v1::Pod;
use midships_client_kubernetes::fields::{component_of, main_container};
use midships_model::fields::ByteQuantity;
use midships_model::view::ReleaseValues;
use serde_json::Value;

/// The top-level section of the values that has a pod's `resources`.
pub(crate) fn section_of(pod: &Pod) -> Option<&'static str> {
    match component_of(&pod.metadata)?.as_str() {
        "server" => Some("server"),
        "sentinel" => Some("sentinels"),
        "broker" => Some("brokers"),
        "name-server" => Some("nameServers"),
        "controller" => Some("controllers"),
        _ => None,
    }
}

/// A memory limit that is below the one for which a server's settings were chosen.
#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub struct LoweredLimit {
    /// The section of the values that has the `resources`.
    pub(crate) section: &'static str,
    /// The limit in the values, in MiB.
    pub declared: u64,
    /// The limit of the pod, in MiB.
    pub real: u64,
}

impl LoweredLimit {
    /// Returns the pod's memory limit if it is below the values. The pod must have been created
    /// from these values.
    pub(crate) fn of(values: &Value, pod: &Pod) -> Option<Self> {
        let section = section_of(pod)?;
        let mebibytes = |text: &str| ByteQuantity(text.to_owned()).mebibytes();
        let declared = mebibytes(
            ReleaseValues::of(values)
                .resources_of(section)
                .limits()
                .memory(),
        )?;
        let resources = main_container(pod.spec.as_ref()?)?.resources.as_ref()?;
        let real = mebibytes(&resources.limits.as_ref()?.get("memory")?.0)?;
        (real < declared).then_some(Self {
            section,
            declared,
            real,
        })
    }

    /// Returns the lowest lowered limit among the `server` pods, because each may have to hold the
    /// data of any other.
    pub fn lowest<'a>(values: &Value, pods: impl Iterator<Item = &'a Pod>) -> Option<Self> {
        pods.filter_map(|pod| Self::of(values, pod))
            .filter(|limit| limit.section == "server")
            .min_by_key(|limit| limit.real)
    }
}
