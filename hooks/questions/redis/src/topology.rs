//! Reports the servers, their replication relationships and their problems.

mod agreement;
mod drawing;
mod health;
mod server;

use std::collections::{BTreeMap, BTreeSet};

use midships_answers::{
    Column, Problem, QueryResult, or_nothing, table_with_optional, with_problems,
};
use midships_client_redis::{InfoFields, Node, Role, SLOTS, Slots};
use serde::Serialize;

use self::server::find_discovered;
pub use self::server::{ReplicationRole, Server, State};
use crate::TargetServers;
use crate::ask::{QuerySession, QueryTransport};
use crate::figures;
use crate::landscape::{
    DeploymentMode, DiscoveredTopology, address, address_in, display_address, ranges,
};

/// The discovered servers, with their roles and health.
#[derive(Clone, Debug, PartialEq, Serialize)]
#[serde(rename_all = "camelCase")]
pub struct Topology {
    /// The deployment mode, or `None` if no server responded.
    pub kind: Option<DeploymentMode>,
    /// The data servers. Each master is followed by its replicas.
    pub servers: Vec<Server>,
    /// The Sentinels, including those that did not respond.
    pub sentinels: Vec<Sentinel>,
    /// In a cluster, how many of the 16384 slots have a responding master.
    pub slots_served: Option<u16>,
    /// The failed queries and the anomalies that were found.
    pub problems: Vec<Problem>,
}

/// The state of one Sentinel.
#[derive(Clone, Debug, Default, PartialEq, Serialize)]
#[serde(rename_all = "camelCase")]
pub struct Sentinel {
    /// Its address, as others know it.
    pub address: String,
    /// Whether it responded.
    pub is_answering: bool,
    /// The Sentinel's Redis or Valkey version, if it responded.
    pub version: Option<String>,
    /// The time since the Sentinel process started.
    pub uptime_seconds: Option<u64>,
    /// The masters that it monitors.
    pub sets: Vec<SentinelMasterView>,
}

/// A monitored master and its replicas, as one Sentinel sees them.
#[derive(Clone, Debug, Default, PartialEq, Serialize)]
#[serde(rename_all = "camelCase")]
pub struct SentinelMasterView {
    /// The name under which the master is monitored.
    pub name: String,
    /// The master's address.
    pub master: Option<String>,
    /// The master's flags, such as `master,s_down`.
    pub flags: String,
    /// How many Sentinels must agree that the master is down.
    pub quorum: Option<u64>,
    /// How many other Sentinels it knows.
    pub other_sentinels: Option<u64>,
    /// How many replicas it knows.
    pub replicas: Option<u64>,
}

impl Topology {
    /// Discovers the servers from `scope`, and queries the state of each.
    pub async fn ask<S: QueryTransport>(servers: &S, scope: &TargetServers) -> Self {
        let asking = QuerySession::new(servers);
        Self::tabulate(&DiscoveredTopology::ask(&asking, scope).await)
    }

    fn tabulate(landscape: &DiscoveredTopology) -> Self {
        let mut servers = match landscape.kind() {
            Some(DeploymentMode::Cluster) => cluster_servers(landscape),
            _ => non_cluster_servers(landscape),
        };
        measure(landscape, &mut servers);
        let mut problems = landscape.problems.clone();
        problems.extend(landscape.silent.values().cloned());
        problems.extend(agreement::cluster_disagreements(landscape));
        problems.extend(agreement::sentinel_disagreements(landscape));
        problems.extend(health::server_problems(landscape, &servers));
        let slots_served = landscape.reference().map(|_| {
            let up = servers.iter().filter(|server| {
                server.part == ReplicationRole::Master
                    && matches!(server.state, State::Well | State::Suspected)
            });
            up.filter_map(|server| server.slots.as_ref())
                .collect::<Slots>()
                .len()
        });
        Self {
            kind: landscape.kind(),
            servers: sort_servers(servers),
            sentinels: sentinels(landscape),
            slots_served,
            problems: problems.into_iter().collect(),
        }
    }

    fn summary(&self) -> String {
        let number = |part| {
            self.servers
                .iter()
                .filter(|server| server.part == part)
                .count()
        };
        let servers = format!(
            "{} and {}",
            pluralize(number(ReplicationRole::Master), "master"),
            pluralize(number(ReplicationRole::Replica), "replica")
        );
        match self.kind {
            Some(DeploymentMode::Cluster) => format!(
                "cluster with {servers}; {} of {SLOTS} slots are served\n",
                self.slots_served.unwrap_or_default()
            ),
            Some(DeploymentMode::Sentinel) => format!(
                "{servers}, monitored by {}\n",
                pluralize(self.sentinels.len(), "Sentinel")
            ),
            Some(DeploymentMode::Standalone) => format!("{servers}, standalone\n"),
            None => "no server responded\n".to_owned(),
        }
    }
}

