//! Discovers the topology from the given addresses, by querying each server and then the peers that
//! it reports.

use std::collections::{BTreeMap, BTreeSet};

use midships_answers::Problem;
use midships_client_redis::connection::Answer;
use midships_client_redis::{ClusterNodes, Health, InfoFields, Role, Slots};

use crate::TargetServers;
use crate::ask::{AddressedQueries, QuerySession, QueryTransport};
use crate::query::Query;
use crate::reading::{names, read, text};

/// The maximum number of discovery rounds. Real replication chains are much shorter.
const ROUNDS: usize = 8;
/// The maximum number of servers to query.
const MOST_SERVERS: usize = 2_000;

/// A server that responded.
#[derive(Clone, Debug, Default)]
pub(crate) struct DiscoveredServer {
    /// The address at which this process reached it.
    pub(crate) reached: String,
    /// Other addresses at which it responded.
    pub(crate) aliases: Vec<String>,
    /// The addresses by which others know it.
    pub(crate) addresses: BTreeSet<String>,
    /// Its `INFO` response.
    pub(crate) information: InfoFields,
    /// Its `CLUSTER NODES` response, if it is a cluster node.
    pub(crate) view: Option<ClusterNodes>,
    /// Its `CLUSTER INFO` response, if it is a cluster node.
    pub(crate) cluster: Option<InfoFields>,
    /// The masters that it monitors, by name, if it is a Sentinel.
    pub(crate) watched: Option<BTreeMap<String, MonitoredMaster>>,
}

/// One Sentinel's view of a monitored master.
#[derive(Clone, Debug, Default)]
pub(crate) struct MonitoredMaster {
    /// The master's entry in `SENTINEL MASTERS`.
    pub(crate) master: BTreeMap<String, String>,
    /// The entries of `SENTINEL REPLICAS`.
    pub(crate) replicas: Vec<BTreeMap<String, String>>,
    /// The entries of `SENTINEL SENTINELS`.
    pub(crate) sentinels: Vec<BTreeMap<String, String>>,
    /// The error of `SENTINEL CKQUORUM`, if a failover is impossible.
    pub(crate) without_quorum: Option<String>,
}

impl DiscoveredServer {
    /// The server's mode, which Valkey 9 reports under another field name.
    pub(crate) fn mode(&self) -> Option<&str> {
        let old = self.information.text("redis_mode");
        old.or_else(|| self.information.text("server_mode"))
    }

    pub(crate) fn is_sentinel(&self) -> bool {
        self.mode() == Some("sentinel")
    }

    pub(crate) fn is_master(&self) -> bool {
        self.information.text("role") == Some("master")
    }

    /// The address to show: one that its peers use, or else the one at which it was reached.
    pub(crate) fn address(&self) -> &str {
        let others = self.addresses.first();
        others.unwrap_or(&self.reached)
    }

    /// The address of its master, if it is a replica outside a cluster.
    pub(crate) fn master(&self) -> Option<String> {
        let host = self.information.text("master_host")?;
        let port: u16 = self.information.value("master_port")?;
        Some(address(host, port))
    }

    /// The addresses of its replicas, each with the seconds since its last acknowledgment.
    pub(crate) fn replicas(&self) -> impl Iterator<Item = (String, Option<u64>)> {
        let of_replicas = self.information.all().filter(|(name, _)| {
            let number = name.strip_prefix("slave");
            number.is_some_and(|number| number.parse::<u32>().is_ok())
        });
        of_replicas.filter_map(|(_, value)| {
            let fields = fields(value);
            let replica = address(fields.get("ip")?, fields.get("port")?.parse().ok()?);
            let heard = fields.get("lag").and_then(|lag| lag.parse().ok());
            (replica != STANDBY).then_some((replica, heard))
        })
    }

