//! Previews and runs `helm upgrade` for a release that Helm manages.

use std::path::{Path, PathBuf};
use std::process::Command;

use midships_generate::{ChangePreview, Masker, UpgradeSide, change, has_secret, write_yaml};
use midships_model::version::numbers;
use serde_json::{Value, json};

use super::kept_defaults::KeptDefaults;
use super::managed::{given_values, merged};
use super::preview::UpgradePreview;
use super::release::{StoredRelease, helm_error};
use super::{chart, effects, manifests};
use crate::arguments::UpgradeOptions;
use crate::commands::helm::history;
use crate::commands::helm::revision::Revision;
use crate::commands::helm::secrets;
use crate::commands::helm::tools::{
    ReadableValues, add_values, parse_json_output, problem, registry_flags, together, try_output,
};
use crate::commands::output::shell_word;
use crate::commands::{Error, read_text};
use crate::printer::Printer;
use crate::set_values::{self, SetFlagAssignment};

/// How many signs of a post-renderer a message lists.
const MAX_EDITS: usize = 3;

/// An upgrade of a release.
pub(crate) struct HelmUpgrade<'a> {
    options: &'a UpgradeOptions,
    release: &'a StoredRelease<'a>,
    /// The chart to upgrade to.
    chart: PathBuf,
}

impl<'a> HelmUpgrade<'a> {
    /// Puts the stored chart and the new one on disk.
    pub(crate) fn prepare(
        options: &'a UpgradeOptions,
        release: &'a StoredRelease<'a>,
    ) -> Result<Self, Error> {
        let mut chart = release.scratch.join("stored");
        chart::write_stored(&release.applied, &chart)?;
        if let Some(reference) = chart::reference(options, release.applied.chart()) {
            chart = chart::fetch(&reference, options, &release.scratch.join("pulled"))?;
        }
        Ok(Self {
            options,
            release,
            chart,
        })
    }

    /// Returns the preview and the planned revision. An error is a reason to refuse the upgrade.
    pub(crate) fn preview(
        &self,
        printer: &mut Printer<'_>,
    ) -> Result<(UpgradePreview, Revision), Error> {
        let (options, release) = (self.options, self.release);
        let (planned, (edits, workloads)) = together(
            || self.plan_keeping_defaults(),
            || together(|| self.compare_rendering(), || release.workloads()),
        );
        let (planned, kept) = planned.map_err(|refusal| self.findings().unwrap_or(refusal))?;
        self.require_same_chart(&planned)?;
        let named = history::paths_set_by(&options.values, &options.flags);
        if let Some(reused) = release.reused.as_ref().filter(|_| !options.reset_values) {
            let values = [reused, &release.applied, &planned].map(Revision::supplied);
            history::require_no_revert(&options.apply.release, values, &named)?;
        }
        let edits = edits?;
        self.require_whole_lists(&planned)?;
        let mut preview = release.preview(&planned, &workloads?)?;
        preview
            .notes
            .extend(edits.into_iter().chain(self.describe_unnamed(&named)));
        preview.helm_command = Some(self.equivalent_command(&planned, kept.as_ref()));
        preview.keep_defaults(kept);
        release.describe_plan(&planned, &mut preview, printer);
        Ok((preview, planned))
    }

    /// Whether the values files can be read again, unlike a pipe.
    fn has_regular_files(&self) -> bool {
        self.options.values.iter().all(|path| path.is_file())
    }

    /// A note about the stored values that the user's files lack. `helm upgrade --values` would drop them.
    fn describe_unnamed(&self, named: &[String]) -> Option<String> {
        if self.options.values.is_empty() || self.options.reset_values || !self.has_regular_files()
        {
            return None;
        }
        let mut paths = history::differing_paths(&Value::Null, self.release.applied.supplied());
        paths.retain(|path| {
            !named
                .iter()
                .any(|it| format!("{path}.").starts_with(&format!("{it}.")))
        });
        (!paths.is_empty()).then(|| {
            format!("These stored values are not in your file, and stay unless you pass --reset-values: {}", paths.join(", "))
        })
    }

