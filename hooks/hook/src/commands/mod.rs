//! The command line, and the commands that belong to no family.

mod actions;
mod cli;
mod completion;
#[cfg(test)]
mod completion_tests;
mod contexts;
#[cfg(test)]
mod convention_tests;
mod count_nodes;
mod doctor;
mod examples;
mod logs;
mod make_password;
mod names;
mod place;
mod plan;
mod releases;
mod report;
mod report_failure;
mod status;
mod unlock;
mod watch;

use std::io::IsTerminal;
use std::path::{Path, PathBuf};

use clap::{
    Arg, ArgAction, ArgMatches, Command, CommandFactory, FromArgMatches, Parser, Subcommand,
};
use midships_client_kubernetes::ContextSelection;
use midships_engine::remedy::{DeploymentTool, RemedyContext};

use crate::input::arguments::{JobInput, ON_TERMINAL, Phase, RequestedAction};
use crate::input::desired::is_offline;
use crate::output::exit::Exit;
use crate::output::log;
use crate::{backup, families, run};

/// Run, preview and inspect operations on midships releases of Redis, Valkey, RocketMQ and RabbitMQ.
///
/// Like kubectl, it uses $KUBECONFIG or ~/.kube/config, and otherwise the service account token
/// of the pod that it runs in.
#[derive(Debug, Parser)]
#[command(name = "midships-hook", version, arg_required_else_help = true)]
#[command(
    after_help = "Exit codes: 0 Done, 1 a check failed or a query returned partial results, 10 Refused, 11 Stuck, 12 Unwound, 13 Superseded, 64 usage error, 70 internal error. Any other code is a temporary failure that is safe to retry."
)]
struct Arguments {
    #[command(subcommand)]
    action: TopLevelCommand,
    /// Kubeconfig context to use. Repeat it to query several clusters with `releases`, `operations` or `doctor`
    #[arg(long, visible_alias = "kube-context", global = true, value_name = "NAME", help_heading = CLUSTER)]
    context: Vec<String>,
    /// Kubeconfig file to use
    #[arg(long, global = true, value_name = "FILE", help_heading = CLUSTER)]
    kubeconfig: Option<PathBuf>,
    /// If port-forwarding fails, send credentials to pod IPs even if they cannot be verified to belong to the cluster
    #[arg(long, global = true, help_heading = CLUSTER)]
    trust_pod_ips: bool,
    /// Namespace of the release [default: `HELM_NAMESPACE`, or that of the kubeconfig context]
    // Subcommands declare this flag too. Here it allows the position before the subcommand, as kubectl does.
    #[arg(long, short, global = true, value_name = "NAMESPACE", help_heading = CLUSTER)]
    namespace: Option<String>,
}

const CLUSTER: &str = "Cluster options";

#[derive(Debug, Subcommand)]
enum TopLevelCommand {
    /// Reconcile a release with its values (used by the hook Jobs).
    #[command(hide = true)]
    Run {
        /// Hook phase to run
        #[arg(long, value_enum)]
        phase: Phase,
        #[command(flatten)]
        source: JobInput,
        #[command(flatten)]
        requested: RequestedAction,
    },
    /// Print the steps that a hook Job would take (dry run).
    Plan {
        /// Hook phase to plan [default: before and after]
        #[arg(long, value_enum)]
        phase: Option<Phase>,
        #[command(flatten)]
        source: JobInput,
    },
    /// List midships releases and their health.
    Releases(releases::ListArguments),
    /// Diagnose releases and the links between their sites: list what is wrong, worst first, with commands to paste.
    Doctor(doctor::DoctorArguments),
    #[command(flatten)]
    Request(actions::ActionCommand),
    /// Open the server's own client, logged in: redis-cli on the master, rabbitmqctl or mqadmin.
    Cli(cli::CliArguments),
    /// List the running and past operations of each release.
    Operations(releases::ReleaseSelection),
    /// Show a release's topology: roles, replication links, lag and slots.
    Topology(releases::TopologyArguments),
    /// Show a release's journal and lease holder. For its health, use `doctor`.
    Status(status::StatusArguments),
    /// Print a release's container logs, saved logs or log files, with credentials and user data masked.
    Logs(logs::LogsArguments),
    /// Write an archive for a bug report, without credentials or user data.
    Report(report::ReportArguments),
    /// Follow the progress of a release's operations until they finish.
    Watch(watch::WatchArguments),
    /// Mark a pending-install, pending-upgrade or pending-rollback release as failed, to unblock `helm upgrade`.
    Unlock(unlock::UnlockArguments),
    /// Create, list, verify and restore backups.
    #[command(subcommand)]
    Backup(Box<backup::arguments::BackupCommand>),
    /// Print a shell completion script.
    #[command(
        after_help = "To complete `kubectl midships`, link this program into PATH as kubectl_complete-midships, and enable kubectl's own completion."
    )]
    Completions {
        /// Shell to generate the script for
        shell: clap_complete::Shell,
        /// Also list what only pods run, for the compatibility check of a release
        #[arg(long, hide = true)]
        include_hidden: bool,
    },
    /// Create a Secret with a random password if it does not exist.
    #[command(hide = true)]
    MakePassword(make_password::MakePasswordArguments),
    /// Check that there are enough nodes for hard anti-affinity. Runs in one pod per required node.
    #[command(hide = true)]
    CountNodes(count_nodes::CountNodesArguments),
    /// Repeat the reason of a failed hook Job, so that Argo CD shows it in the Application's status.
    #[command(hide = true)]
    ReportFailure {
        /// Namespace of the Jobs
        #[arg(long)]
        namespace: String,
        /// Names of the hook Jobs
        #[arg(required = true)]
        jobs: Vec<String>,
    },
    /// Copy this program into a directory, for pod scripts that need a TLS client.
    #[command(hide = true)]
    Place {
        /// Destination directory
        directory: PathBuf,
    },
}