fn pluralize(number: usize, what: &str) -> String {
    let end = if number == 1 { "" } else { "s" };
    format!("{number} {what}{end}")
}

/// The nodes of a cluster according to the majority view, plus the nodes that only a minority
/// knows.
fn cluster_servers(landscape: &DiscoveredTopology) -> Vec<Server> {
    let mut nodes: BTreeMap<&str, &Node> = BTreeMap::new();
    let views = landscape.views();
    for view in landscape.reference().into_iter().chain(views) {
        for node in view.all().filter(|node| !node.is_meeting) {
            nodes.entry(node.id.as_str()).or_insert(node);
        }
    }
    let told = |node: &Node| {
        if node.host.is_empty() {
            // A Redis Cluster node does not know its own IP until another node has contacted it, so
            // look it up by node ID.
            let found = landscape.by_node_id(node.id.as_str());
            found.map_or_else(|| node.id.to_string(), |found| found.reached.clone())
        } else {
            address(&node.host, node.port)
        }
    };
    let server = |node: &&Node| {
        let (part, master) = match &node.role {
            Role::Master => (ReplicationRole::Master, None),
            Role::Replica { of } => (ReplicationRole::Replica, of.as_ref()),
            Role::Unknown => (ReplicationRole::Unknown, None),
        };
        let master = master.map(|id| match nodes.get(id.as_str()) {
            Some(master) => told(master),
            None => id.to_string(),
        });
        Server {
            address: told(node),
            id: Some(node.id.to_string()),
            part,
            master,
            slot_count: (part == ReplicationRole::Master).then(|| node.slots.len()),
            slots: (part == ReplicationRole::Master).then(|| node.slots.clone()),
            epoch: Some(node.epoch),
            ..Server::default()
        }
    };
    nodes.values().map(server).collect()
}

/// The servers outside a cluster: those that responded, and those that only their peers report.
fn non_cluster_servers(landscape: &DiscoveredTopology) -> Vec<Server> {
    let mut servers: BTreeMap<String, Server> = BTreeMap::new();
    for found in landscape.found.iter().filter(|found| !found.is_sentinel()) {
        let master = found
            .master()
            .map(|master| display_address(landscape, master));
        let server = Server {
            address: found.address().to_owned(),
            part: if found.is_master() {
                ReplicationRole::Master
            } else {
                ReplicationRole::Replica
            },
            master: master.filter(|_| !found.is_master()),
            ..Server::default()
        };
        servers.insert(server.address.clone(), server);
    }
    for found in &landscape.found {
        for watched in found.watched.iter().flatten() {
            add_monitored(landscape, &mut servers, watched.0, watched.1);
        }
        if let Some(master) = found.master() {
            add_reported(
                landscape,
                &mut servers,
                &master,
                ReplicationRole::Master,
                None,
            );
        }
        for (replica, _) in found.replicas() {
            let master = Some(found.address().to_owned());
            add_reported(
                landscape,
                &mut servers,
                &replica,
                ReplicationRole::Replica,
                master,
            );
        }
    }
    servers.into_values().collect()
}

fn add_monitored(
    landscape: &DiscoveredTopology,
    servers: &mut BTreeMap<String, Server>,
    set: &str,
    watched: &crate::landscape::MonitoredMaster,
) {
    let master = address_in(&watched.master).map(|master| display_address(landscape, master));
    if let Some(master) = &master {
        add_reported(landscape, servers, master, ReplicationRole::Master, None);
    }
    let replicas = watched.replicas.iter().filter_map(address_in);
    let replicas: Vec<String> = replicas
        .map(|replica| display_address(landscape, replica))
        .collect();
    for replica in &replicas {
        add_reported(
            landscape,
            servers,
            replica,
            ReplicationRole::Replica,
            master.clone(),
        );
    }
    for address in master.iter().chain(&replicas) {
        if let Some(server) = servers.get_mut(address) {
            server.set = Some(set.to_owned());
        }
    }
}

/// Adds a server that a peer reports, unless it is already listed.
fn add_reported(
    landscape: &DiscoveredTopology,
    servers: &mut BTreeMap<String, Server>,
    known: &str,
    part: ReplicationRole,
    master: Option<String>,
) {
    let address = display_address(landscape, known.to_owned());
    servers.entry(address).or_insert_with_key(|address| Server {
        address: address.clone(),
        part,
        master,
        ..Server::default()
    });
}

