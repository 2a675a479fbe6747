//! Moves slots with their keys from one master to another, key by key, as every version can.
//!
//! Slots are opened, emptied and closed many at a time. What a server writes to its disk for each change of a slot, what it tells all
//! others of it, and the way there and back for each command, are what moving costs most; all three are had once for many slots. How
//! many slots are open follows from how many keys they have, because clients are sent back and forth for those.

use std::collections::{BTreeMap, VecDeque};
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};
use std::time::{Duration, Instant};

use futures::future::{join_all, try_join_all};
use futures::stream::{FuturesOrdered, StreamExt};
use redis::{Pipeline, Value};
use secrecy::ExposeSecret;
use snafu::Snafu;
use tokio::sync::Mutex;

use crate::batches::{Batches, Key};
pub use crate::cluster::counts;
use crate::cluster::{names, nodes, set};
use crate::connection::{Answer, CallError, Client, Connection, Credentials, Refusal, add};
use crate::copies;
use crate::information::Information;
use crate::nodes::NodeId;
use crate::slots::{Slot, Slots};

/// The slots that are opened together at first and at least, and at most. Since Valkey 8.0 a server has its replicas confirm each change.
const FIRST_SLOTS: usize = 64;
const MOST_SLOTS: usize = 256;
/// How many keys slots that are opened together have at first.
const FIRST_OPEN_KEYS: u64 = 2_000;
/// How long it shall take until slots that are opened together are closed.
const OPEN: Duration = Duration::from_millis(100);
/// How many keys a source is asked to name at a time, while it answers nobody else.
const KEYS_AT_ONCE: u64 = 1_000;
/// How many commands that send keys a source is given at a time, so that it has the next one when it is done with the last.
const UNDER_WAY: usize = 2;
/// How long a source waits for a target that stands still before it gives up what it sends, in milliseconds. It answers nobody meanwhile.
/// Yet what is given up can arrive all the same when the target goes on, and would then bring back what clients have deleted since, or
/// replace what they have written. So it is as long as it can be: less than after which other masters take the source for lost, which is
/// 15 s unless set.
const GIVE_UP: u64 = 10_000;
/// How long a source may take to hear from the target that slots are the target's, and how often it is asked meanwhile.
const HEARING: Duration = Duration::from_secs(10);
const HEARING_PAUSE: Duration = Duration::from_millis(1);
/// How many names of keys an error tells.
const NAMES_TOLD: usize = 5;

/// A master that takes part.
#[derive(Clone, Debug, Eq, PartialEq)]
pub struct Party {
    /// Its id.
    pub id: NodeId,
    /// Where this program reaches it, `host:port`.
    pub address: String,
    /// Where the other one reaches it: an address, and the port for clients.
    pub host: String,
    /// The port.
    pub port: u16,
}

/// Slots that shall move.
#[derive(Clone, Debug, Eq, PartialEq)]
pub struct Task {
    /// The master that has them.
    pub from: Party,
    /// The master that gets them.
    pub to: Party,
    /// Those that shall move.
    pub slots: Slots,
    /// Those of them that are on their way already. They are finished first.
    pub under_way: Slots,
    /// Those that the target takes for being on their way to it, from whomever.
    pub expected: Slots,
    /// The other masters, which are told who has them.
    pub others: Vec<String>,
}

/// How far a task has come.
#[derive(Clone, Debug, Default, Eq, PartialEq)]
pub struct Moved {
    /// The slots that have moved.
    pub slots: Slots,
    /// The keys that have moved, also those of slots that have not.
    pub keys: u64,
    /// What these took of their sources' memory.
    pub bytes: u64,
}

impl Moved {
    /// Adds what has moved besides.
    pub fn add(&mut self, more: &Self) {
        self.slots = self.slots.or(&more.slots);
        self.keys += more.keys;
        self.bytes += more.bytes;
    }
}

/// What can be read while slots move, and after they were given up.
#[derive(Debug, Default)]
pub struct Tally {
    /// Whether keys or slots have arrived.
    pub has_moved: AtomicBool,
    /// How many keys there were on both servers, not the same, so that the target's copies were kept under other names.
    pub kept: AtomicU64,
}

