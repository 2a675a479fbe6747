//! Atomic slot migration, which is used if every server runs Valkey 9.0 or later. That of Redis
//! is not safe (see `imports`).
//!
//! One command starts a migration, and the masters are then polled until it ends. If the Job is
//! killed, the migration continues, and the next run finds it.

use midships_client_redis::migration::SlotMigrationTask;
use midships_client_redis::{self as redis, NodeId, Request, SlotMigration, SlotMigrationState};
use midships_engine::step::{Memory, Problem, RequestFailure, Verdict};
use midships_operations_workloads::verdict::wait_with;

use crate::desired::Shard;
use crate::query::Observation;
use crate::view::{ClusterTopology, ObservationReader, ServerClusterView};
use crate::vocabulary::{Answer, Command, Query};

/// The number of consecutive failed migrations between two masters that fails the step.
const FAILURES: usize = 5;
/// For how many seconds the last failed slot migration blocks a retry. After that, the user may
/// have fixed the cause, so the migration is started again.
const RECENT: u64 = 10;
/// The interval between progress reports, in milliseconds.
const TELLING: i64 = 5_000;

/// The atomic slot migrations that the masters report.
pub(crate) struct AtomicSlotMigrations<'a> {
    /// Each master with its outgoing and incoming migrations, newest first.
    told: Vec<(ServerClusterView<'a>, &'a [SlotMigration])>,
    /// Whether every server supports atomic migration. Replicas must too, because the migration is
    /// replicated to them.
    can: bool,
}

impl<'a> AtomicSlotMigrations<'a> {
    /// Reads the migrations from an observation.
    ///
    /// # Errors
    /// Fails if a server did not respond.
    pub(crate) fn seen(
        landscape: &ClusterTopology<'a>,
        view: ObservationReader<'a>,
    ) -> Result<Self, RequestFailure> {
        let (mut told, mut can) = (Vec::new(), true);
        for one in landscape.servers() {
            can &= !matches!(
                view.answer(one.server, Request::SlotMigrations)?,
                redis::Answer::SlotImports(_)
            );
            match view.slot_migrations(one.server)? {
                // Skip replicas, because they only report the same slot imports as their master.
                Some(migrations) if one.myself().is_master() => told.push((one, migrations)),
                Some(_) => {}
                None => can = false,
            }
        }
        Ok(Self { told, can })
    }

    /// Whether every server supports atomic migration.
    pub(crate) fn can(&self) -> bool {
        self.can
    }

    /// The running migrations, each with the master that reports it.
    fn under_way(&self) -> impl Iterator<Item = (&ServerClusterView<'a>, &'a SlotMigration)> {
        self.told.iter().flat_map(|(one, migrations)| {
            let under_way = migrations.iter();
            let under_way =
                under_way.filter(|migration| migration.stage == SlotMigrationState::UnderWay);
            under_way.map(move |migration| (one, migration))
        })
    }

    pub(crate) fn is_under_way(&self) -> bool {
        self.under_way().next().is_some()
    }

    /// The running migrations as their sources report them.
    fn outgoing(&self) -> impl Iterator<Item = (&ServerClusterView<'a>, &'a SlotMigration)> {
        self.under_way()
            .filter(|(one, migration)| migration.from.as_ref() == Some(&one.myself().id))
    }

    /// Starts the migrations for `tasks`, or waits for the running ones.
    pub(crate) fn assess(
        &self,
        tasks: &[SlotMigrationTask],
        why: String,
        seen: &Observation,
    ) -> Verdict<Command> {
        let (mut commands, mut why) = (Vec::new(), why);
        for task in tasks {
            let (from, to) = (&task.from.id, &task.to.id);
            // Start no new migration from a source master that is still running one, even to
            // another target.
            if self.outgoing().any(|(one, _)| one.myself().id == *from) {
                continue;
            }
            let before = self.between(from, to);
            let failed =
                |migration: &&&SlotMigration| migration.stage == SlotMigrationState::Failed;
            let failures = before.iter().take_while(failed).count();
            if let Some(last) = before.first().filter(failed) {
                let words = self.failure_message(last);
                if failures >= FAILURES && last.seconds < RECENT {
                    return Verdict::Fail(Problem {
                        object: format!("slots {}", last.slots),
                        why: format!(
                            "{} failed {failures} times to migrate them to {}: {words}",
                            task.from.address, task.to.address
                        ),
                        remedy: "fix the server's error (for OOM, raise server.resources.limits.memory or memory.percent), then run the \
                         upgrade again"
                            .to_owned(),
                    });
                }
                why = format!(
                    "{why}; a migration from {} failed: {words}",
                    task.from.address
                );
            }
            let slots = task.slots.iter().take(batch_size(&before)).collect();
            let request = Request::MigrateSlots {
                slots,
                to: to.clone(),
            };
            commands.push(Command::redis(&task.from.address, request));
        }
        if commands.is_empty() {
            return self.wait(&why, seen);
        }
        Verdict::Act { commands, why }
    }

