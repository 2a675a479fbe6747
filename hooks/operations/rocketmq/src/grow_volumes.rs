//! `grow_volumes`: expands the volumes of brokers, name servers and controllers before Helm applies the new size. No pod restarts.

use midships_client_kubernetes::StatefulSet;
use midships_client_kubernetes::growth::{DesiredClaimSize, ResizedStatefulSet};
use midships_engine::step::{Operation, OperationIdentity, PlanningOutcome, Responses};
use midships_operations_workloads::volumes::{ExpansionPlanner, UNCHANGED};

use crate::desired::{DesiredRelease, Phase};
use crate::health;
use crate::recovery::stateful_sets::is_recreated;
use crate::steps::RocketmqStep;
use crate::survey::{self, nothing, wait_for_unresponsive};
use crate::view::{ObservationReader, ask_claims, ask_config_map, ask_stateful_sets};
use crate::vocabulary::{Answer, Query};

/// Expands the PVCs of a release. It runs only in the pre-upgrade phase.
#[derive(Clone, Debug)]
pub struct GrowVolumes {
    desired: DesiredRelease,
    phase: Phase,
}

impl GrowVolumes {
    /// Grows the volumes of a release.
    #[must_use]
    pub fn new(desired: DesiredRelease) -> Self {
        let phase = Phase::Before;
        Self { desired, phase }
    }
}

impl ExpansionPlanner for GrowVolumes {
    type Step = RocketmqStep;

    fn wanted(&self, set: &StatefulSet) -> Option<(u64, &'static str)> {
        let (desired, fixed) = (&self.desired, &self.desired.fixed);
        let (place, field) = if set.name == desired.name_server_set() {
            (&fixed.name_server_data, "nameServers.storage.size")
        } else if set.name == desired.controller_set() && desired.is_elected() {
            (&fixed.controller_data, "controllers.storage.size")
        } else if desired.has_broker_set(&set.name) {
            (&fixed.broker_data, "brokers.storage.size")
        } else {
            return None;
        };
        Some((place.mebibytes?, field))
    }

    fn expand(&self, claims: Vec<DesiredClaimSize>) -> RocketmqStep {
        let cluster = self.desired.full_name.clone();
        RocketmqStep::ClaimsGrown { cluster, claims }
    }

    fn orphan(&self, resized: &ResizedStatefulSet<'_>) -> RocketmqStep {
        RocketmqStep::RoomMade {
            cluster: self.desired.full_name.clone(),
            stateful_set: resized.set.name.clone(),
            mebibytes: resized.after,
        }
    }
}

impl Operation for GrowVolumes {
    type Step = RocketmqStep;
    fn identity(&self) -> OperationIdentity {
        OperationIdentity::new("grow_volumes", self.phase, &self.desired.digest)
    }

    fn observe(&self, seen: &Responses<Query, Answer>) -> Vec<Query> {
        let view = ObservationReader::new(seen);
        let cluster = &self.desired.full_name;
        let mut wanted = vec![ask_stateful_sets(cluster)];
        let resized = view
            .stateful_sets(cluster)
            .is_ok_and(|sets| !self.resized(sets).is_empty());
        if resized {
            wanted.push(ask_claims(cluster));
            wanted.extend(health::queries(cluster, view));
            wanted.push(ask_config_map(&self.desired.after_config_map()));
        }
        view.unasked(wanted)
    }

    fn plan(&self, seen: &Responses<Query, Answer>) -> PlanningOutcome<RocketmqStep> {
        let view = ObservationReader::new(seen);
        let cluster = &self.desired.full_name;
        let sets = match view.stateful_sets(cluster) {
            Ok(sets) => sets,
            Err(unanswered) => return wait_for_unresponsive(&unanswered.object, &unanswered.why),
        };
        if sets.is_empty() {
            return survey::release_absent();
        }
        let mut kept: Vec<_> = sets.iter().collect();
        if let Ok(inventory) = view.inventory(cluster) {
            kept.retain(|set| !is_recreated(&self.desired, inventory, set));
        }
        if self.resized(kept.clone()).is_empty() {
            return nothing(UNCHANGED);
        }
        let claims = match view.claims(cluster) {
            Ok(claims) => claims,
            Err(unanswered) => return wait_for_unresponsive(&unanswered.object, &unanswered.why),
        };
        let applied = view.config_map(&self.desired.after_config_map());
        self.grow(
            kept,
            claims,
            (self.desired.revision, applied.ok().flatten()),
        )
    }
}
