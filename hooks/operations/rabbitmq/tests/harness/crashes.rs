//! Every operation that has steps, in the engine's crash harness.

use std::sync::{Arc, Mutex};

use midships_client_rabbitmq::QueueType;
use midships_engine::harness::{Scenario, exercise_sampled};
use midships_engine::runner::plan_once;
use midships_engine::simulation::{SharedState, SimulatedWorld};
use midships_engine::step::Phase::{self, After, Before};
use midships_engine::step::{Operation, PlanningOutcome, Step};
use midships_model::fields::ByteQuantity;
use midships_model::rabbitmq::version::Version::{V3_13, V4_2, V4_3};
use midships_operations_rabbitmq::release;
use serde_json::{from_value, json};

use crate::helm::Release;
use crate::simulator::{CRASHING, LOCKING};

/// `cannot_act` lists the steps that only wait, or that have nothing to do in this case.
fn exercise(release: &Release, phase: Phase, name: &str, cannot_act: &[&str]) {
    let operations = release::operations(&release.desired(), phase);
    let mut start = release.cluster();
    // The harness starts a new clock.
    start.epoch = start.second;
    let operation = operations
        .iter()
        .find(|operation| operation.name() == name)
        .unwrap();
    let ground = Arc::new(Mutex::new(SharedState::new(start.clone())));
    let Ok(PlanningOutcome::Steps(steps)) =
        plan_once(&mut SimulatedWorld::new(&ground, name), operation)
    else {
        panic!("{name} has nothing to do");
    };
    let steps: Vec<String> = steps.iter().map(Step::name).collect();
    let all: Vec<&str> = steps
        .iter()
        .filter_map(|step| step.split('/').next())
        .collect();
    let scenario = Scenario {
        name,
        start,
        operation,
        cannot_act,
        cannot_undo: &all,
        schedules: 8,
        only: None,
    };
    if let Err(failure) = exercise_sampled(scenario) {
        panic!("{failure}");
    }
}

#[test]
fn scale_out() {
    let mut release = Release::running(1, V4_3);
    release.values.replicas = 3;
    release.apply();
    release.wait(10);
    exercise(
        &release,
        After,
        "grow_queues",
        &["access_granted", "coordinator_grown"],
    );
    exercise(&Release::running(3, V4_3), After, "rebalance_leaders", &[]);
}

#[test]
fn scale_in() {
    let mut release = Release::running(3, V4_3);
    release.values.replicas = 1;
    exercise(&release, Before, "limit_joins", &[]);
    release.edit(|cluster| {
        cluster.add_queue("single", QueueType::Stream, &[2], 7);
        cluster.disks.get_mut(&0).unwrap().record.join_limit = Some(1);
    });
    exercise(&release, Before, "remove_nodes", &["access_granted"]);
}

#[test]
fn version_upgrade() {
    let mut release = Release::running(3, V3_13);
    release.values.version = V4_2;
    exercise(&release, Before, "enable_feature_flags", &[]);
    release.job(Before).unwrap();
    release.apply();
    exercise(&release, After, "restart_nodes", &[]);
    release.job(After).unwrap();
    release.values.feature_flags.khepri = true;
    exercise(&release, After, "enable_khepri", &[]);
}

#[test]
fn lost_volumes() {
    let mut release = Release::running(3, V4_3);
    release.edit(|cluster| cluster.lose_disk(2));
    exercise(
        &release,
        After,
        "replace_nodes",
        &["access_granted", "nodes_joined"],
    );
    release.edit(|cluster| cluster.lose_disk(0));
    let refusal = release.refusal();
    release.confirm(&refusal);
    exercise(&release, Before, "force_recovery", &[]);
}

#[test]
fn credentials_and_topology() {
    let mut release = Release::running(3, V4_3);
    release.values.topology.users =
        from_value(json!([{"name": "app", "secretName": "app"}])).unwrap();
    exercise(&release, After, "rotate_passwords", &[]);
    release.job(After).unwrap();
    release.values.topology.users.clear();
    release.values.topology.queues = from_value(json!([{"name": "new"}])).unwrap();
    exercise(&release, After, "declare_topology", &[]);
    release.values.cookie.allow_rotation = true;
    release.edit(|cluster| cluster.secret_cookie.push_str("new"));
    exercise(&release, After, "rotate_cookie", &[]);
    release.edit(|cluster| cluster.is_locked_out = true);
    exercise(&release, After, "grant_access", &[]);
}

#[test]
fn failed_pods_and_volumes() {
    let mut release = Release::running(1, V4_3);
    release.values.server.image.tag.push_str(CRASHING);
    release.upgrade().unwrap_err();
    release.values.server.image.tag.clear();
    exercise(&release, Before, "recreate_stateful_sets", &[]);
    release.apply();
    exercise(&release, After, "replace_pods", &[]);
    release.values.persistence.storage.size = ByteQuantity("16Gi".to_owned());
    exercise(&release, Before, "grow_volumes", &[]);
}

#[test]
fn lock_out() {
    let mut release = Release::running(3, V4_3);
    release.values.server.image.tag.push_str(LOCKING);
    release.reinstall();
    release.values.server.image.tag.clear();
    release.apply();
    exercise(&release, After, "replace_unmanaged_pods", &[]);
}
