//! Groups the running servers into shards, from what each reports about itself.

use std::collections::BTreeMap;
use std::time::{Duration, Instant};

use midships_backup::Result;
use midships_client_redis::{Client, ClusterNodes, Health, InfoFields, SLOTS, Slots};
use midships_engine::step::Problem;
use midships_engine::task::TaskHandle;
use midships_model::redis::cluster_standby::{FEEDER_PORT, FEEDER_SERVICE, FIRST_FENCE};

use crate::connection::{Connection, unavailable};
use crate::threads;

pub(crate) const PROBES: usize = 16;
const STANDBY: &str = "replication.role";
const FENCE: &str = "midships_fence";
/// A master reports this field only with `min-replicas-to-write`.
pub(crate) const GOOD_REPLICAS: &str = "min_slaves_good_slaves";

/// Reads `INFO`. On a fenced master, the field `FENCE` replaces [`GOOD_REPLICAS`].
///
/// A demotion fences a master by setting `min-replicas-to-write` so high that no number of replicas can satisfy it.
pub(crate) fn status(connection: &mut Connection) -> Result<InfoFields> {
    let info = connection.info()?;
    if info.truth("cluster_enabled") != Some(true) || info.text(GOOD_REPLICAS).is_none() {
        return Ok(info);
    }
    let Some(fence @ FIRST_FENCE..) = connection.setting("min-replicas-to-write") else {
        return Ok(info);
    };
    // Read `INFO` again, so that the replication offset includes every write from before
    // `min-replicas-to-write` blocked writes.
    let info = connection.info()?;
    let others = info.all().filter(|(name, _)| *name != GOOD_REPLICAS);
    Ok(others
        .map(|(name, value)| (name.to_owned(), value.to_owned()))
        .chain([(FENCE.to_owned(), fence.to_string())])
        .collect())
}

/// The servers of one deployment.
#[derive(Clone, Debug)]
pub struct ServerEndpoints {
    /// The credentials and TLS settings for connecting to the servers.
    pub client: Client,
    /// The addresses of the master and its replicas. For a cluster, one node is enough.
    pub addresses: Vec<String>,
    /// How long to wait for a failover or a slot migration to end.
    pub patience: Duration,
}

#[derive(Clone, Debug)]
pub(crate) struct Server {
    pub address: String,
    pub info: InfoFields,
    nodes: Option<ClusterNodes>,
}

#[derive(Clone, Debug)]
pub(crate) struct Shard {
    /// The master; on a standby site, the most advanced replica.
    pub head: Server,
    /// The connected replicas, most advanced first.
    pub replicas: Vec<Server>,
    /// The shard's hash slots; `None` without cluster mode.
    pub slots: Option<Slots>,
}

impl Server {
    pub(crate) fn text(&self, field: &str) -> &str {
        self.info.text(field).unwrap_or_default()
    }

    pub(crate) fn number(&self, field: &str) -> u64 {
        self.info.value(field).unwrap_or(0)
    }

    pub(crate) fn is_master(&self) -> bool {
        self.text("role") == "master"
    }

    pub(crate) fn offset(&self) -> u64 {
        self.number("master_repl_offset")
    }

    /// The slots of a Cluster master that has any.
    pub(crate) fn own_slots(&self) -> Option<&Slots> {
        Some(&self.nodes.as_ref()?.myself.slots)
            .filter(|slots| self.is_master() && !slots.is_empty())
    }

    pub(crate) fn is_migrating(&self) -> bool {
        self.is_master()
            && self
                .nodes
                .as_ref()
                .is_some_and(|nodes| !nodes.myself.migrations.is_empty())
    }

    /// Whether the server replicates from the midships process that feeds a Redis Cluster standby.
    /// The server then holds one shard, but is not in cluster mode.
    pub(crate) fn is_fed(&self) -> bool {
        self.text("master_host").rsplit('-').next() == Some(FEEDER_SERVICE)
            && self.info.value("master_port") == Some(FEEDER_PORT)
    }

    /// The `min-replicas-to-write` value with which a demotion has blocked the server's writes, if any.
    pub(crate) fn fence(&self) -> Option<u64> {
        self.info.value(FENCE)
    }

