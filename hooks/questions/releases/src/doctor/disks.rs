//! Findings about the data volumes, from measurements that run inside the pods.

use std::collections::BTreeSet;
use std::time::Duration;

use futures::{StreamExt, stream};
use k8s_openapi::api::core::v1::Pod;
use kube::ResourceExt;
use midships_client_kubernetes::fields::data_mount;
use midships_client_kubernetes::growth::REPLACE_ANNOTATION;
use midships_client_kubernetes::nodes::data_claim;
use midships_client_kubernetes::{Client, pod_program};
use midships_model::fields::ByteQuantity;
use midships_model::monitoring::common::CommonThresholds;
use midships_model::monitoring::forecast::VolumeForecastWindows;
use midships_model::view;
use midships_risks::deleted_files;
use midships_risks::stop_risk::StopRisk;

use super::catalog::FindingKind;
use super::finding::{Diagnosis, Remedy};
use super::forecast;
use super::observation::ReleaseSnapshot;
use crate::api::{Result, UserFacingError};
use crate::details::running_containers;

const AT_ONCE: usize = 16;
const TIMEOUT: Duration = Duration::from_secs(8);
/// With less free space than this, in KiB, writes fail.
const FULL: u64 = 1024;
/// Above this usage, in percent, a broker rejects messages whatever its configuration says.
const BROKER_FULL: u32 = 90;
/// The files in which the pods record the history of disk usage.
const HISTORIES: &str =
    "/run/redis/volume-usage /run/midships/volume-usage /var/rocketmq/volume-usage";

/// A pod's data volume. Sizes are in KiB.
#[derive(Debug, Default)]
pub(super) struct DiskUsage {
    pub used: u64,
    pub available: u64,
    /// Samples of Unix time in seconds and used KiB, ending with the current usage.
    pub history: Vec<(u64, u64)>,
    /// The deleted data files that the server has open.
    pub deleted: BTreeSet<String>,
}

/// A pod's name, and the result of measuring its data volume.
pub(super) type PodDiskUsage = (String, Result<DiskUsage>);

/// Measures the disk usage of the data volume of each running server and Sentinel.
pub(super) async fn measure(client: Option<Client>, seen: &ReleaseSnapshot) -> Vec<PodDiskUsage> {
    let Some(client) = client else {
        return Vec::new();
    };
    let pods = ["server", "sentinel", "broker"]
        .into_iter()
        .flat_map(|it| seen.pods_of(it));
    let pods = pods.filter(|pod| seen.dead_node(pod).is_none());
    let mounts = pods.filter_map(|pod| {
        let (container, path) = data_mount(pod)?;
        running_containers(pod)
            .iter()
            .any(|it| it == container)
            .then_some((pod, container, path))
    });
    let measures = mounts.map(async |(pod, container, path)| {
        (pod.name_any(), read(&client, pod, container, path).await)
    });
    stream::iter(measures).buffered(AT_ONCE).collect().await
}

async fn read(client: &Client, pod: &Pod, container: &str, path: &str) -> Result<DiskUsage> {
    let script = format!(
        "df -Pk {path} | tail -n 1; date +%s; cat {HISTORIES} 2>/dev/null; {}",
        deleted_files::LIST
    );
    let name = pod.name_any();
    let command = pod_program::inspection(pod, &["disk"], &["sh", "-c", &script]);
    let output = client.exec(&name, container, &command, TIMEOUT).await?;
    let mut disk = parse(&output.stdout, path).ok_or_else(|| {
        UserFacingError::unusable(format!("pod {name}: the volume could not be measured"))
    })?;
    disk.deleted = deleted_files::confirm(client, pod, disk.deleted)
        .await
        .unwrap_or_default();
    Ok(disk)
}

/// Parses the output of the measurement. The file system name in `df` may contain spaces, so
/// the columns are counted from the end.
fn parse(output: &str, path: &str) -> Option<DiskUsage> {
    let mut lines = output.lines();
    let mut columns = lines.next()?.split_whitespace().rev().skip(2);
    let (available, used) = (columns.next()?.parse().ok()?, columns.next()?.parse().ok()?);
    let now = lines.next().and_then(|line| line.parse().ok());
    let samples = lines.filter_map(|line| {
        let (time, used) = line.split_once(' ')?;
        time.parse().ok().zip(used.parse().ok())
    });
    Some(DiskUsage {
        used,
        available,
        history: samples.chain(now.map(|now| (now, used))).collect(),
        deleted: deleted_files::parse(output, path),
    })
}

/// The usage in percent above which a broker rejects messages.
pub(super) fn broker_limit(seen: &ReleaseSnapshot) -> u32 {
    let configured = &seen.values().brokers().configuration()["diskSpaceWarningLevelRatio"];
    let text = configured
        .as_str()
        .map_or_else(|| configured.to_string(), str::to_owned);
    text.parse().unwrap_or(BROKER_FULL).min(BROKER_FULL)
}

