//! Diagnoses a release: reports each problem with a command that fixes or inspects it. The
//! diagnosis itself changes nothing.
//!
//! `observation` and the `query` functions do the I/O; the `examine` functions only evaluate the
//! data that was read.

mod absence;
#[cfg(test)]
mod alert_tests;
pub(crate) mod catalog;
mod cluster_standby;
mod commands;
mod crashes;
mod difference;
mod disks;
mod divergence;
mod drift;
#[cfg(test)]
mod drift_tests;
mod examiner;
mod examiners;
mod finding;
#[cfg(test)]
mod fixtures;
mod forecast;
mod mounts;
mod mutations;
mod nodes;
mod observation;
mod production;
mod rabbitmq;
mod rabbitmq_drift;
mod rabbitmq_flow;
mod reason_code;
mod redis;
mod redis_drift;
mod redis_inspection;
mod rendered;
mod rocketmq;
mod rocketmq_drift;
mod rocketmq_elections;
mod rocketmq_offsets;
mod rocketmq_replicas;
mod rocketmq_routes;
mod rocketmq_survey;
mod rollout;
mod secrets;
mod services;
pub mod sites;
mod start_failure;
mod start_wait;
#[cfg(test)]
mod tests;
mod unready;
mod upkeep;
mod workloads;

use futures::future::LocalBoxFuture;
use k8s_openapi::api::core::v1::Pod;
use kube::ResourceExt;
use midships_answers::Problem;

use self::catalog::FindingKind;
pub use self::catalog::Severity;
use self::examiner::ServerQueryContext;
pub use self::finding::{Diagnosis, Finding};
use self::finding::{Remedy, SERVERS};
use self::observation::ReleaseSnapshot;
use crate::api::{Api, ReleaseRef, Result};
use crate::family::QueryReport;
use crate::{families, long_stop};

/// How much of a release a diagnosis examines. Each level includes the previous one.
#[derive(Clone, Copy, Debug, Eq, Ord, PartialEq, PartialOrd)]
pub enum DiagnosisDepth {
    /// Only Kubernetes objects.
    Objects,
    /// Kubernetes objects, drift from the Helm values, and whether the servers accept reads and
    /// writes.
    Servers,
    /// All checks, including those of consumers and the disk measurements that run inside the pods.
    Everything,
}

/// Examines everything about a release. The future is not `Send`.
///
/// # Errors
/// When the release or its pods cannot be read.
pub async fn examine(api: &dyn Api, place: &ReleaseRef) -> Result<Diagnosis> {
    diagnose(api, place, DiagnosisDepth::Everything, &[]).await
}

/// Like [`examine`], but runs only the checks up to `depth`.
///
/// # Errors
/// As [`examine`].
pub async fn examine_to(
    api: &dyn Api,
    place: &ReleaseRef,
    depth: DiagnosisDepth,
) -> Result<Diagnosis> {
    diagnose(api, place, depth, &[]).await
}

/// Like [`examine`], and also reports the `failures` of a test write that the caller has run.
///
/// # Errors
/// As [`examine`].
pub async fn examine_probed(
    api: &dyn Api,
    place: &ReleaseRef,
    failures: &[String],
) -> Result<Diagnosis> {
    diagnose(api, place, DiagnosisDepth::Everything, failures).await
}

/// The servers and their roles. The report has problems only if the diagnosis has findings about the servers, and its JSON has
/// these under `findings`.
///
/// # Errors
/// When the release cannot be read, or its servers cannot be queried.
pub async fn topology(api: &dyn Api, place: &ReleaseRef) -> Result<QueryReport> {
    diagnosed_topology(api, place).await
}

fn diagnosed_topology<'a>(
    api: &'a dyn Api,
    place: &'a ReleaseRef,
) -> LocalBoxFuture<'a, Result<QueryReport>> {
    Box::pin(async move {
        let report = async {
            let (family, access) = families::read(api, place).await?;
            (family.topology)(&access).await
        };
        let (mut report, found) =
            futures::try_join!(report, diagnose(api, place, DiagnosisDepth::Servers, &[]))?;
        let findings: Vec<_> = (found.findings.iter())
            .filter(|finding| finding.is_about_servers())
            .collect();
        report.json["findings"] = serde_json::json!(findings);
        let problems: Vec<_> = findings
            .iter()
            .map(|it| Problem::new(it.id, format!("({}): {}", it.title, it.evidence.join("; "))))
            .collect();
        // The diagnosis omits the disruption that a running operation causes on purpose. Keep the
        // topology query's own problems in that case too, so that the disruption stays visible.
        let keeps_details = !problems.is_empty()
            || !found.has_queried_servers
            || found.has(FindingKind::OperationRunning);
        Ok(report.with_findings(problems, keeps_details))
    })
}

