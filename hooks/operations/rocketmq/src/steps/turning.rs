//! The wait for producers to switch away from read-only masters.

use midships_engine::step::{Memory, Progress};

use super::verdicts::since;
use crate::query::Observation;

/// How long after a route refresh a producer may still use its old route, in seconds. The refresh
/// takes up to 3 s, and a send with two retries may be in flight.
pub(super) const SETTLE_SECONDS: u64 = 15;

/// How long a drained broker's commit log must not grow, in seconds.
const STILL_SECONDS: u64 = 5;

/// The extra time to wait while messages keep arriving, such as delayed ones that the broker
/// delivers itself.
///
/// The drain then continues anyway: the data stays on the volume, and clients retry their sends on
/// another broker.
pub(super) const STILL_PATIENCE_SECONDS: u64 = 60;

/// Returns the progress of the wait for producers to leave read-only masters, and the values to
/// store for the next poll. Returns `None` once they have switched to other masters.
///
/// They have switched when they have had time to refresh their routes and no more messages arrive.
/// `stored` is the sum of the masters' commit log ends.
pub(super) fn producer_switch_progress(
    seen: &Observation,
    route_refresh_seconds: u64,
    stored: i64,
) -> Option<(Progress, Memory)> {
    let (memory, now) = (&seen.memory, seen.now);
    let (drained, drained_since) = since(memory, "drained", now);
    let unchanged = memory.get("stored") == Some(&stored);
    let (still, still_since) = since(memory, if unchanged { "still" } else { "changed" }, now);
    let needed = route_refresh_seconds + SETTLE_SECONDS;
    let out_of_patience = drained >= needed + STILL_PATIENCE_SECONDS;
    if drained >= needed && (still >= STILL_SECONDS || out_of_patience) {
        return None;
    }
    let progress = Progress {
        done: drained.min(needed),
        total: needed,
        unit: "seconds".to_owned(),
    };
    let memory = Memory::from([
        ("drained".to_owned(), drained_since),
        ("still".to_owned(), still_since),
        ("stored".to_owned(), stored),
    ]);
    Some((progress, memory))
}