    /// The findings of `midships check` for values that Helm has refused, because Helm's own report of a schema has no hints.
    fn findings(&self) -> Option<Error> {
        let (options, applied) = (self.options, &self.release.applied);
        let is_own_chart = applied.version() == env!("CARGO_PKG_VERSION")
            && chart::reference(options, "").is_none();
        if !is_own_chart || !self.has_regular_files() {
            return None;
        }
        let old = effects::computed(applied).ok()?;
        let base = if options.reset_values {
            &applied.record["chart"]["values"]
        } else {
            &old
        };
        let files: Result<Vec<_>, _> = options.values.iter().map(|path| read_text(path)).collect();
        let given = given_values(&files.ok()?, &options.flags, base).ok()?;
        let new = merged(&[&write_yaml(base), &write_yaml(&given)]).ok()?;
        let ChangePreview::Refused(UpgradeSide::New, findings) =
            change(applied.chart(), &write_yaml(&old), &write_yaml(&new)).ok()?
        else {
            return None;
        };
        Some(problem(
            findings
                .iter()
                .map(ToString::to_string)
                .collect::<Vec<_>>()
                .join("\n"),
        ))
    }

    /// Helm's flag that says what becomes of the stored values.
    fn stored_values_flag(&self) -> &'static str {
        if self.options.reset_values {
            "--reset-values"
        } else {
            "--reset-then-reuse-values"
        }
    }

    /// Renders the upgrade. If the chart refuses because a default has changed, this adds the values that the refusal names, and
    /// returns them with the steps that adopt the defaults.
    fn plan_keeping_defaults(&self) -> Result<(Revision, Option<KeptDefaults>), Error> {
        let values = ReadableValues::new(&self.options.values)?;
        let render = |first: &[PathBuf]| {
            let mut helm = self.helm(&self.chart, self.stored_values_flag());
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
        let file = self.release.scratch.join("kept.json");
        chart::write_json(&file, &kept.values)?;
        Ok((render(&[file])?, Some(kept)))
    }

    /// The start of a `helm upgrade` command, with the user's post-renderer.
    fn helm(&self, chart: impl AsRef<Path>, values: &str) -> Command {
        let options = self.options;
        let mut helm = self.release.tools.helm(&[
            "upgrade",
            &options.apply.release,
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
        let (file, values) = (self.release.scratch.join(file), revision.supplied());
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
        let mut helm = self.helm_with(
            &self.release.scratch.join("stored"),
            &self.release.applied,
            "applied.json",
        )?;
        // These objects are applied already, and validating them takes half of Helm's time.
        helm.arg("--disable-openapi-validation");
        let which = if self.options.post_renderer.is_some() {
            "another"
        } else {
            "a"
        };
        let evidence = match self.dry_run(&mut helm) {
            Ok(rendered) => {
                match manifests::edits(&self.release.applied.objects, &rendered.objects).as_slice()
                {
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
        let number = &self.release.applied.record["version"];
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
        for (path, sides) in
            history::differences(self.release.applied.supplied(), planned.supplied())
        {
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
            self.release.applied.chart(),
            self.release.applied.version(),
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
                "chart version {new} is older than the release's {old}; go back with `midships rollback`"
            )));
        }
        Ok(())
    }

    fn equivalent_command(&self, planned: &Revision, kept: Option<&KeptDefaults>) -> String {
        const CHART: &str = "CHART_PLACEHOLDER";
        let (options, name) = (self.options, planned.chart());
        let reference =
            chart::reference(options, name).filter(|it| !has_secret("", &it.as_str().into()));
        let mut helm = self.helm(
            reference.as_deref().unwrap_or(CHART),
            self.stored_values_flag(),
        );
        helm.args(registry_flags(
            Some(planned.version()),
            options.plain_http,
            options.ca_file.as_deref(),
        ));
        self.release.add_flags(&mut helm, planned);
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
        let (name, number) = (&self.options.apply.release, &planned.record["version"]);
        let applied = Revision::stored(self.release.tools, name, number)?;
        let paths = history::differing_paths(planned.supplied(), applied.supplied());
        if paths.is_empty() {
            return Ok(());
        }
        Err(problem(format!(
            "revision {number} differs from the preview in {}. Check it with `helm get values`, and go back with `midships rollback {name} {} -n {}`",
            paths.join(", "),
            self.release.applied.record["version"],
            self.release.tools.namespace
        )))
    }

    /// Masks the secrets that an error of Helm quotes from the stored or the new values.
    fn masked(&self, error: &str, planned: &Value) -> String {
        let mut masker = secrets::masker(&self.options.values, &self.options.flags);
        for values in [self.release.applied.supplied(), planned] {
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
        let mut helm = self.helm_with(&self.chart, planned, "planned.json")?;
        let masked = |errors: &str| self.masked(errors, planned.supplied());
        self.release
            .run_helm(&mut helm, ("upgrade", planned), &masked, printer)?;
        self.require_applied(planned)?;
        printer.note(format_args!(
            "Release {} is upgraded to revision {}.",
            self.options.apply.release,
            planned.number()
        ));
        Ok(())
    }
}
