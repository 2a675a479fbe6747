//! Previews and runs `helm upgrade` for a release that Helm manages.

use std::fs::{self, File};
use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};
use std::thread;

use midships_generate::write_yaml;
use midships_model::charts;
use midships_model::input::Input;
use midships_model::view::ReleaseValues;
use serde_json::{Value, json};
use snafu::ResultExt;

use super::managed::{AppliedChart, merged};
use super::manifests::{self, PodChanges};
use super::preview::UpgradePreview;
use super::{chart, plan};
use crate::arguments::UpgradeOptions;
use crate::commands::helm::history::{self, History};
use crate::commands::helm::progress::{HelmRun, without_time};
use crate::commands::helm::revision::Revision;
use crate::commands::helm::tools::{
    ClusterCommandBuilder, add_values, parse_json_output, problem, registry_flags,
    shell_command_line, text, try_output, version_numbers,
};
use crate::commands::{Error, WriteSnafu, write};
use crate::printer::Printer;

/// The minutes that Helm waits beyond a Job's deadline, so that the Job reports its own failure.
const TIMEOUT_MARGIN: u64 = 2;
/// The deadline that is assumed for a chart without Jobs.
const DEFAULT_SECONDS: u64 = 15 * 60;
/// How many signs of a post-renderer a message lists.
const MAX_EDITS: usize = 3;

/// An upgrade of a release, with everything that was read about it.
pub struct HelmUpgrade<'a> {
    options: &'a UpgradeOptions,
    tools: &'a ClusterCommandBuilder,
    history: History,
    /// The chart in the cluster, unless it has no servers.
    live: Option<AppliedChart>,
    /// The revision whose manifests are in the cluster. It can be a failed one.
    applied: Revision,
    /// The supplied values of the last successful revision, if `applied` is a later one.
    reused: Option<Value>,
    scratch: &'a Path,
    /// The chart to upgrade to.
    chart: PathBuf,
}

