//! Migrates slots between masters key by key with `MIGRATE`, which every version supports.
//!
//! Slots are opened (marked as migrating and importing), emptied and closed (assigned to the
//! target) in groups. The main costs of a migration are the disk write and the broadcast for each
//! slot change, and the round trip for each command; a group pays each of them once. The size of a
//! group depends on its number of keys, because clients are redirected while a slot is open.

use std::collections::{BTreeMap, VecDeque};
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};
use std::time::{Duration, Instant};

use futures::future::{join_all, try_join_all};
use futures::stream::{FuturesOrdered, StreamExt};
use redis::{Pipeline, Value};
use secrecy::ExposeSecret;
use snafu::Snafu;
use tokio::sync::Mutex;

use crate::batches::{BatchLimit, KeyToMigrate};
pub(crate) use crate::cluster::counts;
use crate::cluster::{names, nodes, set};
use crate::connection::{Answer, CallError, Client, Connection, Credentials, ErrorReply, add};
use crate::copies;
use crate::information::InfoFields;
use crate::nodes::NodeId;
use crate::slots::{Slot, Slots};

/// The bounds on the number of slots that are migrated together as one group. The first group uses
/// the lower bound. Since Valkey 8.0, a server waits for its replicas to acknowledge each slot
/// change.
const FIRST_SLOTS: usize = 64;
const MOST_SLOTS: usize = 256;
/// The initial limit on the total number of keys in the slots that are migrating at the same time.
const FIRST_OPEN_KEYS: u64 = 2_000;
/// The target duration for migrating one group of slots. Clients of those slots are redirected
/// during that time.
const OPEN: Duration = Duration::from_millis(100);
/// The number of key names to list at a time. The source blocks while it lists them.
const KEYS_AT_ONCE: u64 = 1_000;
/// The number of `MIGRATE` commands in flight, so that the source never waits for the next one.
const UNDER_WAY: usize = 2;
/// The timeout of `MIGRATE`, in milliseconds. The source blocks all clients while it waits for a
/// stalled target. However, a batch that timed out can still be applied when the target resumes,
/// and would then restore deleted keys or overwrite newer writes. The timeout is therefore as long
/// as possible while staying below the node timeout (15 s by default), after which the other
/// masters consider the source failed.
const GIVE_UP: u64 = 10_000;
/// How long to wait for the source to learn through gossip that the target owns the slots, and the
/// interval for polling it.
const HEARING: Duration = Duration::from_secs(10);
const HEARING_PAUSE: Duration = Duration::from_millis(1);
/// The maximum number of key names in an error message.
const NAMES_TOLD: usize = 5;

/// The source or the target master of a slot migration.
#[derive(Clone, Debug, Eq, PartialEq)]
pub struct MigrationPeer {
    /// The cluster node ID.
    pub id: NodeId,
    /// The address at which this process connects to the master, as `host:port`.
    pub address: String,
    /// The host at which the other master connects to this one for `MIGRATE`.
    pub host: String,
    /// The client port on `host`.
    pub port: u16,
}

/// A set of slots to migrate from one master to another.
#[derive(Clone, Debug, Eq, PartialEq)]
pub struct SlotMigrationTask {
    /// The source master.
    pub from: MigrationPeer,
    /// The target master.
    pub to: MigrationPeer,
    /// The slots to migrate.
    pub slots: Slots,
    /// The subset of `slots` that is already migrating. These are finished first.
    pub under_way: Slots,
    /// The slots that the target is already importing, from any source.
    pub expected: Slots,
    /// The addresses of the other masters, which are notified of the new owner.
    pub others: Vec<String>,
}

/// The progress of a slot migration.
#[derive(Clone, Debug, Default, Eq, PartialEq)]
pub struct MigrationProgress {
    /// The slots that the target now owns.
    pub slots: Slots,
    /// The number of migrated keys, including those of unfinished slots.
    pub keys: u64,
    /// The memory that those keys used on their sources, in bytes.
    pub bytes: u64,
}

impl MigrationProgress {
    /// Adds the progress in `more` to this total.
    pub fn add(&mut self, more: &Self) {
        self.slots = self.slots.or(&more.slots);
        self.keys += more.keys;
        self.bytes += more.bytes;
    }
}

