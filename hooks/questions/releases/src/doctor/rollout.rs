//! Findings about Helm, the hook Jobs, and work that is still pending.

use k8s_openapi::api::batch::v1::{Job, UncountedTerminatedPods};
use k8s_openapi::api::core::v1::PodSpec;
use kube::ResourceExt;
use midships_client_kubernetes::degradation;
use midships_engine::journal::ACTION_JOURNAL;

use super::catalog::{FindingKind, Severity};
use super::finding::{Diagnosis, Remedy};
use super::observation::{ReleaseSnapshot, is_outdated};
use crate::backup_jobs::BackupAction;
use crate::details::{JobState, PLAN, state_of};
use crate::families;
use crate::operations::{self, Operations};
use crate::releases::{is_outdated_failure, job_finding};

/// The annotation that the hook puts on a pod when it skips the pod's restart, because only the
/// chart version changed.
const SKIPPED_TEMPLATE: &str = "midships/skipped-template";

/// How long Helm may work without a Job, before, between and after its hooks, until it counts as gone.
const HELM_PAUSE_SECONDS: i64 = 30;

/// Examines the deployment of the release, and returns whether an operation is running.
pub(super) fn examine(seen: &ReleaseSnapshot, found: &mut Diagnosis) -> bool {
    let full_name = &seen.desired.full_name;
    let is_operation = |job: &&Job| {
        !job.name_any().ends_with(PLAN) && BackupAction::of_job(full_name, job).is_none()
    };
    let is_current =
        |job: &&Job| !is_outdated_failure(job, seen.maps.iter().map(|map| &map.metadata));
    let jobs: Vec<_> = (seen.jobs.iter().filter(is_operation))
        .filter(is_current)
        .collect();
    let newest = |state| {
        jobs.iter()
            .filter(|job| state_of(job) == state)
            .max_by_key(|job| job.creation_timestamp().map(|time| time.0))
    };
    let journal = seen
        .map("journal")
        .map(|map| operations::parse_journal(&operations::stored(map.clone()), None))
        .unwrap_or_default();
    let implied = job_finding(full_name, &jobs);
    for job in jobs.iter().filter(|job| lacks_pod(seen, job)) {
        let name = job.name_any();
        let advice = "Its Events give the reason, such as a ResourceQuota or an admission policy.";
        let remedy = Remedy::inspect(advice, seen.kubectl(&format!("describe job {name}")));
        found.add(
            FindingKind::PodNotStarting,
            format!("Job {name} has not been able to create its pod"),
            remedy,
        );
    }
    // A scheduled self-healing Job is not reported as a running operation. But the unfinished plan
    // in the journal is that Job's, so it must not be reported as abandoned.
    if let Some(job) = newest(JobState::Running)
        .filter(|_| implied == Some(FindingKind::OperationRunning) || journal.open.is_some())
    {
        let step = journal
            .open
            .as_ref()
            .and_then(|open| Some(format!(": {}: {}", open.operation, open.last.as_ref()?.why)));
        let evidence = format!(
            "Job {} is running{}",
            job.name_any(),
            step.unwrap_or_default()
        );
        found.add(
            FindingKind::OperationRunning,
            evidence,
            Remedy::inspect("Follow its progress.", seen.cli("watch", "")),
        );
        return true;
    }
    if let Some(job) =
        newest(JobState::Failed).filter(|_| implied == Some(FindingKind::OperationFailed))
    {
        let remedy = Remedy::inspect(
            "Read the reason and the fix at the end of its log. If that is already fixed, delete the Job.",
            seen.kubectl(&format!("logs job/{} --tail 20", job.name_any())),
        );
        found.add(
            FindingKind::OperationFailed,
            format!("Job {} failed", job.name_any()),
            remedy,
        );
    }
    plan(seen, &journal, found);
    action(seen, found);
    helm(seen, found);
    if is_reconciled(seen) == Some(false)
        && ![
            FindingKind::OperationFailed,
            FindingKind::HelmFailed,
            FindingKind::HelmPending,
        ]
        .into_iter()
        .any(|kind| found.has(kind))
    {
        let evidence = "no post-upgrade Job has succeeded with the applied values";
        found.add(FindingKind::HooksSkipped, evidence, seen.reconcile("Run the post-upgrade Job. If the values removed servers, restore their number first."));
    }
    restarts(seen, found);
    false
}

