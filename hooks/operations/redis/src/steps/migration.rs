//! The steps that migrate slots. They share one implementation, and differ only in their
//! `SlotGoal`.

use midships_engine::step::{Limits, Verdict};
use midships_operations_workloads::verdict::act;

use super::condition::{Assessment, StepBehavior};
use crate::desired::Shard;
use crate::flushing::{self, FsyncPolicies};
use crate::query::Observation;
use crate::shard_slots::ShardSlots;
use crate::view::{
    ObservationReader, ask_cluster, ask_filled, ask_memory, ask_slot_migrations, describe_failures,
    members,
};
use crate::vocabulary::{Command, Query};
use crate::waits::patient;
use crate::{atomic, imports, moving};

/// The time limit of a whole migration. `MOVES` limits its number of batches.
const MOVING_SECONDS: u64 = 24 * 3_600;
const MOVES: u32 = 100_000;
/// How many batches in a row may fail. `PAUSE` is the delay between two, in milliseconds.
const FAILURES: u32 = 5;
const PAUSE: u64 = 100;

/// The slot assignment that a migration step must reach. The variants' fields are the slot owners
/// before and after the step.
#[derive(Clone, Copy)]
pub(crate) enum SlotGoal<'a> {
    Placed(&'a [ShardSlots], &'a [ShardSlots]),
    Emptied(&'a [ShardSlots], &'a [ShardSlots]),
    Repaired,
}

/// Migrates slots between shards.
pub(crate) struct MigrateSlotsStep<'a> {
    pub shards: &'a [Shard],
    pub flushing: Option<FsyncPolicies>,
    pub goal: SlotGoal<'a>,
}

impl StepBehavior for MigrateSlotsStep<'_> {
    fn shards(&self) -> &[Shard] {
        self.shards
    }

    fn rejoins(&self) -> bool {
        true
    }

    fn limits(&self) -> Limits {
        Limits {
            seconds: MOVING_SECONDS,
            attempts: MOVES,
            failures: FAILURES,
            poll_milliseconds: PAUSE,
            ..Limits::default()
        }
    }

    fn queries(&self, seen: &Observation) -> Vec<Query> {
        let mut wanted: Vec<Query> = ask_cluster(self.shards).collect();
        wanted.extend(ask_slot_migrations(self.shards));
        wanted.extend(atomic::ask_keys(self.shards, seen));
        if self.flushing.is_some() {
            wanted.extend(flushing::ask(self.shards));
        }
        if matches!(self.goal, SlotGoal::Repaired) {
            wanted.extend(ask_filled(ObservationReader::new(seen), self.shards));
        }
        wanted
    }

    fn assess(&self, seen: &Observation) -> Assessment {
        Ok(self.evaluate(false, seen))
    }

    /// A migration can be undone only if every shard had slots before it. A new shard cannot be
    /// emptied again, because a master that loses its last slot becomes a replica.
    fn undoable(&self) -> bool {
        let has_slots = |of: &ShardSlots| !of.slots.is_empty();
        matches!(self.goal, SlotGoal::Placed(before, _) if before.iter().all(has_slots))
    }

    fn undo_queries(&self) -> Vec<Query> {
        match self.goal {
            SlotGoal::Placed(..) => members(self.shards).map(ask_memory).collect(),
            _ => Vec::new(),
        }
    }

    fn undo(&self, seen: &Observation) -> Assessment {
        Ok(self.evaluate(true, seen))
    }

    fn relief(&self, seen: &Observation) -> Vec<Command> {
        let view = ObservationReader::new(seen);
        let restored = self.flushing.map(|one| one.taken_back(self.shards, seen));
        let mut commands = restored.unwrap_or_default();
        commands.extend(imports::cancellations(&view.answering(self.shards), view));
        commands
    }
}

impl MigrateSlotsStep<'_> {
    fn evaluate(&self, undoing: bool, seen: &Observation) -> Verdict<Command> {
        let view = ObservationReader::new(seen);
        let commands = imports::cancellations(&view.answering(self.shards), view);
        if !commands.is_empty() {
            return act(
                commands,
                "canceling slot imports, which can lose keys on this version",
            );
        }
        let commands = moving::reopened(&view.answering(self.shards));
        if !commands.is_empty() {
            let why = "restoring ASK redirects after a failover during slot migration";
            return act(commands, why);
        }
        let landscape = match view.landscape(self.shards) {
            Ok(landscape) => landscape,
            Err(silent) => return patient(describe_failures(&silent), seen),
        };
        let verdict = match (self.goal, undoing) {
            (SlotGoal::Placed(from, to) | SlotGoal::Emptied(from, to), false)
            | (SlotGoal::Placed(to, from), true) => {
                moving::assess(&landscape, view, from, to, seen)
            }
            (SlotGoal::Repaired, false) => match moving::repair(&landscape, view, seen) {
                Ok(verdict) => verdict,
                Err(unanswered) => return patient(describe_failures(&[unanswered]), seen),
            },
            (_, true) => return Verdict::Done,
        };
        match self.flushing {
            Some(flushing) => flushing.around(verdict, self.shards, seen),
            None => verdict,
        }
    }
}
