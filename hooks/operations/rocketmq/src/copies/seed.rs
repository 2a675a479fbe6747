//! `seed_replicas`: gives a replica what RocketMQ's replication leaves out, which is everything before the newest commit log file.
//!
//! The replica keeps replicating while the older files, the consume queues and the index are staged beside its store. Its next start
//! merges them, and crash recovery indexes what arrived after the donor's checkpoint. No byte of its own log is replaced.

use midships_engine::step::{Problem, Verdict};
use midships_operations_workloads::discard::{self, Extent};
use midships_operations_workloads::verdict::act;

use super::vocabulary::{Assessment, Command, Facts, Gap, Log, Query, Seed, available};
use crate::desired::{Broker, Desired};
use crate::restore_masters::replicas;
use crate::restore_masters::steps::next_parts;

/// The part that says up to when a store's consume queues are complete.
pub const CHECKPOINT: &str = "checkpoint";

fn file_offset(part: &str) -> Option<u64> {
    part.strip_prefix("commitlog/")?.parse().ok()
}

/// Whether a replica lacks retained messages, or the ends of queues whose messages have all expired.
fn is_partial(replica: &Broker, donor: &Broker, facts: Facts<'_>) -> Result<bool, Gap> {
    let (log, volume) = (facts.log(replica)?, facts.volume(replica)?);
    if log.retained_start > facts.log(donor)?.start || volume.has_stale_queues {
        return Ok(true);
    }
    let queues = |broker: &Broker| facts.paths(Query::Queues(broker.clone()));
    Ok(volume.is_new && log.start > 0 && !queues(donor)?.is_subset(queues(replica)?))
}

/// The donor's queues must describe the replica's messages. Another replica may end earlier, because it no longer grows.
fn conflict(seed: &Seed, facts: Facts<'_>) -> Result<Option<Problem>, Gap> {
    let Seed { replica, donor, .. } = seed;
    let (log, source) = (facts.log(replica)?, facts.log(donor)?);
    let held = Extent::new(
        0,
        if donor.is_master() {
            source.end
        } else {
            u64::MAX
        },
    );
    let lineage = facts.lineage([(replica, log), (donor, source)])?;
    Ok(discard::check(log.extent(), held, lineage)
        .err()
        .map(|risk| {
            Problem::new(
                format!("pod {}", replica.pod),
                format!(
                    "it cannot receive the older messages: {}",
                    risk.against(&donor.pod)
                ),
                "run `doctor`, and rebuild that replica or its master as it advises",
            )
        }))
}

fn copy(seed: Box<Seed>, facts: Facts<'_>) -> Assessment {
    let (replica, donor) = (&seed.replica, &seed.donor);
    let parts = facts.paths(Query::Parts(donor.clone()))?;
    let staged = facts.paths(Query::Staged(seed.clone()))?;
    // Newest first, so that a file which expires meanwhile leaves no gap. The checkpoint must be older than the queues.
    let files = parts
        .iter()
        .rev()
        .filter(|part| file_offset(part).is_some_and(|offset| offset < seed.start));
    let indexes = parts.iter().filter(|part| file_offset(part).is_none());
    let mut missing: Vec<_> = files
        .cloned()
        .chain([CHECKPOINT.to_owned()])
        .chain(indexes.cloned())
        .collect();
    let total = missing.len();
    missing.retain(|part| !staged.contains(part));
    if (staged.is_empty() || missing.is_empty())
        && let Some(problem) = conflict(&seed, facts)?
    {
        return Ok(Verdict::Fail(problem));
    }
    let oldest = staged.iter().find_map(|part| file_offset(part));
    let needed = oldest
        .unwrap_or(seed.start)
        .saturating_sub(facts.log(donor)?.start);
    let room = facts.volume(replica)?.room;
    if needed > room {
        return Ok(Verdict::Fail(Problem::new(
            format!("pod {}", replica.pod),
            format!(
                "it lacks {} MiB of older messages, but its volume has room for {} MiB below the 90% usage at which a broker stops indexing",
                needed >> 20,
                room >> 20
            ),
            "raise `brokers.storage.size` or free space on the volume, then run `reconcile`",
        )));
    }
    let why = format!(
        "copying the older messages of {} to {}: {} of {total} parts copied",
        donor.pod,
        replica.pod,
        total - missing.len()
    );
    if missing.is_empty() {
        facts.require_scripts(replica)?;
        return Ok(act([Command::Seal(seed)], why));
    }
    Ok(act([Command::Copy(seed, next_parts(missing))], why))
}

