//! Checks whether a source fits into the target, and temporarily raises `maxmemory` on servers that will be nearly full.

use std::time::{Duration, Instant};

use midships_backup::Result;
use midships_client_redis::InfoFields;
use midships_engine::step::Problem;
use midships_engine::task::TaskHandle;
use serde::{Deserialize, Serialize};

use super::inspection::SourceInspection;
use super::target::{MORE_MEMORY, RestoreTarget};
use crate::connection::Connection;
use crate::usage::MemoryUsage;
use crate::{ServerEndpoints, backlog, threads};

/// The allowance for client buffers during the restore.
const BUFFERS: u64 = 4 << 20;
/// The free memory that a server needs to accept a few clients without evicting a key.
const SLACK: u64 = 512 << 10;
/// How long a server gets to free buffers and finish rehashing.
const SETTLING: Duration = Duration::from_secs(2);

/// Adds room for client buffers and for rehashing, during which a hash table exists twice.
fn with_headroom(bytes: u64) -> u64 {
    bytes + bytes / 8 + BUFFERS
}

/// A temporary `maxmemory`. It is saved before it is set, so that the next run can reset it after a crash.
#[derive(Clone, Copy, Debug, Deserialize, Eq, PartialEq, Serialize)]
pub(super) struct MaxmemoryOverride {
    from: u64,
    to: u64,
}

/// The memory limit of one master, and how much the restore needs there.
struct MasterCapacity {
    limit: MaxmemoryOverride,
    needed: u64,
    /// The size of the largest value that the server has to buffer while receiving it, in addition
    /// to `needed`.
    buffered: u64,
    /// Whether the source held this much data under the same or a lower limit.
    is_proven: bool,
}

pub(super) struct MemoryBudget {
    rooms: Vec<MasterCapacity>,
    is_measured: bool,
}

impl MemoryBudget {
    /// Computes the memory that the restore needs on each master. `merged` is `None` if the target
    /// will hold only the source's data. If the target keeps other data, it is the number of keys
    /// that the restore has already written.
    pub(crate) fn of(
        target: &RestoreTarget,
        inspection: &SourceInspection,
        merged: Option<u64>,
        raised: &[MaxmemoryOverride],
    ) -> Self {
        let (tally, files) = (&inspection.tally, &inspection.files);
        let usages: Vec<_> = files
            .iter()
            .filter_map(|file| MemoryUsage::recorded(&file.object))
            .collect();
        let rooms = target
            .shards
            .iter()
            .zip(&tally.shares)
            .map(|(shard, share)| {
                let head = &shard.head;
                let empty = head.number("used_memory_startup")
                    + head.number("repl_backlog_active") * backlog::least_size(head);
                let kept = merged.filter(|_| shard.keys() > 0).map_or(0, |keys| {
                    let written =
                        (share.memory / (tally.live + tally.expired).max(1)).saturating_mul(keys);
                    let other =
                        head.number("used_memory_startup") + head.number("mem_replication_backlog");
                    head.number("used_memory")
                        .saturating_sub(written)
                        .saturating_sub(other)
                });
                let current = head.number("maxmemory");
                let from = raised
                    .iter()
                    .find(|it| it.to == current)
                    .map_or(current, |it| it.from);
                let needed = empty + kept + share.memory;
                let is_proven = target.is_configurable
                    && usages
                        .iter()
                        .any(|usage| usage.covers(kept + share.memory, from));
                let is_tight =
                    from > 0 && with_headroom(needed + needed / 4) + share.buffered > from;
                let to = match (is_tight && target.is_configurable, is_proven) {
                    (false, _) => from,
                    (true, false) => backlog::mark_as_raised(with_headroom(from)),
                    (true, true) => backlog::mark_as_raised(with_headroom(from.max(needed))),
                };
                MasterCapacity {
                    limit: MaxmemoryOverride { from, to },
                    needed,
                    buffered: share.buffered,
                    is_proven,
                }
            });
        Self {
            rooms: rooms.collect(),
            is_measured: usages.len() == files.len(),
        }
    }

    /// Refuses a source that does not fit. A borderline case is attempted if the target is empty, because no data can be evicted.
    pub(crate) fn require_room(
        &self,
        control: &TaskHandle,
        target: &RestoreTarget,
        is_skipped: bool,
    ) -> Result<()> {
        for (room, shard) in self.rooms.iter().zip(&target.shards) {
            let (limit, peak) = (room.limit.from, room.needed + room.buffered + SLACK);
            let data_fits = room.is_proven || room.needed <= limit;
            if limit == 0 || (data_fits && peak <= room.limit.to) {
                continue;
            }
            let why = format!(
                "about {} MiB are needed, but maxmemory is {} MiB",
                peak.div_ceil(1 << 20),
                limit >> 20
            );
            let is_doubtful = data_fits || (!self.is_measured && room.needed / 2 < limit);
            let is_tried = is_skipped || (is_doubtful && !target.has_keys());
            if !is_tried {
                return Err(Problem::new(
                    &shard.head.address,
                    format!("not enough memory: {why}"),
                    format!(
                        "{MORE_MEMORY}; to try anyway, set skipMemoryCheck=true in the redis-restore chart or pass --skip-memory-check"
                    ),
                ));
            }
            control.log(&format!(
                "WARNING: {}: {why}; trying anyway",
                shard.head.address
            ));
        }
        Ok(())
    }

    pub(crate) fn raises(&self) -> impl Iterator<Item = MaxmemoryOverride> {
        self.rooms
            .iter()
            .map(|room| room.limit)
            .filter(|limit| limit.to > limit.from)
    }

