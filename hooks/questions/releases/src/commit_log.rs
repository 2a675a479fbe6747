//! Compares the commit logs of a RocketMQ master and its replica.
//!
//! Without controllers, a replica continues from its own offset whatever the master holds before it. After a master has lost the end of
//! its log, both can therefore reach the same offset with different messages. Only their contents show that.

use std::collections::BTreeSet;
use std::time::Duration;

use midships_client_kubernetes::Client;
pub use midships_client_rocketmq::commit_log::CommitLog;

use crate::api::{Result, UserFacingError};

const MEBIBYTE: u64 = 1 << 20;
/// The maximum number of commit log bytes that one command in a broker's pod hashes.
const PIECE: u64 = 256 * MEBIBYTE;
const TIMEOUT: Duration = Duration::from_mins(2);
const DIRECTORY: &str = "/data/store/commitlog";
/// Prints the digest of `$3` bytes of the file `$1`, after `$2` MiB. It fails if the file has expired meanwhile.
const DIGEST: &str =
    r#"dd if="$1" bs=1048576 skip="$2" 2>/dev/null | head -c "$3" | md5sum && [ -r "$1" ]"#;

/// A broker's pod name, and the commit log offsets that the broker reported.
pub type Broker<'a> = (&'a str, &'a CommitLog);

/// Splits the commit log range `from..to` into chunks, each given as file, offset within the file
/// and length. `files` holds the offset at which each commit log file starts.
fn pieces(files: &BTreeSet<u64>, from: u64, to: u64) -> Vec<(u64, u64, u64)> {
    let ends = files.iter().skip(1).copied().chain([u64::MAX]);
    let mut pieces = Vec::new();
    for (&file, end) in files.iter().zip(ends).filter(|(_, end)| *end > from) {
        let (mut position, length) = (
            from.saturating_sub(file) / MEBIBYTE * MEBIBYTE,
            end.min(to).saturating_sub(file),
        );
        while position < length {
            pieces.push((file, position, PIECE.min(length - position)));
            position += PIECE;
        }
    }
    pieces
}

pub(crate) async fn run(client: &Client, pod: &str, words: &[&str]) -> Result<String> {
    let command: Vec<_> = words.iter().map(|word| (*word).to_owned()).collect();
    let output = client.exec(pod, "broker", &command, TIMEOUT).await?;
    output.complaint().map_or(Ok(output.stdout), |why| {
        Err(UserFacingError::unusable(format!("pod {pod}: {why}")))
    })
}

/// Whether two brokers differ in the last `window` bytes that both hold. `progress` gets the bytes compared so far, and their total.
///
/// # Errors
/// When a command cannot run in one of the pods.
pub async fn differ(
    client: &Client,
    [one, other]: [Broker<'_>; 2],
    window: u64,
    progress: &dyn Fn(u64, u64),
) -> Result<bool> {
    let to = one.1.end.min(other.1.end);
    let from = one
        .1
        .start
        .max(other.1.start)
        .max(to.saturating_sub(window));
    if from >= to {
        return Ok(false);
    }
    let files: BTreeSet<u64> = run(client, one.0, &["ls", DIRECTORY])
        .await?
        .lines()
        .filter_map(|name| name.parse().ok())
        .collect();
    let pieces = pieces(&files, from, to);
    if pieces.is_empty() {
        return Err(UserFacingError::unusable(format!(
            "pod {}: no commit log file is in {DIRECTORY}",
            one.0
        )));
    }
    for (file, position, length) in pieces {
        let arguments = [
            format!("{DIRECTORY}/{file:020}"),
            (position / MEBIBYTE).to_string(),
            length.to_string(),
        ];
        let words = [
            "sh",
            "-c",
            DIGEST,
            "digest",
            &arguments[0],
            &arguments[1],
            &arguments[2],
        ];
        let (first, second) =
            futures::try_join!(run(client, one.0, &words), run(client, other.0, &words))?;
        if first != second {
            return Ok(true);
        }
        progress((file + position + length).saturating_sub(from), to - from);
    }
    Ok(false)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_pieces_cover_the_range_without_a_gap_and_stay_within_their_files() {
        for size in [16 * MEBIBYTE, 1024 * MEBIBYTE] {
            let files = (2..6).map(|index| index * size).collect();
            for (from, to) in [
                (2 * size, 2 * size + 1),
                (2 * size, 5 * size),
                (3 * size - 1, 3 * size + 1),
                (2 * size + 7, 5 * size + 9),
            ] {
                let mut next = from / MEBIBYTE * MEBIBYTE;
                for (file, position, length) in pieces(&files, from, to) {
                    assert_eq!((file + position, position % MEBIBYTE), (next, 0));
                    assert!(length > 0 && position + length <= size);
                    next += length;
                }
                assert_eq!(next, to);
            }
        }
    }
}
