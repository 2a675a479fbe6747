//! `spread_masters`: no zone, or no node, has half of a cluster's masters. The scheduler places pods, but failovers and restarts decide their roles.

use midships_engine::step::{PlanningOutcome, Verdict};

use crate::planner::{PlanInput, Planner};
use crate::query::Observation;
use crate::steps::master_zones::FailureDomain;
use crate::steps::{RedisStep, master_zones};
use crate::survey::{OperationTrigger, absent, nothing};
use crate::vocabulary::Query;

pub(crate) const SPREAD_MASTERS: Planner = Planner {
    name: "spread_masters",
    waits_for_servers: true,
    observe,
    plan,
};

fn domain(job: &PlanInput) -> FailureDomain {
    if job.desired.requirements.zones.enabled {
        FailureDomain::Zone
    } else {
        FailureDomain::Node
    }
}

fn observe(job: &PlanInput, seen: &Observation) -> Vec<Query> {
    seen.unasked(master_zones::queries(
        domain(job),
        &job.desired.full_name,
        &job.desired.shards,
    ))
}

fn plan(job: &PlanInput, seen: &Observation) -> PlanningOutcome<RedisStep> {
    let (cluster, shards) = (job.desired.full_name.clone(), job.desired.shards.clone());
    let domain = domain(job);
    match master_zones::assess(domain, &cluster, &shards, seen) {
        Verdict::Done => nothing("no switchover spreads the masters further"),
        Verdict::Act { .. } => PlanningOutcome::Steps(vec![RedisStep::MastersSpread {
            domain,
            cluster,
            shards,
        }]),
        Verdict::Wait { why, .. }
            if job.run == OperationTrigger::Scheduled || domain == FailureDomain::Node =>
        {
            nothing(&why)
        }
        Verdict::Wait { why, .. } => absent(&why),
        Verdict::Fail(problem) => PlanningOutcome::Refused(problem),
    }
}
