//! Measures the data volumes of servers that do not report their size.

use std::time::Duration;

use futures::{StreamExt, stream};
use k8s_openapi::api::core::v1::Pod;
use kube::ResourceExt;
use midships_client_kubernetes::Client;
use midships_model::monitoring::common::CommonThresholds;

use super::catalog::Kind;
use super::finding::Diagnosis;
use super::observation::Observation;
use crate::api::{Refusal, Result};
use crate::details::running_containers;

const AT_ONCE: usize = 16;
const TIMEOUT: Duration = Duration::from_secs(8);
/// With less free space than this, in KiB, writes fail.
const FULL: u64 = 1024;

/// The used and the available KiB of a pod's data volume.
pub(super) type Usage = (String, Result<(u64, u64)>);

/// Runs `df` in each running server and Sentinel.
pub(super) async fn measure(client: Option<Client>, seen: &Observation) -> Vec<Usage> {
    let Some(client) = client else {
        return Vec::new();
    };
    let pods = seen
        .pods_of("server")
        .chain(seen.pods_of("sentinel"))
        .filter(|pod| seen.dead_node(pod).is_none());
    let measures = pods
        .filter_map(data_mount)
        .map(async |(pod, container, path)| {
            let output = client
                .exec(
                    &pod,
                    container,
                    &["df", "-Pk", path].map(str::to_owned),
                    TIMEOUT,
                )
                .await;
            let unreadable = || Refusal::unusable(format!("pod {pod}: df gave no result"));
            let usage = output
                .map_err(Refusal::from)
                .and_then(|output| parse(&output.stdout).ok_or_else(unreadable));
            (pod, usage)
        });
    stream::iter(measures).buffered(AT_ONCE).collect().await
}

fn data_mount(pod: &Pod) -> Option<(String, &str, &str)> {
    let running = running_containers(pod);
    let container = pod
        .spec
        .as_ref()?
        .containers
        .first()
        .filter(|container| running.contains(&container.name))?;
    let mount = container
        .volume_mounts
        .as_ref()?
        .iter()
        .find(|mount| mount.name == "data")?;
    Some((pod.name_any(), &container.name, &mount.mount_path))
}

/// The name of the file system may contain blanks, so the columns are counted from the end.
fn parse(output: &str) -> Option<(u64, u64)> {
    let mut columns = output.lines().last()?.split_whitespace().rev().skip(2);
    let available = columns.next()?.parse().ok()?;
    Some((columns.next()?.parse().ok()?, available))
}

pub(super) fn examine(seen: &Observation, usages: Vec<Usage>, found: &mut Diagnosis) {
    let limit = seen.threshold("volumePercent", CommonThresholds::default().volume_percent);
    let mut failure = None;
    for (pod, usage) in usages {
        match usage {
            Ok((used, available))
                if available < FULL || used * 100 > limit * (used + available) =>
            {
                let is_sentinel = seen
                    .pods_of("sentinel")
                    .any(|sentinel| sentinel.name_any() == pod);
                let remedy = seen.expand(
                    if is_sentinel {
                        "sentinels"
                    } else {
                        "persistence"
                    },
                    &pod,
                );
                let evidence = format!(
                    "the volume of pod {pod} is {}% full, with {} MiB free",
                    used * 100 / (used + available).max(1),
                    available >> 10
                );
                found.add(
                    if available < FULL {
                        Kind::DiskFull
                    } else {
                        Kind::DiskFilling
                    },
                    evidence,
                    remedy,
                );
            }
            Ok(_) => {}
            Err(refusal) => failure = failure.or(Some(refusal)),
        }
    }
    found.known("disk space", failure.map_or(Ok(()), Err));
}

#[cfg(test)]
mod tests {
    #[test]
    fn the_columns_of_df_are_read() {
        let output = "Filesystem 1024-blocks Used Available Capacity Mounted on\nnas:/a share 100 70 25 74% /data\n";
        assert_eq!(super::parse(output), Some((70, 25)));
        assert_eq!(super::parse(""), None);
    }
}
