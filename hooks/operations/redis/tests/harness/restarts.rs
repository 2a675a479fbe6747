//! Rolling restarts.

use std::sync::{Arc, Mutex};

use midships_engine::report::Outcome;
use midships_engine::runner;
use midships_engine::simulation::{SharedState, SimulatedWorld};
use midships_engine::step::{Phase, Step};
use midships_operations_redis::restart_nodes::RestartNodes;
use midships_operations_redis::restart_servers::RestartServers;
use midships_operations_redis::simulation::{SimulatedCluster, desired, single, watched};

use crate::{exercised, of_set, run_desired};

#[test]
fn servers_take_a_new_template_one_at_a_time() {
    let wanted = desired(2, 1);
    let start = SimulatedCluster::standing(&wanted).with_new_template();
    let operation = RestartNodes::new(wanted, Phase::After);
    // Replicas first.
    let steps = [(0, 1), (1, 1), (0, 0), (1, 0)]
        .map(|(shard, place)| format!("node_restarted/shop-redis-cluster-shard-{shard}-{place}"));
    let steps = steps.each_ref().map(String::as_str);
    let counts = exercised("restart", start, &operation, &steps, &["node_restarted"]);
    assert_eq!(counts.steps, steps);
}

#[test]
fn a_single_server_takes_a_new_template() {
    let start = SimulatedCluster::standing(&single()).with_new_template();
    let operation = RestartServers::new(single(), Phase::After);
    let steps = ["server_restarted/shop-redis-server-0"];
    let counts = exercised(
        "restart-single",
        start,
        &operation,
        &steps,
        &["server_restarted"],
    );
    assert_eq!(counts.steps, steps);
}

#[test]
fn a_master_is_renewed_after_its_replicas_and_before_the_sentinels() {
    let standing = SimulatedCluster::standing(&watched(2)).with_new_template();
    let late = standing.clone().with_late_copy(&of_set(1), 30_000);
    let succeeded = standing.clone().with_successor(&of_set(1));
    for (name, start, order) in [
        ("restart-watched", standing, [1, 2, 0]),
        ("restart-watched-late", late, [1, 2, 0]),
        ("restart-watched-succeeded", succeeded, [0, 2, 1]),
    ] {
        let operation = RestartServers::new(watched(2), Phase::After);
        let servers = order.map(|number| format!("server_restarted/{}", of_set(number)));
        let sentinels = [0, 1, 2]
            .map(|number| format!("sentinel_restarted/shop-redis-sentinel-sentinel-{number}"));
        let steps: Vec<&str> = servers
            .iter()
            .chain(&sentinels)
            .map(String::as_str)
            .collect();
        let forward = ["server_restarted", "sentinel_restarted"];
        let counts = exercised(name, start, &operation, &steps, &forward);
        assert_eq!(counts.steps, steps);
    }
}

#[test]
fn a_replica_that_does_not_serve_is_renewed_first() {
    let start = SimulatedCluster::standing(&watched(2))
        .with_new_template()
        .with_late(&of_set(2), 10_000_000);
    let (outcome, told, _) = run_desired(start, &watched(2), Phase::After);
    assert_eq!(outcome, Outcome::Done { changed: true }, "{told:#?}");
    let planned = told.iter().find(|line| line.contains("server_restarted"));
    let planned = planned.map_or("", String::as_str);
    let place = |number| planned.find(&of_set(number)).unwrap_or(usize::MAX);
    assert!(place(2) < place(1) && place(1) < place(0), "{planned}");
}

#[test]
fn the_rolling_restart_of_the_largest_cluster_fits_the_journal_in_parts() {
    use midships_engine::journal::Plan;
    use midships_engine::step::PlanningOutcome;

    let wanted = desired(64, 4);
    let ground = Arc::new(Mutex::new(SharedState::new(
        SimulatedCluster::standing(&wanted).with_new_template(),
    )));
    let operation = RestartNodes::new(wanted, Phase::After);
    let Ok(PlanningOutcome::Steps(steps)) =
        runner::plan_once(&mut SimulatedWorld::new(&ground, "only"), &operation)
    else {
        panic!("nothing was planned");
    };
    assert_eq!(steps.iter().filter(|step| step.severable()).count(), 320);
    assert!(
        steps
            .chunks(80)
            .all(|part| Plan::freeze(&operation, part, 1, 0).is_ok())
    );
}
