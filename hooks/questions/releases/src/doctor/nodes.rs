//! Findings about lost nodes and about volumes that are being deleted. Their suggested commands
//! guide the user from a dead node to the `rebuild` command.

use k8s_openapi::api::core::v1::Pod;
use kube::ResourceExt;
use midships_client_kubernetes::nodes::{self, OUT_OF_SERVICE, StrandedPod};
use midships_client_kubernetes::pinning;

use super::catalog::FindingKind;
use super::finding::{Diagnosis, Remedy};
use super::observation::ReleaseSnapshot;
use crate::details::{component_of, has_condition};

/// Examines the nodes and PVCs. Returns the pods whose state these findings explain.
pub(super) fn examine(seen: &ReleaseSnapshot, found: &mut Diagnosis) -> Vec<String> {
    let mut explained = Vec::new();
    for pod in &seen.pods {
        let name = pod.name_any();
        let stranded = seen.stranded.iter().find(|one| one.pod == name);
        let node = seen.dead_node(pod).filter(|_| !has_condition(pod, "Ready"));
        if let Some(node) = node.or(stranded
            .filter(|one| !one.is_fenced)
            .map(|one| one.node.as_str()))
        {
            found.add(
                FindingKind::NodeDown,
                format!("node {node} is not ready; it has pod {name}"),
                fence(seen, node),
            );
        } else if let Some(StrandedPod { node, .. }) = stranded {
            let evidence = format!(
                "pod {name} cannot be scheduled: its volume is on node {node}, which is gone or out of service"
            );
            found.add(
                FindingKind::VolumeStranded,
                evidence,
                rebuild_stranded(seen),
            );
        } else if let Some((node, remedy)) = give_up_host_path(seen, pod) {
            let evidence = format!(
                "pod {name} cannot be scheduled: its HostPath data is on node {node}, which is gone or out of service"
            );
            found.add(FindingKind::VolumeStranded, evidence, remedy);
        } else {
            let is_deleted = nodes::data_claim(&name, &seen.claims)
                .is_some_and(|claim| claim.metadata.deletion_timestamp.is_some());
            if is_deleted && pod.metadata.deletion_timestamp.is_none() {
                found.add(
                    FindingKind::VolumeTerminating,
                    format!(
                        "the PVC of pod {name} is being deleted, and goes when the pod is replaced"
                    ),
                    Remedy::fix(
                        "Replace it while another pod has the data.",
                        seen.cli("rebuild", &name),
                    ),
                );
            }
            continue;
        }
        explained.push(name);
    }
    explained
}

fn fence(seen: &ReleaseSnapshot, name: &str) -> Remedy {
    let node = seen.nodes.iter().find(|node| node.name_any() == name);
    if node.map_or(!seen.nodes.is_empty(), nodes::is_fenced) {
        return Remedy::inspect(
            "Kubernetes removes the pods of this node within about a minute. Then run this again.",
            seen.cli("doctor", ""),
        );
    }
    Remedy::fix(
        "Restore the node. Only if it is powered off for good, declare it out of service with this command, then run doctor again.",
        seen.kubectl(&format!(
            "taint node {name} {OUT_OF_SERVICE}=nodeshutdown:NoExecute"
        )),
    )
}

fn rebuild_stranded(seen: &ReleaseSnapshot) -> Remedy {
    let fenced = seen.stranded.iter().filter(|one| one.is_fenced);
    Remedy::fix(
        "If the node will not return, give these pods new volumes. The rebuild refuses to discard data that no other pod holds.",
        seen.cli(
            "rebuild",
            &fenced
                .map(|one| one.pod.as_str())
                .collect::<Vec<_>>()
                .join(" "),
        ),
    )
}

/// Returns the lost node and the suggested fix for a pod whose HostPath data is on that node. There
/// is no PVC to delete, so the user must accept the data loss by listing the node in `lostNodes`.
fn give_up_host_path(seen: &ReleaseSnapshot, pod: &Pod) -> Option<(String, Remedy)> {
    let pinned = nodes::is_unschedulable(pod).then(|| pod.clone().into())?;
    let name = pinning::absent_from(&pinned).filter(|_| !seen.nodes.is_empty())?;
    if !seen
        .nodes
        .iter()
        .filter(|node| node.name_any() == name)
        .all(nodes::is_fenced)
    {
        return None;
    }
    let section = match component_of(&pod.metadata)?.as_str() {
        "broker" => "brokers",
        "name-server" => "nameServers",
        "controller" => "controllers",
        "sentinel" => "sentinels",
        _ => "persistence",
    };
    let listed = seen.values().storage_of(section).lost_nodes();
    let lost: Vec<_> = listed.into_iter().flatten().chain([name]).collect();
    let remedy = seen.set_value(
        "If the node will not return, give up the data on it.",
        &format!("{section}.storage.lostNodes"),
        &format!("{{{}}}", lost.join(",")),
    );
    Some((name.to_owned(), remedy))
}
