//! The role changes of a Redis Cluster: in the crash harness, and crossed with every state and a second failure.

mod generated;
mod pair;
mod simulator;

use std::sync::{Arc, Mutex};

use midships_engine::harness::{Scenario, exercise_sampled};
use midships_engine::report::Outcome;
use midships_engine::runner::{self, PlanningTime};
use midships_engine::simulation::{SharedState, SimulatedWorld, locked};
use midships_engine::step::{Operation, OperationIdentity, Phase, PlanningOutcome};
use midships_model::redis::replication::Role::{self, Primary, Standby};
use midships_model::redis_cluster::replication::ClusterReplication;
use midships_operations_redis::cluster_standby::{self};
use midships_operations_redis::live_settings::enforced_settings;
use midships_operations_redis::simulation::desired;
use midships_operations_redis::steps::Observation;
use midships_operations_redis::steps::RedisStep;
use midships_operations_redis::{DesiredRelease, Query, layout};

use self::simulator::{CHAIN, Site};

const OWN: [&str; 3] = ["change_site_role", "form_promoted_cluster", "await_standby"];

/// The values of an upgrade.
#[derive(Clone, Debug)]
struct Values {
    desired: DesiredRelease,
    replication: ClusterReplication,
}

fn values(role: Role, is_confirmed: bool) -> Values {
    sized(role, is_confirmed, 2)
}

fn sized(role: Role, is_confirmed: bool, shards: u32) -> Values {
    let mut replication = ClusterReplication {
        role,
        ..ClusterReplication::default()
    };
    (replication.force_promotion, replication.discard_local_data) = (
        is_confirmed && role == Primary,
        is_confirmed && role == Standby,
    );
    let mut desired = desired(shards, 1).at_site(&replication);
    (
        desired.revision,
        desired.patience_seconds,
        desired.renewal_seconds,
    ) = (Some(6), 120, 120);
    Values {
        desired,
        replication,
    }
}

impl Values {
    /// The usual operations have their own simulator.
    fn operations(&self, phase: Phase) -> Vec<Box<dyn Operation<Step = RedisStep>>> {
        let mut all = cluster_standby::operations(&self.desired, phase);
        all.retain(|it| OWN.contains(&it.name()));
        all
    }
}

/// One operation of a phase, in a form that threads can share.
struct One(Values, Phase, usize);

impl One {
    fn inner(&self) -> Box<dyn Operation<Step = RedisStep>> {
        self.0.operations(self.1).swap_remove(self.2)
    }
}

impl Operation for One {
    type Step = RedisStep;

    fn identity(&self) -> OperationIdentity {
        OperationIdentity {
            phase: self.1.as_str(),
            fingerprint: self.0.desired.digest.clone(),
            ..self.inner().identity()
        }
    }

    fn observe(&self, seen: &Observation) -> Vec<Query> {
        self.inner().observe(seen)
    }

    fn plan(&self, seen: &Observation) -> PlanningOutcome<RedisStep> {
        self.inner().plan(seen)
    }
}

fn exercise(name: &str, start: Site, operation: &One, cannot_act: &[&str], cannot_undo: &[&str]) {
    let scenario = Scenario {
        name,
        start,
        operation,
        cannot_act,
        cannot_undo,
        schedules: 16,
        only: None,
    };
    println!(
        "{}",
        exercise_sampled(scenario).unwrap_or_else(|failure| panic!("{failure}"))
    );
}

fn surveys(phase: Phase) -> PlanningTime {
    match phase {
        Phase::Before => PlanningTime::First,
        Phase::After => PlanningTime::InTurn,
    }
}

struct Release(Arc<Mutex<SharedState<Site>>>);

impl Release {
    fn new(site: Site) -> Self {
        Self(Arc::new(Mutex::new(SharedState::new(site))))
    }

    fn site(&self) -> Site {
        locked(&self.0).simulation.clone()
    }

    fn change(&self, change: impl FnOnce(&mut Site)) {
        change(&mut locked(&self.0).simulation);
    }

