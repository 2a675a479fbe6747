//! Replaces a member's volume. Every check is repeated on the observation that precedes each command.

use midships_client_kubernetes::nodes::OUT_OF_SERVICE;
use midships_engine::step::Moment;

use crate::group::{
    Command, GroupKind, GroupMember, ReplicationGroup, ReplicationRole, ServerInstruction,
};
use crate::redundancy::{self, DiscardObjection};
use crate::switchover::{NextAction, reopenings, stop_writes, wait_while_serving};

/// Checks that a member's volume can be discarded, without considering its eviction. `accepts_loss`
/// overrides only the objections that are marked as acceptable.
pub(crate) fn check(
    group: &ReplicationGroup,
    member: &GroupMember,
    accepts_loss: bool,
    now: Moment,
) -> Result<(), DiscardObjection> {
    if let Some(node) = &member.unreachable_node {
        return Err(DiscardObjection::new(
            format!("its node {node} is unreachable, so the server may still be running there"),
            format!(
                "restore the node. If it is powered off for good, run `kubectl taint node {node} {OUT_OF_SERVICE}=nodeshutdown:NoExecute`, \
                 and wait until the pod is Pending"
            ),
        ));
    }
    match redundancy::check(group, member, now) {
        Err(objection) if objection.is_acceptable && accepts_loss => Ok(()),
        checked => checked,
    }
}

/// The next action toward replacing the PVC whose UID is `claim`.
pub(crate) fn next(
    group: &ReplicationGroup,
    member: &GroupMember,
    (claim, accepts_loss): (&str, bool),
    now: Moment,
) -> Result<NextAction, String> {
    let pod = &member.pod;
    let eviction = member
        .uid
        .clone()
        .map(|uid| Command::Evict(pod.clone(), uid));
    let Some(old) = &member.claim else {
        // The old PVC is gone. Evict the pod if it is unschedulable, so that it is recreated with a
        // new PVC. A Pending pod does not block the deletion of its PVC, and may outlive it.
        return match eviction.filter(|_| member.is_unschedulable) {
            Some(eviction) => Ok(NextAction::Act(
                vec![eviction],
                format!("recreating pod {pod} with a new PVC"),
            )),
            None => Err(format!("pod {pod} is getting a new PVC")),
        };
    };
    if old.uid != claim {
        return Ok(NextAction::Done);
    }
    if member.is_claim_deleted && member.uid.is_none() {
        return Err(format!("pod {pod} is stopping"));
    }
    let obstacle = check(group, member, accepts_loss, now)
        .err()
        .map(|objection| objection.why);
    if let Some(why) = obstacle.or_else(|| member.eviction_refusal.clone()) {
        let commands: Vec<_> = reopenings(group)
            .into_iter()
            .chain(exclusion(group, member))
            .collect();
        return Ok(wait_while_serving(commands, why));
    }
    if member.role == ReplicationRole::Master {
        if group.kind != GroupKind::Fixed {
            return Err(format!("pod {pod} has become the master again"));
        }
        // The master will be restored from any replica that has the whole log, so stop writes until
        // all in-sync replicas have caught up.
        match stop_writes(group, now)? {
            NextAction::Done => {}
            next => return Ok(next),
        }
    }
    // Delete the PVC and also evict the pod, because Kubernetes keeps a deleted PVC until its pod
    // is gone.
    let deletion = (!member.is_claim_deleted).then(|| Command::DeleteClaim(old.clone()));
    let mut commands: Vec<_> = deletion.into_iter().chain(eviction).collect();
    // Evict a member that could be promoted before deleting its PVC. The Job may end between the
    // two commands, and a failover must never find a replica on a PVC that is being deleted. A
    // member that is down or empty may become such a replica later. This also applies to Sentinels
    // before Redis 6.2, which have failovers but no switchover.
    let has_master = !matches!(group.kind, GroupKind::Voters | GroupKind::Peers);
    if is_replica(member) || (has_master && member.role != ReplicationRole::Master) {
        commands.reverse();
    }
    Ok(NextAction::Act(
        commands,
        format!("replacing pod {pod} and PVC {}", old.name),
    ))
}

fn is_replica(member: &GroupMember) -> bool {
    matches!(member.role, ReplicationRole::Replica { .. })
}

/// Keeps a failover from choosing a replica that still runs on a PVC which is being deleted.
pub(crate) fn exclusion(group: &ReplicationGroup, member: &GroupMember) -> Option<Command> {
    let is_candidate = group.kind.has_switchover() && is_replica(member);
    (is_candidate && member.is_claim_deleted && member.uid.is_some() && !member.is_excluded)
        .then(|| Command::Server(member.pod.clone(), ServerInstruction::Fence(Moment::MAX)))
}

/// Whether a rebuilt member has its data again.
pub(crate) fn is_refilled(group: &ReplicationGroup, member: &GroupMember) -> bool {
    match group.kind {
        GroupKind::Voters | GroupKind::Peers => member.is_ready,
        GroupKind::Fixed
            if group
                .master()
                .is_ok_and(|master| member.log_start > master.log_start) =>
        {
            false
        }
        _ => member.follows() || (member.is_ready && member.role == ReplicationRole::Master),
    }
}
