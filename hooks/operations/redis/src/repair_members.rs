//! `repair_members`: servers that lost their volume rejoin the cluster, and node IDs without a pod are forgotten.

use midships_engine::step::{Planning, Verdict};

use crate::planner::{Job, Planner};
use crate::query::Observation;
use crate::steps::{RedisStep, membership};
use crate::survey::{Run, absent, nothing};
use crate::view::{View, ask_nodes, told};
use crate::vocabulary::Query;

pub(crate) const REPAIR_MEMBERS: Planner = Planner {
    name: "repair_members",
    waits_for_servers: true,
    observe,
    plan,
};

fn observe(job: &Job, seen: &Observation) -> Vec<Query> {
    let shards = &job.desired.shards;
    seen.unasked(ask_nodes(shards).chain(membership::queries(shards, View::new(seen))))
}

fn plan(job: &Job, seen: &Observation) -> Planning<RedisStep> {
    let (view, shards) = (View::new(seen), &job.desired.shards);
    let is_upgrade = job.run == Run::After;
    // The rest of an upgrade needs every server. A scheduled run repairs the shards that it can.
    if is_upgrade && let Err(silent) = view.landscape(shards) {
        return absent(&format!("servers are not responding: {}", told(&silent)));
    }
    let discards_lost_slots = is_upgrade && job.desired.requirements.discards_lost_slots;
    match membership::assess(shards, discards_lost_slots, view) {
        Verdict::Done => nothing("no server needs to rejoin the cluster"),
        Verdict::Fail(problem) => Planning::Refused(problem),
        Verdict::Act { .. } | Verdict::Wait { .. } => {
            Planning::Steps(vec![RedisStep::MembersRepaired {
                shards: shards.clone(),
                discards_lost_slots,
            }])
        }
    }
}