    /// The addresses of the peers that it reports.
    fn peer_addresses(&self) -> Vec<String> {
        let mut others: Vec<String> = self.master().into_iter().collect();
        others.extend(self.replicas().map(|(address, _)| address));
        if let Some(view) = &self.view {
            let there = view.others.values().filter(|node| !node.host.is_empty());
            others = there.map(|node| address(&node.host, node.port)).collect();
        }
        for watched in self.watched.iter().flat_map(BTreeMap::values) {
            let all = std::iter::once(&watched.master)
                .chain(&watched.replicas)
                .chain(&watched.sentinels);
            others.extend(all.filter_map(address_in));
        }
        others
    }

    /// An identifier that is independent of the address: the node ID, or else the run ID.
    fn identity(&self) -> Option<&str> {
        let id = self.view.as_ref().map(|view| view.myself.id.as_str());
        id.or_else(|| self.information.text("run_id"))
    }
}

/// The placeholder address that the servers of a standby release, which replicates from another
/// release, announce to the master there. No server is reachable at this address.
const STANDBY: &str = "127.0.0.1:1";

/// Formats `host:port`, with brackets around an IPv6 host.
pub(crate) fn address(host: &str, port: u16) -> String {
    if host.contains(':') {
        format!("[{host}]:{port}")
    } else {
        format!("{host}:{port}")
    }
}

/// The address in a Sentinel's entry for a server.
pub(crate) fn address_in(fields: &BTreeMap<String, String>) -> Option<String> {
    Some(address(
        fields.get("ip")?,
        fields.get("port")?.parse().ok()?,
    ))
}

/// Parses a list such as `a=1,b=2`.
pub(crate) fn fields(text: &str) -> BTreeMap<&str, &str> {
    let pairs = text.split(',').filter_map(|pair| pair.split_once('='));
    pairs.collect()
}

/// The deployment mode of the discovered servers.
#[derive(Clone, Copy, Debug, Eq, PartialEq, serde::Serialize)]
#[serde(rename_all = "camelCase")]
pub enum DeploymentMode {
    /// A Redis Cluster, whose masters partition the keyspace.
    Cluster,
    /// Masters with replicas, monitored by Sentinels.
    Sentinel,
    /// A master, with or without replicas.
    Standalone,
}

/// A server to read keys from.
#[derive(Clone, Debug, Eq, PartialEq)]
pub(crate) struct KeyspaceServer {
    /// The address at which this process reaches it.
    pub(crate) reached: String,
    /// The address to show in the output.
    pub(crate) address: String,
    /// The slots that it owns, or `None` outside a cluster, where it has all keys.
    pub(crate) slots: Option<Slots>,
}

impl KeyspaceServer {
    /// Sends queries about keys that this server returned from `SCAN`, including keys in slots that
    /// it is still importing.
    pub(crate) async fn ask<S: QueryTransport>(
        &self,
        asking: &QuerySession<'_, S>,
        queries: &[Query],
    ) -> Result<Vec<Answer>, Problem> {
        if self.slots.is_some() {
            asking.one_with_asking(&self.reached, queries).await
        } else {
            asking.one(&self.reached, queries).await
        }
    }
}

/// The result of discovery.
#[derive(Clone, Debug, Default)]
pub(crate) struct DiscoveredTopology {
    /// The servers that responded.
    pub(crate) found: Vec<DiscoveredServer>,
    /// The error of each server that did not respond, by address.
    pub(crate) silent: BTreeMap<String, Problem>,
    /// The error replies and the responses that could not be parsed.
    pub(crate) problems: BTreeSet<Problem>,
}

impl DiscoveredTopology {
    /// Discovers all servers, starting from the addresses in `scope`.
    pub(crate) async fn ask<S: QueryTransport>(
        asking: &QuerySession<'_, S>,
        scope: &TargetServers,
    ) -> Self {
        let mut landscape = Self::default();
        let mut asked = BTreeSet::new();
        let mut due = scope.servers.clone();
        for _ in 0..ROUNDS {
            due.retain(|address| asked.insert(address.clone()));
            let room = MOST_SERVERS.saturating_sub(landscape.found.len());
            due.truncate(room);
            if due.is_empty() {
                break;
            }
            let mut new = landscape.probe(asking, &due).await;
            landscape.clusters(asking, &mut new).await;
            landscape.sentinels(asking, &mut new).await;
            landscape.add(new);
            due = landscape.unvisited_peers();
        }
        landscape
    }