/// Progress that the caller can read during a migration, and after it failed or was canceled.
#[derive(Debug, Default)]
pub struct LiveProgress {
    /// Whether any key or slot has reached its target.
    pub has_moved: AtomicBool,
    /// The number of keys that differed between source and target, and whose copy on the target was
    /// preserved under another name.
    pub kept: AtomicU64,
}

/// Why a slot migration stopped early.
#[derive(Debug, Snafu)]
pub enum MoveError {
    /// A server was unreachable or rejected a command.
    #[snafu(context(false), display("{source}"))]
    Call {
        /// The failed call.
        source: CallError,
    },
    /// Keys differ between source and target, and the target's copies cannot be preserved under
    /// other names in the same slots. They were not overwritten.
    #[snafu(display(
        "{number} keys exist on both {from} and {to} with different values or TTLs, and cannot be renamed within \
         their slots to keep both copies, for example {}",
        names.join(", ")
    ))]
    Differing {
        /// The source's address.
        from: String,
        /// The target's address.
        to: String,
        /// The number of such keys.
        number: usize,
        /// The names of the first few.
        names: Vec<String>,
    },
    /// The target owns the slots, but the source has not learned this through gossip, and its
    /// version makes `CLUSTER SETSLOT` unsafe. It keeps redirecting clients to the target.
    #[snafu(display(
        "{from} did not learn within {} s that {to} now owns slots {slots}; check that they can reach each other's \
         cluster bus port",
        HEARING.as_secs()
    ))]
    Unheard {
        /// The source's address.
        from: String,
        /// The target's address.
        to: String,
        /// The affected slots, as ranges.
        slots: String,
    },
}

/// Migrates as many slots of `tasks` as `time` allows. No slot is left half migrated, unless a call
/// fails or the future is dropped.
///
/// Tasks with the same source must be adjacent, and run in sequence. Different sources run
/// concurrently but take turns at a target: a source blocks its clients while it waits for the
/// target, and would otherwise also wait for the batches of the other sources.
///
/// # Errors
/// When a server is unreachable or rejects a command. Query the servers to find out what was
/// migrated before the error.
pub async fn carry(
    client: &Client,
    tasks: &[SlotMigrationTask],
    time: Duration,
    tally: &LiveProgress,
) -> Result<MigrationProgress, MoveError> {
    let end = Instant::now() + time;
    // Create one mutex per target master, so that sources take turns. The mutex is fair, so no
    // source can starve another source that has half-migrated slots to finish.
    let targets = tasks.iter().map(|task| (&task.to.id, Mutex::new(())));
    let turns: BTreeMap<&NodeId, Mutex<()>> = targets.collect();
    let of_sources = tasks.chunk_by(|one, other| one.from == other.from);
    let carried = of_sources.map(async |tasks| {
        let mut moved = MigrationProgress::default();
        for task in tasks {
            if let Some(turn) = turns.get(&task.to.id)
                && Instant::now() < end
            {
                moved.add(&migrate_task(client, task, turn, end, tally).await?);
            }
        }
        Ok::<_, MoveError>(moved)
    });
    let mut all = MigrationProgress::default();
    for moved in try_join_all(carried).await? {
        all.add(&moved);
    }
    Ok(all)
}

async fn migrate_task(
    client: &Client,
    task: &SlotMigrationTask,
    turn: &Mutex<()>,
    end: Instant,
    tally: &LiveProgress,
) -> Result<MigrationProgress, MoveError> {
    let mut migrator = SlotMigrator::new(client, task, tally).await?;
    let new = task.slots.without(&task.under_way);
    // Find the slots in which the target already has keys, because those keys may conflict with the
    // source's. Include slots that are already migrating: a source that was killed restarts from
    // its disk, and may then have older copies of keys that it had already sent.
    let kept = slots_with_keys(&mut migrator.to, &task.slots).await?;
    // Finish half-migrated slots first.
    let mut left = VecDeque::new();
    for slots in [&task.under_way, &new] {
        left.extend(counts(&mut migrator.from, slots).await?);
    }
    let mut moved = MigrationProgress::default();
    while !left.is_empty() {
        let _turn = turn.lock().await;
        if Instant::now() >= end {
            break;
        }
        let open = take_group(&mut left, migrator.slots, migrator.open_keys);
        let kept = open.and(&kept);
        migrator.compare(&kept.without(&task.under_way)).await?;
        moved.add(
            &migrator
                .migrate_group(&open, &kept.and(&task.under_way))
                .await?,
        );
        tally.has_moved.store(true, Ordering::Relaxed);
    }
    let told = task.others.iter();
    join_all(told.map(|other| announce_owner(client, other, &task.to.id, &moved.slots))).await;
    Ok(moved)
}

