//! The transfer that a `rocketmq-topic-transfer` release requests, resolved from its values.

use std::collections::BTreeMap;

use midships_client_rocketmq::ClusterInfo;
use midships_model::rocketmq_topic_transfer::{
    ConsumerPolicies, Desired, MessagePolicies, OrderedTopicPolicy, SourceTopicPolicy,
    TransferAction, TransferEndpoint, Values,
};
use serde::Serialize;
use sha2::{Digest, Sha256};

use crate::desired::Broker;

/// A requested topic transfer.
#[derive(Clone, Debug, Eq, PartialEq)]
pub struct TransferRequest {
    /// The namespace and full name of the requesting release.
    pub owner: String,
    /// The name of the topic to transfer.
    pub topic: String,
    /// The broker groups that the topic is moved from.
    pub source: BrokerGroupFilter,
    /// The broker groups that the topic is moved to.
    pub target: BrokerGroupFilter,
    /// The configured name servers, from which the others are discovered.
    pub name_servers: Vec<String>,
    /// Whether to transfer the topic or to roll the transfer back.
    pub action: TransferAction,
    /// Whether the source keeps the topic as read-only.
    pub keeps_source: bool,
    /// Whether messages that no connected consumer is reading may be deleted with the source topic.
    pub discard_unread: bool,
    /// Whether the user has confirmed that the target accepts the topic's clients.
    pub clients_have_access: bool,
    /// The policy for an ordered topic.
    pub ordered: OrderedTopicPolicy,
    /// The policies for delayed, transactional, retry and dead-letter messages.
    pub messages: MessagePolicies,
    /// The policies for broadcasting and POP consumers.
    pub consumers: ConsumerPolicies,
    /// The interval at which clients refresh their routes, in seconds.
    pub route_refresh_seconds: u64,
    /// How long consumers may take to drain the topic, in seconds.
    pub drain_seconds: u64,
    /// A digest of the request. It excludes the route refresh interval and the drain timeout, so
    /// that changing them does not interrupt a running transfer.
    pub digest: String,
}

/// A filter that selects the broker groups of one side of a transfer.
#[derive(Clone, Debug, Eq, PartialEq)]
pub struct BrokerGroupFilter {
    /// The values field that defines it: `source` or `target`.
    pub field: &'static str,
    /// If set, selects only the groups of this cluster.
    pub cluster: Option<String>,
    /// If set, selects only the groups of the release whose broker names have this prefix.
    pub prefix: Option<String>,
    /// If not empty, selects only the groups with these names.
    pub groups: Vec<String>,
}

impl BrokerGroupFilter {
    /// Resolves the values of one side.
    fn of(
        field: &'static str,
        side: &TransferEndpoint,
        namespace: &str,
        cluster_domain: &str,
    ) -> Self {
        let names = side.names(namespace, cluster_domain);
        let filled = |text: &String| (!text.is_empty()).then(|| text.clone());
        Self {
            field,
            cluster: filled(&side.cluster),
            prefix: names.map(|names| format!("{}_{}-", names.namespace, names.brokers())),
            groups: side.groups.clone(),
        }
    }

    fn means(&self, name: &str, cluster: &str) -> bool {
        // The prefix must be followed by a group number. Otherwise the broker belongs to another
        // release whose name starts with this release's name.
        let is_of_release = self.prefix.as_ref().is_none_or(|prefix| {
            let number = name.strip_prefix(prefix);
            number.is_some_and(|number| number.parse::<u32>().is_ok())
        });
        is_of_release
            && self.cluster.as_ref().is_none_or(|meant| meant == cluster)
            && (self.groups.is_empty() || self.groups.iter().any(|meant| meant == name))
    }

    /// The selected masters among those that the name servers list.
    #[must_use]
    pub fn masters(&self, lists: &[&ClusterInfo]) -> Vec<Broker> {
        let all = masters(lists).into_iter();
        all.filter(|master| self.means(&master.name, &master.cluster))
            .collect()
    }

