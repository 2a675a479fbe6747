//! What a server of a cluster says of where it is reached, and how a running one is told to say something else.
//!
//! It is one address for clients and for the other servers: that of its pod, or that of its node with ports that lead to it there. Clients
//! may be sent to a name instead. Since 7.0 a server takes all of it while it runs, and the others hear of it within a second or two.

use std::collections::BTreeMap;

use midships_client_redis::{Link, Request, Slots};
use midships_engine::step::{Problem, Unanswered, Verdict};
use midships_operations_workloads::verdict::wait;

use super::condition::{Assessment, Condition};
use super::formation::serving;
use crate::announcement::Announcement;
use crate::desired::{Server, Shard};
use crate::query::Observation;
use crate::view::{View, ask_configuration, ask_health};
use crate::vocabulary::{Command, Query};

/// The address that is announced.
pub(crate) const ADDRESS: &str = "cluster-announce-ip";
/// The ports that are announced; 0 for those at which the server listens. Old versions do not know all of them.
const PORTS: [&str; 3] = [
    "cluster-announce-bus-port",
    "cluster-announce-port",
    "cluster-announce-tls-port",
];
/// The name that is announced. A server that knows it takes all of these while it runs.
pub(crate) const NAME: &str = "cluster-announce-hostname";
/// Whether clients are sent to names or to addresses, with the two words for it.
const KIND: &str = "cluster-preferred-endpoint-type";
const NAMES: &str = "hostname";
const ADDRESSES: &str = "ip";
/// What tells the address of the pod.
pub(crate) const OF_POD: &str = "replica-announce-ip";
/// What tells the address of the node, behind the last of these words: the start script writes it there, where it has no effect.
pub(crate) const OF_NODE: &str = "pidfile";
const BEFORE_NODE: &str = "/on-";

/// The question what a server announces.
pub(crate) fn ask(server: &Server) -> Query {
    ask_configuration(server, &settings())
}

fn settings() -> Vec<String> {
    let others = [ADDRESS, NAME, KIND, OF_POD, OF_NODE];
    let all = PORTS.iter().chain(&others);
    all.map(|name| (*name).to_owned()).collect()
}

/// What a server has of all that is asked.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Announced<'a>(&'a BTreeMap<String, String>);

impl<'a> Announced<'a> {
    /// Reads settings.
    pub(crate) const fn of(settings: &'a BTreeMap<String, String>) -> Self {
        Self(settings)
    }

    /// Reads what a server has answered.
    ///
    /// # Errors
    /// When it did not answer.
    pub(crate) fn by(server: &Server, view: View<'a>) -> Result<Self, Unanswered> {
        view.configuration(server, &settings()).map(Self)
    }

    fn text(self, name: &str) -> &'a str {
        self.0.get(name).map_or("", String::as_str)
    }

    /// Whether it takes another announcement while it runs.
    pub(crate) fn is_changeable(self) -> bool {
        self.0.contains_key(NAME)
    }

    /// What it announces.
    pub(crate) fn announcement(self) -> Announcement {
        let ports = PORTS.iter().filter_map(|name| {
            let port = self.text(name).parse().ok();
            let port = port.filter(|port: &u32| *port != 0)?;
            Some(((*name).to_owned(), port))
        });
        Announcement {
            ports: ports.collect(),
            name: self.text(NAME).to_owned(),
            by_name: self.text(KIND) == NAMES,
        }
    }

    /// The settings that announce something else; nothing if it does not tell the address for it.
    pub(crate) fn settings(self, wanted: &Announcement) -> Option<BTreeMap<String, String>> {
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

/// Changes the announced address of one server.
pub(crate) struct AddressAnnounced<'a> {
    pub shards: &'a [Shard],
    pub server: &'a Server,
    pub before: &'a Announcement,
    pub after: &'a Announcement,
}

impl Condition for AddressAnnounced<'_> {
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

impl AddressAnnounced<'_> {
    /// Judges whether a server announces something, and whether all others reach it there.
    fn announce(&self, wanted: &Announcement, seen: &Observation) -> Assessment {
        let (server, view) = (self.server, View::new(seen));
        let landscape = &view.landscape(self.shards)?;
        let announced = Announced::by(server, view)?;
        let Some(settings) = announced.settings(wanted) else {
            return Ok(Verdict::Fail(Problem {
                object: format!("pod {}", server.pod),
                why: "the server does not report the pod or node IP that it should announce".to_owned(),
                remedy: "delete the pod so that it restarts with the current start script, then run the upgrade again".to_owned(),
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
                    && node.link == Link::Connected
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
            // A master is down and was left out, so the cluster cannot serve whatever is announced.
            return Ok(Verdict::Done);
        }
        Ok(serving(landscape, view))
    }
}
