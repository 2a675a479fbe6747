//! Migrates slots with their keys to the planned owners, and finishes any open slots.

use std::collections::BTreeMap;

use midships_client_redis::migration::{MigrationPeer, SlotMigrationTask};
use midships_client_redis::{MigrationDirection, NodeId, Request, Slot, Slots};
use midships_engine::step::{Problem, RequestFailure, Verdict};
use midships_operations_workloads::verdict::{act, wait_with};

use crate::atomic::AtomicSlotMigrations;
use crate::fitting;
use crate::query::Observation;
use crate::shard_slots::ShardSlots;
use crate::view::{
    ClusterTopology, ObservationReader, ServerClusterView, describe_failures, without_master,
};
use crate::vocabulary::Command;
use crate::waits::patient;

/// The key under which the step remembers, between polls, that a master had keys in slots that it
/// does not own.
const STRAYS: &str = "strays";

/// A shard's master and the slots that it should own.
struct ShardMaster<'a> {
    shard: u32,
    master: ServerClusterView<'a>,
    wanted: Slots,
    /// The slots in which this master has keys without owning them. Empty unless key counts were
    /// queried.
    strays: Slots,
}

impl ShardMaster<'_> {
    fn id(&self) -> &NodeId {
        &self.master.myself().id
    }

    fn has(&self) -> &Slots {
        &self.master.myself().slots
    }

    fn party(&self) -> MigrationPeer {
        let myself = self.master.myself();
        MigrationPeer {
            id: myself.id.clone(),
            address: self.master.server.address.clone(),
            host: myself.host.clone(),
            port: myself.port,
        }
    }
}

