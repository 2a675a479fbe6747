//! The typed values of every chart: fields and rules. No input or output.
//!
//! A field is written once, in a struct of this crate: its name, type, bounds, default, title and help. The generator
//! derives everything else from it, and the hook program reads a release's values into the same structs.

pub mod backup;
pub mod change;
pub mod charts;
pub mod condition;
pub mod description;
pub mod desired;
pub mod fields;
#[cfg(test)]
mod in_place_tests;
pub mod input;
pub mod manifest;
pub mod midships_console;
pub mod model;
pub mod monitoring;
mod names;
pub mod nfs_storage;
pub mod rabbitmq;
mod recovery;
pub mod redis;
pub mod redis_cluster;
pub mod redis_restore;
pub mod redis_sentinel;
pub mod risk;
pub mod rocketmq;
pub mod rocketmq_topic_transfer;
pub mod rules;
mod site_role;
pub mod tls_change;
pub mod zones;