/// The complete command line: the shared subcommands, then those of each family.
fn command_line() -> Command {
    let command = accept_yes(families::add_commands(Arguments::command()));
    let help = midships_model::commands::help_template(|name| {
        command
            .find_subcommand(name)
            .is_some_and(|it| !it.is_hide_set())
    });
    let names = [
        ("kubectl-midships", "kubectl midships"),
        ("midships", "midships"),
    ];
    let name = names.into_iter().find(|(file, _)| is_started_as(file));
    let name = name.map_or("midships-hook", |(_, name)| name);
    examples::add_to_help(command.help_template(help), name).bin_name(name)
}

/// Adds `--yes`, without any effect, to each command that never asks. Scripts can then pass it to every command.
fn accept_yes(command: Command) -> Command {
    if command.has_subcommands() {
        return command.mut_subcommands(accept_yes);
    }
    if command
        .get_arguments()
        .any(|it| it.get_short() == Some('y'))
    {
        return command;
    }
    let flag = Arg::new("yes").long("yes").short('y');
    command.arg(flag.action(ArgAction::SetTrue).hide(true))
}

fn is_started_as(name: &str) -> bool {
    let own = std::env::args_os().next().unwrap_or_default();
    Path::new(&own).file_stem().is_some_and(|stem| stem == name)
}

/// Parses the command line and runs its command.
pub(crate) fn dispatch() -> Result<Exit, clap::Error> {
    if is_started_as(completion::KUBECTL_COMPLETER) {
        return Ok(complete_for_kubectl());
    }
    if let [_, request, line] = &std::env::args_os().collect::<Vec<_>>()[..]
        && request == completion::NAMES_REQUEST
    {
        let names = completion::for_script(command_line(), &line.to_string_lossy());
        names.iter().flatten().for_each(|name| log::say(name));
        return Ok(names.map_or(Exit::Failed, |_| Exit::Done));
    }
    let matches = command_line().try_get_matches()?;
    let mut selection = ContextSelection::default();
    let contexts: Vec<String> = matches
        .get_many("context")
        .into_iter()
        .flatten()
        .cloned()
        .collect();
    let takes_several = matches!(
        matches.subcommand_name(),
        Some("releases" | "operations" | "doctor")
    );
    if contexts.len() > 1 && !takes_several {
        let message = "this command works on one cluster; pass --context once";
        return Err(command_line().error(clap::error::ErrorKind::TooManyValues, message));
    }
    // `midships upgrade` follows Helm's variables, and must mean the same release.
    let variable = |name| std::env::var(name).ok().filter(|it| !it.is_empty());
    selection.context = contexts
        .first()
        .cloned()
        .or_else(|| variable("HELM_KUBECONTEXT"));
    selection.namespace = variable("HELM_NAMESPACE");
    selection.kubeconfig = matches.get_one("kubeconfig").cloned();
    selection.trusts_pod_ips = matches.get_flag("trust_pod_ips");
    selection.make_current();
    if is_offline() {
        RemedyContext::by(DeploymentTool::ArgoCd).make_current();
    }
    let is_terminal = std::io::stdout().is_terminal() || std::env::var_os(ON_TERMINAL).is_some();
    if is_terminal && prints_text(&matches) {
        midships_answers::terminal::fit_tables();
    }
    if let Some(exit) = families::dispatch(&matches) {
        return exit;
    }
    Ok(match Arguments::from_arg_matches(&matches)?.action {
        TopLevelCommand::Run {
            phase,
            source,
            requested,
        } => match &requested.request {
            Some(request) => families::run_task(&source, request),
            None => run::run(phase, &source, &requested),
        },
        TopLevelCommand::Plan { phase, source } => plan::plan(phase, &source),
        TopLevelCommand::Releases(arguments) => releases::list(&arguments, &contexts),
        TopLevelCommand::Doctor(arguments) => doctor::doctor(&arguments, &contexts),
        TopLevelCommand::Request(request) => actions::run(&request),
        TopLevelCommand::Cli(arguments) => cli::open(&arguments),
        TopLevelCommand::Operations(arguments) => releases::operations(&arguments, &contexts),
        TopLevelCommand::Topology(arguments) => releases::topology(&arguments),
        TopLevelCommand::Status(arguments) => status::status(&arguments),
        TopLevelCommand::Logs(arguments) => logs::logs(&arguments),
        TopLevelCommand::Report(arguments) => report::report(&arguments),
        TopLevelCommand::Watch(arguments) => watch::watch(&arguments),
        TopLevelCommand::Unlock(arguments) => unlock::unlock(&arguments),
        TopLevelCommand::Backup(command) => backup::run(&command),
        TopLevelCommand::Completions {
            shell,
            include_hidden,
        } => completions(shell, include_hidden),
        TopLevelCommand::MakePassword(arguments) => make_password::make(&arguments),
        TopLevelCommand::CountNodes(arguments) => count_nodes::count(&arguments),
        TopLevelCommand::ReportFailure { namespace, jobs } => {
            report_failure::report(&namespace, &jobs)
        }
        TopLevelCommand::Place { directory } => place::place(&directory),
    })
}

