//! Seeded samples of exhaustive combinations. Without `MIDSHIPS_SAMPLE`, every combination runs.

use std::panic::Location;

use sha2::{Digest, Sha256};

const VARIABLE: &str = "MIDSHIPS_SAMPLE";

/// Every `stride`th case, and at least one. The seed and the caller's position select the first, so tests get different samples.
#[track_caller]
pub(crate) fn one_in<T>(stride: usize, cases: impl IntoIterator<Item = T>) -> Vec<T> {
    let cases: Vec<T> = cases.into_iter().collect();
    let Ok(seed) = std::env::var(VARIABLE) else {
        return cases;
    };
    // The test harness shows this line only if the test fails.
    println!("replay this sample with {VARIABLE}='{seed}'");
    let digest = Sha256::digest(format!("{seed} {}", Location::caller()));
    let number = usize::from(u16::from_be_bytes([digest[0], digest[1]]));
    let first = number % stride.min(cases.len()).max(1);
    cases.into_iter().skip(first).step_by(stride).collect()
}

/// One of the cases.
#[track_caller]
pub(crate) fn one_of<T>(cases: Vec<T>) -> Vec<T> {
    one_in(usize::MAX, cases)
}