    /// Raises `maxmemory` where needed. Also resets a limit that an interrupted run raised and this run does not need.
    pub(crate) fn raise(&self, control: &TaskHandle, target: &RestoreTarget) -> Result<()> {
        for (master, (room, shard)) in self.rooms.iter().zip(&target.shards).enumerate() {
            let MaxmemoryOverride { from, to } = room.limit;
            if to != shard.head.number("maxmemory") {
                control.permit()?;
                control.log(&format!(
                    "{}: maxmemory is {to} instead of {from} until the restore ends",
                    shard.head.address
                ));
                let mut connection = target.connect(master)?;
                connection.call(&["CONFIG", "SET", "maxmemory", &to.to_string()])?;
                // Shrink the replication backlog now to free memory, because the continuous
                // backup's recorder would do so too late. The recorder enlarges it again if there
                // is room afterwards.
                let least = backlog::least_size(&shard.head);
                if least != shard.head.number("repl_backlog_size") {
                    backlog::resize(&mut connection, least)?;
                }
            }
        }
        Ok(())
    }

    fn raised_rooms(&self) -> impl Iterator<Item = (usize, &MasterCapacity)> {
        let rooms = self.rooms.iter().enumerate();
        rooms.filter(|(_, room)| room.limit.to > room.limit.from)
    }

    /// Checks that the written keys fit under the original limits, unless the source held them under the same or a lower limit.
    pub(crate) fn confirm(&self, control: &TaskHandle, target: &RestoreTarget) -> Result<()> {
        for (master, room) in self.raised_rooms().filter(|(_, room)| !room.is_proven) {
            let (mut connection, from) = (target.connect(master)?, room.limit.from);
            let info = wait_for_memory(control, &mut connection, from - SLACK.min(from))?;
            if info.text("maxmemory_policy") != Some("noeviction") && counted_memory(&info) > from {
                let why = format!(
                    "not enough memory: the keys take {} MiB, but maxmemory is {} MiB",
                    counted_memory(&info).div_ceil(1 << 20),
                    from >> 20
                );
                return Err(Problem::new(
                    &target.shards[master].head.address,
                    why,
                    MORE_MEMORY,
                ));
            }
        }
        Ok(())
    }

    /// Resets the limits of all masters, even if one fails. Returns the number of keys that they evict as a result.
    pub(crate) fn reset(&self, control: &TaskHandle, target: &RestoreTarget) -> Result<u64> {
        let reset = |(master, room): (usize, &MasterCapacity)| {
            room.limit
                .reset(control, target.servers, &target.shards[master].head.address)
        };
        let results: Vec<_> = self.raised_rooms().map(reset).collect();
        results.into_iter().sum()
    }
}

/// Resets these limits wherever they still apply. A master may have become a replica since.
pub(super) fn reset_all(
    control: &TaskHandle,
    servers: &ServerEndpoints,
    raised: &[MaxmemoryOverride],
) -> Result<()> {
    if raised.is_empty() {
        return Ok(());
    }
    let found = servers.survey(None).0;
    let results = found.iter().filter_map(|server| {
        let raise = raised
            .iter()
            .find(|it| it.to == server.number("maxmemory"))?;
        Some(raise.reset(control, servers, &server.address).map(drop))
    });
    results.collect::<Vec<_>>().into_iter().collect()
}

/// The memory that counts towards `maxmemory`.
fn counted_memory(info: &InfoFields) -> u64 {
    let number = |name| info.value::<u64>(name).unwrap_or(0);
    number("used_memory").saturating_sub(number("mem_not_counted_for_evict"))
}

/// Waits briefly for the used memory to fall to `limit`, and returns the server's `INFO`. A cancelled restore does not wait.
fn wait_for_memory(
    control: &TaskHandle,
    connection: &mut Connection,
    limit: u64,
) -> Result<InfoFields> {
    let _ = threads::poll(control, Instant::now() + SETTLING, &mut || {
        Ok(counted_memory(&connection.info()?) <= limit)
    });
    connection.info()
}

impl MaxmemoryOverride {
    /// Returns the number of keys that the server evicts to get below its original limit.
    fn reset(self, control: &TaskHandle, servers: &ServerEndpoints, address: &str) -> Result<u64> {
        let Self { from, to } = self;
        let reset = Connection::open(&servers.client, address).and_then(|mut connection| {
            let before = wait_for_memory(control, &mut connection, from - SLACK.min(from))?;
            if before.value("maxmemory") != Some(to) {
                return Ok(0);
            }
            connection.call(&["CONFIG", "SET", "maxmemory", &from.to_string()])?;
            control.log(&format!("{address}: maxmemory is {from} again"));
            if before.text("maxmemory_policy") == Some("noeviction") {
                if counted_memory(&before) + SLACK > from {
                    control.log(&format!(
                        "WARNING: {address} is full, and may reject writes"
                    ));
                }
                return Ok(0);
            }
            let total = |info: &InfoFields| info.value::<u64>("evicted_keys").unwrap_or(0);
            let evicted = total(&wait_for_memory(control, &mut connection, from)?)
                .saturating_sub(total(&before));
            if evicted > 0 {
                control.log(&format!(
                    "WARNING: {address} is full, and has evicted {evicted} keys by its policy"
                ));
            }
            Ok(evicted)
        });
        reset.inspect_err(|problem| {
            control.log(&format!(
                "WARNING: {address}: maxmemory may still be {to} instead of {from}: {}; the next restore or restart resets it",
                problem.why
            ));
        })
    }
}
