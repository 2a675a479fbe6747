//! Discards a member's volume, once its peers are known to hold the data.

use midships_engine::step::Moment;

use crate::group::{Command, Group, Kind, Member, Role};
use crate::switchover::{Next, hand_over};

/// Why a member's data cannot be discarded. A master passes if a replica could take its place or refill it.
pub(crate) fn check(group: &Group, member: &Member) -> Result<(), String> {
    let (name, size) = (&group.name, group.members.len());
    let others = group
        .members
        .iter()
        .filter(|other| other.pod != member.pod && other.is_ready)
        .count();
    if size == 1 {
        return Err("it holds the only copy of its data".to_owned());
    }
    if let [first, ..] = &member.sole_copies[..] {
        return Err(format!(
            "{} queues would lose their only copy or their quorum, such as {first}",
            member.sole_copies.len()
        ));
    }
    match group.kind {
        Kind::Voters if others * 2 <= size => Err(format!(
            "{name} would lose their quorum: {others} of {size} would remain"
        )),
        Kind::Peers if others == 0 => Err(format!("no other of {name} is ready")),
        Kind::Voters | Kind::Peers => Ok(()),
        _ => {
            let master = group
                .master()
                .map_err(|why| format!("{why}, so this pod may hold the newest data"))?;
            if master.pod == member.pod {
                group.successor().map(drop)
            } else if !master.is_ready || (master.offset == Some(0) && member.offset > Some(0)) {
                Err(format!(
                    "the master {} is empty or not ready, so this pod may hold the only copy",
                    master.pod
                ))
            } else {
                Ok(())
            }
        }
    }
}

/// The next move toward a PVC other than the one with the UID `claim`.
pub(crate) fn next(
    group: &Group,
    member: &Member,
    claim: &str,
    now: Moment,
) -> Result<Next, String> {
    let pod = &member.pod;
    let old = member
        .claim
        .as_ref()
        .ok_or_else(|| format!("pod {pod} is getting a new PVC"))?;
    if old.uid != claim {
        return Ok(Next::Done);
    }
    if member.is_claim_deleted && member.uid.is_none() {
        return Err(format!("pod {pod} is stopping"));
    }
    check(group, member)?;
    if member.role == Role::Master {
        if group.kind != Kind::Fixed {
            return Err(format!("pod {pod} has become the master again"));
        }
        match hand_over(member, group.successor()?, now) {
            Next::Done => {}
            next => return Ok(next),
        }
    }
    // Kubernetes keeps a deleted PVC until its pod is gone.
    let deletion = (!member.is_claim_deleted).then(|| Command::DeleteClaim(old.clone()));
    let eviction = member
        .uid
        .clone()
        .map(|uid| Command::Evict(pod.clone(), uid));
    Ok(Next::Act(
        deletion.into_iter().chain(eviction).collect(),
        format!("replacing pod {pod} and PVC {}", old.name),
    ))
}

/// Whether a rebuilt member has its data again.
pub(crate) fn is_refilled(group: &Group, member: &Member) -> bool {
    match group.kind {
        Kind::Voters | Kind::Peers => member.is_ready,
        _ => member.follows() || (member.is_ready && member.role == Role::Master),
    }
}
