//! Parses `CLUSTER NODES`: one server's view of every node in the cluster.

use std::collections::BTreeMap;
use std::fmt;
use std::str::FromStr;

use serde::{Deserialize, Serialize};
use snafu::{OptionExt, Snafu, ensure};

use crate::slots::{Slot, Slots};

/// A cluster node ID: 40 hexadecimal digits that the node generates and stores in its `nodes.conf`.
#[derive(Clone, Debug, Deserialize, Eq, Hash, Ord, PartialEq, PartialOrd, Serialize)]
#[serde(try_from = "String", into = "String")]
pub struct NodeId(String);

impl NodeId {
    /// The ID as 40 hexadecimal digits.
    #[must_use]
    pub fn as_str(&self) -> &str {
        &self.0
    }
}

impl FromStr for NodeId {
    type Err = NodesError;

    fn from_str(text: &str) -> Result<Self, NodesError> {
        let is_id = text.len() == 40
            && text
                .bytes()
                .all(|byte| matches!(byte, b'0'..=b'9' | b'a'..=b'f'));
        ensure!(
            is_id,
            UnreadableSnafu {
                what: "a node ID of 40 hexadecimal digits",
                text
            }
        );
        Ok(Self(text.to_owned()))
    }
}

impl TryFrom<String> for NodeId {
    type Error = NodesError;

    fn try_from(text: String) -> Result<Self, NodesError> {
        text.parse()
    }
}

impl From<NodeId> for String {
    fn from(id: NodeId) -> Self {
        id.0
    }
}

impl fmt::Display for NodeId {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.0.fmt(formatter)
    }
}

/// Why a `CLUSTER NODES` response cannot be parsed.
#[derive(Clone, Debug, Eq, PartialEq, Snafu)]
pub enum NodesError {
    /// A field has an unexpected format.
    #[snafu(display("CLUSTER NODES: `{text}` is not {what}"))]
    Unreadable {
        /// A description of the expected format.
        what: &'static str,
        /// The text of the field.
        text: String,
    },
    /// A line has fewer than the eight fields that every version writes.
    #[snafu(display("CLUSTER NODES: a line has only {parts} of 8 fields: `{line}`"))]
    Short {
        /// The number of fields found.
        parts: usize,
        /// The incomplete line.
        line: String,
    },
    /// No line, or more than one, has the flag `myself`.
    #[snafu(display("CLUSTER NODES: {found} lines have the flag `myself`; expected one"))]
    Myself {
        /// The number of lines that have the `myself` flag.
        found: usize,
    },
    /// Two lines have the same node ID.
    #[snafu(display("CLUSTER NODES: node {id} is listed twice"))]
    Twice {
        /// The duplicate ID.
        id: NodeId,
    },
}

/// A node's role in its shard, as known to the queried server.
#[derive(Clone, Debug, Eq, PartialEq)]
pub enum Role {
    /// The node accepts writes for its slots.
    Master,
    /// The node replicates from a master.
    Replica {
        /// The master's ID, or `None` if the queried server does not know it yet.
        of: Option<NodeId>,
    },
    /// The role is not known yet, for example during a handshake.
    Unknown,
}

/// The state of the queried server's cluster bus link to a node.
#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub enum ClusterBusLinkState {
    /// The link is up, or the node is the queried server itself.
    Connected,
    /// The link is down.
    Disconnected,
}

/// The state of a slot that is migrating between two nodes. A server reports only its own.
#[derive(Clone, Debug, Eq, PartialEq)]
pub enum MigrationDirection {
    /// The slot is migrating to the node with this ID. Clients are redirected there (`ASK`) for
    /// keys that the queried server does not have.
    To(NodeId),
    /// The slot is being imported from the node with this ID. The queried server serves the clients
    /// that this node redirects.
    From(NodeId),
}

