//! Inspects running Redis and Valkey servers: topology, slots, keys, values, clients and the slow
//! log.
//!
//! Each report is a module with one result type, such as [`Topology`], [`KeyListing`] or [`SlowLog`]. Its
//! `ask` function discovers the servers from a [`TargetServers`] and queries them through [`QueryTransport`],
//! which accepts only the read-only commands of [`Query`]. The result prints as text through
//! [`QueryResult`], or as JSON through serde. Failed queries are part of the result, as [`Problem`]s.
//!
//! Start with [`slow_log`], which is short and typical. The only writes are in [`change`].

mod ask;
pub mod big_keys;
mod bytes;
pub mod change;
pub mod clients;
mod figures;
pub mod keys;
mod landscape;
mod owner;
mod query;
mod reading;
mod scan;
#[cfg(test)]
mod simulation;
pub mod slots;
pub mod slow_log;
#[cfg(test)]
mod tests;
pub mod topology;
pub mod value;

pub use ask::{NetworkClient, QueryTransport};
pub use big_keys::BigKeys;
pub use bytes::Bytes;
pub use change::{ChangeOutcome, KeyChange, WritableServers};
pub use clients::Clients;
pub use keys::{KeyListing, KeyPage};
pub use landscape::DeploymentMode;
pub use midships_answers::{Problem, QueryResult};
pub use query::Query;
pub use scan::{ProgressCallback, ScanPosition, ScanProgress, ScanRateLimit};
pub use slots::Distribution;
pub use slow_log::SlowLog;
pub use topology::Topology;
pub use value::Value;

/// The Redis servers or Sentinels from which an inspection starts.
#[derive(Clone, Debug, Default, Eq, PartialEq)]
pub struct TargetServers {
    /// The servers or Sentinels to contact first, as `host:port`. The others are discovered from
    /// them.
    pub servers: Vec<String>,
    /// The name of the master whose keys are read, if the Sentinels monitor several.
    pub set: Option<String>,
}
