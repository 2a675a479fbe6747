//! The wait until clients have turned away from masters that were closed for writing.

use midships_engine::step::{Memory, Progress};

use super::verdicts::since;
use crate::query::Observation;

/// How long after a client's next look at the routes a producer may still send to where it sent
/// before: its look takes up to 3 s and it may be in the middle of a send with two retries.
pub(super) const SETTLE_SECONDS: u64 = 15;

/// How long a drained broker's message count has to stand still.
const STILL_SECONDS: u64 = 5;

/// How much longer than the clients need the drain waits for messages that go on arriving, such as
/// delayed ones that the broker itself puts. After that it goes on: the data stays on the volume
/// and a client's send is retried at another broker.
pub(super) const STILL_PATIENCE_SECONDS: u64 = 60;

/// How far clients are that turn away from closed masters, whose commit logs end there altogether, and what has to be
/// remembered of it; none when they have turned away. They have had the time to look at the routes then, and no message arrives
/// any more, which a producer may still send to where it sent before.
pub(super) fn turning(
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
