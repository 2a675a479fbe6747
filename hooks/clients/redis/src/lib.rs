//! What Redis and Valkey servers are asked and told, and what they answer.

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
pub use passwords::{Holder, Password, Passwords};
pub use request::{Answer, Failover, Request};
pub use slot_migrations::{SlotMigration, Stage};
pub use slots::{SLOTS, Slot, SlotError, Slots, slot_of};
