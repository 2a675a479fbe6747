//! The desired state of a release: its shards, their servers and their settings. A release that is
//! not a cluster has one shard.

use std::collections::BTreeMap;

use midships_client_kubernetes::StatefulSet;
use midships_engine::journal::hash;
use midships_model::fields::{Storage, StorageMode};
use midships_model::redis::cluster_standby::SAVE_POINTS;
use midships_model::redis::replication::Role;
use midships_model::redis::servers::ServerValues;
use midships_model::redis::settings::ONLINE;
use midships_model::redis::version::Version;
use midships_model::redis::{PORT, TLS_PORT};
use midships_model::redis_cluster::replication::ClusterReplication;
use midships_model::redis_cluster::shards::MOST_REPLICAS;
use midships_model::redis_sentinel::{SENTINEL_PORT, SENTINEL_TLS_PORT};
use midships_model::{redis, redis_cluster, redis_sentinel};
use serde::{Deserialize, Serialize};
use serde_json::json;

use crate::announcement::AnnouncedAddress;
use crate::requirements::ServerRequirements;

/// The label that holds the shard number, on a shard's StatefulSet and pods.
pub(crate) const SHARD_LABEL: &str = "midships/shard";

/// The longest time that planning waits for pods, in seconds.
const LONGEST_PATIENCE: u64 = 900;

/// The replication topology of a release.
#[derive(Clone, Debug, Eq, PartialEq, Serialize)]
pub enum TopologyKind {
    /// A Redis Cluster, whose nodes elect the masters of their shards.
    Cluster,
    /// A standalone server.
    Single,
    /// A master with replicas, whose roles Sentinels manage.
    Watched(Watch),
}

/// Which passwords the release's Secret provides for authentication.
#[derive(Clone, Copy, Debug, Eq, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum ProvidedPasswords {
    /// Authentication is disabled.
    Nothing,
    /// Only the current password.
    Alone,
    /// The current password and the previous one, which clients may still use.
    WithPrevious,
}

/// The Sentinels that monitor a master and its replicas.
#[derive(Clone, Debug, Eq, PartialEq, Serialize, Deserialize)]
pub struct Watch {
    /// The name under which the Sentinels monitor the master.
    pub master_name: String,
    /// The Sentinels, in the order of their pods.
    pub sentinels: Vec<Server>,
    /// The name of their StatefulSet.
    pub stateful_set: String,
}

/// The kind of external access to the servers of a cluster.
#[derive(Clone, Debug, Eq, PartialEq, Serialize)]
pub enum ExternalAccess {
    /// External access is disabled.
    Closed,
    /// Servers announce the names of their own Services, which may be load balancers for external clients.
    Balanced,
    /// Servers announce node ports. Maps each announce setting to the port of the first server.
    NodePorts(BTreeMap<&'static str, u16>),
}

/// The desired state of a Redis release, derived from its values.
#[derive(Clone, Debug, Eq, PartialEq)]
pub struct DesiredRelease {
    /// The release's full name.
    pub full_name: String,
    /// The replication topology.
    pub kind: TopologyKind,
    /// A hash of the desired state. A stored plan is resumed only if it was made for the same hash.
    pub digest: String,
    /// The namespace of the release.
    pub namespace: String,
    /// The Kubernetes cluster domain, or an empty string if the chart has no field for it.
    pub domain: String,
    /// The port for clients.
    pub port: u16,
    /// The shards, in the order of their numbers.
    pub shards: Vec<Shard>,
    /// The product and its version.
    pub version: Version,
    /// The desired values of the settings that can change without a restart.
    pub settings: BTreeMap<String, String>,
    /// The custom keys of `tuning.configuration`, which some Redis versions may not support.
    pub named: Vec<String>,
    /// The passwords that the servers must accept.
    pub shown: ProvidedPasswords,
    /// Whether HAProxy runs in front of the servers. It authenticates to them too.
    pub has_haproxy: bool,
    /// The size of each server's PVC in MiB, if the servers use PVCs.
    pub volume_mebibytes: Option<u64>,
    /// The size of each Sentinel's PVC in MiB, if the Sentinels use PVCs.
    pub sentinel_mebibytes: Option<u64>,
    /// The kind of external access. Only a cluster uses it.
    pub outside: ExternalAccess,
    /// The Helm revision, if it is known.
    pub revision: Option<u64>,
    /// How long pods may take to come up, in seconds.
    pub patience_seconds: u64,
    /// How long a restarted server may take to stop, start and sync with its master, in seconds.
    pub renewal_seconds: u64,
    /// The values that are checked against the running servers.
    pub requirements: ServerRequirements,
    /// The standby settings of a Redis Cluster.
    pub site: ClusterReplication,
}

impl DesiredRelease {
    /// Builds the desired state of a Redis Cluster release.
    #[must_use]
    pub fn of(file: &redis_cluster::Desired, revision: Option<u64>) -> Self {
        let values = &file.values;
        let mut desired = Self::without_servers(file, TopologyKind::Cluster, revision);
        desired.domain.clone_from(&values.cluster_domain);
        desired.outside = match values.announced_ports() {
            ports if !ports.is_empty() => ExternalAccess::NodePorts(ports),
            _ if values.outside.load_balancers => ExternalAccess::Balanced,
            _ => ExternalAccess::Closed,
        };
        let servers = values.shards.replicas_per_shard.saturating_add(1);
        let shards = (0..values.shards.count).map(|number| desired.shard(number, servers));
        desired.shards = shards.collect();
        desired.requirements.discards_lost_slots = values.shards.discard_lost_slots;
        desired.requirements.allows_search_indexes = values.shards.allow_search_indexes;
        desired.requirements.zones = values.zones;
        desired.requirements.spreads_masters =
            values.zones.enabled || values.shared.spread_over_nodes == Some(true);
        if values.shards.announce_hostnames && desired.redirects_to_pod_ips() {
            desired.outside = ExternalAccess::Balanced;
        }
        desired
            .digested(&file.templates)
            .at_site(&values.replication)
    }

