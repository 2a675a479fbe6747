//! Slot moves between Redis servers that differ, or that have `CLUSTER MIGRATION`. It wraps the simulated cluster, whose own atomic
//! migration is Valkey's.

use std::sync::{Arc, Mutex};

use midships_client_redis::{InfoFields, Request, SlotMigrationState};
use midships_engine::report::Outcome;
use midships_engine::runner;
use midships_engine::simulation::{SharedState, SimulatedWorld, Simulation, locked};
use midships_engine::step::{Phase, RequestFailure};
use midships_engine::world::CommandFault;

use super::*;
use crate::place_slots::{MigrateSlotsOperation, MigrationPurpose};
use crate::vocabulary::{Answer, Command, Query};

/// Changes the response of the server at an address.
type Edit = fn(&str, &Request, &mut redis::Answer);

#[derive(Clone)]
struct RedisCluster(SimulatedCluster, Edit);

impl RedisCluster {
    fn active(&mut self) -> impl Iterator<Item = &mut SlotMigration> {
        let all = self
            .0
            .servers
            .values_mut()
            .flat_map(|one| one.given.iter_mut().flatten());
        all.map(|(one, _)| one)
            .filter(|one| one.stage == SlotMigrationState::UnderWay)
    }
}

impl Simulation for RedisCluster {
    type Query = Query;
    type Answer = Answer;
    type Command = Command;

    fn ask(&mut self, now: Moment, query: &Query) -> Result<Answer, RequestFailure> {
        let mut answer = self.0.ask(now, query)?;
        if let (Query::Redis { address, request }, Answer::Redis(answer)) = (query, &mut answer) {
            if let redis::Answer::SlotMigrations(Some(all)) = answer {
                *answer = redis::Answer::SlotImports(all.clone());
            }
            self.1(address, request, answer);
        }
        Ok(answer)
    }

    fn perform(&mut self, now: Moment, command: &Command) -> Result<(), CommandFault> {
        match command {
            Command::Redis {
                request: Request::CancelImport(name),
                ..
            } => {
                self.active().find(|one| one.name == *name).unwrap().stage =
                    SlotMigrationState::Cancelled;
                Ok(())
            }
            other => self.0.perform(now, other),
        }
    }

    fn advance(&mut self, to: Moment) {
        self.0.advance(to);
    }

    fn fingerprint(&self) -> String {
        self.0.fingerprint()
    }

    fn invariant(&self) -> Result<(), String> {
        self.0.invariant()
    }
}

fn two_of_three() -> SimulatedCluster {
    SimulatedCluster::standing(&desired(3, 1))
        .with_owners(&desired(2, 1))
        .with_slot_migrations(0)
}

fn run(
    start: SimulatedCluster,
    operation: &MigrateSlotsOperation,
    edit: Edit,
) -> (Outcome, RedisCluster) {
    let ground = Arc::new(Mutex::new(SharedState::new(RedisCluster(start, edit))));
    let outcome = runner::run(&mut SimulatedWorld::new(&ground, "job"), operation, "job").unwrap();
    let end = locked(&ground).simulation.clone();
    end.invariant().unwrap();
    (outcome, end)
}

fn rebalance(wanted: DesiredRelease) -> MigrateSlotsOperation {
    MigrateSlotsOperation::new(wanted, MigrationPurpose::RebalanceSlots, Phase::After)
}

fn drain() -> MigrateSlotsOperation {
    MigrateSlotsOperation::new(desired(2, 1), MigrationPurpose::DrainShards, Phase::Before)
}

#[test]
fn redis_moves_slots_key_by_key_and_cancels_an_import() {
    let slots = Slots::all().iter().take(9).collect::<Slots>();
    let importing = two_of_three().with_migrating(
        "shop-redis-cluster-shard-0-0",
        "shop-redis-cluster-shard-2-0",
        &slots,
    );
    let (outcome, end) = run(importing, &rebalance(desired(3, 1)), |_, _, _| {});
    assert_eq!(outcome, Outcome::Done { changed: true });
    let all = end
        .0
        .servers
        .values()
        .flat_map(|one| one.given.iter().flatten());
    assert_eq!(
        all.map(|(one, _)| one.stage).collect::<Vec<_>>(),
        [SlotMigrationState::Cancelled]
    );
}

#[test]
fn no_slot_moves_while_any_server_has_another_version_or_module() {
    let edits: [Edit; 3] = [
        |address, request, answer| {
            if address.contains("shard-2-0") && *request == Request::Information("server") {
                *answer = redis::Answer::Information(InfoFields::of("redis_version:8.8.0"));
            }
        },
        |address, request, answer| {
            if address.contains("shard-0-1") && *request == Request::Information("server") {
                *answer = redis::Answer::Information(InfoFields::of("redis_version:6.2.0"));
            }
        },
        |address, request, answer| {
            if address.contains("shard-2-") && *request == Request::Modules {
                *answer = redis::Answer::Names(["ReJSON".to_owned()].into());
            }
        },
    ];
    for edit in edits {
        let standing = SimulatedCluster::standing(&desired(3, 1));
        for (start, operation) in [
            (standing, drain()),
            (two_of_three(), rebalance(desired(3, 1))),
        ] {
            let (outcome, end) = run(start, &operation, edit);
            assert!(
                matches!(&outcome, Outcome::Refused(it) if it.why.contains("cannot move")),
                "{outcome}"
            );
            assert_eq!(end.0.goes, 0);
        }
        let (outcome, _) = run(two_of_three(), &rebalance(desired(3, 1)).deferring(), edit);
        assert_eq!(outcome, Outcome::Done { changed: false });
    }
}

#[test]
fn search_indexes_stop_the_moves_that_break_them_unless_that_is_confirmed() {
    fn indexed(version: &str, request: &Request, answer: &mut redis::Answer) {
        match request {
            Request::SearchIndexes => {
                *answer = redis::Answer::Names(["products".to_owned()].into());
            }
            Request::Information("server") => {
                *answer = redis::Answer::Information(InfoFields::of(version));
            }
            _ => {}
        }
    }
    let old: Edit = |_, request, answer| indexed("redis_version:8.2.3", request, answer);
    let new: Edit = |_, request, answer| indexed("redis_version:8.4.0", request, answer);
    let mut confirmed = desired(3, 1);
    confirmed.requirements.allows_search_indexes = true;
    let standing = || Box::new(SimulatedCluster::standing(&desired(3, 1)));
    let two_of_three = || Box::new(two_of_three());
    for (start, operation, edit, is_refused) in [
        (standing(), drain(), old, true),
        (standing(), drain(), new, false),
        (two_of_three(), rebalance(desired(3, 1)), old, true),
        (two_of_three(), rebalance(desired(3, 1)), new, true),
        (two_of_three(), rebalance(confirmed), old, false),
    ] {
        let (outcome, _) = run(*start, &operation, edit);
        assert_eq!(
            matches!(outcome, Outcome::Refused(_)),
            is_refused,
            "{outcome}"
        );
    }
}
