//! Previews and runs `helm upgrade` for a release that Helm manages.

use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};
use std::thread;

use midships_generate::{Masker, has_secret};
use midships_model::version::numbers;
use serde_json::{Value, json};

use super::kept_defaults::KeptDefaults;
use super::managed::AppliedChart;
use super::preview::UpgradePreview;
use super::{chart, effects, manifests, plan};
use crate::arguments::UpgradeOptions;
use crate::commands::Error;
use crate::commands::helm::history::{self, History};
use crate::commands::helm::progress::{HelmRun, without_time};
use crate::commands::helm::revision::Revision;
use crate::commands::helm::secrets;
use crate::commands::helm::tools::{
    ClusterCommandBuilder, ReadableValues, add_values, parse_json_output, problem, registry_flags,
    try_output,
};
use crate::commands::output::shell_word;
use crate::printer::Printer;
use crate::set_values::{self, SetFlagAssignment};

/// The minutes that Helm waits beyond a Job's deadline, so that the Job reports its own failure.
const TIMEOUT_MARGIN: u64 = 2;
/// The deadline that is assumed for a chart without Jobs.
const DEFAULT_SECONDS: u64 = 15 * 60;
/// How many signs of a post-renderer a message lists.
const MAX_EDITS: usize = 3;

/// An upgrade of a release, with everything that was read about it.
pub(crate) struct HelmUpgrade<'a> {
    options: &'a UpgradeOptions,
    tools: &'a ClusterCommandBuilder,
    history: History,
    /// The chart in the cluster, unless it has no servers.
    live: Option<AppliedChart>,
    /// The revision whose manifests are in the cluster. It can be a failed one.
    applied: Revision,
    /// The last successful revision, whose values Helm reuses, if `applied` is a later one.
    reused: Option<Revision>,
    scratch: &'a Path,
    /// The chart to upgrade to.
    chart: PathBuf,
}

