//! `repair_slots`: finishes interrupted slot migrations, and moves stray keys to the owners of
//! their slots.
//!
//! An interrupted migration leaves slots open, with keys on both sides. A failover during a
//! migration also loses the source's migrating state. Open slots are always finished instead of
//! reverted, so that clients can find every key meanwhile. If two copies of a key differ, neither
//! is overwritten, and the conflict is reported to the user.

use midships_client_redis::Slots;
use midships_engine::step::{Operation, OperationIdentity, Phase, PlanningOutcome, Verdict};

use crate::departure::{self, ScaleInServers};
use crate::desired::{DesiredRelease, Shard};
use crate::flushing::FsyncPolicies;
use crate::moving;
use crate::query::Observation;
use crate::steps::RedisStep;
use crate::survey::{absent, nothing};
use crate::view::{
    ObservationReader, ask_cluster, ask_filled, ask_nodes, ask_slot_migrations, ask_stateful_sets,
    describe_failures,
};
use crate::vocabulary::Query;

/// Closes open slots and moves misplaced keys.
#[derive(Clone, Debug)]
pub struct RepairSlots {
    desired: DesiredRelease,
    phase: Phase,
    is_scheduled: bool,
}

impl RepairSlots {
    /// Creates the operation for one phase of an upgrade.
    #[must_use]
    pub fn new(desired: DesiredRelease, phase: Phase) -> Self {
        Self {
            desired,
            phase,
            is_scheduled: false,
        }
    }

    /// The repair for a scheduled run, which does not wait for replicas that are down.
    pub(crate) fn scheduled(desired: DesiredRelease) -> Self {
        Self {
            desired,
            phase: Phase::After,
            is_scheduled: true,
        }
    }

    /// The shards to check, or `None` until the StatefulSets have been listed. Before the upgrade,
    /// they are checked only for a scale-in, because no slots move otherwise.
    fn shards(&self, view: ObservationReader<'_>) -> Option<Vec<Shard>> {
        let desired = &self.desired;
        if self.is_scheduled {
            let landscape = view.answering(&desired.shards);
            if landscape.owned() == Slots::all() {
                return Some(
                    desired
                        .shards
                        .iter()
                        .map(|shard| landscape.responding(shard))
                        .collect(),
                );
            }
        }
        if self.phase == Phase::After {
            return Some(desired.shards.clone());
        }
        let standing = desired.standing(view.stateful_sets(&desired.full_name).ok()?);
        let leaves = |shard: &Shard, _: &_| !desired.has_shard(shard.number);
        // If servers that the scale-in needs do not respond, repair nothing here. The later
        // `drain_shards` operation reports them.
        Some(
            match ScaleInServers::of(&desired.full_name, &standing, leaves, view) {
                Ok(departure)
                    if !departure.leaving.is_empty()
                        && view.answering(&standing).owned() == Slots::all() =>
                {
                    [departure.staying, departure.leaving].concat()
                }
                _ => Vec::new(),
            },
        )
    }
}

impl Operation for RepairSlots {
    type Step = RedisStep;
    fn identity(&self) -> OperationIdentity {
        OperationIdentity::new("repair_slots", self.phase, &self.desired.digest)
    }

    fn observe(&self, seen: &Observation) -> Vec<Query> {
        let view = ObservationReader::new(seen);
        let mut wanted = Vec::new();
        if self.phase == Phase::Before {
            wanted.push(ask_stateful_sets(&self.desired.full_name));
            if let Ok(sets) = view.stateful_sets(&self.desired.full_name)
                && !self.desired.leaving(sets).is_empty()
            {
                wanted.extend(departure::queries(
                    &self.desired.full_name,
                    &self.desired.standing(sets),
                ));
            }
        }
        if let Some(shards) = self.shards(view) {
            wanted.extend(ask_nodes(&shards));
            wanted.extend(ask_cluster(&shards));
            wanted.extend(ask_slot_migrations(&shards));
            wanted.extend(ask_filled(view, &shards));
        }
        seen.unasked(wanted)
    }

    fn plan(&self, seen: &Observation) -> PlanningOutcome<RedisStep> {
        let view = ObservationReader::new(seen);
        let Some(shards) = self.shards(view) else {
            return absent("cannot list StatefulSets from the Kubernetes API");
        };
        if shards.is_empty() {
            return nothing("no shards to drain");
        }
        let landscape = match view.landscape(&shards) {
            Ok(landscape) => landscape,
            Err(silent) => {
                return absent(&format!(
                    "servers are not responding: {}",
                    describe_failures(&silent)
                ));
            }
        };
        let verdict = match moving::repair(&landscape, view, seen) {
            Ok(verdict) => verdict,
            Err(unanswered) => return absent(&describe_failures(&[unanswered])),
        };
        match verdict {
            Verdict::Done => nothing("no open slots and no misplaced keys"),
            // Planning does not wait here, because the planned step waits for the same condition.
            Verdict::Act { .. } | Verdict::Wait { .. } => {
                let flushing = FsyncPolicies::of(&self.desired);
                PlanningOutcome::Steps(vec![RedisStep::SlotsRepaired { shards, flushing }])
            }
            Verdict::Fail(problem) => PlanningOutcome::Refused(problem),
        }
    }
}
