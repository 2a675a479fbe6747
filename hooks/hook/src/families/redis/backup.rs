//! Connects the backup commands to Redis servers.

use std::time::Duration;

use midships_backup_redis::ServerEndpoints;
use midships_engine::step::Problem;
use midships_model::redis;
use midships_model::redis::authentication::PASSWORD_KEY;
use midships_operations_redis::DesiredRelease;

use super::credentials;
use crate::input::arguments::SecretMounts;
use crate::tasks::subject::BackupOrRestoreServers;

/// The servers at these addresses.
pub(crate) fn servers(
    addresses: Vec<String>,
    access: &SecretMounts,
    patience: Duration,
) -> Result<BackupOrRestoreServers, Problem> {
    Ok(BackupOrRestoreServers::Redis(ServerEndpoints {
        client: credentials::client(access)?,
        addresses,
        patience,
    }))
}

pub(super) fn subject(
    desired: &DesiredRelease,
    access: &SecretMounts,
) -> Result<BackupOrRestoreServers, Problem> {
    // Detect TLS from the running servers' port. The Job's mounts come from the values of an
    // upgrade or of a `redis-restore` release, which may differ from those of the running servers.
    let uses_tls = desired.port == redis::TLS_PORT;
    if uses_tls && access.tls.is_none() {
        return Err(Problem::new(
            "tls.secretName",
            "empty, but the running servers use TLS",
            "set it to their TLS Secret",
        ));
    }
    let access = SecretMounts {
        credentials: access
            .credentials
            .clone()
            .filter(|it| it.join(PASSWORD_KEY).exists()),
        tls: access.tls.clone().filter(|_| uses_tls),
    };
    let addresses = desired.servers().map(|server| server.address.clone());
    servers(addresses.collect(), &access, Duration::from_mins(1))
}
