//! The verdicts with which steps wait.

use midships_engine::step::{Memory, Problem, Progress, Seen, Unanswered, Verdict};

use crate::vocabulary::{Answer, Command, Query};

/// How long a plan that moves slots waits while none does, in milliseconds.
const STANDSTILL: i64 = 120_000;
/// The key under which a step remembers since when it waits.
pub(crate) const SINCE: &str = "since";

/// What a step sees.
pub type Observation = Seen<Query, Answer>;

/// Who did not answer and why, on a line.
pub(crate) fn told(silent: &[Unanswered]) -> String {
    let told = silent
        .iter()
        .map(|one| format!("{}: {}", one.object, one.why));
    told.collect::<Vec<_>>().join("; ")
}

/// Waits while nothing moves, but not for long: all of the moving may take much longer.
pub(crate) fn patient(why: String, seen: &Observation) -> Verdict<Command> {
    let now = i64::try_from(seen.now).unwrap_or(i64::MAX);
    let since = seen.memory.get(SINCE).copied().unwrap_or(now);
    if now - since > STANDSTILL {
        return Verdict::Fail(Problem {
            object: "the cluster".to_owned(),
            why: format!("slot migration has stalled for {} s: {why}", STANDSTILL / 1_000),
            remedy: "check the listed objects with `kubectl describe`, then run helm upgrade with working values, or helm \
             rollback".to_owned(),
        });
    }
    let mut memory = seen.memory.clone();
    memory.insert(SINCE.to_owned(), since);
    Verdict::Wait {
        why,
        progress: None,
        memory,
    }
}

pub(crate) fn waiting(why: String, progress: Option<Progress>) -> Verdict<Command> {
    Verdict::Wait {
        why,
        progress,
        memory: Memory::new(),
    }
}