    /// Runs one Job, and returns why it failed.
    fn job(&self, values: &Values, phase: Phase) -> Result<(), String> {
        let operations = values.operations(phase);
        let operations: Vec<_> = operations.iter().map(AsRef::as_ref).collect();
        let identity = format!("job-{}", fastrand::u64(..));
        let outcome = runner::run_all(
            &mut SimulatedWorld::new(&self.0, &identity),
            &operations,
            surveys(phase),
            &identity,
        )
        .unwrap();
        assert_eq!(locked(&self.0).violation, None);
        match outcome {
            Outcome::Done { .. } => Ok(()),
            other => Err(other.to_string()),
        }
    }

    fn apply(&self, values: &Values) {
        self.change(|site| {
            site.has_feeder = values.replication.role == Standby;
            site.configuration =
                cluster_standby::configuration(&values.desired, &values.replication);
        });
    }

    fn upgrade(&self, values: &Values) -> Result<(), String> {
        self.job(values, Phase::Before)?;
        self.apply(values);
        self.job(values, Phase::After)
    }

    fn is_primary(&self) -> bool {
        let site = self.site();
        site.writable().len() == site.acknowledged.len()
            && site
                .servers
                .iter()
                .all(|it| !it.is_standby && it.fence == 0)
    }

    fn is_standby(&self) -> bool {
        self.site().servers.iter().all(|it| it.is_standby)
    }
}

fn primary() -> Site {
    Site::primary(&desired(2, 1))
}

fn standby() -> Site {
    Site::standby(&desired(2, 1))
}

fn beside_a_primary(mut site: Site, may_split: bool) -> Site {
    (site.is_other_primary, site.may_split) = (true, may_split);
    site
}

#[test]
fn only_a_primary_has_its_aof_turned_on() {
    for (role, expected) in [(Primary, Some("yes")), (Standby, None)] {
        let mut desired = values(role, false).desired;
        desired
            .settings
            .insert("appendfsync".to_owned(), "everysec".to_owned());
        let settings = enforced_settings(&desired);
        assert_eq!(settings.get("appendonly").map(String::as_str), expected);
    }
}

#[test]
fn a_demotion_survives_every_fault() {
    let operation = One(values(Standby, false), Phase::Before, 0);
    exercise(
        "demotion",
        primary(),
        &operation,
        &["recording_sealed"],
        &["data_saved", "servers_demoted", "recording_sealed"],
    );
}

#[test]
fn a_promotion_survives_every_fault() {
    let operation = One(values(Primary, false), Phase::Before, 0);
    exercise(
        "promotion",
        standby(),
        &operation,
        &[],
        &["masters_restarted"],
    );
}

#[test]
fn forming_the_promoted_cluster_survives_every_fault() {
    let mut start = standby();
    start.servers[1].stray = "16000".parse().unwrap();
    let (release, values) = (Release::new(start), values(Primary, false));
    let promote = One(values.clone(), Phase::Before, 0);
    runner::run(
        &mut SimulatedWorld::new(&release.0, "first"),
        &promote,
        "first",
    )
    .unwrap();
    let mut start = release.site();
    start.rewind();
    let steps = [
        "stray_slots_dropped",
        "slots_assigned",
        "nodes_met",
        "cluster_serving",
        "state_recorded",
        "servers_reset",
    ];
    exercise(
        "forming",
        start,
        &One(values, Phase::Before, 1),
        &["cluster_serving"],
        &steps,
    );
}

#[test]
fn forming_leaves_the_slot_of_a_stray_key_with_its_shard() {
    let mut start = standby();
    start.servers[1].stray = "16000".parse().unwrap();
    let release = Release::new(start);
    release.upgrade(&values(Primary, false)).unwrap();
    let site = release.site();
    let slots = site
        .writable()
        .into_iter()
        .map(|index| site.servers[index].slots.clone());
    assert_eq!(slots.collect::<Vec<_>>(), layout::fresh(2));
}

#[test]
fn a_master_that_restarts_without_its_fence_ends_the_demotion() {
    let refusals = (0..12).filter(|tick| {
        let mut start = primary();
        start.accident = Some((0, start.now + tick * 500, false));
        let result = Release::new(start).upgrade(&values(Standby, false));
        result.is_err_and(|why| why.contains("restarted during the demotion"))
    });
    assert!(refusals.count() > 0);
}

