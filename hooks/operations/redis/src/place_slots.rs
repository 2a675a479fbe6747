//! `rebalance_slots` and `drain_shards`: migrates slots with their keys directly to their final
//! owners.
//!
//! After a scale-out, each new shard gets its share of the slots. Before a scale-in, the removed
//! shards are drained and then forgotten. Both use the same layout, so no slot moves twice.

use std::collections::BTreeMap;

use midships_client_redis::{NodeId, Slot, Slots};
use midships_engine::step::{
    Operation, OperationIdentity, Phase, PlanningOutcome, Problem, RequestFailure,
};

use crate::departure::{self, ScaleInServers};
use crate::desired::{DesiredRelease, SHARD_LABEL, Shard};
use crate::flushing::FsyncPolicies;
use crate::query::Observation;
use crate::shard_slots::ShardSlots;
use crate::steps::RedisStep;
use crate::survey::{nothing, waiting};
use crate::view::{
    ClusterTopology, ObservationReader, ask_nodes, ask_pods, ask_stateful_sets, describe_failures,
    members, without_master,
};
use crate::vocabulary::Query;
use crate::{compatibility, fitting, layout};

/// The purpose of a slot migration, which determines whether it runs before or after Helm applies
/// the manifests.
#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub enum MigrationPurpose {
    /// Drains the shards that a scale-in removes, before Helm deletes them.
    DrainShards,
    /// Balances the slots after Helm has created new shards.
    RebalanceSlots,
}

/// Migrates slots for a scale-in or a scale-out.
#[derive(Clone, Debug)]
pub struct MigrateSlotsOperation {
    desired: DesiredRelease,
    placing: MigrationPurpose,
    phase: Phase,
    may_defer: bool,
}

/// The slots of each shard before and after the operation.
struct SlotRedistribution {
    shards: Vec<Shard>,
    staying: Vec<Shard>,
    leaving: Vec<Shard>,
    before: Vec<ShardSlots>,
    after: Vec<ShardSlots>,
}

impl MigrateSlotsOperation {
    /// Creates the operation. If `placing` belongs to the other hook phase, the operation only
    /// resumes an unfinished plan.
    #[must_use]
    pub fn new(desired: DesiredRelease, placing: MigrationPurpose, phase: Phase) -> Self {
        Self {
            desired,
            placing,
            phase,
            may_defer: false,
        }
    }

    /// Makes the operation do nothing, instead of refusing the upgrade, if the target masters cannot
    /// take the keys yet. It runs again after the servers have the new settings and version.
    pub(crate) fn deferring(self) -> Self {
        Self {
            may_defer: true,
            ..self
        }
    }

    /// Whether this kind of slot migration belongs to the other hook: draining runs pre-upgrade,
    /// and rebalancing runs post-upgrade.
    fn is_other_phase(&self) -> bool {
        self.phase
            != match self.placing {
                MigrationPurpose::DrainShards => Phase::Before,
                MigrationPurpose::RebalanceSlots => Phase::After,
            }
    }

    /// Finds a pod of a removed shard that has no StatefulSet, and that Helm would therefore not
    /// delete. This happens when an upgrade deletes the StatefulSet and fails before recreating it.
    fn orphan(&self, view: ObservationReader<'_>) -> Option<String> {
        let pods = view.pods(&self.desired.full_name).ok()?;
        let sets = view.stateful_sets(&self.desired.full_name).ok()?;
        let orphan = pods.iter().find(|pod| {
            let shard = pod.labels.get(SHARD_LABEL);
            let shard = shard.and_then(|shard| shard.parse::<u32>().ok());
            shard.is_some_and(|shard| {
                let set = self.desired.stateful_set(shard);
                !pod.terminating
                    && !self.desired.shards.iter().any(|one| one.number == shard)
                    && !sets.iter().any(|one| one.name == set)
            })
        });
        orphan.map(|pod| pod.name.clone())
    }

