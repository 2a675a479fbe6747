//! Typed access to the responses in an observation, and constructors for their queries. A missing
//! response is treated like a failed one.

use std::collections::BTreeMap;

use midships_client_kubernetes::{self as kubernetes, ConfigMap, Pod, Pvc, StatefulSet};
use midships_client_redis::{
    self as redis, ClusterNodes, InfoFields, Node, NodeId, PasswordHolder, PasswordRotationState,
    Request, SlotMigration, Slots,
};
use midships_engine::step::{Problem, RequestFailure, Responses};

use crate::desired::{Server, Shard, Watch};
use crate::query::{Answer, Query};

/// The `INFO` section with the replication state.
const REPLICATION: &str = "replication";
/// The `INFO` section with the product and version.
const SERVER: &str = "server";
/// The `INFO` section with memory usage.
const MEMORY: &str = "memory";
/// The section with the key count of each database.
const KEYSPACE: &str = "keyspace";

/// Typed accessors for the responses in an observation.
#[derive(Clone, Copy, Debug)]
pub struct ObservationReader<'a> {
    seen: &'a Responses<Query, Answer>,
}

impl<'a> ObservationReader<'a> {
    /// Wraps an observation.
    #[must_use]
    pub fn new(seen: &'a Responses<Query, Answer>) -> Self {
        Self { seen }
    }

