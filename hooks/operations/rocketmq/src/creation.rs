//! The settings that a release is created with, and the environment variables that record them.

use midships_client_kubernetes::StatefulSet;
use midships_model::fields::{Storage, StorageMode};
use midships_model::rocketmq::BROKER_PORT;
use serde::{Deserialize, Serialize};

/// The variable that tells a broker its cluster.
pub(crate) const CLUSTER_VARIABLE: &str = "MIDSHIPS_CLUSTER";
/// The variable that tells a broker the name that it registers.
pub(crate) const HOST_VARIABLE: &str = "MIDSHIPS_HOST";
/// The variable with the name of a broker's Service, where it advertises another host.
const SERVICE_HOST_VARIABLE: &str = "MIDSHIPS_SERVICE_HOST";
/// The variable with a broker's `brokerName`.
pub(crate) const NAME_VARIABLE: &str = "MIDSHIPS_BROKER";
/// The variable that tells how controllers agree.
pub(crate) const CONSENSUS_VARIABLE: &str = "MIDSHIPS_CONSENSUS";
/// The variable that tells a broker the port at which it listens, where that is not the usual one.
pub(crate) const PORT_VARIABLE: &str = "MIDSHIPS_PORT";
/// The variable that tells servers how they speak TLS; without it they have no certificate.
pub(crate) const ENCRYPTION_VARIABLE: &str = "MIDSHIPS_TLS";

/// Where the data of each pod shall lie.
#[derive(Clone, Debug, Eq, PartialEq, Serialize, Deserialize)]
pub struct DataPlace {
    /// In which kind of volume.
    pub mode: StorageMode,
    /// How large it is, in mebibytes; not told where that does not matter.
    pub mebibytes: Option<u64>,
    /// The storage class; none stands for the cluster's default one.
    pub class: Option<String>,
    /// Who may mount it, as Kubernetes spells it.
    pub access_mode: String,
    /// The directory of the node, where it is one.
    pub host_path: String,
}

impl DataPlace {
    /// The place that the values of a component ask for.
    #[must_use]
    pub fn of(storage: &Storage) -> Self {
        Self {
            mode: storage.mode,
            mebibytes: storage.size.mebibytes(),
            class: Some(storage.class_name.clone()).filter(|class| !class.is_empty()),
            access_mode: format!("{:?}", storage.access_mode),
            host_path: storage.host_path.clone(),
        }
    }
}

/// What a release was created with and keeps.
#[derive(Clone, Debug, Eq, PartialEq, Serialize, Deserialize)]
pub struct Fixed {
    /// How controllers agree.
    pub consensus: String,
    /// Where the data of controllers lie.
    pub controller_data: DataPlace,
    /// Where the data of name servers lie.
    pub name_server_data: DataPlace,
    /// Where the data of brokers lie.
    pub broker_data: DataPlace,
    /// The port of nodes from which those of brokers are counted.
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

/// The cluster of a StatefulSet's broker. The variable may refer to another one.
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