    /// Returns the servers that take part in the slot migration. Returns the final planning result
    /// as `Err` if it is known before any slot moves are computed.
    fn involved(
        &self,
        view: ObservationReader<'_>,
    ) -> Result<ScaleInServers, PlanningOutcome<RedisStep>> {
        let desired = &self.desired;
        if self.placing == MigrationPurpose::RebalanceSlots {
            return Ok(ScaleInServers {
                staying: desired.shards.clone(),
                leaving: Vec::new(),
                has_slots: false,
            });
        }
        let sets = view
            .stateful_sets(&desired.full_name)
            .map_err(|one| wait_for_cluster(&describe_failures(&[one])))?;
        if let Some(pod) = self.orphan(view) {
            return Err(waiting(
                &format!(
                    "the new values remove the shard of pod {pod}, but Helm would not delete the pod because it has no StatefulSet"
                ),
                "upgrade with the previous shards.count to recreate the StatefulSet, then scale in",
            ));
        }
        if desired.leaving(sets).is_empty() {
            return Err(nothing("no shards to remove"));
        }
        let leaves = |shard: &Shard, _: &_| !desired.has_shard(shard.number);
        let departure =
            ScaleInServers::of(&desired.full_name, &desired.standing(sets), leaves, view).map_err(
                |down| {
                    waiting(
                        &format!("servers are not responding: {}", describe_failures(&down)),
                        &departure::remedy(),
                    )
                },
            )?;
        if departure.leaving.is_empty() {
            return Err(nothing(
                "the shards to remove have no slots and no running members",
            ));
        }
        Ok(departure)
    }

    /// Why the slots cannot move from `before` to `after`.
    fn obstacle(
        &self,
        shards: &[Shard],
        before: &[ShardSlots],
        after: &[ShardSlots],
        view: ObservationReader<'_>,
    ) -> Result<Option<Problem>, RequestFailure> {
        if before == after {
            return Ok(None);
        }
        let mut problem = compatibility::mixed(members(shards), view)?;
        let fills_new_shard = (before.iter().zip(after))
            .any(|(had, has)| had.slots.is_empty() && !has.slots.is_empty());
        for server in members(shards) {
            problem = problem.or(compatibility::broken_indexes(
                &self.desired,
                server,
                fills_new_shard,
                view,
            )?);
        }
        Ok(problem.or(fitting::overfull(
            &view.answering(shards),
            before,
            after,
            view,
        )?))
    }

    /// Computes the current and the desired slots of each shard. Returns the final planning result
    /// as `Err` if no slot can or must move.
    fn placement(
        &self,
        view: ObservationReader<'_>,
    ) -> Result<SlotRedistribution, PlanningOutcome<RedisStep>> {
        let ScaleInServers {
            staying,
            leaving,
            has_slots,
        } = self.involved(view)?;
        if !leaving.is_empty() && !has_slots {
            return Err(PlanningOutcome::Steps(vec![RedisStep::NodesForgotten {
                staying,
                leaving,
            }]));
        }
        let shards: Vec<Shard> = staying.iter().chain(&leaving).cloned().collect();
        let landscape = view.landscape(&shards).map_err(|down| {
            wait_for_cluster(&format!(
                "servers are not responding: {}",
                describe_failures(&down)
            ))
        })?;
        let before = owned(&landscape, &leaving).map_err(PlanningOutcome::Refused)?;
        let lacking = Slots::all().without(&landscape.owned());
        if !lacking.is_empty() {
            let why = format!("slots {lacking} have no running master");
            return Err(if leaving.is_empty() {
                wait_for_cluster(&why)
            } else {
                waiting(&why, &departure::remedy())
            });
        }
        let after = placed(&before, &staying);
        let before = before.into_iter().map(|(slots, _)| slots).collect();
        Ok(SlotRedistribution {
            shards,
            staying,
            leaving,
            before,
            after,
        })
    }
}

/// The slots of each shard, as its master reports them. A removed shard that is already drained has
/// no master and is left out.
fn owned(
    landscape: &ClusterTopology<'_>,
    leaving: &[Shard],
) -> Result<Vec<(ShardSlots, NodeId)>, Problem> {
    let mut owned = Vec::new();
    for shard in landscape.shards() {
        let Some(master) = landscape.master(shard) else {
            if leaving.contains(shard) {
                continue;
            }
            return Err(without_master(shard));
        };
        let slots = ShardSlots {
            shard: shard.number,
            slots: master.myself().slots.clone(),
        };
        owned.push((slots, master.myself().id.clone()));
    }
    Ok(owned)
}

/// Returns the slot assignment `after`, except that each drained shard keeps one slot. A migration
/// can be undone until a master loses its last slot.
fn keeping_last_slot(before: &[ShardSlots], after: &[ShardSlots]) -> Vec<ShardSlots> {
    let kept: Vec<(u32, Slot)> = before
        .iter()
        .zip(after)
        .filter(|(_, after)| after.slots.is_empty())
        .filter_map(|(before, _)| Some((before.shard, before.slots.iter().last()?)))
        .collect();
    let kept_by = |shard| {
        kept.iter()
            .find(|(of, _)| *of == shard)
            .map(|(_, slot)| *slot)
    };
    let slots = after.iter().map(|of| ShardSlots {
        shard: of.shard,
        slots: match kept_by(of.shard) {
            Some(slot) => Slots::from_iter([slot]),
            None => of
                .slots
                .without(&kept.iter().map(|(_, slot)| *slot).collect()),
        },
    });
    slots.collect()
}

