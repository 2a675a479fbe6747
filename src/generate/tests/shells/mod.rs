//! The shells that run the pod scripts.

use std::process::Command;
use std::sync::LazyLock;

use super::sample;

/// The installed shells, or one of them in a sample.
#[track_caller]
pub(crate) fn shells() -> Vec<Vec<&'static str>> {
    static INSTALLED: LazyLock<Vec<Vec<&str>>> = LazyLock::new(|| {
        let all = [
            vec!["sh"],
            vec!["dash"],
            vec!["bash"],
            vec!["busybox", "sh"],
        ];
        let runs = |shell: &Vec<&str>| {
            let mut command = Command::new(shell[0]);
            command.args(&shell[1..]).args(["-c", "true"]);
            command.status().is_ok_and(|status| status.success())
        };
        all.into_iter().filter(runs).collect()
    });
    sample::one_of(INSTALLED.clone())
}
