//! The desired state of a `rocketmq` release, with its values resolved into names and addresses.

use std::collections::BTreeMap;

use midships_client_kubernetes::StatefulSet;
use midships_client_kubernetes::pinning::{MisplacedPodPolicy, NodePinningPolicy};
use midships_client_rocketmq::{ClusterInfo, MasterElectionState};
use midships_model::desired;
use midships_model::fields::{Storage, StorageMode};
use midships_model::rocketmq::names::{BrokerRole, ReleaseObjectNames};
use midships_model::rocketmq::topics::{ConsumerGroup, Topic};
use midships_model::rocketmq::{
    NAME_SERVER_PORT, NameServerSource, ORDER_CONFIGURATION, OrderedTopicPolicy, RetainedPvcPolicy,
    SyncMode, Values,
};
use serde::{Deserialize, Serialize};
use sha2::{Digest, Sha256};

use crate::creation::{
    CreateOnlySettings, DesiredStorage, cluster_of, has_controllers, host_of, port_of,
};
pub use midships_engine::step::Phase;

/// The longest that the post-upgrade Job waits for pods to serve before planning, in seconds.
const LONGEST_PATIENCE: u64 = 900;

/// One broker: a master or one of its replicas.
#[derive(Clone, Debug, Eq, PartialEq, Ord, PartialOrd, Hash, Serialize, Deserialize)]
pub struct Broker {
    /// The pod that it runs in.
    pub pod: String,
    /// The `host:port` of the broker's Service. The broker registers this address with the name
    /// servers, unless it advertises an external host.
    pub address: String,
    /// Its `brokerClusterName`.
    pub cluster: String,
    /// Its `brokerName`, shared by a master and its replicas.
    pub name: String,
    /// Its `brokerId`, where 0 is the master. With controllers, this is `None` until it is
    /// observed.
    pub id: Option<i64>,
}

impl Broker {
    /// The name of its StatefulSet, which has only this one pod.
    #[must_use]
    pub fn stateful_set(&self) -> &str {
        self.pod.strip_suffix("-0").unwrap_or(&self.pod)
    }

    /// The full name of the broker's Helm release, derived from its pod name, for steps that do not
    /// store it.
    pub(crate) fn release(&self) -> &str {
        self.pod
            .rsplit_once("-broker-")
            .map_or("", |(release, _)| release)
    }

    /// The `brokerId` that the `master` or `replica-N` suffix of the StatefulSet's name implies.
    /// `None` if the name has a number instead of a role.
    pub(crate) fn fixed_id(&self) -> Option<i64> {
        let (_, name) = self.stateful_set().rsplit_once("-broker-")?;
        match name.split_once('-')? {
            (_, "master") => Some(0),
            (_, role) => role.strip_prefix("replica-")?.parse().ok(),
        }
    }

    /// Whether it is the master of its group.
    #[must_use]
    pub fn is_master(&self) -> bool {
        self.id == Some(0)
    }

    /// Whether an address registered under its broker name can be this broker's.
    ///
    /// A node or load balancer IP is known only to the pod, so the port decides. Where IDs do not
    /// distinguish a group's brokers, a validation rule ensures that their ports differ.
    #[must_use]
    pub fn is_at(&self, address: &str) -> bool {
        let is_service = |address: &str| address.contains(".svc.");
        let same_port = address.rsplit(':').next() == self.address.rsplit(':').next();
        address == self.address || (is_service(&self.address) && !is_service(address) && same_port)
    }

    /// Whether the controllers count it as in sync with the master of its group.
    #[must_use]
    pub fn is_in_sync(&self, election: &MasterElectionState) -> bool {
        election
            .in_sync
            .iter()
            .any(|elected| self.is_at(&elected.address))
    }

    /// Whether the controllers have a broker at its address in their record of its group.
    #[must_use]
    pub fn is_known_to(&self, election: &MasterElectionState) -> bool {
        election.brokers().any(|known| self.is_at(&known.address))
    }

