//! The product-neutral model of a replication group, and the commands that change it. There is no
//! query type: a step requests a group's state by the group's name.

use midships_client_kubernetes::Pvc;
use midships_engine::step::Moment;
use midships_operations_workloads::discard::{LogComparison, LogRange};

/// How the members of a group depend on each other.
#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub enum GroupKind {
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

impl GroupKind {
    pub(crate) fn has_switchover(self) -> bool {
        matches!(self, Self::Coordinated | Self::Monitored | Self::Elected)
    }
}

/// The replication role that a member reports.
#[derive(Clone, Copy, Debug, Default, Eq, PartialEq)]
pub enum ReplicationRole {
    /// The member does not respond, has no data, or is in a group without roles.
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
#[allow(
    clippy::struct_excessive_bools,
    reason = "they are observed independently"
)]
pub struct GroupMember {
    /// The pod's name.
    pub pod: String,
    /// The pod's UID, unless it is missing or terminating.
    pub uid: Option<String>,
    /// Whether the pod is ready and not terminating.
    pub is_ready: bool,
    /// The pod's data PVC. Read it from Kubernetes after reading the pod.
    pub claim: Option<Pvc>,
    /// Whether that PVC is being deleted.
    pub is_claim_deleted: bool,
    /// The role that its server reports.
    pub role: ReplicationRole,
    /// Its position in the replication log.
    pub offset: Option<u64>,
    /// The time at which the last write block ([`ServerInstruction::Fence`]) expires. It stays set
    /// until the block is released.
    pub fenced_until: Option<Moment>,
    /// Whether [`ServerInstruction::Prefer`] is in effect.
    pub is_preferred: bool,
    /// Whether the failover monitors (Redis Sentinels) have seen this member's
    /// [`ServerInstruction::Prefer`], and would promote it.
    pub is_favorite: bool,
    /// The queues that would lose their data or their quorum without this member.
    pub sole_copies: Vec<String>,
    /// Describes any data on the member's volume that is not replicated and cannot be drained.
    pub unreplicated: Option<String>,
    /// Describes how this replica would respond differently from its master, although their logs are equal.
    pub mismatch: Option<String>,
    /// Describes what this replica has, outside its log, that its master has lost.
    pub surplus: Option<String>,
    /// Why the comparison of this replica with its master is incomplete. Neither volume may then be discarded without consent.
    pub uncompared: Option<String>,
    /// Describes the metadata that this replica has yet to fetch from its master, whose writes are
    /// blocked.
    pub backlog: Option<String>,
    /// Whether this replica needs an [`ServerInstruction::Prefer`] to get the consumer offsets of its fenced master.
    pub lacks_offsets: bool,
    /// The time since which every restart of the server has followed a clean shutdown and kept the
    /// whole replication log, if the server records that.
    pub intact_since: Option<Moment>,
    /// Whether the server responds and has no data, regardless of its replication offset.
    pub is_empty: bool,
    /// The first offset of the member's replication log, or 0 if it has all data that has not
    /// expired.
    pub log_start: u64,
    /// The size of the member's log in bytes, if comparing it with another log requires reading all
    /// of it.
    pub log_bytes: u64,
    /// Whether this member's log has the same content as the master's. If the group has no master,
    /// the log is compared with that of the most advanced other member.
    pub lineage: LogComparison,
    /// Whether it is a master that acknowledges a write only after a replica has it.
    pub is_mirrored: bool,
    /// Whether it is a replica that no failover would choose, as after an [`ServerInstruction::Fence`].
    pub is_excluded: bool,
    /// When its server was started, if the pod is ready.
    pub ready_since: Option<Moment>,
    /// Whether it is certain that no restart has lost an acknowledged write: the server has started
    /// only once on its volume, or flushes each write.
    pub has_kept_writes: bool,
    /// Whether a hook Job has seen the member's whole group in sync since the member's server was
    /// started, or since `intact_since`.
    pub was_seen_in_sync: bool,
    /// Since when the pod has not been ready. That is unknown for a pod that has replaced another one, and has never been ready.
    pub down_since: Option<Moment>,
    /// When its PVC was created.
    pub volume_created: Moment,
    /// Whether the pod is Pending because no node fits.
    pub is_unschedulable: bool,
    /// The pod's node, if that has stopped reporting and Kubernetes has not fenced it.
    pub unreachable_node: Option<String>,
    /// Why Kubernetes rejected a dry run of the pod's eviction. The dry run is made only for pods
    /// whose volumes are to be rebuilt.
    pub eviction_refusal: Option<String>,
}

