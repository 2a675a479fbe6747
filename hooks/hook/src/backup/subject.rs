//! The interface through which `backup create` and `backup restore` reach a family's servers.

use midships_backup::metadata::Metadata;
use midships_backup_redis::Servers;

/// The servers that are backed up or restored.
pub enum BackupSubject {
    /// All keys and functions.
    Redis(Servers),
    /// Definitions, without messages.
    Metadata(Box<dyn Metadata>),
}
