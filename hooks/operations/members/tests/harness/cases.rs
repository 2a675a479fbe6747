//! Each request runs in the crash harness, whose invariant is that no acknowledged write is lost.

use std::sync::{Arc, Mutex};

use midships_engine::harness::{Scenario, exercise_sampled};
use midships_engine::report::Outcome;
use midships_engine::runner;
use midships_engine::simulation::{SharedState, SimulatedWorld, locked};
use midships_operations_members::{GroupKind, MemberOperation, MemberRequest, ReplicationRole};

use crate::simulator::Servers;

fn operation(request: &MemberRequest, start: &Servers) -> MemberOperation {
    MemberOperation::new(request.clone(), vec![start.group.clone()], "job")
}

pub(crate) fn once(request: &MemberRequest, start: Servers) -> (Outcome, Servers) {
    let (operation, ground) = (
        operation(request, &start),
        Arc::new(Mutex::new(SharedState::new(start))),
    );
    let outcome = runner::run(&mut SimulatedWorld::new(&ground, "run"), &operation, "run").unwrap();
    (outcome, locked(&ground).simulation.clone())
}

/// Runs a request through the harness, which also checks that repeating it changes nothing, and then once without faults.
fn exercise(request: &MemberRequest, start: Servers) -> Servers {
    let (name, operation) = (
        format!("{request:?} of {:?}", start.group.kind),
        operation(request, &start),
    );
    let steps: &[&str] = match (request, start.group.kind) {
        (MemberRequest::Stop, _) => &["writes_stopped"],
        (MemberRequest::Reopen, _) => &["masters_reopened"],
        (MemberRequest::Switchover(_), _) => &["master_switched"],
        (_, GroupKind::Coordinated | GroupKind::Elected) => {
            &["master_switched", "volume_discarded"]
        }
        _ => &["volume_discarded"],
    };
    let scenario = Scenario {
        name: &name,
        start: start.clone(),
        operation: &operation,
        cannot_act: &[],
        cannot_undo: steps,
        schedules: 8,
        only: None,
    };
    if let Err(failure) = exercise_sampled(scenario) {
        panic!("{failure}");
    }
    let (outcome, end) = once(request, start);
    assert_eq!(outcome, Outcome::Done { changed: true });
    end
}

pub(crate) fn discard(pod: &str) -> MemberRequest {
    MemberRequest::Discard(pod.to_owned(), "old".to_owned())
}

#[test]
fn a_switchover_loses_no_write_and_leaves_no_setting_behind() {
    for kind in [
        GroupKind::Coordinated,
        GroupKind::Monitored,
        GroupKind::Elected,
    ] {
        let mut end = exercise(
            &MemberRequest::Switchover(Some("b".to_owned())),
            Servers::new(kind, 3),
        );
        assert_eq!(end.member("b").role, ReplicationRole::Master);
        assert!(
            end.group
                .members
                .iter()
                .all(|member| !member.is_preferred && member.fenced_until.is_none())
        );
        assert_eq!(
            once(&MemberRequest::Switchover(None), Servers::new(kind, 2))
                .1
                .member("b")
                .role,
            ReplicationRole::Master
        );
    }
}

#[test]
fn before_a_stop_every_electable_replica_has_all_writes() {
    let mut end = exercise(&MemberRequest::Stop, Servers::new(GroupKind::Elected, 3));
    assert!(end.member("a").fenced_until.is_some());
    assert!(
        end.group
            .members
            .iter()
            .all(|member| member.offset == end.group.members[0].offset)
    );
    assert_eq!(
        once(&MemberRequest::Stop, Servers::new(GroupKind::Monitored, 3)).0,
        Outcome::Done { changed: false }
    );
    assert!(
        exercise(&MemberRequest::Reopen, end)
            .member("a")
            .fenced_until
            .is_none()
    );
}

#[test]
fn a_rebuild_replaces_one_volume_and_loses_no_write() {
    for (kind, size, pod) in [
        (GroupKind::Coordinated, 2, "a"),
        (GroupKind::Monitored, 2, "b"),
        (GroupKind::Elected, 2, "a"),
        (GroupKind::Fixed, 2, "a"),
        (GroupKind::Voters, 3, "c"),
    ] {
        let end = exercise(&discard(pod), Servers::new(kind, size));
        let (outcome, end) = once(&MemberRequest::Refill(pod.to_owned()), end);
        assert!(matches!(outcome, Outcome::Done { .. }), "{outcome}");
        for member in &end.group.members {
            assert!(member.is_ready);
            assert_eq!(
                member.claim.as_ref().unwrap().uid == "new",
                member.pod == pod
            );
        }
    }
}

#[test]
fn a_request_that_would_lose_data_or_a_quorum_is_refused() {
    let with = |kind, size, pod, change: fn(&mut midships_operations_members::GroupMember)| {
        let mut servers = Servers::new(kind, size);
        change(servers.member(pod));
        servers
    };
    for (request, start, expected) in [
        (
            discard("a"),
            Servers::new(GroupKind::Fixed, 1),
            "the only copy",
        ),
        (
            discard("a"),
            Servers::new(GroupKind::Voters, 2),
            "lose their quorum",
        ),
        (
            discard("a"),
            with(GroupKind::Voters, 3, "b", |it| it.is_ready = false),
            "lose their quorum",
        ),
        (
            discard("a"),
            with(GroupKind::Voters, 3, "a", |it| {
                it.sole_copies = vec!["orders".to_owned()];
            }),
            "such as orders",
        ),
        (
            discard("a"),
            with(GroupKind::Peers, 2, "b", |it| it.is_ready = false),
            "no other",
        ),
        (
            discard("a"),
            with(GroupKind::Coordinated, 2, "b", |it| it.is_ready = false),
            "no ready replica",
        ),
        (
            discard("b"),
            with(GroupKind::Fixed, 2, "a", |it| {
                it.role = ReplicationRole::Unknown;
            }),
            "may hold the newest data",
        ),
        (
            discard("b"),
            with(GroupKind::Monitored, 2, "a", |it| it.is_ready = false),
            "may hold the only copy",
        ),
        (
            MemberRequest::Switchover(Some("b".to_owned())),
            with(GroupKind::Elected, 3, "b", |it| it.is_ready = false),
            "not a ready replica",
        ),
        (
            MemberRequest::Switchover(None),
            Servers::new(GroupKind::Fixed, 2),
            "can switch over",
        ),
    ] {
        let (outcome, end) = once(&request, start);
        assert!(
            matches!(&outcome, Outcome::Refused(problem) if problem.why.contains(expected)),
            "{expected}: {outcome}"
        );
        assert!(
            end.group
                .members
                .iter()
                .all(|member| !member.is_claim_deleted && member.uid.as_deref() == Some("old"))
        );
    }
}

#[test]
fn a_master_hands_over_only_after_its_replicas_have_its_metadata() {
    for (kind, size, pod) in [
        (GroupKind::Elected, 2, "b"),
        (GroupKind::Fixed, 3, "b"),
        (GroupKind::Fixed, 3, "c"),
    ] {
        let mut start = Servers::new(kind, size);
        let replica = start.member(pod);
        (replica.backlog, replica.lacks_offsets) = (Some(".".repeat(30)), true);
        assert!(!exercise(&discard("a"), start).member(pod).lacks_offsets);
    }
}