impl<'a> HelmUpgrade<'a> {
    /// Finds the applied revision, starting from the newest one, and puts the charts into `scratch`.
    pub(crate) fn prepare(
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
    pub(crate) fn pod_prefix(&self) -> String {
        let full_name = self.live.as_ref().map(|live| &live.input.desired.full_name);
        full_name.map_or_else(String::new, |name| format!("{name}-"))
    }

    /// Fills in the preview, and returns the planned revision. An error is a reason to refuse the upgrade.
    pub(crate) fn preview(
        &self,
        preview: &mut UpgradePreview,
        printer: &mut Printer<'_>,
    ) -> Result<Revision, Error> {
        let options = self.options;
        let (planned, edits) = thread::scope(|scope| {
            let edits = scope.spawn(|| self.compare_rendering());
            (self.plan_keeping_defaults(), edits.join())
        });
        let (planned, kept) = planned?;
        self.require_same_chart(&planned)?;
        if let Some(reused) = &self.reused {
            let named = history::paths_set_by(&options.values, &options.flags);
            history::require_no_revert(
                &options.release,
                [
                    reused.supplied(),
                    self.applied.supplied(),
                    planned.supplied(),
                ],
                &named,
            )?;
        }
        let edits = edits.map_err(|_| {
            problem("the search for a post-renderer has crashed; use Helm itself")
        })??;
        self.require_whole_lists(&planned)?;
        *preview = effects::of_values(&self.applied, &planned)?;
        preview.notes.extend(edits);
        preview.keep_defaults(kept);
        self.describe_failure(&planned, preview)?;
        let selector = format!("--selector=app.kubernetes.io/instance={}", options.release);
        let live = self
            .tools
            .list(&["statefulsets,pods", &selector, "--show-managed-fields"])?;
        effects::add_objects(&self.applied, &planned, &live, preview);
        preview.helm_command =
            Some(self.equivalent_command(&planned, preview.kept_defaults.as_ref()));
        self.describe_plan(&planned, preview, printer);
        Ok(planned)
    }

    /// Renders the upgrade. If the chart refuses because a default has changed, this adds the values that the refusal names, and
    /// returns them with the steps that adopt the defaults.
    fn plan_keeping_defaults(&self) -> Result<(Revision, Option<KeptDefaults>), Error> {
        let values = ReadableValues::new(&self.options.values)?;
        let render = |first: &[PathBuf]| {
            let mut helm = self.helm(&self.chart, "--reset-then-reuse-values");
            add_values(
                &mut helm,
                &[first, &values.paths].concat(),
                &self.options.flags,
            );
            self.dry_run(&mut helm)
        };
        let refusal = match render(&[]) {
            Ok(planned) => return Ok((planned, None)),
            Err(refusal) => refusal,
        };
        let Some(kept) = KeptDefaults::read(&refusal.to_string()) else {
            return Err(refusal);
        };
        let file = self.scratch.join("kept.json");
        chart::write_json(&file, &kept.values)?;
        Ok((render(&[file])?, Some(kept)))
    }

    /// Adds the plan of the pre-upgrade Job. `plan` reproduces the Job only for running servers that keep their volumes.
    fn describe_plan(
        &self,
        planned: &Revision,
        preview: &mut UpgradePreview,
        printer: &mut Printer<'_>,
    ) {
        let is_wanted =
            !self.options.skip_plan && (preview.predicted.is_empty() || preview.is_uncertain);
        let (true, Some(live), Some(new)) = (is_wanted, &self.live, planned.input()) else {
            return;
        };
        let old = &live.input;
        let plan = if old.desired.is_stopped() || new.desired.is_stopped() {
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
        chart::write_json(
            &file,
            &json!(values.as_object().cloned().unwrap_or_default()),
        )?;
        let mut helm = self.helm(chart, "--reset-values");
        helm.arg("--values").arg(file);
        Ok(helm)
    }

    /// Helm does not record a post-renderer, so this compares the stored manifests with a new rendering of the same chart and values.
    /// If the user has said what to do about a post-renderer, a difference is returned as a note.
    fn compare_rendering(&self) -> Result<Option<String>, Error> {
        let mut helm =
            self.helm_with(&self.scratch.join("stored"), &self.applied, "applied.json")?;
        let which = if self.options.post_renderer.is_some() {
            "another"
        } else {
            "a"
        };
        let evidence = match self.dry_run(&mut helm) {
            Ok(rendered) => {
                match manifests::edits(&self.applied.objects, &rendered.objects).as_slice() {
                    [] => return Ok(None),
                    edits => format!(
                        "seems to have used {which} post-renderer: {}",
                        edits[..edits.len().min(MAX_EDITS)].join(", ")
                    ),
                }
            }
            Err(why) => format!(
                "may have used {which} post-renderer, because its values cannot be rendered again ({why})"
            ),
        };
        let number = &self.applied.record["version"];
        if self.options.post_renderer.is_some() || self.options.no_post_renderer {
            return Ok(Some(format!(
                "Revision {number} {evidence}. This upgrade undoes that."
            )));
        }
        Err(problem(format!(
            "revision {number} {evidence}. Pass the same --post-renderer and --post-renderer-args, or --no-post-renderer to upgrade without one"
        )))
    }

    /// Helm builds a list that a flag indexes from nothing, so the flag would drop the items and keys that it does not repeat.
    fn require_whole_lists(&self, planned: &Revision) -> Result<(), Error> {
        let flags = self.options.flags.in_order().into_iter();
        let settings = flags.flat_map(|(_, arguments, syntax)| {
            arguments
                .iter()
                .filter_map(move |text| set_values::parse(text, syntax).ok())
        });
        let indexed: Vec<String> = settings
            .flatten()
            .filter(SetFlagAssignment::has_index)
            .map(|setting| setting.field())
            .collect();
        for (path, sides) in history::differences(self.applied.supplied(), planned.supplied()) {
            let [Some(Value::Array(old)), Some(Value::Array(new))] = sides else {
                continue;
            };
            let loses_key = |(old, new): (&Value, &Value)| {
                old.as_object()
                    .is_some_and(|old| old.keys().any(|key| new.get(key).is_none()))
            };
            if indexed.contains(&path)
                && (new.len() < old.len()
                    || new.contains(&Value::Null)
                    || old.iter().zip(new).any(loses_key))
            {
                return Err(problem(format!(
                    "{path}: Helm replaces the whole list, so an index would drop the rest of it; pass the complete list with --set-json or --values"
                )));
            }
        }
        Ok(())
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
        if numbers(new) < numbers(old) {
            return Err(problem(format!(
                "chart version {new} is older than the release's {old}; go back with `helm rollback`"
            )));
        }
        Ok(())
    }

    /// Accounts for a failed last revision, whose work may be unfinished although its manifests are applied.
    fn describe_failure(
        &self,
        planned: &Revision,
        preview: &mut UpgradePreview,
    ) -> Result<(), Error> {
        let Some(failed) = self
            .history
            .revisions
            .last()
            .filter(|newest| newest["status"] == "failed")
        else {
            return Ok(());
        };
        // The Job compares with the servers, which may be between two revisions.
        preview.is_uncertain = true;
        preview.notes.push(format!(
            "Revision {} has failed. The changes are relative to revision {}, whose manifests are applied.",
            failed["revision"], self.applied.record["version"]
        ));
        if let Some(successful) = &self.reused {
            preview.add_risks_of(effects::of_values(successful, planned)?);
        } else if self.history.successful().is_none() {
            preview.is_assessed = false;
            preview.notes.push(
                "No revision has succeeded, so this repeats the install, with all its risks."
                    .to_owned(),
            );
        }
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

    fn equivalent_command(&self, planned: &Revision, kept: Option<&KeptDefaults>) -> String {
        const CHART: &str = "CHART_PLACEHOLDER";
        let (options, name) = (self.options, planned.chart());
        let reference =
            chart::reference(options, name).filter(|it| !has_secret("", &it.as_str().into()));
        let mut helm = self.helm(
            reference.as_deref().unwrap_or(CHART),
            "--reset-then-reuse-values",
        );
        helm.args(registry_flags(
            Some(planned.version()),
            options.plain_http,
            options.ca_file.as_deref(),
        ));
        helm.args(["--timeout", &self.timeout(planned)]);
        let none = json!({});
        for (path, [_, value]) in
            history::differences(&none, kept.map_or(&none, |kept| &kept.values))
        {
            helm.args([
                "--set-json",
                &format!("{path}={}", value.unwrap_or(&Value::Null)),
            ]);
        }
        let mut line = secrets::command_line(helm, &options.values, &options.flags);
        let arguments = json!(options.post_renderer_args);
        let masked = Masker::default().value("", &arguments);
        for (index, argument) in options.post_renderer_args.iter().enumerate() {
            if masked[index] != arguments[index] {
                let variable = format!(
                    "\"--post-renderer-args=${{RENDERER_ARGUMENT_{}:?}}\"",
                    index + 1
                );
                line = line.replacen(
                    &shell_word(format!("--post-renderer-args={argument}")),
                    &variable,
                    1,
                );
            }
        }
        line.replacen(CHART, &format!("\"$CHARTS/{name}\""), 1)
    }

    /// Fails unless Helm has stored the values of the preview.
    fn require_applied(&self, planned: &Revision) -> Result<(), Error> {
        let (name, number) = (&self.options.release, &planned.record["version"]);
        let applied = Revision::stored(self.tools, name, number)?;
        let paths = history::differing_paths(planned.supplied(), applied.supplied());
        if paths.is_empty() {
            return Ok(());
        }
        Err(problem(format!(
            "revision {number} differs from the preview in {}. Check it with `helm get values`, and go back with `helm rollback {name} {} -n {}`",
            paths.join(", "),
            self.applied.record["version"],
            self.tools.namespace
        )))
    }

    /// Masks the secrets that an error of Helm quotes from the stored or the new values.
    fn masked(&self, error: &str, planned: &Value) -> String {
        let mut masker = secrets::masker(&self.options.values, &self.options.flags);
        for values in [self.applied.supplied(), planned] {
            drop(masker.value("", values));
        }
        masker.message(helm_error(error))
    }

    /// Renders an upgrade against the cluster. The chart's schema and rules refuse invalid values.
    fn dry_run(&self, helm: &mut Command) -> Result<Revision, Error> {
        let record = try_output(helm.args(["--dry-run=server", "--output=json"]))?;
        Revision::new(parse_json_output(
            &record.map_err(|why| problem(self.masked(&why, &Value::Null)))?,
        )?)
    }

    /// Runs Helm with the values of the preview, whatever has happened to the user's files since.
    pub(crate) fn apply(&self, planned: &Revision, printer: &mut Printer<'_>) -> Result<(), Error> {
        let (tools, name) = (self.tools, self.options.release.as_str());
        let mut helm = self.helm_with(&self.chart, planned, "planned.json")?;
        helm.args(["--timeout", &self.timeout(planned)])
            .stdout(Stdio::null());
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
        let errors = run.errors;
        if !run.has_succeeded {
            let mut lines = run.job_failure;
            if lines.is_empty() {
                lines.push(self.masked(&errors, planned.supplied()));
            }
            return Err(problem(format!(
                "the upgrade has failed:\n  {}\nFor the state of the release, run `{}`",
                lines.join("\n  "),
                tools.plugin_command("doctor", name)
            )));
        }
        self.require_applied(planned)?;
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
