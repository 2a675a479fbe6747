//! Slot migration and repair.

use std::collections::BTreeSet;
use std::sync::{Arc, Mutex};

use midships_engine::report::Outcome;
use midships_engine::runner;
use midships_engine::simulation::{PermanentFault, SharedState, SimulatedWorld, locked};
use midships_engine::step::{Direction, Phase};
use midships_operations_redis::flushing::SETTING;
use midships_operations_redis::place_slots::{MigrateSlotsOperation, MigrationPurpose};
use midships_operations_redis::repair_slots::RepairSlots;
use midships_operations_redis::simulation::{SimulatedCluster, desired};

use crate::{
    FIRST, SECOND, left_open, run_alone, run_phase, run_release, try_out, try_out_undoing,
};

#[test]
fn slots_move_to_shards_that_are_new() {
    let before = desired(2, 0);
    let after = desired(3, 0);
    let joined = SimulatedCluster::standing(&after).with_owners(&before);
    let operation =
        MigrateSlotsOperation::new(after, MigrationPurpose::RebalanceSlots, Phase::After);
    for (name, start) in [
        ("rebalance", joined.clone()),
        ("rebalance-cut", joined.with_cuts(1)),
    ] {
        let counts = try_out(name, start, &operation, &["slots_placed"]);
        assert_eq!(counts.steps, ["slots_placed"]);
    }
}

#[test]
fn slots_leave_shards_that_go() {
    let before = desired(3, 1);
    let after = desired(2, 1);
    let standing = SimulatedCluster::standing(&before);
    let operation = MigrateSlotsOperation::new(after, MigrationPurpose::DrainShards, Phase::Before);
    for (name, start) in [
        ("drain", standing.clone()),
        ("drain-cut", standing.with_cuts(1)),
    ] {
        let steps = ["slots_placed", "shards_emptied", "nodes_forgotten"];
        let counts = try_out_undoing(name, start, &operation, &steps);
        assert_eq!(counts.steps, steps);
    }
}

#[test]
fn masters_that_can_move_slots_by_themselves_do() {
    let (before, after) = (desired(2, 0), desired(3, 0));
    let joined = SimulatedCluster::standing(&after).with_owners(&before);
    let third = "shop-redis-cluster-shard-2-0";
    let slots = "0-99".parse().unwrap();
    let operation =
        MigrateSlotsOperation::new(after, MigrationPurpose::RebalanceSlots, Phase::After);
    let migrating = joined.with_slot_migrations(0);
    for (name, start) in [
        ("rebalance-atomic", migrating.clone()),
        (
            "rebalance-atomic-failing",
            migrating.clone().with_slot_migrations(2),
        ),
        (
            "rebalance-atomic-open",
            migrating.with_open(FIRST, third, &slots),
        ),
    ] {
        let counts = try_out(name, start, &operation, &["slots_placed"]);
        assert_eq!(counts.steps, ["slots_placed"]);
    }
    let operation =
        MigrateSlotsOperation::new(desired(2, 1), MigrationPurpose::DrainShards, Phase::Before);
    let start = SimulatedCluster::standing(&desired(3, 1)).with_slot_migrations(0);
    let steps = ["slots_placed", "shards_emptied", "nodes_forgotten"];
    let counts = try_out_undoing("drain-atomic", start, &operation, &steps);
    assert_eq!(counts.steps, steps);
}

#[test]
fn slots_that_a_master_moves_by_itself_are_not_moved_by_others() {
    let slots = "0-99".parse().unwrap();
    let start = SimulatedCluster::standing(&desired(3, 0))
        .with_slot_migrations(0)
        .with_migrating(FIRST, SECOND, &slots);
    let begun = start.migrated();
    let ground = Arc::new(Mutex::new(SharedState::new(start)));
    let mut world = SimulatedWorld::new(&ground, "only");
    let operation = RepairSlots::new(desired(3, 0), Phase::After);
    let outcome = runner::run(&mut world, &operation, "only").unwrap();
    assert!(matches!(outcome, Outcome::Done { .. }), "{outcome}");
    let cluster = locked(&ground).simulation.clone();
    assert_eq!((cluster.open(), cluster.migrated()), (0, begun));
    assert_eq!(cluster.slots_of(SECOND).and(&slots), slots);
}