/// Whether the server must learn a slot's new owner through gossip from that owner, because an
/// earlier `CLUSTER SETSLOT` is unsafe on its version.
async fn needs_gossip(server: &mut Connection) -> Result<bool, CallError> {
    let program = InfoFields::of(&server.text(&["INFO", "server"]).await?);
    let version = program.text("redis_version");
    Ok(has_unclaimed_slot_bug(
        version.ok_or_else(|| server.malformed("a server version"))?,
    ))
}

/// Whether a version has the Redis bug that leaves a slot marked as unclaimed after the server
/// itself becomes its owner.
///
/// A server marks slots as unclaimed if it gets `CLUSTER SETSLOT NODE` and then reads an older
/// gossip message from the new owner. If those slots are migrated to it at any later time, an
/// in-flight message from their source takes them back, and the server deletes their keys. Source:
/// `owner_not_claiming_slot` in `cluster.c`, since 7.0.13; `clusterDelSlot` clears it since 7.2.2.
fn has_unclaimed_slot_bug(version: &str) -> bool {
    let numbers: Vec<u32> = version
        .split('.')
        .map_while(|part| part.parse().ok())
        .collect();
    matches!(numbers[..], [7, 0, (13..)] | [7, 2, 0 | 1])
}

/// Notifies another master of the slots' new owner, unless it knows already or must learn it
/// through gossip. Since version 6.2 the target also broadcasts the change. A master that misses
/// both learns it through regular gossip.
async fn announce_owner(
    client: &Client,
    address: &str,
    to: &NodeId,
    slots: &Slots,
) -> Result<(), CallError> {
    let mut other = client.connect(address).await?;
    if needs_gossip(&mut other).await? {
        return Ok(());
    }
    let nodes = nodes(&mut other).await?;
    let known = nodes.others.get(to).map(|node| node.slots.clone());
    let unheard = slots.without(&known.unwrap_or_default());
    other.send(&set(&unheard, &["NODE", to.as_str()])).await?;
    Ok(())
}

/// Migrates a set of slots from one master to another. It holds the connections to both, and size
/// limits that adapt to how fast the keys move.
struct SlotMigrator<'a> {
    task: &'a SlotMigrationTask,
    credentials: Option<&'a Credentials>,
    tally: &'a LiveProgress,
    from: Connection,
    to: Connection,
    /// Whether the source must learn the new owner through gossip. See `has_unclaimed_slot_bug`.
    has_to_hear: bool,
    batches: BatchLimit,
    /// The limits on the slots and on the keys in a group. A single slot may exceed the key limit.
    slots: usize,
    open_keys: u64,
}

impl<'a> SlotMigrator<'a> {
    async fn new(
        client: &'a Client,
        task: &'a SlotMigrationTask,
        tally: &'a LiveProgress,
    ) -> Result<Self, CallError> {
        let mut from = client.connect(&task.from.address).await?;
        Ok(Self {
            task,
            credentials: client.credentials.as_ref(),
            tally,
            has_to_hear: needs_gossip(&mut from).await?,
            from,
            to: client.connect(&task.to.address).await?,
            batches: BatchLimit::default(),
            slots: FIRST_SLOTS,
            open_keys: FIRST_OPEN_KEYS,
        })
    }

    /// Compares the keys that the target already has in the slots `kept` with the source's, before
    /// those slots start migrating. Fails if a differing copy cannot be preserved, so that the
    /// migration of those slots does not start. Keys that exist only on the target become visible
    /// to clients as soon as their slot is migrating.
    async fn compare(&mut self, kept: &Slots) -> Result<(), MoveError> {
        if kept.is_empty() {
            return Ok(());
        }
        // Mark the slots as importing, because the target otherwise redirects queries for their
        // keys. This alone sends no clients to the target. Do not mark slots again that the target
        // is already importing. Their recorded source node must stay unchanged, because it tells
        // the next run, if this run is interrupted, that their keys have not been compared.
        let unexpected = kept.without(&self.task.expected);
        let importing = set(&unexpected, &["IMPORTING", self.task.from.id.as_str()]);
        self.to.send_all(&importing).await?;
        let counted = counts(&mut self.to, kept).await?;
        let arrived = names(&self.to, counted).await?.concat();
        let saved = self.keep_differing(arrived).await;
        if matches!(saved, Err(MoveError::Differing { .. })) {
            self.to.send_all(&set(&unexpected, &["STABLE"])).await?;
        }
        saved
    }

