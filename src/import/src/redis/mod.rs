//! The sources of Redis and Valkey.

pub(crate) mod bitnami;
pub(crate) mod bitnami_cluster;
mod conf;
pub(crate) mod ot;
mod security;
mod sentinel;
pub(crate) mod spotahome;
