//! Selects the seeds of the generated tests.
//!
//! `MIDSHIPS_SAMPLE`, by default the Git commit, draws them. `MIDSHIPS_SEEDS=FIRST..END` plays a range instead.

use std::env::var;
use std::panic::{RefUnwindSafe, catch_unwind};

use midships_engine::harness;
use midships_engine::journal::hash;

/// Every seed below this one passes. Others are not drawn, because one may find a fault that is unrelated to the commit.
const VERIFIED: u64 = 8_000;

/// Plays `count` drawn seeds, and fails with the way to replay those that panic.
pub(crate) fn play_sample<T>(count: usize, play: impl Fn(u64) -> T + RefUnwindSafe) {
    if let Ok(range) = var("MIDSHIPS_SEEDS") {
        let (first, end) = range.split_once("..").unwrap_or(("0", &range));
        return play_each(first.parse().unwrap()..end.parse().unwrap(), play);
    }
    let sample = harness::seed();
    println!("replay this sample with MIDSHIPS_SAMPLE='{sample}'");
    let mut random =
        fastrand::Rng::with_seed(u64::from_str_radix(&hash(sample)[..16], 16).unwrap());
    play_each((0..count).map(|_| random.u64(..VERIFIED)), play);
}

/// Plays all of `seeds`, even if one panics.
pub(crate) fn play_each<T>(
    seeds: impl IntoIterator<Item = u64>,
    play: impl Fn(u64) -> T + RefUnwindSafe,
) {
    let replays: Vec<String> = seeds
        .into_iter()
        .filter(|seed| {
            println!("seed {seed}");
            catch_unwind(|| play(*seed)).is_err()
        })
        .map(|seed| format!("MIDSHIPS_SEEDS={seed}..{}", seed + 1))
        .collect();
    assert!(
        replays.is_empty(),
        "replay the failing seeds with {replays:?}"
    );
}