    /// Sends `INFO` to newly discovered addresses.
    async fn probe<S: QueryTransport>(
        &mut self,
        asking: &QuerySession<'_, S>,
        due: &[String],
    ) -> Vec<DiscoveredServer> {
        let questions: Vec<AddressedQueries> = due
            .iter()
            .map(|address| (address.clone(), vec![Query::Information]))
            .collect();
        let mut new = Vec::new();
        for (reached, answers) in due.iter().zip(asking.all(&questions).await) {
            let answer = answers.and_then(|mut answers| {
                let expected = "INFO output";
                read(reached, answers.pop(), expected, text)
            });
            match answer {
                Ok(text) => new.push(DiscoveredServer {
                    reached: reached.clone(),
                    information: InfoFields::of(&text),
                    ..DiscoveredServer::default()
                }),
                Err(problem) => {
                    self.silent.insert(reached.clone(), problem);
                }
            }
        }
        new
    }

    /// Fetches `CLUSTER NODES` and `CLUSTER INFO` from the newly discovered servers that are Redis
    /// Cluster nodes.
    async fn clusters<S: QueryTransport>(
        &mut self,
        asking: &QuerySession<'_, S>,
        new: &mut [DiscoveredServer],
    ) {
        let mut nodes: Vec<&mut DiscoveredServer> = new
            .iter_mut()
            .filter(|found| found.mode() == Some("cluster"))
            .collect();
        let of = |found: &&mut DiscoveredServer| {
            let queries = vec![Query::Nodes, Query::Cluster];
            (found.reached.clone(), queries)
        };
        let questions: Vec<AddressedQueries> = nodes.iter().map(of).collect();
        for (found, answers) in nodes.iter_mut().zip(asking.all(&questions).await) {
            let reached = found.reached.clone();
            let heard = answers.and_then(|answers| {
                let mut answers = answers.into_iter();
                let view = read(&reached, answers.next(), "CLUSTER NODES output", |value| {
                    text(value)?.parse().ok()
                })?;
                let cluster = read(&reached, answers.next(), "CLUSTER INFO output", text)?;
                Ok((view, InfoFields::of(&cluster)))
            });
            match heard {
                Ok((view, cluster)) => {
                    found.view = Some(view);
                    found.cluster = Some(cluster);
                }
                Err(problem) => {
                    self.problems.insert(problem);
                }
            }
        }
    }

    /// Fetches the monitored masters from the newly discovered servers that are Sentinels.
    async fn sentinels<S: QueryTransport>(
        &mut self,
        asking: &QuerySession<'_, S>,
        new: &mut [DiscoveredServer],
    ) {
        let mut sentinels: Vec<&mut DiscoveredServer> =
            new.iter_mut().filter(|found| found.is_sentinel()).collect();
        let of = |found: &&mut DiscoveredServer| (found.reached.clone(), vec![Query::Masters]);
        let questions: Vec<AddressedQueries> = sentinels.iter().map(of).collect();
        let mut sets = Vec::new();
        for (found, answers) in sentinels.iter_mut().zip(asking.all(&questions).await) {
            let masters = answers.and_then(|mut answers| {
                let expected = "SENTINEL MASTERS output";
                read(&found.reached, answers.pop(), expected, list_of_names)
            });
            match masters {
                Ok(masters) => sets.push(masters),
                Err(problem) => {
                    sets.push(Vec::new());
                    self.problems.insert(problem);
                }
            }
        }
        let of_sets =
            |(found, masters): (&&mut DiscoveredServer, &Vec<BTreeMap<String, String>>)| {
                let names = masters.iter().filter_map(|master| master.get("name"));
                let each = names.flat_map(|name| {
                    [Query::Replicas, Query::Sentinels, Query::Quorum]
                        .map(|query| query(name.clone()))
                });
                (found.reached.clone(), each.collect())
            };
        let questions: Vec<AddressedQueries> = sentinels.iter().zip(&sets).map(of_sets).collect();
        let answers = asking.all(&questions).await;
        for ((found, masters), answers) in sentinels.iter_mut().zip(sets).zip(answers) {
            let watched =
                answers.and_then(|answers| parse_monitored(&found.reached, masters, answers));
            match watched {
                Ok(watched) => found.watched = Some(watched),
                Err(problem) => {
                    self.problems.insert(problem);
                }
            }
        }
    }

