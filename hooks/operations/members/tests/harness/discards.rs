//! When a rebuild may discard a volume, and what it leaves when it cannot finish.

use std::sync::{Arc, Mutex};

use midships_engine::report::Outcome;
use midships_engine::runner;
use midships_engine::simulation::{SharedState, SimulatedWorld};
use midships_engine::step::{PlanningOutcome, Problem};
use midships_operations_members::{
    GroupKind, GroupMember, LogComparison, MemberOperation, MemberRequest, ReplicationRole,
};

use crate::cases::{discard, once};
use crate::simulator::Servers;

type Change = fn(&mut Servers);

fn down(member: &mut GroupMember) {
    (
        member.is_ready,
        member.role,
        member.offset,
        member.down_since,
    ) = (false, ReplicationRole::Unknown, None, Some(5));
}

fn ahead(member: &mut GroupMember) {
    (member.role, member.offset) = (ReplicationRole::Replica { is_in_sync: false }, Some(1000));
}

fn request(pods: &[&str], accepts_loss: bool) -> MemberRequest {
    let claims = pods
        .iter()
        .map(|pod| ((*pod).to_owned(), "old".to_owned()))
        .collect();
    MemberRequest::DiscardAll {
        claims,
        accepts_loss,
    }
}

/// The refusal of a request, from one observation.
fn refusal(request: MemberRequest, start: Servers, open_plan: Option<Problem>) -> Option<Problem> {
    let operation =
        MemberOperation::new(request, vec![start.group.clone()], "job").during(open_plan);
    let ground = Arc::new(Mutex::new(SharedState::new(start)));
    match runner::plan_once(&mut SimulatedWorld::new(&ground, "run"), &operation).unwrap() {
        PlanningOutcome::Steps(_) => None,
        PlanningOutcome::Refused(problem)
        | PlanningOutcome::Wait {
            otherwise: problem, ..
        } => Some(problem),
        other => panic!("{other:?}"),
    }
}

fn servers(kind: GroupKind, size: usize, change: Change) -> Servers {
    let mut servers = Servers::new(kind, size);
    change(&mut servers);
    servers
}

#[test]
fn data_that_no_other_member_provably_holds_is_discarded_only_with_consent() {
    let cases: [(GroupKind, &str, Change, &str); 12] = [
        (
            GroupKind::Fixed,
            "b",
            |it| ahead(it.member("b")),
            "bytes ahead",
        ),
        (
            GroupKind::Monitored,
            "b",
            |it| ahead(it.member("b")),
            "bytes ahead",
        ),
        (
            GroupKind::Peers,
            "b",
            |it| ahead(it.member("b")),
            "bytes ahead",
        ),
        (
            GroupKind::Fixed,
            "b",
            |it| it.member("b").lineage = LogComparison::Diverged,
            "diverged",
        ),
        (
            GroupKind::Coordinated,
            "b",
            |it| it.member("b").lineage = LogComparison::Unknown,
            "nothing proves",
        ),
        (
            GroupKind::Fixed,
            "a",
            |it| it.member("b").log_start = 1,
            "older data",
        ),
        (
            GroupKind::Fixed,
            "a",
            |it| down(it.member("a")),
            "newest data",
        ),
        (
            GroupKind::Coordinated,
            "a",
            |it| down(it.member("a")),
            "newest data",
        ),
        (
            GroupKind::Fixed,
            "b",
            |it| {
                down(it.member("b"));
                (it.member("a").has_kept_writes, it.member("b").down_since) = (false, None);
            },
            "has restarted",
        ),
        (
            GroupKind::Coordinated,
            "b",
            |it| {
                down(it.member("b"));
                (it.member("a").has_kept_writes, it.member("a").ready_since) = (false, Some(6));
            },
            "has restarted",
        ),
        (
            GroupKind::Elected,
            "b",
            |it| it.member("b").lineage = LogComparison::default(),
            "nothing proves",
        ),
        (
            GroupKind::Fixed,
            "a",
            |it| {
                down(it.member("a"));
                (it.member("a").is_mirrored, it.member("b").log_start) = (true, 1);
            },
            "newest data",
        ),
    ];
    for (kind, pod, change, expected) in cases {
        let problem = refusal(discard(pod), servers(kind, 2, change), None).expect(expected);
        assert!(
            problem.why.contains(expected) && problem.remedy.contains("--accept-data-loss"),
            "{problem:?}"
        );
        assert_eq!(
            refusal(request(&[pod], true), servers(kind, 2, change), None),
            None,
            "{expected}"
        );
    }
}