/// A cluster that has got a third shard, whose masters move slots by themselves.
fn migrating(failing: u32) -> SimulatedCluster {
    let joined = SimulatedCluster::standing(&desired(3, 0)).with_owners(&desired(2, 0));
    joined.with_slot_migrations(failing)
}

#[test]
fn a_slot_migration_that_was_begun_is_not_begun_again() {
    let (outcome, told, cluster) = run_release(migrating(0), 3, Phase::After);
    assert_eq!(outcome, Outcome::Done { changed: true }, "{told:#?}");
    assert_eq!(cluster.migrated(), 2, "{told:#?}");
    let third = "shop-redis-cluster-shard-2-0";
    assert_eq!(cluster.slots_of(third).len(), 5_461);
}

#[test]
fn slots_are_even_wherever_others_have_begun_to_move_some() {
    let slots = "0-99".parse().unwrap();
    let start = migrating(0).with_migrating(FIRST, SECOND, &slots);
    let (outcome, told, cluster) = run_release(start, 3, Phase::After);
    assert_eq!(outcome, Outcome::Done { changed: true }, "{told:#?}");
    for pod in [FIRST, SECOND, "shop-redis-cluster-shard-2-0"] {
        assert!(cluster.slots_of(pod).len().abs_diff(5_461) <= 1, "{pod}");
    }
}

#[test]
fn slots_move_key_by_key_unless_every_server_can_move_them() {
    let start = migrating(0).with_former_version(SECOND);
    let (outcome, told, cluster) = run_release(start, 3, Phase::After);
    assert_eq!(outcome, Outcome::Done { changed: true }, "{told:#?}");
    assert_eq!(cluster.migrated(), 0, "{told:#?}");
}

#[test]
fn a_slot_migration_that_fails_is_told_in_the_words_of_the_server() {
    let (outcome, told, cluster) = run_release(migrating(u32::MAX), 3, Phase::After);
    let Outcome::Stuck(problem) = outcome else {
        panic!("{outcome:?}");
    };
    assert!(problem.why.contains("Ran out of memory"), "{problem:?}");
    assert!(cluster.migrated() <= 10, "{told:#?}");
    // Whoever runs the upgrade again has made room.
    let (outcome, told, _) = run_release(cluster.with_slot_migrations(0), 3, Phase::After);
    assert_eq!(outcome, Outcome::Done { changed: true }, "{told:#?}");
}

#[test]
fn shards_leave_only_if_their_keys_fit_into_the_others() {
    let (before, after) = (desired(3, 0), desired(2, 0));
    let slot = 12_000.try_into().unwrap();
    let full = SimulatedCluster::standing(&before)
        .with_keys("shop-redis-cluster-shard-2-0", slot, 100)
        .with_setting("maxmemory", "40000");
    let (outcome, _, cluster) = run_release(full.clone(), 2, Phase::Before);
    let Outcome::Refused(problem) = outcome else {
        panic!("{outcome:?}");
    };
    assert!(problem.why.contains("shards.count"), "{problem:?}");
    let leaving = "shop-redis-cluster-shard-2-0";
    assert_eq!(cluster.slots_of(leaving), full.slots_of(leaving));
    for (name, value) in [("maxmemory", "120000"), ("maxmemory-policy", "allkeys-lru")] {
        let operation =
            MigrateSlotsOperation::new(after.clone(), MigrationPurpose::DrainShards, Phase::Before);
        let ground = Arc::new(Mutex::new(SharedState::new(
            full.clone().with_setting(name, value),
        )));
        let mut world = SimulatedWorld::new(&ground, "only");
        let outcome = runner::run(&mut world, &operation, "only").unwrap();
        assert_eq!(outcome, Outcome::Done { changed: true }, "{name} {value}");
    }
}

#[test]
fn slots_left_open_arrive() {
    let operation = RepairSlots::new(desired(3, 0), Phase::After);
    for (name, start) in [
        ("open", left_open()),
        ("open-cut", left_open().with_cuts(1)),
        ("source-oblivious", left_open().with_oblivious(FIRST)),
        ("target-oblivious", left_open().with_oblivious(SECOND)),
        (
            "both-oblivious",
            left_open().with_oblivious(FIRST).with_oblivious(SECOND),
        ),
    ] {
        let counts = try_out(name, start, &operation, &["slots_repaired"]);
        assert_eq!(counts.steps, ["slots_repaired"]);
    }
}

