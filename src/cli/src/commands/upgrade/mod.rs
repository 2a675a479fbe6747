//! `midships upgrade` and `midships rollback`: preview a change of a release, and then make it with the user's Helm.
//!
//! They have no way of their own to change a release. They only stop a change early: the chart and its hook Jobs make every check again.

mod chart;
mod effects;
mod helm_upgrade;
mod kept_defaults;
mod managed;
mod manifests;
mod plan;
mod preview;
mod preview_text;
mod release;
mod rollback;

use std::fs::File;
use std::io::{self, BufRead, BufReader, IsTerminal, Read, Write};
use std::path::Path;
use std::time::Duration;
use std::{env, thread};

use snafu::ResultExt;

use self::helm_upgrade::HelmUpgrade;
use self::managed::AppliedChart;
use self::preview::UpgradePreview;
use self::release::StoredRelease;
use super::helm::history::History;
use super::helm::interrupt;
use super::helm::revision::Revision;
use super::helm::tools::{ClusterCommandBuilder, problem, together};
use super::{CommandOutcome, Error, OutputSnafu, ReadSnafu, WriteSnafu};
use crate::arguments::{ApplyOptions, RollbackOptions, UpgradeOptions};
use crate::printer::Printer;

const TERMINAL: &str = "/dev/tty";

/// A release as Helm and the cluster know it.
struct FoundRelease {
    history: History,
    /// The newest Helm revision, if there is one.
    newest: Option<Revision>,
    charts: Vec<AppliedChart>,
}

impl FoundRelease {
    fn read(
        tools: &ClusterCommandBuilder,
        name: &str,
        printer: &mut Printer<'_>,
    ) -> Result<Self, Error> {
        printer.note(tools.heading(name));
        let of_helm = || {
            let history = History::read(tools, name)?;
            let newest = history
                .revisions
                .last()
                .map(|entry| Revision::stored(tools, name, &entry["revision"]));
            newest.transpose().map(|newest| (history, newest))
        };
        let (of_helm, charts) = together(of_helm, || AppliedChart::find(tools, name));
        let (history, newest) = of_helm?;
        Ok(Self {
            history,
            newest,
            charts: charts?,
        })
    }

