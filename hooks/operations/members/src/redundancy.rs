//! Decides whether the rest of a group holds everything that is on one member's volume.

use midships_client_kubernetes::inventory::CREATED_TOGETHER;
use midships_engine::step::Moment;
use midships_operations_workloads::discard::{self, DataLossRisk, LogComparison, LogRange};

use crate::group::{GroupKind, GroupMember, ReplicationGroup, ReplicationRole};

/// How long a new replica may need for its initial copy.
const INITIAL_COPY: Moment = 3_600_000;

/// How long Kubernetes may need to notice that a node is down, and a replica to connect to a restarted master.
const RECONNECTION: Moment = 120_000;

/// Why a volume must not be discarded.
#[derive(Clone, Debug)]
pub(crate) struct DiscardObjection {
    pub why: String,
    /// Advice for the user on how to proceed without losing data.
    pub remedy: String,
    /// Whether the user may accept the loss instead.
    pub is_acceptable: bool,
}

impl DiscardObjection {
    pub(crate) fn new(why: impl Into<String>, remedy: impl Into<String>) -> Self {
        Self {
            why: why.into(),
            remedy: remedy.into(),
            is_acceptable: false,
        }
    }

    fn acceptable_if(mut self, is_acceptable: bool) -> Self {
        self.is_acceptable = is_acceptable;
        self
    }
}

const START_OTHERS: &str = "get the other pods ready first; `doctor` shows why they are not";

/// Whether the member `holder` can preserve the data of `discarded`. If the PVCs of both are being
/// deleted, a ready `holder` still qualifies, because replacing one of them is the only way to
/// recover.
fn can_hold(holder: &GroupMember, discarded: &GroupMember) -> bool {
    holder.is_durable() || (holder.is_ready && discarded.is_claim_deleted)
}

/// Checks that a member's data and vote are dispensable. A master passes if a replica could take its place or refill it.
pub(crate) fn check(
    group: &ReplicationGroup,
    member: &GroupMember,
    now: Moment,
) -> Result<(), DiscardObjection> {
    let (name, size) = (&group.name, group.members.len());
    let serving = || group.others(member).filter(|other| can_hold(other, member));
    if size == 1 {
        let remedy = if member.is_claim_deleted {
            "its PVC goes with the pod, so add a replica if the chart has them, or back it up, delete the pod and restore the backup"
        } else {
            "keep this volume, or add a replica first if the chart has them"
        };
        return Err(
            DiscardObjection::new("it holds the only copy of its data", remedy)
                .acceptable_if(!member.is_ready),
        );
    }
    let ready = serving().count();
    match group.kind {
        // Without a running majority, discard nothing: pods that are only down may return and
        // restore it.
        GroupKind::Voters if ready * 2 <= size => Err(DiscardObjection::new(
            format!("{name} would lose their quorum: {ready} of {size} would remain"),
            if size == 2 {
                "scale out to three first"
            } else {
                START_OTHERS
            },
        )
        .acceptable_if(member.is_unschedulable)),
        GroupKind::Voters => check_queues(member),
        GroupKind::Peers => match serving().max_by_key(|other| other.extent().end) {
            None => Err(DiscardObjection::new(
                format!("none of the other pods of {name} is ready, so no other copy is known"),
                START_OTHERS,
            )
            .acceptable_if(member.is_unschedulable)),
            // Compare a standby server whose replication link is down with its most advanced peer,
            // because it could not get its data back from the primary.
            Some(peer) if member.role == (ReplicationRole::Replica { is_in_sync: false }) => {
                compare(member, peer, "restore its replication first")
            }
            Some(peer) if member.offset.is_none() && peer.offset.is_some() => {
                check_silent(group, member, peer)
            }
            Some(_) => Ok(()),
        },
        _ => match group.master() {
            Ok(master) if master.pod == member.pod => check_master(group, member),
            Ok(master) => check_replica(group, member, master),
            Err(why) => check_without_master(group, member, &why, now),
        },
    }
}

