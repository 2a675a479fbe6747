//! What a release shall be: its shards, their servers, and what these have. A release that is no cluster is one shard.

use std::collections::BTreeMap;

use midships_client_kubernetes::StatefulSet;
use midships_engine::journal::hash;
use midships_model::fields::{Storage, StorageMode};
use midships_model::manifest::values::ClusterReplication;
use midships_model::redis::cluster_standby::SAVE_POINTS;
use midships_model::redis::replication::Role;
use midships_model::redis::servers::Servers;
use midships_model::redis::settings::ONLINE;
use midships_model::redis::version::Version;
use midships_model::redis::{PORT, TLS_PORT};
use midships_model::redis_cluster::shards::MOST_REPLICAS;
use midships_model::redis_sentinel::{SENTINEL_PORT, SENTINEL_TLS_PORT};
use midships_model::{redis, redis_cluster, redis_sentinel};
use serde::{Deserialize, Serialize};

use crate::announcement::Announcement;
use crate::requirements::Requirements;

/// The label of a shard's StatefulSet and pods that has its number.
pub const SHARD_LABEL: &str = "midships/shard";

/// The longest time in seconds to wait for pods before anything is done.
const LONGEST_PATIENCE: u64 = 900;

/// What the servers of a release are to each other.
#[derive(Clone, Debug, Eq, PartialEq)]
pub enum Kind {
    /// Shards of a cluster, which agree among themselves on who is a master.
    Cluster,
    /// One server.
    Single,
    /// A master and its replicas, of which Sentinels say which is which.
    Watched(Watch),
}

/// Which passwords this program has to show, of those of the release's Secret.
#[derive(Clone, Copy, Debug, Eq, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Shown {
    /// None: servers ask for none.
    Nothing,
    /// The password alone.
    Alone,
    /// The password, and the previous one, which clients may still show.
    WithPrevious,
}

/// Those who watch a master and its replicas.
#[derive(Clone, Debug, Eq, PartialEq, Serialize, Deserialize)]
pub struct Watch {
    /// The name by which they know the master.
    pub master_name: String,
    /// The Sentinels, in the order of their pods.
    pub sentinels: Vec<Server>,
    /// The name of their StatefulSet.
    pub stateful_set: String,
}

/// How clients outside reach the servers of a cluster.
#[derive(Clone, Debug, Eq, PartialEq)]
pub enum Outside {
    /// They do not.
    Closed,
    /// By names, which lead to load balancers there.
    Balanced,
    /// By ports of nodes: the settings that announce them, each with the port of the first server.
    NodePorts(BTreeMap<&'static str, u16>),
}

/// A release as it shall be.
#[derive(Clone, Debug, Eq, PartialEq)]
pub struct Desired {
    /// The release's full name.
    pub full_name: String,
    /// What its servers are to each other.
    pub kind: Kind,
    /// A digest of everything that is desired, by which a plan is known to be for it.
    pub digest: String,
    /// The namespace.
    pub namespace: String,
    /// The domain of the cluster's DNS names; empty where the chart has no field for it.
    pub domain: String,
    /// The port for clients.
    pub port: u16,
    /// The shards, in the order of their numbers.
    pub shards: Vec<Shard>,
    /// The product and its version.
    pub version: Version,
    /// What a running server shall have of the settings that it takes without a restart.
    pub settings: BTreeMap<String, String>,
    /// The settings beside them that somebody has named and that have no field: not every server may know them.
    pub named: Vec<String>,
    /// Which passwords servers shall take.
    pub shown: Shown,
    /// Whether HAProxy stands before its servers, which it shows a password too.
    pub has_haproxy: bool,
    /// How many mebibytes each server's volume shall have, where it is claimed.
    pub volume_mebibytes: Option<u64>,
    /// The same of each Sentinel's volume.
    pub sentinel_mebibytes: Option<u64>,
    /// How clients outside reach the servers of a cluster.
    pub outside: Outside,
    /// The number of the revision, where it is told.
    pub revision: Option<u64>,
    /// How long pods may take to come up, in seconds.
    pub patience_seconds: u64,
    /// How long a server may take that is renewed, in seconds: until it has stopped, has started, and has what its master has.
    pub renewal_seconds: u64,
    /// The values that are checked against the running servers.
    pub requirements: Requirements,
}

impl Desired {
    /// The cluster that a release asks for, in the revision of a number if it is told.
    #[must_use]
    pub fn of(file: &redis_cluster::Desired, revision: Option<u64>) -> Self {
        let values = &file.values;
        let mut desired = Self::without_servers(file, Kind::Cluster, revision);
        desired.domain.clone_from(&values.cluster_domain);
        desired.outside = match values.announced_ports() {
            ports if !ports.is_empty() => Outside::NodePorts(ports),
            _ if values.outside.load_balancers => Outside::Balanced,
            _ => Outside::Closed,
        };
        let servers = values.shards.replicas_per_shard.saturating_add(1);
        let shards = (0..values.shards.count).map(|number| desired.shard(number, servers));
        desired.shards = shards.collect();
        desired.requirements.discards_lost_slots = values.shards.discard_lost_slots;
        desired.requirements.zones = values.zones;
        desired.digested(&file.templates)
    }

