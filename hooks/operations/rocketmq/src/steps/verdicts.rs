//! The verdicts that several steps return.

use midships_engine::step::{Memory, Moment, Progress, Verdict};
use midships_operations_workloads::verdict::{act, remembering};

use crate::guard::Clearance;
use crate::query::Observation;
use crate::vocabulary::Command;

/// The most commands that are performed between two looks.
pub(super) const BATCH: usize = 100;

/// These commands, a batch of them at a time; done where there are none.
pub(super) fn acting(mut commands: Vec<Command>, what: &str) -> Verdict<Command> {
    if commands.is_empty() {
        return Verdict::Done;
    }
    let why = format!("{} {what}", commands.len());
    commands.truncate(BATCH);
    Verdict::Act { commands, why }
}

/// What is remembered of a server that was seen to be out of date.
pub(super) const OUTDATED: &str = "outdated";

/// A wait of a server that was seen to be out of date, which the next look may believe: one look may
/// be older than the last change.
pub(super) fn wait_again(why: String) -> Verdict<Command> {
    remembering(why, OUTDATED, 1)
}

/// Whether the look before this one found the server out of date too.
pub(super) fn is_believed(seen: &Observation) -> bool {
    seen.memory.contains_key(OUTDATED)
}

/// The eviction of a pod that was cleared for it, else a wait that says why it was not.
pub(super) fn evicting(cleared: Result<Clearance, String>, why: String) -> Verdict<Command> {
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

/// What follows from a look at many objects: commands for those that need any, else a wait for those that are not ready, else
/// nothing more. `need` says what those that need commands are, `waits` begins what is said of the others.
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

/// The seconds since a remembered moment, and that moment; since now if nothing is remembered.
pub(super) fn since(memory: &Memory, key: &str, now: Moment) -> (u64, i64) {
    let now = i64::try_from(now).unwrap_or(i64::MAX);
    let started = memory.get(key).copied().unwrap_or(now);
    (u64::try_from((now - started) / 1_000).unwrap_or(0), started)
}

/// Waits while some of a total number of seconds have passed, and remembers the start for [`since`].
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
