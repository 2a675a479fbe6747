//! `midships install`: generates a chart, delivers it and its image to the cluster, and runs Helm.
//!
//! Helm stays the only writer of the release. All checks that can reject the install run before the
//! first push, load or Helm revision.

mod delivery;
mod loader;
mod nodes;
mod release;
mod storage;

use std::path::Path;
use std::process::Command;
use std::{env, fs, slice};

use midships_generate::models;
use midships_publish::Timestamp;
use serde_json::Value;
use snafu::ResultExt;

use self::delivery::ChartDelivery;
use self::release::ReleaseState;
use super::helm::revision::Revision;
use super::helm::secrets;
use super::helm::tools::{
    ClusterCommandBuilder, ReadableValues, add_values, output, parse_json_output, problem,
    shell_command_line, try_output,
};
use super::helm::{interrupt, progress};
use super::offering::read_valid_offering;
use super::output::shell_word;
use super::{CommandOutcome, Error, OutputSnafu, ReadSnafu, WriteSnafu, package, write};
use crate::arguments::InstallOptions;
use crate::printer::Printer;

/// Installs the release, then prints its notes and the plain Helm command to standard output.
///
/// # Errors
/// When an input is refused, the release may not be changed, or a program fails.
pub(crate) fn run(
    options: &InstallOptions,
    printer: &mut Printer<'_>,
) -> Result<CommandOutcome, Error> {
    let options = &with_chart(options, printer)?;
    check_arguments(options)?;
    secrets::require_well_formed(&options.flags)?;
    let tools = ClusterCommandBuilder::select(&options.cluster)?;
    let name = options.release.as_str();
    printer.note(tools.heading(name));
    let existing = ReleaseState::read(&tools, options)?;
    require_namespace(&tools, options)?;
    let delivery = ChartDelivery::prepare(&tools, options, printer)?;
    let path = env::temp_dir();
    let scratch = tempfile::tempdir().context(WriteSnafu { path })?;
    let plan = InstallPlan {
        options,
        tools: &tools,
        existing: &existing,
        delivery: &delivery,
        values: ReadableValues::new(&options.values)?,
    };
    let planned = plan.preview(scratch.path())?;
    if matches!(existing, ReleaseState::None { .. }) {
        storage::check(&tools, &planned)?;
    }
    let is_needed = plan.is_needed(&planned, scratch.path(), printer)?;
    let mut shown = plan.without_values(&delivery.chart(options));
    shown.args(&delivery.flags);
    let shown = secrets::command_line(shown, &options.values, &options.flags);
    let mut helm = plan.helm(&delivery.chart(options));
    helm.args(&delivery.flags);
    if options.dry_run {
        let run = is_needed.then(|| format!("run {shown}"));
        for step in delivery.summary().into_iter().chain(run) {
            printer
                .data(format_args!("Would {step}"))
                .context(OutputSnafu)?;
        }
        return Ok(CommandOutcome::Done);
    }
    delivery.deliver(scratch.path(), printer)?;
    // Delete the temporary directory now, because an interrupt during the long wait for Helm would leak it.
    drop(scratch);
    if is_needed {
        printer.note(format_args!("Running {shown}"));
        interrupt::catch()?;
        let jobs = Revision::new(planned)?.hook_jobs();
        let run = progress::HelmRun::follow(&mut helm, &tools, (name, &jobs), &|| Ok(()), printer)?;
        let errors = secrets::masker(&options.values, &options.flags).message(&run.errors);
        errors.lines().for_each(|line| printer.note(line));
        if !run.has_succeeded {
            return Err(problem(format!(
                "Helm failed; see its error above, and `{}`. Fix the cause and run this command again",
                tools.own_command("doctor", name)
            )));
        }
    } else {
        let notes = output(&mut tools.helm(&["get", "notes", name]))?;
        printer.data(notes).context(OutputSnafu)?;
    }
    printer.data(plan.next_steps()).context(OutputSnafu)?;
    Ok(CommandOutcome::Done)
}

/// Returns a copy of the options. If they name an offering file, the chart name and version are
/// taken from that file.
fn with_chart(
    options: &InstallOptions,
    printer: &mut Printer<'_>,
) -> Result<InstallOptions, Error> {
    let mut options = options.clone();
    if let Some(file) = &options.offering {
        let offering = read_valid_offering(file, &[], None, printer)?;
        offering.name().clone_into(&mut options.chart);
        offering.version().clone_into(&mut options.chart_version);
    }
    Ok(options)
}

fn check_arguments(options: &InstallOptions) -> Result<(), Error> {
    let known: Vec<&str> = models().map(|model| model.chart).collect();
    if options.offering.is_none() && !known.contains(&options.chart.as_str()) {
        let (name, known) = (options.chart.clone(), known.join(", "));
        return Err(Error::NoChart { name, known });
    }
    for path in &options.values {
        if path == Path::new("-") || !fs::metadata(path).context(ReadSnafu { path })?.is_file() {
            return Err(problem(format!(
                "--values {}: Helm reads the values twice, so they must be in a regular file",
                path.display()
            )));
        }
    }
    Ok(())
}