    /// The same cluster with its role among sites.
    #[must_use]
    pub fn at_site(mut self, replication: &ClusterReplication) -> Self {
        if replication.role == Role::None {
            return self;
        }
        self.requirements.replication = replication.common();
        self.digest = hash(&format!("{} {replication:?}", self.digest));
        if self.is_standby() {
            self.settings
                .insert("save".to_owned(), SAVE_POINTS.to_owned());
        }
        self
    }

    /// The one server that a release asks for.
    #[must_use]
    pub fn of_single(file: &redis::Desired, revision: Option<u64>) -> Self {
        let mut desired = Self::without_servers(file, Kind::Single, revision);
        desired.shards = vec![desired.shard(0, 1)];
        desired.requirements.replication = file.values.replication.effective();
        desired.requirements.takeover = file.values.takeover.effective();
        desired.digested(&file.templates)
    }

    /// The master with its replicas that a release asks for, and its Sentinels.
    #[must_use]
    pub fn of_watched(file: &redis_sentinel::Desired, revision: Option<u64>) -> Self {
        let values = &file.values;
        let port = if values.tls.secret_name.is_empty() {
            SENTINEL_PORT
        } else {
            SENTINEL_TLS_PORT
        };
        let set = format!("{}-sentinel", file.full_name);
        let sentinels = (0..values.sentinels.count).map(|number| {
            let pod = format!("{set}-{number}");
            let host = host(
                &pod,
                &format!("{set}-pods"),
                &file.namespace,
                &values.cluster_domain,
            );
            Server {
                address: format!("{host}:{port}"),
                pod,
            }
        });
        let watch = Watch {
            master_name: values.master_name.clone(),
            sentinels: sentinels.collect(),
            stateful_set: set.clone(),
        };
        let mut desired = Self::without_servers(file, Kind::Watched(watch), revision);
        desired.has_haproxy = values.haproxy.enabled;
        desired.requirements.replication = values.replication.effective();
        desired.requirements.takeover = values.takeover.effective();
        desired.requirements.sentinel_storage = Some(values.sentinels.storage.clone());
        desired.sentinel_mebibytes = claimed(&values.sentinels.storage);
        desired.domain.clone_from(&values.cluster_domain);
        desired.shards = vec![desired.shard(0, values.servers.count())];
        desired.digested(&file.templates)
    }

    /// What follows from the fields that all charts have.
    fn without_servers<V: Servers>(
        file: &midships_model::desired::Desired<V>,
        kind: Kind,
        revision: Option<u64>,
    ) -> Self {
        let (values, groups) = (&file.values, file.values.groups());
        Self {
            full_name: file.full_name.clone(),
            kind,
            digest: String::new(),
            namespace: file.namespace.clone(),
            domain: String::new(),
            port: if groups.tls.secret_name.is_empty() {
                PORT
            } else {
                TLS_PORT
            },
            shards: Vec::new(),
            version: groups.version,
            settings: values.online_settings(),
            named: named(&groups.tuning.configuration),
            shown: Shown::Nothing,
            has_haproxy: false,
            volume_mebibytes: claimed(&groups.persistence.storage),
            sentinel_mebibytes: None,
            outside: Outside::Closed,
            revision,
            // Half of the Job's time at most, so that time is left to act.
            patience_seconds: (u64::from(values.deadline_seconds()) / 2).min(LONGEST_PATIENCE),
            // To copy everything from a master takes about as long as to read it from the disk.
            renewal_seconds: 2 * u64::from(values.restart_seconds()),
            requirements: Requirements::of(&groups, &file.templates),
        }
    }

