//! Creating a cluster, and joining new servers to it.

use std::sync::{Arc, Mutex};

use midships_client_redis::Request;
use midships_engine::report::Outcome;
use midships_engine::runner;
use midships_engine::simulation::{SharedState, SimulatedWorld, locked};
use midships_engine::step::{Direction, Memory, Phase, Responses, Step, Verdict};
use midships_operations_redis::create_cluster::CreateCluster;
use midships_operations_redis::simulation::{SimulatedCluster, desired};
use midships_operations_redis::steps::RedisStep;
use midships_operations_redis::{Answer, Query};

use crate::{run_operations, try_out};

#[test]
fn a_cluster_is_made() {
    let wanted = desired(2, 1);
    let start = SimulatedCluster::fresh(&wanted);
    let steps = [
        "slots_assigned",
        "nodes_met",
        "replicas_attached",
        "cluster_serving",
    ];
    let counts = try_out(
        "creation",
        start,
        &CreateCluster::new(wanted, Phase::After),
        &steps,
    );
    assert_eq!(counts.steps, steps);
}

#[test]
fn only_a_small_cluster_is_introduced_without_gossip() {
    let commands = |shards| {
        let wanted = desired(shards, 1);
        let ground = Arc::new(Mutex::new(SharedState::new(SimulatedCluster::fresh(
            &wanted,
        ))));
        let operation = CreateCluster::new(wanted, Phase::After);
        let outcome = runner::run(
            &mut SimulatedWorld::new(&ground, "only"),
            &operation,
            "only",
        )
        .unwrap();
        assert_eq!(outcome, Outcome::Done { changed: true });
        locked(&ground).performed
    };
    // Each shard gets an epoch, its slots and a replica. The other commands are `CLUSTER MEET`.
    assert_eq!(commands(3), 3 * 3 + 6 * 5 + 3 * 5);
    assert_eq!(commands(20), 20 * 3 + 39);
}

#[test]
fn shards_and_replicas_join() {
    let before = desired(2, 1);
    for (name, after) in [
        ("more-shards", desired(3, 1)),
        ("more-replicas", desired(2, 2)),
    ] {
        let start = SimulatedCluster::standing(&before).applied(&after);
        let steps = ["nodes_met", "replicas_attached", "cluster_serving"];
        let counts = try_out(
            name,
            start,
            &CreateCluster::new(after, Phase::After),
            &steps,
        );
        assert_eq!(counts.steps, steps);
    }
}

#[test]
fn operations_that_find_nothing_to_do_share_a_pause() {
    let wanted = desired(3, 1);
    for phase in [Phase::Before, Phase::After] {
        let ground = Arc::new(Mutex::new(SharedState::new(SimulatedCluster::standing(
            &wanted,
        ))));
        let begun = locked(&ground).clock;
        let (outcome, told) = run_operations(&ground, &wanted, phase);
        assert_eq!(outcome, Outcome::Done { changed: false }, "{told:#?}");
        let took = locked(&ground).clock - begun;
        assert!((1_000..2_000).contains(&took), "{took} ms");
    }
}

/// Runs the operation once; returns what became of it and what was told.
fn run(start: SimulatedCluster, shards: u32, replicas: u32) -> (Outcome, Vec<String>) {
    let ground = Arc::new(Mutex::new(SharedState::new(start)));
    let mut world = SimulatedWorld::new(&ground, "only");
    let operation = CreateCluster::new(desired(shards, replicas), Phase::After);
    let outcome = runner::run(&mut world, &operation, "only").unwrap();
    assert_eq!(locked(&ground).violation, None);
    let told = world.reports.iter().map(ToString::to_string).collect();
    (outcome, told)
}

#[test]
fn a_pod_that_comes_late_is_waited_for_and_named() {
    let wanted = desired(3, 1);
    let start = SimulatedCluster::fresh(&wanted).with_late("shop-redis-cluster-shard-1-0", 180_000);
    let (outcome, told) = run(start, 3, 1);
    assert_eq!(outcome, Outcome::Done { changed: true });
    assert!(
        told.iter()
            .any(|line| line.contains("pod shop-redis-cluster-shard-1-0: connection refused")),
        "{told:#?}"
    );
}

#[test]
fn what_stands_is_left_as_it_is() {
    let wanted = desired(3, 1);
    let (outcome, _) = run(SimulatedCluster::standing(&wanted), 3, 1);
    assert_eq!(outcome, Outcome::Done { changed: false });
}

#[test]
fn a_cluster_is_never_made_over_data() {
    let wanted = desired(3, 1);
    let slots = "0-99".parse().unwrap();
    let lost =
        SimulatedCluster::standing(&wanted).without_slots("shop-redis-cluster-shard-0-0", &slots);
    let filled = SimulatedCluster::fresh(&wanted).with_keys(
        "shop-redis-cluster-shard-2-1",
        0.try_into().unwrap(),
        7,
    );
    let id = "00000000000000000000000000000000000000ff".parse().unwrap();
    let foreign =
        SimulatedCluster::fresh(&wanted).with_stranger("shop-redis-cluster-shard-1-1", &id);
    for (start, expected) in [
        (lost, "slots 0-99 are unassigned"),
        (filled, "this server has 7 keys"),
        (
            foreign,
            "knows the node 00000000000000000000000000000000000000ff",
        ),
    ] {
        let before = format!("{start:?}");
        let (outcome, told) = run(start, 3, 1);
        assert!(
            matches!(outcome, Outcome::Refused(_)),
            "{outcome:?} {before}"
        );
        assert!(told.iter().any(|line| line.contains(expected)), "{told:#?}");
    }
}

#[test]
fn slots_that_two_masters_leave_to_each_other_are_named() {
    let shards = desired(2, 0).shards;
    let line = |number: usize, flags: &str, slots: &str| {
        let id = number.to_string().repeat(40);
        format!("{id} 10.0.0.{number}:6379@16379 {flags} - 0 0 {number} connected {slots}\n")
    };
    let views = [
        line(1, "myself,master", "0-99") + &line(2, "master", "100-16383"),
        line(2, "myself,master", "200-16383") + &line(1, "master", "0-199"),
    ];
    let mut seen = Responses::new(0, Memory::new());
    for (shard, view) in shards.iter().zip(views) {
        let query = Query::redis(&shard.servers[0].address, Request::Nodes);
        let nodes = midships_client_redis::Answer::Nodes(view.parse().unwrap());
        seen.answers.insert(query, Ok(Answer::Redis(nodes)));
    }
    let step = RedisStep::SlotsPlaced {
        shards,
        before: Vec::new(),
        after: Vec::new(),
        flushing: None,
    };
    let verdict = step.assess(Direction::Doing, &seen);
    let Verdict::Wait { why, .. } = verdict else {
        panic!("{verdict:?}");
    };
    assert!(
        why.contains("the slots 100-199 are claimed by no master"),
        "{why}"
    );
}
