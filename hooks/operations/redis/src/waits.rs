//! Helpers with which steps tell the engine to wait and poll again.

use midships_engine::remedy::Remedy::{Rollback, Upgrade};
use midships_engine::step::{Problem, Verdict};
use midships_operations_workloads::verdict::wait_with;

use crate::query::Observation;
use crate::vocabulary::Command;

/// How long a slot migration may make no progress, in milliseconds.
const STANDSTILL: i64 = 120_000;
/// The key under which a step remembers, between polls, when it began to wait.
pub(crate) const SINCE: &str = "since";

/// Waits, but fails if the migration has stalled. The step's own time limit is too long to detect
/// that.
pub(crate) fn patient(why: String, seen: &Observation) -> Verdict<Command> {
    let now = i64::try_from(seen.now).unwrap_or(i64::MAX);
    let since = seen.memory.get(SINCE).copied().unwrap_or(now);
    if now - since > STANDSTILL {
        return Verdict::Fail(Problem {
            object: "the cluster".to_owned(),
            why: format!(
                "slot migration has stalled for {} s: {why}",
                STANDSTILL / 1_000
            ),
            remedy: format!(
                "check the listed objects with `kubectl describe`, then {Upgrade} with working values, or {Rollback}"
            ),
        });
    }
    let mut memory = seen.memory.clone();
    memory.insert(SINCE.to_owned(), since);
    wait_with(why, memory)
}