    /// The same with passwords that servers shall take.
    #[must_use]
    pub fn showing(mut self, shown: Shown) -> Self {
        self.shown = shown;
        self.digest = hash(&format!("{} {shown:?}", self.digest));
        self
    }

    /// Reduces `maxmemory` for pods whose limit is `real` instead of `declared`, with the same rounding as their start script.
    pub fn reduce_memory(&mut self, real: u64, declared: u64) {
        if let Some(setting) = self.settings.get_mut("maxmemory")
            && let Ok(megabytes) = setting.trim_end_matches("mb").parse::<u64>()
            && real < declared
        {
            // Zero would mean no bound.
            *setting = format!("{}mb", (megabytes * real / declared).max(1));
        }
    }

    /// The same with the digest of what is asked for.
    fn digested(mut self, templates: &BTreeMap<String, String>) -> Self {
        let asked = format!(
            "{:?} {:?} {:?} {:?} {:?} {:?}",
            self.kind,
            self.shards,
            templates,
            self.settings,
            (self.volume_mebibytes, self.sentinel_mebibytes),
            self.outside
        );
        self.digest = hash(&asked);
        let replication = &self.requirements.replication;
        if replication.role != Role::None {
            self.digest = hash(&format!("{} {replication:?}", self.digest));
        }
        if let Some(takeover) = &self.requirements.takeover {
            self.digest = hash(&format!("{} {:?}", self.digest, takeover.source_writes));
        }
        if self.requirements.discards_lost_slots {
            // A plan that is stuck at a lost shard must not be resumed.
            self.digest = hash(&self.digest);
        }
        self
    }

    /// The name of a shard's StatefulSet.
    #[must_use]
    pub fn stateful_set(&self, shard: u32) -> String {
        match self.kind {
            Kind::Cluster => format!("{}-shard-{shard}", self.full_name),
            Kind::Single | Kind::Watched(_) => format!("{}-server", self.full_name),
        }
    }

    /// Whether its servers are a cluster. Those of a cluster's standby are plain replicas.
    #[must_use]
    pub fn is_cluster(&self) -> bool {
        self.kind == Kind::Cluster && !self.is_standby()
    }

    /// Whether it is the standby of a cluster, whose servers replicate from the feeder.
    #[must_use]
    pub fn is_cluster_standby(&self) -> bool {
        self.kind == Kind::Cluster && self.is_standby()
    }

    /// Whether its servers replicate from another release.
    #[must_use]
    pub fn is_standby(&self) -> bool {
        self.requirements.replication.role == Role::Standby
    }

    /// Those who watch its servers, where somebody does.
    #[must_use]
    pub fn watch(&self) -> Option<&Watch> {
        match &self.kind {
            Kind::Watched(watch) => Some(watch),
            Kind::Cluster | Kind::Single => None,
        }
    }

    /// The name of the ConfigMap with what was desired when Helm last applied.
    #[must_use]
    pub fn after_config_map(&self) -> String {
        format!("{}-after", self.full_name)
    }

    /// The name of the Service by which each server has a name of its own.
    fn service(&self) -> String {
        let name = &self.full_name;
        match self.kind {
            Kind::Cluster => format!("{name}-servers"),
            Kind::Single => format!("{name}-server"),
            Kind::Watched(_) => format!("{name}-server-pods"),
        }
    }

    /// What a server of a cluster shall announce, by the number of its shard and its place in it.
    #[must_use]
    pub fn announcement(&self, shard: u32, place: u32, server: &Server) -> Announcement {
        let at_pod = self.announcement_at_pod(server);
        match &self.outside {
            Outside::Closed => at_pod,
            // With TLS there are certificates for the names of pods.
            Outside::Balanced if at_pod.by_name => at_pod,
            Outside::Balanced => Announcement {
                name: format!(
                    "{}-outside.{}.svc.{}",
                    server.pod, self.namespace, self.domain
                ),
                by_name: true,
                ..at_pod
            },
            Outside::NodePorts(ports) => {
                let above = shard * (MOST_REPLICAS + 1) + place;
                let ports = ports.iter();
                let ports = ports
                    .map(|(setting, first)| ((*setting).to_owned(), u32::from(*first) + above));
                Announcement {
                    ports: ports.collect(),
                    name: String::new(),
                    by_name: false,
                }
            }
        }
    }

