//! The conversion of a group from fixed roles to controllers.

use midships_model::rocketmq::BrokerNamingScheme;
use midships_model::rocketmq::Values;
use midships_operations_rocketmq::DesiredRelease;
use serde_json::json;

use super::*;

/// A release whose first group is simulated. The brokers of a second one are only counted.
fn release(has_controllers: bool, groups: u32) -> DesiredRelease {
    let mut values = Values::default();
    (values.brokers.groups, values.brokers.replicas_per_group) = (groups, 2);
    values.brokers.naming = BrokerNamingScheme::Roles;
    values.controllers.enabled = has_controllers;
    let file = json!({"format": 1, "chart": "rocketmq", "chartVersion": "0.6.0", "release": "r", "namespace": "shop", "fullName": "r", "templates": {}, "values": values});
    DesiredRelease::of(&serde_json::from_value(file).unwrap(), None)
}

/// A group with fixed roles, whose master accepts two more messages while it stops.
fn fixed(ends: [u64; 3]) -> Group {
    let mut group = Group {
        is_elected: true,
        ..group(ends.map(|end| 0..end))
    };
    for server in &mut group.servers {
        (server.volume.has_fixed_role, server.volume.can_convert) = (true, true);
    }
    group.servers[0].late_writes = 2;
    group
}

fn outcome(start: &Group, task: CopyTask, desired: DesiredRelease) -> (Outcome, Group) {
    run_operation(start, &CopyOperation::new(task, desired))
}

fn assert_converted(end: &Group) {
    assert_equal_copies(end);
    assert!(
        end.servers[0].is_master && end.servers.iter().all(|it| it.volume.id.is_some()),
        "{end:?}"
    );
}

#[test]
fn the_fixed_master_is_drained_and_elected_whatever_crashes() {
    let (desired, mut start) = (release(true, 2), fixed([9, 9, 5]));
    start.drain = Some(desired.route_refresh_seconds * 1000);
    // The second group is converted already.
    start.brokers.clone_from(&desired.brokers);
    start.servers.extend(vec![Server::new(0..0); 3]);
    start.servers[3..].iter_mut().for_each(|it| it.boot = None);
    let operation = CopyOperation::new(CopyTask::EnableControllers, desired);
    exercise_operation(
        &start,
        &operation,
        &[
            "master_drained",
            "broker_held",
            "master_registered",
            "replica_registered",
        ],
    );
    let (_, mut end) = run_operation(&start, &operation);
    end.servers.truncate(3);
    assert_converted(&end);
}

#[test]
fn the_fixed_master_stays_the_master_whichever_brokers_a_deleted_job_has_held() {
    for (ends, held) in [[0; 3], [9; 3], [9, 0, 5]]
        .into_iter()
        .flat_map(|ends| (0..8).map(move |held| (ends, held)))
    {
        let mut start = fixed(ends);
        for index in (0..3).filter(|index| held >> index & 1 == 1) {
            let broker = start.brokers[index].clone();
            start.hold(&broker, 0);
        }
        for task in [CopyTask::EnableControllers, RECOVER] {
            assert_converted(&outcome(&start, task, release(true, 1)).1);
        }
    }
}

#[test]
fn a_volume_from_before_the_conversion_joins_as_a_replica() {
    let (_, mut start) = outcome(
        &fixed([9; 3]),
        CopyTask::EnableControllers,
        release(true, 1),
    );
    start.servers[2] = fixed([5; 3]).servers.remove(2);
    assert_converted(&outcome(&start, CopyTask::EnableControllers, release(true, 1)).1);
}

#[test]
fn an_unfit_group_is_refused_before_any_broker_stops() {
    for phrase in [
        "ahead",
        "diverged",
        "runs RocketMQ 4.9.7",
        "get the pod running",
    ] {
        let mut start = fixed([9; 3]);
        let replica = &mut start.servers[1];
        match phrase {
            "ahead" => replica.log.extend([(9, 9)]),
            "diverged" => replica.log.extend([(8, 99)]),
            "get the pod running" => replica.boot = None,
            _ => replica.volume.version = "4.9.7".to_owned(),
        }
        for task in [CopyTask::CheckMode, CopyTask::EnableControllers] {
            let (outcome, end) = outcome(&start, task, release(true, 1));
            assert!(
                matches!(outcome, Outcome::Refused(_)),
                "{phrase}: {outcome}"
            );
            assert!(
                task != CopyTask::CheckMode || outcome.to_string().contains(phrase),
                "{outcome}"
            );
            assert_eq!(end.servers, start.servers);
        }
    }
}

#[test]
fn controllers_are_disabled_only_before_the_conversion_has_touched_a_broker() {
    let check = |start: &Group| outcome(start, CopyTask::CheckMode, release(false, 1)).0;
    let [untouched, mut held] = [(); 2].map(|()| fixed([9; 3]));
    assert_eq!(check(&untouched), UNCHANGED);
    held.hold(&untouched.brokers[2], 0);
    let (_, converted) = outcome(&untouched, CopyTask::EnableControllers, release(true, 1));
    for start in [held, converted] {
        assert!(matches!(check(&start), Outcome::Refused(_)));
    }
}

#[test]
fn a_volume_that_cannot_be_read_does_not_count_as_converted() {
    let mut start = fixed([9; 3]);
    let (_, mut converted) = outcome(&start, CopyTask::EnableControllers, release(true, 1));
    for server in &mut start.servers {
        server.is_silent = true;
    }
    let (waited, _) = outcome(&start, CopyTask::EnableControllers, release(true, 1));
    assert!(matches!(waited, Outcome::Refused(_)), "{waited}");
    // The controllers' record is evidence too.
    converted.servers[2].is_silent = true;
    assert_eq!(
        outcome(&converted, CopyTask::EnableControllers, release(true, 1)).0,
        UNCHANGED
    );
}

#[test]
fn controllers_can_be_enabled_again_while_converted_brokers_wait_for_them() {
    let (_, mut start) = outcome(
        &fixed([9; 3]),
        CopyTask::EnableControllers,
        release(true, 1),
    );
    start.servers[1].boot = None;
    assert_eq!(
        outcome(&start, CopyTask::CheckMode, release(true, 1)).0,
        UNCHANGED
    );
}

#[test]
fn held_replicas_start_again_only_to_restore_the_master_of_an_unconverted_group() {
    let mut start = fixed([0, 9, 5]);
    (start.servers[0].volume.is_empty, start.servers[0].boot) = (true, None);
    for broker in start.brokers.clone().iter().skip(1) {
        start.hold(broker, 0);
    }
    let operation = CopyOperation::new(CopyTask::CancelHolds, release(true, 1));
    exercise_operation(&start, &operation, &["hold_canceled"]);
    let (_, end) = run_operation(&start, &operation);
    assert!(end.servers.iter().all(|it| it.volume.held.is_none()));

    let obstacles: [fn(&mut Group); 3] = [
        |group| group.servers[0].volume.is_empty = false,
        |group| group.servers[2].volume.has_fixed_role = false,
        |group| group.servers[2].is_silent = true,
    ];
    for obstacle in obstacles {
        let mut start = start.clone();
        obstacle(&mut start);
        assert_eq!(run_operation(&start, &operation).0, UNCHANGED);
    }
}
