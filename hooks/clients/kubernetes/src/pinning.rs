//! Keeps pods with HostPath volumes on the nodes that hold their data.
//!
//! A chart cannot know where the scheduler will put a pod, so the hook adds two things to the StatefulSet's pod template afterwards:
//! a node affinity, and a record of each pod's node that the start script checks. Running pods already satisfy both, so they are
//! relabelled with the new revision instead of being restarted.

use std::collections::{BTreeMap, BTreeSet};

use midships_engine::step::{Memory, Verdict};
use serde::{Deserialize, Serialize};

use crate::inventory::{
    Affinity, DATA_NODES_VARIABLE, ObservedStatefulSet, ReleaseInventory, WorkloadChange,
};
use crate::objects::{DataVolume, Pod};

/// The settings for keeping one StatefulSet's pods on the nodes that hold their `hostPath` data.
#[derive(Clone, Debug, Default, Eq, PartialEq, Serialize, Deserialize)]
pub struct NodePinningPolicy {
    /// The name of the StatefulSet.
    pub set: String,
    /// The desired number of pods.
    pub replicas: i64,
    /// Nodes that the user has declared lost. Pods are no longer tied to the data on them.
    pub lost_nodes: Vec<String>,
    /// Whether the chart values set a required node affinity. Helm then owns that field, so the
    /// hook cannot pin pods with it. Only the start script's node check then keeps a server from
    /// starting without its data.
    pub custom_affinity: bool,
    /// What to do with a pod that is scheduled on another node than the one with its data.
    pub relocation: MisplacedPodPolicy,
}

/// The policy for a pod that runs on the wrong node. All pods of a StatefulSet share one affinity, so a pod can land on a sibling's node.
#[derive(Clone, Copy, Debug, Default, Eq, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum MisplacedPodPolicy {
    /// Leave the pod where it is. For the pre-upgrade phase, which must not wait for pods.
    Never,
    /// Evict the pod. For the `RollingUpdate` strategy, where a narrower affinity would restart the
    /// StatefulSet's other pods.
    Evict,
    /// Narrow the affinity to the right node until the pod has been recreated there.
    #[default]
    Steer,
}

impl NodePinningPolicy {
    /// The names of the desired pods.
    pub fn pods(&self) -> impl Iterator<Item = String> + '_ {
        (0..self.replicas).map(|ordinal| format!("{}-{ordinal}", self.set))
    }
}

fn recorded<'a>(environment: &'a BTreeMap<String, String>, pod: &str) -> Option<&'a str> {
    let mut entries = environment.get(DATA_NODES_VARIABLE)?.split(' ');
    entries.find_map(|entry| entry.strip_prefix(pod)?.strip_prefix('='))
}

/// The node that holds a pod's data, if the pod is not on it.
#[must_use]
pub fn absent_from(pod: &Pod) -> Option<&str> {
    recorded(&pod.environment, &pod.name).filter(|node| pod.node.as_deref() != Some(node))
}

/// The node that holds each pod's data, by pod name. Omits pods whose node is unknown or was
/// declared lost by the user.
fn data_nodes<'a>(
    policy: &NodePinningPolicy,
    workload: &'a ObservedStatefulSet,
    inventory: &'a ReleaseInventory,
) -> BTreeMap<String, &'a str> {
    let known = policy.pods().filter_map(|name| {
        let member = inventory.member(&name);
        let node = member
            .filter(|member| member.was_ready)
            .and_then(|member| member.pod.node.as_deref())
            .or_else(|| recorded(&workload.set.environment, &name))
            // A recreated StatefulSet has lost the variable that lists each pod's data node, but
            // its running pods still have it.
            .or_else(|| recorded(&member?.pod.environment, &name))?;
        policy
            .lost_nodes
            .iter()
            .all(|lost| lost != node)
            .then_some((name, node))
    });
    known.collect()
}

fn wait(why: String) -> Verdict<WorkloadChange> {
    Verdict::Wait {
        why,
        progress: None,
        memory: Memory::new(),
    }
}

/// Labels pods with the current StatefulSet revision, so that they are not restarted. This applies
/// to pods whose revision differs only in the node pinning, and that already run on the node with
/// their data.
fn relabelling(
    workload: &ObservedStatefulSet,
    revision: &str,
    inventory: &ReleaseInventory,
) -> Vec<WorkloadChange> {
    let Some(before) = workload
        .revision_before_pin
        .as_ref()
        .filter(|before| *before != revision)
    else {
        return Vec::new();
    };
    let pods = workload
        .pods()
        .filter_map(|name| Some(&inventory.member(&name)?.pod));
    pods.filter(|pod| {
        pod.revision.as_ref() == Some(before) && pod.node.is_some() && absent_from(pod).is_none()
    })
    .map(|pod| WorkloadChange::Relabel(pod.clone(), revision.to_owned()))
    .collect()
}

