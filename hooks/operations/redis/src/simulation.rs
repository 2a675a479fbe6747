//! An in-memory Redis release for tests: a cluster, a Sentinel set or a standalone server. Cluster
//! servers gossip with a delay, and reject invalid commands as real ones do.
//!
//! Each server knows only the latest gossip that it received. A slot claim with a higher epoch
//! wins. The rejections and their messages follow the Redis client crate's recordings of Redis 7.0.

#[cfg(test)]
mod guards;
#[cfg(test)]
mod imports;
#[cfg(test)]
mod joining;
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
    self as redis, MigrationDirection, NodeId, PasswordMatch, PasswordRotationState, Role, Slot,
    SlotMigration, Slots,
};
use midships_engine::step::Moment;
use midships_model::redis::servers::ServerValues;
use midships_model::redis::version::Version;
use midships_model::redis_cluster::replication::ClusterReplication;

use crate::desired::{
    DesiredRelease, ExternalAccess, ProvidedPasswords, Server, Shard, TopologyKind, Watch,
};
use crate::requirements::ServerRequirements;
use crate::steps::leaving::LEAST;

const SECOND: Moment = 1_000;
/// The resolution of simulated time. Events happen at most this late.
const TICK: Moment = 500;
/// The time after which every pending event has finished.
const REST: Moment = 300 * SECOND;
/// How long a `CLUSTER MEET` handshake takes.
const MEETING: Moment = SECOND;
/// How long a replica takes to sync with its master.
const COPYING: Moment = 3 * SECOND;
/// How long a server takes to report `cluster_state:ok` after all slots are assigned.
const SETTLING: Moment = 2 * SECOND;
/// The port of every simulated server.
const PORT: u16 = 6379;
/// How long a server ignores gossip about a node after `CLUSTER FORGET`.
const FORGETTING: Moment = 60 * SECOND;
/// How long the replacement of an evicted pod takes to become ready.
const RESTARTING: Moment = 20 * SECOND;
/// How long a failed master stays down.
const AWAY: Moment = 40 * SECOND;
/// How long Sentinels take to discover a replica that is in sync.
const HEARD: Moment = 10 * SECOND;
/// The `replica-priority` of a server that has finished starting.
const USUAL_PRIORITY: u32 = 100;
/// How long HAProxy takes to read a Secret that has changed.
const READING: Moment = 90 * SECOND;
/// How long a volume takes to grow.
const GROWING: Moment = 5 * SECOND;
/// How many slots move at a time.
const MOVED: usize = 1_500;
/// How long an atomic slot migration takes.
const MIGRATING: Moment = 3 * SECOND;
/// Every slot whose number is a multiple of this has `KEYS` keys.
const FILLED: usize = 1_365;
const KEYS: u32 = 2;
/// How many bytes a key takes.
const BYTES_OF_A_KEY: usize = 1_000;

/// The keys of a slot: each key's number, and how often it was written.
type Keys = BTreeMap<u32, u64>;

/// One server's view of another node.
#[derive(Clone, Debug, Eq, PartialEq)]
struct KnownNode {
    /// The IP address and the hostname that the node announces.
    place: (String, String),
    role: Role,
    slots: Slots,
    epoch: u64,
    /// When the handshake completes, if it is still pending.
    meeting: Option<Moment>,
}

/// The password state of a server: whether it accepts the current and the previous password, and
/// whether it authenticates with the current one.
#[derive(Clone, Copy, Debug)]
struct PasswordState {
    takes: bool,
    takes_before: bool,
    shows: bool,
}

impl PasswordState {
    /// The state of a server that started after the Secret changed.
    fn fresh(shown: ProvidedPasswords) -> Self {
        Self {
            takes: true,
            takes_before: shown == ProvidedPasswords::WithPrevious,
            shows: true,
        }
    }

    /// The state of a server that still has only the previous password.
    const FORMER: Self = Self {
        takes: false,
        takes_before: true,
        shows: false,
    };

    /// The response to a password query.
    fn told(self, shown: ProvidedPasswords) -> redis::Answer {
        let before = match shown {
            ProvidedPasswords::WithPrevious => PasswordMatch::Previous,
            ProvidedPasswords::Alone | ProvidedPasswords::Nothing => PasswordMatch::Other,
        };
        let taken = [
            (self.takes, PasswordMatch::Current),
            (self.takes_before, before),
        ];
        let taken = taken.into_iter().filter(|(is_taken, _)| *is_taken);
        redis::Answer::Passwords(PasswordRotationState {
            taken: taken.map(|(_, password)| password).collect(),
            shows: self.shows,
        })
    }

    /// Accepts the passwords in the Secret. With `only`, it drops any other.
    fn take(&mut self, shown: ProvidedPasswords, only: bool) {
        self.takes = true;
        match shown {
            ProvidedPasswords::WithPrevious => self.takes_before = true,
            _ if only => self.takes_before = false,
            _ => {}
        }
    }
}

