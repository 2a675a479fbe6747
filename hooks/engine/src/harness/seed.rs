//! The seed of sampled and generated tests.

use std::process::Command;
use std::sync::LazyLock;

/// The environment variable that replays a sample.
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

/// `MIDSHIPS_SAMPLE`, or else the Git commit, so that each commit tests other cases.
#[must_use]
pub fn seed() -> &'static str {
    &SEED
}