pub(crate) fn diagnose<'a>(
    api: &'a dyn Api,
    place: &'a ReleaseRef,
    depth: DiagnosisDepth,
    probe_failures: &'a [String],
) -> LocalBoxFuture<'a, Result<Diagnosis>> {
    Box::pin(async move {
        let mut found = Diagnosis::default();
        let mut seen = Box::pin(ReleaseSnapshot::read(api, place, &mut found)).await?;
        if depth > DiagnosisDepth::Objects && seen.family().is_some() {
            Box::pin(seen.read_rendered(api, place, &mut found)).await;
        }
        examine_objects(&seen, &mut found);
        if depth == DiagnosisDepth::Everything {
            production::examine(&seen, &mut found);
        }
        for failure in probe_failures {
            let remedy = Remedy::inspect(
                "Fix the other findings first. If there are none, check DNS and the network between the pods.",
                seen.cli("topology", ""),
            );
            found.add(FindingKind::ProbeFailed, failure, remedy);
        }
        if depth > DiagnosisDepth::Objects && !seen.is_stopped && seen.family().is_some() {
            let client = api
                .client(&place.namespace)
                .filter(|_| depth == DiagnosisDepth::Everything);
            let servers = Box::pin(examine_servers(api, place, &seen, depth, &mut found));
            let (servers, disks) = futures::join!(servers, Box::pin(disks::measure(client, &seen)));
            found.has_queried_servers = found.value_or_record(SERVERS, servers).is_some();
            disks::examine(&seen, disks, &mut found);
        }
        found.name_pods(&seen.pods.iter().map(Pod::name_any).collect::<Vec<_>>());
        Ok(found.ranked())
    })
}

fn examine_objects(seen: &ReleaseSnapshot, found: &mut Diagnosis) {
    (found.namespace, found.release) = (seen.desired.namespace.clone(), seen.reference());
    let is_operating = rollout::examine(seen, found);
    mutations::examine_jobs(seen, found);
    let lost = seen.lease(long_stop::LOST_IN_STOP).unwrap_or_default();
    for shortfall in lost.split_terminator("; ") {
        let remedy = Remedy::inspect(
            "Restore the volumes or a backup if you need that data. Then acknowledge this finding, while the release runs.",
            seen.cli("reconcile", "--accept-data-loss"),
        );
        found.add(
            FindingKind::LostInStop,
            format!("a start found {shortfall}"),
            remedy,
        );
    }
    if seen.is_stopped {
        found.add(
            FindingKind::Stopped,
            "the value stopped is true",
            seen.set_value("Start the release.", "stopped", "false")
                .only_fix(),
        );
        for loss in long_stop::losses(
            &seen.desired,
            seen.lease(long_stop::STOPPED_AT).unwrap_or_default(),
            seen.now,
        ) {
            let advice =
                "Tell the producers, so that they can send these messages again after the start.";
            found.add(
                FindingKind::LongStop,
                loss,
                Remedy::inspect(advice, seen.cli("status", "")),
            );
        }
        return;
    }
    workloads::examine(seen, is_operating, found);
    // Skip the drift checks during an upgrade, because the live objects are then a mix of two Helm
    // revisions.
    if !is_operating && !found.has(FindingKind::HelmPending) {
        drift::examine(seen, found);
        disks::examine_claims(seen, found);
        mutations::examine_limits(seen, found);
    }
    secrets::examine(seen, found);
    upkeep::examine(seen, found);
}

async fn examine_servers(
    api: &dyn Api,
    place: &ReleaseRef,
    seen: &ReleaseSnapshot,
    depth: DiagnosisDepth,
    found: &mut Diagnosis,
) -> Result<()> {
    let access = seen.reach(api, place).await?;
    let Some(examiner) = examiners::of_chart(&seen.desired.chart) else {
        return Ok(());
    };
    let is_thorough = depth == DiagnosisDepth::Everything;
    (examiner.servers)(
        ServerQueryContext {
            api,
            seen,
            access: &access,
            is_thorough,
        },
        found,
    )
    .await
}