/// Fills in each server's state, metrics and replication lag.
fn measure(landscape: &DiscoveredTopology, servers: &mut [Server]) {
    let mut offsets: BTreeMap<String, u64> = BTreeMap::new();
    let mut heard: BTreeMap<String, u64> = BTreeMap::new();
    for found in &landscape.found {
        if let Some(offset) = found.information.value("master_repl_offset") {
            offsets.insert(found.address().to_owned(), offset);
        }
        for (replica, seconds) in found.replicas() {
            if let Some(seconds) = seconds {
                heard.insert(display_address(landscape, replica), seconds);
            }
        }
    }
    for server in servers {
        server.state = health::state(landscape, server);
        if let Some(found) = find_discovered(landscape, server) {
            apply_info(server, &found.information);
        }
        if server.part == ReplicationRole::Replica {
            let master = server
                .master
                .as_ref()
                .and_then(|master| offsets.get(master));
            // Without a link, the offsets may belong to different histories, and a lag of 0 would suggest health.
            let behind = master.zip(server.offset.filter(|_| server.is_linked == Some(true)));
            // Clamp the lag to 0, because a replica that was queried after its master can appear to
            // be ahead.
            server.behind_bytes = behind.map(|(master, own)| master.saturating_sub(own));
            server.heard_seconds = heard.get(&server.address).copied();
        }
    }
}

fn apply_info(server: &mut Server, information: &InfoFields) {
    let is_valkey = information.text("server_name") == Some("valkey");
    let version = if is_valkey {
        "valkey_version"
    } else {
        "redis_version"
    };
    server.product = Some(if is_valkey { "valkey" } else { "redis" }.to_owned());
    server.version = information.text(version).map(str::to_owned);
    server.uptime_seconds = information.value("uptime_in_seconds");
    server.used_memory_bytes = information.value("used_memory");
    server.operations_per_second = information.value("instantaneous_ops_per_sec");
    server.maximum_memory_bytes = information.value("maxmemory");
    server.keys = Some(keys(information));
    server.clients = information.value("connected_clients");
    if server.part == ReplicationRole::Replica {
        server.offset = information.value("slave_repl_offset");
        let link = information.text("master_link_status");
        server.is_linked = link.map(|link| link == "up");
        server.is_synchronizing = information.truth("master_sync_in_progress");
        server.unlinked_seconds = information.value("master_link_down_since_seconds");
    } else {
        server.offset = information.value("master_repl_offset");
    }
}

/// Each database with its key count, from lines such as `db0:keys=1,expires=0`. Empty databases have no line.
pub(crate) fn databases(information: &InfoFields) -> impl Iterator<Item = (u32, u64)> {
    information.all().filter_map(|(name, value)| {
        let number = name.strip_prefix("db")?.parse().ok()?;
        let keys = crate::landscape::fields(value).get("keys")?.parse().ok()?;
        Some((number, keys))
    })
}

/// The key count of all databases.
pub(crate) fn keys(information: &InfoFields) -> u64 {
    databases(information).map(|(_, keys)| keys).sum()
}

fn sentinels(landscape: &DiscoveredTopology) -> Vec<Sentinel> {
    let mut all: BTreeMap<String, Sentinel> = BTreeMap::new();
    for found in landscape.found.iter().filter(|found| found.is_sentinel()) {
        let mut own = Server::default();
        apply_info(&mut own, &found.information);
        let sets = found.watched.iter().flatten().map(|(name, watched)| {
            let number = |key: &str| watched.master.get(key).and_then(|text| text.parse().ok());
            SentinelMasterView {
                name: name.clone(),
                master: address_in(&watched.master),
                flags: watched.master.get("flags").cloned().unwrap_or_default(),
                quorum: number("quorum"),
                other_sentinels: number("num-other-sentinels"),
                replicas: number("num-slaves"),
            }
        });
        let sentinel = Sentinel {
            address: found.address().to_owned(),
            is_answering: true,
            version: own.version,
            uptime_seconds: own.uptime_seconds,
            sets: sets.collect(),
        };
        all.insert(sentinel.address.clone(), sentinel);
    }
    let watched = landscape.watching();
    let told: BTreeSet<String> = watched
        .flat_map(BTreeMap::values)
        .flat_map(|watched| watched.sentinels.iter().filter_map(address_in))
        .collect();
    for address in told {
        let address = display_address(landscape, address);
        all.entry(address).or_insert_with_key(|address| Sentinel {
            address: address.clone(),
            ..Sentinel::default()
        });
    }
    all.into_values().collect()
}

/// Sorts masters by name and first slot, each followed by its replicas. Servers with an unknown
/// master come last.
fn sort_servers(servers: Vec<Server>) -> Vec<Server> {
    let mut firsts: BTreeMap<String, Option<u16>> = BTreeMap::new();
    for server in servers
        .iter()
        .filter(|server| server.part == ReplicationRole::Master)
    {
        let first = server.slots.as_ref().and_then(|slots| slots.iter().next());
        firsts.insert(server.address.clone(), first.map(u16::from));
    }
    let place = |server: &Server| {
        let master = match server.part {
            ReplicationRole::Master => Some(server.address.clone()),
            ReplicationRole::Replica => server.master.clone(),
            ReplicationRole::Unknown => None,
        };
        let first = master
            .as_ref()
            .and_then(|master| firsts.get(master))
            .copied();
        let slot = first.flatten().unwrap_or(SLOTS);
        (
            first.is_none(),
            server.set.clone(),
            slot,
            master,
            server.part,
            server.address.clone(),
        )
    };
    let mut servers = servers;
    servers.sort_by_cached_key(place);
    servers
}