/// Compares the slot owners with `wanted`, and migrates the slots that differ.
pub(crate) fn assess(
    landscape: &ClusterTopology<'_>,
    view: ObservationReader<'_>,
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
                // A drained master becomes a replica, so this shard has no master.
                continue;
            }
            return Verdict::Fail(without_master(shard));
        };
        holders.push(ShardMaster {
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

/// The commands that restore `ASK` redirects after a failover during a slot migration.
///
/// The new master does not know that the slots were migrating, so clients would miss the keys that
/// have already moved. Servers that are down are not waited for.
///
/// The target serves nothing for these slots until it learns their new owner. It keeps importing
/// them from the former master, which later shows that a key may exist on both sides.
pub(crate) fn reopened(landscape: &ClusterTopology<'_>) -> Vec<Command> {
    let masters = || landscape.servers().filter(|one| one.myself().is_master());
    let mut open: BTreeMap<_, Slots> = BTreeMap::new();
    for target in masters() {
        for (slot, migration) in &target.myself().migrations {
            let MigrationDirection::From(former) = migration else {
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
                Some(MigrationDirection::To(id)) if *id == target.myself().id => {
                    known.is_some_and(|owner| owner.slots.contains(*slot))
                }
                Some(_) => true,
            };
            if has_taken_over && owner.myself().id != target.myself().id && !is_settled {
                let party = |one: &ServerClusterView<'_>| {
                    (one.server.address.clone(), one.myself().id.clone())
                };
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
        // Tell the target about the slots' new owner first, so that it can serve clients before the
        // owner redirects them to it.
        [
            Command::redis(&target.0, recognize),
            Command::redis(&owner.0, open),
        ]
    });
    commands.collect()
}

/// Finds open slots and slots with keys on two masters, and finishes their migration.
///
/// # Errors
/// Fails if a master did not report in which slots it has keys.
pub(crate) fn repair(
    landscape: &ClusterTopology<'_>,
    view: ObservationReader<'_>,
    seen: &Observation,
) -> Result<Verdict<Command>, RequestFailure> {
    let migrations = AtomicSlotMigrations::seen(landscape, view)?;
    if migrations.is_under_way() {
        // Wait until the atomic migration ends before looking for misplaced keys, because its
        // target holds keys that are not visible yet.
        return Ok(migrations.wait("an atomic slot migration is in progress", seen));
    }
    let mut holders = Vec::new();
    for shard in landscape.shards() {
        let Some(master) = landscape.master(shard) else {
            continue;
        };
        let has = &master.myself().slots;
        holders.push(ShardMaster {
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
    let is_stray = |holder: &ShardMaster<'_>| !holder.strays.is_empty();
    if holders.iter().any(is_stray) && !seen.memory.contains_key(STRAYS) {
        // The servers responded at different times, so poll again before moving stray keys.
        // Otherwise keys that have just migrated could be sent back.
        let mut memory = seen.memory.clone();
        memory.insert(STRAYS.to_owned(), 1);
        let why = "masters have keys in slots that they do not own";
        return Ok(wait_with(why, memory));
    }
    let number: u16 = open_slots(landscape, &holders)
        .values()
        .map(|way| way.sent.or(&way.doubtful).len())
        .sum();
    let why = |_| format!("{number} slots are open or have keys on two masters");
    Ok(moved(landscape, view, &holders, seen, why))
}

/// The commands that assign each unassigned slot with keys to a master that has keys in it,
/// preferring the master with the most such slots. Empty slots stay unassigned.
fn orphans(landscape: &ClusterTopology<'_>, holders: &[ShardMaster<'_>]) -> Vec<Command> {
    // A slot counts as assigned as long as any server lists an owner for it.
    let mut left = Slots::all().without(&landscape.assigned());
    let mut commands = Vec::new();
    let mut by_strays: Vec<&ShardMaster<'_>> = holders.iter().collect();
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

/// Migrates slots once the servers agree on ownership and every master is healthy.
fn moved(
    landscape: &ClusterTopology<'_>,
    view: ObservationReader<'_>,
    holders: &[ShardMaster<'_>],
    seen: &Observation,
    why: impl Fn(u16) -> String,
) -> Verdict<Command> {
    if let Some(why) = disagreement(landscape, holders) {
        return patient(why, seen);
    }
    if let Some(problem) = foreign_migration(landscape, holders) {
        return Verdict::Fail(problem);
    }
    let settle = leftovers(landscape);
    if !settle.is_empty() {
        let why = "clearing the migration state of slots that have finished migrating";
        return act(settle, why);
    }
    let migrations = match AtomicSlotMigrations::seen(landscape, view) {
        Ok(migrations) => migrations,
        Err(unanswered) => return patient(describe_failures(&[unanswered]), seen),
    };
    let begun = open_slots(landscape, holders);
    // Atomic migration does not start while a key-by-key migration is open.
    let is_atomic = migrations.can() && begun.is_empty();
    let (tasks, left) = tasks(holders, begun, migrations.can());
    if tasks.is_empty() {
        return if migrations.is_under_way() {
            migrations.wait(&why(left), seen)
        } else {
            Verdict::Done
        };
    }
    // A master that has just started, or cannot reach a majority, rejects keys.
    for holder in holders {
        let pod = &holder.master.server.pod;
        match view.cluster(holder.master.server) {
            Ok(cluster) if cluster.text("cluster_state") == Some("ok") => {}
            Ok(_) => return patient(format!("{pod} does not report cluster_state:ok yet"), seen),
            Err(unanswered) => return patient(describe_failures(&[unanswered]), seen),
        }
    }
    if is_atomic {
        return migrations.assess(&tasks, why(left), seen);
    }
    let why = why(left);
    act([Command::Move(compatible_tasks(tasks, holders, view))], why)
}

/// The tasks that can run together: no master is both a source and a target. `MIGRATE` blocks its source, so masters that send to each
/// other stall until it times out.
///
/// Open slots go first, unless their target is known to be full: moving other slots off it makes room for them.
fn compatible_tasks(
    mut tasks: Vec<SlotMigrationTask>,
    holders: &[ShardMaster<'_>],
    view: ObservationReader<'_>,
) -> Vec<SlotMigrationTask> {
    let has_room = |task: &SlotMigrationTask| {
        let target = holders.iter().find(|holder| *holder.id() == task.to.id);
        !target.is_some_and(|target| {
            view.memory(target.master.server)
                .is_ok_and(fitting::is_full)
        })
    };
    if tasks.iter().any(has_room) {
        tasks.retain(has_room);
    }
    // Put the tasks with open (partly migrated) slots first. A source master with open slots has
    // only one task, so the tasks of each source stay adjacent.
    tasks.sort_by_key(|task| task.under_way.is_empty());
    let mut chosen: Vec<SlotMigrationTask> = Vec::new();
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

/// The number of slots whose owner differs between `before` and `wanted`.
fn moving(before: &[ShardSlots], wanted: &[ShardSlots]) -> u16 {
    let arriving = wanted.iter().map(|of| {
        let was = before.iter().find(|slots| slots.shard == of.shard);
        was.map_or_else(|| of.slots.len(), |was| of.slots.without(&was.slots).len())
    });
    arriving.sum()
}

/// Describes how the servers disagree about slot ownership, if they do.
fn disagreement(landscape: &ClusterTopology<'_>, holders: &[ShardMaster<'_>]) -> Option<String> {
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
        // A server ignores gossip about the owner of a slot that it is importing. See
        // `clusterUpdateSlotsConfigWith` in Redis's `cluster.c`.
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

/// Detects a slot that is migrating to a node outside the release.
fn foreign_migration(
    landscape: &ClusterTopology<'_>,
    holders: &[ShardMaster<'_>],
) -> Option<Problem> {
    for holder in holders {
        for (slot, migration) in &holder.master.myself().migrations {
            if let MigrationDirection::To(id) = migration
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

/// The index in `holders` of the master of the shard that contains the node `id`.
fn destination(
    landscape: &ClusterTopology<'_>,
    holders: &[ShardMaster<'_>],
    id: &NodeId,
) -> Option<usize> {
    let (shard, _) = landscape
        .numbered()
        .find(|(_, one)| one.myself().id == *id)?;
    holders.iter().position(|holder| holder.shard == shard)
}

/// The open slots between one source and one target master: slots whose migration has begun but not
/// finished.
#[derive(Clone, Debug, Default)]
struct OpenSlots {
    /// The slots that the source marks as migrating.
    sent: Slots,
    /// The slots that only the target marks as importing, that it imports from a former master, or
    /// in which it has stray keys. The source may have another copy of keys that have already
    /// moved.
    doubtful: Slots,
}

/// The open slots, keyed by the indexes of their source and target in `holders`.
fn open_slots(
    landscape: &ClusterTopology<'_>,
    holders: &[ShardMaster<'_>],
) -> BTreeMap<(usize, usize), OpenSlots> {
    let mut all: BTreeMap<(usize, usize), OpenSlots> = BTreeMap::new();
    let mut sent = Slots::default();
    for (from, holder) in holders.iter().enumerate() {
        for (slot, migration) in &holder.master.myself().migrations {
            if let MigrationDirection::To(id) = migration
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

/// Whether the master `from` has been the only source of a migrating slot. That is the case unless
/// the master `to` marks the slot as importing from another node.
fn is_sent(from: &ShardMaster<'_>, to: &ShardMaster<'_>, slot: Slot) -> bool {
    !matches!(to.master.myself().migrations.get(&slot), Some(MigrationDirection::From(id)) if id != from.id())
}

/// The commands that clear the migrating or importing state of slots whose ownership has already
/// changed.
fn leftovers(landscape: &ClusterTopology<'_>) -> Vec<Command> {
    let mut commands = Vec::new();
    // Send the commands only to masters. Valkey replicas also report migrating and importing slots,
    // but reject the command that clears them.
    let masters = landscape.servers().filter(|one| one.myself().is_master());
    for one in masters {
        let over = one
            .myself()
            .migrations
            .iter()
            .filter_map(|(slot, migration)| match migration {
                MigrationDirection::To(_) => (!one.myself().slots.contains(*slot)).then_some(*slot),
                MigrationDirection::From(_) => one.myself().slots.contains(*slot).then_some(*slot),
            });
        let over: Slots = over.collect();
        if !over.is_empty() {
            commands.push(Command::redis(&one.server.address, Request::Settle(over)));
        }
    }
    commands
}

/// The next migration tasks, and the number of slots left. A source serves its targets one after
/// another, to limit the load on it.
///
/// Open slots finish first, whatever their target: their keys are split between two masters, and
/// only those two know how. If atomic migration is available, no other slots are added to such a
/// task.
fn tasks(
    holders: &[ShardMaster<'_>],
    mut begun: BTreeMap<(usize, usize), OpenSlots>,
    can_migrate: bool,
) -> (Vec<SlotMigrationTask>, u16) {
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
            let OpenSlots { sent, doubtful } = begun.remove(&(place, to)).unwrap_or_default();
            let elsewhere: Slots = begun
                .iter()
                .filter(|((source, _), _)| *source == place)
                .flat_map(|(_, way)| [&way.sent, &way.doubtful])
                .collect();
            // Slots whose keys may exist on both masters get a migration task of their own, because
            // conflicting keys may make it fail.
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
            tasks.push(SlotMigrationTask {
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
