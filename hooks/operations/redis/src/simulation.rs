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

use std::collections::{BTreeMap, BTreeSet};

use midships_client_kubernetes::inventory::Inventory;
use midships_client_kubernetes::{self as kubernetes, ConfigMap};
use midships_client_redis::{
    self as redis, Migration, NodeId, Password, Passwords, Request, Role, SLOTS, Slot,
    SlotMigration, Slots,
};
use midships_engine::journal::hash;
use midships_engine::simulation::Simulation;
use midships_engine::step::{Moment, Unanswered};
use midships_engine::world::CommandFault;
use midships_model::redis::servers::Servers;
use midships_model::redis::version::Version;

use crate::desired::{Desired, Kind, Outside, Server, Shard, Shown, Watch};
use crate::leaving::LEAST;
use crate::requirements::Requirements;
use crate::vocabulary::{Answer, Command, Query};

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

impl Simulation for Cluster {
    type Query = Query;
    type Answer = Answer;
    type Command = Command;

    fn ask(&mut self, now: Moment, query: &Query) -> Result<Answer, Unanswered> {
        self.advance(now);
        let (address, request) = match query {
            Query::Redis { address, request } => (address, request),
            Query::Inventory(_) => return Ok(Answer::Inventory(Inventory::default())),
            Query::Kubernetes(kubernetes::Query::StatefulSets { .. }) => {
                let sets = self.stateful_sets();
                return Ok(Answer::Kubernetes(kubernetes::Answer::StatefulSets(sets)));
            }
            Query::Zones(_) => return Ok(Answer::Zones(BTreeMap::new())),
            Query::Kubernetes(kubernetes::Query::Pods { .. }) => {
                return Ok(Answer::Kubernetes(kubernetes::Answer::Pods(self.pods())));
            }
            Query::Kubernetes(kubernetes::Query::Claims { .. }) => {
                return Ok(Answer::Kubernetes(kubernetes::Answer::Claims(
                    self.claims(),
                )));
            }
            Query::Kubernetes(kubernetes::Query::ConfigMap { name }) => {
                let revision = ("revision".to_owned(), self.revision.to_string());
                let map = ConfigMap {
                    name: name.clone(),
                    version: "1".to_owned(),
                    data: BTreeMap::from([revision]),
                };
                return Ok(Answer::Kubernetes(kubernetes::Answer::ConfigMap(Some(map))));
            }
        };
        if self.sentinels.contains_key(address) {
            return self.answer_of_sentinel(address, request).map(Answer::Redis);
        }
        if matches!(request, Request::SlotMigrations) {
            let migrations = self.slot_migrations(self.up(address)?);
            return Ok(Answer::Redis(redis::Answer::SlotMigrations(migrations)));
        }
        let answer = self.up(address)?.answer(now, self.desired.shown, request);
        answer.map(Answer::Redis).ok_or_else(|| Unanswered {
            object: address.clone(),
            why: format!("the simulation does not know {request:?}"),
        })
    }

    fn perform(&mut self, now: Moment, command: &Command) -> Result<(), CommandFault> {
        self.advance(now);
        let (address, request) = match command {
            Command::Redis { address, request } => (address, request),
            Command::Restart(clearance) => {
                self.evict(clearance);
                return Ok(());
            }
            Command::GrowClaim(growth) => {
                return self.grow(growth).map_err(|why| {
                    CommandFault::Declined(Unanswered {
                        object: growth.name.clone(),
                        why,
                    })
                });
            }
            Command::MakeRoom(room) => {
                self.make_room(room);
                return Ok(());
            }
            Command::Change(_) | Command::Import(_) => {
                self.breach.get_or_insert(format!("unexpected {command:?}"));
                return Ok(());
            }
            Command::Move(tasks) => return tasks.iter().try_for_each(|task| self.go(task)),
        };
        match self.sentinels.get(address) {
            Some(one) if one.up_from <= now => {}
            _ => {
                self.up(address).map_err(CommandFault::Declined)?;
            }
        }
        self.told(address, request).map_err(|why| {
            CommandFault::Declined(Unanswered {
                object: address.clone(),
                why,
            })
        })
    }

    fn advance(&mut self, to: Moment) {
        // A long rest is not lived through.
        if to > self.now + REST {
            self.now = to - REST;
        }
        while self.now + TICK <= to {
            self.now += TICK;
            let now = self.now;
            for (asked, there, since) in self.claims.values_mut() {
                if now >= *since + GROWING {
                    *there = *asked;
                }
            }
            self.migrate();
            self.gossip();
            self.write();
            if now >= self.away_until && self.away_until > 0 {
                if !self.hidden.is_empty() {
                    let keys = self.hidden.len();
                    self.breach.get_or_insert(format!(
                        "clients did not find {keys} keys until a master was back"
                    ));
                }
                self.away_until = 0;
            }
            self.copy();
        }
    }

    fn fingerprint(&self) -> String {
        let lines = self.servers.values().map(|one| {
            let role = match &one.role {
                Role::Replica { of: Some(id) } => format!("replica of {id}"),
                role => format!("{role:?} {}", one.slots),
            };
            let keys = if one.role == Role::Master {
                one.count()
            } else {
                0
            };
            let (known, open, template) = (one.knows(), one.on_their_way(), one.template);
            let settings = hash(&format!("{:?} {:?}", one.settings, one.passwords));
            format!(
                "{}: {role}, {keys} keys, {open} open, knows {known}, of template {template}, settings {settings}\n",
                one.server.pod
            )
        });
        let claims = self.claims.iter();
        let claims = claims.map(|(name, (asked, there, _))| format!("{name}: {asked}, {there}\n"));
        let sentinels = self.sentinels.values();
        let sentinels = sentinels.map(|one| {
            format!(
                "{}: of template {}, passwords {:?}\n",
                one.server.pod, one.template, one.passwords
            )
        });
        lines
            .chain(claims)
            .chain(sentinels)
            .chain([format!("gone: {:?}\n", self.removed)])
            .collect()
    }

    /// What time changes, in numbers: it is asked for far more often than all of the above.
    fn appearance(&self) -> String {
        let servers = self.servers.values();
        let servers = servers.map(|one| {
            let (slots, keys) = (one.slots.len(), one.count());
            let (known, open) = (one.knows(), one.on_their_way());
            let (is_master, template) = (one.role == Role::Master, one.template);
            format!("{is_master} {slots} {keys} {known} {open} {template}\n")
        });
        servers.collect()
    }

    fn invariant(&self) -> Result<(), String> {
        let slots: u32 = self
            .servers
            .values()
            .map(|one| u32::from(one.slots.len()))
            .sum();
        if slots > u32::from(SLOTS) {
            return Err(format!("{slots} slots are somebody's"));
        }
        self.breach.clone().map_or(Ok(()), Err)
    }
}
