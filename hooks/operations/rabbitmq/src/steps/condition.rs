//! The trait that every step implements.

use midships_engine::step::{Memory, Verdict};
use midships_model::rabbitmq::Values;

use crate::Command;
use crate::cluster::{ObservedCluster, Result};

pub(crate) type Assessment = Result<Verdict<Command>>;

/// A condition that a step establishes.
pub(crate) trait StepBehavior {
    /// The step's name.
    fn name(&self) -> String;

    fn assess(&self, cluster: &ObservedCluster<'_>) -> Assessment;

    /// How long the step may take, in seconds.
    fn seconds(&self, values: &Values) -> u32 {
        values.restart_seconds()
    }

    /// How many consecutive attempts may fail.
    fn failures(&self) -> u32 {
        60
    }
}

/// Returns from the caller unless the verdict is `Done`.
macro_rules! require {
    ($verdict:expr) => {
        match $verdict {
            midships_engine::step::Verdict::Done => {}
            unfinished => return Ok(unfinished),
        }
    };
}
pub(crate) use require;

/// Waits for some seconds after the step's last action.
pub(crate) fn pause(cluster: &ObservedCluster<'_>, seconds: i64, why: &str) -> Verdict<Command> {
    const SINCE: &str = "paused_since";
    let now = cluster.seen.now.cast_signed();
    let since = cluster.seen.memory.get(SINCE).copied().unwrap_or(now);
    if now - since >= seconds * 1_000 {
        return Verdict::Done;
    }
    Verdict::Wait {
        why: why.to_owned(),
        progress: None,
        memory: Memory::from([(SINCE.to_owned(), since)]),
    }
}