    /// What a server of a cluster announces whom nobody outside reaches.
    #[must_use]
    pub fn announcement_at_pod(&self, server: &Server) -> Announcement {
        let (name, _) = server.address.rsplit_once(':').unwrap_or_default();
        Announcement {
            ports: BTreeMap::new(),
            name: name.to_owned(),
            by_name: self.port == TLS_PORT,
        }
    }

    /// Whether the release has a shard of this number.
    pub(crate) fn has_shard(&self, number: u32) -> bool {
        self.shards.iter().any(|shard| shard.number == number)
    }

    /// All servers, shard by shard.
    pub fn servers(&self) -> impl Iterator<Item = &Server> {
        self.shards.iter().flat_map(|shard| &shard.servers)
    }

    /// A shard of so many servers, by the names that the chart gives its pods.
    #[must_use]
    pub fn shard(&self, number: u32, servers: u32) -> Shard {
        let set = self.stateful_set(number);
        let server = |place| {
            let pod = format!("{set}-{place}");
            let address = format!(
                "{}:{}",
                host(&pod, &self.service(), &self.namespace, &self.domain),
                self.port
            );
            Server { pod, address }
        };
        Shard {
            number,
            servers: (0..servers).map(server).collect(),
        }
    }

    /// The shards that stand.
    #[must_use]
    pub fn standing(&self, sets: &[StatefulSet]) -> Vec<Shard> {
        let standing = sets.iter().filter_map(|set| {
            let number = match self.kind {
                Kind::Cluster => set.labels.get(SHARD_LABEL)?.parse().ok()?,
                Kind::Single | Kind::Watched(_) => 0,
            };
            if set.name != self.stateful_set(number) {
                return None;
            }
            Some(self.shard(number, u32::try_from(set.replicas).ok()?))
        });
        standing.collect()
    }

    /// The shards that stand and that the release shall have no longer.
    #[must_use]
    pub fn leaving(&self, sets: &[StatefulSet]) -> Vec<Shard> {
        let mut standing = self.standing(sets);
        standing.retain(|shard| !self.shards.iter().any(|one| one.number == shard.number));
        standing
    }
}

/// How many mebibytes volumes shall have that are claimed.
fn claimed(storage: &Storage) -> Option<u64> {
    let is_claimed = storage.mode == StorageMode::StorageClass;
    is_claimed.then(|| storage.size.mebibytes()).flatten()
}

/// The name of a pod in the network. Where the domain is not told, the resolver of the pod adds it.
fn host(pod: &str, service: &str, namespace: &str, domain: &str) -> String {
    let host = format!("{pod}.{service}.{namespace}.svc");
    match domain {
        "" => host,
        domain => format!("{host}.{domain}"),
    }
}

/// The keys of a configuration that only some versions know: those that a running server takes are known to all of them.
fn named<V>(configuration: &BTreeMap<String, V>) -> Vec<String> {
    let keys = configuration.keys();
    let named = keys.filter(|key| !ONLINE.iter().any(|(online, _)| online == key));
    named.cloned().collect()
}

/// A shard: servers with the same slots, one of which is their master. Which one is for the cluster to say.
#[derive(Clone, Debug, Eq, PartialEq, Serialize, Deserialize)]
pub struct Shard {
    /// Its number, from 0.
    pub number: u32,
    /// Its servers, in the order of their pods.
    pub servers: Vec<Server>,
}

/// A server and its pod.
#[derive(Clone, Debug, Eq, Ord, PartialEq, PartialOrd, Serialize, Deserialize)]
pub struct Server {
    /// Its pod.
    pub pod: String,
    /// Where this program reaches it, `host:port`.
    pub address: String,
}

impl Server {
    /// The name of its StatefulSet.
    pub(crate) fn stateful_set(&self) -> &str {
        self.pod.rsplit_once('-').map_or("", |(set, _)| set)
    }
}
