//! The promotion of a standby whose master midships does not manage.

use midships_model::redis::takeover::{SourceWritePolicy, TakeoverSettings};

use super::*;

const REPLICA: &str = "remote-replica:6379";

/// A standby of a remote master that has a replica of its own.
fn start() -> TwoSiteSimulation {
    let mut sites = TwoSiteSimulation::new(Standby)
        .with(REMOTE, |one| (one.master, one.is_standby) = (None, false));
    let replica = SimulatedSiteServer {
        master: Some("remote".to_owned()),
        ..sites.members[REMOTE].clone()
    };
    sites.members.insert(REPLICA.to_owned(), replica);
    sites.with(REMOTE, |one| one.extra = "slave0:ip=127.0.0.1,port=1,state=online\nslave1:ip=remote-replica,port=6379,state=online")
}

fn cutover(writes: SourceWritePolicy) -> DesiredRelease {
    let (mut desired, mut takeover) = (wanted(Primary, false), TakeoverSettings::default());
    (takeover.enabled, takeover.source_writes) = (true, writes);
    desired.requirements.takeover = Some(takeover);
    desired
}

fn fenced(sites: &TwoSiteSimulation) -> [bool; 2] {
    [REMOTE, REPLICA].map(|address| sites.members[address].is_fenced)
}

#[test]
fn a_takeover_survives_crashes_without_loss() {
    let desired = cutover(SourceWritePolicy::Stop);
    for run in [OperationTrigger::Before, OperationTrigger::Scheduled] {
        let (outcome, end) = start().run(desired.clone(), run);
        assert_eq!(
            (outcome, fenced(&end)),
            (Outcome::Done { changed: false }, [false; 2])
        );
    }
    let (outcome, end) = start().run(desired.clone(), OperationTrigger::After);
    assert_eq!(outcome, Outcome::Done { changed: true });
    assert_eq!(
        (end.writable(), fenced(&end), end.breach),
        (vec![local(0)], [true; 2], None)
    );
    let scenario = Scenario {
        name: "takeover",
        start: start(),
        operation: &CHANGE_ROLE.bind(desired, OperationTrigger::After),
        cannot_act: &["role_changed"],
        cannot_undo: &["standby_promoted", "role_changed"],
        schedules: 40,
        only: None,
    };
    if let Err(failure) = exercise_sampled(scenario) {
        panic!("{failure}");
    }
}

#[test]
fn an_unsafe_takeover_is_refused_before_the_source_changes() {
    start().assert_refuses(
        &cutover(SourceWritePolicy::Continue),
        "takeover.sourceWrites",
    );
    let mut restart = cutover(SourceWritePolicy::Stop);
    restart.requirements.templates = [("server".to_owned(), "new".to_owned())].into();
    start().assert_refuses(&restart, "rolling restart");
    let own = local(1);
    for (address, extra, text) in [
        (own.as_str(), "maxmemory:1999999", "would evict keys"),
        (&own, "unexpected_error_replies:1", "rejected replicated"),
        (&own, "master_link_status:down", "is not replicating"),
        (REPLICA, "min-replicas-max-lag:0", "AlreadyStopped"),
        (REMOTE, "slave0:ip=hidden,port=6379", "after a failover"),
        (
            REMOTE,
            "redis_version:6.2.6\nnumber_of_cached_scripts:1",
            "Lua",
        ),
    ] {
        start()
            .with(address, |one| one.extra = extra)
            .assert_refuses(&cutover(SourceWritePolicy::Stop), text);
    }
}

#[test]
fn the_source_accepts_writes_again_if_the_copy_differs() {
    for (sites, text) in [
        (
            TwoSiteSimulation {
                is_stalled: true,
                ..start()
            },
            "bytes behind",
        ),
        (
            start().with(&local(2), |one| one.extra = "db0:keys=4"),
            "has 4 keys in database 0",
        ),
        (
            start().with(&local(0), |one| one.extra = "db3:keys=2,expires=2"),
            "has 2 keys in database 3",
        ),
    ] {
        let (outcome, end) = sites.run(cutover(SourceWritePolicy::Stop), OperationTrigger::After);
        assert!(
            matches!(&outcome, Outcome::Unwound(it) if it.why.contains(text)),
            "{outcome}"
        );
        assert_eq!(
            (end.writable(), fenced(&end)),
            (vec![REMOTE.to_owned()], [false; 2])
        );
    }
}

#[test]
fn a_midships_source_gets_a_probe_period_to_record_its_fence_or_the_removal() {
    for is_stalled in [false, true] {
        let [foreign, midships] = ["", "config_file:/run/redis/redis.conf"].map(|extra| {
            let mut sites = start().with(REPLICA, |one| one.extra = extra);
            sites.is_stalled = is_stalled;
            let (outcome, end) =
                sites.run(cutover(SourceWritePolicy::Stop), OperationTrigger::After);
            assert_eq!(fenced(&end), [!is_stalled; 2], "{outcome}");
            end.now
        });
        assert!(midships > foreign + 5_000, "{midships} {foreign}");
    }
}

#[test]
fn stopped_clients_are_verified_without_changing_the_source() {
    let desired = cutover(SourceWritePolicy::AlreadyStopped);
    let (outcome, end) = start().run(desired.clone(), OperationTrigger::After);
    assert!(
        outcome.to_string().contains("stop its clients"),
        "{outcome}"
    );
    assert_eq!(end.writable(), [REMOTE]);
    let (outcome, end) = start()
        .with(REMOTE, |one| one.is_fenced = true)
        .run(desired, OperationTrigger::After);
    assert_eq!(
        (end.writable(), fenced(&end)),
        (vec![local(0)], [true, false]),
        "{outcome}"
    );
}

#[test]
fn the_master_is_found_through_its_replica() {
    let mut sites = start().with(REMOTE, |one| one.is_fenced = true);
    for index in 0..3 {
        sites = sites.with(&local(index), |one| {
            one.master = Some("remote-replica".to_owned());
        });
    }
    let (outcome, end) = sites.run(cutover(SourceWritePolicy::Stop), OperationTrigger::After);
    assert_eq!(
        (end.writable(), fenced(&end)),
        (vec![local(0)], [true; 2]),
        "{outcome}"
    );
}
