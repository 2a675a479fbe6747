//! Helpers that build the `Verdict`s (act, wait or done) that several steps return.

use midships_engine::step::{Memory, Moment, Progress, Verdict};
use midships_operations_workloads::verdict::{act, remembering};

use crate::guard::EvictionPermit;
use crate::query::Observation;
use crate::vocabulary::Command;

/// The maximum number of commands between two observations.
pub(super) const BATCH: usize = 100;

/// Runs the next batch of these commands, or returns `Done` if there are none.
pub(super) fn acting(mut commands: Vec<Command>, what: &str) -> Verdict<Command> {
    if commands.is_empty() {
        return Verdict::Done;
    }
    let why = format!("{} {what}", commands.len());
    commands.truncate(BATCH);
    Verdict::Act { commands, why }
}

/// The key under which a step remembers, between polls, that the previous observation found a
/// server outdated.
pub(super) const OUTDATED: &str = "outdated";

/// Waits and records that the server looked outdated. A second observation must confirm that,
/// because a single one may be stale.
pub(super) fn wait_again(why: String) -> Verdict<Command> {
    remembering(why, OUTDATED, 1)
}

/// Whether the previous observation also found the server outdated.
pub(super) fn was_seen_outdated(seen: &Observation) -> bool {
    seen.memory.contains_key(OUTDATED)
}

/// Evicts the pod if the safety check in `guard` approved it. Otherwise waits, and reports why the
/// check failed.
pub(super) fn evicting(cleared: Result<EvictionPermit, String>, why: String) -> Verdict<Command> {
    match cleared {
        Ok(clearance) => act([Command::Restart(clearance)], why),
        Err(why) => wait_again(why),
    }
}

pub(super) fn count(done: usize, total: usize, unit: &str) -> Progress {
    let number = |count: usize| u64::try_from(count).unwrap_or(u64::MAX);
    Progress {
        done: number(done),
        total: number(total),
        unit: unit.to_owned(),
    }
}

/// The verdict for a set of objects: run any commands, else wait for the unready objects, else
/// `Done`.
///
/// `need` describes the objects that need commands, and `waits` is the prefix of the wait message.
pub(super) fn of_many(
    commands: Vec<Command>,
    need: &str,
    waiting: &[String],
    waits: &str,
    (total, unit): (usize, &str),
) -> Verdict<Command> {
    if !commands.is_empty() {
        let why = format!("{} of {total} {unit} {need}", commands.len());
        Verdict::Act { commands, why }
    } else if waiting.is_empty() {
        Verdict::Done
    } else {
        Verdict::Wait {
            why: format!("{waits}{}", waiting.join("; ")),
            progress: Some(count(total - waiting.len(), total, unit)),
            memory: Memory::new(),
        }
    }
}

/// Returns the seconds elapsed since the time that the step stored under `key`, and that time. If
/// none is stored, the time is `now`.
pub(super) fn since(memory: &Memory, key: &str, now: Moment) -> (u64, i64) {
    let now = i64::try_from(now).unwrap_or(i64::MAX);
    let started = memory.get(key).copied().unwrap_or(now);
    (u64::try_from((now - started) / 1_000).unwrap_or(0), started)
}

/// Returns a wait that reports how many of the total seconds have passed, and remembers its start
/// time for [`since`].
pub(super) fn countdown(
    why: impl Into<String>,
    (done, total): (u64, u64),
    key: &str,
    started: i64,
) -> Verdict<Command> {
    let unit = "seconds".to_owned();
    Verdict::Wait {
        why: why.into(),
        progress: Some(Progress { done, total, unit }),
        memory: Memory::from([(key.to_owned(), started)]),
    }
}