    /// Adds servers, merging those that were reached at several addresses.
    fn add(&mut self, new: Vec<DiscoveredServer>) {
        for found in new {
            let is_same = |known: &&mut DiscoveredServer| {
                known.identity().is_some() && known.identity() == found.identity()
            };
            match self.found.iter_mut().find(is_same) {
                Some(known) => known.aliases.push(found.reached),
                None => self.found.push(found),
            }
        }
        self.name();
    }

    /// Records the addresses by which each server's peers know it.
    fn name(&mut self) {
        let told: BTreeSet<String> = self
            .found
            .iter()
            .flat_map(DiscoveredServer::peer_addresses)
            .collect();
        for found in &mut self.found {
            let own = std::iter::once(&found.reached).chain(&found.aliases);
            found.addresses = own
                .filter(|address| told.contains(*address))
                .cloned()
                .collect();
            if let Some(view) = &found.view
                && !view.myself.host.is_empty()
            {
                found.addresses = BTreeSet::from([address(&view.myself.host, view.myself.port)]);
            }
        }
    }

    /// The peer addresses that do not belong to a server that has already responded.
    fn unvisited_peers(&self) -> Vec<String> {
        let own: BTreeSet<&String> = self
            .found
            .iter()
            .flat_map(|found| &found.addresses)
            .collect();
        let others: BTreeSet<String> = self
            .found
            .iter()
            .flat_map(DiscoveredServer::peer_addresses)
            .collect();
        let new = others.into_iter().filter(|address| !own.contains(address));
        new.collect()
    }

    /// The responding servers that hold data, which excludes Sentinels.
    pub(crate) fn with_keys(&self) -> impl Iterator<Item = &DiscoveredServer> {
        self.found.iter().filter(|found| !found.is_sentinel())
    }

    /// The `CLUSTER NODES` response of each cluster node.
    pub(crate) fn views(&self) -> impl Iterator<Item = &ClusterNodes> {
        self.found.iter().filter_map(|found| found.view.as_ref())
    }

    /// The monitored masters of each Sentinel.
    pub(crate) fn watching(&self) -> impl Iterator<Item = &BTreeMap<String, MonitoredMaster>> {
        self.found.iter().filter_map(|found| found.watched.as_ref())
    }

    /// The cluster node with this node ID.
    pub(crate) fn by_node_id(&self, id: &str) -> Option<&DiscoveredServer> {
        self.found.iter().find(|found| {
            let view = found.view.as_ref();
            view.is_some_and(|view| view.myself.id.as_str() == id)
        })
    }

    /// The deployment mode, or `None` if no server responded.
    pub(crate) fn kind(&self) -> Option<DeploymentMode> {
        let has = |mode| self.found.iter().any(|found| found.mode() == Some(mode));
        if has("cluster") {
            Some(DeploymentMode::Cluster)
        } else if has("sentinel") {
            Some(DeploymentMode::Sentinel)
        } else if self.found.is_empty() {
            None
        } else {
            Some(DeploymentMode::Standalone)
        }
    }

    /// The server that is known under an address.
    pub(crate) fn at(&self, address: &str) -> Option<&DiscoveredServer> {
        let is_at = |found: &&DiscoveredServer| {
            found.reached == address
                || found.addresses.contains(address)
                || found.aliases.iter().any(|alias| alias == address)
        };
        self.found.iter().find(is_at)
    }

    /// The `CLUSTER NODES` response whose slot owners most nodes agree on. The higher configuration
    /// epoch breaks a tie.
    pub(crate) fn reference(&self) -> Option<&ClusterNodes> {
        let views: Vec<&ClusterNodes> = self.views().collect();
        let weight = |view: &&&ClusterNodes| {
            let same = views.iter().filter(|other| other.owners() == view.owners());
            let epoch = view.all().map(|node| node.epoch).max();
            (
                same.count(),
                epoch,
                std::cmp::Reverse(view.myself.id.clone()),
            )
        };
        views.iter().max_by_key(weight).copied()
    }

