//! Metadata backups of message brokers, and the continuous backup of RocketMQ [`messages`]. The RabbitMQ [`migration`] builds on the
//! import of metadata.
//!
//! That import only creates what is missing. It is therefore safe to repeat, and whatever the values declare takes precedence.

mod document;
pub mod messages;
pub mod migration;
pub mod rabbitmq;
pub mod rocketmq;

use midships_backup::Result;
use midships_engine::step::Problem;

/// Runs the calls of an export or import on the backup's worker thread.
fn block_on<T>(work: impl Future<Output = Result<T>>) -> Result<T> {
    let runtime = tokio::runtime::Builder::new_current_thread()
        .enable_all()
        .build();
    runtime
        .map_err(|error| Problem::new("backup Job", error.to_string(), "retry"))?
        .block_on(work)
}
