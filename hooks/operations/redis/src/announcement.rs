//! The address that a server of a cluster announces.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};

/// The ports and hostname that a server advertises to clients and to other servers.
#[derive(Clone, Debug, Deserialize, Eq, PartialEq, Serialize)]
pub struct AnnouncedAddress {
    /// The node ports, keyed by the setting that announces each. Empty if the server is reached at
    /// its pod.
    pub ports: BTreeMap<String, u32>,
    /// The announced hostname, or an empty string.
    pub name: String,
    /// Whether redirects (`MOVED`, `ASK`) use hostnames instead of IP addresses.
    pub by_name: bool,
}

impl AnnouncedAddress {
    /// Whether the server announces only its pod IP, as it does while a peer may be older than 7.0.
    pub(crate) fn is_nameless(&self) -> bool {
        self.name.is_empty() && self.ports.is_empty()
    }
}
