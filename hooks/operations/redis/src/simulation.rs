//! A simulated release: servers of a cluster, or such that Sentinels watch. Those of a cluster hear of each other with a delay, as they do over their bus, and say no as real ones do.
//!
//! Each knows of the others what it was told last. A claim of slots is believed when its epoch is the higher one. What is
//! refused, and in which words, is as servers of 7.0 said it (`recordings` of the client).

#[cfg(test)]
mod guards;
#[cfg(test)]
mod imports;
#[cfg(test)]
mod platform;
#[cfg(test)]
mod recovery;
mod sentinels;
mod servers;
mod setup;
#[cfg(test)]
mod sites;
mod slots;
mod workloads;
mod world;

use std::collections::{BTreeMap, BTreeSet};

use midships_client_redis::{
    self as redis, Migration, NodeId, Password, Passwords, Role, Slot, SlotMigration, Slots,
};
use midships_engine::step::Moment;
use midships_model::redis::servers::Servers;
use midships_model::redis::version::Version;

use crate::desired::{Desired, Kind, Outside, Server, Shard, Shown, Watch};
use crate::requirements::Requirements;
use crate::steps::leaving::LEAST;

const SECOND: Moment = 1_000;
/// The step of simulated time: things happen at most this late.
const TICK: Moment = 500;
/// After this time nothing is under way any more.
const REST: Moment = 300 * SECOND;
/// How long two servers take to meet.
const MEETING: Moment = SECOND;
/// How long a replica takes to have what its master has.
const COPYING: Moment = 3 * SECOND;
/// How long a server holds back after the last slot was given out, before it says that the cluster is well.
const SETTLING: Moment = 2 * SECOND;
/// The port of every simulated server.
const PORT: u16 = 6379;
/// How long a server does not hear of one that it was told to forget.
const FORGETTING: Moment = 60 * SECOND;
/// How long a pod that was evicted takes until the next one serves.
const RESTARTING: Moment = 20 * SECOND;
/// How long a master that was lost is away.
const AWAY: Moment = 40 * SECOND;
/// How long Sentinels take to hear of a replica that is in step.
const HEARD: Moment = 10 * SECOND;
/// The priority with which Sentinels promote a replica that has begun.
const USUAL_PRIORITY: u32 = 100;
/// How long HAProxy takes to read a Secret that has changed.
const READING: Moment = 90 * SECOND;
/// How long a volume takes to grow.
const GROWING: Moment = 5 * SECOND;
/// How many slots move at a time.
const MOVED: usize = 1_500;
/// How long a master takes to give slots to another one by itself.
const MIGRATING: Moment = 3 * SECOND;
/// Every so many slots have keys, and how many each.
const FILLED: usize = 1_365;
const KEYS: u32 = 2;
/// How many bytes a key takes.
const BYTES_OF_A_KEY: usize = 1_000;

/// Keys of a slot by their numbers, with how often each was written.
type Keys = BTreeMap<u32, u64>;

/// What a server knows of another one.
#[derive(Clone, Debug, Eq, PartialEq)]
struct Known {
    /// Its address and its name, as it announces them.
    place: (String, String),
    role: Role,
    slots: Slots,
    epoch: u64,
    /// Until when the two are meeting.
    meeting: Option<Moment>,
}

/// Which passwords a server takes and shows: that of the Secret, and the one that stood there before.
#[derive(Clone, Copy, Debug)]
struct Taken {
    takes: bool,
    takes_before: bool,
    shows: bool,
}

impl Taken {
    /// Those of a server that was started after the Secret had changed.
    fn fresh(shown: Shown) -> Self {
        Self {
            takes: true,
            takes_before: shown == Shown::WithPrevious,
            shows: true,
        }
    }

    /// Those of one that has not heard of the change.
    const FORMER: Self = Self {
        takes: false,
        takes_before: true,
        shows: false,
    };

    /// What it answers to those who ask.
    fn told(self, shown: Shown) -> redis::Answer {
        let before = match shown {
            Shown::WithPrevious => Password::Previous,
            Shown::Alone | Shown::Nothing => Password::Other,
        };
        let taken = [(self.takes, Password::Current), (self.takes_before, before)];
        let taken = taken.into_iter().filter(|(is_taken, _)| *is_taken);
        redis::Answer::Passwords(Passwords {
            taken: taken.map(|(_, password)| password).collect(),
            shows: self.shows,
        })
    }

    /// It takes the passwords of the Secret, and only these if no others are wanted.
    fn take(&mut self, shown: Shown, only: bool) {
        self.takes = true;
        match shown {
            Shown::WithPrevious => self.takes_before = true,
            _ if only => self.takes_before = false,
            _ => {}
        }
    }
}

/// A simulated server.
#[derive(Clone, Debug)]
struct SimulatedServer {
    server: Server,
    id: NodeId,
    host: String,
    up_from: Moment,
    /// How many pods there were before its present one, and of which template that is.
    pods: u32,
    template: u32,
    /// What it has of the settings that it takes while it runs.
    settings: BTreeMap<String, String>,
    passwords: Taken,
    role: Role,
    slots: Slots,
    epoch: u64,
    number: usize,
    keys: BTreeMap<Slot, Keys>,
    migrations: BTreeMap<Slot, Migration>,
    /// Those that it expects of which it was told who has them after their former master.
    recognized: Slots,
    /// Those that it gives by itself, the newest first, with when they began. None where it cannot.
    given: Option<Vec<(SlotMigration, Moment)>>,
    known: BTreeMap<NodeId, Known>,
    /// Until when it does not hear of whom.
    forgotten: BTreeMap<NodeId, Moment>,
    /// From when it has what its master has.
    linked_from: Moment,
    /// Since when it has seen every slot in somebody's hands.
    covered_from: Option<Moment>,
}

