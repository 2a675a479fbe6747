//! The interface through which `backup create` and `backup restore` reach a family's servers.

use midships_backup::metadata::Metadata;
use midships_backup_redis::Servers;

/// The servers that are backed up or restored.
pub enum BackupOrRestoreServers {
    /// Redis servers, whose backup has all keys and functions.
    Redis(Servers),
    /// Message brokers, whose backup has definitions such as queues or topics, but no messages.
    Metadata(Box<dyn Metadata>),
}