/// Why a task ended before its time.
#[derive(Debug, Snafu)]
pub enum MoveError {
    /// A server was not reached, or said no.
    #[snafu(context(false), display("{source}"))]
    Call {
        /// What happened.
        source: CallError,
    },
    /// Both have a key, not the same, and the target's copy cannot be kept under another name in its slot. It was not replaced.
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
        /// How many keys.
        number: usize,
        /// The first of them.
        names: Vec<String>,
    },
    /// The target has taken slots, and the source, which must not be told, has not heard of it. It sends clients on for them meanwhile.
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
        /// The slots.
        slots: String,
    },
}

/// Moves as many slots of some tasks as the time allows, and leaves none of them half moved unless something fails or it is given up.
/// Tasks of one source, which stand beside each other, follow one another; sources work side by side, and take turns at a
/// target: each of them answers none of its clients while it waits for the target, and would also wait for what the others have sent.
///
/// # Errors
/// When a server is not reached or says no. What has been moved until then is what a look at the servers finds.
pub async fn carry(
    client: &Client,
    tasks: &[Task],
    time: Duration,
    tally: &Tally,
) -> Result<Moved, MoveError> {
    let end = Instant::now() + time;
    // This lock is fair, so that no source keeps another one from finishing what is under way.
    let targets = tasks.iter().map(|task| (&task.to.id, Mutex::new(())));
    let turns: BTreeMap<&NodeId, Mutex<()>> = targets.collect();
    let of_sources = tasks.chunk_by(|one, other| one.from == other.from);
    let carried = of_sources.map(async |tasks| {
        let mut moved = Moved::default();
        for task in tasks {
            if let Some(turn) = turns.get(&task.to.id)
                && Instant::now() < end
            {
                moved.add(&carry_one(client, task, turn, end, tally).await?);
            }
        }
        Ok::<_, MoveError>(moved)
    });
    let mut all = Moved::default();
    for moved in try_join_all(carried).await? {
        all.add(&moved);
    }
    Ok(all)
}

async fn carry_one(
    client: &Client,
    task: &Task,
    turn: &Mutex<()>,
    end: Instant,
    tally: &Tally,
) -> Result<Moved, MoveError> {
    let mut carrier = Carrier::new(client, task, tally).await?;
    let new = task.slots.without(&task.under_way);
    // Also of what is under way the source may have older copies: one that was killed comes back with what its disk had.
    let kept = filled(&mut carrier.to, &task.slots).await?;
    // What is under way is finished first.
    let mut left = VecDeque::new();
    for slots in [&task.under_way, &new] {
        left.extend(counts(&mut carrier.from, slots).await?);
    }
    let mut moved = Moved::default();
    while !left.is_empty() {
        let _turn = turn.lock().await;
        if Instant::now() >= end {
            break;
        }
        let open = first_of(&mut left, carrier.slots, carrier.open_keys);
        let kept = open.and(&kept);
        carrier.compare(&kept.without(&task.under_way)).await?;
        moved.add(&carrier.carry(&open, &kept.and(&task.under_way)).await?);
        tally.has_moved.store(true, Ordering::Relaxed);
    }
    let told = task.others.iter();
    join_all(told.map(|other| tell(client, other, &task.to.id, &moved.slots))).await;
    Ok(moved)
}

/// Whether a server has to hear from the new master of slots that they are this one's, and must not be told so before.
async fn has_to_hear(server: &mut Connection) -> Result<bool, CallError> {
    let program = Information::of(&server.text(&["INFO", "server"]).await?);
    let version = program.text("redis_version");
    Ok(keeps_marks(
        version.ok_or_else(|| server.malformed("a server version"))?,
    ))
}

/// Whether a version keeps its mark on a slot whose master has not claimed it, when the slot becomes its own.
///
/// A server that is told of a new master, and then reads a message which that one sent before, marks the slots as unclaimed. When they come
/// to it, however much later, a message of their source that is still on its way takes them back, and it deletes their keys. Source:
/// `owner_not_claiming_slot` in `cluster.c`, since 7.0.13; `clusterDelSlot` clears it since 7.2.2.
fn keeps_marks(version: &str) -> bool {
    let numbers: Vec<u32> = version
        .split('.')
        .map_while(|part| part.parse().ok())
        .collect();
    matches!(numbers[..], [7, 0, (13..)] | [7, 2, 0 | 1])
}

