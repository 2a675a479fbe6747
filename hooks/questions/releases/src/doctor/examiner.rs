//! The interface through which a product family adds its checks to `doctor`.

use std::time::Duration;

use futures::future::LocalBoxFuture;

use super::finding::Diagnosis;
use super::observation::ReleaseSnapshot;
use super::sites::links::LinkDiscovery;
use crate::access::ReleaseConnectionInfo;
use crate::api::{Api, Result, UserFacingError};
use crate::family::Family;

/// The time limit for querying the servers. A RabbitMQ node responds only after its calls to a dead
/// peer have timed out.
const SERVER_TIMEOUT: Duration = Duration::from_secs(16);

/// The name of the `doctor` check that compares the servers' live settings with the Helm values.
pub(super) const SETTINGS: &str = "server settings";

/// The checks of one product family that need to query its servers.
pub(super) struct ProductChecks {
    pub family: &'static Family,
    /// Queries the servers, and adds the findings about them.
    pub servers:
        for<'a> fn(ServerQueryContext<'a>, &'a mut Diagnosis) -> LocalBoxFuture<'a, Result<()>>,
    /// The functions that find this product's replication links to releases at other sites.
    pub links: LinkDiscovery,
}

/// The inputs for querying the servers of a release.
#[derive(Clone, Copy)]
pub(super) struct ServerQueryContext<'a> {
    pub api: &'a dyn Api,
    pub seen: &'a ReleaseSnapshot,
    pub access: &'a ReleaseConnectionInfo,
    /// Whether the slow queries run too.
    pub is_thorough: bool,
}

pub(super) async fn with_server_timeout<T>(query: impl Future<Output = Result<T>>) -> Result<T> {
    with_timeout(SERVER_TIMEOUT, query).await
}

pub(super) async fn with_timeout<T>(
    limit: Duration,
    query: impl Future<Output = Result<T>>,
) -> Result<T> {
    let late = |_| UserFacingError::unusable(format!("no response within {} s", limit.as_secs()));
    tokio::time::timeout(limit, Box::pin(query))
        .await
        .map_err(late)?
}
