//! Servers move slots by themselves, where each of them can: Valkey since version 9.0, and Redis since 8.4 (see `imports`).
//!
//! A master is told once which slots it gives to whom, and looked at until it has. What a run that was killed has begun goes on
//! meanwhile, and is found by the next one.

use midships_client_redis::migration::Task;
use midships_client_redis::{self as redis, NodeId, Request, SlotMigration, Stage};
use midships_engine::step::{Memory, Problem, Unanswered, Verdict};
use midships_operations_workloads::verdict::wait_with;

use crate::desired::Shard;
use crate::imports::{Imports, batch_size};
use crate::query::Observation;
use crate::view::{Landscape, Standing, View};
use crate::vocabulary::{Answer, Command, Query};

/// How many times in a row a master may fail to give slots to another one.
const FAILURES: usize = 5;
/// How old the last failure may be to count, in seconds. After that a person has changed something, and it is tried again.
const RECENT: u64 = 10;
/// How often it is told how many keys have arrived, in milliseconds.
const TELLING: i64 = 5_000;

/// What masters tell of slots that they move by themselves.
pub(crate) struct Migrations<'a> {
    /// Each master with those that it gives or gets, the newest first.
    told: Vec<(Standing<'a>, &'a [SlotMigration])>,
    /// Whether every server can do that, replicas too, since those are told of it.
    can: bool,
    /// Present on Redis, which has another protocol than Valkey.
    imports: Option<Imports<'a>>,
}

impl<'a> Migrations<'a> {
    /// Reads what servers were asked.
    ///
    /// # Errors
    /// One did not answer.
    pub(crate) fn seen(landscape: &Landscape<'a>, view: View<'a>) -> Result<Self, Unanswered> {
        let (mut told, mut can) = (Vec::new(), true);
        for one in landscape.servers() {
            match view.slot_migrations(one.server)? {
                // A replica tells of what its master gets.
                Some(migrations) if one.myself().is_master() => told.push((one, migrations)),
                Some(_) => {}
                None => can = false,
            }
        }
        Ok(Self {
            told,
            can,
            imports: Imports::seen(landscape, view),
        })
    }

    /// Whether every server can move slots by itself.
    pub(crate) fn can(&self) -> bool {
        self.can
    }

    /// Those that go on, with the master that tells of it.
    fn under_way(&self) -> impl Iterator<Item = (&Standing<'a>, &'a SlotMigration)> {
        self.told.iter().flat_map(|(one, migrations)| {
            let under_way = migrations.iter();
            let under_way = under_way.filter(|migration| migration.stage == Stage::UnderWay);
            under_way.map(move |migration| (one, migration))
        })
    }

    /// Whether any goes on.
    pub(crate) fn is_under_way(&self) -> bool {
        self.under_way().next().is_some()
    }

    /// Those that go on and that a master gives.
    fn given(&self) -> impl Iterator<Item = (&Standing<'a>, &'a SlotMigration)> {
        self.under_way()
            .filter(|(one, migration)| migration.from.as_ref() == Some(&one.myself().id))
    }

    /// Has masters give slots as tasks want it, and waits for those that do.
    pub(crate) fn assess(
        &self,
        tasks: &[Task],
        why: String,
        seen: &Observation,
    ) -> Verdict<Command> {
        if let Some(imports) = &self.imports {
            return imports.assess(tasks, &why);
        }
        let (mut commands, mut why) = (Vec::new(), why);
        for task in tasks {
            let (from, to) = (&task.from.id, &task.to.id);
            // What it gives already arrives first, wherever that is.
            if self.given().any(|(one, _)| one.myself().id == *from) {
                continue;
            }
            let before = self.between(from, to);
            let failed = |migration: &&&SlotMigration| migration.stage == Stage::Failed;
            let failures = before.iter().take_while(failed).count();
            if let Some(last) = before.first().filter(failed) {
                let words = self.words(last);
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
            let slots = task
                .slots
                .iter()
                .take(batch_size(&before, |stage| stage == Stage::Failed))
                .collect();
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

    /// What a master tells of what it has given to another one or tried to, the newest first.
    fn between(&self, from: &NodeId, to: &NodeId) -> Vec<&'a SlotMigration> {
        let giver = self.told.iter().find(|(one, _)| one.myself().id == *from);
        let migrations = giver.map_or(&[][..], |(_, migrations)| migrations).iter();
        migrations
            .filter(|one| one.from.as_ref() == Some(from) && one.to.as_ref() == Some(to))
            .collect()
    }

    /// Why one failed. A source may know no more than that its target has closed the connection.
    fn words(&self, failed: &SlotMigration) -> &'a str {
        let told = self.told.iter().flat_map(|(_, migrations)| *migrations);
        let ends = told.filter(|one| one.name == failed.name && !one.message.is_empty());
        let target = |one: &&SlotMigration| one.message.starts_with("Connection lost to");
        ends.min_by_key(target)
            .map_or("no reason reported", |one| one.message.as_str())
    }

    /// Waits for what goes on, and tells how many keys have arrived.
    pub(crate) fn wait(&self, why: &str, seen: &Observation) -> Verdict<Command> {
        if let Some(imports) = &self.imports {
            return imports.assess(&[], why);
        }
        let pace = Pace::of(self, seen);
        let why = format!("{why}{}", pace.as_ref().map(Pace::told).unwrap_or_default());
        wait_with(why, pace.map(Pace::remembered).unwrap_or_default())
    }
}

/// The question how many keys of slots that are under way both ends have, once in a while.
pub(crate) fn ask_keys(shards: &[Shard], seen: &Observation) -> Vec<Query> {
    let view = View::new(seen);
    let Ok(landscape) = view.landscape(shards) else {
        return Vec::new();
    };
    match Migrations::seen(&landscape, view) {
        Ok(migrations) if migrations.imports.is_none() && Pace::is_due(seen) => {
            let ends = migrations.under_way();
            ends.map(|(one, migration)| keys(one, migration)).collect()
        }
        _ => Vec::new(),
    }
}

fn keys(one: &Standing<'_>, migration: &SlotMigration) -> Query {
    Query::redis(
        &one.server.address,
        Request::KeyCounts(migration.slots.clone()),
    )
}

/// How far the keys of slots that are under way are, as they were counted last.
#[derive(Clone, Copy, Debug, Eq, PartialEq)]
struct Pace {
    /// When they were counted first, in milliseconds, and how many had arrived.
    since: i64,
    first: i64,
    /// When they were counted last, how many had arrived, and how many there were.
    counted: i64,
    arrived: i64,
    all: i64,
}

impl Pace {
    /// Whether they have not been counted for a while.
    fn is_due(seen: &Observation) -> bool {
        let now = i64::try_from(seen.now).unwrap_or(i64::MAX);
        Self::known(&seen.memory).is_none_or(|pace| now - pace.counted >= TELLING)
    }

    /// What was remembered, or counted in this observation.
    fn of(migrations: &Migrations<'_>, seen: &Observation) -> Option<Self> {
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
        // With another slot migration it begins anew.
        let known = known.filter(|known| known.first <= arrived && known.all <= all);
        Some(Self {
            since: known.map_or(counted, |known| known.since),
            first: known.map_or(arrived, |known| known.first),
            counted,
            arrived,
            all,
        })
    }

    /// In words for the log.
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
