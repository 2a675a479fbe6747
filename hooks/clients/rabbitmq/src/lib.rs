//! A client for the RabbitMQ management API, versions 3.13 to 4.4.
//!
//! [`Client`] sends every request, and fails with [`Error`]. It reports cluster members as [`Node`]
//! and queues as [`Queue`]. Start with the methods of [`Client`]. Then read [`definitions`], which
//! manages single objects such as users and policies, and [`export`], which exports and imports all
//! of them.
//!
//! The client does not use `rabbitmq_http_client`, which cannot stream responses, select columns or
//! change queue replicas. That library also resolves a backtrace for every error, and errors are
//! routine while a node restarts.

mod array;
mod client;
mod cluster;
pub mod definitions;
mod error;
pub mod export;
mod interventions;
pub mod passwords;
pub mod portability;
mod queues;
mod selection;
mod usage;

pub use client::Client;
pub use cluster::{FeatureFlag, Node, ObjectTotals, Overview};
pub use error::Error;
pub use queues::{Queue, QueuePage, QueueType};

/// The port of the management API.
pub const MANAGEMENT_PORT: u16 = 15672;

/// The administrator that midships itself uses. Its password is in the Secret `FULLNAME-hook`.
pub const INTERNAL_USER: &str = "midships";
