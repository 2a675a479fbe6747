//! Reads and changes the address that a cluster server announces.
//!
//! Clients and other servers use the same address: the pod IP, or the node IP with node ports.
//! Clients can be redirected to a hostname instead. Since Redis 7.0, all of these settings can
//! change at runtime, and gossip spreads a change within a second or two.

use std::collections::BTreeMap;

use midships_client_redis::{ClusterBusLinkState, Request, Slots};
use midships_engine::step::{Problem, RequestFailure, Verdict};
use midships_operations_workloads::verdict::wait;

use super::condition::{Assessment, StepBehavior};
use super::serving::serving;
use crate::announcement::AnnouncedAddress;
use crate::desired::{Server, Shard};
use crate::query::Observation;
use crate::view::{ObservationReader, ask_configuration, ask_health};
use crate::vocabulary::{Command, Query};

/// The setting for the announced IP address.
pub(crate) const ADDRESS: &str = "cluster-announce-ip";
/// The settings for the announced ports, where 0 means the listening port. Old versions lack some
/// of them.
const PORTS: [&str; 3] = [
    "cluster-announce-bus-port",
    "cluster-announce-port",
    "cluster-announce-tls-port",
];
/// The setting for the announced hostname. A server that supports it can change all of these
/// settings at runtime.
pub(crate) const NAME: &str = "cluster-announce-hostname";
/// The setting that selects hostnames or IP addresses for redirects, and its two values.
const KIND: &str = "cluster-preferred-endpoint-type";
const NAMES: &str = "hostname";
const ADDRESSES: &str = "ip";
/// The setting that holds the pod IP.
pub(crate) const OF_POD: &str = "replica-announce-ip";
/// The Redis setting whose value ends with the Kubernetes node's IP, after the separator
/// `BEFORE_NODE`. The pod program stores the IP in `pidfile` because that setting has no effect on
/// the server.
pub(crate) const OF_NODE: &str = "pidfile";
const BEFORE_NODE: &str = "/on-";

/// The query for a server's announce settings.
pub(crate) fn ask(server: &Server) -> Query {
    ask_configuration(server, &settings())
}

fn settings() -> Vec<String> {
    let others = [ADDRESS, NAME, KIND, OF_POD, OF_NODE];
    let all = PORTS.iter().chain(&others);
    all.map(|name| (*name).to_owned()).collect()
}

/// The announce settings that a server reported.
#[derive(Clone, Copy, Debug)]
pub(crate) struct AnnounceSettings<'a>(&'a BTreeMap<String, String>);

impl<'a> AnnounceSettings<'a> {
    pub(crate) const fn of(settings: &'a BTreeMap<String, String>) -> Self {
        Self(settings)
    }

    /// Reads a server's announce settings from an observation.
    ///
    /// # Errors
    /// Fails if the server did not respond.
    pub(crate) fn by(server: &Server, view: ObservationReader<'a>) -> Result<Self, RequestFailure> {
        view.configuration(server, &settings()).map(Self)
    }

    fn text(self, name: &str) -> &'a str {
        self.0.get(name).map_or("", String::as_str)
    }

    /// Whether the server can change its announced address without a restart.
    pub(crate) fn is_changeable(self) -> bool {
        self.0.contains_key(NAME)
    }

    pub(crate) fn announcement(self) -> AnnouncedAddress {
        let ports = PORTS.iter().filter_map(|name| {
            let port = self.text(name).parse().ok();
            let port = port.filter(|port: &u32| *port != 0)?;
            Some(((*name).to_owned(), port))
        });
        AnnouncedAddress {
            ports: ports.collect(),
            name: self.text(NAME).to_owned(),
            by_name: self.text(KIND) == NAMES,
        }
    }

    /// The settings that announce `wanted`, or `None` if the server does not report the IP address
    /// that it needs.
    pub(crate) fn settings(self, wanted: &AnnouncedAddress) -> Option<BTreeMap<String, String>> {
        let address = if wanted.ports.is_empty() {
            self.text(OF_POD)
        } else {
            self.text(OF_NODE).rsplit_once(BEFORE_NODE)?.1
        };
        if address.is_empty() {
            return None;
        }
        let kind = if wanted.by_name { NAMES } else { ADDRESSES };
        let ports = PORTS.iter().map(|name| {
            let port = wanted.ports.get(*name).copied().unwrap_or(0);
            (*name, port.to_string())
        });
        let others = [
            (ADDRESS, address.to_owned()),
            (NAME, wanted.name.clone()),
            (KIND, kind.to_owned()),
        ];
        let settings = ports.chain(others);
        Some(
            settings
                .map(|(name, value)| (name.to_owned(), value))
                .collect(),
        )
    }
}

