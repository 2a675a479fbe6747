//! Lists consumer groups with their members, subscriptions and lag.

use std::collections::{BTreeMap, BTreeSet};

use midships_answers::{Column, Problem, or_nothing, table_with_optional, with_problems};
use midships_client_rocketmq::{ClientConnection, ConsumerConnections, Reply, Request};
use serde::Serialize;

use crate::ask::{AdminTransport, QuerySession};
use crate::holdings::BrokerTables;
use crate::progress::ConsumptionData;
use crate::{QueryResult, QueryScope};

/// The result of the consumer group query.
#[derive(Clone, Debug, Eq, PartialEq, Serialize)]
#[serde(rename_all = "camelCase")]
pub struct Groups {
    /// The groups, sorted by name.
    pub groups: Vec<Group>,
    /// Failed requests and inconsistencies.
    pub problems: Vec<Problem>,
}

/// A consumer group, combined from all brokers.
#[derive(Clone, Debug, Default, Eq, PartialEq, Serialize)]
#[serde(rename_all = "camelCase")]
pub struct Group {
    /// The consumer group's name.
    pub group: String,
    /// The connected clients, sorted by client ID.
    pub members: Vec<ConsumerClient>,
    /// How the members receive messages: `push`, `pull` or `pop`. `None` if no client is connected.
    pub r#type: Option<String>,
    /// `clustering` if each message goes to one member, `broadcasting` if it goes to all. `None` if no client is connected.
    pub model: Option<String>,
    /// The topics that the members subscribe to.
    pub subscriptions: BTreeSet<String>,
    /// The number of unconsumed messages. The members of a broadcasting group store their offsets locally, not on the brokers.
    pub lag: i64,
    /// The brokers that have a configuration or offsets for the group.
    pub brokers: Vec<GroupAtBroker>,
}

/// A client of a group.
#[derive(Clone, Debug, Default, Eq, PartialEq, Ord, PartialOrd, Serialize)]
#[serde(rename_all = "camelCase")]
pub struct ConsumerClient {
    /// The client's id.
    pub id: String,
    /// The address that the client connects from, as `host:port`.
    pub address: String,
    /// The language of its library, such as `JAVA`.
    pub language: String,
    /// The version of its library.
    pub version: String,
}

/// The state of a consumer group on one broker.
#[derive(Clone, Debug, Default, Eq, PartialEq, Serialize)]
#[serde(rename_all = "camelCase")]
pub struct GroupAtBroker {
    /// The cluster's name.
    pub cluster: String,
    /// The broker's name.
    pub broker: String,
    /// Whether the broker has a subscription group configuration for the group.
    pub configured: bool,
    /// Whether the members may consume from this broker. `None` without a configuration.
    pub consume_enabled: Option<bool>,
    /// Whether the broker has committed offsets for the group.
    pub offsets: bool,
}

impl Groups {
    /// Queries the lag of all consumer groups, and gets their members from one broker of each broker group.
    pub async fn ask<S: AdminTransport>(servers: &S, scope: &QueryScope) -> Self {
        let asking = QuerySession::new(servers);
        let mut known = ConsumptionData::ask(&asking, scope).await;
        let request = |group: &str| Request::ConsumerConnections {
            group: group.to_owned(),
        };
        let take = |reply| match reply {
            Reply::ConsumerConnections(connections) => Some(connections),
            _ => None,
        };
        let mut connected: BTreeMap<String, Vec<ConsumerConnections>> = BTreeMap::new();
        for (group, connections) in known.query_each_group(&asking, request, take).await {
            connected.entry(group).or_default().extend(connections);
        }
        Self::tabulate(known, &connected)
    }

    fn tabulate(
        known: ConsumptionData,
        connected: &BTreeMap<String, Vec<ConsumerConnections>>,
    ) -> Self {
        let ConsumptionData {
            landscape,
            holdings,
            groups,
        } = known;
        let groups = groups
            .into_iter()
            .map(|progress| {
                let connections = connected
                    .get(&progress.group)
                    .map_or(&[][..], Vec::as_slice);
                let said = |word: fn(&ConsumerConnections) -> Option<&str>| {
                    let text = connections.iter().find_map(word)?;
                    // Shorten RocketMQ's constants to the terms that users know.
                    let text = match text {
                        "CONSUME_PASSIVELY" => "push",
                        "CONSUME_ACTIVELY" => "pull",
                        other => other.strip_prefix("CONSUME_").unwrap_or(other),
                    };
                    Some(text.to_lowercase())
                };
                Group {
                    members: members(connections),
                    r#type: said(|connections| connections.consume_type.as_deref()),
                    model: said(|connections| connections.message_model.as_deref()),
                    subscriptions: connections
                        .iter()
                        .flat_map(|connections| connections.subscriptions.keys().cloned())
                        .collect(),
                    lag: progress.lag,
                    brokers: at_brokers(&holdings, &progress.group),
                    group: progress.group,
                }
            })
            .collect();
        Self {
            groups,
            problems: landscape.problems.into_iter().collect(),
        }
    }
}

/// Merges the members that the brokers report. Most clients are connected to several brokers, so duplicates are removed by ID.
fn members(connections: &[ConsumerConnections]) -> Vec<ConsumerClient> {
    let clients: BTreeMap<&str, &ClientConnection> = connections
        .iter()
        .flat_map(|connections| &connections.clients)
        .map(|client| (client.id.as_str(), client))
        .collect();
    let member = |client: &ClientConnection| ConsumerClient {
        id: client.id.clone(),
        address: client.address.clone(),
        language: client.language.clone(),
        version: client.version.to_string(),
    };
    clients.into_values().map(member).collect()
}

/// The brokers that have a configuration or offsets of a group.
fn at_brokers(holdings: &[BrokerTables], group: &str) -> Vec<GroupAtBroker> {
    holdings
        .iter()
        .map(|holding| {
            let configuration = holding.groups.get(group);
            GroupAtBroker {
                cluster: holding.broker.cluster.clone(),
                broker: holding.broker.name.clone(),
                configured: configuration.is_some(),
                consume_enabled: configuration.map(|group| group.consume_enabled),
                offsets: holding.offsets.groups.contains_key(group),
            }
        })
        .filter(|at| at.configured || at.offsets)
        .collect()
}

impl QueryResult for Groups {
    fn text(&self) -> String {
        let columns = [
            Column::Text("GROUP"),
            Column::Number("MEMBERS"),
            Column::Text("TYPE"),
            Column::Text("MODEL"),
            Column::Number("LAG"),
            Column::Text("CONFIGURED ON"),
            Column::Text("OFFSETS ON"),
        ];
        let row = |group: &Group| {
            let at = |wanted: fn(&GroupAtBroker) -> bool| {
                let brokers: Vec<&str> = group
                    .brokers
                    .iter()
                    .filter(|at| wanted(at))
                    .map(|at| at.broker.as_str())
                    .collect();
                or_nothing((!brokers.is_empty()).then(|| brokers.join(",")))
            };
            [
                group.group.clone(),
                group.members.len().to_string(),
                or_nothing(group.r#type.as_ref()),
                or_nothing(group.model.as_ref()),
                group.lag.to_string(),
                at(|at| at.configured),
                at(|at| at.offsets),
            ]
        };
        let rows: Vec<_> = self.groups.iter().map(row).collect();
        with_problems(
            table_with_optional(columns, &rows, &["CONFIGURED ON", "OFFSETS ON"]),
            &self.problems,
        )
    }

    fn problems(&self) -> &[Problem] {
        &self.problems
    }
}
