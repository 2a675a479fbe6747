//! The command line of midships-hook.

use std::path::PathBuf;

use clap::{Args, Parser, Subcommand, ValueEnum};

pub mod backup;
pub mod redis;

/// Run, preview and inspect operations on midships releases of Redis, Valkey, RocketMQ and RabbitMQ.
///
/// In a pod it authenticates with the service account token. Elsewhere it uses $KUBECONFIG or
/// ~/.kube/config.
#[derive(Debug, Parser)]
#[command(name = "midships-hook", version, arg_required_else_help = true)]
#[command(
    after_help = "Exit codes: 0 Done, 1 a check failed or a query returned partial results, 10 Refused, 11 Stuck, 12 Unwound, 13 Superseded, 64 usage error, 70 internal error. Any other code is a temporary failure that is safe to retry."
)]
pub struct Arguments {
    /// What is to be done.
    #[command(subcommand)]
    pub action: Action,
}

/// What is to be done.
#[derive(Debug, Subcommand)]
pub enum Action {
    /// Reconcile a release with its values (used by the hook Jobs).
    Run(Run),
    /// Print the steps that `run` would take (dry run).
    Plan(Plan),
    /// List midships releases and their health.
    Releases(Releases),
    /// List the running and past operations of each release.
    Operations(Releases),
    /// Show a release's topology: roles, replication links, lag and slots.
    Topology(TopologyOf),
    /// Show a release's journal and lease holder.
    Status(Status),
    /// Follow the progress of a release's operations until they finish.
    Watch(Watch),
    /// Mark a pending-install, pending-upgrade or pending-rollback release as failed, to unblock `helm upgrade`.
    Unlock(Unlock),
    /// Create, list, verify and restore backups.
    #[command(subcommand)]
    Backup(Box<backup::Backup>),
    /// Print a shell completion script.
    Completions {
        /// Shell to generate the script for
        shell: clap_complete::Shell,
    },
    /// Create a Secret with a random password if it does not exist.
    #[command(hide = true)]
    MakePassword(MakePassword),
    /// Check that there are enough nodes for hard anti-affinity. Runs in one pod per required node.
    #[command(hide = true)]
    CountNodes(CountNodes),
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
    Place(Place),
}

/// Where a password is made.
#[derive(Args, Debug)]
pub struct MakePassword {
    /// The name of the Secret
    #[arg(value_name = "SECRET")]
    pub secret: String,
    /// Namespace of the Secret
    #[arg(long, value_name = "NAME")]
    pub namespace: String,
    /// Full name of the release
    #[arg(long, value_name = "NAME")]
    pub cluster: String,
}

/// For whom nodes are counted.
#[derive(Args, Debug)]
pub struct CountNodes {
    /// Number of nodes required
    #[arg(value_name = "NUMBER")]
    pub wanted: usize,
    /// Values field that sets the anti-affinity
    #[arg(long, value_name = "PATH")]
    pub field: String,
    /// Component label of the pods
    #[arg(long, value_name = "NAME")]
    pub component: String,
    /// Namespace of the release
    #[arg(long, value_name = "NAME")]
    pub namespace: String,
    /// Full name of the release
    #[arg(long, value_name = "NAME")]
    pub cluster: String,
    /// Name of this pod
    #[arg(long, value_name = "POD")]
    pub identity: String,
}

/// Whose brokers are looked at.
#[derive(Args, Debug)]
pub struct Encrypted {
    /// The name servers that list the brokers
    #[arg(value_delimiter = ';', value_parser = address, required = true, value_name = "HOST:PORT[;HOST:PORT]")]
    pub name_servers: Vec<String>,
    /// RocketMQ cluster name
    #[arg(long, value_name = "NAME")]
    pub cluster: String,
    /// Timeout in seconds
    #[arg(long, value_name = "SECONDS")]
    pub seconds: u64,
    /// How servers are asked
    #[command(flatten)]
    pub access: Access,
}