impl<'a> HelmUpgrade<'a> {
    /// Finds the applied revision, starting from the newest one, and puts the charts into `scratch`.
    pub fn prepare(
        options: &'a UpgradeOptions,
        tools: &'a ClusterCommandBuilder,
        (history, newest): (History, Revision),
        live: Option<AppliedChart>,
        scratch: &'a Path,
    ) -> Result<Self, Error> {
        let stored = |entry: &Value| Revision::stored(tools, &options.release, &entry["revision"]);
        let successful = history.successful();
        let is_successful = |revision: &Revision| {
            successful.is_some_and(|entry| entry["revision"] == revision.record["version"])
        };
        // A revision counts as applied unless the cluster has the hook input of another one.
        let is_applied = |revision: &Revision| match (&live, revision.input()) {
            (Some(live), Some(own)) => {
                (&live.input.text, live.input.revision) == (&own.text, own.revision)
            }
            _ => true,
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
        let mut chart = scratch.join("stored");
        chart::write_stored(&applied, &chart)?;
        if let Some(reference) = chart::reference(options, applied.chart()) {
            chart = chart::fetch(&reference, options, &scratch.join("pulled"))?;
        }
        let reused = reused.map(|revision| revision.supplied().clone());
        Ok(Self {
            options,
            tools,
            history,
            live,
            applied,
            reused,
            scratch,
            chart,
        })
    }

    /// The prefix of the names of the release's pods.
    pub fn pod_prefix(&self) -> String {
        let full_name = self.live.as_ref().map(|live| &live.input.desired.full_name);
        full_name.map_or_else(String::new, |name| format!("{name}-"))
    }

    /// Fills in the preview, and returns the planned revision. An error is a reason to refuse the upgrade.
    pub fn preview(
        &self,
        preview: &mut UpgradePreview,
        printer: &mut Printer<'_>,
    ) -> Result<Revision, Error> {
        let options = self.options;
        let mut helm = self.helm(&self.chart, "--reset-then-reuse-values");
        add_values(&mut helm, &options.values, &options.flags);
        let (planned, edits) = thread::scope(|scope| {
            let edits = scope.spawn(|| self.require_no_post_renderer());
            (dry_run(&mut helm), edits.join())
        });
        let planned = planned?;
        self.require_same_chart(&planned)?;
        if let Some(reused) = &self.reused {
            let named = history::paths_set_by(&options.values, &options.flags);
            history::require_no_revert(
                &options.release,
                [reused, self.applied.supplied(), planned.supplied()],
                &named,
            )?;
        }
        edits.map_err(|_| problem("the search for a post-renderer has crashed; pass --no-post-renderer if there is none"))??;
        self.describe_values(&planned, preview)?;
        self.describe_pods(&planned, preview)?;
        preview.helm_command = Some(self.equivalent_command(&planned));
        if let Some(live) = self
            .live
            .as_ref()
            .filter(|_| !options.skip_plan && preview.predicted.is_empty())
        {
            printer.note("Planning the pre-upgrade Job");
            match plan::run(self.tools, &planned, &live.object, self.scratch) {
                Ok(plan) => preview.plan = plan,
                Err(why) => preview
                    .notes
                    .push(format!("The pre-upgrade Job could not be planned: {why}")),
            }
        }
        Ok(planned)
    }

    /// The start of a `helm upgrade` command, with the user's post-renderer.
    fn helm(&self, chart: impl AsRef<Path>, values: &str) -> Command {
        let options = self.options;
        let mut helm = self.tools.helm(&[
            "upgrade",
            &options.release,
            &chart.as_ref().to_string_lossy(),
            values,
        ]);
        helm.args(
            options
                .post_renderer
                .iter()
                .flat_map(|program| ["--post-renderer", program]),
        );
        helm.args(
            (options.post_renderer_args.iter())
                .map(|argument| format!("--post-renderer-args={argument}")),
        );
        helm
    }

    /// The start of a `helm upgrade` command that has exactly the values of a revision.
    fn helm_with(&self, chart: &Path, revision: &Revision, file: &str) -> Result<Command, Error> {
        let (file, values) = (self.scratch.join(file), revision.supplied());
        write(
            &file,
            json!(values.as_object().cloned().unwrap_or_default())
                .to_string()
                .as_bytes(),
        )?;
        let mut helm = self.helm(chart, "--reset-values");
        helm.arg("--values").arg(file);
        Ok(helm)
    }

    /// Helm does not record a post-renderer, so this compares the stored manifests with a new rendering of the same chart and values.
    fn require_no_post_renderer(&self) -> Result<(), Error> {
        if self.options.post_renderer.is_some() || self.options.no_post_renderer {
            return Ok(());
        }
        let mut helm =
            self.helm_with(&self.scratch.join("stored"), &self.applied, "applied.json")?;
        let evidence = match dry_run(&mut helm) {
            Ok(rendered) => {
                match manifests::edits(&self.applied.objects, &rendered.objects).as_slice() {
                    [] => return Ok(()),
                    edits => format!(
                        "seems to have used a post-renderer: {}",
                        edits[..edits.len().min(MAX_EDITS)].join(", ")
                    ),
                }
            }
            Err(why) => format!(
                "may have used a post-renderer, because its values cannot be rendered again ({why})"
            ),
        };
        Err(problem(format!(
            "revision {} {evidence}. Pass the same --post-renderer and --post-renderer-args, or --no-post-renderer to upgrade without one",
            self.applied.record["version"]
        )))
    }

    fn require_same_chart(&self, planned: &Revision) -> Result<(), Error> {
        let (chart, old, new) = (
            self.applied.chart(),
            self.applied.version(),
            planned.version(),
        );
        if planned.chart() != chart {
            return Err(problem(format!(
                "--chart: the release uses {chart}, not {}; name a version of {chart}",
                planned.chart()
            )));
        }
        if version_numbers(new) < version_numbers(old) {
            return Err(problem(format!(
                "chart version {new} is older than the release's {old}; go back with `helm rollback`"
            )));
        }
        Ok(())
    }

    fn describe_values(
        &self,
        planned: &Revision,
        preview: &mut UpgradePreview,
    ) -> Result<(), Error> {
        let computed = |revision: &Revision| {
            let supplied = json!(revision.supplied().as_object().cloned().unwrap_or_default());
            merged(&[
                &write_yaml(&revision.record["chart"]["values"]),
                &write_yaml(&supplied),
            ])
        };
        let (old, new) = (computed(&self.applied)?, computed(planned)?);
        match self.applied.input().zip(planned.input()) {
            // The hook's input has the values of the base chart, also for an offering.
            Some((old, new)) => preview.assess(
                &new.desired.chart,
                [&old.desired.chart_version, &new.desired.chart_version],
                [&old.all_values(), &new.all_values()],
            ),
            None => preview.assess(
                planned.chart(),
                [self.applied.version(), planned.version()],
                [&old, &new],
            ),
        }
        preview.add_other_changes(&old, &new);
        let versions =
            [&self.applied, planned].map(|revision| json!({ "chart version": revision.version() }));
        preview.add_other_changes(&versions[0], &versions[1]);
        if let Some(failed) = self
            .history
            .revisions
            .last()
            .filter(|newest| newest["status"] == "failed")
        {
            // The Job compares with the servers, which a failed upgrade may have left between two revisions.
            preview.is_uncertain = true;
            preview.notes.push(format!(
                "Revision {} has failed. The changes are relative to revision {}, whose manifests are applied.",
                failed["revision"], self.applied.record["version"]
            ));
        }
        let known = text(&self.applied.record, "/info/notes");
        let warnings = text(&planned.record, "/info/notes")
            .lines()
            .filter(|line| line.starts_with("WARNING") && !known.contains(line));
        preview.notes.extend(warnings.map(str::to_owned));
        Ok(())
    }

    fn describe_pods(&self, planned: &Revision, preview: &mut UpgradePreview) -> Result<(), Error> {
        let selector = format!(
            "--selector=app.kubernetes.io/instance={}",
            self.options.release
        );
        let outdated = manifests::outdated(&self.tools.list(&["statefulsets,pods", &selector])?);
        let input = planned.input();
        let values = input.as_ref().map(Input::all_values).unwrap_or_default();
        let kept = (ReleaseValues::of(&values).brokers().allow_restart() == Some(false))
            .then_some("broker");
        let pods = PodChanges::between(&self.applied.objects, &planned.objects, &outdated, kept);
        if let Some(input) = input.filter(|_| !pods.restart.is_empty()) {
            preview.pause =
                charts::product(&input.desired.chart).map(|product| product.restart_pause);
            if input.rendering.resizes_pods {
                preview.notes.push("A pod that only gets more CPU or memory is resized without a restart, where that is possible.".to_owned());
            }
            if self.applied.version() != planned.version() {
                preview.notes.push(
                    "A pod keeps running if the new chart changes nothing that needs a restart."
                        .to_owned(),
                );
            }
        }
        preview.pods = Some(pods);
        Ok(())
    }

    /// How long Helm waits for each Job. By default, that is until the Job has reached its own deadline.
    fn timeout(&self, planned: &Revision) -> String {
        let deadlines = planned
            .jobs()
            .filter_map(|job| job["spec"]["activeDeadlineSeconds"].as_u64());
        let minutes = deadlines.max().unwrap_or(DEFAULT_SECONDS).div_ceil(60) + TIMEOUT_MARGIN;
        self.options
            .timeout
            .clone()
            .unwrap_or_else(|| format!("{minutes}m"))
    }

    fn equivalent_command(&self, planned: &Revision) -> String {
        const CHART: &str = "CHART_PLACEHOLDER";
        let (options, name) = (self.options, planned.chart());
        let reference = chart::reference(options, name);
        let mut helm = self.helm(
            reference.as_deref().unwrap_or(CHART),
            "--reset-then-reuse-values",
        );
        helm.args(registry_flags(
            Some(planned.version()),
            options.plain_http,
            options.ca_file.as_deref(),
        ));
        add_values(&mut helm, &options.values, &options.flags);
        helm.args(["--timeout", &self.timeout(planned)]);
        shell_command_line(&helm).replacen(CHART, &format!("\"$CHARTS/{name}\""), 1)
    }

    /// Runs Helm with the values of the preview, whatever has happened to the user's files since.
    pub fn apply(&self, planned: &Revision, printer: &mut Printer<'_>) -> Result<(), Error> {
        let (tools, name) = (self.tools, self.options.release.as_str());
        let mut helm = self.helm_with(&self.chart, planned, "planned.json")?;
        let path = self.scratch.join("helm.log");
        let errors = File::create(&path).context(WriteSnafu { path: &path })?;
        helm.args(["--timeout", &self.timeout(planned)])
            .stdout(Stdio::null())
            .stderr(errors);
        let unchanged = || {
            if History::read(tools, name)? == self.history {
                return Ok(());
            }
            Err(problem(format!(
                "someone else has changed release {name} since the preview, so nothing was changed; run this command again"
            )))
        };
        let run = HelmRun::follow(
            &mut helm,
            tools,
            (name, &planned.hook_jobs()),
            &unchanged,
            printer,
        )?;
        let errors = fs::read_to_string(path).unwrap_or_default();
        if !run.has_succeeded {
            let mut lines = run.job_failure;
            if lines.is_empty() {
                lines.push(helm_error(&errors).to_owned());
            }
            return Err(problem(format!(
                "the upgrade has failed:\n  {}\nFor the state of the release, run `{}`",
                lines.join("\n  "),
                tools.plugin_command("doctor", name)
            )));
        }
        // A short Job can end before its log is followed. Helm 4 prints such a log as one quoted line.
        let errors = errors.replace("\\n", "\n").replace("\\\"", "\"");
        let warnings = errors
            .lines()
            .filter_map(|line| line.get(line.find("WARNING")?..))
            .map(without_time);
        warnings
            .filter(|line| !run.shown.contains(*line))
            .for_each(|line| printer.note(line));
        printer.note(format_args!(
            "Release {name} is upgraded to revision {}.",
            planned.record["version"]
        ));
        Ok(())
    }
}

/// Renders an upgrade against the cluster. The chart's schema and rules refuse invalid values.
fn dry_run(helm: &mut Command) -> Result<Revision, Error> {
    let record = try_output(helm.args(["--dry-run=server", "--output=json"]))?;
    Revision::new(parse_json_output(
        &record.map_err(|why| problem(helm_error(&why)))?,
    )?)
}

/// Helm's error, without its prefixes and the position in the chart's templates.
fn helm_error(errors: &str) -> &str {
    let error = errors
        .split_once("Error: ")
        .map_or(errors, |(_, error)| error);
    let error = error.trim_start_matches("UPGRADE FAILED: ");
    let message = error
        .strip_prefix("execution error at (")
        .and_then(|rest| rest.split_once("): "));
    message.map_or(error, |(_, message)| message).trim()
}