#[test]
fn consent_does_not_override_what_waiting_or_another_rebuild_would_solve() {
    let cases: [(GroupKind, usize, &str, Change, &str); 8] = [
        (GroupKind::Fixed, 1, "a", |_| {}, "only copy"),
        (
            GroupKind::Fixed,
            2,
            "a",
            |it| it.member("b").lineage = LogComparison::Diverged,
            "diverged",
        ),
        (
            GroupKind::Fixed,
            3,
            "a",
            |it| down(it.member("c")),
            "does not respond",
        ),
        (
            GroupKind::Fixed,
            2,
            "a",
            |it| it.group.members.iter_mut().for_each(down),
            "newest data",
        ),
        (
            GroupKind::Elected,
            2,
            "a",
            |it| it.member("b").is_claim_deleted = true,
            "is being deleted",
        ),
        (
            GroupKind::Monitored,
            2,
            "b",
            |it| it.member("a").is_claim_deleted = true,
            "only copy",
        ),
        (
            GroupKind::Monitored,
            2,
            "b",
            |it| it.member("b").unreachable_node = Some("node".to_owned()),
            "unreachable",
        ),
        (
            GroupKind::Monitored,
            3,
            "a",
            |it| it.member("a").eviction_refusal = Some("budget".to_owned()),
            "budget",
        ),
    ];
    for (kind, size, pod, change, expected) in cases {
        let problem =
            refusal(request(&[pod], true), servers(kind, size, change), None).expect(expected);
        assert!(
            problem.why.contains(expected) && !problem.remedy.contains("--accept-data-loss"),
            "{problem:?}"
        );
    }
}

#[test]
fn members_that_are_down_are_rebuilt_together_and_also_under_an_open_plan() {
    let plan = || Some(Problem::new("operation", "it is unfinished", "wait"));
    let lost = || {
        servers(GroupKind::Fixed, 3, |it| {
            it.group.members[1..].iter_mut().for_each(down);
        })
    };
    assert_eq!(refusal(request(&["b", "c"], false), lost(), plan()), None);
    assert_eq!(
        refusal(discard("b"), Servers::new(GroupKind::Fixed, 3), plan()),
        plan()
    );
    assert!(
        refusal(
            request(&["b", "c"], false),
            Servers::new(GroupKind::Fixed, 3),
            None
        )
        .is_some()
    );
    let mirrored = servers(GroupKind::Fixed, 2, |it| {
        down(it.member("a"));
        it.member("a").is_mirrored = true;
    });
    assert_eq!(refusal(discard("a"), mirrored, None), None);
}

#[test]
fn a_failure_after_planning_keeps_the_volume_and_reopens_the_master() {
    let failures: [Change; 2] = [
        |it| it.member("a").eviction_refusal = Some("budget".to_owned()),
        |it| it.member("b").lineage = LogComparison::Diverged,
    ];
    for failure in failures {
        let mut start = Servers::new(GroupKind::Fixed, 2);
        start.after_planning = Some(failure);
        let (outcome, mut end) = once(&discard("a"), start);
        assert!(!matches!(outcome, Outcome::Done { .. }), "{outcome}");
        let master = end.member("a");
        assert!(
            !master.is_claim_deleted
                && master.fenced_until.is_none()
                && master.uid.as_deref() == Some("old"),
            "{master:?}"
        );
    }
}

/// The StatefulSet recreates the evicted replica before its PVC is deleted.
fn return_on_old_volume(servers: &mut Servers) {
    let replica = servers.member("b");
    (replica.uid, replica.is_ready) = (Some("again".to_owned()), true);
    replica.role = ReplicationRole::Replica { is_in_sync: true };
}

#[test]
fn a_replica_that_returns_on_its_old_pvc_is_evicted_again() {
    let mut start = Servers::new(GroupKind::Monitored, 2);
    start.after_deletion = Some(return_on_old_volume);
    let (outcome, mut end) = once(&discard("b"), start);
    assert_eq!(outcome, Outcome::Done { changed: true });
    assert_eq!(end.member("b").uid.as_deref(), Some("new"));
}

#[test]
fn a_replica_that_outlives_the_deletion_of_its_pvc_is_never_promoted() {
    let mut start = Servers::new(GroupKind::Monitored, 2);
    start.after_deletion = Some(|it| {
        return_on_old_volume(it);
        it.member("b").eviction_refusal = Some("budget".to_owned());
    });
    let (_, mut end) = once(&discard("b"), start);
    assert!(end.member("b").is_claim_deleted && end.member("b").is_excluded);
    for to in [None, Some("b".to_owned())] {
        assert!(refusal(MemberRequest::Switchover(to), end.clone(), None).is_some());
    }
}

#[test]
fn a_replica_that_a_failover_could_choose_is_evicted_before_its_pvc_is_deleted() {
    for kind in [
        GroupKind::Coordinated,
        GroupKind::Monitored,
        GroupKind::Elected,
        GroupKind::Fixed,
    ] {
        let states: [Change; 2] = [|_| {}, |it| down(it.member("b"))];
        for state in states {
            let mut start = servers(kind, 2, state);
            start.after_deletion = Some(|it| assert_eq!(it.member("b").uid, None));
            assert_eq!(
                once(&request(&["b"], true), start).0,
                Outcome::Done { changed: true },
                "{kind:?}"
            );
        }
    }
}

