//! Slots are where a plan wants them, each with its keys, and none is left on its way.

use std::collections::BTreeMap;

use midships_client_redis::migration::{Party, Task};
use midships_client_redis::{Migration, NodeId, Request, Slot, Slots};
use midships_engine::step::{Problem, Unanswered, Verdict};
use midships_operations_workloads::verdict::{act, wait_with};

use crate::atomic::Migrations;
use crate::fitting;
use crate::query::Observation;
use crate::shard_slots::ShardSlots;
use crate::view::{Landscape, Standing, View, told, without_master};
use crate::vocabulary::Command;
use crate::waits::patient;

/// What is remembered when keys were seen on a master that does not have their slots.
const STRAYS: &str = "strays";

/// A shard's master, and what it shall have.
struct Holder<'a> {
    shard: u32,
    master: Standing<'a>,
    wanted: Slots,
    /// Slots that it has keys of and that are another one's, as far as that was asked.
    strays: Slots,
}

impl Holder<'_> {
    fn id(&self) -> &NodeId {
        &self.master.myself().id
    }

    fn has(&self) -> &Slots {
        &self.master.myself().slots
    }

    fn party(&self) -> Party {
        let myself = self.master.myself();
        Party {
            id: myself.id.clone(),
            address: self.master.server.address.clone(),
            host: myself.host.clone(),
            port: myself.port,
        }
    }
}

/// Judges whether slots are where they shall be, and moves those that are not.
pub(crate) fn assess(
    landscape: &Landscape<'_>,
    view: View<'_>,
    before: &[ShardSlots],
    wanted: &[ShardSlots],
    seen: &Observation,
) -> Verdict<Command> {
    let mut holders = Vec::new();
    for shard in landscape.shards() {
        let wants = wanted.iter().find(|slots| slots.shard == shard.number);
        let wanted = wants.map(|slots| slots.slots.clone()).unwrap_or_default();
        let Some(master) = landscape.master(shard) else {
            if wanted.is_empty() {
                // It has given up its last slot.
                continue;
            }
            return Verdict::Fail(without_master(shard));
        };
        holders.push(Holder {
            shard: shard.number,
            master,
            wanted,
            strays: Slots::default(),
        });
    }
    let why = |left| {
        let all = moving(before, wanted);
        format!("{left} of {all} slots left to migrate")
    };
    moved(landscape, view, &holders, seen, why)
}

/// What has masters send clients on for slots that the masters before them were giving away when they took over: they know nothing of it,
/// so that clients find nothing of what has left. It does not wait for servers that are away.
///
/// Who gets the slots has not heard who has them now, and answers nothing about them until it has. It goes on to expect them from the
/// former master: that is how it is told later that a key may be at two places.
pub(crate) fn reopened(landscape: &Landscape<'_>) -> Vec<Command> {
    let masters = || landscape.servers().filter(|one| one.myself().is_master());
    let mut open: BTreeMap<_, Slots> = BTreeMap::new();
    for target in masters() {
        for (slot, migration) in &target.myself().migrations {
            let Migration::From(former) = migration else {
                continue;
            };
            let mut owners = masters().filter(|one| one.myself().slots.contains(*slot));
            let (Some(owner), None) = (owners.next(), owners.next()) else {
                continue;
            };
            let has_taken_over = owner
                .nodes
                .others
                .get(former)
                .is_some_and(|former| former.slots.is_empty());
            let known = target.nodes.others.get(&owner.myself().id);
            let is_settled = match owner.myself().migrations.get(slot) {
                None => false,
                Some(Migration::To(id)) if *id == target.myself().id => {
                    known.is_some_and(|owner| owner.slots.contains(*slot))
                }
                Some(_) => true,
            };
            if has_taken_over && owner.myself().id != target.myself().id && !is_settled {
                let party =
                    |one: &Standing<'_>| (one.server.address.clone(), one.myself().id.clone());
                let slots = open.entry((party(&owner), party(&target))).or_default();
                slots.insert(*slot);
            }
        }
    }
    let commands = open.into_iter().flat_map(|((owner, target), slots)| {
        let recognize = Request::Recognize {
            slots: slots.clone(),
            master: owner.1,
        };
        let open = Request::Open {
            slots,
            to: target.1,
        };
        // Who is sent on has to be answered.
        [
            Command::redis(&target.0, recognize),
            Command::redis(&owner.0, open),
        ]
    });
    commands.collect()
}

