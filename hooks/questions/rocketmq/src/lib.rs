//! Read-only queries of RocketMQ clusters, through their name servers and brokers.
//!
//! Each query has its own module: [`Clusters`], [`Topics`], [`Groups`], [`ConsumerLag`], [`Offsets`], [`search::SearchResult`] and
//! [`dead_letters::DeadLetters`]. Its `ask` function sends requests within a [`QueryScope`], through [`AdminTransport`] or
//! [`masters::BrokerTransport`], and builds a result from the responses. The result prints as text through [`QueryResult`], or as JSON through
//! serde.
//!
//! A query never fails as a whole. Failed requests are listed in the result's `problems`. Start reading at [`Clusters::ask`].

mod ask;
pub mod clusters;
pub mod dead_letters;
pub mod groups;
mod holdings;
mod landscape;
pub mod masters;
pub mod message;
pub mod offsets;
mod places;
pub mod progress;
pub mod search;
#[cfg(test)]
mod simulation;
#[cfg(test)]
mod tests;
pub mod topics;

pub use ask::AdminTransport;
pub use clusters::Clusters;
pub use groups::Groups;
pub use landscape::NameServer;
pub use midships_answers::{Problem, QueryResult};
pub use offsets::Offsets;
pub use progress::ConsumerLag;
pub use topics::Topics;

/// Selects the clusters, topics and consumer groups that a query covers.
#[derive(Clone, Debug, Default, Eq, PartialEq)]
pub struct QueryScope {
    /// The name servers, as `host:port`.
    pub name_servers: Vec<String>,
    /// Restricts the query to this cluster; `None` for all clusters.
    pub cluster: Option<String>,
    /// Whether to include RocketMQ's system topics and system groups.
    pub system: bool,
    /// Restricts the query to this topic, if it covers topics.
    pub topic: Option<String>,
    /// Restricts the query to this consumer group, if it covers groups.
    pub group: Option<String>,
}