    /// Calls `change` if the Helm client may change the release now.
    fn with_helm(
        self,
        options: &ApplyOptions,
        tools: &ClusterCommandBuilder,
        change: impl FnOnce(&StoredRelease<'_>) -> Result<CommandOutcome, Error>,
    ) -> Result<CommandOutcome, Error> {
        let name = &options.release;
        let live = self.charts.iter().map(|chart| &chart.object);
        let mut objects = live.chain(self.newest.iter().flat_map(|newest| &newest.objects));
        if let Some(tool) = objects.find_map(managed::git_ops_tool) {
            return Err(problem(format!(
                "the values of release {name} belong to {tool}; change or revert them in Git"
            )));
        }
        let Some(newest) = self.newest else {
            return Err(problem(format!(
                "there is no Helm release {name} in namespace {}; list the releases with `midships releases -A`, and pass the namespace with -n",
                tools.namespace
            )));
        };
        if !newest.is_generated() {
            return Err(foreign(name, &newest));
        }
        self.history.require_idle(tools, name)?;
        interrupt::catch()?;
        let path = env::temp_dir();
        let scratch = tempfile::tempdir().context(WriteSnafu { path })?;
        change(&StoredRelease::new(
            options,
            tools,
            (self.history, newest),
            self.charts,
            scratch.path(),
        )?)
    }
}

fn foreign(name: &str, newest: &Revision) -> Error {
    problem(format!(
        "release {name} has the chart {}, which is not a midships chart; use Helm itself",
        newest.chart()
    ))
}

/// Prints the preview of an upgrade to standard output. Unless that refuses the change, it asks, and runs Helm.
///
/// # Errors
/// When the release cannot be read or may not be changed, or the upgrade fails.
pub(crate) fn run(
    options: &UpgradeOptions,
    printer: &mut Printer<'_>,
) -> Result<CommandOutcome, Error> {
    super::helm::secrets::require_well_formed(&options.flags)?;
    let (apply, tools) = (
        &options.apply,
        ClusterCommandBuilder::select(&options.apply.cluster)?,
    );
    let found = FoundRelease::read(&tools, &apply.release, printer)?;
    let newest = found.newest.as_ref();
    if let Some(owner) = owner(&found.charts, newest) {
        let mut preview = managed::preview(owner, &found.charts, newest, options)?;
        return Ok(show(&mut preview, "", apply, printer)?.unwrap_or(CommandOutcome::OnlyPreviewed));
    }
    if let Some(parent) = newest.filter(|it| it.has_subcharts()) {
        return Err(foreign(&apply.release, parent));
    }
    let has_piped_values = options.values.iter().any(|path| path == Path::new("-"));
    found.with_helm(apply, &tools, |release| {
        let upgrade = HelmUpgrade::prepare(options, release)?;
        let previewed = upgrade.preview(printer);
        conclude(
            release,
            previewed,
            has_piped_values,
            printer,
            |planned, printer| upgrade.apply(planned, printer),
        )
    })
}

/// Like [`run`], for a rollback.
///
/// # Errors
/// When the release cannot be read or may not be changed, or the rollback fails.
pub(crate) fn roll_back(
    options: &RollbackOptions,
    printer: &mut Printer<'_>,
) -> Result<CommandOutcome, Error> {
    let (apply, tools) = (
        &options.apply,
        ClusterCommandBuilder::select(&options.apply.cluster)?,
    );
    FoundRelease::read(&tools, &apply.release, printer)?.with_helm(apply, &tools, |release| {
        let previewed = rollback::preview(options, release, printer);
        conclude(release, previewed, false, printer, |target, printer| {
            rollback::apply(options, release, target, printer)
        })
    })
}

/// Shows a preview, or the reason why there is none, and calls `apply` if the user agrees.
fn conclude(
    release: &StoredRelease<'_>,
    previewed: Result<(UpgradePreview, Revision), Error>,
    has_piped_values: bool,
    printer: &mut Printer<'_>,
    apply: impl FnOnce(&Revision, &mut Printer<'_>) -> Result<(), Error>,
) -> Result<CommandOutcome, Error> {
    interrupt::check()?;
    let (mut preview, planned) = match previewed {
        Ok((preview, planned)) => (preview, Some(planned)),
        Err(refusal) => (
            UpgradePreview {
                refusals: vec![refusal.to_string()],
                ..UpgradePreview::default()
            },
            None,
        ),
    };
    match (
        show(
            &mut preview,
            &release.pod_prefix(),
            release.options,
            printer,
        )?,
        planned,
    ) {
        (None, Some(planned)) => {
            if !release.options.yes {
                confirm(&preview, has_piped_values)?;
            }
            apply(&planned, printer).map(|()| CommandOutcome::Done)
        }
        (outcome, _) => Ok(outcome.unwrap_or(CommandOutcome::Refused)),
    }
}

/// The tool or chart that has the release's values, unless that is Helm itself.
fn owner(charts: &[AppliedChart], newest: Option<&Revision>) -> Option<&'static str> {
    let first = charts.first()?;
    let other = match newest {
        // Without a Helm release, the ConfigMap can also be left from an uninstall.
        None => first
            .input
            .rendering
            .git_ops
            .then_some("the tool that applies its manifests"),
        Some(newest) => newest.has_subcharts().then_some("its parent chart"),
    };
    charts
        .iter()
        .find_map(|chart| managed::git_ops_tool(&chart.object))
        .or(other)
}

/// Prints the preview. Returns the outcome if the command ends with that.
fn show(
    preview: &mut UpgradePreview,
    prefix: &str,
    options: &ApplyOptions,
    printer: &mut Printer<'_>,
) -> Result<Option<CommandOutcome>, Error> {
    preview.conclude(options);
    preview.print(options.output, prefix, printer)?;
    if !preview.refusals.is_empty() {
        let is_predicted = preview
            .refusals
            .iter()
            .all(|refusal| preview.predicted.contains(refusal))
            && preview.managed_by.is_none();
        let way_out = if is_predicted {
            ". To let the pre-upgrade Job decide, pass --skip-plan"
        } else {
            ""
        };
        printer.note(format_args!(
            "error: the change is refused, and nothing was changed{way_out}"
        ));
        return Ok(Some(CommandOutcome::Refused));
    }
    if options.detailed_exitcode && preview.has_changes() {
        return Ok(Some(CommandOutcome::HasChanges));
    }
    Ok(options.dry_run.then_some(CommandOutcome::Done))
}

/// Asks the user, if the input is a terminal. A pipe after the command, as to `tee`, does not skip the question.
fn confirm(preview: &UpgradePreview, has_piped_values: bool) -> Result<(), Error> {
    let input: Box<dyn Read + Send> = if io::stdin().is_terminal() {
        Box::new(io::stdin())
    } else if has_piped_values && io::stderr().is_terminal() {
        Box::new(File::open(TERMINAL).context(ReadSnafu { path: TERMINAL })?)
    } else if preview.is_disruptive() {
        return Err(problem(
            "this change can cause downtime or lose data, and there is no terminal to ask, so nothing was changed; pass --yes to make it",
        ));
    } else {
        return Ok(());
    };
    write!(io::stderr(), "Continue? [y/N] ").context(OutputSnafu)?;
    // A caught signal does not end a blocked read, so another thread reads.
    let reader = thread::spawn(|| BufReader::new(input).lines().next());
    while !reader.is_finished() {
        interrupt::check()?;
        thread::sleep(Duration::from_millis(50));
    }
    match reader.join() {
        Ok(Some(Ok(answer))) if ["y", "yes"].contains(&answer.trim().to_lowercase().as_str()) => {
            Ok(())
        }
        _ => Err(problem(
            "the change was not confirmed, and nothing was changed; enter y to continue, or pass --yes",
        )),
    }
}