    /// Describes the selection for messages.
    #[must_use]
    pub(crate) fn described(&self) -> String {
        let mut parts = Vec::new();
        parts.extend(self.cluster.as_ref().map(|name| format!("cluster {name}")));
        parts.extend(
            self.prefix
                .as_ref()
                .map(|prefix| format!("groups whose names begin with {prefix}")),
        );
        if !self.groups.is_empty() {
            parts.push(format!("groups {}", self.groups.join(", ")));
        }
        parts.join(", ")
    }
}

/// All masters that name servers list.
#[must_use]
pub(crate) fn masters(lists: &[&ClusterInfo]) -> Vec<Broker> {
    let mut found: BTreeMap<String, Broker> = BTreeMap::new();
    for (name, group) in lists.iter().flat_map(|list| &list.brokers) {
        let Some(address) = group.addresses.get(&0) else {
            continue;
        };
        found.entry(name.clone()).or_insert_with(|| Broker {
            pod: name.clone(),
            address: address.clone(),
            cluster: group.cluster.clone(),
            name: name.clone(),
            id: Some(0),
        });
    }
    found.into_values().collect()
}

/// The values that go into a transfer's digest.
#[derive(Serialize)]
struct DigestInput<'a> {
    release: &'a str,
    namespace: &'a str,
    action: TransferAction,
    topic: &'a str,
    source: &'a TransferEndpoint,
    target: &'a TransferEndpoint,
    afterwards: SourceTopicPolicy,
    ordered: OrderedTopicPolicy,
    messages: MessagePolicies,
    consumers: ConsumerPolicies,
    // Left out by default, so that transfers begun before this field existed keep their digest.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    discard_unread: bool,
}

impl TransferRequest {
    /// Returns one request for each topic in the values. Each digest covers only its own topic, so
    /// editing the list of topics does not roll back a running transfer.
    #[must_use]
    pub fn each(file: &Desired, takes_back: bool) -> Vec<Self> {
        let mut single = file.clone();
        let topics = file.values.all_topics();
        topics
            .map(|topic| {
                single.values.topic.clone_from(topic);
                Self::of(&single, takes_back)
            })
            .collect()
    }

    /// Resolves a release's values. `takes_back` forces a rollback, for an uninstall.
    #[must_use]
    pub fn of(file: &Desired, takes_back: bool) -> Self {
        let values: &Values = &file.values;
        let action = if takes_back {
            TransferAction::TakeBack
        } else {
            values.action
        };
        let essence = DigestInput {
            release: &file.release,
            namespace: &file.namespace,
            action,
            topic: &values.topic,
            source: &values.source,
            target: &values.target,
            afterwards: values.afterwards,
            ordered: values.ordered_topics,
            messages: values.messages,
            consumers: values.consumers,
            discard_unread: values.discard_unread_messages,
        };
        // Serialization cannot fail, because these values were parsed from JSON.
        let digest = serde_json::to_vec(&essence).unwrap_or_default();
        let select = |field, side| {
            BrokerGroupFilter::of(field, side, &file.namespace, &values.cluster_domain)
        };
        Self {
            owner: format!("{}/{}", file.namespace, file.full_name),
            topic: values.topic.clone(),
            source: select("source", &values.source),
            target: select("target", &values.target),
            name_servers: values.name_server_addresses(&file.namespace),
            action,
            keeps_source: values.afterwards == SourceTopicPolicy::KeepReadOnly,
            clients_have_access: values.clients_have_access,
            ordered: values.ordered_topics,
            messages: values.messages,
            consumers: values.consumers,
            discard_unread: values.discard_unread_messages,
            route_refresh_seconds: u64::from(values.client_route_refresh_seconds),
            drain_seconds: u64::from(values.drain_minutes) * 60,
            digest: hex::encode(Sha256::digest(digest)),
        }
    }
}
