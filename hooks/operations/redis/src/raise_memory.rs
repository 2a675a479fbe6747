//! `raise_memory`: applies a higher `maxmemory` early in the upgrade, if a slot migration has
//! stopped because its target master is full.
//!
//! Open slots must be closed before any pod restarts, so the new value is capped by the memory limit that the pods still have.

use std::collections::BTreeMap;

use midships_engine::step::PlanningOutcome;
use midships_model::fields::ByteQuantity;
use midships_model::view::ReleaseValues;

use crate::desired::{Server, Shard};
use crate::fitting::{self, MEBIBYTE};
use crate::planner::{PlanInput, Planner};
use crate::query::Observation;
use crate::spelling;
use crate::steps::RedisStep;
use crate::survey::nothing;
use crate::view::{ObservationReader, ask_config_map, ask_memory, ask_nodes, ask_stateful_sets};
use crate::vocabulary::Query;

const MAXMEMORY: &str = "maxmemory";
/// The upper bound for the raised `maxmemory`, as a percentage of the memory limit that the pods
/// have until they restart.
const HIGHEST_PERCENT: u64 = 85;

pub(crate) const RAISE_MEMORY: Planner = Planner {
    name: "raise_memory",
    waits_for_servers: false,
    observe,
    plan,
};

fn observe(job: &PlanInput, seen: &Observation) -> Vec<Query> {
    let view = ObservationReader::new(seen);
    let mut queries = vec![
        ask_stateful_sets(&job.desired.full_name),
        ask_config_map(&job.desired.after_config_map()),
    ];
    queries.extend(ask_nodes(&standing(job, view)));
    queries.extend(importing(job, view).iter().map(ask_memory));
    seen.unasked(queries)
}

fn plan(job: &PlanInput, seen: &Observation) -> PlanningOutcome<RedisStep> {
    let view = ObservationReader::new(seen);
    let bytes = bytes(job, view).unwrap_or(0);
    let mut servers = importing(job, view);
    servers.retain(|server| {
        view.memory(server)
            .is_ok_and(|memory| (1..bytes).contains(&fitting::number(memory, MAXMEMORY)))
    });
    if servers.is_empty() {
        return nothing("no open slot is waiting for a higher maxmemory");
    }
    PlanningOutcome::Steps(vec![RedisStep::ServersConfigured {
        servers,
        settings: BTreeMap::from([(MAXMEMORY.to_owned(), bytes.to_string())]),
    }])
}

fn standing(job: &PlanInput, view: ObservationReader<'_>) -> Vec<Shard> {
    job.desired.standing(
        view.stateful_sets(&job.desired.full_name)
            .unwrap_or_default(),
    )
}

/// The servers that import slots.
fn importing(job: &PlanInput, view: ObservationReader<'_>) -> Vec<Server> {
    let servers = standing(job, view)
        .into_iter()
        .flat_map(|shard| shard.servers);
    servers
        .filter(|server| {
            view.nodes(server)
                .is_ok_and(|nodes| !nodes.myself.expected().is_empty())
        })
        .collect()
}

fn bytes(job: &PlanInput, view: ObservationReader<'_>) -> Option<u64> {
    let wanted = u64::try_from(spelling::bytes(job.desired.settings.get(MAXMEMORY)?)?).ok()?;
    let applied = view.applied(&job.desired.after_config_map());
    let limits = ReleaseValues::of(&applied).server().resources().limits();
    let limit = ByteQuantity(limits.memory().to_owned()).mebibytes()?;
    Some(wanted.min(limit.saturating_mul(MEBIBYTE) / 100 * HIGHEST_PERCENT))
}
