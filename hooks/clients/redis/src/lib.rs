//! A client for administering Redis and Valkey servers, clusters and Sentinels.
//!
//! [`Client`] holds the credentials, timeouts and TLS settings. [`Client::call`] sends one typed
//! [`Request`] and returns an [`Answer`]; [`Client::connect`] opens a [`Connection`] for raw
//! commands. [`Nodes`] and [`Information`] are the parsed responses to `CLUSTER NODES` and `INFO`,
//! and [`Slots`] is a set of hash slots.
//!
//! Start with [`request`], which lists the supported requests. Slots move key by key in
//! [`migration`], and atomically in [`slot_migrations`] (Valkey) and [`slot_imports`] (Redis).

mod batches;
mod cluster;
pub mod connection;
mod copies;
mod definitions;
pub mod information;
pub mod migration;
pub mod nodes;
pub mod passwords;
mod replies;
pub mod request;
pub mod role;
pub mod site_role;
pub mod size;
pub mod slot_imports;
pub mod slot_migrations;
mod slot_sizes;
pub mod slots;
pub mod sync_lock;

pub use connection::{CallError, Client, Connection, Credentials, Refusal, Timeouts};
pub use information::Information;
pub use midships_client_tls::{Authorities, Encryption, Identity, TlsError};
pub use nodes::{Health, Link, Migration, Node, NodeId, Nodes, NodesError, Role};
/// The former name of [`PasswordHolder`].
pub use passwords::PasswordHolder as Holder;
pub use passwords::{Password, PasswordHolder, Passwords};
pub use request::{Answer, Failover, Request};
pub use slot_migrations::{SlotMigration, Stage};
pub use slots::{SLOTS, Slot, SlotError, Slots, slot_of};
