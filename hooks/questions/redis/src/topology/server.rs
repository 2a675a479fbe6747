//! The role, state and measurements of one server in a topology.

use midships_client_redis::Slots;
use serde::Serialize;

use crate::figures;
use crate::landscape::{DiscoveredServer, DiscoveredTopology};

/// The replication role of a server.
#[derive(Clone, Copy, Debug, Default, Eq, Ord, PartialEq, PartialOrd, Serialize)]
#[serde(rename_all = "camelCase")]
pub enum ReplicationRole {
    /// The server is a master, and accepts writes.
    Master,
    /// It replicates from a master.
    Replica,
    /// No server has reported its role.
    #[default]
    Unknown,
}

/// The health of a server.
#[derive(Clone, Copy, Debug, Default, Eq, PartialEq, Serialize)]
#[serde(rename_all = "camelCase")]
pub enum State {
    /// It responds, and no other server reports it as failing.
    Well,
    /// It is loading its own data or its master's, and does not serve yet.
    Loading,
    /// Some peers cannot reach it (`fail?`, `s_down`).
    Suspected,
    /// Others have agreed that it has failed (`fail`, `o_down`).
    Failed,
    /// It did not respond to this process.
    #[default]
    Silent,
}

/// A data server. Fields that it did not report are `None`.
#[derive(Clone, Debug, Default, PartialEq, Serialize)]
#[serde(rename_all = "camelCase")]
pub struct Server {
    /// Its address, as others know it.
    pub address: String,
    /// Its node ID, in a cluster.
    pub id: Option<String>,
    /// The name under which Sentinels monitor its master.
    pub set: Option<String>,
    /// Its replication role.
    pub part: ReplicationRole,
    /// The address of its master, if it is a replica.
    pub master: Option<String>,
    /// Whether the server responds, and whether its peers report it as failing.
    pub state: State,
    /// Whether a replica is connected to its master.
    pub is_linked: Option<bool>,
    /// Whether a replica is in a full sync.
    pub is_synchronizing: Option<bool>,
    /// How long a replica has been disconnected.
    pub unlinked_seconds: Option<u64>,
    /// Its replication offset.
    pub offset: Option<u64>,
    /// A connected replica's lag in bytes. It is approximate, because the master is queried separately.
    pub behind_bytes: Option<u64>,
    /// The time since a replica's last acknowledgment reached its master.
    pub heard_seconds: Option<u64>,
    /// The number of slots that it owns, in a cluster.
    pub slot_count: Option<u16>,
    /// The slot ranges that it owns, in a cluster.
    pub slots: Option<Slots>,
    /// Its configuration epoch, in a cluster.
    pub epoch: Option<u64>,
    /// `redis` or `valkey`.
    pub product: Option<String>,
    /// Its version, such as `7.0.15`.
    pub version: Option<String>,
    /// The time since the server process started.
    pub uptime_seconds: Option<u64>,
    /// How much memory it uses.
    pub used_memory_bytes: Option<u64>,
    /// Its `maxmemory`, where 0 means unlimited.
    pub maximum_memory_bytes: Option<u64>,
    /// How many keys it has, in all databases.
    pub keys: Option<u64>,
    /// How many clients are connected.
    pub clients: Option<u64>,
    /// Its recent throughput, from `instantaneous_ops_per_sec`.
    pub operations_per_second: Option<u64>,
}

impl ReplicationRole {
    pub(super) fn word(self) -> &'static str {
        match self {
            Self::Master => "master",
            Self::Replica => "replica",
            Self::Unknown => "unknown",
        }
    }
}

impl State {
    pub(super) fn word(self) -> &'static str {
        match self {
            Self::Well => "healthy",
            Self::Loading => "loading",
            Self::Suspected => "suspected",
            Self::Failed => "failed",
            Self::Silent => "unreachable",
        }
    }
}

impl Server {
    /// Describes a replica's link to its master.
    pub(super) fn link(&self) -> Option<String> {
        Some(match (self.is_linked?, self.is_synchronizing) {
            (true, _) => "up".to_owned(),
            (false, Some(true)) => "synchronizing".to_owned(),
            (false, _) => match self.unlinked_seconds {
                Some(seconds) => format!("down {}", figures::time(seconds)),
                None => "down".to_owned(),
            },
        })
    }
}

/// The responses of a server, if it responded.
pub(super) fn find_discovered<'a>(
    landscape: &'a DiscoveredTopology,
    server: &Server,
) -> Option<&'a DiscoveredServer> {
    match &server.id {
        Some(id) => landscape.by_node_id(id),
        None => landscape.at(&server.address),
    }
}
