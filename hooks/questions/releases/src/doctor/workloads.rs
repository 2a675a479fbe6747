//! Findings about nodes, pods and workloads.

use std::collections::{BTreeMap, BTreeSet};

use k8s_openapi::api::apps::v1::StatefulSet;
use k8s_openapi::api::core::v1::Pod;
use kube::ResourceExt;
use midships_client_kubernetes::diagnosis;
use midships_model::zones::QuorumMembers;

use super::catalog::FindingKind;
use super::finding::{Diagnosis, Remedy};
use super::observation::{ReleaseSnapshot, set_of};
use super::{crashes, nodes};
use crate::api::labelled;
use crate::details::{component_of, has_condition};

/// Examines the pods. With `is_operating`, skips the checks for unready and missing pods, because a
/// running operation replaces pods and changes their number on purpose.
pub(super) fn examine(seen: &ReleaseSnapshot, is_operating: bool, found: &mut Diagnosis) {
    let mut explained = nodes::examine(seen, found);
    explained.extend(crashes::examine(seen, found));
    let is_explained = |blocker: &&diagnosis::PodStartProblem| {
        blocker.reason == "NodeNotReady"
            || explained
                .iter()
                .any(|pod| blocker.object.strip_prefix("Pod ") == Some(pod))
    };
    for blocker in seen
        .blockers
        .iter()
        .filter(|blocker| !is_explained(blocker))
    {
        found.add(FindingKind::PodNotStarting, blocker, unblock(seen, blocker));
    }
    for pod in seen.pods.iter().filter(|pod| !has_condition(pod, "Ready")) {
        if !is_operating && !explained.contains(&pod.name_any()) {
            unready(seen, pod, found);
        }
    }
    if !is_operating {
        absent_pods(seen, found);
        sizes(seen, found);
        placement(seen, found);
    }
    components(seen, found);
}

fn unblock(seen: &ReleaseSnapshot, blocker: &diagnosis::PodStartProblem) -> Remedy {
    let mut advice = format!("{}.", blocker.remedy());
    advice[..1].make_ascii_uppercase();
    let cordoned = seen.nodes.iter().filter(|node| {
        node.spec
            .as_ref()
            .is_some_and(|spec| spec.unschedulable == Some(true))
    });
    let cordoned: Vec<_> = cordoned.map(ResourceExt::name_any).collect();
    let has_failed = seen
        .helm
        .revisions
        .last()
        .is_some_and(|(_, status)| status == "failed");
    let (kind, name) = blocker.object.split_once(' ').unwrap_or_default();
    if blocker.is_about_cordon() && !cordoned.is_empty() {
        Remedy::fix(
            "Nodes are cordoned. When their maintenance is over, uncordon them.",
            seen.kubectl(&format!("uncordon {}", cordoned.join(" "))),
        )
    } else if has_failed
        && seen.deployed_revision().is_some()
        && seen.applied_revision() > seen.deployed_revision()
    {
        seen.roll_back(
            &format!("{advice} Or return to the last revision that worked."),
            seen.deployed_revision(),
        )
    } else if blocker.reason == "OOMKilled" && blocker.is_about_container("server") {
        seen.double(&advice, "server.resources.limits.memory")
    } else if ["CrashLoopBackOff", "Error"].contains(&blocker.reason.as_str())
        && !blocker.is_ordered_restart()
    {
        let volume = if seen.has_ready_peer(name) {
            "If it points to the volume, `rebuild` refills that from the other pods, and refuses to lose data."
        } else {
            "Keep its volume: no other ready pod has the data."
        };
        seen.read_log(&format!("The cause is unknown. Read its log, and undo the last change of the values. {volume}"), name)
    } else {
        Remedy::inspect(
            advice,
            seen.kubectl(&format!("describe {} {name}", kind.to_lowercase())),
        )
    }
}

fn unready(seen: &ReleaseSnapshot, pod: &Pod, found: &mut Diagnosis) {
    let name = pod.name_any();
    match seen.unready.get(&name) {
        Some(unready) if unready.has_lost_volume => {
            found.add(
                FindingKind::VolumeLost,
                format!("pod {name} is empty and waits for its data"),
                seen.reconcile("Refill it from its peers."),
            );
        }
        // `pod-not-starting` lists one example pod for each reason, so it probably covers this pod
        // too.
        _ if found.has(FindingKind::PodNotStarting) => {}
        unready => {
            let state = if pod.metadata.deletion_timestamp.is_some() {
                "is terminating"
            } else {
                "is not ready"
            };
            let probe = unready
                .and_then(|it| it.probe.as_ref())
                .map(|probe| format!(": {probe}"))
                .unwrap_or_default();
            found.add(
                FindingKind::PodNotReady,
                format!("pod {name} {state}{probe}"),
                seen.read_log("Read its log.", &name),
            );
        }
    }
}

/// Returns each component with the number of StatefulSets that the values declare for it, and the
/// number of pods in each StatefulSet.
fn wanted(seen: &ReleaseSnapshot) -> Vec<(&'static str, u64, u64)> {
    seen.family()
        .map(|family| (family.workloads)(&seen.desired.chart, seen.values()))
        .unwrap_or_default()
}

