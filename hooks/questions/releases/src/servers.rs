//! Typed connections to a Redis or RocketMQ release, for their product-specific queries.

use midships_questions_redis as of_redis;
use midships_questions_rocketmq as of_rocketmq;

use crate::api::{Api, ReleaseRef, Result, UserFacingError};
pub use crate::families::redis::RedisPodClient;
pub use crate::families::rocketmq::RocketmqPodClient;
use crate::families::{self, redis, rocketmq};

/// A client for the servers of a release, with the addresses from which queries discover the
/// others.
#[derive(Debug)]
pub enum ReleaseServerClient {
    /// A Redis or Valkey release.
    Redis(RedisPodClient, of_redis::TargetServers),
    /// A RocketMQ release.
    Rocketmq(RocketmqPodClient, of_rocketmq::QueryScope),
}

/// Creates a client for the servers of a Redis or RocketMQ release.
///
/// # Errors
/// If the caller may not read the release or its password, or the release has no servers that can
/// be queried.
pub async fn of_release(api: &dyn Api, place: &ReleaseRef) -> Result<ReleaseServerClient> {
    let (family, access) = families::access(api, place).await?;
    if family.name == redis::FAMILY.name {
        redis::connect(&access).map(|(pods, scope)| ReleaseServerClient::Redis(pods, scope))
    } else if family.name == rocketmq::FAMILY.name {
        rocketmq::connect(&access).map(|(pods, scope)| ReleaseServerClient::Rocketmq(pods, scope))
    } else {
        Err(UserFacingError::absent(format!(
            "this query is not available for {} releases",
            family.name
        )))
    }
}