#[test]
fn when_every_pvc_is_being_deleted_a_replica_or_a_voter_can_still_be_rebuilt() {
    for kind in [
        GroupKind::Monitored,
        GroupKind::Fixed,
        GroupKind::Voters,
        GroupKind::Peers,
    ] {
        let start = servers(kind, 3, |it| {
            it.group
                .members
                .iter_mut()
                .for_each(|member| member.is_claim_deleted = true);
        });
        assert_eq!(refusal(discard("b"), start, None), None, "{kind:?}");
    }
}

#[test]
fn a_replica_with_an_unknown_down_time_needs_evidence_from_after_the_restart_of_its_master() {
    for kind in [
        GroupKind::Coordinated,
        GroupKind::Monitored,
        GroupKind::Elected,
    ] {
        for was_seen in [false, true] {
            let mut start = servers(kind, 2, |it| down(it.member("b")));
            start.member("b").down_since = None;
            let master = start.member("a");
            (master.has_kept_writes, master.was_seen_in_sync) = (false, was_seen);
            assert!(!start.group.is_in_sync());
            assert_eq!(
                refusal(discard("b"), start, None).is_none(),
                was_seen,
                "{kind:?}"
            );
        }
        assert!(Servers::new(kind, 2).group.is_in_sync());
    }
}

#[test]
fn unreplicated_messages_on_a_running_voter_need_consent() {
    for accepts_loss in [false, true] {
        let start = servers(GroupKind::Voters, 3, |it| {
            it.member("b").unreplicated = Some("7 messages".to_owned());
        });
        let problem = refusal(request(&["b"], accepts_loss), start, None);
        assert_eq!(
            problem.map(|it| it.why.contains("7 messages")),
            (!accepts_loss).then_some(true)
        );
    }
}

#[test]
fn a_difference_outside_the_log_protects_the_copy_that_is_right() {
    let cases: [(Change, &str); 3] = [
        (
            |it| it.member("b").mismatch = Some("a queue".to_owned()),
            "a",
        ),
        (
            |it| it.member("b").surplus = Some("a queue".to_owned()),
            "b",
        ),
        (
            |it| it.member("a").unreplicated = Some("a queue".to_owned()),
            "a",
        ),
    ];
    for kind in [GroupKind::Fixed, GroupKind::Elected] {
        for (change, protected) in cases {
            for (pod, accepts_loss) in [("a", false), ("b", false), (protected, true)] {
                let (outcome, _) = once(&request(&[pod], accepts_loss), servers(kind, 2, change));
                if pod == protected && !accepts_loss {
                    assert!(
                        matches!(&outcome, Outcome::Refused(it) if it.why.contains("a queue")),
                        "{outcome}"
                    );
                } else {
                    assert_eq!(outcome, Outcome::Done { changed: true }, "{kind:?} {pod}");
                }
            }
        }
    }
}

#[test]
fn an_incomplete_comparison_protects_both_copies_but_allows_a_switchover() {
    let fail: Change = |it| it.member("b").uncompared = Some("timed out".to_owned());
    for kind in [GroupKind::Fixed, GroupKind::Elected] {
        for pod in ["a", "b"] {
            let (outcome, _) = once(&request(&[pod], false), servers(kind, 2, fail));
            assert!(
                matches!(&outcome, Outcome::Refused(it) if it.why.contains("timed out")),
                "{kind:?} {pod}: {outcome}"
            );
            let (outcome, _) = once(&request(&[pod], true), servers(kind, 2, fail));
            assert_eq!(outcome, Outcome::Done { changed: true }, "{kind:?} {pod}");
        }
    }
    let (outcome, _) = once(
        &MemberRequest::Switchover(None),
        servers(GroupKind::Elected, 2, fail),
    );
    assert_eq!(outcome, Outcome::Done { changed: true });
}

#[test]
fn a_replica_that_differs_is_never_elected_and_its_master_stays_writable() {
    let differ: Change = |it| it.member("b").mismatch = Some("a queue".to_owned());
    let mut later = Servers::new(GroupKind::Elected, 2);
    later.after_planning = Some(differ);
    for start in [servers(GroupKind::Elected, 2, differ), later] {
        let (outcome, mut end) = once(&MemberRequest::Switchover(None), start);
        assert!(outcome.to_string().contains("a queue"), "{outcome}");
        assert_eq!(
            (end.member("a").role, end.member("a").fenced_until),
            (ReplicationRole::Master, None)
        );
    }
}

#[test]
fn a_fixed_replica_that_is_down_needs_consent_only_if_it_has_outlived_a_crash_of_its_master() {
    for (intact_since, was_seen, is_safe) in [
        (None, false, false),
        (Some(900_000), false, false),
        (Some(900_000), true, true),
        (Some(1), false, true),
    ] {
        let mut start = servers(GroupKind::Fixed, 2, |it| down(it.member("b")));
        start.member("b").volume_created = 500_000;
        let master = start.member("a");
        (
            master.has_kept_writes,
            master.intact_since,
            master.was_seen_in_sync,
        ) = (false, intact_since, was_seen);
        assert_eq!(refusal(discard("b"), start, None).is_none(), is_safe);
    }
    assert!(
        !servers(GroupKind::Fixed, 2, |it| it.member("b").offset = Some(2))
            .group
            .is_in_sync()
    );
}