    /// The masters to read keys from, and a problem for each part of the keyspace that is
    /// unavailable.
    pub(crate) fn keyspace_servers(
        &self,
        scope: &TargetServers,
    ) -> (Vec<KeyspaceServer>, Vec<Problem>) {
        match self.reference() {
            Some(reference) => self.cluster_keyspace(reference),
            None => self.replicated_keyspace(scope),
        }
    }

    fn cluster_keyspace(&self, reference: &ClusterNodes) -> (Vec<KeyspaceServer>, Vec<Problem>) {
        let mut places = Vec::new();
        let mut problems = Vec::new();
        let masters = reference
            .all()
            .filter(|node| node.role == Role::Master && !node.slots.is_empty());
        for node in masters {
            let found = self.by_node_id(node.id.as_str());
            let told = address(&node.host, node.port);
            match found {
                Some(found) => places.push(KeyspaceServer {
                    reached: found.reached.clone(),
                    address: found.address().to_owned(),
                    slots: Some(node.slots.clone()),
                }),
                None => problems.push(match self.silent.get(&told) {
                    Some(problem) => problem.clone(),
                    None => Problem::new(
                        told,
                        "owns slots but was not queried because its address is unknown",
                    ),
                }),
            }
            if node.health == Health::Failed {
                problems.push(Problem::new(
                    address(&node.host, node.port),
                    "has failed; its keys are unavailable",
                ));
            }
        }
        let covered: Slots = places
            .iter()
            .filter_map(|place| place.slots.as_ref())
            .collect();
        let lacking = Slots::all().without(&covered);
        if !lacking.is_empty() {
            problems.push(Problem::new(
                "the cluster",
                format!("has slots that cannot be queried: {}", ranges(&lacking)),
            ));
        }
        places.sort_by_key(|place| place.slots.as_ref().and_then(|slots| slots.iter().next()));
        (places, problems)
    }

    fn replicated_keyspace(&self, scope: &TargetServers) -> (Vec<KeyspaceServer>, Vec<Problem>) {
        let of_sets: BTreeMap<&String, BTreeSet<String>> = self.watched_masters();
        if self.kind() == Some(DeploymentMode::Sentinel) {
            let chosen = match (&scope.set, of_sets.len()) {
                (Some(set), _) => of_sets.get(set),
                (None, 1) => of_sets.values().next(),
                (None, _) => None,
            };
            let Some(chosen) = chosen else {
                return (Vec::new(), vec![master_choice_problem(scope, &of_sets)]);
            };
            return self.keyspace_at(chosen);
        }
        let masters = self.found.iter().filter(|found| found.is_master());
        let masters: BTreeSet<String> = masters.map(|found| found.address().to_owned()).collect();
        // A standby release has no master of its own: its servers have replica priority 0, and
        // replicate from a master at another location. Read keys from the most up-to-date one.
        let standbys = self.found.iter().filter(|found| {
            found.information.text("slave_priority") == Some("0")
                && found.master().is_some_and(|master| master != STANDBY)
        });
        let newest = standbys.max_by_key(|found| {
            (
                found
                    .information
                    .all()
                    .any(|(_, value)| value.starts_with("keys=")),
                found.information.value::<u64>("master_repl_offset"),
            )
        });
        if let Some(found) = newest.filter(|_| masters.is_empty()) {
            let place = KeyspaceServer {
                reached: found.reached.clone(),
                address: found.address().to_owned(),
                slots: None,
            };
            return (vec![place], Vec::new());
        }
        if masters.is_empty() {
            let mut problems: Vec<Problem> = self.silent.values().cloned().collect();
            problems.push(Problem::new("the servers", "have no reachable master"));
            return (Vec::new(), problems);
        }
        let (places, mut problems) = self.keyspace_at(&masters);
        if places.len() > 1 {
            let why = format!(
                "include unrelated masters: {}; pass only one to --servers",
                masters.into_iter().collect::<Vec<_>>().join(", ")
            );
            problems.push(Problem::new("the servers", why));
        }
        (places, problems)
    }

