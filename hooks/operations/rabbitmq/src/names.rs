//! The names of a release's pods and nodes.

use serde::{Deserialize, Serialize};

/// Derives pod, host and node names from an ordinal.
#[derive(Clone, Debug, Eq, PartialEq, Serialize, Deserialize)]
pub struct NodeNames {
    /// The name of the StatefulSet.
    pub stateful_set: String,
    /// The DNS name of the headless Service.
    pub domain: String,
}

impl NodeNames {
    /// Splits a node name, `rabbit@STATEFULSET-ORDINAL.DOMAIN`.
    #[must_use]
    pub fn parse(node: &str) -> Option<(Self, u32)> {
        let (pod, domain) = node.strip_prefix("rabbit@")?.split_once('.')?;
        let (stateful_set, ordinal) = pod.rsplit_once('-')?;
        let names = Self {
            stateful_set: stateful_set.to_owned(),
            domain: domain.to_owned(),
        };
        Some((names, ordinal.parse().ok()?))
    }

    /// The name of a pod.
    #[must_use]
    pub fn pod(&self, ordinal: u32) -> String {
        format!("{}-{ordinal}", self.stateful_set)
    }

    /// The `host:port` of a pod.
    #[must_use]
    pub fn address(&self, ordinal: u32, port: u16) -> String {
        format!("{}.{}:{port}", self.pod(ordinal), self.domain)
    }

    /// The name of a pod's RabbitMQ node.
    #[must_use]
    pub fn node(&self, ordinal: u32) -> String {
        format!("rabbit@{}-{ordinal}.{}", self.stateful_set, self.domain)
    }

    /// The ordinal of a node, if it belongs to this release.
    #[must_use]
    pub fn ordinal(&self, node: &str) -> Option<u32> {
        Self::parse(node)
            .filter(|(names, _)| names == self)
            .map(|(_, ordinal)| ordinal)
    }
}

/// Shortens a node name to its pod name, for messages.
pub(crate) fn short(node: &str) -> &str {
    let host = node.split_once('@').map_or(node, |(_, host)| host);
    host.split_once('.').map_or(host, |(pod, _)| pod)
}

/// Joins the first few items and counts the rest.
pub(crate) fn listed(items: impl IntoIterator<Item = impl ToString>) -> String {
    let mut items = items.into_iter();
    let shown: Vec<String> = items
        .by_ref()
        .take(10)
        .map(|item| item.to_string())
        .collect();
    match items.count() {
        0 => shown.join(", "),
        more => format!("{} and {more} more", shown.join(", ")),
    }
}
