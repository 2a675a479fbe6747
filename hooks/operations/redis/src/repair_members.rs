//! `repair_members`: servers that lost their volume rejoin the cluster, and node IDs without a pod are forgotten.

use midships_engine::step::{PlanningOutcome, Verdict};

use crate::planner::{PlanInput, Planner};
use crate::query::Observation;
use crate::steps::{RedisStep, membership};
use crate::survey::{OperationTrigger, absent, nothing};
use crate::view::{ObservationReader, ask_nodes, describe_failures};
use crate::vocabulary::Query;

pub(crate) const REPAIR_MEMBERS: Planner = Planner {
    name: "repair_members",
    waits_for_servers: true,
    observe,
    plan,
};

fn observe(job: &PlanInput, seen: &Observation) -> Vec<Query> {
    let shards = &job.desired.shards;
    seen.unasked(ask_nodes(shards).chain(membership::queries(shards, ObservationReader::new(seen))))
}

fn plan(job: &PlanInput, seen: &Observation) -> PlanningOutcome<RedisStep> {
    let (view, shards) = (ObservationReader::new(seen), &job.desired.shards);
    let is_upgrade = job.run == OperationTrigger::After;
    // In an upgrade, wait until every server responds, because the later operations need them all.
    // A scheduled run does not wait, and repairs the shards that it can.
    if is_upgrade && let Err(silent) = view.landscape(shards) {
        return absent(&format!(
            "servers are not responding: {}",
            describe_failures(&silent)
        ));
    }
    let discards_lost_slots = is_upgrade && job.desired.requirements.discards_lost_slots;
    match membership::assess(shards, discards_lost_slots, view) {
        Verdict::Done => nothing("no server needs to rejoin the cluster"),
        Verdict::Fail(problem) => PlanningOutcome::Refused(problem),
        Verdict::Act { .. } | Verdict::Wait { .. } => {
            PlanningOutcome::Steps(vec![RedisStep::MembersRepaired {
                shards: shards.clone(),
                discards_lost_slots,
            }])
        }
    }
}
