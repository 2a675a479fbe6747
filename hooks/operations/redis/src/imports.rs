//! Decides which atomic slot migrations to start and cancel on Redis 8.4 and later.
//!
//! Redis retries a failed import forever, so one that keeps failing is canceled and started again with fewer slots. Canceling is safe
//! at any time, because it goes to the target, which alone decides whether it takes the slots over.

use midships_client_redis::migration::SlotMigrationTask;
use midships_client_redis::slot_imports::SlotImports;
use midships_client_redis::{self as redis, NodeId, Request, SlotMigration, Stage};
use midships_engine::step::{Problem, Verdict};
use midships_operations_workloads::verdict::{act, wait};

use crate::view::{ClusterTopology, ObservationReader, ServerClusterView};
use crate::vocabulary::Command;

/// After this many retries, an import is canceled.
const RETRIES: u32 = 2;
/// The step fails when a slot import keeps failing after this many imports in a row have already
/// been canceled.
const CANCELLATIONS: usize = 4;

/// The masters that have `CLUSTER MIGRATION`, with their migrations.
pub(crate) struct MasterSlotImports<'a>(Vec<(ServerClusterView<'a>, &'a SlotImports)>);

impl<'a> MasterSlotImports<'a> {
    /// Collects the slot imports that the masters report. Returns `None` if no master supports
    /// `CLUSTER MIGRATION`.
    pub(crate) fn seen(
        landscape: &ClusterTopology<'a>,
        view: ObservationReader<'a>,
    ) -> Option<Self> {
        let masters = landscape.servers().filter(|one| one.myself().is_master());
        let masters: Vec<_> = masters
            .filter_map(
                |one| match view.answer(one.server, Request::SlotMigrations) {
                    Ok(redis::Answer::SlotImports(imports)) => Some((one, imports)),
                    _ => None,
                },
            )
            .collect();
        (!masters.is_empty()).then_some(Self(masters))
    }

    /// Starts the slot migrations whose source and target masters are both idle, and otherwise
    /// waits for the running imports.
    pub(crate) fn assess(&self, tasks: &[SlotMigrationTask], why: &str) -> Verdict<Command> {
        if let Some((target, import)) = self.failing().next() {
            let failure = format!(
                "pod {} keeps failing to import slots: {}",
                target.server.pod, import.message
            );
            let history = self.history(import.from.as_ref(), &target.myself().id);
            let canceled = history
                .iter()
                .take_while(|one| one.stage != Stage::Success)
                .count();
            if canceled >= CANCELLATIONS && !tasks.is_empty() {
                return Verdict::Fail(Problem {
                    object: format!("slots {}", import.slots),
                    why: failure,
                    remedy: "fix the server's error, then run the upgrade again".to_owned(),
                });
            }
            return Verdict::Act {
                commands: self.cancellations(),
                why: format!("{failure}; canceling the import"),
            };
        }
        let is_busy = |id: &NodeId| {
            self.running()
                .any(|(_, one)| one.from.as_ref() == Some(id) || one.to.as_ref() == Some(id))
        };
        let free = tasks
            .iter()
            .filter(|task| !is_busy(&task.from.id) && !is_busy(&task.to.id));
        let free: Vec<SlotMigrationTask> = free.map(|task| self.sized(task)).collect();
        if !free.is_empty() {
            let why = format!("{why} (CLUSTER MIGRATION)");
            return act([Command::Import(free)], why);
        }
        // Report progress in slots instead of keys, because Redis hides the keys of slots that it
        // is importing.
        let targets = self
            .running()
            .filter(|(master, one)| one.to.as_ref() == Some(&master.myself().id));
        let mut parts = vec![why.to_owned()];
        parts.extend(targets.map(|(master, one)| {
            format!(
                "pod {} is importing {} slots",
                master.server.pod,
                one.slots.len()
            )
        }));
        wait(parts.join("; "))
    }

    /// Cancels the imports that keep failing.
    pub(crate) fn cancellations(&self) -> Vec<Command> {
        self.failing()
            .map(|(target, import)| {
                Command::redis(
                    &target.server.address,
                    Request::CancelImport(import.name.clone()),
                )
            })
            .collect()
    }

    fn running(&self) -> impl Iterator<Item = (ServerClusterView<'a>, &'a SlotMigration)> {
        self.0
            .iter()
            .filter_map(|&(master, imports)| Some((master, active(imports)?)))
    }

    fn failing(&self) -> impl Iterator<Item = (ServerClusterView<'a>, &'a SlotMigration)> {
        let retrying = self
            .0
            .iter()
            .filter(|(_, imports)| imports.retries >= RETRIES);
        retrying.filter_map(|&(master, imports)| Some((master, active(imports)?)))
    }

    /// The finished imports between two masters, newest first.
    fn history(&self, from: Option<&NodeId>, to: &NodeId) -> Vec<&'a SlotMigration> {
        let target = self
            .0
            .iter()
            .filter(|(master, _)| master.myself().id == *to);
        target
            .flat_map(|&(_, imports)| &imports.migrations)
            .filter(|one| one.from.as_ref() == from && one.stage != Stage::UnderWay)
            .collect()
    }

    fn sized(&self, task: &SlotMigrationTask) -> SlotMigrationTask {
        let history = self.history(Some(&task.from.id), &task.to.id);
        let size = batch_size(&history, |stage| stage != Stage::Success);
        SlotMigrationTask {
            slots: task.slots.iter().take(size).collect(),
            ..task.clone()
        }
    }
}

fn active(imports: &SlotImports) -> Option<&SlotMigration> {
    imports
        .migrations
        .iter()
        .find(|one| one.stage == Stage::UnderWay)
}

/// How many slots to migrate at once, given the earlier migrations, newest first. Servers buffer the writes to migrating slots and give
/// up when the buffer overflows, so the batch shrinks after a failure and then grows again.
pub(crate) fn batch_size(history: &[&SlotMigration], is_failure: fn(Stage) -> bool) -> usize {
    let slots = |one: &SlotMigration| usize::from(one.slots.len());
    match history.first() {
        Some(last) if is_failure(last.stage) => (slots(last) / 4).max(1),
        Some(last) if history.iter().any(|one| is_failure(one.stage)) => slots(last) * 2,
        _ => usize::MAX,
    }
}