    /// Whether a name server's `info` lists this broker at its address and, if known, under its ID.
    #[must_use]
    pub fn is_registered(&self, info: &ClusterInfo) -> bool {
        info.brokers.get(&self.name).is_some_and(|group| {
            let is_listed = match self.id {
                Some(id) => group
                    .addresses
                    .get(&id)
                    .is_some_and(|address| self.is_at(address)),
                None => group.addresses.values().any(|address| self.is_at(address)),
            };
            group.cluster == self.cluster && is_listed
        })
    }
}

/// The first group that has no master among these brokers, or more than one.
pub(crate) fn without_one_master<'a>(
    brokers: &(impl Iterator<Item = &'a Broker> + Clone),
) -> Option<&'a str> {
    let mut groups = brokers.clone().map(|broker| broker.name.as_str());
    groups.find(|group| {
        let of_group = brokers.clone().filter(|broker| broker.name == *group);
        of_group.filter(|broker| broker.is_master()).count() != 1
    })
}

/// How broker groups are drained during a scale-in.
#[derive(Clone, Debug, Eq, PartialEq, Serialize, Deserialize)]
pub struct DrainSettings {
    /// How long consumers may take to read the remaining messages, in seconds.
    pub seconds: u64,
    /// Whether dead-letter messages may be deleted with their brokers.
    pub discard_dead_letters: bool,
    /// Whether messages that no connected consumer is reading may be deleted with their brokers.
    #[serde(default)]
    pub discard_unread: bool,
}

/// The topics and consumer groups that the values declare.
#[derive(Clone, Debug, Default, Eq, PartialEq, Serialize, Deserialize)]
pub struct DeclaredMetadata {
    /// The entries of the `topics` value.
    pub topics: Vec<Topic>,
    /// The entries of the `consumerGroups` value.
    pub groups: Vec<ConsumerGroup>,
    /// Whether the release's own name servers send producers the queue lists of ordered topics
    /// (`ORDER_TOPIC_CONFIG`).
    pub serves_order: bool,
}

/// The desired state of a release.
#[derive(Clone, Debug, Eq, PartialEq, Serialize, Deserialize)]
pub struct DesiredRelease {
    /// The release's full name, which labels its objects.
    pub full_name: String,
    /// The DNS zone of its namespace's Services, such as `shop.svc.cluster.local`.
    pub dns_zone: String,
    /// The pods of its own name servers, in order of their ordinals.
    pub own_name_servers: Vec<String>,
    /// The addresses of all name servers that its brokers use, in the configured order.
    pub name_servers: Vec<String>,
    /// All masters and replicas, group by group.
    pub brokers: Vec<Broker>,
    /// The addresses of the controllers that elect masters. Empty if roles are fixed.
    pub controllers: Vec<String>,
    /// The observed broker IDs by address, if masters are elected.
    pub seen_ids: BTreeMap<String, i64>,
    /// Whether a change may trigger a rolling restart of the brokers.
    pub allow_restart: bool,
    /// The interval at which clients refresh their routes, in seconds.
    pub route_refresh_seconds: u64,
    /// How long the post-upgrade Job waits for pods to serve, in seconds.
    pub patience_seconds: u64,
    /// The namespaces of the name servers' key-value store that are copied to new name servers. The
    /// first is `ORDER_TOPIC_CONFIG`, which holds the queue lists of ordered topics.
    pub key_value_namespaces: Vec<String>,
    /// The settings that cannot change after installation.
    pub fixed: CreateOnlySettings,
    /// Whether servers have a certificate and use TLS between each other.
    pub encrypted: bool,
    /// Whether sends wait until a replica has the message.
    pub synchronous: bool,
    /// The tag of the name servers' image.
    pub name_server_tag: String,
    /// The tag of the brokers' image.
    pub broker_tag: String,
    /// The digest of the name server pod template that the chart renders.
    pub name_server_template: Option<String>,
    /// The digest of the broker pod template that the chart renders.
    pub broker_template: Option<String>,
    /// The desired values of the broker settings that can change without a restart.
    pub broker_settings: BTreeMap<String, String>,
    /// Those of them whose values have not changed since a Job applied them. Another live value was therefore set by hand.
    #[serde(skip)]
    pub unchanged_settings: std::collections::BTreeSet<String>,
    /// The name of the group from which new groups get topics and subscription groups.
    pub source_group: String,
    /// Whether new groups get ordered topics as well.
    pub ordered_topics: OrderedTopicPolicy,
    /// How to treat retained PVCs of earlier brokers that had the same names as new ones.
    pub kept_volumes: RetainedPvcPolicy,
    /// How broker groups are drained during a scale-in.
    pub drain: DrainSettings,
    /// How the StatefulSets with HostPath volumes are pinned to the nodes that hold their data.
    #[serde(default)]
    pub host_paths: Vec<NodePinningPolicy>,
    /// Its declared topics and consumer groups.
    #[serde(default)]
    pub declared: DeclaredMetadata,
    /// The number of the Helm revision with these values, if known.
    pub revision: Option<u64>,
    /// A digest of the release's names, pod templates and values.
    pub digest: String,
}