fn check_queues(member: &GroupMember) -> Result<(), DiscardObjection> {
    let [first, ..] = &member.sole_copies[..] else {
        return member.unreplicated.as_ref().map_or(Ok(()), |data| {
            let remedy =
                "first clear retained messages, or remove the delayed message plugin once it has delivered all messages";
            Err(DiscardObjection::new(format!("only its volume has {data}"), remedy).acceptable_if(true))
        });
    };
    Err(DiscardObjection::new(
        format!(
            "{} queues would lose their only copy or their quorum, such as {first}{}",
            member.sole_copies.len(),
            member
                .unreplicated
                .as_ref()
                .map_or_else(String::new, |data| format!(
                    ", and only its volume has {data}"
                ))
        ),
        "consume and delete its classic queues, and start or add replicas of the others",
    )
    .acceptable_if(!member.is_ready))
}

fn compare(
    member: &GroupMember,
    holder: &GroupMember,
    remedy: &str,
) -> Result<(), DiscardObjection> {
    discard::check(member.extent(), holder.extent(), member.lineage).map_err(|risk| {
        DiscardObjection::new(risk.against(&holder.pod), remedy).acceptable_if(true)
    })
}

fn require_comparison(replica: &GroupMember) -> Result<(), DiscardObjection> {
    replica.uncompared.as_ref().map_or(Ok(()), |why| {
        Err(DiscardObjection::new(
            format!("replica {} {why}", replica.pod),
            "try again when both servers respond and the Job may run commands in their pods",
        )
        .acceptable_if(true))
    })
}

fn check_master(group: &ReplicationGroup, master: &GroupMember) -> Result<(), DiscardObjection> {
    let successor = group.successor().map_err(|why| {
        match group
            .others(master)
            .find(|other| other.is_ready && other.is_claim_deleted)
        {
            Some(replica) => DiscardObjection::new(
                format!("the PVC of replica {} is being deleted", replica.pod),
                "rebuild a replica first",
            ),
            None => DiscardObjection::new(why, START_OTHERS),
        }
    })?;
    // Restoring a master copies its most advanced replica, so every replica must respond to show
    // which one that is.
    for replica in group
        .others(master)
        .filter(|_| group.kind == GroupKind::Fixed)
    {
        if replica.offset.is_none() {
            return Err(DiscardObjection::new(
                format!("replica {} does not respond", replica.pod),
                START_OTHERS,
            ));
        }
        if replica.lineage == LogComparison::Diverged {
            return Err(DiscardObjection::new(
                format!(
                    "replica {} has diverged from it, so it cannot refill it",
                    replica.pod
                ),
                "rebuild that replica first",
            ));
        }
    }
    // Writes are stopped until the future master has caught up, so the current end of its log does
    // not matter.
    let caught_up = LogRange::new(successor.log_start, u64::MAX);
    discard::check(master.extent(), caught_up, successor.lineage).map_err(|risk| {
        let remedy = match risk {
            DataLossRisk::Older => {
                "run `reconcile` first, which copies the older data to the replica"
            }
            _ => "run the rebuild again when no pod is restarting",
        };
        DiscardObjection::new(risk.against(&successor.pod), remedy)
            .acceptable_if(risk == DataLossRisk::Older)
    })?;
    let mut heirs = group
        .others(master)
        .filter(|it| group.kind == GroupKind::Fixed || it.pod == successor.pod);
    heirs.clone().try_for_each(require_comparison)?;
    if let Some(why) = heirs.find_map(GroupMember::unfit) {
        return Err(DiscardObjection::new(
            why,
            "repair that replica if `doctor` reports it, then try again",
        )
        .acceptable_if(true));
    }
    master.unreplicated.as_ref().map_or(Ok(()), |data| {
        Err(DiscardObjection::new(
            format!("only its volume has {data}"),
            "turn that off first, and on again afterwards",
        )
        .acceptable_if(true))
    })
}

