//! The interface between the feeder, which sends the primary's recording to the standby's servers,
//! and the process that hosts it.

use std::io::{Read, Write};
use std::net::TcpStream;
use std::path::PathBuf;
use std::time::Duration;

use midships_backup::Result;
use midships_backup::codec::DecryptionKeys;
use midships_backup::store::Store;
use midships_client_redis::{Client, InfoFields};
use midships_model::redis::cluster_standby::{StandbyRecord, StandbyStatus};

/// One server of the standby.
#[derive(Clone, Debug)]
pub struct StandbyServer {
    /// The pod name, which the server announces to the feeder as its `replica-announce-ip`.
    pub pod: String,
    /// The host and port at which the feeder queries the server.
    pub address: String,
    /// The index of the server's shard, from 0.
    pub shard: usize,
}

impl StandbyServer {
    /// Describes the server in `pod`, which replicates the shard with index `shard`.
    #[must_use]
    pub fn new(pod: String, address: String, shard: usize) -> Self {
        Self {
            pod,
            address,
            shard,
        }
    }
}

/// The standby's servers, the feeder's address and the replication timing.
#[derive(Clone, Debug)]
pub struct StandbySettings {
    /// All servers of the standby.
    pub members: Vec<StandbyServer>,
    /// The host and port at which the servers reach the feeder, the process that acts as their
    /// master.
    pub feeder: (String, u16),
    /// The directory in which verified segments are cached.
    pub directory: PathBuf,
    /// Writes a log line.
    pub log: fn(&str),
    /// Identifies the primary's recording. Data from any other recording counts as local data.
    pub source: String,
    /// How far the standby deliberately lags behind the primary.
    pub delay: Duration,
    /// See [`StandbyStatus::configuration`].
    pub configuration: String,
    /// The interval between two decisions of the coordinator. All waits are derived from it.
    pub tick: Duration,
}

impl StandbySettings {
    /// Settings without a delay.
    #[must_use]
    pub fn new(
        members: Vec<StandbyServer>,
        feeder: (String, u16),
        directory: PathBuf,
        log: fn(&str),
    ) -> Self {
        Self {
            members,
            feeder,
            directory,
            log,
            source: String::new(),
            delay: Duration::ZERO,
            configuration: String::new(),
            tick: Duration::from_secs(1),
        }
    }

    pub(super) fn shards(&self) -> usize {
        self.members
            .iter()
            .map(|member| member.shard + 1)
            .max()
            .unwrap_or(0)
    }
}

/// A replication connection from a server, with or without TLS.
pub trait ReplicaConnection: Read + Write {}
impl<T: Read + Write> ReplicaConnection for T {}

/// The environment of the feeder, which acts as the master of the standby's servers. Its methods
/// are called repeatedly, so that rotated credentials take effect.
pub trait StandbyEnvironment: Sync {
    /// The standby's servers, the feeder's address and the replication timing.
    fn settings(&self) -> &StandbySettings;

    /// The client for querying the servers. The servers must also authenticate to the feeder with its password.
    ///
    /// # Errors
    /// When the credentials are unreadable.
    fn client(&self) -> Result<Client>;

    /// The primary's backup directory, and the keys to decrypt it.
    ///
    /// # Errors
    /// When the store cannot be opened.
    fn source(&self) -> Result<(Store, DecryptionKeys)>;

    /// Adds TLS to the connection of a server, if the release uses it.
    ///
    /// # Errors
    /// When the certificate is unreadable.
    fn secure(&self, socket: TcpStream) -> Result<Box<dyn ReplicaConnection>>;

    /// Returns the reason why a server cannot load RDB files of this product and version, or `None` if it can.
    fn incompatibility(&self, server: &InfoFields, product: &str, version: &str) -> Option<String>;

    /// The last known state of the site. It must not block.
    fn record(&self) -> Option<StandbyRecord>;

    /// Receives the status at each tick. It must not block.
    fn report(&self, status: &StandbyStatus);

    /// Whether the process is shutting down, so that the feeder must stop.
    fn is_stopping(&self) -> bool;
}
