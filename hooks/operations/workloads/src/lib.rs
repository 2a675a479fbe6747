//! The decisions about Kubernetes workloads that all products (Redis, RocketMQ and RabbitMQ) share.
//!
//! Each product keeps its own serialized steps, because journals store them, and delegates the
//! decisions to the pure functions here:
//!
//! - [`volumes`] expands PVCs, through [`volumes::ExpansionPlanner`].
//! - [`reset`] deletes the StatefulSets that Helm cannot patch.
//! - [`restart`] tracks a pod through a rolling restart.
//! - [`discard`] decides whether a copy of replicated data is safe to delete.
//!
//! Start with [`verdict`], whose constructors the steps use, and then read [`restart`].

pub mod discard;
mod dispatch;
pub mod reset;
pub mod restart;
pub mod verdict;
pub mod volumes;
