//! The inventory of a simulated cluster whose members have all been in use for a long time.

use midships_client_kubernetes as kubernetes;
use midships_client_kubernetes::inventory::{
    ObservedClaim, ObservedPod, ObservedStatefulSet, ReleaseInventory, WorkloadChange,
};

use super::SimulatedCluster;

impl SimulatedCluster {
    pub(super) fn inventory(&self) -> ReleaseInventory {
        let cluster = || self.desired.full_name.clone();
        let mut inventory = ReleaseInventory::default();
        if let kubernetes::Answer::StatefulSets(sets) =
            self.ask_kubernetes(&kubernetes::Query::StatefulSets { cluster: cluster() })
        {
            // Controllers have no simulated pods.
            let sets = sets
                .into_iter()
                .filter(|set| set.name != self.desired.controller_set());
            inventory
                .workloads
                .extend(sets.map(|set| ObservedStatefulSet {
                    set,
                    ..ObservedStatefulSet::default()
                }));
        }
        if let kubernetes::Answer::Pods(pods) =
            self.ask_kubernetes(&kubernetes::Query::Pods { cluster: cluster() })
        {
            inventory
                .members
                .extend(pods.into_iter().map(|pod| ObservedPod {
                    created: if pod.has_run {
                        0
                    } else {
                        midships_engine::simulation::BEGINNING
                    },
                    was_ready: pod.ready || pod.has_run,
                    pod,
                }));
        }
        if let kubernetes::Answer::Claims(claims) =
            self.ask_kubernetes(&kubernetes::Query::Claims { cluster: cluster() })
        {
            inventory
                .volumes
                .extend(claims.into_iter().map(|claim| ObservedClaim {
                    claim,
                    ..ObservedClaim::default()
                }));
        }
        inventory
    }

    pub(super) fn change(&mut self, change: &WorkloadChange) {
        match change {
            WorkloadChange::OrphanPods(set) => {
                self.removed.insert(set.name.clone());
            }
            _ => {
                self.breach = Some(format!(
                    "unexpected change to a member that is in use: {change:?}"
                ));
            }
        }
    }
}
