//! What the feeder needs from its surroundings.

use std::io::{Read, Write};
use std::net::TcpStream;
use std::path::PathBuf;
use std::time::Duration;

use midships_backup::Result;
use midships_backup::codec::Identities;
use midships_backup::store::Store;
use midships_client_redis::{Client, Information};
use midships_model::redis::cluster_standby::{Record, Status};

/// One server of the standby.
#[derive(Clone, Debug)]
#[non_exhaustive]
pub struct Member {
    /// Its pod, which it announces to the feeder.
    pub pod: String,
    /// Its address.
    pub address: String,
    /// The number of its shard.
    pub shard: usize,
}

impl Member {
    /// A member from its parts.
    #[must_use]
    pub fn new(pod: String, address: String, shard: usize) -> Self {
        Self {
            pod,
            address,
            shard,
        }
    }
}

/// The feeder's configuration.
#[derive(Clone, Debug)]
#[non_exhaustive]
pub struct Settings {
    /// All servers.
    pub members: Vec<Member>,
    /// The host and port at which they reach the feeder.
    pub feeder: (String, u16),
    /// Where verified segments wait for the servers.
    pub directory: PathBuf,
    /// Writes a log line.
    pub log: fn(&str),
    /// Names the recording, so that data from another one counts as local data.
    pub source: String,
    /// How far the standby stays behind.
    pub delay: Duration,
    /// See [`Status::configuration`].
    pub configuration: String,
    /// The time between two decisions. All waits are multiples of it.
    pub tick: Duration,
}

impl Settings {
    /// Settings without a delay.
    #[must_use]
    pub fn new(
        members: Vec<Member>,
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

/// The connection of a server.
pub trait Link: Read + Write {}
impl<T: Read + Write> Link for T {}

/// The feeder's surroundings. It asks repeatedly, so that it follows new credentials.
pub trait Site: Sync {
    /// The configuration.
    fn settings(&self) -> &Settings;

    /// The client for the servers. They must present its password too.
    ///
    /// # Errors
    /// When the credentials are unreadable.
    fn client(&self) -> Result<Client>;

    /// The primary's directory, and the keys to read it.
    ///
    /// # Errors
    /// When the store cannot be opened.
    fn source(&self) -> Result<(Store, Identities)>;

    /// Adds TLS to the connection of a server, if the release uses it.
    ///
    /// # Errors
    /// When the certificate is unreadable.
    fn secure(&self, socket: TcpStream) -> Result<Box<dyn Link>>;

    /// Why a server cannot load the files of a product and version, if it cannot.
    fn incompatibility(&self, server: &Information, product: &str, version: &str)
    -> Option<String>;

    /// The last known state of the site. It must not block.
    fn record(&self) -> Option<Record>;

    /// Receives the status at each tick. It must not block.
    fn report(&self, status: &Status);

    /// Whether the feeder must return.
    fn is_stopping(&self) -> bool;
}