/// The slots of each shard after balancing them over `staying`.
fn placed(before: &[(ShardSlots, NodeId)], staying: &[Shard]) -> Vec<ShardSlots> {
    let owners: BTreeMap<NodeId, Slots> = before
        .iter()
        .map(|(slots, id)| (id.clone(), slots.slots.clone()))
        .collect();
    let stays = |shard: u32| staying.iter().any(|staying| staying.number == shard);
    let ids: Vec<NodeId> = before
        .iter()
        .filter(|(slots, _)| stays(slots.shard))
        .map(|(_, id)| id.clone())
        .collect();
    let mut after = layout::after(&owners, &layout::moves(&owners, &ids));
    let slots = before.iter().map(|(slots, id)| ShardSlots {
        shard: slots.shard,
        slots: after.remove(id).unwrap_or_default(),
    });
    slots.collect()
}

impl Operation for MigrateSlotsOperation {
    type Step = RedisStep;

    fn identity(&self) -> OperationIdentity {
        OperationIdentity::new(
            match self.placing {
                MigrationPurpose::DrainShards => "drain_shards",
                MigrationPurpose::RebalanceSlots => "rebalance_slots",
            },
            self.phase,
            &self.desired.digest,
        )
    }

    fn observe(&self, seen: &Observation) -> Vec<Query> {
        if self.is_other_phase() {
            return Vec::new();
        }
        let view = ObservationReader::new(seen);
        let mut wanted = Vec::new();
        if self.placing == MigrationPurpose::DrainShards {
            wanted.push(ask_stateful_sets(&self.desired.full_name));
            wanted.push(ask_pods(&self.desired.full_name));
            if let Ok(sets) = view.stateful_sets(&self.desired.full_name)
                && !self.desired.leaving(sets).is_empty()
            {
                wanted.extend(departure::queries(
                    &self.desired.full_name,
                    &self.desired.standing(sets),
                ));
            }
        } else {
            wanted.extend(ask_nodes(&self.desired.shards));
        }
        if let Ok(SlotRedistribution {
            shards,
            before,
            after,
            ..
        }) = self.placement(view)
        {
            if before != after {
                wanted.extend(members(&shards).flat_map(compatibility::queries));
            }
            wanted.extend(fitting::queries(
                &view.answering(&shards),
                &before,
                &after,
                view,
            ));
        }
        seen.unasked(wanted)
    }

    fn plan(&self, seen: &Observation) -> PlanningOutcome<RedisStep> {
        if self.is_other_phase() {
            return nothing(format!(
                "this operation does not run {} Helm applies the release",
                self.phase.as_str()
            ));
        }
        let view = ObservationReader::new(seen);
        let SlotRedistribution {
            shards,
            staying,
            leaving,
            before,
            after,
        } = match self.placement(view) {
            Ok(placement) => placement,
            Err(planning) => return planning,
        };
        match self.obstacle(&shards, &before, &after, view) {
            Ok(None) => {}
            Ok(Some(_)) if self.may_defer => {
                return nothing(
                    "slots are rebalanced after the servers have the new settings and version",
                );
            }
            Ok(Some(problem)) => return PlanningOutcome::Refused(problem),
            Err(unanswered) => return wait_for_cluster(&describe_failures(&[unanswered])),
        }
        let mut steps = Vec::new();
        let flushing = FsyncPolicies::of(&self.desired);
        let middle = keeping_last_slot(&before, &after);
        if middle != before {
            steps.push(RedisStep::SlotsPlaced {
                shards: shards.clone(),
                before,
                after: middle.clone(),
                flushing,
            });
        }
        if after != middle {
            steps.push(RedisStep::ShardsEmptied {
                shards: shards.clone(),
                before: middle,
                after,
                flushing,
            });
        }
        if !leaving.is_empty() {
            steps.push(RedisStep::NodesForgotten { staying, leaving });
        }
        if steps.is_empty() {
            return nothing("slots are balanced across the shards");
        }
        PlanningOutcome::Steps(steps)
    }
}

/// Waits for a cluster whose state cannot be evaluated yet.
fn wait_for_cluster(why: &str) -> PlanningOutcome<RedisStep> {
    waiting(
        why,
        "get a master running in every shard (check `kubectl describe pod`), then run the upgrade again",
    )
}