fn check_replica(
    group: &ReplicationGroup,
    member: &GroupMember,
    master: &GroupMember,
) -> Result<(), DiscardObjection> {
    if !can_hold(master, member) {
        return Err(DiscardObjection::new(
            format!(
                "the master {} is not ready or is losing its PVC, so this pod may hold the only copy",
                master.pod
            ),
            "repair or rebuild the master first",
        ));
    }
    if member.offset.is_some() {
        let is_prefix = group.kind == GroupKind::Fixed && member.lineage == LogComparison::Shared;
        let remedy = if is_prefix {
            "to keep that data, rebuild the master instead, before it accepts more writes"
        } else {
            "copy what you need from this pod first"
        };
        compare(member, master, remedy)?;
        require_comparison(member)?;
        return member.surplus.as_ref().map_or(Ok(()), |text| {
            Err(DiscardObjection::new(
                format!("it {text}"),
                "run `doctor`, which shows how to keep that",
            )
            .acceptable_if(true))
        });
    }
    check_silent(group, member, master)
}

/// Checks that a member that does not respond has no data that the remaining member `holder` lacks.
/// That can happen only if `holder` has lost data in a restart.
fn check_silent(
    group: &ReplicationGroup,
    member: &GroupMember,
    holder: &GroupMember,
) -> Result<(), DiscardObjection> {
    let is_intact =
        holder.has_kept_writes && holder.volume_created <= member.volume_created + CREATED_TOGETHER;
    let is_newer = holder
        .intact_since
        .is_some_and(|since| since + RECONNECTION < member.volume_created);
    let may_be_ahead = match (group.kind, member.down_since) {
        _ if is_intact || is_newer || holder.was_seen_in_sync => false,
        // Assume that the member may be ahead. A replica with a fixed role is never reset to its
        // master's log, and a replaced pod may have been down since before `holder` restarted.
        (GroupKind::Fixed, _) | (_, None) => true,
        // A member's log is reset to that of `holder` when it connects. It can therefore be ahead
        // only if it has been down ever since `holder` restarted.
        (_, Some(down)) => holder
            .ready_since
            .is_none_or(|start| start + RECONNECTION > down),
    };
    if may_be_ahead {
        return Err(DiscardObjection::new(
            format!(
                "it does not respond, and pod {} has restarted, so it may have data that this restart has lost",
                holder.pod
            ),
            "get this pod running, so that the two can be compared",
        )
        .acceptable_if(true));
    }
    Ok(())
}

fn check_without_master(
    group: &ReplicationGroup,
    member: &GroupMember,
    why: &str,
    now: Moment,
) -> Result<(), DiscardObjection> {
    let responding = || {
        group
            .others(member)
            .filter(|other| other.offset.is_some() && !other.is_claim_deleted)
    };
    let is_usable = |other: &GroupMember| other.lineage != LogComparison::Diverged;
    if let Some(replica) = responding()
        .next()
        .filter(|_| group.kind == GroupKind::Fixed && !responding().any(is_usable))
    {
        return Err(DiscardObjection::new(
            format!(
                "{why}, and replica {} cannot read the end of its own log, so it cannot refill this pod",
                replica.pod
            ),
            format!(
                "repair the master, or restart the replica with `kubectl delete pod {}`, which drops that end",
                replica.pod
            ),
        ));
    }
    let is_complete = |other: &GroupMember| {
        let created = other.volume_created;
        is_usable(other)
            && other.log_start == 0
            && (created <= member.volume_created + CREATED_TOGETHER || created + INITIAL_COPY < now)
    };
    if member.is_mirrored
        && responding().count() == group.members.len() - 1
        && responding().any(is_complete)
    {
        return Ok(());
    }
    let has_survivor = responding().next().is_some();
    let remedy = match (has_survivor, member.is_ready) {
        (_, true) => "repair or rebuild the master first",
        (true, false) => "get this pod running again, or wait for a failover if the group has one",
        (false, false) => START_OTHERS,
    };
    Err(DiscardObjection::new(
        format!("{why}, so this pod may hold the newest data, which no replica received"),
        remedy,
    )
    .acceptable_if(!member.is_ready && (has_survivor || member.is_unschedulable)))
}
