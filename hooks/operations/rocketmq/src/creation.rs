//! The settings that a release is created with, and the environment variables that record them.

use midships_client_kubernetes::StatefulSet;
use midships_model::fields::{Storage, StorageMode};
use midships_model::rocketmq::BROKER_PORT;
use serde::{Deserialize, Serialize};

/// The environment variable with a broker's cluster name.
pub(crate) const CLUSTER_VARIABLE: &str = "MIDSHIPS_CLUSTER";
/// The environment variable with the host name that a broker registers.
pub(crate) const HOST_VARIABLE: &str = "MIDSHIPS_HOST";
/// The variable with the name of a broker's Service, where it advertises another host.
const SERVICE_HOST_VARIABLE: &str = "MIDSHIPS_SERVICE_HOST";
/// The variable with a broker's `brokerName`.
pub(crate) const NAME_VARIABLE: &str = "MIDSHIPS_BROKER";
/// The environment variable with the controllers' consensus protocol.
pub(crate) const CONSENSUS_VARIABLE: &str = "MIDSHIPS_CONSENSUS";
/// The environment variable with a broker's listen port, if it is not the default.
pub(crate) const PORT_VARIABLE: &str = "MIDSHIPS_PORT";
/// The environment variable with a server's TLS mode. It is absent if the server has no
/// certificate.
pub(crate) const ENCRYPTION_VARIABLE: &str = "MIDSHIPS_TLS";

/// The desired storage of a component's pods.
#[derive(Clone, Debug, Eq, PartialEq, Serialize, Deserialize)]
pub struct DesiredStorage {
    /// The kind of volume.
    pub mode: StorageMode,
    /// The size in mebibytes; `None` where it does not apply.
    pub mebibytes: Option<u64>,
    /// The StorageClass; `None` for the cluster's default.
    pub class: Option<String>,
    /// The PVC access mode, as Kubernetes spells it.
    pub access_mode: String,
    /// The directory on the node, in HostPath mode.
    pub host_path: String,
}

impl DesiredStorage {
    /// Reads a component's `storage` values.
    #[must_use]
    pub(crate) fn of(storage: &Storage) -> Self {
        Self {
            mode: storage.mode,
            mebibytes: storage.size.mebibytes(),
            class: Some(storage.class_name.clone()).filter(|class| !class.is_empty()),
            access_mode: format!("{:?}", storage.access_mode),
            host_path: storage.host_path.clone(),
        }
    }
}

/// The create-only settings of a release.
#[derive(Clone, Debug, Eq, PartialEq, Serialize, Deserialize)]
pub struct CreateOnlySettings {
    /// The controllers' consensus protocol.
    pub consensus: String,
    /// The controllers' storage.
    pub controller_data: DesiredStorage,
    /// The name servers' storage.
    pub name_server_data: DesiredStorage,
    /// The brokers' storage.
    pub broker_data: DesiredStorage,
    /// The first of the `NodePort` numbers that are assigned to brokers.
    pub first_node_port: u32,
    /// The size of a commit log file, in mebibytes.
    pub commit_log_file_mebibytes: u64,
}

/// The DNS name of the Service of a StatefulSet's broker.
pub(crate) fn host_of(set: &StatefulSet) -> Option<&str> {
    let host = set.environment.get(SERVICE_HOST_VARIABLE);
    host.or_else(|| set.environment.get(HOST_VARIABLE))
        .map(String::as_str)
}

/// The RocketMQ cluster name of a StatefulSet's broker. Its environment variable may be a `$(NAME)`
/// reference to another variable.
pub(crate) fn cluster_of(set: &StatefulSet) -> Option<&str> {
    let value = set.environment.get(CLUSTER_VARIABLE)?;
    let reference = value
        .strip_prefix("$(")
        .and_then(|rest| rest.strip_suffix(')'));
    reference
        .map_or(Some(value), |name| set.environment.get(name))
        .map(String::as_str)
}

/// Whether a StatefulSet was rendered for a broker with controllers.
pub(crate) fn has_controllers(set: &StatefulSet) -> bool {
    set.environment.contains_key("MIDSHIPS_GROUP_HOSTS")
}

/// The port at which the broker of a StatefulSet listens.
pub(crate) fn port_of(set: &StatefulSet) -> u32 {
    let told = set.environment.get(PORT_VARIABLE);
    told.and_then(|port| port.parse().ok())
        .unwrap_or_else(|| BROKER_PORT.into())
}