/// The next change that ties a StatefulSet's pods to the nodes with their data. Returns `Done` once
/// that holds for every pod whose node is known.
#[must_use]
pub fn next(policy: &NodePinningPolicy, inventory: &ReleaseInventory) -> Verdict<WorkloadChange> {
    let name = &policy.set;
    let Some(workload) = inventory
        .workload(name)
        .filter(|found| matches!(found.set.data, DataVolume::HostPath { .. }))
    else {
        return Verdict::Done;
    };
    let Some(revision) = &workload.set.revision else {
        return wait(format!(
            "Kubernetes has not yet observed the last change to StatefulSet {name}"
        ));
    };
    let commands = relabelling(workload, revision, inventory);
    if !commands.is_empty() {
        return Verdict::Act {
            commands,
            why: format!("labelling the running pods of {name} as up to date"),
        };
    }
    let nodes = data_nodes(policy, workload, inventory);
    let misplaced = nodes.iter().find_map(|(pod, node)| {
        let pod = &inventory.member(pod)?.pod;
        (pod.node.as_deref()? != *node && !pod.terminating).then_some((pod, *node))
    });
    let only = |node: &str| Affinity::Pinned(BTreeSet::from([node.to_owned()]));
    let steers = policy.relocation == MisplacedPodPolicy::Steer;
    let affinity = match misplaced {
        _ if workload.affinity == Affinity::Custom => Affinity::Custom,
        _ if policy.custom_affinity => Affinity::None,
        Some((_, node)) if steers => only(node),
        // Remove the affinity while some pod has no recorded data node, because that pod may be
        // scheduled on any node.
        _ if nodes.is_empty() || nodes.len() < policy.pods().count() => Affinity::None,
        _ => Affinity::Pinned(nodes.values().map(|node| (*node).to_owned()).collect()),
    };
    if steers && affinity != workload.affinity {
        let is_moving = |pod: &Pod| {
            // If two pods have landed on each other's nodes, anti-affinity can keep this one
            // Pending until the other has moved too.
            pod.terminating
                || (pod.node.is_none()
                    && pod.revision.as_ref() == Some(revision)
                    && misplaced.is_none())
        };
        let moving = nodes.iter().find(|(pod, node)| {
            workload.affinity == only(node)
                && inventory
                    .member(pod)
                    .is_none_or(|member| is_moving(&member.pod))
        });
        if let Some((pod, node)) = moving {
            return wait(format!(
                "pod {pod} is moving to node {node}, which holds its data"
            ));
        }
    }
    let entries: Vec<String> = nodes
        .iter()
        .map(|(pod, node)| format!("{pod}={node}"))
        .collect();
    let record = entries.join(" ");
    let stored = workload
        .set
        .environment
        .get(DATA_NODES_VARIABLE)
        .map_or("", String::as_str);
    if record != stored || affinity != workload.affinity {
        return Verdict::Act {
            why: format!("recording the HostPath data nodes of {name}: [{record}]"),
            commands: vec![WorkloadChange::Pin {
                workload: workload.clone(),
                record,
                affinity,
            }],
        };
    }
    match (misplaced, affinity) {
        (Some((pod, node)), Affinity::Pinned(_))
            if policy.relocation != MisplacedPodPolicy::Never =>
        {
            Verdict::Act {
                why: format!("evicting pod {}: its data is on node {node}", pod.name),
                commands: vec![WorkloadChange::Evict(pod.clone())],
            }
        }
        _ => Verdict::Done,
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::inventory::ObservedPod;

    /// A StatefulSet whose pods are ready on these nodes, after the hook has pinned it.
    fn pinned(nodes: &[&str]) -> (NodePinningPolicy, ReleaseInventory) {
        let policy = NodePinningPolicy {
            set: "s".to_owned(),
            replicas: nodes.len().try_into().unwrap(),
            ..NodePinningPolicy::default()
        };
        let mut workload = ObservedStatefulSet::default();
        workload.set.name.clone_from(&policy.set);
        workload.set.replicas = policy.replicas;
        workload.set.revision = Some("r".to_owned());
        workload.set.data = DataVolume::HostPath {
            path: "/srv".to_owned(),
        };
        let mut inventory = ReleaseInventory {
            workloads: vec![workload],
            ..ReleaseInventory::default()
        };
        for (pod, node) in policy.pods().zip(nodes) {
            recreate(&mut inventory, &pod, node);
        }
        assert_eq!(settle(&policy, &mut inventory), 0);
        (policy, inventory)
    }

    fn recreate(inventory: &mut ReleaseInventory, name: &str, node: &str) {
        let set = &inventory.workloads[0].set;
        let pod = Pod {
            name: name.to_owned(),
            node: Some(node.to_owned()),
            revision: set.revision.clone(),
            environment: set.environment.clone(),
            ..Pod::default()
        };
        inventory.members.retain(|member| member.pod.name != name);
        inventory.members.push(ObservedPod {
            was_ready: absent_from(&pod).is_none(),
            pod,
            created: 0,
        });
    }

    /// Applies changes as Kubernetes would, with a scheduler that always takes the last allowed node. Returns the evictions.
    fn settle(policy: &NodePinningPolicy, inventory: &mut ReleaseInventory) -> usize {
        let mut evictions = 0;
        for _ in 0..20 {
            let commands = match next(policy, inventory) {
                Verdict::Done => return evictions,
                Verdict::Act { commands, .. } => commands,
                other => panic!("{other:?}"),
            };
            for command in commands {
                let workload = &mut inventory.workloads[0];
                match (command, workload.affinity.clone()) {
                    (
                        WorkloadChange::Pin {
                            record, affinity, ..
                        },
                        _,
                    ) => {
                        workload.revision_before_pin = workload
                            .set
                            .revision
                            .replace(format!("{record} {affinity:?}"));
                        workload
                            .set
                            .environment
                            .insert(DATA_NODES_VARIABLE.to_owned(), record);
                        workload.affinity = affinity;
                    }
                    (WorkloadChange::Relabel(pod, revision), _) => {
                        let member = inventory
                            .members
                            .iter_mut()
                            .find(|member| member.pod == pod);
                        member.unwrap().pod.revision = Some(revision);
                    }
                    (WorkloadChange::Evict(pod), Affinity::Pinned(nodes)) => {
                        evictions += 1;
                        recreate(inventory, &pod.name, nodes.last().unwrap());
                    }
                    other => panic!("{other:?}"),
                }
            }
        }
        panic!("pinning does not converge: {inventory:?}");
    }

    fn is_current(inventory: &ReleaseInventory) -> bool {
        let set = &inventory.workloads[0].set;
        inventory
            .members
            .iter()
            .all(|member| member.was_ready && member.pod.revision == set.revision)
    }

    #[test]
    fn a_running_pod_is_pinned_without_a_restart() {
        let (_, inventory) = pinned(&["a"]);
        assert_eq!(
            inventory.workloads[0].affinity,
            Affinity::Pinned(["a".to_owned()].into())
        );
        assert!(is_current(&inventory));
    }

    #[test]
    fn swapped_pods_return_to_their_nodes() {
        let (policy, mut inventory) = pinned(&["a", "b"]);
        let affinity = inventory.workloads[0].affinity.clone();
        recreate(&mut inventory, "s-0", "b");
        recreate(&mut inventory, "s-1", "a");
        assert_eq!(settle(&policy, &mut inventory), 2);
        assert!(is_current(&inventory));
        assert_eq!(inventory.workloads[0].affinity, affinity);
    }

    #[test]
    fn a_lost_node_releases_its_pod() {
        let (mut policy, mut inventory) = pinned(&["a"]);
        recreate(&mut inventory, "s-0", "b");
        policy.lost_nodes = vec!["a".to_owned()];
        settle(&policy, &mut inventory);
        assert_eq!(
            inventory.workloads[0]
                .set
                .is_newer_than(&inventory.members[0].pod),
            Ok(true)
        );
        recreate(&mut inventory, "s-0", "b");
        settle(&policy, &mut inventory);
        assert_eq!(
            inventory.workloads[0].affinity,
            Affinity::Pinned(["b".to_owned()].into())
        );
    }

    #[test]
    fn scale_out_and_custom_affinity_keep_only_the_record() {
        for (replicas, custom_affinity) in [(2, false), (1, true)] {
            let (policy, mut inventory) = pinned(&["a"]);
            settle(
                &NodePinningPolicy {
                    replicas,
                    custom_affinity,
                    ..policy
                },
                &mut inventory,
            );
            assert_eq!(inventory.workloads[0].affinity, Affinity::None);
            assert_eq!(
                inventory.workloads[0].set.environment[DATA_NODES_VARIABLE],
                "s-0=a"
            );
            assert!(is_current(&inventory));
        }
    }
}
