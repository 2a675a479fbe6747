//! Connects to the Kubernetes API and finds releases in it.

pub(crate) mod admission;
pub(crate) mod connection;
pub(crate) mod job_log;
pub(crate) mod lookup;
pub(crate) mod write;