impl DesiredRelease {
    /// Resolves a release's values.
    #[must_use]
    pub fn of(file: &desired::DesiredRelease<Values>, revision: Option<u64>) -> Self {
        let values = &file.values;
        let names = ReleaseObjectNames {
            full_name: file.full_name.clone(),
            namespace: file.namespace.clone(),
            cluster_domain: values.cluster_domain.clone(),
        };
        let own = match values.name_servers.source {
            NameServerSource::Own => values.name_servers.count,
            NameServerSource::Release | NameServerSource::Addresses => 0,
        };
        let broker = |(group, role): (u32, BrokerRole)| {
            let name = BrokerRole::of(role.number(), values.numbers_brokers());
            let host = names.broker_host(group, name);
            let id = match role {
                BrokerRole::Master | BrokerRole::Replica(_) => Some(role.number().into()),
                BrokerRole::Elected(_) => None,
            };
            let port = values.outside.broker_port(group, role.number());
            Broker {
                pod: names.broker_pod(group, name),
                address: format!("{host}:{port}"),
                cluster: values.cluster_name(&names).to_owned(),
                name: values.broker_name(&names, group),
                id,
            }
        };
        let mut desired = Self {
            dns_zone: format!("{}.svc.{}", names.namespace, names.cluster_domain),
            own_name_servers: (0..own)
                .map(|number| names.name_server_pod(number))
                .collect(),
            name_servers: values.name_server_addresses(&names),
            brokers: values.broker_roles().into_iter().map(broker).collect(),
            controllers: values.controller_addresses(&names),
            seen_ids: BTreeMap::new(),
            allow_restart: values.brokers.allow_restart,
            route_refresh_seconds: u64::from(values.brokers.client_route_refresh_seconds),
            // Wait for at most half of the Job's deadline, to leave time to act.
            patience_seconds: (u64::from(values.deadline_seconds()) / 2).min(LONGEST_PATIENCE),
            key_value_namespaces: [ORDER_CONFIGURATION.to_owned()]
                .into_iter()
                .chain(values.name_servers.key_value_namespaces.iter().cloned())
                .collect(),
            fixed: CreateOnlySettings {
                consensus: format!("{:?}", values.controllers.consensus),
                controller_data: DesiredStorage::of(&values.controllers.storage),
                name_server_data: DesiredStorage::of(&values.name_servers.storage),
                broker_data: DesiredStorage::of(&values.brokers.storage),
                first_node_port: values.outside.first_node_port.into(),
                commit_log_file_mebibytes: u64::from(values.brokers.commit_log_file_megabytes),
            },
            source_group: values.broker_name(&names, values.brokers.new_groups_from),
            full_name: names.full_name,
            encrypted: !values.tls.secret_name.is_empty(),
            synchronous: values.brokers.replication == SyncMode::Synchronous
                && values.brokers.replicas_per_group > 0,
            name_server_tag: values.name_servers.image.tag.clone(),
            broker_tag: values.brokers.image.tag.clone(),
            name_server_template: file.templates.get("nameServer").cloned(),
            broker_template: file.templates.get("broker").cloned(),
            broker_settings: values.brokers.online_settings(),
            unchanged_settings: std::collections::BTreeSet::new(),
            kept_volumes: values.brokers.kept_volumes,
            drain: DrainSettings {
                seconds: u64::from(values.brokers.drain_minutes) * 60,
                discard_dead_letters: values.brokers.discard_dead_letters,
                discard_unread: values.brokers.discard_unread_messages,
            },
            ordered_topics: values.brokers.ordered_topics,
            revision,
            digest: digest(file),
            host_paths: Vec::new(),
            declared: DeclaredMetadata {
                topics: values.topics.clone(),
                groups: values.consumer_groups.clone(),
                serves_order: own > 0 && values.name_servers.serves_order(),
            },
        };
        desired.host_paths = desired.pinning(values);
        desired
    }