    /// The StatefulSets of the release.
    ///
    /// # Errors
    /// Fails if the Kubernetes API did not respond.
    pub(crate) fn stateful_sets(self, cluster: &str) -> Result<&'a [StatefulSet], RequestFailure> {
        match self.seen.answer(&ask_stateful_sets(cluster)) {
            Some(Ok(Answer::Kubernetes(kubernetes::Answer::StatefulSets(sets)))) => Ok(sets),
            Some(Err(unanswered)) => Err(unanswered.clone()),
            _ => Err(not_asked()),
        }
    }

    /// The pods of the release.
    ///
    /// # Errors
    /// Fails if the Kubernetes API did not respond.
    pub(crate) fn pods(self, cluster: &str) -> Result<&'a [Pod], RequestFailure> {
        match self.seen.answer(&ask_pods(cluster)) {
            Some(Ok(Answer::Kubernetes(kubernetes::Answer::Pods(pods)))) => Ok(pods),
            Some(Err(unanswered)) => Err(unanswered.clone()),
            _ => Err(not_asked()),
        }
    }

    /// The PVCs of the release.
    ///
    /// # Errors
    /// Fails if the Kubernetes API did not respond.
    pub(crate) fn claims(self, cluster: &str) -> Result<&'a [Pvc], RequestFailure> {
        match self.seen.answer(&ask_claims(cluster)) {
            Some(Ok(Answer::Kubernetes(kubernetes::Answer::Claims(claims)))) => Ok(claims),
            Some(Err(unanswered)) => Err(unanswered.clone()),
            _ => Err(not_asked()),
        }
    }

    /// The ConfigMap `name`, or `None` if it does not exist.
    ///
    /// # Errors
    /// Fails if the Kubernetes API did not respond.
    pub(crate) fn config_map(self, name: &str) -> Result<Option<&'a ConfigMap>, RequestFailure> {
        match self.seen.answer(&ask_config_map(name)) {
            Some(Ok(Answer::Kubernetes(kubernetes::Answer::ConfigMap(map)))) => Ok(map.as_ref()),
            Some(Err(unanswered)) => Err(unanswered.clone()),
            _ => Err(not_asked()),
        }
    }

    pub(crate) fn answer(
        self,
        server: &Server,
        request: Request,
    ) -> Result<&'a redis::Answer, RequestFailure> {
        let object = || format!("pod {}", server.pod);
        match self.seen.answer(&Query::redis(&server.address, request)) {
            Some(Ok(Answer::Redis(answer))) => Ok(answer),
            Some(Ok(_)) => Err(another(server)),
            Some(Err(unanswered)) => Err(RequestFailure {
                object: object(),
                why: unanswered.why.clone(),
            }),
            None => Err(RequestFailure {
                object: object(),
                why: "was not queried".to_owned(),
            }),
        }
    }

    /// A server's response to `CLUSTER NODES`.
    ///
    /// # Errors
    /// Fails if the server did not respond.
    pub(crate) fn nodes(self, server: &Server) -> Result<&'a ClusterNodes, RequestFailure> {
        match self.answer(server, Request::Nodes)? {
            redis::Answer::Nodes(nodes) => Ok(nodes),
            _ => Err(another(server)),
        }
    }

    /// A server's response to `CLUSTER INFO`.
    ///
    /// # Errors
    /// Fails if the server did not respond.
    pub(crate) fn cluster(self, server: &Server) -> Result<&'a InfoFields, RequestFailure> {
        match self.answer(server, Request::Cluster)? {
            redis::Answer::Information(information) => Ok(information),
            _ => Err(another(server)),
        }
    }

    /// A server's response to `INFO replication`.
    ///
    /// # Errors
    /// Fails if the server did not respond.
    pub(crate) fn replication(self, server: &Server) -> Result<&'a InfoFields, RequestFailure> {
        self.section(server, REPLICATION)
    }

    /// A server's response to `INFO server`.
    ///
    /// # Errors
    /// Fails if the server did not respond.
    pub(crate) fn program(self, server: &Server) -> Result<&'a InfoFields, RequestFailure> {
        self.section(server, SERVER)
    }

    /// A server's response to `INFO memory`.
    ///
    /// # Errors
    /// Fails if the server did not respond.
    pub(crate) fn memory(self, server: &Server) -> Result<&'a InfoFields, RequestFailure> {
        self.section(server, MEMORY)
    }

    /// The release's StatefulSets, pods and PVCs, including whether each volume has ever been used.
    pub(crate) fn inventory(
        self,
        cluster: &str,
    ) -> Result<&'a kubernetes::inventory::ReleaseInventory, RequestFailure> {
        match self.seen.answer(&Query::Inventory(cluster.to_owned())) {
            Some(Ok(Answer::Inventory(inventory))) => Ok(inventory),
            Some(Err(unanswered)) => Err(unanswered.clone()),
            _ => Err(not_asked()),
        }
    }

    /// One section of a server's response to `INFO`.
    pub(crate) fn section(
        self,
        server: &Server,
        name: &'static str,
    ) -> Result<&'a InfoFields, RequestFailure> {
        match self.answer(server, Request::Information(name))? {
            redis::Answer::Information(information) => Ok(information),
            _ => Err(another(server)),
        }
    }

    /// The key count of each database that has keys.
    pub(crate) fn keyspace(self, server: &Server) -> Result<BTreeMap<u32, u64>, RequestFailure> {
        let databases = self
            .section(server, KEYSPACE)?
            .all()
            .filter_map(|(name, value)| {
                let keys = value.strip_prefix("keys=")?.split(',').next()?;
                Some((name.strip_prefix("db")?.parse().ok()?, keys.parse().ok()?))
            });
        Ok(databases.collect())
    }

    /// Whether Kubernetes reports a server's pod as missing or not ready.
    pub(crate) fn is_unready(self, cluster: &str, server: &Server) -> bool {
        self.pods(cluster)
            .is_ok_and(|pods| !pods.iter().any(|pod| pod.name == server.pod && pod.ready))
    }

    /// The values of the revision that Helm applied last, or null if they cannot be read.
    pub(crate) fn applied(self, config_map: &str) -> serde_json::Value {
        let map = self.config_map(config_map).ok().flatten();
        map.map(|map| midships_model::input::stored_values(&map.data))
            .unwrap_or_default()
    }

    /// The current values of the settings `names`. Unsupported settings are left out.
    ///
    /// # Errors
    /// Fails if the server did not respond.
    pub(crate) fn configuration(
        self,
        server: &Server,
        names: &[String],
    ) -> Result<&'a BTreeMap<String, String>, RequestFailure> {
        match self.answer(server, Request::Configuration(names.to_vec()))? {
            redis::Answer::Configuration(settings) => Ok(settings),
            _ => Err(another(server)),
        }
    }

    /// The passwords that a server or a Sentinel accepts, and the one that it authenticates with.
    ///
    /// # Errors
    /// Fails if the server did not respond.
    pub(crate) fn passwords(
        self,
        server: &Server,
        holder: &PasswordHolder,
    ) -> Result<&'a PasswordRotationState, RequestFailure> {
        match self.answer(server, Request::Passwords(holder.clone()))? {
            redis::Answer::Passwords(passwords) => Ok(passwords),
            _ => Err(another(server)),
        }
    }

    /// Checks that a Sentinel reports the quorum to fail over `master`.
    ///
    /// # Errors
    /// Fails if there is no quorum, or if the Sentinel did not respond.
    pub(crate) fn quorum(self, sentinel: &Server, master: &str) -> Result<(), RequestFailure> {
        self.answer(sentinel, Request::Quorum(master.to_owned()))?;
        Ok(())
    }

    /// The replicas of `master`, as a Sentinel reports them.
    ///
    /// # Errors
    /// Fails if the server did not respond.
    pub(crate) fn replicas(
        self,
        sentinel: &Server,
        master: &str,
    ) -> Result<&'a [InfoFields], RequestFailure> {
        match self.answer(sentinel, Request::Replicas(master.to_owned()))? {
            redis::Answer::Replicas(replicas) => Ok(replicas),
            _ => Err(another(sentinel)),
        }
    }

    /// How many keys a server has.
    ///
    /// # Errors
    /// Fails if the server did not respond.
    pub(crate) fn keys(self, server: &Server) -> Result<u64, RequestFailure> {
        match self.answer(server, Request::Keys)? {
            redis::Answer::Keys(keys) => Ok(*keys),
            _ => Err(another(server)),
        }
    }

    /// The slots in which a server has keys.
    ///
    /// # Errors
    /// Fails if the server did not respond.
    pub(crate) fn filled(self, server: &Server) -> Result<Slots, RequestFailure> {
        match self.answer(server, Request::KeyCounts(Slots::all()))? {
            redis::Answer::KeyCounts(counts) => Ok(counts.iter().map(|(slot, _)| *slot).collect()),
            _ => Err(another(server)),
        }
    }

    /// A server's atomic slot migrations, newest first, or `None` if it does not support them.
    ///
    /// # Errors
    /// Fails if the server did not respond.
    pub(crate) fn slot_migrations(
        self,
        server: &Server,
    ) -> Result<Option<&'a [SlotMigration]>, RequestFailure> {
        match self.answer(server, Request::SlotMigrations)? {
            redis::Answer::SlotMigrations(migrations) => Ok(migrations.as_deref()),
            redis::Answer::SlotImports(imports) => Ok(Some(imports)),
            _ => Err(another(server)),
        }
    }

    /// The cluster topology, as every server of `shards` reports it.
    ///
    /// # Errors
    /// Returns the servers that did not respond.
    pub fn landscape(
        self,
        shards: &'a [Shard],
    ) -> Result<ClusterTopology<'a>, Vec<RequestFailure>> {
        let landscape = self.answering(shards);
        let servers = shards.iter().flat_map(|shard| &shard.servers);
        let silent: Vec<RequestFailure> = servers
            .filter(|server| !landscape.servers.contains_key(server.address.as_str()))
            .filter_map(|server| self.nodes(server).err())
            .collect();
        if silent.is_empty() {
            Ok(landscape)
        } else {
            Err(silent)
        }
    }

    /// The cluster topology, from only the servers of `shards` that responded.
    #[must_use]
    pub(crate) fn answering(self, shards: &'a [Shard]) -> ClusterTopology<'a> {
        let servers = shards.iter().flat_map(|shard| &shard.servers);
        let answered =
            servers.filter_map(|server| Some((server.address.as_str(), self.nodes(server).ok()?)));
        ClusterTopology {
            shards,
            servers: answered.collect(),
        }
    }
}