/// Slots that are left on their way, or have keys on two masters, as far as each of them was asked; and what finishes them.
///
/// # Errors
/// A master does not tell of which slots it has keys.
pub(crate) fn repair(
    landscape: &Landscape<'_>,
    view: View<'_>,
    seen: &Observation,
) -> Result<Verdict<Command>, Unanswered> {
    let migrations = Migrations::seen(landscape, view)?;
    if migrations.is_under_way() {
        // The target has keys then that nobody else sees.
        return Ok(migrations.wait("an atomic slot migration is in progress", seen));
    }
    let mut holders = Vec::new();
    for shard in landscape.shards() {
        let Some(master) = landscape.master(shard) else {
            continue;
        };
        let has = &master.myself().slots;
        holders.push(Holder {
            shard: shard.number,
            master,
            wanted: has.clone(),
            strays: view.filled(master.server)?.without(has),
        });
    }
    let orphans = orphans(landscape, &holders);
    if !orphans.is_empty() {
        let why = "assigning unassigned slots to the masters that have their keys";
        return Ok(act(orphans, why));
    }
    let is_stray = |holder: &Holder<'_>| !holder.strays.is_empty();
    if holders.iter().any(is_stray) && !seen.memory.contains_key(STRAYS) {
        // One answer may be older than the others: what has just arrived would be sent back.
        let mut memory = seen.memory.clone();
        memory.insert(STRAYS.to_owned(), 1);
        let why = "masters have keys in slots that they do not own";
        return Ok(wait_with(why, memory));
    }
    let number: u16 = under_way(landscape, &holders)
        .values()
        .map(|way| way.sent.or(&way.doubtful).len())
        .sum();
    let why = |_| format!("{number} slots are open or have keys on two masters");
    Ok(moved(landscape, view, &holders, seen, why))
}

/// What gives slots that are nobody's to who has most of their keys; nothing is asked of those whose keys nobody has.
fn orphans(landscape: &Landscape<'_>, holders: &[Holder<'_>]) -> Vec<Command> {
    // Who other servers say has a slot has it, until they hear otherwise.
    let mut left = Slots::all().without(&landscape.assigned());
    let mut commands = Vec::new();
    let mut by_strays: Vec<&Holder<'_>> = holders.iter().collect();
    by_strays.sort_by_key(|holder| std::cmp::Reverse(holder.strays.len()));
    for holder in by_strays {
        let found = left.and(&holder.strays);
        if !found.is_empty() {
            left = left.without(&found);
            let address = &holder.master.server.address;
            commands.push(Command::redis(address, Request::AddSlots(found)));
        }
    }
    commands
}