/// One Redis server with its pod, keys and view of the cluster.
#[derive(Clone, Debug)]
struct SimulatedServer {
    server: Server,
    id: NodeId,
    host: String,
    up_from: Moment,
    /// How often its pod was recreated. `template` is the revision of the current pod.
    pods: u32,
    template: u32,
    /// The current values of its runtime settings.
    settings: BTreeMap<String, String>,
    passwords: PasswordState,
    role: Role,
    slots: Slots,
    epoch: u64,
    number: usize,
    keys: BTreeMap<Slot, Keys>,
    migrations: BTreeMap<Slot, MigrationDirection>,
    /// The slots that this server is importing and whose new owner it was told about after a
    /// failover of their source.
    recognized: Slots,
    /// Its outgoing atomic migrations with their start times, newest first. `None` if it does not
    /// support them.
    given: Option<Vec<(SlotMigration, Moment)>>,
    known: BTreeMap<NodeId, KnownNode>,
    /// The forgotten nodes, and until when it ignores gossip about each.
    forgotten: BTreeMap<NodeId, Moment>,
    /// The time from which it is in sync with its master.
    linked_from: Moment,
    /// The time since which it has seen every slot assigned.
    covered_from: Option<Moment>,
}

/// One Sentinel with its pod.
#[derive(Clone, Debug)]
struct SimulatedSentinel {
    server: Server,
    up_from: Moment,
    passwords: PasswordState,
    /// How often its pod was recreated. `template` is the revision of the current pod.
    pods: u32,
    template: u32,
}

/// The simulated world of one release.
#[derive(Clone, Debug)]
pub struct SimulatedCluster {
    now: Moment,
    desired: DesiredRelease,
    sentinels: BTreeMap<String, SimulatedSentinel>,
    shards: Vec<Shard>,
    servers: BTreeMap<String, SimulatedServer>,
    /// The last acknowledged version of each key.
    written: BTreeMap<(Slot, u32), u64>,
    /// The keys that clients cannot reach because of an earlier fault. Clients write to them again
    /// once they are reachable.
    hidden: BTreeSet<(Slot, u32)>,
    /// How many times Helm has changed the template of the pods.
    template: u32,
    /// The time from which HAProxy uses the password in the Secret.
    read_from: Moment,
    /// The settings that servers read at startup.
    settings: BTreeMap<String, String>,
    /// Each PVC's request and capacity in MiB, and the time of the request.
    claims: BTreeMap<String, (u64, u64, Moment)>,
    /// The claim template size of the servers, in MiB. `removed` lists the StatefulSets that were
    /// deleted with their pods orphaned.
    volume: u64,
    volume_of_sentinels: u64,
    removed: BTreeSet<String>,
    /// The applied Helm revision.
    revision: u64,
    /// The number of migration batches so far. After every `well` batches, one is interrupted.
    goes: u32,
    well: u32,
    /// How many atomic migrations will still fail. `migrated` counts those that were started.
    failing: u32,
    migrated: u32,
    /// Whether a source master fails when its batch is interrupted. It is down until `away_until`.
    is_mortal: bool,
    away_until: Moment,
    /// How many conflicting copies of keys were preserved under other names.
    kept: usize,
    /// The `appendfsync` values that masters had while keys moved between them.
    flushes: BTreeSet<String>,
    breach: Option<String>,
}

/// An example cluster with `shards` shards and `replicas` replicas per shard.
#[must_use]
pub fn desired(shards: u32, replicas: u32) -> DesiredRelease {
    let mut desired = DesiredRelease {
        full_name: "shop-redis-cluster".to_owned(),
        kind: TopologyKind::Cluster,
        digest: format!("{shards}x{replicas}"),
        namespace: "shop".to_owned(),
        domain: "cluster.local".to_owned(),
        port: PORT,
        shards: Vec::new(),
        version: Version::Redis7_0,
        settings: midships_model::redis_cluster::Values::default().online_settings(),
        named: Vec::new(),
        shown: ProvidedPasswords::Alone,
        has_haproxy: false,
        volume_mebibytes: Some(1_024),
        sentinel_mebibytes: None,
        outside: ExternalAccess::Closed,
        revision: None,
        patience_seconds: 600,
        renewal_seconds: 900,
        site: ClusterReplication::default(),
        requirements: ServerRequirements::default(),
    };
    desired.shards = (0..shards)
        .map(|number| desired.shard(number, replicas + 1))
        .collect();
    desired
}

/// An example Sentinel release with a master, `replicas` replicas and three Sentinels.
#[must_use]
pub fn watched(replicas: u32) -> DesiredRelease {
    let stateful_set = "shop-redis-sentinel-sentinel".to_owned();
    let sentinel = |number| {
        let pod = format!("{stateful_set}-{number}");
        let address = format!("{pod}.{stateful_set}-pods.shop.svc.cluster.local:26379");
        Server { pod, address }
    };
    let kind = TopologyKind::Watched(Watch {
        master_name: "mymaster".to_owned(),
        sentinels: (0..3).map(sentinel).collect(),
        stateful_set: stateful_set.clone(),
    });
    DesiredRelease {
        sentinel_mebibytes: Some(64),
        ..alone("shop-redis-sentinel", kind, replicas + 1)
    }
}

/// An example Sentinel release whose `min-replicas-to-write` is `least`.
#[must_use]
pub fn watched_waiting(replicas: u32, least: u32) -> DesiredRelease {
    let mut desired = watched(replicas);
    desired.settings.insert(LEAST.to_owned(), least.to_string());
    desired
}

/// An example standalone release.
#[must_use]
pub fn single() -> DesiredRelease {
    alone("shop-redis", TopologyKind::Single, 1)
}

fn alone(full_name: &str, kind: TopologyKind, servers: u32) -> DesiredRelease {
    let mut desired = DesiredRelease {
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

/// The node ID of the server with this number.
fn named(number: usize) -> NodeId {
    let digits = format!("{number:040x}");
    digits
        .parse()
        .unwrap_or_else(|_| unreachable!("these are 40 hexadecimal digits"))
}