#[test]
fn slots_left_open_by_a_master_that_was_replaced_arrive() {
    let wanted = desired(3, 1);
    let slots = "0-1499".parse().unwrap();
    let start = SimulatedCluster::standing(&wanted)
        .with_open(FIRST, SECOND, &slots)
        .with_successor("shop-redis-cluster-shard-0-1");
    let operation = RepairSlots::new(wanted, Phase::After);
    let counts = try_out("source-replaced", start, &operation, &["slots_repaired"]);
    assert_eq!(counts.steps, ["slots_repaired"]);
}

#[test]
fn slots_on_their_way_from_an_oblivious_source_move_on() {
    let (before, after) = (desired(2, 0), desired(3, 0));
    let slots = "0-1499".parse().unwrap();
    let start = SimulatedCluster::standing(&after)
        .with_owners(&before)
        .with_open(FIRST, SECOND, &slots)
        .with_oblivious(FIRST);
    let operation =
        MigrateSlotsOperation::new(after, MigrationPurpose::RebalanceSlots, Phase::After);
    let counts = try_out("rebalance-oblivious", start, &operation, &["slots_placed"]);
    assert_eq!(counts.steps, ["slots_placed"]);
}

/// When the servers of a release flush their files now.
fn flushes_of(cluster: &SimulatedCluster) -> BTreeSet<&str> {
    let shards = cluster.desired().shards.iter();
    let servers = shards.flat_map(|shard| &shard.servers);
    servers
        .map(|one| cluster.setting_of(&one.pod, SETTING).unwrap())
        .collect()
}

#[test]
fn masters_write_before_they_acknowledge_as_long_as_slots_move() {
    for (replicas, usual, moving) in [
        (1, "everysec", "always"),
        (0, "everysec", "always"),
        (1, "always", "always"),
        (0, "no", "no"),
    ] {
        let of = |shards| {
            let mut wanted = desired(shards, replicas);
            wanted.settings.insert(SETTING.to_owned(), usual.to_owned());
            wanted
        };
        let standing = SimulatedCluster::standing(&of(3));
        let joined = standing.clone().with_owners(&of(2));
        let open = standing
            .clone()
            .with_open(FIRST, SECOND, &"0-99".parse().unwrap());
        let rebalance =
            MigrateSlotsOperation::new(of(3), MigrationPurpose::RebalanceSlots, Phase::After);
        let drain = MigrateSlotsOperation::new(of(2), MigrationPurpose::DrainShards, Phase::Before);
        for (outcome, cluster) in [
            run_alone(joined.clone(), &rebalance),
            run_alone(joined.with_slot_migrations(0), &rebalance),
            run_alone(standing, &drain),
            run_alone(open, &RepairSlots::new(of(3), Phase::After)),
        ] {
            assert_eq!(outcome, Outcome::Done { changed: true });
            assert_eq!(cluster.flushes(), [moving], "{replicas} {usual}");
            assert_eq!(flushes_of(&cluster), [usual].into(), "{replicas}");
        }
    }
}

#[test]
fn masters_flush_as_before_when_slots_cannot_move() {
    let operation = MigrateSlotsOperation::new(
        desired(3, 0),
        MigrationPurpose::RebalanceSlots,
        Phase::After,
    );
    let (outcome, cluster) = run_alone(migrating(u32::MAX), &operation);
    assert!(!matches!(outcome, Outcome::Done { .. }), "{outcome}");
    assert!(cluster.migrated() > 0);
    assert_eq!(flushes_of(&cluster), ["everysec"].into());
}

#[test]
fn keys_that_clients_are_not_sent_to_are_served_again() {
    let start = left_open().with_oblivious(FIRST).with_oblivious(SECOND);
    assert_eq!(start.hidden(), 2);
    let (outcome, _, cluster) = run_release(start, 3, Phase::After);
    assert_eq!(outcome, Outcome::Done { changed: true });
    assert_eq!(cluster.hidden(), 0);
    // Clients have written one of the two anew meanwhile.
    assert_eq!(cluster.kept(), 1);
}