fn replicas(set: &StatefulSet) -> u64 {
    set.spec
        .as_ref()
        .and_then(|spec| spec.replicas?.try_into().ok())
        .unwrap_or(1)
}

/// Finds the StatefulSets that lack pods for no known reason.
fn absent_pods(seen: &ReleaseSnapshot, found: &mut Diagnosis) {
    for set in seen.sets.iter().flatten() {
        let (name, count) = (set.name_any(), seen.members(set).count() as u64);
        if count < replicas(set) && !found.has(FindingKind::PodNotStarting) {
            found.add(
                FindingKind::PodNotReady,
                format!("StatefulSet {name} has {count} of {} pods", replicas(set)),
                Remedy::inspect(
                    "Read its Events.",
                    seen.kubectl(&format!("describe statefulset {name}")),
                ),
            );
        }
    }
}

fn sizes(seen: &ReleaseSnapshot, found: &mut Diagnosis) {
    let Some(sets) = &seen.sets else { return };
    for (component, count, pods) in wanted(seen) {
        let own: Vec<_> = sets
            .iter()
            .filter(|set| component_of(&set.metadata).as_deref() == Some(component))
            .collect();
        if (own.len() as u64) < count {
            let evidence = format!("{} of {count} {component} StatefulSets exist", own.len());
            found.add(
                FindingKind::WorkloadMissing,
                evidence,
                seen.roll_back("Apply the current revision again.", seen.applied_revision()),
            );
        }
        let scaled: Vec<_> = own
            .into_iter()
            .filter(|set| count > 0 && replicas(set) < pods)
            .collect();
        let names: Vec<_> = scaled.iter().map(|set| set.name_any()).collect();
        let command = seen.kubectl(&format!(
            "scale statefulset {} --replicas {pods}",
            names.join(" ")
        ));
        for set in scaled {
            let evidence = format!(
                "StatefulSet {} has {} replicas, but the values ask for {pods}",
                set.name_any(),
                replicas(set)
            );
            found.add(
                FindingKind::WorkloadScaled,
                evidence,
                Remedy::fix("Scale it back.", command.clone()),
            );
        }
    }
}

/// Finds the enabled components that have no ready pod, or no majority.
fn components(seen: &ReleaseSnapshot, found: &mut Diagnosis) {
    let voters = QuorumMembers::of(&seen.desired.chart).and_then(|quorum| quorum.component);
    for (component, _, pods) in wanted(seen).into_iter().filter(|(_, count, _)| *count > 0) {
        let ready = seen
            .pods_of(component)
            .filter(|pod| has_condition(pod, "Ready"))
            .count() as u64;
        let remedy = seen.list_pods("Get these pods running, and keep their volumes.");
        if ready == 0 {
            found.add(
                FindingKind::ComponentDown,
                format!("no {component} pod is ready"),
                remedy,
            );
        } else if ready * 2 <= pods && voters == Some(component) {
            found.add(
                FindingKind::QuorumLost,
                format!("{ready} of {pods} {component} pods are ready"),
                remedy,
            );
        }
    }
    for deployment in &seen.deployments {
        if deployment
            .status
            .as_ref()
            .and_then(|status| status.ready_replicas)
            .unwrap_or(0)
            == 0
        {
            let name = deployment.name_any();
            let remedy = if deployment.spec.as_ref().and_then(|spec| spec.replicas) == Some(0) {
                Remedy::fix(
                    "It was scaled to zero. Start it again.",
                    seen.kubectl(&format!("scale deployment {name} --replicas 1")),
                )
            } else {
                seen.read_log("Read its log.", &format!("deployment/{name}"))
            };
            found.add(
                FindingKind::ComponentDown,
                format!("Deployment {name} has no ready pod"),
                remedy,
            );
        }
    }
}

/// Finds replicated data whose copies share one node.
fn placement(seen: &ReleaseSnapshot, found: &mut Diagnosis) {
    let mut groups: BTreeMap<String, Vec<Option<&str>>> = BTreeMap::new();
    for pod in seen.pods.iter().filter(|pod| {
        pod.labels()
            .contains_key("statefulset.kubernetes.io/pod-name")
    }) {
        let group = match labelled(&pod.metadata, "midships/group") {
            Some(group) => format!("broker group {group}"),
            None => format!("StatefulSet {}", set_of(pod)),
        };
        groups
            .entry(group)
            .or_default()
            .push(pod.spec.as_ref().and_then(|spec| spec.node_name.as_deref()));
    }
    for (group, nodes) in groups {
        if let [Some(node), _, ..] = nodes[..]
            && BTreeSet::from_iter(&nodes).len() == 1
        {
            let advice = "A node failure takes all of them. Add nodes, set antiAffinity to Hard, and move one copy.";
            found.add(
                FindingKind::SingleNode,
                format!("all {} pods of {group} are on node {node}", nodes.len()),
                seen.list_pods(advice),
            );
        }
    }
}
