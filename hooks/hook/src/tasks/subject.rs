//! The interface through which `backup create` and `backup restore` reach a family's servers.

use midships_backup::metadata::MetadataBackupProvider;
use midships_backup_redis::ServerEndpoints;

/// The servers that are backed up or restored.
pub(crate) enum BackupOrRestoreServers {
    /// Redis servers, whose backup has all keys and functions.
    Redis(ServerEndpoints),
    /// Message brokers, whose backup has definitions such as queues or topics, but no messages.
    Metadata(Box<dyn MetadataBackupProvider>),
}