/// Whether a Job has had no pod since it started, which normally takes a second.
fn lacks_pod(seen: &ReleaseSnapshot, job: &Job) -> bool {
    let status = job.status.clone().unwrap_or_default();
    let counts = [
        status.active,
        status.terminating,
        status.succeeded,
        status.failed,
    ];
    state_of(job) == JobState::Running
        && counts.iter().all(|count| count.unwrap_or(0) == 0)
        && status.uncounted_terminated_pods.unwrap_or_default()
            == UncountedTerminatedPods::default()
        && status
            .start_time
            .is_some_and(|time| seen.now.duration_since(time.0).as_secs() >= 15)
}

/// Whether the servers should match the values: a Job has applied them, and none is changing the servers.
pub(super) fn is_settled(seen: &ReleaseSnapshot, found: &Diagnosis) -> bool {
    // A restore Job temporarily raises the servers' limits, so they differ from the Helm values
    // while it runs.
    let is_restoring = seen.jobs.iter().any(|job| {
        state_of(job) == JobState::Running && job.name_any().starts_with(&seen.object("restore"))
    });
    !found.has(FindingKind::OperationRunning) && !is_restoring && is_reconciled(seen) != Some(false)
}

/// Whether a post-upgrade Job has succeeded with the applied values.
fn is_reconciled(seen: &ReleaseSnapshot) -> Option<bool> {
    if families::of_chart(&seen.desired.chart).is_none() || !seen.desired.is_supported() {
        return None;
    }
    match seen.lease(degradation::RECONCILED) {
        Some(digest) => Some(digest == seen.digest),
        None => seen
            .map("operations")
            .filter(|_| seen.lease("epoch").is_none())
            .map(|_| false),
    }
}

fn plan(seen: &ReleaseSnapshot, journal: &Operations, found: &mut Diagnosis) {
    if let Some(why) = &journal.unreadable {
        found.add(
            FindingKind::PlanOpen,
            why,
            Remedy::inspect(
                "Use the midships version that wrote the journal.",
                seen.cli("status", ""),
            ),
        );
    }
    let Some(open) = &journal.open else { return };
    let done = open
        .steps
        .iter()
        .filter(|step| step.state == "holds")
        .count();
    let why = open
        .problem
        .as_ref()
        .map(|problem| format!(": {}: {}; {}", problem.object, problem.why, problem.remedy));
    let evidence = format!(
        "{} stopped after {done} of {} steps, and no Job is running it{}",
        open.operation,
        open.steps.len(),
        why.unwrap_or_default()
    );
    found.add(
        FindingKind::PlanOpen,
        evidence,
        seen.reconcile("Remove the cause, then finish or undo the plan."),
    );
}

/// Reports a user-started switchover or rebuild that has not finished. The journal stores these in
/// a separate section, so that older hook versions ignore their steps.
fn action(seen: &ReleaseSnapshot, found: &mut Diagnosis) {
    let journal = operations::stored(seen.map("journal").cloned().unwrap_or_default());
    let stored = operations::section(&journal, ACTION_JOURNAL);
    let Some(open) = operations::parse_journal(&stored, None).open else {
        return;
    };
    if let Some((goal, pod)) = open
        .steps
        .iter()
        .find(|step| step.state != "holds")
        .and_then(|step| step.name.split_once('/'))
        && goal != "member_refilled"
    {
        let command = if open.operation == "switch_over" {
            seen.cli("switchover", &format!("--to {pod}"))
        } else {
            seen.cli("status", "")
        };
        found.add(
            FindingKind::PlanOpen,
            format!("{} stopped at pod {pod}", open.operation),
            Remedy::inspect("Repeat the action.", command),
        );
    }
}

