//! The agent that runs in each pod: its stored state, its reports and the orders that it accepts.
//!
//! Agents and hooks of different chart versions meet during an upgrade, so unknown fields are ignored and missing ones have defaults.

use midships_client_rabbitmq::Node;
use midships_model::rabbitmq::version::Version;
use serde::{Deserialize, Serialize};

/// The membership state of a data volume.
#[derive(Clone, Copy, Debug, Default, Eq, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum MembershipState {
    /// No data.
    #[default]
    Blank,
    /// The first node of a new cluster that a majority has not joined yet.
    Founding,
    /// A node whose join has not been verified yet.
    Joining,
    /// A verified member.
    Member,
    /// Data that no longer belongs to the cluster. It is moved aside before the node starts again.
    Removed,
}

/// A temporary state of a node, which a hook Job sets through the node's agent. Only a node in
/// `Normal` accepts client connections.
#[derive(Clone, Copy, Debug, Default, Eq, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum NodeMode {
    /// Regular operation.
    #[default]
    Normal,
    /// A scale-in is removing the node.
    Leaving,
    /// The node starts without its peers for a forced recovery.
    Recovering,
}

/// The agent's state, stored on the data volume.
#[derive(Clone, Debug, Default, Eq, PartialEq, Serialize, Deserialize)]
#[serde(default)]
pub struct VolumeRecord {
    /// A random identifier of the volume. It changes whenever the node starts over with an empty data directory.
    pub volume: String,
    /// The membership state of the data on the volume.
    pub role: MembershipState,
    /// The temporary state, such as leaving the cluster, that a hook Job has set.
    pub mode: NodeMode,
    /// The node name under which the data was written.
    pub node: String,
    /// The cluster's ID, which is the volume identifier of the node that founded it.
    pub cluster: String,
    /// The last known members. For a joining node, the nodes to join.
    pub members: Vec<String>,
    /// The RabbitMQ version that last ran on the data.
    pub version: String,
    /// During a scale-in, the first ordinal that may not join.
    pub join_limit: Option<u32>,
    /// Whether a restart of the server is pending.
    pub restart: bool,
    /// The digest of the Erlang cookie to adopt at the pending restart.
    pub next_cookie: Option<String>,
    /// Whether the cluster was created with [quorum queues as its default](crate::new_cluster).
    pub defaults_to_quorum: bool,
}

/// The version and cluster view that a running server reports.
#[derive(Clone, Debug, Default, Eq, PartialEq, Serialize, Deserialize)]
#[serde(default)]
pub struct ServerView {
    /// Its RabbitMQ version.
    pub version: String,
    /// The cluster members that it knows.
    pub members: Vec<Node>,
}

impl ServerView {
    /// Whether it lists `node` as a member.
    #[must_use]
    pub(crate) fn lists(&self, node: &str) -> bool {
        self.members.iter().any(|member| member.name == node)
    }

    /// Whether it sees `node` running.
    #[must_use]
    pub fn sees(&self, node: &str) -> bool {
        self.members
            .iter()
            .any(|member| member.name == node && member.running)
    }

    /// Whether it sees a majority of the members running.
    #[must_use]
    pub fn has_majority(&self) -> bool {
        2 * self.members.iter().filter(|member| member.running).count() > self.members.len()
    }
}

/// The state of a pod, as its agent reports it to other agents and to hooks.
#[derive(Clone, Debug, Default, Eq, PartialEq, Serialize, Deserialize)]
#[serde(default)]
pub struct AgentReport {
    /// The pod's ordinal.
    pub ordinal: u32,
    /// The stored state.
    pub record: VolumeRecord,
    /// The server's view, if it responds.
    pub server: Option<ServerView>,
    /// Whether the server rejects the internal user.
    pub is_locked_out: bool,
    /// Whether the agent currently lets the server run.
    pub is_started: bool,
    /// The digest of the cookie on the volume.
    pub cookie: String,
    /// The digest of the cookie in the mounted Secret.
    pub secret_cookie: String,
    /// A description of the agent's current activity, for messages.
    pub status: String,
}

