//! Runs the commands of `midships-pod store` on a broker's volume or on a local directory, and reads its report.

use std::collections::BTreeSet;
use std::io;
use std::path::{Path, PathBuf};
use std::time::Duration;

use midships_engine::step::Problem;
use midships_operations_rocketmq::copies::vocabulary::{BrokerVolumeState, CommitLogExtent};
use midships_pod_store::Volume;
use midships_pod_store::surgery::{self, Pod};

use super::files::BrokerFiles;
use crate::output::log;

/// The disk usage above which a broker stops indexing messages.
const FULL_PERCENT: u64 = 90;

/// The pauses between the attempts of a command, in seconds. Retries are needed because a proxy
/// between the API server and the kubelets drops exec streams when nodes are removed.
const PAUSES: [u64; 6] = [1, 2, 4, 8, 16, 30];

/// The location of a broker store: a pod's volume or a local directory.
pub(crate) enum StoreLocation<'a> {
    Pod(BrokerFiles<'a>),
    Directory(PathBuf),
}

fn run_locally(directory: &Path, words: &[&str], mut input: &[u8]) -> io::Result<BTreeSet<String>> {
    std::fs::create_dir_all(directory)?;
    let mut output = Vec::new();
    surgery::run(
        &Volume::new(directory),
        Pod::default(),
        words,
        &mut input,
        &mut output,
    )?;
    Ok(String::from_utf8_lossy(&output)
        .lines()
        .map(str::to_owned)
        .collect())
}

async fn retrying<T>(attempt: impl AsyncFn() -> Result<T, Problem>) -> Result<T, Problem> {
    for seconds in PAUSES {
        match attempt().await {
            Ok(result) => return Ok(result),
            Err(fault) => log::note(&format!(
                "trying again in {seconds} s: {}: {}",
                fault.object, fault.why
            )),
        }
        tokio::time::sleep(Duration::from_secs(seconds)).await;
    }
    attempt().await
}

impl StoreLocation<'_> {
    /// Runs a command that can be repeated, and repeats it if its connection or its pod fails.
    pub(crate) async fn persist(
        &self,
        words: &[&str],
        input: &[u8],
    ) -> Result<BTreeSet<String>, Problem> {
        match self {
            Self::Pod(_) => retrying(async || self.run(words, input).await).await,
            Self::Directory(_) => self.run(words, input).await,
        }
    }

    /// Runs a command, and returns its lines.
    pub(crate) async fn run(
        &self,
        words: &[&str],
        input: &[u8],
    ) -> Result<BTreeSet<String>, Problem> {
        match self {
            Self::Pod(files) => {
                let lines = if input.is_empty() {
                    files.edit(words, &[]).await
                } else {
                    files.feed(words, input).await
                };
                lines.map_err(|fault| {
                    Problem::new(
                        fault.object,
                        fault.why,
                        "run the same command again when the pod is ready; it resumes",
                    )
                })
            }
            Self::Directory(path) => run_locally(path, words, input).map_err(|error| {
                Problem::new(path.display(), error, "check the path and its free space")
            }),
        }
    }
}

/// Parses the output of the command `volume`.
pub(crate) fn parse(lines: &BTreeSet<String>) -> BrokerVolumeState {
    let numbers = |key: &str| -> Vec<u64> {
        let words = lines.iter().filter_map(|line| line.strip_prefix(key));
        words
            .flat_map(str::split_whitespace)
            .filter_map(|word| word.parse().ok())
            .collect()
    };
    let mut volume = BrokerVolumeState {
        has_scripts: lines.contains("scripts"),
        can_align: lines.contains("aligns"),
        has_joined_late: lines.contains("joined-late"),
        is_new: lines.contains("new-replica"),
        has_stale_queues: lines.contains("stale-queues"),
        has_stage: lines.contains("restore"),
        has_seed: lines.contains("seed"),
        has_fixed_role: lines.contains("fixed-role"),
        is_empty: lines.contains("empty"),
        can_convert: lines.contains("converts"),
        version: lines
            .iter()
            .filter_map(|line| line.strip_prefix("version "))
            .collect(),
        id: numbers("id ").first().and_then(|id| (*id).try_into().ok()),
        epoch: numbers("epoch ").first().copied().unwrap_or(0),
        ..BrokerVolumeState::default()
    };
    if let [used, free] = numbers("kibibytes ")[..] {
        volume.room = ((used + free) / 100 * FULL_PERCENT)
            .saturating_sub(used)
            .saturating_mul(1024);
    }
    if let [start, retained_start, end] = numbers("held ")[..] {
        let log = volume.held.insert(CommitLogExtent::default());
        (log.start, log.retained_start, log.end) = (start, retained_start, end);
    }
    volume
}

#[cfg(test)]
mod tests {
    use std::cell::Cell;

    use super::*;

    #[test]
    fn a_broken_command_is_repeated() {
        let attempts = Cell::new(0);
        let attempt = async || match attempts.replace(attempts.get() + 1) {
            0 => Err(Problem::new("pod", "the connection closed", "retry")),
            _ => Ok("written"),
        };
        let runtime = crate::kubernetes::connection::runtime().unwrap();
        assert_eq!(runtime.block_on(retrying(attempt)), Ok("written"));
        assert_eq!(attempts.get(), 2);
    }
}