fn not_asked() -> RequestFailure {
    RequestFailure {
        object: "Kubernetes API".to_owned(),
        why: "was not queried".to_owned(),
    }
}

pub(crate) fn another(server: &Server) -> RequestFailure {
    RequestFailure {
        object: format!("pod {}", server.pod),
        why: "unexpected response type".to_owned(),
    }
}

/// The query for the StatefulSets of a release.
#[must_use]
pub(crate) fn ask_stateful_sets(cluster: &str) -> Query {
    Query::Kubernetes(kubernetes::Query::StatefulSets {
        cluster: cluster.to_owned(),
    })
}

/// The query for the pods of a release.
#[must_use]
pub(crate) fn ask_pods(cluster: &str) -> Query {
    Query::Kubernetes(kubernetes::Query::Pods {
        cluster: cluster.to_owned(),
    })
}

/// The query for the PVCs of a release.
#[must_use]
pub(crate) fn ask_claims(cluster: &str) -> Query {
    Query::Kubernetes(kubernetes::Query::Claims {
        cluster: cluster.to_owned(),
    })
}

/// The query for the ConfigMap `name`.
#[must_use]
pub(crate) fn ask_config_map(name: &str) -> Query {
    Query::Kubernetes(kubernetes::Query::ConfigMap {
        name: name.to_owned(),
    })
}

