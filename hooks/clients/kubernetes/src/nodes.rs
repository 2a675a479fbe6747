//! Recognizes pods whose node is lost, and volumes that are stranded on such a node.
//!
//! Only Kubernetes fences a node: it counts as gone once it is deleted or has the `out-of-service` taint.

use k8s_openapi::api::core::v1::{Node, PersistentVolume, PersistentVolumeClaim, Pod};
use kube::ResourceExt;

use crate::client::Client;
use crate::error::Result;
use crate::fields::{condition, has_condition};
use crate::resources::ResourceApi;

/// The taint with which an administrator declares that a node is powered off.
pub const OUT_OF_SERVICE: &str = "node.kubernetes.io/out-of-service";

/// An unscheduled pod whose local volume is on a node that is not ready or does not exist.
#[derive(Clone, Debug, Eq, PartialEq)]
pub struct StrandedPod {
    /// The name of the pod.
    pub pod: String,
    /// The UID of its PVC.
    pub claim: String,
    /// The node that holds the volume.
    pub node: String,
    /// Whether the node that holds the volume is deleted or has the `out-of-service` taint.
    pub is_fenced: bool,
    /// Whether no Node object matches the volume. The node may still be about to register, under a
    /// name that differs from the one in the volume's node affinity.
    pub is_absent: bool,
}

impl StrandedPod {
    /// A pod whose PVC has the UID `claim`.
    #[must_use]
    pub fn new(pod: &str, claim: &str, node: &str, is_fenced: bool) -> Self {
        Self {
            pod: pod.to_owned(),
            claim: claim.to_owned(),
            node: node.to_owned(),
            is_fenced,
            is_absent: false,
        }
    }

    /// Reports a pod as stranded, unless one of `holders` is ready. `holders` are the nodes that
    /// can mount the pod's volume. `label` is the node label value in the volume's affinity, which
    /// serves as the node's name if no such node exists.
    fn unless_node_ready(pod: &str, claim: &str, label: &str, holders: &[Node]) -> Option<Self> {
        let node = holders
            .first()
            .map_or_else(|| label.to_owned(), ResourceExt::name_any);
        (!holders.iter().any(is_ready)).then(|| Self {
            is_absent: holders.is_empty(),
            ..Self::new(pod, claim, &node, holders.iter().all(is_fenced))
        })
    }
}

/// Whether a node has this name, with or without its domain.
fn is_named(node: &Node, name: &str) -> bool {
    let own = node.name_any();
    own == name || own.split('.').next() == Some(name)
}

/// Whether a pod's node has stopped reporting. In that case the node controller sets only the pod's
/// `Ready` condition to false, whereas a working kubelet would also set `ContainersReady` to false.
#[must_use]
pub fn is_cut_off(pod: &Pod) -> bool {
    let has_gates = pod
        .spec
        .as_ref()
        .is_some_and(|spec| spec.readiness_gates.is_some());
    has_condition(pod, "ContainersReady") && !has_condition(pod, "Ready") && !has_gates
}

/// Whether the scheduler has found no node for a pod.
#[must_use]
pub fn is_unschedulable(pod: &Pod) -> bool {
    condition(pod, "PodScheduled").is_some_and(|condition| condition.status == "False")
}

/// Whether a node reports that it is ready.
#[must_use]
pub fn is_ready(node: &Node) -> bool {
    let mut conditions = node
        .status
        .iter()
        .flat_map(|status| status.conditions.iter().flatten());
    conditions.any(|condition| condition.type_ == "Ready" && condition.status == "True")
}

/// Whether a node is down and has the taint [`OUT_OF_SERVICE`].
#[must_use]
pub fn is_fenced(node: &Node) -> bool {
    let mut taints = node
        .spec
        .iter()
        .flat_map(|spec| spec.taints.iter().flatten());
    !is_ready(node) && taints.any(|taint| taint.key == OUT_OF_SERVICE)
}

/// The data PVC of a pod.
#[must_use]
pub fn data_claim<'a>(
    pod: &str,
    claims: &'a [PersistentVolumeClaim],
) -> Option<&'a PersistentVolumeClaim> {
    claims.iter().find(|claim| {
        claim
            .metadata
            .name
            .as_deref()
            .and_then(|name| name.strip_prefix("data-"))
            == Some(pod)
    })
}