fn require_namespace(tools: &ClusterCommandBuilder, options: &InstallOptions) -> Result<(), Error> {
    let namespace = &tools.namespace;
    // Fail only on `NotFound`, because an account that may not read namespaces can still install.
    let found = try_output(tools.kubectl().args(["get", "namespace", namespace]))?;
    if !options.create_namespace && found.is_err_and(|why| why.contains("(NotFound)")) {
        return Err(problem(format!(
            "namespace {namespace} does not exist; correct the name, or pass --create-namespace"
        )));
    }
    Ok(())
}

/// The inputs from which the `helm install` or `helm upgrade` command is built.
struct InstallPlan<'a> {
    options: &'a InstallOptions,
    tools: &'a ClusterCommandBuilder,
    existing: &'a ReleaseState,
    delivery: &'a ChartDelivery,
    values: ReadableValues,
}

impl InstallPlan<'_> {
    fn helm(&self, chart: &str) -> Command {
        let mut helm = self.without_values(chart);
        add_values(&mut helm, &self.values.paths, &self.options.flags);
        helm
    }

    fn without_values(&self, chart: &str) -> Command {
        let options = self.options;
        let mut helm = match self.existing {
            ReleaseState::None { has_history } => {
                let mut helm = self.tools.helm(&["install", &options.release, chart]);
                helm.args(has_history.then_some("--replace"));
                helm.args(options.create_namespace.then_some("--create-namespace"));
                helm
            }
            ReleaseState::FailedInstall | ReleaseState::Deployed(_) => self.upgrade(chart),
        };
        helm.args(["--timeout", &options.timeout]);
        helm
    }

    fn upgrade(&self, chart: &str) -> Command {
        let release = &self.options.release;
        self.tools
            .helm(&["upgrade", release, chart, "--reset-then-reuse-values"])
    }

    /// Returns the release from a Helm dry run, in which the chart's schema and rules reject
    /// invalid values.
    fn preview(&self, scratch: &Path) -> Result<Value, Error> {
        let (delivery, options) = (self.delivery, self.options);
        let mut helm = self.helm(&delivery.chart(options));
        if delivery.generated.is_empty() {
            helm.args(&delivery.flags);
        } else {
            let chart = package::named(&delivery.generated, &options.chart)?;
            let path = scratch.join("chart.tgz");
            for package in package::pack(slice::from_ref(chart), Timestamp::DEFAULT)? {
                write(&path, package.archive().bytes())?;
            }
            helm = self.helm(&path.display().to_string());
        }
        let release = try_output(helm.args(["--dry-run=server", "--output=json"]))?;
        parse_json_output(&release.map_err(|why| {
            let why = secrets::masker(&options.values, &options.flags).message(&why);
            problem(format!(
                "nothing was changed, because Helm's dry run failed:\n{why}"
            ))
        })?)
    }

    /// Whether Helm needs to run. Fails if the release exists with other values.
    fn is_needed(
        &self,
        planned: &Value,
        scratch: &Path,
        printer: &mut Printer<'_>,
    ) -> Result<bool, Error> {
        let name = &self.options.release;
        let deployed = match self.existing {
            ReleaseState::None { .. } => return Ok(true),
            ReleaseState::FailedInstall => {
                printer.note(format_args!(
                    "The install of {name} has failed before; trying again, with its values unless you override them"
                ));
                return Ok(true);
            }
            ReleaseState::Deployed(deployed) => deployed,
        };
        let changes = deployed.changes(planned).join(", ");
        if changes.is_empty() {
            printer.note(format_args!(
                "Release {name} is installed with these values; nothing to change. To check its health, run `{}`",
                self.tools.own_command("doctor", name)
            ));
            return Ok(false);
        }
        let mut upgrade = self.tools.own_command("upgrade", name);
        if deployed.needs_chart(planned) {
            // Only this command can make a chart and its image available, which changes no release.
            if !self.options.dry_run {
                self.delivery.deliver(scratch, printer)?;
            }
            let flags = self.delivery.flags.iter().map(shell_word);
            let words = [
                "--chart".to_owned(),
                shell_word(self.delivery.chart(self.options)),
            ];
            upgrade = [upgrade]
                .into_iter()
                .chain(words)
                .chain(flags)
                .collect::<Vec<_>>()
                .join(" ");
        }
        Err(problem(format!(
            "release {name} exists, and differs in: {changes}. To change it, add your values to `{upgrade}`. Or choose another name"
        )))
    }

    fn next_steps(&self) -> String {
        const CHART: &str = "CHART_PLACEHOLDER";
        let options = self.options;
        let mut upgrade = self.upgrade(CHART);
        upgrade
            .args(&self.delivery.flags)
            .args(["--timeout", &options.timeout]);
        let upgrade =
            shell_command_line(&upgrade).replace(CHART, &format!("\"$CHARTS/{}\"", options.chart));
        let cluster = if options.cluster.kubeconfig.is_some()
            || options.cluster.kube_context.is_some()
        {
            "\nThe commands above use your current context. Add the context and kubeconfig flags of the command below."
        } else {
            ""
        };
        format!(
            "{cluster}\nThis is a plain Helm release. To change it, run `midships upgrade`, or add --set or --values to:\n  export CHARTS={}\n  {upgrade}",
            shell_word(&self.delivery.charts)
        )
    }
}