#[test]
fn a_confirmed_sync_survives_every_fault() {
    let (mut start, values) = (standby(), values(Standby, true));
    start.servers.iter_mut().for_each(|it| it.is_fed = false);
    (start.declines, start.configuration) = (
        true,
        cluster_standby::configuration(&values.desired, &values.replication),
    );
    exercise(
        "sync",
        start,
        &One(values, Phase::After, 2),
        &[],
        &["standby_following"],
    );
}

#[test]
fn a_switchover_records_its_origin_and_a_demotion_can_be_canceled() {
    let west = Release::new(standby());
    west.upgrade(&values(Primary, false)).unwrap();
    let record = west.site().record();
    assert!(
        west.is_primary() && record.origin.as_deref() == Some(CHAIN) && record.promotion.is_none()
    );
    assert_eq!(
        record.promoted.as_deref(),
        Some("promoted with the data of 1970-01-01T00:00:02Z")
    );

    west.upgrade(&values(Standby, false)).unwrap();
    assert!(west.is_standby() && west.site().is_sealed);
    west.upgrade(&values(Primary, false)).unwrap();
    assert!(west.is_primary() && west.site().record().origin.as_deref() == Some(CHAIN));
}

#[test]
fn only_a_forced_upgrade_promotes_beside_a_primary() {
    let release = Release::new(beside_a_primary(standby(), false));
    assert!(
        release
            .upgrade(&values(Primary, false))
            .unwrap_err()
            .contains("still a primary")
    );
    assert!(
        release
            .upgrade(&values(Role::None, false))
            .unwrap_err()
            .contains("lack the field")
    );
    let mut rollback = values(Primary, true);
    rollback.desired.revision = Some(2);
    assert!(
        release
            .upgrade(&rollback)
            .unwrap_err()
            .contains("still a primary")
    );
    // An apply without hooks removes the feeder.
    release.apply(&values(Primary, false));
    assert!(
        release
            .job(&values(Primary, false), Phase::After)
            .unwrap_err()
            .contains("the feeder is not running")
    );
    assert!(release.is_standby() && release.site().record().stop.is_none());

    release.change(|site| site.may_split = true);
    release.upgrade(&values(Primary, true)).unwrap();
    assert!(release.is_primary() && release.site().record().origin.is_none());
}

/// An RDB file that was converted or copied has no replication ID, and an uninstall deletes the record of a demotion.
#[test]
fn a_forced_promotion_keeps_data_of_unknown_origin() {
    for shards in [&[0, 1][..], &[1]] {
        let mut start = beside_a_primary(standby(), true);
        for server in &mut start.servers {
            server.is_fed = !shards.contains(&server.shard);
        }
        start.state.clear();
        let release = Release::new(start);
        assert!(release.upgrade(&values(Primary, false)).is_err());
        release.upgrade(&values(Primary, true)).unwrap();
        let site = release.site();
        assert!(release.is_primary() && site.record().origin.is_none());
        let mut masters = site.writable().into_iter();
        assert!(masters.all(|index| site.servers[index].writes >= 100));
        assert!(site.record().promoted.unwrap().contains("servers had"));
    }
}

#[test]
fn a_demotion_that_cannot_hand_over_its_writes_leaves_them_running() {
    let release = Release::new(primary());
    release.change(|site| site.has_recorder = false);
    assert!(
        release
            .upgrade(&values(Standby, false))
            .unwrap_err()
            .contains("no continuous backup")
    );
    release.change(|site| (site.has_recorder, site.is_recorder_stuck) = (true, true));
    assert!(
        release
            .upgrade(&values(Standby, false))
            .unwrap_err()
            .contains("has not stored the last writes")
    );
    let mut rollback = values(Standby, true);
    rollback.desired.revision = Some(2);
    assert!(release.upgrade(&rollback).is_err());
    assert!(release.is_primary());
}

#[test]
fn a_full_volume_ends_a_demotion_before_it_stops_writes() {
    let mut start = primary();
    start.servers[3].is_full = true;
    let release = Release::new(start);
    let refusal = release.upgrade(&values(Standby, false)).unwrap_err();
    assert!(refusal.contains("room for two RDB files"), "{refusal}");
    assert!(release.is_primary() && release.site().record().handover.is_none());
}

