//! Finds the pods that are failing or have never served. The pre-upgrade phase must not wait for
//! them, because only the new values can fix them.

use midships_client_kubernetes::DataVolume;
use midships_client_kubernetes::growth;
use midships_client_kubernetes::inventory::{CREATED_TOGETHER, ReleaseInventory};
use midships_engine::step::Moment;

use crate::desired::{Broker, DesiredRelease};
use crate::view::{ObservationReader, ask_inventory, ask_pods, ask_stateful_sets};
use crate::vocabulary::Query;

/// The queries that [`ReleaseHealth`] needs. The inventory of the release's StatefulSets, pods and
/// PVCs is requested only if a pod is not ready.
pub(crate) fn queries(cluster: &str, view: ObservationReader<'_>) -> Vec<Query> {
    let mut wanted = vec![ask_stateful_sets(cluster), ask_pods(cluster)];
    if let Ok((sets, pods)) = view.sets_and_pods(cluster) {
        let mut names = sets.iter().flat_map(|set| {
            (0..set.replicas).map(move |ordinal| format!("{}-{ordinal}", set.name))
        });
        if !names.all(|name| pods.iter().any(|pod| pod.name == name && pod.ready)) {
            wanted.push(ask_inventory(cluster));
        }
    }
    wanted
}

/// Whether Helm is returning to an earlier revision. Needs the ConfigMap of the post-upgrade Job.
pub(crate) fn is_rollback(desired: &DesiredRelease, view: ObservationReader<'_>) -> bool {
    let applied = view.config_map(&desired.after_config_map());
    growth::is_rollback(desired.revision, applied.ok().flatten())
}

/// The health of a release's pods, read from the inventory of its StatefulSets, pods and PVCs. If
/// the inventory was not queried, every check returns `false`.
#[derive(Clone, Copy)]
pub(crate) struct ReleaseHealth<'a>(Option<&'a ReleaseInventory>);

impl<'a> From<&'a ReleaseInventory> for ReleaseHealth<'a> {
    fn from(inventory: &'a ReleaseInventory) -> Self {
        Self(Some(inventory))
    }
}

impl<'a> ReleaseHealth<'a> {
    pub(crate) fn of(cluster: &str, view: ObservationReader<'a>) -> Self {
        Self(view.inventory(cluster).ok())
    }

    /// Whether a pod that should exist is missing, Pending, crash-looping or has not started yet.
    pub(crate) fn is_failing(self, pod: &str) -> bool {
        self.0.is_some_and(|found| {
            found.is_failing(pod)
                && found
                    .workloads
                    .iter()
                    .any(|workload| workload.pods().any(|name| name == pod))
        })
    }

    /// Whether any pod of the release is failing.
    pub(crate) fn any_failing(self) -> bool {
        self.0.is_some_and(|found| {
            found
                .workloads
                .iter()
                .any(|workload| workload.pods().any(|pod| found.is_failing(&pod)))
        })
    }

    /// Whether a name server or controller address belongs to a failing pod of this release.
    pub(crate) fn is_failing_at(self, address: &str) -> bool {
        address
            .split('.')
            .next()
            .is_some_and(|pod| self.is_failing(pod))
    }

    /// Whether a pod is failing and has never been ready.
    pub(crate) fn never_started(self, pod: &str) -> bool {
        let member = self.0.and_then(|found| found.member(pod));
        self.is_failing(pod) && member.is_none_or(|member| !member.was_ready)
    }

    /// Whether no pod of a StatefulSet has ever served.
    pub(crate) fn never_served(self, set: &str) -> bool {
        self.0.is_some_and(|found| found.never_served(set))
    }

    /// Whether a pod's volume outlives it and has been in use.
    pub(crate) fn has_used_claim(self, set: &str, pod: &str) -> bool {
        self.0.is_some_and(|found| {
            found.workload(set).is_some_and(|workload| {
                workload.set.data != DataVolume::EmptyDir && !found.is_unused(workload, pod)
            })
        })
    }

    /// Whether a master's volume was lost and recreated. That is the case if the volume is younger
    /// than the master's StatefulSet, or than the volume of a later broker in the release, which
    /// cannot have been added before this master.
    pub(crate) fn lost_volume(self, master: &Broker, desired: &DesiredRelease) -> bool {
        let Some(created) = self.volume_created(master, desired) else {
            return false;
        };
        let later = desired
            .brokers
            .iter()
            .skip_while(|other| other.pod != master.pod);
        let set = self
            .0
            .and_then(|found| found.workload(master.stateful_set()));
        later
            .filter_map(|other| self.volume_created(other, desired))
            .chain(set.map(|set| set.created))
            .any(|earlier| created > earlier + CREATED_TOGETHER)
    }

    fn volume_created(self, broker: &Broker, desired: &DesiredRelease) -> Option<Moment> {
        let found = self.0?;
        match found.workload(broker.stateful_set())?.set.data {
            DataVolume::Claim { .. } => Some(found.volume(&broker.pod)?.created),
            DataVolume::EmptyDir => Some(found.member(&broker.pod)?.created),
            // A HostPath directory has no known creation time. Once a node is declared lost, a
            // recreated pod may have a new directory, so use the pod's creation time.
            DataVolume::HostPath { .. }
                if desired
                    .host_paths
                    .iter()
                    .any(|policy| !policy.lost_nodes.is_empty()) =>
            {
                Some(found.member(&broker.pod)?.created)
            }
            DataVolume::HostPath { .. } | DataVolume::None => None,
        }
    }
}
