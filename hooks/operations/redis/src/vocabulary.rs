//! The queries and commands that the operations issue.

use midships_client_kubernetes::growth::{ClaimExpansionRequest, OrphanPermit};
use midships_client_kubernetes::inventory::WorkloadChange;
use midships_client_redis as redis;
use midships_client_redis::migration::SlotMigrationTask;
use midships_client_redis::site_role::RoleChangeCommand;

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
    /// Sends a promotion or demotion command to a server, unless the server has restarted since it
    /// was observed.
    Order {
        /// The server's address, as `host:port`.
        address: String,
        /// The `run_id` that the server reported, which changes with every restart.
        run_id: String,
        /// The role change or related action to carry out.
        order: RoleChangeCommand,
    },
    /// Edits the ConfigMap that stores the progress of the site's promotion or demotion.
    Record {
        /// The release's full name.
        cluster: String,
        /// The keys to set or to remove.
        entries: Vec<(String, Option<String>)>,
    },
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
    pub(crate) fn redis(address: &str, request: redis::Request) -> Self {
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