/// The `CLUSTER NODES` query for each server.
pub(crate) fn ask_nodes(shards: &[Shard]) -> impl Iterator<Item = Query> {
    members(shards).map(|server| Query::redis(&server.address, Request::Nodes))
}

/// The `INFO replication` query for each server.
pub(crate) fn ask_replication<'a>(
    servers: impl IntoIterator<Item = &'a Server>,
) -> impl Iterator<Item = Query> {
    let servers = servers.into_iter();
    servers.map(|server| Query::redis(&server.address, Request::Information(REPLICATION)))
}

/// The queries for each Sentinel's quorum and known replicas.
pub(crate) fn ask_sentinels(watch: &Watch) -> impl Iterator<Item = Query> {
    watch.sentinels.iter().flat_map(move |sentinel| {
        let master = || watch.master_name.clone();
        [Request::Quorum(master()), Request::Replicas(master())]
            .map(|request| Query::redis(&sentinel.address, request))
    })
}

/// The query for the password state of a server or a Sentinel.
#[must_use]
pub(crate) fn ask_passwords(server: &Server, holder: PasswordHolder) -> Query {
    Query::redis(&server.address, Request::Passwords(holder))
}

/// The `CLUSTER INFO` query for each server.
pub(crate) fn ask_cluster(shards: &[Shard]) -> impl Iterator<Item = Query> {
    members(shards).map(|server| Query::redis(&server.address, Request::Cluster))
}

/// The query for each server's atomic slot migrations.
pub(crate) fn ask_slot_migrations(shards: &[Shard]) -> impl Iterator<Item = Query> {
    members(shards).map(|server| Query::redis(&server.address, Request::SlotMigrations))
}

/// The `INFO server` query for a server.
#[must_use]
pub(crate) fn ask_program(server: &Server) -> Query {
    Query::redis(&server.address, Request::Information(SERVER))
}

/// The `INFO memory` query for a server.
#[must_use]
pub(crate) fn ask_memory(server: &Server) -> Query {
    Query::redis(&server.address, Request::Information(MEMORY))
}

/// The query for a server's key count per database.
pub(crate) fn ask_keyspace(server: &Server) -> Query {
    Query::redis(&server.address, Request::Information(KEYSPACE))
}