/// The next move toward a ready replica that has all of the donor's messages up to `log_end`.
pub(super) fn assess(
    replica: &Broker,
    donor: &Broker,
    log_end: u64,
    facts: Facts<'_>,
) -> Assessment {
    // A broker that responds after its seed has gone has merged it.
    let (volume, log) = (facts.volume(replica)?, facts.log(replica)?);
    if volume.has_seed {
        let why = format!("restarting {} to load the older messages", replica.pod);
        return Ok(act([Command::Restart(replica.clone())], why));
    }
    if log.end < log_end {
        let why = format!("it has not replicated the last {} bytes", log_end - log.end);
        return Err(Gap::pending(replica, why));
    }
    if is_partial(replica, donor, facts)? {
        let seed = Seed {
            replica: replica.clone(),
            donor: donor.clone(),
            start: log.start,
        };
        return copy(Box::new(seed), facts);
    }
    if volume.has_stage || (volume.is_new && log.start > 0) {
        let why = format!("{} has every retained message", replica.pod);
        return Ok(act([Command::Settle(replica.clone())], why));
    }
    if !facts.pod(replica)?.is_ready {
        return Err(Gap::pending(replica, "it is not ready yet"));
    }
    Ok(Verdict::Done)
}

/// Where the master's log ends, if a replica needs a step. Other operations report a broker that does not respond.
pub(super) fn due(
    replica: &Broker,
    master: &Broker,
    is_only_new: bool,
    facts: Facts<'_>,
) -> Result<Option<u64>, Gap> {
    let (Some(log), Some(source)) = (
        available(facts.log(replica))?,
        available(facts.log(master))?,
    ) else {
        return Ok(None);
    };
    // A replica whose next file has expired on the master can never catch up.
    if source.end == 0 || (1..source.start).contains(&log.end) {
        return Ok(None);
    }
    let lacks_messages = log.end == 0 || log.retained_start > source.start;
    let volume = match facts.volume(replica) {
        Err(Gap::Pending(_)) if is_only_new || !lacks_messages => return Ok(None),
        volume => volume?,
    };
    let is_due = if lacks_messages {
        volume.is_new || !is_only_new
    } else {
        volume.has_stage || (volume.is_new && log.start > 0)
    };
    Ok((is_due || volume.has_stale_queues || volume.has_seed).then_some(source.end))
}

/// For a master that does not respond: its most advanced replica, and another one whose log leads up to that one's.
pub(super) fn halves<'a>(
    master: &'a Broker,
    desired: &'a Desired,
    facts: Facts<'_>,
) -> Result<Option<[&'a Broker; 2]>, Gap> {
    if replicas(master, desired).count() < 2 || available(facts.log(master))?.is_some() {
        return Ok(None);
    }
    let mut logs: Vec<(&Broker, Log)> = Vec::new();
    for replica in replicas(master, desired) {
        logs.extend(available(facts.log(replica))?.map(|log| (replica, log)));
    }
    logs.sort_by_key(|(_, log)| std::cmp::Reverse(log.start));
    Ok(logs
        .iter()
        .max_by_key(|(_, log)| log.end)
        .and_then(|(newer, log)| {
            let (older, _) = logs
                .iter()
                .rfind(|(_, other)| other.extent().leads_up_to(log.extent()))?;
            Some([*newer, *older])
        }))
}
