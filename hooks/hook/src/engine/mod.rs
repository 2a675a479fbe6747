//! Connects the step engine to Kubernetes and to a family's servers.

pub(crate) mod adapter;
pub(crate) mod background;
pub(crate) mod execution;
mod log_filter;
pub(crate) mod log_saver;
pub(crate) mod members;
mod preview;
pub(crate) mod reporter;
pub(crate) mod session;
pub(crate) mod stall;
pub(crate) mod succession;
pub(crate) mod tenure;
pub(crate) mod world;
