//! The queries and commands that operations send to Kubernetes, brokers and name servers.

use std::collections::BTreeMap;

use midships_client_kubernetes::growth::{ClaimExpansionRequest, OrphanPermit};
use midships_client_kubernetes::inventory::WorkloadChange;
use midships_client_rocketmq::Request;

use crate::desired::Broker;
use crate::guard::EvictionPermit;
pub use crate::query::{Answer, Query};

/// A change to Kubernetes or to a RocketMQ server. Each is harmless if repeated or delayed.
#[derive(Clone, Debug, Eq, PartialEq)]
pub enum Command {
    /// Evict a pod, which its StatefulSet recreates immediately.
    Restart(EvictionPermit),
    /// Request the expansion of a PVC.
    GrowClaim(ClaimExpansionRequest),
    /// Delete a StatefulSet and leave its pods running, so that Helm can recreate it.
    MakeRoom(OrphanPermit),
    /// Change a StatefulSet, a pod or a PVC.
    Change(Box<WorkloadChange>),
    /// Copy a user between two brokers. Only the adapter sees its secret key.
    CopyUser(crate::accounts::UserCopy),
    /// Send a request to a broker, a name server or a controller.
    Rocketmq {
        /// Its address, `host:port`.
        address: String,
        /// The request, which changes the server's state.
        request: Request,
    },
}

impl From<WorkloadChange> for Command {
    fn from(change: WorkloadChange) -> Self {
        Self::Change(Box::new(change))
    }
}

impl From<OrphanPermit> for Command {
    fn from(room: OrphanPermit) -> Self {
        Self::MakeRoom(room)
    }
}

/// A command to a broker.
pub(crate) fn tell(broker: &Broker, request: Request) -> Command {
    Command::rocketmq(&broker.address, request)
}

pub(crate) fn set(address: &str, setting: &str, value: &str) -> Command {
    let properties = BTreeMap::from([(setting.to_owned(), value.to_owned())]);
    Command::rocketmq(address, Request::UpdateBrokerConfiguration { properties })
}

impl Command {
    /// Creates a command that sends `request` to the server at `address`.
    pub(crate) fn rocketmq(address: &str, request: Request) -> Self {
        let address = address.to_owned();
        Self::Rocketmq { address, request }
    }
}
