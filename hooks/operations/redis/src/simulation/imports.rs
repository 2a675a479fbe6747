//! Simulates Redis 8.4's `CLUSTER MIGRATION` by wrapping the simulated cluster, which itself models
//! only Valkey's atomic slot migration.

use std::sync::{Arc, Mutex};

use midships_client_redis::migration::SlotMigrationTask;
use midships_client_redis::slot_imports::SlotImports;
use midships_client_redis::{Request, Stage};
use midships_engine::report::Outcome;
use midships_engine::runner;
use midships_engine::simulation::{SharedState, SimulatedWorld, Simulation, locked};
use midships_engine::step::{Phase, Unanswered};
use midships_engine::world::CommandFault;

use super::*;
use crate::place_slots::{MigrateSlotsOperation, MigrationPurpose};
use crate::vocabulary::{Answer, Command, Query};

/// A cluster in which a failed migration stays active until it is canceled.
#[derive(Clone)]
struct ImportingCluster(SimulatedCluster);

impl ImportingCluster {
    fn active(&mut self) -> impl Iterator<Item = &mut SlotMigration> {
        let all = self
            .0
            .servers
            .values_mut()
            .flat_map(|one| one.given.iter_mut().flatten());
        all.map(|(one, _)| one)
            .filter(|one| matches!(one.stage, Stage::UnderWay | Stage::Failed))
    }

    fn is_busy(&mut self, task: &SlotMigrationTask) -> bool {
        self.active().any(|one| {
            one.from
                .iter()
                .chain(&one.to)
                .any(|id| *id == task.from.id || *id == task.to.id)
        })
    }
}

impl Simulation for ImportingCluster {
    type Query = Query;
    type Answer = Answer;
    type Command = Command;

    fn ask(&mut self, now: Moment, query: &Query) -> Result<Answer, Unanswered> {
        let answer = self.0.ask(now, query)?;
        let (Query::Redis { address, .. }, Answer::Redis(redis::Answer::SlotMigrations(Some(all)))) =
            (query, &answer)
        else {
            return Ok(answer);
        };
        let mut imports = SlotImports {
            migrations: all.clone(),
            retries: 0,
        };
        for one in &mut imports.migrations {
            if one.stage == Stage::Failed && one.to.as_ref() == Some(&self.0.servers[address].id) {
                (one.stage, imports.retries) = (Stage::UnderWay, 3);
            }
        }
        Ok(Answer::Redis(redis::Answer::SlotImports(imports)))
    }

    fn perform(&mut self, now: Moment, command: &Command) -> Result<(), CommandFault> {
        match command {
            Command::Import(tasks) => {
                assert!(
                    !tasks.iter().any(|task| self.is_busy(task)),
                    "a master is busy"
                );
                for task in tasks {
                    if !self.is_busy(task) {
                        let request = Request::MigrateSlots {
                            slots: task.slots.clone(),
                            to: task.to.id.clone(),
                        };
                        self.0
                            .perform(now, &Command::redis(&task.from.address, request))?;
                    }
                }
            }
            Command::Redis {
                request: Request::CancelImport(name),
                ..
            } => {
                self.active().find(|one| one.name == *name).unwrap().stage = Stage::Cancelled;
            }
            other => self.0.perform(now, other)?,
        }
        Ok(())
    }

    fn requests(&self, command: &Command) -> usize {
        match command {
            Command::Import(tasks) => tasks.len(),
            _ => 1,
        }
    }

    fn perform_partly(&mut self, now: Moment, command: &Command, requests: usize) {
        if let Command::Import(tasks) = command {
            drop(self.perform(now, &Command::Import(tasks[..requests].to_vec())));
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

/// Scales from two shards to three.
fn rebalance(
    prepare: impl Fn(SimulatedCluster) -> SimulatedCluster,
) -> (Outcome, SimulatedCluster) {
    let start = prepare(SimulatedCluster::standing(&desired(3, 0)).with_owners(&desired(2, 0)));
    let ground = Arc::new(Mutex::new(SharedState::new(ImportingCluster(start))));
    let operation = MigrateSlotsOperation::new(
        desired(3, 0),
        MigrationPurpose::RebalanceSlots,
        Phase::After,
    );
    let outcome = runner::run(&mut SimulatedWorld::new(&ground, "job"), &operation, "job").unwrap();
    let mut end = locked(&ground).simulation.clone();
    end.invariant().unwrap();
    assert_eq!(end.active().count(), 0, "an import was left running");
    (outcome, end.0)
}

#[test]
fn a_failing_import_is_retried_with_fewer_slots() {
    // Without a failure, each of the two source masters needs one import. After a failure, the
    // first source needs three more: for a quarter of its slots, for half, and for the rest.
    for (failures, imports) in [(0, 2), (1, 5)] {
        let (outcome, end) = rebalance(|cluster| cluster.with_slot_migrations(failures));
        assert_eq!(outcome, Outcome::Done { changed: true });
        assert_eq!((end.migrated, end.goes), (imports, 0));
    }
}

#[test]
fn an_import_that_never_succeeds_is_canceled_and_reported() {
    let (outcome, _) = rebalance(|cluster| cluster.with_slot_migrations(u32::MAX));
    assert!(
        outcome.to_string().contains("Ran out of memory"),
        "{outcome}"
    );
}

#[test]
fn one_older_server_means_key_by_key_migration() {
    let older = "shop-redis-cluster-shard-1-0";
    let (outcome, end) =
        rebalance(|cluster| cluster.with_slot_migrations(0).with_former_version(older));
    assert_eq!(
        (outcome, end.migrated),
        (Outcome::Done { changed: true }, 0)
    );
}
