//! What the operations observe and command. The only query is the name of a group.

use midships_client_kubernetes::Claim;
use midships_engine::step::Moment;

/// How the members of a group depend on each other.
#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub enum Kind {
    /// A master with replicas, whose servers coordinate a switchover themselves: a shard of a Redis Cluster.
    Coordinated,
    /// The same, but monitors choose the master and announce it to clients: Redis with Sentinels.
    Monitored,
    /// A master with replicas that must be closed before another one is elected: RocketMQ with controllers.
    Elected,
    /// A master with replicas whose roles do not change.
    Fixed,
    /// Members of which a majority must run.
    Voters,
    /// Members of which one must run.
    Peers,
}

impl Kind {
    pub(crate) fn has_switchover(self) -> bool {
        matches!(self, Self::Coordinated | Self::Monitored | Self::Elected)
    }
}

/// What a member says that it is.
#[derive(Clone, Copy, Debug, Default, Eq, PartialEq)]
pub enum Role {
    /// It does not respond, has no data, or its group has no roles.
    #[default]
    Unknown,
    /// It accepts the group's writes.
    Master,
    /// It replicates, or tries to.
    Replica {
        /// Whether it has finished its initial copy and follows the master.
        is_in_sync: bool,
    },
}

/// A server and its pod.
#[derive(Clone, Debug, Default, Eq, PartialEq)]
#[non_exhaustive]
#[allow(
    clippy::struct_excessive_bools,
    reason = "they are observed independently"
)]
pub struct Member {
    /// The pod's name.
    pub pod: String,
    /// The pod's UID, unless it is missing or terminating.
    pub uid: Option<String>,
    /// Whether the pod is ready and not terminating.
    pub is_ready: bool,
    /// Its data PVC, which must be read after the pod.
    pub claim: Option<Claim>,
    /// Whether that PVC is being deleted.
    pub is_claim_deleted: bool,
    /// Its role.
    pub role: Role,
    /// Its position in the replication log.
    pub offset: Option<u64>,
    /// The time of the last [`Order::Fence`], until it is released.
    pub fenced_until: Option<Moment>,
    /// Whether [`Order::Prefer`] is in effect.
    pub is_preferred: bool,
    /// Whether the monitors have seen that, and would promote it.
    pub is_favorite: bool,
    /// The queues that would lose their data or their quorum with it.
    pub sole_copies: Vec<String>,
}

/// The servers that hold the same data.
#[derive(Clone, Debug, Eq, PartialEq)]
#[non_exhaustive]
pub struct Group {
    /// Its name in messages, such as `shard 0`.
    pub name: String,
    /// How its members depend on each other.
    pub kind: Kind,
    /// The members that the values ask for.
    pub members: Vec<Member>,
    /// The pod that all monitors name as the master.
    pub announced: Option<String>,
}

impl Group {
    /// A group of which nothing has been observed yet.
    pub fn new(
        name: impl Into<String>,
        kind: Kind,
        pods: impl IntoIterator<Item = String>,
    ) -> Self {
        let members = pods.into_iter().map(|pod| Member {
            pod,
            ..Member::default()
        });
        Self {
            name: name.into(),
            kind,
            members: members.collect(),
            announced: None,
        }
    }

    /// The member with this pod.
    #[must_use]
    pub fn member(&self, pod: &str) -> Option<&Member> {
        self.members.iter().find(|member| member.pod == pod)
    }

    /// The only master.
    pub(crate) fn master(&self) -> Result<&Member, String> {
        let mut masters = self
            .members
            .iter()
            .filter(|member| member.role == Role::Master);
        match (masters.next(), masters.next()) {
            (Some(master), None) => Ok(master),
            (None, _) => Err(format!("{} has no master", self.name)),
            _ => Err(format!("{} has several masters", self.name)),
        }
    }

    /// The replica that can take over and has the most data.
    pub(crate) fn successor(&self) -> Result<&Member, String> {
        let followers = self.members.iter().filter(|member| member.follows());
        followers
            .max_by_key(|member| member.offset)
            .ok_or_else(|| format!("{} has no ready replica in sync", self.name))
    }
}

impl Member {
    /// Whether it is a ready replica in sync.
    pub(crate) fn follows(&self) -> bool {
        self.is_ready && self.role == Role::Replica { is_in_sync: true }
    }
}

/// What a server is asked to do. Each is harmless when repeated or late.
#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub enum Order {
    /// Become the monitors' first choice.
    Prefer,
    /// Reject writes. The time bounds how long sends are blocked if no release follows.
    Fence(Moment),
    /// Undo [`Order::Prefer`] or [`Order::Fence`].
    Release,
    /// Become the master. Nothing happens if it is one.
    Promote,
    /// Make the monitors announce this new master. Nothing happens if the server that they announce is a master.
    Announce,
}

/// A change to a server or to Kubernetes.
#[derive(Clone, Debug, Eq, PartialEq)]
pub enum Command {
    /// An order for the server of a pod.
    Server(String, Order),
    /// Deletes a PVC, unless it has changed since it was observed.
    DeleteClaim(Claim),
    /// Evicts the pod with this name and UID.
    Evict(String, String),
}