#[test]
fn a_confirmation_to_discard_counts_once() {
    let release = Release::new(standby());
    release.upgrade(&values(Standby, true)).unwrap();
    release.change(|site| {
        site.declines = true;
        site.servers.iter_mut().for_each(|it| it.is_fed = false);
        site.state.remove("status");
    });
    assert!(
        release
            .upgrade(&values(Standby, true))
            .unwrap_err()
            .contains("local data")
    );
    assert!(release.upgrade(&values(Standby, false)).is_err());
    release.upgrade(&values(Standby, true)).unwrap();
    assert!(release.site().servers.iter().all(|it| it.is_fed));
}

#[test]
fn no_role_change_or_standby_removes_a_shard_with_data() {
    for (start, role) in [
        (standby(), Standby),
        (standby(), Primary),
        (primary(), Standby),
    ] {
        let refusal = Release::new(start)
            .job(&sized(role, false, 1), Phase::Before)
            .unwrap_err();
        assert!(refusal.contains("shards"), "{refusal}");
    }
}

#[test]
fn a_leftover_standby_server_never_replaces_a_cluster() {
    let mut start = primary();
    (start.servers[1].is_standby, start.servers[1].is_fed) = (true, true);
    start.servers[2].up_from = u64::MAX;
    let release = Release::new(start);
    release.job(&values(Primary, true), Phase::After).unwrap();
    assert!(release.site().servers[0].run == 0 && release.site().servers[1].writes > 0);
    release.change(|site| site.servers[2].up_from = 0);
    release.job(&values(Primary, false), Phase::After).unwrap();
    assert!(release.is_primary());
}

/// A server restarts or stays down at any moment of any role change. The user then retries or returns to the old role, and forces a
/// promotion only if a refusal asks for it.
#[test]
fn no_second_failure_in_a_role_change_loses_a_write_or_is_a_dead_end() {
    let stride = if cfg!(debug_assertions) { 13 } else { 1 };
    let changes = [
        (primary(), values(Standby, false)),
        (standby(), values(Primary, false)),
        (beside_a_primary(standby(), true), values(Primary, true)),
    ];
    let mut cases = Vec::new();
    for (start, wanted) in &changes {
        for (server, stays_down, gives_up) in
            (0..4).flat_map(|server| [0, 1, 2, 3].map(|bits| (server, bits & 1 > 0, bits & 2 > 0)))
        {
            cases.extend((0..16).map(|second| {
                (
                    start,
                    wanted,
                    (server, start.now + second * 1_000, stays_down),
                    gives_up,
                )
            }));
        }
    }
    let mut failures = 0;
    for (start, wanted, accident, gives_up) in cases.into_iter().step_by(stride) {
        let name = format!("{:?} {accident:?} {gives_up}", wanted.replication.common());
        println!("{name}");
        let release = Release::new(start.clone());
        release.change(|site| site.accident = Some(accident));
        let mut result = release.upgrade(wanted);
        release.change(|site| {
            site.accident = None;
            site.servers
                .iter_mut()
                .for_each(|it| it.up_from = it.up_from.min(site.now));
        });
        let mut next = wanted.clone();
        if let Err(why) = &result {
            failures += 1;
            if wanted.replication.role == Standby && (gives_up || why.contains("do not promote")) {
                next = values(Primary, false);
            }
        }
        for _ in 0..3 {
            result = release.upgrade(&next);
            match &result {
                Ok(()) => break,
                Err(why) if why.contains("forcePromotion") => next = values(Primary, true),
                Err(why) if why.contains("do not promote") => next = values(Primary, false),
                Err(_) => {}
            }
        }
        assert_eq!(result, Ok(()), "{name}");
        release.change(|site| site.advance_by(5_000));
        assert!(
            if next.replication.role == Primary {
                release.is_primary()
            } else {
                release.is_standby()
            },
            "{name}"
        );
    }
    assert!(failures > 3, "only {failures} upgrades failed");
}
