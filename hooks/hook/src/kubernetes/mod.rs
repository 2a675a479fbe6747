//! Connects to the Kubernetes API and finds releases in it.

pub mod admission;
pub mod connection;
pub mod job_log;
pub mod lookup;
pub mod write;
