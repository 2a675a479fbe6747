//! The product-neutral model of a replication group, and the commands that change it. The only
//! query is the name of a group.

use midships_client_kubernetes::Claim;
use midships_engine::step::Moment;
use midships_operations_workloads::discard::{Lineage, LogRange};

/// How the members of a group depend on each other.
#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub enum Kind {
    /// A master with replicas, whose servers coordinate a switchover themselves: a shard of a Redis Cluster.
    Coordinated,
    /// A master with replicas, where monitors choose the master and announce it to clients: Redis
    /// with Sentinels.
    Monitored,
    /// A master with replicas, which must be read-only before another master is elected: RocketMQ
    /// with controllers.
    Elected,
    /// A master with replicas whose roles do not change.
    Fixed,
    /// A quorum group, which works only while a majority of its members run.
    Voters,
    /// A group that works as long as any one of its members runs.
    Peers,
}

impl Kind {
    pub(crate) fn has_switchover(self) -> bool {
        matches!(self, Self::Coordinated | Self::Monitored | Self::Elected)
    }
}

/// The replication role that a member reports.
#[derive(Clone, Copy, Debug, Default, Eq, PartialEq)]
pub enum Role {
    /// It does not respond, has no data, or its group has no roles.
    #[default]
    Unknown,
    /// It accepts the group's writes.
    Master,
    /// The member is configured as a replica, whether or not it is connected.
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
    /// The role that its server reports.
    pub role: Role,
    /// Its position in the replication log.
    pub offset: Option<u64>,
    /// The time of the last [`ServerInstruction::Fence`], until it is released.
    pub fenced_until: Option<Moment>,
    /// Whether [`ServerInstruction::Prefer`] is in effect.
    pub is_preferred: bool,
    /// Whether the monitors have seen the preference, and would promote this member.
    pub is_favorite: bool,
    /// The queues that would lose their data or their quorum without this member.
    pub sole_copies: Vec<String>,
    /// Describes the data on its volume that no replication covers and that cannot be drained, if there is any.
    pub unreplicated: Option<String>,
    /// Describes how this replica would respond differently from its master, although their logs are equal.
    pub mismatch: Option<String>,
    /// Describes what this replica has, outside its log, that its master has lost.
    pub surplus: Option<String>,
    /// Why the comparison of this replica with its master is incomplete. Neither volume may then be discarded without consent.
    pub uncompared: Option<String>,
    /// Describes the metadata of its fenced master that this replica has not fetched yet.
    pub backlog: Option<String>,
    /// Whether this replica needs an [`ServerInstruction::Prefer`] to get the consumer offsets of its fenced master.
    pub lacks_offsets: bool,
    /// The time since which every restart has followed a clean shutdown and kept the whole log, if
    /// the server records that.
    pub intact_since: Option<Moment>,
    /// Whether it responds and has no data, whatever its offset.
    pub is_empty: bool,
    /// Where its log starts, or 0 if it has everything that is still retained.
    pub log_start: u64,
    /// The size of its log, if a comparison has to read all of it.
    pub log_bytes: u64,
    /// How its log relates to that of the master, or without one, to that of the most advanced other member.
    pub lineage: Lineage,
    /// Whether it is a master that acknowledges a write only after a replica has it.
    pub is_mirrored: bool,
    /// Whether it is a replica that no failover would choose, as after an [`ServerInstruction::Fence`].
    pub is_excluded: bool,
    /// When its server was started, if the pod is ready.
    pub ready_since: Option<Moment>,
    /// Whether it is certain that no restart has lost an acknowledged write: the server has started
    /// only once on its volume, or flushes each write.
    pub has_kept_writes: bool,
    /// Whether a Job has seen its whole group in sync since its server was started, or since `intact_since`.
    pub was_seen_in_sync: bool,
    /// Since when the pod has not been ready. That is unknown for a pod that has replaced another one, and has never been ready.
    pub down_since: Option<Moment>,
    /// When its PVC was created.
    pub volume_created: Moment,
    /// Whether the pod is Pending because no node fits.
    pub is_unschedulable: bool,
    /// The pod's node, if that has stopped reporting and Kubernetes has not fenced it.
    pub unreachable_node: Option<String>,
    /// Why a dry run of its eviction was refused. Only the pods of a rebuild are tried.
    pub eviction_refusal: Option<String>,
}

/// The servers that hold the same data.
#[derive(Clone, Debug, Eq, PartialEq)]
#[non_exhaustive]
pub struct Group {
    /// Its name in messages, such as `shard 0`.
    pub name: String,
    /// How its members depend on each other.
    pub kind: Kind,
    /// The members that the values define.
    pub members: Vec<Member>,
    /// The pod that all monitors name as the master.
    pub announced: Option<String>,
}

impl Group {
    /// Creates a group whose members have not been observed yet.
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

    /// Whether every member is ready, and is the only master or replicates the same data.
    #[must_use]
    pub fn is_in_sync(&self) -> bool {
        let master = self.master().ok();
        self.members.iter().all(|member| {
            // With fixed roles, a replica that is ahead of its master is never reset to the master's log.
            let is_ahead =
                self.kind == Kind::Fixed && member.offset > master.and_then(|it| it.offset);
            (member.is_ready && master == Some(member))
                || (member.follows() && member.lineage == Lineage::Shared && !is_ahead)
        })
    }

    /// The group's members other than the given one.
    pub(crate) fn others<'a>(
        &'a self,
        member: &'a Member,
    ) -> impl Iterator<Item = &'a Member> + Clone {
        self.members.iter().filter(|other| other.pod != member.pod)
    }

    /// The group's master, if exactly one member reports that role.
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
            .max_by_key(|member| (member.mismatch.is_none(), member.offset))
            .ok_or_else(|| format!("{} has no ready replica in sync", self.name))
    }
}

impl Member {
    /// Whether it is ready, on a volume that is not being deleted.
    pub(crate) fn is_durable(&self) -> bool {
        self.is_ready && !self.is_claim_deleted
    }

    /// Whether it is a replica in sync that may become the master.
    pub(crate) fn follows(&self) -> bool {
        self.is_durable() && self.role == Role::Replica { is_in_sync: true }
    }

    /// Describes the differences from the master that clients would notice if this replica were promoted.
    pub(crate) fn unfit(&self) -> Option<String> {
        self.mismatch
            .as_ref()
            .map(|text| format!("replica {} {text}", self.pod))
    }

    /// The range of the replication log that this member holds.
    pub(crate) fn extent(&self) -> LogRange {
        let end = self.offset.filter(|_| !self.is_empty);
        LogRange::new(self.log_start, end.unwrap_or(0))
    }
}

/// An instruction for one server. Each is safe to repeat or to deliver late.
#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub enum ServerInstruction {
    /// Become the monitors' first choice. Without monitors, take over the master's consumer offsets.
    Prefer,
    /// Reject writes. The time bounds how long sends are blocked if no release follows. A replica withdraws from failovers instead, until
    /// it restarts.
    Fence(Moment),
    /// Undo [`ServerInstruction::Prefer`] or [`ServerInstruction::Fence`].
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
    Server(String, ServerInstruction),
    /// Deletes a PVC, unless it has changed since it was observed.
    DeleteClaim(Claim),
    /// Evicts the pod with this name and UID.
    Evict(String, String),
}
