//! Moves the master role to a replica without losing an acknowledged write.

use midships_engine::step::Moment;

use crate::group::{
    Command, GroupKind, GroupMember, ReplicationGroup, ReplicationRole, ServerInstruction,
};

/// How long a master rejects writes during a switchover if it is never released, in milliseconds.
const FENCE: Moment = 120_000;
/// A master's write block is renewed when it has fewer milliseconds left, so that it cannot expire
/// during an election.
const FENCE_LEFT: Moment = 60_000;
/// How long a broker may still store the messages that it had accepted before the fence.
const IN_FLIGHT: Moment = 3_000;

/// The next action of a step.
pub(crate) enum NextAction {
    Done,
    Act(Vec<Command>, String),
    Wait(String),
}

fn order(member: &GroupMember, order: ServerInstruction, why: String) -> NextAction {
    NextAction::Act(vec![Command::Server(member.pod.clone(), order)], why)
}

/// Runs the `commands` that keep the group serving clients, or waits if there are none. Use it
/// while a step is blocked by an obstacle that may persist.
pub(crate) fn wait_while_serving(commands: Vec<Command>, why: String) -> NextAction {
    if commands.is_empty() {
        NextAction::Wait(why)
    } else {
        NextAction::Act(commands, why)
    }
}

/// The commands that undo every write block and failover preference in a group.
pub(crate) fn releases(group: &ReplicationGroup) -> Vec<Command> {
    let changed = group
        .members
        .iter()
        .filter(|member| member.is_preferred || member.fenced_until.is_some());
    changed
        .map(|member| Command::Server(member.pod.clone(), ServerInstruction::Release))
        .collect()
}

/// The commands that undo the group's write blocks and failover preferences, as in `releases`.
/// Empty if accepting writes is unsafe while the request is unfinished.
pub(crate) fn reopenings(group: &ReplicationGroup) -> Vec<Command> {
    // A master whose PVC is being deleted must not accept writes, because they would be lost.
    let is_doomed = |member: &GroupMember| member.is_claim_deleted && member.fenced_until.is_some();
    if group.members.iter().any(is_doomed) || group.master().is_err() {
        Vec::new()
    } else {
        releases(group)
    }
}

/// The next action until a replica has all the data of its fenced master, or `None` if it has.
fn catch_up(master: &GroupMember, replica: &GroupMember) -> Option<NextAction> {
    let pod = &replica.pod;
    if master.offset.is_none() || replica.offset < master.offset {
        return Some(NextAction::Wait(format!("pod {pod} is catching up")));
    }
    if let Some(backlog) = &replica.backlog {
        return Some(NextAction::Wait(format!("pod {pod} {backlog}")));
    }
    // Copy the consumer offsets last, because consumers keep committing new ones.
    replica.lacks_offsets.then(|| {
        order(
            replica,
            ServerInstruction::Prefer,
            format!("copying the consumer offsets to pod {pod}"),
        )
    })
}

/// Fences a master, and is done when the replicas have all its data and metadata.
fn hand_over(master: &GroupMember, replicas: &[&GroupMember], now: Moment) -> NextAction {
    match master
        .fenced_until
        .filter(|until| *until >= now + FENCE_LEFT)
    {
        None => order(
            master,
            ServerInstruction::Fence(now + FENCE),
            format!("stopping writes to pod {}", master.pod),
        ),
        Some(until) if now + FENCE < until + IN_FLIGHT => {
            NextAction::Wait(format!("pod {} is finishing in-flight writes", master.pod))
        }
        Some(_) => replicas
            .iter()
            .find_map(|replica| catch_up(master, replica))
            .unwrap_or(NextAction::Done),
    }
}

/// Fences the master, and is done when every in-sync replica has all its data.
pub(crate) fn stop_writes(group: &ReplicationGroup, now: Moment) -> Result<NextAction, String> {
    let followers: Vec<_> = group
        .members
        .iter()
        .filter(|member| member.follows())
        .collect();
    if followers.is_empty() {
        return Err("no replica is in sync".to_owned());
    }
    Ok(hand_over(group.master()?, &followers, now))
}

/// The next action toward making `to` the master and `from` its replica.
pub(crate) fn next(
    group: &ReplicationGroup,
    (from, to): (&str, &str),
    accepts_loss: bool,
    now: Moment,
) -> Result<NextAction, String> {
    let master = group.master()?;
    if master.pod == to {
        return Ok(finish(group, master, from));
    }
    let target = group
        .member(to)
        .filter(|member| member.follows())
        .ok_or_else(|| format!("pod {to} is not a ready replica in sync"))?;
    if let Some(why) = target.unfit().filter(|_| !accepts_loss) {
        return Ok(wait_while_serving(reopenings(group), why));
    }
    let prepared = match group.kind {
        GroupKind::Monitored if group.announced.as_ref() != Some(&master.pod) => {
            NextAction::Wait("the Sentinels do not agree on the master".to_owned())
        }
        GroupKind::Monitored if !target.is_preferred => order(
            target,
            ServerInstruction::Prefer,
            format!("making pod {to} the first choice of the Sentinels"),
        ),
        GroupKind::Monitored if !target.is_favorite => NextAction::Wait(format!(
            "the Sentinels have not seen the new priority of pod {to}"
        )),
        GroupKind::Elected => hand_over(master, &[target], now),
        _ => NextAction::Done,
    };
    Ok(match prepared {
        NextAction::Done => order(
            target,
            ServerInstruction::Promote,
            format!("switching over from pod {} to pod {to}", master.pod),
        ),
        next => next,
    })
}

fn finish(group: &ReplicationGroup, master: &GroupMember, from: &str) -> NextAction {
    if group.kind == GroupKind::Monitored && group.announced.as_ref() != Some(&master.pod) {
        return order(
            master,
            ServerInstruction::Announce,
            format!("making the Sentinels announce pod {}", master.pod),
        );
    }
    // Lift the write blocks only once the former master reports that it is a replica. While it does
    // not respond, it may still act as the master.
    match (
        group.member(from).map(|member| member.role),
        releases(group),
    ) {
        (Some(ReplicationRole::Replica { .. }), commands) if !commands.is_empty() => {
            NextAction::Act(commands, "restoring the servers' settings".to_owned())
        }
        (Some(ReplicationRole::Replica { is_in_sync: true }), _) => NextAction::Done,
        _ => NextAction::Wait(format!("pod {from} is not a replica in sync yet")),
    }
}