/// The commands that make those of `servers` that redirect by name use IP addresses instead.
///
/// # Errors
/// Fails if a server did not respond.
pub(crate) fn redirect_by_ip<'a>(
    servers: impl Iterator<Item = &'a Server>,
    view: ObservationReader<'_>,
) -> Result<Vec<Command>, RequestFailure> {
    let mut commands = Vec::new();
    for server in servers {
        if AnnounceSettings::by(server, view)?.announcement().by_name {
            let (name, value) = (KIND.to_owned(), ADDRESSES.to_owned());
            let request = Request::Configure { name, value };
            commands.push(Command::redis(&server.address, request));
        }
    }
    Ok(commands)
}

/// Changes the announced address of one server.
pub(crate) struct AnnounceAddressStep<'a> {
    pub shards: &'a [Shard],
    pub server: &'a Server,
    pub before: &'a AnnouncedAddress,
    pub after: &'a AnnouncedAddress,
}

impl StepBehavior for AnnounceAddressStep<'_> {
    fn shards(&self) -> &[Shard] {
        self.shards
    }

    fn queries(&self, _: &Observation) -> Vec<Query> {
        ask_health(self.shards).chain([ask(self.server)]).collect()
    }

    fn assess(&self, seen: &Observation) -> Assessment {
        self.announce(self.after, seen)
    }

    fn undoable(&self) -> bool {
        true
    }

    fn undo(&self, seen: &Observation) -> Assessment {
        self.announce(self.before, seen)
    }
}

impl AnnounceAddressStep<'_> {
    /// Configures the server to announce `wanted`, and waits until all others are connected to it
    /// there.
    fn announce(&self, wanted: &AnnouncedAddress, seen: &Observation) -> Assessment {
        let (server, view) = (self.server, ObservationReader::new(seen));
        let landscape = &view.landscape(self.shards)?;
        let announced = AnnounceSettings::by(server, view)?;
        let Some(settings) = announced.settings(wanted) else {
            return Ok(Verdict::Fail(Problem {
                object: format!("pod {}", server.pod),
                why: "the server does not report the pod or node IP that it should announce".to_owned(),
                remedy: "delete the pod so that it restarts with the current pod program, then run the upgrade again".to_owned(),
            }));
        };
        if settings
            .iter()
            .any(|(name, value)| announced.text(name) != value)
        {
            return Ok(Verdict::Act {
                why: format!(
                    "changing the announced address of pod {} (currently {})",
                    server.pod,
                    announced.text(ADDRESS)
                ),
                commands: vec![Command::redis(
                    &server.address,
                    Request::ConfigureTogether(settings),
                )],
            });
        }
        let address = announced.text(ADDRESS);
        let itself = landscape.servers().find(|one| one.server == server);
        let id = itself.map(|one| &one.myself().id);
        let unaware = landscape.servers().filter(|one| {
            let known = id.and_then(|id| one.nodes.others.get(id));
            let reaches = known.is_some_and(|node| {
                node.host == address
                    && node.host_name == wanted.name
                    && node.link == ClusterBusLinkState::Connected
            });
            one.server != server && !reaches
        });
        let unaware: Vec<&str> = unaware.map(|one| one.server.pod.as_str()).collect();
        if !unaware.is_empty() {
            let why = format!(
                "{} cannot reach pod {} at {address} yet",
                unaware.join(", "),
                server.pod
            );
            return Ok(wait(why));
        }
        if landscape.owned() != Slots::all() {
            // Some slots belong to a master that is down. Do not wait for a healthy cluster,
            // because no change of address can make it healthy.
            return Ok(Verdict::Done);
        }
        Ok(serving(landscape, view))
    }
}
