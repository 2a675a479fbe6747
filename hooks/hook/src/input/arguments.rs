//! The arguments that several commands share.

use std::path::PathBuf;

use clap::{Args, ValueEnum};

/// The mounted input of a Job.
#[derive(Args, Debug)]
pub(crate) struct JobInput {
    /// Path to desired.json, from the hook's ConfigMap
    #[arg(long, value_name = "FILE")]
    pub desired: PathBuf,
    #[command(flatten)]
    pub access: SecretMounts,
}

/// The mounted credentials and certificates with which the program connects to the servers.
#[derive(Args, Clone, Debug)]
pub(crate) struct SecretMounts {
    /// Directory with credentials, laid out like a mounted Secret: accessKey and secretKey (RocketMQ) or password (Redis)
    #[arg(long, value_name = "DIRECTORY")]
    pub credentials: Option<PathBuf>,
    /// Directory with the CA certificate in ca.crt; enables TLS
    #[arg(long, value_name = "DIRECTORY")]
    pub tls: Option<PathBuf>,
}

/// Selects a release.
#[derive(Args, Clone, Debug)]
pub(crate) struct ReleaseArguments {
    /// Helm release name
    #[arg(value_name = "RELEASE")]
    pub release: String,
    /// Namespace of the release [default: `HELM_NAMESPACE`, or that of the kubeconfig context]
    #[arg(long, short, value_name = "NAMESPACE")]
    pub namespace: Option<String>,
}

/// The flags with which a user's action replaces the usual work of the post-upgrade Job.
#[derive(Args, Debug)]
pub(crate) struct RequestedAction {
    /// The action
    #[arg(long, value_enum, hide = true)]
    pub action: Option<Action>,
    /// Its pods
    #[arg(
        long,
        hide = true,
        requires = "action",
        required_if_eq("action", "rebuild")
    )]
    pub pod: Vec<String>,
    /// The UID of each PVC that a rebuild discards
    #[arg(long, hide = true, required_if_eq("action", "rebuild"))]
    pub claim: Vec<String>,
    /// Whether the action may give up data
    #[arg(long, hide = true, requires = "action")]
    pub accept_data_loss: bool,
    /// The start time of an upgrade that has failed, and that the action need not wait for
    #[arg(long, hide = true)]
    pub failed_upgrade: Option<u64>,
    /// The input of a task, as JSON
    #[arg(long, hide = true, required_if_eq("action", "task"))]
    pub request: Option<String>,
}

/// The actions that have stages of their own.
#[derive(Clone, Copy, Debug, Eq, PartialEq, ValueEnum)]
pub(crate) enum Action {
    Reconcile,
    Switchover,
    Rebalance,
    Rebuild,
    Restart,
    RecoverControllers,
    /// Runs instead of the stages
    Task,
}

/// Whether the Job runs before or after Helm applies the manifests.
#[derive(Clone, Copy, Debug, Eq, PartialEq, ValueEnum)]
pub(crate) enum Phase {
    /// Pre-upgrade and pre-rollback hook: validate the change and prepare the cluster
    Before,
    /// Post-install, post-upgrade and post-rollback hook: reconcile the cluster
    After,
    /// Pre-delete hook: roll back the operation if that is still possible
    Delete,
}

impl Phase {
    /// Converts this to the engine's upgrade phase. Returns `None` for the pre-delete hook.
    pub(crate) fn around_an_upgrade(self) -> Option<midships_engine::step::Phase> {
        match self {
            Self::Before => Some(midships_engine::step::Phase::Before),
            Self::After => Some(midships_engine::step::Phase::After),
            Self::Delete => None,
        }
    }
}

/// Output format for a topology.
#[derive(Clone, Copy, Debug, Eq, PartialEq, ValueEnum)]
pub(crate) enum TopologyFormat {
    /// Human-readable tables, which fit 120 columns on a terminal
    Text,
    /// Tables with all columns and full addresses, as in a pipe
    Wide,
    /// A JSON document
    Json,
    /// A Graphviz DOT graph
    Graphviz,
}

/// Parses `HOST:PORT`.
pub(crate) fn address(text: &str) -> Result<String, String> {
    if midships_client_rocketmq::is_address(text) {
        Ok(text.to_owned())
    } else {
        Err(
            "expected HOST:PORT with a port from 1 to 65535, such as shop-name-server-0:9876"
                .to_owned(),
        )
    }
}

/// The environment variable that tells a Job that its log is shown on a terminal.
pub(crate) const ON_TERMINAL: &str = "MIDSHIPS_ON_TERMINAL";