/// The query for the current values of the settings `names`.
#[must_use]
pub(crate) fn ask_configuration(server: &Server, names: &[String]) -> Query {
    Query::redis(&server.address, Request::Configuration(names.to_vec()))
}

/// The queries for each master's key count per slot. Servers whose role is not known yet are
/// skipped.
#[must_use]
pub(crate) fn ask_filled(view: ObservationReader<'_>, shards: &[Shard]) -> Vec<Query> {
    let servers = shards.iter().flat_map(|shard| &shard.servers);
    let masters = servers.filter(|server| {
        view.nodes(server)
            .is_ok_and(|nodes| nodes.myself.is_master())
    });
    masters
        .map(|server| Query::redis(&server.address, Request::KeyCounts(Slots::all())))
        .collect()
}

/// The topology of a cluster: the `CLUSTER NODES` response of each server.
#[derive(Clone, Debug)]
pub struct ClusterTopology<'a> {
    shards: &'a [Shard],
    servers: BTreeMap<&'a str, &'a ClusterNodes>,
}

/// A server with its `CLUSTER NODES` response.
#[derive(Clone, Copy, Debug)]
pub struct ServerClusterView<'a> {
    /// The server that responded.
    pub server: &'a Server,
    /// The nodes that it knows, including itself.
    pub nodes: &'a ClusterNodes,
}

impl<'a> ServerClusterView<'a> {
    /// The server's own entry in `CLUSTER NODES`.
    #[must_use]
    pub fn myself(&self) -> &'a Node {
        &self.nodes.myself
    }

    /// Whether the server has never joined a cluster: it has no slots, no master and no known
    /// nodes.
    #[must_use]
    pub(crate) fn is_virgin(&self) -> bool {
        let myself = self.myself();
        myself.is_master() && myself.slots.is_empty() && self.nodes.others.is_empty()
    }

    /// The master node that this server replicates from.
    pub(crate) fn followed(&self) -> Option<&'a NodeId> {
        match &self.myself().role {
            redis::Role::Replica { of } => of.as_ref(),
            _ => None,
        }
    }

    /// Whether the server has not completed a cluster handshake with any other node.
    pub(crate) fn is_alone(&self) -> bool {
        self.nodes.others.values().all(|node| node.is_meeting)
    }

    /// Whether `id` is this server, or a node with which it has completed the handshake.
    #[must_use]
    pub(crate) fn knows(&self, id: &NodeId) -> bool {
        let other = self.nodes.others.get(id);
        *id == self.myself().id || other.is_some_and(|node| !node.is_meeting)
    }
}

impl<'a> ClusterTopology<'a> {
    /// All servers, shard by shard.
    pub(crate) fn servers(&self) -> impl Iterator<Item = ServerClusterView<'a>> + '_ {
        self.shards.iter().flat_map(|shard| self.of(shard))
    }

    /// All servers, with the numbers of their shards.
    pub(crate) fn numbered(&self) -> impl Iterator<Item = (u32, ServerClusterView<'a>)> + '_ {
        let shards = self.shards.iter();
        shards.flat_map(|shard| self.of(shard).map(|one| (shard.number, one)))
    }

    /// The servers of a shard.
    pub(crate) fn of<'b>(
        &'b self,
        shard: &'a Shard,
    ) -> impl Iterator<Item = ServerClusterView<'a>> + 'b {
        shard.servers.iter().filter_map(|server| {
            let nodes = self.servers.get(server.address.as_str())?;
            Some(ServerClusterView { server, nodes })
        })
    }

