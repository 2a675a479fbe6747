//! The role, state and measurements of one server in a topology.

use midships_client_redis::Slots;
use serde::Serialize;

use crate::figures;
use crate::landscape::{Found, Landscape};

/// What a server does.
#[derive(Clone, Copy, Debug, Default, Eq, Ord, PartialEq, PartialOrd, Serialize)]
#[serde(rename_all = "camelCase")]
pub enum Part {
    /// It takes writes.
    Master,
    /// It copies a master.
    Replica,
    /// No server has reported its role.
    #[default]
    Unknown,
}

/// How a server is, in one word.
#[derive(Clone, Copy, Debug, Default, Eq, PartialEq, Serialize)]
#[serde(rename_all = "camelCase")]
pub enum State {
    /// It responds, and no other server reports it as failing.
    Well,
    /// It reads its data, or its master's, and serves none yet.
    Loading,
    /// Others have not heard of it for a while (`fail?`, `s_down`).
    Suspected,
    /// Others have agreed that it has failed (`fail`, `o_down`).
    Failed,
    /// It has not answered this program.
    #[default]
    Silent,
}

/// A server with keys. What it did not tell is null.
#[derive(Clone, Debug, Default, PartialEq, Serialize)]
#[serde(rename_all = "camelCase")]
pub struct Server {
    /// Its address, as others know it.
    pub address: String,
    /// In a cluster: its id.
    pub id: Option<String>,
    /// Where Sentinels watch it: the name of the set.
    pub set: Option<String>,
    /// What it does.
    pub part: Part,
    /// Of a replica: its master's address.
    pub master: Option<String>,
    /// How it is.
    pub state: State,
    /// Of a replica: whether it is connected to its master.
    pub is_linked: Option<bool>,
    /// Of a replica: whether it takes over all of its master's data.
    pub is_synchronizing: Option<bool>,
    /// Of a replica that is not connected: for how many seconds.
    pub unlinked_seconds: Option<u64>,
    /// How much it has been told, or has told its replicas: a place in the master's stream of changes.
    pub offset: Option<u64>,
    /// Of a replica: how many bytes of that stream it lacked; both were asked at about the same time.
    pub behind_bytes: Option<u64>,
    /// Of a replica: how many seconds ago its master heard of it.
    pub heard_seconds: Option<u64>,
    /// In a cluster: how many slots it has.
    pub slot_count: Option<u16>,
    /// In a cluster: the slots that it has, as ranges.
    pub slots: Option<Slots>,
    /// In a cluster: the epoch with which it claims them.
    pub epoch: Option<u64>,
    /// `redis` or `valkey`.
    pub product: Option<String>,
    /// Its version, such as `7.0.15`.
    pub version: Option<String>,
    /// For how long it has been running.
    pub uptime_seconds: Option<u64>,
    /// How much memory it uses.
    pub used_memory_bytes: Option<u64>,
    /// How much it may use; 0 where there is no limit.
    pub maximum_memory_bytes: Option<u64>,
    /// How many keys it has, in all databases.
    pub keys: Option<u64>,
    /// How many clients are connected.
    pub clients: Option<u64>,
    /// How many commands it carries out in a second, of late.
    pub operations_per_second: Option<u64>,
}

impl Part {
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
    /// How a replica is connected to its master.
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

/// What answered as a server, if it did.
pub(super) fn behind<'a>(landscape: &'a Landscape, server: &Server) -> Option<&'a Found> {
    match &server.id {
        Some(id) => landscape.of_id(id),
        None => landscape.at(&server.address),
    }
}
