//! Connects the backup commands to a RocketMQ release.

use std::time::Duration;

use midships_backup_brokers::messages::BrokerEndpoints;
use midships_backup_brokers::rocketmq::RocketmqMetadataClient;
use midships_client_rocketmq::{Client, Timeouts};
use midships_engine::step::Problem;
use midships_model::rocketmq;
use midships_operations_rocketmq::{Broker, DesiredRelease};

use super::wanted::ClusterValues;
use super::{credentials, tls};
use crate::input::arguments::SecretMounts;
use crate::tasks::subject::BackupOrRestoreServers;

/// The timeouts are longer than in a step, because these calls are not retried.
const TIMEOUTS: Timeouts = Timeouts {
    connect: Duration::from_secs(15),
    call: Duration::from_mins(1),
};

pub(super) fn subject(
    file: &ClusterValues,
    access: &SecretMounts,
) -> Result<BackupOrRestoreServers, Problem> {
    Ok(BackupOrRestoreServers::Metadata(Box::new(metadata(
        file, access,
    )?)))
}

/// Creates the client that exports and imports a release's metadata.
pub(crate) fn metadata(
    file: &ClusterValues,
    access: &SecretMounts,
) -> Result<RocketmqMetadataClient, Problem> {
    Ok(RocketmqMetadataClient {
        client: client(Client::new(TIMEOUTS), file, access)?,
        credentials: credentials::read(access.credentials.as_deref())?,
        desired: file.desired(),
    })
}

/// Creates the broker clients for the backup and restore of messages. Their calls are retried, so
/// they have shorter timeouts.
pub(crate) fn brokers(
    file: &ClusterValues,
    access: &SecretMounts,
) -> Result<BrokerEndpoints, Problem> {
    let desired = file.desired();
    let addresses =
        groups(&desired).map(|group| group.iter().map(|broker| broker.address.clone()).collect());
    Ok(BrokerEndpoints::new(
        client(
            Client::reusing_connections(Timeouts::default()),
            file,
            access,
        )?,
        addresses.collect(),
    ))
}

/// The brokers of each group.
pub(crate) fn groups(desired: &DesiredRelease) -> impl Iterator<Item = &[Broker]> {
    desired
        .brokers
        .chunk_by(|one, other| one.name == other.name)
}

/// Gives a client the credentials and the CA that a Job has mounted.
pub(super) fn client(
    plain: Client,
    file: &rocketmq::Desired,
    access: &SecretMounts,
) -> Result<Client, Problem> {
    // Use the mounted CA only if the running servers use TLS. Before an upgrade, the Job's mounts
    // follow the new values, while `file` has the values of the running servers.
    let tls = &file.values.tls;
    let mount = access
        .tls
        .as_deref()
        .filter(|_| !tls.secret_name.is_empty());
    Ok(plain
        .signing_with(credentials::read(access.credentials.as_deref())?)
        .encrypting_with(tls::encryption(mount, tls.enforced)?))
}