/// Tells another master who has slots now, unless it has heard it or has to. The target has told everybody since version 6.2; whom neither reaches
/// hears of it as of everything else.
async fn tell(client: &Client, address: &str, to: &NodeId, slots: &Slots) -> Result<(), CallError> {
    let mut other = client.connect(address).await?;
    if has_to_hear(&mut other).await? {
        return Ok(());
    }
    let nodes = nodes(&mut other).await?;
    let known = nodes.others.get(to).map(|node| node.slots.clone());
    let unheard = slots.without(&known.unwrap_or_default());
    other.send(&set(&unheard, &["NODE", to.as_str()])).await?;
    Ok(())
}

/// The connections of a task, and what has been learned of its keys.
struct Carrier<'a> {
    task: &'a Task,
    credentials: Option<&'a Credentials>,
    tally: &'a Tally,
    from: Connection,
    to: Connection,
    /// Whether the source has to hear from the target that slots are this one's.
    has_to_hear: bool,
    batches: Batches,
    /// How many slots are opened together, and how many keys they have at most, unless one has more.
    slots: usize,
    open_keys: u64,
}

impl<'a> Carrier<'a> {
    async fn new(client: &'a Client, task: &'a Task, tally: &'a Tally) -> Result<Self, CallError> {
        let mut from = client.connect(&task.from.address).await?;
        Ok(Self {
            task,
            credentials: client.credentials.as_ref(),
            tally,
            has_to_hear: has_to_hear(&mut from).await?,
            from,
            to: client.connect(&task.to.address).await?,
            batches: Batches::default(),
            slots: FIRST_SLOTS,
            open_keys: FIRST_OPEN_KEYS,
        })
    }

