//! Backup and restore for Redis and Valkey in any mode.
//!
//! A backup streams one RDB file per shard over the replication protocol. A restore replays RDB files key by key, routed by slot,
//! so the target's topology need not match. All calls block; run them on the threads of a [`midships_engine::task`].
//!
//! [`ServerEndpoints`] holds the addresses and credentials of one deployment. Start reading at
//! [`backup::create`] and [`restore::Restore`]. The other modules build on these two:
//!
//! - [`continuous`] records the replication streams, for point-in-time recovery and for the standby of a Redis Cluster.
//! - [`live`] copies running servers, for a migration.
//! - [`drill`] tests a backup by restoring it into a temporary server.
//! - [`key_report`] finds the largest keys of a backup.

mod backlog;
pub mod backup;
pub mod connection;
pub mod continuous;
pub mod drill;
pub mod gate;
pub mod key_report;
pub mod live;
mod pattern;
mod pause;
mod prefixes;
pub mod restore;
pub mod sandbox;
mod scan;
mod snapshot;
mod temporary;
mod threads;
mod topology;
mod usage;

pub use threads::locked;
pub use topology::ServerEndpoints;

/// The values of `product` in the manifests that this crate writes.
pub const PRODUCTS: [&str; 2] = ["redis", "valkey"];
