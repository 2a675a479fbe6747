//! The queries and commands that the operations issue.

use midships_client_kubernetes::growth::{ClaimExpansionRequest, OrphanPermit};
use midships_client_kubernetes::inventory::WorkloadChange;
use midships_client_redis as redis;
use midships_client_redis::migration::SlotMigrationTask;

use crate::guard::EvictionPermit;
pub use crate::query::{Answer, Query};

/// A change to a server or to Kubernetes. Each is safe to repeat or to deliver late.
#[derive(Clone, Debug, Eq, PartialEq)]
pub enum Command {
    /// Send a command to a Redis server or a Sentinel.
    Redis {
        /// Its address, `host:port`.
        address: String,
        /// The request, which changes the server.
        request: redis::Request,
    },
    /// Evict a pod that has passed the redundancy checks.
    Restart(EvictionPermit),
    /// Raise the storage request of a PVC.
    GrowClaim(ClaimExpansionRequest),
    /// Delete a StatefulSet, orphaning its pods, so that Helm recreates it.
    MakeRoom(OrphanPermit),
    /// Change a StatefulSet, a pod or a PVC.
    Change(Box<WorkloadChange>),
    /// Migrate slots key by key, running the tasks concurrently for a short, bounded time.
    Move(Vec<SlotMigrationTask>),
}

impl Command {
    /// Promotes a replica, in agreement with its master.
    pub(crate) fn switchover(replica: &str) -> Self {
        Self::redis(
            replica,
            redis::Request::Failover(redis::FailoverMode::Agreed),
        )
    }

    /// Creates a command for the server at `address`.
    #[must_use]
    pub fn redis(address: &str, request: redis::Request) -> Self {
        Self::Redis {
            address: address.to_owned(),
            request,
        }
    }
}

impl From<OrphanPermit> for Command {
    fn from(room: OrphanPermit) -> Self {
        Self::MakeRoom(room)
    }
}

impl From<WorkloadChange> for Command {
    fn from(change: WorkloadChange) -> Self {
        Self::Change(Box::new(change))
    }
}
