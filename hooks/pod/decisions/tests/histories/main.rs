//! Runs the pods' decisions through seeded histories of accidents.
//!
//! `MIDSHIPS_HISTORIES` sets how many each test runs, and `MIDSHIPS_FIRST_SEED` where they begin. A failure prints its seed and events.

#![cfg(test)]

mod disk;
mod elected;
mod fixed;
mod ledger;
mod sentinel;
mod server;
mod shard;

use std::cell::RefCell;
use std::fmt;
use std::ops::Range;

thread_local! {
    static TRACE: RefCell<Option<Vec<String>>> = const { RefCell::new(None) };
}

/// Notes an event, while a failed history is repeated.
fn note(event: fmt::Arguments<'_>) {
    TRACE.with_borrow_mut(|trace| {
        if let Some(trace) = trace {
            trace.push(event.to_string());
        }
    });
}

fn seeds(default: u64) -> Range<u64> {
    let number = |name| {
        std::env::var(name)
            .ok()
            .map(|text| text.parse::<u64>().unwrap())
    };
    let first = number("MIDSHIPS_FIRST_SEED").unwrap_or(0);
    first..first + number("MIDSHIPS_HISTORIES").unwrap_or(default)
}

fn run(seeds: impl IntoIterator<Item = u64>, history: fn(u64) -> Result<(), String>) {
    let failed: Vec<u64> = seeds
        .into_iter()
        .filter(|seed| history(*seed).is_err())
        // With `--nocapture`, a long run shows each failure at once.
        .inspect(|seed| eprintln!("seed {seed} fails"))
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
    run(seeds(100_000), sentinel::history);
}

/// Each needs a decision that fewer than one history in a million does. A change of the model can give a seed another history, which
/// `ci/mutants` notices.
#[test]
fn rare_sentinel_histories_keep_their_data() {
    let seeds = [
        // A power loss cuts an AOF to before a promotion, or before many pings.
        2_373_468, 4_349_990, 5_796_747,
        // The master's volume is restored, and the best replica is absent.
        3_850_148, // A replica gets its last write just before its link goes down.
        4_400_064, 5_682_529,
        // A master never learns its epoch, and is absent later.
        5_681_373, // A new master saves a snapshot before it has a term.
        7_578_962, // A replica copies an outdated master just before a power loss.
        8_512_960,
    ];
    run(seeds, sentinel::history);
}

#[test]
fn restarts_do_not_make_old_snapshots_current() {
    run(seeds(1_000), sentinel::history_of_old_snapshots);
}

#[test]
fn cluster_shards_keep_their_data_and_serve() {
    // In the first, both volumes are put back to snapshots of the same second.
    run(
        [8_090_559].into_iter().chain(seeds(100_000)),
        shard::history,
    );
}

#[test]
fn rocketmq_groups_with_controllers_keep_their_data_and_serve() {
    run(seeds(100_000), elected::history);
}

#[test]
fn rocketmq_groups_with_fixed_roles_keep_their_data_and_serve() {
    run(seeds(100_000), fixed::history);
}
