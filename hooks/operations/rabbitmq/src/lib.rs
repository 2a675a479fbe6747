//! Cluster formation and stateful operations for RabbitMQ.
//!
//! Nothing here performs I/O. An operation compares the [`DesiredRelease`] state with the [`Answer`]s to
//! its [`Query`]s, and plans steps that issue [`Command`]s. An agent in each pod decides when its
//! server may start, and sends [`agent::AgentReport`]s to the hook Jobs.
//!
//! Start with [`release`], which orders the operations of the hook Jobs. The planners in `plans`
//! turn them into [`steps`]. [`formation`] holds the agent's decisions. See
//! `docs/design/rabbitmq.md` for the rationale.

pub mod agent;
pub mod cli;
mod cluster;
pub mod compatibility;
mod dead_letters;
mod desired;
pub mod formation;
pub mod health;
pub mod live_settings;
mod names;
pub mod new_cluster;
mod plans;
pub mod redundancy;
pub mod release;
pub mod steps;
pub mod topology;
mod vocabulary;

pub use desired::DesiredRelease;
pub use names::NodeNames;
pub use vocabulary::{
    AdditionalPodCommand, AdditionalPodQuery, Answer, Command, CommandActivity, PodCommand,
    PodQuery, Query, StreamReplica,
};