/// A simulated Sentinel.
#[derive(Clone, Debug)]
struct SimulatedSentinel {
    server: Server,
    up_from: Moment,
    passwords: Taken,
    /// How many pods there were before its present one, and of which template that is.
    pods: u32,
    template: u32,
}

/// The simulated world of one release.
#[derive(Clone, Debug)]
pub struct Cluster {
    now: Moment,
    desired: Desired,
    sentinels: BTreeMap<String, SimulatedSentinel>,
    shards: Vec<Shard>,
    servers: BTreeMap<String, SimulatedServer>,
    /// What clients wrote last, which was acknowledged.
    written: BTreeMap<(Slot, u32), u64>,
    /// Keys that clients are not sent to, because of what has happened before. They are written again once they are.
    hidden: BTreeSet<(Slot, u32)>,
    /// How many times Helm has changed the template of the pods.
    template: u32,
    /// From when HAProxy shows the password of the Secret.
    read_from: Moment,
    /// What servers read of settings when they start.
    settings: BTreeMap<String, String>,
    /// What claims ask for and have in mebibytes, and since when they ask for it.
    claims: BTreeMap<String, (u64, u64, Moment)>,
    /// What StatefulSets were made with, that of Sentinels too, and those that are gone with their pods left.
    volume: u64,
    volume_of_sentinels: u64,
    removed: BTreeSet<String>,
    /// The number of the revision that stands.
    revision: u64,
    /// How many goes there were at moving slots, and how many go well before one is cut short.
    goes: u32,
    well: u32,
    /// How many slot migrations fail before one succeeds, and how many there were.
    failing: u32,
    migrated: u32,
    /// Whether masters are lost in the middle of giving slots, and until when the last one is away.
    is_mortal: bool,
    away_until: Moment,
    /// How many copies of keys were kept under other names, because clients were served others.
    kept: usize,
    /// When masters flushed their files while keys moved between them, in the product's words.
    flushes: BTreeSet<String>,
    breach: Option<String>,
}

/// The release of an example: so many shards with so many replicas each.
#[must_use]
pub fn desired(shards: u32, replicas: u32) -> Desired {
    let mut desired = Desired {
        full_name: "shop-redis-cluster".to_owned(),
        kind: Kind::Cluster,
        digest: format!("{shards}x{replicas}"),
        namespace: "shop".to_owned(),
        domain: "cluster.local".to_owned(),
        port: PORT,
        shards: Vec::new(),
        version: Version::Redis7_0,
        settings: midships_model::redis_cluster::Values::default().online_settings(),
        named: Vec::new(),
        shown: Shown::Alone,
        has_haproxy: false,
        volume_mebibytes: Some(1_024),
        sentinel_mebibytes: None,
        outside: Outside::Closed,
        revision: None,
        patience_seconds: 600,
        renewal_seconds: 900,
        requirements: Requirements::default(),
    };
    desired.shards = (0..shards)
        .map(|number| desired.shard(number, replicas + 1))
        .collect();
    desired
}

/// The release of an example that is no cluster: a master and so many replicas, which three Sentinels watch.
#[must_use]
pub fn watched(replicas: u32) -> Desired {
    let stateful_set = "shop-redis-sentinel-sentinel".to_owned();
    let sentinel = |number| {
        let pod = format!("{stateful_set}-{number}");
        let address = format!("{pod}.{stateful_set}-pods.shop.svc.cluster.local:26379");
        Server { pod, address }
    };
    let kind = Kind::Watched(Watch {
        master_name: "mymaster".to_owned(),
        sentinels: (0..3).map(sentinel).collect(),
        stateful_set: stateful_set.clone(),
    });
    Desired {
        sentinel_mebibytes: Some(64),
        ..alone("shop-redis-sentinel", kind, replicas + 1)
    }
}

/// The same where a write waits for so many replicas.
#[must_use]
pub fn watched_waiting(replicas: u32, least: u32) -> Desired {
    let mut desired = watched(replicas);
    desired.settings.insert(LEAST.to_owned(), least.to_string());
    desired
}

/// The release of an example with one server.
#[must_use]
pub fn single() -> Desired {
    alone("shop-redis", Kind::Single, 1)
}

fn alone(full_name: &str, kind: Kind, servers: u32) -> Desired {
    let mut desired = Desired {
        full_name: full_name.to_owned(),
        kind,
        settings: midships_model::redis::Values::default().online_settings(),
        ..desired(0, 0)
    };
    desired.shards = vec![desired.shard(0, servers)];
    desired
}

/// The address of a server's pod.
fn host(number: usize) -> String {
    format!("10.0.0.{number}")
}

/// The name that a server gives itself.
fn named(number: usize) -> NodeId {
    let digits = format!("{number:040x}");
    digits
        .parse()
        .unwrap_or_else(|_| unreachable!("these are 40 hexadecimal digits"))
}
