//! Checks that the target masters of a slot migration have enough memory for the incoming keys.

use midships_client_redis::{self as redis, InfoFields, Request, Slot, Slots};
use midships_engine::step::{Problem, RequestFailure};

use crate::desired::Server;
use crate::shard_slots::ShardSlots;
use crate::view::{ClusterTopology, ObservationReader, another, ask_memory};
use crate::vocabulary::Query;

pub(crate) const MEBIBYTE: u64 = 1024 * 1024;

/// A master with the slots that it gives and receives.
struct MasterSlotChange<'a> {
    shard: u32,
    master: &'a Server,
    given: Slots,
    gained: Slots,
    is_drained: bool,
}

fn changes<'a>(
    landscape: &ClusterTopology<'a>,
    before: &[ShardSlots],
    after: &[ShardSlots],
) -> Vec<MasterSlotChange<'a>> {
    let changed = before.iter().zip(after).filter(|(had, has)| had != has);
    changed
        .filter_map(|(had, has)| {
            let shard = landscape
                .shards()
                .iter()
                .find(|shard| shard.number == has.shard)?;
            Some(MasterSlotChange {
                shard: has.shard,
                master: landscape.master(shard)?.server,
                given: had.slots.without(&has.slots),
                gained: has.slots.without(&had.slots),
                is_drained: has.slots.is_empty(),
            })
        })
        .collect()
}

/// The target masters that would run out of memory in the worst case, in which they receive all the
/// data of their source masters. Individual slots are measured only if there is such a master.
fn at_risk<'a>(
    changes: &'a [MasterSlotChange<'a>],
    view: ObservationReader<'_>,
) -> Result<Vec<&'a MasterSlotChange<'a>>, RequestFailure> {
    let mut at_risk = Vec::new();
    for taker in changes.iter().filter(|one| !one.gained.is_empty()) {
        let memory = view.memory(taker.master)?;
        let mut worst = used(memory);
        for giver in changes
            .iter()
            .filter(|giver| !giver.given.and(&taker.gained).is_empty())
        {
            worst = worst.saturating_add(used(view.memory(giver.master)?));
        }
        if bound(memory).is_some_and(|bound| worst > bound) {
            at_risk.push(taker);
        }
    }
    Ok(at_risk)
}

/// The queries for the masters' memory usage. If a target master might run out of memory, they also
/// ask for the size of each slot that moves.
pub(crate) fn queries(
    landscape: &ClusterTopology<'_>,
    before: &[ShardSlots],
    after: &[ShardSlots],
    view: ObservationReader<'_>,
) -> Vec<Query> {
    let changes = changes(landscape, before, after);
    let mut queries: Vec<Query> = changes.iter().map(|one| ask_memory(one.master)).collect();
    if at_risk(&changes, view).is_ok_and(|takers| !takers.is_empty()) {
        let givers = changes.iter().filter(|one| !one.given.is_empty());
        queries.extend(
            givers.map(|one| {
                Query::redis(&one.master.address, Request::SlotSizes(one.given.clone()))
            }),
        );
    }
    queries
}

/// The first shard whose master would exceed `maxmemory` with the slots that it receives.
///
/// # Errors
/// Fails if a server did not respond.
pub(crate) fn overfull(
    landscape: &ClusterTopology<'_>,
    before: &[ShardSlots],
    after: &[ShardSlots],
    view: ObservationReader<'_>,
) -> Result<Option<Problem>, RequestFailure> {
    let changes = changes(landscape, before, after);
    for taker in at_risk(&changes, view)? {
        let memory = view.memory(taker.master)?;
        let (mut needed, bound) = (used(memory), number(memory, "maxmemory"));
        let mut largest: Option<(u64, Slot)> = None;
        for giver in changes.iter().filter(|one| !one.given.is_empty()) {
            let redis::Answer::SlotSizes(sizes) =
                view.answer(giver.master, Request::SlotSizes(giver.given.clone()))?
            else {
                return Err(another(giver.master));
            };
            for (slot, bytes) in sizes
                .iter()
                .filter(|(slot, _)| taker.gained.contains(*slot))
            {
                needed = needed.saturating_add(*bytes);
                largest = largest.max(Some((*bytes, *slot)));
            }
            if giver.is_drained {
                // The source is drained completely, so the memory that the per-slot measurements
                // missed moves too. Assume that it is spread evenly over the slots.
                let measured = sizes
                    .iter()
                    .map(|(_, bytes)| *bytes)
                    .fold(0, u64::saturating_add);
                let missed = number(view.memory(giver.master)?, "used_memory_dataset")
                    .saturating_sub(measured);
                let share = u64::from(giver.given.and(&taker.gained).len());
                needed = needed.saturating_add(missed / u64::from(giver.given.len()) * share);
            }
        }
        if needed > bound {
            let largest = largest.map_or_else(String::new, |(bytes, slot)| {
                format!(
                    " (the largest incoming slot, {slot}, has {} MiB)",
                    bytes.div_ceil(MEBIBYTE)
                )
            });
            return Ok(Some(Problem {
                object: format!("shard {}", taker.shard),
                why: format!(
                    "with the new shards.count it would need about {} MiB, but its maxmemory is \
                     {} MiB{largest}",
                    needed.div_ceil(MEBIBYTE),
                    bound / MEBIBYTE
                ),
                remedy: "keep the previous shards.count, delete keys, or first raise \
                         server.resources.limits.memory or memory.percent in a separate upgrade; \
                         no slot has been moved"
                    .to_owned(),
            }));
        }
    }
    Ok(None)
}

/// Whether a server is within 5% of rejecting writes, migrated keys included.
pub(crate) fn is_full(memory: &InfoFields) -> bool {
    bound(memory).is_some_and(|bound| used(memory) >= bound - bound / 20)
}

/// The memory usage above which a server rejects writes, or `None` if it has no limit or may evict
/// any key.
fn bound(memory: &InfoFields) -> Option<u64> {
    let evicts = memory
        .text("maxmemory_policy")
        .is_some_and(|policy| policy.starts_with("allkeys-"));
    Some(number(memory, "maxmemory")).filter(|bound| *bound > 0 && !evicts)
}

/// The memory that counts against `maxmemory`.
pub(crate) fn used(memory: &InfoFields) -> u64 {
    number(memory, "used_memory").saturating_sub(number(memory, "mem_not_counted_for_evict"))
}

/// Reads a numeric `INFO` field that every version reports, or 0 if it is missing.
pub(crate) fn number(memory: &InfoFields, name: &str) -> u64 {
    memory.value(name).unwrap_or(0)
}