/// Whether the output format is `text`, as it is for a command that offers no choice. `report` writes a file instead.
fn prints_text(matches: &ArgMatches) -> bool {
    if let Some((name, inner)) = matches.subcommand() {
        return name != "report" && prints_text(inner);
    }
    let formats = matches.try_get_raw("output").ok().flatten();
    formats.into_iter().flatten().all(|format| format == "text")
}

fn completions(shell: clap_complete::Shell, include_hidden: bool) -> Exit {
    let mut program = command_line();
    if !include_hidden {
        program = completion::visible(&program);
    }
    log::say(completion::script(shell, program).trim_end());
    Exit::Done
}

fn complete_for_kubectl() -> Exit {
    let words = std::env::args_os().skip(1);
    let words: Vec<_> = words.map(|it| it.to_string_lossy().into_owned()).collect();
    log::say(&completion::for_kubectl(&command_line(), &words));
    Exit::Done
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn families_add_subcommands_without_conflicts() {
        assert_eq!(command_line().get_about(), Arguments::command().get_about());
        command_line().debug_assert();
    }

    #[test]
    fn the_help_lists_each_command_for_people_once_and_none_for_pods() {
        let help = command_line().render_help().to_string();
        let listed = |name: &str| help.matches(&format!("\n  {name} ")).count();
        for command in command_line().get_subcommands() {
            let name = command.get_name();
            assert_eq!(listed(name), usize::from(!command.is_hide_set()), "{name}");
        }
        for name in ["run", "check", "redis-agent", "rabbitmq-migrate"] {
            assert_eq!(listed(name), 0, "{name}");
            assert!(command_line().find_subcommand(name).is_some(), "{name}");
        }
        let place = |text| help.find(text).unwrap();
        assert!(place("Diagnose:") < place("  doctor ") && place("  doctor ") < place("Operate:"));
        assert!(help.contains("--kubeconfig <FILE>") && help.contains("Exit codes:"));
    }

    #[test]
    fn kubectl_flags_and_the_release_are_accepted_everywhere() {
        let commands = [
            "releases r",
            "operations r",
            "doctor r",
            "status r",
            "status --release r",
            "topology r",
            "watch r",
            "unlock r",
            "reconcile r",
            "backup list r",
            "redis keys r",
            "redis value r cart",
            "rocketmq progress r",
            "rabbitmq queues r",
            "rabbitmq status --release r",
        ];
        let flags = "-n shop --context east --kubeconfig file --trust-pod-ips";
        for line in commands.into_iter().flat_map(|command| {
            [
                format!("x {command} {flags}"),
                format!("x {flags} {command}"),
            ]
        }) {
            let matches = command_line()
                .try_get_matches_from(line.split(' '))
                .unwrap_or_else(|error| panic!("{line}: {error}"));
            let innermost =
                std::iter::successors(Some(&matches), |it| it.subcommand().map(|it| it.1))
                    .last()
                    .unwrap();
            assert_eq!(
                innermost.get_one::<String>("namespace").unwrap(),
                "shop",
                "{line}"
            );
            assert_eq!(
                matches.get_one::<String>("context").unwrap(),
                "east",
                "{line}"
            );
        }
    }

    #[test]
    fn the_hook_containers_arguments_are_understood() {
        let parse = |phase| {
            Arguments::try_parse_from([
                "midships-hook",
                "run",
                "--phase",
                phase,
                "--desired",
                "/etc/midships/desired.json",
            ])
        };
        let TopLevelCommand::Run { phase, source, .. } = parse("before").unwrap().action else {
            panic!("not run");
        };
        assert_eq!(
            (phase, source.desired),
            (Phase::Before, PathBuf::from("/etc/midships/desired.json"))
        );
        assert!(parse("during").is_err());
    }
}
