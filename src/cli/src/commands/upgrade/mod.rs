//! `midships upgrade`: previews a change of a release, and then makes it with the user's Helm.
//!
//! The command has no way of its own to change a release. It only stops an upgrade early: the chart and its hook Jobs make every check again.

mod chart;
mod effects;
mod helm_upgrade;
mod kept_defaults;
mod managed;
mod manifests;
mod plan;
mod preview;

use std::fs::File;
use std::io::{self, BufRead, BufReader, IsTerminal, Read, Write};
use std::path::Path;
use std::time::Duration;
use std::{env, thread};

use snafu::ResultExt;

use self::helm_upgrade::HelmUpgrade;
use self::managed::AppliedChart;
use self::preview::UpgradePreview;
use super::helm::history::History;
use super::helm::interrupt;
use super::helm::revision::{OWN_IMAGES, Revision};
use super::helm::tools::{ClusterCommandBuilder, problem};
use super::{CommandOutcome, Error, OutputSnafu, ReadSnafu, WriteSnafu};
use crate::arguments::UpgradeOptions;
use crate::printer::Printer;

const TERMINAL: &str = "/dev/tty";

/// Prints the preview to standard output. Unless that refuses the change, it asks on a terminal, and runs Helm.
///
/// # Errors
/// When the release cannot be read or may not be changed, or the upgrade fails.
pub(crate) fn run(
    options: &UpgradeOptions,
    printer: &mut Printer<'_>,
) -> Result<CommandOutcome, Error> {
    super::helm::secrets::require_well_formed(&options.flags)?;
    let (tools, name) = (
        ClusterCommandBuilder::select(&options.cluster)?,
        options.release.as_str(),
    );
    printer.note(tools.heading(name));
    let history = History::read(&tools, name)?;
    let mut charts = AppliedChart::find(&tools, name)?;
    let newest = history
        .revisions
        .last()
        .map(|entry| Revision::stored(&tools, name, &entry["revision"]))
        .transpose()?;
    if let Some(owner) = owner(&charts, newest.as_ref()) {
        let mut preview = managed::preview(owner, &charts, newest.as_ref(), options)?;
        let is_accepted = show(&mut preview, "", options, printer)?;
        return Ok(match (is_accepted, options.dry_run) {
            (false, _) => CommandOutcome::Refused,
            (true, true) => CommandOutcome::Done,
            (true, false) => CommandOutcome::OnlyPreviewed,
        });
    }
    let Some(newest) = newest else {
        return Err(problem(format!(
            "there is no release {name} in namespace {}; list them with `kubectl midships releases -A`, and pass the namespace with -n",
            tools.namespace
        )));
    };
    if !is_generated(&newest) {
        return Err(problem(format!(
            "release {name} has the chart {}, which is not a midships chart; use `helm upgrade`",
            newest.chart()
        )));
    }
    if let Some(tool) = newest.objects.iter().find_map(managed::git_ops_tool) {
        return Err(problem(format!(
            "the values of release {name} belong to {tool}, and its chart cannot be previewed; change them in Git"
        )));
    }
    history.require_idle(&tools, name)?;
    interrupt::catch()?;
    let path = env::temp_dir();
    let scratch = tempfile::tempdir().context(WriteSnafu { path })?;
    let upgrade = HelmUpgrade::prepare(
        options,
        &tools,
        (history, newest),
        charts.pop(),
        scratch.path(),
    )?;
    let mut preview = UpgradePreview::default();
    let planned = upgrade.preview(&mut preview, printer);
    interrupt::check()?;
    preview
        .refusals
        .extend(planned.as_ref().err().map(ToString::to_string));
    let (true, Ok(planned)) = (
        show(&mut preview, &upgrade.pod_prefix(), options, printer)?,
        planned,
    ) else {
        return Ok(CommandOutcome::Refused);
    };
    if !options.dry_run {
        confirm(options)?;
        upgrade.apply(&planned, printer)?;
    }
    Ok(CommandOutcome::Done)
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
        Some(newest) => has_subcharts(newest).then_some("its parent chart"),
    };
    charts
        .iter()
        .find_map(|chart| managed::git_ops_tool(&chart.object))
        .or(other)
}

/// Whether a revision's chart has subcharts, which Helm does not store.
fn has_subcharts(revision: &Revision) -> bool {
    let source = format!("# Source: {}/charts/", revision.chart());
    revision.record["chart"]["metadata"]["dependencies"]
        .as_array()
        .is_some_and(|list| !list.is_empty())
        || revision.record["manifest"]
            .as_str()
            .is_some_and(|manifest| manifest.contains(&source))
}

/// Whether midships has generated a revision's chart. Other projects have charts named redis or rabbitmq too.
fn is_generated(revision: &Revision) -> bool {
    let defaults = &revision.record["chart"]["values"];
    let has_label = (revision.objects.iter().chain(&revision.hooks))
        .any(|object| object["metadata"]["labels"]["midships/cluster"].is_string());
    !has_subcharts(revision)
        && (has_label || OWN_IMAGES.iter().any(|at| defaults.pointer(at).is_some()))
}

/// Prints the preview, and returns whether the upgrade may go on.
fn show(
    preview: &mut UpgradePreview,
    prefix: &str,
    options: &UpgradeOptions,
    printer: &mut Printer<'_>,
) -> Result<bool, Error> {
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
            "error: the upgrade is refused, and nothing was changed{way_out}"
        ));
    }
    Ok(preview.refusals.is_empty())
}

/// Asks the user, if the input is a terminal. A pipe after the command, as to `tee`, does not skip the question.
fn confirm(options: &UpgradeOptions) -> Result<(), Error> {
    let has_piped_values =
        options.values.iter().any(|path| path == Path::new("-")) && io::stderr().is_terminal();
    let input: Box<dyn Read + Send> = match (options.yes, io::stdin().is_terminal()) {
        (false, true) => Box::new(io::stdin()),
        (false, false) if has_piped_values => {
            Box::new(File::open(TERMINAL).context(ReadSnafu { path: TERMINAL })?)
        }
        _ => return Ok(()),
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
            "the upgrade was not confirmed, and nothing was changed; enter y to continue, or pass --yes",
        )),
    }
}