/// Where the program goes.
#[derive(Args, Debug)]
pub struct Place {
    /// Destination directory
    #[arg(value_name = "DIRECTORY")]
    pub directory: PathBuf,
}

/// What a script sends.
#[derive(Args, Debug)]
pub struct Send {
    /// Server address
    #[arg(value_name = "HOST:PORT", value_parser = address)]
    pub address: String,
    /// Request code
    #[arg(value_enum, value_name = "CODE")]
    pub command: Command,
    /// Require TLS; never fall back to plaintext
    #[arg(long, requires = "tls")]
    pub only_tls: bool,
    /// How the server is asked
    #[command(flatten)]
    pub access: Access,
}

/// A command that scripts send, by its code.
#[derive(Clone, Copy, Debug, Eq, PartialEq, ValueEnum)]
pub enum Command {
    /// Make a broker read-only
    #[value(name = "25")]
    Close,
    /// Make a broker writable (also request code 25)
    Open,
    /// Get a broker's configuration
    #[value(name = "26")]
    BrokerConfiguration,
    /// List the brokers registered with a name server
    #[value(name = "106")]
    ClusterInfo,
}

/// How servers are asked.
#[derive(Args, Clone, Debug)]
pub struct Access {
    /// Directory with credentials, laid out like a mounted Secret: accessKey and secretKey (RocketMQ) or password (Redis)
    #[arg(long, value_name = "DIRECTORY")]
    pub credentials: Option<PathBuf>,
    /// Directory with the CA certificate in ca.crt; enables TLS
    #[arg(long, value_name = "DIRECTORY")]
    pub tls: Option<PathBuf>,
}

/// What is to be brought about.
#[derive(Args, Debug)]
pub struct Run {
    /// Hook phase to run
    #[arg(long, value_enum)]
    pub phase: Phase,
    /// Path to desired.json, from the hook's `ConfigMap`
    #[arg(long, value_name = "FILE")]
    pub desired: PathBuf,
    /// How servers are asked
    #[command(flatten)]
    pub access: Access,
}

/// What is looked at.
#[derive(Args, Debug)]
pub struct Plan {
    /// Hook phase to plan [default: before and after]
    #[arg(long, value_enum)]
    pub phase: Option<Phase>,
    /// Path to desired.json, from the hook's `ConfigMap`
    #[arg(long, value_name = "FILE")]
    pub desired: PathBuf,
    /// How servers are asked
    #[command(flatten)]
    pub access: Access,
}

/// What is checked.
#[derive(Args, Debug)]
pub struct Check {
    /// Path to desired.json, from the hook's `ConfigMap`
    #[arg(long, value_name = "FILE")]
    pub desired: PathBuf,
    /// How servers are asked
    #[command(flatten)]
    pub access: Access,
}

/// When Helm runs an operation.
#[derive(Clone, Copy, Debug, Eq, PartialEq, ValueEnum)]
pub enum Phase {
    /// Pre-upgrade and pre-rollback hook: validate the change and prepare the cluster
    Before,
    /// Post-install, post-upgrade and post-rollback hook: reconcile the cluster
    After,
    /// Pre-delete hook: roll back the operation if that is still possible
    Delete,
}

impl Phase {
    /// The phase of an upgrade, unless a release is deleted.
    pub fn around_an_upgrade(self) -> Option<midships_engine::step::Phase> {
        match self {
            Self::Before => Some(midships_engine::step::Phase::Before),
            Self::After => Some(midships_engine::step::Phase::After),
            Self::Delete => None,
        }
    }
}

/// Which releases are listed.
#[derive(Args, Debug)]
pub struct Releases {
    /// Where they are
    #[command(flatten)]
    pub whole: Whole,
    /// Output format
    #[arg(long, value_enum, default_value_t = Output::Text)]
    pub output: Output,
}

