//! A client for administering Redis and Valkey servers, clusters and Sentinels.
//!
//! [`Client`] holds the credentials, timeouts and TLS settings. [`Client::call`] sends one typed
//! [`Request`] and returns an [`Answer`]; [`Client::connect`] opens a [`Connection`] for raw
//! commands. [`ClusterNodes`] and [`InfoFields`] are the parsed responses to `CLUSTER NODES` and `INFO`,
//! and [`Slots`] is a set of hash slots.
//!
//! Start with [`request`], which lists the supported requests. Slots move key by key in
//! [`migration`], and atomically in [`slot_migrations`] (Valkey).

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
mod slot_imports;
pub mod slot_migrations;
mod slot_sizes;
pub mod slots;
pub mod sync_lock;

/// The former name of [`ErrorReply`].
pub use connection::ErrorReply as Refusal;
pub use connection::{CallError, Client, Connection, Credentials, ErrorReply, Timeouts};
pub use information::InfoFields;
/// The former name of [`InfoFields`].
pub use information::InfoFields as Information;
/// The former name of [`ClientCertificate`].
pub use midships_client_tls::ClientCertificate as Identity;
/// The former name of [`TlsClientConfig`].
pub use midships_client_tls::TlsClientConfig as Encryption;
/// The former name of [`TrustedCas`].
pub use midships_client_tls::TrustedCas as Authorities;
pub use midships_client_tls::{ClientCertificate, TlsClientConfig, TlsError, TrustedCas};
/// The former name of [`ClusterBusLinkState`].
pub use nodes::ClusterBusLinkState as Link;
/// The former name of [`ClusterNodes`].
pub use nodes::ClusterNodes as Nodes;
/// The former name of [`MigrationDirection`].
pub use nodes::MigrationDirection as Migration;
pub use nodes::{
    ClusterBusLinkState, ClusterNodes, Health, MigrationDirection, Node, NodeId, NodesError, Role,
};
/// The former name of [`PasswordHolder`].
pub use passwords::PasswordHolder as Holder;
/// The former name of [`PasswordMatch`].
pub use passwords::PasswordMatch as Password;
/// The former name of [`PasswordRotationState`].
pub use passwords::PasswordRotationState as Passwords;
pub use passwords::{PasswordHolder, PasswordMatch, PasswordRotationState};
/// The former name of [`FailoverMode`].
pub use request::FailoverMode as Failover;
pub use request::{Answer, FailoverMode, Request};
/// The former name of [`SlotMigrationState`].
pub use slot_migrations::SlotMigrationState as Stage;
pub use slot_migrations::{SlotMigration, SlotMigrationState};
pub use slots::{SLOTS, Slot, SlotError, Slots, slot_of};