/// Whether the newest revision was just created, or Helm or a Job has just written one of the release's ConfigMaps.
fn is_helm_active(seen: &ReleaseSnapshot) -> bool {
    let maps = seen.maps.iter();
    let writes = maps.flat_map(ResourceExt::managed_fields);
    writes
        .filter_map(|write| Some(write.time.as_ref()?.0))
        .chain(seen.helm.created)
        .any(|time| seen.now.duration_since(time).as_secs() < HELM_PAUSE_SECONDS)
}

fn helm(seen: &ReleaseSnapshot, found: &mut Diagnosis) {
    let Some((number, status)) = seen.helm.revisions.last() else {
        return;
    };
    if status.starts_with("pending-") {
        let (severity, advice) = if is_helm_active(seen) {
            (
                Severity::Notice,
                "Helm is probably still running. If it has been stopped, mark the revision as failed.",
            )
        } else {
            (
                Severity::Warning,
                "It blocks upgrades. If no Helm command is running, mark it as failed.",
            )
        };
        found.add_as(
            (FindingKind::HelmPending, severity),
            format!("revision {number} is {status}, and no Job is running"),
            Remedy::fix(advice, seen.cli("unlock", "")),
        );
    } else if status == "failed" {
        // Check whether the post-upgrade Job succeeded. If so, only Helm timed out, and a rollback
        // would undo a successful change.
        let has_worked = is_reconciled(seen) == Some(true);
        let retry = seen
            .upgrade("")
            .filter(|_| !has_worked && seen.deployed_revision().is_none());
        let remedy = if let Some(command) = retry {
            // No revision has ever succeeded, so suggest an upgrade. The hooks could reject a
            // rollback too, which would leave the release locked.
            let advice =
                "No revision has worked yet. Remove the cause or correct the values, then upgrade.";
            Remedy::fix(advice, command)
        } else if has_worked || seen.deployed_revision().is_none() {
            seen.roll_back(
                "Apply the revision that is in the cluster again.",
                seen.applied_revision(),
            )
        } else {
            let advice = if seen.helm.description.contains("conflict with")
                || seen.helm.description.contains("conflicts with")
            {
                "A field was changed by hand. Repeat the upgrade with --force-conflicts, or return to the last revision that worked."
            } else {
                "Correct the values and upgrade, or return to the last revision that worked."
            };
            seen.roll_back(advice, seen.deployed_revision())
        };
        let description: String = seen.helm.description.chars().take(300).collect();
        found.add(
            FindingKind::HelmFailed,
            format!("revision {number}: {description}"),
            remedy,
        );
    }
}

fn restarts(seen: &ReleaseSnapshot, found: &mut Diagnosis) {
    for set in seen.sets.iter().flatten() {
        let template = set
            .spec
            .as_ref()
            .and_then(|spec| spec.template.spec.as_ref());
        for pod in seen.members(set) {
            let name = pod.name_any();
            if is_outdated(set, pod) {
                let evidence = format!("pod {name} is outdated, so the next upgrade restarts it");
                found.add(
                    FindingKind::RestartPending,
                    evidence,
                    seen.reconcile("Perform the rolling restart now."),
                );
            } else if pod.annotations().contains_key(SKIPPED_TEMPLATE)
                && let Some((old, new)) = images(pod.spec.as_ref())
                    .zip(images(template))
                    .find(|(old, new)| old != new)
            {
                let remedy = Remedy::fix(
                    "They get the new image at their next restart.",
                    seen.cli("restart", ""),
                );
                found.add(
                    FindingKind::AgentOutdated,
                    format!("pod {name} runs {old} instead of {new}"),
                    remedy,
                );
            }
        }
    }
}

/// The images of a pod's containers, init containers first.
fn images(pod: Option<&PodSpec>) -> impl Iterator<Item = &str> {
    let containers = pod
        .into_iter()
        .flat_map(|pod| pod.init_containers.iter().flatten().chain(&pod.containers));
    containers.filter_map(|container| container.image.as_deref())
}
