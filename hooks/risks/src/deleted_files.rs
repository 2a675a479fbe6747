//! Finds data files that were deleted while a server has them open, and makes a Redis server write
//! them again.
//!
//! Such files are visible only from inside the pod. The Jobs of a Redis release may not exec into
//! pods, but the pod itself rewrites the files.

use std::collections::BTreeSet;
use std::time::Duration;

use futures::{StreamExt, stream};
use k8s_openapi::api::core::v1::Pod;
use kube::ResourceExt;
use midships_client_kubernetes::caller::Result;
use midships_client_kubernetes::exec::Output;
use midships_client_kubernetes::fields::{component_of, data_mount, has_condition};
use midships_client_kubernetes::{Client, UserFacingError, pod_program};

use crate::stop_risk::StopRisk;

/// The shell command that lists the open, deleted files of a container without the pod program. [`parse`] reads its output.
pub const LIST: &str = "ls -l /proc/[0-9]*/fd 2>/dev/null | grep ' (deleted)$'";
const AT_ONCE: usize = 16;
const TIMEOUT: Duration = Duration::from_secs(8);
const POLL: Duration = Duration::from_secs(1);
const POLLS: u32 = 600;

/// Extracts the deleted data files under `directory` from the output of [`LIST`]. Other files are
/// ignored, because servers routinely keep them open after deleting them.
#[must_use]
pub fn parse(listing: &str, directory: &str) -> BTreeSet<String> {
    let files = listing
        .lines()
        .filter_map(|line| line.split_once(" -> ")?.1.strip_suffix(" (deleted)"));
    let has_data = |file: &&str| {
        let (_, extension) = file.rsplit_once('.').unwrap_or_default();
        file.starts_with(directory)
            && !file.contains("/temp-")
            && (["aof", "dets", "wal"].contains(&extension) || file.contains("/commitlog/"))
    };
    files.filter(has_data).map(str::to_owned).collect()
}

async fn run(client: &Client, pod: &Pod, command: &[String]) -> Option<Output> {
    let (container, _) = data_mount(pod)?;
    let output = client
        .exec(&pod.name_any(), container, command, TIMEOUT)
        .await;
    output.ok()
}

/// The response of a pod's Redis server, which is empty if the exec fails.
async fn ask(client: &Client, pod: &Pod, words: &[&str]) -> String {
    let mut command = Vec::from(pod_program::command(pod, "cli"));
    command.extend(["--local"].iter().chain(words).map(ToString::to_string));
    let output = run(client, pod, &command).await;
    output.map(|it| it.stdout).unwrap_or_default()
}

/// Returns the deleted data files that a pod's server has open, or `None` if the exec into the pod
/// fails.
pub(crate) async fn find(client: &Client, pod: &Pod) -> Option<BTreeSet<String>> {
    let command = pod_program::inspection(pod, &["deleted"], &["sh", "-c", LIST]);
    let output = run(client, pod, &command).await?;
    // `grep` also fails when it finds nothing.
    let is_complete = output.failure.is_none() || !pod_program::runs_in(pod);
    is_complete.then_some(parse(&output.stdout, data_mount(pod)?.1))
}

/// Returns those of `files` that are still open a moment later, or `None` if the exec into the pod
/// fails. A server may delete a file just before it closes it.
pub async fn confirm(
    client: &Client,
    pod: &Pod,
    files: BTreeSet<String>,
) -> Option<BTreeSet<String>> {
    if files.is_empty() {
        return Some(files);
    }
    tokio::time::sleep(POLL).await;
    Some(&files & &find(client, pod).await?)
}

/// Checks whether stopping a pod would lose a deleted data file. The outer `None` means that the
/// exec failed.
#[allow(clippy::option_option, reason = "silence is not the absence of a risk")]
pub async fn stop_risk(client: &Client, pod: &Pod) -> Option<Option<StopRisk>> {
    let is_server = matches!(
        component_of(&pod.metadata).as_deref(),
        Some("server" | "broker")
    );
    // Skip unready pods, because an exec on a node that is down takes longer than the lease allows.
    if !is_server || !has_condition(pod, "Ready") {
        return Some(None);
    }
    let mut files = confirm(client, pod, find(client, pod).await?).await?;
    Some(files.pop_first().map(StopRisk::DeletedFile))
}

/// Rewrites the AOF of each Redis server whose AOF was deleted, and waits for the new files.
///
/// # Errors
/// When a server cannot rewrite its AOF.
pub async fn save_redis(client: &Client, pods: &[Pod]) -> Result<()> {
    let mut servers = pods.to_vec();
    servers.retain(|pod| component_of(&pod.metadata).as_deref() == Some("server"));
    let saves = servers.into_iter().map(|pod| async move {
        if find(client, &pod).await.is_none_or(|files| files.is_empty()) {
            return Ok(());
        }
        ask(client, &pod, &["BGREWRITEAOF"]).await;
        let mut state = String::new();
        for _ in 0..POLLS {
            state = ask(client, &pod, &["INFO", "persistence"]).await;
            if !state.contains("aof_rewrite_in_progress:1") && !state.contains("aof_rewrite_scheduled:1") {
                break;
            }
            tokio::time::sleep(POLL).await;
        }
        let is_written = state.contains("aof_rewrite_in_progress:0") && state.contains("aof_last_bgrewrite_status:ok");
        if is_written && find(client, &pod).await.is_some_and(|files| files.is_empty()) {
            return Ok(());
        }
        Err(UserFacingError::conflict(format!(
            "pod {}: its AOF was deleted and has not been written again, so its data is only in memory; do not restart it, and run `doctor`",
            pod.name_any()
        )))
    });
    let results: Vec<_> = stream::iter(saves).buffered(AT_ONCE).collect().await;
    results.into_iter().collect()
}

#[cfg(test)]
mod tests {
    #[test]
    fn only_deleted_data_files_count() {
        let listing = "l-wx------ 1 999 999 64 Jan 1 00:00 7 -> /data/appendonlydir/appendonly.aof.1.incr.aof (deleted)
lr-x------ 1 999 999 64 Jan 1 00:00 8 -> /data/temp-rewriteaof-9.aof (deleted)
lr-x------ 1 999 999 64 Jan 1 00:00 9 -> /tmp/a.aof (deleted)
lr-x------ 1 999 999 64 Jan 1 00:00 10 -> /data/dump.rdb (deleted)";
        let files = super::parse(listing, "/data");
        assert_eq!(
            Vec::from_iter(files),
            ["/data/appendonlydir/appendonly.aof.1.incr.aof"]
        );
    }
}