    /// Preserves the target's differing copies under other names before `MIGRATE` overwrites them.
    /// The source's copy wins, because it is the one that clients are served.
    async fn keep_differing(&mut self, names: Vec<Vec<u8>>) -> Result<(), MoveError> {
        let differing = copies::differing(&mut self.from, &mut self.to, names).await?;
        let number = differing.len();
        let left = copies::preserve(&mut self.to, differing).await?;
        let saved = u64::try_from(number - left.len()).unwrap_or(u64::MAX);
        self.tally.kept.fetch_add(saved, Ordering::Relaxed);
        if left.is_empty() {
            return Ok(());
        }
        let names = left.iter().take(NAMES_TOLD);
        DifferingSnafu {
            from: self.from.address(),
            to: self.to.address(),
            number: left.len(),
            names: names
                .map(|name| format!("`{}`", name.escape_ascii()))
                .collect::<Vec<_>>(),
        }
        .fail()
    }

    /// Migrates one group of slots, which are all marked as migrating at the same time. Keys in
    /// `half_moved` slots are compared just before they are sent: comparing every key on the target
    /// in each attempt would leave no time to migrate a large slot.
    async fn migrate_group(
        &mut self,
        slots: &Slots,
        half_moved: &Slots,
    ) -> Result<MigrationProgress, MoveError> {
        let (from, to) = (self.task.from.id.as_str(), self.task.to.id.as_str());
        let begun = Instant::now();
        // Mark the slots as importing on the target first, or it would reject the clients that the
        // source redirects to it.
        self.to.send_all(&set(slots, &["IMPORTING", from])).await?;
        self.from.send_all(&set(slots, &["MIGRATING", to])).await?;
        let (mut keys, mut bytes) = (0, 0);
        let mut still = slots.clone();
        while !still.is_empty() {
            let mut left = VecDeque::from(counts(&mut self.from, &still).await?);
            left.retain(|(_, keys)| *keys > 0);
            still = left.iter().map(|(slot, _)| *slot).collect();
            while !left.is_empty() {
                let next = take_group(&mut left, MOST_SLOTS, KEYS_AT_ONCE);
                let found = self.keys(&next).await?;
                if !next.and(half_moved).is_empty() {
                    let names = found.iter().flatten().map(|key| key.name.clone());
                    self.keep_differing(names.collect()).await?;
                }
                self.send(&found).await?;
                for key in found.iter().flatten() {
                    keys += 1;
                    bytes += key.bytes;
                }
            }
        }
        // Assign the slots on the target first: if it fails before any other node is notified, the
        // source still owns the slots.
        self.to.send_all(&assign_commands(slots, to)).await?;
        // Measure the group's duration before waiting for gossip. The duration sets the size of the
        // next group, and a smaller group would not shorten that wait.
        let took = begun.elapsed();
        if self.has_to_hear {
            self.wait_for_gossip(slots).await?;
        }
        let told = self.from.send(&set(slots, &["NODE", to])).await?;
        if let Some(refusal) = told.into_iter().filter_map(Answer::err).find(is_refused) {
            return Err(self.from.refused(refusal).into());
        }
        if took > OPEN {
            self.slots = (self.slots / 2).max(FIRST_SLOTS);
            self.open_keys = (self.open_keys / 2).max(1);
        } else if took < OPEN / 2 {
            self.slots = (self.slots * 2).min(MOST_SLOTS);
            // Raise the key limit only if this group came near it. A fast group with few keys is no
            // evidence that more keys would be fast.
            if keys > self.open_keys / 2 {
                self.open_keys *= 2;
            }
        }
        let slots = slots.clone();
        Ok(MigrationProgress { slots, keys, bytes })
    }