    /// Compares all that the target has of slots before they are opened, which they are not if a copy cannot be kept. What only the target
    /// has is served there as soon as its slot is open.
    async fn compare(&mut self, kept: &Slots) -> Result<(), MoveError> {
        if kept.is_empty() {
            return Ok(());
        }
        // The target would else send the question away. Nobody is sent to it for this. Slots that it expects already it goes on to expect
        // from whom it does: should this end here, that tells that they were not compared.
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

    /// Keeps what the target has of keys of which the source has another copy, under other names, before it is sent anything that replaces
    /// it: clients are served by the source.
    async fn keep_differing(&mut self, names: Vec<Vec<u8>>) -> Result<(), MoveError> {
        let differing = copies::differing(&mut self.from, &mut self.to, names).await?;
        let number = differing.len();
        let left = copies::keep(&mut self.to, differing).await?;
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

    /// Moves some slots, all of them open at the same time. Keys of those that are half moved are compared as they leave: to compare all
    /// that have arrived, at each go, would leave no time to move a large slot.
    async fn carry(&mut self, slots: &Slots, half_moved: &Slots) -> Result<Moved, MoveError> {
        let (from, to) = (self.task.from.id.as_str(), self.task.to.id.as_str());
        let begun = Instant::now();
        // The target first: it would else be sent clients that it does not answer yet.
        self.to.send_all(&set(slots, &["IMPORTING", from])).await?;
        self.from.send_all(&set(slots, &["MIGRATING", to])).await?;
        let (mut keys, mut bytes) = (0, 0);
        let mut still = slots.clone();
        while !still.is_empty() {
            let mut left = VecDeque::from(counts(&mut self.from, &still).await?);
            left.retain(|(_, keys)| *keys > 0);
            still = left.iter().map(|(slot, _)| *slot).collect();
            while !left.is_empty() {
                let next = first_of(&mut left, MOST_SLOTS, KEYS_AT_ONCE);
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
        // The target first: should it fail before another one is told, the source still has the slots.
        self.to.send_all(&closed(slots, to)).await?;
        // Fewer slots would not be heard of sooner.
        let took = begun.elapsed();
        if self.has_to_hear {
            self.heard(slots).await?;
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
            // Few keys say nothing of many.
            if keys > self.open_keys / 2 {
                self.open_keys *= 2;
            }
        }
        let slots = slots.clone();
        Ok(Moved { slots, keys, bytes })
    }

    /// Waits until the source has heard that slots are not its own any more.
    async fn heard(&mut self, slots: &Slots) -> Result<(), MoveError> {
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

    /// Keys that the source has of each slot, with their sizes.
    async fn keys(&self, slots: &Slots) -> Result<Vec<Vec<Key>>, CallError> {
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
            // Who asks for a key that has gone since is sent on; and slots move without sizes where the command is taken away.
            let bytes = match sizes.next() {
                Some(Ok(Value::Int(bytes))) => u64::try_from(bytes).unwrap_or_default(),
                _ => 0,
            };
            Key { name, bytes }
        };
        let of_slots = names.into_iter();
        Ok(of_slots
            .map(|names| names.into_iter().map(&mut key).collect())
            .collect())
    }

    /// Sends keys of some slots, those of one at a time, and so many that the source is not busy for long.
    async fn send(&mut self, keys: &[Vec<Key>]) -> Result<(), CallError> {
        // Keys may have expired since they were counted.
        let left = keys.iter().filter(|keys| !keys.is_empty());
        let mut left: VecDeque<&[Key]> = left.map(Vec::as_slice).collect();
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
                    // So that it has the whole time.
                    self.batches.single_out();
                    left.push_front(some);
                    // This program waits until the target answers again, instead of the source with all its clients.
                    self.to.text(&["PING"]).await?;
                    continue;
                }
                Err(error) => return Err(self.of_target(error)),
            }
            self.tally.has_moved.store(true, Ordering::Relaxed);
            // It began with these when it was done with the ones before.
            self.batches.learn(some, begun.max(last).elapsed());
            last = Instant::now();
        }
    }

    /// Tells for whom keys were that were not sent: what is wrong may be wrong there, and the source does not say where that is.
    fn of_target(&self, error: CallError) -> CallError {
        let CallError::Refused { refusal, .. } = error else {
            return error;
        };
        let said = refusal.text.trim_end_matches('.');
        let text = format!("{said}; the migration target was {}", self.task.to.address);
        let code = refusal.code;
        self.from.refused(Refusal { code, text })
    }
}

/// The command that sends keys. Those that the target has are replaced: they have come from here before.
fn migrate(
    Party { host, port, .. }: &Party,
    credentials: Option<&Credentials>,
    keys: &[Key],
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

/// Takes the first of some counted slots: at least one, and else no more slots and keys than told.
fn first_of(left: &mut VecDeque<(Slot, u64)>, most_slots: usize, most_keys: u64) -> Slots {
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

/// Whether a source is against that its slots are the target's. Who has heard from the target that its last one is gone is a replica of it
/// already, and takes no such word.
fn is_refused(refusal: &Refusal) -> bool {
    !refusal.text.contains("use SETSLOT only with masters")
}

/// What makes slots that are on their way to a server its own.
///
/// Since version 6.2 it tells every other server at once of each slot that it closes while that is on its way, upon which each of them
/// goes through all slots and writes them to its disk. So only two are closed like that: the first, by which the server gets an epoch
/// above that of the source, so that nobody who tells of the source's former slots is believed; and the last, by which the others hear of
/// all. Source: `clusterCommand` in `cluster.c`.
fn closed(slots: &Slots, to: &str) -> Pipeline {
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

/// Those of some slots of which a server has keys.
async fn filled(server: &mut Connection, slots: &Slots) -> Result<Slots, CallError> {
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
            assert!(keeps_marks(version), "{version}");
        }
        // Valkey says 7.2.4.
        for version in ["5.0.6", "6.2.14", "7.0.12", "7.2.2", "7.2.4", "8.0.2"] {
            assert!(!keeps_marks(version), "{version}");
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
            let commands = closed(&slots.parse().unwrap(), "target");
            let sent = String::from_utf8(commands.get_packed_pipeline()).unwrap();
            // What begins so is the number of words, or the length of one.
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