    /// Sets the cluster's role, primary or standby, in replication between two sites.
    #[must_use]
    pub fn at_site(mut self, replication: &ClusterReplication) -> Self {
        self.site = replication.clone();
        if replication.role == Role::None {
            return self;
        }
        self.requirements.replication = replication.common();
        self.digest = hash(&json!((&self.digest, replication)).to_string());
        if self.is_standby() {
            self.settings
                .insert("save".to_owned(), SAVE_POINTS.to_owned());
        }
        self
    }

    /// Whether a cluster redirects clients to pod IPs, although its Redis version could announce
    /// hostnames.
    #[must_use]
    pub fn redirects_to_pod_ips(&self) -> bool {
        self.kind == TopologyKind::Cluster
            && self.outside == ExternalAccess::Closed
            && self.port != TLS_PORT
            && self.version.has_hostnames()
    }

    /// Builds the desired state of a standalone release.
    #[must_use]
    pub fn of_single(file: &redis::Desired, revision: Option<u64>) -> Self {
        let mut desired = Self::without_servers(file, TopologyKind::Single, revision);
        desired.shards = vec![desired.shard(0, 1)];
        desired.requirements.replication = file.values.replication.effective();
        desired.requirements.takeover = file.values.takeover.effective();
        desired.digested(&file.templates)
    }

    /// Builds the desired state of a Sentinel release.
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
        let mut desired = Self::without_servers(file, TopologyKind::Watched(watch), revision);
        desired.has_haproxy = values.haproxy.enabled;
        desired.requirements.replication = values.replication.effective();
        desired.requirements.takeover = values.takeover.effective();
        desired.requirements.sentinel_storage = Some(values.sentinels.storage.clone());
        desired.sentinel_mebibytes = claimed(&values.sentinels.storage);
        desired.domain.clone_from(&values.cluster_domain);
        desired.shards = vec![desired.shard(0, values.servers.count())];
        desired.digested(&file.templates)
    }

