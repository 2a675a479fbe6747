//! Runs the pods' decisions through seeded histories of accidents.
//!
//! `MIDSHIPS_HISTORIES` sets how many each test runs, and `MIDSHIPS_FIRST_SEED` where they begin. A failure prints its seed and events.

mod disk;
mod ledger;
mod sentinel;
mod server;
mod shard;

use std::cell::RefCell;
use std::fmt;

thread_local! {
    static TRACE: RefCell<Option<Vec<String>>> = const { RefCell::new(None) };
}

/// Notes an event, while a failed history is repeated.
fn note(event: fmt::Arguments<'_>) {
    TRACE.with_borrow_mut(|trace| {
        trace
            .iter_mut()
            .for_each(|trace| trace.push(event.to_string()))
    });
}

fn run(default: u64, history: fn(u64) -> Result<(), String>) {
    let number = |name| {
        std::env::var(name)
            .ok()
            .map(|text| text.parse::<u64>().unwrap())
    };
    let first = number("MIDSHIPS_FIRST_SEED").unwrap_or(0);
    let seeds = first..first + number("MIDSHIPS_HISTORIES").unwrap_or(default);
    let failed: Vec<u64> = seeds
        .filter(|seed| history(*seed).is_err())
        .take(20)
        .collect();
    let traces = failed.iter().map(|seed| {
        TRACE.set(Some(Vec::new()));
        let violation = history(*seed).unwrap_err();
        (TRACE.take().unwrap(), seed, violation)
    });
    if let Some((trace, seed, violation)) = traces.min_by_key(|(trace, ..)| trace.len()) {
        panic!(
            "seeds {failed:?} fail. The shortest is {seed}:\n{}\n{violation}",
            trace.join("\n")
        );
    }
}

#[test]
fn sentinel_releases_keep_their_data_and_serve() {
    run(100_000, sentinel::history);
}

#[test]
fn cluster_shards_keep_their_data_and_serve() {
    run(100_000, shard::history);
}
