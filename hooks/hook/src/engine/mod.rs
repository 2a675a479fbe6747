//! Connects the step engine to Kubernetes and to a family's servers.

pub mod adapter;
pub mod background;
pub mod execution;
mod log_filter;
pub mod log_saver;
pub mod members;
mod preview;
pub mod reporter;
pub mod session;
pub mod stall;
pub mod succession;
pub mod tenure;
pub mod world;