/// A node's health, as seen by the queried server.
#[derive(Clone, Copy, Debug, Eq, Ord, PartialEq, PartialOrd)]
pub enum Health {
    /// The node has no failure flag.
    Well,
    /// The node has not responded to this server for longer than the node timeout (`fail?`).
    Suspected,
    /// A majority of masters agree that the node is unreachable (`fail`).
    Failed,
}

/// One line of `CLUSTER NODES`.
#[derive(Clone, Debug, Eq, PartialEq)]
pub struct Node {
    /// The cluster node ID.
    pub id: NodeId,
    /// The host at which other nodes connect to it, without brackets for IPv6. Empty if unknown
    /// (`noaddr`).
    pub host: String,
    /// The client port.
    pub port: u16,
    /// The cluster bus port.
    pub bus_port: u16,
    /// The announced hostname, since version 7.0. Empty if there is none.
    pub host_name: String,
    /// Whether the node is a master or a replica.
    pub role: Role,
    /// The failure flag that the queried server has set for the node.
    pub health: Health,
    /// Whether the handshake with the queried server is still in progress.
    pub is_meeting: bool,
    /// When it last responded to the queried server, in Unix milliseconds of that server.
    pub last_pong: u64,
    /// The configuration epoch. If two nodes claim a slot, the higher epoch wins.
    pub epoch: u64,
    /// The state of the queried server's link to the node.
    pub link: ClusterBusLinkState,
    /// The slots that the node claims to own.
    pub slots: Slots,
    /// The node's migrating and importing slots. Known only for the queried server.
    pub migrations: BTreeMap<Slot, MigrationDirection>,
}

impl Node {
    /// Whether it is a master.
    #[must_use]
    pub fn is_master(&self) -> bool {
        self.role == Role::Master
    }

    /// The slots that the node reports as importing.
    #[must_use]
    pub fn expected(&self) -> Slots {
        let expected = self.migrations.iter().filter_map(|(slot, migration)| {
            let is_expected = matches!(migration, MigrationDirection::From(_));
            is_expected.then_some(*slot)
        });
        expected.collect()
    }
}

/// One server's view of the cluster: the parsed response to `CLUSTER NODES`.
#[derive(Clone, Debug, Eq, PartialEq)]
pub struct ClusterNodes {
    /// The queried server.
    pub myself: Node,
    /// The other nodes, by ID.
    pub others: BTreeMap<NodeId, Node>,
}

impl ClusterNodes {
    /// Iterates over all nodes, starting with the queried server.
    pub fn all(&self) -> impl Iterator<Item = &Node> {
        std::iter::once(&self.myself).chain(self.others.values())
    }

    /// The slots of each master that has any. Servers agree on slot ownership if this is equal for
    /// all of them.
    #[must_use]
    pub fn owners(&self) -> BTreeMap<&NodeId, &Slots> {
        let masters = self
            .all()
            .filter(|node| node.is_master() && !node.slots.is_empty());
        masters.map(|node| (&node.id, &node.slots)).collect()
    }
}

impl FromStr for ClusterNodes {
    type Err = NodesError;

    fn from_str(answer: &str) -> Result<Self, NodesError> {
        let mut mine = Vec::new();
        let mut others = BTreeMap::new();
        for line in answer.lines().filter(|line| !line.is_empty()) {
            let (node, is_myself) = parse_line(line)?;
            if is_myself {
                mine.push(node);
            } else {
                let id = node.id.clone();
                ensure!(others.insert(id.clone(), node).is_none(), TwiceSnafu { id });
            }
        }
        let found = mine.len();
        let myself = mine
            .pop()
            .filter(|_| found == 1)
            .context(MyselfSnafu { found })?;
        ensure!(
            !others.contains_key(&myself.id),
            TwiceSnafu { id: myself.id }
        );
        Ok(Self { myself, others })
    }
}