/// Moves slots, once it is clear who has what and everybody serves.
fn moved(
    landscape: &Landscape<'_>,
    view: View<'_>,
    holders: &[Holder<'_>],
    seen: &Observation,
    why: impl Fn(u16) -> String,
) -> Verdict<Command> {
    if let Some(why) = disagreement(landscape, holders) {
        return patient(why, seen);
    }
    if let Some(problem) = astray(landscape, holders) {
        return Verdict::Fail(problem);
    }
    let settle = leftovers(landscape);
    if !settle.is_empty() {
        let why = "clearing the migration state of slots that have finished migrating";
        return act(settle, why);
    }
    let migrations = match Migrations::seen(landscape, view) {
        Ok(migrations) => migrations,
        Err(unanswered) => return patient(told(&[unanswered]), seen),
    };
    let begun = under_way(landscape, holders);
    // Servers do not move slots by themselves while others are on their way key by key.
    let is_atomic = migrations.can() && begun.is_empty();
    let (tasks, left) = tasks(holders, begun, migrations.can());
    if tasks.is_empty() {
        return if migrations.is_under_way() {
            migrations.wait(&why(left), seen)
        } else {
            Verdict::Done
        };
    }
    // One that has just started, or hears of no majority, takes no keys.
    for holder in holders {
        let pod = &holder.master.server.pod;
        match view.cluster(holder.master.server) {
            Ok(cluster) if cluster.text("cluster_state") == Some("ok") => {}
            Ok(_) => return patient(format!("{pod} does not report cluster_state:ok yet"), seen),
            Err(unanswered) => return patient(told(&[unanswered]), seen),
        }
    }
    if is_atomic {
        return migrations.assess(&tasks, why(left), seen);
    }
    let why = why(left);
    act([Command::Move(one_way(tasks, holders, view))], why)
}

/// The tasks that can run together: no master is both a source and a target. `MIGRATE` blocks its source, so masters that send to each
/// other stall until it times out.
///
/// Open slots go first, unless their target is known to be full: moving other slots off it makes room for them.
fn one_way(mut tasks: Vec<Task>, holders: &[Holder<'_>], view: View<'_>) -> Vec<Task> {
    let has_room = |task: &Task| {
        let target = holders.iter().find(|holder| *holder.id() == task.to.id);
        !target.is_some_and(|target| {
            view.memory(target.master.server)
                .is_ok_and(fitting::is_full)
        })
    };
    if tasks.iter().any(has_room) {
        tasks.retain(has_room);
    }
    // A source with open slots has one task, so the tasks of each source stay adjacent.
    tasks.sort_by_key(|task| task.under_way.is_empty());
    let mut chosen: Vec<Task> = Vec::new();
    for task in tasks {
        if !chosen
            .iter()
            .any(|other| other.to.id == task.from.id || other.from.id == task.to.id)
        {
            chosen.push(task);
        }
    }
    chosen
}

/// How many slots a plan moves: those that shall be with another shard than before.
fn moving(before: &[ShardSlots], wanted: &[ShardSlots]) -> u16 {
    let arriving = wanted.iter().map(|of| {
        let was = before.iter().find(|slots| slots.shard == of.shard);
        was.map_or_else(|| of.slots.len(), |was| of.slots.without(&was.slots).len())
    });
    arriving.sum()
}

/// Why it is not clear yet who has what.
fn disagreement(landscape: &Landscape<'_>, holders: &[Holder<'_>]) -> Option<String> {
    let mut taken = Slots::default();
    for holder in holders {
        let both = taken.and(holder.has());
        if !both.is_empty() {
            return Some(format!("the slots {both} are claimed by two masters"));
        }
        taken = taken.or(holder.has());
    }
    let unclaimed = landscape.assigned().without(&landscape.owned());
    if !unclaimed.is_empty() {
        return Some(format!(
            "the slots {unclaimed} are claimed by no master, but servers still redirect clients for them"
        ));
    }
    let masters: BTreeMap<&NodeId, &Slots> = holders
        .iter()
        .filter(|holder| !holder.has().is_empty())
        .map(|holder| (holder.id(), holder.has()))
        .collect();
    let other = landscape.servers().find(|one| {
        // Of slots that it expects, a server does not hear who has taken over from their master. Source:
        // `clusterUpdateSlotsConfigWith` in `cluster.c`.
        let expected = one.myself().expected();
        let heard = |owners: BTreeMap<&NodeId, &Slots>| {
            let owners = owners.into_iter();
            let known = owners.map(|(id, slots)| (id.clone(), slots.without(&expected)));
            let known = known.filter(|(_, slots)| !slots.is_empty());
            known.collect::<BTreeMap<_, _>>()
        };
        let owners = one.nodes.owners();
        !one.is_virgin() && owners != masters && heard(owners) != heard(masters.clone())
    })?;
    Some(format!(
        "{} disagrees about slot ownership",
        other.server.pod
    ))
}

/// A slot that somebody sends to a node which is none of the cluster.
fn astray(landscape: &Landscape<'_>, holders: &[Holder<'_>]) -> Option<Problem> {
    for holder in holders {
        for (slot, migration) in &holder.master.myself().migrations {
            if let Migration::To(id) = migration
                && holder.has().contains(*slot)
                && destination(landscape, holders, id).is_none()
            {
                return Some(Problem {
                    object: format!("slot {slot}"),
                    why: format!(
                        "{} is migrating it to node {id}, which is not a pod of this release and may have some of its keys",
                        holder.master.server.pod
                    ),
                    remedy: format!(
                        "restore that node as a master, or run CLUSTER SETSLOT {slot} STABLE on {} if it is gone for good; then \
                         run the upgrade again",
                        holder.master.server.pod
                    ),
                });
            }
        }
    }
    None
}

/// The place of the master of the shard that a node is of.
fn destination(landscape: &Landscape<'_>, holders: &[Holder<'_>], id: &NodeId) -> Option<usize> {
    let (shard, _) = landscape
        .numbered()
        .find(|(_, one)| one.myself().id == *id)?;
    holders.iter().position(|holder| holder.shard == shard)
}

/// Slots that are on their way from one master to another.
#[derive(Clone, Debug, Default)]
struct UnderWay {
    /// Those that the source says it sends.
    sent: Slots,
    /// Those of which only the target tells, or which it expects from the master before: of what had left, the source may have another copy.
    /// And those of which the target has keys all the same.
    doubtful: Slots,
}