    /// The migrations from `from` to `to` as the source reports them, newest first.
    fn between(&self, from: &NodeId, to: &NodeId) -> Vec<&'a SlotMigration> {
        let giver = self.told.iter().find(|(one, _)| one.myself().id == *from);
        let migrations = giver.map_or(&[][..], |(_, migrations)| migrations).iter();
        migrations
            .filter(|one| one.from.as_ref() == Some(from) && one.to.as_ref() == Some(to))
            .collect()
    }

    /// The most informative error of a failed migration. The source may only know that the target
    /// closed the connection.
    fn failure_message(&self, failed: &SlotMigration) -> &'a str {
        let told = self.told.iter().flat_map(|(_, migrations)| *migrations);
        let ends = told.filter(|one| one.name == failed.name && !one.message.is_empty());
        let target = |one: &&SlotMigration| one.message.starts_with("Connection lost to");
        ends.min_by_key(target)
            .map_or("no reason reported", |one| one.message.as_str())
    }

    /// Waits for the running migrations, and reports how many keys have arrived.
    pub(crate) fn wait(&self, why: &str, seen: &Observation) -> Verdict<Command> {
        let pace = MigrationProgress::of(self, seen);
        let why = format!(
            "{why}{}",
            pace.as_ref()
                .map(MigrationProgress::told)
                .unwrap_or_default()
        );
        wait_with(
            why,
            pace.map(MigrationProgress::remembered).unwrap_or_default(),
        )
    }
}

/// How many slots to migrate at once, given the earlier migrations, newest first. Servers buffer the writes to migrating slots and give
/// up when the buffer overflows, so the batch shrinks after a failure and then grows again.
fn batch_size(history: &[&SlotMigration]) -> usize {
    let slots = |one: &SlotMigration| usize::from(one.slots.len());
    match history.first() {
        Some(last) if last.stage == SlotMigrationState::Failed => (slots(last) / 4).max(1),
        Some(last)
            if history
                .iter()
                .any(|one| one.stage == SlotMigrationState::Failed) =>
        {
            slots(last) * 2
        }
        _ => usize::MAX,
    }
}

/// The queries that count the keys of migrating slots at both ends, if a progress report is due.
pub(crate) fn ask_keys(shards: &[Shard], seen: &Observation) -> Vec<Query> {
    let view = ObservationReader::new(seen);
    let Ok(landscape) = view.landscape(shards) else {
        return Vec::new();
    };
    match AtomicSlotMigrations::seen(&landscape, view) {
        Ok(migrations) if migrations.can && MigrationProgress::is_due(seen) => {
            let ends = migrations.under_way();
            ends.map(|(one, migration)| keys(one, migration)).collect()
        }
        _ => Vec::new(),
    }
}

fn keys(one: &ServerClusterView<'_>, migration: &SlotMigration) -> Query {
    Query::redis(
        &one.server.address,
        Request::KeyCounts(migration.slots.clone()),
    )
}

/// The progress of the running migrations at the last key count.
#[derive(Clone, Copy, Debug, Eq, PartialEq)]
struct MigrationProgress {
    /// When the migrated keys were first counted, in milliseconds. `first` is the number of keys on
    /// the targets at that time.
    since: i64,
    first: i64,
    /// When the migrated keys were last counted. At that time, `arrived` of `all` keys were on the
    /// targets.
    counted: i64,
    arrived: i64,
    all: i64,
}

impl MigrationProgress {
    /// Whether the next progress report is due, so that the keys of the migrating slots must be
    /// counted again.
    fn is_due(seen: &Observation) -> bool {
        let now = i64::try_from(seen.now).unwrap_or(i64::MAX);
        Self::known(&seen.memory).is_none_or(|pace| now - pace.counted >= TELLING)
    }

    /// Computes the migration progress from this observation's key counts. Without counts, returns
    /// the progress that an earlier observation stored.
    fn of(migrations: &AtomicSlotMigrations<'_>, seen: &Observation) -> Option<Self> {
        let known = Self::known(&seen.memory);
        let counts = migrations.under_way().map(|(one, migration)| {
            let answer = seen.answer(&keys(one, migration))?.as_ref().ok()?;
            let Answer::Redis(redis::Answer::KeyCounts(counts)) = answer else {
                return None;
            };
            let keys: u64 = counts.iter().map(|(_, keys)| keys).sum();
            let is_given = migration.from.as_ref() == Some(&one.myself().id);
            Some((is_given, i64::try_from(keys).ok()?))
        });
        let Some(counts) = counts.collect::<Option<Vec<_>>>() else {
            return known;
        };
        let of = |given| {
            let ends = counts.iter().filter(|(is_given, _)| *is_given == given);
            ends.map(|(_, keys)| keys).sum()
        };
        let (arrived, all) = (of(false), of(true));
        let counted = i64::try_from(seen.now).unwrap_or(i64::MAX);
        // Discard the stored progress if a key count has dropped. That means that another migration
        // has started, so the rate is measured again.
        let known = known.filter(|known| known.first <= arrived && known.all <= all);
        Some(Self {
            since: known.map_or(counted, |known| known.since),
            first: known.map_or(arrived, |known| known.first),
            counted,
            arrived,
            all,
        })
    }

    /// Formats the progress for the log.
    fn told(&self) -> String {
        let Self { arrived, all, .. } = self;
        let (keys, milliseconds) = (arrived - self.first, self.counted - self.since);
        let mut told = format!("; {arrived} of {all} keys of the migrating slots have arrived");
        if keys > 0 && milliseconds > 0 {
            let rate = keys * 1_000 / milliseconds;
            let left = (all - arrived).max(0) * milliseconds / keys / 1_000;
            told = format!("{told}, {rate} keys/s, about {left} s left");
        }
        told
    }

    fn known(memory: &Memory) -> Option<Self> {
        let of = |name| memory.get(name).copied();
        Some(Self {
            since: of("keys since")?,
            first: of("keys first")?,
            counted: of("keys counted")?,
            arrived: of("keys arrived")?,
            all: of("keys all")?,
        })
    }

    fn remembered(self) -> Memory {
        let named = [
            ("keys since", self.since),
            ("keys first", self.first),
            ("keys counted", self.counted),
            ("keys arrived", self.arrived),
            ("keys all", self.all),
        ];
        named.map(|(name, value)| (name.to_owned(), value)).into()
    }
}
