//! The random seed that selects the cases of sampled and generated tests.

use std::process::Command;
use std::sync::LazyLock;

/// The environment variable that sets the random seed, to repeat the test cases of an earlier run.
pub(super) const VARIABLE: &str = "MIDSHIPS_SAMPLE";

static SEED: LazyLock<String> = LazyLock::new(|| {
    std::env::var(VARIABLE).unwrap_or_else(|_| {
        let commit = Command::new("git")
            .args(["rev-parse", "--short=12", "HEAD"])
            .output();
        let commit = commit.map(|output| output.stdout).unwrap_or_default();
        String::from_utf8_lossy(&commit).trim().to_owned()
    })
});

/// The random seed for selecting test cases: `MIDSHIPS_SAMPLE`, or else the Git commit, so that
/// each commit tests different cases.
#[must_use]
pub fn seed() -> &'static str {
    &SEED
}
