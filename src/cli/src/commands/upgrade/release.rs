//! A release that Helm manages, with the parts of a preview and of a Helm run that an upgrade and a rollback share.

use std::path::Path;
use std::process::{Command, Stdio};

use midships_generate::RiskKind;
use serde_json::Value;

use super::managed::AppliedChart;
use super::preview::UpgradePreview;
use super::{effects, manifests, plan};
use crate::arguments::ApplyOptions;
use crate::commands::Error;
use crate::commands::helm::history::History;
use crate::commands::helm::progress::{HelmRun, without_time};
use crate::commands::helm::revision::Revision;
use crate::commands::helm::tools::{ClusterCommandBuilder, problem};
use crate::printer::Printer;

/// The minutes that Helm waits beyond a Job's deadline, so that the Job reports its own failure.
const TIMEOUT_MARGIN: u64 = 2;
/// The deadline that is assumed for a chart without Jobs.
const DEFAULT_SECONDS: u64 = 15 * 60;

/// Everything that was read about a release before its change.
pub(crate) struct StoredRelease<'a> {
    pub options: &'a ApplyOptions,
    pub tools: &'a ClusterCommandBuilder,
    pub history: History,
    /// The charts in the cluster that have servers. Only a parent chart has several.
    pub live: Vec<AppliedChart>,
    /// The revision whose manifests are in the cluster. It can be a failed one.
    pub applied: Revision,
    /// The last successful revision, whose values Helm reuses, if `applied` is a later one.
    pub reused: Option<Revision>,
    pub scratch: &'a Path,
}

impl<'a> StoredRelease<'a> {
    /// Finds the applied revision, starting from the newest one.
    pub(crate) fn new(
        options: &'a ApplyOptions,
        tools: &'a ClusterCommandBuilder,
        (history, newest): (History, Revision),
        live: Vec<AppliedChart>,
        scratch: &'a Path,
    ) -> Result<Self, Error> {
        let stored = |entry: &Value| Revision::stored(tools, &options.release, &entry["revision"]);
        let successful = history.successful();
        let is_successful = |revision: &Revision| {
            successful.is_some_and(|entry| entry["revision"] == *revision.number())
        };
        // A revision counts as applied unless the cluster has the hook input of another one.
        let is_applied = |revision: &Revision| {
            revision.inputs().iter().all(|own| {
                let mut inputs = live.iter().map(|chart| &chart.input);
                live.is_empty()
                    || inputs.any(|live| (&live.text, live.revision) == (&own.text, own.revision))
            })
        };
        let (mut applied, mut older) = (newest, history.revisions.iter().rev().skip(1));
        while !is_successful(&applied)
            && !is_applied(&applied)
            && let Some(entry) = older.next()
        {
            applied = stored(entry)?;
        }
        let reused = successful
            .filter(|_| !is_successful(&applied))
            .map(stored)
            .transpose()?;
        Ok(Self {
            options,
            tools,
            history,
            live,
            applied,
            reused,
            scratch,
        })
    }

    /// The prefix of the names of the release's pods.
    pub(crate) fn pod_prefix(&self) -> String {
        match &self.live[..] {
            [chart] => format!("{}-", chart.input.desired.full_name),
            _ => String::new(),
        }
    }

    /// The live StatefulSets and pods.
    pub(crate) fn workloads(&self) -> Result<Vec<Value>, Error> {
        let selector = format!(
            "--selector=app.kubernetes.io/instance={}",
            self.options.release
        );
        self.tools
            .list(&["statefulsets,pods", &selector, "--show-managed-fields"])
    }

    /// Previews the change from the applied revision to `planned`, except for the plan of the pre-upgrade Job.
    pub(crate) fn preview(
        &self,
        planned: &Revision,
        workloads: &[Value],
    ) -> Result<UpgradePreview, Error> {
        let mut preview = effects::of_values(&self.applied, planned)?;
        effects::add_objects(&self.applied, planned, workloads, &mut preview);
        self.describe_failure(planned, &mut preview)?;
        if self.options.diff {
            preview.diff = Some(manifests::diff(&self.applied.objects, &planned.objects));
        }
        Ok(preview)
    }

    /// Accounts for a failed last revision, whose work may be unfinished although its manifests are applied.
    fn describe_failure(
        &self,
        planned: &Revision,
        preview: &mut UpgradePreview,
    ) -> Result<(), Error> {
        let Some(failed) = self.history.failed() else {
            return Ok(());
        };
        // The Job compares with the servers, which may be between two revisions.
        (preview.is_uncertain, preview.has_unknown_changes) = (true, true);
        preview.notes.push(format!(
            "Revision {} has failed. The changes are relative to revision {}, whose manifests are applied.",
            failed["revision"],
            self.applied.number()
        ));
        if let Some(successful) = &self.reused {
            let mut unfinished = effects::of_values(successful, planned)?;
            // Only a restart can be left of the failed revision's downtime.
            let restarts = preview
                .pods
                .as_ref()
                .is_some_and(|pods| !pods.restart.is_empty());
            unfinished
                .risks
                .retain(|risk| restarts || risk.kind != RiskKind::Downtime);
            preview.add_risks_of(unfinished);
        } else if self.history.successful().is_none() {
            preview.is_assessed = false;
            preview.notes.push(
                "No revision has succeeded, so this repeats the install, with all its risks."
                    .to_owned(),
            );
        }
        Ok(())
    }