    /// The product and its version.
    pub(crate) fn product(&self) -> (&'static str, &str) {
        match self.info.text("valkey_version") {
            Some(version) => ("valkey", version),
            None => ("redis", self.text("redis_version")),
        }
    }
}

impl Shard {
    pub(crate) fn keys(&self) -> u64 {
        key_counts(&self.head.info).values().sum()
    }
}

/// Parses lines such as `db0:keys=5,expires=0`.
pub(crate) fn key_counts(info: &InfoFields) -> BTreeMap<u64, u64> {
    let count = |(name, value): (&str, &str)| {
        let keys = value.strip_prefix("keys=")?.split(',').next()?;
        Some((name.strip_prefix("db")?.parse().ok()?, keys.parse().ok()?))
    };
    info.all().filter_map(count).collect()
}

impl ServerEndpoints {
    /// The number of keys on all masters.
    ///
    /// # Errors
    /// When the servers are not ready.
    pub fn keys(&self, control: &TaskHandle) -> Result<u64> {
        Ok(self.shards(control)?.iter().map(Shard::keys).sum())
    }

    pub(crate) fn connect(&self, server: &Server) -> Result<Connection> {
        Connection::open(&self.client, &server.address)
    }

    /// The shards in slot order, once every slot has exactly one master and none is migrating.
    pub(crate) fn shards(&self, control: &TaskHandle) -> Result<Vec<Shard>> {
        let deadline = Instant::now() + self.patience;
        loop {
            match self.survey(None).1 {
                Err(problem) if Instant::now() < deadline && problem.object != STANDBY => {
                    control.begin(
                        &format!("waiting for {}: {}", problem.object, problem.why),
                        0,
                    );
                    control.pause(Duration::from_secs(2))?;
                }
                result => return result,
            }
        }
    }

    /// The most advanced server with data, if all servers are replicas that have lost their primary.
    pub(crate) fn disconnected_standby(&self) -> Option<Server> {
        let is_disconnected = |server: &Server| {
            server.nodes.is_none()
                && !server.is_fed()
                && server.text("master_link_status") == "down"
        };
        let servers = self
            .addresses
            .iter()
            .map(|address| self.probe(address).ok().filter(is_disconnected));
        let servers = servers.collect::<Option<Vec<_>>>()?.into_iter();
        servers
            .filter(|server| !key_counts(&server.info).is_empty())
            .max_by_key(Server::offset)
    }

    /// Resolves a Service's address to one that always reaches the same server. Without cluster mode, that server is the master.
    pub(crate) fn pinned(&self, address: &str) -> Result<String> {
        let server = self.probe(address)?;
        let peers = server.info.replication_peers();
        let own = match (&server.nodes, peers.first()) {
            (Some(ClusterNodes { myself, .. }), _) => {
                Some(format!("{}:{}", myself.host, myself.port))
            }
            (None, Some(master)) if !server.is_master() => return Ok(master.clone()),
            (None, replica) => {
                replica.and_then(|replica| self.probe(replica).ok()?.info.replication_peers().pop())
            }
        };
        let is_same = |own: &String| {
            self.probe(own)
                .is_ok_and(|it| it.text("run_id") == server.text("run_id"))
        };
        Ok(own.filter(is_same).unwrap_or_else(|| address.to_owned()))
    }

    fn probe(&self, address: &str) -> Result<Server> {
        self.probe_within(address, None)
    }

    fn probe_within(&self, address: &str, timeout: Option<Duration>) -> Result<Server> {
        let mut connection = Connection::open_within(&self.client, address, timeout)?;
        let info = status(&mut connection)?;
        if info.text("sentinel_masters").is_some() {
            return Err(Problem::new(
                address,
                "this is a Sentinel",
                "list the master and its replicas instead",
            ));
        }
        if info.truth("loading") == Some(true) {
            return Err(connection.problem("the server is loading its data"));
        }
        let mut nodes = None;
        if info.truth("cluster_enabled") == Some(true) {
            let parsed = connection
                .call(&["CLUSTER", "NODES"])?
                .parse::<ClusterNodes>();
            nodes = Some(parsed.map_err(|error| connection.problem(error))?);
        }
        Ok(Server {
            address: address.to_owned(),
            info,
            nodes,
        })
    }