    fn pinning(&self, values: &Values) -> Vec<NodePinningPolicy> {
        let (servers, controllers, brokers) =
            (&values.name_servers, &values.controllers, &values.brokers);
        let name_servers = pinning(
            &self.name_server_set(),
            self.own_name_servers.len(),
            &servers.storage,
            &servers.pod.affinity,
        );
        let controllers = pinning(
            &self.controller_set(),
            self.controllers.len(),
            &controllers.storage,
            &controllers.pod.affinity,
        )
        .map(|policy| NodePinningPolicy {
            relocation: MisplacedPodPolicy::Evict,
            ..policy
        });
        self.brokers
            .iter()
            .filter_map(|broker| {
                pinning(
                    broker.stateful_set(),
                    1,
                    &brokers.storage,
                    &brokers.pod.affinity,
                )
            })
            .chain(name_servers)
            .chain(controllers)
            .collect()
    }

    /// Splits a broker StatefulSet's name into its group number and its role suffix.
    fn group_and_role<'a>(&self, set: &'a str) -> Option<(u32, &'a str)> {
        let rest = set.strip_prefix(&format!("{}-broker-", self.full_name))?;
        let (group, role) = rest.split_once('-')?;
        Some((group.parse().ok()?, role))
    }

    /// Whether a broker StatefulSet's name ends in a number instead of a role, which happens only
    /// in controller mode. `None` if the StatefulSet is not a broker's.
    #[must_use]
    pub(crate) fn is_elected_set(&self, set: &str) -> Option<bool> {
        let (_, role) = self.group_and_role(set)?;
        Some(role.parse::<u32>().is_ok())
    }

    /// Whether the names of the desired brokers end in a number instead of `master` or `replica-N`.
    pub(crate) fn is_numbered(&self) -> bool {
        self.brokers
            .iter()
            .any(|broker| self.is_elected_set(broker.stateful_set()) == Some(true))
    }

    /// Whether the release has controllers, but brokers that are named after fixed roles. Their
    /// volumes may not be converted to controller mode yet.
    #[must_use]
    pub fn may_need_conversion(&self) -> bool {
        self.is_elected() && !self.is_numbered()
    }

    /// Whether the upgrade enables or disables controllers for these StatefulSets without renaming
    /// them.
    #[must_use]
    pub fn changes_mode(&self, sets: &[StatefulSet]) -> bool {
        sets.iter()
            .any(|set| self.has_broker_set(&set.name) && has_controllers(set) != self.is_elected())
    }

    /// A copy in which the brokers of these groups have fixed roles, as they do until their
    /// conversion to controller mode.
    #[must_use]
    pub fn with_fixed_roles(&self, groups: &[String]) -> Self {
        let mut desired = self.clone();
        desired.controllers.clear();
        desired
            .brokers
            .retain(|broker| groups.contains(&broker.name));
        for broker in &mut desired.brokers {
            broker.id = broker.fixed_id();
        }
        desired
    }

    /// The broker of an existing StatefulSet; `None` if its name and environment do not identify
    /// one.
    #[must_use]
    pub fn standing_broker(&self, set: &StatefulSet) -> Option<Broker> {
        let (number, _) = self.group_and_role(&set.name)?;
        let (prefix, _) = self.brokers.first()?.name.rsplit_once('-')?;
        let host = host_of(set)?;
        let address = format!("{host}:{}", port_of(set));
        let mut broker = Broker {
            pod: format!("{}-0", set.name),
            cluster: cluster_of(set)?.to_owned(),
            name: format!("{prefix}-{number}"),
            id: self.seen_ids.get(&address).copied(),
            address,
        };
        if !self.is_elected_set(&set.name)? && !self.may_need_conversion() {
            broker.id = Some(broker.fixed_id()?);
        }
        Some(broker)
    }

    /// Whether controllers elect the masters, so that roles must be observed.
    #[must_use]
    pub fn is_elected(&self) -> bool {
        !self.controllers.is_empty()
    }

    /// A copy with the observed broker IDs, for a release whose masters are elected.
    #[must_use]
    pub fn with_ids(&self, ids: BTreeMap<String, i64>) -> Self {
        let mut desired = self.clone();
        for broker in &mut desired.brokers {
            broker.id = ids.get(&broker.address).copied();
        }
        desired.seen_ids = ids;
        desired
    }

    /// Returns the brokers in the form that the journal stores in steps. In controller mode their
    /// IDs are removed, because an election may change them.
    #[must_use]
    pub(crate) fn lasting_brokers(&self) -> Vec<Broker> {
        let mut brokers = self.brokers.clone();
        if self.is_elected() {
            for broker in &mut brokers {
                broker.id = None;
            }
        }
        brokers
    }

    /// The name of the ConfigMap with the desired state for the post-upgrade Job.
    #[must_use]
    pub(crate) fn after_config_map(&self) -> String {
        format!("{}-after", self.full_name)
    }

    /// Whether this StatefulSet belongs to a desired broker.
    #[must_use]
    pub fn has_broker_set(&self, name: &str) -> bool {
        self.brokers
            .iter()
            .any(|broker| broker.stateful_set() == name)
    }

    /// The masters of its groups.
    pub fn masters(&self) -> impl Iterator<Item = &Broker> {
        self.brokers.iter().filter(|broker| broker.is_master())
    }

    /// The StatefulSet of its own name servers.
    #[must_use]
    pub fn name_server_set(&self) -> String {
        format!("{}-name-server", self.full_name)
    }

    /// The StatefulSet of its controllers.
    #[must_use]
    pub fn controller_set(&self) -> String {
        format!("{}-controller", self.full_name)
    }

    /// The address of one of its own name servers.
    #[must_use]
    pub(crate) fn own_address(&self, pod: &str) -> String {
        let (set, zone) = (self.name_server_set(), &self.dns_zone);
        format!("{pod}.{set}.{zone}:{NAME_SERVER_PORT}")
    }

    /// The name server list in the format of `namesrvAddr`.
    #[must_use]
    pub fn list(&self) -> String {
        self.name_servers.join(";")
    }

    /// The ConfigMap that brokers read their name server list from when they start.
    #[must_use]
    pub(crate) fn broker_config_map(&self) -> String {
        format!("{}-brokers", self.full_name)
    }
}

/// A digest of a release's names, templates and values.
fn digest(file: &desired::DesiredRelease<Values>) -> String {
    hex::encode(Sha256::digest(file.fingerprint_json().unwrap_or_default()))
}

/// The policy that keeps a StatefulSet's pods on the nodes that hold their data, or `None` unless
/// it has pods with HostPath volumes.
fn pinning(
    set: &str,
    pods: usize,
    storage: &Storage,
    affinity: &impl Serialize,
) -> Option<NodePinningPolicy> {
    let affinity = serde_json::to_value(affinity).unwrap_or_default();
    let required = affinity.pointer("/nodeAffinity/requiredDuringSchedulingIgnoredDuringExecution");
    (pods > 0 && storage.mode == StorageMode::HostPath).then(|| NodePinningPolicy {
        set: set.to_owned(),
        replicas: i64::try_from(pods).unwrap_or_default(),
        lost_nodes: storage.lost_nodes.clone(),
        custom_affinity: required.is_some_and(|terms| !terms.is_null()),
        relocation: MisplacedPodPolicy::Steer,
    })
}
