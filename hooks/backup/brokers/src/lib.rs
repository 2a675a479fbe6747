//! Backup, restore and migration for the message brokers, RabbitMQ and RocketMQ.
//!
//! - [`rabbitmq::RabbitmqDefinitionsClient`] and [`rocketmq::RocketmqMetadataClient`] export and import *metadata*, such as
//!   queues, topics and users, without messages. Both implement the `MetadataBackupProvider` trait
//!   of `midships_backup`.
//! - [`messages`] records RocketMQ's messages continuously, and restores them to a point in time.
//! - [`migration`] moves definitions and messages from another, live RabbitMQ cluster. It builds on
//!   the metadata import.
//!
//! The metadata import only creates missing objects. It is therefore safe to repeat, and objects
//! that the Helm values declare take precedence.
//!
//! Start reading at [`rabbitmq`], the simplest backup. Then read [`migration::run`] or the
//! introduction of [`messages`].

mod document;
pub mod messages;
pub mod migration;
pub mod rabbitmq;
pub mod rocketmq;

use midships_backup::Result;
use midships_engine::step::Problem;

/// Runs async client calls to completion on the current thread, which is the backup's worker
/// thread.
fn block_on<T>(work: impl Future<Output = Result<T>>) -> Result<T> {
    let runtime = tokio::runtime::Builder::new_current_thread()
        .enable_all()
        .build();
    runtime
        .map_err(|error| Problem::new("backup Job", error.to_string(), "retry"))?
        .block_on(work)
}
