//! Read-only queries of any RabbitMQ cluster through its management API.
//!
//! A query never fails as a whole. Unreachable nodes and unhealthy objects are listed in `problems`.

pub mod lists;
pub mod queues;
pub mod scope;
pub mod status;

pub use queues::Queues;
pub use scope::{Endpoint, Scope};
pub use status::Status;
