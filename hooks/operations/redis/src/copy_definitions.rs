//! `copy_definitions`: new shards get the cluster's functions and ACL users before any slot, and new replicas get their master's users.

use midships_engine::step::{PlanningOutcome, Verdict};

use crate::planner::{PlanInput, Planner};
use crate::query::Observation;
use crate::steps::{RedisStep, definitions};
use crate::survey::{OperationTrigger, absent, nothing};
use crate::view::ObservationReader;
use crate::vocabulary::Query;

pub(crate) const COPY_DEFINITIONS: Planner = Planner {
    name: "copy_definitions",
    waits_for_servers: true,
    observe,
    plan,
};

fn observe(job: &PlanInput, seen: &Observation) -> Vec<Query> {
    seen.unasked(definitions::queries(
        &job.desired.shards,
        job.desired.is_cluster(),
        ObservationReader::new(seen),
    ))
}

fn plan(job: &PlanInput, seen: &Observation) -> PlanningOutcome<RedisStep> {
    let (view, is_cluster) = (ObservationReader::new(seen), job.desired.is_cluster());
    let mut shards = job.desired.shards.clone();
    // Skip servers that do not respond, except in an upgrade of a cluster. There, slots migrate
    // next, so every server must first have the functions and ACL users.
    if !is_cluster || job.run == OperationTrigger::Scheduled {
        for shard in &mut shards {
            shard
                .servers
                .retain(|server| view.nodes(server).is_ok() || view.replication(server).is_ok());
        }
    }
    match definitions::assess(&shards, is_cluster, view) {
        Verdict::Done => nothing("no server lacks ACL users or functions"),
        Verdict::Wait { why, .. } => absent(&why),
        Verdict::Act { .. } | Verdict::Fail(_) => {
            PlanningOutcome::Steps(vec![RedisStep::DefinitionsCopied { shards, is_cluster }])
        }
    }
}