impl QueryResult for Topology {
    fn text(&self) -> String {
        let mut text = self.summary();
        if !self.servers.is_empty() {
            text.push('\n');
            text.push_str(&self.table_of_servers());
        }
        if !self.sentinels.is_empty() {
            text.push('\n');
            text.push_str(&self.table_of_sentinels());
        }
        with_problems(text, &self.problems)
    }

    fn problems(&self) -> &[Problem] {
        &self.problems
    }
}

impl Topology {
    fn table_of_servers(&self) -> String {
        let place = match self.kind {
            Some(DeploymentMode::Sentinel) => "MASTER NAME",
            Some(DeploymentMode::Cluster) => "SLOTS",
            _ => "",
        };
        let columns = [
            Column::Text("ADDRESS"),
            Column::Text("ROLE"),
            Column::Text("MASTER"),
            Column::Text("STATE"),
            Column::Text("LINK"),
            Column::Number("OFFSET"),
            Column::Number("LAG"),
            Column::Number("LAST ACK"),
            Column::Text("VERSION"),
            Column::Number("UPTIME"),
            Column::Number("MEMORY"),
            Column::Number("MAXMEMORY"),
            Column::Number("KEYS"),
            Column::Number("CLIENTS"),
            Column::Text(place),
        ];
        let rows: Vec<_> = self.servers.iter().map(row).collect();
        table_with_optional(
            columns,
            &rows,
            &[
                "KEYS",
                "MEMORY",
                "CLIENTS",
                "MAXMEMORY",
                "VERSION",
                "UPTIME",
                "MASTER NAME",
                "LAST ACK",
                "OFFSET",
            ],
        )
    }

    fn table_of_sentinels(&self) -> String {
        let columns = [
            Column::Text("SENTINEL"),
            Column::Text("STATE"),
            Column::Text("VERSION"),
            Column::Number("UPTIME"),
            Column::Text("MASTER NAME"),
            Column::Text("MASTER"),
            Column::Text("FLAGS"),
            Column::Number("REPLICAS"),
            Column::Number("PEERS"),
            Column::Number("QUORUM"),
        ];
        let mut rows = Vec::new();
        for sentinel in &self.sentinels {
            let nothing = SentinelMasterView::default();
            let sets = if sentinel.sets.is_empty() {
                std::slice::from_ref(&nothing)
            } else {
                &sentinel.sets
            };
            for set in sets {
                let word = |word: &str| or_nothing(Some(word).filter(|word| !word.is_empty()));
                rows.push([
                    sentinel.address.clone(),
                    if sentinel.is_answering {
                        "healthy"
                    } else {
                        "unreachable"
                    }
                    .to_owned(),
                    or_nothing(sentinel.version.as_ref()),
                    or_nothing(sentinel.uptime_seconds.map(figures::time)),
                    word(&set.name),
                    or_nothing(set.master.as_ref()),
                    word(&set.flags),
                    or_nothing(set.replicas),
                    or_nothing(set.other_sentinels),
                    or_nothing(set.quorum),
                ]);
            }
        }
        table_with_optional(columns, &rows, &["MASTER NAME", "VERSION", "UPTIME"])
    }
}

fn row(server: &Server) -> [String; 15] {
    let version = server
        .version
        .as_ref()
        .map(|version| match server.product.as_deref() {
            Some("valkey") => format!("valkey {version}"),
            _ => version.clone(),
        });
    let maximum = server.maximum_memory_bytes.filter(|bytes| *bytes > 0);
    let slots = server.slots.as_ref().map(|slots| match slots.len() {
        0 => "none".to_owned(),
        count => format!("{count}: {}", ranges(slots)),
    });
    [
        server.address.clone(),
        server.part.word().to_owned(),
        or_nothing(server.master.as_ref()),
        server.state.word().to_owned(),
        or_nothing(server.link()),
        or_nothing(server.offset),
        or_nothing(server.behind_bytes.map(figures::bytes)),
        or_nothing(server.heard_seconds.map(figures::time)),
        or_nothing(version),
        or_nothing(server.uptime_seconds.map(figures::time)),
        or_nothing(server.used_memory_bytes.map(figures::bytes)),
        or_nothing(maximum.map(figures::bytes)),
        or_nothing(server.keys),
        or_nothing(server.clients),
        slots.or_else(|| server.set.clone()).unwrap_or_default(),
    ]
}