/// Parses one line into a node and its `myself` flag. Source: `clusterGenNodeDescription`.
fn parse_line(text: &str) -> Result<(Node, bool), NodesError> {
    let parts: Vec<&str> = text.split(' ').collect();
    let [id, address, flags, master, _, pong, epoch, link, slots @ ..] = parts.as_slice() else {
        return ShortSnafu {
            parts: parts.len(),
            line: text,
        }
        .fail();
    };
    let (host, port, bus_port, host_name) = parse_address(address)?;
    let flags: Vec<&str> = flags.split(',').collect();
    let role = if flags.contains(&"master") {
        Role::Master
    } else if flags.contains(&"slave") {
        let of = if *master == "-" {
            None
        } else {
            Some(master.parse()?)
        };
        Role::Replica { of }
    } else {
        Role::Unknown
    };
    let health = if flags.contains(&"fail") {
        Health::Failed
    } else if flags.contains(&"fail?") {
        Health::Suspected
    } else {
        Health::Well
    };
    let link = match *link {
        "connected" => ClusterBusLinkState::Connected,
        "disconnected" => ClusterBusLinkState::Disconnected,
        text => {
            return UnreadableSnafu {
                what: "connected or disconnected",
                text,
            }
            .fail();
        }
    };
    let mut node = Node {
        id: id.parse()?,
        host,
        port,
        bus_port,
        host_name,
        role,
        health,
        is_meeting: flags.contains(&"handshake"),
        last_pong: number(pong)?,
        epoch: number(epoch)?,
        link,
        slots: Slots::default(),
        migrations: BTreeMap::new(),
    };
    for part in slots {
        if let Some(way) = part
            .strip_prefix('[')
            .and_then(|part| part.strip_suffix(']'))
        {
            let (slot, migration) = migration(way)?;
            node.migrations.insert(slot, migration);
        } else {
            node.slots = node.slots.or(&parse_slots(part)?);
        }
    }
    node.slots = node.slots.interned();
    Ok((node, flags.contains(&"myself")))
}

/// Parses `HOST:PORT@BUS` into host, client port, bus port and announced hostname. Version 7.0
/// appends `,NAME`, and 7.2 appends further fields.
fn parse_address(text: &str) -> Result<(String, u16, u16, String), NodesError> {
    let mut parts = text.split(',');
    let address = parts.next().unwrap_or_default();
    let host_name = parts.next().unwrap_or_default();
    let unreadable = UnreadableSnafu {
        what: "an address such as 192.0.2.1:6379@16379",
        text,
    };
    let (address, bus) = address.rsplit_once('@').context(unreadable)?;
    let (host, port) = address.rsplit_once(':').context(unreadable)?;
    Ok((
        host.to_owned(),
        number(port)?,
        number(bus)?,
        host_name.to_owned(),
    ))
}

/// Parses a migrating slot (`SLOT->-ID`) or an importing slot (`SLOT-<-ID`).
fn migration(text: &str) -> Result<(Slot, MigrationDirection), NodesError> {
    if let Some((slot, id)) = text.split_once("->-") {
        Ok((parse_slot(slot)?, MigrationDirection::To(id.parse()?)))
    } else if let Some((slot, id)) = text.split_once("-<-") {
        Ok((parse_slot(slot)?, MigrationDirection::From(id.parse()?)))
    } else {
        UnreadableSnafu {
            what: "a migrating or importing slot",
            text,
        }
        .fail()
    }
}

fn parse_slot(text: &str) -> Result<Slot, NodesError> {
    text.parse().ok().context(UnreadableSnafu {
        what: "a slot",
        text,
    })
}

fn parse_slots(text: &str) -> Result<Slots, NodesError> {
    text.parse().ok().context(UnreadableSnafu {
        what: "a slot or a range of slots",
        text,
    })
}

fn number<T: FromStr>(text: &str) -> Result<T, NodesError> {
    text.parse().ok().context(UnreadableSnafu {
        what: "a number",
        text,
    })
}