impl AgentReport {
    /// Whether the volume holds data of a cluster, or is about to.
    #[must_use]
    pub fn has_data(&self) -> bool {
        !matches!(
            self.record.role,
            MembershipState::Blank | MembershipState::Removed
        )
    }

    /// Whether this node may be a cluster member although its join is not verified. That is
    /// possible once its server has run, for example while the server rejected the agent's login.
    pub(crate) fn may_have_joined(&self) -> bool {
        self.record.role == MembershipState::Joining && !self.record.version.is_empty()
    }

    /// Whether this is a member whose last known members do not include `node`.
    pub(crate) fn omits(&self, node: &String) -> bool {
        let VolumeRecord { role, members, .. } = &self.record;
        match self.established() {
            Some(server) => !server.lists(node),
            None => {
                *role == MembershipState::Member && !members.is_empty() && !members.contains(node)
            }
        }
    }

    /// The server's view of the cluster, if this node is a founder or a verified member, and is
    /// neither in a forced recovery nor about to restart.
    #[must_use]
    pub fn established(&self) -> Option<&ServerView> {
        let VolumeRecord {
            role,
            mode,
            restart,
            ..
        } = self.record;
        let is_established = matches!(role, MembershipState::Founding | MembershipState::Member)
            && mode != NodeMode::Recovering
            && !restart;
        self.server.as_ref().filter(|_| is_established)
    }
}

/// A hook's instruction to an agent. Repeating one is harmless.
#[derive(Clone, Debug, Eq, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum AgentInstruction {
    /// Sets or clears [`VolumeRecord::join_limit`].
    LimitJoins(Option<u32>),
    /// Enters a mode, restarting the server if necessary.
    Enter(NodeMode),
    /// Restarts the server with the mounted cookie, which must have this digest.
    AdoptCookie(String),
    /// Stops the server and gives up the data on the volume with this identifier. The identifier
    /// keeps a delayed instruction from affecting a newer volume.
    Abandon(String),
}

impl VolumeRecord {
    /// Applies a hook's instruction to this record. `cookie` is the digest of the Erlang cookie on
    /// the volume.
    pub fn obey(&mut self, order: &AgentInstruction, cookie: &str) {
        match order {
            AgentInstruction::LimitJoins(limit) => self.join_limit = *limit,
            AgentInstruction::Enter(mode) if self.mode != *mode => {
                self.mode = *mode;
                // Restart the server for every mode except `Leaving`. That includes a return to
                // `Normal`, because a node whose removal is canceled may already have been stopped
                // with `stop_app`.
                self.restart |= *mode != NodeMode::Leaving;
            }
            AgentInstruction::AdoptCookie(digest) if digest != cookie => {
                self.next_cookie = Some(digest.clone());
                self.restart = true;
            }
            AgentInstruction::Abandon(volume) if *volume == self.volume => {
                self.role = MembershipState::Removed;
            }
            AgentInstruction::Enter(_)
            | AgentInstruction::AdoptCookie(_)
            | AgentInstruction::Abandon(_) => {}
        }
    }

    /// Stores the image's release series as the version that last ran on the data. This is for a
    /// server that rejects the agent's login: it has written to the data, but its version cannot be
    /// queried.
    pub fn remember_series(&mut self, image: Version) {
        if Version::of(&self.version) != Some(image) {
            image.name().clone_into(&mut self.version);
        }
    }

    /// Stores the version and member list that a running server reports. Hook Jobs need them if the
    /// server no longer starts.
    pub fn remember(&mut self, server: &ServerView) {
        self.version.clone_from(&server.version);
        if matches!(
            self.role,
            MembershipState::Founding | MembershipState::Member
        ) {
            self.members = server
                .members
                .iter()
                .map(|member| member.name.clone())
                .collect();
            self.members.sort();
        }
    }
}
