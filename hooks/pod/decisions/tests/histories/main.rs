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
    TRACE.with_borrow_mut(|trace| trace.iter_mut().for_each(|trace| trace.push(event.to_string())));
}

fn run(default: u64, history: fn(u64) -> Result<(), String>) {
    let number = |name| std::env::var(name).ok().map(|text| text.parse::<u64>().unwrap());
    let first = number("MIDSHIPS_FIRST_SEED").unwrap_or(0);
    for seed in first..first + number("MIDSHIPS_HISTORIES").unwrap_or(default) {
        if let Err(violation) = history(seed) {
            TRACE.set(Some(Vec::new()));
            drop(history(seed));
            panic!("seed {seed}:\n{}\n{violation}", TRACE.take().unwrap().join("\n"));
        }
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