pub(super) fn examine(seen: &ReleaseSnapshot, usages: Vec<PodDiskUsage>, found: &mut Diagnosis) {
    let mut failure = None;
    for (pod, usage) in usages {
        match usage {
            Ok(disk) => {
                // A broker rejects messages based on the usage that it reports itself, so the
                // RocketMQ checks use that figure instead.
                if seen.section(&pod) != "brokers" {
                    usage_now(seen, &pod, &disk, found);
                }
                usage_soon(seen, &pod, &disk, found);
                deleted(seen, &pod, &disk, found);
            }
            Err(refusal) => failure = failure.or(Some(refusal)),
        }
    }
    found.value_or_record("disk space", failure.map_or(Ok(()), Err));
}

fn usage_now(seen: &ReleaseSnapshot, pod: &str, disk: &DiskUsage, found: &mut Diagnosis) {
    let limit = seen.threshold(
        view::Thresholds::volume_percent,
        CommonThresholds::default().volume_percent,
    );
    let (used, available) = (disk.used, disk.available);
    let kind = match available {
        ..FULL => FindingKind::DiskFull,
        _ if used * 100 > limit * (used + available) => FindingKind::DiskFilling,
        _ => return,
    };
    let percent = used * 100 / (used + available).max(1);
    let evidence = format!(
        "the volume of pod {pod} is {percent}% full, with {} MiB free",
        available >> 10
    );
    found.add(kind, evidence, seen.expand(pod));
}

fn usage_soon(seen: &ReleaseSnapshot, pod: &str, disk: &DiskUsage, found: &mut Diagnosis) {
    let capacity = disk.used + disk.available;
    let limit = if seen.section(pod) == "brokers" {
        capacity * u64::from(broker_limit(seen)) / 100
    } else {
        let reserve = ByteQuantity(seen.values().tuning().disk_free_limit().to_owned()).mebibytes();
        capacity.saturating_sub(reserve.unwrap_or(0) << 10)
    };
    let product = VolumeForecastWindows::of(&seen.desired.chart);
    if let Some(seconds) = forecast::seconds_left(&disk.history, capacity, limit, product)
        && disk.used + FULL < limit
    {
        let time = match seconds.div_ceil(60) {
            minutes @ ..120 => format!("{minutes} min"),
            minutes => format!("{} h", minutes / 60),
        };
        let evidence = format!(
            "at the present rate, pod {pod} stops accepting writes in about {time}: it uses {} of at most {} MiB",
            disk.used >> 10,
            limit >> 10
        );
        found.add(FindingKind::DiskFullSoon, evidence, seen.expand(pod));
    }
}

fn deleted(seen: &ReleaseSnapshot, pod: &str, disk: &DiskUsage, found: &mut Diagnosis) {
    for file in &disk.deleted {
        let remedy = if midships_model::charts::product(&seen.desired.chart)
            .is_some_and(|product| product.is_in_memory)
        {
            seen.reconcile(
                "Do not restart it: its data is only in memory. Have it write its AOF again.",
            )
        } else if seen.has_ready_peer(pod) {
            Remedy::fix(
                "Do not restart it. Replace its volume from its peers.",
                seen.cli("rebuild", pod),
            )
        } else {
            seen.read_log(
                "Do not restart it before its messages are consumed: no other pod has them.",
                pod,
            )
        };
        let evidence = StopRisk::DeletedFile(file.clone()).evidence();
        found.add(
            FindingKind::FilesDeleted,
            format!("pod {pod} {evidence}"),
            remedy,
        );
    }
}

/// Finds the PVCs that are in the wrong StorageClass, because a volume replacement is unfinished or
/// was rolled back.
pub(super) fn examine_claims(seen: &ReleaseSnapshot, found: &mut Diagnosis) {
    for pod in seen.pods.iter().map(ResourceExt::name_any) {
        let Some(claim) = data_claim(&pod, &seen.claims) else {
            continue;
        };
        let (name, section) = (claim.name_any(), seen.section(&pod));
        let class = claim
            .spec
            .as_ref()
            .and_then(|spec| spec.storage_class_name.as_deref());
        let (class, wanted) = (
            class.unwrap_or_default(),
            seen.values()
                .storage_of(section)
                .class_name()
                .unwrap_or_default(),
        );
        let (evidence, advice) = if !wanted.is_empty() && wanted.trim_start_matches('-') != class {
            (
                format!("PVC {name} has StorageClass {class:?} instead of {wanted:?}"),
                "It works as it is. To move it, allow new PVCs.",
            )
        } else if claim.annotations().contains_key(REPLACE_ANNOTATION) {
            (
                format!("PVC {name} has not been replaced yet"),
                "It works as it is. To replace it, deploy the values again.",
            )
        } else {
            continue;
        };
        let remedy = seen.set_value(advice, &format!("{section}.storage.replaceVolumes"), "true");
        found.add(FindingKind::VolumeOutdated, evidence, remedy.only_fix());
    }
}

#[cfg(test)]
mod tests {
    #[test]
    fn the_columns_of_df_and_the_history_are_read() {
        let output = "nas:/a share 100 70 25 74% /data\n500\n380 50\n440 \nl-wx 1 a a 64 7 -> /data/a.aof (deleted)\n";
        let disk = super::parse(output, "/data").unwrap();
        assert_eq!((disk.used, disk.available), (70, 25));
        assert_eq!(disk.history, [(380, 50), (500, 70)]);
        assert!(disk.deleted.contains("/data/a.aof"));
        assert!(super::parse("", "/data").is_none());
    }
}
