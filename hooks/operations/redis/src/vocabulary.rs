//! What the operations ask and command.

use midships_client_kubernetes::growth::{ClaimGrowth, Room};
use midships_client_kubernetes::inventory::Change;
use midships_client_redis as redis;
use midships_client_redis::migration::Task;

use crate::guard::Clearance;
pub use crate::query::{Answer, Query};

/// What can be commanded. Each is harmless when repeated or late.
#[derive(Clone, Debug, Eq, PartialEq)]
pub enum Command {
    /// Tell a server something.
    Redis {
        /// Its address, `host:port`.
        address: String,
        /// The request, one that writes.
        request: redis::Request,
    },
    /// Evict a pod that was cleared for it.
    Restart(Clearance),
    /// Tell a claim to ask for more.
    GrowClaim(ClaimGrowth),
    /// Delete a StatefulSet and leave its pods running; Helm makes it anew.
    MakeRoom(Room),
    /// Change a StatefulSet, a pod or a PVC.
    Change(Box<Change>),
    /// Move slots with their keys, each task beside the others, as many as a short time allows.
    Move(Vec<Task>),
    /// Migrate slots atomically on Redis 8.4 and later, starting as many of the tasks as a short time allows.
    Import(Vec<Task>),
}

impl Command {
    /// Promotes a replica, in agreement with its master.
    pub(crate) fn switchover(replica: &str) -> Self {
        Self::redis(replica, redis::Request::Failover(redis::Failover::Agreed))
    }

    /// Something that a server is told.
    #[must_use]
    pub fn redis(address: &str, request: redis::Request) -> Self {
        Self::Redis {
            address: address.to_owned(),
            request,
        }
    }
}

impl From<Room> for Command {
    fn from(room: Room) -> Self {
        Self::MakeRoom(room)
    }
}

impl From<Change> for Command {
    fn from(change: Change) -> Self {
        Self::Change(Box::new(change))
    }
}