/// What is on its way, by the places of source and target.
fn under_way(
    landscape: &Landscape<'_>,
    holders: &[Holder<'_>],
) -> BTreeMap<(usize, usize), UnderWay> {
    let mut all: BTreeMap<(usize, usize), UnderWay> = BTreeMap::new();
    let mut sent = Slots::default();
    for (from, holder) in holders.iter().enumerate() {
        for (slot, migration) in &holder.master.myself().migrations {
            if let Migration::To(id) = migration
                && holder.has().contains(*slot)
                && let Some(to) = destination(landscape, holders, id).filter(|to| *to != from)
                && is_sent(holder, &holders[to], *slot)
            {
                all.entry((from, to)).or_default().sent.insert(*slot);
                sent.insert(*slot);
            }
        }
    }
    for (to, holder) in holders.iter().enumerate() {
        let told = holder.master.myself().expected().or(&holder.strays);
        let doubtful = told.without(holder.has()).without(&sent);
        for (from, other) in holders.iter().enumerate() {
            let theirs = doubtful.and(other.has());
            if !theirs.is_empty() {
                let way = all.entry((from, to)).or_default();
                way.doubtful = way.doubtful.or(&theirs);
                sent = sent.or(&theirs);
            }
        }
    }
    all
}

/// Whether a slot that a master sends has been on its way from this one since it left: its target does not expect it from another one.
fn is_sent(from: &Holder<'_>, to: &Holder<'_>, slot: Slot) -> bool {
    !matches!(to.master.myself().migrations.get(&slot), Some(Migration::From(id)) if id != from.id())
}

/// What tells servers that slots are not on their way any more which they neither have nor get.
fn leftovers(landscape: &Landscape<'_>) -> Vec<Command> {
    let mut commands = Vec::new();
    // Valkey tells of them at replicas too, which take no such command.
    let masters = landscape.servers().filter(|one| one.myself().is_master());
    for one in masters {
        let over = one
            .myself()
            .migrations
            .iter()
            .filter_map(|(slot, migration)| match migration {
                Migration::To(_) => (!one.myself().slots.contains(*slot)).then_some(*slot),
                Migration::From(_) => one.myself().slots.contains(*slot).then_some(*slot),
            });
        let over: Slots = over.collect();
        if !over.is_empty() {
            commands.push(Command::redis(&one.server.address, Request::Settle(over)));
        }
    }
    commands
}

/// What moves next, and how many slots are left. A master sends to one other after the other, so that it is not slowed down twice.
///
/// What is on its way already gets there first, wherever that is: its keys are in two places, and only the two know which. Where servers
/// move slots by themselves, nothing else goes with it.
fn tasks(
    holders: &[Holder<'_>],
    mut begun: BTreeMap<(usize, usize), UnderWay>,
    can_migrate: bool,
) -> (Vec<Task>, u16) {
    let is_alone = can_migrate && !begun.is_empty();
    let mut tasks = Vec::new();
    let mut left = 0;
    for (place, from) in holders.iter().enumerate() {
        let away = from.has().without(&from.wanted);
        left += away.len();
        let first = begun.keys().find(|(source, _)| *source == place).copied();
        let targets = match first {
            Some((_, to)) => vec![to],
            None if is_alone => Vec::new(),
            None => (0..holders.len()).filter(|to| *to != place).collect(),
        };
        for to in targets {
            let UnderWay { sent, doubtful } = begun.remove(&(place, to)).unwrap_or_default();
            let elsewhere: Slots = begun
                .iter()
                .filter(|((source, _), _)| *source == place)
                .flat_map(|(_, way)| [&way.sent, &way.doubtful])
                .collect();
            // What is in doubt goes by itself: it may be that it cannot go at all.
            let slots = if sent.is_empty() && !doubtful.is_empty() {
                doubtful
            } else if is_alone {
                sent.clone()
            } else {
                let wanted = away.and(&holders[to].wanted);
                wanted.without(&doubtful).without(&elsewhere).or(&sent)
            };
            if slots.is_empty() {
                continue;
            }
            let others = holders.iter().enumerate();
            let uninvolved = others.filter(|(other, _)| *other != place && *other != to);
            tasks.push(Task {
                from: from.party(),
                to: holders[to].party(),
                slots,
                under_way: sent,
                expected: holders[to].master.myself().expected(),
                others: uninvolved
                    .map(|(_, other)| other.master.server.address.clone())
                    .collect(),
            });
        }
    }
    (tasks, left)
}