/// Where releases are looked for.
#[derive(Args, Debug)]
pub struct Whole {
    /// Namespace to list [default: from the current kubeconfig context]
    #[arg(long, short, value_name = "NAMESPACE")]
    pub namespace: Option<String>,
    /// List releases in all namespaces
    #[arg(long, short = 'A', conflicts_with = "namespace")]
    pub all_namespaces: bool,
}

/// Whose servers are asked.
#[derive(Args, Debug)]
pub struct TopologyOf {
    /// Helm release name
    #[arg(value_name = "RELEASE")]
    pub release: String,
    /// Namespace of the release [default: from the current kubeconfig context]
    #[arg(long, short, value_name = "NAMESPACE")]
    pub namespace: Option<String>,
    /// Output format
    #[arg(long, value_enum, default_value_t = redis::Drawing::Text)]
    pub output: redis::Drawing,
}

/// Whose journal is printed.
#[derive(Args, Debug)]
pub struct Status {
    /// Helm release name
    #[arg(long, value_name = "NAME")]
    pub release: String,
    /// Namespace of the release [default: from the current kubeconfig context]
    #[arg(long, short, value_name = "NAMESPACE")]
    pub namespace: Option<String>,
}

/// Whose operations are followed.
#[derive(Args, Debug)]
pub struct Watch {
    /// Helm release name
    #[arg(value_name = "RELEASE")]
    pub release: String,
    /// Namespace of the release [default: from the current kubeconfig context]
    #[arg(long, short, value_name = "NAMESPACE")]
    pub namespace: Option<String>,
    /// Exit after no operation has run for this many seconds
    #[arg(long, value_name = "SECONDS", default_value_t = 30)]
    pub wait_seconds: u64,
}

/// Which release is unlocked.
#[derive(Args, Debug)]
pub struct Unlock {
    /// Helm release name
    #[arg(value_name = "RELEASE")]
    pub release: String,
    /// Namespace of the release [default: from the current kubeconfig context]
    #[arg(long, short, value_name = "NAMESPACE")]
    pub namespace: Option<String>,
}

/// What is asked about clusters of `RocketMQ`.
#[derive(Args, Debug)]
pub struct Rocketmq {
    /// The question.
    #[command(subcommand)]
    pub question: Question,
}

/// A question about clusters of `RocketMQ`.
#[derive(Debug, Subcommand)]
pub enum Question {
    /// List brokers with role, version, permission, throughput, disk usage and replication lag.
    Cluster {
        /// Whom is asked, and how the answer is printed
        #[command(flatten)]
        common: Common,
    },
    /// List topics with queues, permission, ordering, attributes and message counts per broker.
    Topics {
        /// Whom is asked, and how the answer is printed
        #[command(flatten)]
        common: Common,
        /// Show only this topic, with per-queue details
        #[arg(long, value_name = "NAME")]
        topic: Option<String>,
        /// Include RocketMQ's system topics and groups
        #[arg(long)]
        system: bool,
    },
    /// List consumer groups with connected clients, consume type, message model, lag and brokers.
    Groups {
        /// Whom is asked, and how the answer is printed
        #[command(flatten)]
        common: Common,
        /// Show only this consumer group
        #[arg(long, value_name = "NAME")]
        group: Option<String>,
        /// Include RocketMQ's system topics and groups
        #[arg(long)]
        system: bool,
    },
    /// Show consumer lag per group and topic, including retry messages.
    Progress {
        /// Whom is asked, and how the answer is printed
        #[command(flatten)]
        common: Common,
        /// Show only this consumer group, with per-queue details
        #[arg(long, value_name = "NAME")]
        group: Option<String>,
        /// Show only this topic, with per-queue details
        #[arg(long, value_name = "NAME")]
        topic: Option<String>,
        /// Include RocketMQ's system topics and groups
        #[arg(long)]
        system: bool,
    },
    /// Show a consumer group's offset and last consume time for each queue.
    Offsets {
        /// Whom is asked, and how the answer is printed
        #[command(flatten)]
        common: Common,
        /// Consumer group name
        #[arg(long, value_name = "NAME")]
        group: String,
        /// Show only this topic
        #[arg(long, value_name = "NAME")]
        topic: Option<String>,
    },
}

