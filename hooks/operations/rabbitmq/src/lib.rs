//! Cluster formation and stateful operations for RabbitMQ. Nothing here performs I/O.
//!
//! [`formation`] holds the decisions of the agent in each pod. [`release`] orders the operations of the hook Jobs, which `plans` turns
//! into [`steps`]. See `docs/design/rabbitmq.md` for the reasons.

pub mod agent;
pub mod cli;
mod cluster;
pub mod compatibility;
mod desired;
pub mod formation;
pub mod health;
mod names;
mod plans;
pub mod redundancy;
pub mod release;
pub mod steps;
pub mod topology;
mod vocabulary;

pub use desired::Desired;
pub use names::Names;
pub use vocabulary::{
    Action, Activity, Answer, Command, Inspection, Query, Read, StreamReplica, Write,
};