#[test]
fn of_a_key_with_two_contents_both_are_kept() {
    let start = left_open().with_oblivious(FIRST).with_other_copies(FIRST);
    let (outcome, _, cluster) = run_release(start.clone(), 3, Phase::After);
    assert_eq!(outcome, Outcome::Done { changed: true });
    assert_eq!(cluster.kept(), 2);
    let slot = 0.try_into().unwrap();
    let served = start.keys_of(FIRST, slot);
    assert_eq!(cluster.keys_of(SECOND, slot).get(&0), served.get(&0));
}

#[test]
fn masters_that_are_lost_in_the_middle_are_replaced_without_a_wait_for_them() {
    let (before, after) = (desired(2, 1), desired(3, 1));
    let start = SimulatedCluster::standing(&after)
        .with_owners(&before)
        .with_cuts(1)
        .with_losses();
    let operation =
        MigrateSlotsOperation::new(after, MigrationPurpose::RebalanceSlots, Phase::After);
    let ground = Arc::new(Mutex::new(SharedState::new(start)));
    let mut world = SimulatedWorld::new(&ground, "only");
    let outcome = runner::run(&mut world, &operation, "only").unwrap();
    let told: Vec<String> = world.reports.iter().map(ToString::to_string).collect();
    assert_eq!(outcome, Outcome::Done { changed: true }, "{told:#?}");
    let ground = locked(&ground);
    assert_eq!(ground.violation, None);
    assert_eq!(ground.simulation.open(), 0);
    assert_eq!(ground.simulation.hidden(), 0);
}

#[test]
fn shards_leave_after_what_was_left_open_has_arrived() {
    let start = left_open().with_oblivious(SECOND);
    let (outcome, told, cluster) = run_release(start, 2, Phase::Before);
    assert_eq!(outcome, Outcome::Done { changed: true }, "{told:#?}");
    assert_eq!(cluster.hidden(), 0);
}

#[test]
fn a_server_that_stays_gives_up_a_master_that_leaves() {
    let start = SimulatedCluster::standing(&desired(3, 1)).with_copying(
        "shop-redis-cluster-shard-0-1",
        "shop-redis-cluster-shard-2-0",
    );
    let operation =
        MigrateSlotsOperation::new(desired(2, 1), MigrationPurpose::DrainShards, Phase::Before);
    let steps = ["slots_placed", "shards_emptied", "nodes_forgotten"];
    let counts = try_out_undoing("drain-copying", start, &operation, &steps);
    assert_eq!(counts.steps, steps);
}

#[test]
fn a_plan_that_is_open_is_carried_on_in_the_other_phase() {
    let (before, after) = (desired(2, 0), desired(3, 0));
    let start = SimulatedCluster::standing(&after).with_owners(&before);
    let ground = Arc::new(Mutex::new(SharedState::new(start)));
    let obstacle = ((Direction::Doing, 0), PermanentFault::Declined { after: 1 });
    locked(&ground).obstacles.push(obstacle);
    let (outcome, _) = run_phase(&ground, 3, Phase::After);
    assert!(matches!(outcome, Outcome::Stuck(_)));
    locked(&ground).obstacles.clear();
    // Back to two shards: what was begun goes on or back first, and then the third one is emptied.
    let (outcome, _) = run_phase(&ground, 2, Phase::Before);
    assert_eq!(outcome, Outcome::Done { changed: true });
    let cluster = locked(&ground).simulation.clone();
    assert!(cluster.slots_of("shop-redis-cluster-shard-2-0").is_empty());
}

#[test]
fn goes_that_fail_in_a_row_are_given_up() {
    let (before, after) = (desired(2, 0), desired(3, 0));
    let start = SimulatedCluster::standing(&after).with_owners(&before);
    let ground = Arc::new(Mutex::new(SharedState::new(start)));
    let obstacle = ((Direction::Doing, 0), PermanentFault::Declined { after: 1 });
    locked(&ground).obstacles.push(obstacle);
    let mut world = SimulatedWorld::new(&ground, "only");
    let operation =
        MigrateSlotsOperation::new(after, MigrationPurpose::RebalanceSlots, Phase::After);
    let outcome = runner::run(&mut world, &operation, "only").unwrap();
    let Outcome::Stuck(problem) = outcome else {
        panic!("{outcome:?}");
    };
    assert!(
        problem.why.contains("5 failed attempts in a row"),
        "{problem:?}"
    );
}