impl Question {
    /// What it has in common with all questions.
    pub fn common(&self) -> &Common {
        match self {
            Self::Cluster { common }
            | Self::Topics { common, .. }
            | Self::Groups { common, .. }
            | Self::Progress { common, .. }
            | Self::Offsets { common, .. } => common,
        }
    }
}

/// What all questions about clusters of `RocketMQ` have in common.
#[derive(Args, Debug)]
pub struct Common {
    /// Name server addresses (repeatable). All are queried, and differences between them are reported
    #[arg(
        long,
        required = true,
        value_delimiter = ';',
        value_parser = address,
        value_name = "HOST:PORT[;HOST:PORT]"
    )]
    pub name_servers: Vec<String>,
    /// Show only this cluster
    #[arg(long, value_name = "NAME")]
    pub cluster: Option<String>,
    /// How servers are asked
    #[command(flatten)]
    pub access: Access,
    /// Output format
    #[arg(long, value_enum, default_value_t = Output::Text)]
    pub output: Output,
}

/// How an answer is printed.
#[derive(Clone, Copy, Debug, Eq, PartialEq, ValueEnum)]
pub enum Output {
    /// Human-readable tables
    Text,
    /// One JSON document
    Json,
}

fn address(text: &str) -> Result<String, String> {
    if midships_client_rocketmq::is_address(text) {
        Ok(text.to_owned())
    } else {
        Err(
            "expected HOST:PORT with a port from 1 to 65535, such as shop-name-server-0:9876"
                .to_owned(),
        )
    }
}

#[cfg(test)]
mod tests {
    use clap::CommandFactory;

    use super::*;
    use crate::families::rocketmq::RocketmqCommand;
    use crate::families::tests::parse;

    #[test]
    fn the_command_line_is_consistent() {
        Arguments::command().debug_assert();
    }

    #[test]
    fn name_servers_are_given_in_one_list_or_in_several() {
        let asked = |servers: &[&str]| {
            let words = [
                "midships-hook",
                "rocketmq",
                "progress",
                "--group",
                "billing",
            ];
            let words = words.iter().chain(servers);
            let RocketmqCommand::Rocketmq(asked) = parse(words)? else {
                panic!("not rocketmq");
            };
            let Question::Progress { common, group, .. } = asked.question else {
                panic!("not progress");
            };
            assert_eq!(group.as_deref(), Some("billing"));
            assert_eq!(common.output, Output::Text);
            Ok::<_, clap::Error>(common.name_servers)
        };
        let expected = ["a:1", "b:2"];
        assert_eq!(asked(&["--name-servers", "a:1;b:2"]).unwrap(), expected);
        let twice = ["--name-servers", "a:1", "--name-servers", "b:2"];
        assert_eq!(asked(&twice).unwrap(), expected);
        for wrong in ["a", "a:0", ":1", "a:1,b:2", ""] {
            assert!(asked(&["--name-servers", wrong]).is_err(), "{wrong}");
        }
        assert!(asked(&[]).is_err());
    }

    #[test]
    fn the_hook_containers_arguments_are_understood() {
        let words = [
            "midships-hook",
            "run",
            "--phase",
            "before",
            "--desired",
            "/etc/midships/desired.json",
        ];
        let Action::Run(run) = Arguments::try_parse_from(words).unwrap().action else {
            panic!("not run");
        };
        assert_eq!(run.phase, Phase::Before);
        assert_eq!(run.desired, PathBuf::from("/etc/midships/desired.json"));
        assert!(
            Arguments::try_parse_from([
                "midships-hook",
                "run",
                "--phase",
                "during",
                "--desired",
                "x"
            ])
            .is_err()
        );
    }
}
