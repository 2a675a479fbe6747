//! The decisions of Redis and Valkey pods.

pub mod election;
pub mod files;
pub mod history;
pub mod shard;
pub mod torn_write;
pub mod witness;
