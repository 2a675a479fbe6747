//! Every operation in the engine's harness: killed, repeated, lied to and overtaken at each step.

#![allow(
    clippy::unwrap_used,
    clippy::panic,
    clippy::print_stdout,
    reason = "helpers of tests are tests"
)]

mod faults;
mod formation;
mod passwords;
mod recorded;
mod replicas;
mod restarts;
mod settings;
mod sites;
mod slots;

use std::collections::BTreeMap;
use std::sync::{Arc, Mutex};

use midships_engine::harness::{CaseCounts, Scenario, exercise_sampled};
use midships_engine::report::Outcome;
use midships_engine::runner;
use midships_engine::simulation::{SharedState, SimulatedWorld, locked};
use midships_engine::step::{Operation, Phase};
use midships_operations_redis::release;
use midships_operations_redis::simulation::{SimulatedCluster, desired};
use midships_operations_redis::steps::RedisStep;
use midships_operations_redis::{DesiredRelease, ExternalAccess};

#[global_allocator]
static ALLOCATOR: mimalloc::MiMalloc = mimalloc::MiMalloc;

/// Two of the servers.
const FIRST: &str = "shop-redis-cluster-shard-0-0";
const SECOND: &str = "shop-redis-cluster-shard-1-0";

/// Steps that only wait.
const WAITING: [&str; 1] = ["cluster_serving"];

/// Tries an operation whose plan has these steps, of which none is undone.
fn try_out<O>(name: &str, start: SimulatedCluster, operation: &O, steps: &[&str]) -> CaseCounts
where
    O: Operation<Step = RedisStep> + Sync,
{
    exercised(name, start, operation, steps, steps)
}

/// The same where the slots that were moved are moved back.
fn try_out_undoing<O>(
    name: &str,
    start: SimulatedCluster,
    operation: &O,
    steps: &[&str],
) -> CaseCounts
where
    O: Operation<Step = RedisStep> + Sync,
{
    let others: Vec<&str> = steps
        .iter()
        .copied()
        .filter(|step| *step != "slots_placed")
        .collect();
    exercised(name, start, operation, steps, &others)
}

fn exercised<O>(
    name: &str,
    start: SimulatedCluster,
    operation: &O,
    steps: &[&str],
    forward: &[&str],
) -> CaseCounts
where
    O: Operation<Step = RedisStep> + Sync,
{
    let waiting: Vec<&str> = steps
        .iter()
        .copied()
        .filter(|step| WAITING.contains(step))
        .collect();
    exercised_waiting(name, start, operation, &waiting, forward)
}

fn exercised_waiting<O>(
    name: &str,
    start: SimulatedCluster,
    operation: &O,
    waiting: &[&str],
    forward: &[&str],
) -> CaseCounts
where
    O: Operation<Step = RedisStep> + Sync,
{
    let counts = exercise_sampled(Scenario {
        name,
        start,
        operation,
        cannot_act: waiting,
        cannot_undo: forward,
        schedules: 40,
        only: None,
    });
    match counts {
        Ok(counts) => {
            println!("{counts}");
            counts
        }
        Err(failure) => panic!("{failure}"),
    }
}

/// A cluster in which somebody was killed who moved slots.
fn left_open() -> SimulatedCluster {
    let slots = "0-1499".parse().unwrap();
    SimulatedCluster::standing(&desired(3, 0)).with_open(FIRST, SECOND, &slots)
}

/// Runs all operations of a phase for shards without replicas; returns what became of them, and what was told.
fn run_phase(
    ground: &Arc<Mutex<SharedState<SimulatedCluster>>>,
    shards: u32,
    phase: Phase,
) -> (Outcome, Vec<String>) {
    run_operations(ground, &desired(shards, 0), phase)
}

/// The same for what is desired.
fn run_operations(
    ground: &Arc<Mutex<SharedState<SimulatedCluster>>>,
    wanted: &DesiredRelease,
    phase: Phase,
) -> (Outcome, Vec<String>) {
    let mut world = SimulatedWorld::new(ground, "only");
    let operations = release::operations(wanted, phase);
    let operations: Vec<_> = operations.iter().map(AsRef::as_ref).collect();
    let surveys = release::surveys(phase);
    let outcome = runner::run_all(&mut world, &operations, surveys, "only").unwrap();
    let told = world.reports.iter().map(ToString::to_string).collect();
    (outcome, told)
}

/// The same on a cluster that is given; returns that, too.
fn run_release(
    start: SimulatedCluster,
    shards: u32,
    phase: Phase,
) -> (Outcome, Vec<String>, SimulatedCluster) {
    run_desired(start, &desired(shards, 0), phase)
}

fn run_desired(
    start: SimulatedCluster,
    wanted: &DesiredRelease,
    phase: Phase,
) -> (Outcome, Vec<String>, SimulatedCluster) {
    let ground = Arc::new(Mutex::new(SharedState::new(start)));
    let (outcome, told) = run_operations(&ground, wanted, phase);
    let ground = locked(&ground);
    assert_eq!(ground.violation, None);
    (outcome, told, ground.simulation.clone())
}

/// What one operation makes of a cluster, so that no other one mends what it leaves.
fn run_alone(
    start: SimulatedCluster,
    operation: &impl Operation<Step = RedisStep>,
) -> (Outcome, SimulatedCluster) {
    let ground = Arc::new(Mutex::new(SharedState::new(start)));
    let mut world = SimulatedWorld::new(&ground, "only");
    let outcome = runner::run(&mut world, operation, "only").unwrap();
    let cluster = locked(&ground).simulation.clone();
    (outcome, cluster)
}

/// A server of a set that Sentinels watch.
fn of_set(number: u32) -> String {
    format!("shop-redis-sentinel-server-{number}")
}

/// Servers of two of the shards: the last ones.
const LAST: &str = "shop-redis-cluster-shard-0-2";
const LAST_OF_SECOND: &str = "shop-redis-cluster-shard-1-2";

/// A cluster whose servers have ports of nodes from these on.
fn at_nodes(first: u16) -> DesiredRelease {
    let mut wanted = desired(2, 1);
    wanted.outside = ExternalAccess::NodePorts(BTreeMap::from([
        ("cluster-announce-bus-port", first + 800),
        ("cluster-announce-port", first),
    ]));
    wanted
}
