//! Connects the step engine to Kubernetes and to a family's servers.

pub mod adapter;
pub mod execution;
mod log_filter;
mod preview;
pub mod reporter;
pub mod session;
mod stall;
pub mod succession;
pub mod world;