    /// The master addresses that the Sentinels report, by master name.
    fn watched_masters(&self) -> BTreeMap<&String, BTreeSet<String>> {
        let mut masters: BTreeMap<&String, BTreeSet<String>> = BTreeMap::new();
        for watched in self.watching() {
            for (set, watched) in watched {
                let of_set = masters.entry(set).or_default();
                of_set.extend(address_in(&watched.master));
            }
        }
        masters
    }

    fn keyspace_at(&self, addresses: &BTreeSet<String>) -> (Vec<KeyspaceServer>, Vec<Problem>) {
        let mut places = Vec::new();
        let mut problems = Vec::new();
        for address in addresses {
            match self.at(address) {
                Some(found) if found.is_master() => places.push(KeyspaceServer {
                    reached: found.reached.clone(),
                    address: found.address().to_owned(),
                    slots: None,
                }),
                Some(_) => problems.push(Problem::new(
                    address,
                    "is not a master, although Sentinel reports it as one; try again in a few seconds",
                )),
                None => problems.extend(self.silent.get(address).cloned()),
            }
        }
        (places, problems)
    }
}

fn master_choice_problem(
    scope: &TargetServers,
    of_sets: &BTreeMap<&String, BTreeSet<String>>,
) -> Problem {
    let known: Vec<&str> = of_sets.keys().map(|set| set.as_str()).collect();
    let known = known.join(", ");
    match &scope.set {
        Some(set) => Problem::new(
            set,
            format!("is not a monitored master name; pass one of these to --set: {known}"),
        ),
        None if of_sets.is_empty() => Problem::new("the Sentinels", "do not monitor any master"),
        None => Problem::new(
            "the Sentinels",
            format!("monitor several masters; select one with --set: {known}"),
        ),
    }
}

/// Formats slots as ranges, abbreviated after the first few.
pub(crate) fn ranges(slots: &Slots) -> String {
    const SHOWN: usize = 4;
    let text = slots.to_string();
    let all: Vec<&str> = text.split(',').collect();
    let shown = all
        .iter()
        .take(SHOWN)
        .copied()
        .collect::<Vec<_>>()
        .join(",");
    match all.len().saturating_sub(SHOWN) {
        0 => shown,
        more => format!("{shown} and {more} more ranges"),
    }
}

/// Parses an array of field-value maps.
fn list_of_names(value: &redis::Value) -> Option<Vec<BTreeMap<String, String>>> {
    crate::reading::list(value)?.iter().map(names).collect()
}

/// Parses a Sentinel's responses, of which there are three per monitored master.
fn parse_monitored(
    address: &str,
    masters: Vec<BTreeMap<String, String>>,
    answers: Vec<Answer>,
) -> Result<BTreeMap<String, MonitoredMaster>, Problem> {
    let mut answers = answers.into_iter();
    let mut sets = BTreeMap::new();
    for master in masters {
        let Some(name) = master.get("name").cloned() else {
            continue;
        };
        let mut replicas = read(
            address,
            answers.next(),
            "SENTINEL REPLICAS output",
            list_of_names,
        )?;
        replicas.retain(|replica| address_in(replica).as_deref() != Some(STANDBY));
        let sentinels = read(
            address,
            answers.next(),
            "SENTINEL SENTINELS output",
            list_of_names,
        )?;
        let without_quorum = match answers.next() {
            Some(Err(refusal)) => Some(refusal.to_string()),
            _ => None,
        };
        sets.insert(
            name,
            MonitoredMaster {
                master,
                replicas,
                sentinels,
                without_quorum,
            },
        );
    }
    Ok(sets)
}

/// The address that the output uses for a server, given any of its addresses.
pub(crate) fn display_address(landscape: &DiscoveredTopology, known: String) -> String {
    match landscape.at(&known) {
        Some(found) => found.address().to_owned(),
        None => known,
    }
}