    /// Waits until the source has learned through gossip that it no longer owns `slots`.
    async fn wait_for_gossip(&mut self, slots: &Slots) -> Result<(), MoveError> {
        let end = Instant::now() + HEARING;
        while Instant::now() < end {
            if nodes(&mut self.from)
                .await?
                .myself
                .slots
                .and(slots)
                .is_empty()
            {
                return Ok(());
            }
            tokio::time::sleep(HEARING_PAUSE).await;
        }
        UnheardSnafu {
            from: self.from.address(),
            to: self.to.address(),
            slots: slots.to_string(),
        }
        .fail()
    }

    /// Lists the source's next keys in each slot, with their sizes.
    async fn keys(&self, slots: &Slots) -> Result<Vec<Vec<KeyToMigrate>>, CallError> {
        let names = names(
            &self.from,
            slots.iter().map(|slot| (slot, KEYS_AT_ONCE)).collect(),
        )
        .await?;
        let mut commands = Pipeline::new();
        for name in names.iter().flatten() {
            commands.cmd("MEMORY").arg("USAGE").arg(name);
        }
        let mut sizes = self.from.send(&commands).await?.into_iter();
        let mut key = |name| {
            // A key that no longer exists yields a redirect, and `MEMORY` may be disabled. The
            // migration continues without a size in both cases.
            let bytes = match sizes.next() {
                Some(Ok(Value::Int(bytes))) => u64::try_from(bytes).unwrap_or_default(),
                _ => 0,
            };
            KeyToMigrate { name, bytes }
        };
        let of_slots = names.into_iter();
        Ok(of_slots
            .map(|names| names.into_iter().map(&mut key).collect())
            .collect())
    }

    /// Sends keys in batches that each belong to one slot and block the source only briefly.
    async fn send(&mut self, keys: &[Vec<KeyToMigrate>]) -> Result<(), CallError> {
        // Skip slots that have no keys left. Their keys may have expired since they were counted.
        let left = keys.iter().filter(|keys| !keys.is_empty());
        let mut left: VecDeque<&[KeyToMigrate]> = left.map(Vec::as_slice).collect();
        let mut under_way = FuturesOrdered::new();
        let mut last = Instant::now();
        loop {
            while under_way.len() < UNDER_WAY
                && let Some(keys) = left.front()
            {
                let (some, rest) = self.batches.split(keys);
                if self.batches.is_heavy(some) && !under_way.is_empty() {
                    break;
                }
                left.pop_front();
                if !rest.is_empty() {
                    left.push_front(rest);
                }
                let commands = migrate(&self.task.to, self.credentials, some);
                let (from, begun) = (&self.from, Instant::now());
                under_way.push_back(async move {
                    let answer = from.send_all(&commands).await;
                    (some, begun, answer)
                });
            }
            let Some((some, begun, answer)) = under_way.next().await else {
                return Ok(());
            };
            match answer {
                Ok(_) => {}
                Err(CallError::Refused { refusal, .. })
                    if refusal.code == "IOERR" && some.len() > 1 =>
                {
                    // Retry with a single key, which then has the whole timeout to itself.
                    self.batches.limit_to_one_key();
                    left.push_front(some);
                    // Wait in this process until the target responds again. Retrying `MIGRATE` at
                    // once would block the source and its clients during that wait.
                    self.to.text(&["PING"]).await?;
                    continue;
                }
                Err(error) => return Err(self.with_target_address(error)),
            }
            self.tally.has_moved.store(true, Ordering::Relaxed);
            // Batches are pipelined, so measure this one from the end of the previous one, which is
            // when the source started on it.
            self.batches.adjust(some, begun.max(last).elapsed());
            last = Instant::now();
        }
    }

    /// Adds the target's address to a `MIGRATE` error. The cause may be on the target, and the
    /// source's message does not name it.
    fn with_target_address(&self, error: CallError) -> CallError {
        let CallError::Refused { refusal, .. } = error else {
            return error;
        };
        let said = refusal.text.trim_end_matches('.');
        let text = format!("{said}; the migration target was {}", self.task.to.address);
        let code = refusal.code;
        self.from.refused(ErrorReply { code, text })
    }
}