    /// Fills in the fields that all Redis charts share.
    fn without_servers<V: ServerValues>(
        file: &midships_model::desired::DesiredRelease<V>,
        kind: TopologyKind,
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
            shown: ProvidedPasswords::Nothing,
            has_haproxy: false,
            volume_mebibytes: claimed(&groups.persistence.storage),
            sentinel_mebibytes: None,
            outside: ExternalAccess::Closed,
            revision,
            // Wait for pods for at most half of the Job's deadline, so that time is left to run the
            // operations.
            patience_seconds: (u64::from(values.deadline_seconds()) / 2).min(LONGEST_PATIENCE),
            // A full sync takes about as long as loading the data from disk.
            renewal_seconds: 2 * u64::from(values.restart_seconds()),
            site: ClusterReplication::default(),
            requirements: ServerRequirements::of(&groups, &file.templates),
        }
    }

    /// Sets the passwords that the servers must accept, and updates the digest.
    #[must_use]
    pub fn showing(mut self, shown: ProvidedPasswords) -> Self {
        self.shown = shown;
        self.digest = hash(&format!("{} {shown:?}", self.digest));
        self
    }

    /// Scales `maxmemory` down for pods whose actual memory limit, `real`, is lower than the
    /// `declared` one. It rounds as the pod program does.
    pub fn reduce_memory(&mut self, real: u64, declared: u64) {
        if let Some(setting) = self.settings.get_mut("maxmemory")
            && let Ok(megabytes) = setting.trim_end_matches("mb").parse::<u64>()
            && real < declared
        {
            self.requirements.lowered_memory = Some((megabytes, real));
            // Keep at least 1 MB, because a `maxmemory` of zero means unlimited.
            *setting = format!("{}mb", (megabytes * real / declared).max(1));
        }
    }

    /// Computes the digest from the other fields and the pod templates.
    fn digested(mut self, templates: &BTreeMap<String, String>) -> Self {
        let wanted = &self.requirements;
        let volumes = (self.volume_mebibytes, self.sentinel_mebibytes);
        let source_writes = wanted.takeover.as_ref().map(|it| it.source_writes);
        // With `discardLostSlots`, a stored plan that is stuck at a lost shard is replaced instead of resumed.
        let sites = (
            &wanted.replication,
            source_writes,
            wanted.discards_lost_slots,
        );
        let asked = json!((
            &self.kind,
            &self.shards,
            templates,
            &self.settings,
            volumes,
            &self.outside,
            sites
        ));
        self.digest = hash(&asked.to_string());
        self
    }

    /// The name of a shard's StatefulSet.
    #[must_use]
    pub fn stateful_set(&self, shard: u32) -> String {
        match self.kind {
            TopologyKind::Cluster => format!("{}-shard-{shard}", self.full_name),
            TopologyKind::Single | TopologyKind::Watched(_) => format!("{}-server", self.full_name),
        }
    }

    /// Whether the release's servers run in cluster mode. The servers of a Redis Cluster's standby
    /// do not: they are plain replicas.
    #[must_use]
    pub fn is_cluster(&self) -> bool {
        self.kind == TopologyKind::Cluster && !self.is_standby()
    }

    /// Whether the release is the standby of a Redis Cluster at another site.
    #[must_use]
    pub fn is_cluster_standby(&self) -> bool {
        self.kind == TopologyKind::Cluster && self.is_standby()
    }

    /// Whether the release's servers replicate from another release.
    #[must_use]
    pub fn is_standby(&self) -> bool {
        self.requirements.replication.role == Role::Standby
    }

    /// The Sentinels, if the release has any.
    #[must_use]
    pub fn watch(&self) -> Option<&Watch> {
        match &self.kind {
            TopologyKind::Watched(watch) => Some(watch),
            TopologyKind::Cluster | TopologyKind::Single => None,
        }
    }

    /// The name of the ConfigMap that holds the values that Helm applied last.
    #[must_use]
    pub(crate) fn after_config_map(&self) -> String {
        format!("{}-after", self.full_name)
    }

    /// The name of the Service that gives each server pod a DNS name.
    fn service(&self) -> String {
        let name = &self.full_name;
        match self.kind {
            TopologyKind::Cluster => format!("{name}-servers"),
            TopologyKind::Single => format!("{name}-server"),
            TopologyKind::Watched(_) => format!("{name}-server-pods"),
        }
    }

    /// The address that a cluster server should announce. `place` is its ordinal in the shard.
    #[must_use]
    pub(crate) fn announcement(&self, shard: u32, place: u32, server: &Server) -> AnnouncedAddress {
        let at_pod = self.announcement_at_pod(server);
        match &self.outside {
            ExternalAccess::Closed => at_pod,
            // Keep announcing the pod's hostname if it is already used, as with TLS, where the
            // certificates are issued for the pods' names.
            ExternalAccess::Balanced if at_pod.by_name => at_pod,
            ExternalAccess::Balanced => AnnouncedAddress {
                name: format!(
                    "{}-outside.{}.svc.{}",
                    server.pod, self.namespace, self.domain
                ),
                by_name: true,
                ..at_pod
            },
            ExternalAccess::NodePorts(ports) => {
                let above = shard * (MOST_REPLICAS + 1) + place;
                let ports = ports.iter();
                let ports = ports
                    .map(|(setting, first)| ((*setting).to_owned(), u32::from(*first) + above));
                AnnouncedAddress {
                    ports: ports.collect(),
                    name: String::new(),
                    by_name: false,
                }
            }
        }
    }

    /// The address that a cluster server announces without external access.
    #[must_use]
    pub(crate) fn announcement_at_pod(&self, server: &Server) -> AnnouncedAddress {
        let (name, _) = server.address.rsplit_once(':').unwrap_or_default();
        AnnouncedAddress {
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

    /// Builds a shard of `servers` servers, with the pod names that the chart uses.
    #[must_use]
    pub(crate) fn shard(&self, number: u32, servers: u32) -> Shard {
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

    /// The shards that exist according to the StatefulSets, with their current number of servers.
    #[must_use]
    pub(crate) fn standing(&self, sets: &[StatefulSet]) -> Vec<Shard> {
        let standing = sets.iter().filter_map(|set| {
            let number = match self.kind {
                TopologyKind::Cluster => set.labels.get(SHARD_LABEL)?.parse().ok()?,
                TopologyKind::Single | TopologyKind::Watched(_) => 0,
            };
            if set.name != self.stateful_set(number) {
                return None;
            }
            Some(self.shard(number, u32::try_from(set.replicas).ok()?))
        });
        standing.collect()
    }

    /// The existing shards that the desired state removes.
    #[must_use]
    pub(crate) fn leaving(&self, sets: &[StatefulSet]) -> Vec<Shard> {
        let mut standing = self.standing(sets);
        standing.retain(|shard| !self.shards.iter().any(|one| one.number == shard.number));
        standing
    }
}

/// The PVC size in MiB, or `None` if the storage mode uses no PVC.
fn claimed(storage: &Storage) -> Option<u64> {
    let is_claimed = storage.mode == StorageMode::StorageClass;
    is_claimed.then(|| storage.size.mebibytes()).flatten()
}

/// The DNS name of a pod. Without a domain, the resolver's search path completes it.
fn host(pod: &str, service: &str, namespace: &str, domain: &str) -> String {
    let host = format!("{pod}.{service}.{namespace}.svc");
    match domain {
        "" => host,
        domain => format!("{host}.{domain}"),
    }
}

/// The keys of a Redis configuration that some versions may not support. Keys in `ONLINE` are left
/// out, because every version supports them.
fn named<V>(configuration: &BTreeMap<String, V>) -> Vec<String> {
    let keys = configuration.keys();
    let named = keys.filter(|key| !ONLINE.iter().any(|(online, _)| online == key));
    named.cloned().collect()
}

/// A master and its replicas, which serve the same slots. Roles are observed, not stored.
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
    /// The name of the pod.
    pub pod: String,
    /// The address at which the hook connects to it, as `host:port`.
    pub address: String,
}

impl Server {
    /// The name of the StatefulSet of the server's pod.
    pub(crate) fn stateful_set(&self) -> &str {
        self.pod.rsplit_once('-').map_or("", |(set, _)| set)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// A stored plan is resumed only if its digest matches, so these names must not change.
    #[test]
    fn the_debug_output_in_digests_is_that_of_the_released_versions() {
        let server = Server {
            pod: "p".to_owned(),
            address: "a".to_owned(),
        };
        let watch = Watch {
            master_name: "m".to_owned(),
            sentinels: Vec::new(),
            stateful_set: "s".to_owned(),
        };
        let shard = Shard {
            number: 0,
            servers: vec![server],
        };
        assert_eq!(
            format!("{:?} {shard:?}", TopologyKind::Watched(watch)),
            r#"Watched(Watch { master_name: "m", sentinels: [], stateful_set: "s" }) Shard { number: 0, servers: [Server { pod: "p", address: "a" }] }"#
        );
        let replication = ClusterReplication::default();
        let text = format!("{:?} {replication:?}", replication.common());
        for part in [
            "Replication { role: None",
            " ClusterReplication { role: None, source: Location { ",
            "s3: S3 { ",
        ] {
            assert!(text.contains(part), "{text}");
        }
    }
}
