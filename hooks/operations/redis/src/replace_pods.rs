//! `replace_pods`: Pending and crash-looping pods on an outdated template are replaced before anything waits for them.

use midships_engine::step::{PlanningOutcome, Verdict};

use crate::planner::{PlanInput, Planner};
use crate::query::Observation;
use crate::steps::RedisStep;
use crate::steps::condition::{PendingReason, StepBehavior};
use crate::steps::dead_pods::ReleasePods;
use crate::survey::{OperationTrigger, absent, nothing};
use crate::vocabulary::Query;

pub(crate) const REPLACE_PODS: Planner = Planner {
    name: "replace_pods",
    waits_for_servers: false,
    observe,
    plan,
};

fn observe(job: &PlanInput, seen: &Observation) -> Vec<Query> {
    seen.unasked(fleet(job).queries(seen))
}

fn plan(job: &PlanInput, seen: &Observation) -> PlanningOutcome<RedisStep> {
    let fleet = fleet(job);
    match fleet.assess(seen) {
        Ok(Verdict::Done) => nothing("no unhealthy pods on an outdated revision"),
        Ok(_) => PlanningOutcome::Steps(vec![RedisStep::PodsReplaced { fleet }]),
        Err(PendingReason(why)) => absent(&why),
    }
}

fn fleet(job: &PlanInput) -> ReleasePods {
    ReleasePods::of(&job.desired, job.run == OperationTrigger::Scheduled)
}
