//! Reads running servers as the source of a restore, without changing them, and detects whether clients write to them.

use std::collections::BTreeMap;
use std::time::Duration;

use midships_backup::Result;
use midships_backup::codec::{DecryptionKeys, Encoding};
use midships_backup::draft::BackupDestination;
use midships_backup::source::RestoreSource;
use midships_backup::store::Store;
use midships_client_redis::{Client, InfoFields};
use midships_engine::step::Problem;
use midships_engine::task::TaskHandle;
use serde::{Deserialize, Serialize};

use crate::backup;
use crate::snapshot::SnapshotRequest;
use crate::threads::STREAMS;
use crate::topology::{Server, ServerEndpoints, Shard};

/// Running servers to copy.
#[derive(Debug)]
pub struct LiveSource(ServerEndpoints);

/// The number of write commands that each master has executed, by run ID.
///
/// Replication offsets are unsuitable, because pings and Sentinel messages also advance them.
#[derive(Clone, Debug, Deserialize, Eq, PartialEq, Serialize)]
pub struct WriteCounters(BTreeMap<String, u64>);

impl WriteCounters {
    /// Describes a restart, a failover or writes since the `earlier` observation. `None` if the source is unchanged.
    #[must_use]
    pub fn since(&self, earlier: &Self) -> Option<String> {
        if self.0.keys().ne(earlier.0.keys()) {
            return Some("restarted or failed over".to_owned());
        }
        let pairs = self.0.values().zip(earlier.0.values());
        let writes: u64 = pairs.map(|(now, then)| now.abs_diff(*then)).sum();
        (writes > 0).then(|| format!("was still being written to ({writes} writes)"))
    }
}

impl LiveSource {
    /// Finds the source's masters from the address of any of its servers.
    ///
    /// # Errors
    /// When the source is unavailable or empty, or is the target.
    pub fn discover(
        control: &TaskHandle,
        client: Client,
        address: &str,
        target: &ServerEndpoints,
    ) -> Result<Self> {
        let mut servers = ServerEndpoints {
            client,
            addresses: Vec::new(),
            patience: target.patience,
        };
        servers.addresses = vec![servers.pinned(address)?];
        let (shards, targets) = (servers.shards(control)?, target.shards(control)?);
        let why = if shards.iter().any(|shard| {
            targets
                .iter()
                .any(|it| it.head.text("master_replid") == shard.head.text("master_replid"))
        }) {
            "this is the target itself, or its primary"
        } else if shards.iter().map(Shard::keys).sum::<u64>() == 0 {
            "the source has no keys"
        } else {
            return Ok(Self(servers));
        };
        Err(Problem::new(address, why, "check the address"))
    }

    /// Reads the write counters.
    ///
    /// # Errors
    /// When a master is unavailable.
    pub fn activity(&self, control: &TaskHandle) -> Result<WriteCounters> {
        let shards = self.0.shards(control)?;
        let counters = shards
            .iter()
            .map(|Shard { head, .. }| Ok((head.text("run_id").to_owned(), self.writes(head)?)));
        counters.collect::<Result<_>>().map(WriteCounters)
    }

    fn writes(&self, master: &Server) -> Result<u64> {
        let mut connection = self.0.connect(master)?;
        let mut calls = 0;
        for (name, figures) in InfoFields::of(&connection.call(&["INFO", "commandstats"])?).all() {
            let described =
                connection.try_call(&["COMMAND", "INFO", name.trim_start_matches("cmdstat_")])?;
            let described = described
                .map_err(|error| connection.problem(format!("COMMAND INFO failed: {error}")))?;
            // Also count a command that `COMMAND INFO` does not describe. It was renamed, and may
            // be a write command.
            if described.len() == 1 || described.iter().any(|flag| flag == b"write") {
                calls += figures
                    .split(['=', ','])
                    .nth(1)
                    .and_then(|it| it.parse::<u64>().ok())
                    .unwrap_or(0);
            }
        }
        Ok(calls)
    }

    /// Streams a snapshot of each master into scratch space, because a restore checks all data before it writes any.
    ///
    /// # Errors
    /// When a master or the store fails.
    pub fn capture(&self, control: &TaskHandle, scratch: &Store) -> Result<RestoreSource> {
        let shards = self.0.shards(control)?;
        let destination = BackupDestination {
            store: scratch.clone(),
            encoding: Encoding::default(),
            installation: String::new(),
            trigger: "manual",
        };
        let manifest = destination.create(control, &|draft| {
            backup::capture(
                control,
                &self.0,
                &shards,
                draft,
                (Duration::ZERO, STREAMS),
                &|shard| SnapshotRequest::read_only(&self.0, &shard.head),
            )
        })?;
        RestoreSource::backup(scratch, &manifest.id, DecryptionKeys::default())
    }
}
