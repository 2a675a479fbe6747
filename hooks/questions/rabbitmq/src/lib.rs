//! Read-only queries of any RabbitMQ cluster through its management API.
//!
//! The queries are [`Status`] for the nodes, [`Queues`] for queues and streams, and [`lists::ResourceListing`] for connections, consumers,
//! bindings and shovels. Each has an `ask` function, which contacts the nodes in a [`TargetNodes`]. Start reading at [`Status::ask`].
//!
//! A query never fails as a whole. Unreachable nodes and unhealthy objects are listed in `problems`.

pub mod lists;
pub mod queues;
pub mod scope;
pub mod status;

pub use queues::Queues;
pub use scope::{Endpoint, TargetNodes};
pub use status::Status;
