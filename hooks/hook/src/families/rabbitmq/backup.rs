//! Connects the backup commands to a RabbitMQ release.

use std::time::Duration;

use midships_backup_brokers::rabbitmq::RabbitmqDefinitionsClient;
use midships_client_rabbitmq::{Client, INTERNAL_USER};
use midships_engine::step::Problem;
use midships_model::rabbitmq::{self, MANAGEMENT_PORT};
use midships_operations_rabbitmq::DesiredRelease;

use super::credentials::{self, HOOK_PASSWORD};
use crate::input::arguments::SecretMounts;
use crate::tasks::subject::BackupOrRestoreServers;

/// The request timeout. It is long because one request imports many definitions, and each quorum
/// queue among them holds an election.
pub(super) const TIMEOUT: Duration = Duration::from_mins(5);

pub(super) fn subject(
    file: &rabbitmq::Desired,
    access: &SecretMounts,
) -> Result<BackupOrRestoreServers, Problem> {
    Ok(BackupOrRestoreServers::Metadata(Box::new(
        release(file, access, TIMEOUT)?.with_values(file.values.clone()),
    )))
}

pub(super) fn release(
    file: &rabbitmq::Desired,
    access: &SecretMounts,
    timeout: Duration,
) -> Result<RabbitmqDefinitionsClient, Problem> {
    let password =
        credentials::read(credentials::directory(access), HOOK_PASSWORD).map_err(|error| {
            Problem::new(
                format!("Secret {}-hook", file.full_name),
                error,
                "restore the Secret",
            )
        })?;
    let client = Client::new(INTERNAL_USER, password, timeout)
        .map_err(|error| Problem::new("RabbitMQ client", error, "retry"))?;
    let names = DesiredRelease::new(file, None, String::new()).names;
    Ok(RabbitmqDefinitionsClient {
        client,
        addresses: (0..file.values.replicas)
            .map(|ordinal| names.address(ordinal, MANAGEMENT_PORT))
            .collect(),
        plugins: file.values.plugins.clone(),
    })
}