    /// The shards that were queried, including servers that did not respond.
    #[must_use]
    pub fn shards(&self) -> &'a [Shard] {
        self.shards
    }

    /// The master of a shard. If several servers have that role, the one with slots is preferred,
    /// then one with a replica in the shard, then the first.
    #[must_use]
    pub fn master(&self, shard: &'a Shard) -> Option<ServerClusterView<'a>> {
        let masters = || {
            self.of(shard)
                .filter(|standing| standing.myself().is_master())
        };
        let followed = |id: &NodeId| {
            self.of(shard).any(|standing| {
                standing.myself().role
                    == redis::Role::Replica {
                        of: Some(id.clone()),
                    }
            })
        };
        masters()
            .find(|standing| !standing.myself().slots.is_empty())
            .or_else(|| masters().find(|standing| followed(&standing.myself().id)))
            .or_else(|| masters().next())
    }

    /// The master of a shard, if it responded and has slots.
    pub(crate) fn owner(&self, shard: &'a Shard) -> Option<ServerClusterView<'a>> {
        self.master(shard)
            .filter(|master| !master.myself().slots.is_empty())
    }

    /// Whether a node is one of the servers that responded.
    pub(crate) fn has(&self, id: &NodeId) -> bool {
        self.servers.values().any(|nodes| nodes.myself.id == *id)
    }

    /// Whether a replica may hold the last copy of some slots: its master has slots that none of
    /// the responding servers owns.
    pub(crate) fn is_last_copy(&self, replica: &ServerClusterView<'_>) -> bool {
        let master = replica
            .followed()
            .and_then(|id| replica.nodes.others.get(id));
        master.is_some_and(|master| !master.slots.without(&self.owned()).is_empty())
    }

    /// A shard with only the servers that responded.
    pub(crate) fn responding(&self, shard: &'a Shard) -> Shard {
        Shard {
            number: shard.number,
            servers: self.of(shard).map(|one| one.server.clone()).collect(),
        }
    }

    /// The slots that the responding servers claim for themselves.
    #[must_use]
    pub(crate) fn owned(&self) -> Slots {
        let slots = self.servers().map(|standing| &standing.myself().slots);
        slots.collect()
    }

    /// The slots that have an owner according to any server, even if that owner is down.
    #[must_use]
    pub(crate) fn assigned(&self) -> Slots {
        let owners = self.servers().map(|standing| standing.nodes.owners());
        let told: Slots = owners.flat_map(BTreeMap::into_values).collect();
        told.or(&self.owned())
    }

    /// The nodes that are not among the responding servers, each with a server that knows it.
    pub(crate) fn strangers(&self) -> impl Iterator<Item = (&'a Server, &'a Node)> + '_ {
        self.servers().flat_map(|standing| {
            let unknown = |node: &&Node| {
                !node.is_meeting && !self.servers().any(|other| other.myself().id == node.id)
            };
            standing
                .nodes
                .others
                .values()
                .filter(unknown)
                .map(move |node| (standing.server, node))
        })
    }
}

/// Formats the failed queries as one line.
pub(crate) fn describe_failures(silent: &[RequestFailure]) -> String {
    let told = silent
        .iter()
        .map(|one| format!("{}: {}", one.object, one.why));
    told.collect::<Vec<_>>().join("; ")
}

/// The servers of some shards.
pub(crate) fn members(shards: &[Shard]) -> impl Iterator<Item = &Server> {
    shards.iter().flat_map(|shard| &shard.servers)
}

/// The queries for the cluster state and the replication state of every server.
pub(crate) fn ask_health(shards: &[Shard]) -> impl Iterator<Item = Query> {
    ask_cluster(shards).chain(ask_replication(members(shards)))
}

/// The error that stops an operation because no server of a shard is a master.
pub(crate) fn without_master(shard: &Shard) -> Problem {
    let pods: Vec<&str> = shard
        .servers
        .iter()
        .map(|server| server.pod.as_str())
        .collect();
    Problem {
        object: format!("shard {}", shard.number),
        why: format!("it has no master: {} all replicate from a node outside the shard", pods.join(", ")),
        remedy: "restore the shard's master, or run CLUSTER FAILOVER FORCE on one of these pods; then run the upgrade \
         again"
            .to_owned(),
    }
}
