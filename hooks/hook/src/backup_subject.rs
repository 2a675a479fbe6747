//! What a family gives to `backup create` and `backup restore`.

use std::time::Duration;

use midships_backup::metadata::Metadata;
use midships_backup_redis::Servers;
use midships_engine::step::Problem;

use crate::arguments::Access;

/// The servers that are backed up or restored.
pub enum Subject {
    /// All keys and functions.
    Redis(Servers),
    /// Definitions, without messages.
    Metadata(Box<dyn Metadata>),
}

impl Subject {
    /// The Redis servers at these addresses.
    pub fn redis(
        addresses: Vec<String>,
        access: &Access,
        patience: Duration,
    ) -> Result<Self, Problem> {
        let client = crate::redis::client(access)?;
        Ok(Self::Redis(Servers {
            client,
            addresses,
            patience,
        }))
    }
}