/// The servers that hold the same data.
#[derive(Clone, Debug, Eq, PartialEq)]
pub struct ReplicationGroup {
    /// Its name in messages, such as `shard 0`.
    pub name: String,
    /// How its members depend on each other.
    pub kind: GroupKind,
    /// The members that the values define.
    pub members: Vec<GroupMember>,
    /// The pod that all failover monitors (Redis Sentinels) name as the master.
    pub announced: Option<String>,
}

impl ReplicationGroup {
    /// Creates a group whose members have not been observed yet.
    pub fn new(
        name: impl Into<String>,
        kind: GroupKind,
        pods: impl IntoIterator<Item = String>,
    ) -> Self {
        let members = pods.into_iter().map(|pod| GroupMember {
            pod,
            ..GroupMember::default()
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
    pub fn member(&self, pod: &str) -> Option<&GroupMember> {
        self.members.iter().find(|member| member.pod == pod)
    }

    /// Whether every member is ready, and is the only master or replicates the same data.
    #[must_use]
    pub fn is_in_sync(&self) -> bool {
        let master = self.master().ok();
        self.members.iter().all(|member| {
            // With fixed roles, a replica that is ahead of its master is not in sync, because it is
            // never reset to the master's log.
            let is_ahead =
                self.kind == GroupKind::Fixed && member.offset > master.and_then(|it| it.offset);
            (member.is_ready && master == Some(member))
                || (member.follows() && member.lineage == LogComparison::Shared && !is_ahead)
        })
    }

    /// The group's members other than the given one.
    pub(crate) fn others<'a>(
        &'a self,
        member: &'a GroupMember,
    ) -> impl Iterator<Item = &'a GroupMember> + Clone {
        self.members.iter().filter(|other| other.pod != member.pod)
    }

    /// The group's master, if exactly one member reports that role.
    pub(crate) fn master(&self) -> Result<&GroupMember, String> {
        let mut masters = self
            .members
            .iter()
            .filter(|member| member.role == ReplicationRole::Master);
        match (masters.next(), masters.next()) {
            (Some(master), None) => Ok(master),
            (None, _) => Err(format!("{} has no master", self.name)),
            _ => Err(format!("{} has several masters", self.name)),
        }
    }

    /// The replica that can take over and has the most data.
    pub(crate) fn successor(&self) -> Result<&GroupMember, String> {
        let followers = self.members.iter().filter(|member| member.follows());
        followers
            .max_by_key(|member| (member.mismatch.is_none(), member.offset))
            .ok_or_else(|| format!("{} has no ready replica in sync", self.name))
    }
}

impl GroupMember {
    /// Whether it is ready, on a volume that is not being deleted.
    pub(crate) fn is_durable(&self) -> bool {
        self.is_ready && !self.is_claim_deleted
    }

    /// Whether it is a replica in sync that may become the master.
    pub(crate) fn follows(&self) -> bool {
        self.is_durable() && self.role == ReplicationRole::Replica { is_in_sync: true }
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
    /// Become the replica that the failover monitors would promote first. In a group without
    /// monitors, copy the master's consumer offsets instead.
    Prefer,
    /// Reject writes. The given time limits how long writes are blocked if no `Release` follows. On
    /// a replica, this instead excludes it from failovers until it restarts.
    Fence(Moment),
    /// Undo [`ServerInstruction::Prefer`] or [`ServerInstruction::Fence`].
    Release,
    /// Become the master. Nothing happens if it is one.
    Promote,
    /// Make the failover monitors announce this server to clients as the new master. Nothing
    /// happens if the server that they already announce is a master.
    Announce,
}

/// A change to a server or to Kubernetes.
#[derive(Clone, Debug, Eq, PartialEq)]
pub enum Command {
    /// An order for the server of a pod.
    Server(String, ServerInstruction),
    /// Deletes a PVC, unless it has changed since it was observed.
    DeleteClaim(Pvc),
    /// Evicts the pod with this name and UID.
    Evict(String, String),
}
