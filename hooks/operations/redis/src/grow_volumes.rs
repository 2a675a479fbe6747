//! `grow_volumes`: volumes become larger while their pods go on, before Helm applies the new size.
//!
//! Kubernetes lets claims grow, but not the part of a StatefulSet that they are made from. So each claim is told the new size and has
//! it before its StatefulSet is deleted with its pods left running; Helm makes it anew with the new size, and it takes the pods over.
//! No pod restarts. Nothing is ever made smaller: a rollback keeps the volumes as they are.

use midships_client_kubernetes::StatefulSet;
use midships_client_kubernetes::growth::{self, Resized};
use midships_engine::step::{Limits, Operation, Phase, Planning};
use midships_operations_workloads::volumes;

use crate::desired::Desired;
use crate::query::Observation;
use crate::steps::RedisStep;
use crate::survey::{absent, nothing};
use crate::view::{View, ask_claims, ask_config_map, ask_stateful_sets, told};
use crate::vocabulary::Query;

/// The field that says how large the volumes of servers are.
const SERVERS: &str = "persistence.storage.size";
/// The same of Sentinels.
const SENTINELS: &str = "sentinels.storage.size";

/// The operation, for one release; in the phase *after* it only carries on a plan that is open.
#[derive(Clone, Debug)]
pub struct GrowVolumes {
    desired: Desired,
    phase: Phase,
}

impl GrowVolumes {
    /// Grows the volumes of a release.
    #[must_use]
    pub fn new(desired: Desired, phase: Phase) -> Self {
        Self { desired, phase }
    }

    /// The StatefulSets that stay and were made with another size. Helm makes none anew that leaves: its pods would be left behind.
    fn resized<'a>(&self, sets: &'a [StatefulSet]) -> Vec<Resized<'a>> {
        let resized = sets.iter().filter_map(|set| {
            let (after, field) = self.wanted(&set.name)?;
            volumes::resized(set, after, field)
        });
        resized.collect()
    }

    /// How many mebibytes the volumes of a StatefulSet shall have, if it stays, and the field that says so.
    fn wanted(&self, stateful_set: &str) -> Option<(u64, &'static str)> {
        let mut shards = self.desired.shards.iter();
        if shards.any(|shard| self.desired.stateful_set(shard.number) == stateful_set) {
            return Some((self.desired.volume_mebibytes?, SERVERS));
        }
        let watch = self.desired.watch()?;
        (watch.stateful_set == stateful_set)
            .then_some((self.desired.sentinel_mebibytes?, SENTINELS))
    }
}

impl Operation for GrowVolumes {
    type Step = RedisStep;

    fn name(&self) -> &'static str {
        "grow_volumes"
    }

    fn phase(&self) -> &'static str {
        self.phase.as_str()
    }

    fn fingerprint(&self) -> String {
        self.desired.digest.clone()
    }

    fn limits(&self) -> Limits {
        Limits::default()
    }

    fn observe(&self, seen: &Observation) -> Vec<Query> {
        if self.phase == Phase::After {
            return Vec::new();
        }
        let cluster = &self.desired.full_name;
        let mut wanted = vec![ask_stateful_sets(cluster)];
        let sets = View::new(seen).stateful_sets(cluster);
        if sets.is_ok_and(|sets| !self.resized(sets).is_empty()) {
            wanted.push(ask_claims(cluster));
            wanted.push(ask_config_map(&self.desired.after_config_map()));
        }
        seen.unasked(wanted)
    }

    fn plan(&self, seen: &Observation) -> Planning<RedisStep> {
        if self.phase == Phase::After {
            return nothing("volumes are expanded in the pre-upgrade hook");
        }
        let view = View::new(seen);
        let cluster = &self.desired.full_name;
        let sets = match view.stateful_sets(cluster) {
            Ok(sets) => sets,
            Err(unanswered) => return absent(&told(&[unanswered])),
        };
        let mut resized = self.resized(sets);
        if resized.is_empty() {
            return nothing("volume sizes are unchanged");
        }
        let claims = match view.claims(cluster) {
            Ok(claims) => claims,
            Err(unanswered) => return absent(&told(&[unanswered])),
        };
        let stands = view.config_map(&self.desired.after_config_map());
        let is_rollback = growth::allows_smaller_size(self.desired.revision, stands.ok().flatten());
        resized.retain(|one| volumes::has_bound_claim(one.set, claims));
        volumes::plan(
            &resized,
            claims,
            is_rollback,
            |claims| RedisStep::ClaimsGrown {
                cluster: cluster.clone(),
                claims,
            },
            |one| RedisStep::RoomMade {
                cluster: cluster.clone(),
                stateful_set: one.set.name.clone(),
                mebibytes: one.after,
            },
        )
    }
}