/// The node label and value that bind a volume to a single node. Returns `None` for a volume that
/// is bound to a zone, because its disk becomes available again when the zone recovers.
fn node_label(volume: &PersistentVolume) -> Option<(&str, &str)> {
    let terms = &volume
        .spec
        .as_ref()?
        .node_affinity
        .as_ref()?
        .required
        .as_ref()?
        .node_selector_terms;
    let [term] = &terms[..] else { return None };
    term.match_expressions
        .iter()
        .flatten()
        .find_map(|expression| {
            let name = expression.key.rsplit('/').next()?.to_lowercase();
            let names_node =
                ["hostname", "node", "nodename", "node-name", "nodeid"].contains(&name.as_str());
            match expression.values.as_deref()? {
                [value] if names_node && expression.operator == "In" => {
                    Some((expression.key.as_str(), value.as_str()))
                }
                _ => None,
            }
        })
}

impl Client {
    /// Finds the pods whose local volume is on a node that is not ready or does not exist. It reads
    /// PVs and Nodes only for pods that are unschedulable.
    ///
    /// # Errors
    /// When a request fails, for example without cluster-wide permissions.
    pub async fn stranded(
        &self,
        pods: &[Pod],
        claims: &[PersistentVolumeClaim],
    ) -> Result<Vec<StrandedPod>> {
        let mut found = Vec::new();
        for pod in pods
            .iter()
            .filter(|pod| is_unschedulable(pod))
            .map(ResourceExt::name_any)
        {
            let Some((claim, name)) = data_claim(&pod, claims)
                .and_then(|claim| Some((claim, claim.spec.as_ref()?.volume_name.as_ref()?)))
            else {
                continue;
            };
            let volumes = ResourceApi::<PersistentVolume>::of(self, None);
            let volume = volumes.about(format!("PV {name}")).find(name).await?;
            let Some((key, value)) = volume.as_ref().and_then(node_label) else {
                continue;
            };
            let nodes = || ResourceApi::<Node>::of(self, None).about("Nodes");
            let mut holders = nodes().list(&format!("{key}={value}")).await?;
            if holders.is_empty() {
                // Fall back to matching by name, because a node that has just registered again may
                // not have its topology labels yet.
                holders = nodes().list("").await?;
                holders.retain(|node| is_named(node, value));
            }
            found.extend(StrandedPod::unless_node_ready(
                &pod,
                &claim.uid().unwrap_or_default(),
                value,
                &holders,
            ));
        }
        Ok(found)
    }
}

#[cfg(test)]
mod tests {
    use serde_json::{from_value, json};

    use super::*;

    #[test]
    fn only_a_volume_that_is_bound_to_one_node_can_be_stranded() {
        for (key, values, is_local) in [
            ("kubernetes.io/hostname", json!(["a"]), true),
            ("topology.topolvm.io/node", json!(["a"]), true),
            ("openebs.io/nodename", json!(["a"]), true),
            ("kubernetes.io/hostname", json!(["a", "b"]), false),
            ("topology.kubernetes.io/zone", json!(["a"]), false),
            ("node.kubernetes.io/instance-type", json!(["a"]), false),
        ] {
            let term =
                json!({"matchExpressions": [{"key": key, "operator": "In", "values": values}]});
            let volume = from_value(
                json!({"spec": {"nodeAffinity": {"required": {"nodeSelectorTerms": [term]}}}}),
            )
            .unwrap();
            assert_eq!(node_label(&volume), is_local.then_some((key, "a")), "{key}");
        }
    }

    #[test]
    fn a_tainted_node_that_still_reports_is_not_fenced() {
        let node = |ready: &str, taint: &str| {
            let status = json!({"conditions": [{"type": "Ready", "status": ready}]});
            from_value(json!({"spec": {"taints": [{"key": taint, "effect": "NoExecute"}]}, "status": status})).unwrap()
        };
        assert!(is_fenced(&node("Unknown", OUT_OF_SERVICE)));
        assert!(!is_fenced(&node("True", OUT_OF_SERVICE)));
        assert!(!is_fenced(&node(
            "Unknown",
            "node.kubernetes.io/unreachable"
        )));
    }
}
