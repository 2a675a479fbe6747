//! Removing replicas.

use midships_engine::report::Outcome;
use midships_engine::step::Phase;
use midships_operations_redis::change_replicas::ChangeReplicas;
use midships_operations_redis::simulation::{SimulatedCluster, desired, watched, watched_waiting};

use crate::{
    FIRST, LAST, LAST_OF_SECOND, SECOND, exercised, exercised_waiting, of_set, run_desired,
};

#[test]
fn the_master_of_a_set_stays_when_servers_leave() {
    let (before, wanted) = (watched_waiting(4, 3), watched_waiting(2, 1));
    let standing = SimulatedCluster::standing(&before);
    for (name, start, stays) in [
        ("leave-watched", standing.clone(), true),
        (
            "leave-watched-last",
            standing.clone().with_successor(&of_set(4)),
            false,
        ),
        (
            "leave-watched-late",
            standing
                .clone()
                .with_successor(&of_set(4))
                .with_late_copy(&of_set(1), 30_000),
            false,
        ),
    ] {
        let operation = ChangeReplicas::new(wanted.clone(), Phase::Before);
        let steps = ["watched_master_stays"];
        let counts = exercised(name, start.clone(), &operation, &steps, &steps);
        assert_eq!(counts.steps, steps);
        let former = start.masters().concat();
        let (outcome, told, set) = run_desired(start, &wanted, Phase::Before);
        assert_eq!(outcome, Outcome::Done { changed: true }, "{told:#?}");
        let staying = [0, 1, 2].map(of_set);
        let master = set.masters().concat();
        assert!(staying.contains(&master), "{master}");
        assert_eq!(master == former, stays, "{former} to {master}");
        assert_eq!(
            set.setting_of(&of_set(0), "min-replicas-to-write"),
            Some("1")
        );
    }
}

#[test]
fn a_server_that_does_not_answer_may_leave() {
    let start = SimulatedCluster::standing(&watched(2)).with_late(&of_set(2), 10_000_000);
    let (outcome, told, set) = run_desired(start, &watched(1), Phase::Before);
    assert!(matches!(outcome, Outcome::Done { .. }), "{told:#?}");
    assert_eq!(set.masters(), [of_set(0)]);
}

#[test]
fn replicas_leave() {
    let wanted = desired(2, 1);
    let standing = SimulatedCluster::standing(&desired(2, 2));
    let succeeded = standing.clone().with_successor(LAST);
    let late = succeeded
        .clone()
        .with_late_copy("shop-redis-cluster-shard-0-0", 30_000);
    let steps = ["masters_stay", "nodes_forgotten"];
    for (name, start, waiting) in [
        ("fewer-replicas", standing, true),
        ("fewer-replicas-master", succeeded, false),
        ("fewer-replicas-late", late, false),
    ] {
        let operation = ChangeReplicas::new(wanted.clone(), Phase::Before);
        let waiting = if waiting { &steps[..1] } else { &[] };
        let counts = exercised_waiting(name, start, &operation, waiting, &steps);
        assert_eq!(counts.steps, steps);
    }
}

#[test]
fn all_replicas_leave_whoever_is_the_master() {
    let start = SimulatedCluster::standing(&desired(3, 2))
        .with_successor(LAST)
        .with_successor(LAST_OF_SECOND);
    let (outcome, told, cluster) = run_desired(start, &desired(3, 0), Phase::Before);
    assert_eq!(outcome, Outcome::Done { changed: true }, "{told:#?}");
    for (pod, slots) in [
        (FIRST, 5462),
        (SECOND, 5461),
        (LAST, 0),
        (LAST_OF_SECOND, 0),
    ] {
        assert_eq!(cluster.slots_of(pod).len(), slots, "{pod}");
    }
}

#[test]
fn none_leaves_as_long_as_who_stays_lacks_data() {
    let start = SimulatedCluster::standing(&desired(3, 1))
        .with_successor("shop-redis-cluster-shard-0-1")
        .with_late_copy(FIRST, 10_000_000);
    let (outcome, told, cluster) = run_desired(start, &desired(3, 0), Phase::Before);
    let (Outcome::Unwound(problem) | Outcome::Stuck(problem)) = outcome else {
        panic!("{outcome:?} {told:#?}");
    };
    assert!(
        problem.why.contains("is not connected to its master"),
        "{problem:?}"
    );
    let kept = cluster.slots_of("shop-redis-cluster-shard-0-1");
    assert_eq!(kept.len(), 5462);
}
