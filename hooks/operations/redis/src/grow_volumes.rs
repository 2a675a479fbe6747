//! `grow_volumes`: expands the volumes of servers and Sentinels before Helm applies the new size. No pod restarts.

use midships_client_kubernetes::StatefulSet;
use midships_client_kubernetes::growth::{DesiredClaimSize, ResizedStatefulSet};
use midships_engine::step::{Operation, OperationIdentity, Phase, PlanningOutcome};
use midships_operations_workloads::volumes::{ExpansionPlanner, UNCHANGED, has_bound_claim};

use crate::desired::DesiredRelease;
use crate::query::Observation;
use crate::steps::RedisStep;
use crate::survey::{absent, nothing};
use crate::view::{
    ObservationReader, ask_claims, ask_config_map, ask_stateful_sets, describe_failures,
};
use crate::vocabulary::Query;

/// Expands the PVCs of a release. After the upgrade, it only resumes an unfinished plan from the
/// journal.
#[derive(Clone, Debug)]
pub struct GrowVolumes {
    desired: DesiredRelease,
    phase: Phase,
}

impl GrowVolumes {
    /// Creates the operation for one phase of an upgrade.
    #[must_use]
    pub fn new(desired: DesiredRelease, phase: Phase) -> Self {
        Self { desired, phase }
    }
}

impl ExpansionPlanner for GrowVolumes {
    type Step = RedisStep;

    fn wanted(&self, set: &StatefulSet) -> Option<(u64, &'static str)> {
        let mut shards = self.desired.shards.iter();
        if shards.any(|shard| self.desired.stateful_set(shard.number) == set.name) {
            return Some((self.desired.volume_mebibytes?, "persistence.storage.size"));
        }
        (self.desired.watch()?.stateful_set == set.name)
            .then_some((self.desired.sentinel_mebibytes?, "sentinels.storage.size"))
    }

    fn expand(&self, claims: Vec<DesiredClaimSize>) -> RedisStep {
        let cluster = self.desired.full_name.clone();
        RedisStep::ClaimsGrown { cluster, claims }
    }

    fn orphan(&self, resized: &ResizedStatefulSet<'_>) -> RedisStep {
        RedisStep::RoomMade {
            cluster: self.desired.full_name.clone(),
            stateful_set: resized.set.name.clone(),
            mebibytes: resized.after,
        }
    }
}

impl Operation for GrowVolumes {
    type Step = RedisStep;
    fn identity(&self) -> OperationIdentity {
        OperationIdentity::new("grow_volumes", self.phase, &self.desired.digest)
    }

    fn observe(&self, seen: &Observation) -> Vec<Query> {
        if self.phase == Phase::After {
            return Vec::new();
        }
        let cluster = &self.desired.full_name;
        let mut wanted = vec![ask_stateful_sets(cluster)];
        let sets = ObservationReader::new(seen).stateful_sets(cluster);
        if sets.is_ok_and(|sets| !self.resized(sets).is_empty()) {
            wanted.push(ask_claims(cluster));
            wanted.push(ask_config_map(&self.desired.after_config_map()));
        }
        seen.unasked(wanted)
    }

    fn plan(&self, seen: &Observation) -> PlanningOutcome<RedisStep> {
        if self.phase == Phase::After {
            return nothing("volumes are expanded in the pre-upgrade hook");
        }
        let view = ObservationReader::new(seen);
        let cluster = &self.desired.full_name;
        let sets = match view.stateful_sets(cluster) {
            Ok(sets) => sets,
            Err(unanswered) => return absent(&describe_failures(&[unanswered])),
        };
        if self.resized(sets).is_empty() {
            return nothing(UNCHANGED);
        }
        let claims = match view.claims(cluster) {
            Ok(claims) => claims,
            Err(unanswered) => return absent(&describe_failures(&[unanswered])),
        };
        let applied = view.config_map(&self.desired.after_config_map());
        let bound = sets.iter().filter(|set| has_bound_claim(set, claims));
        self.grow(
            bound,
            claims,
            (self.desired.revision, applied.ok().flatten()),
        )
    }
}