    /// Adds the plan of the pre-upgrade Job. `plan` reproduces the Job only for running servers that keep their volumes.
    pub(crate) fn describe_plan(
        &self,
        planned: &Revision,
        preview: &mut UpgradePreview,
        printer: &mut Printer<'_>,
    ) {
        let is_wanted =
            !self.options.skip_plan && (preview.predicted.is_empty() || preview.is_uncertain);
        let (true, Some(live), Some(new)) = (is_wanted, self.live.first(), planned.input()) else {
            return;
        };
        let old = &live.input;
        let plan = if self.live.len() > 1 {
            Err(problem("each subchart has its own"))
        } else if old.desired.is_stopped() || new.desired.is_stopped() {
            Err(problem(
                "it makes other checks for a release that stops or is stopped",
            ))
        } else if preview.replaces_volumes() {
            Err(problem("it makes other checks before it replaces volumes"))
        } else {
            printer.note("Planning the pre-upgrade Job");
            plan::run(self.tools, planned, &live.object, self.scratch)
        };
        match plan {
            Ok(plan) => preview.plan = plan,
            Err(why) => preview
                .notes
                .push(format!("The pre-upgrade Job was not planned: {why}")),
        }
        // Unlike `plan`, the Job tolerates a Secret that the upgrade creates, and restarts that a new chart does not need.
        if let Some(plan) = &mut preview.plan {
            plan.is_certain &= !new.rendering.creates_secrets
                && old.desired.chart_version == new.desired.chart_version;
        }
    }

    /// Adds the flags of a real run: by default, Helm waits for each Job until that has reached its own deadline.
    pub(crate) fn add_flags(&self, helm: &mut Command, planned: &Revision) {
        let deadlines = planned
            .jobs()
            .filter_map(|job| job["spec"]["activeDeadlineSeconds"].as_u64());
        let minutes = deadlines.max().unwrap_or(DEFAULT_SECONDS).div_ceil(60) + TIMEOUT_MARGIN;
        let timeout = self.options.timeout.clone();
        helm.args([
            "--timeout",
            &timeout.unwrap_or_else(|| format!("{minutes}m")),
        ]);
        // Client-side apply has no conflicts, and Helm rejects the flag for it.
        let is_server_side =
            self.tools.has_server_side_apply && planned.record["apply_method"] == "ssa";
        helm.args((self.options.force_conflicts && is_server_side).then_some("--force-conflicts"));
    }

    /// Runs Helm unless the release has changed since the preview, and shows its progress. `masked` removes secrets from Helm's error.
    pub(crate) fn run_helm(
        &self,
        helm: &mut Command,
        (action, planned): (&str, &Revision),
        masked: &dyn Fn(&str) -> String,
        printer: &mut Printer<'_>,
    ) -> Result<(), Error> {
        let (tools, name) = (self.tools, self.options.release.as_str());
        self.add_flags(helm, planned);
        let unchanged = || {
            if History::read(tools, name)? == self.history {
                return Ok(());
            }
            Err(problem(format!(
                "someone else has changed release {name} since the preview, so nothing was changed; run this command again"
            )))
        };
        let run = HelmRun::follow(
            helm.stdout(Stdio::null()),
            tools,
            (name, &planned.hook_jobs()),
            &unchanged,
            printer,
        )?;
        if !run.has_succeeded {
            let mut lines = run.job_failure;
            if lines.is_empty() {
                lines.push(masked(&run.errors));
                let has_conflict =
                    run.errors.contains("conflict with") || run.errors.contains("conflicts with");
                lines.extend(has_conflict.then(|| {
                    "To take back a field that was changed by hand, pass --force-conflicts."
                        .to_owned()
                }));
            }
            // Helm leaves a rollback pending if one of its hooks fails.
            let next = match History::read(tools, name)
                .and_then(|history| history.require_idle(tools, name))
            {
                Ok(()) => format!(
                    "For the state of the release, run `{}`",
                    tools.own_command("doctor", name)
                ),
                Err(_) => format!(
                    "Before the next change, run `{}`",
                    tools.own_command("unlock", name)
                ),
            };
            return Err(problem(format!(
                "the {action} has failed:\n  {}\n{next}",
                lines.join("\n  ")
            )));
        }
        // A short Job can end before its log is followed. Helm 4 prints such a log as one quoted line.
        let errors = run.errors.replace("\\n", "\n").replace("\\\"", "\"");
        let warnings = errors
            .lines()
            .filter_map(|line| line.get(line.find("WARNING")?..))
            .map(without_time);
        warnings
            .filter(|line| !run.shown.contains(*line))
            .for_each(|line| printer.note(line));
        Ok(())
    }
}

/// Helm's error, without its prefixes and the position in the chart's templates.
pub(crate) fn helm_error(errors: &str) -> &str {
    let error = errors
        .split_once("Error: ")
        .map_or(errors, |(_, error)| error);
    let error = error.trim_start_matches("UPGRADE FAILED: ");
    let message = error
        .strip_prefix("execution error at (")
        .and_then(|rest| rest.split_once("): "));
    message.map_or(error, |(_, message)| message).trim()
}
