//! The address that a server of a cluster announces.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};

/// What a server announces.
#[derive(Clone, Debug, Deserialize, Eq, PartialEq, Serialize)]
pub struct Announcement {
    /// Its ports of nodes, by their settings. Without any it is reached at its pod.
    pub ports: BTreeMap<String, u32>,
    /// Its name; empty if it has none.
    pub name: String,
    /// Whether it sends clients to names.
    pub by_name: bool,
}