    /// The servers that respond within the timeout, and their shards if those are complete.
    pub(crate) fn survey(&self, timeout: Option<Duration>) -> (Vec<Server>, Result<Vec<Shard>>) {
        let probe_all = |addresses: &[String]| {
            threads::map(addresses, PROBES, |_, address| {
                Ok(self.probe_within(address, timeout))
            })
            .unwrap_or_default()
        };
        let mut probed = probe_all(&self.addresses);
        probed.extend(probe_all(&unprobed_addresses(&probed)));
        let failure = probed
            .iter()
            .find_map(|result| result.as_ref().err())
            .cloned();
        let mut servers: Vec<Server> = Vec::new();
        for server in probed.into_iter().flatten() {
            if servers
                .iter()
                .all(|known| known.text("run_id") != server.text("run_id"))
            {
                servers.push(server);
            }
        }
        servers.sort_by_key(|server| std::cmp::Reverse(server.offset()));
        let is_cluster = servers.iter().any(|server| server.nodes.is_some());
        if !is_cluster && servers.iter().any(Server::is_fed) {
            let refusal = Problem::new(
                STANDBY,
                "the servers are the standby of a Redis Cluster",
                "use the primary, or promote this release first",
            );
            return (servers, Err(refusal));
        }
        let shards = if is_cluster {
            // Ignore servers that are still configured as a standby, such as a pod that was down
            // during the promotion.
            servers.retain(|server| !server.is_fed());
            cluster(&servers)
        } else {
            single(&servers)
        };
        let shards = shards.map_err(|why| match failure {
            Some(failure) => Problem {
                why: format!("{}; {why}", failure.why),
                ..failure
            },
            None => unavailable("the servers", why),
        });
        (servers, shards)
    }
}

/// The addresses of cluster nodes that have not been probed.
fn unprobed_addresses(probed: &[Result<Server>]) -> Vec<String> {
    let views = || {
        probed
            .iter()
            .flatten()
            .filter_map(|server| server.nodes.as_ref())
    };
    let widest = views().max_by_key(|view| view.others.len());
    let others = widest.into_iter().flat_map(|view| view.others.values());
    others
        .filter(|node| {
            node.health != Health::Failed
                && !node.host.is_empty()
                && views().all(|view| view.myself.id != node.id)
        })
        .map(|node| format!("{}:{}", node.host, node.port))
        .collect()
}

fn connected_replicas(servers: &[Server]) -> impl Iterator<Item = &Server> {
    servers
        .iter()
        .filter(|server| server.text("master_link_status") == "up")
}

fn shard(head: &Server, servers: &[Server]) -> Shard {
    let follows = |it: &&Server| {
        it.address != head.address && it.text("master_replid") == head.text("master_replid")
    };
    Shard {
        head: head.clone(),
        replicas: connected_replicas(servers)
            .filter(follows)
            .cloned()
            .collect(),
        slots: head.nodes.as_ref().map(|view| view.myself.slots.clone()),
    }
}

fn single(servers: &[Server]) -> std::result::Result<Vec<Shard>, String> {
    let head = match servers
        .iter()
        .filter(|it| it.is_master())
        .collect::<Vec<_>>()[..]
    {
        [master] => master,
        [] => connected_replicas(servers)
            .next()
            .ok_or("no master is available")?,
        [first, second, ..] => {
            return Err(format!(
                "{} and {} are both masters",
                first.address, second.address
            ));
        }
    };
    Ok(vec![shard(head, servers)])
}

fn cluster(servers: &[Server]) -> std::result::Result<Vec<Shard>, String> {
    let (mut shards, mut covered) = (Vec::new(), Slots::default());
    for server in servers {
        let node = &server
            .nodes
            .as_ref()
            .ok_or("only some servers are in cluster mode")?
            .myself;
        if server.is_migrating() {
            return Err("slots are migrating".to_owned());
        }
        if server.own_slots().is_some() {
            if !covered.and(&node.slots).is_empty() {
                return Err("two masters claim the same slots".to_owned());
            }
            covered = covered.or(&node.slots);
            shards.push(shard(server, servers));
        }
    }
    if covered.len() < SLOTS {
        return Err(format!(
            "{} slots have no available master",
            SLOTS - covered.len()
        ));
    }
    shards.sort_by_key(|shard| shard.slots.as_ref().and_then(|slots| slots.iter().next()));
    Ok(shards)
}
