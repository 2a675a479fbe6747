//! The queries and commands of the RabbitMQ operations. Pods are addressed by ordinal.

use std::collections::BTreeSet;
use std::sync::Arc;

use midships_client_kubernetes::growth::OrphanPermit;
use midships_client_kubernetes::inventory::{ReleaseInventory, WorkloadChange};
use midships_client_kubernetes::{self as kubernetes, ConfigMap};
use midships_client_rabbitmq::definitions::{DefinitionId, Definitions};
use midships_client_rabbitmq::{FeatureFlag, Queue};
use serde::Deserialize;
use serde_json::Value;

use crate::agent::{AgentInstruction, AgentReport};
use crate::cli::CliCommand;

/// A read-only request to Kubernetes, to this process, or to a pod.
#[derive(Clone, Debug, Eq, PartialEq, Ord, PartialOrd)]
pub enum Query {
    /// The release's StatefulSet, pods and PVCs.
    Inventory,
    /// The ConfigMap of the revision that Helm applied last.
    Applied,
    /// The state of the background commands that this process has started.
    Activity,
    /// A query to the pod with this ordinal.
    Pod(u32, PodQuery),
}

/// A query to one pod.
#[derive(Clone, Debug, Eq, PartialEq, Ord, PartialOrd)]
pub enum PodQuery {
    /// The agent's report.
    Report,
    /// All queues with their placement.
    Queues,
    /// The non-replicated queues with their message counts.
    Depths,
    /// All definitions, without secrets.
    Definitions,
    /// The feature flags.
    Flags,
    /// The deprecated features in use.
    Deprecated,
    /// The queues and Raft groups that would lose their quorum if this node stopped.
    Critical,
    /// The running voters of a quorum queue: virtual host and name.
    Voters(String, String),
    /// The running replicas of a stream: virtual host and name.
    StreamReplicas(String, String),
    /// One of the further queries in [`AdditionalPodQuery`].
    Inspect(AdditionalPodQuery),
}

/// Additional queries to one pod, sent through [`PodQuery::Inspect`]. The response is
/// [`Answer::Names`] unless noted.
#[derive(Clone, Debug, Eq, PartialEq, Ord, PartialOrd)]
pub enum AdditionalPodQuery {
    /// The virtual hosts, and the hook's own permissions and parameters, as [`Answer::Definitions`].
    Bookkeeping,
    /// The definitions of the given objects that exist, without secrets, as
    /// [`Answer::Definitions`].
    Objects(Arc<BTreeSet<DefinitionId>>),
    /// The bindings to these queues, as [`Answer::Definitions`].
    Bindings(Arc<BTreeSet<DefinitionId>>),
    /// The classic queues that clients are using, as [`Answer::Queues`].
    BusyQueues,
    /// The node's mirrored queues that have no synchronized mirror.
    UnsynchronizedQueues,
    /// The number of MQTT retained messages on the node, unless there are none.
    RetainedMessages,
    /// The number of running nodes that the stream coordinator has not added yet, unless there are none.
    UncoordinatedNodes,
    /// The number of queues and Raft groups that would fail if the node stopped. The response is
    /// empty if there are none. This query needs no management API login.
    StopObstacles,
    /// One entry per attempt by this process to restore the internal user, with the pod's name.
    AccessAttempts,
}

/// Additional commands for one pod, sent through [`PodCommand::Act`].
#[derive(Clone, Debug, Eq, PartialEq)]
pub enum AdditionalPodCommand {
    /// Reports queues that lose their messages, in Events and in the release's status.
    RecordLoss {
        /// The pod that hosted the queues.
        pod: String,
        /// The cause of the loss on that pod, as a phrase such as "lost its data".
        cause: &'static str,
        /// The queues whose messages are lost.
        queues: Vec<DefinitionId>,
    },
}

/// The state of the commands that this process has started. Server commands can outlast the
/// engine's time limit, so they continue in the background.
#[derive(Clone, Copy, Debug, Default, Eq, PartialEq)]
pub struct CommandActivity {
    /// Whether a command is still running.
    pub is_busy: bool,
    /// How often leaders were rebalanced.
    pub rebalances: u32,
}

/// A running replica of a stream.
#[derive(Clone, Debug, Eq, PartialEq, Deserialize)]
pub struct StreamReplica {
    /// The RabbitMQ node that hosts the replica.
    pub node: String,
    /// `writer` or `replica`.
    pub role: String,
    /// The last offset that it has written.
    pub offset: i64,
}

/// The response to a query.
#[derive(Clone, Debug, Eq, PartialEq)]
pub enum Answer {
    /// The response has not arrived yet. Unlike a failure, this does not mean that the pod is down.
    Slow,
    /// The response to [`Query::Inventory`].
    Inventory(ReleaseInventory),
    /// The response to [`Query::Applied`].
    Applied(Option<ConfigMap>),
    /// The response to [`Query::Activity`].
    Activity(CommandActivity),
    /// The response to [`PodQuery::Report`].
    Report(Box<AgentReport>),
    /// The response to [`PodQuery::Queues`] and [`PodQuery::Depths`].
    Queues(Vec<Queue>),
    /// The response to [`PodQuery::Definitions`].
    Definitions(Definitions),
    /// The response to [`PodQuery::Flags`].
    Flags(Vec<FeatureFlag>),
    /// The response to [`PodQuery::Deprecated`], [`PodQuery::Critical`] and [`PodQuery::Voters`].
    Names(Vec<String>),
    /// The response to [`PodQuery::StreamReplicas`].
    StreamReplicas(Vec<StreamReplica>),
}

/// A change to Kubernetes or to a pod.
#[derive(Clone, Debug, Eq, PartialEq)]
pub enum Command {
    /// Expands a PVC or orphans pods.
    Kubernetes(kubernetes::Command),
    /// Evicts a pod, or deletes a StatefulSet or an unbound PVC.
    Change(Box<WorkloadChange>),
    /// Writes to one pod, in order, up to the first failure.
    Pod(u32, Vec<PodCommand>),
}

/// A write to one pod.
#[derive(Clone, Debug, Eq, PartialEq)]
pub enum PodCommand {
    /// Instructs the agent.
    Order(AgentInstruction),
    /// Runs a CLI tool.
    Cli(CliCommand),
    /// Creates or updates a definition. The code that sends the command adds any password or URI
    /// from its Secret.
    Declare(DefinitionId, Value),
    /// Deletes a definition.
    Delete(DefinitionId),
    /// Deletes a classic queue unless it has messages or consumers: virtual host and name.
    DeleteIfEmpty(String, String),
    /// Adds a quorum queue replica: virtual host, queue and node.
    AddReplica(String, String, String),
    /// Removes a quorum queue replica: virtual host, queue and node.
    RemoveReplica(String, String, String),
    /// Enables a feature flag.
    EnableFlag(String),
    /// Starts rebalancing queue leaders.
    Rebalance,
    /// One of the further writes in [`AdditionalPodCommand`].
    Act(AdditionalPodCommand),
}

impl PodCommand {
    pub(crate) fn on(self, ordinal: u32) -> Command {
        Command::Pod(ordinal, vec![self])
    }
}

impl From<WorkloadChange> for Command {
    fn from(change: WorkloadChange) -> Self {
        Self::Change(Box::new(change))
    }
}

impl From<OrphanPermit> for Command {
    fn from(room: OrphanPermit) -> Self {
        Self::Kubernetes(room.command())
    }
}