/// Builds a `MIGRATE` command. `REPLACE` is safe because a key that already exists on the target
/// came from this source, or has been compared and preserved.
fn migrate(
    MigrationPeer { host, port, .. }: &MigrationPeer,
    credentials: Option<&Credentials>,
    keys: &[KeyToMigrate],
) -> Pipeline {
    let mut commands = Pipeline::new();
    let command = commands.cmd("MIGRATE");
    command
        .arg(host)
        .arg(*port)
        .arg("")
        .arg(0)
        .arg(GIVE_UP)
        .arg("REPLACE");
    if let Some(Credentials { user, password, .. }) = credentials {
        match user {
            Some(user) => command.arg("AUTH2").arg(user).arg(password.expose_secret()),
            None => command.arg("AUTH").arg(password.expose_secret()),
        };
    }
    command.arg("KEYS");
    for key in keys {
        command.arg(&key.name);
    }
    commands
}

/// Removes and returns the leading slots of `left` that fit both limits, but at least one.
fn take_group(left: &mut VecDeque<(Slot, u64)>, most_slots: usize, most_keys: u64) -> Slots {
    let mut first = Slots::default();
    let mut keys = 0;
    for _ in 0..most_slots {
        let fits = |(_, more): &mut (Slot, u64)| keys == 0 || keys + *more <= most_keys;
        let Some((slot, more)) = left.pop_front_if(fits) else {
            break;
        };
        first.insert(slot);
        keys += more;
    }
    first
}

/// Whether an error reply to `CLUSTER SETSLOT NODE` is a real failure. A source that has learned of
/// losing its last slot is already a replica of the target, and replicas reject the command.
fn is_refused(refusal: &ErrorReply) -> bool {
    !refusal.text.contains("use SETSLOT only with masters")
}

/// Builds the commands that make the target the owner of the slots that it imports.
///
/// Since version 6.2, a server broadcasts immediately each time that it closes an importing slot,
/// and every receiver then scans all slots and writes them to disk. Only two slots are therefore
/// closed while importing; the others are set to `STABLE` first. The first gives the target a
/// higher epoch than the source, so that stale claims for the source's former slots are ignored.
/// The last announces all of them. Source: `clusterCommand` in `cluster.c`.
fn assign_commands(slots: &Slots, to: &str) -> Pipeline {
    let mut commands = Pipeline::new();
    let last = usize::from(slots.len()).saturating_sub(1);
    for (place, slot) in slots.iter().enumerate() {
        let number = slot.to_string();
        if place != 0 && place != last {
            add(&mut commands, &["CLUSTER", "SETSLOT", &number, "STABLE"]);
        }
        add(&mut commands, &["CLUSTER", "SETSLOT", &number, "NODE", to]);
    }
    commands
}

/// The subset of `slots` in which the server has keys.
async fn slots_with_keys(server: &mut Connection, slots: &Slots) -> Result<Slots, CallError> {
    let counts = counts(server, slots).await?.into_iter();
    let filled = counts.filter(|(_, keys)| *keys > 0);
    Ok(filled.map(|(slot, _)| slot).collect())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn marks_are_kept_from_7_0_13_to_7_2_1() {
        for version in ["7.0.13", "7.0.15", "7.2.0", "7.2.1"] {
            assert!(has_unclaimed_slot_bug(version), "{version}");
        }
        // Valkey reports version 7.2.4.
        for version in ["5.0.6", "6.2.14", "7.0.12", "7.2.2", "7.2.4", "8.0.2"] {
            assert!(!has_unclaimed_slot_bug(version), "{version}");
        }
    }

    #[test]
    fn only_the_first_and_the_last_slot_are_told_to_everybody() {
        for (slots, expected) in [
            ("7", vec!["7 NODE"]),
            ("7-8", vec!["7 NODE", "8 NODE"]),
            (
                "7-9,12",
                vec![
                    "7 NODE", "8 STABLE", "8 NODE", "9 STABLE", "9 NODE", "12 NODE",
                ],
            ),
        ] {
            let commands = assign_commands(&slots.parse().unwrap(), "target");
            let sent = String::from_utf8(commands.get_packed_pipeline()).unwrap();
            // In RESP, these prefixes mark the length of an array or of a string.
            let words: Vec<&str> = sent
                .lines()
                .filter(|line| !line.starts_with(['*', '$']))
                .collect();
            let told: Vec<String> = words
                .split(|word| *word == "CLUSTER")
                .filter(|rest| !rest.is_empty())
                .map(|rest| rest[1..3].join(" "))
                .collect();
            assert_eq!(told, expected, "{slots}");
        }
    }
}
